"""Write the init script of a User Mode Linux (UML) kernel, and build the command that boots the kernel.

The kernel joins its arguments into one string of limited length, and splits that string at whitespace. All
paths are therefore in the script, which the kernel finds in its working directory.
"""

import os
import shlex
import sys
from pathlib import Path

import multicast_harness
from ..common.guest import WITHOUT_OVS_DATAPATH
from .memory import MEMORY_MB

INIT_SCRIPT = "init"
BOOTED_MARKER = "booted"
"""The file that the init script creates next to itself."""
LAST_JOB = "last"
"""The file beside the init script that contains the number of the kernel's latest job."""
PROGRAMS_MARKER = "programs"
"""The file beside the init script that exists if the kernel's labs run user programs."""
_IN_VIRTUAL_TIME = (
    "time-travel=inf-cpu",
    "time-travel-start=0",  # otherwise the files that the kernel creates while it boots have the host's date
    "seccomp=auto",  # faster system calls than ptrace, where supported
    # Hours of virtual time pass between labs. The kernel would spend them scanning a large conntrack table.
    "nf_conntrack.hashsize=512",
)


def write_init_script(folder: Path, module: str) -> None:
    """Write the script that runs a module of this package as the init process for ``folder``."""
    variables = (
        f"PYTHONPATH={Path(multicast_harness.__file__).parents[1]}",
        f"PATH={os.environ.get('PATH', os.defpath)}",
        "PYTHONDONTWRITEBYTECODE=1",
        "PYTHONHASHSEED=0",
    )
    lines = (
        f": >{shlex.quote(str(folder / BOOTED_MARKER))}",
        "unset PWD",
        shlex.join(("export", *variables)),
        shlex.join(("exec", sys.executable, "-P", "-m", f"{__package__}.{module}", str(folder))),
    )
    (folder / INIT_SCRIPT).write_bytes(os.fsencode("\n".join(lines)))


def command(
    kernel: Path, line: int | None = None, memory_mb: int = MEMORY_MB, *, has_ovs_datapath: bool = False
) -> tuple[str, ...]:
    """Return the command that boots a kernel, either in virtual time or with a serial line.

    The command must run in the folder of the init script.
    """
    return (
        str(kernel.absolute()),
        f"mem={memory_mb}M",
        "root=/dev/root",
        "rootfstype=hostfs",
        "hostfs=/",
        "rw",
        *(_IN_VIRTUAL_TIME if line is None else ("ssl=null", f"ssl0=fd:{line}")),
        *((WITHOUT_OVS_DATAPATH,) if line is None and not has_ovs_datapath else ()),
        "sysctl.vm.overcommit_memory=1",  # a refused allocation would not be reported as a lack of memory
        "random.trust_cpu=on",  # otherwise gathering entropy takes a second
        "norandmaps",
        "quiet",
        "panic=-1",
        "con=null",
        "con0=null,fd:1",
        "init=/bin/sh",
        "--",
        f"/proc/self/cwd/{INIT_SCRIPT}",  # the guest sees the host's /proc until it mounts another
    )

"""Boot a User Mode Linux kernel in virtual time, and call one function in it."""

import json
import os
import signal
import subprocess
import sys
import tempfile
from collections.abc import Callable
from contextlib import suppress
from pathlib import Path
from typing import Any

from _mcast.engine.kernels import cache
from _mcast.engine.virtual.cpu_affinity import pinned_to_one_cpu
from benchmarks.agreement.runbook_lab import LabError
from support import REPOSITORY

CACHE = Path(os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache") / "multicast-harness"
TOOLS = CACHE / "node-tools"
"""The unpacked packages, which ``.ci/node-tools`` provides."""
MISSING_TOOLS = "the programs of the lab's nodes have not been unpacked; fix: run .ci/node-tools"
_TIMEOUT_S = 1500


def call(function: Callable[..., Any], output: Path, **arguments: Any) -> Any:
    """Call ``function(**arguments)`` in a new kernel, and return its result. Both are passed as JSON.

    ``output`` is the only folder of the host that the guest can write to. It receives ``transcript.txt``.
    """
    if not TOOLS.exists():
        raise LabError(MISSING_TOOLS)
    output = output.resolve()
    output.mkdir(parents=True, exist_ok=True)
    job = {
        "module": function.__module__,
        "function": function.__name__,
        "arguments": arguments,
        "tools": TOOLS,
        "visible": [REPOSITORY, sys.prefix, sys.base_prefix],
    }
    (output / "job.json").write_text(json.dumps(job, default=os.fspath))
    result_file = output / "result.json"
    result_file.unlink(missing_ok=True)
    _boot(output)
    if not result_file.exists():
        raise LabError(f"the kernel stopped without a result:\n{(output / 'console.txt').read_text()}")
    result = json.loads(result_file.read_text())
    if "error" in result:
        raise LabError(result["error"])
    return result["value"]


def _boot(output: Path) -> None:
    with tempfile.TemporaryDirectory(prefix="mcast-runbook-") as folder:
        command = (
            cache.find(),
            "mem=1536M",
            "root=/dev/root",
            "rootfstype=hostfs",
            "ro",
            f"uml_dir={folder}",
            "time-travel=inf-cpu",
            "seccomp=auto",
            "random.trust_cpu=on",
            "norandmaps",
            "quiet",
            "panic=-1",
            "con=null",
            "con0=null,fd:1",
            "initcall_blacklist=dp_init",
            f"init={Path(sys.executable).resolve()}",
            f"PYTHONPATH={REPOSITORY}",
            "PATH=/usr/sbin:/usr/bin",
            "--",
            "-S",
            "-P",
            "-m",
            f"{__package__}.guest",
            output,
        )
        with (output / "console.txt").open("w") as console:
            process = subprocess.Popen(
                command,
                stdin=subprocess.DEVNULL,
                stdout=console,
                stderr=subprocess.STDOUT,
                process_group=0,
                env=os.environ | {"TMPDIR": folder},
            )
        try:
            with pinned_to_one_cpu(process.pid):
                process.wait(_TIMEOUT_S)
        except subprocess.TimeoutExpired:
            raise LabError(f"the lab did not finish within {_TIMEOUT_S} s; see {output}") from None
        finally:
            with suppress(ProcessLookupError):  # the guest's programs are processes of the host
                os.killpg(process.pid, signal.SIGKILL)
            process.wait()

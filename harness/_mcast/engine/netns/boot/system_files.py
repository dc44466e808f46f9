"""The files that a lab adds to the image of a node that boots systemd."""

import hashlib
import os
import stat
from collections.abc import Iterator
from pathlib import Path

from _mcast.engine.node_programs.corosync_node import KEEP_HEAP
from _mcast.engine.node_programs.isolation import is_virtual_time
from _mcast.errors import LabError
from _mcast.plan.types.booting import JOURNAL_DELAY_S
from _mcast.plan.types.model import Plan
from ..sandbox.image_root import NodeFile

LAST_UNIT = "mcast-journal.service"
"""The unit that starts when a shutdown has stopped all other units."""
_LAST_UNIT_FILE = f"""[Unit]
Description=Let the lab read the end of the journal
DefaultDependencies=no
After=shutdown.target
Before=final.target
[Service]
Type=oneshot
ExecStart=/bin/sleep {JOURNAL_DELAY_S}
"""
_MASKED_UNITS = (
    "kmod-static-nodes.service", "systemd-modules-load.service", "modprobe@.service", "getty.target",
    "systemd-binfmt.service", "systemd-timesyncd.service", "systemd-random-seed.service", "watchdog.service",
    "systemd-pstore.service", "systemd-journald-audit.socket", "systemd-remount-fs.service", "fstrim.timer",
    "e2scrub_all.timer", "e2scrub_reap.service", "apt-daily.timer", "apt-daily-upgrade.timer",
    "dpkg-db-backup.timer", "dev-mqueue.mount", "systemd-tmpfiles-clean.timer", "tmp.mount",
)  # fmt: skip
"""The units that need hardware, privileges over the kernel or the internet."""
_MASKED_GENERATORS = (
    "fstab", "cryptsetup", "integritysetup", "veritysetup", "gpt-auto", "hibernate-resume", "getty", "debug",
    "run", "system-update",
)  # fmt: skip
"""The generators for disks, consoles, the kernel's command line and offline updates.

Each boot and each reload would run them. ``boot_limits`` reports the files that configure them.
"""
_DESPITE_READ_ONLY_SYS = "[Unit]\nConditionPathIsReadWrite=\n"
_DROP_INS = {
    "journald.conf": "[Journal]\nStorage=volatile\nRuntimeMaxUse=16M\nRateLimitBurst=0\nMaxLevelStore=debug\n"
    "ReadKMsg=no\nAudit=\n",
    "system.conf": "[Manager]\nRuntimeWatchdogSec=off\nRebootWatchdogSec=off\n",
    "system/systemd-sysctl.service": "[Service]\nLoadCredential=\nExecStart=\n"
    "ExecStart=/lib/systemd/systemd-sysctl --prefix=/net\n",
    "system/systemd-udevd.service": _DESPITE_READ_ONLY_SYS,
    "system/systemd-udevd-kernel.socket": _DESPITE_READ_ONLY_SYS,
    "system/systemd-udevd-control.socket": _DESPITE_READ_ONLY_SYS,
    "system/systemd-udev-trigger.service": f"{_DESPITE_READ_ONLY_SYS}[Service]\nExecStart=\n"
    "ExecStart=udevadm trigger --action=add --subsystem-match=net\n",
    # zebra exits unless it can keep CAP_SYS_ADMIN, which it uses only to enter other network namespaces.
    "system/frr.service": "[Service]\nSystemCallFilter=~capset:0\nSecureBits=no-setuid-fixup\nNice=0\n",
    "system/final.target": f"[Unit]\nWants={LAST_UNIT}\n",
}
_VIRTUAL_COROSYNC = f"""[Service]
SystemCallFilter=~sched_setscheduler:0
LimitMEMLOCK=0
Environment={" ".join(map("=".join, KEEP_HEAP.items()))}
"""
"""The settings of corosync in virtual time.

All its threads must keep the same FIFO priority. The logging thread writes while it holds a spin lock, on
which a thread that preempts it would spin for ever. The other settings save memory and page faults.
"""


def system_files(plan: Plan, node: str, directory: Path) -> tuple[NodeFile, ...]:
    """Return the files that a node gets before its first boot, in order.

    ``directory`` contains the scenario file. Raises LabError.
    """
    # udev derives the MAC addresses of bridges and bonds from this ID.
    machine_id = hashlib.sha256(f"{plan.seed} {node}".encode()).hexdigest()[:32]
    try:
        user_files = tuple(_user_files(plan, node, directory))
    except OSError as error:
        raise LabError(f"cannot copy {error.filename} to {node}: {error.strerror}") from error
    return (_text_file("/etc/machine-id", f"{machine_id}\n"), *user_files, *_lab_files())


def _user_files(plan: Plan, node: str, directory: Path) -> Iterator[NodeFile]:
    init = plan.host(node).init
    assert init is not None
    for path, source in init.sources(directory).items():
        mode = source.lstat().st_mode
        if stat.S_ISLNK(mode):
            yield NodeFile(path, mode, os.fsencode(source.readlink()))
        elif stat.S_ISREG(mode):
            yield NodeFile(path, mode, source.read_bytes())
        elif stat.S_ISDIR(mode):
            yield NodeFile(path, mode)
        else:
            raise LabError(f"cannot copy {source} to {node}: it is not a file, a link or a folder")


def _lab_files() -> Iterator[NodeFile]:
    masked = [f"system/{unit}" for unit in _MASKED_UNITS]
    masked += [f"system-generators/systemd-{name}-generator" for name in _MASKED_GENERATORS]
    for name in masked:
        yield NodeFile(f"/etc/systemd/{name}", stat.S_IFLNK, b"/dev/null")
    # This rule would hide the lab's adapters from NetworkManager, because they are veths.
    yield NodeFile("/etc/udev/rules.d/85-nm-unmanaged.rules", stat.S_IFLNK, b"/dev/null")
    for name, text in _DROP_INS.items():
        yield _text_file(f"/etc/systemd/{name}.d/zz-mcast.conf", text)
    if is_virtual_time():
        yield _text_file("/etc/systemd/system/corosync.service.d/00-mcast.conf", _VIRTUAL_COROSYNC)
    # Until journald runs, the messages about a job lack the fields that identify it.
    yield _text_file("/etc/systemd/system/service.d/mcast.conf", "[Unit]\nAfter=systemd-journald.service\n")
    yield _text_file("/etc/systemd/system/systemd-journald.service.d/mcast.conf", "[Unit]\n")
    yield _text_file(f"/etc/systemd/system/{LAST_UNIT}", _LAST_UNIT_FILE)


def _text_file(path: str, text: str) -> NodeFile:
    return NodeFile(path, stat.S_IFREG | 0o644, text.encode())

"""A Debian host with systemd as its first process, and with files that survive a reboot."""

import shlex
import subprocess
import time
import uuid
from collections.abc import Callable
from pathlib import Path

from benchmarks.accuracy.diagnosis_cases.lab import PRIORITY, LabError, shell
from benchmarks.accuracy.systemd_nodes.sandbox import locate_image, locate_node, remove_cgroup, wait_until

_INIT = Path(__file__).with_name("init.sh")
_KERNEL_START_S = 3
"""The uptime at which a node's systemd starts."""
_ENVIRONMENT = ("env", "-i", "HOME=/root", "PATH=/usr/sbin:/usr/bin")
# A node cannot set the clock, load modules, create devices, reboot the kernel, or use its log or audit trail.
_CAPABILITIES = (
    "-all,+chown,+dac_override,+fowner,+fsetid,+kill,+setgid,+setuid,+setpcap,+net_bind_service,+net_admin,"
    "+net_raw,+ipc_lock,+ipc_owner,+sys_chroot,+sys_ptrace,+sys_admin,+sys_nice,+sys_resource"
)
_MASKED_UNITS = (
    # Devices and consoles
    "systemd-udevd.service", "systemd-udevd-control.socket", "systemd-udevd-kernel.socket",
    "systemd-udev-trigger.service", "kmod-static-nodes.service", "systemd-rfkill.socket", "getty.target",
    "getty@.service", "getty-static.service", "serial-getty@.service", "console-getty.service",
    "container-getty@.service", "watchdog.service",
    # The kernel's settings, clock and logs
    "systemd-sysctl.service", "systemd-modules-load.service", "modprobe@.service", "systemd-binfmt.service",
    "systemd-timesyncd.service", "systemd-timedated.service", "systemd-random-seed.service",
    "systemd-pstore.service", "systemd-journald-audit.socket", "sleep.target", "hwclock.service",
    "systemd-pcrphase.service", "systemd-pcrphase-sysinit.service",
    # Disks and the kernel's file systems
    "systemd-remount-fs.service", "systemd-repart.service", "fstrim.service", "fstrim.timer",
    "e2scrub_all.timer", "e2scrub_reap.service", "dev-hugepages.mount", "proc-sys-fs-binfmt_misc.automount",
    "proc-sys-fs-binfmt_misc.mount", "sys-fs-fuse-connections.mount", "sys-kernel-config.mount",
    "sys-kernel-debug.mount", "sys-kernel-tracing.mount",
    # Maintenance that would use CPU time at random times
    "apt-daily.timer", "apt-daily-upgrade.timer", "dpkg-db-backup.timer",
)  # fmt: skip
_CLUSTER_UNITS = ("corosync", "corosync-qdevice", "corosync-qnetd")
"""The units that Debian enables on installation, and that the caller enables where it needs them."""
_SETTINGS = {
    "journald.conf.d": "[Journal]\nStorage=persistent\nReadKMsg=no\nAudit=\nSystemMaxUse=64M\n",
    "system.conf.d": "[Manager]\nRuntimeWatchdogSec=off\nRebootWatchdogSec=off\nKExecWatchdogSec=off\n",
    # Corosync must not wait for the CPU, but a busy real-time process would stall the host.
    "system/corosync.service.d": f"[Service]\nNice={PRIORITY}\nRestrictRealtime=yes\n",
}


class Node:
    """A host that is switched off. ``connect`` creates its cards in the network namespace of a process."""

    def __init__(self, name: str, connect: Callable[[int], None]) -> None:
        self.name = name
        self._connect = connect
        folder, self._cgroup = locate_node(name)
        self._root = folder / "root"
        self._process: subprocess.Popen[str] | None = None
        for part in ("root", "upper", "work"):
            (folder / part).mkdir(parents=True)
        layers = f"lowerdir={locate_image()},upperdir={folder}/upper,workdir={folder}/work,nodev"
        shell(shlex.join(["mount", "-t", "overlay", "-o", layers, "overlay", str(self._root)]))
        self.write("/etc/hostname", f"{name}\n")
        self.write("/etc/resolv.conf", "")
        self.write("/etc/machine-id", f"{uuid.uuid4().hex}\n")
        for settings_folder, text in _SETTINGS.items():
            self.write(f"/etc/systemd/{settings_folder}/lab.conf", text)
        for unit in _MASKED_UNITS:
            self.link(f"/etc/systemd/system/{unit}", "/dev/null")
        for unit in _CLUSTER_UNITS:
            self.path(f"/etc/systemd/system/multi-user.target.wants/{unit}.service").unlink(missing_ok=True)

    def path(self, name: str) -> Path:
        """Return the lab's path of a file on the node's disk.

        Raises LabError if a symbolic link in one of its folders leads to the host's files.
        """
        path = self._root / name.lstrip("/")
        if not path.parent.resolve().is_relative_to(self._root.resolve()):
            raise LabError(f"{name} is not on the disk of {self.name}; use a path without symbolic links")
        return path

    def write(self, name: str, text: str, mode: int = 0o644) -> None:
        path = self._clear(name)
        path.write_text(text)
        path.chmod(mode)

    def link(self, name: str, target: str) -> None:
        self._clear(name).symlink_to(target)

    def _clear(self, name: str) -> Path:
        path = self.path(name)
        path.parent.mkdir(parents=True, exist_ok=True)
        path.unlink(missing_ok=True)
        return path

    def enable(self, unit: str) -> None:
        """Make a service start at each boot."""
        wanted = f"/etc/systemd/system/multi-user.target.wants/{unit}.service"
        self.link(wanted, f"/lib/systemd/system/{unit}.service")

    def power_on(self) -> None:
        """Start systemd with new namespaces, a new boot ID and a new uptime. This does not wait for it."""
        self._cgroup.mkdir()
        command = ["sh", "-ec", 'echo $$ >"$0/cgroup.procs"; exec "$@"', str(self._cgroup)]
        command += ["unshare", "--mount", "--pid", "--net", "--uts", "--ipc", "--cgroup", "--time"]
        for option, clock in (("--monotonic", time.CLOCK_MONOTONIC), ("--boottime", time.CLOCK_BOOTTIME)):
            command.append(f"{option}={_KERNEL_START_S - int(time.clock_gettime(clock))}")
        command += ["--fork", "--kill-child"]
        command += ["sh", str(_INIT), str(self._root), self.name, str(uuid.uuid4()), _CAPABILITIES]
        self._process = process = subprocess.Popen(
            [*_ENVIRONMENT, *command], stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True
        )
        assert process.stdin and process.stdout
        with process.stdin, process.stdout:
            if process.stdout.readline() != "ready\n":
                raise LabError(f"could not create the namespaces of {self.name}")
            self._connect(process.pid)
            process.stdin.write("\n")

    def wait_for_boot(self) -> None:
        """Wait until all units have started. Raises LabError if one of them has failed."""

        def find_obstacle() -> str:
            state = self.run("systemctl is-system-running --wait 2>&1", check=False).strip()
            if state == "degraded":
                raise LabError(f"units of {self.name} failed:\n{self.run('systemctl status --failed || :')}")
            return "" if state == "running" else state or "no answer"

        wait_until(f"{self.name} has booted", find_obstacle)

    def shut_down(self, action: str = "poweroff") -> None:
        """Run ``systemctl poweroff`` or ``systemctl reboot``, and wait until systemd has ended."""
        process = self._process
        self.run(f"systemctl {action}", check=False)  # systemd may end the command before it returns
        assert process
        wait_until(f"{self.name} has shut down", lambda: "running" if process.poll() is None else "")
        self._process = None
        remove_cgroup(self._cgroup)

    def run(self, script: str, *, check: bool = True) -> str:
        """Run a shell script as the node's root user, and return its standard output."""
        if self._process is None or self._process.poll() is not None:
            raise LabError(f"{self.name} is not running, so it cannot run: {script}")
        namespaces = f"/proc/{self._process.pid}/ns"
        enter = ["nsenter", f"--target={self._process.pid}", "--mount", "--net", "--uts", "--ipc", "--cgroup"]
        enter += [f"--pid={namespaces}/pid_for_children", f"--time={namespaces}/time_for_children"]
        prefix = (*_ENVIRONMENT, *enter, "setpriv", f"--bounding-set={_CAPABILITIES}")
        return shell(script, prefix, check=check)

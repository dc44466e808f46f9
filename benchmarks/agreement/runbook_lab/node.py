"""A host with separate namespaces, and with private /etc, /run, /var, /tmp and /root."""

import hashlib
import shutil
import subprocess
import time
import uuid
from pathlib import Path

from benchmarks.agreement.runbook_lab import LabError, system
from benchmarks.agreement.runbook_lab.system import Result

_PRIVATE = ("etc", "var", "tmp", "root", "run")
_FOLDERS = (
    "etc/corosync/uidgid.d",
    "etc/corosync/qdevice",
    "etc/corosync/qnetd",
    "etc/default",
    "root",
    "tmp",
    "etc/alternatives",
    "etc/systemd/system",
    "run/network",
    "run/lock",
    "run/dbus",
    "run/systemd/system",
    "run/corosync-qdevice",
    "run/corosync-qnetd",
    "var/backups",
    "var/tmp",
    "var/lib/corosync",
    "var/lib/NetworkManager",
    "var/lib/pcsd",
    "var/log/cluster",
    "var/log/corosync",
    "var/log/pcsd",
)
_HOST_FILES = ("protocols", "services", "os-release", "ethertypes")
_ALTERNATIVES = {
    "awk": "/usr/bin/mawk",
    "which": "/usr/bin/which.debianutils",
    **{
        f"{tool}{suffix}": f"/usr/sbin/{tool}-nft{suffix}"
        for tool in ("iptables", "ip6tables", "ebtables")
        for suffix in ("", "-save", "-restore")
    },
}
_USERS = {"root": 0, "www-data": 33, "messagebus": 101, "systemd-network": 102, "hacluster": 103}
_GROUPS = _USERS | {"haclient": 103, "netdev": 104}
_SET_UP = """
set -e
cd "$1"
for folder in {private}; do mount --rbind $folder /$folder; done
mount -t tmpfs -o mode=1777 tmpfs /dev/shm
mount -t sysfs sysfs /sys
mount --bind /run/boot-id /proc/sys/kernel/random/boot_id
echo "$2" >/proc/sys/kernel/hostname
ip link set lo up
cd /
echo ready
exec env --ignore-signal=CHLD sleep infinity
"""
_PASTE = """PS1= PS2=; set -E; trap 'echo "status $? of: ${{BASH_COMMAND::80}}" >&2; paste_status=1' ERR
{text}
echo "end of paste: ${{paste_status:-0}}"
"""


class Node:
    """A host of the lab. ``boot`` starts its init process, after the caller has added its files."""

    def __init__(self, name: str) -> None:
        self.name = name
        self._root = Path("/run/nodes", name)
        self._init = 0
        system.require(["ip", "netns", "add", name])
        for folder in _FOLDERS:
            self.path(folder).mkdir(parents=True, exist_ok=True)
        self.path("/tmp").chmod(0o1777)
        self.path("/var/run").symlink_to("/run")
        self.path("/var/lock").symlink_to("/run/lock")
        self._write_base_files()
        self.renew_boot_id()

    def renew_boot_id(self) -> None:
        self.write("/run/boot-id", f"{uuid.uuid4()}\n")

    def _write_base_files(self) -> None:
        for name in _HOST_FILES:
            if Path("/etc", name).exists():
                shutil.copy(Path("/etc", name), self.path("/etc"))
        shutil.copy(system.TOOLS / "etc/ld.so.cache", self.path("/etc"))
        shutil.copytree("/etc/iproute2", self.path("/etc/iproute2"))
        for name, target in _ALTERNATIVES.items():
            self.path(f"/etc/alternatives/{name}").symlink_to(target)
        users = (f"{name}:x:{number}:{number}::/root:/bin/bash\n" for name, number in _USERS.items())
        self.write("/etc/passwd", "".join(users))
        self.write("/etc/group", "".join(f"{name}:x:{number}:\n" for name, number in _GROUPS.items()))
        self.write("/etc/nsswitch.conf", "passwd: files\ngroup: files\nhosts: files\n")
        self.write("/etc/hostname", f"{self.name}\n")
        self.write("/etc/hosts", "127.0.0.1 localhost\n")
        self.write("/etc/machine-id", hashlib.md5(self.name.encode()).hexdigest() + "\n")

    def path(self, path: str) -> Path:
        """Return the place at which the lab's own process finds a private file of the node."""
        return self._root / path.lstrip("/")

    def read(self, path: str) -> str:
        """Return the text of a file, or an empty string if it does not exist."""
        return self.path(path).read_text() if self.path(path).exists() else ""

    def write(self, path: str, text: str, mode: int = 0o644) -> None:
        self.path(path).parent.mkdir(parents=True, exist_ok=True)
        self.path(path).write_text(text)
        self.path(path).chmod(mode)

    def syslog(self, program: str, message: str) -> None:
        stamp = time.strftime("%Y-%m-%dT%H:%M:%S.000000+00:00", time.gmtime())
        with self.path("/var/log/syslog").open("a") as file:
            file.write(f"{stamp} {self.name} {program}: {message}\n")

    def boot(self) -> None:
        for folder in system.visible_folders:
            if folder.parts[1] in _PRIVATE:
                self.path(str(folder)).mkdir(parents=True, exist_ok=True)
                system.mount(folder, self.path(str(folder)), flags=system.MS_BIND)
        script = _SET_UP.format(private=" ".join(_PRIVATE))
        process = subprocess.Popen(
            [
                "nsenter",
                f"--net=/run/netns/{self.name}",
                "unshare",
                "-muipf",
                "--mount-proc",
                "sh",
                "-c",
                script,
                "init",
                self._root,
                self.name,
            ],
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            env=system.ENVIRONMENT,
            text=True,
        )
        if (line := process.stdout.readline()) != "ready\n":
            raise LabError(f"{self.name} did not boot: {line}")
        self._init = system.find_child(process.pid)

    def command(self, *arguments: str) -> list[str]:
        """Return the command that runs a program in the node."""
        return ["nsenter", "-t", str(self._init), "-m", "-u", "-i", "-n", "-p", *arguments]

    def run(self, script: str, timeout_s: float = 600) -> Result:
        return system.run(self.command("sh", "-c", script), timeout_s=timeout_s)

    def require(self, script: str) -> str:
        """Run a script whose commands must all succeed, and return its output."""
        return system.require(self.command("sh", "-ec", script))

    def paste(self, text: str) -> Result:
        """Type text into a new interactive root shell. It fails if a command fails or ends the session."""
        shell = self.command("env", "-C", "/root", "HISTFILE=", "bash", "--norc", "--noediting", "-i")
        result = system.run(shell, _PASTE.format(text=text))
        # The first two lines complain about the missing terminal, and the third begins with the prompt.
        output = result.output.split("\n", 2)[-1].partition("# ")[2]
        output, marker, ending = output.rpartition("end of paste: ")
        if not marker:
            return Result(result.status or 1, f"{ending}\nthe session ended before the last line")
        # The shell discards a line with a syntax error or a failed history expansion, without running a trap.
        is_rejected = "bash: syntax error" in output or ": event not found" in output
        return Result(int(ending.split()[0]) or int(is_rejected), output)

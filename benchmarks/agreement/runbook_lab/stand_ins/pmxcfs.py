"""A stand-in for Proxmox VE's cluster file system, which follows pmxcfs.c and dcdb.c of pve-cluster.

Each node has its own copy. A write needs quorum and reaches the members of the writer's partition. A node
that joins a partition adopts its newest copy. After a start of corosync, the copy stays read-only for the
whole interval at which pmxcfs retries its connection.
"""

import errno
import shutil
import stat
import time
from dataclasses import dataclass
from pathlib import PurePath

from benchmarks.agreement.runbook_lab import corosync_conf, system
from benchmarks.agreement.runbook_lab.host import COROSYNC_CONF, Host
from benchmarks.agreement.runbook_lab.stand_ins import fuse
from benchmarks.agreement.runbook_lab.stand_ins.systemd import Unit
from benchmarks.agreement.runbook_lab.system import Result

_RETRY_S = 6
NOT_RUNNING = Result(111, "ipcc_send_rec[1] failed: Connection refused\n")
"""The result of the tools of Proxmox VE without pmxcfs."""


class ClusterFiles:
    """A node's /etc/pve. ``files`` maps paths to contents, and folders to None."""

    group = 33

    def __init__(self, host: Host, files: dict[str, bytes | None], cluster: list[ClusterFiles]) -> None:
        self.host = host
        self.files = dict(files)
        self.version = 0
        self.is_mounted = False
        self._cluster = cluster
        cluster.append(self)
        host.on_membership = lambda: system.start_thread(self._follow_membership)
        host.services.add(_Service(name="pve-cluster", wants=("corosync",), files=self))
        shutil.rmtree(host.path("/etc/pve"), ignore_errors=True)
        host.path("/etc/pve").mkdir()
        fuse.Server(self, host.path("/etc/pve"))

    @property
    def is_connected(self) -> bool:
        has_retried = time.monotonic() >= self.host.joined_s + _RETRY_S
        return self.is_mounted and bool(self.host.members) and has_retried

    @property
    def is_writable(self) -> bool:
        return self.is_connected and self.host.is_quorate

    def partition(self) -> list[ClusterFiles]:
        """Return the copies that a write reaches, including this copy."""
        if not self.is_connected:
            return [self]
        return [
            copy for copy in self._cluster if copy.is_connected and copy.host.members == self.host.members
        ]

    def text(self, path: str) -> str:
        return (self.files.get(path) or b"").decode()

    def mount(self) -> None:
        self.is_mounted = True
        self._update_local_config()
        self.synchronise()

    def guests(self, node: str) -> list[str]:
        """Return the IDs of a node's guests."""
        return [f"vm:{PurePath(name).stem}" for name in self.names(f"nodes/{node}/qemu-server")]

    def _follow_membership(self) -> None:
        time.sleep(max(0, self.host.joined_s + _RETRY_S - time.monotonic()))
        self.synchronise()

    def synchronise(self) -> None:
        newest = max(self.partition(), key=lambda copy: copy.version)
        for copy in self.partition():
            if copy.version < newest.version:
                copy.files, copy.version = dict(newest.files), newest.version
                copy._update_local_config()

    def _update_local_config(self) -> bool:
        """Overwrite corosync's own file unless it is newer. Return whether the file has changed."""
        shared, local = self.text("corosync.conf"), self.host.read(COROSYNC_CONF)
        version = corosync_conf.version(shared)
        if not version or shared == local:
            return False
        if version < corosync_conf.version(local):
            self.host.syslog("pmxcfs[1]", "[dcdb] crit: local corosync.conf is newer")
            return False
        self.host.write(COROSYNC_CONF, shared)
        return True

    def _commit(self, written: dict[str, bytes | None], removed: str = "") -> None:
        if not self.is_writable:
            raise fuse.error(errno.EACCES)
        needs_reload = False
        for copy in self.partition():
            copy.files.pop(removed, None)
            copy.files.update(written)
            copy.version += 1
            if "corosync.conf" in written and copy._update_local_config() and copy is self:
                needs_reload = True
        if needs_reload:
            time.sleep(1)
            # pmxcfs only logs a failure.
            result = self.host.run("corosync-cfgtool -R")
            system.log(f"{self.host.name}: pmxcfs reloads corosync: {result}")

    def mode(self, path: str) -> int:
        if not path:
            return stat.S_IFDIR | 0o755
        if not self.is_mounted or (path != "local" and path not in self.files):
            raise fuse.error(errno.ENOENT)
        if path == "local":
            return stat.S_IFLNK | 0o755
        mode = stat.S_IFDIR | 0o755 if self.files[path] is None else stat.S_IFREG | 0o640
        return mode if self.is_writable else mode & ~0o222

    def read(self, path: str) -> bytes:
        self.mode(path)
        return f"nodes/{self.host.name}".encode() if path == "local" else self.files[path]

    def names(self, path: str) -> list[str]:
        if not self.is_mounted:
            return []
        paths = map(PurePath, ("local", *self.files))
        return sorted(child.name for child in paths if child.parent == PurePath(path))

    def store(self, path: str, content: bytes | None) -> None:
        self._commit({path: content})

    def remove(self, path: str) -> None:
        if self.names(path):
            raise fuse.error(errno.ENOTEMPTY)
        self._commit({}, removed=path)

    def rename(self, path: str, target: str) -> None:
        self._commit({target: self.read(path)}, removed=path)

    def chmod(self, _path: str, mode: int) -> None:
        if mode != 0o640:
            raise fuse.error(errno.EPERM)


@dataclass(kw_only=True)
class _Service(Unit):
    files: ClusterFiles

    def start(self) -> Result:
        self.files.mount()
        return Result(0)

    def stop(self) -> None:
        self.files.is_mounted = False

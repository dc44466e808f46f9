"""A minimal server of the kernel's FUSE protocol (linux/fuse.h), for a file system that works on paths."""

import errno
import os
import stat
import struct
import time
from pathlib import Path
from typing import Protocol

from benchmarks.agreement.runbook_lab import system

_REQUEST = struct.Struct("IIQQIIII")
_OPERATIONS = {
    1: "lookup", 3: "getattr", 4: "setattr", 5: "readlink", 9: "mkdir", 10: "unlink", 11: "rmdir",
    12: "rename", 13: "link", 14: "open", 15: "read", 16: "write", 17: "statfs", 18: "release",
    26: "init", 27: "open", 28: "readdir", 29: "release", 35: "create",
}  # fmt: skip
_WITHOUT_REPLY = {2, 36, 42}
_SETS_MODE, _SETS_UID, _SETS_GID, _SETS_SIZE = 1, 2, 4, 8
_DIRECT_IO = 1


class FileSystem(Protocol):
    """The operations behind a mount point. Paths are relative, and errors are raised as OSError."""

    group: int

    def mode(self, path: str) -> int: ...
    def read(self, path: str) -> bytes: ...
    def names(self, path: str) -> list[str]: ...
    def store(self, path: str, content: bytes | None) -> None: ...
    def remove(self, path: str) -> None: ...
    def rename(self, path: str, target: str) -> None: ...
    def chmod(self, path: str, mode: int) -> None: ...


def error(number: int) -> OSError:
    return OSError(number, os.strerror(number))


class Server:
    """Mounts a file system and serves it in the background. The kernel caches nothing."""

    def __init__(self, files: FileSystem, mount_point: Path) -> None:
        self._files = files
        self._paths = {1: ""}
        self._device = os.open("/dev/fuse", os.O_RDWR)
        options = f"fd={self._device},rootmode=40000,user_id=0,group_id=0,allow_other"
        system.mount("/dev/fuse", mount_point, "fuse", options=options)
        system.start_thread(self._serve)

    def _serve(self) -> None:
        while True:
            request = os.read(self._device, 1 << 18)
            _, opcode, unique, inode, *_ = _REQUEST.unpack_from(request)
            if opcode in _WITHOUT_REPLY:
                continue
            status, reply = -errno.ENOSYS, b""
            if opcode in _OPERATIONS:
                try:
                    handler = getattr(self, f"_{_OPERATIONS[opcode]}")
                    status, reply = 0, handler(self._paths.get(inode, ""), request[_REQUEST.size :])
                except OSError as failure:
                    status = -failure.errno
            os.write(self._device, struct.pack("IiQ", 16 + len(reply), status, unique) + reply)

    def _inode(self, path: str) -> int:
        for inode, known in self._paths.items():
            if known == path:
                return inode
        self._paths[len(self._paths) + 1] = path
        return len(self._paths)

    def _attributes(self, path: str) -> bytes:
        mode = self._files.mode(path)
        size = 0 if stat.S_ISDIR(mode) else len(self._files.read(path))
        times = [int(time.time())] * 3
        owner = (0, self._files.group)
        return struct.pack("6Q10I", self._inode(path), size, 1, *times, 0, 0, 0, mode, 1, *owner, 0, 4096, 0)

    def _entry(self, path: str) -> bytes:
        attributes = self._attributes(path)
        return struct.pack("4Q2I", self._inode(path), 0, 0, 0, 0, 0) + attributes

    @staticmethod
    def _child(path: str, name: bytes) -> str:
        return str(Path(path, name.partition(b"\0")[0].decode()))

    def _init(self, _path: str, _data: bytes) -> bytes:
        big_writes = 1 << 5
        return struct.pack("4I2HI", 7, 22, 0, big_writes, 0, 0, 1 << 17)

    def _lookup(self, path: str, data: bytes) -> bytes:
        return self._entry(self._child(path, data))

    def _getattr(self, path: str, _data: bytes) -> bytes:
        return bytes(16) + self._attributes(path)

    def _setattr(self, path: str, data: bytes) -> bytes:
        valid, size, mode, user, group = struct.unpack_from("I12xQ44xI4xII", data)
        if valid & _SETS_MODE:
            self._files.chmod(path, stat.S_IMODE(mode))
        if (valid & _SETS_UID and user != 0) or (valid & _SETS_GID and group != self._files.group):
            raise error(errno.EPERM)
        if valid & _SETS_SIZE:
            self._files.store(path, self._files.read(path)[:size].ljust(size, b"\0"))
        return self._getattr(path, data)

    def _readlink(self, path: str, _data: bytes) -> bytes:
        return self._files.read(path)

    def _mkdir(self, path: str, data: bytes) -> bytes:
        self._files.store(self._child(path, data[8:]), None)
        return self._lookup(path, data[8:])

    def _unlink(self, path: str, data: bytes) -> bytes:
        self._files.remove(self._child(path, data))
        return b""

    _rmdir = _unlink

    def _rename(self, path: str, data: bytes) -> bytes:
        old_name, new_name, _ = data[8:].split(b"\0", 2)
        source = self._child(path, old_name)
        target = self._child(self._paths[struct.unpack_from("Q", data)[0]], new_name)
        self._files.rename(source, target)
        replaced, moved = self._inode(target), self._inode(source)
        self._paths[replaced], self._paths[moved] = f"deleted/{replaced}", target
        return b""

    def _link(self, _path: str, _data: bytes) -> bytes:
        raise error(errno.EPERM)

    def _open(self, _path: str, _data: bytes) -> bytes:
        return struct.pack("QII", 0, _DIRECT_IO, 0)

    def _create(self, path: str, data: bytes) -> bytes:
        self._files.store(self._child(path, data[16:]), b"")
        return self._lookup(path, data[16:]) + self._open(path, data)

    def _read(self, path: str, data: bytes) -> bytes:
        offset, size = struct.unpack_from("8xQI", data)
        return self._files.read(path)[offset : offset + size]

    def _write(self, path: str, data: bytes) -> bytes:
        offset, size = struct.unpack_from("8xQI", data)
        old = self._files.read(path).ljust(offset, b"\0")
        self._files.store(path, old[:offset] + data[-size:] + old[offset + size :])
        return struct.pack("II", size, 0)

    def _readdir(self, path: str, data: bytes) -> bytes:
        (offset,) = struct.unpack_from("8xQ", data)
        reply = b""
        for position, name in list(enumerate(self._files.names(path), 1))[offset:]:
            inode = self._inode(self._child(path, name.encode()))
            reply += struct.pack("QQII", inode, position, len(name), 0) + name.encode()
            reply += bytes(-len(reply) % 8)
        return reply

    def _statfs(self, _path: str, _data: bytes) -> bytes:
        return struct.pack("5Q3I28x", 32768, 32000, 32000, 10000, 9000, 4096, 255, 4096)

    def _release(self, _path: str, _data: bytes) -> bytes:
        return b""

"""The limits on the size and the processor architecture of an image."""

import os
import platform
import stat
import sys
from collections.abc import Iterable
from pathlib import Path

from _mcast.errors import ImageError
from .trees import Entry

SIZE_VARIABLE = "MCAST_MAX_IMAGE_MB"
MAX_SIZE_MB = 4000
MEGABYTE = 1_000_000
_MIN_FILE_BYTES = 4096
"""Each file counts as at least one disk block, so that the size also limits the number of files."""
_OCI_ARCHITECTURES = {"x86_64": "amd64", "aarch64": "arm64", "armv7l": "arm", "i686": "386"}
"""The architectures that the kernel and the OCI image specification name differently."""
_ELF_MAGIC = b"\x7fELF"
_ELF_MACHINE = slice(18, 20)


def check_size(file_sizes: Iterable[int]) -> int:
    """Return the total size of some files in bytes. Raise ImageError as soon as it exceeds the limit."""
    limit = os.environ.get(SIZE_VARIABLE) or str(MAX_SIZE_MB)
    if not limit.isdecimal():
        raise ImageError(f'{SIZE_VARIABLE} is "{limit}"; set it to a whole number of megabytes')
    max_bytes = int(limit) * MEGABYTE
    total = 0
    for size in file_sizes:
        total += max(size, _MIN_FILE_BYTES)
        if total > max_bytes:
            raise ImageError(f"it is larger than {limit} MB; use a smaller image, or raise {SIZE_VARIABLE}")
    return total


def check_tree_size(entries: Iterable[Entry]) -> int:
    """Like ``check_size``, but for a folder. The hard links to one file count once."""
    inodes: set[tuple[int, int]] = set()

    def size_of(entry: Entry) -> int:
        inode = (entry.status.st_dev, entry.status.st_ino)
        if inode in inodes:
            return 0
        inodes.add(inode)
        return entry.status.st_size

    return check_size(map(size_of, entries))


def host_architecture() -> str:
    """Return the OCI name of this host's processor architecture."""
    machine = platform.machine()
    return _OCI_ARCHITECTURES.get(machine, machine)


def check_platform(declared: str) -> None:
    """Raise ImageError unless an image's platform, as SYSTEM/ARCHITECTURE, matches this host."""
    required = f"linux/{host_architecture()}"
    if declared != required:
        raise ImageError(f"it was built for {declared}; use an image for {required}")


def check_programs(entries: Iterable[Entry]) -> None:
    """Raise ImageError if all compiled programs in a folder are for another architecture."""
    required = _elf_machine(Path("/proc/self/exe"))
    foreign = None
    for entry in entries:
        mode = entry.status.st_mode
        if not stat.S_ISREG(mode) or not mode & stat.S_IXUSR:
            continue
        machine = _elf_machine(Path(entry.path))
        if machine == required:
            return
        if machine is not None:
            foreign = entry.name
    if foreign is not None:
        raise ImageError(
            f"its programs, such as /{foreign}, were built for another architecture; "
            f"use an image for linux/{host_architecture()}"
        )


def _elf_machine(program: Path) -> int | None:
    """Return the machine type in a program's ELF header, or None for a script."""
    with program.open("rb") as file:
        header = file.read(_ELF_MACHINE.stop)
    if not header.startswith(_ELF_MAGIC):
        return None
    return int.from_bytes(header[_ELF_MACHINE], sys.byteorder)

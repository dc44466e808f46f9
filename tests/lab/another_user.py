"""Python as another user, also where that user may not enter the folders of this clone or of Python.

Root's home is such a folder. The process that becomes that user first takes a mount namespace of its own:
there, each folder that only its owner may enter has an empty one in its place, with what Python needs in it.
"""

import ctypes
import os
import stat
import sys
from collections.abc import Iterable
from pathlib import Path

NOBODY = 65534
CLONE_NEWNS = 0x00020000
MS_BIND, MS_REC, MS_PRIVATE = 0x1000, 0x4000, 0x40000


def command(user: int, code: str, *arguments: str, sees: Path = Path(sys.prefix)) -> tuple[str, ...]:
    """The command that runs ``code`` as a user (0: as now), who can enter Python's folders and ``sees``."""
    if not user:
        return (sys.executable, "-c", code, *arguments)
    return (sys.executable, __file__, str(user), str(sees), code, *arguments)


def main(user: int, sees: Path, code: str, arguments: list[str]) -> None:
    """Become the user and run the code. The new interpreter reads everything as that user."""
    with_python = [Path(path) for path in (sys.prefix, sys.base_prefix, *sys.path) if path]
    open_the_way([sees, *with_python])
    os.chdir("/")
    os.setgroups([])
    os.setgid(user)
    os.setuid(user)
    os.execv(sys.executable, (sys.executable, "-c", code, *arguments))


def open_the_way(folders: Iterable[Path]) -> None:
    """Let everybody in this process's new mount namespace enter these folders."""
    wanted = {folder.resolve() for folder in folders if folder.is_dir()}
    outermost = {folder for folder in wanted if wanted.isdisjoint(folder.parents)}
    behind = {folder: gate for folder in outermost if (gate := closed_gate(folder)) is not None}
    if not behind:
        return
    libc = ctypes.CDLL(None, use_errno=True)
    check(libc.unshare(CLONE_NEWNS))
    check(libc.mount(None, b"/", None, MS_REC | MS_PRIVATE, None))
    held = {folder: os.open(folder, os.O_PATH) for folder in behind}
    for gate in sorted(set(behind.values())):
        check(libc.mount(b"tmpfs", bytes(gate), b"tmpfs", 0, b"mode=755"))
    for folder, descriptor in held.items():
        folder.mkdir(parents=True)
        check(libc.mount(b"/proc/self/fd/%d" % descriptor, bytes(folder), None, MS_BIND | MS_REC, None))
        os.close(descriptor)


def closed_gate(folder: Path) -> Path | None:
    """The outermost folder above this one that not everybody may enter."""
    above = reversed(folder.parents)
    return next((gate for gate in above if not gate.stat().st_mode & stat.S_IXOTH), None)


def check(result: int) -> None:
    """Raise OSError if a call to the C library has failed."""
    if result:
        number = ctypes.get_errno()
        raise OSError(number, os.strerror(number))


if __name__ == "__main__":
    main(int(sys.argv[1]), Path(sys.argv[2]), sys.argv[3], sys.argv[4:])

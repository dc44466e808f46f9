"""Mount the device file systems that labs and user programs expect in a guest kernel."""

import os
from collections.abc import Iterable, Iterator
from contextlib import ExitStack, contextmanager
from pathlib import Path

from _mcast.net.sockets.system_calls import MS_BIND, mount

_SHARED_MEMORY = Path("/dev/shm")  # noqa: S108  private to the guest kernel
_STREAMS = {"fd": "", "stdin": "/0", "stdout": "/1", "stderr": "/2"}


@contextmanager
def keeping_visible(paths: Iterable[Path]) -> Iterator[None]:
    """Keep those of the host's ``paths`` that are in /dev/shm visible after a ``with`` block covers it."""
    covered = sorted({path for path in paths if path.is_relative_to(_SHARED_MEMORY) and path.exists()})
    with ExitStack() as stack:
        sources = {}
        for path in covered:
            descriptor = os.open(path, os.O_PATH)
            stack.callback(os.close, descriptor)
            sources[path] = Path(f"/proc/self/fd/{descriptor}")
        yield
        for path, source in sources.items():
            if path != _SHARED_MEMORY and path.exists():  # it is inside an earlier path
                continue
            (path if source.is_dir() else path.parent).mkdir(parents=True, exist_ok=True)
            if not source.is_dir():
                path.touch()
            mount(str(source), str(path), None, MS_BIND)


def mount_shared_memory() -> None:
    """Mount a /dev/shm that is separate from the host's."""
    _SHARED_MEMORY.mkdir(exist_ok=True)
    mount("tmpfs", str(_SHARED_MEMORY), "tmpfs", options="mode=1777")


def mount_devices() -> None:
    """Mount a /dev that is separate from the host's, with pseudo-terminals and shared memory."""
    mount("devtmpfs", "/dev", "devtmpfs")
    Path("/dev/pts").mkdir(exist_ok=True)
    mount("devpts", "/dev/pts", "devpts", options="ptmxmode=666")
    mount_shared_memory()
    for name, number in _STREAMS.items():
        link = Path("/dev") / name
        if not link.is_symlink():
            link.symlink_to(f"/proc/self/fd{number}")

"""Mount the device file systems that user programs expect in a guest kernel."""

from __future__ import annotations

from pathlib import Path

from multicast_harness._internal.net.sockets.system_calls import mount

_STREAMS = {"fd": "", "stdin": "/0", "stdout": "/1", "stderr": "/2"}


def mount_devices() -> None:
    """Mount a /dev that is separate from the host's, with pseudo-terminals and shared memory."""
    mount("devtmpfs", "/dev", "devtmpfs")
    for kind, name, options in (("devpts", "pts", "ptmxmode=666"), ("tmpfs", "shm", "mode=1777")):
        folder = Path("/dev") / name
        folder.mkdir(exist_ok=True)
        mount(kind, str(folder), kind, options=options)
    for name, number in _STREAMS.items():
        link = Path("/dev") / name
        if not link.is_symlink():
            link.symlink_to(f"/proc/self/fd{number}")

"""Move a node's daemons into its sandbox, and give Pacemaker private devices and processes."""

import ctypes
import os
import shlex
import signal
import sys
from pathlib import Path

from _mcast.engine.node_programs import fence_agent

AGENT_FOLDER = Path("/usr/sbin")
"""The only folder in which Pacemaker looks for fence agents."""
WATCHDOG = Path("/dev/watchdog")
SANDBOX_VARIABLE = "MCAST_SANDBOX"
"""The environment variable that gives a script the descriptor for ``join_sandbox``."""
TOOL_PATH = "/usr/sbin:/usr/bin:/sbin:/bin:/usr/local/sbin:/usr/local/bin"
CLIENT_LIBRARIES = ("libcpg.so.4", "libvotequorum.so.8", "libcmap.so.4")
"""The libraries of the test application. They come from the host, because they must match its C library."""
_HARMLESS_DEVICES = ("null", "zero", "random", "urandom")
_MS_BIND_RECURSIVELY = 0x5000
_MNT_DETACH = 2
_PR_SET_PDEATHSIG = 1
_KILLED_BY_SIGNAL = 128


def call_libc(function: str, *arguments: object) -> None:
    """Call a function of the C library that returns 0 on success. Raises OSError."""
    if getattr(ctypes.CDLL(None, use_errno=True), function)(*arguments):
        raise OSError(ctypes.get_errno(), f"{function}: {os.strerror(ctypes.get_errno())}")


def is_virtual_time() -> bool:
    """Return whether this process runs in the kernel for virtual time."""
    return b"time-travel=inf-cpu" in Path("/proc/cmdline").read_bytes()


def join_sandbox(namespace: int) -> None:
    """Continue with the files of a sandbox, and close the descriptor of its mount namespace.

    The process remains a child of the lab, which starts and stops it on its own schedule. It therefore uses
    a copy of the mount table, in which /proc shows the lab's PID namespace.
    """
    call_libc("setns", namespace, os.CLONE_NEWNS)
    os.close(namespace)
    call_libc("unshare", os.CLONE_NEWNS)
    if not Path("/proc/self").exists():
        call_libc("umount2", b"/proc", _MNT_DETACH)
    end_with_parent()


def end_with_parent() -> None:
    """Make the kernel kill this process when its parent exits."""
    call_libc("prctl", _PR_SET_PDEATHSIG, ctypes.c_ulong(signal.SIGKILL))


def make_private(*folders: str) -> None:
    """Cover each folder with an empty file system."""
    for folder in folders:
        _mount("tmpfs", folder, "tmpfs", "size=128m")


def bind(source: Path, target: Path) -> None:
    """Make a file or folder appear in place of another."""
    call_libc("mount", bytes(source), bytes(target), None, ctypes.c_ulong(_MS_BIND_RECURSIVELY), None)


def make_devices_private() -> None:
    """Replace /dev with a folder that has no hardware devices.

    The watchdog remains only in virtual time, where the lab provides it.
    """
    names = (*_HARMLESS_DEVICES, WATCHDOG.name) if is_virtual_time() else _HARMLESS_DEVICES
    old = os.open("/dev", os.O_PATH)
    make_private("/dev")
    for name in names:
        Path("/dev", name).touch()
        bind(Path(f"/proc/self/fd/{old}", name), Path("/dev", name))
    Path("/dev/shm").mkdir()  # noqa: S108  a mount point in the private folder
    bind(Path(f"/proc/self/fd/{old}/shm"), Path("/dev/shm"))  # noqa: S108  shared with the node's programs
    os.close(old)
    Path("/dev/fd").symlink_to("/proc/self/fd")


def add_fence_agent() -> None:
    """Make the fence agent appear beside the host's programs. Raises OSError."""
    layer = Path("/run")  # any existing folder will do, because the temporary mount is removed again
    make_private(str(layer))
    try:
        layer.chmod(0o755)
        command = shlex.join((sys.executable, "-I", "-S", fence_agent.__file__))
        (layer / fence_agent.NAME).write_text(f'#!/bin/sh\nexec {command} "$@"\n', encoding="utf-8")
        (layer / fence_agent.NAME).chmod(0o755)
        _mount("overlay", str(AGENT_FOLDER), "overlay", f"lowerdir={layer}:{AGENT_FOLDER}")
    finally:
        call_libc("umount2", bytes(layer), _MNT_DETACH)


def enter_process_namespace() -> None:
    """Continue in a new PID namespace, in which all processes end with the calling process.

    Pacemaker and SBD find each other through /proc, and their daemons leave their parent's process group.
    """
    call_libc("unshare", os.CLONE_NEWPID)
    _continue_in_child()
    _mount("proc", "/proc", "proc")
    _continue_in_child()  # the first process must collect the orphans


def _continue_in_child() -> None:
    """Return in a new child. The parent forwards SIGINT, and exits with the child's status."""
    child = os.fork()
    if not child:
        end_with_parent()
        return
    signal.signal(signal.SIGINT, lambda *_: os.kill(child, signal.SIGINT))
    process, status = os.wait()
    while process != child:
        process, status = os.wait()
    code = os.waitstatus_to_exitcode(status)
    os._exit(code if code >= 0 else _KILLED_BY_SIGNAL - code)


def _mount(source: str, target: str, kind: str, options: str = "") -> None:
    call_libc("mount", source.encode(), target.encode(), kind.encode(), ctypes.c_ulong(), options.encode())

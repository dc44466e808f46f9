"""Per-device sandboxes for running user programs in a persistent lab.

A sandbox combines one of the lab's network namespaces with its own host name and mounts. /etc/hosts contains
the scenario's names. /run, /dev/shm and corosync's state directory are empty and private, and /proc and /sys
reflect the sandbox. All other files are shared with the host.

All sandboxes share one PID namespace, whose init process (called the warden in this module) creates the
sandboxes. The init process exits when the lab's process exits for any reason, and the kernel then kills every
program in the namespace.
"""

from __future__ import annotations

import fcntl
import gc
import os
import signal
import socket
import struct
from contextlib import suppress
from pathlib import Path
from typing import NoReturn

from multicast_harness.errors import HostError
from multicast_harness.net.sockets import system_calls as kernel
from multicast_harness.plan.types.model import Plan

_OWN_FILES = Path("/run/mcast")
_PRIVATE = ("/run", "/dev/shm", "/var/lib/corosync")  # noqa: S108  replaced by private mounts
_RESPONSE_TIMEOUT_S = 10.0
_MESSAGE_SIZE = 1 << 16
_MAX_HOSTNAME_LENGTH = 64
_SIOCSIFFLAGS, _IFF_UP = 0x8914, 1
SANDBOX_HINT = (
    "use a kernel with CONFIG_PID_NS and CONFIG_UTS_NS; in a container, also grant permission to mount "
    "file systems"
)


class Sandboxes:
    """The sandboxes in which user programs run on a lab's devices.

    Each device's sandbox is created when it is first entered.
    """

    def __init__(self, hosts: str) -> None:
        """Initialise the sandbox manager. ``hosts`` is the content of /etc/hosts in every sandbox."""
        self._hosts = hosts
        self._warden: socket.socket | None = None
        self._processes = -1
        self._made: dict[str, dict[str, int]] = {}

    def enter(self, device: str, network: int) -> dict[str, int]:
        """Return the namespace file descriptors of a device's sandbox, keyed by namespace type.

        The caller must not close the descriptors. Raises HostError if the kernel cannot provide the
        namespaces.
        """
        if self._warden is None:
            self._warden, self._processes = _start_warden(self._hosts)
        if device not in self._made:
            socket.send_fds(self._warden, [device.encode()], [network])
            self._made[device] = dict(zip(("mnt", "uts"), _receive(self._warden, 2), strict=True))
        return {"pid": self._processes, "net": network, **self._made[device]}

    def close(self) -> None:
        """Terminate all programs in the sandboxes and release the namespaces."""
        if self._warden is not None:
            self._warden.close()
            os.close(self._processes)
            self._warden = None
        for made in self._made.values():
            for descriptor in made.values():
                os.close(descriptor)
        self._made.clear()


def hosts_file(plan: Plan) -> str:
    """Return the content of /etc/hosts for a lab, listing localhost and the plan's hosts."""
    lines = ["127.0.0.1 localhost", "::1 localhost ip6-localhost ip6-loopback"]
    for host in plan.hosts:
        addresses = (host.address, host.address6) if host.address6 is not None else (host.address,)
        lines += [f"{address} {host.name}" for address in addresses]
    return "".join(f"{line}\n" for line in lines)


def _start_warden(hosts: str) -> tuple[socket.socket, int]:
    """Start the init process that creates the sandboxes.

    Return its control socket and a descriptor of its PID namespace.
    """
    here, there = socket.socketpair(socket.AF_UNIX, socket.SOCK_SEQPACKET)
    # Unsharing a PID namespace affects all future children, so do it in a short-lived child process.
    between = os.fork()
    if not between:
        try:
            kernel.unshare(kernel.CLONE_NEWPID)
            if not os.fork():
                _run_warden(there, hosts)
        except OSError as error:
            there.send(_failure(error))
        finally:
            os._exit(0)
    there.close()
    os.waitpid(between, 0)
    here.settimeout(_RESPONSE_TIMEOUT_S)
    try:
        (processes,) = _receive(here, 1)
    except HostError:
        here.close()
        raise
    return here, processes


def _receive(warden: socket.socket, count: int) -> list[int]:
    """Return the file descriptors that the sandboxes' init process sends in its response.

    Raises HostError if the process reports a failure.
    """
    try:
        response, descriptors, _, _ = socket.recv_fds(warden, _MESSAGE_SIZE, count)
    except TimeoutError:
        response, descriptors = b"the sandbox process did not respond", []
    if len(descriptors) != count:
        why = response.decode(errors="replace") or "the sandbox process exited"
        raise HostError(f"cannot run programs on the devices of this lab: {why}", SANDBOX_HINT)
    return descriptors


def _failure(error: OSError) -> bytes:
    prefix = f"{error.filename}: " if error.filename else ""
    return f"{prefix}{error.strerror}".encode()


# --- the warden ---------------------------------------------------------------------------------------------


def _run_warden(control: socket.socket, hosts: str) -> NoReturn:
    """Run the sandboxes' init process, which creates sandboxes on request until the lab's process exits.

    The process closes the file descriptors that it inherited from the lab.
    """
    try:
        gc.disable()  # finalisers of inherited objects must not close reused descriptors
        for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
            signal.signal(number, signal.SIG_IGN)
        signal.signal(signal.SIGCHLD, signal.SIG_IGN)  # let the kernel reap orphaned processes
        with suppress(OSError):
            os.sched_setscheduler(0, os.SCHED_OTHER, os.sched_param(0))
            os.setpriority(os.PRIO_PROCESS, 0, 0)
        _close_all_but(control.fileno())
        processes = os.open("/proc/self/ns/pid", os.O_RDONLY)
        socket.send_fds(control, [b"ready"], [processes])
        os.close(processes)
        while True:
            name, descriptors, _, _ = socket.recv_fds(control, _MESSAGE_SIZE, 1)
            if not name:
                break
            if not os.fork():
                _run_builder(control, name.decode(), hosts, descriptors[0])
            os.close(descriptors[0])
    finally:
        os._exit(0)


def _close_all_but(kept: int) -> None:
    """Close inherited descriptors, which would otherwise keep namespaces and socket names alive."""
    os.closerange(3, kept)
    os.closerange(kept + 1, os.sysconf("SC_OPEN_MAX"))


def _run_builder(control: socket.socket, name: str, hosts: str, network: int) -> NoReturn:
    """Create one sandbox and send its namespace descriptors over the control socket.

    The descriptors keep the namespaces alive even when no process is running in the sandbox.
    """
    try:
        kernel.setns(network, kernel.CLONE_NEWNET)
        kernel.unshare(kernel.CLONE_NEWNS | kernel.CLONE_NEWUTS)
        _set_up_sandbox(name, hosts)
        namespaces = [os.open(f"/proc/self/ns/{kind}", os.O_RDONLY) for kind in ("mnt", "uts")]
        socket.send_fds(control, [b"made"], namespaces)
    except OSError as error:
        control.send(_failure(error))
    finally:
        os._exit(0)


def _set_up_sandbox(name: str, hosts: str) -> None:
    """Set up the host name, mounts and loopback interface in this process's namespaces."""
    socket.sethostname(name[:_MAX_HOSTNAME_LENGTH])
    kernel.mount(None, "/", None, kernel.MS_REC | kernel.MS_SLAVE)  # do not propagate mounts to the host
    for folder in _PRIVATE:
        if Path(folder).is_dir():
            kernel.mount("tmpfs", folder, "tmpfs", options="mode=755")
    Path("/dev/shm").chmod(0o1777)  # noqa: S108
    for kind, folder in (("proc", "/proc"), ("sysfs", "/sys")):
        with suppress(OSError):  # not allowed in a container that masks parts of them
            kernel.mount(kind, folder, kind)
    _OWN_FILES.mkdir()
    (_OWN_FILES / "hosts").write_text(hosts, encoding="utf-8")
    kernel.mount(str(_OWN_FILES / "hosts"), "/etc/hosts", None, kernel.MS_BIND)
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as sock:
        fcntl.ioctl(sock, _SIOCSIFFLAGS, struct.pack("16sH14x", b"lo", _IFF_UP))

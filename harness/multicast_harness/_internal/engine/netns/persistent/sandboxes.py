"""Per-device sandboxes for running user programs in a lab.

A sandbox combines one of the lab's network namespaces with its own host name, IPC objects and mounts.
/etc/hosts contains the scenario's names. /run, /dev/shm and corosync's state directory are empty and private,
and /proc and /sys reflect the sandbox. If the lab starts the programs itself, /tmp and the state directories
below /var are private too. All other files come from the device's image, or are shared with the host.
The installed corosync uses the same files, but is a child of the lab (see ``isolation.join_sandbox``).

All sandboxes share one PID namespace, whose init process creates the sandboxes. The init process exits when
the lab's process exits for any reason, and the kernel then kills every program in the namespace.
"""

from __future__ import annotations

import os
import pickle
import select
import signal
import socket
from collections.abc import Iterator, Mapping, Sequence
from pathlib import Path

from multicast_harness._internal.engine.common.programs import (
    ProgramSettings,
    ProgramStartError,
    StartProgram,
)
from multicast_harness._internal.engine.control.image_process import ImageProcess
from multicast_harness._internal.engine.images.prepared import PreparedImage
from multicast_harness._internal.errors import HostError, LabError
from multicast_harness._internal.net.sockets import system_calls as kernel
from multicast_harness._internal.plan.types.devices import HostFiles
from multicast_harness._internal.plan.types.model import Plan
from multicast_harness._internal.plan.workloads.corosync_fields import CONFIG_FILE
from multicast_harness._internal.plan.workloads.real_programs import installed_clusters
from . import sandbox_init as init

_RESPONSE_TIMEOUT_S = 10.0
_MESSAGE_SIZE = 1 << 16
_COROSYNC_FOLDERS = ("/etc/corosync", "/var/lib/corosync")
SANDBOX_HINT = (
    "use a kernel with CONFIG_PID_NS and CONFIG_UTS_NS; in a container, also grant permission to mount "
    "file systems"
)


class Sandboxes:
    """The sandboxes in which user programs run on a lab's devices.

    Each device's sandbox is created when it is first entered.
    """

    def __init__(
        self,
        hosts: str,
        settings: ProgramSettings | None = None,
        images: Mapping[str, PreparedImage] | None = None,
    ) -> None:
        """Initialise the sandbox manager. ``hosts`` is the content of /etc/hosts in every sandbox.

        ``settings`` is required for ``start``.
        """
        self._hosts = hosts
        self._settings = settings
        self._init: _InitProcess | None = None
        self._made: dict[str, dict[str, int]] = {}
        self._unwritten: dict[str, dict[str, str]] = {}
        self.images = images or {}
        self._installed: dict[str, PreparedImage] = {}
        self._mounted: dict[str, PreparedImage | None] = {}
        self._cluster_nodes: set[str] = set()
        self._in_use: set[str] = set()
        """The devices on which a user program may have started since the last boot."""

    @classmethod
    def for_plan(
        cls, plan: Plan, settings: ProgramSettings | None, images: Mapping[str, PreparedImage]
    ) -> Sandboxes:
        """Return sandboxes that contain a plan's host names, and the initial image and files of each host."""
        sandboxes = cls(hosts_file(plan), settings, images)
        for cluster in installed_clusters(plan):
            sandboxes._cluster_nodes.update(plan.host(name).owner for name in cluster.hosts)
        for host in plan.hosts:
            sandboxes.write_files(host.owner, host.files)
            if plan.used_images and (image := plan.host_at(host.name, 0.0).image):
                sandboxes.install(host.owner, image)
        return sandboxes

    def install(self, device: str, image: str) -> None:
        """Select the image for the programs that start on a device from now on."""
        if image not in self.images:
            raise LabError(f"the image {image} has not been prepared for this lab")
        self._installed[device] = self.images[image]

    def image_of(self, device: str) -> PreparedImage | None:
        """Return the current image of a device, or None if the device uses the host's files."""
        return self._installed.get(device)

    def write_files(self, device: str, files: HostFiles = ()) -> None:
        """Create or replace files in a device's sandbox, now or when a user program first needs them."""
        self._unwritten.setdefault(device, {}).update(files)
        if device in self._cluster_nodes:  # the node writes this file itself, with the lab's log settings
            self._unwritten[device].pop(CONFIG_FILE, None)
        if device in self._in_use and (pending := self._unwritten.pop(device)):
            result, _ = self._process.ask(init.WriteFiles(device, pending))
            if isinstance(result, str):
                raise LabError(f"cannot write the files of {device}: {result}")

    def enter(self, device: str, network: int) -> dict[str, int]:
        """Return the namespace file descriptors of a device's sandbox, keyed by namespace type.

        The caller must not close the descriptors. Raises HostError if the kernel cannot provide the
        namespaces.
        """
        self.mount_namespace(device, network)
        self._in_use.add(device)
        self.write_files(device)
        return {"pid": self._process.namespace, "net": network, **self._made[device]}

    def mount_namespace(self, device: str, network: int) -> int:
        """Like ``enter``, but return only the mount namespace, for a tool that the lab itself supervises."""
        image = self.image_of(device)
        if device not in self._made or image != self._mounted[device]:
            request = init.CreateSandbox(
                device,
                image=None
                if image is None
                else init.NodeImage(image.root, ImageProcess.for_node(image, device)),
                private=_COROSYNC_FOLDERS if device in self._cluster_nodes else (),
                is_running=device in self._made,
            )
            result, made = self._process.ask(request, [network])
            if isinstance(result, str) and image is not None:  # pytest must not skip a broken image
                raise LabError(f"cannot use the image of {device}: {result}")
            if isinstance(result, str):
                raise _unavailable(result)
            self._close_namespaces(device)
            self._made[device] = dict(zip(init.CREATED_KINDS, made, strict=True))
            self._mounted[device] = image
        return self._made[device]["mnt"]

    def start(self, request: StartProgram, network: int, streams: Sequence[int]) -> int:
        """Start a program with the given standard streams, and return the ID of its process group.

        Raises ProgramStartError if the program cannot be started.
        """
        self.enter(request.host, network)
        result, _ = self._process.ask(request, streams)
        if isinstance(result, str):
            place = "in the image of" if self.image_of(request.host) else "on"
            raise ProgramStartError(f"cannot start {request.program} {place} {request.host}: {result}")
        return result

    def signal(self, group: int, number: int) -> None:
        """Send a signal to a process group that ``start`` created."""
        result, _ = self._process.ask(init.SignalGroup(group, number))
        if isinstance(result, str):
            raise LabError(f"cannot send signal {number}: {result}")

    def kill_all(self, device: str) -> None:
        """Kill every process on a device."""
        self.signal_all(device, signal.SIGKILL)

    def signal_all(self, device: str, number: int, spared: tuple[int, ...] = ()) -> None:
        """Send a signal to every process on a device, except to the process groups in ``spared``."""
        if device in self._in_use:
            result, _ = self._process.ask(init.SignalAll(device, number, spared))
            if isinstance(result, str):
                raise LabError(f"cannot signal the processes of {device}: {result}")

    def discard(self, device: str) -> None:
        """Release a device's sandbox. The next call of ``enter`` creates the sandbox of a booted device."""
        self._in_use.discard(device)
        self._close_namespaces(device)

    def _close_namespaces(self, device: str) -> None:
        for descriptor in self._made.pop(device, {}).values():
            os.close(descriptor)

    def exits_fileno(self) -> int:
        """Return a file descriptor that is readable while exit reports are pending for ``exits``."""
        return self._process.exits.fileno()

    def exits(self) -> Iterator[tuple[int, int]]:
        """Yield the process ID and exit status of each process that has exited.

        If a signal killed the process, the status is the negated signal number.
        """
        while True:
            try:
                report = self._process.exits.recv(init.EXIT.size)
            except BlockingIOError:
                return
            if not report:
                raise LabError("the process that supervises the programs exited unexpectedly")
            process, status = init.EXIT.unpack(report)
            yield process, status

    def close(self) -> None:
        """Terminate all programs in the sandboxes and release the namespaces."""
        if self._init is not None:
            self._init.close(wait=self._settings is not None)
            self._init = None
        for device in tuple(self._made):
            self.discard(device)

    @property
    def _process(self) -> _InitProcess:
        if self._init is None:
            roots = [image.root for image in self.images.values()]
            self._init = _InitProcess(self._hosts, self._settings, roots)
        return self._init


def hosts_file(plan: Plan) -> str:
    """Return the content of /etc/hosts for a lab, listing localhost and the plan's hosts."""
    lines = ["127.0.0.1 localhost", "::1 localhost ip6-localhost ip6-loopback"]
    for host in plan.hosts:
        addresses = (host.address, host.address6) if host.address6 is not None else (host.address,)
        lines += [f"{address} {host.name}" for address in addresses]
    return "".join(f"{line}\n" for line in lines)


class _InitProcess:
    """The lab's connection to the init process of the sandboxes."""

    def __init__(self, hosts: str, settings: ProgramSettings | None, read_only: Sequence[Path]) -> None:
        self._control, control = socket.socketpair(socket.AF_UNIX, socket.SOCK_SEQPACKET)
        self.exits, exits = socket.socketpair(socket.AF_UNIX, socket.SOCK_SEQPACKET)
        # Unsharing a PID namespace affects all future children, so do it in a short-lived child process.
        between = os.fork()
        if not between:
            try:
                kernel.unshare(kernel.CLONE_NEWPID)
                if not os.fork():
                    init.run(control, exits, hosts, settings, read_only)
            except OSError as error:
                control.send(pickle.dumps(init.describe(error)))
            finally:
                os._exit(0)
        control.close()
        exits.close()
        os.waitpid(between, 0)
        self._control.settimeout(_RESPONSE_TIMEOUT_S)
        self.exits.setblocking(False)
        result, descriptors = self._receive()
        if isinstance(result, str):
            self._control.close()
            self.exits.close()
            raise _unavailable(result)
        self.namespace, self._pidfd = descriptors

    def ask(self, request: init.InitRequest, descriptors: Sequence[int] = ()) -> tuple[int | str, list[int]]:
        """Send a request. Return the result or an error message, and the descriptors of the response."""
        with os.fdopen(kernel.memfd_create("request"), "wb") as file:
            file.write(pickle.dumps(request))
            file.flush()
            socket.send_fds(self._control, [b"?"], [file.fileno(), *descriptors])
        return self._receive()

    def _receive(self) -> tuple[int | str, list[int]]:
        try:
            response, descriptors, _, _ = socket.recv_fds(
                self._control, _MESSAGE_SIZE, len(init.CREATED_KINDS)
            )
        except TimeoutError:
            return "the sandbox process did not respond", []
        if not response:
            return "the sandbox process exited", []
        return pickle.loads(response), descriptors  # noqa: S301  from our own child

    def close(self, *, wait: bool) -> None:
        """Make the process exit. If ``wait`` is true, wait until the kernel has killed all programs."""
        self._control.close()
        self.exits.close()
        if wait:
            poll = select.poll()
            poll.register(self._pidfd, select.POLLIN)
            poll.poll(_RESPONSE_TIMEOUT_S * 1000)
        os.close(self._pidfd)
        os.close(self.namespace)


def _unavailable(reason: str) -> HostError:
    return HostError(f"cannot run programs on the devices of this lab: {reason}", SANDBOX_HINT)

"""Per-device sandboxes for running user programs in a lab.

A sandbox combines one of the lab's network namespaces with its own host name, IPC objects and mounts.
/etc/hosts contains the scenario's names. /run, /dev/shm and corosync's state directory are private, and /proc
and /sys reflect the sandbox. If the lab starts the programs itself, /etc, /tmp and the state directories
below /var are private too. /run and /var contain only the folders of the host's packages. All other files
come from the device's image, or from a private copy of the host (see ``host_root``).
The installed corosync uses the same files, but is a child of the lab (see ``isolation.join_sandbox``).

All sandboxes share one PID namespace, whose init process creates the sandboxes. The init process exits when
the lab's process exits for any reason, and the kernel then kills every program in the namespace.
The programs of a device with an image run in a nested PID namespace (see ``container``).
"""

import errno
import os
import select
from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import replace
from pathlib import Path
from typing import Any

from _mcast.engine.common.package_folders import find_boot_folders
from _mcast.engine.common.programs import CopyFiles, ProgramSettings, ProgramStartError, StartProgram
from _mcast.engine.control.image_process import ImageProcess
from _mcast.engine.images.prepared import PreparedImage
from _mcast.errors import HostError, LabError
from _mcast.net.sockets import system_calls as kernel
from _mcast.plan.types.devices import HostFiles
from _mcast.plan.types.model import Plan
from _mcast.plan.workloads.corosync_paths import CONFIG_FILE
from _mcast.plan.workloads.real_programs import installed_clusters
from . import cgroups, channel
from . import sandbox_init as init
from .disks import NodeImage
from .image_root import BootedSystem, NodeFile
from .process_table import Spared

_RESPONSE_TIMEOUT_S = 10.0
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

        ``settings`` is required to start a program on a device without an image.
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
        self._systems: dict[str, BootedSystem] = {}
        self._entered: list[int] = []
        """The descriptors of a container that the last call of ``enter`` has returned."""
        self._consoles: dict[str, int] = {}
        self.open_console: Callable[[str], int] = lambda _: os.open(os.devnull, os.O_WRONLY)
        """Opens the file that receives the output to /proc/1/fd while a device runs no command."""

    @classmethod
    def for_plan(
        cls, plan: Plan, settings: ProgramSettings | None, images: Mapping[str, PreparedImage]
    ) -> Sandboxes:
        """Return sandboxes that contain a plan's host names, and the initial image and files of each host."""
        cgroups.remove_abandoned_on_host()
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

    def declare_system(self, device: str, files: Sequence[NodeFile], shared: Sequence[Path] = ()) -> None:
        """Make a device a booted node, before its sandbox is first used.

        ``files`` override the image, and ``shared`` lists the only host paths that the node sees.
        """
        self._systems[device] = BootedSystem(tuple(files), tuple(shared))
        self._cluster_nodes.discard(device)  # its own files configure corosync

    def image_of(self, device: str) -> PreparedImage | None:
        """Return the current image of a device, or None if the device uses the host's files."""
        return self._installed.get(device)

    def write_files(self, device: str, files: HostFiles = ()) -> None:
        """Create or replace files in a device's sandbox, now or when a user program first needs them."""
        self._unwritten.setdefault(device, {}).update(files)
        if device in self._cluster_nodes:  # the node writes this file itself, with the lab's log settings
            self._unwritten[device].pop(CONFIG_FILE, None)
        if device in self._in_use and (pending := self._unwritten.pop(device)):
            self._require(init.WriteFiles(device, pending), f"cannot write the files of {device}")

    def open_file(self, device: str, path: str, flags: int = os.O_RDONLY) -> int:
        """Open a path in an existing sandbox, and return a descriptor that the caller must close."""
        return self._require(init.OpenFile(device, path, flags), f"cannot open a file of {device}")[0]

    def copy(self, request: CopyFiles, network: int) -> object:
        """Copy files to or from a device, which may be off, and return the result of the request."""
        self._prepare(request.host, network)
        result, _ = self._process.ask(request)
        if isinstance(result, str):
            return OSError(f"cannot copy {'to' if request.entries else 'from'} {request.host}: {result}")
        if result == []:
            return FileNotFoundError(
                errno.ENOENT, f"No such file or directory on {request.host}", request.path
            )
        return result

    def read_logs(self, device: str, pattern: str) -> list[tuple[str, bytes, str]]:
        """Return the result of ``file_copies.read_logs`` on a device that has run a program."""
        result, _ = self._process.ask(init.ReadLogs(device, pattern))
        return [(pattern, b"", result)] if isinstance(result, str) else result

    def enter(self, device: str, network: int) -> dict[str, int]:
        """Return the namespace file descriptors for a program on a device, keyed by namespace type.

        The descriptors are valid until the next call, and the caller must not close them. Raises HostError if
        the kernel cannot provide the namespaces.
        """
        console = self._prepare(device, network)
        self._close_entered()
        if console:
            self._entered = self._require(init.EnterContainer(device), f"cannot enter {device}", console)
        container = dict(zip(init.CONTAINER_KINDS, self._entered, strict=False))
        return {"pid": self.process_namespace, "net": network, **self._made[device], **container}

    @property
    def process_namespace(self) -> int:
        """The descriptor of the PID namespace whose processes end with the lab."""
        return self._process.namespace

    def _prepare(self, device: str, network: int) -> list[int]:
        """Prepare a device's sandbox for a user program. Return its console if the device has an image."""
        self.mount_namespace(device, network)
        if self._settings is None and device not in self._in_use and self.image_of(device) is None:
            # A persistent lab has the host's /var, and most such labs run no program at all.
            self._require(init.CreateFolders(device, find_boot_folders()), f"cannot prepare /run on {device}")
        self._in_use.add(device)
        self.write_files(device)
        if self.image_of(device) is None:
            return []
        if device not in self._consoles:
            self._consoles[device] = self.open_console(device)
        return [self._consoles[device]]

    def mount_namespace(self, device: str, network: int) -> int:
        """Return the mount namespace with a device's files, for a tool that the lab itself supervises."""
        image = self.image_of(device)
        if device not in self._made or image != self._mounted[device]:
            request = init.CreateSandbox(
                device,
                image=None
                if image is None
                else NodeImage(image.root, ImageProcess.for_node(image, device), self._systems.get(device)),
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

    def start(self, request: StartProgram, network: int, streams: Sequence[int]) -> tuple[int, int]:
        """Start a program with the given standard streams. Return its process ID in the lab and on the node.

        The command of an image becomes process 1, unless the device is booted or already runs a command.
        Raises ProgramStartError if the program cannot be started.
        """
        if request.host in self._systems:
            request = replace(request, is_command=False)
        return self._start(request, network, streams)[0]

    def boot(self, request: StartProgram, network: int, streams: Sequence[int]) -> int:
        """Start the init system of a booted node. Return a process descriptor that the caller must close."""
        if not cgroups.is_available():
            raise HostError(
                f"cannot boot {request.host} without cgroups",
                "use virtual time with a current kernel, or run as root on a kernel with cgroup v2",
            )
        return self._start(replace(request, is_command=True), network, streams)[1][0]

    def _start(
        self, request: StartProgram, network: int, streams: Sequence[int]
    ) -> tuple[tuple[int, int], list[int]]:
        name, device = request.program, request.host
        console = self._prepare(device, network)
        result, descriptors = self._process.ask(request, [*streams, *console])
        if isinstance(result, str):
            place = "in the image of" if self.image_of(device) else "on"
            raise ProgramStartError(f"cannot start {name} {place} {device}: {result}")
        return result, descriptors

    def has_lost_process_1(self, device: str) -> bool:
        """Return whether process 1 of a device with an image has exited, and has not been replaced."""
        return device in self._consoles and not self._process.ask(init.CheckContainer(device))[0]

    def signal(self, device: str, group: int, number: int, *, main_only: bool = False) -> bool:
        """Signal a program that ``start`` created. SIGKILL, SIGSTOP and SIGCONT reach all its descendants.

        With ``main_only``, every signal reaches only the main process. Return False if a descendant may have
        missed a signal that was meant for it. Raises LabError.
        """
        result, _ = self._process.ask(init.SignalOne(device, group, number, main_only))
        if isinstance(result, str):
            raise LabError(f"cannot send signal {number}: {result}")
        return bool(result)

    def signal_all(self, device: str, number: int, spared: Spared | None = None) -> None:
        """Send a signal to every process on a device, except to those of the programs in ``spared``."""
        if device in self._in_use:
            self._require(
                init.SignalAll(device, number, spared or {}), f"cannot signal the processes of {device}"
            )

    def _require(self, request: init.InitRequest, problem: str, descriptors: Sequence[int] = ()) -> list[int]:
        """Send a request, and return the descriptors of the response. Raises LabError."""
        result, returned = self._process.ask(request, descriptors)
        if isinstance(result, str):
            raise LabError(f"{problem}: {result}")
        return returned

    def discard(self, device: str) -> None:
        """Release a device's sandbox. The next call of ``enter`` creates the sandbox of a booted device."""
        self._in_use.discard(device)
        self._close_namespaces(device)

    def _close_namespaces(self, device: str) -> None:
        for descriptor in self._made.pop(device, {}).values():
            os.close(descriptor)

    def _close_entered(self) -> None:
        while self._entered:
            os.close(self._entered.pop())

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
            self._init.close(wait=self._settings is not None or bool(self._systems))
            self._init = None
        for device in tuple(self._made):
            self.discard(device)
        self._close_entered()
        while self._consoles:
            os.close(self._consoles.popitem()[1])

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
        self._control, control = channel.create_pair()
        self.exits, exits = channel.create_pair()
        # Unsharing a PID namespace affects all future children, so do it in a short-lived child process.
        between = os.fork()
        if not between:
            try:
                os.unshare(kernel.CLONE_NEWPID)
                if not os.fork():
                    init.run(control, exits, hosts, settings, read_only)
            except OSError as error:
                channel.send(control, channel.describe(error))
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

    def ask(self, request: init.InitRequest, descriptors: Sequence[int] = ()) -> tuple[Any, list[int]]:
        """Send a request. Return the result or an error message, and the descriptors of the response."""
        channel.send(self._control, request, descriptors)
        return self._receive()

    def _receive(self) -> tuple[Any, list[int]]:
        try:
            response, descriptors = channel.receive(self._control)
        except TimeoutError:
            return "the sandbox process did not respond", []
        if response is None:
            return "the sandbox process exited", []
        return response, descriptors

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

"""The init process of a lab's PID namespace, which creates the sandboxes and starts programs in them.

The process answers requests on one socket, and reports the exits of its children on a second socket.
"""

import errno
import gc
import os
import select
import signal
import socket
import stat
import struct
from collections.abc import Iterator, Mapping, Sequence
from contextlib import ExitStack, contextmanager, suppress
from dataclasses import dataclass, replace
from functools import partial
from pathlib import Path
from typing import NoReturn

from _mcast.engine.child_process import close_all_but
from _mcast.engine.common.file_copies import FileEntry, read_logs, read_tree, set_permissions
from _mcast.engine.common.package_folders import PackageFolder
from _mcast.engine.common.priority import raise_own_priority
from _mcast.engine.common.programs import CopyFiles, ProgramSettings, StartProgram
from _mcast.engine.control.image_process import ImageProcess
from _mcast.engine.control.local_exec import CGROUP_MEMBERS, NAMESPACE_KINDS, PAUSE_MARKER
from _mcast.engine.node_programs import isolation
from _mcast.net.sockets import system_calls as kernel
from ..linux.interfaces import bring_up_loopback
from . import cgroups, channel, kernel_folders, process_table
from .accounts import with_user
from .container import Container
from .disks import Disk, NodeImage
from .spawning import IGNORED_SIGNALS, hand_over, open_namespace, spawn

EXIT = struct.Struct("ii")
"""An exit report: the process ID, and the exit status or the negated signal number."""
CREATED_KINDS = ("mnt", "uts", "ipc")
"""The namespaces in the response to ``CreateSandbox``."""
CONTAINER_KINDS = ("pid", "mnt", "cgroup", CGROUP_MEMBERS)
"""The descriptors in the response to ``EnterContainer``. Only a booted node has the last two."""
_MAX_HOSTNAME_LENGTH = 64
_IMAGE_UMASK = 0o022
_LAST_PID = Path("/proc/sys/kernel/ns_last_pid")
_FIRST_PIDS = range(1000, 20_000)
_CONTAINER_SYSCTLS = (
    ("ip_unprivileged_port_start", b"0"),
    ("ping_group_range", b"0 0"),  # a user namespace with one group rejects the next value
    ("ping_group_range", b"0 2147483647"),
)
"""As in Docker, an image's user may bind any port and send pings."""


@dataclass(frozen=True, slots=True)
class CreateSandbox:
    """A request to create a device's sandbox. It is sent with the device's network namespace.

    If the device has had a sandbox before, the new sandbox keeps only the files that a disk would keep.
    If ``is_running`` is true, only the image changes. ``private`` lists further private directories.
    """

    device: str
    image: NodeImage | None = None
    private: tuple[str, ...] = ()
    is_running: bool = False


@dataclass(frozen=True, slots=True)
class EnterContainer:
    """A request for the namespaces of a device's container. It is sent with the device's console."""

    device: str


@dataclass(frozen=True, slots=True)
class CheckContainer:
    """A request whose result is 1 if process 1 of a device is running, and otherwise 0."""

    device: str


@dataclass(frozen=True, slots=True)
class OpenFile:
    """A request for a descriptor of a file in a device's sandbox."""

    device: str
    path: str
    flags: int


@dataclass(frozen=True, slots=True)
class SignalOne:
    """A request to send a signal to the program with the process ID ``program``.

    The result is 0 if a descendant may have missed the signal, and otherwise 1.
    """

    device: str
    program: int
    number: int
    main_only: bool = False


@dataclass(frozen=True, slots=True)
class SignalAll:
    """A request to signal every process in a device's sandbox, except those of the programs in ``spared``."""

    device: str
    number: int
    spared: process_table.Spared


@dataclass(frozen=True, slots=True)
class WriteFiles:
    """A request to create or replace files in a device's sandbox. ``files`` maps paths to contents."""

    device: str
    files: Mapping[str, str]


@dataclass(frozen=True, slots=True)
class CreateFolders:
    """A request to create the missing folders of the host's packages in a device's sandbox."""

    device: str
    folders: tuple[PackageFolder, ...]


@dataclass(frozen=True, slots=True)
class ReadLogs:
    """A request whose result is that of ``read_logs`` in a device's sandbox."""

    device: str
    pattern: str


InitRequest = (
    CreateSandbox
    | CreateFolders
    | WriteFiles
    | CopyFiles
    | ReadLogs
    | StartProgram
    | EnterContainer
    | CheckContainer
    | OpenFile
    | SignalOne
    | SignalAll
)


def run(
    control: socket.socket,
    exits: socket.socket,
    hosts: str,
    settings: ProgramSettings | None,
    read_only: Sequence[Path],
) -> NoReturn:
    """Serve requests until the lab's process closes ``control`` or exits.

    No sandbox can change the host's folders in ``read_only``.
    """
    try:
        gc.disable()  # finalisers of inherited objects must not close reused descriptors
        for number in IGNORED_SIGNALS:
            signal.signal(number, signal.SIG_IGN)
        with suppress(OSError):
            if settings is None:
                raise_own_priority()  # the lab waits for this process
            elif settings.heartbeat is not None:
                # In virtual time, the fair scheduler would make the order of programs depend on earlier labs.
                os.sched_setscheduler(0, os.SCHED_FIFO, os.sched_param(1))
            else:
                os.sched_setscheduler(0, os.SCHED_OTHER, os.sched_param(0))
                os.setpriority(os.PRIO_PROCESS, 0, 0)
        if settings is not None and settings.salt:
            # Programs name shared files after their process IDs. The setting applies only to this namespace.
            with suppress(OSError):  # a container may have a read-only /proc/sys
                _LAST_PID.write_text(str(_FIRST_PIDS[settings.salted(0) % len(_FIRST_PIDS)]), "ascii")
        close_all_but(control.fileno(), exits.fileno())
        os.setsid()  # programs must not reach the user's terminal
        init = _Init(control, exits, hosts, settings)
        for folder in read_only:
            kernel_folders.make_read_only(folder)
        try:
            init.serve()
        finally:
            init.remove_cgroups()
    except OSError as error:
        channel.send(control, channel.describe(error))
    finally:
        os._exit(0)


class _Init:
    """The state of the init process, which enters a sandbox's namespaces when a request requires it."""

    def __init__(
        self, control: socket.socket, exits: socket.socket, hosts: str, settings: ProgramSettings | None
    ) -> None:
        self._control = control
        self._exits = exits
        self._hosts = hosts
        self._settings = settings
        self._namespaces: dict[str, dict[str, int]] = {}
        self._disks: dict[str, Disk] = {}
        self._containers: dict[str, Container] = {}
        self._programs = process_table.ProcessTable()
        self._cgroups: cgroups.LabCgroups | None = None
        self._umask = os.umask(_IMAGE_UMASK)
        os.unshare(kernel.CLONE_NEWNS)  # a namespace that this process is allowed to return to
        kernel.mount(None, "/", None, kernel.MS_REC | kernel.MS_SLAVE)  # do not propagate mounts to the host
        if (isolation.AGENT_FOLDER / "pacemakerd").exists():
            with suppress(OSError):  # Pacemaker reports the missing agent if it needs it
                isolation.add_fence_agent()
        self._home = open_namespace("mnt")

    def serve(self) -> None:
        """Serve requests. Each response contains either a result and descriptors, or an error message."""
        wakeup, writer = os.pipe2(os.O_NONBLOCK | os.O_CLOEXEC)
        signal.set_wakeup_fd(writer, warn_on_full_buffer=False)
        signal.signal(signal.SIGCHLD, lambda *_: None)
        signal.pthread_sigmask(signal.SIG_SETMASK, ())
        channel.send(self._control, 0, [open_namespace("pid"), kernel.pidfd_open(1)])
        poll = select.poll()
        poll.register(self._control, select.POLLIN)
        poll.register(wakeup, select.POLLIN)
        while True:
            if wakeup in dict(poll.poll()):
                os.read(wakeup, 4096)
                self._reap()
                continue
            request, descriptors = channel.receive(self._control)
            if request is None:
                return
            self._answer(request, descriptors)

    def remove_cgroups(self) -> None:
        """Kill all processes of a lab with booted nodes, and remove their cgroups."""
        if self._cgroups is not None:
            assert os.getpid() == 1  # so the signal reaches only the lab's PID namespace
            with suppress(ProcessLookupError):
                os.kill(-1, signal.SIGKILL)
            with suppress(ChildProcessError):
                while True:
                    os.wait()
            self._cgroups.remove()

    def _answer(self, request: InitRequest, descriptors: list[int]) -> None:
        try:
            channel.send(self._control, *self._handle(request, descriptors))
        except (OSError, ValueError) as error:
            channel.send(self._control, channel.describe(error))
        finally:
            for descriptor in descriptors:
                os.close(descriptor)

    def _handle(self, request: InitRequest, descriptors: list[int]) -> tuple[object, list[int]]:
        """Return the response to a request. The caller closes ``descriptors`` after it has responded."""
        if isinstance(request, CreateSandbox):
            made = self._create(request, descriptors[0])
            return 0, [made[kind] for kind in CREATED_KINDS]
        self._enter(request.host if isinstance(request, StartProgram | CopyFiles) else request.device)
        result: object = 0
        match request:
            case WriteFiles() | CreateFolders() | CopyFiles() | ReadLogs():
                result = self._handle_files(request)
            case StartProgram():
                return self._start(request, descriptors)
            case EnterContainer():
                joined = self._require_container(request.device, descriptors[0]).namespaces
                return 0, [joined[kind] for kind in CONTAINER_KINDS if kind in joined]
            case CheckContainer():
                result = int(self._running_container(request.device) is not None)
            case OpenFile():
                descriptors.append(os.open(request.path, request.flags | os.O_NONBLOCK | os.O_NOCTTY, 0o644))
                return 0, descriptors
            case SignalOne():
                result = int(self._signal_one(request))
            case SignalAll():
                self._signal_all(request)
        return result, []

    def _handle_files(self, request: WriteFiles | CreateFolders | CopyFiles | ReadLogs) -> object:
        match request:
            case WriteFiles():
                with self._changing_files(request.device) as disk:
                    for file, content in request.files.items():
                        disk.add_file(Path(file), content.encode())
            case CreateFolders():
                self._disks[request.device].mounts.create_folders(request.folders)
            case CopyFiles(entries=()):
                container = self._running_container(request.host)
                read = partial(_read_existing_tree, Path(request.path))
                return read() if container is None else container.call(read)
            case CopyFiles():
                with self._changing_files(request.host) as disk:
                    _add_tree(disk, Path(request.path), request.entries)
            case ReadLogs():
                return read_logs(request.pattern)
        return 0

    def _reap(self) -> None:
        with suppress(ChildProcessError):
            while (found := os.waitpid(-1, os.WNOHANG))[0]:
                if self._settings is not None:  # otherwise the lab does not read the reports
                    self._exits.send(EXIT.pack(found[0], os.waitstatus_to_exitcode(found[1])))

    def _enter(self, device: str) -> None:
        for kind, descriptor in self._namespaces[device].items():
            os.setns(descriptor, NAMESPACE_KINDS[kind])
        os.umask(self._umask if self._disks[device].image is None else _IMAGE_UMASK)

    def _create(self, request: CreateSandbox, network: int) -> Mapping[str, int]:
        """Create a sandbox with its host name, mounts and loopback interface, and return its namespaces."""
        device = request.device
        os.umask(_IMAGE_UMASK)
        if device in self._disks:
            self._reuse_disk(request)
        else:
            self._disks[device] = Disk(request.image, self._settings, self._home)
            self._disks[device].create(device, self._hosts)
        mounts = self._disks[device].mounts
        os.setns(network, kernel.CLONE_NEWNET)
        if not request.is_running:
            os.unshare(kernel.CLONE_NEWUTS | kernel.CLONE_NEWIPC)
            socket.sethostname(device[:_MAX_HOSTNAME_LENGTH])
        if request.image is not None:
            mounts.restore_run_folders()
            Path(request.image.process.directory).mkdir(parents=True, exist_ok=True)
            for name, value in _CONTAINER_SYSCTLS if request.image.system is None else ():
                with suppress(OSError):
                    Path("/proc/sys/net/ipv4", name).write_bytes(value)
        elif self._settings is not None:
            mounts.create_folders(self._settings.package_folders)
        standard = () if self._settings is None else ("/var/lib/corosync", "/run/lock")
        for folder in (*standard, *request.private):
            self._disks[device].add_directory(Path(folder))
        bring_up_loopback()
        mounts.keep_current_mounts()
        # These mounts are not kept, so the next boot replaces them.
        kernel_folders.mount_for_sandbox(has_image=request.image is not None)
        self._namespaces[device] = {kind: open_namespace(kind) for kind in ("net", *CREATED_KINDS)}
        if request.image and not request.image.system and (container := self._running_container(device)):
            container.change_image()
        return self._namespaces[device]

    def _reuse_disk(self, request: CreateSandbox) -> None:
        """Continue with the files that a device has after a boot, a change of its image, or both."""
        disk = self._disks[request.device]
        self._enter(request.device)
        for descriptor in self._namespaces.pop(request.device).values():
            os.close(descriptor)
        if not request.is_running:
            self._close_container(request.device)
            disk.reboot()
        if request.image != disk.image:
            os.umask(_IMAGE_UMASK)
            disk.change_image(request.image)

    @contextmanager
    def _changing_files(self, device: str) -> Iterator[Disk]:
        """Yield the disk of the sandbox that this process has entered. All users can read its new files."""
        umask = os.umask(_IMAGE_UMASK)
        try:
            with self._disks[device].mounts.keeping_new_mounts():
                yield self._disks[device]
        finally:
            os.umask(umask)

    def _add_paths(self, program: StartProgram, process: ImageProcess) -> None:
        """Add the private directories and files of a program."""
        with self._changing_files(program.host) as disk:
            for directory in map(Path, program.private):
                old = directory.stat() if directory.exists() else None
                disk.add_directory(directory)
                if program.user and (old is None or not os.path.samestat(old, directory.stat())):
                    os.chown(directory, *process.owner)
            for file, content in program.files.items():
                disk.add_file(Path(file), content, is_executable=file in program.executables)

    def _settings_of(self, program: StartProgram) -> ImageProcess:
        """Return the user, the working directory and the environment of a program."""
        if (image := self._disks[program.host].image) is not None:
            process = image.process
        else:
            assert self._settings is not None
            environment, directory = self._settings.environment, str(self._settings.directory)
            process = ImageProcess(environment=environment, directory=directory, uid=0, gid=0, groups=())
        if program.user:
            process = with_user(process, program.user, program.files)
        return replace(
            process,
            environment={**process.environment, **program.environment},
            directory=str(Path(process.directory, program.cwd)),
        )

    def _start(self, program: StartProgram, descriptors: list[int]) -> tuple[tuple[int, int], list[int]]:
        """Start a program in its own process group. The result is its process ID in the lab and on the node.

        ``descriptors`` are the three streams, and the console of a node with an image. The response for the
        init system of a booted node contains its process descriptor.
        """
        streams = descriptors[:3]
        process = self._settings_of(program)
        if program.private or program.files:
            self._add_paths(program, process)
        hand_over(streams, process)
        if (image := self._disks[program.host].image) is None:
            label = process_table.create_label()
            pid = spawn(program.argv, process, streams)
            self._programs.add(pid, label, reaper=1)
            return (pid, pid), []
        command = process if program.is_command else None
        container = self._require_container(program.host, descriptors[3], command)
        if program.is_command and not container.has_command:
            pid = container.run_command(program.argv, process, streams)
            return (pid, 1), [container.pidfd] if image.system else []
        pid, label = container.spawn(program.argv, process, streams)
        self._enter(program.host)  # the container's /proc does not show the lab's processes
        self._programs.add(pid, label, reaper=container.pid)
        return (pid, process_table.innermost_id(pid)), []

    def _require_container(self, device: str, console: int, command: ImageProcess | None = None) -> Container:
        """Return the container of a device with an image, and create it if necessary.

        ``command`` has the settings of a program that is to become process 1.
        """
        container = self._running_container(device)
        if container and (command is None or container.has_command or container.can_become(command)):
            return container
        self._close_container(device)
        image = self._disks[device].image
        assert image is not None
        with ExitStack() as stack:
            cgroup = None
            if image.system is not None:
                if command is None:
                    raise OSError(errno.ESRCH, "the node's init system is not running")
                self._cgroups = self._cgroups or cgroups.LabCgroups()
                cgroup = self._cgroups.create()
                stack.callback(os.close, cgroup)
            container = self._containers[device] = Container(command or image.process, console, cgroup)
        self._programs.add(container.pid, container.label, reaper=container.pid)
        return container

    def _running_container(self, device: str) -> Container | None:
        container = self._containers.get(device)
        return container if container and container.is_running() else None

    def _close_container(self, device: str) -> None:
        if device in self._containers:
            self._containers.pop(device).close()

    def _signal_one(self, request: SignalOne) -> bool:
        container = self._containers.get(request.device)
        is_process_1 = container is not None and container.pid == request.program
        is_complete = True
        if request.main_only:
            with suppress(ProcessLookupError):
                os.kill(request.program, request.number)
        else:
            is_complete = self._programs.signal_program(request.program, request.number)
        if is_process_1 and request.number == signal.SIGKILL:
            self._close_container(request.device)  # the next program may start before the signal takes effect
        return is_complete

    def _signal_all(self, request: SignalAll) -> None:
        """Signal the processes of a sandbox, including those that the lab has not started."""
        if not process_table.is_visible():
            raise OSError(errno.EPERM, "cannot list the processes, because this host forbids mounting /proc")
        freezes = request.number == signal.SIGSTOP
        with suppress(OSError):  # a program may have emptied /run
            if freezes:
                Path(PAUSE_MARKER).touch()
        # A packet capture shares only the network namespace, and must keep running.
        own = {kind: self._namespaces[request.device][kind] for kind in CREATED_KINDS}
        self._programs.signal_sandbox(own, request.number, request.spared)
        if not freezes:
            Path(PAUSE_MARKER).unlink(missing_ok=True)


def _read_existing_tree(path: Path) -> list[FileEntry]:
    try:
        return read_tree(path)
    except FileNotFoundError:
        return []


def _add_tree(disk: Disk, target: Path, entries: Sequence[FileEntry]) -> None:
    """Write a copy privately. An existing directory may be the host's, so it keeps its mode."""
    for name, mode, content in entries:
        path = target / name
        if stat.S_ISREG(mode):
            if path.is_dir():
                raise OSError(errno.EISDIR, os.strerror(errno.EISDIR), str(path))
            disk.add_file(path, content, is_executable=bool(mode & stat.S_IXUSR))
            set_permissions(path, mode)
        elif stat.S_ISDIR(mode):
            if not path.is_dir():
                disk.add_directory(path)
                set_permissions(path, mode)
        elif not path.is_symlink() or os.fsencode(path.readlink()) != content:
            if not os.path.lexists(path):
                disk.mounts.add_file(path, b"")  # this makes new entries of the directory private
                path.unlink()
            path.symlink_to(os.fsdecode(content))

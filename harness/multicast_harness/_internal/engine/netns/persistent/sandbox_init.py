"""The init process of a lab's PID namespace, which creates the sandboxes and starts programs in them.

A request is a pickle in an anonymous file, which is passed over a socket together with the other descriptors
that the request needs. The process reports the exits of its children on a second socket.
"""

from __future__ import annotations

import errno
import gc
import os
import pickle
import select
import signal
import socket
import struct
from collections.abc import Container, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, field
from pathlib import Path
from typing import NoReturn

from multicast_harness._internal.engine.common.priority import raise_own_priority
from multicast_harness._internal.engine.common.programs import ProgramSettings, StartProgram
from multicast_harness._internal.engine.control.host_protection import keeping_files_hidden
from multicast_harness._internal.engine.control.image_process import ImageProcess
from multicast_harness._internal.engine.control.local_exec import NAMESPACE_KINDS, PAUSE_MARKER
from multicast_harness._internal.engine.node_programs import isolation
from multicast_harness._internal.net.sockets import system_calls as kernel
from ..linux.interfaces import bring_up_loopback
from . import image_root
from .mounts import OWN_FILES, PrivateMounts
from .spawning import IGNORED_SIGNALS, spawn

EXIT = struct.Struct("ii")
"""An exit report: the process ID, and the exit status or the negated signal number."""
_VOLATILE = ("/run", "/dev/shm")  # noqa: S108  replaced by private mounts
"""The directories that are empty again after a boot."""
_PERSISTENT_LAB_STATE = ("/var/lib/corosync",)
_HOST_STATE = ("/tmp", "/var/tmp", "/var/lib", "/var/log", "/var/cache")  # noqa: S108
CREATED_KINDS = ("mnt", "uts", "ipc")
"""The namespaces in the response to ``CreateSandbox``."""
_MAX_HOSTNAME_LENGTH = 64
_MAX_DESCRIPTORS = 4
_IMAGE_UMASK = 0o022
_UNPRIVILEGED_PORTS = Path("/proc/sys/net/ipv4/ip_unprivileged_port_start")


@dataclass(frozen=True, slots=True)
class NodeImage:
    """The root file system of a sandbox, and the settings for its programs."""

    root: Path
    process: ImageProcess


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
class SignalGroup:
    """A request to send a signal to a process group."""

    group: int
    number: int


@dataclass(frozen=True, slots=True)
class SignalAll:
    """A request to signal every process in a device's sandbox, except the process groups in ``spared``."""

    device: str
    number: int
    spared: tuple[int, ...] = ()


@dataclass(frozen=True, slots=True)
class WriteFiles:
    """A request to create or replace files in a device's sandbox. ``files`` maps paths to contents."""

    device: str
    files: Mapping[str, str]


InitRequest = CreateSandbox | WriteFiles | StartProgram | SignalGroup | SignalAll


def describe(error: OSError) -> str:
    """Format an operating system error with the file that it concerns."""
    return f"{error.filename}: {error.strerror}" if error.filename else str(error.strerror)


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
                raise_own_priority()  # the lab waits for this process, which starts no programs
            elif settings.heartbeat is not None:
                # In virtual time, the fair scheduler would make the order of programs depend on earlier labs.
                os.sched_setscheduler(0, os.SCHED_FIFO, os.sched_param(1))
            else:
                os.sched_setscheduler(0, os.SCHED_OTHER, os.sched_param(0))
                os.setpriority(os.PRIO_PROCESS, 0, 0)
        _close_all_but(control.fileno(), exits.fileno())
        os.setsid()  # programs must not reach the user's terminal
        init = _Init(control, exits, hosts, settings)
        for folder in read_only:
            image_root.make_read_only(folder)
        init.serve()
    except OSError as error:
        control.send(pickle.dumps(describe(error)))
    finally:
        os._exit(0)


def _close_all_but(*kept: int) -> None:
    """Close inherited descriptors, which would otherwise keep namespaces and socket names alive."""
    first = 3
    for descriptor in sorted(kept):
        os.closerange(first, descriptor)
        first = descriptor + 1
    os.closerange(first, os.sysconf("SC_OPEN_MAX"))


@dataclass(slots=True)
class _Disk:
    """The file systems of a device. The added ``directories`` and ``files`` survive a change of the image."""

    mounts: PrivateMounts
    image: NodeImage | None
    directories: dict[Path, None] = field(default_factory=dict)
    files: dict[Path, bytes] = field(default_factory=dict)

    def add_directory(self, directory: Path) -> None:
        """Make a directory private. In an image, a new directory belongs to the image's user."""
        is_new = not directory.exists()
        self.mounts.add_directory(directory)
        self.directories[directory] = None
        if is_new and self.image is not None:
            os.chown(directory, *self.image.process.owner)

    def add_file(self, file: Path, content: bytes) -> None:
        """Create or replace a private file. In an image, new files and folders belong to its user."""
        created = [path for path in (file, *file.parents) if not path.exists()]
        self.mounts.add_file(file, content)
        self.files[file] = content
        if self.image is not None:
            for path in created:
                os.chown(path, *self.image.process.owner)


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
        self._disks: dict[str, _Disk] = {}
        self._umask = os.umask(_IMAGE_UMASK)
        kernel.unshare(kernel.CLONE_NEWNS)  # a namespace that this process is allowed to return to
        kernel.mount(None, "/", None, kernel.MS_REC | kernel.MS_SLAVE)  # do not propagate mounts to the host
        if settings is not None and (isolation.AGENT_FOLDER / "pacemakerd").exists():
            with suppress(OSError):  # Pacemaker reports the missing agent if it needs it
                isolation.add_fence_agent()
        self._home = _open_namespace("mnt")

    def serve(self) -> None:
        """Serve requests. Each response contains either an integer and descriptors, or an error message."""
        wakeup, writer = os.pipe2(os.O_NONBLOCK | os.O_CLOEXEC)
        signal.set_wakeup_fd(writer, warn_on_full_buffer=False)
        signal.signal(signal.SIGCHLD, lambda *_: None)
        signal.pthread_sigmask(signal.SIG_SETMASK, ())
        socket.send_fds(self._control, [pickle.dumps(0)], [_open_namespace("pid"), kernel.pidfd_open(1)])
        poll = select.poll()
        poll.register(self._control, select.POLLIN)
        poll.register(wakeup, select.POLLIN)
        while True:
            if wakeup in dict(poll.poll()):
                os.read(wakeup, 4096)
                self._reap()
                continue
            _, descriptors, _, _ = socket.recv_fds(self._control, 1, _MAX_DESCRIPTORS)
            if not descriptors:
                return
            self._answer(descriptors)

    def _answer(self, descriptors: list[int]) -> None:
        try:
            for descriptor in descriptors:
                os.set_inheritable(descriptor, False)
            data = os.pread(descriptors[0], os.fstat(descriptors[0]).st_size, 0)
            number, returned = self._handle(pickle.loads(data), descriptors[1:])  # noqa: S301  from our parent
            socket.send_fds(self._control, [pickle.dumps(number)], returned)
        except OSError as error:
            self._control.send(pickle.dumps(describe(error)))
        except ValueError as error:  # such as a null byte in an argument
            self._control.send(pickle.dumps(str(error)))
        finally:
            for descriptor in descriptors:
                os.close(descriptor)

    def _handle(self, request: InitRequest, descriptors: list[int]) -> tuple[int, list[int]]:
        match request:
            case CreateSandbox():
                made = self._create(request, descriptors[0])
                return 0, [made[kind] for kind in CREATED_KINDS]
            case WriteFiles():
                self._enter(request.device)
                files = {file: content.encode() for file, content in request.files.items()}
                self._add_paths(request.device, (), files)
            case StartProgram():
                return self._start(request, descriptors), []
            case SignalGroup():
                with suppress(ProcessLookupError):
                    os.killpg(request.group, request.number)
            case SignalAll():
                self._signal_all(request)
        return 0, []

    def _reap(self) -> None:
        with suppress(ChildProcessError):
            while (found := os.waitpid(-1, os.WNOHANG))[0]:
                if self._settings is not None:  # otherwise the lab does not read the reports
                    self._exits.send(EXIT.pack(found[0], os.waitstatus_to_exitcode(found[1])))

    def _enter(self, device: str) -> None:
        for kind, descriptor in self._namespaces[device].items():
            kernel.setns(descriptor, NAMESPACE_KINDS[kind])
        os.umask(self._umask if self._disks[device].image is None else _IMAGE_UMASK)

    def _create(self, request: CreateSandbox, network: int) -> Mapping[str, int]:
        """Create a sandbox with its host name, mounts and loopback interface, and return its namespaces."""
        device = request.device
        os.umask(_IMAGE_UMASK)
        if device in self._disks:
            self._reuse_disk(request)
        else:
            self._create_disk(request)
        mounts = self._disks[device].mounts
        kernel.setns(network, kernel.CLONE_NEWNET)
        if not request.is_running:
            kernel.unshare(kernel.CLONE_NEWUTS | kernel.CLONE_NEWIPC)
            socket.sethostname(device[:_MAX_HOSTNAME_LENGTH])
        if request.image is not None:
            mounts.restore_run_folders()
            Path(request.image.process.directory).mkdir(parents=True, exist_ok=True)
            with suppress(OSError):  # as in Docker, an image's user may bind any port
                _UNPRIVILEGED_PORTS.write_bytes(b"0")
        standard = () if self._settings is None else ("/var/lib/corosync", "/run/lock")
        for folder in (*standard, *request.private):
            self._disks[device].add_directory(Path(folder))
        bring_up_loopback()
        mounts.keep_current_mounts()
        # These mounts are not kept, so the next boot replaces them.
        with keeping_files_hidden():
            for kind, folder in (("proc", "/proc"), ("sysfs", "/sys")):
                with suppress(OSError):  # not allowed in a container that masks parts of them
                    kernel.mount(kind, folder, kind)
        self._namespaces[device] = {kind: _open_namespace(kind) for kind in ("net", *CREATED_KINDS)}
        return self._namespaces[device]

    def _create_disk(self, request: CreateSandbox) -> None:
        """Continue in a new mount namespace with the initial files of a device."""
        disk = _Disk(PrivateMounts(() if self._settings is None else self._settings.shared), request.image)
        self._enter_new_root(disk)
        state = _PERSISTENT_LAB_STATE if self._settings is None else _HOST_STATE
        for folder in _VOLATILE if request.image else (*_VOLATILE, *state):
            disk.mounts.replace_directory(Path(folder))
        OWN_FILES.mkdir()
        disk.add_file(Path("/etc/hosts"), self._hosts.encode())
        if request.image or Path("/etc/hostname").exists():
            disk.add_file(Path("/etc/hostname"), f"{request.device}\n".encode())
        self._disks[request.device] = disk

    def _reuse_disk(self, request: CreateSandbox) -> None:
        """Continue with the files that a device has after a boot, a change of its image, or both."""
        disk = self._disks[request.device]
        self._enter(request.device)
        for descriptor in self._namespaces.pop(request.device).values():
            os.close(descriptor)
        if not request.is_running:
            disk.mounts.remove_other_mounts()
            for folder in _VOLATILE:
                disk.mounts.empty_directory(Path(folder).resolve())
        if request.image == disk.image:
            return
        disk.image = request.image
        os.umask(_IMAGE_UMASK)
        # Running programs stay in the old mount namespace, and share these directories with the new programs.
        with image_root.cloned_mounts((*map(Path, _VOLATILE), *disk.directories)) as kept:
            self._enter_new_root(disk)
            image_root.attach_all(kept)
        for file, content in disk.files.items():
            if kept.keys().isdisjoint(file.parents):
                disk.add_file(file, content)

    def _enter_new_root(self, disk: _Disk) -> None:
        kernel.setns(self._home, kernel.CLONE_NEWNS)
        kernel.unshare(kernel.CLONE_NEWNS)
        if disk.image is not None:
            disk.mounts.enter_image(
                disk.image.root, () if self._settings is None else self._settings.requested
            )

    def _add_paths(self, device: str, directories: Sequence[str], files: Mapping[str, bytes]) -> None:
        """Add private directories and files to the sandbox that this process has entered."""
        if not directories and not files:
            return
        disk = self._disks[device]
        with disk.mounts.keeping_new_mounts():
            for directory in directories:
                disk.add_directory(Path(directory))
            for file, content in files.items():
                disk.add_file(Path(file), content)

    def _start(self, request: StartProgram, streams: list[int]) -> int:
        """Start a program in its own process group, and return its process ID."""
        assert self._settings is not None
        self._enter(request.host)
        self._add_paths(request.host, request.private, request.files)
        image = self._disks[request.host].image
        process = None if image is None else image.process
        defaults = process or self._settings
        os.chdir(defaults.directory)
        return spawn(request.argv, {**defaults.environment, **request.environment}, streams, process)

    def _signal_all(self, request: SignalAll) -> None:
        """Signal the processes of a sandbox, including daemons that have left their process group.

        Parents are stopped before their children and continued after them, so that a shell does not take the
        pause for job control.
        """
        self._enter(request.device)
        if os.readlink("/proc/self") != "1":  # noqa: PTH115  /proc shows another namespace's process IDs
            raise OSError(errno.EPERM, "cannot list the processes, because this host forbids mounting /proc")
        freezes = request.number == signal.SIGSTOP
        with suppress(OSError):  # a program may have emptied /run
            if freezes:
                Path(PAUSE_MARKER).touch()
        # A packet capture shares only the network namespace, and must keep running.
        own = {kind: os.fstat(self._namespaces[request.device][kind]).st_ino for kind in CREATED_KINDS}
        seen, members = {1}, set[int]()
        while found := set(map(int, filter(str.isdigit, os.listdir("/proc")))) - seen:  # noqa: PTH208
            seen |= found
            before = len(members)
            for process in sorted(found):
                if _is_member(process, own, members):
                    members.add(process)
            for process in sorted(found & members, reverse=request.number == signal.SIGCONT):
                with suppress(ProcessLookupError):
                    if os.getpgid(process) not in request.spared:
                        os.kill(process, request.number)
            # A process may have forked before it was frozen or killed. After other signals, it is allowed to.
            if len(members) == before or request.number not in {signal.SIGSTOP, signal.SIGKILL}:
                break
        if not freezes:
            Path(PAUSE_MARKER).unlink(missing_ok=True)


def _is_member(process: int, namespaces: Mapping[str, int], members: Container[int]) -> bool:
    """Return whether a process shares a namespace with a sandbox, or is a child of one of its members."""
    folder = Path(f"/proc/{process}")
    try:
        if any((folder / "ns" / kind).stat().st_ino == inode for kind, inode in namespaces.items()):
            return True
        parent = (folder / "stat").read_bytes().rpartition(b")")[2].split()[1]
    except OSError:
        return False
    return int(parent) in members


def _open_namespace(kind: str) -> int:
    return os.open(f"/proc/self/ns/{kind}", os.O_RDONLY | os.O_CLOEXEC)

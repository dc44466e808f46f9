"""The init process of a lab's PID namespace, which creates the sandboxes and starts programs in them.

A request is a pickle in an anonymous file, which is passed over a socket together with the other descriptors
that the request needs. The process reports the exits of its children on a second socket.
"""

from __future__ import annotations

import errno
import fcntl
import gc
import os
import pickle
import select
import signal
import socket
import struct
from collections.abc import Container, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path
from typing import NoReturn

from multicast_harness._internal.engine.common.programs import ProgramSettings, StartProgram
from multicast_harness._internal.engine.control.host_protection import keeping_files_hidden
from multicast_harness._internal.engine.control.local_exec import NAMESPACE_KINDS, PAUSE_MARKER
from multicast_harness._internal.engine.netns.persistent.mounts import OWN_FILES, PrivateMounts
from multicast_harness._internal.engine.node_programs import isolation
from multicast_harness._internal.net.sockets import system_calls as kernel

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
_SIOCSIFFLAGS, _IFF_UP = 0x8914, 1
_IGNORED = (signal.SIGINT, signal.SIGTERM, signal.SIGHUP, signal.SIGQUIT, signal.SIGPIPE, signal.SIGXFSZ)


@dataclass(frozen=True, slots=True)
class CreateSandbox:
    """A request to create a device's sandbox. It is sent with the device's network namespace.

    If the device has had a sandbox before, the new sandbox keeps only the files that a disk would keep.
    """

    device: str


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
    control: socket.socket, exits: socket.socket, hosts: str, settings: ProgramSettings | None
) -> NoReturn:
    """Serve requests until the lab's process closes ``control`` or exits."""
    try:
        gc.disable()  # finalisers of inherited objects must not close reused descriptors
        for number in _IGNORED:
            signal.signal(number, signal.SIG_IGN)
        with suppress(OSError):
            if settings is not None and settings.heartbeat is not None:
                # In virtual time, the fair scheduler would make the order of programs depend on earlier labs.
                os.sched_setscheduler(0, os.SCHED_FIFO, os.sched_param(1))
            else:
                os.sched_setscheduler(0, os.SCHED_OTHER, os.sched_param(0))
                os.setpriority(os.PRIO_PROCESS, 0, 0)
        _close_all_but(control.fileno(), exits.fileno())
        os.setsid()  # programs must not reach the user's terminal
        _Init(control, exits, hosts, settings).serve()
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
        self._mounts: dict[str, PrivateMounts] = {}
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
                made = self._create(request.device, descriptors[0])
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

    def _create(self, device: str, network: int) -> Mapping[str, int]:
        """Create a sandbox with its host name, mounts and loopback interface, and return its namespaces."""
        if (mounts := self._mounts.get(device)) is None:
            kernel.setns(self._home, kernel.CLONE_NEWNS)
            kernel.unshare(kernel.CLONE_NEWNS)
        else:
            self._enter(device)
            for descriptor in self._namespaces.pop(device).values():
                os.close(descriptor)
            mounts.remove_other_mounts()
            for folder in _VOLATILE:
                mounts.empty_directory(Path(folder).resolve())
        kernel.setns(network, kernel.CLONE_NEWNET)
        kernel.unshare(kernel.CLONE_NEWUTS | kernel.CLONE_NEWIPC)
        socket.sethostname(device[:_MAX_HOSTNAME_LENGTH])
        mounts = mounts or self._mount_private_files(device)
        if self._settings is not None:
            for folder in ("/var/lib/corosync", "/run/lock"):
                mounts.add_directory(Path(folder))
        with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as sock:
            fcntl.ioctl(sock, _SIOCSIFFLAGS, struct.pack("16sH14x", b"lo", _IFF_UP))
        mounts.keep_current_mounts()
        # These mounts are not kept, so the next boot replaces them.
        with keeping_files_hidden():
            for kind, folder in (("proc", "/proc"), ("sysfs", "/sys")):
                with suppress(OSError):  # not allowed in a container that masks parts of them
                    kernel.mount(kind, folder, kind)
        self._mounts[device] = mounts
        self._namespaces[device] = {kind: _open_namespace(kind) for kind in ("net", *CREATED_KINDS)}
        return self._namespaces[device]

    def _mount_private_files(self, device: str) -> PrivateMounts:
        mounts = PrivateMounts(() if self._settings is None else self._settings.shared)
        for folder in (*_VOLATILE, *(_PERSISTENT_LAB_STATE if self._settings is None else _HOST_STATE)):
            mounts.replace_directory(Path(folder))
        OWN_FILES.mkdir()
        mounts.add_file(Path("/etc/hosts"), self._hosts.encode())
        if Path("/etc/hostname").exists():
            mounts.add_file(Path("/etc/hostname"), f"{device}\n".encode())
        return mounts

    def _add_paths(self, device: str, directories: Sequence[str], files: Mapping[str, bytes]) -> None:
        """Add private directories and files to the sandbox that this process has entered."""
        if not directories and not files:
            return
        mounts = self._mounts[device]
        with mounts.keeping_new_mounts():
            for directory in directories:
                mounts.add_directory(Path(directory))
            for file, content in files.items():
                mounts.add_file(Path(file), content)

    def _start(self, request: StartProgram, streams: list[int]) -> int:
        """Start a program in its own process group, and return its process ID."""
        assert self._settings is not None
        self._enter(request.host)
        self._add_paths(request.host, request.private, request.files)
        os.chdir(self._settings.directory)
        environment = {**self._settings.environment, **request.environment}
        os.environ["PATH"] = environment.get("PATH", os.defpath)  # posix_spawnp searches the caller's PATH
        return os.posix_spawnp(
            request.argv[0],
            request.argv,
            environment,
            file_actions=[(os.POSIX_SPAWN_DUP2, stream, number) for number, stream in enumerate(streams)],
            setpgroup=0,
            setsigdef=_IGNORED,
        )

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

"""A script that runs the installed corosync, a test application and fencing software on one lab host.

Call ``main`` with ``node SETTINGS`` in the host's network namespace. SETTINGS is a JSON object with the
fields of ``Settings``. With ``qnetd PORT`` as its arguments, the script runs corosync-qnetd instead. The
script joins the host's sandbox, so the daemons come from the host's image if it has one, and write only to
private folders. They are killed if the script is killed.

The daemons' logs go to standard output. The script adds the quorum state that votequorum reports, and the
messages that the application receives, in omping's output format.
"""

import ctypes
import json
import math
import os
import resource
import select
import signal
import socket
import struct
import subprocess
import sys
import time
from collections import Counter
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from ctypes import byref, c_size_t, c_uint32, c_uint64, c_void_p
from functools import partial
from pathlib import Path
from typing import Any, NamedTuple

from _mcast.engine.node_programs import fence_agent, isolation
from _mcast.engine.node_programs.corosync_reload import Commands
from _mcast.engine.node_programs.fencing_software import ClusterState, FencingSoftware, print_line
lazy from _mcast.engine.node_programs import pacemaker, proxmox_watchdog

_GROUP = b"harness"
_OK, _DISPATCH_ALL, _AGREED = 1, 2, 2
_TRACK_CURRENT_AND_CHANGES = 3
_EXIT_TIMEOUT_S = 1.2
_RETRY_INTERVAL_S = 0.05
_BATCH_S = 0.005
"""In virtual time, how long the application waits for further messages before it reads the first one.

This saves a wake-up of the script and of the lab for each message.
"""
_VOTES_INTERVAL_S = 0.5
"""The interval for reading the votes. Votequorum sends no notification if only the votes change.

Within one ring, only a quorum device or last_man_standing changes the votes.
"""
_SETTLED_S = 4.0
"""How long an incomplete ring must remain unchanged before corosync-qdevice is started."""
_SHUTDOWN_S = 0.5
"""How long corosync may keep running after its own shutdown has made corosync-qdevice exit."""
_CONFIG_FOLDER = Path("/etc/corosync")
_PR_CAPBSET_DROP = 24
_CAP_SYS_NICE, _CAP_SYS_RESOURCE = 23, 24
_NICE = -20
_PR_SET_TIMERSLACK, _TIMER_SLACK_NS = 29, 2_000_000
KEEP_HEAP = {"MALLOC_TRIM_THRESHOLD_": str(64 << 20), "MALLOC_MMAP_THRESHOLD_": str(8 << 20)}
"""The settings with which a daemon keeps the memory that it frees (mallopt(3)).

Corosync would otherwise grow and shrink its heap for each message, and page faults are slow in virtual time.
"""
_NUMBER_BYTES = 4
_MAX_HOST_NAME_LENGTH = 64
_START_TIME_FIELD = 19
"""The index of ``starttime`` among the fields that follow the command name in /proc/PID/stat."""


class Settings(NamedTuple):
    """The settings of one node.

    ``peers`` maps the node ID of every other node to its address. ``ring_number`` is the ring sequence number
    that corosync finds in its state directory. ``files`` maps paths to contents. ``may_fail`` is true if the
    scenario's own files or commands can prevent corosync from starting. ``host`` is the name in the scenario.
    ``pacemaker`` and ``proxmox`` contain the settings of the fencing software, if the node runs it.
    ``takes_commands`` is true if the lab sends new files and reload requests to standard input.
    ``stop_after_s`` is the time from this node's start until all nodes stop.
    """

    files: dict[str, str]
    host: str
    name: str
    node_id: int
    address: str
    peers: dict[str, str]
    cast: str
    period_s: float
    size: int
    ring_number: int
    has_device: bool
    polls_votes: bool
    may_fail: bool
    stop_after_s: float = math.inf
    takes_commands: bool = False
    pacemaker: dict[str, Any] | None = None
    proxmox: dict[str, Any] | None = None

    @property
    def addresses(self) -> list[str]:
        """The address of each peer. A peer whose ID changes has several entries in ``peers``."""
        return list(dict.fromkeys(self.peers.values()))


def identify_host(host: str, node_id: int) -> str:
    """Return the line that tells the parser whose output it reads."""
    return f"application: host {host} id={node_id}"


class _Name(ctypes.Structure):
    _fields_ = (("length", c_uint32), ("value", ctypes.c_char * 128))


class _Part(ctypes.Structure):
    _fields_ = (("base", ctypes.c_char_p), ("length", c_size_t))


class _RingId(ctypes.Structure):
    _fields_ = (("node", c_uint32), ("number", c_uint64))


class _Votes(ctypes.Structure):
    _fields_ = (("node", c_uint32 * 4), ("expected", c_uint32), ("total", c_uint32), ("rest", c_uint32 * 68))


_Deliver = ctypes.CFUNCTYPE(None, c_uint64, c_void_p, c_uint32, c_uint32, c_void_p, c_size_t)
_QuorumChange = ctypes.CFUNCTYPE(None, c_uint64, c_uint64, c_uint32, c_uint32, c_void_p)
_RingChange = ctypes.CFUNCTYPE(None, c_uint64, c_uint64, _RingId, c_uint32, c_void_p)


class _GroupCallbacks(ctypes.Structure):
    _fields_ = (("deliver", _Deliver), ("members", c_void_p))


class _QuorumCallbacks(ctypes.Structure):
    _fields_ = (("quorum", _QuorumChange), ("expected", c_void_p), ("ring", _RingChange))


class _Client:
    """A connection to a corosync service through the service's client library."""

    def __init__(self, service: str, version: int, callbacks: ctypes.Structure | None) -> None:
        self._service = service
        self._library = ctypes.CDLL(f"lib{service}.so.{version}")
        self._callbacks = callbacks
        self._handle = c_uint64()
        self._descriptor: int | None = None
        self._is_closed = False

    @property
    def has_connected(self) -> bool:
        """Whether corosync has accepted the connection, even if it has closed it since."""
        return self._descriptor is not None

    def connect(self) -> bool:
        """Connect unless already connected. Return whether the connection exists."""
        initialize = getattr(self._library, f"{self._service}_initialize")
        callbacks = () if self._callbacks is None else (byref(self._callbacks),)
        if self._descriptor is None and initialize(byref(self._handle), *callbacks) == _OK:
            found = ctypes.c_int()
            self._call("fd_get", byref(found))
            self._descriptor = found.value
        return self.has_connected

    def disconnect(self) -> None:
        """Release the connection, so that ``connect`` can reach a restarted corosync."""
        if self.has_connected:
            self._call("finalize")
        self._descriptor, self._is_closed = None, False

    def descriptor(self) -> int | None:
        """Return a file descriptor that is readable while callbacks are pending, or None if not connected."""
        return None if self._is_closed else self._descriptor

    def dispatch(self) -> None:
        """Run all pending callbacks."""
        # A corosync that is exiting closes the connection early, and the descriptor then stays readable.
        self._is_closed = not self._call("dispatch", _DISPATCH_ALL)

    def _call(self, function: str, *arguments: object) -> bool:
        """Call a function of the library, and return whether it succeeded."""
        return bool(getattr(self._library, f"{self._service}_{function}")(self._handle, *arguments) == _OK)


class Application(_Client):
    """Sends messages to a closed process group (libcpg) and reports the messages received from each node.

    Message n is due n periods after the start of the script. Like a real application, this class queues
    messages while corosync is not accepting them.

    The token keeps rotating after the last message (seqno_unchanged_const), which is much of a ring's CPU
    time. The start is rounded to a clock tick, so that the messages of all nodes share these rotations.
    """

    def __init__(self, settings: Settings) -> None:
        super().__init__("cpg", 4, _GroupCallbacks(deliver=_Deliver(self._deliver)))
        self._settings = settings
        self._period_ns = round(settings.period_s * 1e9)  # float rounding would depend on the kernel's uptime
        self._start_ns = _start_time_ns()
        self._due_ns = self._start_ns + self._period_ns
        self._has_joined = False
        self.is_echoed = True
        """Whether corosync has delivered the latest test message back to this node."""
        self._echoed_s = -math.inf
        self._queued = self._sent = self._tests = 0
        self._received: Counter[str] = Counter()
        self._deliveries: list[str] = []
        self._is_virtual = isolation.is_virtual_time()
        print_line(identify_host(settings.host, settings.node_id))
        print_line(f"application: peers {' '.join(settings.addresses)}")

    def work(self) -> float:
        """Send the messages that are due, and return the number of seconds until the next call."""
        while time.monotonic_ns() >= self._due_ns:
            elapsed_s = (self._due_ns - self._start_ns) / 1e9
            self._due_ns += self._period_ns
            if math.isclose(elapsed_s, self._settings.stop_after_s, abs_tol=1e-3):
                continue  # the cluster is stopping, so the message could not be delivered
            self._queued += 1
            print_line(f"application: sending seq={self._queued}")
        self._has_joined &= self.has_connected
        if not self._has_joined and self.connect():
            self._has_joined = self._call("join", byref(_Name(length=len(_GROUP), value=_GROUP)))
            self._check_node_id()
        while self._has_joined and self._sent < self._queued:
            if not self.send(self._settings.size):
                break
        wait_s = max(0, self._due_ns - time.monotonic_ns()) / 1e9
        return wait_s if self._has_joined and self._sent == self._queued else min(wait_s, _RETRY_INTERVAL_S)

    def dispatch(self) -> None:
        """Read the delivered messages, and report them together."""
        if self._is_virtual:
            time.sleep(_BATCH_S)
        super().dispatch()
        if self._deliveries:
            print_line("\n".join(self._deliveries))
            self._deliveries.clear()

    def is_delivering(self) -> bool:
        """Return whether corosync has just delivered a test message back to this node.

        If it has not, send a test message, unless one is already outstanding.
        """
        if time.monotonic() - self._echoed_s < _RETRY_INTERVAL_S:
            return True
        if self.is_echoed:
            self.send_test()
        return False

    def send_test(self) -> bool:
        """Send a test message, which is shorter than a message number. Return whether it was accepted."""
        number = (self._tests + 1) % 256
        if not self._has_joined or not self._multicast(bytes([number])):
            return False
        self._tests, self.is_echoed = number, False
        return True

    def report(self) -> None:
        """Print the number of messages received from each node."""
        for peer in self._settings.addresses:
            sent, count = self._queued, self._received[peer]
            loss = round(100 * (1 - count / sent)) if sent else 0
            print_line(f"{peer} : {self._settings.cast}, xmt/rcv/%loss = {sent}/{count}/{loss}%")

    def send(self, size: int) -> bool:
        """Send the next message, and return whether corosync accepted it."""
        data = (self._sent + 1).to_bytes(_NUMBER_BYTES, "little").ljust(size, b"\0")
        is_accepted = self._multicast(data)
        self._sent += is_accepted
        return is_accepted

    def _check_node_id(self) -> None:
        """Exit if the lab would attribute this node's ID to the wrong host, or to no host."""
        found = c_uint32()
        if self._call("local_get", byref(found)) and found.value != self._settings.node_id:
            sys.exit(
                f"the lab cannot match node ID {found.value} to {self._settings.host}; "
                "set the node's /etc/hostname to its name in the node list"
            )

    def _multicast(self, data: bytes) -> bool:
        return self._call("mcast_joined", _AGREED, byref(_Part(base=data, length=len(data))), 1)

    def _deliver(self, handle: int, group: int, node: int, process: int, message: int, length: int) -> None:
        del handle, group, process
        is_own = node == self._settings.node_id
        if length < _NUMBER_BYTES:
            if is_own and ctypes.string_at(message, 1)[0] == self._tests:
                self.is_echoed, self._echoed_s = True, time.monotonic()
        elif (peer := self._settings.address if is_own else self._settings.peers.get(str(node))) is not None:
            self._received[peer] += 1
            number = int.from_bytes(ctypes.string_at(message, _NUMBER_BYTES), "little")
            self._deliveries.append(f"{peer} : {self._settings.cast}, seq={number}, size={length} bytes")


class QuorumMonitor(_Client):
    """Reports every change of the quorum state that votequorum announces to its clients."""

    def __init__(self, settings: Settings) -> None:
        callbacks = _QuorumCallbacks(quorum=_QuorumChange(self._quorum), ring=_RingChange(self._ring))
        super().__init__("votequorum", 8, callbacks)
        self._settings = settings
        self._is_tracking = False
        self.is_quorate = False
        """Whether the node had quorum when its last ring finished synchronising."""
        self._members = 0
        self._stable_since_s = math.inf
        """The time at which the current ring finished synchronising, or infinity if it has not finished."""
        self._reported = ""
        self._reads_at_s = 0.0

    @property
    def is_complete(self) -> bool:
        """Whether the ring contains all nodes."""
        return self._members > len(self._settings.addresses)

    @property
    def stable_s(self) -> float:
        """The time since the ring finished synchronising. The value is negative if it has not finished."""
        return time.monotonic() - self._stable_since_s

    def work(self) -> float:
        """Report the state if it has changed, and return the number of seconds until the next call."""
        if not self._is_tracking:
            self._is_tracking = self.connect() and self._call(
                "trackstart", c_uint64(), _TRACK_CURRENT_AND_CHANGES
            )
            return _RETRY_INTERVAL_S
        if self._stable_since_s <= time.monotonic() >= self._reads_at_s:
            self._report()
        return _VOTES_INTERVAL_S if self._reads_at_s < math.inf else math.inf

    def _ring(self, handle: int, context: int, ring: _RingId, count: int, nodes: int) -> None:
        del handle, context, ring, nodes
        self._members = count
        self._stable_since_s = math.inf

    def _quorum(self, handle: int, context: int, quorate: int, count: int, nodes: int) -> None:
        del handle, context, count, nodes
        self.is_quorate = bool(quorate)
        self._stable_since_s = min(self._stable_since_s, time.monotonic())
        self._report()

    def _report(self) -> None:
        self._reads_at_s = time.monotonic() + _VOTES_INTERVAL_S
        votes = _Votes()
        if not self._call("getinfo", c_uint32(self._settings.node_id), byref(votes)):
            return
        if not self._settings.polls_votes:
            self._reads_at_s = math.inf
        quorate = "yes" if self.is_quorate else "no"
        line = f"votequorum: quorate={quorate} votes={votes.total} expected={votes.expected}"
        if line != self._reported:
            self._reported = line
            print_line(line)


class _RunningConfiguration(_Client):
    """Reads the settings that corosync currently uses (libcmap)."""

    def __init__(self) -> None:
        super().__init__("cmap", 4, None)

    def has_device(self) -> bool:
        """Return whether the settings include a quorum device."""
        return self.connect() and self._call("get", b"quorum.device.model", None, byref(c_size_t()), None)


def _is_ring_stable(application: Application, monitor: QuorumMonitor) -> bool:
    """Return whether corosync-qdevice can be started.

    Corosync fails an assertion if a device registers while the node is forming a ring with unknown nodes.
    Corosync does not announce that state, but it delivers no messages during it.
    """
    return monitor.stable_s >= (0 if monitor.is_complete else _SETTLED_S) and application.is_delivering()


class _Node:
    """Runs corosync, the application and, if they are configured, corosync-qdevice and fencing software."""

    def __init__(self, settings: Settings) -> None:
        self._settings = settings
        self._daemons: list[subprocess.Popen[bytes]] = []
        self._commands = Commands(_replace_files, has_device=settings.has_device)
        self._has_device = settings.has_device
        self._configuration: _RunningConfiguration | None = None
        self._is_interrupted = False
        self._device_exited_s: float | None = None
        """The time at which corosync-qdevice was found to have exited, or infinity once that is reported."""

    def run(self, fencing: FencingSoftware | None) -> int:
        """Run until interrupted, and return 0.

        If corosync exits by itself, return its status, or 1 if that status is 0. If a signal kills corosync,
        return 128 plus the signal number, as a shell does.
        """
        settings = self._settings
        signals, wakeup = os.pipe2(os.O_NONBLOCK | os.O_CLOEXEC)
        signal.set_wakeup_fd(wakeup)
        signal.signal(signal.SIGINT, self._interrupt)
        signal.signal(signal.SIGCHLD, lambda *_: None)
        with _timer_slack():
            corosync = self._start("corosync")
        application, monitor = Application(settings), QuorumMonitor(settings)
        while not self._is_interrupted and corosync.returncode is None:
            wait_s = application.work()
            if application.has_connected:  # until then, corosync rejects all connections
                wait_s = min(wait_s, monitor.work())
                if fencing is not None:
                    state = ClusterState(monitor.is_quorate, application.send_test, application.is_echoed)
                    wait_s = min(wait_s, fencing.work(state))
            self._commands.report_failures()
            if monitor.stable_s >= 0:
                self._follow_reload()
            if self._has_device and len(self._daemons) == 1 and _is_ring_stable(application, monitor):
                self._start("corosync-qdevice")
            self._watch_device()
            sources = (application, monitor, fencing, self._commands if settings.takes_commands else None)
            clients = {client.descriptor(): client for client in sources if client}
            descriptors = [descriptor for descriptor in clients if descriptor is not None]
            for descriptor in select.select([signals, *descriptors], [], [], wait_s)[0]:
                if descriptor == signals:
                    os.read(signals, 64)
                    corosync.poll()
                else:
                    clients[descriptor].dispatch()
        status = 0 if self._is_interrupted else corosync.returncode or 1
        if status > 0 and settings.may_fail and not application.has_connected:
            print_line("corosync: failed to start")
        application.report()
        self._commands.close()
        if fencing is not None:
            (fencing.stop if self._is_interrupted else fencing.lose_corosync)()
        self._stop()
        return status if status >= 0 else 128 - status

    def _follow_reload(self) -> None:
        """Enable or stop corosync-qdevice once corosync has applied a file that adds or removes it."""
        if self._commands.has_device == self._has_device:
            return
        self._configuration = self._configuration or _RunningConfiguration()
        self._has_device = self._configuration.has_device()
        if not self._has_device and len(self._daemons) > 1:
            _terminate(self._daemons.pop())
            self._device_exited_s = None

    def _watch_device(self) -> None:
        """Report once that corosync-qdevice has exited although corosync keeps running."""
        if len(self._daemons) == 1 or (status := self._daemons[1].poll()) is None:
            return
        if self._device_exited_s is None:
            self._device_exited_s = time.monotonic()
        elif time.monotonic() > self._device_exited_s + _SHUTDOWN_S:
            self._device_exited_s = math.inf
            print_line(f"corosync-qdevice: exited status={status}")

    def _interrupt(self, *_: object) -> None:
        self._is_interrupted = True

    def _start(self, program: str) -> subprocess.Popen[bytes]:
        daemon = subprocess.Popen((program, "-f"), stderr=subprocess.STDOUT, preexec_fn=_limit_daemon)  # noqa: S603, PLW1509  one thread
        self._daemons.append(daemon)
        return daemon

    def _stop(self) -> None:
        for daemon in reversed(self._daemons):
            _terminate(daemon)


def _limit_daemon() -> None:
    isolation.end_with_parent()
    # Without CAP_SYS_RESOURCE, corosync cannot raise RLIMIT_MEMLOCK and lock all of its memory.
    # Without CAP_SYS_NICE, corosync 2 cannot take the host's highest real-time priority.
    for capability in (_CAP_SYS_RESOURCE, _CAP_SYS_NICE):
        isolation.call_libc("prctl", _PR_CAPBSET_DROP, ctypes.c_ulong(capability))


def _terminate(daemon: subprocess.Popen[bytes]) -> None:
    daemon.terminate()
    try:
        daemon.wait(_EXIT_TIMEOUT_S)
    except subprocess.TimeoutExpired:
        daemon.kill()


def main(arguments: list[str]) -> int:
    """Run a node or the quorum server, and return the exit status."""
    role, argument = arguments
    os.environ["PATH"] = isolation.TOOL_PATH
    os.environ.update(KEEP_HEAP)
    with suppress(PermissionError):  # qnetd starts before the lab raises its priority
        os.setpriority(os.PRIO_PROCESS, 0, _NICE)
    resource.setrlimit(resource.RLIMIT_MEMLOCK, (0, 0))
    sandbox = int(os.environ.pop(isolation.SANDBOX_VARIABLE))
    if role == "qnetd":
        isolation.join_sandbox(sandbox)
        Path("/run/corosync-qnetd").mkdir(exist_ok=True)
        os.dup2(sys.stdout.fileno(), sys.stderr.fileno())
        os.execvp("corosync-qnetd", ("corosync-qnetd", "-f", "-s", "off", "-p", argument))  # noqa: S606, S607
    settings = Settings(**json.loads(argument))
    # Modules and libraries must be loaded while the real host's files are visible.
    create_fencing = _load_fencing(settings)
    for library in isolation.CLIENT_LIBRARIES:
        ctypes.CDLL(library)
    isolation.join_sandbox(sandbox)
    _prepare_node(settings)
    return _Node(settings).run(create_fencing())


def _prepare_node(settings: Settings) -> None:
    """Give the node its name and its private files."""
    if settings.pacemaker is not None:
        isolation.enter_process_namespace()
        isolation.make_devices_private()
        if not (isolation.AGENT_FOLDER / fence_agent.NAME).exists():
            isolation.add_fence_agent()
    Path("/run/corosync-qdevice").mkdir(exist_ok=True)
    _set_host_name(settings.name)
    for path, text in settings.files.items():
        _write_private_file(Path(path), text)
    state = Path(f"/var/lib/corosync/ringid_{settings.node_id}")
    state.write_bytes(struct.pack("=Q", settings.ring_number))


def _load_fencing(settings: Settings) -> Callable[[], FencingSoftware | None]:
    """Import the node's fencing software, and return the function that creates it."""
    if settings.pacemaker is not None:
        return partial(pacemaker.Pacemaker, pacemaker.PacemakerSettings(**settings.pacemaker))
    if settings.proxmox is not None:
        return partial(proxmox_watchdog.ProxmoxWatchdog, proxmox_watchdog.ProxmoxSettings(**settings.proxmox))
    return lambda: None


@contextmanager
def _timer_slack() -> Iterator[None]:
    """In virtual time, let the timers of the processes that the block starts expire up to 2 ms late.

    libqb rounds timeouts down to milliseconds and polls for the remainder, which is slow in virtual time.
    Real-time processes have no timer slack, and virtual time makes their priority unnecessary.
    """
    policy, priority = os.sched_getscheduler(0), os.sched_getparam(0)
    is_virtual = isolation.is_virtual_time()
    if is_virtual:
        os.sched_setscheduler(0, os.SCHED_BATCH, os.sched_param(0))
        isolation.call_libc("prctl", _PR_SET_TIMERSLACK, ctypes.c_ulong(_TIMER_SLACK_NS))
    yield
    if is_virtual:
        os.sched_setscheduler(0, policy, priority)


def _start_time_ns() -> int:
    """Return the monotonic time of the first even tick after this process was created (proc_pid_stat(5)).

    In virtual time, a lab often starts its nodes just before and just after an odd tick.
    """
    fields = Path("/proc/self/stat").read_bytes().rpartition(b")")[2].split()
    tick_ns = 1_000_000_000 // os.sysconf("SC_CLK_TCK")
    suspended_ticks = round((time.clock_gettime_ns(time.CLOCK_BOOTTIME) - time.monotonic_ns()) / tick_ns)
    start_ticks = int(fields[_START_TIME_FIELD]) - suspended_ticks
    return (start_ticks // 2 + 1) * 2 * tick_ns


def _write_private_file(path: Path, text: str) -> None:
    """Create a file in corosync's folder, or replace a file for name resolution for the daemons only."""
    private = _private_path(path)
    private.write_text(text, encoding="utf-8")
    if private != path and path.exists():
        isolation.bind(private, path)


def _replace_files(files: dict[str, str]) -> None:
    """Overwrite private files in place, so that their mounts show the new contents."""
    for path, text in files.items():
        _private_path(Path(path)).write_text(text, encoding="utf-8")


def _private_path(path: Path) -> Path:
    return path if path.parent == _CONFIG_FOLDER else Path("/run/mcast", path.name)


def _set_host_name(name: str) -> None:
    """Set the host name in a new UTS namespace, so that corosync finds its node without DNS lookups."""
    isolation.call_libc("unshare", os.CLONE_NEWUTS)
    socket.sethostname(name[:_MAX_HOST_NAME_LENGTH])

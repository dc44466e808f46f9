"""Settings for the user programs in a lab, and the messages that control a lab in lockstep.

In lockstep, a test sends one request at a time and the lab answers it. All messages can be pickled, because
the lab runs in another process or in another kernel.
"""

import os
import sys
import zlib
from collections.abc import Callable, Iterable, Mapping
from dataclasses import dataclass, field, replace
from datetime import UTC, date, datetime, timedelta
from pathlib import Path
from typing import TYPE_CHECKING, Protocol

from _mcast.errors import ExitCode, HarnessError, HostError
from .environment import fixed_variables, variables_named_by
from .file_copies import FileEntry
from .package_folders import PackageFolder, find_package_folders

if TYPE_CHECKING:
    from _mcast.net.sockets.loop import Loop
    from _mcast.plan.live_steps import LiveScenario
    from _mcast.plan.types.model import Plan
    from .inspection import HostInspector

DATE_VARIABLE = "MCAST_DATE"
STALL_VARIABLE = "MCAST_STALL_LIMIT"
PROGRAM_VARIABLE = "MCAST_PROGRAM"
"""The environment variable that identifies a program and its descendants, as in ``cluster on n1``."""
OUTPUT_LIMIT = 10_000_000
_STALL_LIMIT_S = 60.0
_NOT_INHERITED = frozenset({"TMPDIR", "PWD", "OLDPWD", "XDG_RUNTIME_DIR", "NOTIFY_SOCKET"})
_SET_BY_CALLER = frozenset({"_", "SHLVL", "COLUMNS", "LINES", DATE_VARIABLE, STALL_VARIABLE})
"""Variables that differ between a run and its replay. They would change the memory layout of programs."""


@dataclass(frozen=True, slots=True, kw_only=True)
class ProgramSettings:
    """The settings that all user programs of one lab share. A lab without them runs no user programs."""

    directory: Path
    """The working directory of the programs."""
    environment: Mapping[str, str] = field(repr=False)
    shared: tuple[Path, ...]
    """The host paths that stay visible even if they are inside a directory that is private to each node."""
    requested: tuple[Path, ...] = ()
    """The shared paths without the host's Python and PATH. A node with an image sees only these paths."""
    scenario_directory: Path | None = None
    """The absolute path of the scenario file's folder, if it may differ from ``directory``."""
    run_folder: Path | None = None
    """The run folder of a test, which contains the folders that the test shares with the nodes."""
    package_folders: tuple[PackageFolder, ...] = ()
    """The folders in /run and /var with which a node without an image starts."""
    start_date: date
    """The date on which a lab in virtual time starts, at midnight UTC."""
    stall_limit_s: float = _STALL_LIMIT_S
    """The maximum wall-clock time that one second of virtual time may take."""
    output_limit: int = OUTPUT_LIMIT
    """The number of bytes that one program may print."""
    salt: str = ""
    """The text that distinguishes the random bytes and process IDs of labs with the same seed."""
    heartbeat: Callable[[], None] | None = None
    """A callback that the lab calls once per second. It is set only in virtual time."""

    @property
    def start_timestamp(self) -> int:
        """The Unix timestamp at which a lab in virtual time starts."""
        return (self.start_date - date(1970, 1, 1)).days * 86400

    def salted(self, number: int) -> int:
        """Return a number that also depends on the salt, or ``number`` itself if there is no salt."""
        return zlib.crc32(os.fsencode(f"{number} {self.salt}")) if self.salt else number


def node_folder(run_folder: Path, node: str) -> Path:
    """Create and return the folder that a test shares with the programs of a node, whatever their user."""
    folder = run_folder.resolve() / "nodes" / node
    if not folder.exists():
        folder.mkdir(parents=True)
        folder.parent.chmod(0o755)
        folder.chmod(0o777)  # the run folder or its parent keeps the host's other users out
    return folder


def inherited_variables() -> dict[str, str]:
    """Return the variables of this process that programs can inherit."""
    return {
        name: value
        for name, value in os.environ.items()
        if name not in _NOT_INHERITED | _SET_BY_CALLER and not name.startswith("PYTEST_")
    }


def withheld_variables(settings: ProgramSettings) -> dict[str, str]:
    """Return the variables that a program receives only if it refers to them."""
    return {name: value for name, value in inherited_variables().items() if name not in settings.environment}


def scenario_settings(plan: Plan) -> ProgramSettings:
    """Return the settings for the programs of a scenario file. Raises HostError."""
    settings = default_settings(
        plan.file.parent, (Path.cwd(),), plan.date, is_fixed=plan.has_fixed_environment
    )
    environment, withheld = dict(settings.environment), withheld_variables(settings)
    for program in plan.programs:
        words = (*program.argv, *(source for _, source in program.files))
        environment |= variables_named_by(words, (), settings.directory, withheld)
    return replace(settings, environment=environment)


def default_settings(
    directory: Path, shared: Iterable[Path] = (), planned_date: str = "", *, is_fixed: bool = False
) -> ProgramSettings:
    """Return the settings for programs that run in ``directory``, in the inherited or fixed environment.

    Virtual time starts on the date in the environment, or else on ``planned_date``. The default is the next
    midnight, so that a certificate that was just issued is valid. Raises HostError if an environment variable
    of the harness has an invalid value.
    """
    environment = fixed_variables(inherited_variables()) if is_fixed else inherited_variables()
    searched = (entry for name in ("PATH", "PYTHONPATH") for entry in os.environ.get(name, "").split(":"))
    installed = (Path(entry) for entry in (sys.prefix, sys.base_prefix, *searched, *sys.path))
    requested = tuple(dict.fromkeys(path.resolve() for path in (directory, *shared)))
    paths = (*requested, *filter(Path.is_absolute, installed))
    tomorrow = datetime.now(tz=UTC).date() + timedelta(days=1)
    try:
        start_date = date.fromisoformat(os.environ.get(DATE_VARIABLE) or planned_date or tomorrow.isoformat())
        stall_limit_s = float(os.environ.get(STALL_VARIABLE) or _STALL_LIMIT_S)
    except ValueError as error:
        raise HostError(
            f"invalid value in {DATE_VARIABLE} or {STALL_VARIABLE}: {error}",
            f"set {DATE_VARIABLE} to a date such as 2030-01-31, and {STALL_VARIABLE} to a number of seconds",
        ) from None
    return ProgramSettings(
        directory=directory.resolve(),
        environment=environment | {"TERM": "dumb"},
        shared=tuple(dict.fromkeys(path.resolve() for path in paths)),
        requested=requested,
        package_folders=find_package_folders(),
        start_date=start_date,
        stall_limit_s=stall_limit_s,
    )


@dataclass(frozen=True, slots=True, kw_only=True)
class StartProgram:
    """A request to start a program on a node. ``program`` is unique among the node's running programs.

    The result is the process ID that the node's commands see.
    """

    program: str
    host: str
    argv: tuple[str, ...]
    """The command. If it is empty, the command of the node's image is used."""
    replaces_cmd: bool = False
    """Whether ``argv`` contains only the arguments for the entry point of the node's image."""
    environment: Mapping[str, str] = field(default_factory=dict, repr=False)
    private: tuple[str, ...] = ()
    """Additional directories that are empty and private to the node."""
    files: Mapping[str, bytes] = field(default_factory=dict, repr=False)
    """The contents of files that only this node sees, keyed by absolute path."""
    executables: frozenset[str] = frozenset()
    """The paths in ``files`` that must be executable."""
    user: str = ""
    """The name or ID of a user in the node's passwd file. The default is root, or the image's user."""
    cwd: str = ""
    """The working directory, which may be relative to the default working directory."""
    logs: tuple[str, ...] = ()
    """The absolute paths or glob patterns of the program's log files."""
    stdin: bytes | None = field(default=b"", repr=False)
    """The whole input, or None for a pipe that ``WriteInput`` fills."""
    keeps_bytes: bool = False
    """Whether the lab keeps the undecoded output for ``TakeOutput``."""
    terminal: bool = True
    """Whether the program writes to a terminal. Otherwise its two output streams are separate pipes."""
    may_exit: bool = False
    is_command: bool = False
    """Whether the program is the image's command, which becomes process 1 unless a command is running."""


@dataclass(frozen=True, slots=True, kw_only=True)
class SignalProgram:
    """A request to send a signal to a program."""

    program: str
    host: str
    number: int
    main_only: bool = False
    """Whether the signal reaches only the main process."""


@dataclass(frozen=True, slots=True, kw_only=True)
class WriteInput:
    """A request to write to the input pipe of a program, or to close it if ``data`` is None.

    The result is the number of bytes that the pipe has accepted, or None if it has no reader.
    """

    program: str
    host: str
    data: bytes | None = field(repr=False)


@dataclass(frozen=True, slots=True, kw_only=True)
class TakeOutput:
    """A request whose result is the undecoded standard output and error of a program with ``keeps_bytes``."""

    program: str
    host: str


@dataclass(frozen=True, slots=True, kw_only=True)
class CopyFiles:
    """A request to write ``entries`` privately at a path on a node.

    Without entries, the result is the entries at that path. It is an OSError if the copy has failed.
    """

    host: str
    path: str
    entries: tuple[FileEntry, ...] = field(default=(), repr=False)


@dataclass(frozen=True, slots=True, kw_only=True)
class FollowPlan:
    """A request to switch to a plan with additional steps, and to execute those that are due at ``at_s``."""

    plan: Plan
    at_s: float


@dataclass(frozen=True, slots=True, kw_only=True)
class Advance:
    """A request to run the lab for up to ``duration_s``.

    The lab answers early if any program exits, or if the given program prints a line that matches
    ``pattern``.
    """

    duration_s: float
    program: str = ""
    host: str = ""
    pattern: str | None = None


@dataclass(frozen=True, slots=True)
class Flush:
    """A request to record all output so far, including lines that have no newline yet."""

    with_logs: bool = False


@dataclass(frozen=True, slots=True)
class WaitForQdiscs:
    """A request to run the lab until the hosts' ``tc`` queues have sent the frames that they hold now."""


@dataclass(frozen=True, slots=True, kw_only=True)
class RecordMulticast:
    """A request to record the flows and sockets of ``host``, or those of all hosts and their filters."""

    host: str = ""


@dataclass(frozen=True, slots=True)
class Finish:
    """A request to end the programs and tear the lab down. The lab does not answer it."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Call:
    """A request to call a function in the lab's process, which needs up to ``duration_s``."""

    function: Callable[[Loop], object]
    duration_s: float


@dataclass(frozen=True, slots=True, kw_only=True)
class SwitchStreams:
    """A request to start or stop sending the named streams."""

    names: tuple[str, ...]
    on: bool


@dataclass(frozen=True, slots=True, kw_only=True)
class ListStates:
    """A request whose result maps each of some hosts to its kernel state."""

    inspector: HostInspector
    hosts: tuple[str, ...]


@dataclass(frozen=True, slots=True, kw_only=True)
class AcceptCommands:
    """A request to serve the commands of a persistent lab from now on, through ``Relay`` requests."""

    name: str
    scenario: LiveScenario
    plan: Plan


@dataclass(frozen=True, slots=True, kw_only=True)
class Relay:
    """A request to deliver the multiplexed bytes of control connections, and to run for ``duration_s``.

    The result contains the bytes in the other direction. It is None if a command has ended the lab.
    """

    data: bytes
    duration_s: float


Request = (
    StartProgram
    | SignalProgram
    | WriteInput
    | TakeOutput
    | CopyFiles
    | FollowPlan
    | Advance
    | Flush
    | WaitForQdiscs
    | RecordMulticast
    | Call
    | SwitchStreams
    | ListStates
    | AcceptCommands
    | Relay
    | Finish
)


@dataclass(frozen=True, slots=True, kw_only=True)
class Reply:
    """The lab's answer to a request, or the announcement that the lab is ready."""

    at_s: float
    error: HarnessError | None = None
    value: object = None
    """The result of the request, if it has one."""


class Controller(Protocol):
    """The lab's end of the connection to a test."""

    def exchange(self, reply: Reply, loop: Loop) -> Request:
        """Deliver all records so far and a reply, and then wait for the next request."""
        ...


class LabConnection(Protocol):
    """A test's end of the connection to a lab. Each method passes the lab's new records to a callback."""

    def exchange(self, request: Request | None) -> Reply:
        """Send a request and wait for the reply. Pass None to wait until the lab is ready.

        Raises HarnessError if the lab has failed.
        """
        ...

    def close(self) -> None:
        """Tear the lab down, whatever its state."""
        ...

    def prepare_handover(self) -> tuple[int, ...]:
        """Let the lab outlive this process, and return the descriptors with which a fork can control it.

        The lab ends when the last copies of these descriptors are closed.
        """
        ...

    def disown(self) -> None:
        """Leave the lab to a fork of this process. ``close`` then has no effect in this process."""
        ...


class ProgramStartError(HarnessError):
    """Raised when a user program cannot be started, for example because its file does not exist."""

    exit_code = ExitCode.BAD_INPUT


class TimeStalledError(HarnessError):
    """Raised when a user program keeps virtual time from advancing."""

    exit_code = ExitCode.FAILED

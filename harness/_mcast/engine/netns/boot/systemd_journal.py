"""Parse the journal of a booted node, and find its errors and its unfinished jobs.

The fields are described in systemd.journal-fields(7), and the message IDs in systemd's catalogue.
"""

import json
import re
from collections import defaultdict, deque
from dataclasses import dataclass
from enum import Enum

from _mcast.analysis.observations.boots import BootErrorKind
from _mcast.config.linux_commands import is_namespace_sysctl
from _mcast.plan.types.booting import SYSTEMD
from _mcast.secrets import redact
from _mcast.terminal import strip_controls

_FIELDS = (
    "MESSAGE,MESSAGE_ID,PRIORITY,SYSLOG_IDENTIFIER,UNIT,_SYSTEMD_UNIT,_PID,JOB_ID,JOB_RESULT,EXIT_CODE,"
    "EXIT_STATUS"
)
_READER_EXITED = "journalctl has exited"
BOOT_SCRIPT = f"""
(
    until set -- /run/log/journal/*/system.journal; [ -s "$1" ]; do sleep 0.1; done
    journalctl -D /run/log/journal --follow --lines=all --all --quiet -o json --output-fields={_FIELDS}
    echo {_READER_EXITED}
) &
ln -s /proc/$!/fd/1 /dev/kmsg
exec {SYSTEMD} --log-target=journal-or-kmsg --log-level=info
"""
"""The shell script that becomes systemd, and whose output ``parse_entry`` reads.

systemd loads its units before journald runs, and writes their errors to /dev/kmsg.
"""
_EARLY_MESSAGE = re.compile(r"<\d+>(?P<source>[^\[]+)\[\d+\]: (?P<message>.*)")
_EARLY_FAILURE = re.compile(r"(?P<unit>\S+): Failed with result |Dependency failed for (?P<dependent>\S+)")
"""A failure before journald has started, which lacks the fields that would identify it."""
_QUOTED_LINES = 6
_KILLED_BY_SIGNAL = 128
_FAILED_JOBS = frozenset({"dependency", "timeout", "assert", "unsupported"})
"""The results of a job whose unit does not start, although it may never enter the failed state."""
_FAILED_SCRIPT = re.compile(
    r"run-parts: .*(?:exited with return code|failed to exec)|Error: IPv. rules failed"
)
"""An error that the preceding lines explain."""
_HOOK_ERRORS = {
    "networking": re.compile(r"^(?:error|warning): "),
    "NetworkManager": re.compile(r"failed to load connection|<warn> .* keyfile: |Activation: failed"),
    "systemd-sysctl": re.compile(r"Couldn't write|not an assignment"),
    "systemd-udevd": re.compile(r"failed with exit code|Failed to (?:write|execute)"),
    "systemd-networkd": re.compile(r"^[\w.-]+: (?:Failed$|Could not |.* could not be created)"),
}
"""The errors that do not fail a unit, by the name of the unit that logs them."""
_GENERAL_ERROR = re.compile(
    r"^/\S+: (?:line )?\d+: |^(?:ip6?|eb|arp)tables[\w-]*(?: v\d.*)?: |^Bad argument |^RTNETLINK answers: "
    r"|^Cannot find device |^sysctl: |^/etc/(?:systemd|udev)/\S+:\d+|.* deleted to break ordering cycle"
)
"""The errors after which a script or systemd continues, whichever unit logs them."""
_HARMLESS = re.compile(
    r"brctl: missing|cannot open /etc/iptables/rules\.v[46]: No such file|bond-min-links is set to '0'"
    r"|Special user nobody configured"
)
"""The errors that Debian's packages log on a correctly configured host."""
_SKIPPED_SYSCTL = re.compile(r"Couldn't write '.*' to '(?P<key>[^']+)'.*: No such file")


class SystemEvent(Enum):
    """The messages of systemd to which a lab reacts."""

    BOOT_FINISHED = (
        "eed00a68ffd84e31882105fd973abdd1"  # in a container, systemd uses the ID for user sessions
    )
    UNIT_FAILED = "d9b373ed55a64feb8242e02dbe79a49c"
    UNIT_ENDED = "7ad2d189f7e94e70a38c781354912448"
    UNIT_STARTED = "39f53479d3a045ac8e11786248231fbf"
    PROCESS_EXITED = "98e322203f7a4ed290d09fe03c09fe15"


_EVENTS = {event.value: event for event in SystemEvent}


@dataclass(frozen=True, slots=True, kw_only=True)
class JournalEntry:
    """An entry without secrets. ``unit`` has logged it, or is its subject if systemd has logged it."""

    monotonic_s: float
    source: str
    unit: str
    message: str
    priority: int = 0
    event: SystemEvent | None = None
    job: str = ""
    job_result: str = ""
    status: int = 0
    """The exit status of a process, or 128 plus the number of the signal that has killed it."""

    @property
    def announces_power_off(self) -> bool:
        """Whether the node will stay off. In a container, systemd exits for a reboot too."""
        return self.source == "systemd-shutdown" and self.message in {"Powering off.", "Halting system."}


def parse_entry(line: str, now_s: float) -> JournalEntry | None:
    """Parse a line of ``BOOT_SCRIPT`` that is read at ``now_s``. Return None for a truncated entry."""
    if not line.startswith("{"):
        early = _EARLY_MESSAGE.fullmatch(line)
        source, message = (early["source"], early["message"]) if early else ("console", line)
        failure = _EARLY_FAILURE.match(message) if source == "systemd" else None
        return JournalEntry(
            monotonic_s=now_s,
            source=source,
            unit=failure["unit"] or failure["dependent"] if failure else source,
            message=redact(_text(message)),
            event=SystemEvent.UNIT_FAILED if failure else None,
        )
    try:
        fields = defaultdict(str, {name: _text(value) for name, value in json.loads(line).items()})
    except ValueError:
        return None
    source = fields["SYSLOG_IDENTIFIER"]
    manager = fields if fields["_PID"] == "1" else defaultdict(str)
    is_killed = manager["EXIT_CODE"] in {"killed", "dumped"}
    return JournalEntry(
        monotonic_s=int(fields["__MONOTONIC_TIMESTAMP"]) / 1e6,
        source=source,
        # journald cannot look up the unit of a process that has already exited.
        unit=manager["UNIT"] or fields["_SYSTEMD_UNIT"] or f"{source}.service",
        message=redact(fields["MESSAGE"]),
        priority=int(fields["PRIORITY"]) if fields["PRIORITY"].isdecimal() else 0,
        event=_EVENTS.get(manager["MESSAGE_ID"]),
        job=manager["JOB_ID"],
        job_result=manager["JOB_RESULT"],
        status=int(manager["EXIT_STATUS"] or 0) + (_KILLED_BY_SIGNAL if is_killed else 0),
    )


def _text(value: object) -> str:
    """Decode a field, which is a list of numbers if it is not printable UTF-8."""
    if isinstance(value, list) and all(isinstance(item, int) for item in value):
        value = bytes(value).decode(errors="replace")
    return strip_controls(str(value)).replace("\n", " ").strip()


@dataclass(frozen=True, slots=True)
class LoggedError:
    """An error in a journal. The fields are those of ``BootError``."""

    kind: BootErrorKind
    unit: str
    messages: tuple[str, ...] = ()


def _concerns_global_sysctl(message: str) -> bool:
    """Return whether systemd-sysctl has skipped a setting that is already recorded as a limit of the lab."""
    skipped = _SKIPPED_SYSCTL.match(message)
    return skipped is not None and not is_namespace_sysctl(skipped["key"])


class BootLog:
    """Follows the journal of one boot."""

    def __init__(self) -> None:
        self._recent: defaultdict[str, deque[str]] = defaultdict(lambda: deque(maxlen=_QUOTED_LINES))
        """The last messages of each unit that no error has quoted yet."""
        self._jobs: dict[str, str] = {}
        """The message that announced the running job of each unit."""

    def feed(self, entry: JournalEntry) -> LoggedError | None:
        """Process an entry, and return the error that it reports, if any."""
        unit, message = entry.unit, entry.message
        if message == _READER_EXITED:
            return LoggedError(BootErrorKind.JOURNAL, "")
        if entry.job and not entry.job_result:
            self._jobs[unit] = message  # the output of a quick program can precede this announcement
            return None
        if entry.job or entry.event in {SystemEvent.UNIT_FAILED, SystemEvent.UNIT_ENDED}:
            self._jobs.pop(unit, None)
        if entry.event is SystemEvent.UNIT_ENDED:
            self._recent[unit].clear()
            return None
        self._recent[unit].append(message)
        if entry.event is SystemEvent.UNIT_FAILED or entry.job_result in _FAILED_JOBS:
            return LoggedError(BootErrorKind.UNIT, unit, tuple(self._recent.pop(unit)))
        return self._find_hook_error(unit, message)

    def _find_hook_error(self, unit: str, message: str) -> LoggedError | None:
        if _FAILED_SCRIPT.match(message):
            messages = tuple(self._recent.pop(unit))
            is_harmless = any(map(_HARMLESS.search, messages[-2:]))
            return None if is_harmless else LoggedError(BootErrorKind.HOOK, unit, messages)
        pattern = _HOOK_ERRORS.get(unit.rpartition(".")[0])
        is_error = _GENERAL_ERROR.match(message) or (pattern and pattern.search(message))
        if is_error and not _HARMLESS.search(message) and not _concerns_global_sysctl(message):
            del self._recent[unit]
            return LoggedError(BootErrorKind.HOOK, unit, (message,))
        return None

    def unfinished_jobs(self) -> list[LoggedError]:
        """Return an error for each running job."""
        return [
            LoggedError(BootErrorKind.UNFINISHED, unit, (message, *self._recent[unit]))
            for unit, message in self._jobs.items()
        ]

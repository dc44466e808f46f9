"""Estimate the severity of any log message, from its classification, its level and its wording."""

import re

from _mcast_site.facts.event_kinds import EventKind
from _mcast_site.facts.log_context import Severity
from _mcast_site.ingest.outputs.base.log_lines import is_routine
from .rules import ALARM, Handling

_CLUSTER_STATE = frozenset(
    {
        EventKind.LINK_DOWN,
        EventKind.LINK_UP,
        EventKind.LINK_CONFIGURED,
        EventKind.NO_LINKS,
        EventKind.MTU_RAISED,
        EventKind.MTU_RESET,
        EventKind.RETRANSMIT,
        EventKind.TOKEN_DELAYED,
        EventKind.TOKEN_LOST,
        EventKind.MEMBERSHIP,
        EventKind.MEMBER_FAILED,
        EventKind.QUORUM_LOST,
        EventKind.QUORUM_GAINED,
        EventKind.STARTED,
        EventKind.RELOADED,
        EventKind.BOOT,
        EventKind.VRRP_STARTED,
        EventKind.VRRP_MASTER,
        EventKind.VRRP_BACKUP,
        Handling.MEMBERS,
        Handling.NEXT_MEMBERS,
    }
)
"""The messages that describe an incident itself. The timeline shows them, and they give no reason."""
_REACTIONS = frozenset(
    {
        EventKind.SERVICE_ERROR,
        EventKind.STOPPING,
        EventKind.PEER_STOPPING,
        EventKind.CARRIER_UP,
        EventKind.VRRP_STOPPED,
        EventKind.VRRP_RESIGNED,
        EventKind.VRRP_FAULT,
        EventKind.VRRP_INTERFACE_UP,
        EventKind.VRRP_CHECK_PASSED,
        EventKind.VRRP_PREEMPTING,
        Handling.DISCARDED,
    }
)
_OUTCOMES = frozenset({EventKind.FENCING, EventKind.WATCHDOG_EXPIRED, EventKind.SERVICE_FAILED})

_NOISE = re.compile(
    r"pam_unix\(|\b[Ss]ession[ -]c?\d|[Uu]ser(?:-runtime-dir)?[@-]\d|User (?:Manager|Slice|Runtime)"
    r"|Accepted \w+ for |(?:Received disconnect|Disconnected) from |\[preauth\]|Failed password for "
    r"|Invalid user "
    r"|successful auth for |: Consumed .* CPU time|^\[UFW |\bIN=\S* OUT="
    r"|\b(?:tap\d+i\d|veth\w|fw(?:br|pr|ln)\d|vnet\d|cali[0-9a-f]{6})"
    r"|Could not obtain a node name|Discarding JOIN message during flush"
    r"|/tmpfiles\.d/|\binfo: +(?:\+\+?|--|Diff:) "
    r"|State transition S_|Transition (?:\d+ )?aborted|Calculated [Tt]ransition|Result of probe .*not running"
)
"""Matches logins, firewall entries, the interfaces of guests and other messages of any healthy host."""
_NO_MESSAGE = re.compile(
    r"-- .* --|(?:\w{1,4}[.,]? +){2,4}\d\d:\d\d:\d\d(?: [AP]M)?(?: [A-Z]{2,5}| [+-]\d{2,4})?(?: \d{4})?"
)
"""Matches the separators of journalctl and the output of ``date``."""
_FENCING_STEP = re.compile(
    r"Requesting (?:peer |Pacemaker |that \S+ perform)?(?:fenc| ')|wants to fence|eligible to fence"
    r"| can (?:not )?fence |Scheduling [Nn]ode |Node \S+ is unclean!?$|is unrunnable"
    r"|\* Fence \(|Delaying (?:reboot|off) |is implicit after"
)
"""Matches the steps with which Pacemaker carries out a decision. They do not give the reason for it."""
_LOW_LEVEL = re.compile(r"\b(info|notice): ")
_JOB_START = re.compile(r"Start(?:ing|ed) |\(\S+\) CMD ")
"""Matches the only routine messages that are of interest: a rare job can disturb the host."""
_UNIT_RESULT = re.compile(
    r"Failed to start |Failed with result|entered failed state|\.service failed\.|[Mm]ain process exited"
    r"|[Cc]ontrol process exited|Start request repeated|Dependency failed|Scheduled restart job"
    r"|exiting with status"
)
"""Matches the messages which report that a service failed. The service's own messages give the reason."""
_ERROR = re.compile(
    r"\b(?i:emerg|alert|crit|critical|fatal|error|err)\b *[:>\]|,]|\b(?:ERROR|FATAL|LOG_(?:ERR|CRIT))\b"
    r"|%[\w-]+-[0-3EA]-\w|\w/[0-3]/[A-Z]"  # the numeric severities of switches
    r"|(?i:permission denied|not permitted|no such (?:file|device)|no space left|read-only file"
    r"|already in use|cannot (?:allocate|assign)|out of memory|too many open|i/o error|segfault"
    r"|hardware error)"
)
_WARNING = re.compile(
    rf"{ALARM}|%[\w-]+-[4W]-\w|\w/4/[A-Z]|^W "
    r"|\b(?i:warn|denied|refused|reject|mismatch|conflict|duplicate|unreachable|exceed|expired|corrupt"
    r"|overflow|missing|not (?:found|respond|support|allow|permit|running|available|exist|match)"
    r"|too (?:many|long|large)|no (?:route|valid|response|reply)|storm|loop\b|flap|violat|abort|bad\b"
    r"|wrong|hung|doesn't|didn't)"
)
_CHANGE = re.compile(
    r"(?i:(?:\b|link|_)down\b|\b(?:lost|loss|off-?line|stop|restart|reload|reboot|reset|remov|delet|withdraw"
    r"|kill|signal|terminat|block|disabl|deactivating|disconnect|shut|suspend|freez|snapshot|upgrad|chang"
    r"|stepped|flush|topology))"
)


def rate_message(  # noqa: PLR0911  one case per source of a severity
    meaning: EventKind | Handling, level: str | None, message: str, line: str
) -> Severity | None:
    """Return the severity of a message, or None if the message is never worth quoting.

    ``meaning`` is the result of the classification rules, and ``line`` is the complete line.
    """
    if meaning in _CLUSTER_STATE or _NOISE.search(message) or _NO_MESSAGE.fullmatch(line):
        return None
    if meaning in _REACTIONS or _UNIT_RESULT.search(message) or _FENCING_STEP.search(message):
        return Severity.CHANGE
    if isinstance(meaning, EventKind) and meaning is not EventKind.WARNING:
        return Severity.WARNING if meaning in _OUTCOMES else Severity.ERROR
    text = f"{level}: {message}" if level else message
    if meaning is Handling.ROUTINE:
        return _rate_routine(text)
    wording = rate_wording(text)
    if meaning is not Handling.UNRELATED and level not in {"debug", "trace"}:
        # The journal does not distinguish an unknown error of a cluster daemon from its debug output.
        return max(wording, Severity.WARNING if meaning is EventKind.WARNING else Severity.CHANGE)
    if wording < Severity.ERROR and is_routine(line):
        return Severity.ROUTINE if _JOB_START.match(message) else None
    return wording


def _rate_routine(text: str) -> Severity | None:
    """Rate a message of a cluster daemon that the classification rules consider routine."""
    level = _LOW_LEVEL.search(text)
    # A message may be routine only because of its low level. Other warnings are known to be harmless.
    if level is not None and rate_wording(text) >= Severity.WARNING:
        return Severity.CHANGE
    if not _CHANGE.search(text):
        return None
    return Severity.NEUTRAL if level is not None and level[1] == "info" else Severity.CHANGE


def rate_wording(text: str) -> Severity:
    """Return the severity that the words of a message suggest."""
    if _ERROR.search(text):
        return Severity.ERROR
    if _WARNING.search(text):
        return Severity.WARNING
    return Severity.CHANGE if _CHANGE.search(text) else Severity.NEUTRAL

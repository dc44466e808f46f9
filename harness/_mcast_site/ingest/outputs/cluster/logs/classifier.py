"""Classify log messages, with caches for repeated messages."""

import re

from _mcast_site.facts.event_kinds import EventKind
from . import corosync_messages, kernel_messages
from .activity_messages import ACTIVITY_RULES
from .headers import split_subsystem
from .host_messages import PROGRAMS, WITH_LEVEL
from .procedure_messages import find_steps
from .recorder import UNMERGED
from .rules import Handling, Message, MessageRule

COROSYNC = "corosync"
ROUTINE = Message(Handling.ROUTINE)
UNEXPLAINED = Message(Handling.UNEXPLAINED)
UNRELATED = Message(Handling.UNRELATED)
RETRANSMIT = Message(EventKind.RETRANSMIT, EventKind.RETRANSMIT.value, is_merged=True)
TOKEN_DELAYED = Message(EventKind.TOKEN_DELAYED, EventKind.TOKEN_DELAYED.value, is_merged=True)

_MAX_LENGTH = 600
"""The number of characters of a message that the rules examine."""
_MAX_CACHED = 20000
HEX_DIGITS = b"0123456789abcdef"
_UPTIME = re.compile(r"\[ *\d+\.\d+\] +")
_LEVEL = re.compile(
    r"(?:\S+: +)?(trace|debug|info|notice|warning|error|crit|alert|emerg) *: +(?:[a-z]\w*:\s+|\w+:\t\s*)?"
)
"""Matches the servant of sbd, the severity and the function name, which precede the text of a message."""
_NAMES: dict[EventKind | Handling, tuple[str, bool]] = {
    kind: (kind.value, kind not in UNMERGED) for kind in EventKind
}
_QUIET_LEVELS = frozenset({"trace", "debug"})


class Classifier:
    """Classifies log messages using the rule tables for corosync and the other programs."""

    def __init__(self) -> None:
        self._by_shape: dict[tuple[str, bytes], MessageRule] = {}
        """The most recently matched rule, keyed by program and by message text without digits."""

    def classify(self, program: str, level: str | None, text: str) -> Message:
        """Return the classification of a log message from a known program."""
        text = text[:_MAX_LENGTH].rstrip()
        if program == COROSYNC:
            return self._classify_corosync(level, text)
        if program == "kernel":
            if uptime := _UPTIME.match(text):
                text = text[uptime.end() :]
            if not kernel_messages.may_match(text):
                return UNRELATED
        elif program in WITH_LEVEL and (prefix := _LEVEL.match(text := text.lstrip())):
            text = f"{prefix[1]}: {text[prefix.end() :]}"
        return self._match(program, PROGRAMS[program], text) or UNRELATED

    def _classify_corosync(self, level: str | None, text: str) -> Message:
        own_level = None
        if not text.startswith("[") or text[1:2].isdigit():
            own_level, text = split_subsystem(text)
        if text.startswith("["):
            text = text.partition("] ")[2].lstrip()
        found = self._match(COROSYNC, corosync_messages.RULES, text)
        return found or (ROUTINE if (own_level or level) in _QUIET_LEVELS or not text else UNEXPLAINED)

    def _match(self, program: str, rules: tuple[MessageRule, ...], text: str) -> Message | None:
        message = self._apply_rules(program, rules, text)
        steps = find_steps(program, text)
        return (message or ROUTINE)._replace(steps=steps) if steps else message

    def _apply_rules(self, program: str, rules: tuple[MessageRule, ...], text: str) -> Message | None:
        shape = (program, text.encode(errors="replace").translate(None, HEX_DIGITS))
        # Digits affect the choice of rule only in messages with a loopback address or a status.
        known = None if "127." in text or "::1" in text or "status" in text else self._by_shape.get(shape)
        if known is not None and (match := known.pattern.match(text)):
            return _to_message(known, match)
        for rule in rules:
            if match := rule.pattern.match(text):
                if len(self._by_shape) < _MAX_CACHED:
                    self._by_shape[shape] = rule
                return _to_message(rule, match)
        return None


def find_activity(program: str, text: str) -> Message | None:
    """Return the activity of a network manager, a backup or a migration that a message reports, if any."""
    for rule in ACTIVITY_RULES.get(program, ()):
        if match := rule.pattern.match(text[:_MAX_LENGTH].rstrip()):
            message = _to_message(rule, match)
            return None if message is UNRELATED else message
    return None


def _to_message(rule: MessageRule, match: re.Match[str]) -> Message:
    meaning = rule.meaning
    if meaning is Handling.ROUTINE:
        return ROUTINE
    values = match.groupdict("")
    if (interface := values.get("interface", "")) and kernel_messages.GUEST_INTERFACE.match(interface):
        return UNRELATED
    if meaning is EventKind.MTU_REDUCED and int(values["new"]) >= int(values["old"]):
        meaning = EventKind.MTU_RAISED
    return Message(
        meaning,
        *_NAMES.get(meaning, ("", False)),
        values.get("peer", ""),
        int(values["link"]) if "link" in values else None,
        interface,
        rule.detail and rule.detail.format_map(values),
        tuple(values["members"].split()) if "members" in values else None,
        tuple(values.get("joined", "").split()),
        tuple(values.get("left", "").split()),
    )

"""Scan log lines in one pass, and turn them into facts. Memory use does not depend on the number of lines."""

import math
import re
from collections.abc import Callable, Iterable, Iterator
from dataclasses import dataclass
from datetime import datetime

from _mcast_site.facts.cluster import TotemSettings
from _mcast_site.facts.event_kinds import NOISY_BOOT_S, EventKind, is_transitional
from _mcast_site.facts.gaps import Gap, GapKind
from _mcast_site.facts.logs import NodeLog, summarise_totem
from _mcast_site.facts.observation import Fact, Place
from _mcast_site.facts.traffic import CorosyncVersion, VrrpInUse
from _mcast_site.ingest.outputs.base.symptoms import UNKNOWN_MESSAGE
from . import classifier
from .classifier import COROSYNC, Classifier
from .headers import (
    COMMON,
    KEEPALIVED,
    KEEPALIVED_WORDS,
    Header,
    LogClock,
    resolve_host,
    split_console_line,
    split_line,
)
from .host_messages import PROGRAMS
from .recorder import Recorder, to_events
from .rules import Handling, Message

_MAX_HOSTS = 128
_MAX_CACHED = 20000
_MAX_UNEXPLAINED = 100
"""The number of unexplained lines that are kept from a streamed log."""
_MAX_SIMILAR = 3
_CEASED_S = 120.0
"""The time before the collection without unexplained messages, after which those count as past."""
MAX_LINE_LENGTH = 4000
_NO_DIGITS = str.maketrans("", "", "0123456789")
_REPEATED = re.compile(r"message repeated (\d{1,9}) times: \[ *(.*?) ?\]?\s*$")
_LAST_REPEATED = re.compile(r"last message repeated (\d{1,9}) time")
_BOOT = re.compile(r"-- (?:Boot [0-9a-f]+|Reboot) --")
_BOOT_MESSAGE = Message(EventKind.BOOT, EventKind.BOOT.value)
_TRAITS = (
    ("[KNET", "knet"),
    ("transport (Kronosnet)", "knet"),
    ("UDPU member", "udpu"),
    ("transport (UDP/IP Unicast)", "udpu"),
    ("transport (UDP/IP Multicast)", "udp"),
    ("Cluster Engine 3.", "3"),
    ("] Sync members[", "3"),
    ("Cluster Engine ('2.", "2"),
    ("Cluster Engine ('1.", "1"),
)
"""Parts of the corosync messages that reveal the transport or the major version."""
_FREQUENT = ("[TOTEM ] Retransmit List: ", "[TOTEM ] Token has not been received in ")
"""The most frequent messages, whose numbers vary too much for the cache."""
_DISTINCTIVE = ("pmxcfs", "kernel", COROSYNC, "systemd", "watchdog-mux")
"""The programs whose messages can be identified by their text alone."""
_SUBSYSTEM = re.compile(r"\[[A-Za-z]{2}[\w ]{0,5}\] (?!(?:crit|notice|info): )|\[pcmk *\] ")
"""Matches the subsystem that starts a corosync message. pmxcfs adds a severity after its subsystem."""
_VRRP = "vrrp"
_VRRP_INTERFACE = re.compile(r"bogus VRRP packet received on ([\w.-]{1,15}) ")
_KEEPALIVED_WORD = re.compile("|".join(map(re.escape, KEEPALIVED_WORDS)))
_UNEXPLAINED = frozenset({Handling.UNEXPLAINED, Handling.DISCARDED})
_WARNING = EventKind.WARNING.value
_UPTIME = re.compile(r"\s*(?:<\d+>)?\[ *(\d{1,9})\.\d+\] ")


@dataclass(frozen=True, slots=True, kw_only=True)
class ScanResult:
    """The facts and gaps found in a log, and the text of the lines that they refer to."""

    facts: tuple[Fact, ...]
    gaps: tuple[Gap, ...]
    lines: dict[int, str]


class LogScanner:
    """Turns the lines of one input into events.

    In a whole log (``is_whole``), the number of unexplained lines is limited. ``on_unrelated`` receives the
    number and text of each line that does not concern the cluster.
    """

    def __init__(
        self,
        on_unrelated: Callable[[int, str], None],
        *,
        collected_at: datetime | None = None,
        is_whole: bool = False,
    ) -> None:
        self._on_unrelated = on_unrelated
        self._is_whole = is_whole
        self._clock = LogClock(collected_at)
        self._classifier = Classifier()
        self._known: dict[str, dict[str, tuple[Message, str]]] = {name: {} for name in (*PROGRAMS, COROSYNC)}
        """The cached classification and host trait of recent messages, keyed by program."""
        self._hosts: dict[str | None, Recorder] = {}
        self._previous: Header | None = None
        self._boot: tuple[int, str] | None = None
        self._unexplained: dict[int, str] = {}
        self._similar: dict[str, int] = {}
        self._repeated = ("kernel", "")
        self._omitted = 0
        self._last_unexplained_s = 0.0
        """The time of the last unexplained message, or infinity if any is undated or not from corosync."""
        self._has_console = False
        self.recognised = 0
        """The number of lines with a timestamp or a known program."""

    def scan(self, lines: Iterable[tuple[int, str]]) -> None:
        """Process numbered lines. This loop runs once per line, so it avoids calls for unrelated lines."""
        match_common, known, unrelated = COMMON.match, self._known, self._on_unrelated
        header, recognised = self._previous, 0
        for number, text in lines:
            if match := match_common(text):
                previous, header = header, match.groups()  # type: ignore[assignment]
                assert header is not None
                recognised += 1
                program = header[4] or COROSYNC
                if program in known:
                    self._take(header, program, number, text, previous)
                else:
                    unrelated(number, text)
            elif text:
                header = self._take_uncommon(number, text[:MAX_LINE_LENGTH], header)
        self._previous = header
        self.recognised += recognised

    def _take_uncommon(self, number: int, text: str, previous: Header | None) -> Header | None:
        """Process a line in a less common format. Return the header to use if a "repeated" line follows."""
        if _BOOT.match(text):
            self._boot = (number, text)
            return previous
        header = split_line(text)
        if header[4] not in self._known:
            header = self._as_console_line(text, is_dated=header[0] is not None) or header
        minute, _, _, _, program, _, message = header
        if program not in self._known and not _LAST_REPEATED.match(message):
            if program is None and _SUBSYSTEM.match(message):
                program = COROSYNC
            elif minute is None and (program := self._find_program(header, text.strip())):
                header = (None, None, None, None, program, None, text.strip())
            else:
                self.recognised += minute is not None
                self._on_unrelated(number, text)
                return header if minute is not None else previous
        self.recognised += 1
        if minute is None and program == COROSYNC and previous is not None and self._is_whole:
            header = (*previous[:4], *header[4:])
        self._take(header, program or COROSYNC, number, text, previous)
        return header

    def _find_program(self, header: Header, text: str) -> str | None:
        """Identify the program that logged a line without a prefix, as in the output of ``dmesg -t``.

        Return None unless a specific rule matches. The catch-all rules would match any other text.
        """
        _, _, _, host, name, level, _ = header
        # The rules for corosync are slow. Its messages rarely start like a host and a program.
        may_be_corosync = host is None or name == "error"
        for program in _DISTINCTIVE:
            if program == COROSYNC and not may_be_corosync:
                continue
            message = self._classify(program, level, text)[0]
            is_routine = message is classifier.ROUTINE and program != COROSYNC
            if is_routine or message.steps or message.name not in {"", _WARNING}:
                return program
        return None

    def _as_console_line(self, text: str, *, is_dated: bool) -> Header | None:
        """Return the header of a keepalived console line, or None if the line has another origin.

        The console format includes no program name, so it is accepted only from the first keepalived-specific
        message onwards.
        """
        header = split_console_line(text)
        has_stamp = header[0] is not None
        if is_dated and not has_stamp:
            return None
        if _KEEPALIVED_WORD.search(text):
            meaning = self._classify(KEEPALIVED, None, header[6])[0].meaning
            is_own = has_stamp or meaning not in {Handling.UNRELATED, EventKind.WARNING}
            self._has_console |= is_own
            return header if is_own else None
        if self._has_console and (
            has_stamp or self._classify(KEEPALIVED, None, header[6])[0] is classifier.ROUTINE
        ):
            return header
        return None

    def _take(  # noqa: C901, PLR0912  runs once per line, so it avoids calls
        self, header: Header, program: str, number: int, text: str, previous: Header | None
    ) -> None:
        minute, second, zone, host, _, level, body = header
        count = 1
        if "message repeated" in body:
            program, body, count = self._expand(program, body, previous)
        if body.startswith(_FREQUENT):
            message, trait = classifier.RETRANSMIT if "List" in body else classifier.TOKEN_DELAYED, ""
        else:
            message, trait = self._known[program].get(body) or self._classify(program, level, body)
        if minute is None or message.name == _WARNING:
            message = self._filter(message, number, text, is_dated=minute is not None)
        if message is classifier.UNRELATED:
            self._on_unrelated(number, text)
            if self._boot is None:
                return
        time_s = self._clock.convert(minute, second, zone)
        recorder = self._hosts.get(host) or self._add_host(host, number, text, time_s)
        if recorder is None:
            self._note_unexplained(number, text, body, None)
            return
        if time_s is None:
            if minute is not None and recorder.unreadable_line is None:
                recorder.unreadable_line = number
        elif recorder.last_s is None or time_s >= recorder.last_s:
            recorder.last_s = time_s
            recorder.first_s = recorder.first_s or time_s
        else:
            recorder.first_s = min(time_s, recorder.first_s or time_s)
        if self._boot is not None:
            recorder.add((_BOOT_MESSAGE, *self._boot, time_s, 1))
            self._boot = None
        if trait and trait not in recorder.traits:
            recorder.traits[trait] = (number, text)
        if message.name or message.steps or message.members is not None:
            recorder.add((message, number, text, time_s, count))
        elif message.meaning in _UNEXPLAINED and (
            message.meaning is Handling.UNEXPLAINED or not recorder.has(EventKind.VRRP_REJECTED)
        ):
            self._note_unexplained(number, text, body, time_s if program == COROSYNC else None)

    def _filter(self, message: Message, number: int, text: str, *, is_dated: bool) -> Message:
        """Discard the boot messages of dmesg, and offer unevaluated warnings to the other parsers."""
        if message.steps:
            return message
        if not self._is_whole:
            # In an excerpt, an unrelated line is reported as unexplained.
            return classifier.UNRELATED if message.name == _WARNING else message
        if not is_dated and _is_boot_noise(message, text):
            return classifier.UNRELATED
        if message.name == _WARNING:
            self._on_unrelated(number, text)
        return message

    def _expand(self, program: str, body: str, previous: Header | None) -> tuple[str, str, int]:
        """Expand a syslog "message repeated" line into the original program, message and count."""
        if match := _REPEATED.match(body[:MAX_LINE_LENGTH]):
            return program, match[2], int(match[1])
        if match := _LAST_REPEATED.match(body):
            if previous is not None and not _LAST_REPEATED.match(previous[6]):
                self._repeated = (previous[4] or COROSYNC, previous[6])
            program, body = self._repeated
            return (program, body, int(match[1])) if program in self._known else ("kernel", "", 1)
        return program, body, 1

    def _classify(self, program: str, level: str | None, body: str) -> tuple[Message, str]:
        message = self._classifier.classify(program, level, body)
        if message is classifier.UNRELATED:
            return message, ""
        trait = _find_trait(message, body) if program == COROSYNC else _VRRP * message.name.startswith(_VRRP)
        if message.meaning is Handling.DISCARDED and (received := _VRRP_INTERFACE.match(body)):
            trait = f"{_VRRP} {received[1]}"
        known = self._known[program]
        if len(known) >= _MAX_CACHED:
            known.clear()
        if len(body) < MAX_LINE_LENGTH // 10:
            known[body] = (message, trait)
        return message, trait

    def _add_host(self, host: str | None, number: int, text: str, time_s: float | None) -> Recorder | None:
        if len(self._hosts) >= _MAX_HOSTS:
            return None
        recorder = self._hosts[host] = Recorder(number, text, time_s)
        return recorder

    def _note_unexplained(self, number: int, text: str, body: str, corosync_s: float | None) -> None:
        """Record an unexplained line. ``corosync_s`` is its time if it is a dated message of corosync."""
        self._last_unexplained_s = max(self._last_unexplained_s, corosync_s or math.inf)
        if self._is_whole:
            shape = body[:200].translate(_NO_DIGITS)
            similar = self._similar.get(shape, 0)
            if similar >= _MAX_SIMILAR or len(self._unexplained) >= _MAX_UNEXPLAINED:
                self._omitted += 1
                return
            self._similar[shape] = similar + 1
        self._unexplained[number] = text

    def finish(self, source: str, host: str) -> ScanResult:
        """Return the scan result. ``host`` is used for lines without a host name.

        If a complete log contains only one host name, ``host`` also replaces that name.
        """
        facts: list[Fact] = []
        lines = dict(self._unexplained)
        for name, recorder in self._hosts.items():
            where = resolve_host(name, self._hosts, host, is_whole=self._is_whole)
            facts += self._facts(recorder, where, source, lines)
        return ScanResult(facts=tuple(facts), gaps=tuple(self._gaps(source)), lines=lines)

    def _gaps(self, source: str) -> Iterator[Gap]:
        has_ceased = self._is_whole and (self._clock.collected_s or 0) - self._last_unexplained_s >= _CEASED_S
        for number in self._unexplained:
            at = Place(source=source, line=number)
            yield Gap(kind=GapKind.UNEXPLAINED, reason=UNKNOWN_MESSAGE, at=at, has_ceased=has_ceased)
        if any(recorder.unreadable_line for recorder in self._hosts.values()):
            yield Gap(kind=GapKind.NOT_CHECKED, reason="the times of log lines with an unreadable timestamp")
        if self._omitted:
            reason = f"{self._omitted} more unexplained log messages are not listed"
            at = Place(source=source, line=max(self._unexplained))
            yield Gap(kind=GapKind.UNEXPLAINED, reason=reason, at=at, has_ceased=has_ceased)

    def _facts(self, recorder: Recorder, where: str, source: str, lines: dict[int, str]) -> Iterator[Fact]:
        records = recorder.records()
        lines.update((recorder.first, *recorder.traits.values()))
        lines.update((record.number, record.text) for record in records)
        for trait, (number, _) in recorder.traits.items():
            at = Place(source=source, line=number)
            if trait.isdigit():
                yield CorosyncVersion(where=where, at=at, major=int(trait))
            elif trait.startswith(_VRRP):
                yield VrrpInUse(where=where, at=at, interface=trait.partition(" ")[2])
            else:
                yield TotemSettings(where=where, at=at, transport=trait)
        steps = list(recorder.steps(where, source))
        lines.update((number, text) for _, number, text in steps)
        events = tuple(to_events(records, where, source))
        yield from summarise_totem(events)
        yield NodeLog(
            where=where,
            at=Place(source=source, line=recorder.first[0]),
            events=events,
            steps=tuple(step for step, _, _ in steps),
            first_s=recorder.first_s,
            last_s=recorder.last_s,
            collected_s=self._clock.collected_s,
            utc_offset_s=self._clock.utc_offset_s,
            has_year=self._clock.has_year,
            is_whole=self._is_whole,
            omitted=recorder.omitted,
            omitted_until_s=recorder.omitted_until_s,
            order=recorder.order,
            unreadable_line=recorder.unreadable_line,
        )


def _is_boot_noise(message: Message, text: str) -> bool:
    """Return whether the uptime on a line of plain dmesg output shows that it was logged during boot."""
    uptime = _UPTIME.match(text) if is_transitional(message.meaning, message.detail) else None
    return uptime is not None and int(uptime[1]) <= NOISY_BOOT_S


def _find_trait(message: Message, body: str) -> str:
    """Return the transport or the major version that a corosync message reveals, if any."""
    if message.name == "membership":
        # corosync 3 identifies a ring by a node ID instead of an address and a number.
        return "3" if (message.detail and ":" not in message.detail) or "Sync " in body else ""
    for part, trait in _TRAITS:
        if part in body:
            return trait
    return ""

"""Assemble the report of a case from the diagnosis, the timeline and the simulation."""

import math
import re
from collections import Counter
from collections.abc import Iterable, Iterator, Mapping
from dataclasses import replace

from _mcast.assumptions import Assumption, AssumptionKind
from _mcast.errors import ExitCode
from _mcast.reporting.timeline.spans import MembershipSpan
from _mcast.secrets import HIDDEN, redact_journal
from _mcast.text import truncate
from ..diagnosis.cause_types import Cause, CauseEvidence, Level
from ..diagnosis.incidents.coinciding import find_coinciding_lines
from ..diagnosis.incidents.tracker import HOST_RESET
from ..diagnosis.incidents.types import Timeline
from ..diagnosis.review.health import is_undisturbed
from ..facts.cluster import ClusterLink, ClusterSeen
from ..facts.event_kinds import FENCING_EVENTS
from ..facts.experiments import ResetSetting
from ..facts.log_context import Severity
from ..facts.logs import classify_event, describe_event
from ..facts.observation import Fact, Place
from ..facts.snooping import Snooping
from ..health.symptom import Symptom
from ..ingest.material import LineKey, Material
from .presentation.content import (
    CaseCause,
    CaseEvent,
    CaseEvidence,
    CaseFix,
    CaseReport,
    CaseSource,
    Check,
    CoincidingEvent,
    Quote,
    Reproduction,
)
from .reading import Reading
from .summary import summarize

_MAX_EVENTS = 3000
_SAME_TIME_S = 5.0
"""Identical events on several nodes are listed once if they occur within this interval."""
_MAX_QUOTES = 4
_MAX_LENGTH = 300
_MAX_BLOCK_LINES = 70
_KEY_LINES: dict[type, re.Pattern[str]] = {
    ClusterSeen: re.compile(r"^\s*Nodes:\s+\d|OFFLINE:"),
    ClusterLink: re.compile(
        r"disconnected|FAULTY|link connected:0|status\s*= [n2367]*[0145]|LINK: .*enabled mtu"
    ),
}
"""For facts that point to the heading of a block, the pattern of the line that shows the state."""
_NOT_INFORMATIVE = re.compile(
    rf"\{{$|^\[(?:\{{|\]?$)|^\{{\"|^(?:# )?{re.escape(HIDDEN)}$"
    r"|^(?:Local node ID|LINK ID|Quorum information|internal_conf)"
)
"""Matches headings, and the start of a JSON document that is written on one line."""


def build_report(
    reading: Reading, timeline: Timeline, observed: Symptom, reproduction: Reproduction, fix: CaseFix | None
) -> CaseReport:
    """Return the report, with the recommended ``fix``."""
    evidence = (entry for cause in reading.causes for entry in (*cause.supports, *cause.against))
    quoter = _Quoter(reading.material, evidence)
    events = list(_events(timeline))
    coinciding = dict(_coinciding(reading))
    step, faults = reading.assessment.next_step, reading.faults
    hosts = [snapshot.host for snapshot in reading.material.inputs.snapshots]
    return CaseReport(
        title=f"Diagnosis of the cluster of {len(hosts)} nodes" if len(hosts) > 1 else "Diagnosis",
        exit_code=reading.exit_code,
        nodes=frozenset(member.host for member in reading.material.inputs.members if member.host),
        summary=summarize(reading, timeline, observed, fix, coinciding),
        reproduction=reproduction,
        traffic=reading.assessment.traffic.describe(),
        causes=tuple(_cause(cause, quoter) for cause in faults),
        notes=tuple(_cause(cause, quoter) for cause in reading.causes if not cause.kind.fault),
        distinguish=None if step is None else Check(command=step.command, at=step.at, tells=step.tells),
        events=tuple(events[-_MAX_EVENTS:]),
        omitted_events=max(0, len(events) - _MAX_EVENTS),
        coinciding=tuple(coinciding),
        membership=tuple(_membership(timeline)),
        fix=fix,
        assumptions=(*_open_questions(reading), *reading.assumptions),
        checked=reading.checked,
        not_checked=reading.not_checked,
        sources=tuple(_sources(reading.material)),
        utc_offset_s=timeline.utc_offset_s or 0,
    )


def _cause(cause: Cause, quoter: _Quoter) -> CaseCause:
    kind = cause.kind
    return CaseCause(
        key=cause.key,
        title=cause.title,
        certainty=cause.certainty,
        location=cause.location,
        devices=cause.devices,
        supports=tuple(quoter.quote(entry) for entry in sorted(cause.supports, key=lambda e: -e.weight)),
        against=tuple(quoter.quote(entry) for entry in cause.against),
        check=Check(command=kind.command, at=kind.at, tells=kind.tells) if kind.command else None,
        remedy=kind.remedy,
        is_effect=bool(cause.explained_by) and kind.level is not Level.CAUSE,
    )


def _open_questions(reading: Reading) -> Iterator[Assumption]:
    """Yield the input lines and files that no diagnosis rule explains.

    If a fault was found, omit the cluster status lines, which the report already shows as the symptom.
    """
    facts = reading.material.facts if reading.faults else ()
    status = {str(fact.at) for fact in facts if isinstance(fact, ClusterSeen | ClusterLink)}
    return (
        entry
        for entry in reading.unexplained
        if entry.location not in status or entry.kind is AssumptionKind.NOT_PARSED
    )


def _events(timeline: Timeline) -> Iterable[CaseEvent]:
    """Return the events in order. An event that several nodes log at about the same time appears once."""
    merged: list[CaseEvent] = []
    latest: dict[tuple[str, str], int] = {}
    starts = (incident.start_s for incident in timeline.current if incident.start_s is not None)
    current_s = min(starts, default=math.inf)
    # If an excerpt has no other events, its kernel messages are the subject of the diagnosis.
    for event in timeline.events or sorted(
        filter(timeline.is_excerpt, timeline.unrelated), key=lambda e: e.time_s or 0
    ):
        key = describe_event(event), classify_event(event)
        earlier = merged[latest[key]] if key in latest else None
        if (
            earlier is not None
            and event.where not in earlier.hosts
            and _is_near(earlier.time_s, event.time_s)
        ):
            merged[latest[key]] = replace(earlier, hosts=(*earlier.hosts, event.where))
            continue
        latest[key] = len(merged)
        merged.append(
            CaseEvent(
                time_s=event.time_s,
                time="" if event.time_s is None else timeline.format_time(event.time_s),
                hosts=(event.where,) if event.where else (),
                text=key[0],
                severity=key[1],
                location=str(event.at or ""),
                is_current=event.time_s is not None and event.time_s >= current_s,
                is_fencing=event.kind in FENCING_EVENTS or event.detail == HOST_RESET,
            )
        )
    return merged


def _coinciding(reading: Reading) -> Iterator[tuple[CoincidingEvent, Severity]]:
    if reading.exit_code is ExitCode.PASSED or (not reading.faults and is_undisturbed(reading.facts)):
        return  # There is no failure with which a line could coincide.
    lines = find_coinciding_lines(reading.facts, reading.faults)
    quotes = reading.material.quote(key for line in lines for key in line.lines)
    for line in lines:
        # The line can come from any program, so it needs the strictest filter.
        text = redact_journal(" ".join(word for key in line.lines for word in quotes[key].split()))
        if text and not _NOT_INFORMATIVE.search(text):
            event = CoincidingEvent(
                device=line.device,
                text=truncate(text, _MAX_LENGTH),
                location=str(line.at),
                before_onset_s=None if line.lead_s is None else round(line.lead_s, 1),
            )
            yield event, line.template.severity


def _is_near(first_s: float | None, second_s: float | None) -> bool:
    return first_s is not None and second_s is not None and abs(second_s - first_s) <= _SAME_TIME_S


def _membership(timeline: Timeline) -> Iterator[MembershipSpan]:
    for state in timeline.states:
        yield MembershipSpan(
            host=state.node,
            start_s=state.start_s,
            end_s=state.end_s,
            members=state.members or (),
            is_quorate=state.quorate,
            is_running=state.running,
        )


def _sources(material: Material) -> Iterator[CaseSource]:
    counts = Counter(member.snapshot or member.name for member in material.inputs.members)
    for origin, count in counts.items():
        if isinstance(origin, str):
            yield CaseSource(name=origin, files=count)
        else:
            time = "" if origin.collected_at is None else origin.collected_at.isoformat(" ", "seconds")
            yield CaseSource(name=origin.host or origin.name, files=count, collected_at=time)


# Choose the input lines that a report quotes for a piece of evidence.


class _Quoter:
    """Quotes the input lines that evidence refers to. Each file is read only once."""

    def __init__(self, material: Material, evidence: Iterable[CauseEvidence]) -> None:
        cited = (entry for item in evidence for entry in list(_located(item).items())[:_MAX_QUOTES])
        self._lines: Mapping[LineKey, str] = material.quote(
            (at.source, number) for at, fact in cited for number in _block(at, fact)
        )

    def quote(self, evidence: CauseEvidence) -> CaseEvidence:
        """Return a piece of evidence with its first input lines."""
        located = list(_located(evidence).items())
        quotes = tuple(self._quote(at, fact) for at, fact in located[:_MAX_QUOTES])
        return CaseEvidence(text=evidence.text, quotes=quotes, omitted=len(located) - len(quotes))

    def _quote(self, at: Place, fact: Fact) -> Quote:
        if isinstance(fact, ResetSetting) and fact.quote:  # the input line can be a whole JSON document
            return Quote(location=str(at), text=fact.quote)
        if (pattern := _KEY_LINES.get(type(fact))) is not None:
            numbers = (
                number for number in _block(at, fact) if pattern.search(self._lines[at.source, number])
            )
            at = Place(source=at.source, line=next(numbers, at.line))
        text = " ".join(self._lines[at.source, at.line].split())
        if _NOT_INFORMATIVE.search(text):
            text = ""
        return Quote(location=str(at), text=truncate(text, _MAX_LENGTH))


def _located(evidence: CauseEvidence) -> dict[Place, Fact]:
    shown = (fact for fact in evidence.facts if not (isinstance(fact, Snooping) and fact.is_default))
    return {fact.at: fact for fact in shown if fact.at is not None}


def _block(at: Place, fact: Fact) -> range:
    """Return the range of line numbers to search for the line that shows a fact."""
    has_key_line = isinstance(fact, ClusterSeen) or (
        isinstance(fact, ClusterLink) and (fact.lost or fact.faulty)
    )
    return range(at.line, at.line + (_MAX_BLOCK_LINES if has_key_line else 1))

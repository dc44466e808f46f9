"""The result of ``mcast diagnose`` as plain data, from which the text, JSON and HTML reports are rendered.

All text is free of secrets and control characters, but is not escaped. Times are in seconds since the epoch,
or on an arbitrary common scale if the logs contain no year or time zone.
"""

from collections.abc import Mapping
from dataclasses import dataclass, field
from enum import StrEnum
from itertools import groupby
from typing import NamedTuple

from _mcast.analysis.verdicts.phrases import listed
from _mcast.assumptions import Assumption
from _mcast.errors import ExitCode
from _mcast.reporting.summary import Summary
from _mcast.reporting.timeline.spans import MembershipSpan
from _mcast_site.model.changes import HostCommands, SiteChange
lazy from _mcast.plan.types.model import Plan

_MAX_DEVICES = 8


@dataclass(frozen=True, slots=True, kw_only=True)
class Quote:
    """An input line. ``location`` is ``file:line``, and ``text`` is empty if the line cannot be quoted."""

    location: str
    text: str = ""


@dataclass(frozen=True, slots=True, kw_only=True)
class CaseEvidence:
    """A finding for or against a cause. ``omitted`` counts the input lines that are not in ``quotes``."""

    text: str
    quotes: tuple[Quote, ...] = ()
    omitted: int = 0


@dataclass(frozen=True, slots=True, kw_only=True)
class Check:
    """A command that confirms a cause or distinguishes several causes.

    ``at`` specifies where to run the command, and ``tells`` explains how to interpret its output.
    """

    command: str
    at: str = ""
    tells: str = ""


@dataclass(frozen=True, slots=True, kw_only=True)
class CaseCause:
    """A cause that matches the evidence.

    ``certainty`` is "probable", "possible" or "note". ``location`` describes the affected part of the
    network, and ``devices`` lists the hosts and switches that a diagram marks.
    """

    key: str
    title: str
    certainty: str
    location: str = ""
    devices: tuple[str, ...] = ()
    supports: tuple[CaseEvidence, ...] = ()
    against: tuple[CaseEvidence, ...] = ()
    check: Check | None = None
    remedy: str = ""
    is_effect: bool = False
    """Whether this cause is a consequence of another cause in the report."""


@dataclass(frozen=True, slots=True, kw_only=True)
class CaseEvent:
    """An entry in the incident timeline.

    ``time`` is the formatted timestamp. ``severity`` is "fault", "recovery", "planned" or "info".
    """

    time_s: float | None
    time: str
    hosts: tuple[str, ...]
    text: str
    severity: str = "info"
    location: str = ""
    is_current: bool = False
    """Whether the event occurred during the incidents that were diagnosed."""
    is_fencing: bool = False
    """Whether the event shows that a node was fenced or reset. A shortened timeline keeps such events."""


@dataclass(frozen=True, slots=True, kw_only=True)
class CoincidingEvent:
    """An unusual log line near the onset of a failure. It is not known to be related to the failure.

    ``before_onset_s`` is negative for a line after the onset, and None if either time is unknown.
    """

    device: str
    text: str
    location: str
    before_onset_s: float | None = None

    @property
    def timing(self) -> str:
        """The distance from the onset as a phrase, or an empty string if it is unknown."""
        if self.before_onset_s is None:
            return ""
        seconds = round(abs(self.before_onset_s))
        if not seconds:
            return "at the onset"
        distance = f"{seconds} s" if seconds < 120 else f"{seconds // 60} min"
        return f"{distance} {'before' if self.before_onset_s > 0 else 'after'} the onset"


class ReproductionStatus(StrEnum):
    """The result of comparing the model's prediction with the observed symptom."""

    REPRODUCED = "reproduced"
    PARTLY_REPRODUCED = "partly-reproduced"
    NOT_REPRODUCED = "not-reproduced"
    NOT_ATTEMPTED = "not-attempted"


@dataclass(frozen=True, slots=True, kw_only=True)
class Reproduction:
    """The comparison of the model with the observations.

    ``text`` states the result, with the difference or the reason. ``replayed`` lists the observed events that
    were injected into the model. The model does not explain these events.
    """

    status: ReproductionStatus
    text: str
    observed: str = ""
    predicted: str = ""
    explanation: tuple[str, ...] = ()
    replayed: tuple[str, ...] = ()

    @property
    def is_reproduced(self) -> bool:
        """Whether the model shows the observed symptom in full."""
        return self.status is ReproductionStatus.REPRODUCED


class ReplicaStatus(StrEnum):
    """The result of comparing a replica of the hosts with the observed symptom."""

    REPRODUCED = "reproduced"
    PARTLY_REPRODUCED = "partly-reproduced"
    INJECTED = "injected"
    DIFFERENT = "different"
    HEALTHY = "healthy"
    FAILED = "failed"
    INTERRUPTED = "interrupted"
    OUT_OF_TIME = "out-of-time"
    NOT_ATTEMPTED = "not-attempted"

    @property
    def is_match(self) -> bool:
        """Whether the recorded state produces the observed fault, at least up to the order of events."""
        return self in {ReplicaStatus.REPRODUCED, ReplicaStatus.PARTLY_REPRODUCED}


@dataclass(frozen=True, slots=True, kw_only=True)
class ReplicaCause:
    """A rule or setting that had to be reset to heal a replica, and its location in the input."""

    host: str
    state_class: str
    text: str
    quote: str
    file: str
    line: int


@dataclass(frozen=True, slots=True, kw_only=True)
class ReplicaHypothesis:
    """An injected fault that matches the evidence, and the command to run on the first of its devices."""

    kind: str
    devices: tuple[str, ...]
    link: int
    text: str
    command: str
    confirmed_if: str


@dataclass(frozen=True, slots=True, kw_only=True)
class ReplicaReport:
    """The result of the experiments on a replica. ``state`` describes the replica before any change."""

    status: ReplicaStatus
    text: str
    state: str = ""
    backend: str = ""
    causes: tuple[ReplicaCause, ...] = ()
    hypotheses: tuple[ReplicaHypothesis, ...] = ()


class ReplayStatus(StrEnum):
    """The result of comparing the replay of a past incident with the logs."""

    REPRODUCED = "reproduced"
    PREDICTED = "predicted"
    """The replay matches the logs in the model, but has not run in a lab."""
    DIFFERENT = "different"
    INTERRUPTED = "interrupted"
    OUT_OF_TIME = "out-of-time"
    NOT_ATTEMPTED = "not-attempted"


@dataclass(frozen=True, slots=True, kw_only=True)
class IncidentFactor:
    """The trigger of an incident, or the weakness that turned it into an outage.

    ``origin`` is "logged" or "inferred".
    """

    kind: str
    device: str = ""
    interface: str = ""
    text: str
    origin: str = "inferred"


@dataclass(frozen=True, slots=True, kw_only=True)
class ReplayStep:
    """A step of a replay, ``time_s`` after the first step. ``origin`` is "logged" or "inferred"."""

    time_s: float
    text: str
    origin: str
    location: str = ""


@dataclass(frozen=True, slots=True, kw_only=True)
class ReplayRemedy:
    """A remedy under the replay of an incident. ``result`` describes the effect, and where it was tested.

    ``survives`` is None if the remedy was not tested. ``settings`` holds the values that the remedy sets.
    """

    kind: str
    text: str
    survives: bool | None
    result: str
    is_verified: bool = False
    settings: Mapping[str, object] = field(default_factory=dict)
    change: SiteChange = field(default_factory=SiteChange)


@dataclass(frozen=True, slots=True, kw_only=True)
class IncidentReport:
    """The replay of an incident that is over. ``backend`` is "model" or the backend of the lab."""

    status: ReplayStatus
    text: str
    backend: str = ""
    trigger: IncidentFactor | None = None
    weakness: IncidentFactor | None = None
    steps: tuple[ReplayStep, ...] = ()
    differences: tuple[str, ...] = ()
    remedies: tuple[ReplayRemedy, ...] = ()


@dataclass(frozen=True, slots=True, kw_only=True)
class FixStep:
    """One step of a fix. ``persist`` holds the configuration lines that make the step survive a reboot."""

    device: str
    text: str
    commands: tuple[str, ...] = ()
    undo: tuple[str, ...] = ()
    persist: tuple[str, ...] = ()
    verify: str = ""
    notes: tuple[str, ...] = ()

    @classmethod
    def on_host(cls, edit: HostCommands, text: str) -> FixStep:
        """Return the step that runs the commands of an edit."""
        return cls(
            device=edit.device, text=text, commands=edit.commands, undo=edit.undo, persist=edit.lasting
        )


class LineKind(StrEnum):
    """The meaning of a line in the outline of a fix."""

    RUN = "run"
    EDIT = "edit"
    """The path of a file, which its changed lines follow."""
    CHANGE = "change"
    WAIT = "wait"
    CHECK = "check"
    """A command that shows whether the fix has worked, with the expected result as a comment."""
    SAVE = "persist"
    """A command that saves the configuration of a switch, for use when the fix has worked."""
    NOTE = "note"


class FixLine(NamedTuple):
    """A line in the outline of a fix."""

    kind: LineKind
    text: str


@dataclass(frozen=True, slots=True, kw_only=True)
class FixAction:
    """The commands and edits for some devices. If ``is_in_turn`` is true, one device follows the other."""

    devices: tuple[str, ...]
    lines: tuple[FixLine, ...]
    is_in_turn: bool = False

    @property
    def place(self) -> str:
        """The devices as a phrase."""
        return f"on {listed(self.devices, most=_MAX_DEVICES)}{', one at a time' if self.is_in_turn else ''}"

    @property
    def blocks(self) -> list[tuple[LineKind, list[str]]]:
        """The runs of lines of the same kind. Each run of commands can be pasted as a whole."""
        blocks = []
        for kind, lines in groupby(self.lines, key=lambda line: line.kind):
            blocks.append((kind, [line.text for line in lines]))
        return blocks


@dataclass(frozen=True, slots=True, kw_only=True)
class CaseFix:
    """The recommended fix.

    ``is_verified`` is True only if the model or the replica, as ``tested_in`` specifies, reproduces the
    symptom without the fix and passes with it. ``remaining`` names the diagnosed faults that the fix does
    not cover. If the ``steps`` are those of a runbook, ``outline`` has them without guards and backups, and
    ``undo`` is the outline of their undo commands.
    """

    text: str
    is_verified: bool
    steps: tuple[FixStep, ...] = ()
    notes: tuple[str, ...] = ()
    remaining: tuple[str, ...] = ()
    tested_in: str = "model"
    outline: tuple[FixAction, ...] = ()
    undo: tuple[FixAction, ...] = ()
    change: SiteChange = field(default_factory=SiteChange)


@dataclass(frozen=True, slots=True, kw_only=True)
class CaseSource:
    """The input for one host or switch. ``collected_at`` is empty if the collection time is unknown."""

    name: str
    files: int
    collected_at: str = ""


@dataclass(frozen=True, slots=True, kw_only=True)
class CaseReport:
    """A support case.

    ``causes`` lists the faults, best match first, and ``notes`` lists the findings that are not faults.
    ``distinguish`` is set if the evidence fits several causes. ``plan`` is the imported network, if any.
    """

    title: str
    exit_code: ExitCode
    summary: Summary
    reproduction: Reproduction
    traffic: str = ""
    causes: tuple[CaseCause, ...] = ()
    notes: tuple[CaseCause, ...] = ()
    distinguish: Check | None = None
    events: tuple[CaseEvent, ...] = ()
    omitted_events: int = 0
    coinciding: tuple[CoincidingEvent, ...] = ()
    membership: tuple[MembershipSpan, ...] = ()
    fix: CaseFix | None = None
    assumptions: tuple[Assumption, ...] = ()
    checked: tuple[str, ...] = ()
    not_checked: tuple[str, ...] = ()
    sources: tuple[CaseSource, ...] = ()
    nodes: frozenset[str] = frozenset()
    plan: Plan | None = None
    replica: ReplicaReport | None = None
    """None unless the input has the state of whole hosts and a current fault that the model did not fix."""
    incident: IncidentReport | None = None
    """None unless the diagnosis concerns an incident that is over."""
    is_fix_requested: bool = False
    """Whether the user has asked for the files of the fix, so that the report need not mention the option."""
    utc_offset_s: int = 0
    """The UTC offset that is used to format event times."""

    @property
    def model_status(self) -> str:
        """The status in the model's heading. It is empty if a replay replaces that section."""
        if self.reproduction.status is ReproductionStatus.NOT_ATTEMPTED:
            if self.reproduction.replayed:
                return "observed state replayed"
            if self.incident is not None and self.incident.backend:
                return ""
        return self.reproduction.status.value.replace("-", " ")

"""The outcome of a diagnosis: the probable faults, or the candidates and a command to distinguish them."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from dataclasses import asdict, dataclass

from ..facts.observation import Fact
from .cause_types import Cause, Level
from .fact_index import FactIndex
from .rule_types import Weight
from .traffic import Basis, Traffic

_MAX_ALTERNATIVES = 3
_LOSSES = frozenset({"path-loses", "size-limit"})
"""The causes whose symptoms a multicast fault would also produce, if the cluster uses multicast."""


@dataclass(frozen=True, slots=True, kw_only=True)
class NextStep:
    """A command to run next, where to run it (empty means anywhere), and how to interpret its output."""

    command: str
    at: str
    tells: str


_ASK_TRANSPORT = NextStep(
    command="corosync -v; corosync-cmapctl totem.transport",
    at="on any node",
    tells=(
        "if the key is not set, corosync 3 uses knet and older versions use udp; only udp uses multicast, "
        "so knet and udpu rule out every IGMP and multicast cause"
    ),
)


@dataclass(frozen=True, slots=True, kw_only=True)
class Assessment:
    """The conclusions drawn from a ranked list of causes.

    ``faults`` holds the probable causes, which are independent of each other. If no cause is probable,
    ``alternatives`` holds the best-scoring causes, which the evidence cannot distinguish. ``next_step`` is
    None if a probable cause needs no further evidence, if the input already has the output of every check, or
    if there is no fault.
    """

    traffic: Traffic
    faults: tuple[Cause, ...]
    alternatives: tuple[Cause, ...]
    next_step: NextStep | None

    @property
    def needs_transport(self) -> bool:
        """Whether the next step is to find out the cluster's transport."""
        return self.next_step == _ASK_TRANSPORT

    def as_data(self) -> dict[str, object]:
        """Convert the assessment to JSON-compatible data."""
        return {
            "traffic": self.traffic.as_data(),
            "faults": [cause.key for cause in self.faults],
            "alternatives": [cause.key for cause in self.alternatives],
            "next_step": None if self.next_step is None else asdict(self.next_step),
        }


def assess(facts: Iterable[Fact], causes: Sequence[Cause]) -> Assessment:
    """Assess the ranked ``causes`` that ``diagnose`` returned for the facts."""
    case = FactIndex.of(facts)
    unexplained = [cause for cause in causes if cause.kind.fault and not cause.explained_by]
    faults = tuple(cause for cause in unexplained if not cause.doubtful)
    alternatives = () if faults else _alternatives(unexplained)
    open_causes = alternatives or [cause for cause in faults[:1] if _is_open(cause)]
    return Assessment(
        traffic=case.traffic,
        faults=faults,
        alternatives=alternatives,
        next_step=_next_step(case, open_causes),
    )


def _is_open(cause: Cause) -> bool:
    """Return whether a probable cause needs more evidence before it can be fixed."""
    return cause.kind.level is not Level.CAUSE or (cause.kind.needs_site and not cause.sites)


def _alternatives(causes: Sequence[Cause]) -> tuple[Cause, ...]:
    """Return the top-ranked causes, down to a score just below the best score or below strong evidence."""
    return tuple(cause for cause in causes if cause.score >= min(causes[0].score, Weight.POINTS + 1) - 1)[
        :_MAX_ALTERNATIVES
    ]


def _next_step(case: FactIndex, causes: Sequence[Cause]) -> NextStep | None:
    traffic = case.traffic
    if not causes:
        return None
    is_unknown = traffic.has_cluster and not traffic.transport and not traffic.probes
    is_assumed = traffic.basis is Basis.VERSION and not traffic.links
    kind = causes[0].kind
    has_multicast = is_assumed or (is_unknown and any(cause.kind.multicast_only for cause in causes))
    if has_multicast and (kind.multicast_only or kind.key in _LOSSES):
        return _ASK_TRANSPORT
    for cause in causes:
        # A cause has no command if it was found by experiment, or if the input has the output.
        if cause.kind.command:
            return NextStep(command=cause.kind.command, at=cause.kind.at, tells=cause.kind.tells)
    return None

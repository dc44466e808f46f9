"""The runbook of a rehearsal as an HTML page with a timeline."""

from collections.abc import Iterator, Sequence
from dataclasses import dataclass

from _mcast.reporting.html.templating import render_template
from _mcast_site.changes.change_check.listings import describe_change
from _mcast_site.changes.needs.catalogue import QUORUM
from _mcast_site.changes.needs.delivery import Health
from ..procedures.instructions.model import CommandBlock
from ..procedures.ordering.assessments import assessment_of
from . import runbook_text
from .observation import StepResult
from .result import Rehearsal
from .runbook import Runbook, RunbookStep

_CHART_WIDTH = 1000
_SWITCH_COMMANDS_S = 1.0
"""The length that is drawn for an interruption between two switch commands, whose real length is unknown."""


@dataclass(frozen=True, slots=True)
class LaneBand:
    """A period in one lane of the timeline, in the units of the chart.

    ``state`` is its style and its label.
    """

    x: float
    width: float
    state: str


def format_page(rehearsal: Rehearsal) -> str:
    """Format a rehearsal as a self-contained page."""
    return render_template(
        "rehearsal.html",
        title=f"Rollout rehearsal: {rehearsal.status}",
        styles=("change.css", "copy.css", "rehearsal.css"),
        scripts=("copy.js",),
        rehearsal=rehearsal,
        timeline=RunbookTimeline,
        text=runbook_text,
        describe_change=describe_change,
        is_folded=_is_folded,
    )


def _is_folded(block: CommandBlock) -> bool:
    """Return whether a block calls shell functions, and has a description or an outline without them."""
    plain = "\n".join((*block.outline.before, *block.outline.after)) if block.outline else ""
    is_plain = not any(function.source in plain for function in block.functions)
    return bool(block.functions) and (is_plain or bool(block.requirements))


@dataclass(frozen=True, slots=True)
class _NodeFault:
    """A period in which a running node is not healthy. ``state`` is the style of its band."""

    node: str
    from_s: float
    until_s: float
    state: str


def _node_faults(result: StepResult) -> list[_NodeFault]:
    """Return the faults of the nodes during a step, from the same results as its verdict.

    The faults are in the order of painting, so the most severe faults come last.
    """
    slot, state = result.slot, result.slot.transition.after
    faults = []
    for style, periods_by_node in (("stalled", result.stalls), ("inquorate", result.inquorate)):
        for node, periods in periods_by_node.items():
            faults += [_NodeFault(node, from_s, until_s, style) for from_s, until_s in periods]
    quorum = result.needs.get(QUORUM)
    has_failed = bool(result.harm) or (quorum is not None and quorum.health is Health.BROKEN)
    if has_failed and not faults:
        # The failure is only predicted, so it has no times. Some predictions do not name the nodes either.
        outside = assessment_of(state).membership.without_quorum
        for node in outside or state.running:
            faults.append(_NodeFault(node, slot.at_s, slot.end_s, "inquorate" if outside else "unknown"))
    for node in result.fenced:
        from_s = min((fault.from_s for fault in faults if fault.node == node), default=slot.at_s)
        faults.append(_NodeFault(node, from_s, slot.end_s, "fenced"))
    return faults


class RunbookTimeline:
    """The steps of a runbook, with a lane for each node and for each need."""

    def __init__(self, runbook: Runbook) -> None:
        self._steps = runbook.all_steps[: runbook.trial.harmful_step]
        self._nodes = runbook.trial.scenario.nodes
        self._start = runbook.trial.results[0]
        self._from_s = 0
        self.length_s = 0
        if self._steps:
            self._from_s = self._steps[0].result.slot.at_s
            self.length_s = self._steps[-1].result.slot.end_s - self._from_s

    @property
    def columns(self) -> list[tuple[RunbookStep, LaneBand]]:
        """The position of each step."""
        columns = []
        for step in self._steps:
            style = "unsafe" if step.result.harm else "step"
            columns.append((step, self._whole(step, style)))
        return columns

    @property
    def lanes(self) -> dict[str, list[LaneBand]]:
        """The bands of each lane, by its title. Later bands cover earlier ones."""
        lanes: dict[str, list[LaneBand]] = {node: [] for node in self._nodes}
        previous = self._start
        for step in self._steps:
            faults = _node_faults(step.result)
            for node in self._nodes:
                is_running = node in step.result.slot.transition.after.running
                lanes[node].append(self._whole(step, "healthy" if is_running else "stopped"))
                lanes[node] += [self._fault_band(fault) for fault in faults if fault.node == node]
            for name, need in step.result.needs.items():
                lanes.setdefault(need.title, []).extend(self._need_bands(step, name, previous, faults))
            previous = step.result
        return lanes

    def _need_bands(
        self, step: RunbookStep, name: str, previous: StepResult, faults: Sequence[_NodeFault]
    ) -> Iterator[LaneBand]:
        """Yield the bands of a need. Its result describes only the time of the step's check."""
        result, before = step.result, previous.needs.get(name)
        health = result.needs[name].health
        yield self._whole(step, health.value)
        if health is Health.HEALTHY and before is not None and before.health is not Health.HEALTHY:
            # The step repairs the need, which counts as impaired until the nodes have recovered.
            ends_s = [fault.until_s for fault in faults if fault.from_s <= result.slot.at_s]
            if ends_s:
                yield self._band(result.slot.at_s, max(ends_s), before.health.value)
        if name == QUORUM and health is not Health.BROKEN:
            for fault in faults:
                state = "broken" if fault.state in {"inquorate", "fenced"} else fault.state
                yield self._band(fault.from_s, fault.until_s, state)
        if name in result.during:
            yield self._interruption_band(step)

    def _interruption_band(self, step: RunbookStep) -> LaneBand:
        """Return the band for a need that is broken only while a step takes effect."""
        slot = step.result.slot
        # The commands of a switch can interrupt a need although no link restarts and no port blocks.
        length_s = slot.phases[-1].until_s if slot.phases else _SWITCH_COMMANDS_S
        return self._band(slot.at_s, slot.at_s + length_s, "broken")

    def _fault_band(self, fault: _NodeFault) -> LaneBand:
        return self._band(fault.from_s, fault.until_s, fault.state)

    def _whole(self, step: RunbookStep, state: str) -> LaneBand:
        return self._band(step.result.slot.at_s, step.result.slot.end_s, state)

    def _band(self, from_s: float, until_s: float, state: str) -> LaneBand:
        start, end = self._position(from_s), self._position(until_s)
        return LaneBand(x=round(start, 1), width=round(end - start, 1), state=state)

    def _position(self, at_s: float) -> float:
        """Return the horizontal position of a time. A time outside the chart is moved to its edge."""
        elapsed_s = max(0.0, at_s - self._from_s)
        elapsed_s = min(elapsed_s, self.length_s)
        return elapsed_s * _CHART_WIDTH / self.length_s

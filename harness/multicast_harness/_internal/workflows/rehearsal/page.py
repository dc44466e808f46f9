"""The runbook of a rehearsal as an HTML page with a timeline."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass

from multicast_harness._internal.reporting.html.templating import render_template
from multicast_harness._internal.workflows.change_check.report import describe_change
from multicast_harness._internal.workflows.rehearsal import runbook_text
from multicast_harness._internal.workflows.rehearsal.result import Rehearsal
from multicast_harness._internal.workflows.rehearsal.runbook import Runbook, RunbookStep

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
        styles=("change.css", "rehearsal.css"),
        scripts=("rehearsal.js",),
        rehearsal=rehearsal,
        timeline=RunbookTimeline,
        text=runbook_text,
        describe_change=describe_change,
    )


class RunbookTimeline:
    """The steps of a runbook, with a lane for each node and for each need."""

    def __init__(self, runbook: Runbook) -> None:
        self._steps = runbook.all_steps[: runbook.trial.harmful_step]
        self._nodes = runbook.trial.scenario.nodes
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
        for step in self._steps:
            for node in self._nodes:
                lanes[node] += self._node_bands(step, node)
            for name, need in step.result.needs.items():
                bands = lanes.setdefault(need.title, [])
                bands.append(self._whole(step, need.health.value))
                if name in step.result.during:
                    bands.append(self._interruption_band(step))
        return lanes

    def _interruption_band(self, step: RunbookStep) -> LaneBand:
        """Return the band for a need that is broken only while a step takes effect."""
        slot = step.result.slot
        # The commands of a switch can interrupt a need although no link restarts and no port blocks.
        length_s = slot.phases[-1].until_s if slot.phases else _SWITCH_COMMANDS_S
        return self._band(slot.at_s, slot.at_s + length_s, "broken")

    def _node_bands(self, step: RunbookStep, node: str) -> Iterator[LaneBand]:
        result = step.result
        is_running = node in result.slot.transition.after.running
        yield self._whole(step, "healthy" if is_running else "stopped")
        for from_s, until_s in result.stalls.get(node, ()):
            yield self._band(from_s, until_s, "stalled")
        for from_s, until_s in result.inquorate.get(node, ()):
            yield self._band(from_s, until_s, "inquorate")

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

"""Render one instant of a run as a ``rich`` renderable. This module performs no I/O.

All texts come from user files, so they are displayed literally and never interpreted as markup.
"""

from dataclasses import dataclass

from rich.columns import Columns
from rich.console import Console, ConsoleOptions, Group, RenderableType, RenderResult
from rich.panel import Panel
from rich.progress_bar import ProgressBar
from rich.table import Table
from rich.text import Text

from _mcast.analysis.observations.phrases import format_time
from _mcast.analysis.verdicts.model import Matrix
from ..text import grid
from ..timeline.model import RunTimeline, TimelineEventKind
from .lines import line, printable
from .snapshot import Ports, SwitchState, last_events, reception_at, switches_at

_COLOURS = {
    TimelineEventKind.LOST: "red",
    TimelineEventKind.FORGOTTEN: "yellow",
    TimelineEventKind.HEARD: "green",
    TimelineEventKind.STEP: "bold",
    TimelineEventKind.MACHINE: "magenta",
}
_KEYS = "space: pause   left/right: seek 10 s   p/n: previous/next change   +/-: speed   q: quit"
_KEYS_LIVE = "space: pause   q: quit"
_MIN_EVENTS = 5
_FRAME = 2


@dataclass(frozen=True, slots=True, kw_only=True)
class Frame:
    """The contents of the terminal screen for a run at one point in time.

    ``pace`` is the playback speed, or 0 if playback is paused.
    """

    story: RunTimeline
    ports: Ports
    at_s: float
    pace: float
    live: bool
    doing: str = ""
    """The current phase of the run, shown before the scenario has started and after it has ended."""

    def __rich_console__(self, console: Console, options: ConsoleOptions) -> RenderResult:
        above = Group(
            self._heading(),
            self._switches(switches_at(self.story, self.ports, self.at_s)),
            self._reception(),
        )
        height = options.height or console.size.height
        taken = len(console.render_lines(above, options.update(height=None), pad=False))
        room = max(_MIN_EVENTS, height - taken - _FRAME - 1)
        yield above
        yield self._events(room)
        yield _text(_KEYS_LIVE if self.live else _KEYS, "dim")

    def _heading(self) -> RenderableType:
        story = self.story
        how = "paused" if not self.pace else "live" if self.live else f"{self.pace:g}x speed"
        state = self.doing or how
        where = f"{format_time(self.at_s)} of {format_time(story.duration_s)}"
        title = _text(f"{story.title} :: {story.variant}", "bold")
        bar = Table.grid(expand=True)
        bar.add_row(ProgressBar(total=story.duration_s or 1, completed=min(self.at_s, story.duration_s)))
        return Group(title, _text(f"{where}   {state}"), bar)

    def _switches(self, switches: tuple[SwitchState, ...]) -> RenderableType:
        table = Table(expand=True, box=None, padding=(0, 2, 0, 0), header_style="dim")
        for heading in ("switch", "querier", "router ports", "members"):
            table.add_column(heading, overflow="fold")
        for switch in switches:
            members = "; ".join(f"{group}: {names}" for group, names in switch.members) or "none"
            table.add_row(
                _text(switch.name, "bold"),
                _text(switch.querier) if switch.querier else _text("none", "yellow"),
                _text(switch.router_ports or "none"),
                _text(f"{members}{' (floods unregistered groups)' if switch.floods else ''}"),
            )
        return table

    def _reception(self) -> RenderableType:
        return Columns([_matrix(stream, matrix) for stream, matrix in reception_at(self.story, self.at_s)])

    def _events(self, room: int) -> RenderableType:
        events = last_events(self.story, self.at_s, room)
        lines = [_text(line(event), _COLOURS.get(event.kind, "")) for event in events]
        for text in lines:
            text.no_wrap, text.overflow = True, "ellipsis"
        return Panel(Group(*lines), title="events", title_align="left", height=room + _FRAME)


def _matrix(stream: str, matrix: Matrix) -> RenderableType:
    """Render the reception matrix, or a single line if nothing is lost."""
    if not matrix.wrong:
        return _text(f"{stream}: all members receive from all senders", "green")
    rows = grid.lines(matrix, lambda sign: sign)
    return _text(
        "\n".join(
            (f"{stream}: senders in rows, receivers in columns (# all received, + some, . none)", *rows)
        )
    )


def _text(text: str, style: str = "") -> Text:
    return Text("\n".join(printable(part) for part in text.split("\n")), style=style)

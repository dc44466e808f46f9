"""Format events as plain text, one per line, for logs and dumb terminals."""

from collections.abc import Iterator

from _mcast.analysis.observations.phrases import format_time
from _mcast.terminal import replace_unprintable
from ..timeline.model import RunTimeline, TimelineEvent, TimelineEventKind

_SETTLES_S = 5.0
"""The delay, in seconds, before a reception event is printed.

The delay is needed to determine whether packet loss is transient or lasting.
"""
_RECEIVER_EVENTS = frozenset({TimelineEventKind.LOST, TimelineEventKind.HEARD})


def printable(text: str) -> str:
    """Sanitise untrusted text for a terminal by replacing unprintable characters with "?"."""
    return replace_unprintable(text, "?")


def line(event: TimelineEvent) -> str:
    """Return an event as a line: ``260.0 s  sw1: p2 (to n2) is no longer a member of 239.192.3.20``."""
    where = f"{event.lane}: " if event.lane else ""
    return printable(f"{format_time(event.at_s):>9}  {where}{event.description}")


class Lines:
    """Formats the events of a growing run timeline as text lines, yielding each event only once."""

    def __init__(self) -> None:
        self._printed: set[tuple[float, str, TimelineEventKind, str]] = set()

    def new(self, story: RunTimeline, until_s: float) -> Iterator[str]:
        """Yield a text line for each event that can no longer change and has not been yielded before."""
        for event in story.events:
            settled_s = until_s - _SETTLES_S if event.kind in _RECEIVER_EVENTS else until_s
            key = (event.at_s, event.lane, event.kind, "" if event.kind in _RECEIVER_EVENTS else event.text)
            if event.at_s <= settled_s and key not in self._printed:
                self._printed.add(key)
                yield line(event)

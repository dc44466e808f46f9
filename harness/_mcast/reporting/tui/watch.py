"""Display a run over time, either interactively on a terminal or as plain lines."""

import time
from collections.abc import Callable
from dataclasses import dataclass, replace

from rich.live import Live

from _mcast.plan.types.model import Plan
from _mcast.terminal import raw_output
from ..timeline.model import RunTimeline
from .feeds import Feed
from .keyboard import Key, Keyboard
from .lines import Lines
from .screen import Frame
from .snapshot import Ports, next_change

_POLL_S = 0.1
_JUMP_S = 10.0
_TARGET_PLAYBACK_S = 30.0
_PACES = (1.0, 2.0, 5.0, 10.0, 20.0, 50.0, 100.0, 200.0, 500.0, 1000.0)


def pace_for(duration_s: float) -> float:
    """Return a playback speed at which the run takes about half a minute."""
    return next((pace for pace in _PACES if duration_s / pace <= _TARGET_PLAYBACK_S), _PACES[-1])


@dataclass(frozen=True, slots=True, kw_only=True)
class Player:
    """The immutable playback state of a recorded run. Key presses and elapsed time produce new states."""

    story: RunTimeline
    at_s: float = 0.0
    pace: float = 1.0
    paused: bool = False

    def after(self, real_s: float) -> Player:
        """Return the playback state after ``real_s`` seconds of wall-clock time."""
        return self if self.paused else self._at(self.at_s + real_s * self.pace)

    def pressed(self, key: Key) -> Player:
        """Return the playback state after a key press."""
        match key:
            case Key.PAUSE:
                return replace(self, paused=not self.paused)
            case Key.FASTER:
                return replace(self, pace=next((pace for pace in _PACES if pace > self.pace), _PACES[-1]))
            case Key.SLOWER:
                return replace(
                    self, pace=next((pace for pace in _PACES[::-1] if pace < self.pace), _PACES[0])
                )
            case _:
                return self._at(self._target_s(key))

    def _target_s(self, key: Key) -> float:
        match key:
            case Key.BACK:
                return self.at_s - _JUMP_S
            case Key.ON:
                return self.at_s + _JUMP_S
            case Key.BEFORE | Key.NEXT:
                return next_change(self.story, self.at_s, forward=key is Key.NEXT)
            case Key.BEGINNING:
                return 0.0
            case _:
                return self.story.duration_s

    def _at(self, at_s: float) -> Player:
        return replace(self, at_s=min(max(at_s, 0.0), self.story.duration_s))


def play(plan: Plan, story: RunTimeline, keyboard: Keyboard, pace: float) -> None:
    """Play a recorded run until the user quits."""
    player, ports = Player(story=story, pace=pace), Ports(plan)
    with raw_output(), Live(screen=True, auto_refresh=False) as live:
        last_s = time.monotonic()
        shown: Player | None = None
        while True:
            if player != shown:
                pace = 0.0 if player.paused else player.pace
                frame = Frame(story=story, ports=ports, at_s=player.at_s, pace=pace, live=False)
                live.update(frame, refresh=True)
                shown = player
            keys = keyboard.keys(_POLL_S)
            now_s = time.monotonic()
            player, last_s = player.after(now_s - last_s), now_s
            for key in keys:
                if key is Key.QUIT:
                    return
                player = player.pressed(key)


def follow(feed: Feed, keyboard: Keyboard) -> bool:
    """Show a run in progress. Return False if the user quit before it ended."""
    ports, paused_at_s = Ports(feed.plan), None
    with raw_output(), Live(screen=True, auto_refresh=False) as live:
        while feed.goes_on():
            at_s = feed.known_s if paused_at_s is None else paused_at_s
            pace = feed.plan.speed if paused_at_s is None else 0.0
            live.update(
                Frame(story=feed.story, ports=ports, at_s=at_s, pace=pace, live=True, doing=feed.doing),
                refresh=True,
            )
            for key in keyboard.keys(_POLL_S):
                if key is Key.QUIT:
                    return False
                if key is Key.PAUSE:
                    paused_at_s = at_s if paused_at_s is None else None
    return True


def follow_as_text(feed: Feed, say: Callable[[str], None]) -> None:
    """Print each event of a run once, as it occurs."""
    lines, attempt = Lines(), 1
    while feed.goes_on():
        if feed.attempt > attempt:
            say("scheduling delays on this host invalidated the run; retrying")
            lines, attempt = Lines(), feed.attempt
        for line in lines.new(feed.story, feed.known_s):
            say(line)
        time.sleep(_POLL_S)
    print_remaining(feed.story, say, lines)


def print_remaining(story: RunTimeline, say: Callable[[str], None], lines: Lines | None = None) -> None:
    """Print the events of a finished run that have not been printed yet."""
    for line in (lines or Lines()).new(story, float("inf")):
        say(line)

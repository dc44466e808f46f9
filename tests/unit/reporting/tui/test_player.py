"""Keys and time move through a recorded run."""

from dataclasses import replace

from _mcast.reporting.timeline.model import RunTimeline, TimelineEvent, TimelineEventKind
from _mcast.reporting.tui.keyboard import Key, parse_keys
from _mcast.reporting.tui.lines import Lines
from _mcast.reporting.tui.watch import Player, pace_for

LOST = TimelineEvent(at_s=40.0, lane="n1", kind=TimelineEventKind.LOST, text="no longer hears totem")
STORY = RunTimeline(
    title="t",
    variant="v",
    role="",
    backend="model",
    kernel="",
    speed=1.0,
    seed=1,
    duration_s=100.0,
    status=None,
    answer="",
    lanes=(),
    events=(LOST,),
    left_out=0,
    known=(),
    pairs=(),
    verdicts=(),
    wrong=None,
    remarks=(),
)


def test_playback_advances_at_selected_pace_and_stops_at_end() -> None:
    player = Player(story=STORY, pace=10.0)
    assert player.after(2.0).at_s == 20.0
    assert player.after(20.0).at_s == 100.0
    assert player.pressed(Key.PAUSE).after(2.0).at_s == 0.0


def test_keys_seek_and_change_pace() -> None:
    player = Player(story=STORY, at_s=50.0)
    assert player.pressed(Key.BEFORE).at_s == 40.0
    assert player.pressed(Key.NEXT).at_s == 100.0
    assert player.pressed(Key.BACK).at_s == 40.0
    assert player.pressed(Key.FASTER).pace > player.pace


def test_alternative_key_sequences_are_parsed_and_unknown_keys_ignored() -> None:
    assert parse_keys("\x1bOCx\x1b[D q") == (Key.ON, Key.BACK, Key.PAUSE, Key.QUIT)


def test_default_pace_plays_run_in_30_seconds() -> None:
    assert pace_for(300.0) == 10.0
    assert pace_for(20.0) == 1.0


def test_event_in_growing_timeline_is_printed_once() -> None:
    lines = Lines()
    assert list(lines.new(STORY, 41.0)) == []  # whether the loss lasts is not known yet
    assert list(lines.new(STORY, 50.0)) == ["   40.0 s  n1: no longer hears totem"]
    assert list(lines.new(replace(STORY, duration_s=200.0), 60.0)) == []

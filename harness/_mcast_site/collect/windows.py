"""Choose the periods for which the collector keeps the whole journal.

Each failure gets a window, and the same time of the previous day serves as a baseline for unusual messages.
"""

from __future__ import annotations

import re
from collections.abc import Iterable
from datetime import datetime, timedelta

from _mcast.config import corosync_messages as messages

FAILURE = re.compile(
    rf"{messages.LINK_DOWN.pattern}|{messages.TOKEN_LOST.pattern}|{messages.RECEIVE_FAILED.pattern}"
    r"|Token has not been received|FAULTY|was not scheduled|watchdog expired|Main process exited"
    r"|(?i:Entering (?:FAULT|MASTER) STATE)"
)
"""Matches the messages of the cluster's daemons that mark a failure."""
_MAX_FAILURES = 6
_QUIET = timedelta(minutes=2)
"""A shorter gap joins two failures, because fencing follows a failure by about a minute."""
_BEFORE = timedelta(minutes=20)
_ONSET = timedelta(seconds=30)
_AFTER = timedelta(minutes=10)
_DAY = timedelta(days=1)

Window = tuple[datetime, datetime]


def choose_windows(failures: Iterable[datetime], since: datetime) -> list[Window]:
    """Return the windows around the latest failures, in chronological order and without overlaps.

    The time after an onset is a separate window, so that a flood of messages cannot displace earlier lines.
    """
    onsets: list[datetime] = []
    previous = None
    for time in sorted(failures):
        if time >= since and (previous is None or time - previous > _QUIET):
            onsets.append(time)
        previous = time
    wanted = []
    for onset in onsets[-_MAX_FAILURES:]:
        wanted.append((onset - _DAY - _BEFORE, onset - _DAY + _AFTER))
        wanted.append((onset - _BEFORE, onset + _ONSET))
        wanted.append((onset + _ONSET, onset + _AFTER))
    windows: list[Window] = []
    for start, end in sorted(wanted):
        covered = windows[-1][1] if windows else since
        if end > covered:
            windows.append((max(start, covered), end))
    return windows


def timestamp_pattern(windows: Iterable[Window], months: tuple[str, ...]) -> str:
    """Return a regular expression for the start of the syslog lines in the minutes that the windows touch."""
    minutes: dict[str, dict[str, None]] = {}
    for start, end in windows:
        time = start.replace(second=0, microsecond=0)
        while time <= end:
            hour = rf"(?:{months[time.month - 1]} [ 0]?{time.day}|{time:%Y-%m-%d})[ T]{time:%H}"
            minutes.setdefault(hour, {})[f"{time:%M}"] = None
            time += timedelta(minutes=1)
    return "|".join(f"{hour}:(?:{'|'.join(own)})" for hour, own in minutes.items())

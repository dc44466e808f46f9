"""The severity that a timeline shows for each event."""

import pytest

from _mcast_site.facts.logs import EventKind, LogEvent, classify_event


@pytest.mark.parametrize(
    ("kind", "planned", "severity"),
    [
        (EventKind.STOPPING, True, "planned"),
        (EventKind.LINK_DOWN, True, "planned"),
        (EventKind.LINK_DOWN, False, "fault"),
        (EventKind.BOOT, True, "info"),
        (EventKind.STARTED, True, "info"),
    ],
)
def test_a_stop_can_be_planned_but_a_start_is_only_information(kind, planned, severity):
    assert classify_event(LogEvent(kind=kind, planned=planned)) == severity

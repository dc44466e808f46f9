"""Crashes of installed tools, such as corosync, that no step of the scenario caused.

A crashed daemon looks like a network fault to its peers, so it could satisfy an expectation such as
``ring: split``. No expectation passes after such a crash. A failure remains a failure.
"""

from __future__ import annotations

import math

from multicast_harness._internal.analysis.observations.history import History
from multicast_harness._internal.analysis.observations.model import ToolCrashed
from multicast_harness._internal.analysis.observations.phrases import format_time
from multicast_harness._internal.analysis.observations.program_log import format_status

_KILLED_BY_SIGNAL = 128
"""The script that runs corosync reports a fatal signal as this number plus the signal number."""
_RECORDED_WITHIN_S = 3.0
"""How long after a crash the lab may record it, because of a core dump and the exit of related daemons."""


def describe_crashes(history: History, until_s: float = math.inf) -> str:
    """Describe the crashes up to ``until_s``, or return an empty string if there were none.

    The known start-up race of corosync is omitted, because it counts as a disturbance by the test host.
    """
    raced = {record.host for record in history.impairments if record.what == "aborted"}
    described = []
    for crash in _crashes(history):
        if crash.host in raced:
            raced.remove(crash.host)
        elif crash.at_s <= until_s + _RECORDED_WITHIN_S:
            status = _KILLED_BY_SIGNAL - crash.status if crash.status > _KILLED_BY_SIGNAL else crash.status
            described.append(
                f"{crash.program} on {crash.host} exited unexpectedly with "
                f"{format_status(status)} at {format_time(crash.at_s)}"
            )
    return ", and ".join(described)


def _crashes(history: History) -> list[ToolCrashed]:
    """Return one record for each crash, in chronological order."""
    crashes = {}
    for record in history.tool_exits:
        key = record.tool, record.host, record.at_s
        if isinstance(record, ToolCrashed):
            crashes[key] = record
        elif record.status > _KILLED_BY_SIGNAL:  # the run folders of earlier releases have no crash records
            crashes[key] = ToolCrashed(
                at_s=record.at_s, tool=record.tool, host=record.host, program="corosync", status=record.status
            )
    return list(crashes.values())

"""The failures that only booted hosts show."""

from __future__ import annotations

from multicast_harness._internal.changes.change_check.blame import Culprit
from multicast_harness._internal.changes.change_check.rejections import Rejection
from .measurement import BootMeasurement


class BootFailure(Rejection):
    """A new boot error, or a firewall that is no longer loaded."""


def boot_failure(measurement: BootMeasurement, host: str, reason: str) -> BootFailure:
    """Return a failure for which the changed files of a host are responsible."""
    disks = measurement.scenario.disks[host]
    culprits = []
    for path, file in disks.changed.items():
        if file.name:
            change = "changed" if path in disks.old else "added"
            culprits.append(
                Culprit(file=file.name, line=0, change=change if path in disks.new else "removed")
            )
    return BootFailure(title="Boot error", reason=reason, responsible=tuple(culprits), consequence=reason)

"""The failures that only booted hosts show."""

from collections.abc import Iterator
from dataclasses import replace

from _mcast.analysis.observations.boots import BootErrorKind
from _mcast_site.changes.change_check.blame import Culprit
from _mcast_site.changes.change_check.hosts.boot_result import BootStage
from _mcast_site.changes.change_check.rejections import Rejection
from .disks import HostDisks
from .gaps import is_limit_of_lab
from .measurement import BootMeasurement


class BootFailure(Rejection):
    """A new boot error, or a firewall that is no longer loaded."""


def boot_failure(measurement: BootMeasurement, host: str, reason: str) -> BootFailure:
    """Return a failure for which the changed files of a host are responsible."""
    culprits = tuple(changed_files(measurement.scenario.disks[host]))
    return BootFailure(title="Boot error", reason=reason, responsible=culprits, consequence=reason)


def changed_files(disks: HostDisks) -> Iterator[Culprit]:
    """Yield the files of the input that differ between the versions of a host."""
    for path, file in disks.changed.items():
        if file.name:
            change = "changed" if path in disks.old else "added"
            yield Culprit(file=file.name, line=0, change=change if path in disks.new else "removed")


def new_errors(measurement: BootMeasurement) -> Iterator[BootFailure]:
    """Yield the errors that only NEW has, except for those of the units in which it reaches a limit."""
    errors = [
        replace(error, messages=measurement.new_messages(error) if is_limit_of_lab(error) else error.messages)
        for error in measurement.errors(BootStage.REBOOTED)
        if measurement.is_new(error) and error.kind != BootErrorKind.SETTING
    ]
    incomplete = {(error.host, error.unit) for error in errors if is_limit_of_lab(error)}
    for error in errors:
        if (error.host, error.unit) not in incomplete:
            yield boot_failure(measurement, error.host, f"after the reboot, {error.describe()}")

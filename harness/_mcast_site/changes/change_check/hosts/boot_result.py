"""The part of a change's report that comes from booted hosts."""

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from enum import StrEnum

from _mcast.text import abbreviate
from _mcast_site.changes.needs.delivery import Health
from ..needs_check import NeedChange

BOOT_TITLE = "Booted hosts"
MAX_DOUBTS = 6
"""The number of doubts that a report with a boot lists without ``--all``, so that it fits on a screen."""
MAX_DOUBTS_AFTER_FAILURE = 2
_MAX_UNREAD = 3


class BootStage(StrEnum):
    """The states in which the booted hosts are measured, in order. ``REBOOTED`` decides the verdict."""

    OLD = "old"
    RELOADED = "reloaded"
    REBOOTED = "rebooted"
    RELOADED_AGAIN = "reloaded_again"


_TITLES = {
    BootStage.OLD: "with the old files",
    BootStage.RELOADED: "after installing and reloading",
    BootStage.REBOOTED: "after the reboot",
    BootStage.RELOADED_AGAIN: "after a later reload",
}


@dataclass(frozen=True, slots=True, kw_only=True)
class BootResult:
    """The measurements. ``faults`` holds the reason for each broken need in each stage, by its name."""

    image: str
    units: tuple[str, ...]
    """The units that were enabled because the files imply them."""
    hosts: tuple[str, ...]
    measured: tuple[str, ...]
    faults: Mapping[BootStage, Mapping[str, str]]
    unread: tuple[str, ...]
    """The new and changed files that no program read after the reboot."""
    changes_switches: bool
    probed: tuple[str, ...] = ()
    """The measured needs whose services do not run, so that a probe stands in for them."""
    notes: tuple[str, ...] = ()
    is_conclusive: bool = False
    settled: frozenset[tuple[str, int]] = frozenset()
    """The file and the line of each doubt that the boot has settled."""
    unmodelled: tuple[str, ...] = ()
    """The changed files whose effect only the boot has shown."""
    mismatched: tuple[str, ...] = ()
    """The needs that are broken in both boots, although they should work with the old files."""

    def _fails_only_in(self, stage: BootStage) -> bool:
        return bool(self.faults[stage].keys() - self.faults[BootStage.REBOOTED].keys())

    @property
    def needs_reboot(self) -> bool:
        """Whether a need is met after the reboot, but not after the first reload."""
        return self._fails_only_in(BootStage.RELOADED)

    @property
    def is_undone_by_reload(self) -> bool:
        """Whether a need is met after the reboot, but not after a later reload."""
        return self._fails_only_in(BootStage.RELOADED_AGAIN)

    @property
    def condition(self) -> str:
        """The clauses that restrict a pass. May be empty."""
        if self.mismatched:
            return "; this is only the prediction, because OLD does not work in the lab"
        clauses = "; the change works only after a reboot" if self.needs_reboot else ""
        if self.is_undone_by_reload:
            clauses += "; a later reload of the network and the firewall undoes the change"
        return clauses

    def lines(self) -> Iterator[str]:
        """Yield the section of the text report."""
        yield f"image: {self.image}"
        if self.units:
            yield f"enabled because the files imply them: {', '.join(self.units)}"
        running = [name for name in self.measured if name not in self.probed]
        ports = f"; only the ports of {', '.join(self.probed)}" if self.probed else ""
        yield f"measured on {', '.join(self.hosts)}: {', '.join(running)}{ports}"
        for stage, faults in self.faults.items():
            yield f"{_TITLES[stage]}: {'broken: ' + ', '.join(faults) if faults else 'healthy'}"
        if self.mismatched:
            yield f"not used, because the old files should not break them: {', '.join(self.mismatched)}"
        if self.unread:
            yield f"no program read {abbreviate(self.unread, _MAX_UNREAD)}"
        yield from self.notes

    def as_data(self) -> dict[str, object]:
        """Return the measurements as a JSON object."""
        return {
            "image": self.image,
            "units": list(self.units),
            "hosts": list(self.hosts),
            "measured": list(self.measured),
            "faults": {stage.value: dict(faults) for stage, faults in self.faults.items()},
            "unread": list(self.unread),
            "mismatched": list(self.mismatched),
            "notes": list(self.notes),
            "is_conclusive": self.is_conclusive,
            "needs_reboot": self.needs_reboot,
            "is_undone_by_reload": self.is_undone_by_reload,
        }


def summarise_needs(changes: Sequence[NeedChange], boot: BootResult) -> list[str]:
    """Return the lines about the needs. The healthy ones share a line, unless the boot contradicts them."""
    healthy, contradicted, lines = [], [], []
    for change in changes:
        is_healthy = change.after is not None and change.after.health is Health.HEALTHY
        if is_healthy and change.latest.name in boot.faults[BootStage.REBOOTED]:
            contradicted.append(change.latest.title)
        elif is_healthy and change.before is not None and change.before.health is Health.HEALTHY:
            healthy.append(change.latest.title)
        else:
            lines.append(str(change))
    if contradicted:
        lines.insert(0, f"broken on the booted hosts, contrary to the prediction: {', '.join(contradicted)}")
    if healthy:
        lines.insert(0, f"healthy before and after: {', '.join(healthy)}")
    return lines

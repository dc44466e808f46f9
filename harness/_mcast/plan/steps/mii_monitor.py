"""Predict which member an active-backup bond uses, if it monitors the carriers with ``miimon``.

The rules are those of bond_miimon_inspect and bond_find_best_slave in Linux 6.1. The phase of the monitor is
unknown, so it is assumed to notice each change a whole interval later. This module uses no I/O or clock.
"""

from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass

from _mcast.scenario.sections.bonds import Bond, PrimaryReselect


@dataclass(frozen=True, slots=True, kw_only=True)
class CarrierChange:
    """A member link of a bond that goes down or comes up. ``line`` is the line of the responsible step."""

    at_s: float
    interface: str
    up: bool
    line: int


@dataclass(frozen=True, slots=True, kw_only=True)
class Failover:
    """A change of a bond's active member. ``active`` is None if no member is usable."""

    at_s: float
    active: str | None
    line: int


def select_member(bond: Bond, usable: Collection[str], active: str | None) -> str | None:
    """Return the member that a bond makes active among the ``usable`` ones, or None if there is none."""
    primary = None if bond.primary is None else bond.first
    # All links have the same speed and duplex, so the primary is never "better" than the active member.
    order = (primary, active) if bond.primary_reselect is PrimaryReselect.ALWAYS else (active, primary)
    return next((member for member in (*order, *bond.interfaces) if member in usable), None)


def mii_failovers(
    bond: Bond, initial: Mapping[str, bool], changes: Sequence[CarrierChange], interval_s: float
) -> Iterator[Failover]:
    """Yield the failovers of a bond. ``initial`` holds the carriers, and ``changes`` is sorted by time."""
    monitor = _Monitor(bond, initial)
    checks = [(round(change.at_s + interval_s, 9), change.line) for change in changes]
    carriers, seen = dict(initial), 0
    while checks or monitor.timers:
        at_s, line = min((*checks[:1], *monitor.timers.values()))
        if checks and checks[0][0] == at_s:
            del checks[0]
        # Other links may have changed by the time of the check, and a short flap goes unnoticed.
        while seen < len(changes) and changes[seen].at_s <= at_s:
            carriers[changes[seen].interface] = changes[seen].up
            seen += 1
        before = monitor.active
        monitor.inspect(carriers, at_s, line)
        if monitor.active != before:
            yield Failover(at_s=at_s, active=monitor.active, line=line)


class _Monitor:
    def __init__(self, bond: Bond, carriers: Mapping[str, bool]) -> None:
        self._bond = bond
        self._usable = {member for member in bond.interfaces if carriers[member]}
        self.active = select_member(bond, self._usable, None)
        self.timers: dict[str, tuple[float, int]] = {}
        """The end of each running updelay or downdelay, and the line of the step that started it."""

    def inspect(self, carriers: Mapping[str, bool], at_s: float, line: int) -> None:
        bond = self._bond
        skips_updelay = self.active is None
        for member in bond.interfaces:
            if carriers[member] is (member in self._usable):
                self.timers.pop(member, None)
                continue
            delay_s = bond.updelay_s if carriers[member] else bond.downdelay_s
            due_s, _ = self.timers.setdefault(member, (round(at_s + delay_s, 9), line))
            if due_s <= at_s or (carriers[member] and skips_updelay):
                self._end_delay(member)
                skips_updelay = False  # only the first member benefits, even if it is not the primary
        if not self._usable and self.timers:
            # The active member has failed, so the member whose updelay ends first takes over early.
            waiting = [member for member in bond.interfaces if member in self.timers]
            self._end_delay(min(waiting, key=lambda member: self.timers[member][0]))
        self.active = select_member(bond, self._usable, self.active)

    def _end_delay(self, member: str) -> None:
        del self.timers[member]
        self._usable ^= {member}

"""Track the active member links of link aggregates over time.

A link aggregate is a bond that appears as one switch port. Both ends hash each frame to one of the active
links. Both ends remove a link that delivers no frames after three missed LACPDUs. A link that is down is
removed as soon as the bond detects the failure. A static bond (balance-xor) monitors only link state. This
module uses no I/O or clock.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass, field
from functools import cached_property

from multicast_harness._internal.net.protocols.link_aggregation import (
    FAST_TIMEOUT_S,
    SLOW_TIMEOUT_S,
    WAIT_WHILE_S,
)
from multicast_harness._internal.plan.resolve.names import Loc
from multicast_harness._internal.plan.types.devices import End
from multicast_harness._internal.plan.types.impairment import OneCable
from multicast_harness._internal.scenario.sections.bonds import Bond, BondMode, LacpRate
from multicast_harness._internal.scenario.source.duration import text as seconds

LACP_TIMEOUTS_S = {LacpRate.FAST: FAST_TIMEOUT_S, LacpRate.SLOW: SLOW_TIMEOUT_S}


@dataclass(frozen=True, slots=True, kw_only=True)
class Aggregate:
    """A link aggregate of ``host``, modelled as a single link between ``ends``, with the host's end first.

    For a trunk, ``ends`` contains one pair of ends per VLAN. ``member_names`` lists the names by which a
    scenario can refer to each member link. If ``member_names`` is empty, the names have the default form
    ``host:eno1``.
    """

    host: str
    written: Bond
    ends: tuple[End, ...]
    member_names: tuple[tuple[str, ...], ...] = ()


def describe_bond(bond: Bond) -> str:
    """Describe a bond, e.g. ``bond of eno1 and eno2 (802.3ad, LACP rate fast, hash layer2)``."""
    lacp = f", LACP rate {bond.lacp_rate}" if bond.mode is BondMode.LACP else ""
    cables = " and ".join(bond.interfaces)
    return f"bond of {cables} ({bond.mode}{lacp}, hash {bond.xmit_hash_policy.value})"


@dataclass(frozen=True, slots=True, kw_only=True)
class Member:
    """A member link of an aggregated bond, which the switch treats as a single port."""

    aggregate: Aggregate
    cable: str

    @property
    def name(self) -> str:
        """The name of the member link, e.g. ``n1:eno2``."""
        return self.names[0]

    @property
    def names(self) -> tuple[str, ...]:
        """All names by which a scenario can refer to the member link."""
        aggregate = self.aggregate
        if not aggregate.member_names:
            return (f"{aggregate.host}:{self.cable}",)
        return aggregate.member_names[aggregate.written.interfaces.index(self.cable)]


@dataclass(frozen=True, slots=True, kw_only=True)
class MemberTransition:
    """A timed event in which a bond's member link becomes active or inactive.

    ``loc`` is the file location of the timeline step that caused the event.
    """

    at_s: float
    aggregate: Aggregate
    text: str
    loc: Loc


@dataclass(slots=True)
class _State:
    """The state of a bond: its active member links and the links that are down."""

    carrying: list[str]
    down: set[str] = field(default_factory=set)
    overdue: str = ""
    """A failed member link that stays active only because it is the bond's last active member."""


class Aggregates:
    """Tracks the state of aggregated bonds during a scenario. Calls must be made in chronological order."""

    def __init__(self, found: Iterable[Aggregate]) -> None:
        self._found: Mapping[str, Aggregate] = {aggregate.host: aggregate for aggregate in found}
        self._by_end = {end: aggregate for aggregate in self._found.values() for end in aggregate.ends}
        self._states = {
            aggregate.host: _State(list(aggregate.written.interfaces)) for aggregate in self._found.values()
        }
        self._due: dict[tuple[str, str], tuple[float, bool, str, Loc]] = {}
        """The pending state changes of member links, keyed by (host, member link).

        Each value holds the due time, the new state, the reason and the location of the step that caused the
        change.
        """

    def member(self, name: str) -> Member | None:
        """Look up a member link by a name such as ``n1:eno2``.

        Return None if the name does not refer to a member link of a link aggregate.
        """
        return next(iter(self._members.get(name, ())), None)

    def member_at(self, end: End, position: int) -> Member | None:
        """Return a member link of the aggregate that has a link end, or None if no aggregate has it."""
        aggregate = self._by_end.get(end)
        if aggregate is None:
            return None
        return Member(aggregate=aggregate, cable=aggregate.written.interfaces[position])

    def is_down(self, member: Member) -> bool:
        """Return whether a member link is down."""
        return member.cable in self._states[member.aggregate.host].down

    def sharing(self, member: Member) -> tuple[Member, ...]:
        """Return the corresponding member of every link aggregate that uses the same physical link.

        There are several if the link carries several VLAN interfaces, because each VLAN interface has its own
        aggregate.
        """
        found: list[Member] = max((self._members[name] for name in member.names), key=len)
        return tuple(found)

    @cached_property
    def _members(self) -> dict[str, list[Member]]:
        found: dict[str, list[Member]] = {}
        for aggregate in self._found.values():
            for interface in aggregate.written.interfaces:
                member = Member(aggregate=aggregate, cable=interface)
                for name in dict.fromkeys(member.names):
                    found.setdefault(name, []).append(member)
        return found

    def share(self, end: End, cable: str) -> OneCable | None:
        """Return a selector for the frames that a bond sends from ``end`` over one member link.

        Return None if the member link is inactive.
        """
        aggregate = self._by_end[end]
        carrying = self._states[aggregate.host].carrying
        if cable not in carrying:
            return None
        return OneCable(
            name=Member(aggregate=aggregate, cable=cable).name,
            number=carrying.index(cable),
            count=len(carrying),
            policy=aggregate.written.xmit_hash_policy,
        )

    # --- state changes ------------------------------------------------------------------------------------

    def is_last(self, member: Member) -> bool:
        """Return whether all member links of a bond other than ``member`` are down."""
        down = self._states[member.aggregate.host].down
        return {*down, member.cable} == set(member.aggregate.written.interfaces)

    def changed(self, member: Member, at_s: float, loc: Loc, *, mute: bool) -> None:
        """Schedule the bond's reaction to a change in a member link.

        ``mute`` is true if at least one end receives no frames over the link. The direction does not matter:
        the affected end either notifies its partner through LACP, or its LACPDUs are lost as well.
        """
        written = member.aggregate.written
        down = member.cable in self._states[member.aggregate.host].down
        lacp = written.mode is BondMode.LACP
        if down and written.miimon:
            self._schedule(member, at_s + written.miimon, "the link is down", loc, carries=False)
        elif (down or mute) and lacp:
            after_s = LACP_TIMEOUTS_S[written.lacp_rate]
            self._schedule(
                member, at_s + after_s, f"no LACPDU received for {seconds(after_s)}", loc, carries=False
            )
        elif not down and not mute:
            waits_s = WAIT_WHILE_S if lacp else written.miimon
            self._schedule(member, at_s + waits_s, "the link has recovered", loc, carries=True)

    def set_link(self, member: Member, *, up: bool) -> None:
        """Record that a member link has gone down or come up."""
        down = self._states[member.aggregate.host].down
        (down.discard if up else down.add)(member.cable)

    def take_over(self, member: Member, earlier: Aggregates, same: Member) -> None:
        """Give a member link the state and the timer that it had as ``same`` before a ``configure`` step."""
        if same.cable not in earlier._states[same.aggregate.host].carrying:
            self.keep_out(member)
        if (pending := earlier._due.get((same.aggregate.host, same.cable))) is not None:
            self._due[member.aggregate.host, member.cable] = pending

    def keep_out(self, member: Member) -> None:
        """Make a member link inactive at once, unless it is the last active member."""
        state = self._states[member.aggregate.host]
        if state.carrying != [member.cable]:
            state.carrying.remove(member.cable)

    def _schedule(self, member: Member, due_s: float, why: str, loc: Loc, *, carries: bool) -> None:
        """Schedule a member link to become active or inactive, replacing any pending transition."""
        key = member.aggregate.host, member.cable
        before = self._due.pop(key, None)
        if carries and self._states[member.aggregate.host].overdue == member.cable:
            self._states[member.aggregate.host].overdue = ""
        if (member.cable in self._states[member.aggregate.host].carrying) is carries:
            return
        if before is not None and before[1] is carries:
            due_s = min(due_s, before[0])
        self._due[key] = (round(due_s, 9), carries, why, loc)

    def until(self, at_s: float) -> Iterator[MemberTransition]:
        """Apply and yield the member link state changes that are due by ``at_s``, in chronological order."""
        while due := [(pending[0], key) for key, pending in self._due.items() if pending[0] <= at_s]:
            _, (host, cable) = min(due)
            yield from self._apply_transition(self._found[host], cable)

    def _apply_transition(self, aggregate: Aggregate, cable: str) -> Iterator[MemberTransition]:
        state = self._states[aggregate.host]
        due_s, carries, why, loc = self._due.pop((aggregate.host, cable))
        if not carries and state.carrying == [cable]:
            state.overdue = cable
            return  # the last link stays active until another one recovers
        state.carrying = [
            interface
            for interface in aggregate.written.interfaces
            if (carries if interface == cable else interface in state.carrying and interface != state.overdue)
        ]
        state.overdue = ""
        does = "rejoins the bond" if carries else "is removed from the bond"
        yield MemberTransition(
            at_s=due_s,
            aggregate=aggregate,
            text=f"{Member(aggregate=aggregate, cable=cable).name} {does}: {why}",
            loc=loc,
        )

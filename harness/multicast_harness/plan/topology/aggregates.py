"""Link aggregates (bonds that appear as one switch port) and their active member links over time.

Both ends hash each frame to one of the active links. A link that delivers nothing is removed by both ends
after three missed LACPDUs. A link that is down is removed as soon as the bond detects it. A static bond
(balance-xor) monitors only link state. This module uses no I/O or clock.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass, field
from functools import cached_property

from multicast_harness.net.protocols.link_aggregation import FAST_TIMEOUT_S, SLOW_TIMEOUT_S, WAIT_WHILE_S
from multicast_harness.plan.resolve.names import Loc
from multicast_harness.plan.types.devices import End
from multicast_harness.plan.types.impairment import OneCable
from multicast_harness.scenario.bonds import Bond, BondMode, LacpRate
from multicast_harness.scenario.source.duration import text as seconds

LACP_TIMEOUTS_S = {LacpRate.FAST: FAST_TIMEOUT_S, LacpRate.SLOW: SLOW_TIMEOUT_S}


@dataclass(frozen=True, slots=True, kw_only=True)
class Aggregate:
    """The bond of ``host``, modelled as a single link between ``ends`` (the host's end first).

    A trunk has two ends per VLAN. ``member_names`` holds the references that select each member link, if they
    are not just ``host:eno1`` and so on.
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
    """A member link of an aggregate."""

    aggregate: Aggregate
    cable: str

    @property
    def name(self) -> str:
        """The name of the member link, e.g. ``n1:eno2``."""
        return self.names[0]

    @property
    def names(self) -> tuple[str, ...]:
        """All references that select the member link."""
        aggregate = self.aggregate
        if not aggregate.member_names:
            return (f"{aggregate.host}:{self.cable}",)
        return aggregate.member_names[aggregate.written.interfaces.index(self.cable)]


@dataclass(frozen=True, slots=True, kw_only=True)
class MemberTransition:
    """A member link becoming active or inactive. ``loc`` is the location of the step that caused it."""

    at_s: float
    aggregate: Aggregate
    text: str
    loc: Loc


@dataclass(slots=True)
class _State:
    """The state of a bond: its active member links and the links that are down."""

    carrying: list[str]
    down: set[str] = field(default_factory=set)


class Aggregates:
    """Tracks the state of aggregates along a timeline. Calls must be made in chronological order."""

    def __init__(self, found: Iterable[Aggregate]) -> None:
        self._found: Mapping[str, Aggregate] = {aggregate.host: aggregate for aggregate in found}
        self._by_end = {end: aggregate for aggregate in self._found.values() for end in aggregate.ends}
        self._states = {
            aggregate.host: _State(list(aggregate.written.interfaces)) for aggregate in self._found.values()
        }
        self._due: dict[tuple[str, str], tuple[float, bool, str, Loc]] = {}
        """Pending transitions by (host, member link): time, new state, reason and location."""

    def member(self, name: str) -> Member | None:
        """Look up a member link by a name such as ``n1:eno2``. Return None if no aggregate has it."""
        return next(iter(self._members.get(name, ())), None)

    def is_shared(self, name: str) -> bool:
        """Return whether a member link belongs to several aggregates, one for each VLAN interface on it."""
        return len(self._members.get(name, ())) > 1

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
        """Return the share of the frames leaving ``end`` that a member link carries.

        Return None if the link is inactive.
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
        """Return whether all other member links of the bond are down."""
        down = self._states[member.aggregate.host].down
        return {*down, member.cable} == set(member.aggregate.written.interfaces)

    def changed(self, member: Member, at_s: float, loc: Loc, *, mute: bool) -> None:
        """Schedule the bond's reaction to a change in a member link.

        ``mute`` means that at least one end receives nothing over the link. It does not matter which end:
        that end either notifies its partner through LACP, or its LACPDUs are lost as well.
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

    def _schedule(self, member: Member, due_s: float, why: str, loc: Loc, *, carries: bool) -> None:
        """Schedule a member link to become active or inactive, replacing any pending transition."""
        key = member.aggregate.host, member.cable
        before = self._due.pop(key, None)
        if (member.cable in self._states[member.aggregate.host].carrying) is carries:
            return
        if before is not None and before[1] is carries:
            due_s = min(due_s, before[0])
        self._due[key] = (round(due_s, 9), carries, why, loc)

    def until(self, at_s: float) -> Iterator[MemberTransition]:
        """Apply and yield the transitions that are due by ``at_s``, in chronological order."""
        while due := [(pending[0], key) for key, pending in self._due.items() if pending[0] <= at_s]:
            _, (host, cable) = min(due)
            yield from self._apply_transition(self._found[host], cable)

    def _apply_transition(self, aggregate: Aggregate, cable: str) -> Iterator[MemberTransition]:
        state = self._states[aggregate.host]
        due_s, carries, why, loc = self._due.pop((aggregate.host, cable))
        if not carries and state.carrying == [cable]:
            return  # the last link stays active even though it has failed
        state.carrying = [
            interface
            for interface in aggregate.written.interfaces
            if (carries if interface == cable else interface in state.carrying)
        ]
        does = "rejoins the bond" if carries else "is removed from the bond"
        yield MemberTransition(
            at_s=due_s,
            aggregate=aggregate,
            text=f"{Member(aggregate=aggregate, cable=cable).name} {does}: {why}",
            loc=loc,
        )

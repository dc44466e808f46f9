"""Track the active member links of link aggregates over time.

A link aggregate is a bond that appears as one switch port. Each end hashes its frames to one of the links
that it considers active. Both ends remove a link that has lost its carrier, regardless of ``miimon`` and
``downdelay``, because the bonding driver updates its list of usable members on every carrier change. With
LACP, each end also removes a link after it has missed three LACPDUs.

A balance-rr bond uses its links in turn instead, but sends all IGMP on one link, which only its link monitor
replaces (bond_xmit_roundrobin_slave_get). This module uses no I/O or clock.
"""

import math
from collections import defaultdict
from collections.abc import Collection, Iterable, Iterator, Mapping
from dataclasses import dataclass, replace
from functools import cached_property
from itertools import product

from _mcast.net.protocols.link_aggregation import (
    FAST_INTERVAL_S,
    FAST_TIMEOUT_S,
    LONGEST_TICK,
    RETRY_S,
    SHORT_RETRY_S,
    SLOW_INTERVAL_S,
    SLOW_TIMEOUT_S,
    WAIT_WHILE_S,
    HashPolicy,
)
from _mcast.scenario.sections.bonds import MAX_MEMBER_LINKS, USUAL_CASE, Bond, BondCase, BondMode, LacpRate
from _mcast.scenario.source.duration import text as seconds
from ..resolve.names import Loc
from ..silent_periods import SilentPeriods
from ..types.devices import End, PlanSwitch
from ..types.impairment import FrameKind, Impairment, OneCable

LACP_TIMEOUTS_S = {LacpRate.FAST: FAST_TIMEOUT_S, LacpRate.SLOW: SLOW_TIMEOUT_S}
_LACP_INTERVALS_S = {LacpRate.FAST: FAST_INTERVAL_S, LacpRate.SLOW: SLOW_INTERVAL_S}
_HANDSHAKE_S = 1.0
"""The longest time from a member's first LACPDU until both ends use the member again."""
_CARRIER_DETECTION_S = 0.1
"""The longest time for which an end keeps sending on a link that has lost its carrier."""
ARP_DETECTION_INTERVALS = 3
"""The number of intervals within which the ARP monitor gives up a member that receives nothing."""
NEGOTIATION_S = 3.0
"""The time from link-up until a bond that had no members forwards (2.7 to 3.1 s with Linux 6.1)."""
_MONITOR_LAG_S = 0.001
"""The time by which a late link monitor follows the other end's, so that it misses that end's report."""
_SIDES = (0, 1)
"""The host's end and the switch's end of an aggregate."""
_IGMP = 2
"""The value in place of a side that identifies the timer for the IGMP link of a balance-rr bond."""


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
    member_owners: tuple[tuple[str, ...], ...] = ()
    """The devices and port-channels to which each member link belongs, such as ``swb`` and ``swb:Po1``."""
    rates: tuple[tuple[LacpRate, LacpRate], ...] = ()
    """The LACP rates at the two ends of each member link. They can differ between MLAG peers.

    If the tuple is empty, the switch is assumed to have the rate in ``written``. Otherwise, ``written`` has
    the slowest rate.
    """
    is_bond: bool = True
    """Whether the scenario describes the aggregate with ``bond``, instead of as two port-channels."""
    has_named_port: bool = False
    """Whether a ``bond`` leads to a named port-channel, whose hash policy is its own."""
    case: BondCase = USUAL_CASE

    @property
    def members(self) -> tuple[AggregateMember, ...]:
        """The member links, in the order of the bond's interfaces."""
        return tuple(AggregateMember(aggregate=self, cable=cable) for cable in self.written.interfaces)

    @property
    def is_round_robin(self) -> bool:
        """Whether the host's end sends on its links in turn."""
        return self.written.mode is BondMode.BALANCE_RR

    def policy_of(self, side: int) -> HashPolicy:
        """Return the hash policy of the host's end (0) or the switch's end (1)."""
        return HashPolicy.LAYER2_3 if side and self.has_named_port else self.written.xmit_hash_policy

    def rate_of(self, cable: str, side: int) -> LacpRate:
        """Return the LACP rate of a member link at the host's end (0) or the switch's end (1)."""
        return (
            self.rates[self.written.interfaces.index(cable)][side] if self.rates else self.written.lacp_rate
        )


def describe_bond(bond: Bond) -> str:
    """Describe a bond, e.g. ``bond of eno1 and eno2 (802.3ad, LACP rate fast, hash layer2)``."""
    lacp = f", LACP rate {bond.lacp_rate}" if bond.mode is BondMode.LACP else ""
    cables = " and ".join(bond.interfaces)
    policy = "" if bond.mode is BondMode.BALANCE_RR else f", hash {bond.xmit_hash_policy.value}"
    return f"bond of {cables} ({bond.mode}{lacp}{policy})"


def with_negotiation_times(
    switches: tuple[PlanSwitch, ...], aggregates: Iterable[Aggregate], tree_ports: Collection[tuple[str, str]]
) -> tuple[PlanSwitch, ...]:
    """Give the port of each bond its negotiation time, unless the computed spanning tree controls it."""
    times_s: dict[tuple[str, str], float] = {}
    for aggregate in aggregates:
        if aggregate.is_bond and (time_s := _negotiation_time_s(aggregate)):
            for end in aggregate.ends[1::2]:
                if (end.device, end.port) not in tree_ports:
                    times_s[end.device, end.port] = time_s
    if not times_s:
        return switches
    found = []
    for switch in switches:
        ports = (
            replace(port, negotiation_s=times_s.get((switch.name, port.name), 0.0)) for port in switch.ports
        )
        found.append(replace(switch, ports=tuple(ports)))
    return tuple(found)


def _negotiation_time_s(aggregate: Aggregate) -> float:
    """Return the time from link-up until a bond that had no members forwards.

    Unlike the other modes, 802.3ad waits for its updelay even if the bond has no other member.
    """
    bond = aggregate.written
    if bond.mode is BondMode.LACP:
        return NEGOTIATION_S + bond.updelay_s
    interval_s = bond.mii_interval_s or bond.arp_interval
    return interval_s + _MONITOR_LAG_S if interval_s and aggregate.case.has_late_monitor else 0.0


@dataclass(frozen=True, slots=True, kw_only=True)
class AggregateMember:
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

    @property
    def is_early(self) -> bool:
        """Whether a fault begins just before an LACPDU is due. Each member has its own phase."""
        position, case = self.aggregate.written.interfaces.index(self.cable), self.aggregate.case
        is_listed = position % MAX_MEMBER_LINKS in (case.early_members or ())
        return is_listed == case.opposite_members.isdisjoint(self.names)


@dataclass(frozen=True, slots=True, kw_only=True)
class MemberTransition:
    """A timed event in which a bond's member link becomes active or inactive.

    ``loc`` is the file location of the timeline step that caused the event.
    """

    at_s: float
    aggregate: Aggregate
    ends: tuple[End, ...]
    """The link ends that change the links on which they send."""
    text: str
    loc: Loc
    restarted: tuple[End, ...] = ()
    """The switch's ends, if its port was suspended because LACP had removed all members."""
    resends_reports: bool = False
    """Whether a balance-rr bond has selected a link for IGMP, after which it reports its memberships."""
    follows_outage: bool = False
    """Whether the bond has selected that link because all of its links were down."""


@dataclass(slots=True)
class _State:
    """The member links on which one end of a bond sends."""

    carrying: list[str]
    overdue: str = ""
    """A failed member link that stays active only because it is the bond's last active member."""


@dataclass(frozen=True, slots=True, kw_only=True)
class _Timer:
    """A pending change of a member link at one end. ``loc`` is the step that caused it."""

    due_s: float
    carries: bool
    why: str
    loc: Loc
    successor: _Timer | None = None


class Aggregates:
    """Tracks the state of aggregated bonds during a scenario. Calls must be made in chronological order."""

    def __init__(self, found: Iterable[Aggregate]) -> None:
        self._found: Mapping[str, Aggregate] = {aggregate.host: aggregate for aggregate in found}
        self._by_end = {end: aggregate for aggregate in self._found.values() for end in aggregate.ends}
        self._states: dict[tuple[str, int], _State] = {}
        for aggregate in self._found.values():
            for side in _SIDES:
                self._states[aggregate.host, side] = _State(list(aggregate.written.interfaces))
        self._igmp_links = {
            host: aggregate.written.first
            for host, aggregate in self._found.items()
            if aggregate.is_round_robin
        }
        """The member link on which each balance-rr bond sends IGMP."""
        self._down: set[tuple[str, str]] = set()
        self._regained: set[tuple[str, str]] = set()
        """The member links whose carrier has just returned."""
        self._timers: dict[tuple[str, str, int], _Timer] = {}
        """The pending changes, keyed by host, member link and side."""
        self._expired_s: dict[tuple[str, str, int], float] = {}
        """The time since which each end of an inactive member link has lacked an LACP partner."""
        self._silences: dict[tuple[str, str], SilentPeriods] = defaultdict(SilentPeriods)

    def members_at(self, end: End) -> tuple[AggregateMember, ...]:
        """Return the member links of the aggregate that has a link end, or none for any other link end."""
        aggregate = self._by_end.get(end)
        return () if aggregate is None else aggregate.members

    def member(self, name: str) -> AggregateMember | None:
        """Look up a member link by a name such as ``n1:eno2``.

        Return None if the name does not refer to a member link of a link aggregate.
        """
        return next(iter(self._members.get(name, ())), None)

    def member_at(self, end: End, position: int) -> AggregateMember | None:
        """Return a member link of the aggregate that has a link end, or None if no aggregate has it."""
        aggregate = self._by_end.get(end)
        return None if aggregate is None else aggregate.members[position]

    def is_down(self, member: AggregateMember) -> bool:
        """Return whether a member link is down."""
        return (member.aggregate.host, member.cable) in self._down

    def sharing(self, member: AggregateMember) -> tuple[AggregateMember, ...]:
        """Return the corresponding member of every link aggregate that uses the same physical link.

        There are several if the link carries several VLAN interfaces, because each VLAN interface has its own
        aggregate.
        """
        found: list[AggregateMember] = max((self._members[name] for name in member.names), key=len)
        return tuple(found)

    @cached_property
    def _members(self) -> dict[str, list[AggregateMember]]:
        found: dict[str, list[AggregateMember]] = {}
        for aggregate in self._found.values():
            for interface in aggregate.written.interfaces:
                member = AggregateMember(aggregate=aggregate, cable=interface)
                for name in dict.fromkeys(member.names):
                    found.setdefault(name, []).append(member)
        return found

    def share(self, end: End, cable: str) -> OneCable | None:
        """Return a selector for the frames that a bond sends from ``end`` over one member link.

        Return None if the member link is inactive.
        """
        aggregate = self._by_end[end]
        side = aggregate.ends.index(end) % 2
        carrying = self._states[aggregate.host, side].carrying
        if cable not in carrying:
            return None
        return OneCable(
            name=AggregateMember(aggregate=aggregate, cable=cable).name,
            number=carrying.index(cable),
            count=len(carrying),
            policy=aggregate.policy_of(side),
            takes_turns=side == 0 and aggregate.is_round_robin,
            sends_igmp=side == 0 and self._igmp_links.get(aggregate.host) == cable,
        )

    def igmp_loss(self, end: End) -> Impairment | None:
        """Return the loss of IGMP at a balance-rr bond that sends IGMP on a link without a carrier."""
        aggregate = self._by_end.get(end)
        if aggregate is None or not aggregate.is_round_robin or aggregate.ends.index(end) % 2:
            return None
        member = AggregateMember(aggregate=aggregate, cable=self._igmp_links[aggregate.host])
        link = OneCable(name=member.name, number=0, count=1, policy=aggregate.policy_of(0))
        return Impairment(kind=FrameKind.IGMP, loss=1.0, cable=link) if self.is_down(member) else None

    def expired(self, end: End) -> list[OneCable]:
        """Return selectors for the frames that ``end`` sends on links that LACP has removed.

        These are its last link, and the links on which a slower far end does not accept frames yet.
        """
        aggregate = self._by_end.get(end)
        if aggregate is None or aggregate.written.mode is not BondMode.LACP:
            return []
        side = aggregate.ends.index(end) % 2
        cables = [self._states[aggregate.host, side].overdue]
        if aggregate.case.late_sides == (1 - side,):
            cables += (
                cable for host, cable, at in self._expired_s if (host, at) == (aggregate.host, 1 - side)
            )
        return [share for cable in cables if (share := self.share(end, cable)) is not None]

    # --- state changes ------------------------------------------------------------------------------------

    def is_last(self, member: AggregateMember) -> bool:
        """Return whether all member links of a bond other than ``member`` are down."""
        others = (other for other in self.members_at(member.aggregate.ends[0]) if other != member)
        return all(map(self.is_down, others))

    def changed(
        self, member: AggregateMember, at_s: float, loc: Loc, *, mute: bool | tuple[bool, bool]
    ) -> None:
        """Schedule the reaction of both ends to a change in a member link.

        ``mute`` specifies whether the link drops all frames. A pair specifies this separately for the frames
        to the host and for the frames to the switch.
        """
        deaf = mute if isinstance(mute, tuple) else (mute, mute)
        written, late_sides = member.aggregate.written, member.aggregate.case.late_sides
        has_regained = (member.aggregate.host, member.cable) in self._regained
        if has_regained:
            self.restart_lacp((member,), at_s)
        self._silences[member.aggregate.host, member.cable].note(at_s, is_silent=any(deaf))
        for side in _SIDES:
            removal = self._removal(member, side, deaf, at_s)
            interval_s = _LACP_INTERVALS_S[member.aggregate.rate_of(member.cable, side)]
            # After two lost LACPDUs, the third one can arrive just after the timeout.
            may_lapse = late_sides == (side,) and removal is None and not has_regained
            if removal is not None:
                delay_s, why = removal
            elif written.mode is BondMode.LACP:
                is_prompt = member.is_early and not (side in late_sides or has_regained)
                next_s = self._next_lacpdu_s(member, at_s, is_late=side in late_sides)
                wait_s = WAIT_WHILE_S + (_HANDSHAKE_S if has_regained and side in late_sides else 0.0)
                lapse_s = interval_s * LONGEST_TICK + _HANDSHAKE_S if may_lapse else 0.0
                delay_s = max(0.0 if is_prompt else wait_s, next_s - at_s, lapse_s)
                why = "the link has recovered"
            else:
                delay_s, why = _carrier_detection_s(written), "the link has recovered"
            timer = _Timer(due_s=round(at_s + delay_s, 9), carries=removal is None, why=why, loc=loc)
            is_delayed = side == 0 or written.mode is BondMode.LACP  # LACP waits for the host
            if timer.carries and is_delayed and has_regained:
                timer = replace(timer, due_s=round(timer.due_s + written.updelay_s, 9))
            pending = self._timers.get((member.aggregate.host, member.cable, side))
            if may_lapse and pending and not pending.carries and pending.due_s < at_s + interval_s:
                timer = replace(pending, successor=timer)
            self._schedule(member, side, timer)
            if written.mode is not BondMode.LACP:
                self._skip_updelay(member.aggregate, side, at_s)
        self._regained.discard((member.aggregate.host, member.cable))
        if self._igmp_links.get(member.aggregate.host) == member.cable:
            self._monitor_igmp_link(member, at_s, loc, is_deaf=deaf[0])

    def link_up(self, ends: Iterable[End], at_s: float, loc: Loc) -> None:
        """Schedule the reaction of the bonds at ``ends``, all of whose links were down."""
        for end in ends:
            self.restart_lacp(self.members_at(end), at_s)
            aggregate = self._by_end.get(end)
            if aggregate is None or not aggregate.is_round_robin:
                continue
            if delay_s := aggregate.written.mii_interval_s or aggregate.written.arp_interval:
                timer = _Timer(due_s=round(at_s + delay_s, 9), carries=True, why="the bond is up", loc=loc)
                self._timers[aggregate.host, self._igmp_links[aggregate.host], _IGMP] = timer

    def _monitor_igmp_link(self, member: AggregateMember, at_s: float, loc: Loc, *, is_deaf: bool) -> None:
        """Schedule or cancel the replacement of the link on which a balance-rr bond sends IGMP."""
        written, key = member.aggregate.written, (member.aggregate.host, member.cable, _IGMP)
        delay_s = (
            ARP_DETECTION_INTERVALS * written.arp_interval or written.mii_interval_s + written.downdelay_s
        )
        if delay_s and (self.is_down(member) or (is_deaf and written.arp_interval)):
            why = f"{member.name} has failed"
            self._timers.setdefault(
                key, _Timer(due_s=round(at_s + delay_s, 9), carries=False, why=why, loc=loc)
            )
        elif key in self._timers and not self._timers[key].carries:
            del self._timers[key]

    def _select_igmp_link(self, before: AggregateMember) -> MemberTransition:
        """Select the link on which a balance-rr bond sends IGMP. The first active link is preferred."""
        aggregate = before.aggregate
        timer = self._timers.pop((aggregate.host, before.cable, _IGMP))
        carrying = self._states[aggregate.host, 0].carrying
        members = sorted(self.members_at(aggregate.ends[0]), key=lambda member: member.cable not in carrying)
        usable = (
            member for member in members if not self.is_down(member) and (timer.carries or member != before)
        )
        selected = next(usable, before)
        self._igmp_links[aggregate.host] = selected.cable
        return MemberTransition(
            at_s=timer.due_s,
            aggregate=aggregate,
            ends=aggregate.ends[::2],
            text=f"the bond sends IGMP over {selected.name}: {timer.why}",
            loc=timer.loc,
            resends_reports=True,
            follows_outage=timer.carries,
        )

    def restart_lacp(self, members: Iterable[AggregateMember], at_s: float) -> None:
        """Let the expired members send LACPDUs every second again, because their carrier has returned."""
        for member, side in product(members, _SIDES):
            key = member.aggregate.host, member.cable, side
            self._silences.pop(key[:2], None)
            if key not in self._expired_s:
                continue
            self._expired_s[key] = at_s
            if (timer := self._timers.get(key)) is not None:
                due_s = round(at_s + WAIT_WHILE_S + member.aggregate.written.updelay_s, 9)
                self._timers[key] = replace(timer, due_s=min(timer.due_s, due_s))

    def _next_lacpdu_s(self, member: AggregateMember, at_s: float, *, is_late: bool) -> float:
        """Return the time of the next LACPDU on a member that recovers at ``at_s``.

        An expired end keeps trying for the short timeout, and then assumes a partner with the slow rate.
        """
        aggregate = member.aggregate
        expired_s = [self._expired_s.get((aggregate.host, member.cable, side), at_s) for side in _SIDES]
        if at_s <= max(expired_s) + FAST_TIMEOUT_S - FAST_INTERVAL_S:
            return at_s
        slow_from_s, longest_s = min(expired_s) + FAST_TIMEOUT_S, SLOW_INTERVAL_S * LONGEST_TICK
        if not member.is_early:
            return at_s + (slow_from_s - at_s) % longest_s
        # The window for each further LACPDU begins one interval later, and ends one longest interval later.
        rate = aggregate.written.lacp_rate
        lag_s = (LACP_TIMEOUTS_S[rate] + FAST_TIMEOUT_S) * (LONGEST_TICK - 1)
        window_end_s = slow_from_s + _LACP_INTERVALS_S[rate] + lag_s + _HANDSHAKE_S
        if is_late:
            count = math.floor((at_s + FAST_INTERVAL_S - slow_from_s) / SLOW_INTERVAL_S) + 1
            return min(at_s + longest_s + _HANDSHAKE_S, window_end_s + count * longest_s)
        if min(expired_s) < max(expired_s):  # an end that has received the LACPDU retries again
            window_end_s += RETRY_S
        return max(at_s, slow_from_s + math.ceil((at_s - window_end_s) / longest_s) * SLOW_INTERVAL_S)

    def _skip_updelay(self, aggregate: Aggregate, side: int, at_s: float) -> None:
        """Let the first member that waits for its updelay join early, if all active members are down."""
        host = aggregate.host
        if not all((host, cable) in self._down for cable in self._states[host, side].carrying):
            return
        for cable in aggregate.written.interfaces:
            timer = self._timers.get((host, cable, side))
            if timer is not None and timer.carries:
                due_s = min(timer.due_s, round(at_s + _CARRIER_DETECTION_S, 9))
                self._timers[host, cable, side] = replace(timer, due_s=due_s)
                return

    def _removal(
        self, member: AggregateMember, side: int, deaf: tuple[bool, bool], at_s: float
    ) -> tuple[float, str] | None:
        """Return after which time and why one end removes a member link, or None if it uses the link."""
        aggregate, written = member.aggregate, member.aggregate.written
        if self.is_down(member):
            return _carrier_detection_s(written), "the link is down"
        if written.mode is BondMode.LACP and any(deaf):
            rate = aggregate.rate_of(member.cable, side if deaf[side] else 1 - side)
            timeout_s, retry_s = LACP_TIMEOUTS_S[rate], RETRY_S
            if member.is_early:
                interval_s = _LACP_INTERVALS_S[rate]
                first_s = self._silences[aggregate.host, member.cable].first_loss_s(interval_s)
                timeout_s, retry_s = max(0.0, first_s + timeout_s - interval_s - at_s), SHORT_RETRY_S
            elif aggregate.case.early_members is not None:
                timeout_s, retry_s = timeout_s * LONGEST_TICK, retry_s * LONGEST_TICK
            if deaf[side]:
                return timeout_s, f"no LACPDU received for {seconds(LACP_TIMEOUTS_S[rate])}"
            # An end that still receives LACPDUs uses the link until its partner has stopped retrying.
            return timeout_s + retry_s, "the other end receives no LACPDUs"
        if written.arp_interval and side == 0 and deaf[side]:
            return ARP_DETECTION_INTERVALS * written.arp_interval, "the ARP monitor receives no frames"
        return None

    def set_link(self, member: AggregateMember, *, up: bool) -> None:
        """Record that a member link has gone down or come up."""
        key = member.aggregate.host, member.cable
        if up and key in self._down:
            self._regained.add(key)
        (self._down.discard if up else self._down.add)(key)

    def take_over(self, member: AggregateMember, earlier: Aggregates, same: AggregateMember) -> None:
        """Give a member link the state and the timer that it had as ``same`` before a ``configure`` step."""
        periods = earlier._silences[same.aggregate.host, same.cable]
        self._silences[member.aggregate.host, member.cable] = periods
        for side in _SIDES:
            if same.cable not in earlier._states[same.aggregate.host, side].carrying:
                self.keep_out(member, (side,))
        if member.aggregate.is_round_robin and earlier._igmp_links.get(same.aggregate.host) == same.cable:
            self._igmp_links[member.aggregate.host] = member.cable
        for side in (*_SIDES, _IGMP) if member.aggregate.is_round_robin else _SIDES:
            key = member.aggregate.host, member.cable, side
            old_key = same.aggregate.host, same.cable, side
            if old_key in earlier._timers:
                self._timers[key] = earlier._timers[old_key]
            if old_key in earlier._expired_s:
                self._expired_s[key] = earlier._expired_s[old_key]

    def keep_out(self, member: AggregateMember, sides: Iterable[int] = _SIDES) -> None:
        """Make a member link inactive at once, unless it is the last active member."""
        for side in sides:
            state = self._states[member.aggregate.host, side]
            if state.carrying != [member.cable]:
                state.carrying.remove(member.cable)

    def _schedule(self, member: AggregateMember, side: int, timer: _Timer) -> None:
        """Schedule a member link to become active or inactive at one end, replacing any pending change."""
        key = member.aggregate.host, member.cable, side
        state = self._states[member.aggregate.host, side]
        before = self._timers.pop(key, None)
        if (
            timer.carries
            and state.overdue == member.cable
            and member.aggregate.written.mode is not BondMode.LACP
        ):
            state.overdue = ""
        if (member.cable in state.carrying and member.cable != state.overdue) is timer.carries:
            return
        if before is not None and before.carries is timer.carries:
            # A further step can speed up a removal, but does not end the updelay.
            timer = replace(timer, due_s=before.due_s if timer.carries else min(timer.due_s, before.due_s))
        self._timers[key] = timer

    def until(self, at_s: float) -> Iterator[MemberTransition]:
        """Apply and yield the member link state changes that are due by ``at_s``, in chronological order."""
        while due := [(timer.due_s, key) for key, timer in self._timers.items() if timer.due_s <= at_s]:
            _, (host, cable, first_side) = min(due)
            timer = self._timers[host, cable, first_side]
            member = AggregateMember(aggregate=self._found[host], cable=cable)
            if first_side == _IGMP:
                yield self._select_igmp_link(member)
                continue
            sides = [side for side in _SIDES if self._timers.get((host, cable, side)) == timer]
            far_ends = member.aggregate.ends[1::2]
            is_restart = timer.carries and any(self._is_suspended(member.aggregate, side) for side in sides)
            changed = [side for side in sides if self._apply_timer(member, side)]
            if changed:
                does = "rejoins the bond" if timer.carries else "is removed from the bond"
                where = "" if len(changed) > 1 else f" at {member.aggregate.ends[changed[0]].device}"
                text = f"{member.name} {does}{where}: {timer.why}"
                affected = _SIDES if member.aggregate.case.late_sides else changed
                ends = tuple(end for index, end in enumerate(member.aggregate.ends) if index % 2 in affected)
                yield MemberTransition(
                    at_s=timer.due_s,
                    aggregate=member.aggregate,
                    ends=ends,
                    text=text,
                    loc=timer.loc,
                    restarted=far_ends if is_restart else (),
                )

    def _is_suspended(self, aggregate: Aggregate, side: int) -> bool:
        """Return whether one end of a bond has lost its last member although that member has a carrier."""
        last = self._states[aggregate.host, side].overdue
        is_expired = bool(last) and aggregate.written.mode is BondMode.LACP
        return aggregate.is_bond and is_expired and (aggregate.host, last) not in self._down

    def _apply_timer(self, member: AggregateMember, side: int) -> bool:
        """Change the links on which one end sends, and return whether they have changed."""
        state = self._states[member.aggregate.host, side]
        key = member.aggregate.host, member.cable, side
        timer = self._timers.pop(key)
        if timer.successor is not None:
            self._timers[key] = timer.successor
        if timer.carries:
            self._expired_s.pop(key, None)
        elif member.aggregate.written.mode is BondMode.LACP:
            self._expired_s[key] = timer.due_s
        if not timer.carries and state.carrying == [member.cable]:
            state.overdue = member.cable
            # The last link stays active until another one recovers, but with LACP it carries nothing.
            return member.aggregate.written.mode is BondMode.LACP
        carrying = set(state.carrying) - {state.overdue, member.cable}
        if timer.carries:
            carrying.add(member.cable)
        state.carrying = [cable for cable in member.aggregate.written.interfaces if cable in carrying]
        state.overdue = ""
        return True


def _carrier_detection_s(bond: Bond) -> float:
    return min(bond.mii_interval_s or _CARRIER_DETECTION_S, _CARRIER_DETECTION_S)

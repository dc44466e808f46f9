"""Trace one observed datagram of a program.

The datagram becomes a stream for ``trace.explain``. The observations on its two hosts then replace the first
and the last hop.
"""

from collections.abc import Iterator
from dataclasses import replace
from functools import cached_property
from ipaddress import IPv4Address, ip_address

from _mcast.analysis.observations.history import History
from _mcast.analysis.observations.model import Membership
from _mcast.analysis.observations.multicast import FlowSeen
from _mcast.net.protocols.effects import FilterMode
from _mcast.net.wire.datagrams import UDP_HEADER
from _mcast.net.wire.membership import is_automatic
from _mcast.plan.types.model import Cast, End, PlanHost, PlanStream
from _mcast.plan.types.routing import stays_on_link
from ..model import Explanation, Hop, HopKind
from ..network_state import NetworkState
from ..reasons import sentences
from ..routed_path import LINK_SCOPE_RULES, MEMBERSHIP_RULE, PROXY_RULE
from ..trace import explain
from .sockets import JOIN_DELAY_S, explain_membership, explain_sockets, memberships_at

MAX_TRANSIT_S = 2.0
"""The time for which a datagram that no hop is known to drop may still be on its way."""
_TRANSIT_S = 0.02


class ObservedDatagram:
    """The last datagram of the record ``sent``, on its way to an observed host."""

    def __init__(self, network: NetworkState, sent: FlowSeen, receiver: str) -> None:
        self.sent = sent
        self._network = network.at(sent.at_s)
        self._history = network.history
        self._log = network.history.multicast[receiver]
        self._joined = memberships_at(self._log, sent.group, sent.at_s)

    @cached_property
    def origin(self) -> PlanHost | None:
        """The plan's interface through which the datagram left, or None if the plan has no such interface."""
        interfaces = self._network.plan.interfaces_of(self.sent.host)
        named = next((host for host in interfaces if host.interface == self.sent.interface), None)
        # A bond or a VLAN of the host itself can send through any of its adapters.
        owner = self._network.plan.host_with(ip_address(self.sent.source))
        return owner if named and not named.managed and owner in interfaces else named

    @cached_property
    def target(self) -> PlanHost:
        """The plan's interface on which the receiver is most likely to expect the datagram."""
        interfaces = self._network.plan.interfaces_of(self._log.host)
        return max(interfaces, key=lambda host: (host.interface in self._joined, self._is_on_link(host)))

    @property
    def rank(self) -> tuple[bool, bool, bool, float]:
        """A key that is highest for the copy of a datagram that has the best chance of being delivered."""
        return self.has_arrived(), self.origin is not None, self._is_on_link(self.target), self.sent.at_s

    def has_arrived(self, within_s: float = _TRANSIT_S) -> bool:
        """Return whether the datagram reached the receiver, on a member interface if there is one."""
        interfaces = self._interfaces_reached(self._log.host, within_s)
        return any(name in self._joined or not self._joined for name in interfaces)

    def is_beyond_scope(self) -> bool:
        """Return whether the group is link-local, and the receiver expects it on another link.

        Two hosts of one subnet are meant to share a link, unless a router connects their networks.
        """
        if self.origin is None or not stays_on_link(ip_address(self.sent.group)):
            return False
        if self._is_on_link(self.target) or self.has_arrived():
            return False
        subnets = {self._network.plan.address_of(host).network for host in (self.origin, self.target)}
        if len(subnets) > 1 or self.origin.forwards or self.target.forwards:
            return True
        traced = self.trace(has_arrived=False)
        return traced is not None and any(hop.rule in LINK_SCOPE_RULES.values() for hop in traced.hops)

    def explain(self) -> Explanation:
        """Explain why the datagram did or did not reach a socket of the receiver."""
        has_arrived = self.has_arrived()
        traced = self.trace(has_arrived=has_arrived)
        hops = [self._sender_hop(), *(traced.hops[1:-1] if traced else ())]
        is_stopped = any(hop.passes is False for hop in hops)
        if has_arrived and any(hop.passes is False and self._may_corrupt(hop) for hop in hops):
            has_arrived = False  # the interface has counted it, but its checksum is wrong
            traced = self.trace(has_arrived=False)
        elif has_arrived and is_stopped:  # it took a path that the plan does not describe
            hops = [replace(hops[0], passes=True)]
        elif not is_stopped:
            has_arrived = self.has_arrived(MAX_TRANSIT_S)
        hops.append(self._receiver_hop(traced, has_arrived=has_arrived))
        delivered: bool | None = has_arrived and hops[-1].passes is not False
        if not has_arrived and self._log.missed:
            delivered = None
        return Explanation(
            stream=str(self.sent.channel),
            group=self.sent.group,
            sender=self.sent.host,
            receiver=self._log.host,
            at_s=self.sent.at_s,
            hops=tuple(hops),
            delivered=delivered,
            summary=sentences(self._network, *self._summarise(hops, traced, has_arrived=has_arrived)),
        )

    # --- the trace ----------------------------------------------------------------------------------------

    def trace(self, *, has_arrived: bool) -> Explanation | None:
        """Trace the datagram as a stream. Return None if the plan does not describe its network."""
        if (derived := self.as_stream(has_arrived=has_arrived)) is None:
            return None
        history, stream = derived
        return explain(history, stream, stream.senders[0], self.target.name, stream.start_s)

    def as_stream(self, *, has_arrived: bool) -> tuple[History, PlanStream] | None:
        """Return a history in which the datagram is a stream, and that stream, or None as in ``trace``."""
        sent, group = self.sent, ip_address(self.sent.group)
        if self.origin is None:
            return None
        period_s = sent.period_s or 1.0
        stream = PlanStream(
            name=str(sent.channel),
            number=self._history.unused_stream_number,
            cast=Cast.MULTICAST,
            group=group,
            protocol=sent.protocol,
            port=sent.port,
            source_port=sent.source_port,
            source_specific=any(sources.mode is FilterMode.INCLUDE for sources in self._joined.values()),
            senders=(self.origin.name,),
            receivers=(self.target.name,) if is_automatic(group) else (),
            watchers=(self.target.name,),
            period_s=period_s,
            size=sent.size if sent.port else sent.size - UDP_HEADER.size,
            ttl=sent.ttl,
            start_s=sent.at_s,
            stop_s=sent.at_s + period_s / 2,
        )
        plan = self._history.plan
        observed = {
            self.origin.name: self._with_source(self.origin),
            self.target.name: self._observed_target(),
        }
        plan = replace(plan, hosts=tuple(observed.get(host.name, host) for host in plan.hosts))
        history = self._history.with_datagram(plan, stream, self._joins(stream), has_arrived=has_arrived)
        arrivals = self._log.arrived.get(sent.channel, ())
        if any(seen.source == sent.source and seen.at_s >= sent.at_s for seen in arrivals):
            history.host_checks = {}  # they describe a loss that began later
        return history, stream

    def _observed_target(self) -> PlanHost:
        """Return the receiving interface, corrected where the observations contradict the plan."""
        target = self.target
        filters = self._log.filters_at(self.sent.at_s)
        if filters is not None and not filters.unroutable and self.has_arrived():
            target = replace(target, strict_reverse_path=False)
        if self._joined and not target.managed:  # its rules may name a bridge or a bond
            reached = self._interfaces_reached(target.owner, MAX_TRANSIT_S)
            joined = max(self._joined, key=lambda name: (name in reached, name != "lo"))
            target = replace(target, interface=joined)
        return target

    def _with_source(self, host: PlanHost) -> PlanHost:
        source = ip_address(self.sent.source)
        if isinstance(source, IPv4Address):
            return replace(host, address=source)
        return replace(host, link_local=source, address6=source)

    def _joins(self, stream: PlanStream) -> Iterator[Membership]:
        """Yield the membership of each observed host at each of its samples."""
        if is_automatic(stream.group):
            return
        for name, log in self._history.multicast.items():
            node = self.target.name if log is self._log else name
            for sample in log.samples:
                is_member = self.sent.group in sample.groups
                if not 0 < sample.at_s - stream.start_s <= JOIN_DELAY_S:
                    yield Membership(at_s=sample.at_s, node=node, stream=stream.number, joined=is_member)
                elif is_member:
                    yield Membership(at_s=stream.start_s, node=node, stream=stream.number, joined=True)

    # --- the observations ---------------------------------------------------------------------------------

    def _may_corrupt(self, hop: Hop) -> bool:
        impairments, _ = self._network.impairments(End(device=hop.device, port=hop.port), self.sent.at_s)
        return hop.kind is HopKind.CABLE and any(impairment.corrupt for impairment in impairments)

    def _is_on_link(self, host: PlanHost) -> bool:
        return self.origin is not None and host.switch in self._network.domain(self.origin.name)

    def _interfaces_reached(self, host: str, within_s: float, *, outgoing: bool = False) -> list[str]:
        sent, log = self.sent, self._history.multicast.get(host)
        if log is None:
            return []
        records = (log.sent if outgoing else log.arrived).get(sent.channel, [])
        return [
            seen.interface
            for seen in records
            if seen.source == sent.source
            and seen.max_size >= sent.size
            and seen.first_s - within_s <= sent.at_s <= seen.at_s + self._history.guard_s
        ]

    def _sender_hop(self) -> Hop:
        sent = self.sent
        limit = "hop limit" if ":" in sent.group else "TTL"
        why = f"sends {sent.size} bytes to {sent.channel} on {sent.interface}, with {limit} {sent.ttl}"
        hop = Hop(kind=HopKind.SENDER, device=sent.host, port=sent.interface, passes=True, why=why)
        if sent.interface != "lo":
            return hop
        return replace(
            hop, passes=False, cause=f"{sent.host} sends to {sent.group} on the loopback interface."
        )

    def _receiver_hop(self, traced: Explanation | None, *, has_arrived: bool) -> Hop:
        obstacle = explain_membership(self.target, self._log, self.sent)
        if has_arrived:
            obstacle = obstacle or self._explain_filters(traced) or explain_sockets(self._log, self.sent)
        member = f"is a member of {self.sent.group} on {', '.join(self._joined) or 'every interface'}"
        return Hop(
            kind=HopKind.RECEIVER,
            device=self._log.host,
            port=self.target.interface,
            passes=not obstacle,
            why=obstacle or member,
            cause=obstacle and f"{self._log.host} {obstacle}.",
            unknown="" if obstacle or has_arrived else "the datagram was not seen there",
        )

    def _explain_filters(self, traced: Explanation | None) -> str:
        """Explain why the receiver's IP stack drops the datagram, or return an empty string."""
        if traced is not None and traced.hops[-1].passes is False:
            return traced.hops[-1].why
        sent, filters = self.sent, self._log.filters_at(self.sent.at_s)
        # The routes were checked only when the filters were recorded.
        if filters is None or any(sent.at_s < step.at_s <= filters.at_s for step in self._history.steps):
            return ""
        reached = [
            name for name in self._interfaces_reached(self._log.host, MAX_TRANSIT_S) if name in self._joined
        ]
        if not reached or not all(filters.is_unroutable(name, sent.source) for name in reached):
            return ""
        return (
            "drops the datagram because reverse path filtering (rp_filter) is on, and it has no route to "
            f"{sent.source} through {reached[0]}"
        )

    def _summarise(self, hops: list[Hop], traced: Explanation | None, *, has_arrived: bool) -> Iterator[str]:
        stop = next((hop for hop in hops if hop.passes is False), None)
        if hops[-1].passes is False:
            # A switch or a router that lacks the membership is only a consequence.
            if stop and stop.kind is not HopKind.SWITCH and stop.rule not in {MEMBERSHIP_RULE, PROXY_RULE}:
                yield stop.cause
            yield hops[-1].cause
            if has_arrived:
                yield from (hop.cause for hop in hops if self._may_corrupt(hop))
        elif has_arrived:
            yield f"the datagram reached {self._log.host}, and its records show no reason for a drop there"
        elif stop is hops[0]:
            yield hops[0].cause
        elif stop is not None and not self._is_traceable():
            yield self._describe_interfaces()
        elif stop is not None:
            if stop.port:  # a hop without a port stands for a missing path, and names the interfaces itself
                yield self._describe_interfaces()
            yield stop.cause if traced is None or traced.stopped_at is not stop else traced.summary
        else:
            yield self._describe_interfaces()
            chance = next((hop for hop in hops if hop.passes is None), None)
            yield chance.cause if chance else "the cause is unknown"
            yield f"the datagram was last seen {self._last_place(hops)}"
            yield from (hop.unknown for hop in hops if hop.kind is HopKind.ROUTER)

    def _is_traceable(self) -> bool:
        """Return False if a program has joined on an interface that the trace knows nothing about."""
        return not self._joined or self.target.interface in self._joined or not self.target.managed

    def _describe_interfaces(self) -> str:
        """State which interfaces the two programs use, if that choice may be the mistake."""
        plan, sent = self._network.plan, self.sent
        domain = self._network.domain(self.target.name)
        has_choice = any(host.switch in domain for host in plan.interfaces_of(sent.host)) or any(
            map(self._is_on_link, plan.interfaces_of(self._log.host))
        )
        if self._is_traceable() and (self._is_on_link(self.target) or not has_choice or not self._joined):
            return ""
        return (
            f"{sent.host} sends on {sent.interface}, but {self._log.host} has joined {sent.group} on "
            f"{', '.join(self._joined)}, which the scenario does not put in the same network"
        )

    def _last_place(self, hops: list[Hop]) -> str:
        for hop in reversed(hops[1:]):
            if hop.port in self._interfaces_reached(hop.device, MAX_TRANSIT_S, outgoing=True):
                return f"leaving {hop.device} on {hop.port}"
            if interfaces := self._interfaces_reached(hop.device, MAX_TRANSIT_S):
                return f"arriving at {hop.device} on {interfaces[0]}"
        return f"leaving {self.sent.host} on {self.sent.interface}"

"""The part that each host plays in a multicast flow, with the host's evidence about that flow."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass
from functools import cached_property
from ipaddress import ip_address, ip_network

from _mcast_site.diagnosis.cluster_location import network_of
from _mcast_site.diagnosis.fact_index import FactIndex
from _mcast_site.facts.canonical import parse_ip_address
from _mcast_site.facts.firewall import FirewallRules
from _mcast_site.facts.flows import EmptyCapture, MembershipList, MulticastRoute
from _mcast_site.facts.host_multicast import GroupCaptured, HostAddress
from _mcast_site.facts.hosts import RouteTable, UdpSocket
from _mcast_site.model.flows import Flow, FlowOrigin
from .host_state import HostFacts, host_states

_HOST_FACTS = (
    FirewallRules,
    MembershipList,
    MulticastRoute,
    RouteTable,
    UdpSocket,
    GroupCaptured,
    EmptyCapture,
)


@dataclass(frozen=True, kw_only=True)
class Endpoint:
    """One host's view of a flow.

    ``is_assumed`` is True if the host counts as a receiver only because the input shows no other receiver.
    """

    flow: Flow
    host: HostFacts
    captures: tuple[GroupCaptured, ...]
    routes: tuple[MulticastRoute, ...]
    is_assumed: bool

    @property
    def sends(self) -> bool:
        """Whether the host is known to send the flow."""
        return self.host.name in self.flow.senders

    @property
    def receives(self) -> bool:
        """Whether the host is known or assumed to be a receiver."""
        return self.host.name in self.flow.receivers or self.is_assumed

    def is_specified(self, name: str) -> bool:
        """Return whether the user specified a field of the flow."""
        return self.flow.origins.get(name) is FlowOrigin.OPTION

    @property
    def specified_interfaces(self) -> list[str]:
        """The interface that the user specified, unless this host is known to lack it."""
        is_absent = self.host.lists_all_addresses and self.flow.interface not in self.host.interfaces
        return [self.flow.interface] if self.is_specified("interface") and not is_absent else []

    @property
    def source(self) -> str:
        """The address of another host that sends the flow, or an empty string if it is unknown."""
        captured = (capture.source for capture in self.arrivals if parse_ip_address(capture.source))
        return next(captured, "" if self.sends else self.flow.source)

    def may_route_elsewhere(self, interface: str) -> bool:
        """Return whether the host has other networks, and no known route to the source on an interface."""
        routes = [r for table in self.host.all(RouteTable) for r in table.routes if interface in r.interfaces]
        if any(ip_address(self.source) in ip_network(route.destination) for route in routes):
            return False
        others = (
            name for name in self.host.addressed - {interface, "lo", ""} if not self.host.is_for_guests(name)
        )
        return any(others) and interface not in self.interfaces_towards(self.source)

    @cached_property
    def arrivals(self) -> list[GroupCaptured]:
        """The captured datagrams that came from other hosts."""
        own = {fact.ip for fact in self.host.all(HostAddress)}
        return [capture for capture in self.captures if not capture.is_outgoing and capture.source not in own]

    @cached_property
    def empty_captures(self) -> list[EmptyCapture]:
        """The captures that show nothing, although their filter selects the flow."""
        own = {self.flow.group, self.flow.source, str(self.flow.port)}
        return [capture for capture in self.host.all(EmptyCapture) if own.intersection(capture.selectors)]

    @cached_property
    def joined(self) -> list[str]:
        """The interfaces on which the host has joined the group."""
        entries = (entry for listing in self.host.all(MembershipList) for entry in listing.entries)
        return list(dict.fromkeys(interface for group, interface in entries if group == self.flow.group))

    def interfaces_towards(self, *addresses: str) -> list[str]:
        """Return the interfaces whose subnet contains one of the addresses."""
        targets = [
            target for text in addresses for target in parse_ip_address(text) if not target.is_link_local
        ]
        assigned = (fact for fact in self.host.all(HostAddress) if fact.interface)
        near = (fact for fact in assigned if any(t in network_of(fact) for t in targets))
        return list(dict.fromkeys(fact.interface for fact in near))

    @cached_property
    def incoming(self) -> list[str]:
        """The interfaces on which the flow arrives or should arrive. It is empty if they are unknown."""
        captured = list(dict.fromkeys(capture.interface for capture in self.arrivals if capture.interface))
        # The kernel delivers the datagrams of a bridge port, bond member or trunk on an upper interface.
        found = [self._top(name) for name in captured]
        return found or self.specified_interfaces or self.interfaces_towards(self.source)

    def _top(self, name: str) -> str:
        link = self.host.interfaces.get(name)
        uppers = [other.name for other in self.host.interfaces.values() if link in self.host.stack(other)]
        joined = (
            other for other in self.joined if name == other or other in uppers or other.startswith(f"{name}.")
        )
        addressed = [other for other in uppers if other in self.host.addressed]
        return next(joined, addressed[0] if len(addressed) == 1 else name)


def flow_endpoints(case: FactIndex) -> list[Endpoint]:
    """Return each combination of a flow and a host with relevant output. Use it through ``case.derived``."""
    names = dict.fromkeys(fact.where for kind in _HOST_FACTS for fact in case.all(kind))
    named = {host for flow in case.traffic.flows for host in (*flow.senders, *flow.receivers)}
    names |= dict.fromkeys(fact.where for fact in case.all(HostAddress) if fact.where in named)
    hosts = [case.derived(host_states)[name] for name in names]
    return [endpoint for flow in case.traffic.flows for endpoint in _endpoints(case, flow, hosts)]


def _endpoints(case: FactIndex, flow: Flow, hosts: list[HostFacts]) -> Iterator[Endpoint]:
    has_receiver = any(host.name in flow.receivers for host in hosts)
    for host in hosts:
        routes = tuple(route for route in host.all(MulticastRoute) if route.group == flow.group)
        is_excluded = bool(host.name) and flow.origins.get("receivers") is FlowOrigin.OPTION
        yield Endpoint(
            flow=flow,
            host=host,
            captures=tuple(c for c in case.all(GroupCaptured) if c.where == host.name and c.belongs_to(flow)),
            routes=routes,
            is_assumed=not (has_receiver or is_excluded or routes or host.name in flow.senders),
        )

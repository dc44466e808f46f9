"""Apply the diagnosis rules to one flow's passage through one host, whose interfaces are known.

The rules see only the routes of that passage, so a fault that affects another flow or another interface is
not reported. The checks are tried in the order in which the kernel handles a datagram.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator, Sequence
from dataclasses import dataclass, replace

from _mcast.net.protocols.firewall.conditions import Field
from _mcast.net.protocols.firewall.outcomes import Extent
from ..facts.firewall import FirewallRules
from ..facts.flows import MembershipList, MulticastRoute
from ..facts.host_multicast import HostAddress, KernelSetting
from ..facts.hosts import RouteTable
from ..facts.observation import Fact
from ..model.flows import Flow, FlowOrigin
from .fact_index import FactIndex
from .graded_findings import Graded
from .rule_types import Weight
from .topics.firewall.firewall_findings import describe_drops
from .topics.firewall.flows import EPHEMERAL_PORT, HostFlow, Purpose
from .topics.firewall.host_firewall import host_firewalls
from .topics.hosts.endpoints import Endpoint
from .topics.hosts.host_state import host_states
from .topics.multicast import flow_findings

_AREAS: dict[type, str] = {
    FirewallRules: "firewall rules",
    RouteTable: "routes",
    KernelSetting: "rp_filter",
    MulticastRoute: "multicast routes",
    MembershipList: "memberships",
}
_SPECIFIED = dict.fromkeys(("group", "port", "ttl", "interface", "receivers"), FlowOrigin.OPTION)


@dataclass(frozen=True, slots=True, kw_only=True)
class Fault:
    """A finding about a passage. ``kind`` is "firewall", "rp-filter", "route", "ttl" or "membership"."""

    kind: str = ""
    text: str = ""
    remedy: str = ""
    is_certain: bool = False


@dataclass(frozen=True, slots=True, kw_only=True)
class PassageResult:
    """The first certain fault, or else a possible or an empty fault, and the areas that were checked."""

    fault: Fault
    checked: tuple[str, ...]
    is_routed: bool
    changes_ttl: bool


def check_passage(
    facts: Sequence[Fact], host: str, flow: Flow, addresses: tuple[str, str], *, size: int
) -> PassageResult | None:
    """Check a flow that enters and leaves a host through the interfaces that have the given addresses.

    The first address is empty for the sender, and the second for the receiver. ``size`` is the size of the IP
    packets. Return None if no interface has one of the addresses.
    """
    case = FactIndex.of(facts)
    names = {fact.ip: fact.interface for fact in case.all(HostAddress)}
    if host not in case.derived(host_states) or not all(names.get(own) for own in addresses if own):
        return None
    incoming, outgoing = (names.get(address, "") for address in addresses)
    passage = _Passage(case, host, replace(flow, interface=incoming, origins=_SPECIFIED), outgoing, size)
    faults = list(passage.faults())
    firewall = case.derived(host_firewalls).get(host)
    return PassageResult(
        fault=min(faults, key=lambda fault: not fault.is_certain, default=Fault()),
        checked=tuple(area for kind, area in _AREAS.items() if case.all(kind)),
        is_routed=passage.route is not None,
        changes_ttl=firewall is not None and firewall.modifies(Field.HOPS),
    )


class _Passage:
    """The checks for a flow that arrives on ``flow.interface`` and leaves through ``outgoing``."""

    def __init__(self, case: FactIndex, host: str, flow: Flow, outgoing: str, size: int) -> None:
        self._case = case
        self._host = host
        self._flow = flow
        self._outgoing = outgoing
        self._size = size
        routes = [route for route in case.all(MulticastRoute) if route.group == flow.group]
        own = [route for route in routes if route.source == flow.source]
        self._routes = own or [route for route in routes if not route.source]
        self.route: MulticastRoute | None = None
        """The part of the multicast route that forwards the flow between the two interfaces."""
        for route in self._routes:
            if route.incoming == flow.interface and outgoing in dict(route.outgoing):
                self.route = replace(route, outgoing=((outgoing, dict(route.outgoing)[outgoing]),))

    def faults(self) -> Iterator[Fault]:
        """Yield the faults that affect the passage."""
        if not self._flow.interface:
            yield from self._firewall_faults()
            return
        yield from self._apply("rp-filter", flow_findings.find_reverse_path_failure, Weight.PROVES)
        if not self._outgoing:
            yield from self._apply("membership", flow_findings.find_missing_join, Weight.PROVES)
            yield from self._apply("membership", flow_findings.find_misplaced_join, Weight.POINTS)
        elif self.route is not None:
            yield from self._apply("ttl", flow_findings.find_expiring_ttl, Weight.PROVES, (self.route,))
        yield from self._firewall_faults()
        if self._outgoing and self.route is None:
            yield self._missing_route()

    def _apply(
        self,
        kind: str,
        check: Callable[[FactIndex, Endpoint], Iterable[Graded]],
        proof: Weight,
        routes: tuple[MulticastRoute, ...] = (),
    ) -> Iterator[Fault]:
        """Apply a rule to the host as a receiver. ``proof`` is the weight of a certain finding."""
        end = Endpoint(
            flow=replace(self._flow, receivers=(self._host,)),
            host=self._case.derived(host_states)[self._host],
            captures=(),
            routes=routes,
            is_assumed=False,
        )
        for weight, finding in check(self._case, end):
            is_certain = weight is not None and weight >= proof
            yield Fault(kind=kind, text=finding.text, remedy=finding.remedy, is_certain=is_certain)

    def _missing_route(self) -> Fault:
        """Describe a router's lack of a route. Without any cache entry, a program may relay the flow."""
        flow = self._flow
        wanted = f"from {flow.interface} to {self._outgoing}"
        if not self._routes:
            return Fault(kind="route", text=f"{self._host} has no multicast route for {flow.group} {wanted}")
        route = self._routes[0]
        text = f"{self._host} {route.describe()}" + (f", and not {wanted}" if route.is_usable else "")
        remedy = f"make the routing daemon forward {flow.group} {wanted}"
        return Fault(kind="route", text=text, remedy=remedy, is_certain=True)

    def _firewall_faults(self) -> Iterator[Fault]:
        firewall, flow = self._case.derived(host_firewalls).get(self._host), self._flow
        packets = HostFlow(
            purpose=Purpose.APPLICATION,
            protocol=flow.protocol,
            is_outgoing=not flow.interface,
            source=flow.source,
            destination=flow.group,
            source_port=flow.port and EPHEMERAL_PORT,
            destination_port=flow.port,
            interface=flow.interface or self._outgoing,
            routed_to=self._outgoing if flow.interface else "",
            size=self._size,
            ttl=flow.ttl,
        )
        drop = None if firewall is None else firewall.drop(packets)
        # A rule whose counter is 0 has dropped nothing, and a rule for larger packets does not apply.
        if firewall is None or drop is None or drop.packets == 0 or drop.extent is Extent.LARGE:
            return
        if packets.routed_to and self.route is None:
            # Without a route, the datagrams reach only the chains that also apply to local delivery.
            local = firewall.drop(replace(packets, routed_to=""))
            if local is None or (local.chain, local.rule) != (drop.chain, drop.rule):
                return
        for finding in filter(None, describe_drops(self._case, [drop])):
            is_certain = drop.extent is Extent.ALL
            yield Fault(kind="firewall", text=finding.text, remedy=finding.remedy, is_certain=is_certain)

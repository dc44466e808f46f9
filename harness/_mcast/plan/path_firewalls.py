"""Evaluate the firewalls on the path of a unicast packet that the model does not send itself."""

from collections.abc import Iterator
from dataclasses import replace
from ipaddress import IPv6Interface

from ..net.protocols.firewall.host import HostFirewall
from ..net.protocols.firewall.packet import Direction, OwnAddress, Packet
from ..net.protocols.firewall.rules import FirewallVerdict, TooManyRulesError, UnsupportedRuleError
from .router_rules import RouterFirewall, command_histories
from .topology.next_hops import NextHops
from .types.model import Plan, PlanHost

_UNCERTAIN = FirewallVerdict(passes=True, is_certain=False)


def host_verdict(plan: Plan, host: PlanHost, direction: Direction, packet: Packet) -> FirewallVerdict:
    """Return the verdict of a host's ``firewall`` rules. It is uncertain if they cannot be evaluated."""
    addresses: list[OwnAddress] = [plan.address_of(host)]
    if host.address6 is not None:
        addresses.append(IPv6Interface((host.address6, plan.prefix_length6)))
    try:
        firewall = HostFirewall.of(host.firewall, addresses)
        return FirewallVerdict(passes=True) if firewall is None else firewall.evaluate(direction, packet)
    except TooManyRulesError, UnsupportedRuleError:
        return _UNCERTAIN


class PathFirewalls:
    """Applies the firewalls between two interfaces to a packet.

    The number and order of the verdicts depend only on the path, so those of two packets can be paired.
    """

    def __init__(self, plan: Plan) -> None:
        self._plan = plan
        self._next_hops = NextHops(plan.hosts, plan.links)

    def verdicts(
        self, sender: PlanHost, receiver: PlanHost, packet: Packet
    ) -> Iterator[tuple[str, FirewallVerdict]]:
        """Yield the name and verdict of both hosts, and of the routers between them."""
        for host, direction in ((sender, Direction.OUT), (receiver, Direction.IN)):
            if host.firewall:
                local = replace(packet, interface=host.interface)
                yield host.owner, host_verdict(self._plan, host, direction, local)
        yield from self.router_verdicts(sender, receiver, packet)

    def router_verdicts(
        self, sender: PlanHost, receiver: PlanHost, packet: Packet
    ) -> Iterator[tuple[str, FirewallVerdict]]:
        """Yield a router's name and verdict for each set of rules that it has during the run."""
        for ingress, egress in self._next_hops.path(sender.switch, receiver.switch):
            router = ingress.owner
            arriving = replace(packet, interface=ingress.interface)
            for _, commands in command_histories(self._plan, router):
                firewall = RouterFirewall(self._plan, router, commands)
                try:
                    verdict = firewall.evaluate(arriving, egress.interface)
                except UnsupportedRuleError:
                    verdict = _UNCERTAIN
                yield router, verdict

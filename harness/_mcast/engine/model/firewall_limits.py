"""Rejects the host firewalls that the model cannot evaluate, before and during a run."""

from collections.abc import Sequence
from dataclasses import replace
from functools import lru_cache

from _mcast.errors import ScenarioError
from _mcast.net.protocols.firewall.host import HostFirewall, problems
from _mcast.net.protocols.firewall.loading import load_ruleset
from _mcast.net.protocols.firewall.packet import INTERFACE, LOOPBACK, Direction, OwnAddress, Packet
from _mcast.net.protocols.firewall.rules import MAX_RULES, TooManyRulesError
from _mcast.plan.types.model import FirewallCommand, Plan, PlanHost


def ip_versions(plan: Plan) -> tuple[int, ...]:
    """Return the IP versions of the packets that the model's hosts exchange."""
    return (4, 6) if any(host.address6 or host.link_local for host in plan.hosts) else (4,)


@lru_cache(maxsize=64)
def unsupported_rules(
    commands: tuple[FirewallCommand, ...],
    protocols: tuple[int, ...],
    interfaces: tuple[str, ...],
    versions: tuple[int, ...],
) -> tuple[str, ...]:
    """Like ``problems``, which considers only eth0, but for the given interfaces too."""
    found = list(problems(commands, protocols, versions))
    if interfaces != (INTERFACE,):
        ruleset, _ = load_ruleset(commands)
        for interface in interfaces:
            for rule in ruleset.reachable(protocols, interface=interface, versions=versions):
                found += (f'cannot evaluate "{word}" in "{rule.text}"' for word in rule.unsupported)
    return tuple(dict.fromkeys(found))


class InterfaceFirewall:
    """Applies a host's firewall to the packets of one interface."""

    def __init__(self, host: PlanHost, plan: Plan, addresses: Sequence[OwnAddress]) -> None:
        self._host = host
        self._file = plan.file
        self._rules = HostFirewall.of(host.firewall, addresses)

    def passes(self, direction: Direction, packet: Packet) -> bool:
        """Return whether a packet passes. Raises ScenarioError if the evaluation exceeds its limit."""
        if packet.interface != LOOPBACK:
            packet = replace(packet, interface=self._host.interface)
        try:
            return self._rules is None or self._rules.evaluate(direction, packet).passes
        except TooManyRulesError:
            message = (
                f"{self._host.name}: the model cannot evaluate more than {MAX_RULES} firewall rules for one "
                "packet; run the scenario in a lab with --backend netns"
            )
            raise ScenarioError.for_file(self._file, message) from None

"""The firewalls of simulated routers, which ``linux`` commands load."""

from collections.abc import Sequence
from dataclasses import replace

from _mcast.errors import ScenarioError
from _mcast.net.protocols.firewall.packet import Direction, Packet
from _mcast.net.protocols.firewall.rules import UnsupportedRuleError
from _mcast.plan.router_rules import RouterFirewall, command_histories, has_only_rules
from _mcast.plan.types.devices import HostCommand
from _mcast.plan.types.model import PeerKind, Plan, PlanHost
from .cables import DatagramType


def is_simulated(plan: Plan, host: str) -> bool:
    """Return whether the model can apply a host's Linux state: only the rules of a router without tools."""
    runs_tool = any(plan.host(name).owner == host for tool in plan.tools for name in tool.parties)
    return plan.host(host).kind is PeerKind.ROUTER and not runs_tool and has_only_rules(plan, host)


def find_problems(plan: Plan, router: str) -> tuple[str, ...]:
    """Return the reasons, known before the run, why the model cannot evaluate the rules of a router."""
    found: list[str] = []
    for _, commands in command_histories(plan, router):
        firewall = RouterFirewall(plan, router, commands)
        found += firewall.problems
        # The datagrams of streams are never replies, but those of probe tools and clusters can be.
        if plan.tools and firewall.tracks_connections:
            found.append("cannot track the connections that cross a router")
    return tuple(dict.fromkeys(found))


class ForwardFilter:
    """Applies the rules that ``commands`` have loaded to the packets of a router."""

    def __init__(self, plan: Plan, router: str, commands: Sequence[HostCommand]) -> None:
        self.commands = tuple(commands)
        self._file = plan.file
        self._router = router
        self._firewall = RouterFirewall(plan, router, commands)
        self._results: dict[tuple[DatagramType, str, str], bool] = {}

    def passes(self, kind: DatagramType, ingress: PlanHost, egress: PlanHost) -> bool:
        """Return whether datagrams of a type pass. Raises ScenarioError if a rule cannot be evaluated."""
        key = (kind, ingress.interface, egress.interface)
        if key not in self._results:
            self._results[key] = self._evaluate(*key)
        return self._results[key]

    def _evaluate(self, kind: DatagramType, ingress: str, egress: str) -> bool:
        return self._permits(replace(kind.packet(), interface=ingress), egress, Direction.IN)

    def passes_own(self, interface: str, direction: Direction, packet: Packet) -> bool:
        """Like ``passes``, but for a packet that the router itself receives or sends on an interface."""
        return self._permits(replace(packet, interface=interface), "", direction)

    def _permits(self, packet: Packet, egress: str, direction: Direction) -> bool:
        try:
            return self._firewall.evaluate(packet, egress, direction).passes
        except UnsupportedRuleError as error:
            message = f"{self._router}: the model {error}; run the scenario in a lab with --backend virtual"
            raise ScenarioError.for_file(self._file, message) from None

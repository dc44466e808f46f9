"""The assumption that a VXLAN without a ``port`` uses the standard port instead of the default of Linux."""

from collections.abc import Iterator

from ..assumptions import Assumption, AssumptionCode
from ..net.protocols.firewall.conditions import Condition, Field, simple_conditions
from ..scenario.loader import LoadedVariant
from .firewall_assumptions import command_sequences
from .types.model import Plan
from .types.overlays import PORT
lazy from ..net.protocols.firewall.loading import load_ruleset
lazy from ..net.protocols.firewall.rules import IP_HOOKS

LINUX_PORT = 8472
_REASON = (
    f"the VXLAN is assumed to use UDP port {PORT}, but a filter matches port {LINUX_PORT}, which is the "
    'default of Linux; set "port"'
)


def default_vxlan_ports(variant: LoadedVariant, plan: Plan) -> Iterator[Assumption]:
    """Yield an assumption for each VXLAN without a port, if a filter suggests that it uses port 8472."""
    for name, vxlan in variant.scenario.network.vxlans.items():
        if "port" not in vxlan.model_fields_set and _filters_linux_port(plan):
            yield variant.assumption_at(
                ("network", "vxlans", name), AssumptionCode.VXLAN_PORT, _REASON, vxlan=name
            )


def _filters_linux_port(plan: Plan) -> bool:
    for condition in simple_conditions(_filter_conditions(plan)):
        if condition.field not in {Field.DESTINATION_PORT, Field.DESTINATION_PORT_BYTES}:
            continue
        # A rule for exactly the standard port also separates the two ports, but it confirms the default.
        names_standard_port = condition.holds(PORT - 1) != condition.holds(PORT) != condition.holds(PORT + 1)
        if condition.holds(LINUX_PORT) != condition.holds(PORT) and not names_standard_port:
            return True
    return False


def _filter_conditions(plan: Plan) -> Iterator[Condition]:
    """Yield the conditions of all switch filters, partitions and host firewalls."""
    for switch in plan.switches:
        for switch_filter in switch.filters:
            for entry in switch_filter.rules:
                yield from entry.conditions
    for action in plan.actions:
        for partition in action.partitions or ():
            for entry in partition.rules:
                yield from entry.conditions
    for host, commands in command_sequences(plan):
        ruleset, _ = load_ruleset(commands)
        for interface in plan.interfaces_of(host):
            for rule in ruleset.reachable(interface=interface.interface, hooks=IP_HOOKS):
                yield from rule.conditions

"""Replace the generic interface names of an imported network with those of the site, for its diagram."""

from collections.abc import Mapping, Sequence
from dataclasses import replace

from _mcast.plan.types.model import Plan, PlanSwitch
from _mcast_site.ingest.configs.read import Configuration
from _mcast_site.ingest.draft.hosts.uplinks import Uplink, uplink_at


def with_site_names(plan: Plan, configurations: Sequence[Configuration]) -> Plan:
    """Return a plan that is only fit for drawing. An interface without a configuration keeps its name."""
    hosts = []
    bridged: dict[str, dict[str, Uplink]] = {}
    for host in plan.hosts:
        uplink, chassis = uplink_at(configurations, str(host.address)), plan.switch(host.switch).chassis
        if uplink is None:
            hosts.append(host)
        elif uplink.bridge is not None and chassis.startswith(f"{host.owner}-"):
            # The interface is itself the port of the node's bridge, so the link has only one name.
            bridged.setdefault(chassis, {})[host.name] = uplink
            hosts.append(replace(host, interface=""))
        else:
            hosts.append(replace(host, interface=uplink.port))
    switches = [_rename_ports(switch, bridged.get(switch.chassis, {})) for switch in plan.switches]
    return replace(plan, hosts=tuple(hosts), switches=tuple(switches))


def _rename_ports(bridge: PlanSwitch, uplinks: Mapping[str, Uplink]) -> PlanSwitch:
    """Rename the ports of a node's bridge. ``uplinks`` is keyed by the node's interfaces on that bridge."""
    members = next((uplink.bond.members for uplink in uplinks.values() if uplink.bond), ())
    # A scenario numbers the members of a bond in the order of the configuration.
    cards = {f"eno{number}": name for number, name in enumerate(members, 1)}
    ports = []
    for port in bridge.ports:
        label = uplinks[port.peer].interface if port.peer in uplinks else port.label
        ports.append(
            replace(port, label=label, members=tuple(cards.get(name, name) for name in port.members))
        )
    return replace(bridge, ports=tuple(ports))

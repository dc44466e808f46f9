"""Plan the packet filters of switches from ACLs, protected ports, private VLANs and the FORWARD chains of
Linux bridges.
"""

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace
from ipaddress import IPv4Network, IPv6Network

from _mcast.scenario.profiles import DataPlane
from _mcast.scenario.sections.switches import Switch
from ..resolve.names import ErrorCollector
from ..types.devices import PlanHost, PlanSwitch
from ..types.filters import FilterKind, SwitchFilter
from .switch_entry import MlagPorts, SwitchEntry
lazy from .acls import AclPlanner
lazy from .bridge_firewall import plan_bridge_firewalls
lazy from .private_vlans import plan_private_vlans

_LINK_LOCAL = IPv6Network("fe80::/64")


def apply_port_filters(
    switches: tuple[PlanSwitch, ...],
    entries: Mapping[str, SwitchEntry],
    errors: ErrorCollector,
    hosts: Sequence[PlanHost],
    subnet6: IPv6Network,
    mlag_ports: MlagPorts,
) -> tuple[PlanSwitch, ...]:
    """Return copies of the planned broadcast domains with their packet filters added.

    ``entries`` maps the name of each physical switch to its definition in the scenario file. ``hosts`` and
    ``subnet6`` determine which NAT rules of a bridge can apply.
    """
    if not any(_has_filters(entry.written) for entry in entries.values()):
        return switches
    acls = AclPlanner(entries, mlag_ports, errors)
    private = plan_private_vlans(switches, entries, errors)
    addresses = [IPv4Network(host.address) for host in hosts]
    firewalls = plan_bridge_firewalls(switches, entries, errors, hosts, (*addresses, subnet6, _LINK_LOCAL))
    filtered = []
    for switch in (firewalls.get(switch.name, switch) for switch in switches):
        entry = entries.get(switch.chassis)
        if entry is None or switch.is_bond:
            filtered.append(switch)
            continue
        filters = (
            *acls.filters(switch, entry),
            *_protected_ports(switch, entry, errors),
            *private.get(switch.name, ()),
            *switch.filters,
        )
        filtered.append(replace(switch, filters=filters))
    return tuple(filtered)


def _has_filters(written: Switch) -> bool:
    return bool(
        written.acls
        or written.forward_firewall
        or any(port.protected or port.promiscuous for port in written.ports.values())
        or any(vlan.private for vlan in (written.vlans or {}).values())
    )


def _protected_ports(
    switch: PlanSwitch, entry: SwitchEntry, errors: ErrorCollector
) -> Iterator[SwitchFilter]:
    ports = [port for port in switch.ports if (written := entry.port(port.label)) and written.protected]
    if len(ports) < 2:
        return
    if switch.data_plane is DataPlane.OPENVSWITCH:
        errors.add(
            (*entry.loc, "ports", ports[0].label, "protected"),
            'protected ports are not supported on a real Open vSwitch; add "emulated: on" to the switch',
        )
    names = tuple(port.name for port in ports)
    line = (
        "" if any(port.line or port.lines for port in ports) else errors.scenario_line((*entry.loc, "ports"))
    )
    yield SwitchFilter(kind=FilterKind.PROTECTED, ingress=names, egress=names, line=line)

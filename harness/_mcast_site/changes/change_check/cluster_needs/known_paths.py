"""Give the comparison of the changed lines the facts that only the traced needs show."""

from dataclasses import replace

from _mcast.config.link_rules import Segment
from _mcast_site.changes.needs.assessment import Assessment
from _mcast_site.changes.needs.delivery import Health
from _mcast_site.changes.needs.end_state.edge_ports import EdgePorts
from _mcast_site.changes.needs.end_state.subnets import configured_nodes
from _mcast_site.changes.needs.state import SiteState, link_addresses
from _mcast_site.ingest.address_references import address_references, is_service_file
from _mcast_site.ingest.load import Site
from ..inventory import Inventory
from ..needs_check import NeedsCheck
from .guest_gateways import node_gateways


def with_known_paths(inventory: Inventory, needs: NeedsCheck, new_site: Site) -> Inventory:
    """Return an inventory with the ports of all cards, and with the routers and trunks that no need uses."""
    state = needs.new
    card_ports = set()
    for card, cable in state.cables.items():
        if cable.is_known and cable.switch in state.switches and card.host in state.running:
            card_ports.add((cable.switch, state.switches[cable.switch].group(cable.port).name))
    gateways: set[str] = set()
    for gateway in node_gateways(state):
        gateways.update(state.switching.address_owners.get(gateway, ()))
    is_on_link = _is_on_link(needs.before) and _is_on_link(needs.after)
    return replace(
        inventory,
        card_ports=frozenset(card_ports),
        traces_routers=bool(gateways),
        is_on_link=is_on_link,
        idle_trunks=_idle_trunks(needs.after, new_site) if is_on_link else {},
    )


def further_link_ports(state: SiteState) -> set[tuple[str, str]]:
    """Return the ports and LAGs that lead to the nodes' further corosync links without a host bridge."""
    ports: set[tuple[str, str]] = set()
    for node, config in state.running.items():
        host = state.hosts[node]
        for address in list(link_addresses(config, node).values())[1:]:
            own = None if address is None else host.find(address)
            if own is None:
                continue
            for path in host.exits[own.interface]:
                if not host.device.bridges.keys().isdisjoint((own.interface, *path.layers)):
                    continue
                for _, port in state.switching.carriers(node, path.uplink):
                    ports.update(port.members)
    return {(switch, state.switches[switch].group(port).name) for switch, port in ports}


def _is_on_link(assessment: Assessment) -> bool:
    """Return whether all nodes have files, and every connection of a need certainly stays in its subnet."""
    state = assessment.state
    if not state.has_all_node_files:
        return False
    if any(need.health is Health.UNKNOWN for need in assessment.needs.values()):
        return False
    for connection in assessment.connections:
        hop = state.hosts[connection.sender].next_hop(connection.destination)
        if hop is None or hop.address != connection.destination:
            return False
    return True


def _idle_trunks(assessment: Assessment, site: Site) -> dict[tuple[str, str], set[int]]:
    """Return the VLANs of the nodes' subnets that each uplink carries only because it carries all VLANs.

    A subnet with a gateway or with an unknown storage server may need the uplink.
    """
    state = assessment.state
    if any(cable.is_guess for cable in state.cables.values()):
        return {}
    references = [entry for entry in address_references(site.inputs) if is_service_file(entry.member)]
    servers = [entry.address for entry in references if not state.owner_of(entry.address)]
    local: set[Segment] = set()
    shared: set[Segment] = set()
    for host in configured_nodes(state):
        outside = [*servers, *(route.gateway for route in host.routes if route.gateway)]
        for interface, address in host.addresses:
            segments = assessment.tracer.entrance(host, interface).segments
            if any(ip in address.network and ip != address.network.network_address for ip in outside):
                shared |= state.switching.domain(segments)
            else:
                local |= set(segments)
    edges = EdgePorts(state)
    idle: dict[tuple[str, str], set[int]] = {}
    for edge in edges.reached_from(local - shared):
        if edge.tag is not None and not edges.indicates_device(edge):
            for member in edge.port.members:
                idle.setdefault(member, set()).add(edge.tag)
    return idle

"""Make OLD agree with the user's statement that its multicast works, or that it is lost.

If the profiles lose multicast that works, either the switches flood it, or the input lacks the querier. The
model floods, which gives the result of both explanations as long as the conditions for snooping are the same.
"""

from collections.abc import Iterator, Sequence
from dataclasses import replace
from itertools import chain

from _mcast.assumptions import AssumptionCode
from _mcast.engine.runner.sensitivity import unknown_of
from _mcast.net.protocols.firewall.packet import Direction
from _mcast.net.wire.membership import Address
from _mcast_site.changes.needs.packets import denies_packet
from _mcast_site.ingest.draft.measured_profiles import list_alternatives
from _mcast_site.ingest.draft.switches.settings import vlan_settings
from _mcast_site.ingest.load import Site
from _mcast_site.ingest.site_network.hosts import OwnAddress
from _mcast_site.model.changes import FaultConditions, SelectedDefault
from _mcast_site.model.port_index import member_vlans
from _mcast_site.model.vlan_ranges import format_vlans
from _mcast_site.site_options import MULTICAST_LOST
from ..assessment import Assessment
from ..catalogue import multicast_connections, multicast_group
from ..delivery import Connection, Health
from ..membership_filters import membership_filter, membership_messages
from ..multicast import MulticastDelivery
from ..state import SiteState
from ..switching import ActivePort
from ..unknown_queriers import entry_vlans, querier_trunks
from ..versions import Versions


def multicast_members(state: SiteState) -> dict[str, OwnAddress]:
    """Return the address on which each running node receives the cluster's multicast."""
    members = {}
    for connection in multicast_connections(state):
        host = state.hosts.get(connection.receiver)
        if host is not None and (address := host.find(connection.destination)):
            members[connection.receiver] = address
    return members


def lost_connections(state: SiteState) -> list[Connection]:
    """Return the multicast connections that are broken, for any reason."""
    assessment, connections = Assessment(state), multicast_connections(state)
    return [each for each in connections if assessment.outcome(each).health is Health.BROKEN]


def vlans_to_flood(old: SiteState) -> frozenset[int]:
    """Return the cluster's VLANs if flooding them avoids a loss of multicast, or else an empty set."""
    lost = lost_connections(old)
    if not lost:
        return frozenset()
    vlans = frozenset(entry_vlans(old, multicast_members(old)))
    return vlans if len(lost_connections(_flooding(old, vlans))) < len(lost) else frozenset()


def _flooding(state: SiteState, vlans: frozenset[int]) -> SiteState:
    return replace(state, setting=replace(state.setting, flooded_vlans=vlans))


def with_stated_multicast(versions: Versions, site: Site) -> Versions:
    """Return versions whose OLD has the stated multicast, or else an assumption about the contradiction."""
    stated, old = site.options.multicast, versions.states[0]
    if not stated or not multicast_connections(old):
        return versions
    is_lost = stated == MULTICAST_LOST
    if bool(lost_connections(old)) == is_lost:
        return versions
    if is_lost and not versions.states[1].config.transport.needs_multicast:
        return versions  # The cause does not matter, and ``with_lost_multicast`` adds the loss.

    setting, file = old.setting, site.arguments[0] if site.arguments else ""
    if vlans := vlans_to_flood(old):
        setting = replace(setting, flooded_vlans=vlans)
        reason = f"multicast works today, so the switches are assumed to flood {format_vlans(sorted(vlans))}"
        assumption = AssumptionCode.QUERIER.assumption(file=file, reason=reason)
    elif is_lost and (selected := _default_that_loses_multicast(old)):
        # This guess lets a useless repair fail. It withholds a pass, because the real cause may differ.
        setting = replace(setting, conditions=replace(setting.conditions, default=selected))
        reason = f"multicast is assumed to be lost because {selected.text}"
        assumption = AssumptionCode.PROFILE_VALUE.assumption(
            file=file, reason=reason, reversed_by=selected.key
        )
    else:
        reason = f"--multicast {stated} contradicts the files of OLD"
        assumption = AssumptionCode.START_MISMATCH.assumption(file=file, reason=reason)
    states = tuple(replace(state, setting=setting) for state in versions.states)
    return replace(versions, states=states, assumptions=(assumption, *versions.assumptions))


def alternative_defaults(old: SiteState) -> Iterator[SelectedDefault]:
    """Yield the alternatives to the unverified vendor defaults on which the cluster's multicast depends."""
    defaults = MulticastDelivery(old).used_defaults(multicast_connections(old)[0])
    return list_alternatives(map(unknown_of, defaults))


def _default_that_loses_multicast(old: SiteState) -> SelectedDefault | None:
    for selected in alternative_defaults(old):
        if lost_connections(old.with_conditions(FaultConditions(default=selected))):
            return selected
    return None


def untested_condition(old: SiteState, state: SiteState) -> str:
    """Name a condition for snooping that differs from OLD, if a state needs the flooding that OLD implies.

    Return an empty string if there is no such condition.
    """
    if not old.setting.flooded_vlans:
        return ""
    before = _snooping_conditions(old)
    changed = [name for name, value in _snooping_conditions(state).items() if value != before.get(name, [])]
    if not changed or lost_connections(_flooding(state, frozenset())) == lost_connections(state):
        return ""
    return changed[0]


def _snooping_conditions(state: SiteState) -> dict[str, object]:
    """Return the settings that would matter if the switches did snoop, each by its description."""
    vlans, group = state.setting.flooded_vlans, multicast_group(state.config)
    host_queriers = {name for name, host in state.powered_hosts.items() if host.querier_bridges}
    conditions: dict[str, object] = {
        "the multicast group": group,
        "the set of running switches": state.switches.keys() - state.off,
        "the trunks to unknown devices": querier_trunks(state, vlans),
        "the queriers on hosts": host_queriers,
    }
    for name, switch in state.switches.items():
        device = switch.device
        conditions[f"the snooping of {name}"] = [vlan_settings(device, vlan) for vlan in sorted(vlans)]
        for port in (*device.ports.values(), *device.lags.values()):
            if vlans & member_vlans(port):
                filters = device.acls.get(port.acl_in), device.acls.get(port.acl_out), port.refused_groups
                conditions[f"the filters of {port.name} on {name}"] = list(filter(None, filters))
    for link in state.setting.links:
        for name, end in link.ends:
            if end and name in state.switches:
                switch = state.switches[name]
                carried = vlans & member_vlans(switch.group(end))
                conditions[f"the uplink {end} of {name}"] = switch.is_enabled(end), carried
    for name, address in multicast_members(state).items():
        firewall = state.firewall(name)
        sources = _unknown_query_sources(address)
        found = membership_filter(state.hosts[name], firewall, address, group, sources) if firewall else None
        if found is not None:
            conditions[f"the IGMP rules of {name}"] = found.commands
    return conditions


def _unknown_query_sources(address: OwnAddress) -> tuple[Address, ...]:
    """Return sample sources for an unknown querier, which may have no address, or any in the subnet."""
    subnet = address.value.network
    return type(address.value.ip)(0), subnet.network_address + 1, subnet[-1] - 1


def new_obstacle_to_unknown_querier(old: SiteState, state: SiteState) -> str:
    """Name a filter or uplink that begins to separate a node from an unknown querier, or return ""."""
    before, after = multicast_members(old), multicast_members(state)
    vlans = frozenset(entry_vlans(state, after))
    old_trunks, trunks = querier_trunks(old, entry_vlans(old, before)), querier_trunks(state, vlans)
    if state.switches and not trunks:
        if not (before and old_trunks):
            return ""
        switch, name = old_trunks[0]
        return f"{name} on {switch}"
    uplinks = [trunk for trunk in old_trunks if trunk in trunks]
    for node in sorted(before.keys() & after.keys()):
        earlier = _node_obstacles(old, node, before[node], vlans)
        compared = [(earlier, _node_obstacles(state, node, after[node], vlans))]
        # The querier may be behind any uplink, so an earlier filter on one uplink does not excuse another.
        for uplink in uplinks:
            earlier = _uplink_obstacles(old, uplink, before[node])
            compared.append((earlier, _uplink_obstacles(state, uplink, after[node])))
        for old_obstacles, obstacles in compared:
            for message, obstacle in obstacles.items():
                if message not in old_obstacles:
                    return obstacle
    return ""


def _uplink_obstacles(state: SiteState, uplink: tuple[str, str], address: OwnAddress) -> dict[int, str]:
    """Return the obstacles on a trunk or LAG whose far end is not in the input."""
    switch, name = uplink
    members = state.switches[switch].port(name).members or [name]
    return _obstacles(state, address, state.switching.enabled_ports((switch, member) for member in members))


def _node_obstacles(
    state: SiteState, node: str, address: OwnAddress, vlans: frozenset[int]
) -> dict[int, str]:
    """Return the obstacles on a node, on its ports and on the trunks between the switches."""
    ports = [port for port in state.switching.ports.values() if not vlans.isdisjoint(port.vlans)]
    own_ports = [port for port in ports if port.cards and port.cards[0].host == node]
    trunks = [port for port in ports if not port.cards and port.vlans != {port.untagged}]
    return _obstacles(state, address, trunks, own_ports, node)


def _obstacles(
    state: SiteState,
    address: OwnAddress,
    trunks: Sequence[ActivePort],
    own_ports: Sequence[ActivePort] = (),
    node: str = "",
) -> dict[int, str]:
    """Map the position of each dropped query or report to the filter that drops it.

    The filters are the access lists of the ports, and the firewall of ``node`` if one is named.
    """
    messages = membership_messages(address, multicast_group(state.config), _unknown_query_sources(address))
    obstacles = {}
    for position, (direction, packet) in enumerate(messages):
        if node and not state.decide(node, direction, packet).passes:
            obstacles[position] = f"the firewall of {node}"
        ingress, egress = (trunks, own_ports) if direction is Direction.IN else (own_ports, trunks)
        lists = [port.acls_in for port in ingress] + [port.acls_out for port in egress]
        for acl in chain.from_iterable(lists):
            if denies_packet(acl.entries, packet):
                obstacles[position] = f"the access list {acl.name}"
    return obstacles

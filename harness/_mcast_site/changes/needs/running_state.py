"""Correct the state that the files of a site describe with the running state that its archives show."""

from collections.abc import Mapping, Sequence
from dataclasses import replace

from _mcast.config.cluster import ClusterConfig
from _mcast_site.facts.hosts import Interface, Neighbour
from _mcast_site.ingest.cluster_inputs.config_copies import cluster_differences
from _mcast_site.ingest.configs.host_facts import depends_on_dhcp
from _mcast_site.ingest.configs.linux.running_state import RUNNING_STATE
from _mcast_site.ingest.host_inputs import RunningState, network_files
from _mcast_site.ingest.load import Site
from _mcast_site.ingest.site_network.hosts import Host
from _mcast_site.ingest.site_network.inactive_interfaces import inactive_interfaces
from _mcast_site.ingest.site_network.wiring import Card
from _mcast_site.model.devices import Device
from _mcast_site.model.names import match_device_name
from .assessment import Assessment
from .catalogue import corosync_connections
from .cluster_versions import resolve_clusters
from .delivery import Health
from .evidence import SiteEvidence, current_card_names, listing_of, read_evidence
from .state import SiteState, cluster_nodes, link_addresses
from .switching import uplinks_by_card

# --- interfaces ---------------------------------------------------------------------------------------------


def with_listed_interfaces(states: Sequence[SiteState], old: Site) -> tuple[SiteState, ...]:
    """Return the states of a change, in which the hosts lack the interfaces that do not work in OLD.

    This concerns the hosts that are built from their files although they have an archive. An interface stays
    down in a later state until the files start it. No change to the files brings back a card or its carrier.
    """
    evidence = read_evidence(old) if old.inputs.snapshots else None
    if evidence is None:
        return tuple(states)
    start = states[0]
    hosts_by_state = [dict(state.hosts) for state in states]
    for name, old_host in start.hosts.items():
        listing = listing_of(name, evidence.interfaces, old)
        if not listing:
            continue
        down_at_start = unusable_interfaces(old_host, listing, start)
        card_names = current_card_names(name, old)
        for hosts in hosts_by_state:
            host = hosts.get(name)
            if host is None:
                continue
            down = down_at_start & unusable_interfaces(host, listing, start)
            if card_names or not down <= host.down:
                hosts[name] = replace(host, down=host.down | down, card_names=card_names)
    return tuple(replace(state, hosts=hosts) for state, hosts in zip(states, hosts_by_state, strict=True))


def unusable_interfaces(host: Host, listing: Mapping[str, Interface], start: SiteState) -> frozenset[str]:
    """Return the interfaces that the files of a host define, but that do not work according to a listing.

    An interface that the files do not start must be listed as working. A card must be listed with a carrier,
    unless its switch port is shut down in ``start``, because the switch then accounts for the fault.
    """
    if host.configuration is None or host.configuration.platform is RUNNING_STATE:
        return frozenset()
    unusable = failed_profiles(host.device, listing)
    for name in inactive_interfaces(host.configuration, None):
        if name not in listing or not listing[name].is_working:
            unusable.add(name)
    if not listing:
        return frozenset(unusable)
    for card in uplinks_by_card([host]):
        name = card.name
        is_unplugged = name not in listing or _lacks_carrier(listing[name])
        # A card that is down under another name shows that the network tool ignores alternative names.
        is_unplugged |= name in listing and listing[name].name != name and not listing[name].is_enabled
        is_explained = name in listing and _is_shut_down(card, start)
        if is_unplugged and not is_explained:
            unusable.add(name)
    return frozenset(unusable)


def failed_profiles(device: Device, listing: Mapping[str, Interface]) -> set[str]:
    """Return the interfaces that NetworkManager has deactivated, because their DHCP request has timed out."""
    failed = set()
    for name, interface in listing.items():
        if interface.addresses is None or not interface.is_working or not depends_on_dhcp(device, name):
            continue
        has_address = any(not address.startswith("fe80:") for address in interface.addresses)
        if not has_address and not interface.master:
            failed.add(name)
    return failed


def cards_without_carrier(site: Site) -> dict[str, list[str]]:
    """Return the enabled cards without a carrier, for each collected host that also has network files."""
    with_files = {member.host for member in network_files(site.inputs.members)}
    cards: dict[str, list[str]] = {}
    for member in site.selection.members:
        if not isinstance(member, RunningState) or member.host not in with_files:
            continue
        for name, interface in member.listings.state.interfaces.items():
            if _lacks_carrier(interface):
                cards.setdefault(member.host, []).append(name)
    return cards


def recorded_interfaces(host: str, site: Site) -> dict[str, Interface]:
    """Return the interfaces in the archive of a host by their names, or nothing if it has no archive."""
    evidence = read_evidence(site) if site.inputs.snapshots else None
    return {} if evidence is None else listing_of(host, evidence.interfaces, site)


def unplugged_cards(host: str, site: Site) -> set[str]:
    """Return the interfaces that the archive of a host lists as enabled, but without a carrier."""
    return {name for name, interface in recorded_interfaces(host, site).items() if _lacks_carrier(interface)}


def hosts_that_regain_carrier(cards: Mapping[str, list[str]], old: SiteState, new: SiteState) -> set[str]:
    """Return the hosts with one of their ``cards`` on a port that a change enables.

    The running state of such a host lacks the carrier, and often the addresses, that return with the port.
    The host must therefore be built from its files.
    """
    hosts = set()
    for host, names in cards.items():
        node = match_device_name(host, list(old.hosts))
        for name in names:
            if _is_shut_down(Card(node, name), old) and not _is_shut_down(Card(node, name), new):
                hosts.add(host)
    return hosts


def _lacks_carrier(interface: Interface) -> bool:
    return interface.is_enabled and not interface.is_working


def _is_shut_down(card: Card, state: SiteState) -> bool:
    """Return whether the switch port of a card is known and disabled."""
    cable = state.cables.get(card)
    if cable is None or not cable.port or cable.switch not in state.switches:
        return False
    return not state.switches[cable.switch].is_enabled(cable.port)


# --- corosync -----------------------------------------------------------------------------------------------


def with_daemons(state: SiteState, old: Site) -> SiteState:
    """Return the state of OLD with each node's own corosync.conf, and without the stopped daemons."""
    deviating = _deviating_configs(state, old)
    stopped = {_node_of(host, state, old) for host in old.stopped_hosts}
    if not deviating and not stopped:
        return state
    # The first file stands for the whole cluster, so the usual file comes first.
    files = {node: config for node, config in state.files.items() if node not in deviating}
    files.update(deviating)
    running = {}
    for node in state.running:
        is_listed_in_own_file = node in cluster_nodes(files[node])
        if is_listed_in_own_file and node not in stopped:
            running[node] = files[node]
    return replace(state, files=files, running=running)


def with_absent_nodes(state: SiteState, old: Site) -> SiteState:
    """Return the state of OLD, in which the nodes that have disappeared from the network have no power.

    Such a node has no archive and is in no membership. It has announced its shutdown, no longer answers ARP
    requests or has left a multicast ring, and no fault in the files accounts for its absence.
    """
    evidence = read_evidence(old) if old.inputs.snapshots else None
    if evidence is None or evidence.symptom.is_past:
        return state
    memberships = [view.members for view in evidence.symptom.views.values()]
    if not memberships or None in memberships:
        return state
    collected = {_node_of(snapshot.host, state, old) for snapshot in old.inputs.snapshots}
    absent = set()
    for name, node in evidence.names(state.running).items():
        is_seen = node in collected or any(name in members for members in memberships if members)
        if not is_seen and _has_disappeared(node, state, evidence) and _is_reachable(node, state):
            absent.add(node)
    if not absent:
        return state
    running = {node: config for node, config in state.running.items() if node not in absent}
    return replace(state, running=running, off=state.off | absent)


def _has_disappeared(node: str, state: SiteState, evidence: SiteEvidence) -> bool:
    """Return whether a node has been shut down, or has failed to answer every request for its addresses."""
    name = evidence.facts.traffic.name_of(node)
    for incident in evidence.facts.timeline.incidents:
        if incident.planned and incident.ongoing and name in incident.nodes[:1]:
            return True
    addresses = {str(address) for address in link_addresses(state.config, node).values()}
    entries = [entry for entry in evidence.facts.all(Neighbour) if entry.address in addresses]
    if entries and not any(entry.mac for entry in entries):
        return True
    answers = any(entry.state == "REACHABLE" for entry in entries)
    return not answers and _has_left_multicast_ring(node, state, evidence)


def _has_left_multicast_ring(node: str, state: SiteState, evidence: SiteEvidence) -> bool:
    """Return whether a node is gone, although the files deliver all traffic between it and another node.

    A multicast ring sends no unicast to a lost node, so the neighbour tables cannot show that it is off.
    """
    has_majority = 2 * len(evidence.symptom.views) > len(state.files)
    if not state.config.transport.needs_multicast or not has_majority:
        return False
    name = evidence.facts.traffic.name_of(node)
    if not any(name in incident.nodes for incident in evidence.facts.timeline.incidents):
        return False
    return any(node in members and len(members) > 1 for members in Assessment(state).membership.partitions)


def _is_reachable(node: str, state: SiteState) -> bool:
    """Return whether the files let unicast from another node reach a node on any link."""
    assessment = Assessment(state)
    for connection in corosync_connections(state):
        if connection.receiver != node:
            continue
        if assessment.outcome(replace(connection, group=None)).health is not Health.BROKEN:
            return True
    return False


def with_observed_quorum(state: SiteState, old: Site) -> SiteState:
    """Return the state of OLD, with the quorum that the status of the nodes shows."""
    evidence = read_evidence(old)
    if evidence is None:
        return state
    views, nodes = evidence.symptom.views, evidence.names(state.files)
    shows_quorum = all(name in views and views[name].is_quorate for name in nodes)
    inquorate = frozenset(nodes[name] for name in nodes.keys() & views if views[name].is_quorate is False)
    return replace(state, shows_quorum=shows_quorum, seen_without_quorum=inquorate)


def _deviating_configs(state: SiteState, old: Site) -> dict[str, ClusterConfig]:
    """Return the configuration of each node whose corosync.conf or key differs from the usual one."""
    configs = {}
    differing = {difference.file for difference in cluster_differences(old.files)}
    for file in old.files:
        node = _node_of(file.member.host, state, old)
        if not node or file.member.name not in differing:
            continue
        # The file is resolved as the new version of a site that has no other corosync.conf.
        remaining_files = []
        for site_file in old.files:
            is_other_cluster_file = site_file.cluster is not None and site_file is not file
            if not is_other_cluster_file:
                remaining_files.append(site_file)
        with_this_file = replace(old)
        with_this_file.files = remaining_files
        _usual_config, own_config = resolve_clusters([old, with_this_file])
        configs[node] = own_config
    for node, usual_config in state.files.items():
        own_config = state.setting.keys.with_own_key(node, configs.get(node, usual_config))
        if own_config is not usual_config:
            configs[node] = own_config
    return configs


def _node_of(host: str, state: SiteState, site: Site) -> str:
    """Return the node to which the host name of an archive refers, or an empty string."""
    return match_device_name(site.aliases.get(host, host), list(state.files))

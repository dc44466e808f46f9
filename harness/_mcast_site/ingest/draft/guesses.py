"""Reports what the importer had to guess for a draft scenario.

The guesses cover the VLAN, the links between devices, and devices that have no configuration file.
"""

from collections.abc import Collection, Iterable, Iterator, Sequence
from ipaddress import IPv4Network
from itertools import islice

from _mcast.assumptions import Assumption, AssumptionCode
from _mcast_site.model.descriptions import BULK_TRAFFIC, INTERFACE, Certainty
from _mcast_site.model.names import match_device_name, mentions
from _mcast_site.model.neighbours import DiscoveredNeighbour, unclaimed_sources
from _mcast_site.model.port_index import PortIndex
from _mcast_site.model.port_vlans import DEFAULT_VLAN
from ..configs.base.line_coverage import LineStatus
from ..configs.linux.running_state import RUNNING_STATE
from ..configs.read import Configuration
from .attachment_points import AttachmentPoint, interface_names, vlan_mismatch_warning
from .bonds import bond
from .hosts.uplinks import is_host
from .model import DraftNode
from .port_usage import SwitchInterface, trunks_to_unknown_devices
from .progress import DraftProgress
from .switches.settings import vlan_settings
from .vlan import VlanChoice


def guesses(
    site: DraftProgress, choice: VlanChoice, neighbours: Sequence[DiscoveredNeighbour]
) -> Iterator[Assumption]:
    """Yield an assumption for each choice or simplification that the importer made to connect the devices."""
    if not site.files:
        return
    cluster = next((found for found in site.files if found.device.cluster is not None), None)
    yield from _unused_files(site)
    if not site.switches:
        reason = "no switch configuration was given, so all nodes are connected to one generic switch"
        yield _in_file(cluster or site.files[0], AssumptionCode.GENERIC_SWITCH, reason)
        return
    first = next(iter(site.switches))
    if choice.is_guess:
        reason = f"VLAN {site.vlan} is assumed to be the cluster VLAN because {choice.reason}"
        yield site.assume(AssumptionCode.CLUSTER_VLAN, reason, first, f"vlan {site.vlan}")
    if cluster is None:
        reason = "no cluster configuration was given, so a generic multicast stream replaces its traffic"
        yield site.assume(AssumptionCode.GENERIC_TRAFFIC, reason, first)
    for node in site.nodes:
        yield from node_guesses(site, node, cluster)
    for link in site.links:
        if not link.why:
            ends = " and ".join(link.between)
            reason = f"no port description or neighbour table confirms the link between {ends}"
            guess = site.assume(AssumptionCode.SWITCH_LINK, reason, link.between[1])
            yield guess.with_parameters(switch=link.between[1], peer=link.between[0])
    yield from _link_ports(site)
    yield from _acl_addresses(site)
    for source in unclaimed_sources(site.devices, neighbours):
        reason = (
            "the neighbour table is ignored because its switch is unknown; name the file after the switch"
        )
        yield AssumptionCode.FILE_NOT_READ.assumption(file=source, reason=reason)
    if not site.has_guesses and site.vlan is not None:
        yield from _unknown_neighbours(site, site.vlan)


def _link_ports(site: DraftProgress) -> Iterator[Assumption]:
    """Yield an assumption for each link between switches that has an unknown port."""
    for link in (link for link in site.links if link.why and not all(link.ports)):
        (switch, port), (other, _) = sorted(link.ends, key=lambda end: not end[1])
        reason = f"the port of {other} that leads to {switch} is unknown, so it is assumed to match"
        yield site.assume(AssumptionCode.LINK_PORTS, reason, switch, port)
    for end in site.cabling.link_ends:
        if end.certainty <= Certainty.DOUBTFUL and end.port and end.port.name in site.peers[end.switch]:
            yield _doubtful_port(site, end.switch, end.port.name, end.other)
    for switch, lag in site.matched_lags:
        reason = f"the mode or the members of {lag} are unknown, so they are assumed to match its far end"
        yield site.assume(AssumptionCode.LINK_PORTS, reason, switch, lag)
    for end in site.cables.unpaired:
        if end.port is not None and site.index.forwards(end.switch, end.port.name, site.vlan):
            reason = f"{end.port.name} is left out because no port of {end.other} is known to be its far end"
            yield site.assume(AssumptionCode.LINK_PORTS, reason, end.switch, end.port.name)
    for end in site.cables.ambiguous:
        reason = (
            f"the parallel links between {end.switch} and {end.other} are paired in the order of their ports"
        )
        yield site.assume(
            AssumptionCode.LINK_PORTS, reason, end.switch, "" if end.port is None else end.port.name
        )


def _acl_addresses(site: DraftProgress) -> Iterator[Assumption]:
    """Yield assumptions about access list entries that match unicast addresses, if any node's address is
    unknown.
    """
    if all(node.address and not node.has_made_up_address for node in site.nodes):
        return
    for switch, transcriber in site.transcribers.items():
        for name, entries in transcriber.used_acls(site.peers[switch], (site.vlan or DEFAULT_VLAN,)).items():
            unicast = (e for e in entries if e.source or (e.destination and not _is_multicast(e.destination)))
            for entry in islice(unicast, 1):
                reason = f"the access list {name} matches addresses, but those of some nodes are unknown"
                file = site.switches[switch].coverage.source
                yield AssumptionCode.ACL_MATCH.assumption(file=file, line=entry.line, reason=reason)


def _is_multicast(prefix: str) -> bool:
    return IPv4Network(prefix, strict=False).is_multicast


def _unused_files(site: DraftProgress) -> Iterator[Assumption]:
    """Yield assumptions about input that the draft does not use.

    This covers host files that belong to no node, and unrecognised lines next to command output.
    """
    used = {id(uplink.host) for uplink in site.uplinks.values() if uplink is not None}
    used.update(map(id, site.other_hosts))
    running = (host for host in site.files if host.platform is RUNNING_STATE)
    used.update(id(host) for host in running if match_device_name(host.device.host, site.uplinks))
    for configuration in site.files:
        coverage = configuration.coverage
        if is_host(configuration) and id(configuration) not in used:
            reason = "the file is ignored because none of its interfaces could be matched to a node"
            if any(host is configuration for host in site.querier_hosts):
                reason = "only the bridge that runs a querier is used, because the host is not a node"
            yield AssumptionCode.HOST_UNMATCHED.assumption(file=coverage.source, reason=reason)
        elif not (configuration.platform.profile or is_host(configuration) or configuration.device.cluster):
            lines = (
                line
                for line, fate, _ in coverage
                if fate is LineStatus.NOT_UNDERSTOOD and not coverage.is_decided(line)
            )
            for line in islice(lines, 1):
                reason = "the file contains text that was not understood"
                yield AssumptionCode.LINE_NOT_PARSED.assumption(
                    file=coverage.source, line=line.number, reason=reason
                )


def node_guesses(site: DraftProgress, node: DraftNode, cluster: Configuration | None) -> Iterator[Assumption]:
    """Yield the assumptions about the switch ports of one node interface."""
    if not node.why:
        reason = f"no port description or neighbour table names {node.name}, so it is placed on {node.on}"
        if site.places.get(node.name):
            reason = f"the ports that name {node.name} suit its other cards, so it is placed on {node.on}"
        guess = (
            site.assume(AssumptionCode.NODE_PLACEMENT, reason, node.on)
            if cluster is None
            else _in_file(cluster, AssumptionCode.NODE_PLACEMENT, reason, node)
        )
        yield guess.with_parameters(node=node.name)
        return
    uplink = site.uplinks[node.name]
    places = [place for place in site.places[node.name] if place.vlan == node.vlan] or site.places[node.name]
    port = places[0].lag or places[0].port
    is_transcribed = any(port for _, port in node.ends)
    reasons = (
        [] if is_transcribed else [vlan_mismatch_warning(p, node.name, uplink, site.vlan) for p in places]
    )
    if port is not None and not is_transcribed:
        reasons.append(
            f"{node.name} could not be connected to {port.name}, so that port's settings are ignored"
        )
    if (bonded := bond(node.name, uplink, places, (node.on,))) is not None:
        reasons.extend(() if is_transcribed else bonded.remarks)
        if bonded.as_one and not is_transcribed:
            reason = f"the multi-chassis LAG is modelled as a single LAG to {bonded.as_one[0]}"
            yield site.assume(
                AssumptionCode.MLAG_SIMPLIFIED, reason, places[0].switch, port.name if port else ""
            )
        if bonded.has_guessed_ports:
            reasons.append(f"the switch ports of some bond members of {node.name} are unknown")
    for reason in dict.fromkeys(filter(None, reasons)):
        yield site.assume(AssumptionCode.SWITCH_PORT, reason, places[0].switch, port.name if port else "")
    yield from _port_choices(site, node, is_bonded=bonded is not None)


def _port_choices(site: DraftProgress, node: DraftNode, *, is_bonded: bool) -> Iterator[Assumption]:
    """Yield assumptions about a node's doubtful port, and about plausible ports that it does not use."""
    used = _used_places(site, node)
    chosen = max(used, key=lambda place: place.certainty)
    if not chosen.name:
        reason = f"the port of {node.name} is not in the configuration, so it is assumed to forward"
        yield site.assume(AssumptionCode.LINK_PORTS, reason, chosen.switch)
    elif chosen.certainty <= Certainty.DOUBTFUL:
        yield _doubtful_port(site, chosen.switch, chosen.name, node.name)
    groups = {place.group for place in used}
    for other in site.places[node.name]:
        if other.group in groups or not _is_alternative(site, node, other, chosen):
            continue
        if (
            other.certainty is chosen.certainty
            and other.vlan == chosen.vlan
            and not (other.is_down or is_bonded)
        ):
            reason = f"{node.name} is connected to several ports in this VLAN, and only the first is used"
            yield site.assume(AssumptionCode.SWITCH_PORT, reason, *chosen.group)
        elif other.name and chosen.name:
            reason = (
                f"{other.name} on {other.switch} may also lead to {node.name}, but its cluster traffic is "
                f"assumed to use {chosen.name} on {chosen.switch}"
            )
            yield site.assume(AssumptionCode.LINK_PORTS, reason, other.switch, other.name)
        for end in site.cabling.link_ends:
            is_between = {end.switch, end.other} == {other.switch, chosen.switch}
            if is_between and end.port and not site.index.forwards(end.switch, end.port.name, site.vlan):
                reason = f"{end.port.name} blocks the VLAN, which matters if {node.name} is on {other.switch}"
                yield site.assume(AssumptionCode.LINK_PORTS, reason, end.switch, end.port.name)


def _used_places(site: DraftProgress, node: DraftNode) -> Sequence[AttachmentPoint]:
    places = site.places.get(node.name, ())
    groups = {(switch, site.index.group(switch, port).name) for switch, port in node.ends}
    return [place for place in places if place.group in groups] or places[:1]


def _is_alternative(
    site: DraftProgress, node: DraftNode, other: AttachmentPoint, chosen: AttachmentPoint
) -> bool:
    """Return whether a node's cluster traffic could plausibly use another port than the chosen port."""
    is_switching = site.index.port(*other.group).mode not in {"routed", "monitor"}
    if not is_switching or other.vlan == chosen.vlan or chosen.vlan != site.vlan:
        return chosen.certainty is not Certainty.CLUSTER or other.certainty is Certainty.CLUSTER
    # A further port in another VLAN is normal, but it may be the cluster's port, moved by mistake.
    uplink = site.uplinks[node.name]
    if other.certainty > chosen.certainty or (uplink and chosen.names_any(interface_names(uplink))):
        return other.certainty > chosen.certainty
    # The nodes of a cluster are usually cabled alike, so the other nodes show which card or VLAN is normal.
    peers = [peer for peer in site.nodes if peer.name != node.name]
    cards = INTERFACE.findall(" ".join(place.text for peer in peers for place in _used_places(site, peer)))
    if chosen.names_any(cards) or other.names_any(cards):
        return not chosen.names_any(cards) and chosen.certainty is not Certainty.CLUSTER
    is_tie = other.certainty is chosen.certainty
    if BULK_TRAFFIC.search(other.text) or (chosen.certainty is Certainty.CLUSTER and not is_tie):
        return False
    layouts = ({(place.vlan, place.certainty) for place in site.places[peer.name]} for peer in peers)
    return sum((other.vlan, other.certainty) in layout for layout in layouts) <= len(peers) / 2


def _doubtful_port(site: DraftProgress, switch: str, port: str, device: str) -> Assumption:
    reason = f"{port} on {switch} is assumed to lead to {device}, but it may lead to another device"
    return site.assume(AssumptionCode.LINK_PORTS, reason, switch, port)


def _unknown_neighbours(site: DraftProgress, vlan: int) -> Iterator[Assumption]:
    """Yield an assumption for each trunk behind which the cluster's only querier may be."""
    known = [(end.switch, end.port.name) for end in site.cabling.link_ends if end.port is not None]
    for switch, ports in site.peers.items():
        known += ((switch, port) for port in ports)
    for node in site.nodes:
        known += (candidate.group for candidate in site.cabling.candidates((node.name,)))
    for switch, port in trunks_to_possible_queriers(site.index, [vlan], known):
        reason = f"the trunk carries VLAN {vlan} to an unknown device, which may have a querier"
        yield site.assume(AssumptionCode.QUERIER, reason, switch, port)


def _in_file(
    configuration: Configuration, code: AssumptionCode, reason: str, node: DraftNode | None = None
) -> Assumption:
    """Return an assumption that points to the first line of a configuration file that mentions the node."""
    names = () if node is None else tuple(filter(None, (node.name, node.address)))
    lines = (line for line, fate, _ in configuration.coverage if fate is LineStatus.USED)
    number = next((line.number for line in lines if any(mentions(line.text, name) for name in names)), 0)
    return code.assumption(file=configuration.coverage.source, line=number, reason=reason)


def trunks_to_possible_queriers(
    index: PortIndex, vlans: Collection[int], known: Iterable[tuple[str, str]]
) -> Iterator[tuple[str, str]]:
    """Yield the trunks that carry some VLANs to an unknown device, unless a switch is their querier.

    ``known`` holds the switch and the name of each port or LAG whose far end is in the input.
    """
    for device in index.devices.values():
        if any(vlan_settings(device, vlan).get("querier") for vlan in vlans):
            return
    for switch, name in trunks_to_unknown_devices(index, known):
        interface = SwitchInterface(index.devices[switch], index.parsed(switch, name))
        if any(map(interface.forwards, vlans)):
            yield switch, name

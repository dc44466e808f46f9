"""Describe the recorded hosts to ``SiteWiring``, which finds the switch ports of their adapters."""

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from ipaddress import IPv4Interface, IPv6Interface, ip_interface
from statistics import mode

from _mcast.net.wire.membership import Address
from ..changes.needs.stand_in_nodes import USUAL_PREFIX
from ..ingest.draft.progress import named_switches
from ..ingest.load import Site
from ..ingest.site_network.builder import SiteLayout
from ..ingest.site_network.hosts import BUNDLING, Bundling, Host, PhysicalUplink, create_stand_in
from ..ingest.site_network.queriers import queried_vlans
from ..ingest.site_network.switches import SiteSwitch
from ..ingest.site_network.wiring import STAND_IN, Cable, Card, SiteWiring, SwitchLink
from ..model.descriptions import link_labels
from ..model.names import match_device_name
from ..model.port_index import untagged_vlan
from ..model.port_vlans import DEFAULT_VLAN
from .application import Application
from .interface_stacks import adapters_below, adapters_of, guest_tag, owners_of, stack_of, vlan_tag
from .kernel_state.model import HostState
from .segments import Segments

_TaggedAddress = tuple[int, IPv4Interface | IPv6Interface]


@dataclass(frozen=True, slots=True, kw_only=True)
class Endpoint:
    """A node's address on a link of the application, and the uplink through which its frames leave.

    ``host`` has the uplink, and is the hypervisor if the node is a guest. ``tag`` is 0 for untagged frames.
    """

    node: str
    link: int
    address: IPv4Interface | IPv6Interface
    host: str
    uplink: PhysicalUplink
    tag: int
    mtu: int | None

    @property
    def cards(self) -> list[Card]:
        """The cards of the uplink."""
        return [Card(self.host, name) for name in self.uplink.cards]


@dataclass(frozen=True, slots=True, kw_only=True)
class ReplicaCabling:
    """The layout of the links that use the site's switches. ``vlans`` holds the VLAN of each such link."""

    layout: SiteLayout
    endpoints: Sequence[Endpoint]
    vlans: Mapping[int, int]


def find_cabling(
    site: Site, hosts: Sequence[HostState], application: Application, segments: Segments
) -> ReplicaCabling | None:
    """Return the cabling, or None if no link of the application is known to use the site's switches."""
    switches = {}
    for name, configuration in named_switches(site.devices).items():
        switches[name] = SiteSwitch(name=name, configuration=configuration)
    hosts_by_name = {host.name: host for host in hosts}
    endpoints = list(_endpoints(hosts_by_name, application, segments))
    if not switches or not endpoints:
        return None
    wiring = SiteWiring(
        switches, site.evidence.neighbours, nodes=_known_names(hosts_by_name, application), earlier=None
    )
    names_on_switches = {name: _described_name(name, application, wiring) for name in hosts_by_name}
    _connect_hosts(wiring, switches, hosts, names_on_switches, endpoints, application)

    cables: dict[Card, Cable] = {}
    vlans: dict[int, int] = {}
    for link in segments.of_link:
        link_endpoints = [endpoint for endpoint in endpoints if endpoint.link == link]
        link_cables = _cables_of(link_endpoints, wiring, names_on_switches)
        # A link uses the site's switches only if all of its cables end there.
        needs_stand_in = any(cable.switch == STAND_IN for cable in link_cables.values())
        if link_cables and not needs_stand_in:
            cables |= link_cables
            vlans[link] = _vlan_of(link_endpoints[0], wiring)
    if not cables:
        return None

    cabled_endpoints = [endpoint for endpoint in endpoints if endpoint.link in vlans]
    switch_links = wiring.switch_links()
    layout = SiteLayout(
        switches=switches,
        cables=cables,
        uplinks=_uplinks_by_card(cabled_endpoints),
        links=switch_links,
        mlag_peers=wiring.mlag_peers,
        vlans=_needed_vlans(set(vlans.values()), switches, cables, switch_links, hosts_by_name),
    )
    return ReplicaCabling(layout=layout, endpoints=cabled_endpoints, vlans=vlans)


def _vlan_of(endpoint: Endpoint, wiring: SiteWiring) -> int:
    """Return the VLAN of an endpoint's subnet, or the default VLAN if the wiring does not show it."""
    place = wiring.place_of(endpoint.address.network)
    if not place:
        return DEFAULT_VLAN
    _, vlan = place
    return vlan


def _uplinks_by_card(endpoints: Sequence[Endpoint]) -> dict[Card, PhysicalUplink]:
    uplinks = {}
    for endpoint in endpoints:
        for card in endpoint.cards:
            uplinks[card] = endpoint.uplink
    return uplinks


def _connect_hosts(
    wiring: SiteWiring,
    switches: Mapping[str, SiteSwitch],
    hosts: Sequence[HostState],
    names: Mapping[str, str],
    endpoints: Sequence[Endpoint],
    application: Application,
) -> None:
    """Find a switch port for each adapter. ``names`` holds the name that the switches use for each host."""
    described = [_describe_host(host, names[host.name], endpoints) for host in hosts]
    wiring.connect(described, _labels(hosts, endpoints), _first_address_of_each_link(endpoints))
    # A stand-in that cannot use the real node's port is connected like a host with an unknown port.
    for endpoint in endpoints:
        card = Card(names[endpoint.host], endpoint.uplink.cards[0])
        is_stand_in = endpoint.host in application.stand_ins.values()
        if not is_stand_in or card not in wiring.cables:
            continue
        if not _suits(endpoint, wiring.cables[card], switches):
            del wiring.cables[card]
    wiring.connect_remaining(described)


def _first_address_of_each_link(endpoints: Sequence[Endpoint]) -> list[_TaggedAddress]:
    """Return the VLAN tag and the address of the first endpoint on each link, in the order of the links."""
    by_link: dict[int, _TaggedAddress] = {}
    for endpoint in endpoints:
        by_link.setdefault(endpoint.link, (endpoint.tag, endpoint.address))
    return [by_link[link] for link in sorted(by_link)]


def _cables_of(
    endpoints: Sequence[Endpoint], wiring: SiteWiring, names: Mapping[str, str]
) -> dict[Card, Cable]:
    """Return the cable of each card of some endpoints, under the replica's names for the hosts."""
    cables = {}
    for endpoint in endpoints:
        for card in endpoint.cards:
            cables[card] = wiring.cables[Card(names[card.host], card.name)]
    return cables


def _endpoints(
    hosts: Mapping[str, HostState], application: Application, segments: Segments
) -> Iterator[Endpoint]:
    """Yield an endpoint for each uplink that carries a node's traffic on a link."""
    for (node, link), ports in segments.link_ports.items():
        address = application.addresses[node][link]
        first_adapter = segments.link_adapters[node, link][0]
        tag, mtu = _tag_and_mtu(hosts, node, address, first_adapter)
        prefix_length = _prefix_length(hosts, application, link, address.version)
        uplinks = [(host, _uplink_of(hosts[host], adapter)) for host, adapter in ports]
        distinct_uplinks = dict.fromkeys(uplinks)  # The members of a bond share one uplink.
        for host, uplink in distinct_uplinks:
            yield Endpoint(
                node=node,
                link=link,
                address=ip_interface((address, prefix_length)),
                host=host,
                uplink=uplink,
                tag=tag,
                mtu=mtu,
            )


def _tag_and_mtu(
    hosts: Mapping[str, HostState], node: str, address: Address, adapter_name: str
) -> tuple[int, int | None]:
    """Return the VLAN tag with which the frames from a node's address reach a switch, and their MTU.

    The tag is 0 for untagged frames.
    """
    adapter = adapters_of(hosts[node])[adapter_name]
    owners = owners_of(hosts[node], address)
    if owners:
        tag = vlan_tag(hosts[node], owners[0].name)
        mtu = owners[0].mtu
    else:  # The node has lost its address.
        tag = None
        mtu = adapter.mtu
    if adapter.cable is not None and not tag:  # The hypervisor can tag the frames of a guest.
        hypervisor, port = adapter.cable
        tag = guest_tag(hosts[hypervisor], port)
    return tag or 0, mtu


def _prefix_length(hosts: Mapping[str, HostState], application: Application, link: int, version: int) -> int:
    """Return the prefix length that most nodes have on a link. A wrong one does not move a cable."""
    lengths = []
    for node, link_addresses in application.addresses.items():
        for address in hosts[node].addresses:
            is_on_link = address.ip == link_addresses.get(link)
            if is_on_link and address.version == version:
                lengths.append(address.network.prefixlen)
    return mode(lengths) if lengths else USUAL_PREFIX[version]


def _uplink_of(host: HostState, adapter: str) -> PhysicalUplink:
    """Return the bond that contains an adapter, or else the adapter as an uplink."""
    for interface in host.interfaces:
        if interface.kind == "bond" and adapter in interface.lower:
            bundling = BUNDLING.get(interface.bond_mode, Bundling.NONE)
            cards = tuple(adapters_below(host, interface.name))
            return PhysicalUplink(name=interface.name, cards=cards, bundling=bundling)
    return PhysicalUplink(name=adapter, cards=(adapter,))


def _known_names(hosts: Mapping[str, HostState], application: Application) -> dict[str, str]:
    """Return the names that a neighbour table can show for the hosts, each with a node's first address.

    The address is an empty string for aliases, and for hosts that have no address in the application.
    """
    names = dict.fromkeys(hosts, "")
    for node, link_addresses in application.addresses.items():
        addresses = list(link_addresses.values())
        names[node] = str(addresses[0]) if addresses else ""
    for alias in application.aliases:
        if not match_device_name(alias, names):
            names[alias] = ""
    return names


def _described_name(host: str, application: Application, wiring: SiteWiring) -> str:
    """Return the name that the switches use for a host, which can be its name in the cluster."""
    aliases = [alias for alias, owner in application.aliases.items() if owner == host]
    for name in (host, *aliases):
        if wiring.has_ports(name):
            return name
    return host


def _describe_host(host: HostState, name: str, endpoints: Sequence[Endpoint]) -> Host:
    """Return a host that has only the uplinks of a recorded host, starting with those of the application.

    The other uplinks claim their own ports, which the application then cannot get by mistake.
    """
    uplinks: dict[PhysicalUplink, list[_TaggedAddress]] = {}
    for endpoint in endpoints:
        if endpoint.host == host.name:
            uplinks.setdefault(endpoint.uplink, []).append((endpoint.tag, endpoint.address))
    in_use = set(uplinks)
    for adapter in adapters_of(host).values():
        uplink = _uplink_of(host, adapter.name)
        if adapter.cable is None and uplink not in in_use:
            uplinks[uplink] = list(_addresses_above(host, adapter.name))
    return Host(name=name, device=create_stand_in(name, uplinks).device)


def _addresses_above(host: HostState, adapter: str) -> Iterator[_TaggedAddress]:
    """Yield the addresses that send through an adapter, each with its VLAN tag or with 0 if it has none."""
    for interface in host.interfaces:
        if adapter in adapters_below(host, interface.name):
            for address in interface.addresses:
                tag = vlan_tag(host, interface.name) or 0
                yield tag, address


def _labels(hosts: Sequence[HostState], endpoints: Sequence[Endpoint]) -> dict[Address, list[str]]:
    """Return the words by which a port description may refer to each address."""
    labels: dict[Address, list[str]] = {}
    for host in hosts:
        for interface in host.interfaces:
            for address in interface.addresses:
                labels[address.ip] = [layer.name for layer in stack_of(host, interface.name)]
    for endpoint in endpoints:
        if endpoint.host != endpoint.node:  # The hypervisor can use a guest's names for other adapters.
            labels[endpoint.address.ip] = []
        labels.setdefault(endpoint.address.ip, []).extend(link_labels(endpoint.link))
    return labels


def _suits(stand_in: Endpoint, cable: Cable, switches: Mapping[str, SiteSwitch]) -> bool:
    """Return whether a stand-in can use its node's port. It has no bond, and copies a peer's VLAN tag."""
    port = switches[cable.switch].group(cable.port)
    if port.members:  # The port belongs to a port-channel.
        return False
    is_trunk = port.mode == "trunk"
    sends_tags = bool(stand_in.tag)
    return is_trunk == sends_tags


def _needed_vlans(
    application_vlans: set[int],
    switches: Mapping[str, SiteSwitch],
    cables: Mapping[Card, Cable],
    links: Sequence[SwitchLink],
    hosts: Mapping[str, HostState],
) -> set[int]:
    """Return the VLANs of the application's links, and the other VLANs that can affect them."""
    vlans = application_vlans | queried_vlans(switches, cables.values())
    for card, cable in cables.items():
        vlans.update(_vlans_above(hosts[card.host], card.name))
        if cable.port:
            port = switches[cable.switch].group(cable.port)
            if native := untagged_vlan(port):
                vlans.add(native)
    for link in links:
        vlans.update(_mismatched_native_vlans(link, switches))
    return vlans


def _vlans_above(host: HostState, adapter: str) -> Iterator[int]:
    """Yield the ID of each VLAN interface that sends through an adapter."""
    for interface in host.interfaces:
        if interface.vlan and adapter in adapters_below(host, interface.name):
            yield interface.vlan


def _mismatched_native_vlans(link: SwitchLink, switches: Mapping[str, SiteSwitch]) -> list[int]:
    """Return the native VLANs at the ends of a link if they differ, because the link then joins them."""
    native_vlans = set()
    for switch, port in link.ends:
        if port:
            native_vlans.add(untagged_vlan(switches[switch].group(port)))
    if len(native_vlans) < 2:
        return []
    return [vlan for vlan in native_vlans if vlan]

"""Recognise an IPv4 subnet or gateway that changes its addresses together with all of its known users."""

from collections.abc import Iterable, Iterator, Sequence
from functools import cached_property
from ipaddress import IPv4Network
from itertools import product

from _mcast.config.etc_hosts import HOSTS_FILE
from _mcast.config.link_rules import Segment
from _mcast.net.wire.membership import Address
from _mcast_site.changes.needs.end_state.edge_ports import EdgePorts
from _mcast_site.changes.needs.end_state.subnets import configured_hosts, is_in_node_subnet
from _mcast_site.changes.needs.state import SiteState
from _mcast_site.ingest.address_references import (
    AddressReference,
    address_references,
    is_service_file,
    only_replaces_addresses,
    setting_files,
)
from _mcast_site.ingest.bundles import Member
from _mcast_site.ingest.bundles.service_files import is_ceph_file
from _mcast_site.ingest.file_keys import file_key
from _mcast_site.ingest.guest_files import GuestDevice, read_guest_devices
from _mcast_site.ingest.load import Site
from _mcast_site.ingest.site_network.hosts import Host, OwnAddress
from ..inventory import has_overlay
from ..needs_check import NeedsCheck


class Renumbering:
    """Pairs the old addresses with their successors, and finds the users that are left behind.

    ``sites`` holds OLD and NEW. The needs decide whether the new addresses work.
    """

    def __init__(self, check: NeedsCheck, sites: tuple[Site, Site]) -> None:
        self._check, self._old, self._new, self._sites = check, check.old, check.new, sites

    @cached_property
    def successors(self) -> dict[Address, OwnAddress]:
        """The replacement of each removed host address, if all hosts of its subnet still share a subnet."""
        successors = {}
        for members in self._subnets.values():
            pairs = []
            for host, address in members:
                if successor := self._successor(host, address):
                    pairs.append((address.value.ip, successor))
            new_subnets = {successor.value.network for _, successor in pairs}
            changed = {ip: successor for ip, successor in pairs if successor.value.ip != ip}
            # If a server moves without its subnet, nothing indicates that its clients follow it.
            has_clients = len(changed) < len(members) and any(
                own.value.ip in changed for host, own in members if host.name not in self._old.running
            )
            if len(pairs) == len(members) > 1 and len(new_subnets) == 1 and not has_clients:
                successors.update(changed)
        return successors

    @cached_property
    def _subnets(self) -> dict[IPv4Network, list[tuple[Host, OwnAddress]]]:
        """The hosts and addresses in each subnet of OLD."""
        subnets: dict[IPv4Network, list[tuple[Host, OwnAddress]]] = {}
        for host in configured_hosts(self._old):
            for address in host.addresses:
                if isinstance(address.value.network, IPv4Network):
                    subnets.setdefault(address.value.network, []).append((host, address))
        return subnets

    def _successor(self, host: Host, address: OwnAddress) -> OwnAddress | None:
        """Return the address itself if it remains, or else its only possible replacement."""
        new_host = self._new.hosts.get(host.name)
        if new_host is None:
            return None
        if kept := new_host.find(address.value.ip):
            return kept
        added = [own for own in new_host.addresses if own.value.version == 4 and not host.find(own.value.ip)]
        removed = [own for own in host.addresses if not new_host.find(own.value.ip)]
        if len(removed) > 1 or len(added) > 1:
            added = [own for own in added if own.interface == address.interface]
            removed = [own for own in removed if own.interface == address.interface]
        if len(added) != 1 or len(removed) != 1:
            return None
        keeps_mtu = new_host.tracer.mtu(added[0].interface) >= host.tracer.mtu(address.interface)
        return added[0] if keeps_mtu else None

    def switch_follows_hosts(self, switch: str, ip: Address) -> bool:
        """Return whether a switch replaces an address with one in the subnet that its hosts have in NEW."""
        members = self.neighbours(ip)
        subnets = set()
        for host, address in members:
            successor = self._successor(host, address)
            subnets.add(successor.value.network if successor else None)
        for interface in self._new.switching.vlan_interfaces:
            is_active = interface.switch == switch and interface.segment is not None
            if is_active and subnets == {interface.address.network}:
                return True
        return False

    def neighbours(self, ip: Address) -> list[tuple[Host, OwnAddress]]:
        """Return the hosts and addresses of OLD whose subnet contains an address."""
        members = []
        for subnet in self._subnets:
            if ip in subnet:
                members += self._subnets[subnet]
        return members

    def remaining_user(self, ip: Address) -> str:
        """Describe a setting or a device that may still use a removed address or its subnet, if any."""
        if references := self._outdated_references(ip):
            return _describe(references[0])
        _, new = self._sites
        # The storage settings show which servers the nodes use, but no file lists the users of a gateway.
        knows_users = ip in self.successors and any(map(is_service_file, setting_files(new.inputs)))
        guests = list(read_guest_devices(new.inputs)) if knows_users else []
        return next(_unknown_devices(self._old, self._segments(ip), guests, knows_users=knows_users), "")

    def abandoned_server(self, ip: Address) -> str:
        """Like ``remaining_user``, but describe only a storage setting or a server in an abandoned subnet."""
        for reference in self._outdated_references(ip):
            if is_service_file(reference.member):
                return _describe(reference)
        for host, address in self.neighbours(ip):
            new_host = self._new.hosts.get(host.name)
            is_server = host.name not in self._old.setting.nodes
            is_unchanged = new_host is not None and new_host.addresses == host.addresses
            if is_server and is_unchanged and not is_in_node_subnet(self._new, address.value.ip):
                return f"{host.name} remains in {address.value.network}"
        edges, is_on_link = EdgePorts(self._old), is_in_node_subnet(self._new, ip)
        if not is_on_link and (ports := edges.to_storage(edges.reached_from(self._segments(ip)))):
            return f"the server behind {ports[0].port.title} may remain in the old subnet"
        return ""

    def _outdated_references(self, ip: Address) -> list[AddressReference]:
        """Return the references in NEW to an address, and to the part of its subnet that the nodes leave."""
        subnets = [subnet for subnet in self._subnets if ip in subnet]
        outdated = []
        for reference in self._references:
            address = reference.address
            was_on_link = any(address in subnet for subnet in subnets)
            if address == ip or (was_on_link and not is_in_node_subnet(self._new, address)):
                outdated.append(reference)
        return outdated

    @cached_property
    def _references(self) -> list[AddressReference]:
        _, new = self._sites
        return address_references(new.inputs)

    def _segments(self, ip: Address) -> list[Segment]:
        segments: list[Segment] = []
        for host, address in self.neighbours(ip):
            segments += self._check.before.tracer.entrance(host, address.interface).segments
        return segments

    @cached_property
    def updated_files(self) -> set[str]:
        """The files for storage and host names whose only change is that they use the new addresses."""
        replacements = {}
        for ip, successor in self.successors.items():
            replacements[str(ip)] = str(successor.value.ip)
            for subnet in self._subnets:
                if ip in subnet and subnet.prefixlen == successor.value.network.prefixlen:
                    replacements[str(subnet.network_address)] = str(successor.value.network.network_address)
        old, new = self._sites
        old_files = {file_key(old, member.name): member for member in setting_files(old.inputs)}
        names: set[str] = set()
        for member in setting_files(new.inputs):
            earlier = old_files.get(file_key(new, member.name))
            if earlier is None or not self._may_follow(member):
                continue
            if only_replaces_addresses(earlier, member, replacements):
                names.update((earlier.name, member.name))
        return names

    def _may_follow(self, member: Member) -> bool:
        """Return whether an edit of a file is enough to use a new address. It does not move a monitor."""
        old, new = self._old.ceph, self._new.ceph
        if is_ceph_file(member) and old is not None and new is not None:
            return (old.monitors, old.public_networks) == (new.monitors, new.public_networks)
        return is_service_file(member) or member.path == HOSTS_FILE


def _describe(reference: AddressReference) -> str:
    return f"{reference.member.name}:{reference.line} still contains {reference.address}"


def _unknown_devices(
    state: SiteState, segments: Iterable[Segment], guests: Sequence[GuestDevice], *, knows_users: bool
) -> Iterator[str]:
    """Describe each sign that a broadcast domain has a device whose addresses the input does not show.

    Unless ``knows_users`` is true, any trunk counts as such a sign.
    """
    domain = state.switching.domain(segments)
    if not domain or any(segment.switch not in state.switches for segment in domain):
        yield "the input does not show the other devices in its VLAN"
        return
    edges = EdgePorts(state, trusts_descriptions=False)
    for edge in edges.reached_from(domain):
        if not knows_users or edges.indicates_device(edge):
            yield f"a device behind {edge.port.title} may still use the old addresses"
    for segment in sorted(domain):
        if has_overlay(state.switches[segment.switch].configuration):
            yield f"the overlay of {segment.switch} may connect other devices to its VLAN"
        for card, port in state.switching.port_of.items():
            host = state.hosts[card.host]
            if host.is_router or port.segment(port.tag(segment.vlan)) != segment:
                continue
            if port.is_guess or host.configuration is None or host.has_unknown_address:
                yield f"the input does not show the port and all addresses of {host.name}"
            elif _may_connect_guests(host, card.name, port.tag(segment.vlan), guests):
                yield f"guests of {host.name} may still use the old addresses"


def _may_connect_guests(host: Host, card: str, tag: int | None, guests: Sequence[GuestDevice]) -> bool:
    """Return whether a guest may send through a card with a tag. Without ``guests``, any bridge counts."""
    tags = () if tag is None else (tag,)
    devices = [(guest.bridge, guest.tags) for guest in guests]
    if not devices or any(bridge not in host.device.bridges for bridge, _ in devices):
        devices = list(product(host.device.bridges, ((), tags)))
    for bridge, guest_tags in devices:
        for attachment in host.tracer.from_guest(bridge, guest_tags):
            if (attachment.port, attachment.tags) == (card, tags):
                return True
    return False

"""Find the addresses, bridges and roles that a new or leaving node, or a new guest, takes from others."""

from collections.abc import Iterator, Sequence

from _mcast.net.wire.membership import Address
from _mcast_site.changes.needs.end_state.guest_vlans import GUEST_VLANS
from _mcast_site.changes.needs.end_state.subnets import configured_nodes, is_internal
from _mcast_site.changes.needs.state import parse_address
from _mcast_site.ingest.guest_files import GuestDevice, read_guest_devices
from _mcast_site.ingest.load import Site
from _mcast_site.ingest.storage_files import read_storage_servers
from _mcast_site.model.names import match_device_name
from ..line_diff import EndangeredNeed, FaultyLine, Unverified
from ..needs_check import NeedsCheck
from .guest_gateways import node_gateways


def resource_findings(needs: NeedsCheck, old: Site, new: Site) -> Iterator[Unverified]:
    """Yield the address conflicts, the missing bridges, and the guests and monitors on leaving nodes."""
    guests = list(read_guest_devices(new.inputs))
    servers = _server_addresses(old) & _server_addresses(new)
    old_guests = {device.address.ip for device in read_guest_devices(old.inputs) if device.address}
    yield from _taken_by_nodes(needs, guests, servers)

    infrastructure = servers | node_gateways(needs.old)
    for device in guests:
        if device.address and device.address.ip in infrastructure and device.address.ip not in old_guests:
            reason = f"guest {device.guest} gets {device.address.ip}, which a gateway or storage server has"
            yield EndangeredNeed(
                file=device.file,
                line=device.line,
                reason=reason,
                remedy="choose an unused address",
                needs_input=True,
            )
    if GUEST_VLANS not in needs.new.setting.ignored:
        yield from _missing_bridges(needs, guests)
    yield from _left_behind(needs, guests)


def _server_addresses(site: Site) -> set[Address]:
    hosts = [
        site.host_addresses.get(server.host, server.host) for server in read_storage_servers(site.inputs)
    ]
    return set(filter(None, map(parse_address, hosts)))


def _taken_by_nodes(
    needs: NeedsCheck, guests: Sequence[GuestDevice], servers: set[Address]
) -> Iterator[FaultyLine]:
    users = dict.fromkeys(servers, "a storage server")
    users.update((device.address.ip, f"guest {device.guest}") for device in guests if device.address)
    for host in configured_nodes(needs.new):
        assert host.configuration is not None
        for interface, address in host.addresses:
            is_new = needs.old.owner_of(address.ip) not in needs.old.setting.nodes
            if address.ip in users and is_new and not is_internal(host, interface):
                reason = f"{host.name} gets the address {address.ip} of {users[address.ip]}"
                yield FaultyLine(file=host.configuration.coverage.source, reason=reason)


def _missing_bridges(needs: NeedsCheck, guests: Sequence[GuestDevice]) -> Iterator[FaultyLine]:
    """Yield each bridge that a guest uses, and that only a new node lacks."""
    members = [host for host in configured_nodes(needs.new) if host.name in needs.old.running]
    common = {device.bridge for device in guests} if members else set()
    for host in members:
        common &= host.device.bridges.keys()
    for host in configured_nodes(needs.new):
        assert host.configuration is not None
        for bridge in sorted(common - host.device.bridges.keys()):
            reason = (
                f"{host.name} lacks the bridge {bridge}, so the guests on that bridge cannot migrate there"
            )
            file = host.configuration.coverage.source
            yield FaultyLine(file=file, reason=reason, title="Guest migration", need=GUEST_VLANS)


def _left_behind(needs: NeedsCheck, guests: Sequence[GuestDevice]) -> Iterator[Unverified]:
    state, leaving = needs.new, needs.old.running.keys() - needs.new.running.keys()
    for device in guests:
        if node := match_device_name(device.node, leaving):
            reason = f"guest {device.guest} is on {node}, which leaves the cluster"
            yield EndangeredNeed(
                file=device.file, reason=reason, remedy="migrate or remove the guest", needs_input=True
            )
    if state.ceph is None or "ceph-monitors" in state.setting.ignored:
        return
    for address, _ in state.ceph.monitors:
        owner = needs.old.owner_of(address)
        if owner in leaving and not any(state.hosts[node].find(address) for node in state.running):
            reason = f"{owner} leaves the cluster, but remains a Ceph monitor; replace the monitor first"
            yield FaultyLine(file=state.ceph.source, reason=reason, need="ceph-monitors")

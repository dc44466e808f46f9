"""Evaluate the host settings whose effect is certain once the node's other files and its ports are known."""

from collections.abc import Iterator
from dataclasses import replace
from ipaddress import IPv4Address

from _mcast.assumptions import AssumptionCode
from _mcast.net.protocols.firewall.packet import TCP, Direction, Packet
from _mcast_site.changes.needs.delivery import CLIENT_PORT, Health
from _mcast_site.changes.needs.end_state.subnets import configured_nodes
from _mcast_site.changes.needs.filters.remote_access import REMOTE_SERVER
from _mcast_site.changes.needs.state import parse_address
from _mcast_site.ingest.file_keys import file_key
from _mcast_site.ingest.load import Site
from _mcast_site.ingest.site_network.hosts import Host
from _mcast_site.model.host_settings.defaults import resolve_bond
from _mcast_site.model.names import match_device_name
from ..line_diff import EndangeredNeed, FaultyLine, Unverified
from ..needs_check import NeedsCheck

_LOCALHOST = IPv4Address("127.0.0.1")
_DISCARD_PORT = 9
_LOCAL_SERVICE = 85
"""The port of pvedaemon, which stands for all services that listen only on the loopback interface."""


def node_faults(needs: NeedsCheck) -> Iterator[FaultyLine]:
    """Yield the faults that a change gives to an existing or a new node."""
    old_hosts = {host.name: host for host in configured_nodes(needs.old)}
    for host in configured_nodes(needs.new):
        assert host.configuration is not None
        known = set(_bond_problems(old_hosts[host.name])) if host.name in old_hosts else set()
        problems = [problem for problem in _bond_problems(host) if problem not in known]
        if host.name not in needs.old.running:
            problems += _name_problems(host)
        elif _loses_loopback(needs, host.name):
            problems.append(f"the firewall of {host.name} no longer accepts local connections through lo")
        for problem in problems:
            yield FaultyLine(file=host.configuration.coverage.source, reason=problem)


def closed_cluster_ports(needs: NeedsCheck) -> Iterator[Unverified]:
    """Yield a doubt for each firewall whose exception for corosync no longer applies.

    Connection tracking keeps kronosnet working, but not the services that usually share its exception.
    """
    closed = set(needs.after.tracked_ports - needs.before.tracked_ports)
    for connection in needs.before.connections:
        node, port = connection.receiver, connection.port
        if (node, port) not in closed or needs.before.outcome(connection).health is not Health.HEALTHY:
            continue
        if needs.before.outcome(replace(connection, port=_DISCARD_PORT)).health is not Health.BROKEN:
            continue  # The port was open without an exception.
        closed.remove((node, port))
        reason = f"the firewall of {node} no longer opens UDP port {port} for {connection.sender}"
        yield EndangeredNeed(
            file=needs.source,
            reason=f"{reason}, so services such as DLM may be closed too",
            code=AssumptionCode.CONNECTION_TRACKING,
            remedy="open the cluster's ports for the other nodes",
        )


def renamed_nodes(needs: NeedsCheck, old: Site, new: Site) -> Iterator[Unverified]:
    """Yield the members whose host name stops matching the node list, which Proxmox VE requires."""
    old_names = {file_key(old, member.name): member.host for member in old.inputs.members}
    renamed = {}
    for member in new.inputs.members:
        node = match_device_name(old_names.get(file_key(new, member.name), ""), needs.new.running)
        if node and new.aliases.get(member.host) == node and not match_device_name(member.host, [node]):
            renamed[node] = member.host
    kind = FaultyLine if needs.new.setting.is_proxmox else Unverified
    for node, name in renamed.items():
        yield kind(
            file=needs.source, reason=f"{node} is renamed to {name}, but keeps its name in the node list"
        )


def _loses_loopback(needs: NeedsCheck, node: str) -> bool:
    """Return whether a firewall loses its exception for the loopback interface."""
    old, new = needs.old.firewall(node), needs.new.firewall(node)
    if old is None or new is None:
        return False
    local = Packet(
        protocol=TCP,
        source=_LOCALHOST,
        destination=_LOCALHOST,
        source_port=CLIENT_PORT,
        destination_port=_LOCAL_SERVICE,
        interface="lo",
    )
    remote = replace(local, source=REMOTE_SERVER, interface="other")
    had_exception = old.decide(Direction.IN, local).passes and not old.decide(Direction.IN, remote).passes
    return bool(had_exception) and new.decide(Direction.IN, local).passes is False


def _bond_problems(host: Host) -> Iterator[str]:
    for bond in host.device.lags.values():
        minimum = resolve_bond(host.device, bond).get("min_links")
        if (
            bond.bundling in {"lacp", "802.3ad"}
            and isinstance(minimum, int)
            and minimum > len(bond.members) > 0
        ):
            yield f"{bond.name} of {host.name} needs {minimum} links, but has only {len(bond.members)}"


def _name_problems(host: Host) -> Iterator[str]:
    address = parse_address(host.names.get(host.name, ""))
    if address and not address.is_loopback and not host.find(address) and not host.has_unknown_address:
        yield f"{host.name} resolves its own name to {address}, which is not one of its addresses"

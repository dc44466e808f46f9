"""Edits that give the cluster of three nodes its multicast, its queriers and Linux bridges."""

from dataclasses import replace
from ipaddress import ip_address

from _mcast_site.changes.needs.catalogue import link_connections
from _mcast_site.changes.needs.delivery import Connection
from _mcast_site.changes.needs.state import SiteState, link_addresses
from _mcast_site.ingest.site_network.hosts import OwnAddress
from support.sites.editing import Edit, append, sub
from tests.unit.changes.needs.three_nodes import combined, firewall, interfaces, port, totem, transport, trunk

UDP = transport("udp")
QUERIER = append("sw.cfg", "ip igmp snooping querier\n")
"""The switch queries VLAN 10 from 10.0.10.1, every 60 s."""
UPLINK = append("sw.cfg", port(40, "uplink", *trunk("10,20")))
IPV6 = combined(
    sub(
        interfaces("n?"), r"inet static\n address 10.0.10.(\d+)/24\n.*", r"inet6 static\n address fd00::\1/64"
    ),
    sub("corosync.conf", r"10\.0\.10\.", "fd00::"),
    totem("ip_version: ipv6"),
)
"""The ring has the addresses fd00::11 to fd00::13."""


def drops_queries(node: str) -> Edit:
    """Give a node a firewall that drops incoming IGMP."""
    return firewall(node, input="ip protocol igmp drop")


def querier_in(vlan: int, file: str = "sw.cfg", host: int = 2) -> Edit:
    """Let a switch query one VLAN, from the address 10.0.VLAN.HOST."""
    command = f"ip igmp snooping vlan {vlan} querier"
    return append(file, f"{command} address 10.0.{vlan}.{host}\n{command}\n")


def bridged(node: str, card: str, *settings: str, name: str = "br0") -> Edit:
    """Move the address of a card to a bridge on that card."""
    lines = "".join(f" {line}\n" for line in (f"bridge-ports {card}", "bridge-stp off", *settings))
    stanza = rf"auto {card}\niface {card} (inet6? static)\n"
    return sub(interfaces(node), stanza, rf"auto {name}\niface {name} \1\n{lines}")


def multicast(state: SiteState, sender: str = "n1", receiver: str = "n3") -> Connection:
    """Return corosync's multicast from one node to another."""
    config = state.files[receiver]
    connection = Connection(
        sender=sender,
        receiver=receiver,
        source=link_addresses(config, sender)[0],
        destination=link_addresses(config, receiver)[0],
    )
    _, to_group = link_connections(connection, config, 0)
    return to_group


def own_addresses(state: SiteState, *addresses: str) -> dict[str, OwnAddress]:
    """Return some addresses by the names of their hosts."""
    found = {}
    for address in map(ip_address, addresses):
        name = state.owner_of(address)
        found[name] = state.hosts[name].find(address)
    return found


def with_setting(state: SiteState, **changes) -> SiteState:
    """Return a state with other facts for the whole rollout."""
    return replace(state, setting=replace(state.setting, **changes))


def without(state: SiteState, node: str, *, is_off: bool = False) -> SiteState:
    """Return the state in which corosync is stopped on a node, or in which the node has no power."""
    running = {name: config for name, config in state.running.items() if name != node}
    return replace(state, running=running, off=frozenset({node} if is_off else ()))

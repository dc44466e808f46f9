"""The state of a whole site at one point of a rollout."""

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from functools import cached_property, lru_cache
from ipaddress import ip_address
from typing import Any

from _mcast.assumptions import Assumption
from _mcast.config.cluster import ClusterConfig, ClusterNode, Transport
from _mcast.net.addresses import try_parse
from _mcast.net.protocols.firewall.packet import Direction, Packet
from _mcast.net.wire.membership import Address
from _mcast_site.ingest.draft.fault_conditions import with_switch_conditions
from _mcast_site.ingest.draft.measured_profiles import MeasuredSwitch, with_flooding, with_measured_entries
from _mcast_site.ingest.draft.nodes import node_name
from _mcast_site.ingest.ha_status import HaStatus
from _mcast_site.ingest.node_firewalls.compiler import compile_node_firewall
from _mcast_site.ingest.node_firewalls.files import FirewallFiles
from _mcast_site.ingest.node_firewalls.firewall import Decision, NodeFirewall
from _mcast_site.ingest.site_network.builder import SiteLayout
from _mcast_site.ingest.site_network.hosts import Host
from _mcast_site.ingest.site_network.switches import SiteSwitch
from _mcast_site.ingest.site_network.wiring import STAND_IN, Cable, Card, SwitchLink
from _mcast_site.ingest.storage_files import StorageServer
from _mcast_site.model.ceph import CephConfig
from _mcast_site.model.changes import NO_CONDITIONS, FaultConditions
from .flows import NamedFlow
from .start_state.cluster_keys import ClusterKeys
from .start_state.unread_addresses import UnreadAddress
from .switching import Outage, PoweredLayout, Switching, cable_ends, cards_below, uplinks_by_card


class ByIdentity[Value]:
    """The key of a cache for an immutable value that would be slow to hash or to compare."""

    def __init__(self, value: Value) -> None:
        self.value = value

    def __hash__(self) -> int:
        return id(self.value)

    def __eq__(self, other: object) -> bool:
        return isinstance(other, ByIdentity) and self.value is other.value


@dataclass(frozen=True, slots=True, kw_only=True)
class SharedAddress:
    """A virtual address that keepalived moves between hosts, with the interface of each of these hosts."""

    address: str
    interfaces: tuple[tuple[str, str], ...]
    is_unicast: bool = False
    ip_version: int = 4
    """The IP version of the advertisements. An excluded address may have the other version."""

    @property
    def need_name(self) -> str:
        """The name of the need for the advertisements."""
        return f"vip:{self.address}"


@dataclass(frozen=True, slots=True, kw_only=True)
class ForeignAddress:
    """An address of a node that another device uses too. ``owner`` describes that device."""

    address: Address
    mac: str
    owner: str
    misled: tuple[tuple[str, str], ...]
    """The node and the interface of each recorded neighbour entry that leads to the device."""


@dataclass(frozen=True, slots=True, kw_only=True)
class ServiceFile:
    """A ceph.conf or keepalived.conf. Two files are equal if they have the same lines of ``settings``."""

    settings: tuple[str, ...]
    source: str = field(compare=False)
    text: str = field(compare=False, repr=False)


@dataclass(frozen=True, eq=False, kw_only=True)
class RolloutSetting:
    """The facts that hold throughout a rollout. ``nodes`` lists the nodes of all versions.

    ``policy`` is the fencing policy, or an empty string. ``ceph_nodes`` names the nodes that use Ceph's
    public network and its cluster network. ``ignored`` names the needs that the user has excluded.
    """

    nodes: tuple[str, ...]
    links: Sequence[SwitchLink]
    mlag_peers: Mapping[str, str]
    vlans: frozenset[int]
    policy: str
    is_proxmox: bool
    has_pcs: bool = False
    """Whether the user has confirmed that the cluster runs Pacemaker, on a distribution that uses pcs."""
    ha_status: HaStatus = field(default_factory=HaStatus)
    """The collected status of Proxmox VE's HA services, which holds at the start of the rollout."""
    temporary_nodes: frozenset[str] = frozenset()
    """The nodes that only OLD or only NEW lists, and that therefore leave in the rollout or its rollback."""
    direct_cables: Mapping[Card, Card] = field(default_factory=dict)
    """The far end of each card that is cabled directly to another host."""
    keys: ClusterKeys = field(default_factory=ClusterKeys)
    flows: Sequence[NamedFlow] = ()
    storage_servers: Sequence[StorageServer] = ()
    """The servers in storage.cfg and fstab of OLD. No step changes these files."""
    ceph_nodes: Mapping[str, frozenset[str]] = field(default_factory=dict)
    unread_addresses: Mapping[Address, UnreadAddress] = field(default_factory=dict)
    """The addresses of servers that a host may get from a file which the model does not read."""
    ignored: frozenset[str] = frozenset()
    measured: Mapping[str, MeasuredSwitch] = field(default_factory=dict)
    """The profiles that replace the built-in profiles of some switches."""
    conditions: FaultConditions = NO_CONDITIONS
    """The conditions without which OLD lacks its observed fault."""
    flooded_vlans: frozenset[int] = frozenset()
    """The VLANs that the switches flood without a querier, because the user states that OLD works."""
    simulates_snooping: bool = True
    """Whether the needs include the effects of snooping. The change check omits them in its orders."""
    drops_multicast: bool = False
    """Whether the archives or the user report a loss of corosync's multicast that no file explains."""


@dataclass(frozen=True, eq=False, kw_only=True)
class SiteState:
    """The configuration that each device runs.

    ``files`` holds each node's corosync.conf, and ``running`` holds the configuration of each running
    corosync. The devices in ``off`` have no power. ``is_armed`` is false while the HA services are stopped,
    or while Pacemaker's fencing is disabled.
    """

    setting: RolloutSetting
    hosts: Mapping[str, Host]
    switches: Mapping[str, SiteSwitch]
    cables: Mapping[Card, Cable]
    firewalls: Mapping[str, FirewallFiles | None]
    shared_firewall: FirewallFiles | None
    ceph: CephConfig | None
    shared_addresses: Sequence[SharedAddress]
    files: Mapping[str, ClusterConfig]
    running: Mapping[str, ClusterConfig]
    shared_config: ClusterConfig
    """The corosync.conf in /etc/pve, which matters only on Proxmox VE."""
    members: frozenset[str]
    """The nodes that have joined the cluster at any time, and therefore have its keys."""
    service_files: Mapping[tuple[str, str], ServiceFile] = field(default_factory=dict)
    """The files of Ceph and keepalived, by their host and name. The host of ceph.conf is empty."""
    monitor_map: tuple[tuple[Address, tuple[int, ...]], ...] = ()
    """Ceph's original monitors, once a step has replaced ceph.conf. That file does not move them."""
    resolvers: Mapping[str, Host] = field(default_factory=dict)
    """The earlier version of each changed host, with whose /etc/hosts its corosync resolved the names."""
    foreign_addresses: Mapping[str, tuple[ForeignAddress, ...]] = field(default_factory=dict)
    """The duplicates of each node's addresses that a written fix has yet to remove."""
    unfiltered: frozenset[str] = frozenset()
    """The nodes on which the firewall of Proxmox VE is stopped."""
    off: frozenset[str] = frozenset()
    restarting: frozenset[str] = frozenset()
    """The devices in ``off`` that return by themselves, possibly sooner than the rollout assumes."""
    is_armed: bool = True
    outage: Outage = field(default_factory=Outage)
    previous: SiteState | None = field(default=None, repr=False)
    """The state before the last step, on which quorum depends. It is None at the start of a rollout."""
    shows_quorum: bool = False
    """Whether the archives show that all nodes have quorum at the start, even if no new connection works."""
    seen_without_quorum: frozenset[str] = frozenset()
    """The nodes whose status shows no quorum at the start, even if only a lab can evaluate the reason."""
    lasts_s: float | None = None
    """The length of the state if it is part of a restart. Otherwise, the operator may pause in it."""

    @property
    def config(self) -> ClusterConfig:
        """The corosync.conf of a version such as OLD or NEW, in which all nodes have the same file."""
        return next(iter(self.files.values()))

    @property
    def has_all_node_files(self) -> bool:
        """Whether the input has the network files of every running node."""
        return all(self.hosts[node].configuration for node in self.running)

    @property
    def can_fence(self) -> bool:
        """Whether a node without quorum can be reset. SBD's watchdog ignores ``stonith-enabled``."""
        return self.is_armed or self.setting.policy == "sbd"

    @property
    def idle_nodes(self) -> frozenset[str]:
        """The nodes without an armed watchdog. There are none once a node has left, because guests move."""
        for state in self.history():
            if not state.members.issubset(state.running) or (state is not self and not state.is_armed):
                return frozenset()
        return self.setting.ha_status.idle_nodes

    def history(self) -> Iterator[SiteState]:
        """Yield this state, and then each earlier state back to the start of the rollout."""
        state: SiteState | None = self
        while state is not None:
            yield state
            state = state.previous

    def resolved_file(self, node: str) -> ClusterConfig:
        """Return a node's corosync.conf, with the ring names resolved by the node's own /etc/hosts."""
        return _resolve_on(ByIdentity(self.files[node]), self.hosts.get(node))

    def resolved_running(self, node: str) -> ClusterConfig:
        """Return the configuration of a running corosync, with the addresses that it has resolved."""
        return _resolve_on(ByIdentity(self.running[node]), self.resolvers.get(node) or self.hosts.get(node))

    def has_stale_names(self, node: str) -> bool:
        """Return whether a running corosync would resolve a ring name differently if it were restarted."""
        current = _resolve_on(ByIdentity(self.running[node]), self.hosts.get(node))
        return current.nodes != self.resolved_running(node).nodes

    def with_host(self, host: Host) -> SiteState:
        """Return the state with another version of a host. A running corosync keeps its addresses."""
        resolvers = dict(self.resolvers)
        if host.name in self.running and host.name in self.hosts:
            resolvers.setdefault(host.name, self.hosts[host.name])
        return replace(self, hosts={**self.hosts, host.name: host}, resolvers=resolvers)

    def with_conditions(self, conditions: FaultConditions) -> SiteState:
        """Return the state under other conditions."""
        return replace(self, setting=replace(self.setting, conditions=conditions))

    def without_snooping(self) -> SiteState:
        """Return the state in which the switches flood all multicast, so that it needs no simulation."""
        return replace(self, setting=replace(self.setting, simulates_snooping=False))

    def with_current_names(self, node: str) -> SiteState:
        """Return the state in which corosync on a node has resolved the ring names again."""
        return replace(self, resolvers={name: host for name, host in self.resolvers.items() if name != node})

    def last_running(self, node: str) -> ClusterConfig | None:
        """Return the configuration with which corosync runs or last ran on a node, or None."""
        return next((state.running[node] for state in self.history() if node in state.running), None)

    @cached_property
    def powered_hosts(self) -> dict[str, Host]:
        """The hosts that have power."""
        return {name: host for name, host in self.hosts.items() if name not in self.off}

    @property
    def cabled_ports(self) -> list[tuple[str, str]]:
        """The switch and the port at the end of each cable. The name of an unknown port is empty."""
        return cable_ends(self.cables.values(), self.setting.links)

    @cached_property
    def switching(self) -> Switching:
        """The forwarding state of the switches."""
        foreign_owners: list[tuple[Address, str]] = []
        for duplicates in self.foreign_addresses.values():
            foreign_owners += ((duplicate.address, duplicate.owner) for duplicate in duplicates)
        layout = PoweredLayout(
            foreign_owners=foreign_owners,
            hosts=self.powered_hosts,
            switches={name: switch for name, switch in self.switches.items() if name not in self.off},
            cables=self.cables,
            links=self.setting.links,
            mlag_peers=self.setting.mlag_peers,
            vlans=self.setting.vlans,
        )
        return Switching(layout, self.outage)

    def layout(self) -> SiteLayout:
        """Return the switches and their cables, regardless of which devices have power."""
        # The cables and links cover all versions, so they may end on a switch that this state lacks.
        present = {STAND_IN, *self.switches}
        cables = {card: cable for card, cable in self.cables.items() if cable.switch in present}
        links = [link for link in self.setting.links if present.issuperset(link.switches)]
        peers = self.setting.mlag_peers
        mlag_peers = {name: peer for name, peer in peers.items() if name in present and peer in present}
        return SiteLayout(
            switches=self.switches,
            cables=cables,
            uplinks=uplinks_by_card(self.hosts.values()),
            links=links,
            mlag_peers=mlag_peers,
            vlans=self.setting.vlans,
            multicast_cards=self.multicast_cards,
        )

    @cached_property
    def multicast_cards(self) -> list[Card]:
        """The cards below the ring addresses of the nodes whose corosync uses multicast."""
        cards: list[Card] = []
        for node, host in self.hosts.items():
            config = self.running.get(node) or self.files.get(node)
            if config is None or not config.transport.needs_multicast:
                continue
            for address in link_addresses(config, node).values():
                if address is not None and (assigned := host.find(address)):
                    cards += cards_below(host, assigned.interface)
        return cards

    def apply_switch_behaviour(
        self, switches: Mapping[str, Mapping[str, Any]]
    ) -> tuple[dict[str, Any], list[Assumption]]:
        """Return a scenario's ``switches`` with the measured and assumed behaviour, and the assumptions."""
        entries, assumptions = with_measured_entries(switches, self.setting.measured)
        entries = with_switch_conditions(entries, self.setting.conditions, unknown=[STAND_IN])
        return with_flooding(entries, self.switches, self.setting.flooded_vlans), assumptions

    def firewall(self, name: str) -> NodeFirewall | None:
        """Return the firewall of a host, or None if the input has no rules for it."""
        host_files = self.firewalls.get(name)
        shared = self.shared_firewall if name in self.setting.nodes else None
        if name in self.unfiltered:
            # Stopping pve-firewall leaves the rules of other tools in place.
            shared = None
            if host_files is not None and host_files.proxmox is not None:
                host_files = None
        if host_files is None and shared is None:
            return None
        # A node without any files probably has a host.fw if another node has one.
        is_absent = host_files is None and self.hosts[name].configuration is None
        has_peer_file = any(files and files.proxmox for files in self.firewalls.values())
        return _firewall(
            shared=shared,
            host_files=host_files,
            host=self.hosts[name],
            cluster=self.files.get(name),
            management=self.management_address(name),
            may_have_host_file=is_absent and has_peer_file,
        )

    def decide(self, name: str, direction: Direction, packet: Packet) -> Decision:
        """Return whether the firewall of a host passes a packet. A host without rules passes all."""
        firewall = self.firewall(name) if name in self.hosts else None
        return Decision(passes=True) if firewall is None else firewall.decide(direction, packet)

    def management_address(self, node: str, link: int = 0) -> Address | None:
        """Return the address of a node's name, or else that of its default route.

        If the input shows neither, return the address of the corosync link at the position ``link``.
        """
        host = self.hosts[node]
        if host.named_address is not None:
            return host.named_address
        if source := _default_route_source(host):
            return source
        config = self.running.get(node) or self.files.get(node)
        on_links = list(link_addresses(config, node).values()) if config else []
        for address in on_links[link:]:
            # The network and corosync.conf change in separate steps, so an address may be missing.
            if address and host.find(address):
                return address
        return host.addresses[0].value.ip if host.addresses else None

    def owner_of(self, address: Address) -> str:
        """Return the name of a host that has an address, or an empty string."""
        for name, host in self.hosts.items():
            if host.find(address):
                return name
        return ""


@lru_cache(maxsize=512)
def _resolve_on(config: ByIdentity[ClusterConfig], host: Host | None) -> ClusterConfig:
    """Apply the /etc/hosts of one host to the ring names. A name that it lacks keeps its usual address."""
    names = {} if host is None else host.names
    nodes = []
    for node in config.value.nodes:
        usual = dict(node.addresses)
        own = usual | {number: names[name] for number, name in node.names_by_link if name in names}
        if own == usual:
            nodes.append(node)
            continue
        links = tuple(own.items())
        name = node.name or node.address
        nodes.append(
            replace(node, name=name, address=links[0][1], links=links, link_names=node.names_by_link)
        )
    return config.value if tuple(nodes) == config.value.nodes else replace(config.value, nodes=tuple(nodes))


def _default_route_source(host: Host) -> Address | None:
    """Return the address from which a host reaches its default gateway, or None."""
    if host.configuration is None:
        return None  # The routes of a stand-in are invented.
    for route in host.routes:
        if route.gateway and route.destination.prefixlen == 0:
            hop = host.next_hop(route.gateway)
            if hop is not None:
                return hop.source
    return None


@lru_cache(maxsize=512)
def _firewall(
    shared: FirewallFiles | None,
    host_files: FirewallFiles | None,
    host: Host,
    cluster: ClusterConfig | None,
    management: Address | None,
    *,
    may_have_host_file: bool,
) -> NodeFirewall:
    """Compile the firewall of a host. Most steps leave these inputs unchanged, so the result is cached."""
    configured = None if management is None else host.find(management)
    return compile_node_firewall(
        shared,
        host_files,
        node=host.name,
        host=host.device if host.configuration else None,
        cluster=cluster,
        management=configured.value if configured else None,
        may_have_host_file=may_have_host_file,
    )


def cluster_nodes(config: ClusterConfig) -> dict[str, ClusterNode]:
    """Return the entries of a node list by the names of their hosts."""
    return _cluster_nodes(ByIdentity(config.nodes))


@lru_cache(maxsize=64)
def _cluster_nodes(nodes: ByIdentity[tuple[ClusterNode, ...]]) -> dict[str, ClusterNode]:
    return {node_name((node.name, node.address)): node for node in nodes.value}


def link_addresses(config: ClusterConfig, node: str) -> dict[int, Address | None]:
    """Return a node's address on each link that a configuration uses. None stands for an unresolved name."""
    entry = cluster_nodes(config).get(node)
    if entry is None:
        return {}
    # The transports other than kronosnet are evaluated on their first ring only.
    addresses = entry.addresses if config.transport is Transport.KNET else entry.addresses[:1]
    return {number: parse_address(text) for number, text in addresses}


@lru_cache(maxsize=1024)
def parse_address(text: str) -> Address | None:
    """Return an IP address, or None if the text is a host name."""
    return try_parse(ip_address, text)


def is_same_config(first: ClusterConfig | None, second: ClusterConfig | None) -> bool:
    """Return whether two configurations exist and have the same settings."""
    if first is None or second is None:
        return False
    return first is second or effective_settings(first) == effective_settings(second)


def effective_settings(config: ClusterConfig) -> ClusterConfig:
    """Return a configuration without the parts that depend on its file rather than on its contents."""
    return replace(config, remarks=(), settings=tuple(sorted(config.settings)))

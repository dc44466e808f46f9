"""Resolve the versions of a site, such as OLD and NEW, into states that share their names and cables."""

from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from ipaddress import IPv4Interface, IPv6Interface, ip_interface

from _mcast.assumptions import Assumption, AssumptionCode
from _mcast.config.cluster import ClusterConfig, Program
from _mcast.errors import ArgumentError
from _mcast.net.wire.membership import Address
from _mcast_site.ingest.bridge_limit import lost_bridges
from _mcast_site.ingest.configs.linux.firewalld_files import find_syntax_error
from _mcast_site.ingest.configs.read import Configuration
from _mcast_site.ingest.draft.hosts.uplinks import possible_host_names
from _mcast_site.ingest.draft.progress import named_switches
from _mcast_site.ingest.edited_archives import has_edited_front_end
from _mcast_site.ingest.ha_status import HaStatus, read_ha_status
from _mcast_site.ingest.host_files import find_host_files, is_suse, recorded_ipv6_sysctls
from _mcast_site.ingest.host_systems import guess_policy, is_proxmox, lacks
from _mcast_site.ingest.load import Site
from _mcast_site.ingest.node_firewalls.files import FirewallFiles
from _mcast_site.ingest.node_firewalls.selection import SiteFirewalls
from _mcast_site.ingest.site_network.assumptions import guessed_links, guessed_ports
from _mcast_site.ingest.site_network.hosts import Host
from _mcast_site.ingest.site_network.inactive_interfaces import inactive_interfaces
from _mcast_site.ingest.site_network.meshes import find_direct_cables
from _mcast_site.ingest.site_network.switches import SiteSwitch
from _mcast_site.ingest.site_network.wiring import Cable, Card, SiteWiring, SwitchLink, reachable_vlans
from _mcast_site.ingest.storage_files import read_storage_servers
from _mcast_site.model.attachments import FrameTracer
from _mcast_site.model.cabling import Cabling
from _mcast_site.model.descriptions import link_labels
from _mcast_site.model.host_files import HostFile
from _mcast_site.model.names import base_name, match_device_name, to_scenario_name
from _mcast_site.model.neighbours import DiscoveredNeighbour
from _mcast_site.model.scripts.kernel_commands import KernelCommand
from .card_names import renamed_cards
from .cluster_versions import cluster_source, resolve_clusters, version_assumptions
from .emptied_hosts import emptied_hosts, with_renumbered_nodes
from .evidence import current_card_names
from .flows import NamedFlow, parse_named_flow
from .outside_hosts import OutsideHosts, interface_addresses
from .service_files import owners_of, read_service_files
from .stand_in_nodes import USUAL_PREFIX, stand_in_assumptions, stand_in_node
from .start_state.cluster_keys import ClusterKeys
from .start_state.foreign_addresses import with_foreign_addresses
from .state import RolloutSetting, SharedAddress, SiteState, cluster_nodes, link_addresses, parse_address
from .switching import cards_below

PUBLIC, CLUSTER = "public", "cluster"
"""The names of Ceph's networks."""
_OLD, _NEW = 0, 1
"""The indexes of the first two versions. The later versions contain only the files that differ from OLD."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Versions:
    """The state of a site in each version, when all of its nodes run. ``assumptions`` lists the guesses.

    ``cabling`` holds the evidence about the far ends of the switch ports in OLD.
    """

    states: tuple[SiteState, ...]
    assumptions: tuple[Assumption, ...]
    cabling: Cabling


def resolve_versions(
    sites: Sequence[Site],
    fencing: str | None = None,
    flows: Sequence[NamedFlow] = (),
    ignored: Sequence[str] = (),
    assumed: Mapping[Card, Cable | None] | None = None,
) -> Versions:
    """Return the state of each site. The first two sites are OLD and NEW, and further sites amend OLD.

    ``assumed`` replaces the guessed cables of some cards, as in ``SiteWiring``. The other parameters default
    to the site options of OLD. Raises NoClusterError and ArgumentError.
    """
    options = sites[_OLD].options
    resolver = _Resolver(sites, flows or tuple(map(parse_named_flow, options.flows)), assumed or {})
    return resolver.resolve(fencing or options.fencing, frozenset(ignored or options.ignore_needs))


@dataclass(frozen=True, slots=True, kw_only=True)
class _CabledSite:
    """The devices of one version of a site, and the cables between them."""

    hosts: dict[str, Host]
    switches: dict[str, SiteSwitch]
    wiring: SiteWiring


class _Resolver:
    def __init__(
        self, sites: Sequence[Site], flows: Sequence[NamedFlow], assumed: Mapping[Card, Cable | None]
    ) -> None:
        self._sites, self._flows, self._assumed = sites, flows, assumed
        self._clusters = resolve_clusters(sites)
        self._old_site, self._old_cluster = sites[_OLD], self._clusters[_OLD]
        self._prefers_firewall_files = any(
            has_edited_front_end(self._old_site, site) for site in sites[_NEW:]
        )
        self._labels = _labels_by_address(self._clusters)
        self._nodes = _all_nodes(self._clusters)
        old_hosts = self._identify_hosts(self._old_site)
        self._configurations = [old_hosts]
        for site in sites[_NEW:]:
            hosts = self._identify_hosts(site)
            hosts = with_renumbered_nodes(self._old_site, old_hosts, site, hosts, self._nodes)
            self._configurations.append(hosts | emptied_hosts(self._old_site, old_hosts, site, hosts))
        self._outside = OutsideHosts()

    def resolve(self, fencing: str | None, ignored: frozenset[str]) -> Versions:
        # Each version extends the cabling of the previous one, so the last one knows all cables and servers.
        versions: list[_CabledSite] = []
        outside: dict[str, Host] = {}
        for index in range(len(self._sites)):
            version = self._connect_version(index, versions)
            outside = self._connect_outside(index, version.wiring, version.hosts)
            versions.append(version)

        guessed_policy, policy_assumptions = guess_policy(self._old_site)
        setting = self._setting(versions, outside, fencing, guessed_policy, ignored)
        all_cables = versions[-1].wiring.cables
        states = []
        for index, version in enumerate(versions):
            state = self._state(index, setting, version.hosts | outside, version.switches)
            states.append(replace(state, cables=all_cables | version.wiring.cables))
        states[_OLD] = with_foreign_addresses(states[_OLD], self._old_site, self._sites[_NEW])

        assumptions = list(policy_assumptions) if fencing is None else []
        assumptions += self._guesses(states[_NEW])
        cabling = versions[_OLD].wiring.cabling
        return Versions(states=tuple(states), assumptions=tuple(assumptions), cabling=cabling)

    def _setting(
        self,
        versions: Sequence[_CabledSite],
        outside: Mapping[str, Host],
        fencing: str | None,
        guessed_policy: str,
        ignored: frozenset[str],
    ) -> RolloutSetting:
        """Return the facts that all versions share. ``fencing`` is the user's choice of policy, if any."""
        policy = guessed_policy
        if fencing is not None:
            policy = "" if fencing == "none" else fencing
        runs_proxmox = is_proxmox(self._old_site, fencing)
        if not runs_proxmox and (
            self._old_cluster.program is Program.CMAN or lacks(self._old_site, "pcs status")
        ):
            ignored |= {"api"}  # Such a cluster does not need pcsd.

        old_nodes, new_nodes = cluster_nodes(self._old_cluster), cluster_nodes(self._clusters[_NEW])
        last_wiring = versions[-1].wiring
        links = last_wiring.switch_links()
        return RolloutSetting(
            nodes=self._nodes,
            links=links,
            vlans=_vlans_of_all_versions(versions, outside, links),
            mlag_peers=last_wiring.mlag_peers,
            policy=policy,
            is_proxmox=runs_proxmox,
            has_pcs=fencing in {"pacemaker", "sbd"} and not is_suse(self._old_site),
            ha_status=read_ha_status(self._old_site.inputs, self._nodes) if runs_proxmox else HaStatus(),
            temporary_nodes=frozenset(old_nodes.keys() ^ new_nodes.keys()),
            direct_cables=find_direct_cables([(each.hosts, each.wiring.cables) for each in versions]),
            keys=ClusterKeys.of(self._old_site, self._sites[_NEW], self._nodes),
            flows=self._resolved_flows(),
            storage_servers=tuple(read_storage_servers(self._old_site.inputs)),
            ceph_nodes=self._ceph_nodes([version.hosts for version in versions]),
            unread_addresses=self._outside.unread,
            ignored=ignored,
            measured=self._old_site.measured,
        )

    def _connect_version(self, index: int, earlier: Sequence[_CabledSite]) -> _CabledSite:
        """Resolve the switches and nodes of a version, given those of the earlier versions."""
        switches = self._switches(index)
        addresses = {name: node.address for name, node in cluster_nodes(self._clusters[index]).items()}
        previous_wiring = earlier[-1].wiring if earlier else None
        wiring = SiteWiring(switches, self._neighbours(index), addresses, previous_wiring, self._assumed)
        old_hosts = earlier[_OLD].hosts if earlier else {}
        hosts = self._connect_hosts(index, wiring, old_hosts)
        return _CabledSite(hosts=hosts, switches=switches, wiring=wiring)

    def _neighbours(self, index: int) -> list[DiscoveredNeighbour]:
        """Return the neighbour entries of a version, and those of OLD for the ports that it does not list."""
        neighbours = list(self._sites[index].evidence.neighbours)
        listed = {(entry.name, entry.far_port) for entry in neighbours}
        old_neighbours = self._old_site.evidence.neighbours
        only_in_old = [entry for entry in old_neighbours if (entry.name, entry.far_port) not in listed]
        return neighbours + only_in_old

    def _state(
        self, index: int, setting: RolloutSetting, hosts: dict[str, Host], switches: dict[str, SiteSwitch]
    ) -> SiteState:
        """Return the state of a version, without its cables. A missing service is taken from OLD."""
        site, old, config = self._sites[index], self._old_site, self._clusters[index]
        firewalls, shared_firewall = self._firewall_files(index, list(hosts))
        shared_addresses = tuple(self._shared_addresses(site))
        if not shared_addresses:
            shared_addresses = tuple(self._shared_addresses(old))
        running = dict.fromkeys(cluster_nodes(config), config)
        return SiteState(
            setting=setting,
            hosts=hosts,
            switches=switches,
            cables={},
            firewalls=firewalls,
            shared_firewall=shared_firewall,
            ceph=site.ceph or old.ceph,
            shared_addresses=shared_addresses,
            files=running,
            running=running,
            shared_config=config,
            members=frozenset(running),
            service_files=read_service_files(old, self._nodes) | read_service_files(site, self._nodes),
        )

    def _firewall_files(
        self, index: int, hosts: Sequence[str]
    ) -> tuple[dict[str, FirewallFiles | None], FirewallFiles | None]:
        """Return the firewall files of each host in a version, and the files that all nodes share."""
        site_firewalls = self._firewalls(self._sites[index], hosts)
        old_firewalls = self._firewalls(self._old_site, hosts)
        is_partial = index > _NEW
        by_host = {}
        for name in hosts:
            files = site_firewalls.of(name)
            # The change check rejects a malformed file, so the host keeps its rules.
            is_rejected = files is not None and any(find_syntax_error(file) for file in files.firewalld)
            is_omitted = is_partial and files is None
            if is_rejected or is_omitted:
                files = old_firewalls.of(name)
            by_host[name] = files
        shared = site_firewalls.shared
        if is_partial and not shared:
            shared = old_firewalls.shared
        return by_host, shared

    def _firewalls(self, site: Site, hosts: Sequence[str]) -> SiteFirewalls:
        """Return the firewalls of a site. Edited files count if the collected listings are unchanged."""
        return SiteFirewalls(site, hosts, prefer_files=self._prefers_firewall_files)

    def _switches(self, index: int) -> dict[str, SiteSwitch]:
        """Return the switches of a version."""
        old = named_switches(self._old_site.switches)
        versions = [_with_old_names(named_switches(site.switches), old) for site in self._sites]
        configurations = versions[index]
        is_partial = index > _NEW
        if is_partial:
            configurations = old | configurations
        switches = {}
        for name, configuration in configurations.items():
            declared: set[int] = set()  # the VLANs that any version of the switch declares
            for version in versions:
                if name in version:
                    declared.update(version[name].device.vlans)
            switches[name] = SiteSwitch(name=name, configuration=configuration, declared=frozenset(declared))
        return switches

    # --- nodes ----------------------------------------------------------------------------------------------

    def _identify_hosts(self, site: Site) -> dict[str, Configuration]:
        """Return the host configurations by the names of their nodes, or by their own names."""
        configurations: dict[str, Configuration] = {}
        for host in site.hosts:
            names = possible_host_names(host)
            name = self._node_with_name(names) or self._node_with_address(host)
            if not name:
                own_name = next(iter(names), "")
                name = to_scenario_name(own_name)
            if name:
                configurations.setdefault(name, host)
        return configurations

    def _node_with_name(self, names: Sequence[str]) -> str:
        """Return the node that the first matching host name refers to, or an empty string."""
        for name in names:
            if node := match_device_name(name, self._nodes):
                return node
        return ""

    def _node_with_address(self, configuration: Configuration) -> str:
        """Return the first node of which a host has a link address in any version, or an empty string."""
        host = Host(name="", device=configuration.device)
        for config in self._clusters:
            for node in cluster_nodes(config):
                addresses = link_addresses(config, node).values()
                if any(host.find(address) for address in addresses if address):
                    return node
        return ""

    def _connect_hosts(self, index: int, wiring: SiteWiring, old: Mapping[str, Host]) -> dict[str, Host]:
        """Return the hosts of a version, and add their cables to ``wiring``. ``old`` holds those of OLD."""
        config = self._clusters[index]
        hosts = {}
        for name, configuration in self._host_configurations(index).items():
            before = old[name].configuration if name in old else None
            hosts[name] = self._host(index, name, configuration, before)
            if before is not None and before is not configuration:
                _reconnect_renamed_cards(wiring, hosts[name], before, self._old_site)
        wiring.connect(list(hosts.values()), self._labels, _switched_links(config, hosts))

        # A host with files shows the prefix length of a subnet. A stand-in with a known port shows its VLAN,
        # so such stand-ins are connected first.
        known_addresses = interface_addresses(hosts)
        without_files = [node for node in cluster_nodes(config) if node not in hosts]
        for node in sorted(without_files, key=wiring.has_ports, reverse=True):
            hosts[node] = stand_in_node(node, config, wiring, known_addresses, self._labels)
        wiring.connect_remaining(list(hosts.values()))
        return {**old, **hosts}

    def _host_configurations(self, index: int) -> dict[str, Configuration]:
        """Return the host configurations of a version. A host that it lacks is taken from OLD.

        The files of an existing node may be only in NEW or in a later version, which are the last resort.
        """
        configurations = self._configurations[_OLD] | self._configurations[index]
        nodes = cluster_nodes(self._clusters[index])
        for later_version in self._configurations[_NEW:]:
            fallbacks = {name: later_version[name] for name in nodes if name in later_version}
            configurations = fallbacks | configurations
        return configurations

    def _host(
        self, index: int, name: str, configuration: Configuration, before: Configuration | None
    ) -> Host:
        """Return a host that has files. ``before`` is its configuration in OLD, if that is known."""
        # The hosts of OLD are running, so an interface that their files do not start is started otherwise.
        baseline = configuration if index == _OLD else before
        down = inactive_interfaces(configuration, baseline)
        down |= lost_bridges(self._old_site, baseline, self._sites[index], configuration)
        named_address = None
        if name in self._nodes:
            addresses = self._old_site.host_addresses | self._sites[index].host_addresses
            named_address = parse_address(addresses.get(name.lower(), ""))
        return Host(
            name=name,
            device=configuration.device,
            configuration=configuration,
            down=frozenset(down),
            named_address=named_address,
            files=self._host_files(index, name, configuration),
            recorded_sysctls=self._recorded_sysctls(index, name),
        )

    def _recorded_sysctls(self, index: int, name: str) -> tuple[KernelCommand, ...]:
        """Return the IPv6 sysctls from the host's archive in one version, or else from its archive in OLD."""
        for version in dict.fromkeys((index, _OLD)):
            configuration = self._configurations[version].get(name)
            if configuration and (found := tuple(recorded_ipv6_sysctls(self._sites[version], configuration))):
                return found
        return ()

    def _host_files(self, index: int, name: str, configuration: Configuration) -> tuple[HostFile, ...]:
        """Return the files of a host from the version that contains its configuration."""
        # The versions share an unchanged configuration, but may differ in the host's other files.
        for version in (index, *range(len(self._sites))):
            if self._configurations[version].get(name) is configuration:
                return find_host_files(self._sites[version], configuration)
        return ()

    # --- other hosts ----------------------------------------------------------------------------------------

    def _connect_outside(self, index: int, wiring: SiteWiring, hosts: Mapping[str, Host]) -> dict[str, Host]:
        """Return stand-ins for the servers that the nodes need, and for the router that leads to some of
        them.
        """
        host_addresses = interface_addresses(hosts)
        possible = self._outside.reserve_addresses(self._sites[index], hosts)
        self._outside.add_servers(self._servers(index, possible), host_addresses)
        needs_router = self._outside.remote or any(_spans_subnets(config, hosts) for config in self._clusters)
        if needs_router:
            self._outside.add_gateways(hosts)
        return self._outside.connect(wiring)

    def _servers(self, index: int, host_ips: set[Address]) -> Iterator[tuple[str, Address]]:
        """Yield the name and the address of each server that the nodes of a version need."""
        site, quorum_device = self._sites[index], self._clusters[index].quorum.device
        if quorum_device is not None:
            address = parse_address(quorum_device.host)
            if address is not None:
                yield "qnetd", address

        monitors = [address for address, _ in site.ceph.monitors] if site.ceph else []
        # If the nodes run any monitor, an address that no node has is a fault rather than a further server.
        # The same holds if they ran the monitors in OLD.
        has_own_monitors = any(monitor in host_ips for monitor in monitors)
        old_ceph = self._old_site.ceph if index != _OLD else None
        had_own_monitors = old_ceph is not None and not self._outside.has_monitor(old_ceph)
        if not has_own_monitors and not had_own_monitors:
            for monitor in monitors:
                yield "ceph-mon", monitor

        # A named flow describes OLD. If a later version loses its destination, no stand-in may replace it.
        if index == _OLD:
            for flow in self._flows:
                if not flow.is_mesh:
                    yield "server", flow.destination.network_address

    # --- needs ----------------------------------------------------------------------------------------------

    def _resolved_flows(self) -> list[NamedFlow]:
        """Return the user's flows with node names as their senders. Raises ArgumentError."""
        flows = []
        for flow in self._flows:
            senders = []
            for name in flow.senders:
                node = match_device_name(name, self._nodes)
                if not node:
                    nodes = ", ".join(self._nodes)
                    raise ArgumentError("flows", f'"{name}" is not a node; the nodes are {nodes}')
                senders.append(node)
            flows.append(replace(flow, senders=tuple(senders)))
        return flows

    def _ceph_nodes(self, hosts: Sequence[Mapping[str, Host]]) -> dict[str, frozenset[str]]:
        """Return the nodes that have an address in each Ceph network in any version.

        New nodes need the public one.
        """
        new_nodes = set(self._nodes) - cluster_nodes(self._old_cluster).keys()
        nodes: dict[str, set[str]] = {PUBLIC: new_nodes, CLUSTER: set()}
        for site, version in zip(self._sites, hosts, strict=True):
            ceph = site.ceph or self._old_site.ceph
            if ceph is None:
                continue
            for node in version.keys() & self._nodes:
                for address in version[node].addresses:
                    if any(address.value.ip in network for network in ceph.public_networks):
                        nodes[PUBLIC].add(node)
                    if any(address.value.ip in network for network in ceph.cluster_networks):
                        nodes[CLUSTER].add(node)
        return {kind: frozenset(names) for kind, names in nodes.items()}

    def _shared_addresses(self, site: Site) -> Iterator[SharedAddress]:
        """Yield each virtual address of keepalived once per transport, with the interfaces of its hosts."""
        by_address: dict[tuple[str, bool, int], dict[str, str]] = {}
        version_by_instance: dict[tuple[str, int], int] = {}
        for virtual in site.virtual_addresses:
            is_unicast = bool(virtual.peers)
            # The first address of an instance selects the IP version of its advertisements.
            version = version_by_instance.setdefault((virtual.source, virtual.line), virtual.address.version)
            interfaces = by_address.setdefault((str(virtual.address), is_unicast, version), {})
            for owner in owners_of(virtual.host, self._nodes):
                interfaces[owner] = virtual.interface
        for (address, is_unicast, version), interfaces in by_address.items():
            yield SharedAddress(
                address=address,
                interfaces=tuple(interfaces.items()),
                is_unicast=is_unicast,
                ip_version=version,
            )

    def _guesses(self, state: SiteState) -> Iterator[Assumption]:
        """Yield the assumptions about the parts of the site that the input does not show."""
        source = cluster_source(self._old_site.devices)
        yield from version_assumptions(self._old_site, self._clusters, source)
        yield from stand_in_assumptions(state, source)
        if not state.switches:
            reason = "the input has no switch configuration, so the switches are assumed to suit the hosts"
            yield AssumptionCode.GENERIC_SWITCH.assumption(file=source, reason=reason)
        else:
            yield from guessed_ports(state.cables, source)
        if _spans_switches(state):
            yield from guessed_links(state.setting.links, source)
        yield from self._firewalls(self._sites[_NEW], list(state.hosts)).unassigned
        if state.ceph:
            yield from state.ceph.assumptions


def _all_nodes(configs: Sequence[ClusterConfig]) -> tuple[str, ...]:
    """Return the names of the nodes of all versions, in the order of their first appearance."""
    names: list[str] = []
    for config in configs:
        names += cluster_nodes(config)
    return tuple(dict.fromkeys(names))


def _labels_by_address(configs: Sequence[ClusterConfig]) -> dict[Address, tuple[str, ...]]:
    """Return the words with which a port description may refer to the corosync link of each address."""
    labels = {}
    for config in configs:
        for node in cluster_nodes(config):
            for number, address in link_addresses(config, node).items():
                if address:
                    labels[address] = link_labels(number)
    return labels


def _vlans_of_all_versions(
    versions: Sequence[_CabledSite], outside: Mapping[str, Host], links: Sequence[SwitchLink]
) -> frozenset[int]:
    """Return the VLANs that a host can reach in any version."""
    vlans: set[int] = set()
    for version in versions:
        hosts = [*version.hosts.values(), *outside.values()]
        cables = [*versions[-1].wiring.cables.values(), *version.wiring.cables.values()]
        vlans |= reachable_vlans(hosts, version.switches, cables, links)
    return frozenset(vlans)


def _reconnect_renamed_cards(wiring: SiteWiring, host: Host, before: Configuration, old: Site) -> None:
    """Add the cable of each renamed card of a host to ``wiring`` under the card's new name."""
    identified = current_card_names(host.name, old)
    for old_name, new_name in renamed_cards(FrameTracer(before.device), host.tracer, identified).items():
        cable = wiring.cables.get(Card(host.name, old_name))
        if cable is not None:
            wiring.cables.setdefault(Card(host.name, new_name), cable)


def _switched_links(
    config: ClusterConfig, hosts: Mapping[str, Host]
) -> list[tuple[int, IPv4Interface | IPv6Interface]]:
    """Return one node's VLAN tag and address on each link, or nothing if the first link may be a mesh."""
    meshed_cards = find_direct_cables([(hosts, {})])
    for node in cluster_nodes(config):
        addresses = [address for address in link_addresses(config, node).values() if address is not None]
        if not addresses:
            continue
        host = hosts.get(node)
        if host is not None and _leaves_through(host, addresses[0], meshed_cards):
            return []
        return [_tagged_address(host, address) for address in addresses]
    return []


def _leaves_through(host: Host, address: Address, cards: Collection[Card]) -> bool:
    """Return whether an uplink of one of a host's addresses starts with one of some cards."""
    configured = host.find(address)
    if configured is None:
        return False
    for path in host.exits[configured.interface]:
        first_card = Card(host.name, path.uplink.cards[0])
        if first_card in cards:
            return True
    return False


def _tagged_address(host: Host | None, address: Address) -> tuple[int, IPv4Interface | IPv6Interface]:
    """Return the outer VLAN tag of a node's address, or 0 if it has none, and the address with its prefix."""
    configured = None if host is None else host.find(address)
    if host is None or configured is None:
        # The address is assumed to be untagged, in a subnet of the usual size.
        return 0, ip_interface((address, USUAL_PREFIX[address.version]))
    for path in host.exits[configured.interface]:
        if path.tags:
            return path.tags[0], configured.value
    return 0, configured.value


def _with_old_names(
    switches: Mapping[str, Configuration], old: Mapping[str, Configuration]
) -> dict[str, Configuration]:
    """Return some switches by their names. A switch with a new host name keeps its old name."""
    # A renamed switch is recognised by the name of its file.
    missing_by_file = {}
    for name, configuration in old.items():
        if name not in switches:
            missing_by_file[base_name(configuration.coverage.source)] = name

    named = {}
    for name, configuration in switches.items():
        file = base_name(configuration.coverage.source)
        old_name = name if name in old else missing_by_file.pop(file, name)
        named[old_name] = configuration
    return named


def _spans_switches(state: SiteState) -> bool:
    """Return whether the hosts of any subnet are connected to different switches."""
    switches_by_subnet: dict[object, set[str]] = {}
    for host in state.hosts.values():
        for address in host.addresses:
            switches = switches_by_subnet.setdefault(address.value.network, set())
            cables = map(state.cables.get, cards_below(host, address.interface))
            switches.update(cable.switch for cable in cables if cable is not None)
    return any(len(names) > 1 for names in switches_by_subnet.values())


def _spans_subnets(config: ClusterConfig, hosts: Mapping[str, Host]) -> bool:
    """Return whether two nodes have their addresses for one link in different subnets."""
    subnets_by_link: dict[int, set[object]] = {}
    for node in cluster_nodes(config).keys() & hosts.keys():
        for number, address in link_addresses(config, node).items():
            configured = None if address is None else hosts[node].find(address)
            if configured is not None:
                subnets_by_link.setdefault(number, set()).add(configured.value.network)
    return any(len(subnets) > 1 for subnets in subnets_by_link.values())

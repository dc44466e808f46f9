"""Translate the parsed firewall files of Proxmox VE into the iptables rules of a node or a guest.

The order is that of pve-firewall. A node has the blacklist, the host's rules, the cluster's rules, the
default rules for management and corosync, and the policy. A guest has the blacklist, the default rules for
DHCP, its own rules and its policy. Groups, IP sets, aliases and macros are expanded. The rules for
established connections and neighbour discovery are compiled only for a specific ``Node``.

A node with ``nftables: 1`` has the default rules of proxmox-firewall instead.
"""

import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace
from ipaddress import ip_address
from itertools import product

from _mcast.net.addresses import contains_network
from _mcast.net.protocols.firewall.packet import ICMP, ICMPV6
from ..compiled_rules import CHAINS, ESTABLISHED, INVALID, CompiledRule, Match, Setting, icmp_match
from .files import FirewallFile, FirewallScope, Network, SetEntry, SourceLine, defining_file
from .names import Service
from .rules import Endpoint, Reference, Rule

USES_NFTABLES = "the node uses proxmox-firewall, which is assumed to parse the files as pve-firewall does"
_MANAGEMENT_PORTS = {"in": "22,3128,5900:5999,8006,60000:60050", "out": "22,3128,5900:5999,8006"}
_LOCAL_NETWORK, _MANAGEMENT = Reference("dc", "local_network"), Reference("dc", "management", is_set=True)
_COROSYNC = Match("-p udp --dport 5404:5405")
"""The default rules do not cover the ports of further kronosnet links, whose packets pass as replies."""
_NEIGHBOUR_DISCOVERY = {"in": ("133", "134", "135", "136"), "out": ("133", "135", "136")}
_DHCP_PORTS = {4: (67, 68), 6: (547, 546)}
"""The ports of the server and of the client, by IP version."""
_ICMP_OPTIONS = {str(ICMP): "--icmp-type", str(ICMPV6): "--icmpv6-type"}
_ICMP_ERRORS = {4: ("3/4", "11"), 6: ("1", "2", "3")}
"""The types of the error messages that pass even if the policy is to drop."""
_NFTABLES_ICMP_ERRORS = {4: ("3", "4", "11"), 6: ("1", "2", "3", "4")}
_NFTABLES_NEIGHBOUR_DISCOVERY = {"in": ("133", "134", "135", "136", "137"), "out": ("133", "135", "136")}
_NFTABLES_NOISE = (
    "-p udp -m multiport --dports 135,137:139,445,1900",
    "-p udp --sport 137 --dport 1024:65535",
    "-p tcp -m multiport --dports 135,139,445",
    "-p udp --sport 53",
)
"""The incoming SMB, UPnP and stray DNS packets that proxmox-firewall drops regardless of the user's rules."""
_COMPILED_OR_HARMLESS = re.compile(r"enable|dhcp|policy_\w+|nosmurfs|log_\w+|\w+_log_level")
_DEFAULTS = {
    FirewallScope.HOST: {
        "ebtables": "1",
        "nftables": "0",
        "nf_conntrack_allow_invalid": "0",
        "nf_conntrack_max": "262144",
        "nf_conntrack_tcp_timeout_established": "432000",
        "nf_conntrack_tcp_timeout_syn_recv": "60",
        "protection_synflood_rate": "200",
        "protection_synflood_burst": "1000",
    },
    FirewallScope.GUEST: {"ebtables": "1", "macfilter": "1", "radv": "0"},
    FirewallScope.VNET: {},
}
_PERMISSIVE_VALUES = {
    **dict.fromkeys(("ndp", "radv", "nf_conntrack_allow_invalid"), "1"),
    **dict.fromkeys(("macfilter", "ipfilter", "ips", "tcpflags", "protection_synflood"), "0"),
    "layer2_protocols": "",
}
"""The value with which each filter drops nothing. It is the default unless ``_DEFAULTS`` has the option."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Node:
    """The facts about one node from which pve-firewall derives its default rules.

    ``subnet`` contains the address to which the node's name resolves. ``rings`` pairs the node's address with
    that of a peer, for each link and peer. Either value is None if it is unknown.
    """

    subnet: Network | None
    rings: tuple[tuple[str, str], ...] | None
    uses_multicast: bool = False


def is_enabled(cluster: FirewallFile | None, own: FirewallFile, *, by_default: bool) -> bool:
    """Return whether the firewall of a node, guest or VNet is on. An unknown cluster.fw turns it on."""
    is_on = own.option("enable", str(int(by_default))) != "0"
    # A larger value in cluster.fw is a timestamp, and turns the firewall on for one minute only.
    return is_on and (cluster is None or cluster.option("enable") == "1")


def compile_firewall(
    cluster: FirewallFile | None, own: FirewallFile, version: int, node: Node | None = None
) -> list[CompiledRule]:
    """Return the rules of an enabled firewall for one IP version.

    Without ``node``, the default rules of a node are approximated, so that they suit every node.
    """
    compiler = _NftablesCompiler if own.selects_nftables else _Compiler
    return list(compiler(cluster, own, version, node).rules())


def compile_nftables_guest(
    cluster: FirewallFile | None, own: FirewallFile, version: int
) -> list[CompiledRule]:
    """Like ``compile_firewall``, but for a guest on a node that uses proxmox-firewall."""
    return list(_NftablesGuestCompiler(cluster, own, version).rules())


def _with_local_network(cluster: FirewallFile, subnet: Network | None) -> FirewallFile:
    """Define the alias local_network if it is missing, and add it to the IP set "management"."""
    source = SourceLine("", 0, _LOCAL_NETWORK.name)
    aliases = ({_LOCAL_NETWORK.name: (subnet, source)} if subnet else {}) | cluster.aliases
    entries = [*cluster.ipsets.get(_MANAGEMENT.name, ()), SetEntry(_LOCAL_NETWORK, False, source)]
    return replace(cluster, aliases=aliases, ipsets=cluster.ipsets | {_MANAGEMENT.name: entries})


def uncompiled_settings(cluster: FirewallFile | None, own: FirewallFile) -> dict[str, Setting]:
    """Return the settings of an enabled firewall that can affect traffic but have no compiled rule."""
    settings = {}
    options = (cluster.options if cluster else {}) | own.options
    for name, value in (_DEFAULTS[own.scope] | {name: value for name, (value, _) in options.items()}).items():
        if not _COMPILED_OR_HARMLESS.fullmatch(name) and value != _PERMISSIVE_VALUES.get(name):
            origins: tuple[SourceLine, ...] = (options[name][1],) if name in options else ()
            # The defaults of a guest filter its frames, whereas ebtables has no rules for the node itself.
            is_standard = own.scope is FirewallScope.HOST and value == _DEFAULTS[own.scope].get(name)
            settings[name] = Setting(
                value, origins, only_restricts=name in _PERMISSIVE_VALUES, is_standard=is_standard
            )
    for name in filter(lambda name: name.startswith("ipfilter-"), own.ipsets):
        matches = [
            match for version in (4, 6) for match in _Compiler(cluster, own, version).members(name, "s", own)
        ]
        origins = tuple(line for match in matches for line in match.origins)
        settings[name] = Setting(" ".join(sorted(match.text for match in matches)), origins)
    return settings


class _Compiler:
    def __init__(
        self, cluster: FirewallFile | None, own: FirewallFile, version: int, node: Node | None = None
    ) -> None:
        self._has_cluster, self._version, self._node = cluster is not None, version, node
        self._cluster, self._own = cluster or FirewallFile(FirewallScope.CLUSTER), own
        if node is not None:
            self._cluster = _with_local_network(self._cluster, node.subnet)
        files = (own, self._cluster)
        self._switches = tuple(file.options["enable"][1] for file in files if "enable" in file.options)

    def rules(self) -> Iterator[CompiledRule]:
        is_node = self._own.scope is FirewallScope.HOST
        if self._node is not None:
            yield from self._connection_rules()
        if self._own.scope is not FirewallScope.VNET:
            yield from self._first_rules(is_node=is_node)
        for rule, source in (*self._own.rules, *(self._cluster.rules if is_node else ())):
            yield from self._expand(rule, (source,), self._own)
        if self._node is not None:
            yield from self._node_rules(self._node)
        elif is_node:
            yield from self._cluster_rules()
        for direction in ("forward",) if self._own.scope is FirewallScope.VNET else CHAINS:
            yield from self._policy(direction, self._cluster if is_node else self._own)

    def _connection_rules(self) -> Iterator[CompiledRule]:
        """Yield a node's rules for loopback, tracked connections and neighbour discovery."""
        for direction, kinds in _NEIGHBOUR_DISCOVERY.items():
            yield CompiledRule(direction, (), True, interface="lo")
            yield CompiledRule(direction, (INVALID,), False, self._switches)
            yield CompiledRule(direction, (ESTABLISHED,), True)
            for kind in kinds if self._version == 6 and self._own.option("ndp") != "0" else ():
                yield CompiledRule(direction, (icmp_match(6, kind),), True)

    def _node_rules(self, node: Node) -> Iterator[CompiledRule]:
        """Yield the default rules for management and corosync, exactly as one node has them."""
        for direction, ports in _MANAGEMENT_PORTS.items():
            yield from self._management_rules(direction, ports)
            if node.uses_multicast:
                yield CompiledRule(direction, (Match("-m addrtype --dst-type MULTICAST"), _COROSYNC), True)
            for match in self._rings(node, direction):
                yield CompiledRule(direction, (match, _COROSYNC), True)

    def _rings(self, node: Node, direction: str) -> Iterator[Match]:
        for own, peer in (("", ""),) if node.rings is None else node.rings:
            try:
                versions = {ip_address(own).version, ip_address(peer).version}
            except ValueError:
                yield Match("the ring addresses", is_known=False)
                continue
            if versions == {self._version}:
                yield Match(f"-s {peer} -d {own}" if direction == "in" else f"-s {own} -d {peer}")

    def _first_rules(self, *, is_node: bool) -> Iterator[CompiledRule]:
        """Yield the default rules that precede the rules in the files."""
        if "blacklist" in self._cluster.ipsets:
            for match in self._addresses(Reference("dc", "blacklist", is_set=True), "s", self._cluster):
                yield CompiledRule("in", (match,), False, (*match.origins, *self._switches))
        for direction, match in self._dhcp_matches():
            if is_node:
                yield CompiledRule(direction, (Match("-p igmp"),), True)
            elif self._own.option("dhcp") != "0":
                yield CompiledRule(direction, (match,), True, is_restricted=True)

    def _dhcp_matches(self) -> Iterator[tuple[str, Match]]:
        server, client = _DHCP_PORTS[self._version]
        yield "in", Match(f"-p udp --sport {server} --dport {client}")
        yield "out", Match(f"-p udp --sport {client} --dport {server}")

    def _cluster_rules(self) -> Iterator[CompiledRule]:
        """Yield the default rules for management and corosync."""
        for direction, ports in _MANAGEMENT_PORTS.items():
            yield from self._management_rules(direction, ports)
            yield CompiledRule(direction, (_COROSYNC,), True, is_restricted=True)

    def _management_rules(self, direction: str, ports: str) -> Iterator[CompiledRule]:
        """Yield the rules that accept some TCP ports from the management hosts, or to the local network."""
        side, reference = ("s", _MANAGEMENT) if direction == "in" else ("d", _LOCAL_NETWORK)
        if self._node is not None:
            peers = list(self._addresses(reference, side, self._cluster))
        else:
            # Unless the alias is defined, it stands for the subnet of the node.
            has_alias = _LOCAL_NETWORK.name in self._cluster.aliases
            peers = list(self._addresses(_LOCAL_NETWORK, side, self._cluster)) if has_alias else [Match()]
            if direction == "in" and "management" in self._cluster.ipsets:
                peers += self._addresses(_MANAGEMENT, side, self._cluster)
        service = Match(f"-p tcp -m multiport --dports {ports}")
        for peer in peers:
            yield CompiledRule(direction, (peer, service), True, peer.origins, is_restricted=not peer.text)

    def _policy(self, direction: str, file: FirewallFile) -> Iterator[CompiledRule]:
        key = f"policy_{direction}"
        if file.option(key, "drop" if direction == "in" else "accept") != "accept":
            for kind in _ICMP_ERRORS[self._version]:
                yield CompiledRule(direction, (icmp_match(self._version, kind),), True)
            origins = (file.options[key][1],) if key in file.options else ()
            yield CompiledRule(direction, (), False, (*origins, *self._switches), is_policy=True)

    def _expand(
        self, rule: Rule, origins: tuple[SourceLine, ...], file: FirewallFile
    ) -> Iterator[CompiledRule]:
        """Yield the rules for the first line of ``origins``, whose names are looked up for ``file``."""
        if rule.direction == "group" and not self._has_cluster:
            for direction in ("in", "out"):
                yield CompiledRule(direction, (Match(origins[0].text, is_known=False),), None, origins)
        elif rule.direction == "group":
            for member, source in self._cluster.groups.get(rule.action, ()):
                for compiled in self._expand(member, (source, *origins), self._cluster):
                    yield replace(compiled, interface=rule.interface)
        else:
            sources = self._addresses(rule.source, "s", file)
            destinations = self._addresses(rule.destination, "d", file)
            services = map(_service_match, rule.services.get(self._version, ()))
            rest = Match(origins[0].text, is_known=False) if rule.unsupported else Match()
            for matches in product(sources, destinations, services, [rest]):
                lines = (origins[0], *matches[0].origins, *matches[1].origins, *origins[1:], *self._switches)
                yield CompiledRule(rule.direction, matches, rule.action == "ACCEPT", lines, rule.interface)

    def _addresses(self, endpoint: Endpoint, side: str, file: FirewallFile) -> Iterator[Match]:
        """Yield the alternative matches for a source or a destination. ``side`` is "s" or "d"."""
        if not isinstance(endpoint, Reference):
            range_option = f"-m iprange --{'src' if side == 's' else 'dst'}-range"
            for entry in endpoint or [""]:
                yield Match(entry and f"{range_option if '-' in entry else f'-{side}'} {entry}")
            return
        owner = defining_file(endpoint, file, self._cluster)
        if owner is None:
            yield Match(f"{side} {endpoint}", is_known=False)
        elif endpoint.is_set:
            yield from self.members(endpoint.name, side, owner)
        else:
            network, source = owner.aliases[endpoint.name]
            if network.version == self._version:
                yield Match(f"-{side} {network}", (source,))

    def members(self, name: str, side: str, file: FirewallFile) -> Iterator[Match]:
        """Yield the matches for an IP set, in which the entry with the longest prefix decides."""
        included: list[tuple[Network, tuple[SourceLine, ...]]] = []
        excluded: list[tuple[Network, tuple[SourceLine, ...]]] = []
        for entry in file.ipsets[name]:
            network, origins = entry.address, [entry.source]
            if isinstance(network, Reference):
                owner = defining_file(network, file, self._cluster)
                if owner is None:
                    lines = tuple(entry.source for entry in file.ipsets[name])
                    yield Match(" ".join((side, *(line.text for line in lines))), lines, is_known=False)
                    return
                network, alias = owner.aliases[network.name]
                origins.append(alias)
            if network.version == self._version:
                (excluded if entry.is_excluded else included).append((network, tuple(origins)))
        for network, sources in included:
            holes = [(hole, lines) for hole, lines in excluded if contains_network(network, hole)]
            hole_lines = tuple(line for _, lines in holes for line in lines)
            for part in _without(network, [hole for hole, _ in holes]):
                yield Match(f"-{side} {part}", (*sources, *hole_lines))


class _NftablesCompiler(_Compiler):
    """Compiles a node's firewall in the order of resources/proxmox-firewall.nft in proxmox-firewall.

    The default rules precede the user's rules. There is no blacklist, and no default rule accepts outgoing
    corosync, IGMP or management traffic.
    """

    def rules(self) -> Iterator[CompiledRule]:
        if self._node is not None:
            yield from self._connection_rules()
        yield CompiledRule("in", (Match("-p igmp"),), True)
        yield from self._management_rules("in", "22,3128,5900:5999,8006")
        yield CompiledRule("in", (Match("-p udp --dport 5405:5412"),), True)
        selection = self._own.options["nftables"][1]
        for text in _NFTABLES_NOISE:
            yield CompiledRule("in", (Match(text),), False, (selection, *self._switches))
        for rule, source in (*self._own.rules, *self._cluster.rules):
            yield from self._expand(rule, (source,), self._own)
        for direction in CHAINS:
            for compiled in self._policy(direction, self._cluster):
                yield replace(compiled, origins=(*compiled.origins, selection))

    def _connection_rules(self) -> Iterator[CompiledRule]:
        allows_discovery = self._own.option("ndp") != "0"
        for direction, discovery_kinds in _NFTABLES_NEIGHBOUR_DISCOVERY.items():
            yield CompiledRule(direction, (), True, interface="lo")
            for kind in _NFTABLES_ICMP_ERRORS[self._version]:
                yield CompiledRule(direction, (icmp_match(self._version, kind),), True)
            yield CompiledRule(direction, (INVALID,), False, self._switches)
            yield CompiledRule(direction, (ESTABLISHED,), True)
            if self._version == 6:
                for kind in discovery_kinds:
                    yield CompiledRule(direction, (icmp_match(6, kind),), allows_discovery, self._switches)


class _NftablesGuestCompiler(_Compiler):
    """Compiles a guest's firewall in the order of src/firewall.rs in proxmox-firewall.

    There is no blacklist. ICMP errors always pass, and the option ``dhcp`` decides before the user's rules.
    """

    def _first_rules(self, *, is_node: bool) -> Iterator[CompiledRule]:
        assert not is_node
        for direction, match in self._dhcp_matches():
            for kind in _NFTABLES_ICMP_ERRORS[self._version]:
                yield CompiledRule(direction, (icmp_match(self._version, kind),), True)
            if self._own.option("dhcp") == "0":
                yield CompiledRule(
                    direction, (match,), False, (self._own.options["dhcp"][1], *self._switches)
                )
            else:
                yield CompiledRule(direction, (match,), True)


def _without(network: Network, holes: Sequence[Network]) -> Iterator[Network]:
    """Yield the prefixes that cover a network, except for some of its subnets."""
    inside = [hole for hole in holes if contains_network(network, hole)]
    if not inside:
        yield network
    elif network not in inside:
        for half in network.subnets():
            yield from _without(half, inside)


def _service_match(service: Service) -> Match:
    words = [f"-p {service.proto}"] if service.proto else []
    if service.sport:
        words.append(f"-m multiport --sports {service.sport}")
    if service.dport:
        words.append(f"{_ICMP_OPTIONS.get(service.proto, '-m multiport --dports')} {service.dport}")
    return Match(" ".join(words))

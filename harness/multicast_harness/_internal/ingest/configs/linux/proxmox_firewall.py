"""Translate the parsed firewall files of Proxmox VE into the iptables rules of a node or a guest.

The order is that of pve-firewall. A node has the blacklist, the host's rules, the cluster's rules, the
default rules for management and corosync, and the policy. A guest has the blacklist, the default rules for
DHCP, its own rules and its policy. Groups, IP sets, aliases and macros are expanded. The rules for
established connections are left out, because no setting can change them.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace
from itertools import product
from typing import NamedTuple
from zlib import crc32

from multicast_harness._internal.ingest.configs.linux.proxmox_files import (
    FirewallFile,
    Network,
    Scope,
    SourceLine,
    defining_file,
)
from multicast_harness._internal.ingest.configs.linux.proxmox_names import Service
from multicast_harness._internal.ingest.configs.linux.proxmox_rules import Endpoint, Reference, Rule
from multicast_harness._internal.net.protocols.firewall.packet import ICMP, ICMPV6

_CHAINS = {"in": "INPUT", "out": "OUTPUT", "forward": "FORWARD"}
_MANAGEMENT_PORTS = {"in": "22,3128,5900:5999,8006,60000:60050", "out": "22,3128,5900:5999,8006"}
_DHCP_PORTS = {4: (67, 68), 6: (547, 546)}
"""The ports of the server and of the client, by IP version."""
_ICMP_OPTIONS = {str(ICMP): "--icmp-type", str(ICMPV6): "--icmpv6-type"}
_ICMP_ERRORS = {4: (str(ICMP), ("3/4", "11")), 6: (str(ICMPV6), ("1", "2", "3"))}
"""The protocol and the types of the error messages that pass even if the policy is to drop."""
_COMPILED_OR_HARMLESS = re.compile(r"enable|dhcp|policy_\w+|nosmurfs|log_\w+|\w+_log_level")
_DEFAULTS = {
    Scope.HOST: {"ebtables": "1", "nftables": "0", "nf_conntrack_allow_invalid": "0"},
    Scope.GUEST: {"ebtables": "1", "macfilter": "1", "radv": "0"},
    Scope.VNET: {},
}
_PERMISSIVE_VALUES = {
    **dict.fromkeys(("ndp", "radv", "nf_conntrack_allow_invalid"), "1"),
    **dict.fromkeys(("macfilter", "ipfilter", "ips", "tcpflags", "protection_synflood"), "0"),
    "layer2_protocols": "",
}
"""The value with which each filter drops nothing. It is the default unless ``_DEFAULTS`` has the option."""


@dataclass(frozen=True, slots=True)
class Match:
    """A condition in the syntax of iptables, and the lines from which it results.

    If ``is_known`` is false, ``text`` only identifies a condition that the files do not show. Such a
    condition is written as an IP set with unknown contents.
    """

    text: str = ""
    origins: tuple[SourceLine, ...] = ()
    is_known: bool = True

    def __str__(self) -> str:
        return self.text if self.is_known else f"-m set --match-set x{crc32(self.text.encode()):x} src"


@dataclass(frozen=True, slots=True)
class CompiledRule:
    """An iptables rule, and the lines from which it results. ``accepts`` is None for an unknown verdict."""

    direction: str
    matches: tuple[Match, ...]
    accepts: bool | None
    origins: tuple[SourceLine, ...] = ()
    interface: str = ""
    is_restricted: bool = False
    """Whether this default rule matches the cluster's traffic, but other traffic only possibly."""

    @property
    def is_known(self) -> bool:
        """Whether the files show all conditions of the rule for the cluster's traffic."""
        return all(match.is_known for match in self.matches)

    def text(self, *, for_cluster: bool = False) -> str:
        """Return the rule in the syntax of iptables-save, either for all traffic or for the cluster's."""
        words = ["-A", _CHAINS[self.direction]]
        if self.interface:
            words += ["-o" if self.direction == "out" else "-i", self.interface]
        words += map(str, sorted(self.matches, key=lambda match: not match.is_known))
        if self.is_restricted and not for_cluster:
            words.append(str(Match("default", is_known=False)))
        target = {True: "ACCEPT", False: "DROP", None: "UNKNOWN"}[self.accepts]
        return " ".join(filter(None, (*words, "-j", target)))


class Setting(NamedTuple):
    """A setting that is not compiled. If ``only_restricts`` is true, removing it cannot drop a packet."""

    value: str
    origins: tuple[SourceLine, ...]
    only_restricts: bool = False


def is_enabled(cluster: FirewallFile | None, own: FirewallFile, *, by_default: bool) -> bool:
    """Return whether the firewall of a node, guest or VNet is on. An unknown cluster.fw turns it on."""
    is_on = own.option("enable", str(int(by_default))) != "0"
    # A larger value in cluster.fw is a timestamp, and turns the firewall on for one minute only.
    return is_on and (cluster is None or cluster.option("enable") == "1")


def compile_firewall(cluster: FirewallFile | None, own: FirewallFile, version: int) -> list[CompiledRule]:
    """Return the rules of an enabled firewall for one IP version."""
    return list(_Compiler(cluster, own, version).rules())


def uncompiled_settings(cluster: FirewallFile | None, own: FirewallFile) -> dict[str, Setting]:
    """Return the settings of an enabled firewall that can affect traffic but have no compiled rule."""
    settings = {}
    options = (cluster.options if cluster else {}) | own.options
    for name, value in (_DEFAULTS[own.scope] | {name: value for name, (value, _) in options.items()}).items():
        if not _COMPILED_OR_HARMLESS.fullmatch(name) and value != _PERMISSIVE_VALUES.get(name):
            origins: tuple[SourceLine, ...] = (options[name][1],) if name in options else ()
            settings[name] = Setting(value, origins, only_restricts=name in _PERMISSIVE_VALUES)
    for name in filter(lambda name: name.startswith("ipfilter-"), own.ipsets):
        matches = [
            match for version in (4, 6) for match in _Compiler(cluster, own, version).members(name, "s", own)
        ]
        origins = tuple(line for match in matches for line in match.origins)
        settings[name] = Setting(" ".join(sorted(match.text for match in matches)), origins)
    return settings


class _Compiler:
    def __init__(self, cluster: FirewallFile | None, own: FirewallFile, version: int) -> None:
        self._has_cluster, self._version = cluster is not None, version
        self._cluster, self._own = cluster or FirewallFile(Scope.CLUSTER), own
        files = (own, self._cluster)
        self._switches = tuple(file.options["enable"][1] for file in files if "enable" in file.options)

    def rules(self) -> Iterator[CompiledRule]:
        is_node = self._own.scope is Scope.HOST
        if self._own.scope is not Scope.VNET:
            yield from self._first_rules(is_node=is_node)
        for rule, source in (*self._own.rules, *(self._cluster.rules if is_node else ())):
            yield from self._expand(rule, (source,), self._own)
        if is_node:
            yield from self._cluster_rules()
        for direction in ("forward",) if self._own.scope is Scope.VNET else _CHAINS:
            yield from self._policy(direction, self._cluster if is_node else self._own)

    def _first_rules(self, *, is_node: bool) -> Iterator[CompiledRule]:
        """Yield the default rules that precede the rules in the files."""
        if "blacklist" in self._cluster.ipsets:
            for match in self._addresses(Reference("dc", "blacklist", is_set=True), "s", self._cluster):
                yield CompiledRule("in", (match,), False, (*match.origins, *self._switches))
        for direction, ports in (
            ("in", _DHCP_PORTS[self._version]),
            ("out", _DHCP_PORTS[self._version][::-1]),
        ):
            if is_node:
                yield CompiledRule(direction, (Match("-p igmp"),), True)
            elif self._own.option("dhcp") != "0":
                match = Match(f"-p udp --sport {ports[0]} --dport {ports[1]}")
                yield CompiledRule(direction, (match,), True, is_restricted=True)

    def _cluster_rules(self) -> Iterator[CompiledRule]:
        """Yield the default rules for management and corosync."""
        local = Reference("dc", "local_network")
        for direction, side in (("in", "s"), ("out", "d")):
            # Unless the alias is defined, it stands for the subnet of the node.
            has_alias = local.name in self._cluster.aliases
            peers = list(self._addresses(local, side, self._cluster)) if has_alias else [Match()]
            if direction == "in" and "management" in self._cluster.ipsets:
                peers += self._addresses(Reference("dc", "management", is_set=True), side, self._cluster)
            ports = Match(f"-p tcp -m multiport --dports {_MANAGEMENT_PORTS[direction]}")
            for peer in peers:
                yield CompiledRule(direction, (peer, ports), True, peer.origins, is_restricted=not peer.text)
            yield CompiledRule(direction, (Match("-p udp --dport 5404:5405"),), True, is_restricted=True)

    def _policy(self, direction: str, file: FirewallFile) -> Iterator[CompiledRule]:
        key = f"policy_{direction}"
        if file.option(key, "drop" if direction == "in" else "accept") != "accept":
            protocol, kinds = _ICMP_ERRORS[self._version]
            for kind in kinds:
                yield CompiledRule(direction, (_service_match(Service(protocol, kind)),), True)
            origins = (file.options[key][1],) if key in file.options else ()
            yield CompiledRule(direction, (), False, (*origins, *self._switches))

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
            holes = [(hole, lines) for hole, lines in excluded if _contains(network, hole)]
            hole_lines = tuple(line for _, lines in holes for line in lines)
            for part in _without(network, [hole for hole, _ in holes]):
                yield Match(f"-{side} {part}", (*sources, *hole_lines))


def _contains(outer: Network, inner: Network) -> bool:
    return outer.prefixlen <= inner.prefixlen and inner.network_address in outer


def _without(network: Network, holes: Sequence[Network]) -> Iterator[Network]:
    """Yield the prefixes that cover a network, except for some of its subnets."""
    inside = [hole for hole in holes if _contains(network, hole)]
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

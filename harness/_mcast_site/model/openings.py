"""Firewall repairs: the traffic that a new rule must accept, and that rule in the syntax of each tool.

The diagnosis, the fix search and the replicas each select the traffic and the chains. This module renders
their commands.
"""

from __future__ import annotations

import re
import shlex
from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from enum import Enum
from itertools import product
from typing import NamedTuple

from _mcast.config.linux_commands import HANDLE, LinuxCommand, command
from _mcast.net.protocols.firewall.packet import ICMP, ICMPV6, IGMP, TCP, UDP, VRRP

ALL_GROUPS = {4: "224.0.0.0/4", 6: "ff00::/8"}
SAFE_NAME = re.compile(r"\w[\w./-]*")
"""Matches the names from the input that a command can contain without quotes."""
FRONT_END_PROGRAMS = frozenset({"firewall-cmd", "ufw", "pvesh"})
"""The programs that change the stored configuration of a firewall front end."""
MANAGED_TABLES = {
    "proxmox-firewall": "proxmox-firewall rebuilds this table every 5 s and removes the rule; add an "
    "equivalent rule to the node's host.fw instead",
    "firewalld": "firewalld owns this table; add an equivalent rule with firewall-cmd instead",
}
"""The nftables tables that must be changed through their front end, with a warning for direct changes."""
NOTRACK_TABLE = "untracked_cluster"
"""The nftables table with which a fix exempts traffic from connection tracking."""
TRANSLATED_ZONES = "-A INPUT_ZONES -m conntrack"
"""The start of a rule that only the importer's translation of the files of firewalld contains."""
_PROTOCOLS = {ICMP: "icmp", IGMP: "igmp", TCP: "tcp", UDP: "udp", ICMPV6: "ipv6-icmp"}
_NFT_MESSAGES = {
    (ICMP, 3): "destination-unreachable",
    (ICMPV6, 2): "packet-too-big",
    (ICMPV6, 130): "mld-listener-query",
    (ICMPV6, 131): "mld-listener-report",
    (ICMPV6, 135): "nd-neighbor-solicit",
    (ICMPV6, 136): "nd-neighbor-advert",
    (ICMPV6, 143): "mld2-listener-report",
}


@dataclass(frozen=True, slots=True, kw_only=True)
class Opening:
    """The packets that a rule must accept. An empty field matches every packet.

    ``ports`` is one port, or the first and last port of a range. ``message_types`` and ``message_code`` apply
    to ICMP and ICMPv6.
    """

    version: int
    protocol: int = 0
    sources: tuple[str, ...] = ()
    destinations: tuple[str, ...] = ()
    ports: tuple[int, ...] = ()
    is_source_port: bool = False
    message_types: tuple[int, ...] = ()
    message_code: int = 0
    is_fragment: bool = False
    is_arp: bool = False

    @property
    def protocol_name(self) -> str:
        """The name of the protocol if the tools know it without /etc/protocols, and otherwise its number."""
        return _PROTOCOLS.get(self.protocol, str(self.protocol))

    def port_range(self, separator: str) -> str:
        """Format the port or the range of ports."""
        return separator.join(map(str, self.ports))

    def port_option(self, separator: str) -> str:
        """Format the ports with their keyword, as in ``dport 5404:5405``."""
        return f"{'sport' if self.is_source_port else 'dport'} {self.port_range(separator)}"


MEMBERSHIP = {
    4: Opening(version=4, protocol=IGMP),
    6: Opening(version=6, protocol=ICMPV6, message_types=(130, 131, 143)),
}
ADDRESS_RESOLUTION = {
    4: Opening(version=4, is_arp=True),
    6: Opening(version=6, protocol=ICMPV6, message_types=(135, 136)),
}
PATH_MTU_DISCOVERY = {
    4: Opening(version=4, protocol=ICMP, message_types=(3,), message_code=4),
    6: Opening(version=6, protocol=ICMPV6, message_types=(2,)),
}


class ChainAddress(NamedTuple):
    """A chain, its nftables family, and the program that changes it, such as ``ip6tables-legacy``."""

    tool: str
    family: str
    table: str
    chain: str

    @property
    def has_safe_names(self) -> bool:
        """Whether a command can name this chain."""
        return all(map(SAFE_NAME.fullmatch, self))

    def xtables(self, option: str, *arguments: object) -> LinuxCommand:
        """Return a command of iptables or ebtables that applies an option such as ``-I`` to the chain."""
        table = () if self.table == "filter" else ("-t", self.table)
        return command(self.tool, *table, option, self.chain, *arguments)

    def matches(self, opening: Opening) -> list[str]:
        """Return the match of each rule that an opening needs. The list is empty if no rule can match."""
        if opening.is_arp and self.family in {"ip", "ip6", "inet"}:
            return []
        if self.tool == "nft":
            return [_nft_match(opening)]
        return _ebtables_matches(opening) if self.family == "bridge" else _iptables_matches(opening)

    def insertion(self, match: str) -> tuple[LinuxCommand, LinuxCommand]:
        """Return the command that accepts a match at the top of the chain, and its undo command."""
        return self.insert_rule(self._accepting_rule(match))

    def insert_rule(self, rule: str) -> tuple[LinuxCommand, LinuxCommand]:
        """Return the command that inserts a rule at the top of the chain, and its undo command."""
        if self.tool != "nft":
            return self.xtables("-I", *rule.split()), self.xtables("-D", *rule.split())
        place = (self.family, self.table, self.chain)
        return (
            command("nft", "--echo", "--handle", "insert", "rule", *place, *nft_arguments(rule)),
            command("nft", "delete", "rule", *place, "handle", HANDLE),
        )

    def file_rule(self, match: str) -> str:
        """Return the line that accepts a match in this chain of a rule file."""
        return self.file_line(self._accepting_rule(match))

    def file_line(self, rule: str) -> str:
        """Return the line that adds a rule to this chain in a rule file."""
        return rule if self.tool == "nft" else f"-A {self.chain} {rule}"

    def _accepting_rule(self, match: str) -> str:
        return f"{match} accept" if self.tool == "nft" else f"{match} -j ACCEPT"

    def scenario_rule(self, match: str) -> str:
        """Like ``insertion``, but return an item for the ``firewall`` of a scenario's node."""
        if self.tool == "nft":
            return f"insert rule {self.family} {self.table} {self.chain} {self.file_rule(match)}"
        return str(self.insertion(match)[0]).removeprefix("iptables ").removeprefix("ip6tables ")


def parse_insertion(argv: Sequence[str]) -> tuple[ChainAddress, str] | None:
    """Return the chain and the rule of a command from ``ChainAddress.insert_rule``, or else None.

    The tool has no suffix such as ``-legacy``. The family is empty unless the tool is nft.
    """
    tool = argv[0].partition("-")[0]
    words = [word for word in argv[1:] if word not in {"--echo", "--handle"}]
    table = "filter"
    if words[0] == "-t":
        table, words = words[1], words[2:]
    if words[:2] == ["insert", "rule"]:
        return ChainAddress(tool, *words[2:5]), " ".join(words[5:])
    if words[0] == "-I" and not words[2].isdecimal():
        return ChainAddress(tool, "", table, words[1]), shlex.join(words[2:])
    return None


def nft_arguments(rule: str) -> list[str]:
    """Split a rule into arguments. A rule that needs quoting in a shell remains one argument."""
    return rule.split() if shlex.join(rule.split()) == rule else [rule]


def _nft_match(opening: Opening) -> str:
    ip, icmp = ("ip", "icmp") if opening.version == 4 else ("ip6", "icmpv6")
    parts = []
    for selector, addresses in (("saddr", opening.sources), ("daddr", opening.destinations)):
        if addresses:
            parts.append(f"{ip} {selector} {_nft_set(addresses)}")
    if opening.is_arp:
        parts.append("arp ptype ip")
    elif opening.is_fragment:
        parts.append("ip frag-off & 0x1fff != 0" if opening.version == 4 else "exthdr frag exists")
    elif opening.ports:
        parts.append(f"{opening.protocol_name} {opening.port_option('-')}")
    elif opening.message_types:
        names = [_NFT_MESSAGES[opening.protocol, number] for number in opening.message_types]
        parts.append(f"{icmp} type {_nft_set(names)}")
        if opening.message_code:
            parts.append(f"{icmp} code {opening.message_code}")
    elif opening.protocol:
        parts.append("ip protocol igmp" if opening.protocol == IGMP else f"meta l4proto {opening.protocol}")
    return " ".join(parts)


def _nft_set(elements: Sequence[str]) -> str:
    return f"{{ {', '.join(elements)} }}" if len(elements) > 1 else elements[0]


def _iptables_matches(opening: Opening) -> list[str]:
    parts = []
    if opening.sources:
        parts.append(f"-s {','.join(opening.sources)}")
    if opening.destinations == (ALL_GROUPS[4],):
        parts.append("-m addrtype --dst-type MULTICAST")
    elif opening.destinations:
        parts.append(f"-d {','.join(opening.destinations)}")
    if opening.is_fragment:
        parts.append("-f" if opening.version == 4 else "-m frag")
    if opening.protocol:
        parts.append(f"-p {opening.protocol_name}")
    if opening.ports:
        parts.append(f"--{opening.port_option(':')}")
    return _per_message(opening, parts, "--icmp-type" if opening.version == 4 else "--icmpv6-type")


def _ebtables_matches(opening: Opening) -> list[str]:
    if opening.is_arp:
        return ["-p ARP"]
    if opening.is_fragment:
        return []
    ip, matches = "--ip" if opening.version == 4 else "--ip6", []
    for source, destination in product(opening.sources or [""], opening.destinations or [""]):
        parts = [f"-p IPv{opening.version}"]
        if source:
            parts.append(f"{ip}-src {source}")
        if destination:
            parts.append(f"{ip}-dst {destination}")
        if opening.protocol:
            parts.append(f"{ip}-proto {opening.protocol_name}")
        if opening.ports:
            parts.append(f"{ip}-{opening.port_option(':')}")
        matches += _per_message(opening, parts, f"{ip}-icmp-type")
    return matches


def _per_message(opening: Opening, parts: Sequence[str], option: str) -> list[str]:
    """Repeat a match for each ICMP type, because a rule of iptables or ebtables cannot list types."""
    match, code = " ".join(parts), f"/{opening.message_code}" if opening.message_code else ""
    return [f"{match} {option} {number}{code}" for number in opening.message_types] or [match]


class Manager(Enum):
    """A program that rebuilds its rules, the names of its tables and chains, and where to configure it."""

    FIREWALLD = "firewalld", r"firewalld|^(?:filter_)?IN_|_ZONES$|_direct$", "with firewall-cmd --permanent"
    UFW = "ufw", r"^ufw6?-", "with ufw, or in /etc/ufw/before.rules or before6.rules"
    PROXMOX = (
        "the Proxmox VE firewall",
        r"^PVEFW-|^proxmox-firewall",
        "in /etc/pve/firewall/cluster.fw or in host.fw",
    )
    DOCKER = "Docker", r"^DOCKER", "in the published ports or the network of the container"
    KUBERNETES = "Kubernetes", r"^(?:KUBE-|kube-proxy|cali-)", "in the service or the network policy"
    LIBVIRT = "libvirt", r"^(?:LIBVIRT_|libvirt_network$)", "in the definition of the virtual network"
    FAIL2BAN = "fail2ban", r"^f2b-", "with ignoreip in jail.local"

    def __init__(self, program: str, names: str, configuration: str) -> None:
        self._names = re.compile(names)
        self.note = f"{program} manages these rules, so make the change permanent {configuration}"

    def owns_any(self, names: Iterable[str]) -> bool:
        """Return whether one of the tables or chains has a name that this program uses."""
        return any(map(self._names.search, names))


def _front_end_protocol(opening: Opening) -> str:
    return "vrrp" if opening.protocol == VRRP else opening.protocol_name


def zone_move(interface: str, zone: str) -> tuple[str, str]:
    """Return the commands that bind an interface to a firewalld zone, at once and permanently.

    Both are needed, because a reload keeps the running zone of an interface if FlushAllOnReload is off.
    """
    move = f"firewall-cmd --zone={zone} --change-interface={interface}"
    return move, f"{move} --permanent"


def firewalld_commands(opening: Opening, zone: str, *, precedes_denials: bool) -> tuple[str, str]:
    """Return the command that opens a zone for a group, a port or a whole protocol, and its undo command.

    Rich rules that deny are evaluated before ports and protocols, but after a rule with a lower priority.
    """
    protocol, ports = _front_end_protocol(opening), opening.port_range("-")
    option = rich = ""
    if ports:
        element = "source-port" if opening.is_source_port else "port"
        option, rich = f"{element}={ports}/{protocol}", f"{element} port={ports} protocol={protocol}"
    elif opening.protocol:
        option, rich = f"protocol={protocol}", f"protocol value={protocol}"
    addresses = [f"destination address={address}" for address in opening.destinations[:1]]
    if opening.is_source_port and opening.sources:
        addresses.insert(0, f"source address={opening.sources[0]}")
    if addresses:
        option, rich = "", " ".join((f"family=ipv{opening.version}", *addresses, rich)).rstrip()
    if precedes_denials or not option:
        priority = "priority=-32768 " if precedes_denials else ""
        option = "rich-rule=" + shlex.quote(f"rule {priority}{rich} accept")
    start = f"firewall-cmd --zone={zone}" if zone else "firewall-cmd"
    return f"{start} --add-{option}", f"{start} --remove-{option}"


def ufw_commands(opening: Opening, direction: str, interface: str = "") -> tuple[str, str]:
    """Return the command that adds a first rule to ufw for one address or port, and its undo command."""
    rule = f"allow {direction} on {interface}" if interface else f"allow {direction}"
    if opening.protocol:
        rule += f" proto {opening.protocol_name}"
    port = f" port {opening.port_range(':')}" if opening.ports else ""
    if opening.sources or opening.is_source_port:
        rule += f" from {next(iter(opening.sources), 'any')}{port if opening.is_source_port else ''}"
    if (port and not opening.is_source_port) or not (port or opening.sources):
        default = "any" if port else ALL_GROUPS[opening.version]
        rule += f" to {next(iter(opening.destinations), default)}{port}"
    return f"ufw prepend {rule}", f"ufw delete {rule}"


def proxmox_file_rule(opening: Opening, direction: str) -> str:
    """Return the line of cluster.fw or host.fw that accepts some addresses, a port or a whole protocol."""
    words = [direction.upper(), "ACCEPT"]
    if opening.sources:
        words += ["-source", ",".join(opening.sources)]
    if opening.destinations:
        words += ["-dest", ",".join(opening.destinations)]
    if opening.protocol:
        words += ["-p", opening.protocol_name]
    if opening.ports:
        words.append(f"-{opening.port_option(':')}")
    return " ".join(words)


def proxmox_commands(opening: Opening, direction: str) -> tuple[str, str]:
    """Return the command that opens host.fw for a group, a port or a whole protocol, and its undo command.

    The API inserts the rule at position 0, and disables it by default.
    """
    options = [f"--proto {_front_end_protocol(opening)}"] if opening.protocol else []
    if opening.ports:
        options.append(f"--{opening.port_option(':')}")
    for option, addresses in (("--source", opening.sources), ("--dest", opening.destinations)):
        if addresses:
            options.append(f"{option} {','.join(addresses)}")
    rules = "/nodes/$(hostname -s)/firewall/rules"
    return (
        f"pvesh create {rules} --type {direction} --action ACCEPT {' '.join(options)} --enable 1",
        f"pvesh delete {rules}/0",
    )

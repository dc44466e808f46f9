"""Parse the firewall files of Proxmox VE as pve-firewall 6.0 does.

pve-firewall logs and skips an invalid line, and applies the rest of the file. Each line is therefore either
stored, or recorded as a ``LineProblem``. Comments and disabled rules have no effect.
"""

import re
from collections.abc import Iterable
from dataclasses import dataclass, field
from enum import Enum
from ipaddress import IPv4Network, IPv6Network, ip_address

from _mcast.net.addresses import parse_network, try_parse
from _mcast.secrets import HIDDEN
from .rules import (
    ADDRESS,
    ALIAS,
    LOG_LEVEL,
    NAME,
    Reference,
    Rule,
    SkippedLineError,
    UnsupportedLineError,
    parse_rule,
)

Network = IPv4Network | IPv6Network


class FirewallScope(Enum):
    """The owner of a firewall file, which determines the valid sections, options and rules."""

    CLUSTER = "cluster"
    HOST = "host"
    GUEST = "guest"
    VNET = "VNet"


_POLICY, _LEVEL, _HELPER = (
    "ACCEPT|DROP|REJECT",
    f"{LOG_LEVEL}|",
    "amanda|t?ftp|irc|netbios-ns|pptp|sane|sip|snmp",
)
_OPTIONS = {
    FirewallScope.CLUSTER: {
        "enable": r"\d+",
        "ebtables": "[01]",
        "policy_(?:in|out|forward)": _POLICY,
        "(?-i:log_ratelimit)": r"\S+",
    },
    FirewallScope.HOST: {
        "enable|nosmurfs|tcpflags|ndp|log_nf_conntrack|nf_conntrack_allow_invalid|nftables": "[01]",
        "protection_synflood": "[01]",
        "log_level_(?:in|out|forward)|(?:tcp_flags|smurf)_log_level": _LEVEL,
        "nf_conntrack_helpers": f"(?:{_HELPER})(?:,(?:{_HELPER}))*",
        "nf_conntrack_(?:max|tcp_timeout_(?:established|syn_recv))": r"\d+",
        "protection_(?:synflood_rate|synflood_burst|limit)": r"\d+",
    },
    FirewallScope.GUEST: {
        "enable|dhcp|ndp|radv|macfilter|ipfilter|ips": "[01]",
        "log_level_(?:in|out)": _LEVEL,
        "policy_(?:in|out)": _POLICY,
        "ips_queues": r"\d+(?::\d+)?",
        "layer2_protocols": r"\S+",
    },
    FirewallScope.VNET: {"enable": r"\d+", "policy_forward": "ACCEPT|DROP", "log_level_forward": LOG_LEVEL},
}
"""The patterns for the names and values of the options in each kind of file."""
_SECTIONS = {
    FirewallScope.CLUSTER: {"options", "rules", "aliases", "ipset", "group"},
    FirewallScope.HOST: {"options", "rules"},
    FirewallScope.GUEST: {"options", "rules", "aliases", "ipset"},
    FirewallScope.VNET: {"options", "rules"},
}
_DIRECTIONS = {FirewallScope.GUEST: {"in", "out", "group"}, FirewallScope.VNET: {"forward", "group"}}
_TITLE = re.compile(r"\[(options|rules|aliases)\]|\[(ipset|group)\s+(\S+)\]\s*(?:#.*)?")
_MAX_NAME_LENGTHS = {"ipset": 64, "group": 18}
_SDN_SET = re.compile(r".+-(?:all|gateway|dhcp)|guest-ipam-\d+")
"""Matches the names of the IP sets that Proxmox VE generates from the SDN configuration."""


@dataclass(frozen=True, slots=True)
class SourceLine:
    """A line of a file. Two versions of a line are equal if they have the same text in the same section."""

    file: str = field(compare=False)
    line: int = field(compare=False)
    text: str
    section: str = ""


@dataclass(frozen=True, slots=True)
class LineProblem:
    """A line that Proxmox VE skips or, if ``is_skipped`` is false, whose effect is unknown."""

    source: SourceLine
    reason: str
    is_skipped: bool = True

    def __str__(self) -> str:
        return f"Proxmox VE skips this line: {self.reason}" if self.is_skipped else self.reason


@dataclass(frozen=True, slots=True)
class SetEntry:
    """An entry of an IP set. An entry that starts with "!" excludes its addresses."""

    address: Network | Reference
    is_excluded: bool
    source: SourceLine


@dataclass(slots=True)
class FirewallFile:
    """The contents of a firewall file. Names and the values of options are in lower case.

    ``lines`` holds all lines that are neither comments nor disabled.
    """

    scope: FirewallScope
    options: dict[str, tuple[str, SourceLine]] = field(default_factory=dict)
    aliases: dict[str, tuple[Network, SourceLine]] = field(default_factory=dict)
    ipsets: dict[str, list[SetEntry]] = field(default_factory=dict)
    groups: dict[str, list[tuple[Rule, SourceLine]]] = field(default_factory=dict)
    rules: list[tuple[Rule, SourceLine]] = field(default_factory=list)
    problems: list[LineProblem] = field(default_factory=list)
    lines: list[SourceLine] = field(default_factory=list)

    @property
    def selects_nftables(self) -> bool:
        """Whether this is a host.fw that replaces pve-firewall with proxmox-firewall."""
        return self.scope is FirewallScope.HOST and self.option("nftables") == "1"

    def option(self, name: str, default: str = "") -> str:
        """Return the value of an option."""
        return self.options[name][0] if name in self.options else default


def parse_firewall_file(
    name: str, lines: Iterable[str], scope: FirewallScope, cluster: FirewallFile | None = None
) -> FirewallFile:
    """Parse a firewall file. ``cluster`` is None for cluster.fw itself, or if that file is unknown."""
    parser = _Parser(scope, cluster)
    for number, text in enumerate(lines, start=1):
        if text.strip()[:1] not in {"", "#", "|"}:
            parser.read(name, number, text.strip())
    parser.check_groups()
    return parser.file


def defining_file(
    reference: Reference, own: FirewallFile, cluster: FirewallFile | None
) -> FirewallFile | None:
    """Return the file that defines an alias or an IP set for the rules of ``own``, if any."""
    for scope, file in (("guest", own if own.scope is FirewallScope.GUEST else None), ("dc", cluster)):
        if file is None or reference.scope not in {"", scope}:
            continue
        if reference.name in (file.ipsets if reference.is_set else file.aliases):
            return file
    return None


class _Parser:
    def __init__(self, scope: FirewallScope, cluster: FirewallFile | None) -> None:
        self.file = FirewallFile(scope)
        self._cluster = self.file if scope is FirewallScope.CLUSTER else cluster
        self._section = self._name = ""
        self._listed: set[str] = set()

    def read(self, file: str, number: int, text: str) -> None:
        """Store a line, or record why it has no known effect."""
        title = _TITLE.fullmatch(text.lower())
        if title and (title[1] or title[2]) not in _SECTIONS[self.file.scope]:
            title = None
        if title:
            self._section, self._name = title[1] or title[2], title[3] or ""
        # Options and the titles of unnamed sections cannot have a comment.
        content = text if self._section == "options" else text.partition("#")[0].rstrip()
        source = SourceLine(file, number, content, f"{self.file.scope.value} {self._section} {self._name}")
        self.file.lines.append(source)
        try:
            if title:
                self._start_section()
            elif HIDDEN in text.partition("#")[0]:
                raise UnsupportedLineError("a part of this line was hidden when the file was collected")
            elif text.startswith("["):
                raise SkippedLineError(f"it is not a valid section title in a {self.file.scope.value}'s file")
            elif not self._section:
                raise SkippedLineError("it is not in a valid section")
            else:
                readers = {"options": self._option, "aliases": self._alias, "ipset": self._entry}
                readers.get(self._section, self._rule)(source)
        except (SkippedLineError, UnsupportedLineError) as error:
            self.file.problems.append(LineProblem(source, str(error), isinstance(error, SkippedLineError)))

    def check_groups(self) -> None:
        """Record the rules for undefined security groups. A group may be defined after its use."""
        for rule, source in self.file.rules:
            if self._cluster and rule.direction == "group" and rule.action not in self._cluster.groups:
                self.file.problems.append(
                    LineProblem(source, "no security group has this name in lower case")
                )

    def _start_section(self) -> None:
        section, name = self._section, self._name
        if not name:
            return
        if not re.fullmatch(NAME, name, re.ASCII) or len(name) > _MAX_NAME_LENGTHS[section]:
            self._section = ""
            raise SkippedLineError(f"the name is invalid, or exceeds {_MAX_NAME_LENGTHS[section]} characters")
        if section == "group":
            replaced = [source for _, source in self.file.groups.get(name, ())]
            self.file.groups[name] = []
        else:
            replaced = [entry.source for entry in self.file.ipsets.get(name, ())]
            self.file.ipsets[name], self._listed = [], set()
        self.file.problems += (
            LineProblem(source, "a later section has the same name") for source in replaced
        )

    def _option(self, source: SourceLine) -> None:
        key, colon, value = source.text.partition(":")
        for names, values in _OPTIONS[self.file.scope].items():
            if colon and re.fullmatch(names, key, re.IGNORECASE):
                if not re.fullmatch(values, value.strip(), re.IGNORECASE):
                    raise SkippedLineError(
                        "an option cannot have a comment" if "#" in value else "the value is invalid"
                    )
                value = value.strip().lower()
                self.file.options[key.lower()] = str(int(value)) if value.isdecimal() else value, source
                return
        raise SkippedLineError(f"it is not an option of a {self.file.scope.value}")

    def _alias(self, source: SourceLine) -> None:
        match = re.fullmatch(r"(\S+)\s(\S+)", source.text)
        if match is None:
            raise SkippedLineError("an alias needs a name, exactly one space and an address")
        self.file.aliases[match[1].lower()] = _network(match[2]), source

    def _entry(self, source: SourceLine) -> None:
        text, entries = source.text.removeprefix("!").strip(), self.file.ipsets[self._name]
        address: Network | Reference
        if match := ALIAS.fullmatch(text):
            address = Reference(match["scope"] or "", match["name"].lower())
            self._resolve(address)
        elif re.search(r"/0+$", text):
            raise SkippedLineError("an IP set cannot contain a prefix of length zero")
        else:
            address = _network(text)
            text = text.removesuffix(f"/{address.max_prefixlen}")
        if text in self._listed:
            raise SkippedLineError("the IP set already has this entry")
        self._listed.add(text)
        entries.append(SetEntry(address, source.text.startswith("!"), source))
        if isinstance(address, Reference):
            file = defining_file(address, self.file, self._cluster)
            if file is not None and file.aliases[address.name][0].prefixlen == 0:
                raise UnsupportedLineError("ipset rejects a prefix of length zero, so no change is loaded")

    def _rule(self, source: SourceLine) -> None:
        scope, is_in_group = self.file.scope, self._section == "group"
        rules = self.file.groups[self._name] if is_in_group else self.file.rules
        rule = parse_rule(source.text, self._resolve)
        directions = _DIRECTIONS.get(scope, {"in", "out", "forward", "group"})
        if rule.direction not in directions or (is_in_group and rule.direction == "group"):
            raise SkippedLineError("the direction is invalid here")
        if rule.interface and (is_in_group or scope is FirewallScope.VNET):
            raise SkippedLineError("a rule cannot name an interface here")
        if rule.interface and scope is FirewallScope.GUEST and not re.fullmatch(r"net\d+", rule.interface):
            raise SkippedLineError("the interfaces of a guest are named net0, net1 and so on")
        rules.append((rule, source))
        if rule.unsupported:
            raise UnsupportedLineError(rule.unsupported)

    def _resolve(self, reference: Reference) -> int | None:
        """Check that a name is defined before this line, and return the IP version of an alias."""
        file = defining_file(reference, self.file, self._cluster)
        if file is not None:
            return None if reference.is_set else file.aliases[reference.name][0].version
        is_generated = (
            reference.is_set and reference.scope in {"", "sdn"} and _SDN_SET.fullmatch(reference.name)
        )
        if is_generated or (self._cluster is None and reference.scope in {"", "dc"}):
            return None
        kind = "IP set" if reference.is_set else "alias"
        hint = "; write its name in lower case" if reference.name != reference.name.lower() else ""
        raise SkippedLineError(f'the {kind} "{reference.name}" is not defined before this line{hint}')


def _network(text: str) -> Network:
    """Parse the address of an alias or of an entry in an IP set, which may have host bits."""
    match = re.fullmatch(rf"({ADDRESS})(?:/\d+)?", text)
    if match is None or try_parse(ip_address, match[1]) is None:
        raise SkippedLineError("the address or prefix is invalid")
    network = parse_network(text)
    if network is None:
        raise UnsupportedLineError("the kernel rejects this prefix length, so no change is loaded")
    return network

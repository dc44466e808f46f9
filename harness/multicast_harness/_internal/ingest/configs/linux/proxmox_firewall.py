"""Translate the firewall files of Proxmox VE into the iptables rules for the traffic of a node or a guest.

The order is that of pve-firewall. A node has the blacklist, the host's rules, the cluster's rules, the
default rules for management and corosync, and the policy. A guest has the blacklist, the default rules for
DHCP, its own rules and its policy. Groups, IP sets, aliases and macros are expanded. The rules for
established connections are left out, because no setting can change them.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from itertools import product

_UNKNOWN_MATCH = "-m unresolved"
"""Marks a rule whose conditions are not known."""
_CHAINS = {"IN": "INPUT", "OUT": "OUTPUT"}
_RULE = re.compile(
    r"(?P<direction>(?i:IN|OUT|GROUP))\s+(?:(?P<macro>\w+)\()?(?P<action>[\w-]+)\)?"
    r"(?P<options>(?:\s+--?(?:i|p|proto|[sd]port|source|dest|log|icmp-type) \S+)*)"
)
_ADDRESSES = re.compile(r"[\da-f]*[.:][\da-f.:/,-]*", re.IGNORECASE)
_SETTING = re.compile(
    r"enable: ?[01]|policy_(?:in|out): ?(?:ACCEPT|DROP|REJECT)|\w*log_(?:level|ratelimit|nf_conntrack)\w*:.*"
)
_TCP_MACROS = {"SSH": "22", "HTTP": "80", "HTTPS": "443", "Web": "80,443", "PMG": "8006", "SMTP": "25"}
_TCP_MACROS |= {"SPICEproxy": "3128", "VNC": "5900:5999", "Ceph": "3300,6789,6800:7300", "Telnet": "23"}
_TCP_MACROS |= {"BGP": "179", "FTP": "21", "Git": "9418", "IMAP": "143", "IMAPS": "993", "LDAP": "389"}
_TCP_MACROS |= {"LDAPS": "636", "Mail": "25,465,587", "MSSQL": "1433", "MySQL": "3306", "POP3": "110"}
_TCP_MACROS |= {"POP3S": "995", "PostgreSQL": "5432", "RDP": "3389", "Rsync": "873", "SMTPS": "465"}
_TCP_MACROS |= {"Squid": "3128", "Submission": "587", "Webcache": "8080", "Webmin": "10000"}
_UDP_MACROS = {"NTP": "123", "MDNS": "5353", "OpenVPN": "1194", "TFTP": "69"}
_MACROS = {name.lower(): [{"p": "tcp", "dport": ports}] for name, ports in _TCP_MACROS.items()}
_MACROS |= {name.lower(): [{"p": "udp", "dport": ports}] for name, ports in _UDP_MACROS.items()} | {
    "dhcpfwd": [{"p": "udp", "sport": "67:68", "dport": "67:68"}],
    "dns": [{"p": "udp", "dport": "53"}, {"p": "tcp", "dport": "53"}],
    "snmp": [{"p": "udp", "dport": "161:162"}, {"p": "tcp", "dport": "161"}],
    "syslog": [{"p": "udp", "dport": "514"}, {"p": "tcp", "dport": "514"}],
    "ping": [{"p": "icmp"}],
}
"""The options that the common macros stand for. A rule with another macro is unresolved."""
_MANAGEMENT_PORTS = {"IN": "22,3128,5900:5999,8006,60000:60050", "OUT": "22,3128,5900:5999,8006"}
_ADDRESS_MATCH = re.compile(r" (?:-[sd]|--(?:src|dst)-range) (\S+)")


@dataclass(frozen=True, slots=True)
class SourceLine:
    """A line of a file, without its comment."""

    file: str
    line: int
    text: str

    @property
    def key(self) -> tuple[bool, str]:
        """The value that identifies the line in both versions of the files of a node or a guest."""
        return self.file.endswith("cluster.fw"), self.text


@dataclass(frozen=True, slots=True)
class CompiledRule:
    """A rule in the syntax of iptables-save, and the lines from which it results."""

    text: str
    origins: tuple[SourceLine, ...]
    is_restricted: bool = False
    """Whether this default rule has a condition that the files do not show, such as the node's subnet."""

    @property
    def restricted_text(self) -> str:
        """The text with a placeholder for the condition that the files do not show."""
        return (
            self.text.replace(" -j ", f" {_UNKNOWN_MATCH} default -j ") if self.is_restricted else self.text
        )

    @property
    def version(self) -> int | None:
        """The IP version of the rule's addresses, or None if it has no address."""
        match = _ADDRESS_MATCH.search(self.text)
        return None if match is None else 6 if ":" in match[1] else 4


_Match = tuple[str, tuple[SourceLine, ...]]


def compile_firewall(cluster: Sequence[SourceLine] | None, host: Sequence[SourceLine]) -> list[CompiledRule]:
    """Return a node's rules. Without ``cluster``, the firewall is assumed to be enabled."""
    return list(_Compiler(cluster, host).node_rules())


def compile_guest_firewall(
    cluster: Sequence[SourceLine] | None, guest: Sequence[SourceLine], *, is_enabled: bool = False
) -> list[CompiledRule]:
    """Return a guest's rules. ``is_enabled`` applies if the guest's file has no ``enable`` option."""
    return list(_Compiler(cluster, guest).guest_rules(is_enabled=is_enabled))


class _Compiler:
    def __init__(self, cluster: Sequence[SourceLine] | None, own: Sequence[SourceLine]) -> None:
        self._has_cluster = cluster is not None
        self._cluster, self._own = _sections(cluster or ()), _sections(own)
        options = _options(self._cluster)
        self._switches = tuple(
            found["enable"] for found in (_options(self._own), options) if "enable" in found
        )
        self._is_disabled = any(line.text.endswith("0") for line in self._switches) or (
            self._has_cluster and "enable" not in options
        )

    def node_rules(self) -> Iterator[CompiledRule]:
        yield from self._unknown_lines(self._own)
        yield from self._unknown_lines(self._cluster)
        if self._is_disabled:
            return
        yield from self._blacklist()
        yield from (CompiledRule(f"-A {chain} -p igmp -j ACCEPT", ()) for chain in _CHAINS.values())
        for line in (*self._own.get("rules", ()), *self._cluster.get("rules", ())):
            yield from self._expand(line, self._switches)
        # Unless the alias is defined, it stands for the subnet of the node.
        local = list(self._addresses("local_network", "s")) if self._alias("local_network") else [("", ())]
        managers = self._addresses("+management", "s") if "ipset management" in self._cluster else ()
        for direction, chain in _CHAINS.items():
            ports = f"-p tcp -m multiport --dports {_MANAGEMENT_PORTS[direction]}"
            for match, origins in (*local, *managers) if direction == "IN" else [("", ())]:
                yield CompiledRule(f"-A {chain} {match} {ports} -j ACCEPT", origins, is_restricted=not match)
            yield CompiledRule(f"-A {chain} -p udp --dport 5404:5405 -j ACCEPT", (), is_restricted=True)
            yield from self._policy(direction, self._cluster)

    def guest_rules(self, *, is_enabled: bool) -> Iterator[CompiledRule]:
        yield from self._unknown_lines(self._own)
        if self._is_disabled or not (is_enabled or "enable" in _options(self._own)):
            return
        yield from self._blacklist()
        for title in filter(lambda title: title.startswith("ipset ipfilter-"), self._own):
            for match, origins in self._addresses(title.replace("ipset ", "+"), "s"):
                yield CompiledRule(f"-A OUTPUT {match} {_UNKNOWN_MATCH} {title}", origins)
        for chain, ports in (("INPUT", "--sport 67 --dport 68"), ("OUTPUT", "--sport 68 --dport 67")):
            yield CompiledRule(f"-A {chain} -p udp {ports} -j ACCEPT", (), is_restricted=True)
        for line in self._own.get("rules", ()):
            yield from self._expand(line, self._switches)
        for direction in _CHAINS:
            yield from self._policy(direction, self._own)

    def _unknown_lines(self, sections: dict[str, list[SourceLine]]) -> Iterator[CompiledRule]:
        yield from map(_unresolved, sections.get("", ()))
        yield from (_inert(line) for line in sections.get("options", ()) if not _SETTING.fullmatch(line.text))

    def _blacklist(self) -> Iterator[CompiledRule]:
        for match, origins in (
            self._addresses("+dc/blacklist", "s") if "ipset blacklist" in self._cluster else ()
        ):
            yield CompiledRule(f"-A INPUT {match} -j DROP", (*origins, *self._switches))

    def _policy(self, direction: str, sections: dict[str, list[SourceLine]]) -> Iterator[CompiledRule]:
        policy = _options(sections).get(f"policy_{direction.lower()}")
        if not (policy.text.endswith("ACCEPT") if policy else direction == "OUT"):
            yield CompiledRule(f"-A {_CHAINS[direction]} -j DROP", (*filter(None, [policy]), *self._switches))

    def _expand(
        self, line: SourceLine, origins: tuple[SourceLine, ...], interface: str | None = None
    ) -> Iterator[CompiledRule]:
        """Yield the rules for one line. ``interface`` is None unless the line belongs to a group."""
        rule = _RULE.fullmatch(line.text)
        if rule is None:
            yield _unresolved(line)
            return
        words, direction, origins = rule["options"].split(), rule["direction"].upper(), (line, *origins)
        options = {
            key.lstrip("-").replace("proto", "p"): value
            for key, value in zip(words[::2], words[1::2], strict=True)
        }
        group = self._cluster.get(f"group {rule['action'].lower()}")
        if direction == "GROUP" and group is not None and interface is None:
            for member in group:
                yield from self._expand(member, origins, options.get("i", ""))
            return
        sets = (value[4:].lower() for value in options.values() if value.startswith("+dc/"))
        is_invalid = any(f"ipset {name}" not in self._cluster for name in sets) or (
            direction == "GROUP" and group is None
        )
        if is_invalid and self._has_cluster:
            yield _inert(line)  # pve-firewall skips a rule that names an undefined group or IP set
            return
        if direction == "GROUP" or rule["action"] not in {"ACCEPT", "DROP", "REJECT"}:
            yield _unresolved(line)
            return
        name = interface or options.get("i")
        start = f"-A {_CHAINS[direction]}" + (f" -{direction[0].lower()} {name}" if name else "")
        variants = _MACROS.get(rule["macro"].lower(), [{"unknown": rule["macro"]}]) if rule["macro"] else [{}]
        sources, targets = (self._addresses(options.get(key, ""), key[0]) for key in ("source", "dest"))
        for (source, first), (target, second), variant in product(sources, targets, variants):
            matches = filter(None, (start, source, target, *_protocol_matches(options | variant)))
            action = "ACCEPT" if rule["action"] == "ACCEPT" else "DROP"
            yield CompiledRule(f"{' '.join(matches)} -j {action}", (line, *first, *second, *origins[1:]))

    def _addresses(self, value: str, side: str) -> Iterator[_Match]:
        """Yield the matches for a list of addresses, an alias or an IP set. ``side`` is "s" or "d"."""
        name = value.lstrip("+").lower()
        ipsets = (sections.get(f"ipset {bare}") for sections, bare in self._scopes(name))
        members = next((found for found in ipsets if found is not None and value.startswith("+")), None)
        if not value:
            yield "", ()
        elif members is not None and not any(member.text.startswith(("!", "+")) for member in members):
            for member in members:
                yield from ((match, (member, *rest)) for match, rest in self._addresses(member.text, side))
        elif not value.startswith("+") and (alias := self._alias(name)):
            yield f"-{side} {alias.text.split()[-1]}", (alias,)
        elif _ADDRESSES.fullmatch(value):
            option = f"-m iprange --{'src' if side == 's' else 'dst'}-range" if "-" in value else f"-{side}"
            yield from ((f"{option} {address}", ()) for address in value.split(","))
        else:
            yield (
                f"{_UNKNOWN_MATCH} {value} {' '.join(line.text for line in members or ())}",
                tuple(members or ()),
            )

    def _alias(self, name: str) -> SourceLine | None:
        for sections, bare in self._scopes(name):
            for line in reversed(sections.get("aliases", ())):
                if line.text.split()[0].lower() == bare:
                    return line
        return None

    def _scopes(self, name: str) -> Iterator[tuple[dict[str, list[SourceLine]], str]]:
        """Yield the files in which a name is looked up, each with the name without its scope."""
        if not name.startswith("dc/"):
            yield self._own, name.removeprefix("guest/")
        yield self._cluster, name.removeprefix("dc/")


def _sections(lines: Sequence[SourceLine]) -> dict[str, list[SourceLine]]:
    """Group the enabled lines by their lower-case section title. Stray lines have an empty title."""
    sections: dict[str, list[SourceLine]] = {}
    current = sections[""] = []
    for line in lines:
        if title := re.fullmatch(r"\[(options|rules|aliases|(?:ipset|group) [\w-]+)\]", line.text.lower()):
            current = sections.setdefault(title[1], [])
        elif line.text.startswith("["):
            sections[""].append(line)
        elif not line.text.startswith("|"):
            current.append(line)
    return sections


def _options(sections: dict[str, list[SourceLine]]) -> dict[str, SourceLine]:
    valid = (line for line in sections.get("options", ()) if _SETTING.fullmatch(line.text))
    return {line.text.partition(":")[0]: line for line in valid}


def _protocol_matches(options: dict[str, str]) -> Iterator[str]:
    if "p" in options:
        yield f"-p {options['p']}"
    for key in ("sport", "dport"):
        if key in options:
            yield f"-m multiport --{key}s {options[key]}"
    yield from (f"{_UNKNOWN_MATCH} {options[key]}" for key in ("unknown", "icmp-type") if key in options)


def _unresolved(line: SourceLine) -> CompiledRule:
    """Return a rule that stands for a line whose effect is unknown, so that any change to it is noticed."""
    return CompiledRule(f"-A INPUT {_UNKNOWN_MATCH} {line.text} -j UNKNOWN", (line,))


def _inert(line: SourceLine) -> CompiledRule:
    """Like ``_unresolved``, but for a line that does not change the effect of the rules."""
    return CompiledRule(f"-A INPUT {_UNKNOWN_MATCH} {re.sub(r'[^A-Za-z0-9]', '_', line.text)}_", (line,))

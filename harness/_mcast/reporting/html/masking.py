"""Anonymise reports for sharing.

A report's data is masked in two stages before any page is rendered:

1. Names and free text from the plans, and all addresses and paths, are replaced with consistent placeholders.
  A placeholder name shows the device's role ("switch-1", "node-3"), and a placeholder address comes from a
  range that is reserved for tests.

2. In the remaining text, only words on an allowlist are kept (``vocabulary``). Input that the first stage
  does not recognise, such as another program's error message, therefore cannot leak.
"""

import re
from collections import Counter
from collections.abc import Iterable, Iterator, Mapping
from dataclasses import fields, is_dataclass, replace
from enum import Enum
from ipaddress import IPv4Address, IPv4Network, IPv6Address, IPv6Network, ip_address
from itertools import pairwise
from pathlib import Path
from typing import Any

from _mcast.assumptions import Assumption
from _mcast.net.addresses import try_parse
from _mcast.plan.types.by_protocol import ByProtocol
from _mcast.plan.types.filters import FilterKind
from _mcast.plan.types.model import Plan, PlanHost
from _mcast.plan.workloads.corosync import PlanCorosync
from _mcast.scenario.file_names import scenario_stem
from _mcast.scenario.profiles.loader import is_file
from .vocabulary import is_allowed, is_generic_interface

_NAMED_SECTIONS = {"ports": "port", "storm_control": "port", "acls": "name"}
"""The settings of a switch whose keys the user chooses, with the role of those keys."""
_TEXT_VALUE = re.compile(r"\W*[^\W\d]")
Address = IPv4Address | IPv6Address

_UNMASKED = tuple(
    map(IPv4Network, ("0.0.0.0/8", "127.0.0.0/8", "224.0.0.0/24", "255.0.0.0/8"))
)  # this network, loopback (RFC 6890), local control (RFC 5771), netmasks
_UNMASKED6 = tuple(map(IPv6Network, ("::/127", "ff02::/112", "ff02::1:ff00:0/128", "ff05::/112")))
"""The IPv6 ranges that are not anonymised.

They cover the unspecified address, loopback, and well-known protocol groups (RFC 4291 section 2.7.1).
"""
_HOSTS = IPv4Network("198.18.0.0/15")
"""The range of placeholder IPv4 host addresses, which is reserved for network benchmarks (RFC 2544)."""
_GROUPS = IPv4Network("233.252.0.0/14")
"""The range of placeholder IPv4 group addresses.

Its first 256 addresses are reserved for documentation (RFC 6676). The IPv6 placeholder ranges are also
reserved for documentation (RFC 3849, RFC 6676).
"""
_HOSTS6 = int(IPv6Address("2001:db8::"))
_GROUPS6 = int(IPv6Address("ff0e::db8:0:0"))
_MACS = 0x02_00_00_00_00_00
"""The first placeholder MAC address.

The placeholders are locally administered addresses, which belong to no vendor (IEEE 802).
"""
_WELL_KNOWN_MACS = re.compile(
    r"(?i)01:00:5e:00:00:|33:33:00:00:00:|01:80:c2:|ff:ff:ff:ff:ff:ff|00:00:00:00:00:00"
)

_MAC = (
    r"(?<![0-9a-f])(?<![0-9a-f]{2}:)(?:[0-9a-f]{2}[:-]){5}[0-9a-f]{2}(?!:?[0-9a-f])"
    r"|(?<![\w.])[0-9a-f]{4}(?:[.-][0-9a-f]{4}){2}(?!\w)"
)
_IPV4 = r"(?<![0-9])(?<![0-9]\.)[0-9]{1,3}(?:\.[0-9]{1,3}){3}(?![0-9])"
_IPV6 = (
    r"(?<![0-9a-z])(?:[0-9a-f]{1,4}(?::[0-9a-f]{1,4}){7}"
    r"|(?:[0-9a-f]{1,4}(?::[0-9a-f]{1,4}){0,6})?::(?:[0-9a-f]{1,4}(?::[0-9a-f]{1,4}){0,6})?)"
    r"(?![0-9a-z]|\.[0-9])"
)
_PATH = r"(?<![\w.<])(?:~|\.{1,2})?/[\w@%+.~-]+(?:/[\w@%+.~-]+)*/?"
_TOKEN = re.compile(r"[^\W_]+(?:[-_.@][^\W_]+)*|[^\w\s -~\u00a7\u00b7\u00d7\u2013\u2026\u2192]+")
"""The pattern for the tokens that are checked against the allowlist.

A token is a word, a compound such as a host name, or a sequence of symbols that reports do not normally use.
"""
_FIREWALL_TEXT = re.compile(
    r""""([^"\n]*)"|'([^'\n]*)'|(?:comment|prefix|string|description)[ =]+(?!-)([^\s"';]+)|#[ \t]*([^\n]*)"""
)
_FIREWALL_NAME = re.compile(
    r"(?:(?<!\S)(?:-[ACDEFINRXZgijo]|--(?:append|insert|new-chain|jump|goto|match-set|name|\w+-interface)"
    r"|(?:table|chain|set|map|rule)(?: (?:ip6?|inet|bridge|netdev))?"
    r"|jump|goto|[io]if(?:name)?)[ \t]+|^:|[@$])"
    r"(\w[\w.+-]*)",
    re.MULTILINE,
)
_PRODUCT_FIELDS = frozenset({"role", "backend", "state"})
"""The report fields that are never anonymised, because they hold fixed values such as "fix" and "passed".

Such a value is kept even if the user has defined an identical name.
"""
_LABELS = frozenset({"network", "scenario", "variant", "text"})
"""The kinds of user-defined name that a report shows only as labels, never inside a sentence.

A label appears on its own or in the form ``scenario::variant``. The distinction determines how the name is
anonymised.
"""
_CHANGE_FROM = re.compile(r"(change from )([^:]+)(:.*)", re.DOTALL)
"""Matches the differences of a fix from its fault, the only sentence that contains a label."""
_VERSION = re.compile(r"[0-9.]*")


class Mask:
    """Replaces identifying data. The same name, address or text gets the same placeholder everywhere."""

    def __init__(self) -> None:
        self._masks: dict[str, str] = {}
        self._labels: dict[str, str] = {}
        self._unknown: dict[str, str] = {}
        self._counts: Counter[str] = Counter()
        self._addresses: dict[str, str] = {}
        self._pattern: re.Pattern[str] | None = None

    def learn(self, plan: Plan) -> None:
        """Assign anonymous placeholders to the names that occur in a plan.

        Call this method for all plans before masking any text.
        """
        for role, name in _names(plan):
            self._mask(role, name)
        self._pattern = None

    def placeholder(self, role: str, name: str) -> str:
        """Return the placeholder for a name that is in no plan, such as the name of a test."""
        if name not in self._unknown:
            self._unknown[name] = self._numbered(role)
        return self._unknown[name]

    def _compiled(self) -> re.Pattern[str]:
        # A phrase may start with an address, and an address may start with a name such as "10".
        phrases = _any_of(name for name in self._masks if " " in name)
        names = _any_of(name for name in self._masks if " " not in name)
        return re.compile(
            rf"{phrases}|(?P<mac>{_MAC})|(?P<ip>{_IPV4}|{_IPV6})|{names}|(?P<path>{_PATH})", re.IGNORECASE
        )

    def text(self, text: str) -> str:
        """Return the text with placeholders substituted for everything that is not known to be safe."""
        names = text.split("::")
        is_device = text.lower() in self._masks
        if not is_device and len(names) <= 2 and any(name.lower() in self._labels for name in names):
            return "::".join(self._labels.get(name.lower()) or self.text(name) for name in names)
        if change := _CHANGE_FROM.fullmatch(text):
            return "".join(map(self.text, change.groups()))
        if self._pattern is None:
            self._pattern = self._compiled()
        parts: list[str] = []
        position = 0
        for found in self._pattern.finditer(text):
            parts += (self._allowed(text[position : found.start()]), self._replaced(found))
            position = found.end()
        return "".join(parts) + self._allowed(text[position:])

    def _allowed(self, text: str) -> str:
        """Replace every word that is not on the allowlist with an anonymous placeholder."""
        return _TOKEN.sub(
            lambda found: (
                found[0] if found[0][0].isalnum() and is_allowed(found[0]) else self._hidden(found[0])
            ),
            text,
        )

    def _hidden(self, text: str) -> str:
        return self.placeholder("hidden", text) if text else ""

    def data[Held](self, held: Held) -> Held:
        """Return a copy of nested data with every string and address anonymised.

        Raises TypeError if the data contains a type that cannot be inspected.
        """
        return self._data(held)  # type: ignore[no-any-return]  # _data preserves the type

    def _data(self, held: Any) -> Any:  # noqa: PLR0911  one case for each type
        match held:
            case None | int() | float() | Enum():
                return held
            case str():
                return self.text(held)
            case bytes():
                return bytes(len(held))
            case IPv4Address() | IPv6Address():
                return ip_address(self._address(str(held)))
            case Path():
                return Path(self.text(scenario_stem(held.name)) + ".scenario.yaml")
            case tuple() | list() | frozenset() | set():
                return type(held)(map(self._data, held))
            case ByProtocol():
                return held.each(self._data)
            case Mapping():
                return {self._data(key): self._data(value) for key, value in held.items()}
            case Assumption():
                file, text, reason = map(self._hidden, (held.file, held.text, held.reason))
                parameters = tuple((name, self._hidden(value)) for name, value in held.parameters)
                return replace(held, file=file, text=text, reason=reason, parameters=parameters)
            case _ if is_dataclass(held) and not isinstance(held, type):
                return replace(held, **dict(self._fields(held)))
            case _:
                raise TypeError(f"cannot mask a value of type {type(held).__name__}")

    def _fields(self, held: Any) -> Iterator[tuple[str, Any]]:
        for name in (field.name for field in fields(held) if field.init):
            value = getattr(held, name)
            if name == "kernel":  # A local build may have a name after its version.
                yield name, next(iter(_VERSION.findall(value)))
            elif name in _PRODUCT_FIELDS and isinstance(value, str) and not isinstance(value, Enum):
                kind, colon, kernel = value.partition(":")
                yield name, self._allowed(kind) + colon + self.text(kernel)
            elif name == "profile" and isinstance(value, str) and not is_file(value):
                yield name, self._allowed(value)  # A built-in profile keeps its name.
            else:
                yield name, self._data(value)

    def _mask(self, role: str, name: str) -> None:
        known = name.lower()
        # A file named "firewall" must not replace that word in every sentence.
        is_label = role in _LABELS and known.isalpha() and is_allowed(known)
        masks = self._labels if is_label else self._masks
        if known.strip() and known not in masks:
            masks[known] = self._numbered(role)

    def _numbered(self, role: str) -> str:
        self._counts[role] += 1
        return f"{role}-{self._counts[role]}"

    def _replaced(self, found: re.Match[str]) -> str:
        text = found[0]
        match found.lastgroup:
            case "path":
                return "a file"
            case "mac":
                return self._mac(text)
            case "ip":
                return self._address(text)
            case _:
                return self._masks.get(text.lower()) or self._hidden(text)

    def _mac(self, text: str) -> str:
        known = bytes.fromhex(re.sub(r"[:.-]", "", text)).hex(":")
        if _WELL_KNOWN_MACS.match(known):
            return text
        if known not in self._addresses:
            self._counts["mac"] += 1
            self._addresses[known] = (_MACS + self._counts["mac"]).to_bytes(6).hex(":")
        return self._addresses[known]

    def _address(self, text: str) -> str:
        if (address := try_parse(ip_address, text)) is None:  # It may be a mistyped address.
            return self._hidden(text)
        if any(address in network for network in (_UNMASKED if address.version == 4 else _UNMASKED6)):
            return text
        known = str(address)
        if known not in self._addresses:
            kind = "group" if address.is_multicast else "address"
            self._counts[kind] += 1
            self._addresses[known] = str(_reserved_address(address, self._counts[kind]))
        return self._addresses[known]


def _any_of(names: Iterable[str]) -> str:
    """Return a regular expression that matches any of the names as a whole word, preferring the longest."""
    alternatives = "|".join(map(re.escape, sorted(names, key=len, reverse=True)))
    return rf"(?<![^\W_])(?:{alternatives})(?![^\W_])" if alternatives else r"(?!)"


def _names(plan: Plan) -> Iterator[tuple[str, str]]:
    """Yield a (role, text) pair for each name and each piece of free text in a plan.

    The role, such as "network" or "variant", determines the placeholder.
    """
    yield "network", plan.title
    yield "scenario", scenario_stem(plan.file.name)
    yield "variant", plan.variant
    for host in plan.hosts:
        yield host.kind.value, host.owner
        yield from _host_names(host)
    for switch in plan.switches:
        if not switch.is_bond:  # The name of a bond is derived from the name of its owner.
            yield "switch", switch.chassis
        if is_file(switch.profile):
            yield "platform", switch.profile
            yield "platform", switch.title
        yield from (("port", port.name) for port in switch.ports if not is_generic_interface(port.name))
    yield from _configured_names(plan)
    yield from _changed_names(plan)
    yield from (("VXLAN", vxlan.name) for vxlan in plan.vxlans)
    yield from (("traffic", stream.name) for stream in plan.streams)
    yield from (("traffic", tool.name) for tool in plan.tools)
    yield from (("cluster", tool.cluster_name) for tool in plan.tools if isinstance(tool, PlanCorosync))
    yield from (("program", program.name) for program in plan.programs)
    yield from (("image", image.name) for image in plan.images)
    yield from (("step", action.name) for action in plan.actions if action.name)
    for text in (plan.quirk, *(expectation.where.why for expectation in plan.expectations)):
        yield "text", text
        yield "text", " ".join(line.strip() for line in text.splitlines())
    yield from (("expectation", expectation.where.text) for expectation in plan.expectations)


def _configured_names(plan: Plan) -> Iterator[tuple[str, str]]:
    """Yield the names of ports, ACLs and files that a plan has taken from switch configurations."""
    faults = [*plan.disconnections, *(fault for state in plan.states for fault in state.disconnections)]
    names = [("port", fault.port) for fault in faults]
    lines = [fault.line for fault in faults]
    peers = tuple({f"{switch.chassis}:" for switch in plan.switches})
    for switch in plan.switches_ever:
        for port in switch.ports:
            # The switch and the port of a member on an MLAG peer get separate placeholders.
            members = (name.partition(":")[2] if name.startswith(peers) else name for name in port.members)
            names += (("port", name) for name in (port.label, *members))
            lines += (port.line, *(line for _, line in port.lines))
        for packet_filter in switch.filters:
            if packet_filter.kind is not FilterKind.PRIVATE_VLAN:
                names.append(("name", packet_filter.name))
            lines += (packet_filter.line, *(rule.line for rule in packet_filter.rules))
            if packet_filter.kind is FilterKind.FIREWALL:
                rules = (*packet_filter.rules, *packet_filter.fragment_rules)
                yield from _firewall_names("\n".join(rule.text for rule in rules))
    names += (("file", line.rpartition(":")[0] or line) for line in lines)
    yield from _identifying(names)


def _changed_names(plan: Plan) -> Iterator[tuple[str, str]]:
    """Yield the names and free text in the settings that ``configure`` steps change."""
    names = []
    for step in plan.configure_steps:
        for setting in step.settings:
            names.append(("file", setting.line.rpartition(":")[0] or setting.line))
            for section, key in pairwise(setting.path):
                if section in _NAMED_SECTIONS:
                    names.append((_NAMED_SECTIONS[section], key))
            if setting.path[-1] != "on":  # The place of a cable consists of names that are known already.
                # A value that starts with a digit is a number, an address or a list of VLANs.
                values = (value for value in (setting.before, setting.after) if _TEXT_VALUE.match(value))
                names += (("name", value) for value in values)
    yield from _identifying(names)


def _identifying(names: Iterable[tuple[str, str]]) -> Iterator[tuple[str, str]]:
    """Yield the (role, name) pairs whose name is neither a generic interface name nor an ordinary word."""
    for role, name in dict.fromkeys(names):
        if not is_generic_interface(name.replace(" ", "")) and not (name.isalpha() and is_allowed(name)):
            yield role, name


def _host_names(host: PlanHost) -> Iterator[tuple[str, str]]:
    if host.node:
        yield host.kind.value, host.name
    if not is_generic_interface(host.interface):
        yield "interface", host.interface
    for command in host.firewall:
        yield from _firewall_names(f"{command}\n{command.text}")
    for native in host.commands:
        yield from _firewall_names(f"{native}\n{native.input}")


def _firewall_names(rules: str) -> Iterator[tuple[str, str]]:
    """Yield the comments and the names of chains, tables, sets and interfaces in firewall rules."""
    texts = (("text", "".join(groups).strip()) for groups in _FIREWALL_TEXT.findall(rules))
    names = (("name", name) for name in _FIREWALL_NAME.findall(rules))
    for role, text in (*texts, *names):
        # Replacing one common word, such as INPUT or "multicast", would garble the whole report.
        is_common = text[:1].isalpha() and (text.isalpha() or is_generic_interface(text)) and is_allowed(text)
        if not is_common and any(map(str.isalnum, text)):
            yield role, text


def _reserved_address(address: Address, number: int) -> Address:
    """Return the placeholder address with the given index, taken from a reserved range.

    The result has the same IP version as ``address``, and is multicast if ``address`` is multicast.
    """
    if address.version == 4:
        network = _GROUPS if address.is_multicast else _HOSTS
        return network[number % network.num_addresses]
    return IPv6Address((_GROUPS6 if address.is_multicast else _HOSTS6) + number)

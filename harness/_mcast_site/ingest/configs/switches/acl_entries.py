"""Converts IPv4 access lists to entries that match on protocol, addresses and ports.

An access list is converted completely or not at all, because omitting one entry can change the effect of all
later entries.
"""

import re
from collections import deque
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field, replace
from ipaddress import IPv4Address, IPv4Network
from itertools import product
from math import prod

from _mcast_site.model.access_lists import PERMIT_ALL, matches_everything
from _mcast_site.model.devices import AclEntry
from .setting_index import CISCO_LIKE, COMWARE, Setting, SettingIndex

_HEAD = re.compile(
    r'(?:ip access-list(?: standard| extended)?|access-list ip) "?(?P<name>[^\s"]+)"?'
    r"|acl(?: number| basic| advanced)? (?:(?P<number>[23]\d{3})(?: name (?P<alias>\S+))?"
    r"|name (?P<named>\S+)(?: (?:[23]\d{3}|basic|advance))?)(?P<options> .*)?"
)
_NUMBERED = re.compile(r"access-list (?P<name>\d{1,3}|1[3-9]\d\d|2[0-6]\d\d)(?: (?P<entry>.*))?")
_ENTRY = re.compile(r"(?:rule ?|seq(?:uence)? )?(?:(?P<sequence>\d{1,10})(?: |$))?(?P<rest>.*)")
_PRIORITY = re.compile(r" ace-priority (\d+)")
_NO_ENTRY = re.compile(r"(?:remark|comment|description|statistics|counters)\b")
_LOGGING = frozenset({"log", "log-input", "logging", "count", "counting"})
_PROTOCOLS = {
    **dict.fromkeys(("ip", "any"), ""),
    "1": "icmp",
    "2": "igmp",
    "6": "tcp",
    "17": "udp",
    "103": "pim",
    **{name: name for name in ("icmp", "igmp", "tcp", "udp", "pim")},
    "gre": "47",
    "esp": "50",
    "ah": "51",
    "ahp": "51",
    "eigrp": "88",
    "ospf": "89",
    "vrrp": "112",
}
_SERVICE_NAMES = (
    "ftp-data=20 ftp=21 ssh=22 telnet=23 smtp=25 tacacs=49 domain=53 dns=53 bootps=67 bootpc=68 tftp=69"
    " www=80 http=80 pop3=110 sunrpc=111 ntp=123 netbios-ns=137 netbios-dgm=138 netbios-ss=139 snmp=161"
    " snmptrap=162 bgp=179 https=443 isakmp=500 syslog=514 rip=520"
)
_SERVICES = {name: int(port) for name, port in re.findall(r"(\S+)=(\d+)", _SERVICE_NAMES)}
_COMPARISONS = frozenset({"eq", "neq", "lt", "gt", "range"})
_MAX_PORT = 65535
_MAX_PROTOCOL = 255
_SEQUENCE_STEP = 10
_MAX_ENTRIES = 2000
_FINAL_ACTION = {
    **dict.fromkeys((*CISCO_LIKE, "procurve", "aos-cx", "fastiron", "netiron", "fastpath"), "deny"),
    **dict.fromkeys((*COMWARE, "huawei"), "permit"),
}
"""The implicit action of each platform for packets that match no access list entry.

On platforms that are not listed, an access list must end with an explicit catch-all entry.
"""
_DENIES_ROUTED = frozenset({"dell-os9", "dell-os10", "dell-n"})
"""The further platforms whose manuals specify an implicit deny. It can also drop ARP packets there."""
_CLIENT_PORTS = "32768-65535"
_WILDCARD_MASKS = frozenset({*_FINAL_ACTION, "cisco-sg", "dell-n"}) - {"aos-cx"}
_NEUTRAL_PROPERTIES = frozenset({("new-dst-ports", ""), ("mac-protocol", "ip")})
_JUNOS_TERM = (
    r"firewall (?:family (?:ethernet-switching|inet) )?filter (\S+) (?:term (\S+) (from|then) (\S+) ?(.*)|.*)"
)
_JUNOS_ACTIONS = {"accept": "permit", "discard": "deny", "reject": "deny"}
_JUNOS_FIELDS = {
    **dict.fromkeys(("protocol", "ip-protocol"), "protocol"),
    **dict.fromkeys(("source-address", "ip-source-address"), "source"),
    **dict.fromkeys(("destination-address", "ip-destination-address"), "destination"),
    "source-port": "source_ports",
    "destination-port": "destination_ports",
}


@dataclass(slots=True, kw_only=True)
class AccessList:
    """One parsed access list, with its configuration statements and its entries keyed by sequence number."""

    settings: list[Setting] = field(default_factory=list)
    entries: dict[int, list[AclEntry]] = field(default_factory=dict)
    unsupported: int = 0
    """The number of the first access list line that the model cannot represent exactly, or 0 if all lines are
    supported.
    """
    widened: dict[int, list[AclEntry]] = field(default_factory=dict)
    """Entries that stand for each unsupported line, and permit at least the connections that it permits."""
    last: int = 0
    is_routed: bool = False
    """Whether the list is a Junos filter of the family inet, which applies only to IPv4 packets."""

    def in_order(self) -> tuple[AclEntry, ...]:
        """Return the entries of the access list in the order in which the switch evaluates them."""
        return tuple(entry for _, entries in sorted(self.entries.items()) for entry in entries)

    @property
    def only_discards(self) -> bool:
        """Whether the list is a Junos filter in which every term discards."""
        terms: dict[str, list[tuple[Setting, re.Match[str]]]] = {}
        for setting in self.settings:
            match = re.fullmatch(_JUNOS_TERM, setting.text)
            if match and match[2]:
                terms.setdefault(match[2], []).append((setting, match))
        return bool(terms) and all(map(_discards, terms.values()))

    def reject(self, setting: Setting) -> None:
        """Record that the access list contains a statement that the model cannot represent."""
        self.widen(setting, -1, [PERMIT_ALL])

    def widen(self, setting: Setting, sequence: int, entries: list[AclEntry]) -> None:
        """Like ``reject``, but for an entry that permits no more than the given entries."""
        self.unsupported = self.unsupported or setting.line.number
        self.widened[sequence] = entries


def most_permissive(index: SettingIndex, found: AccessList) -> tuple[AclEntry, ...]:
    """Return entries that deny a routed connection only if the access list certainly denies it."""
    entries = replace(found, entries=found.entries | found.widened).in_order()
    if not 0 < len(entries) <= _MAX_ENTRIES:
        return (PERMIT_ALL,)
    platform = index.device.platform
    ends_with_deny = found.is_routed or platform in _DENIES_ROUTED or _FINAL_ACTION.get(platform) == "deny"
    return entries if ends_with_deny else (*entries, PERMIT_ALL)


def with_final_action(index: SettingIndex, found: AccessList) -> tuple[AclEntry, ...] | None:
    """Return the entries of an access list in the model's form, in which unmatched packets are denied.

    Return None if the access list cannot be represented exactly in that form.
    """
    entries = found.in_order()
    if found.unsupported or not 0 < len(entries) <= _MAX_ENTRIES:
        return None
    platform = index.device.platform
    catch_all = next(filter(matches_everything, entries), None)
    if found.is_routed:
        return entries
    if platform.startswith("junos"):  # a final discard also drops ARP, which is not an IP packet
        return entries if catch_all is not None and catch_all.action == "permit" else None
    final = _FINAL_ACTION.get(platform)
    if catch_all is not None or final == "deny":
        return entries
    if final is None or any(index.find("packet-filter default deny")):
        return None
    return (*entries, AclEntry(action="permit", line=found.settings[0].line.number))


def read_access_lists(index: SettingIndex) -> dict[str, AccessList]:
    """Return the IPv4 access lists of a switch, keyed by list name or number."""
    if index.device.platform.startswith("junos"):
        return _junos_filters(index)
    lists: dict[str, AccessList] = {}
    for setting in index.settings:
        if head := _HEAD.fullmatch(setting.block or setting.text):
            name = head["name"] or head["number"] or head["named"]
            found = lists.setdefault(head["alias"] or name, lists.setdefault(name, AccessList()))
            text = setting.text if setting.block else ""
            if head["options"] not in {None, " match-order config"}:
                found.reject(setting)
        elif not setting.block and (numbered := _NUMBERED.fullmatch(setting.text)):
            found = lists.setdefault(numbered["name"], AccessList())
            text = "" if setting.is_no else numbered["entry"] or ""  # any negation removes the whole list
        else:
            continue
        found.settings.append(setting)
        if text:
            _add_entry(index.device.platform, found, setting, text)
        elif setting.is_no:
            found.entries.clear()
            found.widened.clear()
            found.last = 0
    return lists


def _add_entry(platform: str, found: AccessList, setting: Setting, text: str) -> None:
    if priority := _PRIORITY.search(text):
        text = f"{priority[1]} {text.replace(priority[0], '')}"
    match = _ENTRY.fullmatch(text)
    if match is None or _NO_ENTRY.match(match["rest"]):
        return
    sequence = int(match["sequence"] or found.last + _SEQUENCE_STEP)
    if setting.is_no and match["sequence"] and not match["rest"]:
        found.entries.pop(sequence, None)
        found.widened.pop(sequence, None)
        return
    words = deque(word for word in match["rest"].split() if word not in _LOGGING)
    try:
        entries = _rule(words) if text.startswith("rule") else _entry(words, platform)
    except ValueError, IndexError, KeyError:
        entries = []
    action = match["rest"].partition(" ")[0]
    if setting.is_no or action not in {"permit", "deny"}:
        found.reject(setting)
        return
    if entries and not words:
        found.entries[sequence] = [replace(entry, line=setting.line.number) for entry in entries]
    else:
        found.widen(setting, sequence, _widened_permit(entries, words) if action == "permit" else [])
    found.last = max(found.last, sequence)


def strictest_entries(rule: Sequence[str]) -> list[AclEntry]:
    """Parse a Cisco rule. If it is not supported, the entries deny more or permit less than the rule."""
    words = deque(word for word in rule if word not in _LOGGING)
    try:
        entries = _entry(words, "cisco-ios")
    except ValueError, IndexError, KeyError:
        protocol = _PROTOCOLS.get("".join(rule[1:2]), "")
        return [AclEntry(action="deny", protocol=protocol)] if rule[0] == "deny" else []
    return entries if rule[0] == "deny" or (rule[0] == "permit" and not words) else []


def _widened_permit(entries: list[AclEntry], rest: Sequence[str]) -> list[AclEntry]:
    """Return a substitute for a permit entry that ends with unsupported tokens, such as an ICMP type."""
    if not entries:
        return [PERMIT_ALL]
    # An "established" entry passes the replies to a client, but opens no connection to a service.
    ports = _CLIENT_PORTS if list(rest) == ["established"] else ""
    return [replace(entry, destination_ports=ports) for entry in entries]


def _entry(words: deque[str], platform: str) -> list[AclEntry]:
    """Parse an access list entry such as ``deny udp any 239.0.0.0 0.255.255.255 eq 5405``.

    The parsed tokens are removed from ``words``.
    """
    action = words.popleft()
    if list(words) in (["any"], ["every"]):
        words.clear()
        return [AclEntry(action=action)]
    if words[0] == "host" or "." in words[0]:
        return [AclEntry(action=action, source=_address(words, platform, is_last=len(words) == 1))]
    fields = {"action": [action], "protocol": [_protocol(words.popleft())]}
    for side in ("source", "destination"):
        fields[side] = [_address(words, platform)]
        if fields["protocol"][0] not in {"tcp", "udp"}:
            continue
        if platform == "cisco-sg":  # every address is followed by a port, a range or "any"
            if (ports := words.popleft()) != "any":
                fields[f"{side}_ports"] = _port_range(ports)
        elif words and words[0] in _COMPARISONS:
            fields[f"{side}_ports"] = _ports(words)
    return _combine(fields)


def _rule(words: deque[str]) -> list[AclEntry]:
    """Parse a Comware or VRP rule such as ``deny udp destination 239.0.0.0 0.255.255.255``."""
    fields = {"action": [words.popleft()]}
    if words and words[0] != "source":
        fields["protocol"] = [_protocol(words.popleft())]
    while words and words[0] in {"source", "destination", "source-port", "destination-port"}:
        keyword = words.popleft()
        if keyword.endswith("-port"):
            fields[keyword.replace("-port", "_ports")] = _ports(words)
        else:
            fields[keyword] = [_address(words, "comware")]
    return _combine(fields)


def _combine(fields: dict[str, list[str]]) -> list[AclEntry]:
    """Return one access list entry for each combination of field values.

    ``fields`` maps each field, such as the source address, to a list of the values that the field may match.
    """
    count = prod(map(len, fields.values()))
    if count > _MAX_ENTRIES:
        raise ValueError(count)
    combinations = (dict(zip(fields, values, strict=True)) for values in product(*fields.values()))
    return [AclEntry(line=0, **values) for values in combinations]


def _protocol(word: str) -> str:
    if word not in _PROTOCOLS and word.isdecimal() and 0 < int(word) <= _MAX_PROTOCOL:
        return word
    return _PROTOCOLS[word]


def _address(words: deque[str], platform: str, *, is_last: bool = False) -> str:
    word = words.popleft()
    if word == "any":
        return ""
    if word == "host":
        return _prefix(words.popleft())
    if "/" in word or is_last or platform == "aos-cx":
        return _prefix(word)
    mask = words.popleft()
    wildcard = 0 if mask == "0" else int(IPv4Address(mask))
    if wildcard & (wildcard + 1) or platform not in _WILDCARD_MASKS:
        raise ValueError(mask)
    return _prefix(f"{word}/{32 - wildcard.bit_length()}")


def _prefix(text: str) -> str:
    network = IPv4Network(text, strict=False)
    mask = text.partition("/")[2]
    if "." in mask and mask != str(network.netmask):  # ipaddress would read it as a wildcard mask
        raise ValueError(mask)
    return str(network) if network.prefixlen else ""


def _ports(words: deque[str]) -> list[str]:
    comparison, first = words.popleft(), _port(words.popleft())
    if comparison == "eq":
        spans = [(first, first)]
        while words and (words[0].isdecimal() or words[0] in _SERVICES):
            spans.append((_port(words[0]), _port(words.popleft())))
    elif comparison == "range":
        spans = [(first, _port(words.popleft()))]
    else:
        below, above = (1, first - 1), (first + 1, _MAX_PORT)
        spans = {"lt": [below], "gt": [above], "neq": [below, above]}[comparison]
    return _format_spans(spans)


def _port_range(text: str) -> list[str]:
    low, _, high = (text, "", "") if text in _SERVICES else text.partition("-")
    return _format_spans([(_port(low), _port(high or low))])


def _format_spans(spans: Iterable[tuple[int, int]]) -> list[str]:
    """Format the TCP or UDP port ranges of an access list entry.

    Port 0 is excluded, because the port is reserved and no host uses it.
    """
    valid = ((max(low, 1), high) for low, high in spans if max(low, 1) <= high)
    return [str(low) if low == high else f"{low}-{high}" for low, high in valid]


def _port(word: str) -> int:
    number = _SERVICES.get(word) or int(word)
    if not 0 <= number <= _MAX_PORT:
        raise ValueError(word)
    return number


def switch_rule(values: Mapping[str, str]) -> AclEntry | None:
    """Convert a RouterOS switch rule to an access list entry.

    A rule with an empty ``new-dst-ports`` list drops the matching packets.
    """
    fields = {"action": ["deny" if "new-dst-ports" in values else "permit"]}
    try:
        for key, value in values.items():
            side = "source" if key.startswith("src") else "destination"
            if key in {"src-address", "dst-address"}:
                fields[side] = [_prefix(value)]
            elif key in {"src-port", "dst-port"} and values.get("protocol") in {"tcp", "udp"}:
                fields[f"{side}_ports"] = _port_range(value)
            elif key == "protocol":
                fields[key] = [_protocol(value)]
            elif key not in {"switch", "comment"} and (key, value) not in _NEUTRAL_PROPERTIES:
                return None
    except ValueError, KeyError:
        return None
    return next(iter(_combine(fields)), None)


def _junos_filters(index: SettingIndex) -> dict[str, AccessList]:
    lists: dict[str, AccessList] = {}
    terms: dict[tuple[str, str], list[tuple[Setting, re.Match[str]]]] = {}
    for setting, match in index.find(_JUNOS_TERM):
        is_routed = not setting.text.startswith("firewall family ethernet-switching ")
        found = lists.setdefault(match[1], AccessList(is_routed=is_routed))
        found.settings.append(setting)
        if found.is_routed != is_routed:
            found.reject(setting)  # Both families have a filter with this name.
        terms.setdefault((match[1], match[2]), []).append((setting, match))
    for sequence, ((name, _), term) in enumerate(terms.items()):
        try:
            entries = _junos_term([match for _, match in term])
        except ValueError, KeyError:
            entries = []
        if not entries:
            lists[name].widen(term[0][0], sequence, [] if _discards(term) else [PERMIT_ALL])
        lists[name].entries[sequence] = [replace(entry, line=term[0][0].line.number) for entry in entries]
    return lists


def _discards(term: Sequence[tuple[Setting, re.Match[str]]]) -> bool:
    return any(match[3] == "then" and _JUNOS_ACTIONS.get(match[4]) == "deny" for _, match in term)


def _junos_term(statements: Sequence[re.Match[str]]) -> list[AclEntry]:
    """Convert a term of a Junos firewall filter to access list entries.

    A packet must match all conditions of the term, and each condition may list several alternative values.
    """
    fields = {"action": ["permit"]}
    for match in statements:
        keyword, value = match[4], match[5]
        if match[3] == "from":
            name = _JUNOS_FIELDS[keyword]
            if name.endswith("_ports"):
                values = _port_range(value)
            else:
                values = [_protocol(value) if name == "protocol" else _prefix(value)]
            fields.setdefault(name, []).extend(values)
        elif keyword not in {"count", "log", "syslog"}:
            fields["action"] = [_JUNOS_ACTIONS[f"{keyword} {value}".strip()]]
    has_ports = "source_ports" in fields or "destination_ports" in fields
    if has_ports and not set(fields.get("protocol", [""])) <= {"tcp", "udp"}:
        return []
    return _combine(fields)

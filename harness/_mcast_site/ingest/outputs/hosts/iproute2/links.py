"""Parser for ``ip link``, ``ip address`` and ``bridge link``, including wrapped and partial output."""

import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field
from ipaddress import IPv4Interface, IPv6Interface, ip_interface
from itertools import pairwise

from _mcast.net.addresses import try_parse
from _mcast_site.ingest.outputs.base.records import Record, child, records, words_of
from _mcast_site.ingest.outputs.base.text import Line
from _mcast_site.model.hosts import TUNNELS
from .syntax import MAC, OFF, ON, ListingParsers, ListingRecord, Options, Syntax, word, word_of

MULTICAST_OPTION = re.compile(r"\bmcast_\w+ \d")
ADDRESS_FLAGS = frozenset(
    {"secondary", "temporary", "dynamic", "mngtmpaddr", "noprefixroute", "nodad", "home", "autojoin"}
    | {"tentative", "dadfailed", "deprecated", "optimistic", "stable-privacy"}
)
_HEAD = re.compile(
    r"\d+: (?P<name>[^\s:@]+)(?:@(?P<parent>[^\s:]+))?(?: state \w+ )?: <(?P<flags>[A-Z0-9_,-]*)>"
)
_KINDS = TUNNELS | {
    "bond",
    "team",
    "bridge",
    "openvswitch",
    "vrf",
    "vlan",
    "veth",
    "dummy",
    "macvlan",
    "macvtap",
    "ipvlan",
    "ipvtap",
    "macsec",
    "ipoib",
    "dsa",
}
_LIMITS = ("promiscuity", "allmulti", "minmtu", "maxmtu", "netns-immutable")
"""The options after which ``ip -d`` prints the kind of an interface, which may not be in ``_KINDS``."""
_AFTER_DETAILS = ("addrgenmode", "numtxqueues")
_JOINED_LINES = re.compile(r" (?=link/|(?:bridge_slave|bond_slave|vxlan id|vlan protocol|inet6?) )")
"""Matches the places at which a web form has joined two lines."""
_WITHOUT_OPTIONS = re.compile(r"[RT]X\b|alias |vf \d|prog/xdp ")
_LINK_TYPE = re.compile(r"\blink/(\S+)(?: (?=\S*[:.]))?")
_SEVERAL_WORDS = re.compile(r"(?<=srcport )\d+ \d+|(?<=-qos-map )\{[^{}]*\}")
_COUNTER_TITLE = re.compile(r"(?P<direction>RX|TX)(?P<details> errors)?: +(?P<names>[a-z ]+)$")
_ABBREVIATED = re.compile(r"(?P<number>\d{1,4}(?:\.\d{1,3})?)(?P<unit>[kKMGTP])(?P<binary>i)?")
_DETAIL_NAMES = {"overrun": "over", "heartbt": "heartbeat"}
_VXLAN_FLAGS = {
    **{flag: flag for flag in ("external", "vnifilter", "learning", "proxy", "rsc", "l2miss", "l3miss")},
    **{flag: flag for flag in ("udp_csum", "udp_zero_csum6_tx", "udp_zero_csum6_rx", "gbp", "gpe")},
    **{flag: flag for flag in ("remcsum_tx", "remcsum_rx", "localbypass", "mcroute")},
    "udpcsum": "udp_csum",
    "udp6zerocsumtx": "udp_zero_csum6_tx",
    "udp6zerocsumrx": "udp_zero_csum6_rx",
}
"""The name of the option for each spelling of a flag that the prefix "no" negates."""

_GENERAL = Syntax(
    keywords={"mtu", "qdisc", "master", "state", "mode", "group", "link_type", "address", "addrgenmode"},
    flags={"netns-immutable", "xdp", "xdpgeneric", "xdpoffload"},
    json_names={
        **dict.fromkeys(("ifindex", "ifname", "flags", "link", "link_index", "linkinfo", "addr_info"), ""),
        **dict.fromkeys(("stats64", "stats", "ifalias", "altnames", "vfinfo_list", "link_pointtopoint"), ""),
        "vlans": "",
        "xdp": "",
        "broadcast": "brd",
        "operstate": "state",
        "linkmode": "mode",
        "txqlen": "qlen",
        "min_mtu": "minmtu",
        "max_mtu": "maxmtu",
        "num_tx_queues": "numtxqueues",
        "num_rx_queues": "numrxqueues",
        "inet6_addr_gen_mode": "addrgenmode",
        "link_netnsid": "link-netnsid",
        "phys_port_name": "portname",
        "phys_port_id": "portid",
        "phys_switch_id": "switchid",
        "proto_down": "protodown",
        "multicast_router": "mcast_router",
    },
)
KIND_OPTIONS = Syntax(
    keywords={"mode", "dev", "primary", "active_slave", "protocol", "id", "ttl", "local", "remote", "group"},
    flags={"nopromisc", "nodst", "private", "vepa", *_VXLAN_FLAGS, *(f"no{flag}" for flag in _VXLAN_FLAGS)},
    json_names={
        **{f"{key}6": key for key in ("group", "remote", "local")},
        **{
            key: f"ad_{key}" for key in ("aggregator", "num_ports", "actor_key", "partner_key", "partner_mac")
        },
        **{f"mcast_{key}_cnt": f"mcast_{key}_count" for key in ("last_member", "startup_query")},
        **{
            f"mcast_{key}_intvl": f"mcast_{key}_interval" for key in ("last_member", "startup_query", "query")
        },
        **{
            f"mcast_{key}_intvl": f"mcast_{key}_interval"
            for key in ("membership", "querier", "query_response")
        },
        **dict.fromkeys(("port_range", "ingress_qos", "egress_qos", "flags"), ""),
        "link": "dev",
        "port": "dstport",
        "root_id": "designated_root",
        "group_addr": "group_address",
        "num_peer_notif": "num_grat_arp",
        "ad_lacp_active": "lacp_active",
        "ad_lacp_rate": "lacp_rate",
    },
    null_values={"arp_validate": "none"},
)
_PORT = Syntax(
    keywords={"state", "mii_status", "backup_port"},
    json_names={
        "id": "port_id",
        "no": "port_no",
        "bridge_id": "designated_bridge",
        "root_id": "designated_root",
        "multicast_router": "mcast_router",
    },
)
_ADDRESS = Syntax(
    keywords={"scope", "proto", "peer", "valid_lft", "preferred_lft"},
    flags=ADDRESS_FLAGS,
    json_names={
        **dict.fromkeys(("family", "local", "address", "prefixlen"), ""),
        "broadcast": "brd",
        "protocol": "proto",
        "valid_life_time": "valid_lft",
        "preferred_life_time": "preferred_lft",
    },
)


@dataclass(frozen=True, slots=True)
class AddressRecord:
    """An address as it is printed. If it has a peer, the prefix length follows the peer's address."""

    local: str
    peer: str
    options: Options

    @property
    def value(self) -> IPv4Interface | IPv6Interface | None:
        """The local address with the prefix length, or None if it is masked or invalid."""
        length = (self.peer or self.local).partition("/")[2]
        return try_parse(ip_interface, f"{self.local.partition('/')[0]}/{length}")


@dataclass(slots=True, kw_only=True)
class LinkRecord(ListingRecord):
    """An interface. ``data`` holds the options of its kind, and ``port`` its options as a port."""

    name: str
    parent: str = ""
    """The lower device or the peer, if it is in the same namespace."""
    flags: tuple[str, ...] | None = None
    general: Options = field(default_factory=dict)
    kind: str = ""
    data: Options = field(default_factory=dict)
    master_kind: str = ""
    port: Options = field(default_factory=dict)
    altnames: tuple[str, ...] = ()
    addresses: list[AddressRecord] | None = None
    """The addresses, or None if the command does not list addresses."""
    counters: Record = field(default_factory=dict)
    """The counters under the keys ``rx`` and ``tx``, named as in JSON."""

    def __str__(self) -> str:
        return f"{self.name}:"

    @property
    def max_mtu(self) -> int:
        """The largest MTU that the driver accepts, or 0 if it is unknown or unlimited."""
        limit = self.general.get("maxmtu", "")
        return int(limit) if re.fullmatch(r"[0-9]{1,10}", limit) else 0

    @property
    def mac(self) -> str:
        """The Ethernet address, or an empty string if there is none."""
        address = self.general.get("address", "").lower()
        return address if re.fullmatch(MAC, address) and address.strip("0:") else ""


def _from_text(lines: Sequence[Line]) -> list[LinkRecord]:
    """Parse each interface with its indented lines, and with the lines that a mail client has wrapped."""
    blocks: list[tuple[re.Match[str], list[Line]]] = []
    for line in lines:
        if head := _HEAD.match(line.text):
            blocks.append((head, [line]))
        elif blocks and (line.text.startswith((" ", "\t")) or MULTICAST_OPTION.search(line.text)):
            blocks[-1][1].append(line)
    return [_text_record(head, own) for head, own in blocks]


def _logical_lines(texts: Sequence[str]) -> Iterator[str]:
    """Yield the lines as ``ip`` prints them without -o, with single spaces."""
    for text in texts:
        for part in text.split("\\"):
            line = " ".join(part.split())
            yield from filter(None, [line] if line.startswith("alias ") else _JOINED_LINES.split(line))


class _Sections:
    """Sorts the words of one interface into sections. A wrapped line continues the section above it."""

    def __init__(self, lines: Sequence[str]) -> None:
        self.kind = self.master_kind = ""
        self.general: list[str] = []
        self.data: list[str] = []
        self.port: list[str] = []
        self.altnames: list[str] = []
        self.addresses: list[list[str]] = []
        self._current = self.general
        for line in lines:
            self._add_line(line)

    def _add_line(self, line: str) -> None:
        first, _, rest = line.partition(" ")
        if _WITHOUT_OPTIONS.match(line):
            self._current = []
        elif first == "altname":
            self.altnames += rest.split()[:1]
        elif first in {"inet", "inet6"}:
            self._current = rest.split()
            self.addresses.append(self._current)
        else:
            line = _LINK_TYPE.sub(
                lambda found: f"link_type {found[1]} {'address ' * found[0].endswith(' ')}", line
            )
            line = _SEVERAL_WORDS.sub(lambda found: ",".join(found[0].split()), line)
            for position, each in enumerate(line.split()):
                self._add_word(each, starts_line=position == 0)

    def _add_word(self, each: str, *, starts_line: bool) -> None:
        if each.endswith("_slave") and each not in {"active_slave", "packets_per_slave"}:
            self.master_kind, self._current = each.removesuffix("_slave"), self.port
            return
        if not self.kind and self._is_kind(each, starts_line=starts_line):
            self.kind, self._current = each, self.data
            return
        if each in _AFTER_DETAILS:
            self._current = self.general
        self._current.append(each)

    def _is_kind(self, each: str, *, starts_line: bool) -> bool:
        follows_limits = self._current is self.general and any(key in _LIMITS for key in self.general[-2:])
        if each in _KINDS:
            return starts_line or follows_limits
        is_option = each in _LIMITS or each in _AFTER_DETAILS or each.startswith("mcast_")
        return starts_line and follows_limits and each.isidentifier() and not is_option


def _text_record(head: re.Match[str], lines: list[Line]) -> LinkRecord:
    texts = list(_logical_lines([lines[0].text[head.end() :], *(line.text for line in lines[1:])]))
    sections = _Sections(texts)
    words = " ".join(texts).split()
    if "mcast_snooping" in words and "mcast_snooping" not in sections.data:
        sections.kind, sections.data = "bridge", words  # An excerpt may omit the word "bridge".
    general = _GENERAL.parse(sections.general)
    # Only ``ip link`` prints the link mode.
    lists_addresses = bool(sections.addresses) or not general.keys() & {"mode", "priority"}
    link = LinkRecord(
        name=head["name"],
        parent="" if re.fullmatch(r"if\d+|NONE", head["parent"] or "") else head["parent"] or "",
        flags=tuple(head["flags"].split(",")),
        general=general,
        kind=sections.kind,
        data=_kind_options(sections.data),
        master_kind=sections.master_kind,
        port=_PORT.parse(sections.port),
        altnames=tuple(sections.altnames),
        addresses=[_text_address(each, head["name"]) for each in sections.addresses]
        if lists_addresses
        else None,
        counters=_counters(texts),
        lines=lines,
    )
    return _with_bridge_listing(link)


def _kind_options(words: Sequence[str]) -> Options:
    """Parse the options of a kind, with the values that JSON has for negated flags and for automatic TTLs."""
    options: Options = {}
    for key, value in KIND_OPTIONS.parse(words).items():
        if key.removeprefix("no") in _VXLAN_FLAGS:
            options[_VXLAN_FLAGS[key.removeprefix("no")]] = OFF if key.startswith("no") else value
        else:
            options[key] = "0" if (key, value) in {("ttl", "auto"), ("ageing", "none")} else value
    return options


def _text_address(words: Sequence[str], interface: str) -> AddressRecord:
    # The label has no keyword, and is the name of the interface with an optional suffix.
    labels = [each for each in words[1:] if each.partition(":")[0] == interface]
    options = _ADDRESS.parse([each for each in words[1:] if each not in labels])
    options.update(("label", label) for label in labels)
    return AddressRecord("".join(words[:1]), options.pop("peer", ""), options)


def _counters(lines: Sequence[str]) -> Record:
    found: dict[str, dict[str, object]] = {}
    for title, values in pairwise(lines):
        if match := _COUNTER_TITLE.match(title):
            names = match["names"].split()
            names = [_counter_name(name, is_detail=bool(match["details"])) for name in names]
            counts = map(_without_suffix, values.split())
            found.setdefault(match["direction"].lower(), {}).update(zip(names, counts, strict=False))
    return found


def _without_suffix(count: str) -> str:
    """Expand a count that ``ip -h`` has abbreviated, such as 1.5k."""
    match = _ABBREVIATED.fullmatch(count)
    if match is None:
        return count
    base = 1024 if match["binary"] else 1000
    return str(round(float(match["number"]) * base ** ("KMGTP".index(match["unit"].upper()) + 1)))


def _counter_name(name: str, *, is_detail: bool) -> str:
    if name == "transns":
        return "carrier_changes"
    if name == "collsns":
        return "collisions"
    is_error = is_detail or name in {"missed", "overrun", "carrier"}
    return f"{_DETAIL_NAMES.get(name, name)}_errors" if is_error else name


def _from_json(record: Record) -> Iterator[LinkRecord]:
    if not word_of(record, "ifname"):
        return
    info = child(record, "linkinfo")
    addresses = [_json_address(each) for each in records(record.get("addr_info")) if each]
    link = LinkRecord(
        name=word_of(record, "ifname"),
        parent=word_of(record, "link"),
        flags=tuple(map(word, words_of(record, "flags"))) if "flags" in record else None,
        general=_GENERAL.convert(record) | ({"xdp": ON} if "xdp" in record else {}),
        kind=word_of(info, "info_kind"),
        data=KIND_OPTIONS.convert(child(info, "info_data")),
        master_kind=word_of(info, "info_slave_kind"),
        port=_PORT.convert(child(info, "info_slave_data")),
        altnames=tuple(map(word, words_of(record, "altnames"))),
        addresses=addresses if "addr_info" in record else None,
        counters=child(record, "stats64") or child(record, "stats"),
    )
    yield _with_bridge_listing(link)


def _json_address(record: Record) -> AddressRecord:
    local, peer, length = (word_of(record, key) for key in ("local", "address", "prefixlen"))
    if peer:
        return AddressRecord(local, f"{peer}/{length}", _ADDRESS.convert(record))
    return AddressRecord(f"{local}/{length}", "", _ADDRESS.convert(record))


def _with_bridge_listing(link: LinkRecord) -> LinkRecord:
    """Complete a record of ``bridge link``, which prints the options of the port among the general ones."""
    if "priority" in link.general and not link.kind:
        # The command treats the index of a peer in another namespace as a local index.
        link.parent, link.master_kind, link.port = "", "bridge", link.general
    return link


LINKS = ListingParsers(_from_text, _from_json)

"""Parsers for ``bridge vlan``, ``bridge fdb`` and ``bridge mdb``."""

import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field

from _mcast_site.ingest.outputs.base.records import Record, child, number_of, records, words_of
from _mcast_site.ingest.outputs.base.text import Line
from .links import KIND_OPTIONS, MULTICAST_OPTION
from .syntax import ListingParsers, ListingRecord, Options, Syntax, word, word_of

VLAN_TITLE = r"^port\s+vlan[- ]ids?\s*$"
_VLAN_ROW = re.compile(
    r"(?P<name>\S+)?\s+"
    r"(?:(?P<first>\d{1,4})(?:-(?P<last>\d{1,4}))?(?P<flags>(?: (?:PVID|Egress|Untagged))*)|None)\s*$"
)
_VLAN_DETAIL = re.compile(r"\s+(?:state |[RT]X: )")


@dataclass(slots=True, kw_only=True)
class VlanRecord(ListingRecord):
    """A range of VLANs of a bridge or port. The range is empty for a port that has no VLANs.

    ``options`` holds the state of the range, or the bridge's snooping settings in ``bridge vlan global``.
    """

    interface: str
    vlans: range
    is_pvid: bool = False
    is_untagged: bool = False
    options: Options = field(default_factory=dict)

    def __str__(self) -> str:
        ends = dict.fromkeys(map(str, (*self.vlans[:1], *self.vlans[-1:])))
        return "-".join(ends) + " PVID" * self.is_pvid + " Egress Untagged" * self.is_untagged


def _vlan_range(first: int | None, last: int | None) -> range:
    return range(0) if first is None else range(first, (last or first) + 1)


def _vlans_from_text(lines: Sequence[Line]) -> list[VlanRecord]:
    found: list[VlanRecord] = []
    for line in lines:
        if row := _VLAN_ROW.match(line.text):
            flags = row["flags"] or ""
            found.append(
                VlanRecord(
                    interface=row["name"] or (found[-1].interface if found else ""),
                    vlans=_vlan_range(
                        number_of(row.groupdict(), "first"), number_of(row.groupdict(), "last")
                    ),
                    is_pvid="PVID" in flags,
                    is_untagged="Egress Untagged" in flags,
                    lines=[line],
                )
            )
        elif found and (MULTICAST_OPTION.search(line.text) or _VLAN_DETAIL.match(line.text)):
            found[-1].lines.append(line)
            if not line.text.lstrip().startswith(("RX:", "TX:")):
                found[-1].options |= KIND_OPTIONS.parse(line.text.split())
    return found


def _vlans_from_json(record: Record) -> Iterator[VlanRecord]:
    for entry in records(record.get("vlans")) or [{}]:
        options = KIND_OPTIONS.convert(entry)
        yield VlanRecord(
            interface=word_of(record, "ifname"),
            vlans=_vlan_range(number_of(entry, "vlan"), number_of(entry, "vlanEnd")),
            is_pvid="PVID" in words_of(entry, "flags"),
            is_untagged="Egress Untagged" in words_of(entry, "flags"),
            options={key: value for key, value in options.items() if key not in {"vlan", "vlanEnd"}},
        )


VLANS = ListingParsers(_vlans_from_text, _vlans_from_json)

FORWARDING_SYNTAX = Syntax(
    keywords={"dev", "dst", "via", "master", "vlan"},
    flags={"self", "permanent", "static", "stale", "sticky", "extern_learn", "offload", "router", "locked"},
    json_names={"mac": "", "ifname": "dev", "viaIf": "via", "state": "flags"},
)


@dataclass(slots=True, kw_only=True)
class ForwardingRecord(ListingRecord):
    """An entry of the forwarding table of a bridge or a VXLAN interface."""

    mac: str
    options: Options

    def __str__(self) -> str:
        return " ".join([self.mac, *FORWARDING_SYNTAX.words(self.options)])


def _forwarding_from_text(lines: Sequence[Line]) -> list[ForwardingRecord]:
    entries = []
    for line in lines:
        # Tunnels without Ethernet addresses list shorter or longer addresses.
        if re.match(r"[0-9a-f]{2}(?::[0-9a-f]{2})+ ", line.text):
            mac, *words = line.text.split()
            entries.append(ForwardingRecord(mac=mac, options=FORWARDING_SYNTAX.parse(words), lines=[line]))
    return entries


def _forwarding_from_json(record: Record) -> Iterator[ForwardingRecord]:
    options = FORWARDING_SYNTAX.convert(record)
    options.pop("", None)  # The state of a learnt entry is empty.
    yield ForwardingRecord(mac=word_of(record, "mac"), options=options)


FORWARDING = ListingParsers(_forwarding_from_text, _forwarding_from_json)

GROUPS_START = r"^\s*(?:\d+:\s+)?dev \S+ port \S+ grp |^\s*router ports on \S+:"
_GROUP = re.compile(r"\s*(?:\d+:\s+)?(?P<options>dev \S+ port \S+ grp \S.*?)(?:\s+\d+\.\d+)?\s*")
_ROUTERS = re.compile(r"\s*router ports on (?P<bridge>\S+?):(?P<ports>.*)")
_TIMER_OR_KIND = re.compile(r"\d+\.\d+|temp|permanent")
"""Matches the timer and entry type that ``bridge -s mdb`` prints after each router port."""
_GROUP_SYNTAX = Syntax(
    keywords={"dev", "port", "grp", "src", "vid", "proto", "filter_mode"},
    flags={"permanent", "temp", "offload", "fast_leave", "added_by_star_ex", "blocked"},
    json_names={"index": "", "timer": "", "source_list": "", "state": "flags", "protocol": "proto"},
)


@dataclass(slots=True, kw_only=True)
class GroupRecord(ListingRecord):
    """A member port of a multicast group, with the options dev, port and grp. A router port lacks grp."""

    options: Options

    def __str__(self) -> str:
        return " ".join(_GROUP_SYNTAX.words(self.options))


def _groups_from_text(lines: Sequence[Line]) -> list[GroupRecord]:
    found = []
    for line in lines:
        if match := _GROUP.fullmatch(line.text):
            found.append(GroupRecord(options=_GROUP_SYNTAX.parse(match["options"].split()), lines=[line]))
        elif match := _ROUTERS.fullmatch(line.text):
            ports = [each for each in match["ports"].split() if not _TIMER_OR_KIND.fullmatch(each)]
            found += _router_ports(match["bridge"], ports, [line])
    return found


def _router_ports(bridge: str, ports: Sequence[str], lines: list[Line]) -> list[GroupRecord]:
    """Return a record for each port, or one record with an empty name if the bridge has no router port."""
    return [GroupRecord(options={"dev": bridge, "port": port}, lines=lines) for port in ports or [""]]


def _groups_from_json(record: Record) -> Iterator[GroupRecord]:
    for entry in records(record.get("mdb")):
        yield GroupRecord(options={"dev": "", "port": "", "grp": ""} | _GROUP_SYNTAX.convert(entry))
    for bridge, ports in child(record, "router").items():
        yield from _router_ports(word(bridge), [word_of(port, "port") for port in records(ports)], [])


GROUPS = ListingParsers(_groups_from_text, _groups_from_json)

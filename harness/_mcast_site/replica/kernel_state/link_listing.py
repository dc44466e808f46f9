"""Combines the listings of the interfaces, addresses and bridge VLANs of a host."""

import re
from collections.abc import Iterator
from dataclasses import dataclass, field
from ipaddress import IPv4Interface, IPv6Interface, ip_interface

from _mcast_site.ingest.bundles.limits import InputFileError
from _mcast_site.ingest.outputs.hosts.iproute2.bridges import VLAN_TITLE, VLANS, VlanRecord
from _mcast_site.ingest.outputs.hosts.iproute2.links import LINKS, LinkRecord
from _mcast_site.model.vlan_ranges import MAX_VLAN_ID
from .listings import Recording, Row


@dataclass(frozen=True, slots=True)
class LinkAddress:
    """An address of an interface. ``subnet`` differs from ``value`` if the address has a peer."""

    value: IPv4Interface | IPv6Interface
    subnet: IPv4Interface | IPv6Interface
    options: dict[str, str]
    row: Row


@dataclass(slots=True, kw_only=True)
class ListedLink:
    """An interface. ``data`` holds the options of its kind, and ``port`` its options as a port."""

    name: str
    kind: str
    parent: str
    master: str
    mtu: int
    mac: str
    flags: frozenset[str]
    general: dict[str, str]
    data: dict[str, str]
    port: dict[str, str]
    row: Row
    address_row: Row
    addresses: list[LinkAddress] = field(default_factory=list)
    vlans: dict[int, str] | None = None
    """The flags of each bridge VLAN as arguments of ``bridge vlan add``, or None if they are unknown."""
    vlan_row: Row | None = None
    is_stand_in: bool = False

    def quote(self, *words: object) -> Row:
        """Return a row that shows some of the interface's settings."""
        return self.row.quoting(*self.row.words, *words)

    @property
    def is_up(self) -> bool:
        """Whether the interface is administratively up."""
        return "UP" in self.flags

    @property
    def routable(self) -> list[LinkAddress]:
        """The addresses other than the loopback and the IPv6 link-local ones."""
        return [address for address in self.addresses if not _is_automatic_scope(address.value)]


def _is_automatic_scope(address: IPv4Interface | IPv6Interface) -> bool:
    return address.ip.is_loopback or (address.version == 6 and address.is_link_local)


def read_links(recording: Recording) -> dict[str, ListedLink]:
    """Return all interfaces by name. Raises InputFileError if the links or the addresses are unusable."""
    with_addresses = recording.records(LINKS, r"ip(?: -[jds])* addr(?:ess)?(?: show)?") or []
    detailed = recording.records(LINKS, r"ip(?: -[js])* -d(?: -s)* link(?: show)?")
    if not detailed:
        detailed = recording.records(LINKS, r"ip -d addr(?:ess)?(?: show)?")
    links = {}
    for record, row in detailed or ():
        if link := _link(record, row):
            links[link.name] = link
        else:
            recording.note(row, "the replica does not have this unreadable interface")
    if not links:
        raise _unusable_listing(recording, "interfaces (ip -d link)")
    if not with_addresses:
        raise _unusable_listing(recording, "addresses (ip address)")
    for record, row in with_addresses:
        if record.name in links:
            links[record.name].address_row = row
            links[record.name].addresses = list(_addresses(recording, record, row))
    _read_vlans(recording, links)
    return links


def _unusable_listing(recording: Recording, subject: str) -> InputFileError:
    return InputFileError(
        f"{recording.name}: the list of {subject} is missing or corrupt; run mcast collect again"
    )


def _link(record: LinkRecord, row: Row) -> ListedLink | None:
    """Return an interface, or None if its record is damaged or lacks the details of ``ip -d``."""
    mtu = record.general.get("mtu", "")
    has_valid_name = re.fullmatch(r"[^\s:@/]{1,15}", record.name)
    has_valid_mtu = re.fullmatch(r"[0-9]{1,10}", mtu)
    # The text output shows the promiscuity only among the details. A record from JSON has no lines.
    lacks_details = bool(record.lines) and "promiscuity" not in record.general
    if not has_valid_name or not has_valid_mtu or lacks_details:
        return None
    return ListedLink(
        name=record.name,
        kind=record.kind,
        parent=record.parent,
        master=record.general.get("master", ""),
        mtu=int(mtu),
        mac=record.mac,
        flags=frozenset(record.flags or ()),
        general=record.general,
        data=record.data,
        port=record.port,
        row=row,
        address_row=row,
    )


def _addresses(recording: Recording, record: LinkRecord, row: Row) -> Iterator[LinkAddress]:
    """Yield the addresses of an interface, and record an assumption for each that is unreadable."""
    for address in record.addresses or ():
        peer = ["peer", address.peer] if address.peer else []
        quoted = row.quoting(address.local, *peer, "dev", record.name)
        try:
            value = ip_interface(address.local)
            subnet = ip_interface(address.peer) if address.peer else value
        except ValueError:
            recording.note(quoted, "the replica does not have this unreadable address", interface=record.name)
            continue
        yield LinkAddress(value=value, subnet=subnet, options=address.options, row=quoted)


def _read_vlans(recording: Recording, links: dict[str, ListedLink]) -> None:
    """Store the VLANs of each bridge that filters VLANs, and those of its ports."""
    is_needed = any(link.data.get("vlan_filtering") == "1" for link in links.values())
    if not is_needed:
        return
    listed = recording.records(VLANS, r"bridge(?: -\w)* vlan(?: show)?", "bridge VLANs", title=VLAN_TITLE)
    if not listed:
        return
    _, first_row = listed[0]
    records: dict[str, list[VlanRecord]] = {}
    rows: dict[str, list[Row]] = {}
    for record, row in listed:
        records.setdefault(record.interface, []).append(record)
        rows.setdefault(record.interface, []).append(row)
    for link in links.values():
        bridge = link if link.kind == "bridge" else links.get(link.master)
        if bridge is None or bridge.data.get("vlan_filtering") != "1":
            continue
        # The listing omits an interface that has no VLANs.
        link_rows = rows.get(link.name, [])
        cited = link_rows[0] if link_rows else first_row
        link.vlan_row = cited.quoting(link.name, *link_rows)
        link.vlans = _vlan_flags(records.get(link.name, []))


def _vlan_flags(records: list[VlanRecord]) -> dict[int, str]:
    """Return the flags of each listed VLAN as arguments of ``bridge vlan add``."""
    vlans = {}
    for record in records:
        flags = []
        if record.is_pvid:
            flags.append("pvid")
        if record.is_untagged:
            flags.append("untagged")
        valid_ids = range(record.vlans.start, min(record.vlans.stop, MAX_VLAN_ID + 1))
        vlans.update(dict.fromkeys(valid_ids, " ".join(flags)))
    return vlans

"""Converts the records of ``ip link``, ``ip address``, ``bridge link`` and ``bridge vlan`` to facts.

The importer and the diagnosis both use these facts. The times of a bridge are in hundredths of a second.
"""

import re
from collections.abc import Iterable, Sequence
from ipaddress import ip_interface

from _mcast.algorithms import group_by
from _mcast.net.addresses import try_parse
from _mcast_site.facts.host_multicast import HostAddress, InterfaceMtu, TunnelGroup
from _mcast_site.facts.hosts import Bond, BondMember, BridgePort, BridgeVlans, Interface, InterfaceCounters
from _mcast_site.facts.observation import Place
from _mcast_site.facts.snooping import Family, Snooping
from _mcast_site.model.hosts import BRIDGE_PORT, OPTIONS, TUNNELS
from ....model.vlan_ranges import merge_ranges
from ..base.output_format import ParseContext, define_format
from ..base.records import Record, child, number_of
from .error_counters import error_kinds
from .iproute2.bridges import VLAN_TITLE, VLANS, VlanRecord
from .iproute2.links import LINKS, LinkRecord
from .iproute2.syntax import ListingRecord, Options

LACP_DEFAULTED = 0x40
"""The bit of an LACP port state that is set while no LACP frames arrive (IEEE 802.1AX)."""
_LACP_IN_USE = 0x38
"""The bits Synchronization, Collecting and Distributing of an LACP port state."""
_BRIDGE_NAME = re.compile(r"(?:vm)?br[\d-]")
"""Matches common Linux bridge names. Without ``ip -d``, only the name distinguishes a bridge from a bond."""
_HUNDREDTH_S = 0.01
_ERRORS = (
    "errors",
    "crc_errors",
    "frame_errors",
    "fifo_errors",
    "missed_errors",
    "over_errors",
    "carrier_errors",
    "length_errors",
    "aborted_errors",
    "window_errors",
    "collisions",
)
_ADDRESS_COMMAND = re.compile(r"ip (?:-(?!4|6|f)\S+ )*a(?:d[a-z]*)?(?: (?:s[a-z]*|l[a-z]*))?$")


def place_of(context: ParseContext, item: ListingRecord) -> Place:
    """Mark the lines of a record as recognised, and return its place. JSON is cited by its first line."""
    places = [context.at(line) for line in item.lines]
    return places[0] if places else Place(source=context.block.source, line=context.block.lines[0].number)


def _modelled(options: Options, kind: str) -> Options:
    """Return the options that the model holds for a kind of interface."""
    named = {"mcast_fast_leave" if key == "fastleave" else key: value for key, value in options.items()}
    return {key: value for key, value in named.items() if key in OPTIONS.get(kind, ())}


def add_links(context: ParseContext, links: Sequence[LinkRecord]) -> None:
    """Add the state of the interfaces in one listing."""
    where = context.block.host
    context.is_evaluated = True
    members = group_by(links, lambda link: link.general.get("master", ""))
    lists_all = _lists_all_addresses(context.block.command)
    places = [place_of(context, link) for link in links]
    interfaces = [
        _interface(link, where, at, lists_all=lists_all) for link, at in zip(links, places, strict=True)
    ]
    for link, at, interface in zip(links, places, interfaces, strict=True):
        if link.flags is None:  # ``ip -j -br address`` and ``bridge -j vlan``
            continue
        context.facts.append(interface)
        if "state" in interface.port_options:
            context.facts.append(_bridge_port(interface))
        if link.name != "lo" and link.counters:
            context.facts.append(counters_fact(where, at, link.name, link.counters))
        if link.kind == "bond" and link.name in members:
            context.facts.append(_bond(link, members[link.name], where, at))
    for link, at, interface in zip(links, places, interfaces, strict=True):
        _add_settings(context, interface, link, at)


def _add_settings(context: ParseContext, interface: Interface, link: LinkRecord, at: Place) -> None:
    """Add the facts that configuration files also provide: addresses, MTU, snooping and tunnel group."""
    name = interface.name
    for address in _addresses(link):
        if is_relevant_address(address):
            context.add(at, HostAddress, address=address, interface=name, tool="ip")
    if interface.mtu is not None:
        is_port = bool(interface.port_options or _BRIDGE_NAME.match(interface.master))
        bridge = interface.master if is_port else ""
        context.add(at, InterfaceMtu, interface=name, mtu=interface.mtu, bridge=bridge)
    _add_snooping(context, name, at, interface.options)
    if group := interface.options.get("group"):
        context.add(at, TunnelGroup, group=group, interface=name, via=interface.underlay)


def is_relevant_address(address: str) -> bool:
    """Return whether an address can help to locate a cluster, unlike a loopback or link-local address."""
    known = try_parse(ip_interface, address)
    return known is not None and not (known.is_loopback or known.is_link_local or known.is_multicast)


def bridge_label(context: ParseContext, bridge: str) -> str:
    """Return the name under which facts refer to a bridge of the host that printed an output."""
    return f"{bridge} of {context.block.host}" if context.block.host else bridge


def _add_snooping(context: ParseContext, name: str, at: Place, options: Record, vlan: str = "") -> None:
    def seconds(key: str) -> float | None:
        hundredths = number_of(options, key)
        return None if hundredths is None else hundredths * _HUNDREDTH_S

    snooping, querier = number_of(options, "mcast_snooping"), number_of(options, "mcast_querier")
    for family in Family if snooping is not None else ():
        context.facts.append(
            Snooping(
                where=bridge_label(context, name),
                at=at,
                family=family,
                on=bool(snooping),
                vlan=vlan,
                querier=None if querier is None else bool(querier),
                membership_s=seconds("mcast_membership_interval"),
                query_interval_s=seconds("mcast_query_interval"),
                response_s=seconds("mcast_query_response_interval"),
                linux=True,
                table_limit=number_of(options, "mcast_hash_max"),
                # The MLD querier always uses the link-local address.
                zero_source=family is Family.IGMP and number_of(options, "mcast_query_use_ifaddr") == 0,
            )
        )


def _lists_all_addresses(command: str) -> bool:
    """Return whether a command lists all addresses. Commands other than ``ip`` are assumed to do so."""
    return not command.startswith("ip ") or _ADDRESS_COMMAND.match(command) is not None


def _interface(link: LinkRecord, where: str, at: Place, *, lists_all: bool) -> Interface:
    kind, flags = link.kind, link.flags or ()
    vlan = number_of(link.data, "id") if kind == "vlan" else None
    if not kind and link.parent and (tagged := re.fullmatch(r"(?:vlan|.+\.)(\d{1,4})", link.name)):
        kind, vlan = "vlan", int(tagged[1])  # without -d, only the conventional name shows the VLAN
    filtering = number_of(link.data, "vlan_filtering")
    addresses = _addresses(link)
    is_listed = bool(addresses) or (link.addresses is not None and lists_all)
    is_masked = any(address.value is None for address in link.addresses or ())
    return Interface(
        where=where,
        at=at,
        name=link.name,
        flags=flags,
        kind=kind or ("bond" if "MASTER" in flags else ""),
        mtu=number_of(link.general, "mtu"),
        mac=link.mac,
        master=link.general.get("master", ""),
        parent=link.parent,
        vlan=vlan,
        vlan_filtering=None if filtering is None else bool(filtering),
        addresses=tuple(addresses) if is_listed and not is_masked else None,
        underlay=link.data.get("dev", link.parent) if kind in TUNNELS else "",
        options=_modelled(link.data, kind),
        port_options=_modelled(link.port, BRIDGE_PORT) if link.master_kind == "bridge" else {},
        duplicates=tuple(address for address, options in addresses.items() if "dadfailed" in options),
        carrier_changes=number_of(child(link.counters, "tx"), "carrier_changes"),
        altnames=link.altnames,
        max_mtu=link.max_mtu,
    )


def _addresses(link: LinkRecord) -> dict[str, Options]:
    """Return the options of each readable address."""
    return {str(value): each.options for each in link.addresses or () if (value := each.value) is not None}


def _bridge_port(port: Interface) -> BridgePort:
    return BridgePort(
        where=port.where,
        at=port.at,
        interface=port.name,
        bridge=port.master,
        state=port.port_options["state"],
        isolated=port.port_options.get("isolated") == "on",
        locked=port.port_options.get("locked") == "on",
        floods_multicast=port.port_options.get("mcast_flood") != "off",
    )


def counters_fact(where: str, at: Place, name: str, stats: Record) -> InterfaceCounters:
    """Convert the ``rx`` and ``tx`` counters of a JSON record to a fact."""

    def positive(names: Sequence[str]) -> tuple[tuple[str, int], ...]:
        pairs = (
            (f"{side}_{key}", number_of(child(stats, side), key)) for side in ("rx", "tx") for key in names
        )
        return tuple((label, count) for label, count in pairs if count)

    return InterfaceCounters(
        where=where,
        at=at,
        interface=name,
        received=number_of(child(stats, "rx"), "packets"),
        sent=number_of(child(stats, "tx"), "packets"),
        errors=positive(_ERRORS),
        error_kinds=error_kinds(positive(_ERRORS)),
        discards=positive(("dropped",)),
    )


def _bond(link: LinkRecord, members: Sequence[LinkRecord], where: str, at: Place) -> Bond:
    return Bond(
        where=where,
        at=at,
        interface=link.name,
        mode=link.data.get("mode", ""),
        members=tuple(map(_bond_member, members)),
        aggregator=number_of(link.data, "ad_aggregator"),
    )


def is_distributing(*states: int | None) -> bool | None:
    """Return whether the LACP port states of the actor and the partner enable a link. None means unknown."""
    known = [state for state in states if state is not None]
    return all(state & _LACP_IN_USE == _LACP_IN_USE for state in known) if known else None


def _bond_member(link: LinkRecord) -> BondMember:
    state, status = number_of(link.port, "ad_actor_oper_port_state"), link.port.get("mii_status")
    return BondMember(
        name=link.name,
        is_up=status == "UP" if status else "LOWER_UP" in (link.flags or ()),
        aggregator=number_of(link.port, "ad_aggregator_id"),
        has_partner=None if state is None else not state & LACP_DEFAULTED,
        is_distributing=is_distributing(state, number_of(link.port, "ad_partner_oper_port_state")),
        failures=number_of(link.port, "link_failure_count"),
    )


def _link_text(context: ParseContext) -> None:
    add_links(context, LINKS.from_text(context.block.lines))


def _vlan_text(context: ParseContext) -> None:
    for line in context.block.lines:
        if re.match(VLAN_TITLE, line.text):
            context.at(line)
    add_vlans(context, VLANS.from_text(context.block.lines))


def add_vlans(context: ParseContext, listed: Iterable[VlanRecord]) -> None:
    """Add the VLAN memberships of bridge ports, or the per-VLAN snooping settings of bridges."""
    for name, entries in group_by(listed, lambda entry: entry.interface).items():
        places = [place_of(context, entry) for entry in entries]
        if any("mcast_snooping" in entry.options for entry in entries):
            for entry, at in zip(entries, places, strict=True):
                _add_snooping(context, name, at, entry.options, vlan=str(entry.vlans.start))
            continue
        ranges = [((entry.vlans[0], entry.vlans[-1]), entry) for entry in entries if entry.vlans]
        context.add(
            places[0],
            BridgeVlans,
            interface=name,
            vlans=merge_ranges([span for span, _ in ranges]),
            untagged=merge_ranges([span for span, entry in ranges if entry.is_untagged]),
            pvid=next((span[0] for span, entry in ranges if entry.is_pvid), None),
        )


FORMATS = (
    define_format("ip link", r"^\d+: [^\s:]+(?: state [A-Z]+ )?: <[A-Z0-9_,-]*> ", _link_text),
    define_format("bridge vlan", VLAN_TITLE, _vlan_text),
)

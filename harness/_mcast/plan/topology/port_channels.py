"""Merge physical links into logical links, and decide whether each port-channel comes up (IEEE 802.1AX).

LACP bundles links if one end is active and the other end is active or passive. A static port-channel sends no
LACPDUs. Without an LACP partner, a switch keeps all member links out of service, whereas a Linux bond uses
one member link.
"""

from collections.abc import Collection, Hashable, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace

from _mcast.assumptions import AssumptionCode
from _mcast.config.link_rules import UNTAGGED, is_lacp_mismatch, lacks_lacp_partner
from _mcast.scenario.sections.bonds import USUAL_CASE, BondCase, BondMode
from _mcast.scenario.storm_control import EVERY_PORT
from ..resolve.device_names import bond_name
from ..resolve.names import DoubtfulWarning, ErrorCollector
from ..types.bonds import MERGED_SETTINGS
from ..types.disconnections import DisconnectionKind
from .physical_links import PhysicalLink
from .switch_ends import Chassis, Fault, HostEnd, SwitchEnd

AnyEnd = SwitchEnd | HostEnd
_NO_FALLBACK = (
    "a port-channel that does not form is treated as down, but some platforms use its members as individual "
    "ports, so part of the traffic may pass"
)
_FIRST_LINK = (
    "all links but those to the first port are treated as down; a real balance-rr bond uses them all, so its "
    "MAC address moves between the ports and flooded frames arrive more than once"
)


@dataclass(frozen=True, slots=True, kw_only=True, eq=False)
class LogicalLink:
    """A logical link, which is either a single physical link or a port-channel.

    ``link`` is the first of its physical links in the scenario file. ``members`` holds the two ends of each
    member link that is up, or of every member link if all are down. ``shutdown`` is a setting that keeps the
    link down until a link_up step. ``fault`` is a misconfiguration that prevents the link from ever carrying
    frames.
    """

    link: PhysicalLink
    members: tuple[tuple[AnyEnd, SwitchEnd], ...]
    up: bool
    shutdown: Fault | None = None
    fault: Fault | None = None
    all_members: tuple[tuple[AnyEnd, SwitchEnd], ...] = ()
    """The member links including those that are not in use, if the link was bundled."""
    uses_either_peer: bool = False
    """Whether the link carries the frames that only one MLAG peer permits."""

    @property
    def a(self) -> AnyEnd:
        """The first end (side 0) of the logical link, which is a host interface or a switch port."""
        return self.members[0][0]

    @property
    def b(self) -> SwitchEnd:
        """The second end (side 1) of the logical link, which is always a switch port."""
        return self.members[0][1]

    def legs(self, side: int) -> tuple[SwitchEnd, ...]:
        """Return the switch ports at one end (side 0 or 1) of a logical link.

        The result is normally a single port. For an MLAG, the port on the peer switch follows if that port is
        up.
        """
        legs: dict[str, SwitchEnd] = {}
        for pair in self.members:
            if isinstance(end := pair[side], SwitchEnd):
                legs.setdefault(end.chassis.name, end)
        return tuple(legs.values())


def bundle_links(
    links: Iterable[PhysicalLink],
    switches: Mapping[str, Chassis],
    errors: ErrorCollector,
    failing: Collection[str] = (),
    case: BondCase = USUAL_CASE,
) -> tuple[LogicalLink, ...]:
    """Return the logical links in file order, and report ports that are connected more than once.

    ``failing`` lists the switches that lose power during the run. Members on those switches are sorted last,
    because an MLAG port-channel is simulated on the switch of its first member.
    """
    groups: dict[frozenset[Hashable], list[PhysicalLink]] = {}
    for link in links:
        group = groups.setdefault(frozenset((link.a.key, link.b.key)), [])
        is_reversed = bool(group) and group[0].a.key != link.a.key and isinstance(link.a, SwitchEnd)
        group.append(replace(link, a=link.b, b=link.a) if is_reversed else link)  # type: ignore[arg-type]
    _check_ports_used_once((link for group in groups.values() for link in group), errors)
    bundles = [_negotiate(_merge(group, switches, errors), errors) for group in groups.values()]
    bundles = [_survivors_first(bundle, failing) for bundle in bundles] if failing else bundles
    users: dict[Hashable, list[tuple[int, AnyEnd]]] = {}
    for index, bundle in enumerate(bundles):
        for end in (bundle.a, bundle.b):
            if channel_mode(end) and bundle.up:
                users.setdefault(end.key, []).append((index, end))
    for sharing in users.values():
        peers = (bundles[index].b if end is bundles[index].a else bundles[index].a for index, end in sharing)
        if len(sharing) > 1 and not _are_distinct_vlans(peers):
            _resolve_split(bundles, sharing, errors)
    for bundle in bundles:
        _assume_mlag(bundle, errors)
    if case.deciding_peer is not None:
        return tuple(_with_either_peer(bundle, case) for bundle in bundles)
    return tuple(bundles)


def _with_either_peer(bundle: LogicalLink, case: BondCase) -> LogicalLink:
    if not any(have_merged_settings(bundle.legs(side)) for side in (0, 1)):
        return bundle
    members = bundle.members[::-1] if case.deciding_peer else bundle.members
    return replace(bundle, members=members, uses_either_peer=True)


def _survivors_first(bundle: LogicalLink, failing: Collection[str]) -> LogicalLink:
    def fails(pair: tuple[AnyEnd, SwitchEnd]) -> int:
        return sum(isinstance(end, SwitchEnd) and end.chassis.name in failing for end in pair)

    return replace(bundle, members=tuple(sorted(bundle.members, key=fails)))


def channel_mode(end: AnyEnd) -> str:
    """Return the LACP mode of a port-channel or bond: "active", "passive" or "off".

    Return an empty string for a port that is not aggregated.
    """
    if isinstance(end, HostEnd):
        return end.lacp
    return end.port.lacp if end.port.members else ""


def _is_linux(end: AnyEnd) -> bool:
    return isinstance(end, HostEnd) or end.chassis.is_linux


def _are_distinct_vlans(ends: Iterable[AnyEnd]) -> bool:
    """Return whether the given link ends all use different VLAN tags.

    If so, they can be VLAN interfaces that share one switch port.
    """
    used: set[int] = set()
    for end in ends:
        if isinstance(end, HostEnd) or end.port.mode != "trunk":
            tags = {end.tag if isinstance(end, HostEnd) else UNTAGGED}
        else:
            vlans = {vlan for first, last in end.port.vlans for vlan in range(first, last + 1)}
            native = end.untagged_vlan
            tags = vlans if native is None else (vlans - {native}) | {UNTAGGED}
        if not used.isdisjoint(tags):
            return False
        used |= tags
    return True


def _check_ports_used_once(links: Iterable[PhysicalLink], errors: ErrorCollector) -> None:
    peers: dict[str, list[AnyEnd]] = {}
    for link in links:
        for end, peer in ((link.a, link.b), (link.b, link.a)):
            if isinstance(end, HostEnd) or not end.name or (end.port.members and not end.member):
                continue
            if end is link.a and link.standby_member:
                continue
            name = f"{end.chassis.name}:{end.member or end.name}"
            sharing = peers.setdefault(name, [])
            sharing.append(peer)
            if len(sharing) > 1 and not _are_distinct_vlans(sharing):
                first, second = sharing[0].title, peer.title
                both = "twice" if first == second else f"to both {first} and {second}"
                errors.add(end.loc, f"the port {name} is assigned {both}")


# --- member links -------------------------------------------------------------------------------------------


def _merge(
    group: Sequence[PhysicalLink], switches: Mapping[str, Chassis], errors: ErrorCollector
) -> LogicalLink:
    """Merge the physical links between two logical ports into one logical link, pairing the member ports at
    both ends.
    """
    for link in group if len(group) > 1 else ():
        for key in sorted(link.written.model_fields_set - {"between", "state"}) if link.written else ():
            message = f'"{key}" cannot be set on one member of a port-channel; link the port-channels instead'
            errors.add((*link.loc, key), message)
    near = _members([link.a for link in group], switches)
    far = [end for end in _members([link.b for link in group], switches) if isinstance(end, SwitchEnd)]
    plugged = [link.written is None or link.written.state == "up" for link in group]
    if len(near) != len(far):  # some members have no link, so use those that are not shut down
        near.sort(key=lambda end: _shutdown(end) is not None)
        far.sort(key=lambda end: _shutdown(end) is not None)
    pairs = list(zip(near, far, strict=False))
    if len(plugged) != len(pairs):
        plugged = [any(plugged)] * len(pairs)
    faults = [_shutdown(a) or _shutdown(b) for a, b in pairs]
    if len(pairs) > len(group) and any(map(_shutdown, near)) and any(map(_shutdown, far)):
        reason = "both port-channels have members that are shut down, and their members are paired in order"
        errors.assume(group[0].loc, AssumptionCode.LINK_PORTS, reason)
    live = [pair for pair, fault, up in zip(pairs, faults, plugged, strict=True) if up and fault is None]
    shutdown = None if live else next(filter(None, faults), None)
    return LogicalLink(
        link=group[0],
        members=tuple(live or pairs),
        up=bool(live),
        shutdown=shutdown,
        all_members=tuple(pairs),
    )


def _shutdown(end: AnyEnd) -> Fault | None:
    return end.shutdown(end.member) if isinstance(end, SwitchEnd) else None


def _members(ends: list[AnyEnd], switches: Mapping[str, Chassis]) -> list[AnyEnd]:
    """Expand the link ends on one side of a logical link to one end per member link.

    A reference to a port-channel expands to all of its member ports, including the member ports on the MLAG
    peer.
    """
    first = ends[0]
    if isinstance(first, HostEnd) or not first.port.members or all(end.member for end in ends):
        return ends
    legs = [first]
    peer = switches.get(first.chassis.written.mlag_peer or "")
    if first.port.mlag is not None and peer is not None:
        legs += [
            replace(first, chassis=peer, name=name, port=port)
            for name, port in peer.ports.items()
            if port.mlag == first.port.mlag and port.members
        ]
    return [replace(leg, member=member) for leg in legs for member in leg.port.members]


# --- negotiation --------------------------------------------------------------------------------------------


def _negotiate(bundle: LogicalLink, errors: ErrorCollector) -> LogicalLink:
    """Remove the member links of a port-channel whose two ends have incompatible LACP modes.

    An unnamed port is compatible with every mode.
    """
    faults = [_mode_fault(a, b, len(bundle.members)) for a, b in bundle.members]
    matching = tuple(pair for pair, fault in zip(bundle.members, faults, strict=True) if fault is None)
    if not matching:
        errors.assume(bundle.link.loc, AssumptionCode.LAG_FAULT, _NO_FALLBACK)
        return replace(bundle, fault=faults[0])
    for end, other in (matching[0], matching[0][::-1]):
        if bundle.up and _lacks_partner(end, other):
            reason = f"{end.title} has no LACP partner, so its bond is assumed to use only its first link"
            errors.assume(bundle.link.loc, AssumptionCode.LAG_FAULT, reason)
    return replace(bundle, members=matching)


def _is_implied(end: AnyEnd) -> bool:
    return isinstance(end, SwitchEnd) and not end.name and not end.port.members


def _lacks_partner(end: AnyEnd, other: AnyEnd) -> bool:
    return lacks_lacp_partner(channel_mode(end), channel_mode(other)) and not _is_implied(other)


def _mode_fault(a: AnyEnd, b: SwitchEnd, count: int) -> Fault | None:
    if not is_lacp_mismatch(channel_mode(a), channel_mode(b)):
        return None
    if channel_mode(a) == channel_mode(b):
        text = f"{a.title} and {b.title} are both in LACP passive mode, so neither starts the negotiation"
        return b.fault(DisconnectionKind.LAG_MISMATCH, "lacp", text)
    end, other = (a, b) if lacks_lacp_partner(channel_mode(a), channel_mode(b)) else (b, a)
    if _is_implied(other) or (_is_linux(end) and count == 1):
        return None
    is_static = channel_mode(other) == "off"
    kind = "is a static port-channel" if is_static else "does not use LACP"
    kind = "has a balance-rr bond" if _is_round_robin(other) else kind
    text = f"{end.title} uses LACP, but {other.title} {kind}, so the port-channel does not form"
    blamed = other if is_static else end
    return (blamed if isinstance(blamed, SwitchEnd) else b).fault(
        DisconnectionKind.LAG_MISMATCH, "lacp", text
    )


def _resolve_split(
    bundles: list[LogicalLink], sharing: Sequence[tuple[int, AnyEnd]], errors: ErrorCollector
) -> None:
    """Handle a miswired port-channel whose members lead to different logical ports, by disconnecting the
    affected links.

    LACP selects one partner, and prefers a partner that answers LACPDUs. A static port-channel sends each
    frame to only one of its peers, so every peer misses some of the frames. A balance-rr bond works on
    independent ports with the same VLANs, because it receives on all members and sends IGMP on the first.
    """
    end = sharing[0][1]
    usable = [index for index, _ in sharing if bundles[index].fault is None]
    usable.sort(key=lambda index: not all(map(channel_mode, bundles[index].members[0])))
    ports = [bundles[index].b for index in usable]
    works = _is_round_robin(end) and len(usable) == len(sharing) and _have_same_vlans(ports)
    is_static = channel_mode(end) == "off" and not works
    for index in usable if is_static else usable[1:]:
        bundle = bundles[index]
        text = f"the members of {end.title} lead to ports that are not one port-channel"
        if isinstance(end, HostEnd):
            text = f"the bond of {end.title} leads to ports that are not one port-channel"
        blamed = end if isinstance(end, SwitchEnd) and is_static else bundle.b
        bundles[index] = replace(bundle, fault=blamed.fault(DisconnectionKind.LAG_MISMATCH, "members", text))
        outcome = "all of its links are" if is_static else "all links but those to the first port are"
        effect = _FIRST_LINK if works else f"{outcome} treated as down"
        errors.assume(bundle.link.loc, AssumptionCode.LAG_FAULT, f"{text}, so {effect}")


def _is_round_robin(end: AnyEnd) -> bool:
    if isinstance(end, HostEnd):
        return end.is_round_robin
    bond = end.chassis.written.bond
    return end.key == bond_name(end.chassis.name) and bond is not None and bond.mode is BondMode.BALANCE_RR


def _have_same_vlans(ends: Iterable[SwitchEnd]) -> bool:
    return len({(end.port.mode, end.membership.untagged, end.port.vlans) for end in ends}) == 1


def _assume_mlag(bundle: LogicalLink, errors: ErrorCollector) -> None:
    for side in (0, 1):
        first, *others = bundle.legs(side) or (None,)
        if first is not None and others and bundle.fault is None:
            own, peer = first.chassis.name, others[0].chassis.name
            errors.assume(
                (*first.chassis.loc, "ports", first.name, "mlag"),
                AssumptionCode.MLAG_PORT,
                f"an MLAG port-channel is simulated as a port of {own}; of its settings on {peer}, only the "
                "state, LACP mode and rate, VLANs, MTU and ACLs are evaluated",
                line=first.port.lines.get("mlag", ""),
                **mlag_parameters(bundle.legs(side)),
            )


def mlag_parameters(ends: Sequence[SwitchEnd]) -> dict[str, str]:
    """Return the parameters of the assumption about a port-channel that has ``ends`` on two MLAG peers."""
    if not have_merged_settings(ends):
        return {}
    return {"peer": ends[0].chassis.name, "subject": MERGED_SETTINGS}


def have_merged_settings(ends: Iterable[SwitchEnd]) -> bool:
    """Return whether the ports of an MLAG pair differ in their VLANs or their MTU."""
    return len(set(map(_merged_settings, ends))) > 1


def _merged_settings(end: SwitchEnd) -> Hashable:
    switch, port = end.chassis.written, end.port
    members = (switch.ports[name] for name in port.members if name in switch.ports)
    mtus = frozenset(item.mtu for item in (port, *members) if item.mtu is not None)
    carried = frozenset(vlan for vlan in end.chassis.listed_vlans if not isinstance(end.egress(vlan), Fault))
    allowed = port.vlans if end.chassis.has_every_vlan else ()
    return port.mode, end.untagged_vlan, carried, allowed, mtus or switch.mtu


def find_ignored_settings(simulated: SwitchEnd, peer: SwitchEnd) -> Iterator[DoubtfulWarning]:
    """Yield a warning for each setting in which an MLAG peer's port differs from the simulated port."""
    own = _single_peer_settings(simulated)
    for key, value in _single_peer_settings(peer).items():
        if value != own[key]:
            text = (
                f'{simulated.title} and {peer.title} differ in "{key}", but only the setting of '
                f"{simulated.chassis.name} can be simulated; use the same setting on both MLAG peers"
            )
            yield DoubtfulWarning((*peer.chassis.loc, "ports", peer.name), text)


def _single_peer_settings(end: SwitchEnd) -> dict[str, object]:
    """Return the port settings that apply only on the peer that simulates an MLAG port-channel."""
    switch = end.chassis.written
    limits = switch.storm_control or {}
    return {
        "portfast": switch.is_edge_port(end.port),
        "protected": end.port.protected,
        "promiscuous": end.port.promiscuous,
        "storm_control": limits.get(end.name, limits.get(EVERY_PORT)),
        "refused_groups": set(switch.groups_refused_on(end.name)),
    }

"""The switch settings that could affect a draft's VLAN but are not part of the draft."""

from __future__ import annotations

from collections.abc import Iterator
from itertools import combinations

from multicast_harness.assumptions import Assumption, AssumptionKind, AssumptionTopic
from multicast_harness.ingest.configs._unmodelled import PER_PORT
from multicast_harness.ingest.configs.base.line_coverage import LineCoverage, LineStatus, vlan_subject
from multicast_harness.ingest.configs.base.model import Device, Port, RoutedInterface, State
from multicast_harness.ingest.configs.base.ports import parse_port_list
from multicast_harness.ingest.draft._port_usage import KNOWN_MODES, SPARE, Interface, interfaces
from multicast_harness.ingest.draft._redaction import redacted_lines
from multicast_harness.ingest.draft._site import Site, quote
from multicast_harness.ingest.draft.names import find_port, mentions
from multicast_harness.ingest.draft.ports import DEFAULT_VLAN, carries
from multicast_harness.ingest.draft.switch_settings import vlan_settings
from multicast_harness.ingest.outputs.base.text import Line

_NOT_MODELLED = AssumptionKind.NOT_MODELLED
_CONTROL = AssumptionTopic.MULTICAST_CONTROL
_SHUTDOWN = r"^shutdown|(?:^| )disabled?(?:$|=yes)"
_BLOCKS_UPLINK = (
    r"^(?!no |undo ).*(?:bpdu-?(?:guard|protection|filter)(?! disable|=no)|guard root|root-guard)"
)
_NEEDS_DECLARATION = frozenset(
    {"cisco-ios", "cisco-nxos", "arista-eos", "aos-cx", "comware", "comware-5", "huawei"}
)
"""Platforms on which a port does not forward a VLAN that has not been created."""


def switch_assumptions(site: Site) -> Iterator[Assumption]:
    """Yield the ignored switch settings that concern the draft's VLAN, its nodes or its links."""
    for switch in site.switches:
        peers = _peers(site, switch)
        yield from _ports(site, switch, peers)
        yield from _vlan(site, switch, peers)
        yield from _multicast(site, switch)
        yield from _ignored_lines(site, switch, peers)
    yield from _links(site)


def _peers(site: Site, switch: str) -> dict[str, str]:
    """Return the node or switch that each port leads to, including ports that are shut down or routed."""
    device = site.devices[switch]
    names = (*(node.name for node in site.nodes), *(name for name in site.switches if name != switch))
    inactive: list[Port | RoutedInterface] = [
        *(
            port
            for port in (*device.ports.values(), *device.lags.values())
            if port.is_down or port.mode == "routed"
        ),
        *(routed for routed in device.routed.values() if routed.vlan is None),
    ]
    peers = {port.name: name for port in inactive for name in names if mentions(port.description, name)}
    for node in site.nodes:
        places = [place for place in site.places[node.name] if place.vlan == node.vlan]
        for place in (place for place in places if place.switch == switch):
            peers |= {port.name: node.name for port in (place.port, place.lag) if port is not None}
    peers |= {end.port.name: end.other for end in site.link_ends if end.switch == switch and end.port}
    for lag in device.lags.values():
        peers |= dict.fromkeys(lag.members, peers[lag.name]) if lag.name in peers else {}
    return peers


def _ports(site: Site, switch: str, peers: dict[str, str]) -> Iterator[Assumption]:
    """Yield the ports of nodes and links that are in a state that the draft cannot express."""
    ports = interfaces(site.devices[switch])
    placed = {node.name for node in site.nodes if node.why}
    for name, peer in peers.items():
        interface = ports.get(name)
        port = f"{name} on {switch}"
        if interface is None or interface.port.mode == "routed":
            if peer not in placed:
                reason = f"{port} connects to {peer} but is a routed port"
                yield site.assume(_NOT_MODELLED, reason, switch, name, "switchport")
        elif peer in placed and site.vlan is not None and not interface.forwards(site.vlan):
            continue
        elif interface.port.is_down:
            reason = f"{port} is shut down, but the scenario treats {peer} as connected to it"
            yield site.assume(_NOT_MODELLED, reason, switch, name, _SHUTDOWN)
        elif interface.port.mode not in KNOWN_MODES:
            modelled = "a trunk" if interface.port.allowed else "an access port"
            reason = f"this port mode is not supported, so the port is modelled as {modelled}"
            yield site.assume(_NOT_MODELLED, reason, switch, name, "mode|link-type|participation")
        elif reasons := [PER_PORT[key] for key in interface.port.settings if key in PER_PORT]:
            yield site.assume(_NOT_MODELLED, reasons[0], switch, name, "native|tagging|pvid")
        elif _native_is_not_allowed(interface, site.vlan):
            reason = f"{port} connects to {peer}, but its native VLAN is not in its allowed VLAN list"
            yield site.assume(_NOT_MODELLED, reason, switch, name, "allow|permit|members")
        elif peer in site.switches and site.find(switch, name, _BLOCKS_UPLINK):
            reason = f"spanning tree may block the link to {peer}"
            yield site.assume(_NOT_MODELLED, reason, switch, name, _BLOCKS_UPLINK)


def _native_is_not_allowed(interface: Interface, vlan: int | None) -> bool:
    """Except on RouterOS and OS10, a trunk forwards its native VLAN only if the allowed list contains it."""
    device, port = interface.device, interface.group
    is_native = interface.is_trunk and port.native == vlan
    return is_native and device.platform not in {"routeros", "dell-os10"} and not carries(device, port, vlan)


def _vlan(site: Site, switch: str, peers: dict[str, str]) -> Iterator[Assumption]:
    """Yield a VLAN that a switch's ports use although the switch does not create it."""
    device, vlan = site.devices[switch], site.vlan
    if vlan is None or vlan == DEFAULT_VLAN or vlan in device.vlans or not peers:
        return
    if device.platform in _NEEDS_DECLARATION and device.vlans:
        reason = f"{switch} does not create VLAN {vlan}, but the scenario assumes that the VLAN is active"
        yield site.assume(_NOT_MODELLED, reason, switch, next(iter(peers)), rf"\b{vlan}\b")


def _multicast(site: Site, switch: str) -> Iterator[Assumption]:
    """Yield the snooping and querier settings that the draft omits or completes."""
    device, vlan = site.devices[switch], site.vlan
    subject = "" if vlan is None else vlan_subject(vlan)
    settings = vlan_settings(device, vlan, site.neighbours.get(switch, {}))
    if "snooping" not in settings and device.snooping.state.is_on is None:
        reason = (
            f"the file does not specify whether snooping is enabled on {switch}; using the platform default"
        )
        yield site.assume(AssumptionKind.GUESS, reason, switch)
    interface = next((found for found in device.routed.values() if vlan and found.vlan == vlan), None)
    querier = settings.get("querier")
    own = device.querier.vlans.get(vlan or 0, device.querier)
    has_own_address = "address" in own.settings or "address" in device.querier.settings
    if querier and not has_own_address:
        if interface is not None and interface.is_down:
            reason = f"the querier of {switch} is assumed to work although {interface.name} is shut down"
            yield site.assume(_NOT_MODELLED, reason, switch, subject, _SHUTDOWN).with_topic(_CONTROL)
        elif not _has_address(device) and not device.bridges:
            reason = f"the querier of {switch} is assumed to work although it has no IP address in the file"
            guess = site.assume(AssumptionKind.GUESS, reason, switch, "", "querier|multicast active")
            yield guess.with_topic(_CONTROL)
    yield from _static_entries(site, switch)


def _has_address(device: Device) -> bool:
    return any(found.address != "none" and not found.is_down for found in device.routed.values())


def _static_entries(site: Site, switch: str) -> Iterator[Assumption]:
    """Yield the router ports and static groups on ports whose neighbour is not part of the draft."""
    device, known = site.devices[switch], site.neighbours.get(switch, {})
    own = device.snooping.vlans.get(site.vlan or 0)
    if State.DISABLED in {device.snooping.state, own.state if own else None}:
        return

    def is_omitted(name: str) -> bool:
        port = find_port(device, name)
        return port is None or port.name not in known

    router_ports = str({**device.snooping.settings, **(own.settings if own else {})}.get("router_ports", ""))
    if router_ports and any(map(is_omitted, parse_port_list(router_ports) or router_ports.split(", "))):
        reason = "the static router port leads to a device that is not part of the scenario"
        yield site.assume(_NOT_MODELLED, reason, switch, "", "mrouter|multicast-router|router-port")
    for entry in device.static_groups:
        if entry.vlan in {site.vlan, None} and (not entry.ports or any(map(is_omitted, entry.ports))):
            reason = "the static group has members that are not part of the scenario"
            yield site.assume(_NOT_MODELLED, reason, switch, "", entry.group.replace(".", r"\."))


def _ignored_lines(site: Site, switch: str, peers: dict[str, str]) -> Iterator[Assumption]:
    """Yield the lines that were not understood, except those that only concern unrelated ports or VLANs."""
    configuration = site.switches[switch]
    ledger, vlan = configuration.ledger, site.vlan or DEFAULT_VLAN
    ignored = [(line, note) for line, fate, note in ledger if fate is LineStatus.NOT_UNDERSTOOD]
    if not ignored:
        return
    related = {vlan_subject(vlan), *peers}
    if site.has_guesses:
        related |= {name for name, port in interfaces(configuration.device).items() if _may_carry(port, vlan)}
    redacted = redacted_lines(ledger)
    reported: set[tuple[str, str]] = set()
    for line, note in sorted(ignored, key=lambda item: _rank(ledger, item[0])):
        subjects, clauses = ledger.subjects(line), ledger.clauses(line)
        if subjects and related.isdisjoint(subjects):
            continue
        if not subjects and clauses:
            if note and clauses[0].context and (clauses[0].context[0], note) in reported:
                continue  # the line that opens this block represents the whole block
            reported.add((clauses[0].text, note))
        yield Assumption(
            kind=_NOT_MODELLED if note else AssumptionKind.NOT_PARSED,
            file=ledger.source,
            line=line.number,
            text=quote(redacted[line.number]),
            reason=note or "the line was not understood",
        ).with_topic(ledger.topic(line))


def _rank(ledger: LineCoverage, line: Line) -> int:
    """Sort the settings of ports and VLANs first, because a summary shows the first line of each reason."""
    is_in_interface = any(
        "".join(clause.context[:1]).startswith("interface") for clause in ledger.clauses(line)
    )
    return 0 if is_in_interface else 1 if ledger.subjects(line) else 2


def _may_carry(interface: Interface, vlan: int) -> bool:
    return interface.is_up and interface.forwards(vlan) and not SPARE.match(interface.port.description)


def _links(site: Site) -> Iterator[Assumption]:
    """Yield the links whose two ends disagree in a way that the draft ignores."""
    ends: dict[frozenset[str], dict[tuple[str, str], Interface]] = {}
    for end in site.link_ends:
        if end.port is not None:
            interface = Interface(site.devices[end.switch], end.port)
            if interface.forwards(site.vlan or DEFAULT_VLAN):
                ends.setdefault(frozenset((end.switch, end.other)), {})[end.switch, end.port.name] = interface
    for link in ends.values():
        for ((switch, name), near), ((other, other_name), far) in combinations(link.items(), 2):
            both = f"{name} on {switch} and {other_name} on {other}"
            if switch == other:
                reason = (
                    f"{both} are parallel links that are not in a LAG, but the scenario has a single link"
                )
                yield site.assume(AssumptionKind.STAND_IN, reason, switch, other_name)
            elif near.untagged != far.untagged and site.vlan in {near.untagged, far.untagged}:
                reason = f"the native VLANs of {both} differ ({near.untagged} and {far.untagged})"
                at = (switch, name) if near.untagged == site.vlan else (other, other_name)
                yield site.assume(_NOT_MODELLED, reason, *at, "native|pvid|access vlan")
            elif near.port.bundling and far.port.bundling and near.port.bundling != far.port.bundling:
                reason = f"the LAG modes of {both} differ ({near.port.bundling} and {far.port.bundling})"
                member = next(iter(near.port.members), name)
                yield site.assume(_NOT_MODELLED, reason, switch, member, "channel-group|lacp|lag")

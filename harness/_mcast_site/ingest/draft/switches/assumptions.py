"""Finds switch settings that could affect the cluster's VLAN but are not included in the draft scenario."""

import re
from collections.abc import Collection, Iterator, Mapping

from _mcast.assumptions import Assumption, AssumptionCode, AssumptionTopic
from _mcast_site.ingest.configs.base.classify import is_negated, rule_for
from _mcast_site.ingest.configs.base.line_coverage import Clause, LineCoverage, LineStatus
from _mcast_site.ingest.configs.base.line_scope import line_scope
from _mcast_site.ingest.configs.base.ports import parse_port_list
from _mcast_site.ingest.configs.read import Configuration
from _mcast_site.ingest.configs.unmodelled import CONTROL, PER_PORT
from _mcast_site.ingest.outputs.base.text import Line
from _mcast_site.model.descriptions import SPARE
from _mcast_site.model.devices import Port, State, vlan_subject
from _mcast_site.model.names import find_port
from _mcast_site.model.port_flags import PORT_FLAGS
from _mcast_site.model.port_index import member_vlans, untagged_vlan
from _mcast_site.model.port_vlans import DEFAULT_VLAN
from ..port_usage import KNOWN_MODES, SwitchInterface, interfaces
from ..progress import DraftProgress, DraftSwitches, quote
from ..redaction import redacted_lines
from .entries import borrows_address, has_address
from .settings import svi_of, vlan_settings

_SHUTDOWN = r"^shutdown|(?:^| )disabled?(?:$|=yes)"
_IGMP_COMMAND = re.compile(r"(?:no |undo )?(?:ip |set |protocols )?(?:igmp(?:-snooping)?|pim)(?: |$)")
"""Matches the leading keywords of an IGMP or PIM command, but not a name such as that of an access list.

MLD is excluded, because IPv6 unicast depends on it for neighbour discovery.
"""
_FILTERS = {
    "acl_in": "access-group|packet-filter|access-list",
    "acl_out": "access-group|packet-filter|access-list",
    **{flag.key: flag.pattern for flag in PORT_FLAGS},
    "storm_control": "storm|suppression",
    "refused_groups": "filter|access-group",
}
"""Maps each port filter setting to a pattern that finds the setting's lines in a switch configuration."""
_BLOCKS_UPLINK = (
    r"^(?!no |undo ).*(?:bpdu-?(?:guard|protection|filter)(?! disable|=no)|guard root|root-guard)"
)


def switch_assumptions(site: DraftProgress, other_vlans: Collection[int] = ()) -> Iterator[Assumption]:
    """Yield assumptions about ignored switch settings that affect the draft scenario's VLAN, nodes or links.

    ``other_vlans`` lists additional VLANs that can affect the cluster through a node's host bridge.
    """
    required = site.unnamed_vlans()
    yield from _tagged_queries(site)
    for switch in site.switches:
        yield from setting_assumptions(
            site,
            switch,
            _peers(site, switch),
            other_vlans,
            is_vlan_required=(switch, site.vlan) in required,
            has_guesses=site.has_guesses,
        )
        yield from _failover_settings(site, switch)


def setting_assumptions(
    site: DraftSwitches,
    switch: str,
    connected: Mapping[str, str],
    other_vlans: Collection[int],
    *,
    is_vlan_required: bool = False,
    has_guesses: bool,
) -> Iterator[Assumption]:
    """Yield assumptions about the ignored settings of one switch.

    ``connected`` holds the device at each port or LAG in use. ``is_vlan_required`` specifies whether the
    scenario creates the cluster's VLAN regardless of the configuration. If the cabling ``has_guesses``, the
    lines of every port in that VLAN count.
    """
    peers = dict(connected)
    for lag in site.devices[switch].lags.values():
        if lag.name in peers:
            peers |= dict.fromkeys(lag.members, peers[lag.name])
    yield from _platform(site, switch)
    yield from _ports(site, switch, peers)
    yield from _vlan(site, switch, peers, is_vlan_required)
    yield from _multicast(site, switch)
    yield from _ignored_lines(site, switch, peers, other_vlans, has_guesses=has_guesses)


def _platform(site: DraftSwitches, switch: str) -> Iterator[Assumption]:
    """Yield an assumption if the platform of a switch, and therefore its default settings, are uncertain."""
    found = site.switches[switch]
    if found.may_be_unsupported:
        doubt = "many of its lines are unknown, so it may be an unsupported platform"
    elif found.other_platforms:
        doubt = f"it could also be {' or '.join(found.other_platforms)}"
    else:
        return
    reason = f"{switch} is read as {found.platform.name}, but {doubt}; use --platform to state the platform"
    yield site.assume(AssumptionCode.SWITCH_PLATFORM, reason, switch).with_parameters(switch=switch)


def _tagged_queries(site: DraftProgress) -> Iterator[Assumption]:
    """Yield an assumption for each switch trunk that sends tagged queries in the native VLAN of a host
    bridge's uplink.

    Linux accepts these frames, whereas the planner disconnects a VLAN that is tagged at only one end of a
    link.
    """
    for bridge in site.bridges.values():
        pvid = None if bridge.uplink is None else untagged_vlan(bridge.uplink)
        if pvid is None or bridge.switch.settings.get("snooping") is False:
            continue
        for switch, name in (end for end in bridge.ends if end[1]):
            port = site.index.group(switch, name)
            is_tagged = pvid in member_vlans(port) and pvid != untagged_vlan(port)
            if is_tagged and any(
                vlan_settings(device, pvid).get("querier") for device in site.devices.values()
            ):
                reason = (
                    f"{bridge.switch.name} also accepts the tagged queries of its untagged VLAN {pvid}, "
                    "which is not modelled; they can stop multicast in its other VLANs"
                )
                yield site.assume(
                    AssumptionCode.MULTICAST_SETTING, reason, switch, port.name, "native|pvid"
                ).with_topic(CONTROL)


def _peers(site: DraftProgress, switch: str) -> dict[str, str]:
    """Return the node or switch that is connected to each port or LAG of a switch."""
    peers = dict(site.peers[switch])
    for node in site.nodes:
        places = [place for place in site.places[node.name] if place.vlan == node.vlan]
        for place in (place for place in places if place.switch == switch):
            peers |= {port.name: node.name for port in (place.port, place.lag) if port is not None}
    return peers


def _is_like_trunk(port: Port) -> bool:
    """Return whether a general or hybrid port lists its VLANs, and sends at most its native VLAN untagged."""
    other_settings = port.settings.keys() & PER_PORT.keys() - {"native_tagged"}
    return port.mode in {"general", "hybrid"} and bool(port.allowed) and not other_settings


def _ports(site: DraftSwitches, switch: str, peers: dict[str, str]) -> Iterator[Assumption]:
    """Yield assumptions about connected switch ports that have settings which a draft scenario cannot
    express.
    """
    for name, peer in peers.items():
        port, group = site.index.parsed(switch, name), site.index.group(switch, name)
        if port.mode not in KNOWN_MODES:
            modelled = "a trunk" if group.mode == "trunk" else "an access port"
            reason = f"this port mode is not supported, so the port is modelled as {modelled}"
            keywords = r"(?<![\w-])(?:port-?|interface-)?mode|link-type|participation"
            assumption = site.assume(AssumptionCode.SWITCH_PORT, reason, switch, name, keywords)
            yield assumption.with_parameters(subject="trunk-like") if _is_like_trunk(port) else assumption
        elif reasons := [PER_PORT[key] for key in port.settings if key in PER_PORT]:
            yield site.assume(AssumptionCode.SWITCH_PORT, reasons[0], switch, name, "native|tagging|pvid")
        elif peer in site.switches and site.find(switch, name, _BLOCKS_UPLINK):
            reason = f"spanning tree may block the link to {peer}"
            yield site.assume(AssumptionCode.SWITCH_PORT, reason, switch, name, _BLOCKS_UPLINK)
        elif own := [
            key for key in _FILTERS if getattr(port, key) and getattr(port, key) != getattr(group, key)
        ]:
            reason = f"this filter is ignored because it is set on a member and not on {group.name}"
            yield site.assume(AssumptionCode.SWITCH_PORT, reason, switch, name, _FILTERS[own[0]])
        elif port.mlag is not None and not site.transcribers[switch].mlag_peer:
            reason = f"the MLAG peer of {switch} is unknown, so {name} is modelled as an ordinary LAG"
            yield site.assume(
                AssumptionCode.MLAG_SIMPLIFIED, reason, switch, name, "vpc|mlag|vlt|multi-chassis"
            )


def _vlan(site: DraftSwitches, switch: str, peers: dict[str, str], is_required: bool) -> Iterator[Assumption]:
    """Yield an assumption if the scenario uses the cluster's VLAN on a switch that may not define
    that VLAN.
    """
    vlan = site.vlan or DEFAULT_VLAN
    exists = site.devices[switch].has_vlan(vlan)
    users = [name for name in peers if site.index.forwards(switch, name, vlan)]
    if (exists is None and users) or (exists is False and is_required):
        reason = f"{switch} does not create VLAN {vlan}, but the scenario assumes that the VLAN is active"
        code = AssumptionCode.VLAN_ACTIVE if exists is None else AssumptionCode.SWITCH_SETTING
        yield site.assume(code, reason, switch, next(iter(users), ""), rf"\b{vlan}\b" if users else "")


def _multicast(site: DraftSwitches, switch: str) -> Iterator[Assumption]:
    """Yield assumptions about the snooping and querier settings that the draft scenario omits or has to
    guess.
    """
    vlan = site.vlan
    device = site.transcribers[switch].device_in(vlan)
    subject = "" if vlan is None else vlan_subject(vlan)
    settings = vlan_settings(device, vlan)
    if "snooping" not in settings and device.snooping.state.is_on is None:
        reason = (
            f"the file does not specify whether snooping is enabled on {switch}; using the platform default"
        )
        yield site.assume(AssumptionCode.SNOOPING_STATE, reason, switch)
    interface = svi_of(device, vlan)
    querier = settings.get("querier")
    own = device.querier.vlans.get(vlan or 0, device.querier)
    has_own_address = "address" in own.settings or "address" in device.querier.settings
    if querier and not has_own_address:
        is_down = interface is not None and interface.is_down
        if interface is not None and is_down and borrows_address(device):
            reason = (
                f"{interface.name} is shut down, so the querier is assumed to use another address of {switch}"
            )
            yield site.assume(
                AssumptionCode.MULTICAST_SETTING, reason, switch, subject, _SHUTDOWN
            ).with_topic(CONTROL)
        elif not (is_down or has_address(device) or device.bridges):
            reason = f"the querier of {switch} is assumed to work although it has no IP address in the file"
            guess = site.assume(AssumptionCode.QUERIER, reason, switch, "", "querier|multicast active")
            yield guess.with_topic(CONTROL)
    yield from _static_entries(site, switch)


def _static_entries(site: DraftSwitches, switch: str) -> Iterator[Assumption]:
    """Yield assumptions about static router ports and static groups that the draft scenario omits.

    These settings are omitted if the port leads to a device that is not part of the draft.
    """
    device, known = site.devices[switch], site.transcribers[switch].labels(site.vlan)
    own = device.snooping.vlans.get(site.vlan or 0)
    if State.DISABLED in {device.snooping.state, own.state if own else None}:
        return

    def is_omitted(name: str) -> bool:
        port = find_port(device, name)
        return port is None or port.name not in known

    router_ports = str({**device.snooping.settings, **(own.settings if own else {})}.get("router_ports", ""))
    if router_ports and any(map(is_omitted, parse_port_list(router_ports) or router_ports.split(", "))):
        reason = "the static router port leads to a device that is not part of the scenario"
        yield site.assume(
            AssumptionCode.MULTICAST_SETTING, reason, switch, "", "mrouter|multicast-router|router-port"
        )
    for entry in device.static_groups:
        if entry.vlan in {site.vlan, None} and (not entry.ports or any(map(is_omitted, entry.ports))):
            reason = "the static group has members that are not part of the scenario"
            yield site.assume(
                AssumptionCode.MULTICAST_SETTING, reason, switch, "", entry.group.replace(".", r"\.")
            )


def _ignored_lines(
    site: DraftSwitches,
    switch: str,
    peers: dict[str, str],
    other_vlans: Collection[int],
    *,
    has_guesses: bool,
) -> Iterator[Assumption]:
    """Yield assumptions about the switch configuration lines that were not understood.

    Lines that apply only to unrelated ports or VLANs are skipped.
    """
    configuration = site.switches[switch]
    coverage, vlan = configuration.coverage, site.vlan or DEFAULT_VLAN
    ignored = [(line, note) for line, fate, note in coverage if fate is LineStatus.NOT_UNDERSTOOD]
    if not ignored:
        return
    related = {*map(vlan_subject, (vlan, *other_vlans)), *peers}
    if has_guesses:
        related |= {name for name, port in interfaces(configuration.device).items() if _may_carry(port, vlan)}
    redacted = redacted_lines(coverage)
    reported: set[tuple[str, str]] = set()
    for line, note in sorted(ignored, key=lambda item: _rank(coverage, item[0])):
        if coverage.is_continuation(line):
            continue  # The first line of a statement represents all its lines.
        subjects, clauses = coverage.subjects(line), coverage.clauses(line)
        scope = line_scope(configuration.device, coverage, line).subjects
        if scope and related.isdisjoint(scope):
            continue
        if not subjects and clauses:
            if note and clauses[0].context and (clauses[0].context[0], note) in reported:
                continue  # the line that opens this block represents the whole block
            reported.add((clauses[0].text, note))
        if clauses and all(map(_configures_igmp, clauses)):
            code = AssumptionCode.MULTICAST_SETTING if note else AssumptionCode.MULTICAST_LINE_NOT_PARSED
        else:
            code = AssumptionCode.SWITCH_SETTING if note else AssumptionCode.LINE_NOT_PARSED
        assumption = code.assumption(
            file=coverage.source,
            line=line.number,
            text=quote(redacted[line.number]),
            reason=note or "the line was not understood",
        ).with_topic(coverage.topic(line))
        is_paired = site.transcribers[switch].mlag_peer and _opens_mlag_domain(configuration, line)
        yield assumption.with_parameters(subject="mlag-domain") if is_paired else assumption


def _failover_settings(site: DraftProgress, switch: str) -> Iterator[Assumption]:
    """Yield an assumption for each ignored setting that changes the course of a failure or a recovery."""
    configuration = site.switches[switch]
    device = configuration.device
    vlan = site.vlan or DEFAULT_VLAN
    related = {vlan_subject(vlan), *_peers(site, switch)}
    if site.has_guesses:
        related |= {name for name, port in interfaces(device).items() if _may_carry(port, vlan)}
    for name in related & device.lags.keys():
        related.update(device.lags[name].members)
    coverage = configuration.coverage
    for line, assumption in failover_lines(configuration, switch):
        subjects = coverage.subjects(line)
        if not subjects or not related.isdisjoint(subjects):
            yield assumption


def failover_lines(configuration: Configuration, switch: str) -> Iterator[tuple[Line, Assumption]]:
    """Yield each ignored line of a switch that takes effect during a failure, with its assumption."""
    coverage = configuration.coverage
    reasons: dict[Line, str] = {}
    for line in coverage.lines:
        for clause in coverage.unstored(line):
            rule = rule_for(clause)
            if rule is not None and rule.topic is AssumptionTopic.FAILOVER and not is_negated(clause):
                reasons[line] = rule.reason
    redacted = redacted_lines(coverage) if reasons else {}
    for line, reason in reasons.items():
        assumption = AssumptionCode.SWITCH_SETTING.assumption(
            file=coverage.source,
            line=line.number,
            text=quote(redacted[line.number]),
            reason=reason,
            failover=switch,
        )
        yield line, assumption


def _opens_mlag_domain(configuration: Configuration, line: Line) -> bool:
    """Return whether a line sets the MLAG domain of a switch, or opens the block that sets it."""
    coverage, number = configuration.coverage, configuration.device.lines.get("mlag_domain", 0)
    settings = coverage.clauses(Line(number=number, text=""))
    blocks = {(*setting.context, setting.text)[0] for setting in settings}
    return any(clause.text in blocks and not clause.context for clause in coverage.clauses(line))


def _configures_igmp(clause: Clause) -> bool:
    return any(_IGMP_COMMAND.match(text) for text in (*clause.context, clause.text))


def _rank(coverage: LineCoverage, line: Line) -> int:
    """Return a sort key that puts port and VLAN settings before other configuration lines.

    The order matters because a summary shows only the first line for each reason.
    """
    is_in_interface = any(clause.outermost_block.startswith("interface") for clause in coverage.clauses(line))
    return 0 if is_in_interface else 1 if coverage.subjects(line) else 2


def _may_carry(interface: SwitchInterface, vlan: int) -> bool:
    return interface.is_up and interface.forwards(vlan) and not SPARE.match(interface.port.description)

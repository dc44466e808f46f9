"""Render a plan as text, as JSON, or as a digest that identifies runs of the same plan.

File names appear without their directories, so all three forms are the same on every host.
"""

import hashlib
import json
from collections.abc import Iterator
from dataclasses import replace
from enum import Enum
from functools import cache
from ipaddress import IPv4Address, IPv6Address
from pathlib import Path
from typing import Any

from _mcast.assumptions import Assumption
from _mcast.net.protocols.dialect import Dialect
from _mcast.net.protocols.host_config import HostConfig, IgnoredQuery
from _mcast.net.protocols.querier_config import QuerierConfig
from _mcast.net.protocols.snooping_config import GroupLimit, Lookup, RelayTo, SnoopingConfig, TopologyChange
from _mcast.net.wire.dscp import format_dscp
from _mcast.scenario.source.duration import text as seconds
lazy from _mcast.secrets import redact_command
from ..resolve.device_names import is_cable
from ..settings.behaviour import describe_port_groups, describe_rate_limits
from ..topology.port_names import with_labels
from ..types.conditional import without_folder
from ..types.implementations import Made
from ..types.model import (
    Cast,
    Expectation,
    PeerKind,
    Plan,
    PlanHost,
    PlanLink,
    PlanRoute,
    PlanStream,
    PlanSwitch,
)
from ..types.routing import Forwarding
from ..types.tools import PlanTool
from .keys import to_keys
lazy from .tool_keys import tool_keys

_LIMIT_ACTIONS = {
    GroupLimit.REFUSE: "then rejects new groups",
    GroupLimit.SNOOPING_OFF: "then floods all multicast",
    GroupLimit.ALL_TO_PORT: "then forwards all groups to a port that is over its limit",
}
MAX_NAMES_SHOWN = 8
"""The maximum number of names that a list prints in full.

For a longer list, only the first and last names are shown.
"""


def as_json(plan: Plan) -> dict[str, Any]:
    """Convert a plan to plain data, with keys in field order. Expectations get an extra ``kind`` key."""
    return {key: _plain(value) for key, value in to_keys(plan).items() if key != "conditional_assumptions"}


def digest(plan: Plan) -> str:
    """Return the hexadecimal SHA-256 digest of the plan's canonical JSON."""
    conditional = [
        (item.setting or item.assumption.reason, item.protocol, item.assumption.line, item.subjects)
        for item in plan.conditional_assumptions
    ]
    data = as_json(plan) | ({"conditional_assumptions": conditional} if conditional else {})
    text = json.dumps(data, sort_keys=True, separators=(",", ":"), ensure_ascii=True)
    return hashlib.sha256(text.encode("ascii")).hexdigest()


_JSON_SCALARS = frozenset({str, int, float, bool, type(None)})


@cache
def _kind(name: str) -> dict[str, str]:
    """Return the ``kind`` entry that identifies an expectation class in a serialised plan.

    Return an empty dictionary if ``name`` is not the name of an expectation class.
    """
    return {"kind": name.removeprefix("Expect").lower()} if name.startswith("Expect") else {}


def _plain(value: Any) -> Any:
    if type(value) in _JSON_SCALARS:  # fast path for nearly all values in a plan
        return value
    match value:
        case Enum():
            plain: Any = value.value
        case IPv4Address() | IPv6Address():
            plain = str(value)
        case Path():
            plain = value.name
        case bytes():
            plain = value.hex(":")
        case frozenset():
            plain = sorted(_plain(item) for item in value)
        case tuple():
            plain = [_plain(item) for item in value]
        case Assumption():
            plain = without_folder(value).as_data()
        case PlanTool():
            plain = {key: _plain(item) for key, item in tool_keys(value).items()}
        case _:
            plain = _kind(type(value).__name__) | {key: _plain(item) for key, item in to_keys(value).items()}
    return plain


def describe(plan: Plan) -> str:
    """Format a plan as text: devices, ports, timers (in scenario and lab time), times and expectations.

    If ``configure`` steps change the network, the text describes its initial state.
    """
    return "\n".join(_lines(replace(plan.network_after(0), actions=plan.actions))) + "\n"


def _lines(plan: Plan) -> Iterator[str]:
    yield f"{plan.name}: {plan.title}"
    role = f", role {plan.role}" if plan.role else ""
    real = f", {seconds(plan.duration_s / plan.speed)} in the lab" if plan.speed != 1 else ""
    yield f"  {seconds(plan.duration_s)} at speed {plan.speed:g}{real}; seed {plan.seed}{role}"
    if plan.quirk:
        yield f"  model and kernel may diverge: {plan.quirk}"
    for switch in plan.switches:
        yield ""
        yield from _switch(switch, plan)
    yield ""
    yield "hosts"
    for host in plan.hosts:
        yield from (f"  {line}" for line in _host(host, plan))
        for command in host.firewall:
            yield f"    {command}"
            yield from (f"      {line}" for line in command.text.splitlines())
        yield from () if host.node else _linux_state(host)
    yield from (f"  {_route(route, plan)}" for route in plan.routes)
    if plan.links:
        yield "links"
    yield from (f"  {line}" for line in _links(plan))
    if plan.disconnections:
        yield "disconnections"
    yield from dict.fromkeys(f"  {disconnection}" for disconnection in plan.disconnections)
    yield from _impairments(plan)
    yield "traffic"
    for stream in plan.streams:
        yield f"  {_stream(stream)}"
    for tool in plan.tools:
        yield f"  {_tool(tool)}"
    yield from (f"  {flow}" for flow in (*plan.bulk, *plan.connections))
    yield from (f"  {name} is marked with DSCP {format_dscp(dscp)}" for name, dscp in plan.marks)
    yield from _programs(plan)
    yield "timeline"
    for action in plan.actions:
        name = f" ({action.name})" if action.name else ""
        yield f"  {seconds(action.at_s):>10}  {action.text}{name}"
    if not plan.actions:
        yield "  no steps"
    yield "expectations"
    for expectation in plan.expectations:
        yield f"  {_expectation(expectation)}"


def _linux_state(host: PlanHost) -> Iterator[str]:
    if host.image:
        yield f"    image {host.image}"
    if host.init is not None:
        yield "    boots systemd"
        yield from (f"    files from {folder}" for folder in host.init.folders)
    if not host.managed:
        yield "    not configured by the lab"
    for command in host.commands:
        yield f"    {command}"
        yield from (f"      {line}" for line in command.input.splitlines())
    yield from (f"    file {path}" for path, _ in host.files)


def _programs(plan: Plan) -> Iterator[str]:
    if plan.programs:
        yield "programs"
    for program in plan.programs:
        prefix = ("ENTRYPOINT",) if program.replaces_cmd else ()
        command = " ".join((*prefix, *redact_command(program.argv))) or "the command of the image"
        yield f"  {program.name} on {program.host}: {command}"


def _impairments(plan: Plan) -> Iterator[str]:
    if plan.impaired:
        yield "impairments"
    for impaired in plan.impaired:
        device = impaired.end.device
        for impairment in impaired.impairments:
            yield f"  from {device}:{plan.port_label(device, impaired.end.port)}: {impairment}"


def _switch(switch: PlanSwitch, plan: Plan) -> Iterator[str]:
    if switch.is_bond or is_cable(switch.name):
        yield f"{switch.name}: {switch.title}"
        yield from _ports(switch, plan)
        return
    vlan = "" if switch.vlan is None else f"VLAN {switch.vlan} of {switch.chassis}, "
    yield f"{switch.name}: {vlan}{switch.title} ({switch.profile}, {switch.data_plane.words})"
    yield f"  {switch.address}  {switch.mac}  MTU {switch.mtu}"
    if switch.querier_group:
        tables = "querier state" if switch.vlan_aware else "querier state, memberships"
        yield f"  shares its {tables} and router ports with all VLANs; its own queries are untagged"
    for behaviour in switch.behaviour.values():
        yield from (with_labels(line, switch.ports) for line in _protocol(behaviour, plan.speed))
    yield from (with_labels(f"  filter: {item}", switch.ports) for item in switch.filters)
    yield from _ports(switch, plan)


def _ports(switch: PlanSwitch, plan: Plan) -> Iterator[str]:
    width = max([5, *(len(port.label) for port in switch.ports)])
    for port in switch.ports:
        words = [f"{port.peer} {plan.port_label(port.peer, port.peer_port)}", f"MTU {port.mtu}"]
        if port.tagged:
            words.append("tagged")
        if port.members:
            words.append(f"{f'LACP {port.lacp}' if port.lacp else 'static'} ({' '.join(port.members)})")
        if not port.up:
            words.append("down")
        line = f" ({port.line})" if port.line else ""
        yield f"  {port.label or port.name:<{width}} {port.mac}  {', '.join(words)}{line}"


_STATES = {
    (False, False): "down",
    (False, True): "blocked by the spanning tree",
    (True, True): "standby",
}
"""The display text for each state in which a link carries no traffic, keyed by the link's (up, blocked)
flags.
"""


def _links(plan: Plan) -> Iterator[str]:
    """Yield one line of text per link.

    A trunk gets a single line that lists its VLANs, unless the spanning tree blocks only some of the VLANs.
    """
    switches = {switch.name: switch for switch in plan.switches}
    cables: dict[tuple[str, str, str], list[PlanLink]] = {}
    for link in plan.links:
        a, b = (f"{switches[name].chassis}:{plan.port_label(name, port)}" for name, port in (link.a, link.b))
        state = "" if link.carries else f", {_STATES[link.up, link.blocked]}"
        cables.setdefault((a, b, state), []).append(link)
    for (a, b, state), lanes in cables.items():
        first = lanes[0]
        vlans = [switches[lane.a[0]].vlan for lane in lanes]
        if vlans == [switches[lane.b[0]].vlan for lane in lanes]:
            word = "VLAN" if len(vlans) == 1 else "VLANs"
            carried = "" if vlans == [None] else f", {word} {' '.join(map(str, vlans))}"
        else:
            carried = f", connects {', '.join(f'{lane.a[0]} and {lane.b[0]}' for lane in lanes)}"
        mtu = f"{first.mtu}" if first.mtu == first.b_mtu else f"{first.mtu} and {first.b_mtu}"
        yield f"{a} - {b}{carried}, MTU {mtu}{state}"


def _protocol(behaviour: SnoopingConfig, speed: float) -> Iterator[str]:
    """Yield the lines that describe a switch's configuration for one protocol."""
    name = behaviour.dialect.prefix
    for line in _behaviour(behaviour, speed):
        yield f"  {name}{line}"
    querier = behaviour.querier
    yield f"  {name}querier: {'off' if querier is None else _querier(querier, speed)}"


def _behaviour(behaviour: SnoopingConfig, speed: float) -> Iterator[str]:
    if not behaviour.snooping:
        yield "snooping: off, multicast is flooded to all ports"
        return
    flood = behaviour.flood_until.value.replace("-", " ")
    rule = behaviour.unregistered.value.replace("-", " ")
    yield f"snooping: on; unregistered groups: {rule}; floods until: {flood}"
    yield (
        f"timers: membership {_timer(behaviour.membership_interval_s, speed)}, "
        f"router port {_timer(behaviour.router_port_interval_s, speed)}, "
        f"last member {behaviour.last_member_count} x {_timer(behaviour.last_member_interval_s, speed)}"
        f"{', fast leave' if behaviour.fast_leave else ''}"
    )
    if rules := tuple(_rules(behaviour)):
        yield f"rules: {'; '.join(rules)}"
    if behaviour.static_router_ports:
        yield f"static router ports: {', '.join(behaviour.static_router_ports)}"


def _rules(behaviour: SnoopingConfig) -> Iterator[str]:
    """Yield a description of each special snooping behaviour of a switch, such as forwarding by
    MAC address.
    """
    if behaviour.lookup is Lookup.MAC:
        yield "forwards by MAC address"
    if behaviour.newest_version < behaviour.dialect.records_version:
        yield f"does not support {behaviour.dialect.name}v{behaviour.newest_version + 1}"
    if behaviour.source_filtering:
        yield "filters by source"
    if behaviour.floods_link_groups and behaviour.dialect is Dialect.MLD:
        yield "floods link-local groups to all ports"
    if not behaviour.any_source_in_ssm:
        yield "ignores any-source joins in the SSM range"
    yield from _port_rules(behaviour)
    if behaviour.checks:
        yield f"checks {', '.join(check.value for check in behaviour.checks)}"
    limits = ((behaviour.most_groups, ""), (behaviour.most_groups_per_port, " per port"))
    for most, where in limits:
        if most:
            above = _LIMIT_ACTIONS[behaviour.above_most_groups]
            yield f"at most {most} groups{where}, {above}"
    yield from _relaying(behaviour)


def _port_rules(behaviour: SnoopingConfig) -> Iterator[str]:
    """Yield descriptions of the per-port settings."""
    if behaviour.fast_leave_ports:
        yield f"fast leave on {', '.join(sorted(behaviour.fast_leave_ports))}"
    if behaviour.no_unregistered_ports:
        yield f"does not flood unregistered groups to {', '.join(sorted(behaviour.no_unregistered_ports))}"
    if behaviour.storm_control:
        yield f"storm control {describe_rate_limits(behaviour.storm_control)}"
    if behaviour.static_groups:
        yield f"static groups {describe_port_groups(behaviour.static_groups)}"
    if behaviour.refused_groups:
        yield f"ignores reports for {describe_port_groups(behaviour.refused_groups)}"


def _relaying(behaviour: SnoopingConfig) -> Iterator[str]:
    if behaviour.learn_router_from_pim:
        yield "learns router ports from PIM hellos"
    if behaviour.relay_reports_to is RelayTo.ALL:
        yield "forwards reports to all ports"
    if behaviour.relay_records_to is RelayTo.ALL:
        version = f"{behaviour.dialect.name}v{behaviour.dialect.records_version}"
        yield f"forwards {version} reports and leave messages to all ports"
    if not behaviour.group_queries:
        yield "ignores group-specific queries"
    if behaviour.report_suppression:
        yield "suppresses reports"
    if behaviour.on_topology_change is not TopologyChange.NOTHING:
        yield f"on a topology change: {behaviour.on_topology_change.value}"


def _querier(querier: QuerierConfig, speed: float) -> str:
    startup = _timer(querier.startup_query_interval_s, speed)
    return (
        f"version {querier.version} from {querier.address}, every {_timer(querier.query_interval_s, speed)}, "
        f"response {_timer(querier.max_response_s, speed)}, "
        f"startup {querier.startup_query_count} x {startup}, "
        f"other querier {_timer(querier.other_querier_present_interval_s, speed)}"
        f"{f', start delay {_timer(querier.start_delay_s, speed)}' if querier.start_delay_s else ''}"
        f"{'' if querier.yields else ', never yields'}"
        f"{'' if querier.router_alert else ', no router alert'}"
        f"{f', ignores queries ({_ignored_queries(querier.ignores)})' if querier.ignores else ''}"
    )


def _ignored_queries(ignored: tuple[IgnoredQuery, ...]) -> str:
    return " and ".join(kind.value for kind in ignored)


def _timer(interval_s: float, speed: float) -> str:
    """Format a timer interval, for example as ``260 s``.

    If ``speed`` is not 1, the real duration in the lab is appended, as in ``260 s (2.6 s)``.
    """
    if interval_s == 0:
        return "never expires"
    return seconds(interval_s) if speed == 1 else f"{seconds(interval_s)} ({seconds(interval_s / speed)})"


def _host(host: PlanHost, plan: Plan) -> Iterator[str]:
    """Yield the lines of text that describe a host, its queriers and its emulated IGMP and MLD stacks."""
    port = plan.port_label(host.switch, host.port)
    address = f"{host.address}/{host.prefix_length}" if host.prefix_length else str(host.address)
    words = [f"{host.name:<8} {address:<15} {host.mac}  {host.switch}:{port}, MTU {host.mtu}"]
    if host.bond:
        words.append(host.bond)
    if not host.up:
        words.append("down")
    if host.starts_s:
        words.append(f"starts at {seconds(host.starts_s)}")
    if host.address6 is not None:
        words.append(f"{host.address6} {host.link_local}")
    words += [f"{dialect.name}v{version} only" for dialect, version in host.forced_version.items()]
    if host.lacks_default_route:
        words.append("no default route")
    if host.most_memberships:
        words.append(f"at most {host.most_memberships} groups per socket")
    if host.kind is PeerKind.ROUTER:
        words.append("router")
    yield ", ".join(words)
    for dialect, querier in host.querier.items():
        does = _querier(querier.config, plan.speed) if querier.on else "off"
        yield f"  {dialect.prefix}querier: {does}"
    for config in host.emulated.values():
        yield f"  emulated {config.dialect.name}: {_emulated(config, plan.speed)}"


def _route(route: PlanRoute, plan: Plan) -> str:
    """Describe a route, e.g. ``r1 forwards from eth0 to eth1: all groups``."""
    ingress, out = plan.host(route.came_in), plan.host(route.goes_out)
    groups = "all groups" if route.first is None else f"{route.first} to {route.last}"
    groups = str(route.first) if route.first is not None and route.first == route.last else groups
    above = f", with a TTL above {route.ttl_threshold}" if route.ttl_threshold > 1 else ""
    joined = ", if a host has joined" if route.forwarding is Forwarding.MEMBERS else ""
    if route.reports_on:
        joined += f" and it is the querier (proxy, reports on {plan.host(route.reports_on).interface})"
    return f"{ingress.owner} forwards from {ingress.interface} to {out.interface}: {groups}{above}{joined}"


def _emulated(host: HostConfig, speed: float) -> str:
    """Describe an emulated host's version and configured faults."""
    words = [f"version {host.newest_version}"]
    words += [
        text
        for differs, text in (
            (not host.reports, "never sends reports"),
            (not host.answers_queries, "never answers queries"),
            (not host.leaves, "sends no leave messages"),
            (host.reports_to is not None, f"sends reports to {host.reports_to}"),
            (not host.router_alert, "no router alert"),
            (host.hops != 1, f"{'TTL' if host.dialect is Dialect.IGMP else 'hop limit'} {host.hops}"),
        )
        if differs
    ]
    if host.extra_delay_s:
        words.append(f"delays responses by {_timer(host.extra_delay_s, speed)}")
    if host.ignores:
        words.append(f"ignores queries ({_ignored_queries(host.ignores)})")
    return ", ".join(words)


def _stream(stream: PlanStream) -> str:
    start = seconds(stream.start_s)
    amount = "one datagram" if stream.burst == 1 else f"{stream.burst} datagrams"
    rate = f"{amount} every {seconds(stream.period_s)}, {stream.size} bytes, TTL {stream.ttl}"
    times = f"from {start} to {seconds(stream.stop_s)}"
    if stream.cast is Cast.UNICAST:
        between = f"unicast port {stream.port}: {_format_names(stream.senders)}"
        return f"{stream.number} {stream.name} {between}, {rate}, {times}"
    sources = "source-specific" if stream.source_specific else "any source"
    group = stream.group if isinstance(stream.group, IPv4Address) else f"[{stream.group}]"
    target = f"{group}:{stream.port}" if stream.is_udp else f"{stream.group}, IP protocol {stream.protocol}"
    return (
        f"{stream.number} {stream.name} {target}: from {_format_names(stream.senders)}, {rate}, "
        f"{times}; initial members: {_format_names(stream.receivers)} ({sources})"
    )


def _tool(tool: PlanTool) -> str:
    """Describe a tool's hosts, settings, and start and stop times."""
    made = " (installed program)" if tool.made is Made.SYSTEM else ""
    runs = f"{tool.number} {tool.name}: {tool.program}{made} on {_format_names(tool.hosts)}"
    times = f"from {seconds(tool.start_s)} until {seconds(tool.stop_s)} at the latest"
    return ", ".join((runs, *tool.settings(), times))


def _format_names(names: tuple[str, ...]) -> str:
    if len(names) <= MAX_NAMES_SHOWN:
        return " ".join(names) or "none"
    return f"{names[0]} to {names[-1]} ({len(names)})"


def _expectation(expectation: Expectation) -> str:
    where = expectation.where
    why = f" ({where.why})" if where.why else ""
    return f"line {where.line}: {where.text}{why}"

"""Detect plans that the netns backend cannot run, for example because timers are too short or there is too
much traffic.

The checks run before anything is built. Timers are checked after scaling by ``speed``. Each minimum timer
value comes from clamping in the kernel bridge, the resolution of the wire format, the kernel's timer wheel,
or the speed of a single event loop. Values without a cited source were measured on Linux 6.18.
"""

import math
from collections.abc import Iterator
from dataclasses import dataclass

from _mcast.engine.common.arrivals import deliveries_per_second
from _mcast.engine.common.base import UnsupportedSetting
from _mcast.net.protocols.dialect import Dialect
from _mcast.net.protocols.host_config import MAX_SOURCES_PER_SOCKET
from _mcast.net.protocols.querier_config import QuerierConfig
from _mcast.net.protocols.snooping_config import FloodUntil, SnoopingConfig
from _mcast.net.wire.membership import Query
from _mcast.net.wire.pim import Hello
from _mcast.plan.settings.hosts import UNSOLICITED_V3_S
from _mcast.plan.settings.mld import SHARED_SETTINGS_PLATFORMS
from _mcast.plan.types.fencing import FencingKind
from _mcast.plan.types.implementations import Made
from _mcast.plan.types.model import ActionKind, Plan, PlanSwitch
from _mcast.scenario.profiles import DataPlane, load
lazy from _mcast.config.linux_commands import find_virtual_time_need
from ..hosts.router import WIRE_RESPONSE_S
from ..linux.interfaces import MAX_BRIDGE_PORTS
from . import relay_limits, router_limits
lazy from . import device_limits

BRIDGE_QUERY_FLOOR_S = 1.0
"""The minimum query interval and startup query interval of a Linux bridge, in seconds.

The kernel silently raises smaller values to this minimum.
"""
UNSOLICITED_FLOOR_S = 0.008
"""The minimum interval, in seconds, between a host's unsolicited membership reports.

The value is two kernel ticks at HZ=250.
"""
TIMER_FLOOR_S = 0.05
"""The minimum real duration, in seconds, of a timer that runs on the lab's event loop.

An event loop on a busy host runs a few milliseconds late, and a timer should be ten times as long as that
delay.
"""
_AGEING = {
    DataPlane.LINUX_BRIDGE: (0.1, "kernel timers can expire late by up to an eighth of their interval"),
    DataPlane.OPENVSWITCH: (0.1, "the Open vSwitch clock is advanced in steps of 10 ms"),
    DataPlane.EMULATED: (TIMER_FLOOR_S, "limited by the accuracy of the lab's event loop"),
}
"""The shortest membership interval that each type of switch supports, with the reason for the limit."""
MAX_DELIVERIES_PER_SECOND = 150_000
"""The number of datagram deliveries that one event loop can receive and record per second on a slow core."""
MAX_HOSTS = 5000
"""The maximum number of hosts in a lab.

Each lab host needs a network namespace, and one machine cannot be expected to support more namespaces than
this.
"""
_FIXED_BRIDGE_SETTINGS = (
    "lookup",
    "checks",
    "any_source_in_ssm",
    "most_groups_per_port",
    "above_most_groups",
    "floods_link_groups",
    "newest_version",
    "learn_router_from_pim",
    "relay_reports_to",
    "relay_records_to",
    "report_suppression",
    "on_topology_change",
    "topology_change_queries",
)


@dataclass(frozen=True, slots=True, kw_only=True)
class TimerLimit:
    """A protocol timer in a plan, together with the shortest duration that the backend supports for it.

    The timer's value is in scenario seconds, and the minimum is in real seconds.
    """

    owner: str
    name: str
    value_s: float
    floor_s: float
    reason: str
    setting: tuple[str, ...] = ()
    """The key path of the setting in the scenario file, or empty if the timer is not configurable."""


def refusals(plan: Plan, *, virtual_time: bool = False) -> tuple[str, ...]:
    """Return an error message for each feature of the plan that a lab in real or virtual time cannot run."""
    too_short = (
        _timer_refusal(timer, plan.speed)
        for timer in _timers(plan)
        if 0 < timer.value_s / plan.speed < timer.floor_s * 0.999
    )
    return (
        *dict.fromkeys(too_short),
        *relay_limits.refusals(plan, virtual_time=virtual_time),
        *(() if virtual_time else router_limits.refusals(plan)),
        *(device_limits.refusals(plan) if plan.tools else ()),
        *_sizes(plan),
        *_load(plan),
        *_hold_times(plan),
        *_unsupported(plan),
        *_pacemaker_images(plan),
    )


def socket_buffer_refusals(plan: Plan) -> Iterator[str]:
    """Yield an error message for each command that needs the socket buffer limits of the virtual kernel."""
    if not plan.linux_hosts:
        return
    for commands in (*(host.commands for host in plan.hosts), *(step.commands for step in plan.actions)):
        yield from filter(None, map(find_virtual_time_need, commands))


def _pacemaker_images(plan: Plan) -> Iterator[str]:
    for node, policy in plan.installed_fencing.items():
        if policy.kind is not FencingKind.PROXMOX and plan.images_of(node):
            yield (
                f"{node}: Pacemaker cannot run from an image, because its fence agent needs this host's "
                "Python; remove the image or the installed fencing software"
            )
            return


def _timer_refusal(timer: TimerLimit, speed: float) -> UnsupportedSetting:
    fastest = timer.value_s / timer.floor_s
    cure = f"use speed {fastest:.4g} or less" if fastest >= 1 else "increase the timer"
    text = (
        f"{timer.owner}: the {timer.name} of {timer.value_s:g} s becomes {timer.value_s / speed:.3g} s at "
        f"speed {speed:g}, which is below the minimum of {timer.floor_s:g} s ({timer.reason}); {cure}"
    )
    return UnsupportedSetting(text, device=timer.owner, setting=timer.setting, value_s=timer.value_s)


def _timers(plan: Plan) -> Iterator[TimerLimit]:
    tick = "two kernel clock ticks"
    if plan.nodes:
        yield TimerLimit(
            owner="every node",
            name="unsolicited report interval",
            value_s=UNSOLICITED_V3_S,
            floor_s=UNSOLICITED_FLOOR_S,
            reason=tick,
        )
    leaves = any(action.kind is ActionKind.LEAVE for action in plan.actions)
    for switch in plan.switches:
        yield from _switch_timers(plan, switch, leaves=leaves)
    for host in plan.querying_hosts:
        for dialect, querier in host.querier.items():
            key = "mld_querier" if dialect is Dialect.MLD else "querier"
            yield from _querier_timers(host.name, querier.config, (key,))
    yield from _forged_timers(plan)


def _forged_timers(plan: Plan) -> Iterator[TimerLimit]:
    for action in plan.actions:
        if action.forgery is not None and isinstance(action.forgery.message, Query):
            yield TimerLimit(
                owner=f"forged query from {action.target}",
                name="max response time",
                value_s=action.forgery.message.max_response_s,
                floor_s=WIRE_RESPONSE_S[Dialect.IGMP],
                reason=_RESPONSE_REASONS[Dialect.IGMP],
            )


def _switch_timers(plan: Plan, switch: PlanSwitch, *, leaves: bool) -> Iterator[TimerLimit]:
    bridge = switch.data_plane is DataPlane.LINUX_BRIDGE
    floor_s, reason = _AGEING[switch.data_plane]
    for behaviour in _behaviours(plan, switch):
        if not behaviour.snooping:
            continue
        of, under = behaviour.dialect.prefix, _settings_path(behaviour.dialect)
        yield TimerLimit(
            owner=switch.name,
            name=f"{of}membership interval",
            value_s=behaviour.membership_interval_s,
            floor_s=floor_s,
            reason=reason,
            setting=(*under, "membership_interval"),
        )
        querier = behaviour.querier
        if querier is None:
            continue
        yield from _querier_timers(switch.name, querier, (*under, "querier"))
        if bridge:
            yield from _bridge_timers(switch.name, querier)
        if leaves and not behaviour.fast_leave:
            yield TimerLimit(
                owner=switch.name,
                name=f"{of}last member query interval",
                value_s=behaviour.last_member_interval_s,
                floor_s=WIRE_RESPONSE_S[behaviour.dialect],
                reason=_RESPONSE_REASONS[behaviour.dialect],
                setting=(*under, "last_member_interval"),
            )


def _behaviours(plan: Plan, switch: PlanSwitch) -> tuple[SnoopingConfig, ...]:
    """Return a switch's initial snooping settings and the settings that timeline steps apply later.

    If the switch shares its settings between IGMP and MLD, return only the IGMP settings.
    """
    own = (action.behaviour for action in plan.actions if action.target == switch.name)
    return tuple(
        behaviour
        for settings in (switch.behaviour, *own)
        for dialect, behaviour in settings.items()
        if dialect is Dialect.IGMP or switch.data_plane not in SHARED_SETTINGS_PLATFORMS
    )


def _settings_path(dialect: Dialect) -> tuple[str, ...]:
    """Return the key path under which a scenario file stores a switch's IGMP or MLD settings."""
    return ("mld",) if dialect is Dialect.MLD else ()


_RESPONSE_REASONS = {
    Dialect.IGMP: "IGMP encodes this time in tenths of a second",
    Dialect.MLD: "Linux hosts schedule their responses in ticks of 4 ms",
}


def _querier_timers(owner: str, querier: QuerierConfig, under: tuple[str, ...]) -> Iterator[TimerLimit]:
    """Yield the timers of a querier whose settings are at the key path ``under``."""
    yield TimerLimit(
        owner=owner,
        name=f"{querier.dialect.prefix}max response time",
        value_s=querier.max_response_s,
        floor_s=WIRE_RESPONSE_S[querier.dialect],
        reason=_RESPONSE_REASONS[querier.dialect],
        setting=(*under, "max_response"),
    )
    for name, key, value_s in (
        ("query interval", "query_interval", querier.query_interval_s),
        ("start delay", "start_delay", querier.start_delay_s),
    ):
        yield TimerLimit(
            owner=owner,
            name=f"{querier.dialect.prefix}{name}",
            value_s=value_s,
            floor_s=TIMER_FLOOR_S,
            reason="limited by the accuracy of the lab's event loop",
            setting=(*under, key),
        )


def _bridge_timers(owner: str, querier: QuerierConfig) -> Iterator[TimerLimit]:
    reason = "the Linux bridge silently raises shorter intervals to this minimum"
    for name, key, value_s in (
        ("query interval", "query_interval", querier.query_interval_s),
        ("startup query interval", "startup_interval", querier.startup_query_interval_s),
    ):
        yield TimerLimit(
            owner=owner,
            name=name,
            value_s=value_s,
            floor_s=BRIDGE_QUERY_FLOOR_S,
            reason=reason,
            setting=("querier", key),
        )


def _sizes(plan: Plan) -> Iterator[str]:
    if len(plan.hosts) > MAX_HOSTS:
        yield (
            f"the scenario has {len(plan.hosts)} nodes and routers, but a lab supports at most "
            f"{MAX_HOSTS}; use mcast predict to simulate larger networks"
        )
    for switch in plan.switches:
        if len(switch.ports) > MAX_BRIDGE_PORTS:
            yield (
                f"{switch.name} has {len(switch.ports)} ports, but a Linux bridge supports at most "
                f"{MAX_BRIDGE_PORTS}; use more switches"
            )


def _load(plan: Plan) -> Iterator[str]:
    total = deliveries_per_second(plan)
    if total > MAX_DELIVERIES_PER_SECOND:
        yield (
            f"the streams would deliver {total:,.0f} datagrams per second of real time at speed "
            f"{plan.speed:g}, but a lab can record at most "
            f"{MAX_DELIVERIES_PER_SECOND:,}; reduce the rate, the "
            "number of senders or the speed"
        )


def _hold_times(plan: Plan) -> Iterator[str]:
    """Yield an error message for each forged PIM hello whose hold time cannot be represented.

    After scaling by the lab's speed, the hold time must be a whole number of seconds.
    """
    for action in plan.actions:
        if action.forgery is None or not isinstance(hello := action.forgery.message, Hello):
            continue
        held_s = hello.hold_time_s / plan.speed
        if abs(held_s - round(held_s)) > held_s / 1000:
            next_s = math.ceil(held_s) * plan.speed
            yield (
                f"forged PIM hello from {action.target}: the hold time of {hello.hold_time_s:g} s becomes "
                f"{held_s:.3g} s at speed {plan.speed:g}, but PIM encodes it in whole seconds; use "
                f"{next_s:g}s, or speed 1"
            )


def _unsupported(plan: Plan) -> Iterator[str]:
    for tool in plan.tools:
        if tool.made is Made.SYSTEM and plan.speed != 1:
            yield f"{tool.name}: an installed program can only run in real time; use speed 1"
    most = MAX_SOURCES_PER_SOCKET[6]
    for stream in plan.streams:
        if stream.source_specific and stream.group.version == 6 and len(stream.senders) > most:
            yield (
                f"{stream.name} has {len(stream.senders)} senders, but an IPv6 socket can join at most "
                f"{most} sources (net.ipv6.mld_max_msf, a system-wide limit); use fewer senders, or several "
                "streams"
            )
    for switch in plan.switches:
        behaviour = switch.behaviour.get(Dialect.IGMP)
        querier = None if behaviour is None else behaviour.querier
        bridge = switch.data_plane is DataPlane.LINUX_BRIDGE
        if bridge and querier is not None and querier.version == 1:
            yield f"{switch.name}: the Linux bridge querier supports IGMP versions 2 and 3, but not version 1"
        behaviours = _behaviours(plan, switch)
        if bridge and any(b.snooping and b.flood_until is not FloodUntil.QUERIER for b in behaviours):
            yield (
                f"{switch.name}: the Linux bridge always floods multicast until it detects a querier, and "
                "then forwards it only to member ports and router ports; to handle unregistered groups "
                "differently, use a profile that supports it, such as class-b or class-c"
            )
        if bridge:
            yield from _unsupported_bridge_settings(switch.name, behaviours)


def _unsupported_bridge_settings(name: str, behaviours: tuple[SnoopingConfig, ...]) -> Iterator[str]:
    """Yield an error message if the plan changes a snooping setting that is fixed in the Linux bridge."""
    shipped = load(DataPlane.LINUX_BRIDGE.value)
    changed = [
        key
        for key in _FIXED_BRIDGE_SETTINGS
        if any(getattr(behaviour, key) != getattr(shipped, key) for behaviour in behaviours)
    ]
    queriers = [behaviour.querier for behaviour in behaviours if behaviour.querier is not None]
    for key, given in (
        ("refused_groups", any(behaviour.refused_groups for behaviour in behaviours)),
        ("group_queries", not all(behaviour.group_queries for behaviour in behaviours)),
        ("storm_control", any(behaviour.storm_control for behaviour in behaviours)),
        ("most_groups: 0", any(behaviour.most_groups == 0 for behaviour in behaviours)),
        ("start_delay", any(querier.start_delay_s for querier in queriers)),
        ("yields", not all(querier.yields for querier in queriers)),
        ("router_alert", not all(querier.router_alert for querier in queriers)),
        ("ignores_queries", any(querier.ignores for querier in queriers)),
    ):
        changed += [key] * given
    if changed:
        yield (
            f"{name}: the Linux bridge does not support setting {', '.join(changed)}; set emulated: on to "
            "use an emulated switch instead"
        )

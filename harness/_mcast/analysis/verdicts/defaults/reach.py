"""Find the vendor defaults that cannot reach an expectation, whatever the other defaults are.

No default delivers a datagram over a broken link, a timeout does nothing before it expires, and a limit does
nothing before it is reached. Unlike the rules in ``vendor_defaults``, these are not estimates: strict mode
predicts every alternative that this module does not rule out.
"""

import math
from collections.abc import Callable, Iterable
from dataclasses import dataclass

from _mcast.analysis.observations.model import Record, TableUpdate
from _mcast.net.protocols.dialect import Dialect
from _mcast.net.protocols.snooping_config import SnoopingConfig
from _mcast.plan.snooping_settings import snooping_configurations
from _mcast.plan.steps.frame_paths import FramePaths
from _mcast.plan.types.impairment import FrameKind
from _mcast.plan.types.model import (
    ActionKind,
    Audience,
    Cast,
    Expectation,
    ExpectQueries,
    ExpectTables,
    Plan,
    Subject,
)
from _mcast.plan.types.tools import PlanTool
from _mcast.scenario.profiles.model import GROUP_LIMITS
lazy from _mcast.plan.workloads.corosync import PlanCorosync
from ..host_load import end_time_s
from ..paths import networks_until
from .vendor_defaults import EXACT_RULES

_INDIRECT_ACTIONS = frozenset({ActionKind.PAUSE, ActionKind.RECONFIGURE, ActionKind.CHANGE_OVER})
"""The actions that delay datagrams, or that change paths without changing the state of a link."""
_TIMEOUTS: dict[str, Callable[[SnoopingConfig], tuple[float, ...]]] = {
    "membership_interval": lambda config: (config.membership_interval_s,),
    "router_port_interval": lambda config: (config.router_port_interval_s,),
    # A Linux bridge also uses this interval for its router ports.
    "querier_defaults.other_querier_interval": lambda config: (
        config.other_querier_interval_s,
        config.router_port_interval_s,
        0.0 if config.querier is None else config.querier.other_querier_present_interval_s,
    ),
}
"""The profile settings that act only when a timer expires, with those timers. A timer of 0 never expires."""
_NEED_TOPOLOGY_CHANGE = ("on_topology_change", "topology_change_queries")
_NEED_SWITCH_QUERIER = (
    "queries_from_zero",
    "querier_yields_to_router_port",
    "querier_defaults.startup_interval",
    "querier_defaults.startup_count",
    "querier_defaults.start_delay",
)
"""The settings that only a switch's own querier reads. Its other timers also determine the timeouts."""
_ENABLE_SNOOPING = frozenset({"snooping", "mld_snooping"})


@dataclass(frozen=True, slots=True, kw_only=True)
class Influence:
    """The part of a prediction that can affect its expectations.

    That part ends ``horizon_s`` after the devices start. ``idle_timeouts`` names the profile settings whose
    timers last longer than that on all switches, and ``unread`` the settings of mechanisms that never act.
    ``group_count`` is the number of groups that the switches have learned, or infinity if a table may have
    been full. Without ``snoops``, only enabling snooping can matter, and without ``is_exposed``, nothing can.
    """

    horizon_s: float
    idle_timeouts: frozenset[str]
    unread: frozenset[str]
    group_count: float
    snoops: bool
    is_exposed: bool

    def is_inert(self, setting: str, value: object, *, is_used: bool) -> bool:
        """Return whether this part is the same with another value for a profile setting.

        ``is_used`` is whether the prediction has reported the setting as an assumption.
        """
        if not self.is_exposed or setting in self.unread:
            return True
        if not self.snoops:
            return setting not in _ENABLE_SNOOPING
        if setting in GROUP_LIMITS and isinstance(value, int):
            return self.group_count < (value or math.inf)
        if setting == "above_most_groups":
            return self.group_count < math.inf
        if setting in self.idle_timeouts and isinstance(value, float):
            return _outlasts(value, self.horizon_s)
        return setting in EXACT_RULES and not is_used


def find_influence(plan: Plan, elapsed_s: float, records: Iterable[Record]) -> Influence:
    """Return the influential part of a prediction. ``elapsed_s`` includes its start-up."""
    horizon_s = elapsed_s - (plan.duration_s - _last_influence_s(plan))
    idle = set(_TIMEOUTS)
    configs = [config for _, config in snooping_configurations(plan)]
    for network in networks_until(plan, plan.duration_s)[1:]:
        for switch in network.switches:
            configs += switch.behaviour.values()
    for config in configs:
        for setting, timers_of in _TIMEOUTS.items():
            if not all(_outlasts(timeout_s, horizon_s) for timeout_s in timers_of(config)):
                idle.discard(setting)
    return Influence(
        horizon_s=horizon_s,
        idle_timeouts=frozenset(idle),
        unread=_unread_settings(plan, configs),
        group_count=_count_groups(configs, records),
        snoops=any(config.snooping for config in configs),
        is_exposed=is_exposed(plan),
    )


def is_exposed(plan: Plan) -> bool:
    """Return whether snooping can affect any expectation of a plan."""
    if not _uses_multicast(plan):
        return False
    for expectation in plan.expectations:
        subject: Subject | None = getattr(expectation, "subject", None)
        if subject is None or isolation_time_s(plan, expectation) >= subject.from_s:
            return True
    return False


def _uses_multicast(plan: Plan) -> bool:
    """Return False if all traffic is IPv4 unicast, and no expectation examines IGMP."""
    if plan.vxlans or plan.programs or any(Dialect.MLD in switch.behaviour for switch in plan.switches):
        return True
    if any(isinstance(item, ExpectTables | ExpectQueries) for item in plan.expectations):
        return True
    if not all(map(_is_unicast_cluster, plan.tools)):
        return True
    if any(entry.group is not None for entry in plan.connections):
        return True
    return any(stream.cast is not Cast.UNICAST for stream in plan.streams)


def _is_unicast_cluster(tool: PlanTool) -> bool:
    if tool.program != "corosync":
        return False
    assert isinstance(tool, PlanCorosync)
    transports = {*tool.transports, *(tool.on(node).transport for node in tool.hosts)}
    return not any(transport.needs_multicast for transport in transports)


def _unread_settings(plan: Plan, configs: list[SnoopingConfig]) -> frozenset[str]:
    unread: set[str] = set()
    if not any(action.kind is ActionKind.TOPOLOGY_CHANGE for action in plan.actions):
        unread.update(_NEED_TOPOLOGY_CHANGE)
    if all(config.querier is None for config in configs):
        unread.update(_NEED_SWITCH_QUERIER)
    if all(config.dialect is Dialect.IGMP for config in configs):
        unread.add("floods_link_groups")
    return frozenset(unread)


def _count_groups(configs: list[SnoopingConfig], records: Iterable[Record]) -> float:
    """Return an upper bound on the size of every group table, or infinity if that bound reaches a limit."""
    learned = {record.group for record in records if isinstance(record, TableUpdate) and record.group}
    count = len(learned) + max((len(config.static_groups) for config in configs), default=0)
    for config in configs:
        if any(0 < limit <= count for limit in (config.most_groups, config.most_groups_per_port)):
            return math.inf
    return count


def _outlasts(timeout_s: float, horizon_s: float) -> bool:
    return timeout_s == 0 or timeout_s > horizon_s


def isolation_time_s(plan: Plan, expectation: Expectation) -> float:
    """Return the time from which no working links lead from an expectation's senders to any of its receivers.

    Return infinity if the window of the expectation ends with such links, or if the links do not decide this.
    Return minus infinity if the links never lead to a receiver.
    """
    subject: Subject | None = getattr(expectation, "subject", None)
    if subject is None or not _has_direct_delivery(plan):
        return math.inf
    if plan.routes and any(plan.stream(number).hops > 1 for number in subject.streams):
        return math.inf  # a router can forward these datagrams to other links
    receivers = _possible_receivers(plan, subject)
    paths = FramePaths(plan.hosts, plan.links, plan.impaired)

    def is_connected() -> bool:
        for sender in subject.senders:
            if any(end.device in receivers for end in paths.sent_by(sender, FrameKind.MULTICAST)):
                return True
        return False

    isolated_s = math.inf if is_connected() else -math.inf
    for action in plan.actions:
        if action.at_s < subject.until_s and paths.follow(action):
            isolated_s = math.inf if is_connected() else min(isolated_s, action.at_s)
    return isolated_s


def _last_influence_s(plan: Plan) -> float:
    """Return the time after which no snooping setting can affect any expectation of a plan."""
    if plan.routes or not _has_direct_delivery(plan):
        return plan.duration_s
    ends_s = (min(end_time_s(item), isolation_time_s(plan, item)) for item in plan.expectations)
    return max(ends_s, default=0.0)


def _has_direct_delivery(plan: Plan) -> bool:
    """Return whether each datagram that is not routed crosses only the planned links, without a delay."""
    if plan.vxlans or plan.tools or plan.programs or plan.states or plan.real_ports:
        return False
    if plan.lab_only_features or any(action.kind in _INDIRECT_ACTIONS for action in plan.actions):
        return False
    return all(item.is_repeatable for end in plan.impaired_ever for item in end.impairments)


def _possible_receivers(plan: Plan, subject: Subject) -> set[str]:
    """Return all interfaces of the hosts that can belong to a subject's audience."""
    if subject.audience is Audience.NAMED:
        names = set(subject.names)
    elif subject.audience is Audience.MEMBERS:
        names = {name for number in subject.streams for name in plan.stream(number).receivers}
        names.update(action.target for action in plan.actions if action.kind is ActionKind.JOIN)
    else:
        return {host.name for host in plan.hosts}
    return {interface.name for name in names for interface in plan.interfaces_of(name)}

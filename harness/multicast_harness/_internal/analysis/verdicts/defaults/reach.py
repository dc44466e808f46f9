"""Find the vendor defaults that cannot reach an expectation, whatever the other defaults are.

No default delivers a datagram over a broken link, and a timeout does nothing before it expires.
"""

from __future__ import annotations

import math
from collections.abc import Callable
from dataclasses import dataclass

from multicast_harness._internal.net.protocols.snooping_config import SnoopingConfig
from multicast_harness._internal.plan.steps.frame_paths import FramePaths
from multicast_harness._internal.plan.types.impairment import FrameKind
from multicast_harness._internal.plan.types.model import ActionKind, Audience, Expectation, Plan, Subject
from ..host_load import end_time_s
from ..races.random_outcomes import snooping_configurations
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


@dataclass(frozen=True, slots=True, kw_only=True)
class Influence:
    """The part of a prediction that can affect its expectations.

    That part ends ``horizon_s`` after the devices start. ``idle_timeouts`` names the profile settings whose
    timers last longer than that on all switches.
    """

    horizon_s: float
    idle_timeouts: frozenset[str]

    def is_inert(self, setting: str, value: object, *, is_used: bool) -> bool:
        """Return whether this part is the same with another value for a profile setting.

        ``is_used`` is whether the prediction has reported the setting as an assumption.
        """
        if setting in self.idle_timeouts and isinstance(value, float):
            return _outlasts(value, self.horizon_s)
        return setting in EXACT_RULES and not is_used


def find_influence(plan: Plan, elapsed_s: float) -> Influence:
    """Return the influential part of a prediction. ``elapsed_s`` includes its start-up."""
    horizon_s = elapsed_s - (plan.duration_s - _last_influence_s(plan))
    idle = set(_TIMEOUTS)
    for _, config in snooping_configurations(plan):
        for setting, timers_of in _TIMEOUTS.items():
            if not all(_outlasts(timeout_s, horizon_s) for timeout_s in timers_of(config)):
                idle.discard(setting)
    return Influence(horizon_s=horizon_s, idle_timeouts=frozenset(idle))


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
    if not _has_direct_delivery(plan):
        return plan.duration_s
    ends_s = (min(end_time_s(item), isolation_time_s(plan, item)) for item in plan.expectations)
    return max(ends_s, default=0.0)


def _has_direct_delivery(plan: Plan) -> bool:
    """Return whether each datagram crosses only the planned links, at the time at which it is scheduled."""
    if plan.routes or plan.vxlans or plan.tools or plan.programs or plan.states or plan.real_ports:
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

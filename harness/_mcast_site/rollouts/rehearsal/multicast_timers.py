"""The time that multicast needs to settle after a step, and the steps that affect it."""

import math
from collections.abc import Iterator

from _mcast.config.etc_hosts import HOSTS_FILE
from _mcast.errors import ScenarioError
from _mcast_site.changes.needs.state import SiteState
from _mcast_site.model.devices import Bridge
from _mcast_site.replica.plans import DEFAULT_MEMBERSHIP_S, plan_of_network, switch_timers_s
from ..procedures.instructions.file_steps import changed_files
from ..procedures.ordering.kernel_state import NetworkChange
from ..procedures.ordering.steps import StepAction, StepTransition
from ..procedures.ordering.switch_effects import switch_outages
from .network import RehearsalNetwork

_REPORT_DELAY_S = 10.0
"""The time for which hosts may still send reports after the last query, or after joining a group."""
_BRIDGE_TIMERS = ("membership_interval", "other_querier_interval", "query_interval")
_PATH_ACTIONS = (StepAction.CABLES, StepAction.FIREWALL, StepAction.SHARED_FIREWALL)


class MulticastTimers:
    """Reads the snooping and querier timers of the states of a rollout."""

    def __init__(self, network: RehearsalNetwork) -> None:
        self._network = network
        self._switch_timers: dict[tuple[int, int], list[float]] = {}

    def settling_s(self, before: SiteState, after: SiteState) -> float:
        """Return the time after which all memberships and queriers of the earlier state have expired.

        Return 0 if no running node uses multicast, or if no device prunes it.
        """
        if not any(config.transport.needs_multicast for config in after.running.values()):
            return 0.0
        timers_s: list[float] = []
        for state in (before, after):
            timers_s += self._of_switches(state)
            for bridge in _bridges(state):
                # A bridge prunes only while a querier exists, so it adds to the timers of the others.
                has_other_timers = bool(timers_s)
                if has_other_timers or bridge.querier.is_on:
                    timers_s += _of_bridge(bridge)
        finite_s = [timer_s for timer_s in timers_s if math.isfinite(timer_s)]
        if not finite_s:
            return 0.0
        return max(finite_s) + _REPORT_DELAY_S

    def are_affected_by(self, transition: StepTransition) -> bool:
        """Return whether a step can stop or start queries or reports, or change their path."""
        before, after, step = transition.before, transition.after, transition.step
        if step.devices(*_PATH_ACTIONS) or self._network.changes(before, after):
            return True
        if not all(_changes_only_names(transition, name) for name in step.devices(StepAction.NETWORK)):
            return True
        if switch_outages(before, after).rows:  # A port that restarts loses its memberships.
            return True
        if self._network.switches_off(before) != self._network.switches_off(after):
            return True
        for name in step.devices(StepAction.POWER_OFF, StepAction.POWER_ON):
            host = after.hosts.get(name)
            if host is None:
                continue
            if any(bridge.querier.is_on for bridge in host.device.bridges.values()):
                return True
        return False

    def _of_switches(self, state: SiteState) -> list[float]:
        """Return the timers of the switches, with the defaults of their profiles."""
        # Planning a network is slow, and most states share their switches and cables with another state.
        key = id(state.switches), id(state.cables)
        if key not in self._switch_timers:
            self._switch_timers[key] = self._plan_switch_timers(state)
        return self._switch_timers[key]

    def _plan_switch_timers(self, state: SiteState) -> list[float]:
        network = self._network.section(state)
        for node in network["nodes"].values():
            node["linux"] = {"managed": False}
        try:
            return list(switch_timers_s(plan_of_network(network), of_queriers=True))
        except ScenarioError:  # The rehearsal reports the error when it plans its own scenario.
            return [DEFAULT_MEMBERSHIP_S]


def _changes_only_names(transition: StepTransition, name: str) -> bool:
    """Return whether a step changes only the /etc/hosts of a host, so that no network tool runs."""
    old, new = transition.before.hosts.get(name), transition.after.hosts.get(name)
    if old is None or new is None:
        return False
    paths = [change.path for change in changed_files(old.files, new.files)]
    interfaces = NetworkChange(before=old, after=new)
    return paths == [HOSTS_FILE] and interfaces.old == interfaces.new


def _bridges(state: SiteState) -> Iterator[Bridge]:
    for host in state.hosts.values():
        yield from host.device.bridges.values()


def _of_bridge(bridge: Bridge) -> Iterator[float]:
    yield DEFAULT_MEMBERSHIP_S
    for name in _BRIDGE_TIMERS:
        timer_s = bridge.settings.get(name)
        if isinstance(timer_s, int | float):
            yield timer_s

"""Combine the timeline of a plan with the resets that fencing software causes while the plan runs.

A reset has the same actions as a ``crash`` step, and the following boot has those of a ``boot`` step. A lab
uses ``ResetTracker`` as the events occur, and the evaluation replays the recorded events through it.
"""

import heapq
from collections.abc import Iterable
from dataclasses import dataclass, replace
from itertools import count

from _mcast.net.protocols.dialect import Dialect
from .actions import INTERFACE_ACTIONS, Action, ActionKind
from .devices import End
from .model import Plan, PlanHost
from .port_blocking import LINK_STATES, PortBlocker, has_port_delays

_QUERIER_STATES = {ActionKind.START_QUERIER: True, ActionKind.STOP_QUERIER: False}
_STOPPING = frozenset({ActionKind.CRASH, ActionKind.SHUTDOWN})
_NEEDS_POWER = frozenset(
    {
        *_STOPPING,
        *_QUERIER_STATES,
        *INTERFACE_ACTIONS.values(),
        ActionKind.PAUSE,
        ActionKind.RESTART_NODE,
        ActionKind.RESTART_COROSYNC,
        ActionKind.RELOAD_COROSYNC,
        ActionKind.FORGE,
        ActionKind.REPORT_AGAIN,
        ActionKind.LINUX,
        ActionKind.MOVE_ADDRESS,
        ActionKind.CONTROL_PROGRAM,
    }
)


@dataclass(frozen=True, slots=True, kw_only=True)
class PowerChange:
    """A node that loses power or boots without a timeline step."""

    at_s: float
    node: str
    on: bool


class ResetTracker:
    """Tracks the power of all nodes. Call its methods in chronological order.

    A ``crash`` or ``shutdown`` step returns a node that is off after a reset to the control of the timeline.
    The node then stays off until a ``boot`` step.
    """

    def __init__(self, plan: Plan) -> None:
        self._plan = plan
        self._hosts = {host.name: host for host in plan.hosts}
        self._ports = {host.cable[1]: host for host in plan.hosts}
        self._reset: set[str] = set()
        """The interfaces of the nodes that are off after a reset."""
        self._stopped: set[str] = set()
        """The interfaces of the nodes that the timeline has switched off."""
        self._paused: set[str] = set()
        self._plugged = {host.name: host.up for host in plan.hosts}
        """The link state that the timeline specifies for each interface."""
        self._disabled: set[str] = set()
        """The interfaces whose links are down only because of an ``interface_down`` step."""
        self._queriers: dict[tuple[str, Dialect], bool] = {}
        """The querier state that the timeline specifies for each interface and protocol."""
        for host in plan.querying_hosts:
            for dialect, querier in host.querier.items():
                self._queriers[host.name, dialect] = querier.on
        self._blocker: PortBlocker | None = None
        if has_port_delays(plan.switches_ever):
            self._blocker = PortBlocker(plan.switches, plan.hosts, plan.links, plan.impaired)

    def is_reset(self, node: str) -> bool:
        """Return whether a node is off after a reset."""
        return node in self._reset

    def is_on(self, node: str) -> bool:
        """Return whether a node has power."""
        return node not in self._reset and node not in self._stopped

    def adapt(self, action: Action) -> Action:
        """Return a planned action without its effects on the nodes that are off after a reset."""
        if action.block is not None and action.kind is ActionKind.SILENCE:
            hosts = [self._ports[end] for end in action.block.ends if end in self._ports]
            if hosts and hosts[0].name in self._reset:
                return _without_effect(action, hosts[0].owner)
        adapted = self._adapt(action)
        if self._blocker is None:
            return adapted
        return self._blocker.follow(adapted) or _without_effect(action, "a node")

    def _adapt(self, action: Action) -> Action:
        kind, target = action.kind, action.target
        if kind in LINK_STATES:
            return self._adapt_link(action)
        if target not in self._hosts:
            return action
        if kind in _QUERIER_STATES:
            self._queriers[target, action.dialect] = _QUERIER_STATES[kind]
        is_lost = target in self._reset and kind in _NEEDS_POWER
        if kind is ActionKind.INTERFACE_DOWN and self._plugged[target]:
            self._disabled.add(target)
        elif kind in {ActionKind.INTERFACE_UP, ActionKind.BOOT}:
            self._disabled.discard(target)
        if kind in _STOPPING:
            self._reset.discard(target)
            self._paused.discard(target)
            self._stopped.add(target)
        elif kind is ActionKind.BOOT:
            self._stopped.discard(target)
        elif kind is ActionKind.PAUSE and not is_lost:
            self._paused.add(target)
        elif kind is ActionKind.RESUME:
            is_lost = target not in self._paused
            self._paused.discard(target)
        return _without_effect(action, self._hosts[target].owner) if is_lost else action

    def change_power(self, change: PowerChange) -> list[Action]:
        """Return the actions that reset a running node, or that boot a node after a reset.

        The actions that are due after ``change.at_s`` must be passed to ``adapt`` at their time.
        """
        actions = self._power_actions(change)
        if self._blocker is None:
            return actions
        immediate: list[Action] = []
        later: list[Action] = []
        for action in actions:
            blocking = self._blocker.block_before(action)
            immediate += filter(None, map(self._blocker.follow, (*blocking, action)))
            for block in blocking:
                later += self._blocker.release((block,))
        return [*immediate, *later]

    def _power_actions(self, change: PowerChange) -> list[Action]:
        interfaces = self._plan.interfaces_of(change.node)
        names = {host.name for host in interfaces}
        if change.on:
            self._reset -= names
            return [
                *_mark(change, interfaces, ActionKind.BOOT, "boots"),
                *self._set_links(change, interfaces),
                *_mark(change, interfaces, ActionKind.RESTART_NODE, "starts its network"),
                *self._set_queriers(change, names),
            ]
        self._reset |= names
        self._paused -= names
        return [
            *_mark(change, interfaces, ActionKind.CRASH, "is reset"),
            *self._set_queriers(change, names),
            *self._set_links(change, interfaces),
        ]

    def _adapt_link(self, action: Action) -> Action:
        unpowered: set[End] = set()
        for end in action.ends:
            if (host := self._ports.get(end)) is not None:
                self._plugged[host.name] = LINK_STATES[action.kind]
                if host.name in self._reset:
                    unpowered.update(host.cable)
        if not unpowered:
            return action
        ends = tuple(end for end in action.ends if end not in unpowered)
        return replace(action, ends=ends, text=f"{action.text} (one end has no power)")

    def _set_links(self, change: PowerChange, interfaces: Iterable[PlanHost]) -> list[Action]:
        kind, state = (ActionKind.LINK_UP, "up") if change.on else (ActionKind.LINK_DOWN, "down")
        return [
            replace(_action(change, kind, f"link of {host.name} {state}"), ends=host.cable)
            for host in interfaces
            if self._plugged[host.name] or host.name in self._disabled
        ]

    def _set_queriers(self, change: PowerChange, names: set[str]) -> list[Action]:
        kind, verb = (ActionKind.START_QUERIER, "starts") if change.on else (ActionKind.STOP_QUERIER, "stops")
        actions = []
        for (name, dialect), is_enabled in self._queriers.items():
            if is_enabled and name in names:
                action = _action(change, kind, f"{name} {verb} its {dialect.name} querier")
                actions.append(replace(action, target=name, dialect=dialect))
        return actions


def with_resets(plan: Plan, changes: Iterable[PowerChange]) -> Plan:
    """Return a plan whose timeline includes the given power changes."""
    tracker = ResetTracker(plan)
    actions: list[Action] = []
    order = count()
    events: list[tuple[float, int, Action | PowerChange]] = []
    events += ((action.at_s, next(order), action) for action in plan.actions)
    events += ((change.at_s, next(order), change) for change in changes)
    heapq.heapify(events)
    while events:
        at_s, _, event = heapq.heappop(events)
        if isinstance(event, Action):
            actions.append(tracker.adapt(event))
            continue
        for action in tracker.change_power(event):
            if action.at_s > at_s:
                heapq.heappush(events, (action.at_s, next(order), action))
            else:
                actions.append(action)
    return replace(plan, actions=tuple(actions))


def _without_effect(action: Action, node: str) -> Action:
    text = f"{action.text} (no effect, because {node} was reset)"
    # An IMPAIR action without impairments is recorded, and changes nothing.
    return Action(at_s=action.at_s, kind=ActionKind.IMPAIR, text=text, line=action.line, name=action.name)


def _action(change: PowerChange, kind: ActionKind, text: str) -> Action:
    return Action(at_s=change.at_s, kind=kind, text=text, line=0, is_unplanned=True)


def _mark(change: PowerChange, interfaces: Iterable[PlanHost], kind: ActionKind, verb: str) -> list[Action]:
    return [replace(_action(change, kind, f"{host.name} {verb}"), target=host.name) for host in interfaces]

"""Reset the nodes of a running lab, boot them again, and record both events."""

from collections.abc import Callable
from functools import partial

from _mcast.analysis.observations.model import NodeBooted, NodeReset, Remark
from _mcast.analysis.observations.phrases import describe_reset, format_time
from _mcast.plan.types.fencing import BOOT_S, ResetCause
from _mcast.plan.types.model import Action, Plan
from _mcast.plan.types.resets import PowerChange, ResetTracker, with_resets
from ..lab_part import LabContext, LabPart


class NodeResets(LabPart):
    """Switches the power of nodes.

    ``execute`` is called for each action that resets or boots a node. ``on_change`` is then called with a
    plan whose timeline includes all changes so far, the node and the time.
    """

    def __init__(
        self,
        lab: LabContext,
        execute: Callable[[Action], None],
        on_change: Callable[[Plan, str, float], None],
    ) -> None:
        super().__init__(lab)
        self.nodes = tuple(host.name for host in lab.plan.hosts if not host.node)
        self._tracker = ResetTracker(lab.plan)
        self.is_enabled = True
        """Whether resets take place. They are disabled while the daemons exit at the end of a run."""
        self._execute = execute
        self._on_change = on_change
        self._changes: list[PowerChange] = []
        self._boots_s: dict[str, float] = {}
        """The time at which each node that is starting will have booted."""

    def adapt(self, action: Action) -> Action:
        """Return the effect that a timeline action has, given the resets so far."""
        action = self._tracker.adapt(action)
        self._boots_s = {node: at_s for node, at_s in self._boots_s.items() if self._tracker.is_reset(node)}
        return action

    def has_power(self, node: str) -> bool:
        """Return whether a node is running or starting."""
        return self._tracker.is_on(node) or node in self._boots_s

    def reset(self, node: str, cause: ResetCause, *, by: str = "", boots: bool = True) -> None:
        """Cut a node's power, and switch it on again if ``boots`` is true.

        A node that the timeline has switched off stays off.
        """
        if not self.is_enabled:
            return
        record = NodeReset(at_s=self._clock.now(), host=node, cause=cause.value, by=by)
        self._boots_s.pop(node, None)
        if self._tracker.is_on(node):
            self._emit(record)
            self._emit(Remark(at_s=record.at_s, text=describe_reset(record)))
            self._change(PowerChange(at_s=record.at_s, node=node, on=False))
        elif by:
            text = f"{by} fenced {node} at {format_time(round(record.at_s, 1))}, while {node} was not running"
            self._emit(Remark(at_s=record.at_s, text=text))
        if boots:
            self.power_on(node)

    def power_on(self, node: str, after_s: float = BOOT_S) -> None:
        """Start a node that is off after a reset. The node's fencing policy overrides ``after_s``."""
        if self._tracker.is_reset(node) and node not in self._boots_s:
            policy = self._plan.installed_fencing.get(node)
            due_s = self._boots_s[node] = self._loop.now() + (after_s if policy is None else policy.boot_s)
            self._loop.call_at(due_s, partial(self._boot, node, due_s))

    def _boot(self, node: str, due_s: float) -> None:
        if self.is_enabled and self._boots_s.get(node) == due_s:
            del self._boots_s[node]
            at_s = self._clock.now()
            self._emit(NodeBooted(at_s=at_s, host=node))
            self._change(PowerChange(at_s=at_s, node=node, on=True))

    def _execute_delayed(self, action: Action) -> None:
        self._execute(self.adapt(action))

    def _change(self, change: PowerChange) -> None:
        self._changes.append(change)
        for action in self._tracker.change_power(change):
            if action.at_s > change.at_s:
                self._loop.call_at(self._clock.real(action.at_s), partial(self._execute_delayed, action))
            else:
                self._execute(action)
        if self._plan.tools:
            self._on_change(with_resets(self._plan, self._changes), change.node, change.at_s)

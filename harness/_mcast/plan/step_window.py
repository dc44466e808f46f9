"""Keep the planning of a running network independent of its age, by omitting steps that have been repeated.

Most of the planner's state is set by the last step that affects it, so the last occurrences of the distinct
steps lead to the same state as all steps. The exceptions, such as impairments that add up, are visible in the
actions. A shorter list of steps is therefore planned and compared before it replaces the longer list.
"""

from collections.abc import Callable
from dataclasses import dataclass, replace
from pathlib import Path

from ..errors import ScenarioError
from ..scenario.source import Mapping
from .types.model import ActionKind, Plan

_MIN_RECENT = 8
Steps = tuple[Mapping, ...]


@dataclass(frozen=True, slots=True, kw_only=True)
class StepWindow:
    """The live steps that are still planned. The file of a step's position is the text of the step."""

    steps: Steps = ()
    recent: int = _MIN_RECENT
    """The number of latest steps that are never omitted. It grows if older steps still have timers."""
    limit: int = 2 * _MIN_RECENT
    """The number of steps at which the next attempt to omit steps is due."""
    omitted_actions: int = 0
    complete_after_s: float = -1.0
    """The time after which no action has been omitted."""

    def shortened(self, plan: Plan, now_s: float, planner: Callable[[Steps], Plan]) -> StepWindow:
        """Return a window without the superseded steps, if enough have accumulated.

        ``plan`` is the plan of this window. ``planner`` plans other steps, and raises ScenarioError.
        """
        if len(self.steps) < self.limit:
            return self
        last: dict[Path, Mapping] = {}
        for step in self.steps[: -self.recent]:
            last.pop(step.where.file, None)
            last[step.where.file] = step
        try:
            steps = (*_without_idle_steps(last, plan, planner), *self.steps[-self.recent :])
            shorter = planner(steps)
        except ScenarioError:
            shorter = None
        if shorter is None or not _ends_equally(plan, shorter, now_s, self.recent):
            return replace(self, recent=2 * self.recent, limit=len(self.steps) + 2 * self.recent)
        omitted = len(plan.actions) - len(shorter.actions)
        differing = zip(reversed(plan.actions), reversed(shorter.actions), strict=False)
        earliest_s = plan.actions[omitted - 1].at_s if omitted > 0 else -1.0
        omitted_s = next((max(old.at_s, new.at_s) for old, new in differing if old != new), earliest_s)
        return StepWindow(
            steps=steps,
            recent=max(_MIN_RECENT, self.recent // 2),
            limit=len(steps) + max(self.recent, len(last) // 2),
            omitted_actions=self.omitted_actions + omitted,
            complete_after_s=max(self.complete_after_s, omitted_s),
        )


def _without_idle_steps(last: dict[Path, Mapping], plan: Plan, planner: Callable[[Steps], Plan]) -> Steps:
    """Remove the steps that only undid an omitted step, such as a leave without its join.

    The planner rejects these steps, or has a warning that ``plan`` lacks.
    """
    while True:
        try:
            problems = tuple(set(planner(tuple(last.values())).warnings).difference(plan.warnings))
        except ScenarioError as error:
            problems = error.problems
        texts = {problem.file for problem in problems}
        idle = next((text for text in last if text in texts), None)
        if idle is None:
            return tuple(last.values())
        del last[idle]


def _ends_equally(plan: Plan, shorter: Plan, now_s: float, recent: int) -> bool:
    """Return whether two plans have the same recent and pending actions, and leave the same state."""
    compared = recent + sum(action.at_s > now_s for action in plan.actions)
    return plan.actions[-compared:] == shorter.actions[-compared:] and _accumulated_state(
        plan
    ) == _accumulated_state(shorter)


def _accumulated_state(plan: Plan) -> dict[object, object]:
    """Return the state at the end of a plan that does not follow from the last occurrences of the steps."""
    state: dict[object, object] = {"linux hosts": set(plan.linux_hosts)}
    for action in plan.actions:
        if action.kind is ActionKind.CHANGE_OVER:
            state["bond", action.target] = action.ends, action.stranded_on
        elif action.kind in {ActionKind.PARTITION, ActionKind.HEAL}:
            state["partitions"] = action.partitions
        for impaired in action.impaired:
            state[impaired.end] = impaired.impairments
    return {key: value for key, value in state.items() if value}

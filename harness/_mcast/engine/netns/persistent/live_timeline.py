"""Execute a timeline to which steps can be added while the lab is running."""

from collections.abc import Callable
from functools import partial

from _mcast.errors import HarnessError
from _mcast.net.sockets.loop import Loop
from _mcast.plan.types.model import Action, Plan
from ..recording.clock import Clock

MakeExecutor = Callable[[Plan], Callable[[Action], None]]
"""A factory that takes a plan and returns a function that executes one of the plan's actions."""


class LiveTimeline:
    """Follows a sequence of plans, each of which extends the previous plan with later steps.

    ``on_error`` is called if a scheduled action fails, because there is no pending request to return the
    error to. The attribute ``executed`` is the number of actions in the current plan that have been executed.
    """

    def __init__(
        self,
        executor: MakeExecutor,
        loop: Loop,
        clock: Clock,
        on_error: Callable[[HarnessError | OSError], None],
    ) -> None:
        self._executor = executor
        self._loop = loop
        self._clock = clock
        self._on_error = on_error
        self._actions: list[Action] = []
        self._omitted = 0
        self.executed = 0

    def follow(self, plan: Plan, now_s: float) -> list[Action]:
        """Switch the lab to a new plan.

        The actions that are already due are executed and returned. The remaining actions are scheduled.
        """
        early = [action for action in self._actions[: self.executed] if action.at_s > now_s]
        self.executed -= plan.omitted_actions - self._omitted
        self._omitted = plan.omitted_actions
        self._actions = actions = self._in_order_of_execution(plan, early)
        execute = self._executor(plan)
        due = [action for action in actions[self.executed :] if action.at_s <= now_s]
        self.executed += len(due)
        for number in range(self.executed, len(actions)):
            when_s = self._clock.real(actions[number].at_s)
            self._loop.call_at(when_s, partial(self._execute_scheduled, execute, actions, number))
        for action in due:
            execute(action)
        return due

    def _in_order_of_execution(self, plan: Plan, early: list[Action]) -> list[Action]:
        """Return the actions of a plan, beginning with those that have been executed.

        A real-time lab can execute ``early`` actions, which are later than a step, while a test plans it.
        """
        keys = {(action.at_s, action.kind, action.text) for action in early}
        others = [action for action in plan.actions if (action.at_s, action.kind, action.text) not in keys]
        before = self.executed - len(early)
        return [*others[:before], *early, *others[before:]]

    def _execute_scheduled(
        self, execute: Callable[[Action], None], actions: list[Action], number: int
    ) -> None:
        """Execute a scheduled action, unless its plan has been replaced in the meantime."""
        if actions is self._actions and number == self.executed:
            self.executed += 1
            try:
                execute(actions[number])
            except (HarnessError, OSError) as error:
                self._on_error(error)

"""Repeat a run in the model with other settings, and write the command that does the same."""

import shlex
from collections.abc import Callable, Mapping
from dataclasses import dataclass, replace
from functools import partial

from _mcast.analysis.verdicts.model import Status
from _mcast.assumptions import Assumption
from _mcast.engine.runner.outcome import Outcome
from _mcast.engine.runner.predict import predict_or_interrupt
from _mcast.errors import HarnessError
from _mcast.plan.build import build
from _mcast.plan.types.model import ActionKind, Expectation, ExpectConnections, ExpectProgram, Plan
from _mcast.scenario import source
from _mcast.scenario.loader import LoadedVariant, revise_variant

Path = tuple[str, ...]
"""The keys that lead to a setting in a scenario."""
_LAB_ACTIONS = frozenset({ActionKind.LINUX, ActionKind.RELOAD_COROSYNC, ActionKind.MOVE_ADDRESS})
LAB_EXPECTATIONS = ExpectProgram, ExpectConnections


@dataclass(frozen=True, slots=True)
class Variations:
    """Plans the changed forms of a ``variant`` like its run, which had ``plan``.

    A Python test supplies a ``planner`` that adds its steps and its expectation.
    """

    variant: LoadedVariant
    plan: Plan
    planner: Callable[[LoadedVariant], Plan] | None = None

    def plan_like(self, changed: LoadedVariant) -> Plan:
        """Return the plan of a changed variant, with the seed and speed of the run. Raises ScenarioError."""
        return replace((self.planner or build)(changed), seed=self.plan.seed, speed=self.plan.speed)

    def for_model(self) -> Variations:
        """Return the variations of the same run without the software that only a lab can run."""
        plan = without_software(self.plan)
        return Variations(self.variant, plan, lambda changed: without_software(self.plan_like(changed)))

    def plan_with(self, settings: Mapping[Path, source.Node]) -> Plan | None:
        """Return the plan with other settings, or None if the scenario is invalid with them."""
        change = partial(_put_all, settings)
        early = (lambda tree: tree) if self.planner is None else change  # a test plans from the written tree
        try:
            return self.plan_like(revise_variant(self.variant, early=early, late=change))
        except HarnessError:
            return None

    def failing_line(self, settings: Mapping[Path, source.Node]) -> int | None:
        """Return the line of an expectation that fails only with other settings. Raises KeyboardInterrupt.

        Return None if there is no such expectation, or if the scenario is invalid with the settings.
        """
        plan = self.plan_with(settings)
        if plan is None:
            return None
        failed = failed_expectations(predict_or_interrupt(plan, verdicts_only=True).outcome)
        if failed and predict_or_interrupt(self.plan).outcome.status is Status.PASSED:
            return failed[0].where.line
        return None

    def failing_command(self, settings: Mapping[Path, str]) -> str:
        """Return the command that shows a failure with other settings, or "" if they cause none."""
        nodes = {path: source.parse(value, self.variant.file) for path, value in settings.items()}
        if self.failing_line(nodes) is None:
            return ""
        return what_if_command(self.variant, self.plan, settings)


def without_software(plan: Plan) -> Plan:
    """Return a plan without the commands and programs that only a lab can run."""
    hosts = [replace(host, commands=(), files=(), managed=True, init=None) for host in plan.hosts]
    return replace(
        plan,
        hosts=tuple(hosts),
        programs=(),
        connections=(),
        actions=tuple(action for action in plan.actions if action.kind not in _LAB_ACTIONS),
        expectations=tuple(item for item in plan.expectations if not isinstance(item, LAB_EXPECTATIONS)),
    )


def with_settings(variant: LoadedVariant, settings: Mapping[Path, str]) -> LoadedVariant:
    """Return a variant with other settings, which are written as in a file. Raises ScenarioError."""
    nodes = {path: source.parse(value, variant.file) for path, value in settings.items()}
    return revise_variant(variant, early=lambda tree: tree, late=partial(_put_all, nodes))


def _put_all(settings: Mapping[Path, source.Node], tree: source.Mapping) -> source.Mapping:
    for path, value in settings.items():
        tree = source.put(tree, path, value)
    return tree


def failed_expectations(outcome: Outcome) -> list[Expectation]:
    """Return the expectations that a run violates."""
    return [verdict.expectation for verdict in outcome.verdicts if verdict.status is Status.FAILED]


def what_if_command(variant: LoadedVariant, plan: Plan, settings: Mapping[Path, str]) -> str:
    """Return the shell command that predicts a run with other settings."""
    words = ["mcast", "what-if", f"{variant.file}::{variant.name}"]
    if plan.seed != variant.scenario.seed:
        settings = {("seed",): str(plan.seed), **settings}
    for path, value in settings.items():
        words += ("--vary", f"{'.'.join(path).removeprefix('network.')}={value}")
    return shlex.join(words)


def without_command(finding: Assumption) -> Assumption:
    """Remove the command from a finding about a run that differs from its file, such as a Python test."""
    return replace(finding, parameters=tuple(item for item in finding.parameters if item[0] != "reproduce"))

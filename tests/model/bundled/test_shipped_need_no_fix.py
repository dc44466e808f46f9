"""``mcast fix`` offers no fix for a healthy shipped variant, with its own expectations or with ``--as``."""

from dataclasses import replace

import pytest

import multicast_harness as mcast
from _mcast.analysis.verdicts.judge import judge, overall
from _mcast.engine.batch.coordinator import Batch
from _mcast.engine.runner.outcome import Outcome
from _mcast.engine.runner.predict import Prediction, predict
from _mcast.errors import ScenarioError
from _mcast.plan.build import build
from _mcast.scenario.loader import load
from _mcast.scenario.model import VariantRole
from _mcast_site.search.fix.search import apply_changes, meets_expectations
from tests.model.shipped import PLANS, by_file, folder_of_plans, records


class RecordedBatch(Batch):
    """Reuses the records of a shipped variant if a plan differs from it only in its expectations."""

    def __init__(self):
        super().__init__(jobs=1)
        self.predictions = []

    def answers(self, ask, plan_of, size):
        for plan in map(plan_of, range(size)):
            known = next((found for found in self.predictions if found.outcome.plan == plan), None)
            if known is None:
                self.predictions.append(known := self.prediction(plan))
            yield ask(known)

    def prediction(self, plan):
        shipped = PLANS[plan.name]
        if replace(plan, expectations=shipped.expectations) != shipped:
            return predict(plan)
        verdicts = judge(plan, records(plan.name), plan.expectations)
        outcome = Outcome(
            plan=plan, backend="model", virtual=True, verdicts=verdicts, status=overall(verdicts)
        )
        return Prediction(outcome=outcome, records=records(plan.name))


@pytest.mark.slow
@pytest.mark.parametrize("plans", by_file(lambda file: file.name, lambda plan: plan.role != "fault"))
@pytest.mark.sweep(1, per=folder_of_plans)
def test_healthy_variant_gets_no_fix(plans):
    file = load(plans[0].file)
    for plan in plans:
        variant, batch = file.variant(plan.variant), RecordedBatch()
        assert mcast.find_fix(variant, executor=batch).found is None
        for other in file.variants:
            try:
                goal = build(apply_changes(variant, (), other))
            except ScenarioError:  # the expectations name a step or a port that only the other variant has
                continue
            if batch.answer(meets_expectations, goal):
                assert mcast.find_fix(variant, expect=other, executor=batch).found is None, other.name
            elif other.role is VariantRole.FAULT:
                assert not mcast.find_fix(variant, expect=other, executor=batch).found.fixes, other.name
            else:
                # The other variant demands something else, such as no flooding, so a change is legitimate.
                assert other.scenario.expect != variant.scenario.expect, other.name

"""Every shipped scenario as the model sees it: its own verdicts hold, and faults differ from their fixes.

The labs of the same scenarios are asked for the same in tests/lab and in scenarios/; here it takes
milliseconds. These tests run with the other slow tests of the shipped scenarios, which share the predictions.
"""

from itertools import product

import pytest

from _mcast.analysis.verdicts.judge import judge
from _mcast.analysis.verdicts.model import Status
from _mcast.engine.runner.outcome import Outcome
from _mcast.review.checks import with_review
from _mcast.scenario.model import VariantRole
from _mcast.verdict.acceptance import unaccepted
from multicast_harness import load_scenario
from support.scenarios.contradictions import undetected_contradictions
from tests.model.shipped import PLANS, records, together

pytestmark = pytest.mark.slow

NAMES = [pytest.param(name, marks=together(plan)) for name, plan in PLANS.items()]
PAIRS = [
    pytest.param(fault.name, fix.name, marks=together(fault))
    for fault, fix in product(PLANS.values(), PLANS.values())
    if fault.file == fix.file and (fault.role, fix.role) == (VariantRole.FAULT.value, VariantRole.FIX.value)
]


def judged(seen, expected):
    verdicts = judge(PLANS[seen], records(seen), PLANS[expected].expectations)
    return {verdict.expectation.where.text: verdict for verdict in verdicts}


@pytest.mark.parametrize("name", NAMES)
def test_prediction_meets_expectations(name):
    wrong = {text: one.got for text, one in judged(name, name).items() if one.status is not Status.PASSED}
    assert not wrong


@pytest.mark.parametrize(("fault", "fix"), PAIRS)
def test_prediction_distinguishes_fault_from_fix(fault, fix):
    fault_when_fixed = {text: one.status for text, one in judged(fix, fault).items()}
    fix_when_faulty = {text: one.status for text, one in judged(fault, fix).items()}
    assert Status.FAILED in fault_when_fixed.values(), fault_when_fixed
    assert Status.FAILED in fix_when_faulty.values(), fix_when_faulty


@pytest.mark.parametrize("name", NAMES)
def test_prediction_fails_each_contradicted_bound(name):
    assert undetected_contradictions(PLANS[name], records(name)) == []


@pytest.mark.parametrize("name", NAMES)
def test_review_confirms_each_fix_and_adds_no_warning(name):
    plan = PLANS[name]
    passed = Outcome(plan=plan, backend="model", virtual=True, status=Status.PASSED)
    review = with_review(passed, records(name), load_scenario(plan.file, plan.variant)).review
    assert (unaccepted(review.doubts, plan.accepted), review.warnings) == ((), ())
    # A fix whose step must differ from that of its fault states the reason in an "accept" entry.
    is_reviewed = any(entry.code == "unproved-fix" for entry in plan.accepted)
    assert review.proves_fix == (plan.role == "fix" and not is_reviewed)
    assert bool(review.omitted_faults) == is_reviewed

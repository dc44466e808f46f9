"""Proof of cause: no shipped fault shows itself once its fix is applied, and no fix holds with its fault.

Each variant runs once. The expectations of the fault are judged on what was seen with the fix, and the other
way round: at least one must fail, or the scenario could not tell the two apart. Each bound of a variant's
own expectations is also contradicted, and must then fail.

``SCENARIO_RUNS`` names the folder where ``pytest scenarios/`` has just left its runs. Those are judged then,
and no lab runs a second time.
"""

import os
from dataclasses import replace
from itertools import product
from pathlib import Path

import pytest

from _mcast.analysis.observations.model import Ended, Started
from _mcast.analysis.observations.record import read
from _mcast.analysis.verdicts.judge import judge
from _mcast.analysis.verdicts.model import Status
from _mcast.engine.runner.folder import name_of
from _mcast.engine.runner.pool import Pool
from _mcast.engine.runner.request import RunRequest
from _mcast.engine.runner.retry import MAX_RETRIES, SLOWDOWN_FACTOR
from _mcast.errors import HostError
from _mcast.plan.serialize.text import digest
from _mcast.scenario.model import VariantRole
from support.scenarios.blamed_causes import check_fault_cause
from support.scenarios.bundled import PLANS
from support.scenarios.contradictions import undetected_contradictions

pytestmark = [pytest.mark.lab, pytest.mark.xdist_group("labs of a pool")]

LEFT = os.environ.get("SCENARIO_RUNS")


def pairs():
    """Every (fault, fix) of one file, by the names of their plans."""
    for path in dict.fromkeys(plan.file for plan in PLANS.values()):
        plans = [plan for plan in PLANS.values() if plan.file == path]
        faults, fixes = (
            [plan for plan in plans if plan.role == role.value]
            for role in (VariantRole.FAULT, VariantRole.FIX)
        )
        for fault, fix in product(faults, fixes):
            yield pytest.param(fault.name, fix.name, id=f"{fault.name}-{fix.variant}")


def left_by_scenarios(plan):
    """A run of this very plan that came to its end as expected, and its records; None if there is none."""
    runs = Path(LEFT).glob(f"{name_of(plan, 'netns')}*/run.jsonl") if LEFT else ()
    for file in runs:
        match records := read(file):
            case (Started(speed=speed, plan_digest=made_of), *_, Ended(status="complete")):
                ran = replace(plan, speed=speed)  # slower, if the first run was disturbed
                if made_of == digest(ran) and all(one.status is Status.PASSED for one in judge(ran, records)):
                    return ran, records
    return None


class Runs:
    """Every wanted variant once, concurrently; those that nobody announced run when they are asked for."""

    def __init__(self, pool, folder):
        self._pool = pool
        self._folder = folder
        self._submitted = set()
        self._seen = {}

    def submit(self, name):
        if name in self._submitted:
            return
        self._submitted.add(name)
        if seen := left_by_scenarios(PLANS[name]):
            self._seen[name] = seen
        else:
            self._pool.submit(name, RunRequest(plan=PLANS[name], backend="netns", parent=self._folder))

    def observed(self, name, *, again=0):
        """The plan and the records of a run whose own expectations held; ``again``: a slower one, alone."""
        key = f"{name}, slower {again} times" if again else name
        if again and key not in self._submitted:
            self._submitted.add(key)
            plan = replace(PLANS[name], speed=max(1.0, PLANS[name].speed / SLOWDOWN_FACTOR**again))
            request = RunRequest(plan=plan, backend="netns", parent=self._folder, suffix="-judged")
            self._pool.submit(key, request, alone=True)
        self.submit(name)
        if key in self._seen:
            return self._seen[key]
        outcome = self._pool.wait(key)
        if isinstance(outcome.error, HostError):
            pytest.skip(str(outcome.error))
        assert outcome.error is None, outcome.error
        wrong = [f"{one.expected}: {one.got}" for one in outcome.verdicts if one.status is not Status.PASSED]
        assert outcome.status is Status.PASSED, (name, wrong, outcome.impairments)
        self._seen[key] = outcome.plan, read(outcome.folder)
        return self._seen[key]


@pytest.fixture(scope="session")
def runs(chosen, tmp_path_factory):
    with Pool() as pool:
        found = Runs(pool, tmp_path_factory.mktemp("runs"))
        for item in chosen(__file__):
            for name in item.callspec.params.values():
                found.submit(name)
        yield found


def statuses(observed, expected, runs):
    """What becomes of the expectations of one variant on the observations of the other.

    A machine that was late leaves less of a window than the other variant's expectations may need: then the
    run is made again, slower and alone.
    """
    for again in range(1 + MAX_RETRIES):
        plan, records = runs.observed(observed, again=again)
        verdicts = judge(plan, records, PLANS[expected].expectations)
        found = {verdict.expectation.where.text: verdict.status for verdict in verdicts}
        if Status.FAILED in found.values() or Status.INCONCLUSIVE not in found.values():
            break
    return found


@pytest.mark.parametrize(("fault", "fix"), list(pairs()))
def test_expectations_distinguish_fault_from_fix(fault, fix, runs):
    runs.submit(fault)
    runs.submit(fix)
    fault_when_fixed = statuses(fix, fault, runs)
    fix_when_faulty = statuses(fault, fix, runs)
    assert Status.FAILED in fault_when_fixed.values(), f"{fault} is seen with its fix too: {fault_when_fixed}"
    assert Status.FAILED in fix_when_faulty.values(), f"{fix} holds without the fix too: {fix_when_faulty}"


@pytest.mark.parametrize("name", PLANS)
def test_run_fails_each_contradicted_bound(name, runs):
    assert undetected_contradictions(*runs.observed(name)) == []


@pytest.mark.parametrize("name", [name for name, plan in PLANS.items() if plan.role == "fault"])
def test_fault_variant_names_the_blamed_cause(name, runs):
    check_fault_cause(*runs.observed(name))

"""The kernel confirms the cases that the model must pass, and emulated devices behave in the same way."""

from dataclasses import replace

import pytest

from _mcast.analysis.verdicts.model import Status
from _mcast.engine.runner.request import RunRequest
from _mcast.plan.build import build_all
from _mcast.review.runs import Runs
from support.scenarios.kernel_cases import KERNEL_CASES, scenario_text

pytestmark = [pytest.mark.lab, pytest.mark.slow]


def run(folder, text, backend, speed=1.0):
    path = folder / "case.scenario.yaml"
    path.write_text(text, encoding="utf-8")
    (plan,) = build_all(path)
    with Runs(jobs=1) as runs:
        runs.submit("case", RunRequest(plan=replace(plan, speed=speed), backend=backend, parent=folder))
        outcome = runs.wait("case")
    assert outcome.error is None, outcome.error
    assert [verdict.got for verdict in outcome.verdicts if verdict.status is not Status.PASSED] == []
    return outcome


@pytest.mark.usefixtures("kernel")
@pytest.mark.parametrize("name", KERNEL_CASES)
def test_kernel_delivers_what_the_model_delivers(name, tmp_path):
    run(tmp_path, scenario_text(name), "virtual")


@pytest.mark.usefixtures("kernel")
@pytest.mark.parametrize("name", [name for name, text in KERNEL_CASES.items() if "{br0: {" in text])
def test_emulated_bridge_delivers_what_the_kernel_delivers(name, tmp_path):
    run(tmp_path, scenario_text(name).replace("{br0: {", "{br0: {emulated: on, "), "virtual")


def test_emulated_bond_loses_its_carrier(tmp_path):
    outcome = run(tmp_path, scenario_text("bond without members removes the router port"), "netns", speed=25)
    assert any(remark.startswith("emulated bonds") for remark in outcome.remarks)

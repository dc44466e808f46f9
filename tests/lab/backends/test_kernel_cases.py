"""The kernel confirms the cases that the model must pass, and emulated devices behave in the same way."""

from dataclasses import replace

import pytest

from _mcast.analysis.verdicts.model import Status
from _mcast.engine.runner.request import RunRequest
from _mcast.plan.build import build_all
from _mcast.review.runs import Runs
from support.scenarios import port_state_cases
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


@pytest.mark.usefixtures("kernel")
def test_native_spanning_tree_blocks_a_restarted_bridge_for_the_same_time(tmp_path):
    text = scenario_text("restarted bridge with STP blocks its ports")
    run(tmp_path, text.replace("spanning_tree: on", "spanning_tree: {native: on}"), "virtual")


@pytest.mark.usefixtures("kernel")
@pytest.mark.parametrize("name", port_state_cases.PORT_STATE_CASES)
def test_native_spanning_tree_snoops_before_its_ports_forward(name, tmp_path):
    run(tmp_path, port_state_cases.scenario_text(name, is_native=True), "virtual")


@pytest.mark.parametrize(
    "name",
    [
        "guest resends no reports after a failover",
        "restarted bridge with STP blocks its ports",
        "loose filter drops IPv4 without an address",
        "socket joins at most ten sources",
    ],
)
def test_namespaces_have_the_defaults_of_linux(name, tmp_path):
    run(tmp_path, scenario_text(name), "netns", speed=10)


def test_emulated_bond_loses_its_carrier(tmp_path):
    outcome = run(tmp_path, scenario_text("bond without members removes the router port"), "netns", speed=25)
    assert any(remark.startswith("emulated bonds") for remark in outcome.remarks)

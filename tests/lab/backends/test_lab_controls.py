"""A lab evaluates the control of a fix if the model cannot."""

import pytest
from multicast_harness import run_scenario
from multicast_harness._internal.engine.runner import stored_runs

from support.scenarios.missing_querier import DELIVERS, STREAM, fix, network, write_scenario

pytestmark = pytest.mark.lab


def with_command(command):
    return {"nodes": {"n": {"linux": {"commands": [command]}}}}


@pytest.mark.parametrize(("port", "state", "exit_code"), [(5405, "violated", 0), (9, "met", 1)])
def test_fault_in_linux_commands_is_evaluated_in_a_lab(tmp_path, port, state, exit_code):
    fault = {
        "role": "fault",
        "network": with_command(f"iptables -A INPUT -p udp --dport {port} -j DROP"),
        "expect": [{**DELIVERS, "result": "none"}],
    }
    path = write_scenario(
        tmp_path,
        speed=10,
        network=network(profile="class-d"),
        traffic={"totem": {**STREAM, "port": 5405}},
        variants={"broken": fault, "fixed": fix(network={})},
    )
    outcome = run_scenario(f"{path}::fixed", backend="netns", folder=tmp_path / "runs")
    assert [(control.state, control.backend) for control in outcome.review.controls] == [(state, "netns")]
    assert outcome.exit_code == stored_runs.load(outcome.folder).outcome.exit_code == exit_code
    assert {
        stored_runs.load(folder).outcome.plan.variant for folder in stored_runs.folders(tmp_path / "runs")
    } == {"fixed"}


@pytest.mark.parametrize(
    ("settings", "codes"),
    [({}, ["expiry-after-end"]), ({"querier": True}, []), ({"profile": "linux-bridge"}, [])],
)
def test_short_run_that_only_a_lab_can_evaluate_warns_without_a_querier(tmp_path, settings, codes):
    variants = {"base": {"network": with_command("ip link set lo up")}}
    path = write_scenario(
        tmp_path, speed=10, network=network(**settings), expect=[DELIVERS], variants=variants
    )
    outcome = run_scenario(path, backend="netns", folder=tmp_path / "runs")
    assert (outcome.exit_code, [doubt.code for doubt in outcome.review.doubts]) == (0, codes)

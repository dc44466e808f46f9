"""A lab evaluates the control of a fix if the model cannot."""

import pytest

from _mcast.engine.runner.events import PhaseEntered
from _mcast.engine.runner.recorder import JUDGE_PHASE
from _mcast.engine.runner.request import RunRequest
from _mcast.plan.build import build
from _mcast.review import stored_runs
from _mcast.review.runs import Runs
from _mcast.scenario import loader
from multicast_harness import run_scenario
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


DROP = with_command("iptables -A INPUT -p udp --dport 5405 -j DROP")
ALLOW = with_command("iptables -A INPUT -p udp --dport 5405 -j ACCEPT")


def run_together(folder, fault_duration, listen=lambda event: None):
    """Run a fault and two of its fixes in one pool. Return their outcomes and the stored controls."""
    fixed = {"fixes": "broken", "network": ALLOW, "duration": "20s", "expect": [DELIVERS]}
    variants = {
        "broken": {
            "role": "fault",
            "network": DROP,
            "duration": fault_duration,
            "expect": [{**DELIVERS, "result": "none"}],
        },
        "first": fixed,
        "second": {**fixed, "expect": [{**DELIVERS, "from": "5s"}]},
    }
    path = write_scenario(folder, speed=10, network=network(profile="class-d"), variants=variants)
    loaded = loader.load(path).variants
    with Runs(jobs=4, listen=listen) as runs:
        for variant in loaded:
            request = RunRequest(
                plan=build(variant), backend="netns", parent=folder / "runs", variant=variant
            )
            runs.submit(variant.name, request)
        outcomes = [runs.wait(variant.name) for variant in loaded]
    assert [(item.exit_code, item.review.proves_fix) for item in outcomes] == [
        (0, False),
        (0, True),
        (0, True),
    ]
    controls = [stored_runs.load(path.parent).outcome for path in folder.glob("runs/*/controls/*/plan.json")]
    return outcomes, controls


@pytest.mark.parametrize(("fault_duration", "count"), [("30s", 0), ("10s", 1)])
def test_fixes_share_the_run_of_their_fault_or_one_control(tmp_path, fault_duration, count):
    outcomes, controls = run_together(tmp_path, fault_duration)
    # A run that the test host has disturbed may be repeated, or replaced with a separate control.
    is_disturbed = any(run.impairments for run in (*outcomes, *controls))
    assert len(controls) == count or (is_disturbed and len(controls) > count)


def test_control_starts_before_its_fix_is_evaluated(tmp_path):
    has_control = []

    def listen(event):
        if isinstance(event, PhaseEntered) and (event.key, event.phase) == ("first", JUDGE_PHASE):
            has_control.append(any(tmp_path.glob("runs/*/controls/*")))

    run_together(tmp_path, "10s", listen)
    assert has_control[0]


def test_partial_repair_is_doubted_after_a_control_in_a_lab(tmp_path):
    nodes = dict.fromkeys(("n2", "n3"), DROP["nodes"]["n"])
    fault = {"role": "fault", "expect": [{**DELIVERS, "result": "none"}]}
    repaired = {"nodes": {"n2": ALLOW["nodes"]["n"]}}
    base = network(profile="class-d")
    path = write_scenario(
        tmp_path,
        speed=10,
        network={**base, "nodes": {**base["nodes"], **nodes}},
        traffic={"totem": {**STREAM, "senders": "n1"}},
        variants={"broken": fault, "fixed": fix({**DELIVERS, "to": "n2"}, network=repaired)},
    )
    outcome = run_scenario(f"{path}::fixed", backend="netns", folder=tmp_path / "runs")
    assert (outcome.exit_code, [doubt.code for doubt in outcome.review.doubts]) == (7, ["remaining-symptom"])


@pytest.mark.parametrize(
    ("settings", "codes"),
    [({}, ["expiry-after-end"]), ({"querier": True}, []), ({"profile": "linux-bridge"}, [])],
)
def test_short_run_that_only_a_lab_can_evaluate_is_unverified_without_a_querier(tmp_path, settings, codes):
    variants = {"base": {"network": with_command("ip link set lo up")}}
    path = write_scenario(
        tmp_path, speed=10, network=network(**settings), expect=[DELIVERS], variants=variants
    )
    outcome = run_scenario(path, backend="netns", folder=tmp_path / "runs")
    assert (outcome.exit_code, [doubt.code for doubt in outcome.review.doubts]) == (7 if codes else 0, codes)

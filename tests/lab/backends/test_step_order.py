"""A step precedes the traffic of its time, so a fault at 0s equals a fault before the traffic."""

from dataclasses import replace

import pytest

from _mcast.analysis.observations.history import History
from _mcast.analysis.observations.record import read
from _mcast.analysis.verdicts.model import Status
from _mcast.engine.runner.request import RunRequest
from _mcast.plan.build import build_all
from _mcast.plan.types.model import Action, ActionKind, End
from _mcast.review.runs import Runs
from support.scenarios.bundled import PLANS

pytestmark = [pytest.mark.lab, pytest.mark.slow, pytest.mark.usefixtures("kernel")]

DATAGRAMS = 2


def _one_variant_of_each_scenario():
    found = {}
    for name, plan in PLANS.items():
        has_receiver = bool(plan.streams and plan.streams[0].receivers)
        if has_receiver and not (plan.tools or plan.programs or plan.bulk or plan.vxlans):
            found.setdefault(plan.file, name)
    return list(found.values())


def run(plan, folder):
    with Runs(jobs=1) as runs:
        runs.submit("case", RunRequest(plan=plan, backend="virtual", parent=folder, allow_programs=True))
        outcome = runs.wait("case")
    assert outcome.error is None, outcome.error
    return outcome


def first_deliveries(plan, start_s, folder):
    """Unplug a receiver at 0s, start the streams at ``start_s``, and return what that receiver gets."""
    first = plan.streams[0]
    receiver = plan.host(next(name for name in reversed(first.receivers) if (name,) != first.senders))
    end = End(device=receiver.switch, port=receiver.port)
    fault = Action(at_s=0.0, kind=ActionKind.LINK_DOWN, text="unplug a receiver", line=0, ends=(end,))
    stream = replace(first, start_s=start_s, stop_s=start_s + DATAGRAMS * first.period_s)
    plan = replace(
        plan, speed=1.0, streams=(stream,), actions=(fault,), expectations=(), duration_s=stream.stop_s + 1
    )
    history = History(read(run(plan, folder).folder), plan)
    flows = {sender: history.flow(stream.number, sender) for sender in stream.senders}
    assert any(flow.sent for flow in flows.values())
    return {sender: flow.heard.get(receiver.name) for sender, flow in flows.items()}


@pytest.mark.parametrize("name", _one_variant_of_each_scenario())
@pytest.mark.sweep(4)
def test_fault_at_zero_equals_a_fault_before_the_traffic(name, tmp_path):
    plan = PLANS[name]
    assert first_deliveries(plan, 0.0, tmp_path / "at") == first_deliveries(plan, 1.0, tmp_path / "before")


def test_step_at_zero_precedes_a_program_unless_it_controls_the_program(tmp_path):
    path = tmp_path / "programs.scenario.yaml"
    path.write_text("""
        scenario: Steps at the start of two programs
        duration: 5s
        network: {switches: {sw1: {profile: unmanaged}}, nodes: {n: {count: 2, on: sw1}}}
        programs:
          look: {on: n1, run: [sh, -c, "cat /proc/sys/net/ipv4/ip_default_ttl; sleep 9"]}
          late: {on: n2, run: [sh, -c, "sleep 2; echo alive; sleep 9"]}
        timeline:
          - {at: 0s, linux: {node: n1, commands: [sysctl -w net.ipv4.ip_default_ttl=77]}}
          - {at: 0s, kill_program: late}
        expect: [{prints: look, line: "77"}, {never_prints: late, line: alive}]
    """)
    (plan,) = build_all(path)
    assert run(plan, tmp_path).status is Status.PASSED

"""One module is enough to plan, run and evaluate a custom kind of traffic."""

import textwrap
from dataclasses import replace

import pytest

from _mcast.analysis.observations.record import FILE_NAME, Recorder, read
from _mcast.analysis.verdicts.judge import judge
from _mcast.analysis.verdicts.model import Status
from _mcast.engine.netns.workloads.installed_programs import check_tools
from _mcast.engine.runner import plan_file
from _mcast.errors import HostError
from _mcast.plan.build import build
from _mcast.plan.serialize.text import as_json, describe
from _mcast.plan.types.implementations import Made
from _mcast.scenario.loader import load
from support.scenarios.predicted import records_of
from tests.model.recording_program import NETWORK
from tests.model.traffic.heartbeats import HeartbeatUse, PeerSilent, PlanHeartbeats, register

PULLED = """
    timeline:
      - {at: 10s, link_down: [c1, sw2]}"""


@pytest.fixture
def planned(tmp_path, monkeypatch):
    """Plans of a network whose nodes send heartbeats."""
    register(monkeypatch)

    def plan(more="timeline: []", **written):
        text = NETWORK.format(duration="30s", switch=", querier: on", more=more, **settings)
        expected = "  - {reports: alive, loss: {at_most: 10%}, exit: 0}\n"
        file = tmp_path / "heartbeats.scenario.yaml"
        file.write_text(textwrap.dedent(text) + expected, encoding="utf-8")
        (variant,) = load(file).variants
        alive = HeartbeatUse(**{"heartbeat": "all", "group": "239.192.9.9"} | written)
        traffic = variant.scenario.traffic | {"alive": alive}
        return build(replace(variant, scenario=variant.scenario.model_copy(update={"traffic": traffic})))

    settings = {"first": "sw1", "group": "239.192.0.1", "a1": "", "b1": "", "c1": ""}
    return plan


def test_custom_traffic_is_planned_printed_and_saved(planned, tmp_path):
    plan = planned(interval="2s", start="1s")
    (tool,) = plan.tools
    assert isinstance(tool, PlanHeartbeats)
    assert (tool.hosts, tool.interval_s, tool.start_s, tool.stop_s) == (("a1", "b1", "c1"), 2.0, 1.0, 30.0)
    assert "2 alive: heartbeat on a1 b1 c1, group 239.192.9.9, a heartbeat every 2 s, from 1 s" in describe(
        plan
    )
    (printed,) = as_json(plan)["tools"]
    assert (printed["tool"], printed["interval_s"]) == ("heartbeat", 2.0)
    file = tmp_path / "plan.json"
    file.write_text(plan_file.dump(plan), encoding="utf-8")
    assert plan_file.load(file) == plan


def test_model_runs_custom_traffic_and_evaluates_its_reports(planned):
    plan = planned()
    records = records_of(plan)
    assert not [one for one in records if isinstance(one, PeerSilent)]
    assert [found.status for found in judge(plan, records)] == [Status.PASSED, Status.PASSED]


def test_custom_records_round_trip(planned, tmp_path):
    records = records_of(planned(PULLED))
    silent = {(one.host, one.peer) for one in records if isinstance(one, PeerSilent)}
    assert silent == {("a1", "c1"), ("b1", "c1"), ("c1", "a1"), ("c1", "b1")}
    with Recorder(tmp_path / FILE_NAME) as recorder:
        for record in records:
            recorder.write(record)
    assert read(tmp_path) == records


def test_custom_traffic_loss_is_explained(planned):
    plan = planned(PULLED)
    *_, found = judge(plan, records_of(plan))
    assert found.status is Status.FAILED
    assert found.first_wrong is not None
    assert (found.first_wrong.receiver, found.first_wrong.at_s) == ("a1", 10.0)
    assert found.cause.startswith("The link c1 - sw2:p2 has been down since")


def test_system_tool_is_rejected_for_builtin_only_program(planned):
    plan = planned()
    (tool,) = plan.tools
    with pytest.raises(
        HostError, match=("alive has tool: system, but heartbeat is only available as a built-in")
    ):
        check_tools(replace(plan, tools=(replace(tool, made=Made.SYSTEM),)))

"""A topology change reaches every switch before the queries that it triggers."""

from pathlib import Path

from _mcast.analysis.observations.model import Igmp, Mode
from _mcast.engine.runner.predict import predict
from _mcast.plan.build import build
from _mcast.scenario.loader import load

LINK_FAILS = Path(__file__).parents[3] / "scenarios" / "spanning-tree" / "link-fails.scenario.yaml"
CHANGED_S = 90.0


def test_topology_change_reaches_all_switches_before_triggered_query() -> None:
    plan = build(load(LINK_FAILS).variant("querier-is-asked-to-ask"))
    then = [
        one
        for one in predict(plan).records
        if isinstance(one, Mode) or (isinstance(one, Igmp) and one.what == "query")
        if one.at_s == CHANGED_S
    ]
    flooding = [one for one in then if isinstance(one, Mode) and not one.snooping]
    assert {one.switch for one in flooding} == {switch.name for switch in plan.switches}
    assert then[: len(flooding)] == flooding
    assert {one.switch for one in then if isinstance(one, Mode) and one.snooping} == {"sw1", "sw2", "sw3"}

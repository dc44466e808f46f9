"""A control may use the records of another run only if that run contains it."""

import pytest

from _mcast.plan.build import build
from _mcast.plan.shared_runs import covers
from _mcast.scenario import loader
from support.scenarios.missing_querier import DELIVERS, network, write_scenario

QUERIES = {"queries": "n1", "count": 0}
TABLE = {"switch": "sw1", "at": "20s", "querier": "none"}
CASES = {
    "other-expectations": ({"expect": [{**DELIVERS, "to": "n2"}]}, {}, True),
    "other-speed": ({"speed": 10}, {}, True),
    "longer": ({"duration": "90s"}, {}, True),
    "later-step": ({"duration": "90s", "timeline": [{"at": "70s", "link_down": "n3"}]}, {}, True),
    "shorter": ({"duration": "30s"}, {}, False),
    "earlier-step": ({"duration": "90s", "timeline": [{"at": "50s", "link_down": "n3"}]}, {}, False),
    "other-network": ({"network": network(querier=True)}, {}, False),
    "other-seed": ({"seed": 2}, {}, False),
    "queries-not-recorded": ({}, {"expect": [QUERIES]}, False),
    "tables-always-recorded": ({}, {"expect": [TABLE]}, True),
}


@pytest.mark.parametrize(("recorded", "wanted", "is_covered"), CASES.values(), ids=CASES)
def test_run_covers_only_the_plans_that_it_contains(tmp_path, recorded, wanted, is_covered):
    def plan(keys):
        path = write_scenario(tmp_path, **{"duration": "60s", "seed": 1, "expect": [DELIVERS], **keys})
        return build(loader.load(path).variants[0])

    assert covers(plan(recorded), plan(wanted)) is is_covered

"""A lab reports a pass that depends on a timer which has not run out."""

import pytest

from multicast_harness import run_scenario
from support.scenarios.missing_querier import DELIVERS, network, write_scenario

pytestmark = [pytest.mark.lab, pytest.mark.slow, pytest.mark.usefixtures("kernel")]


def run(folder, **keys):
    outcome = run_scenario(write_scenario(folder, speed=1, **keys), backend="virtual", folder=folder / "runs")
    assert outcome.status.value == "passed"
    return outcome


def test_only_an_expectation_within_the_lifetime_of_a_neighbour_entry_has_an_assumption(tmp_path):
    towards_n1 = {"deliver": "mesh", "by": "unicast", "senders": "n2", "to": "n1"}
    outcome = run(
        tmp_path,
        duration="90s",
        network=network(profile="class-d"),
        traffic={"mesh": {"mesh": "all", "group": "239.1.1.1", "interval": "1s"}},
        timeline=[{"at": "8s", "silence": {"from": "n1", "to": "sw1"}}],
        expect=[
            {**towards_n1, "until": "12s", "result": "all"},
            {**towards_n1, "from": "70s", "result": "none"},
            {**towards_n1, "senders": "n1", "to": "n2", "from": "12s", "result": "none"},
        ],
    )
    assert [len(verdict.assumptions) for verdict in outcome.verdicts] == [1, 0, 0]
    assert outcome.verdicts[0].assumptions[0].code == "neighbour-timers"


@pytest.mark.parametrize(("target", "codes"), [("DROP", ["expiry-after-end"]), ("ACCEPT", [])])
def test_unanswered_query_is_a_warning_if_the_model_cannot_continue_the_run(tmp_path, target, codes):
    queried = network(querier=True)
    queried["nodes"]["n3"] = {"linux": {"commands": [f"iptables -A INPUT -p igmp -j {target}"]}}
    outcome = run(tmp_path, duration="170s", network=queried, expect=[DELIVERS])
    assert [doubt.code for doubt in outcome.review.doubts] == codes

"""The review examines every stream, cluster and difference, and does not confuse one with another."""

import pytest

from _mcast.engine.runner.predict import predict
from tests.unit.review.small_runs import DELIVERS, LOSES, LOSSY, STREAM, network, planned, reviewed_outcome

STREAMS = {
    name: {**STREAM, "group": f"239.1.1.{number}"} for number, name in enumerate(("first", "feed", "last"), 1)
}
CLUSTERS = {
    "calm": {"corosync": ["n2", "n3"], "transport": "knet", "port": 5410, "fencing": "sbd"},
    "ha": {"corosync": "n", "transport": "knet", "fencing": "sbd"},
}
CALM = {"cluster": "calm", "at": "30s", "ring": "whole", "fenced": "none"}
PULLED = {"duration": "30s", "traffic": CLUSTERS, "timeline": [{"at": "8s", "link_down": "n1"}]}
BOTH_LOSSY = {"nodes": {"n2": LOSSY["nodes"]["n3"], **LOSSY["nodes"]}}
REPAIRED = {"nodes": {"n3": {"impair": None}}}


def fixing(fault, **fix):
    return {"broken": {"role": "fault", **fault}, "fix": {"fixes": "broken", **fix}}


CASES = {
    "fencing-in-the-second-cluster": (
        {**PULLED, "expect": [CALM, {"cluster": "ha", "at": "30s", "ring": "split"}]},
        [("unexpected-fencing", "ha")],
    ),
    "early-check-of-the-second-cluster": (
        {
            **PULLED,
            "role": "control",
            "duration": "10s",
            "expect": [{**CALM, "at": "10s"}, {"cluster": "ha", "at": "9s", "ring": "whole"}],
        },
        [("early-check", "ha")],
    ),
    "symptoms-in-two-streams": (
        {
            "traffic": STREAMS,
            "variants": fixing(
                {
                    "network": BOTH_LOSSY,
                    "expect": [{"deliver": name, "result": "none"} for name in ("feed", "last")],
                },
                network=REPAIRED,
                expect=[{**DELIVERS, "to": "n3"}],
            ),
        },
        [("remaining-symptom", "feed"), ("remaining-symptom", "last"), ("lasting-harm", "first")],
    ),
    "reductions-in-the-last-stream": (
        {
            "traffic": STREAMS,
            "variants": fixing(
                {"network": LOSSY, "expect": [LOSES]},
                network=REPAIRED,
                traffic={"first": {"size": 60}, "last": {"size": 60, "rate": "0.5/s", "receivers": "n3"}},
                expect=[DELIVERS, {**DELIVERS, "deliver": "last"}],
            ),
        },
        [("reduced-traffic", "last")] * 3,
    ),
    "removal-after-another-difference": (
        {
            "network": network("class-c", querier={"version": 2}),
            "variants": fixing(
                {"network": LOSSY, "expect": [LOSES]},
                network={"switches": {"sw": {"profile": "juniper-ex", "querier": True}}, **REPAIRED},
                expect=[DELIVERS],
            ),
        },
        [("unnamed-removal", "")],
    ),
    "lost-unicast": (
        {
            "network": {
                **network(),
                "nodes": {**network()["nodes"], "n3": {"impair": {"loss": "100%", "only": "unicast"}}},
            },
            "traffic": {"feed": {"mesh": "all", "group": "239.1.1.1"}},
            "expect": [DELIVERS],
        },
        [("lasting-harm", "feed")],
    ),
}


@pytest.mark.parametrize(("keys", "doubts"), CASES.values(), ids=CASES)
def test_each_doubt_names_its_own_traffic(keys, doubts):
    variant, plan = planned(**keys)
    outcome = reviewed_outcome(predict(plan), variant)
    assert outcome.status.value == "passed"
    assert [(doubt.code, doubt.parameter("traffic")) for doubt in outcome.review.doubts] == doubts

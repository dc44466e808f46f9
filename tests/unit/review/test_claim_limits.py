"""The harms that lie within the claim of a variant, with one row for each case."""

import pytest

from _mcast.assumptions import AssumptionCode
from _mcast.review.continuation import Continuation
from _mcast.review.lasting_harm import find_lasting_harms
from tests.unit.review.small_runs import DELIVERS, LOSES, LOSSY, STREAM, network, predicted

TO_N2 = {**DELIVERS, "to": "n2"}
BOUNDED = {**TO_N2, "until": "10s"}
N3_EXPIRES = network(
    "class-c", membership_interval="20s", router_port_interval="15s", static_groups={STREAM["group"]: "n2"}
)
N3_LOSES = {**network(), "nodes": {**network()["nodes"], **LOSSY["nodes"]}}
TWO_STREAMS = {"feed": STREAM, "other": {**STREAM, "group": "239.1.1.2"}}
CARDS = {"eth0": {"on": "a"}, "eth1": {"on": "b"}}
TWO_LINKS = {
    "network": {
        "switches": {"a": {"profile": "unmanaged"}, "b": {"profile": "unmanaged"}},
        "nodes": {"n": {"count": 3, "nics": CARDS}},
    },
    "role": "fix",
    "traffic": {"ha": {"corosync": "n", "transport": "knet", "links": ["eth0", "eth1"]}},
    "expect": [{"cluster": "ha", "at": "7s", "ring": "whole"}],
}
DEAF = {
    "duration": "12s",
    "traffic": {"ha": {"corosync": "n", "transport": "udp", "messages": "20/m"}},
    "timeline": [{"at": "3s", "silence": {"from": "sw", "to": "n3", "only": "multicast"}}],
}
WHOLE = {"cluster": "ha", "at": "2s", "ring": "whole"}


def harms_of(keys, doubts=()):
    variant, history = predicted(**keys)
    found = find_lasting_harms(variant, history, Continuation(variant, history.plan), doubts)
    return [" ".join(map(doubt.parameter, ("traffic", "harm", "nodes"))) for doubt in found]


CASES = {
    "open-ended": ({"network": N3_EXPIRES, "expect": [BOUNDED, TO_N2]}, ["feed loss n3"]),
    "bounded": ({"network": N3_EXPIRES, "expect": [BOUNDED]}, []),
    "bounded-fix": ({"network": N3_EXPIRES, "expect": [BOUNDED], "role": "fix"}, ["feed loss n3"]),
    "bounded-but-within-the-run": ({"network": N3_LOSES, "expect": [BOUNDED]}, ["feed loss n3"]),
    "fault": ({"network": N3_LOSES, "expect": [TO_N2], "role": "fault"}, []),
    "stated-for-one-stream": (
        {"network": N3_LOSES, "traffic": TWO_STREAMS, "expect": [LOSES]},
        ["other loss n3"],
    ),
    "stated-for-one-sender": (
        {
            "network": N3_LOSES,
            "traffic": {"feed": {**STREAM, "senders": ["n1", "n2"]}},
            "expect": [{**LOSES, "senders": "n1"}],
        },
        ["feed loss n3"],
    ),
    "stream-has-stopped": (
        {"network": N3_LOSES, "traffic": {"feed": {**STREAM, "stop": "6s"}}, "expect": [TO_N2]},
        [],
    ),
    "both-links-unplugged": (
        {
            **TWO_LINKS,
            "timeline": [{"at": "8s", "link_down": cable} for cable in (["n3", "a"], ["n3.eth1", "b"])],
        },
        [],
    ),
    "redundancy-fails": (
        {
            **TWO_LINKS,
            "timeline": [
                {"at": "8s", "link_down": ["n3", "a"]},
                {"at": "8s", "silence": {"from": "b", "to": "n3.eth1"}},
            ],
        },
        ["ha no-quorum n3"],
    ),
    "stall": ({**DEAF, "expect": [WHOLE]}, ["ha stall n3"]),
    "stall-with-reported-loss": (
        {**DEAF, "expect": [WHOLE, {"reports": "ha", "loss": {"at_least": "10%"}}]},
        [],
    ),
}


@pytest.mark.parametrize(("keys", "harms"), CASES.values(), ids=CASES)
def test_harm_is_reported_within_the_claim_of_a_variant(keys, harms):
    assert harms_of(keys) == harms


def test_any_warning_about_the_same_receiver_replaces_the_harm():
    code = AssumptionCode.REMAINING_SYMPTOM
    doubts = [
        code.assumption(file="a", reason="a reason", traffic="feed", nodes=node) for node in ("n2", "n3")
    ]
    keys = {"network": N3_LOSES, "expect": [TO_N2]}
    assert (harms_of(keys, doubts[:1]), harms_of(keys, doubts)) == (["feed loss n3"], [])

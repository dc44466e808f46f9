"""The length of a continued run, and the expectations that can fail in it, with one row for each case."""

from dataclasses import replace

import pytest

from _mcast.analysis.observations.history import History
from _mcast.analysis.observations.model import Igmp
from _mcast.engine.runner.predict import predict
from _mcast.review.continuation import Continuation
from _mcast.review.expiry import find_late_expiry, may_expire_later
from tests.unit.review.small_runs import DELIVERS, STREAM, network, planned, predicted

SHORT_TIMERS = {"membership_interval": "20s", "router_port_interval": "20s"}
FAST_QUERIER = {"query_interval": "8s", "max_response": "1s"}
MESH = {"feed": {"mesh": "all", "group": "239.1.1.1"}}
OMPING = {"ping": {"omping": "all"}}
WHOLE = {"cluster": "ha", "from": "5s", "ring": "whole"}


def snooping(**settings):
    return network("class-c", **SHORT_TIMERS, **settings)


def cluster(transport):
    return {"ha": {"corosync": "n", "transport": transport}}


@pytest.mark.parametrize(
    ("keys", "until_s"),
    [
        ({}, 10),
        ({"timeline": [{"at": "5s", "link_down": "n2"}]}, 65),
        ({"network": snooping()}, 80),
        ({"network": snooping(snooping=False)}, 10),
        ({"network": snooping(), "timeline": [{"at": "5s", "link_down": "n2"}]}, 85),
        ({"network": snooping(), "duration": "90s"}, 90),
        ({"network": snooping(querier=FAST_QUERIER)}, 80),
        ({"network": snooping(querier={"query_interval": "16s"})}, 96),
        ({"network": network("class-c", querier=True)}, 320),
        ({"network": network("class-c", router_port_interval="100s", querier=True)}, 341),
        ({"network": snooping(), "traffic": OMPING}, 80),
        ({"network": snooping(), "traffic": cluster("udp")}, 80),
        ({"network": snooping(), "traffic": cluster("knet")}, 39),
    ],
)
def test_continued_run_outlasts_the_timers_that_can_affect_its_traffic(keys, until_s):
    assert Continuation(*planned(**keys)).until_s == until_s


@pytest.mark.parametrize(
    ("expectation", "keys", "expected"),
    [
        (DELIVERS, {}, True),
        (DELIVERS, {"role": "fault"}, False),
        (DELIVERS, {"duration": "30s"}, False),
        (DELIVERS, {"traffic": {"feed": {**STREAM, "stop": "8s"}}}, False),
        ({**DELIVERS, "until": "10s"}, {}, False),
        ({**DELIVERS, "until": "10s"}, {"role": "fix"}, False),
        (
            {**DELIVERS, "until": "25s"},
            {"role": "fix", "duration": "30s", "timeline": [{"at": "15s", "restart_node": "n2"}]},
            True,
        ),
        (
            {**DELIVERS, "until": "25s"},
            {"duration": "30s", "timeline": [{"at": "15s", "restart_node": "n2"}]},
            False,
        ),
        ({**DELIVERS, "result": "none"}, {}, False),
        ({**DELIVERS, "result": {"loss": {"at_least": "1%", "at_most": "9%"}}}, {}, False),
        ({**DELIVERS, "result": {"loss": {"at_most": "100%"}}}, {}, False),
        ({**DELIVERS, "by": "unicast"}, {"traffic": MESH}, False),
        ({"silence": "feed", "at_most": "3s"}, {}, True),
        ({"silence": "feed", "at_least": "3s"}, {}, False),
        ({"heals": "feed", "after": "1s", "within": "1s"}, {}, True),
        ({"load": "non-members", "at_most": "1%"}, {}, False),
        ({"reports": "ping", "loss": {"at_most": "0%"}}, {"traffic": OMPING}, True),
        ({"reports": "ping", "loss": {"at_least": "1%", "at_most": "9%"}}, {"traffic": OMPING}, False),
        ({"reports": "ping", "loss": {"at_most": "100%"}}, {"traffic": OMPING}, False),
        (WHOLE, {"traffic": cluster("udp")}, True),
        (WHOLE, {"traffic": cluster("knet")}, False),
        ({**WHOLE, "ring": "split"}, {"traffic": cluster("udp")}, False),
        ({**WHOLE, "quorate": "none"}, {"traffic": cluster("udp")}, False),
    ],
)
def test_only_an_open_ended_demand_for_multicast_can_fail_later(expectation, keys, expected):
    assert may_expire_later(*planned(network=snooping(), expect=[expectation], **keys)) is expected


@pytest.mark.parametrize(
    ("settings", "expectation", "switches"),
    [
        ({}, DELIVERS, ["sw"]),
        ({}, {"silence": "feed", "at_most": "3s"}, ["sw"]),
        ({"unregistered": "flood"}, DELIVERS, []),
        ({"querier": FAST_QUERIER}, DELIVERS, []),
    ],
)
def test_expiry_is_reported_if_the_continued_run_fails(settings, expectation, switches):
    variant, history = predicted(network=snooping(**settings), expect=[expectation])
    doubts = find_late_expiry(variant, history, Continuation(variant, history.plan))
    assert [doubt.parameter("switch") for doubt in doubts] == switches


@pytest.mark.parametrize(
    ("switch", "answering", "switches"),
    [
        ({}, (), ["sw"]),
        ({"unregistered": "flood"}, (), []),
        ({"profile": "linux-bridge"}, (), []),
        ({"querier": FAST_QUERIER}, ("p1", "p2", "p3"), []),
        ({"querier": FAST_QUERIER}, ("p1", "p2"), ["sw"]),
        ({"querier": FAST_QUERIER, "router_ports": "n3"}, ("p1", "p2"), []),
    ],
)
def test_expiry_without_a_continued_run_needs_a_sign_in_the_run(switch, answering, switches):
    variant, plan = planned(
        network=network(**{"profile": "class-c", **switch}), duration="50s", expect=[DELIVERS]
    )
    # A lab records the reports that renew a membership, whereas the model omits them.
    report = Igmp(at_s=19.0, switch="sw", port="", what="report v2", source="", group=STREAM["group"])
    *records, ended = predict(plan).records
    history = History((*records, *(replace(report, port=port) for port in answering), ended), plan)
    unsupported = Continuation(variant, plan)
    unsupported.records = ()
    assert [
        doubt.parameter("switch") for doubt in find_late_expiry(variant, history, unsupported)
    ] == switches

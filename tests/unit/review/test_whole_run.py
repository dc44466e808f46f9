"""The review of a fix examines its whole run, and every kind of expectation of its fault."""

from dataclasses import replace

import pytest

from _mcast.analysis.observations.connection_log import connections_record
from _mcast.analysis.observations.history import History
from _mcast.engine.runner.predict import predict
from _mcast.reporting.text.outcomes import data
from _mcast.review.clusters import find_split_brains
from _mcast.review.conclusion import with_stored_review
from _mcast.review.outages import describe_outages
from _mcast.review.symptoms import find_remaining_symptoms
from tests.unit.review.small_runs import (
    DELIVERS,
    LOSES,
    LOSSY,
    STREAM,
    network,
    planned,
    predicted,
    reviewed_outcome,
)

CLUSTER = {"corosync": "n", "transport": "knet"}
CHECKS_N2 = {**DELIVERS, "to": "n2"}


def outage(node, from_s, until_s):
    return [{"at": f"{from_s}s", "link_down": node}, {"at": f"{until_s}s", "link_up": node}]


def symptoms(fault, history):
    return [
        (item.parameter("traffic"), item.parameter("nodes"))
        for item in find_remaining_symptoms(fault, history)
    ]


@pytest.mark.parametrize(
    ("quorum", "checks", "count"),
    [
        ({"two_node": True}, [{"from": "15s", "until": "58s", "quorate": "all"}], 1),
        ({"two_node": True}, [{"at": "58s", "ring": "whole"}], 1),
        ({"two_node": True}, [{"at": "35s", "ring": "split"}], 0),
        ({}, [{"at": "58s", "ring": "whole"}], 0),
    ],
    ids=["inside-a-period", "between-checks", "stated", "split-without-quorum"],
)
def test_temporary_split_brain_needs_an_expectation(quorum, checks, count):
    _, history = predicted(
        duration="60s",
        traffic={"ha": {**CLUSTER, "corosync": ["n1", "n2"], **quorum}},
        timeline=outage("n1", 20, 40),
        expect=[{"cluster": "ha", **check} for check in checks],
    )
    assert len(list(find_split_brains(history))) == count


def test_single_node_rings_at_the_start_are_not_a_split_brain():
    traffic = {"ha": {**CLUSTER, "corosync": ["n1", "n2"], "two_node": True, "wait_for_all": False}}
    _, history = predicted(
        duration="20s", traffic=traffic, expect=[{"cluster": "ha", "at": "19s", "ring": "whole"}]
    )
    assert list(find_split_brains(history)) == []


SYMPTOMS = {
    "discovery": ({"pattern": "mdns"}, {"found": "other", "by": "n3", "others": "none"}, "n3"),
    "probe": (
        {"omping": "n", "count": 5},
        {"reports": "other", "to": "n3", "loss": {"at_least": "90%"}},
        "n3",
    ),
    "cluster": (CLUSTER, {"cluster": "other", "at": "19s", "quorate": ["n1", "n2"]}, "n1 n2 n3"),
    "silence": ({**STREAM, "group": "239.1.1.2"}, {"silence": "other", "to": "n3", "at_least": "5s"}, "n3"),
}


@pytest.mark.parametrize("is_repaired", [False, True])
@pytest.mark.parametrize(("traffic", "symptom", "nodes"), SYMPTOMS.values(), ids=SYMPTOMS)
def test_unchecked_symptom_of_any_traffic_is_reported_unless_it_is_gone(traffic, symptom, nodes, is_repaired):
    _, fault = planned(duration="20s", traffic={"other": traffic}, expect=[symptom])
    # The additional stream gives the traffic another number than it has in the fault.
    base = {"duration": "20s", "traffic": {"feed": STREAM, "other": traffic}}
    fix = {"network": {} if is_repaired else LOSSY, "expect": [CHECKS_N2]}
    assert symptoms(fault, predicted(**base, variants={"fix": fix})[1]) == (
        [] if is_repaired else [("other", nodes)]
    )
    stated = {"network": LOSSY, "expect": [symptom]}
    assert symptoms(fault, predicted(**base, variants={"fix": stated})[1]) == []


@pytest.mark.parametrize(
    ("probes", "failed", "found"),
    [(["5s"], [("n3", "n2")], True), (["8s"], [("n3", "n2")], True), (["8s"], [], False), ([], [], True)],
    ids=["still-blocked", "blocked-at-another-time", "repaired", "never-probed"],
)
def test_blocked_connection_must_be_shown_to_work(probes, failed, found):
    connections = {"connections": {"n2": "10.77.0.2"}, "from": "n3", "protocol": "tcp", "port": 5432}
    _, fault = planned(traffic={"db": connections}, expect=[{"connects": "db", "at": "5s", "result": "none"}])
    _, fix = planned(traffic={"feed": STREAM, "db": {**connections, "at": probes}}, expect=[DELIVERS])
    records = [connections_record("db", at_s, failed) for at_s in fix.connections[0].times_s]
    assert symptoms(fault, History(records, fix)) == ([("db", "n2")] if found else [])


@pytest.mark.parametrize(("harms", "found"), [([], [("the tables", "sw")]), ([LOSES], [])])
def test_switch_state_is_a_symptom_only_if_the_fault_states_no_harm(harms, found):
    base = {"network": network("class-c")}
    _, fault = planned(**base, expect=[{"switch": "sw", "at": "5s", "querier": "none"}, *harms])
    assert symptoms(fault, predicted(**base, expect=[DELIVERS])[1]) == found


@pytest.mark.parametrize(
    ("timeline", "checks", "count"),
    [
        (outage("n3", 50, 80), [], 1),
        (outage("n3", 50, 80), [{"at": "70s", "ring": "split"}], 0),
        (outage("n3", 20, 50), [], 0),
        ([{"at": "50s", "shutdown": "n3"}, {"at": "80s", "boot": "n3"}], [], 0),
    ],
    ids=["moved", "stated", "shortened", "node-is-off"],
)
def test_cluster_outage_that_a_fix_only_postpones_remains(timeline, checks, count):
    base = {"duration": "100s", "traffic": {"ha": CLUSTER}}
    _, fault = planned(**base, expect=[{"cluster": "ha", "at": "40s", "quorate": ["n1", "n2"]}])
    checks = [{"at": "15s", "ring": "whole"}, *checks, {"at": "99s", "ring": "whole"}]
    _, history = predicted(**base, timeline=timeline, expect=[{"cluster": "ha", **check} for check in checks])
    assert len(symptoms(fault, history)) == count


@pytest.mark.parametrize(
    ("timeline", "checks", "lines"),
    [
        (outage("n1", 9.5, 39.5), [], ["feed does not reach n2 and n3 from 10.0 s to 40.0 s"]),
        (outage("n1", 9.5, 24.5), [], []),
        (
            outage("n1", 9.5, 39.5),
            [{**LOSES, "from": "15s", "until": "30s"}],
            ["feed does not reach n2 from 10.0 s to 40.0 s"],
        ),
    ],
    ids=["long", "short", "covered-for-one-host"],
)
def test_long_stream_outage_is_described_unless_an_expectation_covers_it(timeline, checks, lines):
    _, history = predicted(duration="60s", timeline=timeline, expect=[{**DELIVERS, "from": "40s"}, *checks])
    assert describe_outages(history) == tuple(f"unchecked outage: {line}" for line in lines)


@pytest.mark.parametrize(
    ("checks", "count"), [([], 1), ([{"cluster": "ha", "at": "35s", "ring": "split"}], 0)]
)
def test_long_loss_of_quorum_is_described_unless_an_expectation_covers_it(checks, count):
    checks = [*checks, {"cluster": "ha", "at": "59s", "ring": "whole"}]
    _, history = predicted(
        duration="60s", traffic={"ha": CLUSTER}, timeline=outage("n3", 15, 45), expect=checks
    )
    assert ["no working quorum on n3 " in line for line in describe_outages(history)] == [True] * count


def test_outage_is_reported_and_stored_without_withholding_the_pass(tmp_path):
    down, up = outage("n3", 5, 35)
    variants = {
        "broken": {"role": "fault", "timeline": [down], "expect": [{**LOSES, "from": "6s"}]},
        "fix": {"fixes": "broken", "timeline": [up], "expect": [{**DELIVERS, "from": "40s"}]},
    }
    variant, plan = planned(duration="50s", variants=variants)
    prediction = predict(plan)
    stored = replace(prediction.outcome, folder=tmp_path)
    outcome = reviewed_outcome(replace(prediction, outcome=stored), variant)
    (line,) = outcome.review.outages
    assert (outcome.status.value, outcome.review.doubts) == ("passed", ())
    assert data(outcome)["outages"] == [line]
    assert outcome.review.summary.endswith(line)
    assert with_stored_review(stored, tmp_path).review.outages == (line,)


def test_expected_loss_from_one_sender_does_not_excuse_another_sender():
    def doubts(*senders):
        checks = [{**LOSES, "senders": sender} for sender in senders]
        variant, plan = planned(
            traffic={"feed": {**STREAM, "senders": ["n1", "n2"]}},
            variants={"a": {"network": LOSSY, "expect": checks}},
        )
        return [doubt.code for doubt in reviewed_outcome(predict(plan), variant).review.doubts]

    assert (doubts("n1"), doubts("n1", "n2")) == (["lasting-harm"], [])


def test_every_open_ended_expectation_is_continued():
    traffic = {"flooded": {**STREAM, "group": "224.0.0.200"}, "feed": STREAM}
    checks = [{**DELIVERS, "deliver": "flooded"}, DELIVERS]
    variant, plan = planned(network=network("class-c"), traffic=traffic, expect=checks)
    (doubt,) = reviewed_outcome(predict(plan), variant).review.doubts
    assert (doubt.code, doubt.line) == ("expiry-after-end", plan.expectations[1].where.line)

"""The timers and events of a cluster that a passing run has missed, with one row for each case."""

import re

import pytest

from _mcast.review import clusters, coverage
from tests.unit.review.small_runs import network, planned, predicted

DEVICE = {"corosync": ["n1", "n2"], "quorum_device": "n3"}
PULL = [{"at": "8s", "link_down": "n1"}]


def scenario(steps, *checks, **cluster):
    traffic = {"ha": {"corosync": "n", "transport": "knet", **cluster}}
    expect = [{"cluster": "ha", **check} for check in checks]
    duration = max((check["at"] for check in checks), key=lambda at: float(at[:-1]))
    return {
        "network": network(),
        "traffic": traffic,
        "timeline": steps,
        "expect": expect,
        "duration": duration,
    }


@pytest.mark.parametrize(
    ("steps", "check", "cluster", "timer"),
    [
        (PULL, {"at": "9s", "ring": "whole"}, {}, "the token timeout"),
        (PULL, {"at": "13s", "ring": "whole"}, {}, "the consensus timeout"),
        (PULL, {"at": "17s", "ring": "split"}, {}, None),
        (PULL, {"at": "17s", "ring": "split"}, {"fencing": "proxmox"}, "the fencing timer of n1"),
        ([{"at": "8s", "shutdown": "n1"}], {"at": "10s", "ring": "whole"}, {}, None),
        (
            [{"at": "8s", "impair": {"between": ["n1", "sw"], "delay": "1ms"}}],
            {"at": "13s", "ring": "whole"},
            {},
            None,
        ),
        (
            [{"at": "8s", "impair": {"between": ["n1", "sw"], "delay": "1ms"}}],
            {"at": "13s", "links": "up"},
            {"links": [{"on": "eth0", "ping_interval": "1s", "ping_timeout": "5s"}]},
            "the ping timeout of link 0",
        ),
        (
            [{"at": "8s", "link_down": "n3"}],
            {"at": "13s", "device_vote": "all"},
            DEVICE,
            "the heartbeat of the quorum device",
        ),
        ([{"at": "8s", "link_down": "n3"}], {"at": "13s", "quorate": "all"}, DEVICE, None),
        (
            [{"at": "8s", "crash": "n1"}, {"at": "8s", "crash": "n3"}],
            {"at": "17s", "quorate": ["n2"]},
            DEVICE,
            "the sync_timeout of the quorum device",
        ),
    ],
)
def test_check_is_early_while_a_timer_runs(steps, check, cluster, timer):
    _, history = predicted(**scenario(steps, {"at": "7s", "ring": "whole"}, check, **cluster))
    doubts = clusters.find_early_checks(history, lambda: None)
    timers = [re.search("because (.*) has not", doubt.reason)[1] for doubt in doubts]
    assert timers == ([timer] if timer else [])


@pytest.mark.parametrize(("at", "expected"), [("15s", True), ("18s", False), ("7s", False)])
def test_plan_may_end_early_if_no_new_ring_can_follow_its_last_fault(at, expected):
    keys = scenario(PULL, {"at": at, "ring": "whole"}) | {"duration": "20s"}
    assert clusters.may_end_early(planned(**keys)[1]) is expected


@pytest.mark.parametrize(
    ("steps", "check", "count"),
    [
        ([{"at": "8s", "crash": "n1"}], {"ring": "whole", "new_rings": {"at_most": 9}}, 1),
        ([{"at": "8s", "crash": "n1"}], {"quorate": "all", "new_rings": {"at_most": 9}}, 0),
        ([{"at": "8s", "crash": "n1"}], {"ring": "whole", "new_rings": {"at_least": 1}}, 0),
        ([], {"ring": "whole", "new_rings": 0}, 0),
    ],
)
def test_state_is_unchecked_if_it_differed_after_since(steps, check, count):
    variant, history = predicted(
        **scenario(steps, {"at": "7s", "ring": "whole"}, {"since": "7s", "at": "18s", **check})
    )
    assert len(list(clusters.find_unchecked_states(variant, history))) == count


@pytest.mark.parametrize(
    ("earlier", "count"),
    [({"at": "7s", "ring": {"n1": ["n2"]}}, 1), ({"at": "17s", "ring": "split"}, 0)],
)
def test_split_brain_needs_a_statement_of_its_rings(earlier, count):
    keys = scenario(PULL, earlier, {"at": "18s", "quorate": "all"}, corosync=["n1", "n2"], two_node=True)
    assert len(list(clusters.find_split_brains(predicted(**keys)[1]))) == count


@pytest.mark.parametrize(
    ("other", "count"),
    [
        ({"cluster": "ha", "at": "5s", "ring": "whole"}, 1),
        ({"cluster": "ha", "at": "25s", "longest_pause": {"at_least": "10s"}}, 0),
        ({"reports": "ha", "loss": {"at_least": "10%"}}, 0),
        ({"reports": "ha", "loss": {"at_most": "99%"}}, 1),
    ],
)
def test_stall_needs_a_bound_or_a_reported_loss(other, count):
    deaf = [{"at": "8s", "silence": {"from": "sw", "to": "n3", "only": "multicast"}}]
    keys = scenario(deaf, {"at": "25s", "ring": "whole"}, transport="udp")
    variant, history = predicted(**keys | {"expect": [*keys["expect"], other]})
    assert len(list(clusters.find_unexpected_stalls(variant, history))) == count


@pytest.mark.parametrize(("fenced", "nodes"), [({}, ["n1"]), ({"fenced": ["n1"]}, [])])
def test_fencing_must_be_listed(fenced, nodes):
    variant, history = predicted(**scenario(PULL, {"at": "30s", "ring": "split", **fenced}, fencing="sbd"))
    assert [doubt.parameter("nodes") for doubt in coverage.find_unexpected_fencing(variant, history)] == nodes

"""The decisions of the review that depend on a second fault, switch or node, or on the end of a period."""

from dataclasses import replace
from pathlib import Path

import pytest

from _mcast.analysis.observations.history import History
from _mcast.analysis.observations.model import ClusterFormed
from _mcast.analysis.verdicts.model import Status
from _mcast.engine.runner.findings import Control, ControlState, Review
from _mcast.engine.runner.outcome import Outcome
from _mcast.engine.runner.predict import predict
from _mcast.engine.runner.request import RunRequest
from _mcast.errors import LabError
from _mcast.plan.types.model import ActionKind
from _mcast.review.cluster_harms import find_cluster_harms
from _mcast.review.clusters import find_early_checks, find_unexpected_stalls
from _mcast.review.continuation import Continuation
from _mcast.review.control_labs import ControlLabs
from _mcast.review.controls import plan_lab_controls, with_lab_controls
from _mcast.review.coverage import find_unexpected_fencing
from _mcast.review.expiry import may_expire_later
from _mcast.review.guessed_failures import find_guessed_failure
from _mcast.review.harms import is_unplugged
from _mcast.review.lasting_harm import find_lasting_harms
from support.tables import row
from tests.unit.review.small_runs import DELIVERS, LOSES, LOSSY, STREAM, network, planned, predicted

FAULT = {"role": "fault", "network": LOSSY, "expect": [LOSES]}
SHORT_TIMERS = {"membership_interval": "20s", "router_port_interval": "20s"}
PULL = {"at": "8s", "link_down": "n1"}
KNET = {"corosync": "n", "transport": "knet"}


def open_fix(faults, **change):
    """Return a fix, and the outcome of a lab whose controls the model has left open."""
    variant, plan = planned(variants={**faults, "fix": {"role": "fix", "expect": [DELIVERS], **change}})
    controls = tuple(Control(fault=name, state=ControlState.UNEVALUATED, backend="model") for name in faults)
    review = Review(controls=controls)
    return variant, Outcome(
        plan=plan, backend="netns", status=Status.PASSED, review=review, folder=Path("fix")
    )


def test_second_open_control_gets_the_lab_if_the_first_fault_lacks_the_checked_stream():
    other = {**FAULT, "traffic": {"feed": None, "other": STREAM}, "expect": [{**LOSES, "deliver": "other"}]}
    variant, outcome = open_fix({"one": other, "two": FAULT})
    assert [plan.variant for plan in plan_lab_controls(variant, outcome.plan, outcome.review)] == ["two"]


@pytest.mark.parametrize("unfinished", ["broken", "fix"])
def test_control_stays_open_with_the_error_of_its_unfinished_run(unfinished):
    variant, outcome = open_fix({"broken": FAULT}, network={"nodes": {"n2": {"mtu": 1400}}})

    def run(plan):
        if plan.variant == unfinished:
            return Outcome(plan=plan, backend="netns", error=LabError("no lab"))
        return predict(plan).outcome

    (control,) = with_lab_controls(variant, outcome, run).review.controls
    assert (control.state, control.reason) == ("unevaluated", "no lab")


class QueuePool(dict):
    """A pool that only records the queued requests."""

    enqueue = dict.__setitem__


@pytest.mark.parametrize(
    ("fault", "backend", "count"),
    [
        row("the same fault on the same backend shares the lab", "one", "netns", 1),
        row("another backend may behave differently", "one", "mininet", 2),
        row("another fault has its own lab", "two", "netns", 2),
    ],
)
def test_second_fix_reuses_only_the_lab_of_its_own_control(fault, backend, count):
    pool = QueuePool()
    labs = ControlLabs(pool)
    for key, (name, lab_backend) in {"a": ("one", "netns"), "b": (fault, backend)}.items():
        variant, outcome = open_fix({name: FAULT})
        labs.add(key, RunRequest(plan=outcome.plan, variant=variant, backend=lab_backend, parent=Path()))
        labs.start_after(key, outcome)
    assert len(pool) == count


@pytest.mark.parametrize(("name", "expected"), [("unicast", False), ("multicast", True)])
def test_expiry_concerns_the_transport_of_the_checked_cluster(name, expected):
    traffic = {"unicast": {**KNET, "port": 5410}, "multicast": {**KNET, "transport": "udp"}}
    check = {"cluster": name, "from": "5s", "ring": "whole"}
    keys = {"network": network("class-c", **SHORT_TIMERS), "traffic": traffic, "expect": [check]}
    assert may_expire_later(*planned(**keys)) is expected


def test_guessed_failure_is_tested_without_the_snooping_of_any_switch():
    devices = network("class-c", **SHORT_TIMERS)
    devices["switches"] = {"first": {"profile": "unmanaged"}, **devices["switches"]}
    guess = {"kind": "guess", "code": "generic-switch", "file": "a", "reason": "a guess"}
    assumptions = [{**guess, "parameters": {"withholds": "failure"}}]
    _, plan = planned(network=devices, duration="30s", expect=[DELIVERS], assumptions=assumptions)
    assert [doubt.code for doubt in find_guessed_failure(predict(plan).outcome)] == ["predicted-failure"]


@pytest.mark.parametrize(
    ("at", "keys", "needs_longer_run"),
    [
        row("a loss within the run is reported", "7s", {}, [False]),
        row("a loss in the last second follows a limited claim", "9.5s", {}, []),
        row("a fix needs a longer run to state that loss", "9.5s", {"role": "fix"}, [True]),
    ],
)
def test_harm_in_the_last_second_counts_as_following_the_run(at, keys, needs_longer_run):
    variant, history = predicted(
        timeline=[{"at": at, "silence": {"from": "sw", "to": "n3"}}],
        expect=[{**DELIVERS, "until": "5s"}],
        **keys,
    )
    harms = find_lasting_harms(variant, history, Continuation(variant, history.plan), ())
    assert ['set "duration' in harm.reason for harm in harms] == needs_longer_run


@pytest.mark.parametrize(("kind", "expected"), [(ActionKind.LINK_UP, False), (ActionKind.IMPAIR, True)])
def test_only_a_link_up_reconnects_the_ends_of_a_pulled_cable(kind, expected):
    _, plan = planned(timeline=[PULL])
    (pull,) = plan.actions
    assert is_unplugged(replace(plan, actions=(pull, replace(pull, kind=kind))), "n1") is expected


@pytest.mark.parametrize(
    ("stated", "kinds"),
    [
        row("the loss of quorum is implied by the fencing", {"at": "2s", "ring": "whole"}, ["fencing"]),
        row("a stated fencing covers both harms", {"at": "30s", "fenced": ["n1"]}, []),
    ],
)
def test_only_the_most_serious_harm_of_a_node_is_reported(stated, kinds):
    _, history = predicted(
        duration="30s",
        traffic={"ha": {**KNET, "fencing": "sbd"}},
        timeline=[{"at": "3s", "silence": {"from": "sw", "to": "n1"}}],
        expect=[{"cluster": "ha", **stated}],
    )
    assert [harm.kind for harm in find_cluster_harms(history.plan, history)] == kinds


@pytest.mark.parametrize("node", ["n1", "n2", "n3"])
def test_check_is_early_while_any_node_has_lost_the_token_without_a_new_ring(node):
    check = {"cluster": "ha", "at": "17s", "ring": "split"}
    _, plan = planned(duration="17s", traffic={"ha": KNET}, timeline=[PULL], expect=[check])
    records = predict(plan).records
    rings = [record for record in records if isinstance(record, ClusterFormed) and record.at_s > 8]
    history = History([record for record in records if record not in rings or record.host != node], plan)
    (doubt,) = find_early_checks(history, lambda: None)
    assert "the consensus timeout" in doubt.reason


DEAF = [{"at": "3s", "silence": {"from": "sw", "to": node, "only": "multicast"}} for node in ("n2", "n3")]
CRASH = {"at": "35s", "crash": "n1"}


@pytest.mark.parametrize(
    ("steps", "end", "nodes"),
    [
        row("every stalled node is named", [], "20s", ["n2 n3"]),
        row("a check after the new ring concerns only the recovery", [CRASH], "45s", []),
    ],
)
def test_stall_is_reported_unless_a_new_ring_ends_it_before_the_check(steps, end, nodes):
    variant, history = predicted(
        duration=end,
        traffic={"ha": {**KNET, "transport": "udp"}},
        timeline=[*DEAF, *steps],
        expect=[{"cluster": "ha", "at": end, "ring": "whole"}],
    )
    assert [doubt.parameter("nodes") for doubt in find_unexpected_stalls(variant, history)] == nodes


def test_fencing_of_the_last_node_must_be_listed():
    variant, history = predicted(
        duration="30s",
        traffic={"ha": {**KNET, "fencing": "sbd"}},
        timeline=[{**PULL, "link_down": "n3"}],
        expect=[{"cluster": "ha", "at": "30s", "ring": "split"}],
    )
    assert [doubt.parameter("nodes") for doubt in find_unexpected_fencing(variant, history)] == ["n3"]


def test_split_brain_begins_with_the_last_ring():
    traffic = {"ha": {**KNET, "corosync": ["n1", "n2"], "two_node": True}}
    _, history = predicted(duration="20s", traffic=traffic, timeline=[PULL])
    harms = find_cluster_harms(history.plan, history)
    assert {(harm.kind, harm.onset.since_s > 8) for harm in harms} == {("split-brain", True)}


def test_continued_run_covers_the_multicast_of_the_second_cluster():
    traffic = {"unicast": {**KNET, "port": 5410}, "multicast": {**KNET, "transport": "udp"}}
    assert Continuation(*planned(network=network("class-c", **SHORT_TIMERS), traffic=traffic)).until_s == 80


def test_continued_run_covers_the_querier_of_any_node():
    ends_s = []
    for node in ("n1", "n3"):
        devices = network("class-c", **SHORT_TIMERS)
        devices["nodes"][node] = {"querier": True}
        ends_s.append(Continuation(*planned(network=devices)).until_s)
    assert ends_s[0] == ends_s[1] > 80

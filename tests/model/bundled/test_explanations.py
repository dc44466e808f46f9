"""For every shipped scenario, the traced path agrees with the predicted deliveries and gives a reason."""

import re

import pytest

from _mcast.analysis.explanation import HopKind, explain
from _mcast.analysis.observations.history import History
from _mcast.analysis.verdicts.judge import judge
from support.scenarios.blamed_causes import check_fault_cause
from support.scenarios.explanation_claims import contradicted_claims
from support.scenarios.predicted import plan_of, records_of
from tests.model.shipped import by_file, by_plan, folder_of_plans, records

WITH_STREAMS = by_file(lambda file: file.stem.removesuffix(".scenario"), lambda plan: bool(plan.streams))
MAX_STREAMS = 6
MAX_SENDERS, MAX_RECEIVERS, TIMES = 2, 5, 8
NOT_JOINED = re.compile("never joins |does not join |left |has not joined ")


def cases(plan):
    """Yield a sample of sender-receiver pairs and streams, at times spread over the run."""
    hosts = [host.name for host in plan.hosts]
    streams = plan.streams
    if len(streams) > MAX_STREAMS:  # the last streams are the ones that exceed a limit on groups
        streams = (*streams[: MAX_STREAMS // 2], *streams[-MAX_STREAMS // 2 :])
    for stream in streams:
        for sender in stream.senders[:MAX_SENDERS]:
            for receiver in dict.fromkeys((*hosts[:MAX_RECEIVERS], hosts[-1])):
                if receiver != sender:
                    for part in range(1, TIMES + 1):
                        yield stream, sender, receiver, plan.duration_s * part / TIMES - 0.5


@pytest.mark.slow
@pytest.mark.parametrize("plans", WITH_STREAMS)
@pytest.mark.sweep(1, per=folder_of_plans)
def test_traced_path_matches_predicted_delivery(plans):
    for plan in plans:
        history, compared = History(records(plan.name), plan), 0
        for stream, sender, receiver, at_s in cases(plan):
            found = explain(history, stream, sender, receiver, at_s)
            where = f"{plan.name} {sender} -> {receiver} {stream.name} at {at_s} s: {found.summary}"
            if found.delivered is not None and all(hop.passes is not None for hop in found.hops):
                wants = not NOT_JOINED.match(found.hops[-1].why)
                stops = [hop for hop in found.hops if not hop.passes]
                stops = [hop for hop in stops if wants or hop.kind is not HopKind.RECEIVER]
                assert found.delivered is not bool(stops), where
                compared += 1
            stop = found.stopped_at
            if stop is not None and stop.kind is HopKind.SWITCH:
                assert stop.because, where
            assert found.summary.endswith("."), where
            assert not list(contradicted_claims(history, stream, found)), where
        assert compared, f"{plan.name}: no sampled datagram has an observed outcome"


@pytest.mark.slow
@pytest.mark.parametrize("plan", by_plan(lambda plan: plan.role == "fault"))
def test_fault_variant_names_the_blamed_cause(plan):
    check_fault_cause(plan, records(plan.name))


def test_in_flight_loss_is_explained_by_subsequent_link_down(tmp_path):
    """The datagram sent at 10 s is in flight when its link goes down."""
    plan = plan_of(
        tmp_path,
        """
        scenario: a cable goes down behind a slow one
        source: made up
        duration: 20s
        network:
          switches: {sw1: {profile: juniper-ex, snooping: off}, sw2: {profile: juniper-ex, snooping: off}}
          links: [{between: [sw1, sw2], impair: {delay: 400ms}}]
          nodes: {n: {count: 2, on: [sw1, sw2]}}
        traffic:
          totem: {group: 239.192.3.20, senders: n1, receivers: n2, rate: 1/s}
        timeline:
          - {at: 10.2s, link_down: n2}
        expect:
          - {deliver: totem, result: all}
        """,
    )
    (verdict,) = judge(plan, records_of(plan))
    assert verdict.first_wrong is not None
    assert verdict.first_wrong.at_s == 10.0
    assert "has been down" in verdict.cause

"""A pass is withheld if it needs an exactly periodic sender, or the last entries of a bridge's table."""

from pathlib import Path

import pytest

from _mcast.analysis.verdicts.model import Status
from _mcast.engine.runner.predict import predict
from _mcast.plan.build import build_variants
from _mcast.review.assess import assess
from support.tables import row


def causes_of_counterexamples(text):
    ((variant, plan),) = build_variants(Path("case.scenario.yaml"), text=text)
    prediction = predict(plan)
    assert prediction.outcome.status is Status.PASSED
    outcome = assess(prediction.outcome, prediction.records, variant)
    return {item.parameter("cause") or item.code.value for item in outcome.counterexamples}


@pytest.mark.slow
@pytest.mark.parametrize(("loss", "causes"), [("20%", {"sender-timing"}), ("1%", set())])
def test_loss_of_fragments_that_needs_a_periodic_sender_is_withheld(loss, causes):
    """The queue is overloaded by 0.5%. Linux loses 34% in virtual time, and 12% in real time."""
    text = f"""
        scenario: A slightly overloaded queue
        duration: 5s
        network:
          switches: {{sw1: {{profile: unmanaged}}}}
          nodes: {{src: {{on: sw1}}, rx: {{on: sw1, impair: {{rate: 26739kbit/s}}}}}}
        traffic: {{feed: {{group: 239.1.1.1, senders: src, receivers: rx, size: 16384, rate: 200/s}}}}
        expect: [{{deliver: feed, result: {{loss: {{at_least: {loss}}}}}}}]
    """
    assert causes_of_counterexamples(text) == causes


CHAIN = """
          switches: {br0: {querier: on, most_groups: 16}, b: {count: 5}}
          links: [[br0, b1], [b1, b2], [b2, b3], [b3, b4], [b4, b5]]
          nodes: {src: {on: br0}, rx: {on: b5}, idle: {on: br0}}"""
VLANS = """
          switches: {br0: {querier: on, most_groups: 16, vlans: [1, 10], vlan_snooping: off}}
          nodes: {src: {on: br0.1}, rx: {on: br0.1}, idle: {on: br0.1}, other: {on: br0.10}}"""


@pytest.mark.slow
@pytest.mark.parametrize(
    ("network", "count", "load", "causes"),
    [
        row("groups of other bridges", CHAIN, 6, "at_most: 0%", {"table-limit"}),
        row("room for other bridges", CHAIN, 5, "at_most: 0%", set()),
        row("own group in a VLAN", VLANS, 7, "at_least: 100%", {"table-limit"}),
        row("certain overflow", VLANS, 9, "at_least: 100%", set()),
    ],
)
def test_pass_that_depends_on_the_groups_of_bridges_is_withheld(network, count, load, causes):
    """In virtual time, the chain has room for five more groups, and the bridge with VLANs for seven."""
    groups = ", ".join(f'"ff15::{number + 1}"' for number in range(count))
    text = f"""
        scenario: A nearly full table
        duration: 40s
        network:{network}
        traffic:
          feed: {{group: "ff15::77", senders: src, receivers: rx}}
          more: {{groups: [{groups}], senders: src, receivers: idle}}
        expect: [{{load: idle, stream: feed, from: 30s, {load}}}]
    """
    assert causes_of_counterexamples(text) == causes

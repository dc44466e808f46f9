"""No sentence of an explanation contradicts its trace, in random networks."""

from itertools import permutations
from random import Random

import pytest

from _mcast.analysis.explanation import explain
from support.scenarios.explanation_claims import contradicted_claims
from support.scenarios.predicted import history_of, plan_of
from support.scenarios.random_networks.generator import scenario

CHAIN = """\
scenario: The sender's switch drops unregistered groups
duration: 30s
network:
  switches:
    tor: {profile: class-c, querier: on}
    core: {profile: class-c}
    edge: {profile: class-c, unregistered: drop}
  nodes: {subscriber: {on: tor}, vm: {on: edge}}
  links: LINKS
traffic:
  feed: {group: 239.20.1.1, senders: vm, receivers: subscriber, rate: 1/s}
"""


@pytest.mark.parametrize("links", ["[[tor, edge], [tor, core]]", "[[tor, core], [core, edge]]"])
def test_drop_towards_a_router_port_blames_the_setting(tmp_path, links):
    history = history_of(plan_of(tmp_path, CHAIN.replace("LINKS", links)))
    (stream,) = history.plan.streams

    found = explain(history, stream, "vm", "subscriber", 25)

    assert found.stopped_at.device == "edge"
    assert "unregistered: drop" in found.summary
    assert not list(contradicted_claims(history, stream, found))


@pytest.mark.slow
@pytest.mark.parametrize("seed", range(20))
def test_sentences_agree_with_the_trace(tmp_path, seed):
    plan, rng = plan_of(tmp_path, scenario(seed)), Random(seed)
    history = history_of(plan)
    pairs = list(permutations((host.name for host in plan.nodes), 2))
    for _ in range(60):
        stream = rng.choice(plan.streams)
        sender, receiver = rng.choice([pair for pair in pairs if pair[0] in stream.senders])
        found = explain(history, stream, sender, receiver, rng.uniform(0, plan.duration_s))
        assert not list(contradicted_claims(history, stream, found)), found.summary

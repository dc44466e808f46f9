"""A reload changes the wait_for_all that two_node implies. The results are those of corosync 3.1.7."""

from dataclasses import replace

import pytest

from _mcast.net.protocols.quorum.config import QuorumConfig
from _mcast.net.protocols.quorum.settling import SettledQuorum, Voter

TWO = QuorumConfig(node_ids=(1, 2), votes=(1, 1), two_node=True)
THREE = QuorumConfig(node_ids=(1, 2, 3), votes=(1, 1, 1))
GROWTH = [(TWO, [[1, 2]]), (THREE, [[1, 2]]), (THREE, [[1, 2, 3]])]
SPLIT_AND_MERGE = [(THREE, [[1], [2], [3]]), (THREE, [[1, 2], [3]])]


@pytest.mark.parametrize(("wait_for_all", "quorate"), [(None, {"n1", "n2"}), (True, set())])
def test_majority_of_a_grown_pair_waits_only_for_an_explicit_option(wait_for_all, quorate):
    state = SettledQuorum()
    for config, rings in GROWTH + SPLIT_AND_MERGE:
        own = replace(config, wait_for_all=wait_for_all)
        voters = [[Voter(name=f"n{node}", node_id=node, config=own) for node in ring] for ring in rings]
        state = state.advance(tuple(map(tuple, voters)))

    assert state.quorate == quorate

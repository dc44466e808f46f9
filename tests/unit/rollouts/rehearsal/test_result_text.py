"""The order of the assumptions in a report, and the description of differing memberships."""

from _mcast.assumptions import AssumptionCode
from _mcast_site.changes.change_check.listings import assumption_lines
from _mcast_site.rollouts.rehearsal.observation import describe_split

NODES = ("n1", "n2", "n10")


def test_decisive_assumption_comes_first_and_those_of_alike_nodes_are_merged():
    assumptions = []
    for number, (node, mtu) in enumerate(zip(NODES, (9000, 1400, 9000), strict=True)):
        reason = f"10.0.0.{number}/24 of vmbr0 on {node} gets MTU {mtu}"
        assumptions.append(AssumptionCode.CHANGE_OUT_OF_SCOPE.assumption(file=node, reason=reason))
    assumptions.append(AssumptionCode.PROFILE_VALUE.assumption(file="sw1", reason="guess", reversed_by="x"))

    def files(show_all):
        _title, *lines = assumption_lines(assumptions, NODES, show_all=show_all)
        return [line.strip().partition(":")[0] for line in lines]

    assert files(show_all=False) == ["sw1", "n1", "n2"]
    assert files(show_all=True) == ["sw1", "n1", "n10", "n2"]


def test_node_with_a_stale_quorum_is_named_instead_of_a_split_brain():
    def describe(ring_of_n1, quorum):
        members = {"n1": ring_of_n1, "n2": NODES[1:], "n10": NODES[1:]}
        return describe_split(members, lambda ring: len(ring) >= quorum)

    cut_off = describe(("n1",), quorum=2)

    assert set(cut_off.split()) & set(NODES) == {"n1"}
    assert describe(NODES, quorum=2) == cut_off
    assert describe(("n1",), quorum=1) not in {"", cut_off}
    assert describe_split(dict.fromkeys(NODES, NODES), bool) == ""

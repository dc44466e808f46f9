"""The cablings that differ from the chosen cabling, and that a change is therefore evaluated with."""

import pytest

from _mcast_site.changes.needs.assessment import Assessment
from support.sites.editing import append, sub
from support.tables import row
from tests.unit.changes.needs.cablings.partial_cabling import (
    EMPTY_SECOND_SWITCH,
    MISSING,
    NO_SWITCH,
    ONE_CARD,
    UNKNOWN_N3,
    UNKNOWN_NODES,
    add_interface,
    cabling_file,
    cablings_of,
    describe,
    observed,
    port_of,
    spare,
    without_port,
)
from tests.unit.changes.needs.three_nodes import (
    access,
    add_to_port,
    bond,
    combined,
    faults,
    interfaces,
    lag,
    set_port,
    tagged,
    trunk,
)

SPARE = spare(40, *access(10))
SHUT_SPARE = add_to_port(40, "shutdown")
ON_SECOND_SWITCH = combined(EMPTY_SECOND_SWITCH, spare(1, *access(10), file="sw2.cfg"))
UNKNOWN_N2_AND_N3 = describe(r"n[23] eno\d")


def differences(cablings, alternative) -> str:
    """Format the cards whose port differs from the chosen one, as in "n3 eno1 40"."""
    other, moved = alternative.apply(cablings.old), []
    for card in sorted(cablings.old.cables):
        name = " ".join(card)
        if port_of(other, name) != port_of(cablings.old, name):
            moved.append(f"{name} {port_of(other, name)}")
    return ", ".join(moved)


def alternatives(cablings) -> list[str]:
    return [differences(cablings, other) for other in cablings.alternatives(cablings.versions.states)]


@pytest.mark.parametrize(
    ("old", "new", "expected"),
    [
        row(
            "alike ports are one alternative",
            [SPARE, spare(41, *access(10))],
            [add_to_port("4.", "shutdown")],
            ["n3 eno1 40"],
        ),
        row("a port in the second subnet changes", [spare(40, *access(20))], [SHUT_SPARE], ["n3 eno2 40"]),
        row(
            "the path from another switch changes",
            [ON_SECOND_SWITCH],
            [add_to_port(48, "shutdown")],
            ["n3 eno1 sw2:1"],
        ),
        row(
            "the path is the same from both ports",
            [EMPTY_SECOND_SWITCH, SPARE, add_to_port(40, "mtu 9000")],
            [add_to_port(48, "shutdown")],
            [],
        ),
        row(
            "a tagged card may use another trunk",
            [tagged(10), set_port(13, *trunk("10")), spare(40, *trunk("10"))],
            [SHUT_SPARE],
            ["n3 eno1 40"],
        ),
        row(
            "two nodes exchange their ports",
            [describe(r"n2 eno\d")],
            [add_to_port(13, "shutdown")],
            ["n2 eno1 13, n3 eno1 12", "n2 eno1 13, n3 eno1 12"],
        ),
        row(
            "a node without a port takes that of another node",
            [describe(r"n2 eno\d"), without_port(13)],
            [add_to_port(12, "shutdown")],
            ["n2 eno1 matching, n3 eno1 12"],
        ),
    ],
)
def test_one_link_moves_to_each_kind_of_port_that_may_matter(shared_cluster, old, new, expected):
    assert alternatives(cablings_of(shared_cluster, [UNKNOWN_N3, *old], new)) == expected


def ports_in(vlan: int, first: int, count: int = 3):
    return combined(*(spare(first + index, *access(vlan)) for index in range(count)))


IN_VLAN_30 = ports_in(30, 31)
IN_VLAN_40 = combined(append("sw.cfg", "vlan 40\n"), ports_in(40, 41))
TO_VLAN_30 = "n1 eno2 31, n2 eno2 32, n3 eno2 33"


@pytest.mark.parametrize(
    ("old", "new", "expected"),
    [
        row("no port of the other VLAN changes", [IN_VLAN_30], [], []),
        row("all of its ports change", [IN_VLAN_30], [add_to_port("3.", "shutdown")], [TO_VLAN_30]),
        row(
            "two VLANs change alike",
            [IN_VLAN_30, IN_VLAN_40],
            [add_to_port("[34].", "shutdown")],
            [TO_VLAN_30],
        ),
        row(
            "each node may be on a further port of that VLAN",
            [ports_in(30, 31, count=4), ports_in(20, 24, count=2)],
            [add_to_port(34, "shutdown")],
            [
                TO_VLAN_30,
                "n1 eno2 34, n2 eno2 32, n3 eno2 33",
                "n1 eno2 31, n2 eno2 34, n3 eno2 33",
                "n1 eno2 31, n2 eno2 32, n3 eno2 34",
            ],
        ),
    ],
)
def test_subnet_with_an_unknown_vlan_moves_to_other_vlans(shared_cluster, old, new, expected):
    assert alternatives(cablings_of(shared_cluster, [UNKNOWN_NODES, *old], new)) == expected


def test_card_that_new_moves_stays_moved_in_each_alternative(shared_cluster):
    old = [UNKNOWN_N3, SPARE, spare(41, *access(10), "shutdown")]
    new = [SHUT_SPARE, set_port(41, *access(10)), cabling_file("n3,eno1,sw,Gi1/0/41")]
    cablings = cablings_of(shared_cluster, old, new)
    (alternative,) = cablings.alternatives(cablings.versions.states)
    assert [port_of(alternative.apply(state), "n3 eno1") for state in cablings.versions.states] == [
        "40",
        "41",
    ]


@pytest.mark.parametrize(
    ("edits", "expected"),
    [
        row("no port can lead to a switch", [], None),
        row("both cards can", [spare(40, *trunk("10,20"))], f"n3 eno1 {MISSING}, n3 eno2 {MISSING}"),
        row(
            "a bond moves as a whole",
            [bond("802.3ad"), lag("active"), SPARE],
            f"n3 eno1 {MISSING}, n3 eno2 {MISSING}",
        ),
    ],
)
def test_cabling_with_a_missing_switch(shared_cluster, edits, expected):
    cablings = cablings_of(shared_cluster, [UNKNOWN_N3, *edits])
    alternative = cablings.with_missing_switch()
    assert (alternative and differences(cablings, alternative)) == expected
    if alternative is not None:
        assert faults(Assessment(alternative.apply(cablings.old)).needs) == {}


def tag(card: str, vlan: int, node: str = "n?"):
    return sub(interfaces(node), rf"{card}(\.\d+)?\b", f"{card}.{vlan}")


@pytest.mark.parametrize(
    ("old", "new", "cards"),
    [
        row(
            "the second subnet gains a tag", [NO_SWITCH], [tag("eno2", 30)], ["n1 eno2", "n2 eno2", "n3 eno2"]
        ),
        row("one tag replaces another", [NO_SWITCH, tag("eno1", 10)], [tag("eno1", 30)], []),
        row("so do guessed ports from the input", [UNKNOWN_N3], [tag("eno1", 30)], []),
        row(
            "an unmanaged switch cannot be configured",
            [NO_SWITCH, cabling_file("n1,eno1,unmanaged,1")],
            [tag("eno1", 30)],
            ["n2 eno1", "n3 eno1"],
        ),
        row(
            "both cards of a bond follow it",
            [bond("active-backup"), without_port("[12]3")],
            [
                sub(interfaces("n3"), " address 10.0.10.13/24\n", ""),
                add_interface("n3", "bond0.30", "10.0.10.13/24"),
            ],
            ["n3 eno1", "n3 eno2"],
        ),
    ],
)
def test_unknown_ports_may_follow_a_subnet_that_gains_or_loses_a_tag(shared_cluster, old, new, cards):
    cablings = cablings_of(shared_cluster, old, new)
    alternative = cablings.with_retagged_ports()
    assert (alternative is not None) is bool(cards)
    cables = alternative.apply(cablings.old).cables if alternative else {}
    following = {" ".join(card): cable.vlan for card, cable in cables.items() if cable.follows_host}
    assert following == dict.fromkeys(cards, 30)


WRONG_VLAN = set_port(13, *access(30))
FEW_PORTS = combined(ONE_CARD, without_port("2."), UNKNOWN_N2_AND_N3)


@pytest.mark.parametrize(
    ("edits", "expected"),
    [
        row(
            "the spare port names another node",
            [without_port(13), spare(40, *access(30), description="n1")],
            [],
        ),
        row(
            "the port that resembles those of the peers is chosen",
            [set_port(13, *trunk("30")), spare(40, *access(30)), spare(41, *trunk("30"))],
            ["n3 eno1 40"],
        ),
        row("the output shows that the node works", [WRONG_VLAN, observed("123")], []),
    ],
)
def test_link_without_a_suitable_port_may_use_a_misconfigured_port(shared_cluster, edits, expected):
    cablings = cablings_of(shared_cluster, [FEW_PORTS, *edits])
    assert [differences(cablings, other) for other in cablings.with_unsuitable_ports()] == expected


@pytest.mark.parametrize(
    "edits",
    [
        row("only a link in another subnet has a port", [UNKNOWN_N3]),
        row("other ports name the node", [describe(r"n2 eno\d"), describe("n3 eno1")]),
    ],
)
def test_misconfigured_port_is_not_suspected_without_an_alike_peer(shared_cluster, edits):
    assert list(cablings_of(shared_cluster, [*edits, WRONG_VLAN]).with_unsuitable_ports()) == []


def test_second_card_of_a_node_may_use_a_misconfigured_port(shared_cluster):
    cablings = cablings_of(shared_cluster, [UNKNOWN_N2_AND_N3, set_port(23, *access(30))])
    assert [differences(cablings, other) for other in cablings.with_unsuitable_ports()] == ["n3 eno2 23"]

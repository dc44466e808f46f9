"""A balance-tlb or balance-alb bond also uses a member that no longer reaches the other nodes."""

import pytest

from _mcast.assumptions import AssumptionCode
from _mcast_site.changes.needs.balancing_bonds import balancing_assumptions
from support.sites.editing import append, sub, write
from support.tables import row
from tests.unit.changes.needs.switch_fabrics import split_bond
from tests.unit.changes.needs.three_nodes import (
    SECOND_LINK,
    access,
    add_to_port,
    bond,
    combined,
    interfaces,
    port,
    set_port,
    trunk,
)

ALB = bond("balance-alb")
SEPARATED, LINK_IS_DOWN = set_port(23, *access(20)), add_to_port(48, "shutdown")
FURTHER_CARD = "auto eno3\niface eno3 inet static\n address 10.0.20.13/24\n"
OTHER_ADDRESS_FIRST = combined(
    sub(interfaces("n3"), r"\A", FURTHER_CARD), append("sw.cfg", port(33, "n3 eno3", *access(20)))
)
BRIDGE_WITH_GUEST_CARD = combined(
    sub(interfaces("n3"), "inet static\n address.*", "inet manual"),
    append(
        interfaces("n3"),
        "auto br0\niface br0 inet static\n address 10.0.10.13/24\n bridge-ports ala0 bond0\n",
    ),
    append("sw.cfg", port(33, "n3 ala0", *access(30))),
)
STORAGE_VLAN = combined(
    sub(interfaces("n3"), r"\A", "auto bond0.20\niface bond0.20 inet static\n address 10.0.20.13/24\n"),
    set_port("[12]3", *trunk("10,20"), "switchport trunk native vlan 10"),
)


def doubts(cluster, old, new):
    return list(balancing_assumptions(*cluster.versions(old, new).states, "the step"))


@pytest.mark.parametrize(
    ("old", "new", "is_doubted"),
    [
        row("balance-tlb", [bond("balance-tlb")], [SEPARATED], True),
        row("the members are on connected switches", [ALB], [split_bond("balance-alb")], False),
        row("the link between their switches fails", [split_bond("balance-alb")], [LINK_IS_DOWN], True),
        row(
            "the members of a backup bond are separated", [split_bond("active-backup")], [LINK_IS_DOWN], False
        ),
        row("another address comes first", [ALB, OTHER_ADDRESS_FIRST], [SEPARATED], True),
        row(
            "only the VLAN of corosync is separated", [ALB, STORAGE_VLAN], [set_port(23, *trunk("20"))], True
        ),
        row("only another VLAN is separated", [ALB, STORAGE_VLAN], [set_port(23, *access(10))], False),
        row("the bond is the second port of a bridge", [ALB, BRIDGE_WITH_GUEST_CARD], [SEPARATED], True),
        row(
            "a second corosync link keeps the quorum",
            [ALB, OTHER_ADDRESS_FIRST, SECOND_LINK],
            [SEPARATED],
            False,
        ),
        row("neither member forwards the frames", [ALB], [set_port("[12]3", *trunk("20"))], False),
    ],
)
def test_separated_members_put_the_quorum_in_doubt(cached_cluster, old, new, is_doubted):
    codes = [each.code for each in doubts(cached_cluster, old, new)]
    assert codes == ([AssumptionCode.BOND_BALANCING] if is_doubted else [])


BOND_OF_N2 = combined(
    write(interfaces("n2"), "auto bond1\niface bond1 inet static\n address 10.0.10.12/24\n"),
    append(interfaces("n2"), " bond-slaves eno1 eno2\n bond-mode balance-alb\n"),
    set_port(22, *access(10)),
)
BOTH_SEPARATED = set_port("2[23]", *access(20))


def test_assumption_names_each_bond_and_cites_the_first_host(cached_cluster):
    (assumption,) = doubts(cached_cluster, [ALB, BOND_OF_N2], [BOTH_SEPARATED])
    assert assumption.reason.startswith("the step separates the members of bond1 of n2 and bond0 of n3")
    assert assumption.file.endswith(interfaces("n2"))


def test_old_separations_of_several_bonds_are_not_the_effect_of_a_step(cached_cluster):
    assert doubts(cached_cluster, [ALB, BOND_OF_N2, BOTH_SEPARATED], []) == []

"""Which changes to a free switch port matter if an unknown card may be connected to it."""

from dataclasses import replace

import pytest

from _mcast_site.changes.needs.cablings.open_links import OpenLinks
from _mcast_site.changes.needs.cablings.port_history import PortHistory
from support.sites.editing import append, sub
from support.tables import row
from tests.unit.changes.needs.three_nodes import (
    JUMBO_SWITCH,
    N3_ON_SECOND_SWITCH,
    access,
    acl,
    add_to_card,
    add_to_port,
    port,
    set_port,
    transport,
    trunk,
)

SPARE_TRUNKS = append("sw.cfg", port(40, "x", *trunk("10,20")) + port(41, "y", *trunk("10,20")))
DENY = "deny tcp any any eq 23"


def free_ports(versions) -> dict:
    return {int(each.settings.name[-2:]): each for each in OpenLinks(versions, ()).free_ports}


@pytest.mark.parametrize(
    ("old", "new", "differs", "loses_traffic"),
    [
        row("no change", [], [], False, False),
        row("a description", [], [sub("sw.cfg", "description x", "description z")], False, False),
        row("shutdown", [], [add_to_port(40, "shutdown")], True, True),
        row("a used VLAN is removed", [], [set_port(40, *trunk("10"))], True, True),
        row("an unused VLAN is added", [], [set_port(40, *trunk("10,20,30"))], False, False),
        row("a VLAN becomes untagged", [], [add_to_port(40, "switchport trunk native vlan 20")], True, True),
        row("a smaller MTU", [JUMBO_SWITCH], [add_to_port(40, "mtu 1500")], True, True),
        row("a larger MTU", [], [add_to_port(40, "mtu 9000")], True, False),
        row("an inbound access list", [], [acl(40, "in", DENY)], True, True),
        row("an outbound access list", [], [acl(40, "out", DENY)], True, True),
        row("an unchanged access list", [acl("4.", "in", DENY)], [add_to_port(11, "shutdown")], False, False),
        row(
            "an access list is removed", [acl("4.", "in", DENY)], [set_port(40, *trunk("10,20"))], True, False
        ),
        row("port protection", [], [add_to_port(40, "switchport protected")], True, True),
        row(
            "the port has no used VLAN",
            [set_port("4.", *access(30))],
            [add_to_port(40, "shutdown")],
            True,
            False,
        ),
    ],
)
def test_change_to_one_of_two_equal_ports(cluster, old, new, differs, loses_traffic):
    versions = cluster.versions([SPARE_TRUNKS, *old], new)
    history, ports = PortHistory(versions.states), free_ports(versions)
    assert len(history.distinct([ports[41], ports[40]])) == 1 + differs
    assert history.may_matter([], [ports[41], ports[40]]) is differs
    assert history.loses_traffic(ports[40], frozenset({10, 20}), counts_power=True) is loses_traffic


@pytest.mark.parametrize("counts_power", [False, True])
def test_restart_of_the_switch_affects_its_ports(cluster, counts_power):
    versions = cluster.versions([SPARE_TRUNKS])
    old, spare = versions.states[0], free_ports(versions)[40]
    history = PortHistory([old, replace(old, off=frozenset({"sw"}))])
    assert history.may_matter([], [spare])
    assert history.loses_traffic(spare, frozenset({10}), counts_power=counts_power) is counts_power
    assert not history.loses_traffic(spare, frozenset({30}), counts_power=counts_power)


UNDESCRIBED = sub("sw.cfg", "description n(.) eno1", r"description port\1")
NO_SNOOPING = append("sw.cfg", "no ip igmp snooping vlan 30\n")
OTHER_PORT = add_to_port(21, "shutdown")


@pytest.mark.parametrize(
    ("old", "new", "other_vlan", "is_elsewhere", "matters"),
    [
        row("the host changes", [], [add_to_card("n2", "eno1", "mtu 1400")], None, False, True),
        row(
            "only a comment changes",
            [],
            [append("n2/etc/network/interfaces", "# note\n")],
            None,
            False,
            False,
        ),
        row("the snooping of the other VLAN changes", [transport("udp")], [NO_SNOOPING], 30, False, True),
        row("unicast does not depend on snooping", [], [NO_SNOOPING], 30, False, False),
        row("the path from another switch may change", [N3_ON_SECOND_SWITCH], [OTHER_PORT], None, True, True),
        row("the path in another VLAN may change", [N3_ON_SECOND_SWITCH], [OTHER_PORT], 30, False, True),
        row("the path is the same", [N3_ON_SECOND_SWITCH], [OTHER_PORT], None, False, False),
        row("no switch changes", [N3_ON_SECOND_SWITCH], [], None, True, False),
    ],
)
def test_choice_of_a_port_may_matter(cluster, old, new, other_vlan, is_elsewhere, matters):
    versions = cluster.versions([*old, UNDESCRIBED], new)
    links = OpenLinks(versions, ()).links
    assert len(links) >= 2
    assert (
        PortHistory(versions.states).may_matter(links, [], other_vlan, is_elsewhere=is_elsewhere) is matters
    )

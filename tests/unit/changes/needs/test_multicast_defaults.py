"""The unverified vendor defaults and the flooding on which the simulated multicast depends.

The profile of the Catalyst assumes that it floods a group without members until it learns a router port.
"""

import pytest

from _mcast.engine.runner.sensitivity import unknown_of
from _mcast_site.changes.needs.multicast import MulticastDelivery
from support.sites.editing import append, sub
from support.tables import row
from tests.unit.changes.needs.multicast_sites import QUERIER, UDP, drops_queries, multicast
from tests.unit.changes.needs.three_nodes import (
    N3_ON_SECOND_SWITCH,
    access,
    add_to_port,
    interfaces,
    set_port,
)

FLOODING = {"unregistered", "flood_until"}
NO_QUERIER = sub("sw.cfg", "ip igmp snooping querier\n", "")
NO_SNOOPING = append("sw.cfg", "no ip igmp snooping vlan 10\n")
SNOOPING = sub("sw.cfg", "no ip igmp snooping vlan 10\n", "")
ALL_DROP = [drops_queries("n1"), drops_queries("n2"), drops_queries("n3")]
LOSES_ADDRESS = sub(interfaces("n3"), "10.0.10.13", "10.0.10.99")
GAINS_ADDRESS = sub(interfaces("n3"), "10.0.10.99", "10.0.10.13")
UNRELATED = add_to_port(23, "shutdown")


def setting_of(assumption) -> str | None:
    return None if assumption is None else unknown_of(assumption)[1]


@pytest.mark.parametrize(
    ("edits", "uses_flooding"),
    [
        row("the members expire without a querier", [], True),
        row("a querier keeps the members", [QUERIER], False),
        row("the firewalls let the members expire", [QUERIER, *ALL_DROP], True),
        row("the receiver lacks its address", [LOSES_ADDRESS], False),
    ],
)
def test_multicast_uses_the_defaults_for_flooding(cached_cluster, edits, uses_flooding):
    state = cached_cluster.state(UDP, *edits)
    settings = set(map(setting_of, MulticastDelivery(state).used_defaults(multicast(state))))
    assert bool(settings & FLOODING) is uses_flooding


@pytest.mark.parametrize(
    ("edits", "setting"),
    [
        row("nothing is lost", [], None),
        row("switches that flood until they know a querier would work", [N3_ON_SECOND_SWITCH], "flood_until"),
        row("the receiver lacks its address", [LOSES_ADDRESS], None),
    ],
)
def test_default_whose_alternative_ends_the_loss(cached_cluster, edits, setting):
    state = cached_cluster.state(UDP, *edits)
    assert setting_of(MulticastDelivery(state).deciding_default(multicast(state))) == setting


@pytest.mark.parametrize(
    ("old", "new", "is_untested", "has_lapsed"),
    [
        row("the querier is removed", [QUERIER], [NO_QUERIER], True, True),
        row("OLD has no querier either", [], [UNRELATED], False, False),
        row("snooping is enabled without a querier", [NO_SNOOPING], [SNOOPING], True, False),
        row(
            "a node in another VLAN hides nothing",
            [QUERIER, set_port(12, *access(20))],
            [NO_QUERIER],
            True,
            True,
        ),
        row("the receiver gets its address", [LOSES_ADDRESS], [GAINS_ADDRESS], True, False),
        row("the receiver loses its address", [QUERIER], [NO_QUERIER, LOSES_ADDRESS], False, False),
    ],
)
def test_change_makes_the_multicast_depend_on_flooding(cached_cluster, old, new, is_untested, has_lapsed):
    before, after = cached_cluster.versions([UDP, *old], new).states
    delivery = MulticastDelivery(after)
    arguments = multicast(after), MulticastDelivery(before), multicast(before)
    assert (setting_of(delivery.untested_default(*arguments)) in FLOODING) is is_untested
    assert bool(delivery.lapsed_memberships(*arguments)) is has_lapsed


def test_lapse_names_the_firewall_that_causes_it(cached_cluster):
    before, after = cached_cluster.versions([UDP, QUERIER], ALL_DROP).states
    connection = multicast(after)
    text = MulticastDelivery(after).lapsed_memberships(connection, MulticastDelivery(before), connection)
    assert "nftables.conf" in text

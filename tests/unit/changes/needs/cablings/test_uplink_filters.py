"""Access lists on a trunk behind which the unknown querier of a multicast cluster may be."""

import pytest

from _mcast_site.changes.needs.cablings.stated_multicast import new_obstacle_to_unknown_querier
from support.sites.editing import append, sub
from support.tables import row
from tests.unit.changes.needs.three_nodes import acl, add_to_port, combined, firewall, port, transport, trunk

DENY_IGMP = "deny igmp any any"
DENY_QUERIES = "deny igmp any host 224.0.0.1"
UPLINK = append("sw.cfg", port(40, "uplink", *trunk("10,20")))
SECOND_UPLINK = append("sw.cfg", port(41, "uplink", *trunk("10,20")))
UPLINK_LAG = combined(
    add_to_port(40, "channel-group 1 mode active"),
    append(
        "sw.cfg", "interface Port-channel1\n switchport mode trunk\n switchport trunk allowed vlan 10,20\n"
    ),
)
LAG_FILTER = append(
    "sw.cfg",
    f" ip access-group filter in\nip access-list extended filter\n {DENY_IGMP}\n permit ip any any\n",
)


@pytest.mark.parametrize(
    ("old", "new", "is_obstacle"),
    [
        row("the uplink drops arriving queries", [], acl(40, "in", DENY_QUERIES), True),
        row("it drops only leaving queries", [], acl(40, "out", DENY_QUERIES), False),
        row("it drops leaving reports", [], acl(40, "out", DENY_IGMP), True),
        row("it drops other traffic", [], acl(40, "in", "deny tcp any any eq 23"), False),
        row("it is shut down", [], add_to_port(40, "shutdown"), True),
        row(
            "it loses the VLAN",
            [],
            sub("sw.cfg", r"(description uplink\n(?: .*\n)*?.*vlan) 10,20", r"\1 30"),
            True,
        ),
        row("the nodes leave its VLANs", [], sub("sw.cfg", "access vlan 10", "access vlan 30"), True),
        row("it is a LAG", [UPLINK_LAG], LAG_FILTER, True),
        row("it already dropped the queries", [acl(40, "in", DENY_IGMP)], add_to_port(23, "shutdown"), False),
        row("a new trunk had no querier", [], combined(SECOND_UPLINK, acl(41, "in", DENY_IGMP)), False),
        row(
            "one of two uplinks is removed",
            [SECOND_UPLINK, acl(41, "in", DENY_IGMP)],
            sub("sw.cfg", r"^interface GigabitEthernet1/0/41\n( .*\n)*", ""),
            False,
        ),
        row(
            "only the other uplink already dropped the queries",
            [SECOND_UPLINK, acl(40, "in", DENY_IGMP)],
            add_to_port(41, "ip access-group filter in"),
            True,
        ),
        row(
            "a node drops the queries from the other uplink",
            [SECOND_UPLINK, acl(40, "in", DENY_IGMP)],
            firewall("n3", input="ip protocol igmp drop"),
            True,
        ),
    ],
)
def test_new_filter_on_an_uplink_may_cut_off_the_querier(shared_cluster, old, new, is_obstacle):
    states = shared_cluster.versions([transport("udp"), UPLINK, *old], [new]).states
    assert bool(new_obstacle_to_unknown_querier(*states)) is is_obstacle

"""The changes that matter if multicast works for a reason that the input does not show."""

from dataclasses import replace

import pytest

from _mcast.assumptions import AssumptionCode
from _mcast_site.changes.needs.cablings.snooping import (
    advice_for_working_site,
    question_about_flooding,
    question_about_snooping,
)
from _mcast_site.changes.needs.cablings.stated_multicast import (
    lost_connections,
    multicast_members,
    new_obstacle_to_unknown_querier,
    untested_condition,
    vlans_to_flood,
    with_stated_multicast,
)
from _mcast_site.site_options import MULTICAST_LOST, MULTICAST_WORKS
from support.sites.editing import append, sub, write
from support.tables import row
from tests.unit.changes.needs.cablings.partial_cabling import (
    NEXUS,
    cablings_of,
    spare,
    with_statement,
    without_power,
)
from tests.unit.changes.needs.three_nodes import (
    N3_ON_SECOND_SWITCH,
    access,
    acl,
    add_to_port,
    firewall,
    interfaces,
    port,
    set_port,
    switch,
    transport,
    trunk,
)

UDP = transport("udp")
UPLINK = spare(40, *trunk("10,20"), description="uplink")
DROPS_QUERIES = firewall("n3", input="ip protocol igmp drop")
QUERYING_BRIDGE = "auto br0\niface br0 inet static\n bridge-ports {card}\n bridge-mcquerier 1\n"
HOST_QUERIER = sub(interfaces("n3"), r"auto eno1\n.*\n", QUERYING_BRIDGE.format(card="eno1"))


@pytest.mark.parametrize(
    ("edits", "members"),
    [
        row("unicast", [], ()),
        row(
            "a node lacks its address", [UDP, sub(interfaces("n3"), "10.0.10.13", "10.0.10.99")], ("n1", "n2")
        ),
    ],
)
def test_members_are_the_nodes_that_receive_multicast(shared_cluster, edits, members):
    assert sorted(multicast_members(shared_cluster.state(*edits))) == list(members)


@pytest.mark.parametrize(
    ("edits", "receivers", "vlans", "advice"),
    [
        row("the switch drops the group", [NEXUS], "n1 n2 n3", {10}, "--multicast works"),
        row(
            "a firewall drops the group", [firewall("n3", input="ip daddr 239.0.0.0/8 drop")], "n3", set(), ""
        ),
    ],
)
def test_flooding_explains_only_a_loss_that_snooping_causes(shared_cluster, edits, receivers, vlans, advice):
    state = shared_cluster.state(UDP, *edits)
    assert sorted({lost.receiver for lost in lost_connections(state)}) == receivers.split()
    assert vlans_to_flood(state) == vlans
    assert advice_for_working_site(state).rpartition(" add ")[2] == advice


@pytest.mark.parametrize(
    ("edits", "stated", "code"),
    [
        row("flooding makes it work", [UDP, NEXUS], MULTICAST_WORKS, AssumptionCode.QUERIER),
        row("another default loses it", [UDP], MULTICAST_LOST, AssumptionCode.PROFILE_VALUE),
    ],
)
def test_chosen_cabling_agrees_with_the_stated_multicast(shared_cluster, edits, stated, code):
    cablings = cablings_of(shared_cluster, edits, multicast=stated)
    assert bool(lost_connections(cablings.old)) is (stated == MULTICAST_LOST)
    assert cablings.versions.assumptions[0].code is code


def test_statement_does_not_concern_a_unicast_cluster(shared_cluster):
    versions = shared_cluster.versions([], [UDP])
    site = with_statement(shared_cluster.site(), MULTICAST_LOST)
    assert with_stated_multicast(versions, site).assumptions == versions.assumptions


def test_contradiction_about_a_site_without_arguments_names_no_file(shared_cluster):
    edits = [UDP, add_to_port(13, "shutdown")]
    site = replace(with_statement(shared_cluster.site(edits), MULTICAST_WORKS), arguments=())
    assumption = with_stated_multicast(shared_cluster.versions(edits), site).assumptions[0]
    assert (assumption.code, assumption.file) == (AssumptionCode.START_MISMATCH, "")


@pytest.mark.parametrize(
    ("edit", "condition"),
    [
        row("a description", sub("sw.cfg", "description uplink", "description core"), ""),
        row("the last node drops queries", DROPS_QUERIES, "the IGMP rules of n3"),
    ],
)
def test_change_that_could_cut_off_an_unknown_querier_is_questioned(shared_cluster, edit, condition):
    old, new = cablings_of(shared_cluster, [UDP, UPLINK, NEXUS], [edit], MULTICAST_WORKS).versions.states
    found, question = untested_condition(old, new), question_about_flooding(old, [replace(new, lasts_s=60)])
    assert found.startswith(condition)
    assert bool(found) is bool(condition)
    assert (question and question.code) is (AssumptionCode.QUERIER if condition else None)


@pytest.mark.parametrize(
    ("new", "is_doubted"),
    [row("no querier is added", [], True), row("the user adds a querier on a host", [HOST_QUERIER], False)],
)
def test_failure_is_doubted_unless_the_user_knows_that_a_querier_is_missing(shared_cluster, new, is_doubted):
    old = [UDP, UPLINK, NEXUS]
    states, site = shared_cluster.versions(old, new).states, shared_cluster.site(old)
    question = question_about_snooping(states, site, is_harmful=True)
    assert (question is not None) is is_doubted
    if question is not None:
        assert "--multicast works" in question.remedy
        assert "--multicast lost" in question.remedy


@pytest.mark.parametrize(
    ("off", "condition"),
    [
        row("a switch", "sw2", "the set of running switches"),
        row("a host with a querier in another VLAN", "n3", "the queriers on hosts"),
        row("another host", "n1", ""),
    ],
)
def test_restart_of_a_possible_querier_is_untested(shared_cluster, off, condition):
    second_switch = write("sw2.cfg", switch("sw2", port(1, "server", *access(30))))
    querier = sub(interfaces("n3"), r"auto eno2\n.*\n", QUERYING_BRIDGE.format(card="eno2"))
    old = cablings_of(shared_cluster, [UDP, querier, second_switch, NEXUS], [], MULTICAST_WORKS).old
    assert untested_condition(old, without_power(old, off)) == condition


def far_end_filter(direction: str, rule: str):
    """Apply an access list to the last port of the second switch, which is its trunk."""
    text = f"ip access-list extended filter\n {rule}\n permit ip any any\n"
    return append("sw2.cfg", f" ip access-group filter {direction}\n{text}")


def drops_queries_from(source: str):
    return firewall("n3", input=f"ip saddr {source} ip protocol igmp drop")


@pytest.mark.parametrize(
    ("old", "new", "obstacle"),
    [
        row("a router at the start of the subnet", [], drops_queries_from("10.0.10.1"), "the firewall of n3"),
        row("a router at the end of the subnet", [], drops_queries_from("10.0.10.254"), "the firewall of n3"),
        row(
            "the node drops reports as well as queries",
            [DROPS_QUERIES],
            firewall("n3", input="ip protocol igmp drop", output="ip protocol igmp drop"),
            "the firewall of n3",
        ),
        row(
            "the port of a node drops only the reports of another node",
            [],
            acl(12, "in", "deny igmp host 10.0.10.13 any"),
            "",
        ),
        row(
            "a trunk between the switches drops the reports of one node",
            [N3_ON_SECOND_SWITCH],
            acl(48, "out", "deny igmp host 10.0.10.12 any"),
            "the access list filter",
        ),
        row(
            "the trunk of another node drops these reports",
            [set_port(11, *trunk("10,20"), "switchport trunk native vlan 10")],
            acl(11, "out", "deny igmp host 10.0.10.12 any"),
            "",
        ),
        row(
            "the far end of that trunk drops queries",
            [N3_ON_SECOND_SWITCH],
            far_end_filter("in", "deny igmp any host 224.0.0.1"),
            "the access list filter",
        ),
        row(
            "the far end drops the reports of one node",
            [N3_ON_SECOND_SWITCH],
            far_end_filter("out", "deny igmp host 10.0.10.13 any"),
            "the access list filter",
        ),
    ],
)
def test_new_filter_may_separate_a_node_from_an_unknown_querier(shared_cluster, old, new, obstacle):
    states = shared_cluster.versions([UDP, UPLINK, *old], [new]).states
    assert new_obstacle_to_unknown_querier(*states) == obstacle

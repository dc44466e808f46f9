"""Which causes fit which facts, best first."""

from dataclasses import replace
from pathlib import Path

import pytest
from hypothesis import given
from hypothesis import strategies as st

from _mcast.net.protocols.probes.cast import AnswerCast
from _mcast_site.diagnosis.causes import CAUSES_BY_KEY, DEFINITIONS, KNOWN_CAUSES
from _mcast_site.diagnosis.diagnose import diagnose, verdict
from _mcast_site.diagnosis.rule_types import Weight
from _mcast_site.diagnosis.topics.multicast.probe_findings import is_link_local_alias
from _mcast_site.facts.cluster import ClusterLink, ClusterSeen, TotemSettings
from _mcast_site.facts.host_filters import Filtered, HostFilter
from _mcast_site.facts.host_multicast import GroupFlooded, HostAddress, InterfaceMtu
from _mcast_site.facts.probes import PeerSilent
from _mcast_site.facts.snooping import Family, NoQuerier, QuerierSeen, RouterPorts, Snooping, TableOverflow
from tests.unit.diagnosis.figures import answers, mesh, pair

ALL, NONE = range(1, 601), range(0)
FORGOTTEN = range(1, 263)
NODES = ("n1", "n2", "n3")
NOBODY = NoQuerier(family=Family.IGMP, heard_for_s=130.0)
ROUTER = QuerierSeen(family=Family.IGMP, address="10.9.0.9", version=2, port="p5")
BRIDGE = Snooping(
    where="br0",
    family=Family.IGMP,
    on=True,
    querier=False,
    membership_s=260.0,
    query_interval_s=125.0,
    linux=True,
)
SWITCH = Snooping(where="sw1", family=Family.IGMP, on=True, membership_s=260.0)


def best(*facts):
    return diagnose(facts)[0].key


def keys(*facts):
    return [cause.key for cause in diagnose(facts)]


def test_loss_at_membership_expiry_indicates_missing_querier():
    facts = mesh(NODES, lambda node, peer: FORGOTTEN)
    (cause, *_) = diagnose(facts)
    assert cause.key == "snooping-without-querier"
    assert "between n1, n2 and n3 stopped after 262 s" in cause.supports[0].text
    assert cause.kind.catalogue == "querier-missing/short-test-passes"
    assert verdict(facts, diagnose(facts)) == "probable cause: snooping without a querier"


def test_summary_loss_matching_membership_timeout_indicates_missing_querier():
    assert best(*pair("n1", "n2", 262), *pair("n1", "n3", 264)) == "snooping-without-querier"


def test_summary_with_20_percent_loss_does_not_indicate_expiry():
    assert keys(*pair("n1", "n2", 480)) == []


def test_no_queries_and_snooping_switch_indicate_missing_querier():
    cause = diagnose((NOBODY, SWITCH))[0]
    assert cause.key == "snooping-without-querier"
    assert [one.text.partition(" (")[0] for one in cause.supports] == [
        "no query was received for 130 s",
        "snooping is enabled on sw1",
    ]


def test_linux_bridge_alone_lowers_missing_querier_score():
    cause = diagnose((NOBODY, BRIDGE))[0]
    assert "Linux bridge br0" in cause.against[0].text
    assert cause.score < diagnose((NOBODY, SWITCH))[0].score


def test_present_querier_favours_firewall_over_missing_querier():
    facts = (*mesh(NODES, lambda node, peer: FORGOTTEN if node == "n2" else ALL), ROUTER)
    found = {cause.key: cause for cause in diagnose(facts)}
    assert "host-firewall-igmp" in found
    assert "snooping-without-querier" not in found


def test_ten_minutes_without_loss_rule_out_missing_querier():
    assert keys(*mesh(NODES, lambda node, peer: ALL), NOBODY) == []


def test_ten_second_test_is_inconclusive():
    facts = mesh(NODES, lambda node, peer: range(1, 11), of=10)
    assert keys(*facts) == ["short-test"]
    assert verdict(facts, diagnose(facts)) == (
        "inconclusive, because the test was too short: "
        "the test lasted only 10 s, and memberships take 260 s to expire"
    )


def test_ten_second_test_with_querier_finds_no_fault():
    facts = (*mesh(NODES, lambda node, peer: range(1, 11), of=10), ROUTER)
    assert verdict(facts, diagnose(facts)) == "no fault found"


def test_verdicts_for_insufficient_evidence():
    assert verdict((), ()) == "nothing was recognised"
    assert verdict((ROUTER,), diagnose((ROUTER,))).startswith("no fault found; add the output of omping")
    lost = pair("n1", "n2", 480)
    assert verdict(lost, diagnose(lost)).endswith("not sufficient to determine the cause")


def test_node_that_receives_no_multicast_is_identified():
    facts = mesh(NODES, lambda node, peer: NONE if node == "n3" else ALL)
    cause = diagnose(facts)[0]
    assert cause.key == "node-deaf"
    assert cause.supports[0].text.startswith("n3 lost multicast from n1 and n2, while n1 and n2 had no loss")


def test_node_whose_multicast_reaches_no_peer_is_identified():
    facts = mesh(NODES, lambda node, peer: NONE if peer == "n3" else ALL)
    cause = diagnose(facts)[0]
    assert cause.key == "node-mute"
    assert cause.supports[0].text.startswith("n1 and n2 lost multicast from n3, but not from any other node")


def test_single_report_of_total_multicast_loss_fits_several_causes():
    found = keys(*pair("n3", "n1", NONE), *pair("n3", "n2", NONE))
    assert set(found[:2]) == {"all-multicast-filtered", "node-deaf"}
    assert {"node-deaf", "snooping-without-querier", "host-firewall-multicast"} <= set(found)


def test_partition_between_two_switches_is_identified():
    left = {"n1", "n2"}
    facts = mesh(
        ("n1", "n2", "n3", "n4"), lambda node, peer: ALL if (node in left) == (peer in left) else NONE
    )
    cause = diagnose(facts)[0]
    assert cause.key == "switches-keep-groups-apart"
    assert "n1 and n2; n3 and n4" in cause.supports[0].text


def test_total_multicast_loss_indicates_filtering():
    assert best(*mesh(NODES, lambda node, peer: NONE)) == "all-multicast-filtered"


def test_received_query_lowers_all_multicast_filtered_score():
    with_query = {cause.key: cause for cause in diagnose((*mesh(NODES, lambda node, peer: NONE), ROUTER))}
    without = {cause.key: cause for cause in diagnose(mesh(NODES, lambda node, peer: NONE))}
    assert with_query["all-multicast-filtered"].score < without["all-multicast-filtered"].score


def test_any_source_loss_only_in_ssm_range_indicates_ssm_range():
    facts = mesh(NODES, lambda node, peer: NONE, group="232.43.211.234")
    assert "ssm-range" in keys(*facts)
    assert "ssm-range" not in keys(*facts, *mesh(NODES, lambda node, peer: NONE))
    specific = mesh(NODES, lambda node, peer: NONE, group="232.43.211.234", source_specific=True)
    assert "ssm-range" not in keys(*specific)


@pytest.mark.parametrize(
    ("group", "alias"),
    [
        ("230.0.0.5", True),
        ("239.128.0.1", True),
        ("239.0.0.7", True),
        ("239.192.3.20", False),
        ("224.0.2.234", False),
        ("224.0.0.5", False),
        ("ff02::1", False),
        ("", False),
    ],
)
def test_link_local_mac_aliases_are_recognised(group, alias):
    assert is_link_local_alias(group) is alias


def test_delivery_to_link_local_group_is_inconclusive():
    assert best(*mesh(NODES, lambda node, peer: ALL, group="224.0.0.18")) == "link-local-alias"
    assert best(*mesh(NODES, lambda node, peer: ALL, group="230.0.0.5")) == "link-local-alias"


def test_periodic_outages_indicate_slow_querier():
    gaps = {"first": 1, "last": 540, "gaps": ((126, 300), (426, 500)), "interval_s": 1.0}
    facts = pair("n1", "n2", 290, **gaps)
    assert best(*facts) == "querier-too-slow"


def test_query_interval_above_membership_interval_indicates_slow_querier():
    slow = QuerierSeen(family=Family.IGMP, address="10.9.0.9", interval_s=300.0)
    forgetful = Snooping(where="sw1", family=Family.IGMP, on=True, membership_s=125.0)
    cause = diagnose((slow, forgetful))[0]
    assert cause.key == "querier-too-slow"
    assert "every 300 s, but memberships on sw1 expire after 125 s" in cause.supports[0].text
    assert diagnose((ROUTER, forgetful)) == ()


def test_querier_with_zero_source_address_is_identified():
    assert best(QuerierSeen(family=Family.IGMP, address="0.0.0.0")) == "querier-zero-source"
    zero = Snooping(where="br0", family=Family.IGMP, on=True, querier=True, zero_source=True, linux=True)
    assert best(zero) == "querier-zero-source"


def test_querier_in_another_vlan_is_identified():
    here = QuerierSeen(family=Family.IGMP, address="10.10.0.1", vlan="10")
    facts = (here, NoQuerier(family=Family.IGMP, vlan="20"))
    assert keys(*facts) == [], "a switch has VLANs that need no querier, and nothing was lost"
    assert "VLAN 20 has no querier, unlike VLAN 10" in verdict(facts, diagnose(facts))
    in_20 = (
        HostAddress(where="n1", address="10.20.0.1/24", interface="eth0.20"),
        *pair("10.20.0.1", "10.20.0.2", ALL),
    )
    assert keys(*facts, *in_20)[0] == "querier-in-other-vlan"
    assert keys(*facts, *mesh(NODES, lambda node, peer: FORGOTTEN), SWITCH)[0] == "querier-in-other-vlan"


def test_querier_of_other_address_family_is_identified():
    mld = QuerierSeen(family=Family.MLD, address="fe80::1")
    assert best(mld, NOBODY) == "querier-of-other-family"
    assert "querier-of-other-family" not in keys(mld, NOBODY, ROUTER)


def test_querier_known_only_by_port_counts_as_querier():
    behind = QuerierSeen(family=Family.IGMP, address="", port="3")
    assert keys(behind, SWITCH) == []
    against = diagnose((behind, SWITCH, *mesh(NODES, lambda node, peer: FORGOTTEN)))[0].against
    assert "a device on port 3" in " ".join(one.text for one in against)


def alone(node, **more):
    return ClusterSeen(where=node, members=(node,), count=1, votes=1, expected=3, quorate=False, **more)


def test_causes_for_nodes_that_see_only_themselves():
    """One may be the last that is up; of two that are up, each should see the other."""
    firewall = "host-firewall-cluster-port"
    assert keys(alone("n1")) == ["node-absent", firewall, "snooping-without-querier"]
    both = diagnose((alone("n1"), alone("n2")))
    assert [cause.key for cause in both] == [firewall, "snooping-without-querier", "all-multicast-filtered"]
    assert both[0].supports[0].text.startswith("n1 and n2 each see only themselves")
    assert keys(alone("n1"), TotemSettings(transport="knet")) == [
        "node-absent",
        firewall,
        "needs-no-multicast",
    ]
    assert keys(ClusterSeen(members=("n1", "n2"), count=2, votes=2, expected=2, quorate=True)) == []


def test_lost_corosync_link_indicates_link_down():
    assert best(ClusterLink(link="0", lost=("3",))) == "link-down"
    assert set(keys(ClusterLink(link="1", faulty=True))) == {"path-loses", "snooping-without-querier"}
    assert best(ClusterLink(link="0", address="127.0.0.1")) == "on-loopback"
    assert keys(ClusterLink(link="0", address="10.0.0.1")) == []


def test_late_multicast_start_indicates_late_querier():
    facts = pair("n1", "n2", range(62, 601))
    assert best(*facts) == "querier-late"
    assert keys(*pair("n1", "n2", range(3, 601))) == []


def test_host_firewall_rules_are_identified_as_cause():
    igmp = HostFilter(where="n1", drops=Filtered.IGMP, words="-A INPUT -p igmp -j DROP")
    forgotten = mesh(NODES, lambda node, peer: FORGOTTEN)
    assert set(keys(igmp, *forgotten, NOBODY)[:2]) == {"host-firewall-igmp", "snooping-without-querier"}
    assert best(igmp, ROUTER, *mesh(NODES, lambda node, peer: FORGOTTEN)) == "host-firewall-igmp"
    multicast = HostFilter(where="n1", drops=Filtered.MULTICAST, words="-P INPUT DROP")
    assert best(multicast) == "host-firewall-multicast"


def test_size_dependent_loss_or_mtu_mismatch_indicates_size_limit():
    small = pair("n1", "n2", ALL, size=69)
    large = pair("n1", "n2", NONE, size=1472)
    assert "size-limit" in keys(*small, *large)
    ports = [
        InterfaceMtu(interface=name, mtu=mtu, bridge="br0") for name, mtu in (("p1", 9000), ("p2", 1500))
    ]
    assert best(*ports) == "size-limit"
    assert diagnose((ports[0], ports[0])) == ()


def test_flooding_is_a_cause_only_when_observed():
    off = Snooping(where="sw1", family=Family.IGMP, on=False)
    assert keys(off) == [], "most networks flood, and are well"
    assert verdict((off,), ()).endswith("snooping is disabled, so multicast is flooded to every port")
    assert best(GroupFlooded(group="239.192.9.9", datagrams=30)) == "snooping-off-floods"
    assert best(GroupFlooded(group="230.0.0.5", datagrams=30)) == "link-local-alias"


def test_frequent_duplicates_are_a_cause():
    assert best(*pair("n1", "n2", ALL, duplicates=600)) == "duplicates"
    assert keys(*pair("n1", "n2", ALL, duplicates=1)) == []


def test_table_overflow_is_identified():
    assert best(TableOverflow(limit=512, interface="br0")) == "table-overflow"


def test_silent_peer_indicates_absent_node():
    facts = (*pair("n1", "n2", ALL), PeerSilent(where="n1", peer="n3"))
    assert best(*facts) == "node-absent"
    found = {cause.key: cause for cause in diagnose((*facts, *pair("n2", "n3", ALL)))}
    assert found["node-absent"].against[0].text.startswith("n3 responded to n2")


def test_unicast_loss_indicates_lossy_path_not_snooping():
    facts = (*pair("n1", "n2", 480, unicast=480), *pair("n2", "n1", ALL))
    assert best(*facts) == "path-loses"


def test_lossy_link_does_not_hide_outgoing_multicast_fault():
    def came(node, peer):
        return 0 if peer == "n3" else 600

    facts = [
        one
        for node, peer in (("n1", "n3"), ("n2", "n3"), ("n2", "n1"))
        for one in pair(node, peer, came(node, peer), unicast=590 if peer == "n3" else 600)
    ]
    causes = diagnose(facts)
    assert causes[0].key == "node-mute"
    assert causes[-1].key == "path-loses"
    assert "but multicast loss was much higher" in causes[-1].supports[0].text


def test_single_report_identifies_outgoing_multicast_fault_on_lossy_link():
    facts = (*pair("n1", "n3", 0, unicast=590), *pair("n1", "n2", 588, unicast=589))
    assert best(*facts) == "node-mute"


@pytest.mark.parametrize("interval_s", [0.001, None])
@pytest.mark.parametrize("lost", [300, 5_000, 9_000])
def test_partial_loss_of_fast_stream_indicates_rate_limit(interval_s, lost):
    facts = [
        one
        for peer in ("n2", "n3")
        for one in pair("n1", peer, 10_000 - lost, of=10_000, interval_s=interval_s, first=1)
    ]
    assert keys(*facts) == ["rate-limit"]
    assert "there was no unicast loss" in diagnose(facts)[0].supports[0].text


def test_partial_loss_of_slow_stream_indicates_rate_limit():
    assert keys(*pair("n1", "n2", 560)) == ["rate-limit"]
    gaps = tuple((number, number) for number in range(10, 600, 20))
    scattered = pair("n1", "n2", 570, first=1, last=600, gaps=gaps)
    assert best(*scattered, *pair("n2", "n1", ALL)) == "rate-limit"
    assert best(*pair("n1", "n2", 480), *pair("n1", "n3", 490)) == "rate-limit"


def test_equal_unicast_and_multicast_loss_is_not_a_rate_limit():
    facts = pair("n1", "n2", 9_400, of=10_000, unicast=9_380, interval_s=0.001, first=1)
    assert keys(*facts) == ["path-loses"]


def test_absence_of_router_ports_raises_missing_querier_score():
    without = diagnose((NOBODY,))[0].score
    assert diagnose((NOBODY, RouterPorts(where="sw1", ports=())))[0].score == without + 2


def test_ipv6_probes_use_mld_querier_evidence():
    facts = mesh(NODES, lambda node, peer: FORGOTTEN, group="ff15::1")
    mld = NoQuerier(family=Family.MLD, heard_for_s=130.0)
    assert diagnose((*facts, mld))[0].score > diagnose((*facts, NOBODY))[0].score


def test_every_rule_has_a_cause_and_every_cause_has_a_rule():
    rules = [(definition.kind.key, rule) for definition in DEFINITIONS for rule in definition.rules]
    assert {key for key, _ in rules} == set(CAUSES_BY_KEY)
    assert {key for key, rule in rules if rule.weight > 0} == {kind.key for kind in KNOWN_CAUSES}
    assert all(rule.reason for _, rule in rules)


def test_every_catalogue_entry_is_a_shipped_file():
    scenarios = Path(__file__).parents[3] / "scenarios"
    named = [kind.catalogue for kind in KNOWN_CAUSES if kind.catalogue]
    assert named
    assert [one for one in named if not (scenarios / f"{one}.scenario.yaml").exists()] == []


NAMES = st.sampled_from(["n1", "n2", "n3", ""])
COUNTS = st.integers(0, 700)
FIGURES = st.builds(
    answers,
    NAMES,
    NAMES,
    COUNTS,
    of=COUNTS,
    cast=st.sampled_from(AnswerCast),
    first=st.none() | COUNTS,
    last=st.none() | COUNTS,
    gaps=st.none() | st.lists(st.tuples(COUNTS, COUNTS), max_size=3).map(tuple),
    interval_s=st.none() | st.floats(0, 10),
    duplicates=COUNTS,
    size=st.none() | COUNTS,
    group=st.sampled_from(
        ["", "239.192.3.20", "232.43.211.234", "230.0.0.1", "224.0.0.5", "ff15::1", "what"]
    ),
)
OTHERS = st.sampled_from([NOBODY, ROUTER, BRIDGE, SWITCH, PeerSilent(where="n1", peer="n3")])


@pytest.mark.slow
@given(st.lists(FIGURES | OTHERS, max_size=12))
def test_score_is_sum_of_evidence_weights_unless_an_objection_caps_it(facts):
    causes = diagnose(facts)
    assert [cause.certainty == "note" for cause in causes] == sorted(not cause.kind.fault for cause in causes)
    for cause in causes:
        weights = [one.weight for one in (*cause.supports, *cause.against)]
        assert cause.score > 0
        if cause.score != sum(weights):
            # An objection caps the score instead of being added to it.
            assert cause.against
            assert cause.score <= Weight.SUGGESTS
        assert all(one.facts for one in (*cause.supports, *cause.against))
    assert verdict(facts, causes)


def test_ssm_range_ranks_last_for_default_omping_group():
    facts = pair("n1", "n2", NONE, group="232.43.211.234")
    assert keys(*facts)[-1] == "ssm-range"


def test_zero_source_querier_ranks_above_missing_querier():
    zero = QuerierSeen(family=Family.IGMP, address="0.0.0.0", version=2)
    assert best(*pair("n1", "n2", 262), zero) == "querier-zero-source"


def test_one_report_from_each_side_identifies_partition():
    near = {"a": "ab", "c": "cd"}
    facts = [
        one
        for node in "ac"
        for peer in "abcd"
        if peer != node
        for one in pair(node, peer, ALL if peer in near[node] else NONE)
    ]
    cause = diagnose(facts)[0]
    assert cause.key == "switches-keep-groups-apart"
    assert "a and b; c and d" in cause.supports[0].text


def in_vlan_30(interface):
    """A report of 10.0.30.1, whose address is on an interface."""
    own = HostAddress(where="10.0.30.1", address="10.0.30.1/24", interface=interface)
    return (own, *pair("10.0.30.1", "10.0.30.2", 262))


@pytest.mark.parametrize("interface", ["bond0.30", "vmbr0.30", "vlan30", "vlan0030", "vmbr0v30"])
def test_querier_outside_cluster_vlan_does_not_count(interface):
    elsewhere = QuerierSeen(family=Family.IGMP, address="10.0.10.1", vlan="10", version=2)
    cause = diagnose((*in_vlan_30(interface), elsewhere))[0]
    assert cause.key == "querier-in-other-vlan"
    assert "VLAN 10 has a querier, but the cluster is in VLAN 30" in cause.supports[0].text
    here = replace(elsewhere, vlan="30")
    assert "querier-in-other-vlan" not in keys(*in_vlan_30(interface), elsewhere, here)


def test_a_bridge_is_in_the_vlan_of_its_tagged_port():
    port = InterfaceMtu(where="10.0.30.1", interface="bond0.30", bridge="vmbr1", mtu=1500)
    elsewhere = QuerierSeen(family=Family.IGMP, address="10.0.10.1", vlan="10", version=2)
    cause = diagnose((*in_vlan_30("vmbr1"), port, elsewhere))[0]
    assert "the cluster is in VLAN 30" in cause.supports[0].text


def test_missing_querier_in_unrelated_vlan_is_ignored():
    here = QuerierSeen(family=Family.IGMP, address="10.0.30.254", vlan="30", version=2)
    other = NoQuerier(family=Family.IGMP, vlan="99")
    (own, *_) = in_vlan_30("eth0.30")
    assert keys(own, *pair("10.0.30.1", "10.0.30.2", ALL), here, other) == []


def test_querier_in_another_subnet_suggests_another_vlan():
    elsewhere = QuerierSeen(family=Family.IGMP, address="10.0.10.1", vlan="10", version=2)
    cause = diagnose((*in_vlan_30("eth0"), elsewhere))[0]
    assert cause.key == "querier-in-other-vlan"
    assert "10.0.10.1 in VLAN 10, but the cluster is in 10.0.30.0/24" in cause.supports[0].text
    for here in (replace(elsewhere, address="10.0.30.254"), replace(elsewhere, vlan="")):
        assert "querier-in-other-vlan" not in keys(*in_vlan_30("eth0"), here)


def test_peer_whose_multicast_arrives_is_not_absent():
    assert keys(*pair("n1", "n2", ALL, unicast=0)) == ["host-firewall-multicast"]
    assert best(*pair("n1", "n2", NONE, unicast=0)) == "node-absent"

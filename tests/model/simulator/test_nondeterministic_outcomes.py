"""A prediction lists an assumption if a lab could fail the same expectation, and only then."""

from pathlib import Path
from unittest.mock import Mock

import pytest

from _mcast.analysis.explanation import explain
from _mcast.analysis.verdicts.model import Status
from _mcast.assumptions import AssumptionCode
from _mcast.engine.runner.predict import predict
from _mcast.errors import ScenarioError
from _mcast.plan.build import build_all

STREAM = "s: {group: 239.1.1.1, senders: n1, receivers: [n2, n3], rate: 10/s}"
CLUSTER = "ring: {corosync: all, transport: udpu, token: 2s, messages: 1/s}"
QUERIER = "querier: {query_interval: 20s, startup_interval: 20s, max_response: 4s}"
NARROWING_ROUTER = (
    "switches: {a: {profile: class-d}, b: {profile: class-d}}, nodes: {n1: {on: a}, n2: {on: b}}, "
    "routers: {r1: {nics: {eth0: {on: a}, eth1: {on: b, mtu: 1300}}, routes: on}}"
)
ROUTER = NARROWING_ROUTER.replace("1300", "1500")


def one_switch(switch="profile: class-d", third=""):
    return (
        f"switches: {{sw: {{{switch}}}}}, nodes: {{n1: {{on: sw}}, n2: {{on: sw}}, n3: {{on: sw, {third}}}}}"
    )


def plan_of(network, traffic, expectation, timeline=""):
    text = f"""
        scenario: A reduced case
        source: agreement.format_agreement
        duration: 50s
        network: {{{network}}}
        traffic: {{{traffic}}}
        timeline: [{timeline}]
        expect: [{{{expectation}}}]
    """
    (plan,) = build_all(Path("case.scenario.yaml"), text=text)
    return plan


def verdict_of(network, traffic, expectation, timeline=""):
    (verdict,) = predict(plan_of(network, traffic, expectation, timeline)).outcome.verdicts
    return verdict


def parameters_of_pass(verdict, code, name):
    assert verdict.status is Status.PASSED, verdict.got
    return parameters_of(verdict, code, name)


def parameters_of(verdict, code, name):
    return [item.parameter(name) for item in verdict.assumptions if item.code is code]


def random_causes(verdict):
    return parameters_of_pass(verdict, AssumptionCode.RANDOM_OUTCOME, "cause")


def races(verdict):
    return parameters_of_pass(verdict, AssumptionCode.BUILT_IN_PROGRAM, "subject")


@pytest.mark.parametrize(
    ("expectation", "causes"),
    [
        ("to: n3, until: 1s, result: all", ["loss"]),
        ("to: n3, result: {loss: {at_most: 10%}}", []),
        ("to: n2, result: all", []),
        ("to: n3, from: 31s, result: all", []),
    ],
)
def test_random_loss_is_an_assumption_only_on_the_path_and_without_margin(expectation, causes):
    network = one_switch(third="impair: {loss: 1%}")
    verdict = verdict_of(network, STREAM, f"deliver: s, {expectation}", "{at: 30s, repair: n3}")
    assert random_causes(verdict) == causes


@pytest.mark.parametrize(("interval", "causes"), [("45s", ["lost-reports"]), ("260s", [])])
def test_lost_reports_are_an_assumption_if_a_membership_can_expire(interval, causes):
    switch = f"profile: class-c, membership_interval: {interval}, {QUERIER}"
    network = one_switch(switch, "impair: {loss: 10%, only: igmp}")
    assert random_causes(verdict_of(network, STREAM, "deliver: s, result: all")) == causes


@pytest.mark.parametrize(("start", "causes"), [("16s", ["response-time"]), ("25s", [])])
def test_window_that_starts_within_the_response_time_is_an_assumption(start, causes):
    network = one_switch(f"profile: class-c, {QUERIER}")
    timeline = "{at: 12s, link_down: n3}, {at: 13s, link_up: n3}"
    assert (
        random_causes(verdict_of(network, STREAM, f"deliver: s, from: {start}, result: all", timeline))
        == causes
    )


@pytest.mark.parametrize(("version", "causes"), [(2, ["suppression"]), (3, [])])
def test_report_suppression_behind_a_flooding_bridge_is_an_assumption(version, causes):
    query = f"{{node: n1, query: {{version: {version}, max_response: 2s}}}}"
    timeline = f"{{at: 15s, restart_switch: sw}}, {{at: 20s, forge: {query}}}"
    expectation = "deliver: s, to: n2, from: 31s, result: all"
    assert (
        random_causes(verdict_of(one_switch("profile: linux-bridge"), STREAM, expectation, timeline))
        == causes
    )


@pytest.mark.parametrize(("limit", "causes"), [(1, ["join-order"]), (2, [])])
def test_join_order_is_an_assumption_above_the_group_limit(limit, causes):
    network = one_switch(f"profile: class-c, most_groups_per_port: {limit}")
    traffic = STREAM + ", other: {group: 239.1.1.2}"
    assert random_causes(verdict_of(network, traffic, "deliver: s, result: all")) == causes


def test_static_group_counts_towards_the_group_limit():
    network = one_switch("profile: class-c, most_groups: 2, static_groups: {239.1.1.9: [n1]}")
    traffic = STREAM + ", other: {group: 239.1.1.2}"
    assert random_causes(verdict_of(network, traffic, "deliver: s, result: all")) == ["join-order"]


@pytest.mark.parametrize(("mtu", "status"), [(1478, Status.FAILED), (1479, Status.PASSED)])
def test_small_port_mtu_stalls_a_cluster_with_small_messages(mtu, status):
    network = one_switch(third=f"port_mtu: {mtu}")
    assert verdict_of(network, CLUSTER, "cluster: ring, at: 20s, longest_pause: 10s").status is status


def test_stalled_ring_does_not_count_its_votes():
    verdict = verdict_of(one_switch(third="port_mtu: 1400"), CLUSTER, "cluster: ring, at: 6s, quorate: none")
    assert races(verdict) == ["stalled-ring"]


@pytest.mark.parametrize(
    ("step", "expectation", "subjects"),
    [
        ("silence: {from: sw, to: n3}", "at: 40s, quorate: [n1, n2]", ["unstable-ring"]),
        ("silence: {from: sw, to: n3}", "at: 40s, ring: split", []),
        ("silence: {from: sw, to: n3}", "at: 8s, quorate: all", []),
        ("partition: n3", "at: 40s, quorate: [n1, n2]", []),
        ("partition: n3", "at: 14.6s, quorate: [n1, n2]", ["event-time"]),
        ("partition: n3", "at: 1s, ring: whole", ["event-time"]),
        ("partition: n3", "at: 4s, ring: whole", ["event-time"]),
        ("partition: n3", "at: 40s, since: 5s, longest_pause: 6s", ["event-time"]),
        ("partition: n3", "at: 40s, since: 5s, longest_pause: 10s", []),
        ("impair: {from: sw, to: n3, loss: 5%}", "at: 20s, ring: whole", ["lossy-link"]),
    ],
)
def test_cluster_race_is_an_assumption_only_where_it_decides(step, expectation, subjects):
    verdict = verdict_of(one_switch(), CLUSTER, f"cluster: ring, {expectation}", f"{{at: 10s, {step}}}")
    assert races(verdict) == subjects


@pytest.mark.parametrize(
    ("since", "subjects"), [("29s", ["unstable-ring"]), ("32.5s", ["event-time"]), ("45s", [])]
)
def test_ring_is_unstable_only_until_it_has_recovered(since, subjects):
    timeline = "{at: 10s, silence: {from: sw, to: n3}}, {at: 30s, restore: {from: sw, to: n3}}"
    expectation = f"cluster: ring, at: 49s, since: {since}, new_rings: {{at_most: 9}}"
    assert races(verdict_of(one_switch(), CLUSTER, expectation, timeline)) == subjects


@pytest.mark.parametrize(
    ("group", "status"), [("'ff15::1'", Status.INCONCLUSIVE), ("239.1.1.1", Status.PASSED)]
)
def test_firewall_can_block_neighbour_discovery_of_a_multicast_cluster(group, status):
    network = one_switch(third="firewall: {ip6tables: [-P INPUT DROP, -A INPUT -p udp -j ACCEPT]}")
    verdict = verdict_of(
        network, f"ring: {{corosync: all, group: {group}}}", "cluster: ring, at: 9s, ring: whole"
    )
    assert verdict.status is status


@pytest.mark.parametrize(("size", "result"), [(1200, "all"), (1300, "none")])
def test_vxlan_underlay_drops_packets_above_its_mtu(size, result):
    network = (
        "switches: {sw: {profile: class-d, mtu: 1300}}, bridges: {br: {count: 2}}, "
        "nodes: {h: {count: 2, on: sw}, n: {count: 2, on: [br1, br2]}}, "
        "vxlans: {lan: {group: 239.0.0.5, endpoints: {h: br}}}"
    )
    traffic = f"s: {{group: 239.1.1.1, senders: n1, receivers: n2, size: {size}}}"
    assert verdict_of(network, traffic, f"deliver: s, result: {result}").status is Status.PASSED


def test_unicast_of_a_mesh_has_the_source_address_of_its_route():
    network = """switches: {sw: {profile: class-d}}, nodes: {
          n1: {nics: {eth0: {on: sw, address: 10.1.0.1/24}, eth1: {on: sw, address: 10.2.0.1/24}},
               rp_filter: 1},
          n2: {nics: {eth0: {on: sw, address: 10.1.0.2/24}, eth1: {on: sw, address: 10.2.0.2/24}}}}"""
    traffic = "m: {mesh: [n1, n2.eth1], group: 239.1.1.1}"
    assert verdict_of(network, traffic, "deliver: m, by: unicast, result: all").status is Status.PASSED


def test_mesh_on_the_port_of_ssmpingd_is_rejected():
    traffic = "m: {mesh: all, group: 239.1.1.1, port: %d}, ping: {ssmping: n1, server: n2, count: 2}"
    assert verdict_of(one_switch(), traffic % 4400, "reports: ping, exit: 0").status is Status.PASSED
    with pytest.raises(ScenarioError, match="4321"):
        verdict_of(one_switch(), traffic % 4321, "reports: ping, exit: 0")


@pytest.mark.parametrize(("interval", "causes"), [("23.5s", ["late-renewal"]), ("25s", [])])
def test_membership_interval_near_the_query_interval_is_an_assumption(interval, causes):
    network = one_switch(f"profile: class-c, membership_interval: {interval}, {QUERIER}")
    assert random_causes(verdict_of(network, STREAM, "deliver: s, result: all")) == causes


def test_split_is_an_assumption_if_an_unstable_ring_was_never_whole():
    network = one_switch(third="impair: {loss: 100%, from: sw}")
    assert races(verdict_of(network, CLUSTER, "cluster: ring, at: 30s, ring: split")) == ["unstable-ring"]


@pytest.mark.parametrize(
    ("timeline", "subjects"), [("{at: 20s, crash: n3}, {at: 26s, boot: n3}", ["event-time"]), ("", [])]
)
def test_message_loss_of_a_cluster_is_an_assumption_after_a_node_returns(timeline, subjects):
    expectation = "reports: ring, by: unicast, loss: {at_most: 50%}"
    assert races(verdict_of(one_switch(), CLUSTER, expectation, timeline)) == subjects


@pytest.mark.parametrize(
    ("expectation", "causes"),
    [
        ("deliver: s, to: n3, from: 4.1s, result: none", ["bridge-timer"]),
        ("deliver: s, to: n3, from: 6s, result: none", []),
        ("deliver: s, to: n3, until: 5s, result: {loss: {at_least: 10%}}", ["bridge-timer"]),
        ("deliver: s, to: n3, until: 9s, result: {loss: {at_least: 10%}}", []),
        ("queries: n3, from: 29s, count: {at_least: 1}", ["bridge-timer"]),
        ("queries: n3, until: 29s, count: {at_least: 1}", []),
    ],
)
def test_result_that_needs_exact_bridge_timers_is_an_assumption(expectation, causes):
    network = one_switch(f"profile: linux-bridge, {QUERIER}")
    traffic = STREAM.replace("[n2, n3]", "n2")
    timeline = "{at: 30s, link_down: n2}, {at: 31s, link_up: n2}"
    assert random_causes(verdict_of(network, traffic, expectation, timeline)) == causes


def test_failed_report_of_mcfirst_about_one_sender_is_a_verdict():
    traffic = STREAM + ", first: {mcfirst: [n2, n3], group: 239.1.1.9, port: 4500, timeout: 5s}"
    assert (
        verdict_of(one_switch(), traffic, "reports: first, senders: n3, distance: 1").status is Status.FAILED
    )


def test_random_loss_towards_a_non_member_is_an_assumption_of_its_load():
    network = one_switch(third="impair: {loss: 1%}")
    stream = STREAM.replace("[n2, n3]", "n2")
    verdict = verdict_of(network, stream, "load: non-members, stream: s, until: 1s, at_least: 90%")
    assert random_causes(verdict) == ["loss"]


@pytest.mark.parametrize(
    ("step", "expectation", "subjects"),
    [
        ("silence: {from: sw, to: n3}", "at: 40s, quorate: none", ["unstable-ring"]),
        ("silence: {from: sw, to: n3}", "at: 40s, ring: whole, quorate: all", []),
        ("partition: n3", "at: 14.6s, ring: whole", ["event-time"]),
        ("partition: n3", "at: 40s, ring: whole", []),
        ("partition: n3", "at: 40s, since: 8s, longest_pause: {at_least: 20s}", []),
    ],
)
def test_cluster_failure_lists_a_race_only_if_it_decides(step, expectation, subjects):
    verdict = verdict_of(one_switch(), CLUSTER, f"cluster: ring, {expectation}", f"{{at: 10s, {step}}}")
    assert verdict.status is Status.FAILED
    assert parameters_of(verdict, AssumptionCode.BUILT_IN_PROGRAM, "subject") == subjects


@pytest.mark.parametrize(("states", "subjects"), [("NEW", ["tracked-token"]), ("NEW,ESTABLISHED", [])])
def test_token_that_depends_on_its_conntrack_state_is_an_assumption(states, subjects):
    rules = f"[-P INPUT DROP, -A INPUT -i lo -j ACCEPT, '-A INPUT -m conntrack --ctstate {states} -j ACCEPT']"
    network = one_switch(third=f"firewall: {{iptables: {rules}}}")
    assert races(verdict_of(network, CLUSTER, "cluster: ring, at: 20s, ring: whole")) == subjects


@pytest.mark.parametrize(("since", "subjects"), [("5s", ["split-start"]), ("20s", [])])
def test_first_rings_of_a_split_multicast_cluster_are_an_assumption(since, subjects):
    network = (
        "switches: {a: {profile: class-b}, b: {profile: class-b}}, links: [[a, b]], "
        "nodes: {n1: {on: a}, n2: {on: a}, n3: {on: b}}"
    )
    expectation = f"cluster: ring, at: 40s, since: {since}, new_rings: 0"
    assert races(verdict_of(network, CLUSTER.replace("udpu", "udp"), expectation)) == subjects


@pytest.mark.parametrize(
    ("size", "expectation", "routers"),
    [
        (1472, "by: unicast, result: none", ["r1"]),
        (1472, "by: multicast, result: none", []),
        (1200, "by: unicast, result: all", []),
    ],
)
def test_unicast_that_needs_path_mtu_discovery_is_an_assumption(size, expectation, routers):
    traffic = f"m: {{mesh: [n1, n2], group: 239.1.1.1, ttl: 4, size: {size}}}"
    verdict = verdict_of(NARROWING_ROUTER, traffic, f"deliver: m, senders: n1, {expectation}")
    assert parameters_of_pass(verdict, AssumptionCode.ROUTER_FORWARDING, "router") == routers


@pytest.mark.parametrize(("size", "routers"), [(1253, ["r1"]), (1252, [])])
def test_ipv6_multicast_that_needs_path_mtu_discovery_is_an_assumption(size, routers):
    traffic = f"s: {{group: 'ff15::1', senders: n1, receivers: n2, ttl: 4, size: {size}}}"
    plan = plan_of(NARROWING_ROUTER, traffic, "deliver: s, result: none")
    assert parameters_of(plan, AssumptionCode.ROUTER_FORWARDING, "router") == routers


@pytest.mark.parametrize(("until", "causes"), [("30.01s", ["response-time"]), ("29s", [])])
def test_response_time_uses_the_membership_interval_of_a_step(until, causes):
    network = one_switch(f"profile: class-c, {QUERIER}")
    timeline = "{at: 15s, set: {switch: sw, membership_interval: 10s}}"
    expectation = f"deliver: s, from: 25s, until: {until}, result: all"
    assert random_causes(verdict_of(network, STREAM, expectation, timeline)) == causes


@pytest.mark.parametrize(("version", "causes"), [(2, ["response-time"]), (3, [])])
def test_expiry_after_a_repeated_join_report_is_an_assumption(version, causes):
    network = one_switch("profile: class-c, membership_interval: 20s", f"igmp_version: {version}")
    verdict = verdict_of(network, STREAM, "deliver: s, to: n3, from: 29.9s, result: none")
    assert random_causes(verdict) == causes


def test_switch_in_front_of_a_bonded_receiver_has_its_assumptions():
    network = (
        f"switches: {{sw: {{profile: linux-bridge, {QUERIER}}}}}, "
        "nodes: {n1: {on: sw}, n2: {on: sw}, n3: {bond: {mode: active-backup, on: [sw, sw]}}}"
    )
    verdict = verdict_of(
        network, STREAM.replace("[n2, n3]", "n2"), "deliver: s, to: n3, from: 4.1s, result: none"
    )
    assert random_causes(verdict) == ["bridge-timer"]


def test_invalid_switch_beside_a_port_delay_is_a_validation_error():
    network = (
        "switches: {a: {profile: class-d}, b: {profile: no-such-profile}}, links: [[a, b]], "
        "nodes: {n1: {bond: {mode: 802.3ad, on: [a, a]}}, n2: {on: a}, n3: {on: b}}"
    )
    with pytest.raises(ScenarioError, match="no-such-profile"):
        verdict_of(network, STREAM, "deliver: s, result: all")


def test_queries_of_a_bridge_are_an_assumption_after_a_node_restarts():
    network = one_switch(f"profile: linux-bridge, {QUERIER}")
    expectation = "queries: n3, from: 29s, count: {at_least: 1}"
    verdict = verdict_of(network, STREAM, expectation, "{at: 30s, restart_node: n2}")
    assert random_causes(verdict) == ["bridge-timer"]


@pytest.mark.parametrize(("end", "subjects"), [("11.3s", ["short-outage"]), ("11s", [])])
def test_narrowly_survived_outage_is_an_assumption(end, subjects):
    timeline = f"{{at: 10s, pause: n3}}, {{at: {end}, resume: n3}}"
    verdict = verdict_of(one_switch(), CLUSTER, "cluster: ring, at: 30s, since: 8s, new_rings: 0", timeline)
    assert races(verdict) == subjects


@pytest.mark.parametrize(
    ("second_switch", "rp_filter", "timeline", "causes"),
    [
        ("a", 1, "", ["arp-flux"]),
        ("a", 0, "", []),
        ("a", 0, "{at: 10s, link_down: n2.eth1}", ["path-change"]),
        ("b", 1, "{at: 10s, link_down: n2.eth1}", []),
    ],
)
def test_two_interfaces_in_one_broadcast_domain_depend_on_arp(second_switch, rp_filter, timeline, causes):
    network = (
        "switches: {a: {profile: class-d}, b: {profile: class-d}}, nodes: {n1: {on: a}, "
        f"n2: {{nics: {{eth0: {{on: a}}, eth1: {{on: {second_switch}}}}}, rp_filter: {rp_filter}}}}}"
    )
    verdict = verdict_of(network, CLUSTER, "cluster: ring, at: 30s, ring: whole", timeline)
    assert parameters_of_pass(verdict, AssumptionCode.PERMANENT_NEIGHBOURS, "cause") == causes


@pytest.mark.parametrize(
    ("timeline", "status"), [("{at: 38s, link_down: n2}", Status.FAILED), ("", Status.PASSED)]
)
def test_query_after_a_link_change_of_a_bridge_restores_a_membership(timeline, status):
    querier = "querier: {query_interval: 100s, startup_interval: 100s, max_response: 2s}"
    network = one_switch(f"profile: linux-bridge, membership_interval: 15s, {querier}")
    verdict = verdict_of(network, STREAM, "deliver: s, to: n3, from: 40s, result: none", timeline)
    assert verdict.status is status
    assert parameters_of(verdict, AssumptionCode.RANDOM_OUTCOME, "cause") == []


@pytest.mark.parametrize(("version", "causes"), [(2, ["last-reporter"]), (3, [])])
def test_queries_after_a_leave_depend_on_the_last_reporter(version, causes):
    network = one_switch() + f", routers: {{r1: {{on: sw, querier: {{version: {version}}}}}}}"
    expectation = "queries: n1, group: 239.1.1.1, count: {at_most: 4}"
    verdict = verdict_of(network, STREAM, expectation, "{at: 30s, leave: {node: n3, stream: s}}")
    assert random_causes(verdict) == causes


@pytest.mark.parametrize(("start", "causes"), [("10s", ["expiry-order"]), ("25s", [])])
def test_lossless_change_to_flooding_depends_on_the_order_of_expiry(start, causes):
    network = one_switch("profile: class-b, membership_interval: 20s")
    verdict = verdict_of(network, STREAM.replace("10/s", "30/m"), f"deliver: s, from: {start}, result: all")
    assert random_causes(verdict) == causes


@pytest.mark.parametrize(("limit", "subjects"), [("30/s", ["lossy-link"]), ("500/s", [])])
def test_storm_control_that_can_drop_join_messages_is_an_assumption(limit, subjects):
    network = one_switch(f"profile: class-d, storm_control: {limit}")
    verdict = verdict_of(network, CLUSTER.replace("udpu", "udp"), "cluster: ring, at: 20s, quorate: all")
    assert races(verdict) == subjects


@pytest.mark.parametrize(("updelay", "is_assumed"), [("12s", True), ("200ms", False)])
def test_long_updelay_of_a_booted_lacp_bond_is_an_assumption(updelay, is_assumed):
    bond = f"bond: {{mode: 802.3ad, on: [sw, sw], updelay: {updelay}}}"
    network = one_switch().replace("n3: {on: sw, ", f"n3: {{{bond}")
    plan = plan_of(network, STREAM, "deliver: s, result: all", "{at: 5s, crash: n3}, {at: 9s, boot: n3}")
    assert any(item.code is AssumptionCode.HOST_BOND for item in plan.assumptions) is is_assumed


@pytest.mark.parametrize(("route", "is_assumed"), [("eth1", True), ("eth0", False)])
def test_cluster_broadcast_that_reaches_another_interface_is_an_assumption(route, is_assumed):
    nics = "nics: {eth0: {on: a}, eth1: {on: b}}"
    network = (
        "switches: {a: {profile: class-d}, b: {profile: class-d}}, "
        f"nodes: {{n1: {{{nics}, default_route: {route}}}, n2: {{{nics}}}}}"
    )
    traffic = "ring: {corosync: [n1, n2], transport: udp, broadcast: on}"
    plan = plan_of(network, traffic, "cluster: ring, at: 30s, ring: split")
    assert any(item.code is AssumptionCode.CLUSTER_SETTING for item in plan.assumptions) is is_assumed


def test_first_ring_that_is_abandoned_for_the_whole_run_is_a_race():
    network = one_switch(third="firewall: {iptables: ['-A OUTPUT -p udp --sport 5404:5405 -j DROP']}")
    verdict = verdict_of(network, CLUSTER, "cluster: ring, at: 20s, since: 5s, new_rings: 0")
    assert parameters_of(verdict, AssumptionCode.BUILT_IN_PROGRAM, "subject") == ["unstable-ring"]


@pytest.mark.parametrize(("mtu", "status"), [(1380, Status.FAILED), (1395, Status.PASSED)])
def test_fixed_knet_mtu_above_a_port_mtu_stalls_the_first_ring(mtu, status):
    traffic = "ring: {corosync: all, transport: knet, knet_mtu: 1400, messages: 1/s}"
    expectation = "cluster: ring, at: 29s, since: 15s, longest_pause: 5s"
    assert verdict_of(one_switch(third=f"port_mtu: {mtu}"), traffic, expectation).status is status


@pytest.mark.parametrize(("states", "status"), [("NEW", Status.FAILED), ("NEW,ESTABLISHED", Status.PASSED)])
def test_quorum_device_needs_the_later_packets_of_its_connection(states, status):
    rules = f"'-P OUTPUT DROP', '-A OUTPUT -p udp -j ACCEPT', '-A OUTPUT -m state --state {states} -j ACCEPT'"
    network = one_switch(third=f"firewall: {{iptables: [{rules}]}}")
    traffic = "ring: {corosync: [n2, n3], transport: udpu, quorum_device: {on: n1}}"
    assert verdict_of(network, traffic, "cluster: ring, at: 20s, device_vote: all").status is status


def has_code(item, code):
    return any(assumption.code is code for assumption in item.assumptions)


@pytest.mark.parametrize("chain", ["INPUT", "OUTPUT", "FORWARD"])
@pytest.mark.parametrize(
    ("rule", "is_assumed"),
    [
        ("-m length --length 1000:65535 -j REJECT", True),
        ("-m length --length 1000:65535 -j DROP", False),
        ("-p udp -j REJECT", False),
    ],
)
def test_firewall_that_rejects_only_large_knet_packets_is_an_assumption(chain, rule, is_assumed):
    network, timeline = one_switch(third=f"firewall: {{iptables: ['-A {chain} {rule}']}}"), ""
    if chain == "FORWARD":
        network, timeline = ROUTER, router_step(rule)
    traffic = "ring: {corosync: all, transport: knet}"
    plan = plan_of(network, traffic, "cluster: ring, at: 9s, ring: whole", timeline)
    assert has_code(plan, AssumptionCode.FIREWALL_RULE) is is_assumed


def router_step(rule):
    return f"{{at: 1s, linux: {{node: r1, commands: ['iptables -A FORWARD {rule}']}}}}"


@pytest.mark.parametrize(("port", "is_assumed"), [(5403, True), (22, False)])
def test_router_rule_for_the_tcp_port_of_qnetd_is_an_assumption(port, is_assumed):
    network = ROUTER.replace("n1: {on: a}", "n1: {on: a}, n3: {on: a}")
    traffic = "ring: {corosync: [n1, n3], transport: udpu, quorum_device: {on: n2}}"
    timeline = router_step(f"-p tcp --dport {port} -j DROP")
    plan = plan_of(network, traffic, "cluster: ring, at: 20s, device_vote: all", timeline)
    assert has_code(plan, AssumptionCode.QUORUM_DEVICE) is is_assumed


@pytest.mark.parametrize(("split_at", "subjects"), [("0s", ["device-order"]), ("10s", [])])
def test_vote_of_a_cluster_that_starts_split_is_an_assumption(split_at, subjects):
    traffic = "ring: {corosync: [n1, n2], transport: udpu, quorum_device: {on: n3, algorithm: lms}}"
    timeline = f"{{at: {split_at}, partition: {{between: [n1, n2]}}}}"
    verdict = verdict_of(one_switch(), traffic, "cluster: ring, at: 49s, quorate: [n1]", timeline)
    assert parameters_of(verdict, AssumptionCode.BUILT_IN_PROGRAM, "subject") == subjects


@pytest.mark.parametrize(
    ("start", "end", "until", "rings", "subjects"),
    [
        ("link_down", "link_up", "21s", "0", ["short-outage"]),
        ("pause", "resume", "21s", "0", []),
        ("link_down", "link_up", "22.4s", "{at_least: 1}", ["short-outage"]),
        ("pause", "resume", "25s", "{at_least: 1}", []),
    ],
)
def test_outage_near_the_token_timeout_is_an_assumption_for_either_result(start, end, until, rings, subjects):
    timeline = f"{{at: 20s, {start}: n3}}, {{at: {until}, {end}: n3}}"
    expectation = f"cluster: ring, at: 45s, since: 15s, new_rings: {rings}"
    assert races(verdict_of(one_switch(), CLUSTER, expectation, timeline)) == subjects


@pytest.mark.parametrize(
    ("expectation", "subjects"),
    [
        ("at: 20s, quorate: all", ["device-timeout"]),
        ("at: 20s, ring: split", []),
        ("at: 49s, quorate: [n1]", []),
        ("at: 49s, since: 9s, longest_pause: {at_most: 40s}", []),
    ],
)
def test_votes_are_an_assumption_while_a_ring_waits_for_the_quorum_device(expectation, subjects):
    traffic = "ring: {corosync: [n1, n2], transport: udpu, token: 2s, messages: 1/s, quorum_device: {on: n3}}"
    timeline = "{at: 12s, silence: {between: [n2, sw]}}"
    assert races(verdict_of(one_switch(), traffic, f"cluster: ring, {expectation}", timeline)) == subjects


@pytest.mark.parametrize(
    ("expectation", "subjects"),
    [
        ("at: 30s, device_vote: all", ["device-heartbeat"]),
        ("from: 15s, until: 30s, device_vote: all", ["device-heartbeat"]),
        ("from: 47s, until: 49s, device_vote: missing", []),
        ("at: 19s, device_vote: all", []),
        ("at: 30s, ring: whole", []),
    ],
)
def test_vote_is_an_assumption_while_qdevice_may_still_await_a_heartbeat(expectation, subjects):
    traffic = "ring: {corosync: [n1, n2], transport: udpu, token: 2s, messages: 1/s, quorum_device: {on: n3}}"
    timeline = "{at: 19.5s, silence: {between: [n3, sw]}}"
    assert races(verdict_of(one_switch(), traffic, f"cluster: ring, {expectation}", timeline)) == subjects


LOSSY = one_switch(third="impair: {loss: 1%}")
LOSSY_IGMP = one_switch(f"profile: class-c, {QUERIER}", "impair: {loss: 10%, only: igmp}")
FLAP = "{at: 12s, link_down: n3}, {at: 13s, link_up: n3}"
EXPIRING = one_switch("profile: class-c, membership_interval: 20s", "igmp_version: 2")


@pytest.mark.parametrize(
    ("network", "expectation", "timeline", "cause"),
    [
        (LOSSY, "deliver: s, until: 1s, result: all", "", "loss"),
        (
            LOSSY,
            "deliver: s, until: 1s, result: all",
            "{at: 9s, impair: {from: sw, to: n2, loss: 1%}}",
            "loss",
        ),
        (LOSSY, "deliver: s, to: n3, result: {loss: {at_least: 0.1%}}", "", "loss"),
        (LOSSY_IGMP, "queries: n3, count: {at_least: 1}", "", "lost-reports"),
        (LOSSY_IGMP, "deliver: s, from: 45s, result: all", FLAP, "lost-reports"),
        (
            one_switch(f"profile: class-c, {QUERIER}"),
            "heals: s, after: 12s, within: 4s",
            FLAP,
            "response-time",
        ),
        (EXPIRING, "stops: s, to: n3, between: [15s, 29.9s]", "", "response-time"),
    ],
)
def test_random_value_is_an_assumption_of_each_kind_of_bound(network, expectation, timeline, cause):
    assert cause in random_causes(verdict_of(network, STREAM, expectation, timeline))


@pytest.mark.parametrize(("most", "causes"), [("10%", ["loss"]), ("90%", [])])
def test_random_loss_is_an_assumption_of_a_probe_without_margin(most, causes):
    verdict = verdict_of(LOSSY, "p: {omping: all, count: 20}", f"reports: p, loss: {{at_most: {most}}}")
    assert random_causes(verdict) == causes


@pytest.mark.parametrize(
    "expectation",
    [
        "at: 14.2s, quorate: all",
        "at: 40s, since: 14.7s, new_rings: 0",
        "at: 40s, since: 9s, longest_pause: {at_least: 4.2s}",
    ],
)
def test_event_near_any_bound_of_a_cluster_is_an_assumption(expectation):
    verdict = verdict_of(one_switch(), CLUSTER, f"cluster: ring, {expectation}", "{at: 10s, partition: n3}")
    assert races(verdict) == ["event-time"]


def test_static_entry_does_not_depend_on_its_reports():
    network = one_switch("profile: class-c, membership_interval: 20s, static_groups: {239.1.1.1: [n2, n3]}")
    assert random_causes(verdict_of(network, STREAM, "deliver: s, result: all")) == []


@pytest.mark.parametrize(("start", "causes"), [("21s", ["response-time"]), ("23s", [])])
def test_extra_delay_of_an_emulated_host_extends_the_response_time(start, causes):
    network = one_switch(f"profile: class-c, {QUERIER}", "host: {extra_delay: 5s}")
    timeline = "{at: 12s, link_down: n3}, {at: 13s, link_up: n3}"
    verdict = verdict_of(network, STREAM, f"deliver: s, to: n3, from: {start}, result: all", timeline)
    assert random_causes(verdict) == causes


def test_uncertain_entry_off_the_path_of_the_datagrams_is_no_assumption():
    """The ring makes every link a possible path, but b receives the stream from a."""
    network = (
        f"switches: {{a: {{profile: class-c, {QUERIER}}}, b: {{profile: class-c}}, "
        "c: {profile: class-c}}, links: [[a, b], [a, c], [b, c]], spanning_tree: on, "
        "nodes: {n1: {on: a}, n2: {on: b}, n3: {on: c}}"
    )
    timeline = "{at: 5s, link_down: [a, c]}, {at: 6s, link_up: [a, c]}"
    assert random_causes(verdict_of(network, STREAM, "deliver: s, to: n2, result: all", timeline)) == []


def test_number_of_traces_does_not_grow_with_the_uncertain_periods(monkeypatch):
    traces = Mock(wraps=explain)
    monkeypatch.setattr("_mcast.analysis.verdicts.races.random_outcomes.explain", traces)
    querier = "querier: {query_interval: 400ms, startup_interval: 400ms, max_response: 300ms}"
    network = (
        f"switches: {{a: {{profile: class-c, {querier}}}, b: {{profile: class-d}}}}, links: [[a, b]], "
        "nodes: {n1: {on: a}, rx: {count: 12, on: b}}"
    )
    stream = STREAM.replace("[n2, n3]", "rx")
    timeline = "{at: 2s, flap: {link: [a, b], down: 100ms, up: 700ms, times: 58}}"
    verdict = verdict_of(network, stream, "deliver: s, result: {loss: {at_most: 99%}}", timeline)
    assert verdict.status is Status.PASSED
    assert traces.call_count <= 400

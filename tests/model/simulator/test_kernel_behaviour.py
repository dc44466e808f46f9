"""The model delivers what Linux delivers, or has an assumption about the cause of a possible difference."""

from pathlib import Path

import pytest

from _mcast.analysis.observations.model import Igmp
from _mcast.analysis.verdicts.model import Status
from _mcast.engine.runner.predict import predict
from _mcast.plan.build import build_all
from _mcast.review.repetitions import with_repetitions
from support.scenarios import port_state_cases
from support.scenarios.kernel_cases import KERNEL_CASES, scenario_text
from support.tables import row

CHAIN = "links: [[br1, br2]], nodes: {src: {on: br1}, rx: {count: 2, on: br2}}"
QUERYING_CHAIN = f"switches: {{br1: {{querier: on}}, br2: {{}}}}, {CHAIN}"
STP = "stp: {mode: stp, forward_delay: 4s, max_age: 6s}"
TREE = f"spanning_tree: on, switches: {{br1: {{querier: on, {STP}}}, br2: {{{STP}}}}}, {CHAIN}"
FLAP = "{at: 50s, link_down: [br1, br2]}, {at: 70s, link_up: [br1, br2]}"
IPV4, IPV6 = "group: 239.1.1.1", 'group: "ff15::77"'
ALL = "deliver: feed, result: all"
RETURN = "{at: 100s, link_down: rx}, {at: %ds, link_up: rx}"
NONE_BEFORE_THE_QUERY = "deliver: feed, from: 115s, until: 150s, result: none"


def predicted(text):
    (plan,) = build_all(Path("case.scenario.yaml"), text=text)
    return predict(plan).outcome


def doubts_of(network, stream, timeline, expectation):
    """Return the causes, or else the codes, of a strict pass's assumptions."""
    outcome = predicted(f"""
        scenario: A reduced case
        duration: 420s
        network: {{{network}}}
        traffic: {{feed: {{{stream}, senders: src, receivers: rx}}}}
        timeline: [{timeline}]
        expect: [{{{expectation}}}]
    """)
    assert outcome.status is Status.PASSED
    return {item.parameter("cause") or item.code.value for item in with_repetitions(outcome).assumptions}


@pytest.mark.parametrize("name", KERNEL_CASES)
def test_model_delivers_what_the_kernel_delivers(name):
    outcome = predicted(scenario_text(name))
    assert outcome.error is None
    assert [verdict.got for verdict in outcome.verdicts if verdict.status is not Status.PASSED] == []


@pytest.mark.parametrize("name", port_state_cases.PORT_STATE_CASES)
def test_bridge_snoops_before_its_ports_forward(name):
    outcome = predicted(port_state_cases.scenario_text(name, is_native=False))
    assert outcome.error is None
    assert [verdict.got for verdict in outcome.verdicts if verdict.status is not Status.PASSED] == []


@pytest.mark.parametrize(
    ("network", "stream", "timeline", "expectation", "expected"),
    [
        row("healthy bridges", QUERYING_CHAIN, IPV4, "", ALL, set()),
        row(
            "late timers after one lost query",
            QUERYING_CHAIN,
            IPV4,
            "{at: 140s, silence: {between: [br1, br2]}}, {at: 180s, restore: {between: [br1, br2]}}",
            f"{ALL}, from: 330s, until: 400s",
            {"bridge-timer"},
        ),
        row("link returns", QUERYING_CHAIN, IPV4, FLAP, f"{ALL}, from: 120s", set()),
        row(
            "link returns between two queriers",
            QUERYING_CHAIN.replace("br2: {}", "br2: {querier: on}"),
            IPV4,
            FLAP,
            f"{ALL}, from: 120s",
            {"bridge-timer"},
        ),
        row(
            "restart leaves an MLD group",
            QUERYING_CHAIN.replace("count: 2, ", ""),
            IPV6,
            "{at: 53s, restart_switch: br2}",
            f"{ALL}, from: 80s, until: 140s",
            {"bridge-timer"},
        ),
        row(
            "restart leaves no IGMP group",
            QUERYING_CHAIN,
            IPV4,
            "{at: 53s, restart_switch: br2}",
            f"{ALL}, from: 80s, until: 140s",
            set(),
        ),
        row(
            "MLDv1 host restarts",
            QUERYING_CHAIN.replace("count: 2", "mld_version: 1"),
            IPV6,
            "{at: 53s, restart_node: rx}",
            f"{ALL}, from: 55s",
            {"bridge-timer"},
        ),
        row("steady tree", TREE, IPV4, "", ALL, set()),
        row("link of a tree returns", TREE, IPV4, FLAP, f"{ALL}, from: 120s", {"bridge-timer"}),
        row(
            "queries in a tree",
            TREE,
            IPV4,
            "",
            "queries: rx, from: 40s, until: 99s, count: 0",
            {"bridge-timer"},
        ),
        row(
            "power cycle in a tree",
            TREE.replace("querier: on, ", ""),
            IPV4,
            "{at: 53s, power_off: br2}, {at: 60s, power_on: br2}",
            f"{ALL}, from: 120s",
            set(),
        ),
    ],
)
def test_race_of_a_linux_bridge_is_an_assumption(network, stream, timeline, expectation, expected):
    assert doubts_of(network, stream, timeline, expectation) == expected


@pytest.mark.parametrize(("forced", "expected"), [("igmp_version: 2", {"older-report"}), ("", set())])
def test_older_host_beside_a_member_with_sources_is_an_assumption(forced, expected):
    network = (
        "switches: {br1: {querier: on, source_filtering: on}}, "
        f"nodes: {{src: {{on: br1}}, rx: {{on: br1}}, late: {{on: br1, {forced}}}}}"
    )
    join = "{at: 50s, join: {node: late, stream: feed}}"
    assert doubts_of(network, "group: 232.1.1.1, source_specific: on", join, ALL) == expected


def test_source_that_ages_out_beside_an_older_host_withholds_the_pass():
    """If the older report arrives first, Linux excludes the source from 260 s on, and never recovers."""
    outcome = predicted("""
        scenario: A source ages out
        duration: 420s
        network:
          switches: {br1: {source_filtering: on}, desk: {profile: unmanaged}}
          links: [[br1, desk]]
          routers: {r1: {on: br1, mld_querier: {version: 1}}}
          nodes: {src: {on: br1}, rx: {on: desk}, old: {on: desk, mld_version: 1}}
        traffic: {feed: {group: "ff35::77", senders: src, receivers: [rx, old], source_specific: on}}
        expect: [{deliver: feed, from: 300s, result: all}]
    """)
    assert outcome.status is Status.PASSED
    assert {item.parameter("cause") for item in outcome.counterexamples} == {"older-report"}


@pytest.mark.parametrize(("version", "report_s"), [(1, 20.0), (2, 20.025)])
def test_only_an_mldv1_host_reports_at_once_when_its_carrier_returns(version, report_s):
    text = f"""
        scenario: The carrier returns
        duration: 30s
        network:
          switches: {{br1: {{}}}}
          nodes: {{src: {{on: br1}}, rx: {{on: br1, mld_version: {version}}}}}
        traffic: {{feed: {{{IPV6}, senders: src, receivers: rx}}}}
        timeline: [{{at: 15s, link_down: rx}}, {{at: 20s, link_up: rx}}]
        expect: [{{deliver: feed, from: 21s, result: all}}]
    """
    (plan,) = build_all(Path("case.scenario.yaml"), text=text)
    reports = (item for item in predict(plan).records if isinstance(item, Igmp) and item.at_s >= 20)
    assert next(reports).at_s == pytest.approx(report_s)


def test_host_returns_to_mldv2_when_its_bond_regains_a_carrier():
    """The bond misses the MLDv1 query at link-up, so its MLDv2 report cannot suppress the other host."""
    outcome = predicted("""
        scenario: A bond regains its carrier
        duration: 170s
        network:
          switches: {br1: {}, br2: {querier: on}}
          links: [[br1, br2]]
          nodes: {rx: {on: br1}, src: {bond: {mode: active-backup, on: [br1, br1]}}}
        traffic: {feed: {group: "ff15::77", senders: src, receivers: [rx, src]}}
        timeline: [{at: 94s, power_off: br1}, {at: 139s, power_on: br1}]
        expect: [{deliver: feed, to: rx, from: 153s, result: all}]
    """)
    assert outcome.status is Status.PASSED


@pytest.mark.parametrize(
    ("mode", "bonded", "stream", "timeline", "expected"),
    [
        row("alb sender", "balance-alb", "src", IPV4, "", {"host-bond"}),
        row("alb receiver of IPv4", "balance-alb", "rx", IPV4, "", set()),
        row("tlb sender", "balance-tlb", "src", IPV4, "", set()),
        row(
            "fault behind a member", "balance-tlb", "src", IPV4, "{at: 9s, link_down: [a, b]}", {"host-bond"}
        ),
        row("active-backup", "active-backup", "src", IPV4, "{at: 9s, link_down: [a, b]}", set()),
    ],
)
def test_traffic_on_a_standby_member_is_an_assumption(mode, bonded, stream, timeline, expected):
    other = "rx" if bonded == "src" else "src"
    network = (
        "switches: {a: {profile: unmanaged}, b: {profile: unmanaged}}, links: [[a, b]], "
        f"nodes: {{{bonded}: {{bond: {{mode: {mode}, on: [a, b]}}}}, {other}: {{on: a}}}}"
    )
    assert doubts_of(network, stream, timeline, ALL) == expected


@pytest.mark.parametrize(
    ("mode", "stream", "timeline", "expectation", "is_doubted"),
    [
        row("first report", "balance-xor", IPV4, "{at: 50s, restart_node: rx}", f"{ALL}, from: 51s", True),
        row(
            "repeated report", "balance-xor", IPV4, "{at: 50s, restart_node: rx}", f"{ALL}, from: 61s", False
        ),
        row("query as LACP converges", "802.3ad", IPV4, RETURN % 153, f"{ALL}, from: 170s", True),
        row("query afterwards", "802.3ad", IPV4, RETURN % 150, f"{ALL}, from: 170s", False),
        row("early MLD report", "802.3ad", IPV6, RETURN % 110, NONE_BEFORE_THE_QUERY, True),
        row("no IGMP report", "802.3ad", IPV4, RETURN % 110, NONE_BEFORE_THE_QUERY, False),
    ],
)
def test_message_that_crosses_a_returning_bond_is_an_assumption(
    mode, stream, timeline, expectation, is_doubted
):
    network = (
        "switches: {br: {}}, routers: {r: {on: br, mld_querier: on}}, "
        f"nodes: {{src: {{on: br}}, rx: {{bond: {{mode: {mode}, on: [br, br]}}}}}}"
    )
    assert ("bond-return" in doubts_of(network, stream, timeline, expectation)) == is_doubted


@pytest.mark.parametrize(
    ("devices", "stream"),
    [
        row("uplink of a bridge", "nodes: {src: {on: br}, rx: {on: br}}, bridges: {br: {bond: %s}}", IPV4),
        row("receiver of IPv6", "nodes: {src: {on: a}, rx: {bond: %s}}", IPV6),
        row("guest receives IPv6", "nodes: {src: {on: a}, rx: {on: br}}, bridges: {br: {bond: %s}}", IPV6),
        row(
            "sender with a member on the bridge",
            "nodes: {src: {bond: {mode: active-backup, on: [br, a]}}, rx: {on: a}}, "
            "bridges: {br: {bond: %s}}",
            IPV4,
        ),
    ],
)
def test_model_declines_multicast_that_balance_alb_disturbs(devices, stream):
    outcome = predicted(f"""
        scenario: A reduced case
        network: {{switches: {{a: {{profile: unmanaged}}}}, {devices % "{mode: balance-alb, on: [a, a]}"}}}
        traffic: {{feed: {{{stream}, senders: src, receivers: rx}}}}
        duration: 20s
    """)
    assert outcome.status is None
    assert "--backend virtual" in str(outcome.error)


@pytest.mark.parametrize(("members", "is_declined"), [("[a, b]", True), ("[a, a]", False)])
def test_model_declines_a_balance_alb_sender_on_two_switches_that_snoop(members, is_declined):
    outcome = predicted(f"""
        scenario: A reduced case
        network:
          bridges: {{a: {{}}, b: {{}}}}
          links: [[a, b]]
          nodes: {{src: {{bond: {{mode: balance-alb, on: {members}}}}}, rx: {{on: a}}}}
        traffic: {{feed: {{{IPV4}, senders: src, receivers: rx}}}}
        expect: [{{deliver: feed, result: all}}]
        duration: 20s
    """)
    assert outcome.status is (None if is_declined else Status.PASSED)


def test_model_predicts_ipv4_multicast_that_a_balance_alb_bridge_only_receives():
    outcome = predicted(f"""
        scenario: A reduced case
        network:
          switches: {{a: {{profile: unmanaged}}}}
          bridges: {{br: {{bond: {{mode: balance-alb, on: [a, a]}}}}}}
          nodes: {{src: {{on: a}}, rx: {{on: br}}}}
        traffic: {{feed: {{{IPV4}, senders: src, receivers: rx}}}}
        expect: [{{deliver: feed, result: all, duplicates: 0}}]
        duration: 20s
    """)
    assert outcome.status is Status.PASSED


@pytest.mark.parametrize(("setting", "expected"), [("", {"host-setting"}), ("rp_filter: 0", set())])
def test_filter_of_a_node_without_a_default_route_is_an_assumption(setting, expected):
    receiver = f"{{nics: {{eth0: {{on: a}}, eth1: {{on: a}}}}, default_route: none, {setting}}}"
    network = f"switches: {{a: {{profile: unmanaged}}}}, nodes: {{src: {{on: a}}, rx: {receiver}}}"
    assert doubts_of(network, IPV6, "{at: 10s, remove_address: rx}", ALL) == expected


@pytest.mark.parametrize(
    ("name", "cause"),
    [
        ("guest resends no reports after a failover", "is a guest"),
        ("restarted bridge with STP blocks its ports", "has restarted its STP"),
        ("loose filter drops IPv4 without an address", "no address on eth0"),
        ("socket joins at most ten sources", "igmp_max_msf"),
    ],
)
def test_loss_through_a_default_of_linux_is_explained(name, cause):
    verdicts = predicted(scenario_text(name).replace("result: none", "result: all")).verdicts
    (failed,) = (verdict for verdict in verdicts if verdict.status is Status.FAILED)
    assert cause in failed.cause


def test_block_of_a_restarted_bridge_ends_on_a_link_that_was_down():
    flap = "{at: 30s, restart_switch: br2}, {at: 32s, link_down: [br1, br2]}, {at: 45s, link_up: [br1, br2]}"
    assert doubts_of(TREE.replace("querier: on, ", ""), IPV4, flap, f"{ALL}, from: 70s") == set()


def test_join_without_a_route_is_explained():
    text = scenario_text("join needs a route").replace("result: none", "result: all")
    assert "was down or had no address" in predicted(text).verdicts[0].cause

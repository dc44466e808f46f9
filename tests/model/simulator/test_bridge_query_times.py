"""The model moves the queries of a Linux bridge as the kernel does, or the review withholds the pass.

The expectations were confirmed in virtual time, with a native spanning tree.
"""

from pathlib import Path

import pytest

from _mcast.analysis.verdicts.model import Status
from _mcast.engine.runner.predict import predict
from _mcast.plan.build import build_variants
from _mcast.review.assess import assess
from _mcast.review.late_timers import with_late_forwarding
from support.tables import row

SCENARIO = """
scenario: A reduced case
duration: 300s
network: {%s}
traffic: {feed: {%s, senders: src, receivers: rx}}
timeline: [%s]
expect: [%s]
"""
IPV4, IPV6 = "group: 239.1.1.1", 'group: "ff15::77"'
STP = "profile: linux-bridge, stp: {mode: stp}"
NODES = "nodes: {src: {on: br1}, rx: {on: br2}}"
CHAIN = f"links: [[br1, br2]], {NODES}"
RING = f"links: [[br1, br2], [br2, br3], [br3, br1]], {NODES}"
PLAIN_CHAIN = (
    f"switches: {{br1: {{profile: linux-bridge, querier: on}}, br2: {{profile: linux-bridge}}}}, {CHAIN}"
)


def tree(querier, topology):
    names = ("br1", "br2", "br3") if topology is RING else ("br1", "br2")
    switches = ", ".join(
        f"{name}: {{{STP}, querier: {'on' if name == querier else 'off'}}}" for name in names
    )
    return f"spanning_tree: {{root: br1}}, switches: {{{switches}}}, {topology}"


KERNEL_RESULTS = [
    row(
        "each BPDU restarts the queries",
        tree("br2", CHAIN),
        IPV4,
        "",
        "{queries: rx, from: 50s, until: 110s, count: {at_least: 28, at_most: 31}}",
    ),
    row(
        "the root receives no BPDUs",
        tree("br1", CHAIN),
        IPV4,
        "",
        "{queries: rx, from: 50s, until: 110s, count: 0}",
    ),
    row(
        "an isolated bridge becomes the root",
        tree("br2", CHAIN),
        IPV4,
        "{at: 50s, link_down: [br1, br2]}, {at: 200s, link_up: [br1, br2]}",
        "{queries: rx, from: 90s, until: 195s, count: 0}, "
        "{queries: rx, from: 210s, until: 270s, count: {at_least: 28}}",
    ),
    row(
        "the carrier restarts the queries, and forwarding does not",
        tree("br1", CHAIN),
        IPV4,
        "{at: 50s, link_down: [br1, br2]}, {at: 60s, link_up: [br1, br2]}",
        "{queries: src, from: 59s, until: 62s, count: 1}, {queries: src, from: 100s, until: 200s, count: 0}",
    ),
    row(
        "a silent link keeps its memberships",
        tree("br1", RING),
        IPV4,
        "{at: 40s, silence: {between: [br1, br2]}}, {at: 100s, restore: {between: [br1, br2]}}",
        "{deliver: feed, from: 108s, until: 150s, result: all}",
    ),
    row(
        "a restart triggers an MLD query",
        PLAIN_CHAIN,
        IPV6,
        "{at: 50s, restart_switch: br2}",
        "{queries: rx, protocol: mld, from: 51s, until: 54s, count: 1}",
    ),
    row(
        "the end of snooping triggers an MLD query",
        PLAIN_CHAIN,
        IPV6,
        "{at: 50s, set: {switch: br2, snooping: off}}",
        "{queries: rx, protocol: mld, from: 51s, until: 54s, count: 1}",
    ),
    row(
        "a restart triggers no IGMP query",
        PLAIN_CHAIN,
        IPV4,
        "{at: 50s, restart_switch: br2}",
        "{queries: rx, from: 51s, until: 150s, count: 0}",
    ),
]


def predicted(network, stream, timeline, expect):
    text = SCENARIO % (network, stream, timeline, expect)
    ((variant, plan),) = build_variants(Path("case.scenario.yaml"), text=text)
    return predict(plan), variant


def causes_of_counterexamples(*sections):
    prediction, variant = predicted(*sections)
    assert prediction.outcome.status is Status.PASSED
    outcome = assess(prediction.outcome, prediction.records, variant)
    return {item.parameter("cause") or item.code.value for item in outcome.counterexamples}


@pytest.mark.parametrize(("network", "stream", "timeline", "expect"), KERNEL_RESULTS)
def test_model_has_the_result_of_the_kernel(network, stream, timeline, expect):
    prediction, _ = predicted(network, stream, timeline, expect)
    assert prediction.outcome.status is Status.PASSED, [item.got for item in prediction.outcome.verdicts]


@pytest.mark.parametrize(("from_s", "causes"), [(168, {"bridge-timer"}), (180, set())])
def test_pass_that_needs_a_punctual_query_is_withheld(from_s, causes):
    """The query at 156 s restores the membership that the switch has lost. The kernel sends it at 162 s."""
    bridge = "{profile: linux-bridge, querier: {address: 10.77.254.1}}"
    network = f"switches: {{br1: {bridge}, br2: {{profile: class-c}}}}, {CHAIN}"
    expect = f"{{deliver: feed, from: {from_s}s, result: all}}"
    assert causes_of_counterexamples(network, IPV4, "{at: 100s, restart_switch: br2}", expect) == causes


@pytest.mark.parametrize(("version", "causes"), [(2, {"older-report"}), (3, set())])
def test_delivery_to_an_older_host_beside_a_member_with_sources_is_withheld(version, causes):
    network = (
        "switches: {br1: {profile: linux-bridge, querier: {version: 3}}}, "
        f"nodes: {{src: {{on: br1}}, rx: {{on: br1}}, late: {{on: br1, igmp_version: {version}}}}}"
    )
    join = "{at: 50s, join: {node: late, stream: feed}}"
    expect = "{deliver: feed, to: late, from: 60s, result: all}"
    assert causes_of_counterexamples(network, "group: 232.1.1.1, source_specific: on", join, expect) == causes


@pytest.mark.parametrize(("source_filtering", "causes"), [("on", {"older-report"}), ("off", set())])
def test_rejoin_beside_a_port_that_lists_the_source_invisibly_is_withheld(source_filtering, causes):
    """The hosts answer the bridge's IGMPv3 query after their IGMPv2 reports, so the kernel omits rx."""
    network = (
        f"switches: {{br1: {{profile: linux-bridge, querier: on, source_filtering: {source_filtering}}}}}, "
        "routers: {r1: {on: br1, querier: {version: 2}}}, "
        "nodes: {src: {on: br1}, rx: {on: br1}, other: {on: br1}}"
    )
    steps = "{at: 0s, join: {node: other, stream: feed}}, {at: 72s, restart_node: rx}"
    expect = "{deliver: feed, to: rx, from: 76s, until: 240s, result: all}"
    found = causes_of_counterexamples(network, "group: 232.1.1.1, source_specific: on", steps, expect)
    assert found - {"lasting-harm"} == causes


def test_loss_that_needs_one_order_of_the_first_queries_is_withheld():
    """If rx receives the IGMPv3 query first, it lists a source that its IGMPv2 reports never renew."""
    network = (
        "switches: {br1: {profile: linux-bridge, source_filtering: on}, br2: {profile: linux-bridge}}, "
        "routers: {r1: {on: br1, querier: {version: 2}}, r2: {on: br2, querier: {version: 3}}}, "
        f"{CHAIN}"
    )
    expect = "{deliver: feed, from: 285s, result: none}"
    found = causes_of_counterexamples(network, "group: 232.1.1.1, source_specific: on", "", expect)
    assert found == {"querier-order"}


@pytest.mark.parametrize(("from_s", "causes"), [(170, {"querier-order"}), (270, set())])
def test_delivery_that_needs_a_router_to_miss_the_only_query_of_a_bridge_is_withheld(from_s, causes):
    """In the kernel, r1 receives that query, and waits for 255 s before it queries again."""
    network = (
        "switches: {br1: {profile: linux-bridge, querier: {address: 10.77.0.1}}, desk: {profile: class-c}}, "
        "routers: {r1: {on: desk, querier: on}}, nodes: {src: {on: br1}, rx: {on: desk}}, "
        "links: [[br1, desk]]"
    )
    steps = "{at: 5s, stop_querier: br1}, {at: 148s, restart_switch: desk}"
    expect = f"{{deliver: feed, from: {from_s}s, result: all}}"
    assert causes_of_counterexamples(network, "group: 239.1.1.1", steps, expect) == causes


@pytest.mark.parametrize(("target", "causes"), [("idle", {"querier-order"}), ("rx", set())])
def test_flooding_that_needs_one_bridge_to_silence_the_other_is_withheld(target, causes):
    """In the kernel, both bridges query as the link returns. br1 then knows br2 as the querier already."""
    network = (
        "switches: {br1: {profile: linux-bridge, querier: on}, "
        "br2: {profile: linux-bridge, querier: {address: 10.77.254.1}}}, "
        "nodes: {src: {on: br2}, rx: {on: br2}, idle: {on: br1}}, links: [[br1, br2]]"
    )
    steps = "{at: 30s, power_off: br1}, {at: 60s, power_on: br1}, {at: 200s, restart_switch: br2}"
    expect = f"{{deliver: feed, to: {target}, from: 203s, until: 208s, result: all}}"
    assert causes_of_counterexamples(network, "group: 239.1.1.1", steps, expect) == causes


@pytest.mark.parametrize(
    ("topology", "timeline", "from_s", "causes"),
    [
        row(
            "query just after the forward delay",
            CHAIN,
            "{at: 125.5s, restart_switch: br2}",
            170,
            {"bridge-timer"},
        ),
        row("query well after the forward delay", CHAIN, "{at: 120s, restart_switch: br2}", 170, set()),
        row("punctual failover", RING, "{at: 20s, link_down: [br1, br2]}", 70.5, {"bridge-timer"}),
        row("failover with a margin", RING, "{at: 20s, link_down: [br1, br2]}", 170, set()),
    ],
)
def test_pass_that_needs_a_punctual_forward_delay_is_withheld(topology, timeline, from_s, causes):
    """The kernel forwards about 1 s after the nominal 30 s, and can thus miss the query at 156.2 s."""
    network = f"{tree('', topology)}, routers: {{r1: {{on: br1, querier: {{version: 3}}}}}}"
    if topology is RING:
        network = network.replace("querier: off", "snooping: off")
    expect = f"{{deliver: feed, from: {from_s}s, result: all}}"
    assert causes_of_counterexamples(network, IPV4, timeline, expect) == causes


def test_late_forwarding_keeps_the_order_of_the_actions():
    """The third link forwards at 70 s, and must be blocked again at 70.5 s, or the ring becomes a loop."""
    timeline = "{at: 20s, link_down: [br1, br2]}, {at: 70.5s, link_up: [br1, br2]}"
    prediction, _ = predicted(tree("br1", RING), IPV4, timeline, "{deliver: feed, from: 250s, result: all}")
    plan = prediction.outcome.plan
    ((_, late),) = with_late_forwarding(plan)
    times_s = [action.at_s for action in late.actions]
    assert [action.text for action in late.actions] == [action.text for action in plan.actions]
    assert times_s == sorted(times_s)
    assert times_s[-1] == pytest.approx(100.5 + 30 / 16)


def test_late_forwarding_can_follow_the_start_of_a_querier():
    network = f"{tree('', CHAIN)}, routers: {{r1: {{on: br2, querier: {{version: 3}}}}}}"
    timeline = "{at: 10s, stop_querier: r1}, {at: 20s, restart_switch: br2}, {at: 50s, start_querier: r1}"
    prediction, _ = predicted(network, IPV4, timeline, "{deliver: feed, from: 250s, result: all}")
    ((_, late),) = with_late_forwarding(prediction.outcome.plan)
    times_s = {action.text: action.at_s for action in late.actions}
    assert times_s["r1: querier on"] == 50
    assert late.actions[-1].at_s == pytest.approx(50 + 30 / 16)

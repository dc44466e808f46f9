"""Fragments and VXLAN packets meet the limits of Linux. The expected losses were measured in virtual time."""

import pytest

from _mcast.analysis.comparison.randomness import find_random_impairments
from _mcast.analysis.observations.model import UserspaceRouting
from _mcast.analysis.verdicts.judge import judge
from _mcast.analysis.verdicts.model import Status
from _mcast.assumptions import AssumptionCode
from _mcast.engine.runner.predict import predict
from _mcast.plan.types.model import End
from _mcast.plan.workloads.send_times import SendTimes
from support.scenarios.drop_mechanisms import scenario_text
from support.scenarios.paths import exits
from support.scenarios.predicted import history_of, plan_of, records_of

LARGE = "traffic: {data: {size: 16384, rate: 200/s}}"
FAST = "traffic: {data: {size: 2400, rate: 600/s}}"
IPV6 = "traffic: {data: {group: ff15::4}}"
SHORT = "duration: 3s"
GUEST_FRAGMENTS = "{network: {nodes: {guest: {mtu: 1450}}}, traffic: {data: {size: 9000}}}"
ROUTER = """
    network: {links: [], routers: {r1: {routes: on, nics: {eth0: {on: sw1}, eth1: {on: sw2, mtu: 1200}}}}}
    traffic: {data: {ttl: 8}}
"""
UNICAST = """
    traffic: {data: {mesh: [guest1, guest2], senders: ~, receivers: ~, rate: ~, interval: 20ms}}
    expect: [{deliver: data, by: unicast, from: 2s, result: all}]
"""
SNOOPING_GUESTS = """
    duration: 40s
    network:
      bridges: {br: {emulated: on, snooping: on, unregistered: drop, membership_interval: 5s}}
      routers: {q: {on: br1, querier: {query_interval: 2s, max_response: 1s}}}
    traffic: {data: {rate: 100/s}}
"""


def impair(settings):
    return f"network: {{links: [{{between: [sw1, sw2], impair: {{{settings}}}}}]}}"


def storm_control(limit, switch="sw1"):
    return f"network: {{switches: {{{switch}: {{storm_control: {limit}}}}}}}"


def fault(begin, end):
    """Return a fault that ends before the evaluated period."""
    return f"""
        duration: 8s
        timeline: [{{at: 1s, {begin}}}, {{at: 5s, {end}}}]
        expect: [{{deliver: data, from: 6s, result: all}}]
    """


def loss_of(tmp_path, form, changes, from_s):
    history = history_of(plan_of(tmp_path, scenario_text(form, *changes)))
    stream = history.plan.streams[0]
    flow = history.flow(stream.number, stream.senders[0])
    arrivals = flow.heard.get(stream.receivers[0], bytes(flow.count))[stream.sequence_at(from_s) : flow.count]
    return arrivals.count(0) / len(arrivals)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("changes", "from_s", "measured", "tolerance"),
    [
        pytest.param((LARGE, SHORT, impair("delay: 50ms, reorder: 1%")), 0, 0.1, 0.04, id="far-apart"),
        pytest.param((LARGE, SHORT, impair("delay: 27ms, reorder: 5%")), 0, 0.027, 0.02, id="at-the-limit"),
        pytest.param((LARGE, SHORT, impair("delay: 20ms, reorder: 5%")), 0, 0, 0, id="within-the-limit"),
        pytest.param((LARGE, SHORT, IPV6, impair("delay: 50ms, reorder: 1%")), 0, 0, 0, id="ipv6"),
        pytest.param((LARGE, SHORT, impair("delay: 50ms, jitter: 40ms")), 0, 0.05, 0.03, id="jitter"),
        pytest.param(
            ("traffic: {data: {size: 2900, rate: 600/s}}", impair("duplicate: 100%")),
            0,
            725 / 2400,
            0.001,
            id="late-duplicates",
        ),
        pytest.param(
            (
                FAST,
                fault("impair: {between: [sw1, sw2], loss: 100%, larger_than: 1400}", "repair: [sw1, sw2]"),
            ),
            6,
            1,
            0,
            id="size-filter",
        ),
        pytest.param(
            (
                FAST,
                fault(
                    "configure: {switches: {sw2: {mtu: 1400}}}", "configure: {switches: {sw2: {mtu: 1500}}}"
                ),
            ),
            6,
            1,
            0,
            id="mtu",
        ),
        pytest.param(
            (
                "traffic: {data: {size: 16384, rate: 100/s, port: 7000}}",
                fault("partition: {between: [a, b], protocol: udp, port: 7000}", "heal: all"),
            ),
            6,
            1,
            0,
            id="port-filter",
        ),
        pytest.param(
            (LARGE, fault("partition: {between: [a, b]}", "heal: all")), 6, 0, 0, id="address-filter"
        ),
        pytest.param((LARGE, SHORT, ROUTER), 0, 0, 0, id="router"),
        pytest.param(
            (
                ROUTER,
                "network: {nodes: {a: {impair: {delay: 20ms, jitter: 10ms}}, b: {impair: {loss: 2%}}}}",
                "traffic: {data: {size: 9000, rate: 100/s}}",
            ),
            2,
            0.23,
            0.07,
            id="divided-fragments",
        ),
    ],
)
def test_loss_of_fragmented_datagrams_matches_the_kernel(tmp_path, changes, from_s, measured, tolerance):
    assert loss_of(tmp_path, "plain", changes, from_s) == pytest.approx(measured, abs=tolerance)


@pytest.mark.parametrize(
    ("changes", "measured"),
    [
        ((storm_control("5/s"),), 0.75),
        ((storm_control("25/s"),), 0),
        ((storm_control("100/s"), GUEST_FRAGMENTS), 0.825),
        ((storm_control("150/s"), GUEST_FRAGMENTS), 0),
        ((impair("rate: 100kbit/s, queue: 8000"),), 0.4),
        ((impair("corrupt: 100%"),), 1),
        ((ROUTER, "traffic: {data: {size: 1400}}"), 0),
        ((ROUTER, "traffic: {data: {size: 1400}}", storm_control("30/s", "sw2")), 0.325),
    ],
)
def test_loss_across_a_vxlan_matches_the_kernel(tmp_path, changes, measured):
    assert loss_of(tmp_path, "underlay", changes, 2) == pytest.approx(measured, abs=0.03)


@pytest.mark.parametrize(
    ("limit", "status"), [("5/s", Status.PASSED), ("{p1: 0/s}", Status.PASSED), ("0/s", Status.FAILED)]
)
def test_unicast_across_a_vxlan_needs_multicast_only_for_learning(tmp_path, limit, status):
    plan = plan_of(tmp_path, scenario_text("underlay", UNICAST, storm_control(limit)))
    assert [verdict.status for verdict in judge(plan, records_of(plan))] == [status]


@pytest.mark.slow
def test_storm_control_in_the_underlay_drops_the_queries_of_guests(tmp_path):
    def received(*changes):
        history = history_of(plan_of(tmp_path, scenario_text("underlay", SNOOPING_GUESTS, *changes)))
        return sum(getattr(event, "what", "") == "query" for event in history.switches.until("br2", 40))

    assert received(storm_control("{p1: 5/s}")) < received()


def test_guests_compete_for_the_link_of_their_hypervisor(tmp_path):
    second = "{network: {nodes: {other: {on: br1}}}, traffic: {data: {senders: [guest1, other]}}}"
    plan = plan_of(tmp_path, scenario_text("underlay", second, storm_control("{p1: 20/s}")))
    assert SendTimes(plan).competes(plan.streams[0], "other", 1.0)


def test_cause_of_random_loss_counts_the_fragments(tmp_path):
    plan = plan_of(tmp_path, scenario_text("fragmented", impair("loss: 5%")))
    (verdict,) = judge(plan, records_of(plan))
    assert "7 fragments" in verdict.cause


@pytest.mark.slow
@pytest.mark.parametrize(
    ("change", "codes"),
    [
        (impair("delay: 500ms, reorder: 0.01%"), [AssumptionCode.RANDOM_OUTCOME]),
        (impair("delay: 20ms, reorder: 1%"), []),
        (
            impair("duplicate: 100%") + "\ntraffic: {data: {size: 2900, rate: 380/s}}",
            [AssumptionCode.REASSEMBLY_MEMORY],
        ),
    ],
)
def test_pass_close_to_a_limit_of_reassembly_has_an_assumption(tmp_path, change, codes):
    plan = plan_of(tmp_path, scenario_text("fragmented", change))
    (verdict,) = judge(plan, predict(plan).records)
    assert verdict.status is Status.PASSED
    assert [item.code for item in verdict.assumptions] == codes


@pytest.mark.parametrize(("size", "codes"), [(9000, [AssumptionCode.USERSPACE_ROUTER]), (1000, [])])
def test_lab_that_cannot_divide_fragments_has_an_assumption(tmp_path, size, codes):
    plan = plan_of(tmp_path, scenario_text("plain", ROUTER, f"traffic: {{data: {{size: {size}}}}}"))
    (verdict,) = judge(plan, (UserspaceRouting(at_s=0.0, host="r1"), *records_of(plan)))
    assert [item.code for item in verdict.assumptions] == codes


def test_interface_of_a_non_member_needs_only_the_first_fragment(tmp_path):
    watcher = "{network: {nodes: {c: {on: sw2}}}, expect: [{deliver: data, to: c, result: none}]}"
    large = "traffic: {data: {size: 64000, rate: 2/s}}"
    plan = plan_of(tmp_path, scenario_text("plain", watcher, large, impair("loss: 20%")))
    assert [verdict.status for verdict in judge(plan, records_of(plan))] == [Status.FAILED]


@pytest.mark.parametrize(
    ("form", "change", "is_random"),
    [
        ("underlay", impair("loss: 5%, only: multicast, larger_than: 1000"), True),
        ("underlay", storm_control("5/s"), True),
        ("underlay", impair("delay: 5ms"), False),
        ("fragmented", impair("delay: 50ms, reorder: 1%"), True),
        ("plain", impair("delay: 50ms, reorder: 1%"), False),
    ],
)
def test_comparison_uses_the_loss_ratio_for_random_drops(tmp_path, form, change, is_random):
    plan = plan_of(tmp_path, scenario_text(form, change))
    (stream,) = (stream for stream in plan.streams if stream.senders)
    path = [End(device=switch, port=port) for switch, port in exits(plan, *stream.senders, *stream.receivers)]
    assert find_random_impairments(plan).loses(stream, path) is is_random


def test_delay_in_the_underlay_explains_a_broken_ring(tmp_path):
    cluster = """
        duration: 40s
        network: {nodes: {guest: {mtu: 1450}}}
        traffic: {data: {rate: 1/s}, ring: {corosync: guest, transport: udpu, netmtu: 1400}}
        timeline: [{at: 10s, impair: {between: [sw1, sw2], delay: 4s}}]
        expect: [{cluster: ring, at: 39s, ring: whole}]
    """
    plan = plan_of(tmp_path, scenario_text("underlay", cluster))
    (verdict,) = judge(plan, records_of(plan))
    assert "delay 4 s" in verdict.cause

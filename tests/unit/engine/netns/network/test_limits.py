"""What the netns backend refuses before it builds anything, and the words in which it does."""

import textwrap

import pytest

from _mcast.engine.netns.network.limits import refusals
from _mcast.plan.build import build
from _mcast.scenario.loader import load

SCENARIO = """\
scenario: limits of a backend
source: RFC 2236
speed: {speed}
network:
  switches:
    sw1: {{{switch}}}
  nodes:
    n: {{count: {nodes}, on: sw1}}
traffic:
  one: {{group: "{group}", senders: {senders}, source_specific: {ssm}, rate: {rate}}}
timeline: [{steps}]
expect:
  - {{deliver: one, result: all, until: 10s}}
"""


@pytest.fixture
def refused(tmp_path):
    """A function from what differs in the scenario to the refusals."""

    def plan_and_ask(
        switch,
        *,
        speed=1,
        nodes=3,
        senders="[n1]",
        rate="1/s",
        steps="",
        group="239.192.0.1",
        ssm="off",
    ):
        path = tmp_path / "limits.scenario.yaml"
        text = SCENARIO.format(
            switch=switch,
            speed=speed,
            nodes=nodes,
            senders=senders,
            rate=rate,
            steps=steps,
            group=group,
            ssm=ssm,
        )
        path.write_text(textwrap.dedent(text), encoding="utf-8")
        return refusals(build(load(path).variants[0]))

    return plan_and_ask


def test_default_timers_are_accepted_at_speed_100(refused):
    assert refused("profile: class-c, querier: on", speed=100) == ()


def test_a_kernel_bridge_cannot_query_more_often_than_once_a_second(refused):
    assert refused("profile: linux-bridge, querier: on", speed=31) == ()
    (text,) = refused("profile: linux-bridge, querier: on", speed=40)
    assert text.startswith("sw1: the startup query interval of 31.25 s becomes 0.781 s at speed 40")
    assert "use speed 31" in text


def test_max_response_time_below_wire_minimum_is_rejected(refused):
    texts = refused("profile: class-c, querier: {max_response: 5s}", speed=100)
    assert [text for text in texts if "max response time of 5 s" in text and "use speed 50 or less" in text]


def test_report_interval_below_host_clock_tick_is_rejected(refused):
    assert [text for text in refused("profile: class-d", speed=200) if "unsolicited report interval" in text]


def test_leave_requires_encodable_query_interval_unless_fast_leave(refused):
    leave = "{at: 5s, leave: {node: n2, stream: one}}"
    texts = refused("profile: class-c, querier: on", speed=100, steps=leave)
    assert [text for text in texts if "last member query interval" in text and "use speed 10" in text]
    assert refused("profile: class-c, querier: on, fast_leave: on", speed=100, steps=leave) == ()
    assert refused("profile: class-c", speed=100, steps=leave) == (), "without a querier nobody asks"


def test_excessive_traffic_rate_is_rejected(refused):
    (text,) = refused("profile: class-d", speed=100, nodes=50, senders="all", rate="10/s")
    assert "datagrams per second of real time" in text
    assert "reduce the rate" in text


def test_a_bridge_has_at_most_1023_ports(refused):
    (text,) = refused("profile: class-d", nodes=1024)
    assert text.startswith("sw1 has 1024 ports")


@pytest.mark.slow
def test_a_lab_has_at_most_5000_hosts(refused):
    found = refused("profile: class-d", nodes=5001, rate="1/m")
    assert any(
        text.startswith("the scenario has 5001 nodes and routers, but a lab supports at most 5000")
        for text in found
    )


def test_setting_unsupported_by_kernel_bridge_is_rejected(refused):
    (text,) = refused("profile: linux-bridge, querier: {version: 1}")
    assert "versions 2 and 3" in text
    for rule in ("flood", "router-ports", "drop"):
        (text,) = refused(f"profile: linux-bridge, unregistered: {rule}")
        assert "floods multicast until it detects a querier" in text


def test_querier_start_delay_below_minimum_is_rejected(refused):
    switch = "profile: class-c, querier: {start_delay: 1s}"
    assert refused(switch, speed=10) == ()
    (text,) = refused(switch, speed=50)
    assert text.startswith("sw1: the start delay of 1 s becomes 0.02 s at speed 50")
    assert "speed 20 or less" in text


def test_unsupported_kernel_bridge_settings_are_reported_together(refused):
    (text,) = refused(
        "profile: linux-bridge, lookup: mac, report_suppression: on, querier: {start_delay: 5s}",
        steps="{at: 1s, set: {switch: sw1, most_groups: 0}}",
    )
    assert text == (
        "sw1: the Linux bridge does not support setting "
        "lookup, report_suppression, most_groups: 0, start_delay; "
        "set emulated: on to use an emulated switch instead"
    )
    assert refused("profile: linux-bridge, most_groups: 16, source_filtering: on, fast_leave_ports: p1") == ()
    own = "static_groups: {239.1.1.1: p1}, no_unregistered_ports: p1"
    assert refused(f"profile: linux-bridge, {own}") == ()
    (text,) = refused(
        "profile: linux-bridge, newest_version: 2, refused_groups: {239.1.1.1: p1}, storm_control: 1/s"
    )
    assert "does not support setting newest_version, refused_groups, storm_control; set emulated: on" in text


def test_querier_faults_require_emulated_switch(refused):
    faults = "yields: off, router_alert: off, ignores_queries: ttl"
    (text,) = refused(f"profile: linux-bridge, querier: {{{faults}}}")
    assert text == (
        "sw1: the Linux bridge does not support setting yields, router_alert, ignores_queries; "
        "set emulated: on to use an emulated switch instead"
    )
    assert refused(f"profile: linux-bridge, emulated: on, querier: {{{faults}}}") == ()


def test_forged_query_timer_must_be_encodable_after_scaling(refused):
    step = "{at: 1s, forge: {node: n1, query: {max_response: 5s}}}"
    assert refused("profile: class-c", speed=10, steps=step) == ()
    (told,) = refused("profile: class-c", speed=100, steps=step)
    assert told.startswith("forged query from n1: the max response time of 5 s becomes 0.05 s at speed 100")
    assert told.endswith("use speed 50 or less")


def test_pim_hold_time_must_scale_to_whole_seconds(refused):
    step = "{at: 1s, forge: {node: n1, pim_hello: {hold: 105s}}}"
    assert refused("profile: class-c", speed=10, steps=step.replace("105s", "110s")) == ()
    (told,) = refused("profile: class-c", speed=10, steps=step)
    assert told.startswith("forged PIM hello from n1: the hold time of 105 s becomes 10.5 s at speed 10")
    assert told.endswith("PIM encodes it in whole seconds; use 110s, or speed 1")


def test_mld_timers_have_separate_minimums(refused):
    mld = "profile: class-c, mld: {snooping: on, querier: {max_response: 3s}, membership_interval: 3s}"
    assert refused(mld, speed=50) == ()
    texts = refused(mld, speed=100)
    assert any(
        text.startswith("sw1: the MLD membership interval of 3 s becomes 0.03 s at speed 100")
        for text in texts
    )
    fast = "profile: class-c, mld: {snooping: on, querier: {version: 2, max_response: 1s}}"
    (text,) = refused(fast, speed=100)
    assert text.startswith(
        "sw1: the MLD max response time of 1 s becomes 0.01 s at speed 100, "
        "which is below the minimum of 0.02 s"
    )


def test_ipv6_socket_is_limited_to_64_sources(refused):
    assert refused("profile: class-d", nodes=64, senders="all", group="ff3e::8000:1", ssm="on") == ()
    (text,) = refused("profile: class-d", nodes=65, senders="all", group="ff3e::8000:1", ssm="on")
    assert text.startswith("one has 65 senders, but an IPv6 socket can join at most 64 sources")

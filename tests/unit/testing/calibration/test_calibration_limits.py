"""Calibrations of emulated switches that delay, limit or filter frames, on a simulated clock."""

from dataclasses import replace
from ipaddress import IPv4Address

import pytest

from _mcast.net.protocols.dialect import Dialect, is_general_query
from _mcast.net.protocols.effects import Send
from _mcast.net.wire import igmp
from _mcast.net.wire.membership import Leave, Query, Report
from _mcast.scenario import profiles
from _mcast.testing.calibration.inference import infer
from support.fakes.emulated_bench import (
    Conditions,
    EmulatedSwitch,
    batched,
    calibrate,
    is_message,
    observable,
    policed,
    queued,
    slow,
    true_values,
    wrong_values,
)

GENERIC = profiles.load("rfc-4541")
NEEDS_LONG_RUN = {"querier", "flood_until"}


def short_profile(name):
    base = profiles.load(name)
    querier = replace(base.querier_defaults, other_querier_interval_s=40.0)
    return replace(
        base,
        snooping=True,
        querier=False,
        membership_interval_s=45.0,
        router_port_interval_s=40.0,
        querier_defaults=querier,
    )


def missed(name, **conditions):
    """Check that no value is wrong, and return the findings of the observable values that were missed."""
    profile = short_profile(name)
    switch = EmulatedSwitch(profile)
    findings = infer(calibrate(switch, Conditions(max_timer_s=50, **conditions)).observations, GENERIC)
    values = true_values(profile, switch)
    assert wrong_values(findings, values) == {}
    return {key: findings[key] for key in observable(values) - NEEDS_LONG_RUN if not findings[key].measured}


def drop_equal_udp_ports(_port, frame, _now):
    is_udp = Dialect.of_frame(frame) is Dialect.IGMP and not is_message(frame)
    return None if is_udp and frame[34:36] == frame[36:38] else 0.0


@pytest.mark.parametrize(
    ("name", "conditions"),
    [
        pytest.param("dell-n", {"ingress": slow(1.2)}, id="slow"),
        pytest.param("dell-n", {"ingress": batched(1)}, id="batched"),
        pytest.param("linux-bridge", {"ingress": queued(20)}, id="queued"),
        pytest.param("linux-bridge", {"ingress": policed(10, 10)}, id="policed"),
        pytest.param("ovs", {"ingress": policed(10, 10, shared=True)}, id="shared-policer"),
        pytest.param("ovs", {"ingress": drop_equal_udp_ports, "trailer": bytes(2)}, id="filter-and-trailer"),
    ],
)
@pytest.mark.slow
def test_every_value_is_measured_despite_a_limit(name, conditions):
    assert missed(name, **conditions) == {}


@pytest.mark.slow
def test_values_whose_control_is_dropped_are_listed_as_lost():
    assert missed("linux-bridge", ingress=policed(2, 2))["report_suppression"].is_lost


def test_ignored_queries_suggest_the_subnet_option():
    conditions = Conditions(
        max_timer_s=10, ingress=lambda _port, frame, _now: None if is_message(frame) else 0.0
    )
    findings = infer(
        calibrate(EmulatedSwitch(profiles.load("linux-bridge")), conditions).observations, GENERIC
    )
    assert "--subnet" in findings["snooping"].note
    assert findings["membership_interval"].is_lost


def test_failed_control_stops_the_run_before_the_listening_time():
    procedure = calibrate(EmulatedSwitch(GENERIC), Conditions(ingress=lambda *_: None))
    assert procedure.observations.problems
    assert procedure.bench.now < 10


def igmp_message(frame):
    parsed = igmp.parse_igmp_frame(frame)
    return parsed and parsed.message


class CountingSwitch(EmulatedSwitch):
    """Removes a member at the third query that it has not answered. It needs a profile with fast leave."""

    def __init__(self, profile):
        super().__init__(profile)
        self.unanswered = {}

    def receive(self, ingress, frame, now):
        message = igmp_message(frame)
        if isinstance(message, Report):
            if message.version == 1:
                return  # an IGMPv1 member could not be removed with a leave
            self.unanswered[ingress, message.group] = set()
        super().receive(ingress, frame, now)
        for (port, group), times in list(self.unanswered.items()) if is_general_query(frame) else ():
            times.add(now)
            if len(times) == 3:
                del self.unanswered[port, group]
                leave = igmp.igmp_frame(Leave(group=group), source_mac=bytes(6), source=IPv4Address(1))
                super().receive(port, leave, now)


@pytest.mark.slow
def test_ageing_by_unanswered_queries_gives_no_membership_interval():
    profile = replace(short_profile("linux-bridge"), membership_interval_s=1000.0, fast_leave=True)
    seen = calibrate(CountingSwitch(profile), Conditions(max_timer_s=60)).observations
    assert seen.counts_queries()
    assert infer(seen, GENERIC)["membership_interval"].value is None


class LeaveProxy(EmulatedSwitch):
    """Answers each leave with a group-specific query from 0.0.0.0."""

    def receive(self, ingress, frame, now):
        super().receive(ingress, frame, now)
        if isinstance(message := igmp_message(frame), Leave):
            query = igmp.igmp_frame(Query(group=message.group), source_mac=bytes(6), source=IPv4Address(0))
            self.sent.append(Send(port=ingress, frame=query))


@pytest.mark.slow
def test_switch_that_only_answers_leaves_has_no_querier():
    switch = LeaveProxy(replace(profiles.load("juniper-ex"), mld_snooping=True))
    seen = calibrate(switch, Conditions()).observations
    findings = infer(seen, GENERIC)
    assert seen.leave_queries
    assert (findings["querier"].value, findings["flood_until"].value) == (False, "never")

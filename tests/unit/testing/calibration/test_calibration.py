"""Calibrations of emulated switches on a simulated clock."""

from dataclasses import replace
from datetime import date
from functools import cache
from pathlib import Path

import pytest

from _mcast.scenario import profiles
from _mcast.testing.calibration import inference, timers
from _mcast.testing.calibration.inference import Finding, infer
from _mcast.testing.calibration.procedure import Procedure
from _mcast.testing.calibration.profile_file import Measurement, format_profile
from multicast_harness import predict, scenario_from_data
from support.fakes.emulated_bench import (
    Conditions,
    EmulatedSwitch,
    calibrate,
    coarse_clock,
    observable,
    timer_wheel,
    true_values,
    wrong_values,
)

GENERIC = profiles.load("rfc-4541")
OTHER_QUERIER = "querier_defaults.other_querier_interval"
TIMERS = {"membership_interval", "router_port_interval", OTHER_QUERIER}


def _measured(findings: dict[str, Finding]) -> set[str]:
    return {setting for setting, finding in findings.items() if finding.measured}


def _findings(name: str, conditions: Conditions, *, querier: bool = False, **settings: object):
    """Calibrate a profile with snooping, and check that no measured value is wrong."""
    profile = replace(profiles.load(name), snooping=True, querier=querier)
    switch = EmulatedSwitch(profile, **settings)
    findings = infer(calibrate(switch, conditions).observations, GENERIC)
    assert wrong_values(findings, true_values(profile, switch)) == {}
    return findings


@cache
def _juniper() -> Procedure:
    return calibrate(EmulatedSwitch(profiles.load("juniper-ex")), Conditions())


def _written(findings: dict[str, Finding], base: str, folder: Path) -> profiles.Profile:
    measurement = Measurement(name="2960", base=base, day=date(2026, 3, 31), model='A: "b"', firmware="1.10")
    text = format_profile(findings, profiles.load(base), measurement)
    assert text is not None
    (folder / "2960.profile.yaml").write_text(text)
    return profiles.read_profile(folder / "2960.profile.yaml")


@pytest.mark.slow
@pytest.mark.parametrize(
    ("name", "querier"),
    [
        *((name, False) for name in ("linux-bridge", "ovs", "dell-n", "comware", "hp-procurve-data-driven")),
        ("cisco-nxos", True),
    ],
)
def test_every_observable_value_is_recovered_despite_frame_loss(name: str, querier: bool, tmp_path: Path):
    profile = replace(profiles.load(name), snooping=True, querier=querier)
    switch = EmulatedSwitch(profile)
    procedure = calibrate(switch, Conditions(loss=0.02))
    findings, values = infer(procedure.observations, GENERIC), true_values(profile, switch)
    assert wrong_values(findings, values) == {}
    assert _measured(findings) >= observable(values)
    assert not any(finding.is_lost for finding in findings.values())
    assert procedure.bench.now < 20 * 60
    written = _written(findings, "rfc-4541", tmp_path)
    stored = {item.setting: written.value_of(item.setting) for item in written.provenance if item.measured}
    assert stored.items() <= {setting: finding.value for setting, finding in findings.items()}.items()
    assert len(stored) > 15


@pytest.mark.slow
def test_irregular_query_interval_is_stored_as_an_unverified_estimate(monkeypatch, tmp_path):
    monkeypatch.setattr(timers, "_agreed", lambda _: None)  # no two intervals agree
    findings = _findings("cisco-catalyst", Conditions(), querier=True)
    assert not findings[inference.QUERY_INTERVAL].measured
    written = _written(findings, "linux-bridge", tmp_path)
    assert written.value_of(inference.QUERY_INTERVAL) == pytest.approx(60, rel=0.05)
    assert not written.source_of(inference.QUERY_INTERVAL).verified


def _with_coarse_clock(tick_of, membership_s: float, querier_s: float, **conditions) -> dict[str, Finding]:
    """Calibrate a Linux bridge whose timers expire late, and check the measured values and the duration."""
    base = profiles.load("linux-bridge")
    profile = replace(
        base,
        membership_interval_s=membership_s,
        router_port_interval_s=querier_s,
        querier_defaults=replace(base.querier_defaults, other_querier_interval_s=querier_s),
    )
    switch = EmulatedSwitch(profile)
    with coarse_clock(tick_of):
        procedure = calibrate(switch, Conditions(**conditions))
    findings = infer(procedure.observations, GENERIC)
    assert wrong_values(findings, true_values(profile, switch)) == {}
    assert procedure.bench.now < 20 * 60
    return findings


@pytest.mark.slow
@pytest.mark.parametrize(
    ("hz", "membership_s", "querier_s"),
    [(250, 260.0, 255.0), (1000, 260.0, 255.0), (250, 90.0, 160.0), (250, 260.0, 50.0)],
)
def test_timers_on_a_timer_wheel_are_measured(hz: int, membership_s: float, querier_s: float):
    # Some phases of the wheel leave a timer imprecise. The listening time shifts the phase.
    for max_timer_s in (318, 322, 326):
        findings = _with_coarse_clock(timer_wheel(hz), membership_s, querier_s, max_timer_s=max_timer_s)
        if _measured(findings) >= TIMERS:
            break
    assert _measured(findings) >= TIMERS


@pytest.mark.slow
@pytest.mark.parametrize("seed", [0, 8])
def test_slow_test_host_does_not_mistake_a_timer_wheel_for_a_fine_clock(seed: int):
    findings = _with_coarse_clock(timer_wheel(250), 97.0, 175.0, seed=seed, lag_s=0.3)
    assert findings["membership_interval"].measured


@pytest.mark.slow
def test_timer_that_a_slow_sweep_leaves_imprecise_is_stored_as_an_estimate(tmp_path: Path):
    findings = _with_coarse_clock(lambda _: 30.0, 260.0, 180.0)
    assert findings["membership_interval"].measured
    assert findings[OTHER_QUERIER].note.endswith("the samples do not bound it within 5%")
    written = _written(findings, "linux-bridge", tmp_path)
    assert written.value_of(OTHER_QUERIER) == pytest.approx(180, abs=15)
    assert not written.source_of(OTHER_QUERIER).verified


@pytest.mark.slow
def test_querier_timer_is_withheld_if_both_router_ports_expire_together():
    profile = replace(profiles.load("juniper-ex"), querier=True)
    seen = calibrate(EmulatedSwitch(profile), Conditions()).observations
    assert OTHER_QUERIER in _measured(infer(seen, GENERIC))
    samples = seen.silences[0].samples
    samples.update(dict.fromkeys(samples, samples[seen.router]))
    assert OTHER_QUERIER not in _measured(infer(seen, GENERIC))


@pytest.mark.slow
def test_last_member_count_is_withheld_if_a_delayed_poll_allows_a_lower_count():
    seen = calibrate(EmulatedSwitch(profiles.load("linux-bridge")), Conditions()).observations
    assert infer(seen, GENERIC)["last_member_count"].value == 2
    for results in seen.rounds:
        results.after_group_query = replace(results.after_group_query, latest_s=3 * results.response_s)
    assert "last_member_count" not in _measured(infer(seen, GENERIC))


@pytest.mark.slow
def test_router_port_timer_is_measured_if_members_never_expire():
    assert _findings("vmware-vds", Conditions())["router_port_interval"].measured


@pytest.mark.slow
def test_querier_intervals_are_measured_despite_general_queries_after_leaves():
    profile = replace(profiles.load("linux-bridge"), querier=True)
    seen = calibrate(EmulatedSwitch(profile), Conditions()).observations
    last = seen.general_queries(0, seen.listened_until_s)[-1]
    seen.messages += [
        replace(last, port=seen.leaving_port, at_s=seen.listened_until_s + s) for s in (1.5, 3.5, 5.5)
    ]
    findings = infer(seen, GENERIC)
    found = [findings[f"querier_defaults.{name}_interval"] for name in ("query", "startup")]
    assert [(finding.value, finding.measured) for finding in found] == [
        (125, True),
        (pytest.approx(31.25, rel=0.01), True),
    ]


@pytest.mark.slow
def test_ports_that_block_all_flooding_are_calibrated_without_predicting_a_flood(tmp_path: Path):
    profile = profiles.load("linux-bridge")
    switch = EmulatedSwitch(profile, no_unregistered_ports=frozenset("abcd"), spared_all_floods=True)
    findings = infer(calibrate(switch, Conditions()).observations, GENERIC)
    assert wrong_values(findings, true_values(profile, switch) | {inference.LINK_LOCAL: False}) == {}
    assert _measured(findings) >= {"unregistered", "fast_leave", *TIMERS}
    assert findings["flood_until"].note.startswith("the ports block flooding")
    assert "flood_until" in _written(findings, "linux-bridge", tmp_path).unverified()


def test_switch_without_snooping_yields_no_snooping_values():
    findings = infer(calibrate(EmulatedSwitch(profiles.load("class-d")), Conditions()).observations, GENERIC)
    assert _measured(findings) == {"snooping", "mld_snooping", "floods_ipv4_link_local"}
    assert findings["snooping"].value is False


def test_switch_with_only_static_router_ports_is_not_reported_as_not_snooping():
    findings = _findings("juniper-ex", Conditions(max_timer_s=20), static_router_ports=("a", "b", "c"))
    assert "snooping" not in _measured(findings)


@pytest.mark.slow
def test_static_router_port_leaves_flooding_undetermined():
    findings = _findings("cisco-catalyst", Conditions(), static_router_ports=("b",))
    assert findings["flood_until"].note == "b is a static router port"
    assert "unregistered" in _measured(findings)


@pytest.mark.slow
def test_absence_of_flooding_is_not_measured_if_the_base_suggests_a_hidden_router_port():
    assert infer(_juniper().observations, GENERIC)["flood_until"].measured
    assert not infer(_juniper().observations, profiles.load("cisco-catalyst"))["flood_until"].measured


@pytest.mark.slow
def test_flooding_after_a_topology_change_is_not_mistaken_for_waiting_for_a_querier():
    conditions = Conditions(events=[(0.5, lambda machine, now: machine.topology_change(now))])
    assert _findings("cisco-catalyst", conditions)["flood_until"].value is None


@pytest.mark.slow
def test_external_querier_is_not_attributed_to_the_switch():
    findings = _findings("juniper-ex", Conditions(external_querier=True))
    assert not {"querier", "flood_until", "querier_defaults.version"} & _measured(findings)


@pytest.mark.slow
@pytest.mark.parametrize(("port", "at_s"), [("b", 100), ("a", 500)])
def test_link_flap_does_not_shorten_a_timer(port: str, at_s: float):
    events = [
        (at_s, lambda machine, now: machine.port_down(port, now)),
        (at_s + 0.01, lambda machine, now: machine.port_up(port, now)),
    ]
    assert "unregistered" in _measured(_findings("juniper-ex", Conditions(events=events)))


@pytest.mark.slow
def test_lost_query_does_not_lengthen_the_other_querier_interval():
    profile = replace(profiles.load("linux-bridge"), querier=True)
    seen = calibrate(EmulatedSwitch(profile), Conditions()).observations
    from_s = seen.silences[0].from_s
    for received in seen.general_queries(from_s + 1, from_s + 260)[:2]:
        seen.messages.remove(received)
    findings = infer(seen, GENERIC)
    assert findings["querier"].value is True
    assert "querier_defaults.other_querier_interval" not in _measured(findings)


def test_dead_port_yields_no_value_and_is_named():
    conditions = Conditions(max_timer_s=20, blocked=lambda port, _: port == "b")
    seen = calibrate(EmulatedSwitch(GENERIC), conditions).observations
    assert {finding.is_lost for finding in infer(seen, GENERIC).values()} == {True}
    assert "control frames do not pass from b to c" in seen.problems[0]


@pytest.mark.slow
def test_timer_that_outlasts_the_run_is_a_lower_bound(tmp_path: Path):
    findings = _findings("juniper-ex", Conditions(max_timer_s=150))
    assert findings["membership_interval"].note.startswith("at least 150 s")
    assert not {"membership_interval", "querier", "flood_until"} & _measured(findings)
    assert _written(findings, "juniper-ex", tmp_path).membership_interval_s == 260
    contradicted = _written(findings, "huawei", tmp_path)
    assert contradicted.membership_interval_s == 150
    assert "membership_interval" in contradicted.unverified()


@pytest.mark.slow
def test_scenario_does_not_list_measured_values_as_assumptions(tmp_path: Path):
    _written(infer(_juniper().observations, profiles.load("juniper-ex")), "juniper-ex", tmp_path)

    def assumed(profile: str) -> list[str]:
        data = {
            "network": {"switches": {"sw1": {"profile": profile}}, "nodes": {"n": {"count": 2, "on": "sw1"}}},
            "traffic": {"data": {"group": "239.1.1.1", "senders": "n1", "receivers": "n2", "rate": "1/s"}},
            "expect": [{"deliver": "data", "from": "280s", "until": "290s", "result": "none"}],
        }
        (verdict,) = predict(scenario_from_data(data, path=tmp_path / "a.scenario.yaml")).outcome.verdicts
        assert verdict.status.value == "passed"
        return [assumption.text for assumption in verdict.assumptions]

    assert "unregistered: router-ports" in assumed("juniper-ex")
    assert assumed("./2960.profile.yaml") == []

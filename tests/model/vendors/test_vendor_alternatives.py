"""The search for the alternatives of unverified vendor defaults that change a verdict."""

import json
from collections.abc import Callable
from dataclasses import replace
from pathlib import Path
from typing import Any

import pytest

from _mcast.analysis.verdicts.model import Status
from _mcast.assumptions import Assumption, AssumptionCode
from _mcast.cli import execute
from _mcast.engine.batch.coordinator import Batch
from _mcast.engine.runner.outcome import Outcome
from _mcast.engine.runner.predict import predict
from _mcast.engine.runner.sensitivity import FILE, Sensitivity
from _mcast.errors import ExitCode
from _mcast.plan.build import build, build_all
from _mcast.review.alternatives import AlternativeSearch, Evaluation, Profiles, with_alternatives
from _mcast.scenario import profiles
from _mcast.scenario.loader import load
from _mcast.scenario.profiles import Profile
from _mcast.scenario.profiles.alternatives import alternatives, with_values

pytest_plugins = ["pytester"]
pytestmark = pytest.mark.usefixtures("default_alternatives")

SCENARIO = """\
scenario: alternatives
source: a test
duration: 320s
network:
  switches:
    sw1: {profile: juniper-ex, querier: on}
  nodes:
    n: {count: 2, on: sw1}
traffic:
  data: {group: 239.1.1.1, rate: 1/s}
timeline:
  - {at: 5s, restart_switch: sw1}
variants:
  querier:
    expect:
      - {deliver: data, from: 300s, result: all}
  no-querier:
    network: {switches: {sw1: {querier: off}}}
    expect:
      - {deliver: data, from: 300s, result: none}
"""


@pytest.fixture
def file(tmp_path: Path) -> Path:
    path = tmp_path / "rack.scenario.yaml"
    path.write_text(SCENARIO)
    return path


def _run(capsys: pytest.CaptureFixture[str], *arguments: object) -> tuple[int, Any]:
    code = execute([*map(str, arguments), "--json"])
    return code, json.loads(capsys.readouterr().out)


def _used(*settings: str) -> tuple[Assumption, ...]:
    return tuple(
        AssumptionCode.PROFILE_VALUE.assumption(
            file="", reason="unverified", profile="juniper-ex", setting=name
        )
        for name in settings
    )


def _search(
    fails: Callable[[Profile], bool], uses: Callable[[Profile], tuple[str, ...]], limit: int = 100
) -> Sensitivity:
    """Search the alternatives of a verdict that is a function of the profile juniper-ex."""

    def evaluate(changed: Profiles) -> Evaluation:
        profile = changed.get("juniper-ex", profiles.load("juniper-ex"))
        return Evaluation(("it fails" if fails(profile) else "it passes",), _used(*uses(profile)))

    return AlternativeSearch(evaluate({}), evaluate, {}, Batch()).run(limit)


def _reversals(found: Sensitivity) -> dict[str, str]:
    return {item.parameter("setting"): item.parameter("reversed_by") for item in found.decisive}


def test_values_that_reverse_a_verdict_only_together_both_remain() -> None:
    found = _search(
        lambda profile: profile.fast_leave and profile.report_suppression,
        lambda _: ("fast_leave", "lookup", "report_suppression"),
    )
    both = "fast_leave: on and report_suppression: on"
    assert _reversals(found) == {"fast_leave": both, "report_suppression": both}
    assert found.harmless == (("juniper-ex", "lookup"),)


def test_value_that_only_an_alternative_uses_joins_the_search() -> None:
    found = _search(
        lambda profile: profile.fast_leave and profile.report_suppression,
        lambda profile: ("fast_leave", "report_suppression") if profile.fast_leave else ("fast_leave",),
    )
    assert _reversals(found).keys() == {"fast_leave", "report_suppression"}
    assert not found.harmless


@pytest.mark.parametrize(("limit", "harmless"), [(6, 0), (7, 3)])
def test_no_value_is_harmless_until_every_combination_is_tried(limit: int, harmless: int) -> None:
    found = _search(lambda _: False, lambda _: ("fast_leave", "lookup", "report_suppression"), limit)
    assert len(found.harmless) == harmless
    assert ("only 6 of up to 7 combinations" in found.remarks[0]) == (not harmless)


def test_nothing_is_dropped_if_two_profiles_have_the_same_name() -> None:
    verdict = Evaluation(("it passes",), _used("lookup"))
    custom = {"juniper-ex.profile.yaml": profiles.load("juniper-ex")}
    assert not AlternativeSearch(verdict, lambda _: verdict, custom, Batch()).run(100).harmless


def test_reversal_states_that_a_value_cannot_be_measured() -> None:
    found = _search(
        lambda profile: profile.querier_defaults.start_delay_s > 100,
        lambda _: ("querier_defaults.start_delay",),
    )
    expected = "if it waits 125 s before its first query, it fails; mcast calibrate cannot measure it"
    assert expected in found.decisive[0].reason


def test_alternatives_are_valid_and_span_the_built_in_profiles() -> None:
    base = profiles.load("juniper-ex")
    for setting in (origin.setting for origin in base.provenance):
        changed = [with_values(base, {setting: value}) for value in alternatives(base, setting)]
        assert changed, setting
        tried = [profile.value_of(setting) for profile in (base, *changed)]
        assert len(set(tried)) == len(tried), setting
        numbers = [value for value in tried if isinstance(value, int | float)]
        for value in {profiles.load(name).value_of(setting) for name in profiles.names()} - set(tried):
            assert isinstance(value, int | float), setting
            if value == 0 and setting in {"membership_interval", "last_member_count"}:
                continue  # a virtual switch that does not have the mechanism
            assert min(filter(None, numbers)) <= value, setting
            assert value <= max(numbers) or 0 in numbers, setting


def test_alternative_of_a_derived_timer_survives_a_configured_query_interval(file: Path) -> None:
    variant = load(file, text=SCENARIO.replace("querier: on", "querier: {query_interval: 200s}")).variant(
        "querier"
    )
    changed = with_values(profiles.load("juniper-ex"), {"querier_defaults.startup_interval": 15.0})
    (switch,) = build(variant.with_profiles({"juniper-ex": changed})).switches
    assert [querier.startup_interval_s for querier in switch.querier_ready.values()] == [15.0]


def test_predict_names_the_alternative_that_reverses_the_verdict(
    file: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    code, result = _run(capsys, "predict", f"{file}::no-querier", "--strict")
    assert code == ExitCode.UNVERIFIED
    reasons = {item["parameters"]["setting"]: item["reason"] for item in result["assumptions"]}
    assert reasons["unregistered"].endswith(
        "if it floods unregistered groups, line 20 fails; measure it with mcast calibrate"
    )


def test_strict_mode_passes_once_all_alternatives_agree(
    file: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    target = f"{file}::querier"
    assert _run(capsys, "predict", target, "--strict", "--alternatives", 0)[0] == ExitCode.UNVERIFIED
    code, result = _run(capsys, "predict", target, "--strict")
    assert (code, result["assumptions"]) == (ExitCode.PASSED, [])
    assert "start_delay (60s, 125s)" in result["remarks"][0]


def test_run_and_its_shard_record_agree_in_strict_mode(
    file: Path, tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    options = ("--backend", "model", "--strict", "--shard", "1/1", "--folder", tmp_path / "runs")
    code, result = _run(capsys, "run", f"{file}::querier", *options)
    assert (code, result["assumptions"]) == (ExitCode.PASSED, [])
    assert execute(["report", "merge", str(tmp_path / "runs")]) == ExitCode.PASSED


@pytest.mark.parametrize(("options", "passed"), [((), 1), (("--harness-alternatives=0",), 0)])
def test_pytest_tries_the_alternatives_in_strict_mode(
    pytester: pytest.Pytester, options: tuple[str, ...], passed: int
) -> None:
    (pytester.path / "rack.scenario.yaml").write_text(SCENARIO)
    result = pytester.runpytest("--harness-backend=model", "--harness-strict", *options)
    result.assert_outcomes(passed=passed, failed=2 - passed)


def _outcome(file: Path) -> Outcome:
    return predict(build_all(file)[0]).outcome


def test_lab_run_that_agrees_with_the_model_loses_its_harmless_assumptions(file: Path) -> None:
    lab = replace(_outcome(file), virtual=False, backend="netns")
    assert lab.assumptions
    assert not with_alternatives(lab, 100).assumptions


def test_run_that_the_model_does_not_reproduce_is_unchanged(file: Path) -> None:
    lab = replace(_outcome(file), virtual=False, backend="netns")
    failed = replace(lab, status=Status.FAILED, verdicts=(replace(lab.verdicts[0], status=Status.FAILED),))
    assert with_alternatives(failed, 100) == failed
    file.write_text(SCENARIO.replace("count: 2", "count: 3"))
    assert with_alternatives(lab, 100) == lab


def test_lab_run_with_a_declared_quirk_is_unchanged(file: Path) -> None:
    file.write_text(SCENARIO + "quirk: the kernel differs\n")
    lab = replace(_outcome(file), virtual=False, backend="netns")
    assert with_alternatives(lab, 100) == lab


def test_stored_run_keeps_the_result_only_for_its_own_expectations(
    file: Path, tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    _, result = _run(
        capsys, "predict", f"{file}::querier", "--alternatives", 200, "--folder", tmp_path / "runs"
    )
    folder = Path(result["folder"])
    _, judged = _run(capsys, "judge", folder)
    assert (judged["assumptions"], judged["remarks"]) == ([], result["remarks"])
    assert execute(["report", str(folder), "-o", str(tmp_path / "run.html")]) == ExitCode.PASSED
    assert "holds for all alternatives" in (tmp_path / "run.html").read_text()
    capsys.readouterr()
    file.write_text(SCENARIO.replace("from: 300s", "from: 290s"))
    assert _run(capsys, "judge", folder, "--scenario", file)[1]["assumptions"]
    (folder / FILE).write_text("[]")
    assert _run(capsys, "judge", folder)[1]["assumptions"]


def test_fix_states_the_alternative_that_would_make_it_unnecessary(
    file: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    _, result = _run(
        capsys, "fix", f"{file}::no-querier", "--as", "querier", "--no-lab", "--alternatives", 200
    )
    assert all("passes without a fix" in item["reason"] for item in result["assumptions"])
    assert result["assumptions"]
    assert result["remarks"][-1].startswith("the verdict with the fix holds for all alternatives")

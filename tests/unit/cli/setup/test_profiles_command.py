import json
from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest

from _mcast.errors import ExitCode
from _mcast.net.protocols.dialect import Dialect
from _mcast.plan.build import build_all
from _mcast.scenario import profiles

Mcast = Callable[..., Any]
Scenario = Callable[..., Path]

CLASS_B = Path(profiles.__file__).with_name("class-b.yaml").read_text("utf-8")


def own(text: str, name: str = "lab") -> Path:
    """A profile file beside the scenarios of the test."""
    file = Path(f"{name}.profile.yaml")
    file.write_text(text.replace("name: class-b", f"name: {name}"), "utf-8")
    return file


def using(scenario: Scenario, profile: str, *variants: str) -> Path:
    file = scenario("mine", *variants or ("good",))
    file.write_text(file.read_text("utf-8").replace("profile: class-a", f"profile: {profile}"), "utf-8")
    return file


def test_the_table_has_a_line_for_each_profile(mcast: Mcast) -> None:
    result = mcast("profiles")

    assert result.code is ExitCode.PASSED
    lines = {line.split()[0]: line for line in result.out.split("\n\n")[0].splitlines()[1:]}
    assert tuple(lines) == profiles.names()
    strict = lines["ovs-strict"].removeprefix("ovs-strict").replace(profiles.load("ovs-strict").title, "")
    assert strict.split() == ["C", "on", "off", "router-ports", "never", "300", "s", "19", "5", "14"]


def test_profile_details_list_values_with_source_and_verification_status(mcast: Mcast) -> None:
    result = mcast("profiles", "juniper-ex")

    assert result.code is ExitCode.PASSED
    lines = {line.split()[0]: line.split()[1:] for line in result.out.splitlines() if line.startswith("  ")}
    profile = profiles.load("juniper-ex")
    names = {
        origin.setting: origin.setting.removeprefix("querier_defaults.") for origin in profile.provenance
    }
    assert set(names.values()) <= set(lines)
    assert lines["membership_interval"][:2] == ["260", "s"]
    marked = {name for name, words in lines.items() if words[-2:] == ["not", "verified"]}
    assert marked == {names[setting] for setting in profile.unverified()}
    inherited = {name for name, words in lines.items() if words[-3:] == ["inherited", "from", "rfc-4541"]}
    assert inherited == {names[setting] for setting in profile.inherited()}
    verified = {name for name, words in lines.items() if words[-1:] == ["verified"]} - marked
    assert verified == set(names.values()) - marked - inherited
    assert "Proxmox VE wiki, Multicast notes" in result.out


def test_yaml_option_exports_shipped_profile_for_customisation(mcast: Mcast, scenario: Scenario) -> None:
    text = mcast("profiles", "class-b", "--yaml").out
    own(text)
    assert mcast("check", str(using(scenario, "./lab.profile.yaml"))).code is ExitCode.PASSED
    assert mcast("profiles", "--yaml").code is ExitCode.BAD_INPUT


@pytest.mark.parametrize("encoding", ["utf-8-sig", "utf-16"])
def test_yaml_option_prints_profile_saved_on_windows(mcast: Mcast, tmp_path: Path, encoding: str) -> None:
    text = mcast("profiles", "class-b", "--yaml").out
    file = tmp_path / "class-b.profile.yaml"
    file.write_text(text, encoding=encoding, newline="\r\n")

    assert mcast("profiles", str(file), "--yaml").out == text


def test_infinite_duration_is_printed_as_for_ever(mcast: Mcast) -> None:
    assert "for ever" in mcast("profiles", "netgear-m4300").out


def test_json_output_for_all_profiles_and_single_profile(mcast: Mcast) -> None:
    every = json.loads(mcast("profiles", "--json").out)
    single = json.loads(mcast("profiles", "ovs", "--json").out)

    assert [profile["name"] for profile in every] == list(profiles.names())
    assert single in every
    assert single["settings"]["membership_interval"]["value"] == 300
    assert single["settings"]["membership_interval"]["unit"] == "s"
    assert single["settings"]["querier"] | {"source": ""} == {
        "value": False,
        "unit": None,
        "source": "",
        "verified": True,
    }


def test_unknown_profile_exits_4_with_suggestion(mcast: Mcast) -> None:
    result = mcast("profiles", "juniper-xe")

    assert result.code is ExitCode.BAD_INPUT
    assert 'did you mean "juniper-ex"?' in result.err
    assert not result.out


def test_custom_profile_file_is_shown_and_validated(mcast: Mcast, scenario: Scenario) -> None:
    scenario("any", "good")
    file = own(CLASS_B)
    assert mcast("profiles", f"./{file}").out.startswith("lab: Class B, no particular platform\n")

    own(CLASS_B.replace("value: flood,", "value: flod,"))
    result = mcast("profiles", str(file))

    assert result.code is ExitCode.BAD_INPUT
    assert result.err.startswith("lab.profile.yaml:29:23: ")
    assert 'did you mean "flood"?' in result.err


def test_a_scenario_uses_a_profile_in_a_file(mcast: Mcast, scenario: Scenario) -> None:
    shorter = CLASS_B.replace(
        "260s, source: rfc-2236, verified: true", "77s, source: rfc-2236, verified: false"
    )
    own(shorter)
    file = using(scenario, "./lab.profile.yaml")

    result = mcast("check", str(file))

    assert result.code is ExitCode.PASSED
    assert "profile lab.profile.yaml has unverified values: membership_interval" in result.err
    (plan,) = build_all(file)
    assert plan.switches[0].behaviour[Dialect.IGMP].membership_interval_s == 77
    assert plan.switches[0].profile == "./lab.profile.yaml"


def test_profile_file_is_resolved_relative_to_scenario(
    mcast: Mcast, scenario: Scenario, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    own(CLASS_B)
    file = using(scenario, "lab.profile.yaml").absolute()
    (tmp_path / "elsewhere").mkdir()
    monkeypatch.chdir(tmp_path / "elsewhere")

    assert mcast("check", str(file)).code is ExitCode.PASSED


def test_profile_errors_are_reported_once_without_follow_up_errors(mcast: Mcast, scenario: Scenario) -> None:
    own(CLASS_B.replace("value: flood,", "value: flod,"))
    result = mcast("check", str(using(scenario, "./lab.profile.yaml", "good", "lost")))

    assert result.code is ExitCode.BAD_INPUT
    assert [line.split(": ")[0] for line in result.err.splitlines()] == ["lab.profile.yaml:29:23"]


def test_missing_profile_file_is_reported_at_its_reference(mcast: Mcast, scenario: Scenario) -> None:
    result = mcast("check", str(using(scenario, "./lab.profile.yaml", "good", "lost")))

    assert result.code is ExitCode.BAD_INPUT
    assert result.err == 'mine.scenario.yaml:7:20: the profile file "./lab.profile.yaml" does not exist\n'


def test_stored_run_is_evaluated_without_profile_file(mcast: Mcast, scenario: Scenario) -> None:
    profile = own(CLASS_B)
    file = using(scenario, "./lab.profile.yaml")
    assert mcast("run", "--backend", "fake", str(file)).code is ExitCode.PASSED
    profile.unlink()
    file.unlink()

    assert mcast("judge", ".harness/mine-good-fake-1").code is ExitCode.PASSED

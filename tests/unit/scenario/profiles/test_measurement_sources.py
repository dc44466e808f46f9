"""Profiles whose values were measured on the user's switch."""

from pathlib import Path

import pytest

from _mcast.errors import ScenarioError
from _mcast.scenario.profiles import Profile, load, read_profile

_MEASUREMENT = "{date: 2026-03-31, model: 2960, firmware: 15.10}"


def _measured(folder: Path, base: str, more: str = "", measurement: str = _MEASUREMENT) -> Profile:
    path = folder / "sw1.profile.yaml"
    path.write_text(
        f"name: sw1\ninherits: {base}\nsources:\n  measured: {measurement}\n"
        f"unregistered: {{value: drop, source: measured, verified: true}}\n{more}"
    )
    return read_profile(path)


def test_measured_value_has_its_date_model_and_firmware(tmp_path: Path) -> None:
    origin = _measured(tmp_path, "juniper-ex").source_of("unregistered")
    assert (origin.verified, origin.verification_status) == (True, "measured on 2026-03-31")
    assert origin.source == "Measured on 2026-03-31 on the model 2960 with firmware 15.10"


def test_omitted_values_keep_their_status_in_the_vendor_profile(tmp_path: Path) -> None:
    profile = _measured(tmp_path, "juniper-ex")
    assert set(profile.doubts()) == set(load("juniper-ex").doubts()) - {"unregistered"}
    assert profile.platform == "juniper-ex"


def test_omitted_values_are_unverified_if_the_base_has_no_vendor(tmp_path: Path) -> None:
    profile = _measured(tmp_path, "rfc-4541")
    assert [origin.setting for origin in profile.provenance if origin.verified] == ["unregistered"]


def test_value_recomputed_from_a_measurement_is_not_verified(tmp_path: Path) -> None:
    robustness = "querier_defaults:\n  robustness: {value: 3, source: measured, verified: true}\n"
    assert load("cisco-catalyst").source_of("last_member_count").verified
    profile = _measured(tmp_path, "cisco-catalyst", robustness)
    assert (profile.last_member_count, profile.source_of("last_member_count").verified) == (3, False)


@pytest.mark.parametrize(
    ("measurement", "message"),
    [
        ("{date: yesterday, model: a, firmware: b}", "expected a date"),
        ("{date: 2026-03-31, model: a}", 'missing key "firmware"'),
    ],
)
def test_incomplete_measurement_is_rejected(tmp_path: Path, measurement: str, message: str) -> None:
    with pytest.raises(ScenarioError, match=message):
        _measured(tmp_path, "juniper-ex", measurement=measurement)

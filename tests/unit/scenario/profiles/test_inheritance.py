"""A profile that says only what differs from another one."""

from pathlib import Path

import pytest

from _mcast.errors import ScenarioError
from _mcast.scenario import profiles
from _mcast.scenario.profiles import DataPlane, Profile
from _mcast.scenario.source import Mapping, read

LAB = """\
name: lab
inherits: juniper-ex
sources:
  config: show configuration of sw1
membership_interval: {value: 10m, source: config, verified: true}
"""


def written(folder: Path, name: str, text: str) -> Path:
    path = folder / f"{name}.profile.yaml"
    path.write_text(text, "utf-8")
    return path


def loaded(folder: Path, text: str) -> Profile:
    return profiles.read_profile(written(folder, "lab", text))


def errors(folder: Path, text: str) -> list[str]:
    """What the author is told, with the folder left out."""
    with pytest.raises(ScenarioError) as caught:
        loaded(folder, text)
    return [str(problem).removeprefix(f"{folder}/") for problem in caught.value.problems]


def test_profile_inherits_unset_values_from_base(tmp_path: Path) -> None:
    lab, base = loaded(tmp_path, LAB), profiles.load("juniper-ex")
    assert (lab.name, lab.title, lab.behaviour_class) == ("lab", base.title, base.behaviour_class)
    differing = [
        origin.setting
        for origin in base.provenance
        if lab.value_of(origin.setting) != base.value_of(origin.setting)
    ]
    assert differing == ["membership_interval"]
    assert lab.membership_interval_s == 600


def test_inherited_values_are_attributed_to_defining_profile(tmp_path: Path) -> None:
    lab = loaded(tmp_path, LAB)
    assert lab.source_of("membership_interval").verification_status == "verified"
    assert lab.source_of("querier").verification_status == "inherited from juniper-ex"
    assert lab.source_of("lookup").verification_status == "inherited from rfc-4541"
    assert (lab.unverified(), len(lab.inherited())) == ((), 37)
    assert lab.doubts() == lab.inherited()
    assert lab.bases() == {"juniper-ex": 13, "rfc-4541": 24}


def test_derived_values_follow_overridden_setting(tmp_path: Path) -> None:
    changed = """\
querier_defaults:
  query_interval: {value: 60s, source: config, verified: true}
  robustness: {value: 3, source: config, verified: true}
"""
    lab = loaded(tmp_path, LAB + changed)
    timers = lab.querier_defaults
    assert (timers.startup_interval_s, timers.startup_count, lab.last_member_count) == (15, 3, 3)
    assert timers.other_querier_interval_s == 3 * 60 + 5
    kept = loaded(tmp_path, LAB.replace("juniper-ex", "mikrotik") + changed)
    assert (kept.querier_defaults.startup_interval_s, kept.last_member_count) == (31.25, 2)
    written_too = "  startup_interval: {value: 20s, source: config, verified: true}\n"
    assert loaded(tmp_path, LAB + changed + written_too).querier_defaults.startup_interval_s == 20


def test_profile_inherits_from_file_in_same_folder(tmp_path: Path) -> None:
    written(tmp_path, "older", LAB.replace("name: lab", "name: older"))
    newer = loaded(tmp_path, "name: lab\ninherits: ./older.profile.yaml\n")
    assert newer.membership_interval_s == 600
    assert newer.source_of("membership_interval").verification_status == "inherited from older"


def test_profile_derived_from_native_switch_is_emulated(tmp_path: Path) -> None:
    lab = loaded(tmp_path, "name: lab\ninherits: linux-bridge\n")
    assert (lab.data_plane, lab.habits) == (DataPlane.EMULATED, profiles.load("linux-bridge").habits)


@pytest.mark.parametrize(
    ("text", "said"),
    [
        (LAB.replace("-ex", "-xe"), ['2:11: unknown profile "juniper-xe"; did you mean "juniper-ex"?']),
        (
            LAB.replace("juniper-ex", "[rfc-4541]"),
            ['2:11: "inherits" must be a single value, not a list or mapping'],
        ),
        (
            LAB.replace("juniper-ex", "x.profile.yaml"),
            ['2:11: the base profile file "x.profile.yaml" does not exist'],
        ),
        (LAB.replace("juniper-ex", "lab.profile.yaml"), ["2:11: circular profile inheritance: lab -> lab"]),
        (LAB.replace("name: lab\n", ""), ['1:1: missing key "name"']),
        (LAB.replace(", verified: true", ""), ['5:22: missing key "verified"']),
        (
            LAB.replace("juniper-ex", "rfc-4514").replace("10m", "10"),
            [
                '2:11: unknown profile "rfc-4514"; did you mean "rfc-4541"?',
                (
                    '5:30: "10" is not a valid duration: the unit is missing; use 10s for seconds (other '
                    "units: ms, m, h)"
                ),
            ],
        ),
        (
            LAB + "querier_defaults:\n  query_interval: {value: 0, source: config, verified: true}\n",
            ["7:3: the query interval, max response time and robustness variable must be greater than 0"],
        ),
    ],
)
def test_inheritance_error_includes_position(tmp_path: Path, text: str, said: list[str]) -> None:
    assert errors(tmp_path, text) == [f"lab.profile.yaml:{one}" for one in said]


def test_inheritance_cycle_is_reported_where_it_closes(tmp_path: Path) -> None:
    written(tmp_path, "one", "name: one\ninherits: two.profile.yaml\n")
    written(tmp_path, "two", "name: two\ninherits: ./one.profile.yaml\n")
    assert errors(tmp_path, LAB.replace("juniper-ex", "one.profile.yaml")) == [
        "two.profile.yaml:2:11: circular profile inheritance: lab -> one -> two -> one"
    ]


def test_base_profile_errors_are_reported_in_base_file(tmp_path: Path) -> None:
    written(tmp_path, "older", LAB.replace("name: lab", "name: older").replace("10m", "10 min"))
    (said,) = errors(tmp_path, "name: lab\ninherits: older.profile.yaml\n")
    assert said.startswith("older.profile.yaml:5:30: ")


@pytest.mark.parametrize("name", profiles.names())
def test_bundled_profile_does_not_inherit_descriptive_fields(name: str) -> None:
    root = read(Path(profiles.__file__).with_name(f"{name}.yaml"))
    assert isinstance(root, Mapping)
    assert {"name", "title", "vendor", "class", "about"} <= {key.text for key, _ in root.entries}

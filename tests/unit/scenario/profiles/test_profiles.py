"""The profiles that are shipped, and what the author of a new one is told."""

import re
from dataclasses import FrozenInstanceError
from pathlib import Path
from typing import Any

import pytest

from _mcast.errors import ScenarioError
from _mcast.net.protocols.effects import Unregistered
from _mcast.net.protocols.snooping_config import (
    FloodUntil,
    GroupLimit,
    HeaderCheck,
    Lookup,
    RelayTo,
    TopologyChange,
)
from _mcast.scenario import profiles
from _mcast.scenario.profiles import DataPlane
from _mcast.scenario.profiles.loader import OPTIONAL
from _mcast.scenario.profiles.model import BehaviourClass
from _mcast.scenario.profiles.schema import schema_for_profiles
from _mcast.scenario.source import read, to_data

SHIPPED = (
    "arista",
    "aruba-cx",
    "brocade-icx",
    "cisco-catalyst",
    "cisco-nxos",
    "cisco-sg300",
    "class-a",
    "class-b",
    "class-c",
    "class-d",
    "comware",
    "comware-5",
    "cumulus",
    "dell-force10",
    "dell-n",
    "dell-os10",
    "hp-procurve",
    "hp-procurve-data-driven",
    "huawei",
    "juniper-els",
    "juniper-ex",
    "juniper-srx",
    "linux-3.9",
    "linux-4.19",
    "linux-4.20",
    "linux-bridge",
    "mikrotik",
    "netgear-m4300",
    "netgear-smart",
    "netiron",
    "ovs",
    "ovs-strict",
    "rfc-4541",
    "unifi",
    "vmware-vds",
    "vmware-vds-snooping",
    "vmware-vss",
)
GOOD = Path(__file__).with_name("written-out.yaml").read_text()
"""A file that inherits nothing."""


def test_bundled_profile_names_match_expected_list() -> None:
    assert profiles.names() == SHIPPED


GENUINE = {"linux-bridge", "ovs", "ovs-strict"}
"""Not emulated, which a profile of one's own cannot be."""


@pytest.mark.parametrize("name", SHIPPED)
def test_bundled_profile_is_consistent(name: str) -> None:
    profile = profiles.load(name)
    assert profile.name == name
    settings = [origin.setting for origin in profile.provenance]
    assert len(settings) == len(set(settings))
    assert len(set(settings) - OPTIONAL) == 35
    assert all(len(origin.source) > 20 for origin in profile.provenance)
    assert set(profile.doubts()) <= set(settings)
    timers = profile.querier_defaults
    assert timers.max_response_s < timers.query_interval_s
    longest_silence_s = timers.robustness * timers.query_interval_s + timers.max_response_s
    assert profile.membership_interval_s == 0 or profile.membership_interval_s >= longest_silence_s
    assert profile.router_port_interval_s == 0 or profile.router_port_interval_s > timers.query_interval_s


@pytest.mark.parametrize("name", SHIPPED)
def test_the_class_agrees_with_the_settings(name: str) -> None:
    profile = profiles.load(name)
    match profile.behaviour_class:
        case BehaviourClass.A:
            assert profile.flood_until is not FloodUntil.NEVER
        case BehaviourClass.B:
            floods = profile.unregistered is Unregistered.FLOOD
            assert floods or profile.flood_until is FloodUntil.ROUTER_PORT
        case BehaviourClass.C:
            assert profile.unregistered is not Unregistered.FLOOD
            assert profile.flood_until is FloodUntil.NEVER
        case BehaviourClass.D:
            assert not profile.snooping


def test_open_vswitch_profiles_use_fixed_ageing_time() -> None:
    for name, unregistered in (("ovs", Unregistered.FLOOD), ("ovs-strict", Unregistered.ROUTER_PORTS)):
        profile = profiles.load(name)
        assert profile.unregistered is unregistered
        assert (profile.membership_interval_s, profile.router_port_interval_s) == (300, 180)
        assert (profile.last_member_count, profile.fast_leave) == (0, True)


def test_documented_choices_are_in_the_profiles() -> None:
    catalyst, force10, dell = (profiles.load(name) for name in ("cisco-catalyst", "dell-force10", "dell-n"))
    assert catalyst.report_suppression
    assert (catalyst.on_topology_change, catalyst.topology_change_queries) == (
        TopologyChange.SOLICIT_AT_ROOT,
        2,
    )
    assert force10.querier_yields_to_router_port
    assert (dell.checks, dell.on_topology_change) == ((HeaderCheck.ROUTER_ALERT,), TopologyChange.QUERY)
    assert profiles.load("cisco-sg300").querier_defaults.start_delay_s == 60
    assert profiles.load("brocade-icx").lookup is Lookup.MAC
    assert profiles.load("cisco-nxos").source_filtering
    bridge = profiles.load("linux-bridge")
    assert (bridge.most_groups, bridge.above_most_groups) == (4096, GroupLimit.SNOOPING_OFF)
    assert (bridge.relay_reports_to, bridge.relay_records_to) == (RelayTo.ROUTER_PORTS, RelayTo.ALL)
    assert [name for name in SHIPPED if profiles.load(name).mld_snooping] == [
        "cumulus",
        "dell-os10",
        "linux-3.9",
        "linux-4.19",
        "linux-4.20",
        "linux-bridge",
        "ovs-strict",
        "vmware-vds",
        "vmware-vds-snooping",
        "vmware-vss",
    ]
    named = (
        (catalyst, "report_suppression"),
        (catalyst, "on_topology_change"),
        (dell, "checks"),
        (force10, "querier_yields_to_router_port"),
        (bridge, "most_groups"),
    )
    assert all(profile.source_of(setting).verified for profile, setting in named)


def test_kernel_profiles_reflect_version_differences() -> None:
    names = ("linux-bridge", "linux-4.20", "linux-4.19", "linux-3.9")
    today, before, middle, old = (profiles.load(name) for name in names)
    found = [(one.learn_router_from_zero, one.flood_until) for one in (today, before, middle, old)]
    assert found == [
        (True, FloodUntil.QUERIER),
        (False, FloodUntil.QUERIER),
        (True, FloodUntil.QUERIER),
        (True, FloodUntil.NEVER),
    ]
    assert before.data_plane is middle.data_plane is old.data_plane is DataPlane.EMULATED


@pytest.mark.parametrize(
    ("kernel", "said"),
    [
        (
            "2.6.32-431.el6",
            "floods without a querier, or linux-3.9 for other kernels of this version, which filter",
        ),
        ("3.2", 'unknown profile "linux-3.2"; for the bridge in Linux 3.2, use linux-3.9'),
        (
            "3.10",
            (
                'unknown profile "linux-3.10"; use linux-4.19 for the 3.10.0 kernel of RHEL 7 and CentOS '
                "7, which floods without a querier, or linux-3.9 for other kernels of this version, which "
                "filter"
            ),
        ),
        (
            "3.10.0-1160.el7.x86_64",
            "floods without a querier, or linux-3.9 for other kernels of this version, which filter",
        ),
        ("3.12", 'unknown profile "linux-3.12"; for the bridge in Linux 3.12, use linux-4.19'),
        ("4.18", 'unknown profile "linux-4.18"; for the bridge in Linux 4.18, use linux-4.19'),
        ("5.15.0", 'unknown profile "linux-5.15.0"; for the bridge in Linux 5.15, use linux-bridge'),
    ],
)
def test_kernel_version_as_profile_name_suggests_matching_profile(kernel: str, said: str) -> None:
    with pytest.raises(ValueError, match="unknown profile") as caught:
        profiles.load(f"linux-{kernel}")
    assert str(caught.value).endswith(said)


def test_former_profile_name_loads_renamed_profile() -> None:
    assert profiles.load("linux-3.11") == profiles.load("linux-3.9")
    assert "Linux 3.11 itself and the 3.10.0 kernel of RHEL 7 flood" in profiles.renamed("linux-3.11")
    assert [name for name in SHIPPED if profiles.renamed(name)] == []


def test_dell_and_comware_profiles_match_manuals() -> None:
    dell = profiles.load("dell-n")
    assert (dell.relay_reports_to, dell.relay_records_to) == (RelayTo.ALL, RelayTo.ALL)
    assert (dell.report_suppression, dell.lookup) == (True, Lookup.MAC)
    intervals = [
        (one.router_port_interval_s, one.querier_defaults.query_interval_s)
        for one in map(profiles.load, ("comware", "comware-5"))
    ]
    assert intervals == [(260, 125), (105, 60)]


@pytest.mark.parametrize("name", SHIPPED)
def test_unsourced_or_assumed_values_are_not_marked_verified(name: str) -> None:
    marks = ("general knowledge", "no document", "not looked up")
    for origin in profiles.load(name).provenance:
        assert not (origin.verified and any(mark in origin.source.lower() for mark in marks)), origin


def test_juniper_ex_snoops_without_querier() -> None:
    profile = profiles.load("juniper-ex")
    assert (profile.snooping, profile.querier) == (True, False)
    assert profile.unregistered is Unregistered.ROUTER_PORTS
    assert profile.membership_interval_s == 260
    assert "unregistered" in profile.doubts()
    assert "querier_defaults.startup_count" in profile.doubts()
    assert profile.source_of("querier").source.startswith("Juniper")
    assert profile.source_of("querier").verified
    with pytest.raises(KeyError):
        profile.source_of("colour")
    with pytest.raises(FrozenInstanceError):
        profile.name = "other"  # type: ignore[misc]


def test_all_linux_bridge_values_are_measured() -> None:
    profile = profiles.load("linux-bridge")
    assert profile.doubts() == ()
    assert profile.data_plane is DataPlane.LINUX_BRIDGE
    assert profile.querier_defaults.zero_address_wins


def test_class_profiles_have_no_unverified_values() -> None:
    assert [profiles.load(f"class-{letter}").doubts() for letter in "abcd"] == [(), (), (), ()]


@pytest.mark.parametrize(
    ("name", "said"),
    [
        ("juniper-xe", 'unknown profile "juniper-xe"; did you mean "juniper-ex"?'),
        ("../x", f'unknown profile "../x"; available: {", ".join(SHIPPED)}'),
    ],
)
def test_unknown_profile_error_suggests_closest_name(name: str, said: str) -> None:
    with pytest.raises(ValueError, match="unknown profile") as caught:
        profiles.load(name)
    assert str(caught.value) == said


@pytest.mark.parametrize(
    ("old", "new", "said"),
    [
        (
            "value: on, source: snooping",
            "value: onn, source: snooping",
            ['34:19: expected on or off, got "onn"'],
        ),
        (
            "value: never",
            "value: nevr",
            ['41:22: "nevr" is not one of never, querier, router-port; did you mean "never"?'],
        ),
        (
            "value: 260s",
            "value: 260",
            [
                (
                    '43:30: "260" is not a valid duration: the unit is missing; use 260s for seconds '
                    "(other units: ms, m, h)"
                )
            ],
        ),
        (
            "fast_leave:",
            "fast-leave:",
            ['1:1: missing key "fast_leave"', '46:1: unknown key "fast-leave"; did you mean "fast_leave"?'],
        ),
        (
            "last_member_count: {value: 2",
            "last_member_count: {value: 11",
            ['45:28: expected an integer from 0 to 10, got "11"'],
        ),
        (
            "source: wiki",
            "source: wikki",
            ['36:31: "wikki" is not defined under "sources"; did you mean "wiki"?'],
        ),
        ("verified: true", "verified: maybe", ['34:57: expected true or false, got "maybe"']),
        ("class: C", "class: E", ['4:8: "E" is not one of A, B, C, D']),
        (
            "name: juniper-ex",
            "name: other",
            ['1:7: the profile name must match the file name; expected "juniper-ex"'],
        ),
        ("  version: {value: 2, source: wiki, verified: true}\n", "", ['68:3: missing key "version"']),
        (
            "querier_defaults:",
            "querier_default:",
            [
                '1:1: missing key "querier_defaults"',
                '67:1: unknown key "querier_default"; did you mean "querier_defaults"?',
            ],
        ),
        (
            "data_plane: emulated",
            "data_plane: {value: emulated}",
            ['5:13: "data_plane" must be a single value, not a list or mapping'],
        ),
        (
            "snooping: {value: on, source: snooping-guide, verified: true}",
            "snooping: on",
            ['34:11: "snooping" must be a mapping of keys to values'],
        ),
        (
            "checks: {value: []",
            "checks: {value: [router-alert, hop, hops, hops]",
            [
                (
                    '54:32: "hop" is not one of router-alert, hops, traffic-class, destination; '
                    'did you mean "hops"?'
                ),
                "54:43: this item is listed twice",
            ],
        ),
        (
            "checks: {value: []",
            "checks: {value: hops",
            ['54:17: "value" must be a list; use [] for an empty list'],
        ),
        (
            "fast_leave: {value: off,",
            "fast_leave: {fixed: true, value: off,",
            ['46:14: unknown key "fixed"; did you mean "verified"?'],
        ),
        (
            "last_member_count: {value: 2",
            "last_member_count: {fixed: on, value: 2",
            ['45:28: expected true or false, got "on"'],
        ),
        (
            "  timers: >-",
            "  idle: nothing cites this one\n  timers: >-",
            ['21:3: the source "idle" is not cited by any setting'],
        ),
    ],
)
def test_profile_error_includes_position(tmp_path: Path, old: str, new: str, said: list[str]) -> None:
    assert old in GOOD
    path = tmp_path / "juniper-ex.yaml"
    path.write_text(GOOD.replace(old, new, 1))
    with pytest.raises(ScenarioError) as caught:
        profiles.read_profile(path)
    assert [str(problem).removeprefix(f"{path}:") for problem in caught.value.problems] == said


def test_custom_profile_name_must_match_file_name(tmp_path: Path) -> None:
    path = tmp_path / "lab.profile.yaml"
    path.write_text(GOOD.replace("name: juniper-ex", "name: lab"))
    profile = profiles.read_profile(path)
    assert (profile.name, profile.membership_interval_s) == ("lab", 260)
    path.write_text(GOOD.replace("data_plane: emulated", "data_plane: linux-bridge"))
    with pytest.raises(ScenarioError) as caught:
        profiles.read_profile(path)
    assert [str(problem).removeprefix(f"{path}:") for problem in caught.value.problems] == [
        '1:7: the profile name must match the file name; expected "lab"',
        (
            "5:13: a custom profile must use the emulated data plane; for the kernel bridge, use the "
            "profile linux-bridge"
        ),
    ]
    path.write_text(GOOD.replace("name: juniper-ex\n", "name: lab\n").replace(": emulated", ": openvswitch"))
    with pytest.raises(
        ScenarioError, match="emulated data plane; for the real Open vSwitch, use the profile ovs or"
    ):
        profiles.read_profile(path)


def test_value_of_looks_up_settings_by_key() -> None:
    profile = profiles.load("juniper-ex")
    settings = ("snooping", "unregistered", "last_member_count", "querier_defaults.startup_interval")
    assert [profile.value_of(setting) for setting in settings] == [True, "router-ports", 2, 31.25]
    with pytest.raises(KeyError):
        profile.value_of("querier_defaults.colour")


def test_list_is_rejected_as_profile(tmp_path: Path) -> None:
    path = tmp_path / "x.yaml"
    path.write_text("- 1\n")
    with pytest.raises(ScenarioError, match="1:1: a profile file must be a mapping of keys to values"):
        profiles.read_profile(path)


def holds(part: dict[str, Any], data: Any) -> bool:
    """Whether data has the keys that a part of a schema asks for, and so on below them."""
    below = part.get("properties", {})
    return set(part["required"]) <= set(data) and all(holds(below[key], data[key]) for key in below)


def fits(schema: dict[str, Any], data: Any) -> bool:  # noqa: PLR0911  one a form of schema
    """Whether data fits a schema, as far as the schema of profiles uses the language."""
    match schema:
        case {"if": condition, "else": otherwise, **rest}:
            return fits(rest, data) and (holds(condition, data) or holds(otherwise, data))
        case {"enum": choices}:
            return data in choices
        case {"const": only}:
            return bool(data == only)
        case {"anyOf": arms}:
            return any(fits(arm, data) for arm in arms)
        case {"type": "object", "properties": properties, "required": required}:
            known = set(required) <= set(data) <= set(properties)
            return known and all(fits(properties[key], data[key]) for key in data)
        case {"type": "object", "additionalProperties": each}:
            return all(fits(each, value) for value in data.values())
        case {"type": "string"}:
            return isinstance(data, str) and re.search(schema.get("pattern", ""), data) is not None
        case {"type": "integer", "minimum": least}:
            return isinstance(data, int) and data >= least
        case {"type": "boolean"}:
            return isinstance(data, bool)
        case {"type": "array", "items": each}:
            return isinstance(data, list) and all(fits(each, item) for item in data)
        case _:
            raise AssertionError(schema)


@pytest.mark.parametrize("name", sorted(set(SHIPPED) - GENUINE))
def test_editor_schema_agrees_with_loader(name: str) -> None:
    data: Any = to_data(read(Path(profiles.__file__).with_name(f"{name}.yaml")))
    assert fits(schema_for_profiles(), data)
    data["last_member_interval"] = {"value": 1, "source": "any", "verified": False}
    assert not fits(schema_for_profiles(), data)


def test_schema_requires_every_key_without_inherits(tmp_path: Path) -> None:
    path = tmp_path / "juniper-ex.yaml"
    path.write_text(GOOD)
    data: Any = to_data(read(path))
    assert fits(schema_for_profiles(), data)
    for holder, key in ((data, "lookup"), (data["querier_defaults"], "version")):
        value = holder.pop(key)
        assert not fits(schema_for_profiles(), data)
        assert fits(schema_for_profiles(), {**data, "inherits": "rfc-4541"})
        holder[key] = value

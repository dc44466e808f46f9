"""The vendor defaults that decide most verdicts are either stated by a source or reported as assumptions."""

import json
from pathlib import Path

import pytest

from _mcast.assumptions import AssumptionCode
from _mcast.cli import execute
from _mcast.errors import ExitCode
from _mcast.scenario import profiles
from _mcast_site.emit.data import required_ways
from _mcast_site.emit.model import ChangeKind
from _mcast_site.ingest.configs.read import read
from _mcast_site.ingest.draft.switches.settings import vlan_settings

pytestmark = pytest.mark.usefixtures("default_alternatives")

VENDOR_PROFILES = [name for name in profiles.names() if profiles.load(name).vendor != "none"]
SCENARIO = """\
scenario: Three nodes on one switch
source: a test
network:
  switches:
    sw1: {{profile: {profile}, {settings}}}
  nodes:
    n: {{count: 3, on: sw1}}
    idle: {{on: sw1}}
traffic:
  data: {{group: 239.192.3.20, senders: n1, receivers: {receivers}, rate: 1/s}}
expect:
  - {expectation}
"""
DELIVERED = "{deliver: data, until: 600s, result: all}"
QUERIER = "querier: {address: 10.77.0.250, version: 2, query_interval: 30s}"
DECIDED_BY = {
    "snooping": ("querier: off, unregistered: drop, membership_interval: 260s", DELIVERED),
    "querier": (
        "snooping: on, address: 10.77.0.250, unregistered: drop, membership_interval: 260s",
        DELIVERED,
    ),
    "unregistered": (
        f"snooping: on, {QUERIER}, router_ports: [idle]",
        "{load: non-members, from: 300s, until: 600s, at_most: 0%}",
        "[]",
    ),
    "flood_until": (
        "snooping: on, querier: off, newest_version: 3, membership_interval: 260s",
        "{load: non-members, from: 20s, until: 100s, at_most: 0%}",
    ),
    "membership_interval": (
        "snooping: on, querier: off, newest_version: 3, unregistered: drop",
        "{deliver: data, until: 200s, result: all}",
    ),
}
"""For each deciding default, the switch settings, expectation and receivers that leave the verdict to it."""
DECIDING_VALUES = [(name, setting) for name in VENDOR_PROFILES for setting in DECIDED_BY]

ARUBA = """\
!Version ArubaOS-CX FL.{release}.0110
hostname cx1
{extra}
vlan 20
    {snooping}
interface 1/1/1
    no shutdown
    no routing
    vlan access 20
interface 1/1/2
    no shutdown
    no routing
    vlan access 20
interface vlan 20
    ip address 192.0.2.1/24
    {querier}
"""
JUNOS_ELS = """\
set version 21.4R3
set system host-name ex1
set interfaces ge-0/0/1 unit 0 family ethernet-switching vlan members cluster
set interfaces ge-0/0/2 unit 0 family ethernet-switching vlan members cluster
set vlans cluster vlan-id 20
set vlans office vlan-id 30
"""


def _write_scenario(
    folder: Path, profile: str, settings: str, expectation: str, receivers: str = "[n2, n3]"
) -> str:
    text = SCENARIO.format(profile=profile, settings=settings, expectation=expectation, receivers=receivers)
    path = folder / "rack.scenario.yaml"
    path.write_text(text)
    return str(path)


def _is_verified(name: str, setting: str) -> bool:
    return profiles.load(name).source_of(setting).verified


@pytest.mark.parametrize(("name", "setting"), [value for value in DECIDING_VALUES if _is_verified(*value)])
def test_verified_default_cites_a_source_from_the_profiles_own_vendor(name: str, setting: str) -> None:
    profile = profiles.load(name)
    origin = profile.source_of(setting)
    assert origin.file == f"profiles/{name}.yaml"
    publishers = {*profile.vendor.split(), *(("H3C", "3Com", "HP") if name.startswith("comware") else ())}
    assert origin.source.startswith((*publishers, "Measured on Linux"))


@pytest.mark.slow
@pytest.mark.parametrize(
    ("name", "setting"), [value for value in DECIDING_VALUES if not _is_verified(*value)]
)
def test_unverified_default_is_reported_with_an_alternative_that_reverses_the_verdict(
    name: str, setting: str, tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    file = _write_scenario(tmp_path, name, *DECIDED_BY[setting])
    code = execute(["predict", "--strict", "--json", file])
    assumptions = json.loads(capsys.readouterr().out)["assumptions"]
    assert code in {ExitCode.FAILED, ExitCode.UNVERIFIED}
    assert setting in _reversing_settings(assumptions)


def _reversing_settings(assumptions: list[dict]) -> list[str]:
    parameters = [found.get("parameters", {}) for found in assumptions]
    return [found["setting"] for found in parameters if "reversed_by" in found]


def test_expected_loss_under_an_explicit_unregistered_rule_is_unverified(
    tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    settings = "snooping: on, querier: off, unregistered: drop, membership_interval: 260s"
    lost = "{deliver: data, from: 300s, until: 400s, result: none}"
    file = _write_scenario(tmp_path, "cisco-nxos", settings, lost)
    assert execute(["predict", "--strict", "--json", file]) == ExitCode.UNVERIFIED
    assumptions = json.loads(capsys.readouterr().out)["assumptions"]
    assert [found["code"] for found in assumptions] == ["multicast-setting"]


@pytest.mark.parametrize(
    ("host", "result", "reversing"),
    [("", "all", []), (", host: {ignores_queries: [from-zero]}", "none", ["queries_from_zero"])],
    ids=["ordinary-hosts", "hosts-ignore-zero"],
)
def test_routeros_query_source_is_reported_if_a_host_checks_it(
    host: str, result: str, reversing: list[str], tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    expectation = f"{{deliver: data, from: 300s, until: 400s, result: {result}}}"
    path = Path(_write_scenario(tmp_path, "mikrotik", "snooping: on, querier: on", expectation))
    path.write_text(path.read_text().replace("count: 3, on: sw1", f"count: 3, on: sw1{host}"))
    code = execute(["predict", "--strict", "--json", str(path)])
    assert code == (ExitCode.UNVERIFIED if reversing else ExitCode.PASSED)
    assert _reversing_settings(json.loads(capsys.readouterr().out)["assumptions"]) == reversing


@pytest.mark.parametrize(
    ("name", "reversing"),
    [
        ("aruba-cx", ["membership_interval"]),
        ("huawei", ["relay_reports_to", "querier_defaults.start_delay"]),
        ("juniper-els", []),
        ("netgear-m4300", ["relay_reports_to"]),
        ("netgear-smart", ["membership_interval"]),
    ],
)
def test_snooping_passes_with_a_querier_but_not_without(
    name: str, reversing: list[str], tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    healthy = _write_scenario(tmp_path, name, "snooping: on, querier: {address: 10.77.0.250}", DELIVERED)
    assert execute(["predict", "--alternatives", "200", "--json", healthy]) == ExitCode.PASSED
    assert json.loads(capsys.readouterr().out)["assumptions"] == []
    code = execute(["predict", "--strict", "--json", healthy])
    assert code == (ExitCode.UNVERIFIED if reversing else ExitCode.PASSED)
    assert _reversing_settings(json.loads(capsys.readouterr().out)["assumptions"]) == reversing
    unqueried = _write_scenario(tmp_path, name, "snooping: on, querier: off", DELIVERED)
    assert execute(["predict", "--strict", unqueried]) in {ExitCode.FAILED, ExitCode.UNVERIFIED}


@pytest.mark.parametrize(
    ("name", "expected"), [("juniper-els", ExitCode.FAILED), ("aruba-cx", ExitCode.UNVERIFIED)]
)
def test_factory_defaults_do_not_pass_if_some_models_snoop(
    name: str, expected: ExitCode, tmp_path: Path
) -> None:
    assert execute(["predict", "--strict", _write_scenario(tmp_path, name, "", DELIVERED)]) == expected


def _write_change(folder: Path, old: str, new: str) -> list[str]:
    for version, text in (("old", old), ("new", new)):
        (folder / version).mkdir()
        (folder / version / "switch.cfg").write_text(text)
    return [str(folder / "old"), str(folder / "new")]


@pytest.mark.parametrize(
    "extra", ["", "ip igmp snooping drop-unknown vlan-shared", "no ip igmp snooping filter-unknown-mcast"]
)
def test_removing_the_only_aruba_querier_fails_with_or_without_explicit_defaults(
    extra: str, tmp_path: Path
) -> None:
    old, new = (
        ARUBA.format(release="10.06", extra=extra, snooping="ip igmp snooping enable", querier=querier)
        for querier in ("ip igmp enable", "")
    )
    assert execute(["check-change", *_write_change(tmp_path, old, new)]) == ExitCode.FAILED


def test_undoing_aruba_flooding_restores_the_default_filter() -> None:
    [procedure] = required_ways("aos-cx", ChangeKind.UNREGISTERED_FLOODED)
    assert procedure.undo.split()[-1] == "vlan-shared"


@pytest.mark.parametrize(
    "configuration",
    [
        JUNOS_ELS,
        JUNOS_ELS + "set protocols igmp-snooping vlan office\n",
        ARUBA.format(release="10.06", extra="", snooping="name cluster", querier=""),
    ],
    ids=["junos", "junos-other-vlan", "aos-cx-10.06"],
)
def test_imported_vlan_without_snooping_statement_passes_without_a_querier(
    configuration: str, tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    source, scenario = tmp_path / "switch.cfg", tmp_path / "site.scenario.yaml"
    source.write_text(configuration)
    assert execute(["import", str(source), "--vlan", "20", "-o", str(scenario)]) == ExitCode.PASSED
    capsys.readouterr()
    assert execute(["predict", "--json", str(scenario)]) == ExitCode.PASSED
    assumptions = json.loads(capsys.readouterr().out)["assumptions"]
    assert {found["code"] for found in assumptions}.isdisjoint(
        {AssumptionCode.PROFILE_VALUE.value, AssumptionCode.SNOOPING_STATE.value}
    )


@pytest.mark.parametrize(
    ("platform", "before", "default"),
    [
        ("aos-cx", "vlan 20\n    ip igmp snooping enable\n", "ip igmp snooping drop-unknown vlan-shared"),
        ("dell-n", "vlan 20\nexit\n", "no ip igmp snooping unregistered floodall"),
        ("dell-os10", "interface vlan20\n no shutdown\n", "multicast snooping flood-restrict"),
        ("dell-os9", "ip igmp snooping enable\n", "ip igmp snooping flood"),
        ("huawei", "vlan 20\n igmp-snooping enable\n", " undo multicast drop-unknown"),
        ("procurve", "vlan 20\n   ip igmp\n   exit\n", "no igmp filter-unknown-mcast"),
    ],
)
def test_explicit_default_for_unregistered_groups_does_not_change_the_imported_settings(
    platform: str, before: str, default: str
) -> None:
    implicit, explicit = read(before, platform=platform), read(f"{before}{default}\n", platform=platform)
    assert implicit is not None
    assert explicit is not None
    assert explicit.platform.name == platform
    assert vlan_settings(explicit.device, 20) == vlan_settings(implicit.device, 20)

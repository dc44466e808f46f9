"""Measured profiles in ``import``, ``fix``, ``diagnose`` and ``check-change``."""

import json
from pathlib import Path
from typing import Any

import pytest

from _mcast.cli import execute
from _mcast.errors import ArgumentError, ExitCode
from _mcast.plan.build import build
from _mcast.scenario.loader import load
from multicast_harness import check_change, import_configurations, predict

SWITCH = """\
set system host-name rack1
set interfaces ge-0/0/1 description n1
set interfaces ge-0/0/1 unit 0 family ethernet-switching vlan members cluster
set interfaces ge-0/0/2 description n2
set interfaces ge-0/0/2 unit 0 family ethernet-switching vlan members cluster
set interfaces vlan unit 44 family inet address 10.0.44.250/24
set vlans cluster vlan-id 44
set vlans cluster l3-interface vlan.44
set protocols igmp-snooping vlan all
"""
QUERIER = "set protocols igmp interface vlan.44\n"
AS_SHIPPED = {"unregistered": "router-ports", "flood_until": "never"}


@pytest.fixture(autouse=True)
def _in_folder(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    Path("rack1.cfg").write_text(SWITCH)


def _profile(values: dict[str, str], name: str = "lab", base: str = "juniper-ex") -> str:
    lines = [
        f"name: {name}",
        f"inherits: {base}",
        "sources: {bench: {date: 2026-01-05, model: X, firmware: 1.0}}",
    ]
    lines += (f"{key}: {{value: {value}, source: bench, verified: true}}" for key, value in values.items())
    Path(f"{name}.profile.yaml").write_text("\n".join(lines) + "\n")
    return f"{name}.profile.yaml"


def _json(capsys: pytest.CaptureFixture[str], *arguments: str) -> Any:
    execute([*arguments, "--json"])
    return json.loads(capsys.readouterr().out)


def _settings(result: Any) -> set[str]:
    return {item.get("parameters", {}).get("setting", "") for item in result["assumptions"]} - {""}


def _snapshots(old: str, new: str) -> None:
    for folder, text in (("old", old), ("new", new)):
        Path(folder).mkdir()
        Path(folder, "rack1.cfg").write_text(text)


def test_measured_value_decides_the_imported_scenario() -> None:
    assert predict(import_configurations(["rack1.cfg"])).outcome.exit_code is ExitCode.FAILED
    scenario = import_configurations(["rack1.cfg"], profile=_profile({"unregistered": "flood"}))
    outcome = predict(scenario).outcome
    assert outcome.exit_code is ExitCode.PASSED
    assert "unregistered" not in {item.parameter("setting") for item in outcome.assumptions}


@pytest.mark.slow
def test_fix_keeps_the_commands_and_drops_the_measured_assumptions(
    capsys: pytest.CaptureFixture[str],
) -> None:
    shipped = _json(capsys, "fix", "rack1.cfg", "--no-lab")
    measured = _json(capsys, "fix", "rack1.cfg", "--no-lab", "--profile", f"rack1={_profile(AS_SHIPPED)}")
    assert "set protocols igmp interface vlan.44" in measured["instructions"]
    assert measured["instructions"] == shipped["instructions"]
    assert _settings(shipped) - _settings(measured) == AS_SHIPPED.keys()


@pytest.mark.slow
def test_measured_value_decides_the_prediction_of_a_diagnosis(capsys: pytest.CaptureFixture[str]) -> None:
    nodes = "".join(f"node {{\nname: n{n}\nnodeid: {n}\nring0_addr: 10.0.44.{n}\n}}\n" for n in (1, 2))
    totem = "totem {\nversion: 2\ncluster_name: a\ntransport: udp\n}\n"
    Path("corosync.conf").write_text(f"{totem}nodelist {{\n{nodes}}}\n")
    arguments = ("diagnose", "rack1.cfg", "corosync.conf", "--no-lab", "--within", "600")
    shipped = _json(capsys, *arguments)
    measured = _json(capsys, *arguments, "--profile", _profile({"unregistered": "flood"}))
    assert "delivers no messages" in shipped["reproduction"]["predicted"]
    assert measured["reproduction"]["predicted"] == "both nodes form one membership with quorum"
    assert execute([*arguments, "--profile", _profile(AS_SHIPPED, base="ovs")]) == ExitCode.BAD_INPUT


def test_configuration_overrides_a_measured_value() -> None:
    Path("rack1.cfg").write_text(SWITCH + "set protocols igmp-snooping vlan cluster disable\n")
    scenario = import_configurations(["rack1.cfg"], profile=_profile({"snooping": "on", **AS_SHIPPED}))
    assert predict(scenario).outcome.exit_code is ExitCode.PASSED


def test_querier_of_the_measurement_is_not_a_default() -> None:
    outcome = predict(import_configurations(["rack1.cfg"], profile=_profile({"querier": "on"}))).outcome
    assert outcome.exit_code is ExitCode.FAILED
    assert "querier: on" in {item.text for item in outcome.assumptions}


def test_value_that_another_vlan_configures_is_not_a_default() -> None:
    profile = _profile({"fast_leave": "on"})
    other_vlan = "set vlans bench vlan-id 99\nset protocols igmp-snooping vlan bench immediate-leave\n"
    for text, expected in ((SWITCH, True), (SWITCH + other_vlan, False)):
        Path("rack1.cfg").write_text(text)
        (switch,) = build(import_configurations(["rack1.cfg"], vlan=44, profile=profile)).switches
        assert [behaviour.fast_leave for behaviour in switch.behaviour.values()] == [expected]


def test_reimport_keeps_the_profile_and_the_platform_defaults() -> None:
    Path("site").mkdir()
    arguments = ["import", "rack1.cfg", "-o", "site/rack.scenario.yaml"]
    first, second = _profile({"querier": "on"}), _profile(AS_SHIPPED, "later")
    for options, expected in ((["--profile", first], first), ([], first), (["--profile", second], second)):
        assert execute([*arguments, *options]) == ExitCode.PASSED
        variant = load(Path("site/rack.scenario.yaml")).variants[0]
        assert variant.scenario.network.switches["rack1"].profile == f"../{expected}"
        assert predict(variant).outcome.exit_code is ExitCode.FAILED


@pytest.mark.parametrize(
    ("values", "code"),
    [({"querier": "on"}, ExitCode.FAILED), ({"querier": "on", "unregistered": "flood"}, ExitCode.PASSED)],
)
def test_check_of_a_removed_querier_uses_the_measured_forwarding(
    values: dict[str, str], code: ExitCode
) -> None:
    _snapshots(SWITCH + QUERIER, SWITCH)
    assert check_change("old", "new", profile=_profile(values)).exit_code is code


def test_check_names_the_alternative_that_avoids_a_regression(capsys: pytest.CaptureFixture[str]) -> None:
    _snapshots(SWITCH + QUERIER, SWITCH)
    report = _json(capsys, "check-change", "old", "new", "--alternatives", "200")
    reasons = [item["reason"] for item in report["assumptions"]]
    assert any(
        "if it floods unregistered groups, the change causes no regression" in reason for reason in reasons
    )
    measured = _json(capsys, "check-change", "old", "new", "--profile", _profile(AS_SHIPPED))
    assert (measured["status"], _settings(measured) & AS_SHIPPED.keys()) == ("failed", set())


@pytest.mark.parametrize(
    ("options", "message"),
    [
        (["cisco.profile.yaml"], "describes the platform cisco-nxos, but rack1 uses juniper-ex"),
        (["rack1=cisco.profile.yaml"], "describes the platform cisco-nxos, but rack1 uses juniper-ex"),
        (["rack9=lab.profile.yaml"], 'no switch "rack9"; switches: rack1'),
        (["lab.profile.yaml", "other.profile.yaml"], "both apply to rack1"),
        (["plain.profile.yaml"], "describes the platform cisco-nxos, but rack1 uses juniper-ex"),
        (["missing.profile.yaml"], "does not exist"),
        (["rack1.cfg"], "must end in .profile.yaml"),
    ],
)
def test_unsuitable_profile_is_rejected(options: list[str], message: str) -> None:
    for name, base in (("lab", "juniper-ex"), ("other", "juniper-ex"), ("cisco", "cisco-nxos")):
        _profile(AS_SHIPPED, name, base)
    Path("plain.profile.yaml").write_text("name: plain\ninherits: cisco-nxos\n")
    with pytest.raises(ArgumentError, match=message):
        import_configurations(["rack1.cfg"], profile=options)

"""The site options change the results of the commands, and a written fix remembers them."""

import json
import shutil
from pathlib import Path

import pytest

from _mcast import cli
from _mcast.assumptions import AssumptionCode
from _mcast_site.changes.planned.apply import apply_change
from _mcast_site.changes.planned.origin import apply_to_origin
from _mcast_site.ingest.load import load_site
from _mcast_site.model.changes import SettingKey, SiteChange, SwitchCommands
from _mcast_site.site_options import SiteOptions
from multicast_harness import (
    ArgumentError,
    ExitCode,
    HarnessError,
    audit,
    check_change,
    diagnose_case,
    import_configurations,
    load_scenario,
    rehearse,
    write_fix,
)

pytestmark = pytest.mark.slow

LAYOUTS = Path(__file__).parents[3] / "support/layouts"
SUPPORT_CASE = Path(__file__).parents[3] / "examples/support-case"
PROFILE = "ex2200.profile.yaml"
SHORT_MEMBERSHIP = """\
name: ex2200
title: A switch that forgets members before the next query
inherits: juniper-ex
sources: {bench: {date: 2026-01-05, model: EX2200, firmware: "12.3"}}
membership_interval: {value: 90s, source: bench, verified: true}
"""
ADD_QUERIER = "set protocols igmp interface vlan.20 version 2"
PORT = "GigabitEthernet1/0/8"
ENABLE_PORT = SiteChange(
    edits=(
        SwitchCommands(
            device="cat1",
            commands=(f"interface {PORT}", " no shutdown"),
            undo=(f"interface {PORT}", " shutdown"),
            intended=((SettingKey("state", port=PORT), "up"),),
        ),
    )
)
UNROUTED_FLOW = "tcp:10.99.0.0/24:7789"


@pytest.fixture(autouse=True)
def _in_temporary_folder(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)


def site_without_querier() -> None:
    """Write a multicast cluster as ``old``, the same with a querier as ``new``, and a measured profile."""
    for folder in ("old", "new"):
        shutil.copytree(LAYOUTS / "pve5-multicast", folder)
    lines = Path("old/ex2200.conf").read_text().splitlines()
    kept = "".join(f"{line}\n" for line in lines if not line.startswith("set protocols igmp "))
    Path("old/ex2200.conf").write_text(kept)
    Path("new/ex2200.conf").write_text(f"{kept}{ADD_QUERIER}\n")
    Path(PROFILE).write_text(SHORT_MEMBERSHIP)


def site_with_disabled_port() -> None:
    shutil.copytree(LAYOUTS / "two-links-catalyst", "old")
    (path,) = Path("old").glob("*.cfg")
    path.write_text(path.read_text().replace(f"interface {PORT}\n", f"interface {PORT}\n shutdown\n"))


def write_port_fix(options: SiteOptions) -> None:
    site_with_disabled_port()
    write_fix(apply_change(ENABLE_PORT, load_site(["old"], options)), "fix")


def policy_of(variant) -> str | None:
    fencing = variant.scenario.traffic["ring"].fencing
    return fencing and fencing.policy


def guesses_policy(assumptions) -> bool:
    return any(entry.code is AssumptionCode.FENCING_POLICY for entry in assumptions)


def test_profile_reaches_the_needs_the_end_state_and_the_scenario_of_a_rehearsal() -> None:
    site_without_querier()
    assert rehearse("old", "new", lab=False).exit_code is ExitCode.UNVERIFIED

    result = rehearse("old", "new", profile=PROFILE, lab=False)

    assert result.exit_code is result.end_state.exit_code is ExitCode.FAILED
    switch = result.runbook.trial.scenario.sections["network"]["switches"]["ex2200"]
    assert Path(switch["profile"]) == Path(PROFILE).resolve()


def test_profile_applies_to_the_commands_of_a_ticket() -> None:
    site_without_querier()
    Path("ticket.txt").write_text(f"configure\n{ADD_QUERIER}\ncommit\n")
    assert rehearse("old", commands="ticket.txt", profile=PROFILE, lab=False).exit_code is ExitCode.FAILED


def test_moved_fix_keeps_the_profile_of_its_diagnosis_and_the_files_that_it_inherits_from() -> None:
    site_without_querier()
    Path("measured").mkdir()
    Path("measured/rack.profile.yaml").write_text(f"name: rack\ninherits: ../{PROFILE}\n")
    options = SiteOptions(profile=("measured/rack.profile.yaml",))
    querier = SwitchCommands(
        device="ex2200", commands=(ADD_QUERIER,), undo=(), intended=((SettingKey("querier", 20), True),)
    )
    write_fix(apply_change(SiteChange(edits=(querier,)), load_site(["old"], options)), "fix")
    shutil.rmtree("measured")
    Path(PROFILE).unlink()
    shutil.move("fix", "moved=fix")

    result = rehearse("old", "moved=fix", lab=False)

    assert result.exit_code is ExitCode.FAILED
    assert "--profile" in result.as_data()["notes"][0]
    assert check_change("old", "moved=fix", require_healthy=True, lab=False).exit_code is ExitCode.FAILED


def test_diagnosis_passes_its_options_to_the_written_fix() -> None:
    site_without_querier()
    arguments = ["diagnose", "old", "--no-lab", "--within", "60", "--fencing", "sbd", "--ignore-need", "api"]
    Path(PROFILE).write_text(SHORT_MEMBERSHIP.replace("90s", "280s"))

    cli.execute([*arguments, "--profile", PROFILE, "--multicast", "lost", "--write-fix", "fix"])

    stored = json.loads(Path("fix/mcast-fix.json").read_text())["options"]
    assert stored == {
        "profile": [f"mcast-profiles/{PROFILE}"],
        "fencing": "sbd",
        "ignore_needs": ["api"],
        "multicast": "lost",
    }


@pytest.mark.parametrize("fencing", [None, "sbd"])
def test_scenario_of_a_diagnosis_has_only_a_specified_policy(fencing: str | None) -> None:
    case = diagnose_case(SUPPORT_CASE, fencing=fencing, lab=False, within_s=60)
    Path("case.scenario.yaml").write_text(case.as_scenario(shrink=False))
    assert policy_of(load_scenario("case.scenario.yaml", "fix")) == fencing


def test_fix_supplies_needs_and_fencing_unless_they_are_given() -> None:
    write_port_fix(SiteOptions(fencing="sbd", flows=(UNROUTED_FLOW,)))

    stored = rehearse("fix/mcast-fix.json", "fix", lab=False)
    given = rehearse("old", "fix", flows=["tcp:10.0.0.0/8:22"], fencing="none", lab=False)

    assert stored.runbook.trial.scenario.sections["traffic"]["cluster"]["fencing"]["policy"] == "sbd"
    assert UNROUTED_FLOW in stored.outcome.main.final_needs
    assert not guesses_policy(stored.assumptions)
    assert "fencing" not in given.runbook.trial.scenario.sections["traffic"]["cluster"]
    assert UNROUTED_FLOW not in given.outcome.main.final_needs
    assert stored.notes != given.notes
    assert UNROUTED_FLOW in given.notes[0]


def test_stored_needs_do_not_prevent_the_check_of_one_vlan() -> None:
    write_port_fix(SiteOptions(ignore_needs=("api",)))
    assert check_change("old", "fix", vlan=50, lab=False).exit_code is not ExitCode.FAILED


def test_fix_without_options_has_the_first_format() -> None:
    write_port_fix(SiteOptions())
    index = json.loads(Path("fix/mcast-fix.json").read_text())
    assert (index["version"], set(index)) == (1, {"version", "inputs", "originals"})


@pytest.mark.parametrize(
    "options",
    [
        {"fencing": "stonith"},
        {"multicast": "maybe"},
        {"flows": "tcp"},
        {"colour": "red"},
        ["fencing"],
        {"profile": ["gone"]},
    ],
)
def test_invalid_stored_options_are_rejected(options: object) -> None:
    write_port_fix(SiteOptions(fencing="sbd"))
    index = Path("fix/mcast-fix.json")
    index.write_text(json.dumps(json.loads(index.read_text()) | {"options": options}))
    with pytest.raises(HarnessError) as raised:
        check_change("old", "fix", lab=False)
    assert raised.value.exit_code is ExitCode.BAD_INPUT


@pytest.mark.parametrize("fencing", [None, "sbd", "none"])
def test_fix_for_an_imported_scenario_has_only_a_specified_policy(fencing: str | None) -> None:
    site_with_disabled_port()
    variant = import_configurations(["old"], fencing=fencing, platform="cisco-ios", path="site.scenario.yaml")

    (change,) = apply_to_origin([ENABLE_PORT], variant)

    assert policy_of(variant) == {None: "proxmox", "sbd": "sbd", "none": None}[fencing]
    assert guesses_policy(entry.as_assumption() for entry in variant.scenario.assumptions) is (not fencing)
    assert change.options == SiteOptions(platform="cisco-ios", fencing=fencing)


def test_reimport_rejects_another_policy() -> None:
    site_with_disabled_port()
    codes = [
        cli.execute(["import", "old", "-o", "site.scenario.yaml", "--fencing", policy])
        for policy in ("sbd", "sbd", "proxmox")
    ]
    assert codes == [ExitCode.PASSED, ExitCode.PASSED, ExitCode.BAD_INPUT]


def test_audit_without_fencing_has_no_policy() -> None:
    shutil.copytree(LAYOUTS / "homelab-single-nic", "old")
    assert audit(import_configurations(["old"]), fencing="none").fencing == ""


def test_switch_platform_leaves_the_other_files_of_a_site_alone() -> None:
    site_with_disabled_port()
    Path("old/notes.txt").write_text("The rack is in the basement.\n")

    detected, forced = load_site(["old"]), load_site(["old"], SiteOptions(platform="arista-eos"))

    assert [switch.platform.name for switch in forced.switches] == ["arista-eos"]
    assert (len(forced.hosts), forced.cluster) == (len(detected.hosts), detected.cluster)


def test_platform_lets_the_change_check_read_an_unrecognised_switch() -> None:
    for name, vlan in (("old.cfg", 10), ("new.cfg", 20)):
        Path(name).write_text(f"interface 1\n vlan access {vlan}\ninterface 2\n vlan access 10\n")
    report = check_change("old.cfg", "new.cfg", platform="aos-cx", lab=False)
    assert report.exit_code is ExitCode.FAILED


def test_diagnosis_doubts_a_need_that_the_archives_do_not_meet() -> None:
    def mentions_flow(**options: object) -> bool:
        case = diagnose_case(LAYOUTS / "collected", flows=UNROUTED_FLOW, lab=False, within_s=0, **options)
        return any(UNROUTED_FLOW in doubt.reason for doubt in case.simulation.doubts)

    assert mentions_flow()
    assert not mentions_flow(ignore_needs=UNROUTED_FLOW)


def test_diagnosis_rejects_a_need_without_a_cluster() -> None:
    with pytest.raises(ArgumentError) as raised:
        diagnose_case(LAYOUTS / "pve5-multicast/ex2200.conf", flows=UNROUTED_FLOW, lab=False, within_s=0)
    assert raised.value.parameter == "flows"


def test_fix_keeps_its_image_but_runs_it_only_with_permission() -> None:
    site_without_querier()
    fix = write_fix(diagnose_case("old", image="archive:site.tar", lab=False, within_s=60).change, "fix")
    assert "--allow-programs" in fix.command

    sections = rehearse("old", "fix", lab=False).runbook.trial.scenario.sections

    assert sections["images"] == {"site": {"archive": str(Path("site.tar").resolve())}}
    for node in sections["traffic"]["cluster"]["corosync"]:
        assert sections["network"]["nodes"][node]["image"] == "site"
    with pytest.raises(ArgumentError, match="--allow-programs"):
        rehearse("old", "fix")

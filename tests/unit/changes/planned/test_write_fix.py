"""``--write-fix`` writes a folder that the printed ``mcast rehearse`` command accepts."""

import json
import shlex
import shutil
from dataclasses import replace
from pathlib import Path

import pytest

from _mcast import cli
from _mcast_site.changes.change_check.inputs.snapshot_files import read_snapshots
from _mcast_site.changes.needs.versions import resolve_versions
from _mcast_site.changes.planned.apply import apply_change
from _mcast_site.ingest.load import load_site
from _mcast_site.model.changes import CommandStatus, HostCommands, SettingKey, SiteChange, SwitchCommands
from _mcast_site.rollouts.procedures.recorded_state import with_recorded_state
from multicast_harness import (
    HarnessError,
    UnwritableFixError,
    check_change,
    diagnose_case,
    find_fix,
    load_scenario,
    write_fix,
)

pytestmark = pytest.mark.slow

LAYOUTS = Path(__file__).parents[4] / "support/layouts"
PORT = "GigabitEthernet1/0/8"
ACCESS = " description pve2 eno3\n switchport access vlan 50\n"
NFT = """table inet filter {
	chain input {
		type filter hook input priority filter; policy accept;
		udp dport 5405 drop
	}
}
"""
NFT_VIEW = NFT.replace("inet filter", "ip filter").replace("chain input", "chain INPUT")
IPTABLES = "*filter\n:INPUT ACCEPT [0:0]\n-A INPUT -p udp --dport 5405 -j DROP\nCOMMIT\n"
ZONE = '<zone>\n  <service name="ssh"/>\n  <port port="8006" protocol="tcp"/>\n</zone>\n'
ENABLE = SwitchCommands(
    device="cat1",
    commands=(f"interface {PORT}", " no shutdown"),
    undo=(f"interface {PORT}", " shutdown"),
    intended=((SettingKey("state", port=PORT), "up"),),
)


@pytest.fixture(autouse=True)
def _in_temporary_folder(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)


def broken(layout: str, pattern: str, old: str, new: str) -> Path:
    shutil.copytree(LAYOUTS / layout, "old")
    (path,) = Path("old").glob(pattern)
    assert old in path.read_text()
    path.write_text(path.read_text().replace(old, new, 1))
    return path


def shut_port() -> Path:
    path = broken("two-links-catalyst", "*.cfg", ACCESS, f"{ACCESS} shutdown\n")
    path.write_text(path.read_text().replace("vtp mode", "enable secret hunter2\nvtp mode"))
    return path


def applied(edit: SwitchCommands | HostCommands, *inputs: str) -> SiteChange:
    return apply_change(SiteChange(edits=(edit,)), load_site(inputs or ["old"]))


def written_text() -> str:
    return "".join(path.read_text() for path in Path("new").rglob("*") if path.is_file())


def run(capsys: pytest.CaptureFixture[str], *arguments: str) -> tuple[int, dict]:
    code = cli.execute([*arguments, "--no-lab", "--json"])
    return code, json.loads(capsys.readouterr().out)


def test_switch_commands_are_written_without_the_configuration() -> None:
    shut_port()
    change = applied(ENABLE)
    assert change.edits[0].status is CommandStatus.TESTED
    written = write_fix(change, "new")
    assert written.command == "mcast rehearse old new"
    assert "hunter2" not in written_text()
    _, new = read_snapshots(written.old, written.new)
    assert not new.switches[0].device.ports[PORT].is_down


@pytest.mark.parametrize(
    "commands", [(f"interface {PORT}", " no shutdown", " switchport access vlan 10"), ("no vlan 100",)]
)
def test_commands_with_another_effect_are_never_returned(commands: tuple[str, ...]) -> None:
    shut_port()
    (edit,) = applied(replace(ENABLE, commands=commands)).edits
    assert commands[-1] not in edit.commands
    assert " no shutdown" in edit.commands


@pytest.mark.parametrize(
    ("release", "command"), [("15.2", "system mtu jumbo 9000"), ("16.12", "system mtu 9000")]
)
def test_mtu_command_suits_the_release(release: str, command: str) -> None:
    broken("two-links-catalyst", "*.cfg", "version 16.12", f"version {release}")
    intended = ((SettingKey("mtu", port=PORT), 9000),)
    edit = replace(
        ENABLE, commands=("system mtu jumbo 9000",), undo=("no system mtu jumbo",), intended=intended
    )
    assert applied(edit).edits[0].commands == (command,)


def test_wrong_undo_is_replaced() -> None:
    shut_port()
    (edit,) = applied(replace(ENABLE, undo=(f"interface {PORT}",))).edits
    assert " shutdown" in edit.undo


def test_commands_that_miss_the_intended_setting_are_withheld() -> None:
    shut_port()
    change = applied(replace(ENABLE, intended=((SettingKey("querier", 50), True),)))
    assert (change.edits[0].status, change.edits[0].commands) == (CommandStatus.WITHHELD, ())
    with pytest.raises(UnwritableFixError):
        write_fix(change, "new")
    assert not Path("new").exists()


def test_platform_without_an_editor_gets_a_patch_and_untested_commands() -> None:
    broken("netplan-aruba", "cx1.cfg", "interface 1/1/2\n    no shutdown", "interface 1/1/2\n    shutdown")
    intended = ((SettingKey("state", port="1/1/2"), "up"),)
    change = applied(replace(ENABLE, device="cx1", intended=intended))
    assert change.edits[0].status is CommandStatus.UNTESTED
    assert write_fix(change, "new").files == (Path("new/cx1.cfg.patch"),)
    _, new = read_snapshots(Path("old"), Path("new"))
    assert not new.switches[0].device.ports["1/1/2"].is_down


def test_printed_command_accepts_the_loss_of_the_wrong_lag_mode() -> None:
    broken("lacp-mikrotik", "*.rsc", "mode=802.3ad", "mode=balance-xor")
    written = write_fix(diagnose_case(["old"]).change, "new")
    assert written.command == "mcast rehearse old new --accept-loss crs:bond-pve1"


def test_command_without_the_keyword_dev_becomes_a_patch() -> None:
    shutil.copytree(LAYOUTS / "two-links-catalyst", "old")
    edit = HostCommands(
        device="pve2", commands=("ip link set eno3 mtu 9000",), undo=("ip link set eno3 mtu 1500",)
    )
    write_fix(applied(edit), "new")
    assert "mtu 9000" in Path("new/pve2/etc/network/interfaces").read_text()


def test_file_with_a_secret_becomes_a_patch() -> None:
    path = broken("lacp-mikrotik", "pve2/etc/network/interfaces", ".12/24", ".22/24\n\twpa-psk hunter2")
    edit = HostCommands(device="pve2", commands=("ip address add 10.44.10.12/24 dev vmbr0.10",))
    written = write_fix(applied(edit, *map(str, Path("old").iterdir())), "new")
    assert written.command == "mcast rehearse new/mcast-fix.json new"
    assert written.files == (Path("new/pve2/etc/network/interfaces.patch"),)
    assert "hunter2" not in written_text()
    _, new = read_snapshots(written.old, written.new)
    assert any("10.44.10.12/24" in file.text and "hunter2" in file.text for file in new.files)

    path.write_text(f"\n{path.read_text()}")
    with pytest.raises(HarnessError, match="interfaces"):
        read_snapshots(written.old, written.new)


@pytest.mark.parametrize("folder", ["old/new", "notes"])
def test_input_folder_and_foreign_folder_are_not_written(folder: str) -> None:
    shut_port()
    Path("notes").mkdir()
    Path("notes/mine").write_text("text")
    with pytest.raises(HarnessError):
        write_fix(applied(ENABLE), folder)
    assert [path.name for path in Path("notes").iterdir()] == ["mine"]
    assert not Path("old/new").exists()


def test_rehearsal_starts_from_the_own_cluster_file_of_each_node() -> None:
    broken("collected", "mcast-pve1/files/etc/corosync/corosync.conf", "totem {", "totem {\n  netmtu: 1400")
    sites = read_snapshots(Path("old"), Path("old"))
    state = with_recorded_state(resolve_versions(sites), sites[0]).states[0]
    assert [node for node, config in state.running.items() if config.net_mtu == 1400] == ["pve1"]
    assert state.config.net_mtu != 1400


def test_diagnosed_firewall_fix_passes_the_change_check(capsys: pytest.CaptureFixture[str]) -> None:
    broken("centos-multicast", "db2/etc/sysconfig/iptables", "COMMIT", "-A INPUT -p udp -j DROP\nCOMMIT")
    code, case = run(capsys, "diagnose", "old", "--write-fix", "new")
    assert (code, case["written_fix"]["files"]) == (1, ["new/db2/etc/sysconfig/iptables"])
    assert check_change("old", "new", require_healthy=True, lab=False).exit_code == 0
    _, rehearsal = run(capsys, *shlex.split(case["written_fix"]["command"])[1:])
    assert rehearsal["runbook"]["steps"][0]["step"] == "apply db2 firewall"


def test_fix_of_a_scenario_needs_its_unchanged_originals(capsys: pytest.CaptureFixture[str]) -> None:
    path = broken(
        "rhel-juniper", "ex1.conf", "set interfaces irb", "set interfaces ae2 disable\nset interfaces irb"
    )
    cli.execute(["import", "old", "-o", "site.scenario.yaml"])
    capsys.readouterr()
    code, result = run(capsys, "fix", "site.scenario.yaml", "--write-fix", "new")
    assert (code, result["written_fix"]["command"]) == (0, "mcast rehearse old new")

    path.write_text(path.read_text() + "set protocols lldp interface ae1\n")
    change = find_fix(load_scenario("site.scenario.yaml")).change
    assert change.edits[0].status is CommandStatus.UNTESTED
    assert "old has changed" in change.obstacles[0]


def test_diagnosis_repairs_a_bridge_whose_host_ignores_its_queries() -> None:
    hook = "\tpost-up echo 1 > /sys/class/net/vmbr0/bridge/multicast_"
    options = f"\tbridge_fd 0\n{hook}querier\n{hook}query_use_ifaddr\n"
    broken("pve5-multicast", "pve1/etc/network/interfaces", "\tbridge_fd 0\n", options)
    Path("old/ex2200.conf").unlink()
    repair = diagnose_case("old", lab=False, within_s=60).simulation.repair
    write_fix(apply_change(repair.fix.change, load_site(["old"])), "new")
    assert "bridge/multicast_router" in Path("new/pve1/etc/network/interfaces").read_text()


def add_to_archive(items: dict[str, str], absent: str = "") -> None:
    """Add files and command output to the extracted archive of pve2."""
    shutil.copytree(LAYOUTS / "collected", "old")
    manifest = Path("old/mcast-pve2/manifest.json")
    data = json.loads(manifest.read_text())
    for name, text in items.items():
        is_file = name.startswith("/")
        path = f"files{name}" if is_file else f"commands/{name.split()[0]}.txt"
        data["items"].append({"path": path, "file" if is_file else "command": name, "status": "ok"})
        (manifest.parent / path).parent.mkdir(parents=True, exist_ok=True)
        (manifest.parent / path).write_text(text)
    if absent:
        data["items"].append({"path": "commands/absent.txt", "command": absent, "status": "absent"})
    manifest.write_text(json.dumps(data))


@pytest.mark.parametrize(
    ("items", "command"),
    [
        (
            {"/etc/nftables.conf": f"flush ruleset\n{NFT}", "nft list ruleset": NFT},
            "nft insert rule inet filter input udp dport 5405 accept",
        ),
        (
            {"/etc/iptables/rules.v4": IPTABLES, "iptables-nft-save -c": IPTABLES},
            "iptables -I INPUT -p udp --dport 5405 -j ACCEPT",
        ),
        (
            {
                "/etc/iptables/rules.v4": IPTABLES,
                "iptables-nft-save -c": IPTABLES,
                "nft list ruleset": NFT_VIEW,
            },
            "iptables -I INPUT -p udp --dport 5405 -j ACCEPT",
        ),
        ({"/etc/firewalld/zones/public.xml": ZONE}, "firewall-cmd --add-port=5405/udp"),
    ],
)
def test_patched_firewall_file_of_an_archive_is_evaluated(items: dict[str, str], command: str) -> None:
    add_to_archive(items)
    written = write_fix(applied(HostCommands(device="pve2", commands=(command,))), "new")
    report = check_change(written.old, written.new, require_healthy=True, lab=False)
    assert (report.unverified, report.losses, report.exit_code) == ([], [], 0)


def test_collected_files_of_an_inactive_firewall_are_ignored() -> None:
    add_to_archive({"/etc/firewalld/zones/public.xml": ZONE}, absent="firewall-cmd --list-all-zones")
    assert load_site(["old"]).firewalld == []

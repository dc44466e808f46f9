"""Who gains and who loses by a change of configurations."""

import pytest
from click.testing import CliRunner

from _mcast.errors import ExitCode
from _mcast_site.cli.configs.check_change import command

SWITCH = """\
hostname {0}
vlan 44
 name cluster
interface GigabitEthernet0/1
 description node-{0}
 switchport access vlan 44
interface GigabitEthernet0/24
 description {1}
 switchport mode trunk
"""
PRINTER = """\
vlan 10
 name office
interface GigabitEthernet0/2
 description printer-{0}
 switchport access vlan 10
"""
QUERIER_THERE = "ip igmp snooping vlan 44 querier address 10.44.0.2\nip igmp snooping vlan 44 querier\n"
QUERIER = "ip igmp snooping querier\nip igmp snooping querier address 10.44.0.2\n"


@pytest.fixture
def folders(tmp_path):
    for name in ("old", "new"):
        (tmp_path / name).mkdir()
        for host, other in (("left", "right"), ("right", "left")):
            (tmp_path / name / f"{host}.cfg").write_text(SWITCH.format(host, other), encoding="utf-8")
    file = tmp_path / "new" / "left.cfg"
    file.write_text(file.read_text(encoding="utf-8") + QUERIER, encoding="utf-8")
    return tmp_path / "old", tmp_path / "new"


def run(*arguments):
    return CliRunner().invoke(command, [str(one) for one in arguments], standalone_mode=False)


def test_adding_querier_passes_as_improvement(folders):
    done = run(*folders)
    assert done.return_value is ExitCode.PASSED
    assert "over one hour: 2 of 2 host pairs have no loss (today: 0 of 2)\n" in done.stdout
    assert "  better: 2 pairs, such as node-left -> node-right, lost today for " in done.stdout
    assert "after a restart of any of 2 switches: no difference\n" in done.stdout
    *_, plain, better = done.stdout.partition("\n\n")[0].splitlines()
    assert plain.startswith("  while the change is applied: 1 of 2 nodes loses multicast for up to ")
    assert plain.endswith(": node-right stops receiving from node-left")
    assert better.startswith("    set the new querier's max response time to 1 s")
    assert done.stdout.endswith("\nPASSED: no host loses traffic that it receives today\n")


def test_removing_querier_fails_with_explanation(folders):
    old, new = folders
    done = run(new, old)
    assert done.return_value is ExitCode.FAILED
    assert "  worse: node-left -> node-right, lost for " in done.stdout
    assert "querier" in done.stdout
    assert f"  responsible: {new / 'left.cfg'}:10: removed: ip igmp snooping querier\n" in done.stdout
    assert done.stdout.splitlines()[-1].startswith(
        "FAILED: more traffic is lost after the change: 2 pairs, such as node-left -> node-right; "
        'an unverified default decides this loss: multicast arrives if cisco-catalyst has "flood_until: '
    )


@pytest.mark.slow
def test_fix_for_one_vlan_that_harms_another_is_reported(folders):
    old, new = folders
    for folder in folders:
        for file in folder.iterdir():
            other = PRINTER.format(file.stem)
            file.write_text(file.read_text(encoding="utf-8") + other, encoding="utf-8")
    for file in old.iterdir():
        file.write_text("no ip igmp snooping\n" + file.read_text(encoding="utf-8"), encoding="utf-8")
    (new / "left.cfg").write_text(
        (new / "left.cfg").read_text(encoding="utf-8").replace(QUERIER, QUERIER_THERE), encoding="utf-8"
    )
    done = run(old, new)
    assert done.return_value is ExitCode.FAILED
    cluster, _, printers = done.stdout.partition("\nVLAN 10:\n")
    assert cluster.startswith("VLAN 44 (cluster):\n  over one hour: 2 of 2 host pairs have no loss")
    assert "worse: printer-left -> printer-right" in printers
    restricted = run("--vlan", "44", old, new)
    assert restricted.return_value is ExitCode.PASSED
    assert "Changed, but excluded by --only-vlan: VLAN 10." in restricted.stdout


def test_moving_node_port_out_of_vlan_is_a_regression(folders):
    _, new = folders
    moved = new.parent / "moved"
    moved.mkdir()
    for file in new.iterdir():
        text = file.read_text(encoding="utf-8")
        if file.stem == "right":
            text = text.replace("switchport access vlan 44", "switchport access vlan 45")
        (moved / file.name).write_text(text, encoding="utf-8")
    done = run(new, moved)
    assert done.return_value is ExitCode.FAILED
    assert f"  responsible: {moved / 'right.cfg'}:6: changed: switchport access vlan 45\n" in done.stdout


def test_folder_without_configurations_is_rejected(folders, tmp_path):
    (tmp_path / "empty").mkdir()
    assert "contains no recognised configuration" in str(run(folders[0], tmp_path / "empty").exception)


def test_scenario_file_among_configurations_is_ignored(folders):
    old, _ = folders
    (old / "mine.scenario.yaml").write_text("config: |\n  totem {\n  }\n", encoding="utf-8")
    assert run(old, old).return_value is ExitCode.PASSED


def test_neighbour_table_applies_to_both_old_and_new_network(folders):
    old, _ = folders
    same = old.parent / "same"
    same.mkdir()
    for file in old.iterdir():
        (same / file.name).write_text(file.read_text(encoding="utf-8"), encoding="utf-8")
    (old / "left.lldp").write_text("Local Intf: Gi0/1\nSystem Name: renamed\n", encoding="utf-8")
    done = run(old, same)
    assert done.return_value is ExitCode.PASSED
    assert "worse" not in done.stdout

"""A scenario that was drafted and completed by a person keeps what he wrote when it is imported again."""

import pytest
from click.testing import CliRunner

from _mcast.plan.build import build_all
from _mcast_site.cli.configs.importing import command

SWITCH = """\
hostname core
vlan 44
 name cluster
interface GigabitEthernet0/1
 description a
 switchport access vlan 44
"""


def without_assumptions(text):
    return text.partition("\nassumptions:")[0]


@pytest.fixture
def imported(tmp_path):
    def run(text, *options):
        (tmp_path / "core.cfg").write_text(text, encoding="utf-8")
        arguments = [str(tmp_path / "core.cfg"), "-o", str(tmp_path / "x.scenario.yaml"), *options]
        done = CliRunner().invoke(command, arguments, standalone_mode=False)
        return done, tmp_path / "x.scenario.yaml"

    return run


def test_reimport_changes_only_switches(imported):
    _, path = imported(SWITCH)
    mine = path.read_text(encoding="utf-8").replace("    a: {on: core", "    moved: {on: core")
    mine = mine.replace("expect:", "# what he promised\nexpect:")
    path.write_text(mine, encoding="utf-8")
    done, _ = imported(SWITCH + "ip igmp snooping querier\n")
    assert "up to date" in done.stdout
    changed = mine.replace("{44: {}}", "{44: {querier: on}}")
    assert without_assumptions(path.read_text(encoding="utf-8")) == without_assumptions(changed)


def test_file_without_switches_is_not_modified(imported, tmp_path):
    (tmp_path / "x.scenario.yaml").write_text("mine\n", encoding="utf-8")
    done, path = imported(SWITCH)
    assert "has no network.switches section" in str(done.exception)
    assert path.read_text(encoding="utf-8") == "mine\n"


def test_vlan_option_selects_another_vlan(imported):
    _, path = imported(SWITCH, "--vlan", "7")
    assert "VLAN is 7 (selected by you)" in path.read_text(encoding="utf-8")


def test_reimport_preserves_edited_links_and_firewalls(imported, tmp_path):
    seen, rules = tmp_path / "core.lldp", tmp_path / "a.iptables"
    seen.write_text("Local Intf: Gi0/1\nSystem Name: a\n", encoding="utf-8")
    rules.write_text("*filter\n:INPUT DROP [0:0]\nCOMMIT\n", encoding="utf-8")
    _, path = imported(SWITCH, str(seen), str(rules))
    written = path.read_text(encoding="utf-8")
    assert "neighbour a (" in written
    mine = written.replace(":INPUT DROP", ":INPUT ACCEPT").replace("  nodes:", "  nodes:  # as built")
    path.write_text(mine, encoding="utf-8")
    imported(SWITCH, str(seen), str(rules))
    assert path.read_text(encoding="utf-8") == mine


def test_reimport_preserves_switches_missing_from_input(imported, tmp_path):
    other = tmp_path / "edge.cfg"
    other.write_text(
        SWITCH.replace("core", "edge").replace("description a", "description b"), encoding="utf-8"
    )
    _, path = imported(SWITCH, str(other))
    before = path.read_text(encoding="utf-8")
    imported(SWITCH + "ip igmp snooping querier\n")
    changed = before.replace("vlans: {44: {}}", "vlans: {44: {querier: on}}", 1)
    assert without_assumptions(path.read_text(encoding="utf-8")) == without_assumptions(changed)


def test_reimport_preserves_manually_used_vlans(imported):
    _, path = imported(SWITCH + "no ip igmp snooping vlan 7\n")
    mine = path.read_text(encoding="utf-8").replace("{44: {}}", "[7, 44]")
    path.write_text(mine, encoding="utf-8")
    imported(SWITCH + "no ip igmp snooping vlan 7\n")
    assert "vlans: {7: {snooping: off}, 44: {}}" in path.read_text(encoding="utf-8")


def test_node_keeps_address_that_conflicts_with_new_switch_address(imported):
    _, path = imported(SWITCH + "interface Vlan44\n ip address 10.0.44.1 255.255.255.0\n")
    assert ", address: 10.0.44.101}  # " in path.read_text(encoding="utf-8")
    imported(SWITCH + "interface Vlan44\n ip address 10.0.44.101 255.255.255.0\n")
    assert "vlans: {44: {}}" in path.read_text(encoding="utf-8")
    assert build_all(path)


HOST = """\
auto bond0
iface bond0 inet manual
 bond-slaves eno1 eno2
 bond-mode active-backup
auto vmbr0
iface vmbr0 inet static
 address 10.0.44.11/24
 bridge-ports bond0
"""


def test_reimport_preserves_manually_placed_bridge_links(imported, tmp_path):
    host = tmp_path / "a.interfaces"
    host.write_text(HOST, encoding="utf-8")
    _, path = imported(SWITCH, str(host))
    mine = path.read_text(encoding="utf-8").replace(" core.44]}", " edge.44]}  # seen in the rack")
    mine = mine.replace("    a-vmbr0:", "    edge: {profile: cisco-catalyst, vlans: [44]}\n    a-vmbr0:")
    mine = mine.replace("  nodes:", "  links: [[core, edge]]\n  nodes:")
    assert "edge.44" in mine
    path.write_text(mine, encoding="utf-8")
    host.write_text(HOST + " bridge-mcquerier 1\n", encoding="utf-8")
    imported(SWITCH, str(host))
    written = path.read_text(encoding="utf-8")
    assert " edge.44]}  # seen in the rack" in written
    assert "querier: on\n      ports:" in written


def test_scenario_file_is_allowed_among_inputs(imported, tmp_path):
    _, path = imported(SWITCH)
    done, _ = imported(SWITCH, str(path))
    assert done.return_value == 0


def test_command_output_is_skipped_with_hint_to_use_read(imported, tmp_path):
    pasted = tmp_path / "core.txt"
    pasted.write_text(
        "core#show ip igmp snooping querier\nVlan      IP Address      IGMP Version   Port\n" + "-" * 60,
        encoding="utf-8",
    )
    done, path = imported(SWITCH, str(pasted))
    assert "mcast read" in done.stderr
    assert path.read_text(encoding="utf-8").count("profile:") == 1


def test_new_nodes_and_links_are_reported(imported, tmp_path):
    _, path = imported(SWITCH)
    other = tmp_path / "edge.cfg"
    other.write_text(
        SWITCH.replace("core", "edge").replace("description a", "description b"), encoding="utf-8"
    )
    done, _ = imported(SWITCH, str(other))
    told = done.stdout.partition("the following entries are new")[2]
    assert '  nodes:\n    b: {on: "edge:' in told
    assert "  links:\n    - [core, edge]\n" in told
    assert "b: {on:" not in path.read_text(encoding="utf-8")
    again, _ = imported(SWITCH)
    assert "entries are new" not in again.stdout

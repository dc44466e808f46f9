"""``check-change`` simulates a sample of a large network, and the sample contains what the change affects."""

import json
from pathlib import Path

import pytest
from click.testing import CliRunner

from _mcast.errors import ExitCode
from _mcast_site.changes.change_check.gate import ChangeCheck
from _mcast_site.changes.change_check.inputs.snapshot_files import read_snapshots
from _mcast_site.cli.configs.check_change import command
from support.sites.large_sites import LAYOUTS, Size, write_site


@pytest.mark.slow
def test_the_simulated_networks_do_not_grow_with_the_site(tmp_path):
    def sizes(size):
        folder = tmp_path / str(size.switches)
        write_site(folder, size, "star", "query-interval")
        networks = ChangeCheck(*read_snapshots(folder / "old", folder / "new")).networks
        assert {vlan for network in networks for vlan in network.vlans} == {40, 101, 102}
        return [(len(network.today.draft.switches), len(network.today.draft.nodes)) for network in networks]

    assert sizes(Size(10, 8, 2)) == sizes(Size(20, 16, 2))


@pytest.mark.slow
@pytest.mark.parametrize("layout", LAYOUTS)
@pytest.mark.parametrize(
    ("port", "line"),
    [("GigabitEthernet1/0/8", "shutdown"), ("TenGigabitEthernet1/1/1", "switchport trunk allowed vlan 40")],
)
def test_a_fault_among_equivalent_switches_is_found(tmp_path, layout, port, line):
    write_site(tmp_path, Size(12, 8, 1), layout, "")
    file = tmp_path / "new" / "sw8.cfg"
    header = f"interface {port}\n"
    file.write_text(file.read_text(encoding="utf-8").replace(header, f"{header} {line}\n"), encoding="utf-8")
    arguments = ["--json", "--jobs", "1", str(tmp_path / "old"), str(tmp_path / "new")]
    done = CliRunner().invoke(command, arguments, standalone_mode=False, catch_exceptions=False)
    assert done.return_value is ExitCode.FAILED
    responsible = json.loads(done.stdout)["responsible"]
    assert [(Path(item["file"]), item["text"]) for item in responsible] == [(file, line)]


def test_a_host_on_an_mlag_pair_is_one_host(tmp_path):
    def switch(name, peer, setting):
        lags = "".join(
            f"interface port-channel{n}\n  description nas{n}\n  switchport access vlan 10\n  vpc {n}\n"
            f"interface Ethernet1/{n}\n  switchport access vlan 10\n  channel-group {n} mode active\n"
            for n in (2, 3)
        )
        return (
            f"hostname {name}\nfeature lacp\nfeature vpc\nvlan 1,10,40\nvpc domain 5\n{lags}"
            f"interface port-channel1\n  description {peer}\n  switchport mode trunk\n  vpc peer-link\n"
            "interface Ethernet1/1\n  switchport mode trunk\n  channel-group 1 mode active\n"
            f"interface Ethernet1/9\n  description n-{name}\n  switchport access vlan 40\n"
            f"vlan 40\n  name cluster\nvlan configuration 10\n{setting}"
        )

    for side, setting in (("old", ""), ("new", "  ip igmp snooping querier 10.10.0.2\n")):
        (tmp_path / side).mkdir()
        (tmp_path / side / "a.cfg").write_text(switch("a", "b", setting), encoding="utf-8")
        (tmp_path / side / "b.cfg").write_text(switch("b", "a", ""), encoding="utf-8")
    (network,) = ChangeCheck(*read_snapshots(tmp_path / "old", tmp_path / "new")).networks
    assert {node.name: node.ends for node in network.planned.draft.nodes} == {
        f"nas{n}": (("a", f"port-channel{n}"), ("b", f"port-channel{n}")) for n in (2, 3)
    }


@pytest.mark.slow
def test_a_chain_is_shortened_between_the_sampled_switches(tmp_path):
    write_site(tmp_path, Size(30, 2, 1), "chain", "")
    with (tmp_path / "new" / "sw29.cfg").open("a", encoding="utf-8") as file:
        file.write("no ip igmp snooping vlan 101\n")
    (network,) = ChangeCheck(*read_snapshots(tmp_path / "old", tmp_path / "new")).networks
    draft = network.today.draft
    assert len(draft.links) + 1 == len(draft.switches) < 20
    assert {"sw0", "sw29"} <= {switch.name for switch in draft.switches}

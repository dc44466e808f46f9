"""``check-change`` simulates a sample of a large network, and the sample contains what the change affects."""

import json
from pathlib import Path

import pytest
from click.testing import CliRunner
from multicast_harness.cli.configs.check_change import command
from multicast_harness.errors import ExitCode
from multicast_harness.workflows.rollout._gate import ChangeCheck
from multicast_harness.workflows.rollout._snapshot_files import read_snapshots

from benchmarks.change_scale import LAYOUTS, Size, write_site


def test_the_simulated_networks_do_not_grow_with_the_site(tmp_path):
    def sizes(size):
        folder = tmp_path / str(size.switches)
        write_site(folder, size, "star", "query-interval")
        networks = ChangeCheck(*read_snapshots(folder / "old", folder / "new")).networks
        assert {vlan for network in networks for vlan in network.vlans} == {40, 101, 102}
        return [(len(network.today.draft.switches), len(network.today.draft.nodes)) for network in networks]

    assert sizes(Size(10, 8, 2)) == sizes(Size(20, 16, 2))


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

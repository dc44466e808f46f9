"""The combination of the commands of a step."""

import re
import shutil

import pytest

from _mcast_site.changes.change_check.inputs.snapshot_files import read_snapshots
from _mcast_site.changes.needs.versions import resolve_versions
from _mcast_site.rollouts.procedures.instructions.steps import step_instructions
from _mcast_site.rollouts.procedures.ordering.syntax import StepParser
from support import REPOSITORY
from support.changes.rollouts.rollouts import ROLLOUTS
from support.sites.editing import Files
from support.sites.generated_sites import Site, Uplink, parser_for, perform_all
from tests.unit.rollouts.rehearsal.cluster_commands import succeeds


def test_console_is_announced_before_ssh_is_cut_off(tmp_path):
    parser = parser_for(tmp_path, Site(), Site(uplinks=(Uplink(allowed="1"), Uplink())))

    transitions = perform_all(parser, "stop corosync on n1", "apply ash", "stop corosync on n3")

    notes = [step_instructions(transition).commands[0].notes for transition in transitions]
    assert ["console of n3" in "".join(lines) for lines in notes] == [False, True, True]


def test_checks_for_the_same_hosts_are_one_block_that_reports_success(tmp_path):
    parser = parser_for(tmp_path, Site(bridge=True))
    (transition,) = perform_all(parser, "stop ha")

    (block,) = step_instructions(transition).checks

    assert sum(line.startswith("await()") for line in block.lines) == 1
    assert block.lines[-2:] == ("echo OK", ")")


@pytest.mark.slow
@pytest.mark.parametrize("is_edited_meanwhile", [False, True])
def test_file_is_prepared_before_ssh_is_cut_off(tmp_path, is_edited_meanwhile):
    new = Site(bridge=True, uplinks=(Uplink(allowed="1"), Uplink()), bridge_lines={"n3": " bridge-mcsnoop 0"})
    procedure = perform_all(parser_for(tmp_path, Site(bridge=True), new), "apply ash", "stop ha", "apply n3")
    cut, _, change = (step_instructions(each, procedure=procedure).commands for each in procedure)
    root = tmp_path / "old/n3"
    file = root / "etc/network/interfaces"
    functions = f"ifreload() {{ touch {root}/reloaded; }}; ip() {{ :; }}; export -f ifreload ip"

    assert [block.devices for block in cut] == [("n3",), ("ash",)]
    assert succeeds(cut, "n3", functions, root)
    assert "mcsnoop" not in file.read_text()
    if is_edited_meanwhile:
        file.write_text(f"{file.read_text()} mtu 1400\n")

    assert [len(block.lines) for block in change] == [1]
    results = {
        succeeds(change, "n3", functions, root),
        "mcsnoop" in file.read_text(),
        (root / "reloaded").exists(),
    }
    assert results == {not is_edited_meanwhile}


@pytest.mark.slow
def test_guests_are_mentioned_only_if_their_uplink_is_interrupted(tmp_path):
    ROLLOUTS["catalyst-lacp-bond"].write(tmp_path)
    sites = read_snapshots(tmp_path / "old", tmp_path / "new", lambda _: None)
    parser = StepParser(*resolve_versions(sites, "proxmox").states)

    transitions = perform_all(parser, "stop ha", "apply cat1 for pve1", "apply pve1", "apply pve2")

    notes = [" ".join(step_instructions(transition).commands[0].notes) for transition in transitions]
    assert [re.findall(r"guests on vmbr0 of (\w+)", text) for text in notes] == [[], ["pve1"], [], ["pve2"]]


@pytest.mark.slow
@pytest.mark.parametrize(
    ("file", "old", "new", "expected"),
    [
        ("sw1.cfg", "10,40,100", "10,40", [f"vmbr0 of pve{number} in VLAN 100" for number in (1, 2, 3)]),
        ("sw1.cfg", "pve1 eno2", "pve1 eno2\n shutdown", ["vmbr1 of pve1"]),
        ("pve1/etc/network/interfaces", "bridge-ports eno2", "bridge-ports none", ["vmbr1 of pve1"]),
        ("pve1/etc/network/interfaces", "bridge-ports eno2", "bridge-ports eno2\n\tbridge-fd 0", []),
        (
            "pve1/etc/network/interfaces",
            "eno2 inet manual",
            "eno2 inet manual\n\tmtu 9000",
            ["vmbr1 of pve1"],
        ),
        ("sw1.cfg", "10,40,100", "10,20,40,100", []),
    ],
)
def test_guests_are_mentioned_even_if_the_node_has_no_address_there(tmp_path, file, old, new, expected):
    site = Files(shutil.copytree(REPOSITORY / "examples/proxmox-ve/running", tmp_path / "old"))
    bridge = "auto vmbr1\niface vmbr1 inet manual\n\tbridge-ports eno2\n"
    port = "interface TenGigabitEthernet1/0/14\n description pve1 eno2\n switchport access vlan 100\n"
    site.substitute("pve1/etc/network/interfaces", "^auto vmbr0$", rf"{bridge}\n\g<0>")
    site.substitute("sw1.cfg", "^interface Vlan1$", rf"{port}!\n\g<0>")
    Files(shutil.copytree(tmp_path / "old", tmp_path / "new")).substitute(file, old, new)
    sites = read_snapshots(tmp_path / "old", tmp_path / "new", lambda _: None)
    parser = StepParser(*resolve_versions(sites, "proxmox").states)

    (transition,) = perform_all(parser, "apply sw1" if file == "sw1.cfg" else "apply pve1")

    notes = " ".join(step_instructions(transition).commands[0].notes)
    assert re.findall(r"vmbr\d of \w+(?: in VLAN \d+)?", notes) == expected

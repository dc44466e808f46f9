"""The parts of a fix are combined without overwriting each other."""

import pytest

from _mcast_site.case.proposals import group_by_nodes
from _mcast_site.changes.planned.apply import apply_change
from _mcast_site.emit.port_recovery import enable_commands, recovery_commands
from _mcast_site.ingest.load import load_site
from _mcast_site.model.changes import FilePatch, Hunk, SiteChange
from _mcast_site.model.ufw_files import listing_after_reload

INTERFACES = "auto eth0\niface eth0 inet static\n address 10.0.0.1/24\n"
RULES = "*filter\n:ufw-before-input - [0:0]\n-A ufw-before-input -i lo -j ACCEPT\nCOMMIT\n"
IGMP = "-A ufw-before-input -p igmp -j ACCEPT\n"


def apply_hunks_separately(tmp_path, *hunks):
    path = tmp_path / "interfaces"
    path.write_text(INTERFACES)
    site = load_site([str(path)])
    name = site.inputs.members[0].name
    edits = tuple(FilePatch(device="n1", file=name, hunks=(hunk,)) for hunk in hunks)
    return apply_change(SiteChange(edits=edits), site)


def address(value):
    return Hunk(2, (" address 10.0.0.1/24",), (f" address {value}",))


def test_patches_for_one_file_refer_to_its_original_lines(tmp_path):
    hunks = Hunk(0, (), ("auto lo",)), address("10.0.0.2/24")
    (patch,) = apply_hunks_separately(tmp_path, *hunks).edits
    assert patch.hunks == hunks


def test_patches_for_the_same_line_cannot_be_written(tmp_path):
    assert apply_hunks_separately(tmp_path, address("10.0.0.2/24"), address("10.0.0.1/25")).obstacles


def test_only_a_rule_at_the_top_of_a_ufw_chain_is_evaluated():
    at_top, at_end = RULES.replace("-A", f"{IGMP}-A"), RULES.replace("COMMIT", f"{IGMP}COMMIT")
    assert listing_after_reload(RULES, RULES, at_top) == at_top
    assert listing_after_reload(RULES, RULES, at_end) is None
    assert listing_after_reload(at_top, at_top, RULES) is None


def test_equal_changes_on_several_nodes_form_one_clause():
    clauses = ["open n1 now", "open n2 now", "open n3 now", "edit n1", "edit n3", "change the switch"]
    grouped = group_by_nodes(clauses, ["n1", "n2", "n3"])
    assert grouped == ["open all three nodes now", "edit n1 and n3", "change the switch"]


@pytest.mark.parametrize(
    ("platform", "port", "enable", "recover"),
    [
        ("cisco-ios", "Gi1/0/1", " no shutdown", " no shutdown"),
        ("", "ge-0/0/1", "delete interfaces ge-0/0/1 disable", "clear error bpdu interface ge-0/0/1"),
    ],
)
def test_port_is_enabled_with_the_commands_of_its_platform(platform, port, enable, recover):
    assert enable_commands(platform, port)[-1] == enable
    assert recovery_commands(platform, port, "bpdu-guard")[-1] == recover

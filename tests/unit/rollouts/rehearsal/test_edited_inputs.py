"""Rehearsals of collected archives with edited files, and of intermediate states."""

import pytest

from _mcast.config.rule_files import LoadError
from _mcast.errors import ArgumentError, ExitCode, HarnessError
from _mcast_site.api import rehearsing
from _mcast_site.changes.change_check.gate import ChangeCheck
from multicast_harness import check_change, rehearse
from tests.unit.rollouts.rehearsal.node_archives import (
    CLUSTER_FW,
    INTERFACES,
    LOCAL,
    NUMBERS,
    OPEN,
    RULES,
    SHARED,
    corosync_conf,
    interfaces,
    write,
    write_archives,
)

SWITCH = "version 15.2\nhostname sw\nvlan 10\n" + "".join(
    f"interface GigabitEthernet0/{n}\n description n{n} eth0\n switchport mode access\n"
    " switchport access vlan 10\n spanning-tree portfast\n"
    for n in NUMBERS
)


def with_rule(rule):
    return OPEN.replace("COMMIT", f"{rule}\nCOMMIT")


def write_trees(folder):
    hosts = {f"n{n}{INTERFACES}": interfaces(n) for n in NUMBERS}
    write(folder, {"corosync.conf": corosync_conf(), "sw.cfg": SWITCH, f"n1{RULES}": OPEN, **hosts})


def unapplied_places(result):
    return [(item.file, item.line) for item in result.unapplied if item.file]


@pytest.fixture(autouse=True)
def folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr(ChangeCheck, "networks", ())


@pytest.mark.slow
@pytest.mark.parametrize(
    "copies",
    [[(2, SHARED)], [(n, LOCAL) for n in NUMBERS], [(n, path) for n in NUMBERS for path in (SHARED, LOCAL)]],
)
def test_second_link_in_edited_archives_is_evaluated_despite_the_old_output(copies):
    edits = {(n, INTERFACES): interfaces(n, links=2) for n in NUMBERS}
    write_archives("old")
    write_archives("new", edits | dict.fromkeys(copies, corosync_conf(links=2, version=2)))

    result = rehearse("old", "new", lab=False)

    assert result.runbook.trial.is_safe
    assert result.runbook.trial.results[-1].needs["link1"].health == "healthy"
    assert result.end_state.exit_code is ExitCode.PASSED


@pytest.mark.slow
def test_second_link_fails_if_only_corosync_conf_is_edited():
    write_archives("old")
    write_archives("new", {(1, SHARED): corosync_conf(links=2, version=2)})

    assert check_change("old", "new", lab=False).exit_code is ExitCode.FAILED


@pytest.mark.slow
@pytest.mark.parametrize(
    ("rule", "expected"),
    [
        ("-A INPUT -p udp --dport 5405 -j DROP", ExitCode.FAILED),
        ("-A INPUT -p udp --dport 5405 -j ACCEPT", ExitCode.PASSED),
    ],
)
def test_edited_rule_file_replaces_the_listed_table(rule, expected):
    write_archives("old")
    write_archives("new", {(2, RULES): with_rule(rule)})

    assert check_change("old", "new", lab=False).exit_code is expected


def test_rule_file_that_is_edited_in_an_archive_without_a_listing_is_evaluated():
    write_archives("old", listing=None)
    write_archives("new", {(2, RULES): with_rule("-A INPUT -p udp --dport 5405 -j ACCEPT")}, listing=None)

    assert check_change("old", "new", lab=False).exit_code is ExitCode.PASSED


@pytest.mark.slow
def test_cluster_fw_that_is_edited_in_one_archive_applies_to_all_nodes():
    before = "[OPTIONS]\nenable: 1\n[RULES]\n"
    listing = with_rule(":PVEFW-INPUT - [0:0]\n-A INPUT -j PVEFW-INPUT")
    write_archives("old", more={CLUSTER_FW: before}, listing=listing)
    write_archives(
        "new", {(3, CLUSTER_FW): f"{before}OUT DROP -p udp\n"}, more={CLUSTER_FW: before}, listing=listing
    )

    report = check_change("old", "new", lab=False)

    assert report.result.needs.fenced == ("n1", "n2", "n3")


@pytest.mark.parametrize("name", ["sw.cfg", "sw-step1.cfg"])
def test_unsupported_line_in_an_intermediate_state_is_not_rehearsed(name):
    write_trees("old")
    write("interim", {name: SWITCH + " mac access-group LOCK in\n"})

    result = rehearse("old", step=["apply sw from interim", "revert sw"], lab=False)

    assert unapplied_places(result) == [(f"interim/{name}", 19)]


@pytest.mark.slow
@pytest.mark.parametrize("write_old", [write_trees, write_archives])
def test_files_that_an_intermediate_state_lacks_are_unchanged(write_old):
    write_old("old")
    write("interim", {f"n1{INTERFACES}": interfaces(1, links=2), "corosync.conf": corosync_conf(version=2)})
    steps = ["apply n1 from interim", "apply corosync.conf from interim", "revert n1"]

    result = rehearse("old", step=steps, lab=False)

    assert result.runbook.trial.is_safe
    assert unapplied_places(result) == []


def test_rules_of_an_intermediate_state_are_loaded(monkeypatch):
    def load(file):
        return [LoadError(line=5, message="unknown option")] if "--bogus" in file.lines[4] else []

    monkeypatch.setattr(rehearsing, "decline_to_load", load)
    write_trees("old")
    write("interim", {f"n1{RULES}": with_rule("-A INPUT --bogus -j ACCEPT")})

    result = rehearse("old", step=["apply n1 from interim", "revert n1"], lab=False)

    assert result.exit_code is ExitCode.FAILED
    assert [line.file for line in result.end_state.responsible] == [f"interim/n1{RULES}"]


@pytest.mark.parametrize(
    "files", [{"notes.txt": "nothing to see\n"}, {"corosync.conf": corosync_conf().replace("version: 2", "")}]
)
def test_intermediate_state_without_a_valid_file_is_an_error(files):
    write_trees("old")
    write("interim", files)

    with pytest.raises(HarnessError):
        rehearse("old", step=["apply sw from interim"], lab=False)


@pytest.mark.parametrize("target", ["sw", "n2", "n1 firewall", "corosync.conf"])
def test_step_that_takes_nothing_from_its_folder_is_an_error(target):
    write_trees("old")
    write("interim", {f"n1{INTERFACES}": interfaces(1, links=2)})

    with pytest.raises(ArgumentError):
        rehearse("old", step=[f"apply {target} from interim"], lab=False)


@pytest.mark.slow
@pytest.mark.parametrize(
    "fault",
    [{"sw.cfg": f"{SWITCH} switchport access vlan 20\nvlan 20\n"}, {f"n3{INTERFACES}": interfaces(33)}],
)
def test_repair_is_not_unverified_because_of_the_old_fault(fault):
    write_trees("old")
    write("old", fault)
    write_trees("new")

    report = check_change("old", "new", require_healthy=True, lab=False)

    assert report.needs[0].before.health == "broken"
    assert report.exit_code is ExitCode.PASSED


def test_end_state_with_an_old_fault_fails_as_with_require_healthy():
    write_trees("old")
    write("old", {f"n1{RULES}": with_rule("-A INPUT -p tcp --dport 22 -j DROP")})

    result = rehearse("old", step=["wait 5s"], lab=False)

    assert result.end_state.exit_code is check_change("old", "old", require_healthy=True).exit_code
    assert result.end_state.exit_code is ExitCode.FAILED


@pytest.mark.slow
@pytest.mark.parametrize(
    ("lines", "is_applied"),
    [
        (" storm-control multicast level pps 5k\n", True),
        (" storm-control multicast level 0.10\n", False),
        (" switchport protected\n", True),
        (
            " ip access-group A in\nip access-list extended A\n deny tcp any any eq 23\n permit ip any any\n",
            True,
        ),
        (
            " ip access-group A in\nip access-list extended A\n deny ip any any ttl lt 2\n",
            False,
        ),
        ("ip igmp snooping vlan 10 immediate-leave\n", True),
    ],
)
def test_switch_line_needs_no_acceptance_if_the_replica_applies_it(lines, is_applied):
    write_trees("old")
    write_trees("new")
    write("new", {"sw.cfg": SWITCH + lines})

    result = rehearse("old", "new", step=["apply sw"], lab=False)

    assert check_change("old", "new", lab=False).unverified
    assert (not result.end_state.unverified) is is_applied

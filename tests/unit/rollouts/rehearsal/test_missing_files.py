"""A need that depends on the missing files of some nodes is unverified, and the report names the files."""

import yaml

from _mcast.assumptions import AssumptionCode
from multicast_harness import rehearse
from support.sites.editing import Files
from support.sites.partial_sites import WITH_MANAGEMENT, write_unused_vlan
from support.sites.switch_effect_sites import SINGLE


def checked_connections(result):
    scenario = yaml.safe_load(result.scenario_text())
    return {entry["connects"] for entry in scenario["expect"] if "connects" in entry}


def test_adding_the_named_files_decides_an_unknown_need(tmp_path):
    old, new = write_unused_vlan(tmp_path)

    result = rehearse(old, new, lab=False)

    assert ("SSH between nodes", "unknown", "unknown") in result.need_states
    remedy = result.next_steps[0].remedy
    assert "n2/etc/network/interfaces" in remedy
    assert "--ignore-need ssh" in remedy
    for files in (Files(old), Files(new)):
        for number in (2, 3):
            files.write(f"n{number}/etc/network/interfaces", WITH_MANAGEMENT.format(number=number))
    assert {after for _title, _before, after in rehearse(old, new, lab=False).need_states} == {"healthy"}


def test_written_scenario_lists_a_guessed_need_instead_of_expecting_it(tmp_path):
    result = rehearse(*write_unused_vlan(tmp_path), lab=False)

    codes = [entry["code"] for entry in yaml.safe_load(result.scenario_text())["assumptions"]]
    assert checked_connections(result) == set()
    assert codes.count(AssumptionCode.NOT_SIMULATED) == len(("ssh", "api"))


def test_undecided_firewall_rule_is_left_to_the_lab_and_needs_no_further_file(tmp_path):
    result = rehearse(*write_unused_vlan(tmp_path, SINGLE, "tcp dport 22 meta cpu != 77 drop"), lab=False)

    assert ("SSH between nodes", "unknown", "unknown") in result.need_states
    assert checked_connections(result) == {"ssh", "api"}
    assert not any("n2/" in step.remedy for step in result.next_steps)

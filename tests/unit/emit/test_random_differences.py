"""The commands for random pairs of configurations lead from the old version to the new one, and back."""

import pytest

from _mcast_site.emit.differences.checks import list_checks
from _mcast_site.emit.differences.verification import intermediate_configurations, verify_commands
from _mcast_site.emit.differences.writer import settings_differ, write_change
from _mcast_site.ingest.configs.read import read
from _mcast_site.ingest.site_network.switches import SiteSwitch
from _mcast_site.model.port_index import member_vlans
from _mcast_site.model.switchports import switchports
from support.changes import random_switches
from tests.unit.emit.switch_pairs import NOTATIONS, pair


def assert_round_trip(notation, seed):
    old, new = pair(notation, seed)

    change = write_change(old, new)

    assert not change.withheld, seed
    assert change.commands.manual == change.undo.manual == (), seed
    # The undo is entered on the result of the commands, not on the new file.
    assert verify_commands(old, change.commands.lines, change.undo.lines, new).problems == (), seed
    assert bool(change.commands.lines) == bool(list_checks(old, new)) == settings_differ(old, new), seed


@pytest.mark.slow
@pytest.mark.parametrize("notation", NOTATIONS)
def test_commands_lead_to_the_new_version_and_back(notation):
    for seed in range(2):
        assert_round_trip(notation, seed)


@pytest.mark.slow
@pytest.mark.parametrize("notation", NOTATIONS)
@pytest.mark.sweep(1)
def test_commands_lead_to_the_new_version_and_back_for_many_pairs(notation):
    for seed in range(2, 14):
        assert_round_trip(notation, seed)


def permitted(entries):
    """Return the services that the first matching entry of a list permits."""
    verdicts = {}
    for entry in entries:
        verdicts.setdefault((entry.protocol, entry.destination_ports), entry.action)
    return {service for service, action in verdicts.items() if action == "permit"}


@pytest.mark.slow
@pytest.mark.parametrize("notation", ["ios", "nxos", "eos", "routeros"])
def test_no_command_removes_a_vlan_that_a_port_keeps(notation):
    compared = 0
    for seed in range(1, 4):
        old, new = pair(notation, seed)
        before, after = switchports(old.device), switchports(new.device)
        kept = {
            name: member_vlans(before[name]) & member_vlans(after[name]) for name in before.keys() & after
        }

        for command, state in intermediate_configurations(old, new, write_change(old, new).commands):
            ports = switchports(state.device)
            for name, vlans in kept.items():
                if vlans and before[name].mode == after[name].mode == "trunk" and not before[name].members:
                    compared += 1
                    assert vlans <= member_vlans(ports[name]), (seed, command)
    assert compared


@pytest.mark.slow
@pytest.mark.parametrize("notation", ["ios", "nxos", "eos"])
def test_no_command_denies_a_service_that_both_lists_permit(notation):
    platform, render = NOTATIONS[notation]
    compared = 0
    for seed in range(12):
        switch, other = random_switches.random_pair(seed)
        switch.ports[1].has_filter, switch.ports[1].lag = True, 0
        old = read(render(switch), "old/ash", platform)
        # A permit that changes its position relative to another permit has to be removed for a moment.
        shared = iter([rule for rule in switch.rules if rule[0] == "permit" and rule in other.rules])
        switch.rules = [
            next(shared) if rule[0] == "permit" and rule in switch.rules else rule for rule in other.rules
        ]
        new = read(render(switch), "new/ash", platform)
        kept = permitted(old.device.acls["RING"]) & permitted(new.device.acls["RING"])

        for command, state in intermediate_configurations(old, new, write_change(old, new).commands):
            compared += len(kept)
            assert kept <= permitted(state.device.acls["RING"]), (seed, command)
    assert compared


@pytest.mark.slow
@pytest.mark.parametrize("notation", NOTATIONS)
def test_step_for_one_port_and_step_for_the_rest_have_verified_commands(notation):
    platform, render = NOTATIONS[notation]
    for seed in (22, 23, 24):
        switch, other = random_switches.random_pair(seed)
        # A port cannot change apart from the names of its VLANs on Junos, or a VLAN apart from the querier of
        # its bridge on RouterOS.
        other.names = {vlan: switch.names.get(vlan, name) for vlan, name in other.names.items()}
        other.has_querier = switch.has_querier
        old, new = (read(render(each), "ash", platform) for each in (switch, other))
        declared = frozenset({*old.device.vlans, *new.device.vlans})
        start, goal = (SiteSwitch(name="ash", configuration=each, declared=declared) for each in (old, new))
        changed = [name for name in start.device.ports if start.port(name) != goal.port(name)]
        port = next(name for name in changed if not (start.port(name).lag or goal.port(name).lag))
        vlans = (member_vlans(goal.port(port)) & declared).difference(old.device.vlans)

        between = start.with_parts([port, *(f"vlan {vlan}" for vlan in vlans)], new)

        assert write_change(start, between).commands.lines, seed
        assert not write_change(between, goal).withheld, seed

"""Every emitted step changes a setting, and its undo commands restore the earlier value."""

import pytest

from _mcast.scenario.profiles import load, names
from _mcast.scenario.sections.network import Network
from _mcast_site.emit import data
from _mcast_site.emit.network import commands_for_changes, commands_from_defaults

PROFILES = [name for name in names() if data.platform_for_profile(name) is not None]


def network(profile, settings):
    switches = {"sw1": {"profile": profile, **settings}}
    return Network.model_validate({"switches": switches, "nodes": {"n": {"count": 2, "on": "sw1"}}})


def steps(profile, old, new):
    parts = commands_for_changes(network(profile, old), network(profile, new))
    return [step for part in parts for step in part.steps.steps]


def default_settings(profile):
    for key in ("snooping", "querier", "fast_leave", "unregistered"):
        yield key, {key: load(profile).value_of(key)}


@pytest.mark.parametrize("profile", PROFILES)
def test_removing_a_default_value_needs_no_step(profile):
    for _, settings in default_settings(profile):
        assert steps(profile, settings, {}) == []


@pytest.mark.parametrize("profile", PROFILES)
def test_adding_a_default_value_needs_a_step_only_if_the_default_is_unverified(profile):
    for key, settings in default_settings(profile):
        found = steps(profile, {}, settings)
        assert not (found and load(profile).source_of(key).verified)
        assert all("skip this step and its undo" in step.watch for step in found)


@pytest.mark.parametrize("profile", PROFILES)
@pytest.mark.parametrize(
    ("first", "second"),
    [
        ({"mtu": 1500}, {"mtu": 9000}),
        ({"mtu": 9000}, {"mtu": 9100}),
        ({"querier": {"query_interval": "30s"}}, {"querier": {"query_interval": "40s"}}),
        ({"unregistered": "flood"}, {"unregistered": "router-ports"}),
    ],
)
def test_undo_equals_the_commands_of_the_reverse_change(profile, first, second):
    forward, backward = steps(profile, first, second), steps(profile, second, first)
    assert all(step.lines != step.undo for step in (*forward, *backward))
    assert [step.undo for step in forward] == [step.lines for step in backward]


@pytest.mark.parametrize("profile", ["mikrotik", "linux-bridge"])
def test_port_flag_that_is_on_by_default_is_not_offered_for_flooding(profile):
    (part,) = commands_from_defaults(network(profile, {"unregistered": "flood"}))
    assert (part.steps.steps, part.steps.without) == ((), ("no command is known for unregistered flood",))
    (step,) = steps(profile, {}, {"no_unregistered_ports": ["n1"]})
    assert step.lines[0].endswith(("flood=no", "flood off"))


def test_dropping_is_not_emitted_as_the_default_restriction_to_router_ports():
    assert steps("cisco-nxos", {}, {"unregistered": "drop"}) == []


def test_storm_control_undo_restores_the_previous_limit():
    (step,) = steps("cisco-catalyst", {"storm_control": "100/s"}, {"storm_control": "500/s"})
    assert step.undo[-1] == " storm-control multicast level PREVIOUS-LIMIT"
    assert "PREVIOUS-LIMIT" in step.names
    assert steps("cisco-catalyst", {}, {"storm_control": False}) == []


@pytest.mark.parametrize("profile", ["aruba-cx", "dell-os10", "dell-force10", "hp-procurve"])
def test_interface_address_is_removed_only_by_the_undo_of_the_step_that_set_it(profile):
    def vlan(**settings):
        return {"vlans": {"44": {"snooping": True, **settings}}}

    (added,) = steps(profile, vlan(querier=False), vlan(querier={"address": "10.0.44.2"}))
    assert any("no ip address 10.0.44.2" in line for line in added.undo)
    off, on = (vlan(address="10.0.44.2", querier=state) for state in (False, True))
    for (step,) in (steps(profile, off, on), steps(profile, on, off)):
        assert not any("ip address" in line for line in (*step.lines, *step.undo))


def test_undo_of_a_disabled_querier_restores_its_address():
    (step,) = steps("cisco-nxos", {"querier": {"address": "10.0.44.2"}}, {"querier": False})
    assert step.undo[-1] == " ip igmp snooping querier 10.0.44.2"


@pytest.mark.parametrize(
    ("profile", "command"),
    [
        ("juniper-els", "set protocols igmp-snooping vlan VLAN-NAME version 3"),
        ("cisco-catalyst", "ip igmp snooping vlan VLAN-ID querier version 3"),
    ],
)
def test_igmpv3_querier_step_notes_the_required_release(profile, command):
    (step,) = steps(profile, {"querier": True}, {"querier": {"version": 3}})
    assert step.lines == (command,)
    assert "release" in step.watch


def test_cumulus_has_commands_for_the_querier_address_and_optimised_flooding():
    settings = {"vlans": {"44": {"querier": {"address": "10.0.44.2"}, "unregistered": "router-ports"}}}
    (part,) = commands_from_defaults(network("cumulus", settings))
    lines = {line for step in part.steps.steps for line in step.lines}
    assert {"bridge-igmp-querier-src 10.0.44.2", "bridge.unreg_v4_mcast_prune = TRUE"} <= lines
    assert part.steps.is_verified

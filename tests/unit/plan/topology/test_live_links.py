"""Planning of live ports, direct cables and native spanning trees."""

import pytest

from _mcast.assumptions import AssumptionCode
from _mcast.engine.netns import NetnsBackend
from _mcast.errors import ScenarioError
from _mcast.plan.types.filtering import link_filters
from _mcast.plan.types.model import ActionKind

SCENARIO = """\
scenario: A Linux host on an MLAG pair
source: a test
duration: 10s
network:
  switches:
    a:
      profile: class-d
      mlag_peer: b
      vlans: [10, 20, 30]
      ports: &ports
        Po1: {mode: trunk, vlans: [10, 20], members: [g1], lacp: active, mlag: 1}
        g5: {vlan: 10}
    b: {profile: class-d, mlag_peer: a, vlans: [10, 20, 30], ports: *ports}
  nodes:
    host:
      nics:
        e1: {on: "a:g1", vlan: 10, tagged: on}
        e2: {on: "b:g1"}
        # more
      linux: {managed: off}
    n1: {nics: {e1: {on: a.10}, e2: {on: n2.e2}}}
    n2: {nics: {e1: {on: b.10}, e2: {on: n1.e2}}}
  links: [[a, b]]
timeline: [STEPS]
"""


def error_lines(planned, *changes):
    with pytest.raises(ScenarioError) as error:
        planned(*changes)
    return [problem.line for problem in error.value.problems]


def test_port_channel_of_a_linux_host_carries_every_allowed_vlan(planned):
    plan = planned()
    (port,) = plan.live_ports
    assert [(vlan.switch, vlan.tag) for vlan in port.vlans] == [("a.10", 10), ("a.20", 20)]
    assert [(member.host, member.name) for member in port.members] == [("host", "a:g1"), ("host.e2", "b:g1")]
    assert port.runs_lacp
    assert all(host.up for host in plan.hosts)


def test_mlag_port_forwards_through_the_switch_that_keeps_its_power(planned):
    (port,) = planned("{at: 1s, power_off: a}").live_ports
    assert [vlan.switch for vlan in port.vlans] == ["b.10", "b.20"]


def test_further_interface_on_the_port_only_names_an_address(planned):
    plan = planned(("# more", 'extra: {on: "a:Po1", vlan: 20, tagged: on}'))
    assert plan.live_ports[0].address_only == ("host.extra",)
    assert plan.host("host.extra").interface == "e1"


@pytest.mark.parametrize(
    "nic",
    [
        '{on: "a:g1"}',
        '{on: "a:Po1", vlan: 10, tagged: on}',
        '{on: "a:Po1", vlan: 20, tagged: on, impair: {loss: 1%}}',
    ],
)
def test_invalid_further_interface_is_rejected(planned, nic):
    assert error_lines(planned, ("# more", f"extra: {nic}")) == [19]


def test_step_cannot_name_an_interface_without_an_adapter(planned):
    nic = ("# more", 'extra: {on: "a:Po1", vlan: 20, tagged: on}')
    assert error_lines(planned, nic, "{at: 1s, link_down: host.extra}") == [24]


@pytest.mark.parametrize(
    ("link", "adapters"),
    [
        ("host", {"host", "host.e2"}),
        ("host.e1", {"host"}),
        ('"a:Po1"', {"host"}),
        ('"b:Po1"', {"host.e2"}),
        ("[host, b]", {"host.e2"}),
        ('["b:g1", host]', {"host.e2"}),
    ],
)
def test_name_of_a_node_or_port_channel_selects_its_members(planned, link, adapters):
    actions = planned(f"{{at: 1s, link_down: {link}}}").actions
    assert {end.device for action in actions for end in action.ends if end.port == "eth0"} == adapters


def test_peer_link_stays_up_while_the_forwarding_mlag_peer_is_off(planned):
    plan = planned("{at: 1s, power_off: a}, {at: 2s, power_on: a}, {at: 3s, power_off: b}")
    peer_link = {(end.device, end.port) for action in plan.actions if action.at_s == 1 for end in action.ends}
    assert peer_link.isdisjoint(link.a for link in plan.links)


def test_faults_of_the_peer_link_and_a_member_are_not_silently_combined(planned):
    peer_link, member = "{at: 1s, silence: {between: [a, b]}}", ', {at: 2s, link_down: "a:g1"}'
    assert AssumptionCode.MLAG_PEER_LINK in {each.code for each in planned(peer_link, member).assumptions}
    start, end = SCENARIO.index("      nics:"), SCENARIO.index("    n1:")
    bond = (
        SCENARIO[start:end],
        '      {vlan: 10, tagged: on, bond: {mode: 802.3ad, on: ["a:g1", "b:g1"]}}\n',
    )
    for steps, is_listed in (((peer_link,), False), ((peer_link, member), True)):
        codes = {assumption.code for assumption in planned(bond, *steps).assumptions}
        assert (AssumptionCode.MLAG_PEER_LINK in codes) is is_listed


def test_access_port_is_live_only_if_it_is_not_an_edge_port(planned):
    nic = ("# more", 'e3: {on: "a:g5"}')
    assert len(planned(nic).live_ports) == 1
    ports = planned(nic, ("g5: {vlan: 10}", "g5: {vlan: 10, portfast: off}")).live_ports
    assert {port.name: port.forward_delay_s for port in ports} == {"a:Po1": 0, "a:g5": 30}


def test_accelerated_real_time_lab_rejects_lacp(planned):
    assert not NetnsBackend().refusals(planned())
    assert NetnsBackend().refusals(planned(("duration: 10s", "duration: 10s\nspeed: 5")))


def carriers(plan):
    changes = [action for action in plan.actions if action.kind in {ActionKind.LINK_UP, ActionKind.LINK_DOWN}]
    return [
        (action.at_s, action.kind is ActionKind.LINK_UP)
        for action in changes
        if {"n1.e2", "n2.e2"} <= {end.device for end in action.ends}
    ]


def test_direct_cable_has_a_carrier_only_while_both_nodes_have_power(planned):
    steps = "{at: 1s, crash: n1}, {at: 2s, crash: n2}, {at: 3s, boot: n1}, {at: 4s, boot: n2}"
    assert carriers(planned(steps)) == [(1, False), (2, False), (4, True)]


def test_either_end_identifies_a_direct_cable(planned):
    steps = "{at: 1s, link_down: n1.e2}, {at: 2s, link_up: n2.e2}, {at: 3s, link_down: [n2, n1]}"
    assert carriers(planned(steps)) == [(1, False), (2, True), (3, False)]


def test_direct_cable_must_be_named_at_both_ends(planned):
    assert error_lines(planned, ("{on: n1.e2}", "{on: b.20}")) == [21]


def test_emulated_switch_cannot_run_a_native_spanning_tree(planned):
    assert set(error_lines(planned, ("  links:", "  spanning_tree: {native: on}\n  links:"))) == {23}


@pytest.mark.parametrize(("mode", "is_listed"), [("rstp", True), ("stp", False)])
def test_immediate_convergence_is_an_assumption(planned, mode, is_listed):
    switches = f"  switches:\n    sw: {{count: 3, profile: class-d, stp: {{mode: {mode}}}}}\n"
    ring = "  spanning_tree: on\n  links: [[sw1, sw2], [sw2, sw3], [sw1, sw3], [sw3, a], [a, b]]"
    plan = planned(
        ("  switches:\n", switches), ("  links: [[a, b]]", ring), "{at: 1s, link_down: [sw1, sw3]}"
    )
    assert (AssumptionCode.RAPID_CONVERGENCE in {item.code for item in plan.assumptions}) is is_listed


@pytest.mark.parametrize("member", ["host.e1", "host.e2"])
def test_returning_member_of_a_live_port_is_not_blocked_by_the_planner(planned, member):
    steps = f"{{at: 1s, link_down: {member}}}, {{at: 2s, link_up: {member}}}"
    plan = planned(("mlag: 1}", "mlag: 1, portfast: off}"), steps)
    assert plan.live_ports[0].forward_delay_s == 30
    assert [action for action in plan.actions if action.block] == []


def configure(switch, changes):
    return f"{{at: 1s, configure: {{switches: {{{switch}: {changes}}}}}}}"


def port_after_change(plan):
    (port,) = plan.network_at(2).live_ports
    return port


def test_every_adapter_is_live_in_a_plan_with_a_configure_step(planned):
    plan = planned(("# more", 'e3: {on: "a:g5"}'), "{at: 1s, configure: {}}")
    assert [port.name for port in plan.live_ports] == ["a:Po1", "a:g5"]


@pytest.mark.parametrize("switch", ["a", "b"])
def test_mlag_port_carries_the_vlans_and_mtu_that_both_peers_allow(planned, switch):
    plan = planned(configure(switch, "{ports: {Po1: {vlans: [10, 30], mtu: 1200}}}"))
    (vlan,) = port_after_change(plan).vlans
    assert vlan.switch == "a.10"
    assert [port.mtu for port in plan.network_at(2).switch("a.10").ports if port.name == vlan.port] == [1200]


@pytest.mark.parametrize("switch", ["a", "b"])
def test_settings_of_a_drained_mlag_member_have_no_effect(planned, switch):
    plan = planned(configure(switch, "{ports: {g1: {state: down}, Po1: {vlans: [30], lacp: off}}}"))
    assert port_after_change(plan) == plan.live_ports[0]


def test_mlag_members_are_separate_ports_while_only_one_runs_lacp(planned):
    plan = planned(configure("b", "{ports: {Po1: {lacp: off}}}"))
    assert {port.name: port.lacp for port in plan.network_at(2).live_ports} == {
        "a:Po1": "active",
        "b:Po1": "off",
    }
    assert AssumptionCode.MLAG_SIMPLIFIED in {assumption.code for assumption in plan.assumptions}


@pytest.mark.parametrize(("changed", "other"), [("a", "b"), ("b", "a")])
def test_mlag_port_forwards_through_the_peer_that_still_snoops(planned, changed, other):
    plan = planned(configure(changed, "{snooping: off}"))
    assert {port.name for port in plan.live_ports_ever} == {f"{other}:Po1"}


@pytest.mark.parametrize("key", ["acl_in", "acl_out"])
def test_access_list_on_the_other_mlag_peer_filters_every_vlan(planned, key):
    plan = planned(configure("b", f"{{acls: {{X: [{{action: deny}}]}}, ports: {{Po1: {{{key}: X}}}}}}"))
    assert {"a.10", "a.20"} <= {end.device for end in link_filters(plan.network_at(2))}


def test_forwarding_mlag_peer_keeps_its_tables_when_it_is_powered_on(planned):
    plan = planned(
        "{at: 1s, power_off: a}, {at: 2s, power_on: a}, {at: 3s, power_off: b}, {at: 4s, power_on: b}"
    )
    assert {action.at_s for action in plan.actions if action.kind is ActionKind.RESTART_SWITCH} == {4}

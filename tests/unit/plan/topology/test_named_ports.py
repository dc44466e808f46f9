"""Broadcast domains that are derived from named ports, port-channels and VLAN states."""

import re

import pytest

from _mcast.cli import execute
from _mcast.cli.shared.selection import resolve_captures
from _mcast.errors import ScenarioError
from _mcast.net.protocols.dialect import Dialect
from _mcast.plan.live_steps import LiveScenario
from _mcast.plan.serialize.text import describe
from _mcast.plan.topology.separation import find_separating_faults
from _mcast.plan.types.model import ActionKind
from _mcast.reporting.diagram.devices import devices_of
from _mcast.scenario.loader import load

SCENARIO = """\
scenario: named ports
source: own
network:
  switches:
    alder:
      profile: cisco-catalyst
      vlans: {40: {querier: on}, 50: {}, 60: {}}
      ports:
        Gi1: {vlan: 40, lines: {port: "alder.cfg:20", vlan: "alder.cfg:21"}}
        Gi2: {vlan: 60}
        Gi3: {vlan: 40}
        Po1: {mode: trunk, members: [Gi47, Gi48], lacp: active}
    birch:
      profile: cisco-catalyst
      vlans: [40, 50, 60]
      ports:
        Po2: {members: [Gi23, Gi24], lacp: passive, mode: trunk}
        Gi7: {vlan: 40}
  nodes:
    n1: {on: "alder:Gi1"}
    n2: {on: "birch:Gi7"}
  links: [["alder:Po1", "birch:Po2"]]
traffic: {totem: {group: 239.192.3.20}}
timeline: [STEPS]
expect: [{deliver: totem, until: 30s, result: all}]
"""
GI1 = "Gi1: {vlan: 40,"
N1 = 'n1: {on: "alder:Gi1"}'
PO1 = "Po1: {mode: trunk,"
PO2 = "passive, mode: trunk"
LINK = '["alder:Po1", "birch:Po2"]'


def lanes(plan):
    return {(link.a[0], link.b[0]) for link in plan.links if link.carries}


def port(plan, domain, label):
    return next(port for port in plan.switch(domain).ports if port.label == label)


def reasons(plan, sender="n1", receiver="n2"):
    return [(fault.kind.value, fault.text) for fault in find_separating_faults(plan, sender, receiver)]


def errors(planned, *changes):
    with pytest.raises(ScenarioError) as raised:
        planned(*changes)
    return [problem.message for problem in raised.value.problems]


def test_only_the_vlans_of_hosts_are_planned(planned):
    plan = planned()
    assert [switch.name for switch in plan.switches] == ["alder.40", "birch.40"]
    assert lanes(plan) == {("alder.40", "birch.40")}
    assert not plan.disconnections
    assert not plan.assumptions
    access, trunk = plan.switch("alder.40").ports
    assert (access.name, access.label, access.line, access.tagged) == ("p1", "Gi1", "alder.cfg:20", False)
    assert access.lines == (("vlan", "alder.cfg:21"),)
    assert (trunk.name, trunk.tagged, trunk.members, trunk.lacp) == ("p4", True, ("Gi47", "Gi48"), "active")


def test_a_vlan_that_a_step_names_is_planned(planned):
    assert lanes(planned("{at: 1s, start_querier: birch.50}")) == {
        ("alder.40", "birch.40"),
        ("alder.50", "birch.50"),
    }


@pytest.mark.parametrize(
    ("changes", "kind", "text"),
    [
        ([(GI1, GI1 + " state: down,")], "port-shut", "Gi1 of alder is shut down"),
        ([(GI1, GI1 + " mode: routed,")], "port-routed", "Gi1 of alder is a routed port"),
        ([(GI1, GI1 + " mode: monitor,")], "port-monitor", "Gi1 of alder is a monitor"),
        ([(GI1, "Gi1: {vlan: 41,")], "vlan-missing", "VLAN 41 does not exist on alder"),
        ([("{querier: on}", "{state: suspended}")], "vlan-suspended", "VLAN 40 is suspended on alder"),
        ([(N1, N1[:-1] + ", vlan: 40, tagged: on}")], "tag-mismatch", "Gi1 of alder is not a trunk"),
        ([(GI1, "Gi1: {mode: trunk, native: none,")], "tag-mismatch", "Gi1 of alder is a trunk without"),
        (
            [(GI1, "Gi1: {mode: trunk, native: 40,"), (N1, N1[:-1] + ", vlan: 40, tagged: on}")],
            "tag-mismatch",
            "Gi1 of alder sends VLAN 40 untagged",
        ),
        (
            [(GI1, "Gi1: {mode: trunk, native: 40, vlans: 50-60,")],
            "vlan-not-allowed",
            "the trunk Gi1 of alder does not allow its native VLAN 40",
        ),
        ([(GI1, GI1 + " members: [Gi9], lacp: active,")], "lag-mismatch", "Gi1 of alder uses LACP, but n1"),
    ],
)
def test_a_fault_on_its_port_disconnects_a_host(planned, changes, kind, text):
    plan = planned(*changes)
    assert not plan.host("n1").up
    [(found_kind, found_text)] = reasons(plan)
    assert found_kind == kind
    assert found_text.startswith(text)


def test_a_fault_cites_the_configuration_or_else_the_scenario(planned):
    assert planned((GI1, "Gi1: {vlan: 41,")).disconnections[0].line == "alder.cfg:21"
    assert planned((GI1, GI1 + " state: down,")).disconnections[0].line == "alder.cfg:20"
    shut = planned(("Gi7: {", "Gi7: {state: down, "))
    assert shut.disconnections[0].line == "written.scenario.yaml:18"


@pytest.mark.parametrize(
    ("changes", "kind"),
    [
        ([(PO1, PO1 + " state: down,")], "port-shut"),
        (
            [("Gi2: {vlan: 60}", "Gi47: {state: down}"), ("Gi3: {vlan: 40}", "Gi48: {state: down}")],
            "port-shut",
        ),
        ([(PO2, PO2 + ', vlans: "1-39,41-99"')], "vlan-not-allowed"),
        ([(PO2, "passive, mode: routed")], "port-routed"),
        ([(PO1, PO1 + " native: 40,")], "native-mismatch"),
        ([(PO1, PO1 + " native: 40,"), (PO2, PO2 + ", native: none")], "tag-mismatch"),
        ([("lacp: active", "lacp: passive")], "lag-mismatch"),
        ([("lacp: active", "lacp: off")], "lag-mismatch"),
    ],
)
def test_a_fault_on_a_trunk_separates_the_switches(planned, changes, kind):
    plan = planned(*changes)
    assert ("alder.40", "birch.40") not in lanes(plan)
    assert reasons(plan)[0][0] == kind
    assert not plan.warnings


def test_a_native_vlan_mismatch_joins_two_vlans(planned):
    plan = planned((PO1, PO1 + " native: 40,"), (PO2, PO2 + ", native: 50"))
    assert lanes(plan) == {("alder.40", "birch.50")}
    assert any("spanning tree may block" in assumption.reason for assumption in plan.assumptions)


def test_hosts_in_different_vlans_have_no_fault(planned):
    assert reasons(planned((GI1, "Gi1: {vlan: 50,"), (PO2, PO2 + ", vlans: 40"))) == []


@pytest.mark.parametrize("modes", [("active", "active"), ("passive", "active"), ("off", "off")])
def test_matching_modes_form_a_port_channel(planned, modes):
    plan = planned(
        ("48], lacp: active", f"48], lacp: {modes[0]}"), ("24], lacp: passive", f"24], lacp: {modes[1]}")
    )
    assert lanes(plan) == {("alder.40", "birch.40")}
    assert not plan.assumptions


def test_links_between_members_are_one_port_channel(planned):
    plan = planned(
        (LINK, '["alder:Gi47", "birch:Gi24"], ["birch:Gi23", "alder:Gi48"]'),
        ("Gi2: {vlan: 60}", "Gi47: {state: down}"),
    )
    assert len(plan.links) == 1
    assert port(plan, "alder.40", "Po1").members == ("Gi48",)
    assert port(plan, "birch.40", "Po2").members == ("Gi23",)


def test_each_port_has_its_own_mtu(planned):
    plan = planned((PO1, PO1 + " mtu: 9000,"), (GI1, GI1 + " mtu: 1400,"))
    assert (plan.links[0].mtu, plan.links[0].b_mtu) == (9000, 1500)
    assert port(plan, "alder.40", "Gi1").mtu == 1400


@pytest.mark.parametrize(
    ("querier", "address"),
    [("on", "0.0.0.0"), ("{address: 10.9.9.9}", "10.9.9.9")],
)
def test_a_querier_loses_the_address_of_an_svi_that_is_down(planned, querier, address):
    plan = planned(("{querier: on}", f"{{querier: {querier}, svi: down}}"))
    assert str(plan.switch("alder.40").behaviour[Dialect.IGMP].querier.address) == address
    assert [fault.kind.value for fault in plan.disconnections] == ["svi-down"]


def test_vlans_get_free_addresses_and_leave_a_full_subnet_to_those_with_hosts(planned):
    plan = planned(
        ("network:", "network:\n  subnet: 10.0.0.0/29"),
        (N1, N1[:-1] + ", address: 10.0.0.6}"),
        ("vlans: [40, 50, 60]", "vlans: {50: {}, 60: {address: 10.0.60.1}, 40: {}}"),
        "{at: 1s, restart_switch: birch.50}, {at: 1s, restart_switch: birch.60}",
    )
    assert {switch.name: str(switch.address) for switch in plan.switches} == {
        "alder.40": "10.0.0.5",
        "birch.40": "10.0.0.4",
        "alder.50": "10.0.0.3",
        "alder.60": "10.0.0.1",
        "birch.50": "198.18.0.1",
        "birch.60": "10.0.60.1",
    }


def test_an_access_vlan_on_a_trunk_is_a_warning(planned):
    [warning] = planned((PO1, PO1 + " vlan: 40,")).warnings
    assert warning.message.startswith('"vlan" has no effect on a trunk')


def test_live_steps_do_not_change_the_planned_vlans(planned, tmp_path):
    plan = planned("{at: 1s, start_querier: birch.50}")
    live = LiveScenario(variant=load(tmp_path / "written.scenario.yaml").variants[0], at_rest=True)
    changed = live.with_steps(["link_down=alder:Gi1"], 5.0, plan).plan()
    assert changed.switches == plan.switches
    assert [action.text for action in changed.actions] == ["link alder.40:Gi1 - n1 down"]


def test_plans_diagrams_and_captures_use_port_names(planned):
    plan = planned(("{querier: on}", "{router_ports: Po1}"))
    text = describe(plan)
    assert "static router ports: Po1\n" in text
    assert "alder:Po1 - birch:Po2, VLAN 40" in text
    assert not re.search(r"\bp\d", text)
    assert [link.ports for link in devices_of(plan).cables] == [("Po1", "Po2"), ("Gi1", ""), ("Gi7", "")]
    assert resolve_captures(plan, (("alder", "Gi1"), ("birch", "Gi23"))) == (
        ("alder.40", "p1"),
        ("birch.40", "p1"),
    )


def test_a_port_channel_that_does_not_form_is_drawn_and_reported(planned, tmp_path, capsys):
    plan = planned(("lacp: active", "lacp: passive"))
    assert [link.notes for link in devices_of(plan).cables if not link.up] == [("inactive",)]
    execute(["check", str(tmp_path / "written.scenario.yaml")])
    assert "Po1 of alder and Po2 of birch are both in LACP passive mode" in capsys.readouterr().out


def test_settings_and_expectations_accept_port_names(planned):
    plan = planned(
        ("vlans: [40, 50, 60]", "vlans: [40]\n      router_ports: [Po2]\n      fast_leave_ports: [Gi24]"),
        ("{querier: on}", "{querier: on, router_ports: [Gi2, Gi3]}"),
        ("result: all}", "result: all}, {switch: birch, at: 9s, router_ports: [Po2]}"),
        "{at: 5s, set: {switch: alder, router_ports: [Gi1]}}",
    )
    birch = plan.switch("birch.40").behaviour[Dialect.IGMP]
    assert (birch.static_router_ports, birch.fast_leave_ports) == (("p1",), {"p1"})
    assert plan.switch("alder.40").behaviour[Dialect.IGMP].static_router_ports == ()
    assert plan.expectations[1].router_ports[Dialect.IGMP] == ("p1",)
    assert plan.actions[0].text == "alder.40: static router ports Gi1"


def test_link_up_enables_a_shut_port_but_not_an_inactive_one(planned):
    step = '{at: 5s, link_up: "alder:Gi1"}'
    [enabled] = planned((GI1, GI1 + " state: down,"), step).actions
    assert (enabled.text, len(enabled.ends)) == ("link alder.40:Gi1 - n1 up", 2)
    assert planned((GI1, GI1 + " mode: routed,"), step).actions[0].ends == ()


def test_a_late_start_does_not_enable_a_shut_port(planned):
    plan = planned((GI1, GI1 + " state: down,"), (N1, N1[:-1] + ", starts: 20s}"))
    assert ActionKind.LINK_UP not in {action.kind for action in plan.actions}


def test_a_step_takes_one_member_of_a_port_channel_down(planned):
    plan = planned('{at: 5s, link_down: "birch:Gi24"}')
    assert [action.text for action in plan.actions] == [
        "link alder:Gi48 down",
        "alder:Gi48 is removed from the bond: the link is down",
    ]


def test_vlan_interfaces_share_a_trunk_port(planned):
    nics = '{a: {on: "alder:Gi1", vlan: 40, tagged: on}, b: {on: "alder:Gi1", vlan: 50, tagged: on}}'
    plan = planned(
        (GI1, "Gi1: {mode: trunk,"), (N1, f"n1: {{nics: {nics}}}"), '{at: 5s, link_down: "alder:Gi1"}'
    )
    assert [(host.switch, host.port) for host in plan.hosts if host.name != "n2"] == [
        ("alder.40", "p1"),
        ("alder.50", "p1"),
    ]
    assert {end.device for end in plan.actions[0].ends} == {"alder.40", "alder.50", "n1", "n1.b"}


def bond(mode, *ends):
    return (N1, f"n1: {{bond: {{mode: {mode}, on: {list(ends)}}}}}")


CHANNEL = ("Gi2: {vlan: 60}", "Po5: {vlan: 40, members: [Gi5, Gi6], lacp: active}")
STATIC = ("Gi2: {vlan: 60}", "Po5: {vlan: 40, members: [Gi5, Gi6]}")


@pytest.mark.parametrize(
    ("changes", "up", "assumed"),
    [
        ([CHANNEL, bond("802.3ad", "alder:Gi5", "alder:Gi6")], True, False),
        ([CHANNEL, bond("802.3ad", "alder:Po5", "alder:Po5")], True, False),
        ([STATIC, bond("balance-xor", "alder:Gi5", "alder:Gi6")], True, False),
        ([bond("802.3ad", "alder.40", "alder.40")], True, False),
        ([bond("active-backup", "alder:Gi1", "alder:Gi3")], True, False),
        ([bond("802.3ad", "alder:Gi1", "alder:Gi3")], True, True),
        ([bond("802.3ad", "alder:Gi1", "birch.40")], True, True),
        ([bond("balance-xor", "alder:Gi1", "alder:Gi3")], False, True),
        ([STATIC, bond("802.3ad", "alder:Gi5", "alder:Gi6")], False, True),
        ([CHANNEL, bond("balance-xor", "alder:Gi5", "alder:Gi6")], False, True),
        ([CHANNEL, bond("active-backup", "alder:Gi5", "alder:Gi6")], False, True),
        ([STATIC, bond("active-backup", "alder:Gi5", "alder:Gi6")], False, True),
    ],
)
def test_the_bond_of_a_node_must_match_its_ports(planned, changes, up, assumed):
    plan = planned(*changes)
    assert (plan.host("n1").up, not reasons(plan), bool(plan.assumptions)) == (up, up, assumed)


def test_an_active_backup_bond_skips_a_shut_port(planned):
    plan = planned((GI1, GI1 + " state: down,"), bond("active-backup", "alder:Gi1", "alder:Gi3"))
    assert plan.place_of(plan.host("n1")) == ("alder.40", "p3")


def mlag(alder="", birch=""):
    return (
        ("      vlans: {40", "      mlag_peer: birch\n      vlans: {40"),
        ("      vlans: [40", "      mlag_peer: alder\n      vlans: [40"),
        ("Gi2: {vlan: 60}", f"Po5: {{vlan: 40, members: [Gi5], lacp: active, mlag: 5{alder}}}"),
        (
            "Gi7: {vlan: 40}",
            f"Gi7: {{vlan: 40}}\n        Po6: {{members: [Gi6], lacp: active, mlag: 5{birch}}}",
        ),
        bond("802.3ad", "alder:Gi5", "birch:Gi6"),
    )


def test_an_mlag_port_channel_is_one_port_of_the_first_peer_that_is_up(planned):
    plan = planned(*mlag(birch=", vlan: 40, mtu: 1400"))
    assert (plan.host("n1").switch, plan.host("n1").up) == ("alder.40", True)
    assert (port(plan, "alder.40", "Po5").mtu, port(plan, "alder.40", "Po5").members) == (
        1400,
        ("Gi5", "birch:Gi6"),
    )
    assert "simulated as a port of alder" in plan.assumptions[0].reason
    assert planned(*mlag(", state: down", ", vlan: 40")).host("n1").switch == "birch.40"


def test_an_mlag_port_channel_needs_its_vlan_on_both_peers(planned):
    assert reasons(planned(*mlag(birch=", vlan: 50"))) == [
        ("vlan-not-allowed", "Po6 of birch is an access port in VLAN 50, not VLAN 40")
    ]


def test_a_missing_peer_link_is_assumed(planned):
    plan = planned(*mlag(birch=", vlan: 40"), (LINK, ""))
    assert lanes(plan) == {("alder.40", "birch.40")}
    assert "peer link" in plan.assumptions[0].reason


def bridge(settings, node="vlan: 40", links='["br:bond0", "alder:Gi1"]'):
    return (
        (GI1, "Gi1: {mode: trunk,"),
        ("  nodes:", f"  bridges: {{br: {{{settings}}}}}\n  nodes:"),
        (N1, f"n1: {{on: br, {node}}}"),
        (LINK, ", ".join(filter(None, (LINK, links)))),
    )


def test_a_bridge_has_every_vlan_that_its_port_allows(planned):
    plan = planned(*bridge("ports: {bond0: {mode: trunk, vlans: 2-4094}}", "vlan: 40, tagged: on"))
    assert ("br.40", "alder.40") in lanes(plan)
    assert [port.tagged for port in plan.switch("br.40").ports] == [True, True]


def test_the_named_ports_of_a_plain_bridge_pass_tags(planned):
    plan = planned(*bridge("vlan_aware: off, ports: {bond0: {}}"))
    assert ("br.40", "alder.40") in lanes(plan)
    assert [port.tagged for port in plan.switch("br.40").ports] == [True, True]


@pytest.mark.parametrize(("native", "reached"), [("1", {"alder.1"}), ("60", {"alder.60"}), ("999", set())])
def test_the_untagged_queries_of_a_bridge_arrive_in_the_native_vlan(planned, native, reached):
    plan = planned(
        *bridge("vlan_snooping: off, querier: on, ports: {bond0: {mode: trunk, vlans: 40}}"),
        ("Gi1: {mode: trunk,", f"Gi1: {{mode: trunk, native: {native},"),
        ("bridges: {", "bridges: {other: {vlan_snooping: off, ports: {up: {mode: trunk}}}, "),
        ("    n2:", "    n3: {on: other.40}\n    n2:"),
        (LINK, LINK + ', ["other:up", birch]'),
    )
    domains = (switch for switch in plan.switches if switch.querier_group == "br")
    untagged = {port.peer for switch in domains for port in switch.ports if not port.tagged}
    assert untagged == {"n1", *reached}


@pytest.mark.parametrize(("snooping", "is_planned"), [("off", True), ("on", False)])
def test_a_querier_in_an_unused_vlan_is_planned_if_it_can_affect_a_bridge(planned, snooping, is_planned):
    plan = planned(
        *bridge(f"vlan_snooping: {snooping}, ports: {{bond0: {{mode: trunk}}}}"),
        ("50: {}", "50: {querier: on}"),
    )
    assert [switch.name for switch in plan.switches if switch.vlan == 50] == [
        "alder.50",
        "br.50",
    ] * is_planned


def test_the_native_vlan_of_a_bridge_needs_no_listing(planned):
    plan = planned(*bridge("ports: {bond0: {mode: trunk, vlans: 2-4094}}", "vlan: 1"))
    assert ("br.1", "alder.1") in lanes(plan)


def test_bridges_on_vlan_interfaces_share_a_trunk_port(planned):
    ports = "{{ports: {{up: {{mode: trunk, native: none, vlans: {}}}}}}}".format
    plan = planned(
        (GI1, "Gi1: {mode: trunk,"),
        ("  nodes:", f"  bridges: {{a: {ports(40)}, b: {ports(50)}}}\n  nodes:\n    guest: {{on: b.50}}"),
        (N1, "n1: {on: a.40}"),
        (LINK, LINK + ', ["a:up", "alder:Gi1"], ["alder:Gi1", "b:up"]'),
    )
    assert {("a.40", "alder.40"), ("alder.50", "b.50")} <= lanes(plan)


def test_all_vlans_of_an_active_backup_bond_fail_over_together(planned):
    plan = planned(
        *bridge('vlans: [40, 50], bond: {mode: active-backup, on: ["alder:Gi1", "alder:Gi3"]}', links=""),
        ("Gi3: {vlan: 40}", "Gi3: {mode: trunk, vlans: 50}"),
        '{at: 5s, link_down: "br:eno1"}',
    )
    assert {end.device for end in plan.actions[0].ends} == {
        "br.bond.40",
        "br.bond.50",
        "alder.40",
        "alder.50",
    }
    assert [action.text for action in plan.actions if action.kind is ActionKind.CHANGE_OVER] == [
        "br.bond.40 fails over to eno2, whose switch port does not carry the VLAN",
        "br.bond.50 fails over: eno2 (to alder.50:Gi3) is now active, replacing eno1",
    ]


@pytest.mark.parametrize(
    ("changes", "message"),
    [
        ([('"alder:Gi1"', '"alder:Gi11"')], 'unknown port "alder:Gi11"; did you mean "alder:Gi1"?'),
        ([('"birch:Gi7"', '"alder:Gi1"')], "the port alder:Gi1 is assigned to both n1 and n2"),
        ([('"alder:Gi1"', '"alder.40:Gi1"')], "a named port decides its VLAN itself; use alder:Gi1"),
        ([(N1, N1[:-1] + ", vlan: 40}")], "Gi1 of alder decides the VLAN of untagged frames"),
        ([(N1, N1[:-1] + ", tagged: on}")], "a host that tags its frames needs a VLAN"),
        ([(GI1, GI1 + " vlans: all,")], '"vlans" applies only to a trunk; add "mode: trunk"'),
        ([(PO1, PO1 + " vlans: 9-3,")], 'the VLAN range "9-3" is empty; did you mean 3-9?'),
        ([(PO1, PO1 + " mlag: 1,")], "Po1 has an MLAG number, but the switch has no peer"),
        ([("Gi2:", "Gi47:")], 'Gi47 is a member of Po1, so it cannot have "vlan"'),
        ([(LINK, f"{{between: {LINK}, vlans: [40]}}")], '"vlans" applies only to unnamed ports'),
        ([("{querier: on}", "{router_ports: Po11}")], 'alder.40 has no port or neighbour named "Po11"'),
        (['{at: 1s, link_down: "alder:Gi2"}'], "alder:Gi2 is not a connected port"),
    ],
)
def test_invalid_ports_are_rejected(planned, changes, message):
    assert errors(planned, *changes)[0].startswith(message)

"""Planning and validation of ``configure`` steps."""

from pathlib import Path

import pytest

from _mcast.assumptions import AssumptionCode
from _mcast.engine.runner import plan_file
from _mcast.errors import ScenarioError
from _mcast.plan.build import build_all
from _mcast.plan.live_steps import LiveScenario
from _mcast.plan.types.disconnections import DisconnectionKind
from _mcast.plan.types.model import ActionKind
from _mcast.scenario.loader import load

FILE = Path("configure.scenario.yaml")
SCENARIO = """\
scenario: configure
source: made for this test
network:
  switches:
    sw1:
      profile: cisco-nxos
      vlans: [10, 20]
      acls: {ALL: [{action: permit}]}
      ports: {e1: {vlan: 10, acl_in: ALL}, e2: {vlan: 10}, e3: {vlan: 10}, up: {mode: trunk}}
    sw2: {profile: cisco-nxos, vlans: [10, 20], ports: {e1: {vlan: 10}, e2: {vlan: 10}, up: {mode: trunk}}}
  links: [["sw1:up", "sw2:up"]]
  nodes:
    n1: {on: "sw1:e1"}
    n2: {on: "sw2:e1"}
variants:
  test:
    network: NETWORK
    timeline:
"""
FIRST_STEP_LINE = SCENARIO.count("\n") + 1
LINUX_NODE = "{nodes: {n3: {linux: {managed: off}, nics: {eno1: {on: 'sw1:e2'}, eno2: {on: 'sw2:e2'}}}}}"
NEW_VLAN = "configure: {switches: {sw2: {ports: {e1: {vlan: 20}}}}}"
MLAG_PORT = "ports: {e2: null, po: {vlan: 10, members: [e2], lacp: active, mlag: 1}}"
MLAG_STEPS = (
    f"configure: {{switches: {{sw1: {{mlag_peer: sw2, {MLAG_PORT}}}}}}}",
    f"configure: {{switches: {{sw2: {{mlag_peer: sw1, {MLAG_PORT}}}}}}}",
)


def text_of(*steps, network="{}"):
    lines = (f"      - {{at: {10 * number}s, {step}}}\n" for number, step in enumerate(steps, 1))
    return SCENARIO.replace("NETWORK", network) + "".join(lines)


def plan(*steps, network="{}"):
    return build_all(FILE, text=text_of(*steps, network=network))[0]


@pytest.mark.parametrize(
    ("change", "network", "mentioned"),
    [
        ("switches: {sw1: {profile: juniper-ex}}", "{}", '"profile"'),
        ("switches: {sw1: {vlan_aware: off}}", "{}", '"vlan_aware"'),
        ("switches: {sw9: {querier: on}}", "{}", '"sw9"'),
        ("switches: {sw2: null}", "{}", "mapping"),
        ("switches: {sw1: {querer: on}}", "{}", '"querier"'),
        ("switches: {sw1: {ports: {e1: {vlan: 5000}}}}", "{}", "5000"),
        ("switches: {sw1: {acls: null}}", "{}", '"ALL"'),
        ("switches: {sw1: {ports: {e1: null}}}", "{}", '"sw1:e1"'),
        ("nodes: {n1: {mtu: 9000}}", "{}", '"mtu"'),
        ("nodes: {n1: {on: 'sw2:e1'}}", "{}", "sw2:e1"),
        ("nodes: {n1: {nics: {eth7: {on: 'sw1:e2'}}}}", "{}", '"eth7"'),
        ("nodes: {n1: {on: n2}, n2: {on: n1}}", "{}", "direct cable"),
        ("mtu: 9000", "{}", '"mtu"'),
        ("", "{switches: {sw1: {real: on}}}", "real switch"),
        ("", "{spanning_tree: {native: on}}", "native spanning tree"),
        (
            "",
            "{bridges: {br: {}}, vxlans: {vx: {group: 239.0.0.5, endpoints: {n1: br}}}}",
            "VXLAN",
        ),
        ("switches: {sw2: {snooping: on}}", "{switches: {sw2: {profile: ovs}}}", "Open vSwitch"),
        (
            "switches: {sw1: {ports: {up: {vlans: 20}}}}",
            "{switches: {sw2: {profile: linux-bridge, vlan_snooping: off}}}",
            "querier state",
        ),
    ],
)
def test_invalid_change_is_reported_at_its_step(change, network, mentioned):
    with pytest.raises(ScenarioError) as raised:
        plan("link_down: n1", f"configure: {{{change}}}", network=network)
    [problem] = raised.value.problems
    assert problem.line == FIRST_STEP_LINE + 1
    assert mentioned in problem.message


def test_error_of_the_initial_network_is_not_blamed_on_a_step():
    with pytest.raises(ScenarioError) as raised:
        plan(NEW_VLAN, network="{nodes: {n1: {on: 'sw1:e9'}}}")
    assert [problem.line for problem in raised.value.problems] == [FIRST_STEP_LINE - 2]


def test_persistent_lab_rejects_the_step():
    variant = load(FILE, text=text_of(NEW_VLAN)).variants[0]
    with pytest.raises(ScenarioError) as raised:
        LiveScenario(variant=variant, at_rest=False).plan()
    assert [problem.line for problem in raised.value.problems] == [FIRST_STEP_LINE]


def test_steps_accumulate_in_the_order_of_their_times():
    text = text_of(NEW_VLAN) + "      - {at: 5s, configure: {switches: {sw2: {ports: {e1: {vlan: 30}}}}}}\n"
    [made] = build_all(FILE, text=text)
    changes = [(step.at_s, step.settings[0].before, step.settings[0].after) for step in made.configure_steps]
    assert changes == [(5, "10", "30"), (10, "30", "20")]


def test_network_at_returns_the_state_in_force():
    made = plan(NEW_VLAN, "configure: {switches: {sw2: {vlans: {20: null}}}}")
    assert made.switch(made.host("n2").switch).is_pass_through
    views = [made.network_at(at_s) for at_s in (9, 10, 20)]
    assert [(view.host("n2").switch, view.host("n2").up) for view in views] == [
        ("sw2.10", True),
        ("sw2.20", True),
        ("sw2.20", False),
    ]
    assert not any(switch.is_pass_through for view in views for switch in view.switches)
    assert [{fault.kind for fault in view.disconnections} for view in views] == [
        set(),
        set(),
        {DisconnectionKind.VLAN_MISSING},
    ]


def test_plan_without_the_step_is_its_own_view():
    made = plan("link_down: n1")
    assert made.network_at(20) is made
    assert "states" not in plan_file.dump(made)


def test_changed_setting_cites_the_configuration_line_or_the_step():
    change = "{e1: {vlan: 20, mtu: 1400, lines: {vlan: 'new.cfg:7'}}}"
    [step] = plan(f"configure: {{switches: {{sw2: {{ports: {change}}}}}}}").configure_steps
    assert step.line == FIRST_STEP_LINE
    assert [(setting.path[-1], setting.line) for setting in step.settings] == [
        ("vlan", "new.cfg:7"),
        ("mtu", f"{FILE}:{FIRST_STEP_LINE}"),
    ]


def test_states_survive_the_plan_file(tmp_path):
    made = plan(NEW_VLAN, *MLAG_STEPS, network=LINUX_NODE)
    file = tmp_path / "plan.json"
    file.write_text(plan_file.dump(made), encoding="utf-8")
    loaded = plan_file.load(file)
    assert loaded == made
    assert loaded.network_at(25) == made.network_at(25)


def test_automatic_addresses_do_not_change():
    made = plan(
        "configure: {switches: {sw1: {vlans: {5: {}, 10: {address: 10.77.9.9}}, ports: {e1: {vlan: 5}}}}}"
    )
    before, after = ({each.name: each.address for each in made.network_at(at_s).switches} for at_s in (0, 10))
    assert {name for name in before if before[name] != after[name]} == {"sw1.10"}


def test_switch_can_gain_its_first_vlan():
    network = "{switches: {sw2: {vlans: null, ports: {e1: {vlan: null}, e2: null, up: {mode: null}}}}}"
    made = plan("configure: {switches: {sw2: {vlans: [10], ports: {e1: {vlan: 10}}}}}", network=network)
    assert [made.network_at(at_s).host("n2").switch for at_s in (0, 10)] == ["sw2.1", "sw2.10"]


def test_mlag_peers_can_be_changed_one_after_the_other():
    made = plan(*MLAG_STEPS, network=LINUX_NODE)
    changes = [action for action in made.actions if action.kind is ActionKind.RECONFIGURE]
    assert [[len(port.members) for port in action.live_ports] for action in changes] == [[1, 1], [2]]
    assert changes == list(made.actions)
    assert AssumptionCode.LAG_FAULT in {assumption.code for assumption in made.assumptions}


@pytest.mark.parametrize(("vlans", "is_assumed"), [("20", True), ("10", False)])
def test_member_fault_is_flagged_if_the_peer_link_lacks_its_vlan(vlans, is_assumed):
    peer_link = f"configure: {{switches: {{sw1: {{ports: {{up: {{vlans: {vlans}}}}}}}}}}}"
    made = plan(*MLAG_STEPS, peer_link, "link_down: n3.eno2", network=LINUX_NODE)
    codes = {assumption.code for assumption in made.assumptions}
    assert (AssumptionCode.MLAG_PEER_LINK in codes) is is_assumed


def test_adapter_keeps_its_link_but_follows_the_power_of_its_new_switch():
    move = "configure: {nodes: {n3: {nics: {eno2: {on: 'sw1:e3'}}}}}"
    made = plan(move, "power_off: sw2", "power_off: sw1", network=LINUX_NODE)
    adapter = made.host("n3.eno2")
    changes = [action for action in made.actions if adapter.name in action.devices]
    assert [(action.at_s, action.kind) for action in changes] == [
        (10, ActionKind.LINK_DOWN),
        (10, ActionKind.LINK_UP),
        (30, ActionKind.LINK_DOWN),
    ]
    assert {action.devices for action in changes} == {(adapter.name, "sw2.10")}


def test_warnings_cover_later_states():
    made = plan("configure: {switches: {sw1: {snooping: off, querier: on}}}")
    assert FIRST_STEP_LINE in {warning.line for warning in made.warnings}


def test_loop_without_a_spanning_tree_starts_a_storm_at_its_step():
    made = plan("configure: {links: [['sw1:up', 'sw2:up'], ['sw1:e2', 'sw2:e2']]}")
    assert [action.at_s for action in made.actions if action.storm] == [10]

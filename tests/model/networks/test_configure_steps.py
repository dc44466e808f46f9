"""The effect of ``configure`` steps on delivery, alone and together with other steps."""

import pytest

from _mcast.analysis.verdicts.model import Status
from _mcast.engine.runner.predict import predict
from _mcast.plan.types.model import ActionKind
from _mcast.plan.types.resets import with_resets
from support.scenarios.predicted import plan_of

SCENARIO = """
scenario: configure
source: made for this test
duration: 200s
network:
  spanning_tree: on
  switches:
    sw1:
      profile: juniper-ex
      querier: on
      vlans: [10, 20, 30]
      acls: {NOUDP: [{action: deny, protocol: udp}, {action: permit}]}
      ports:
        Gi1: {vlan: 10}
        Gi3: {vlan: 20}
        Gi5: {vlan: 10}
        Po1: {mode: trunk, vlans: 10, members: [Te1, Te2], lacp: active}
    sw2:
      profile: juniper-ex
      vlans: [10, 20, 30]
      ports:
        Gi2: {vlan: 10}
        Gi4: {vlan: 20}
        Gi5: {vlan: 10}
        Gi6: {vlan: 10}
        Po1: {mode: trunk, vlans: "10,20", members: [Te1, Te2], lacp: passive}
  links: [["sw1:Te1", "sw2:Te1"], ["sw1:Te2", "sw2:Te2"]]
  nodes:
    n1: {on: "sw1:Gi1"}
    n2: {on: "sw2:Gi2"}
    n3: {on: "sw1:Gi3"}
    n4: {on: "sw2:Gi4"}
traffic:
  ten: {group: 239.1.1.1, rate: 1/s, senders: [n1], receivers: [n2], size: 1400}
  twenty: {group: 239.1.1.2, rate: 1/s, senders: [n3], receivers: [n4]}
variants:
  test:
    network: NETWORK
    timeline: [STEPS]
    expect: [EXPECT]
"""
BOND = '{nodes: {n2: {on: null, bond: {mode: active-backup, on: ["sw2:Gi5", "sw2:Gi6"]}}}}'
CLASSIC_TREE = "{switches: {sw1: {stp: {mode: stp}}, sw2: {stp: {mode: stp}}}}"
FLOODING_TREE = "{switches: {sw1: {snooping: off}, sw2: {stp: {mode: stp}, snooping: off, ports: PORTS}}}"
ADD_TWENTY = "configure: {switches: {sw1: {ports: {Po1: {vlans: '10,20'}}}}}"
MOVE = "configure: {nodes: {n2: {on: 'sw1:Gi5'}}}"
SINGLE_PORTS = "{ports: {Po1: null, Te1: {mode: trunk}, Te2: {mode: trunk}}}"
UNBUNDLE = f"configure: {{switches: {{SWITCH: {SINGLE_PORTS}}}}}"


def port(switch, name, settings):
    return f"configure: {{switches: {{{switch}: {{ports: {{{name}: {{{settings}}}}}}}}}}}"


def plan(folder, steps, windows=(), network="{}"):
    """Plan the scenario. Each window is (stream, start, end, result)."""
    timeline = ", ".join(f"{{at: {at_s}s, {step}}}" for at_s, step in steps)
    expect = ", ".join(
        f"{{deliver: {stream}, from: {start_s}s, until: {end_s}s, result: {result}}}"
        for stream, start_s, end_s, result in windows
    )
    text = SCENARIO.replace("NETWORK", network).replace("STEPS", timeline).replace("EXPECT", expect)
    return plan_of(folder, text)


def failed_windows(folder, steps, windows, network="{}"):
    verdicts = predict(plan(folder, steps, windows, network)).outcome.verdicts
    return [
        window
        for window, verdict in zip(windows, verdicts, strict=True)
        if verdict.status is not Status.PASSED
    ]


@pytest.mark.parametrize(
    ("fault", "repair"),
    [
        (port("sw2", "Gi2", "vlan: 20"), port("sw2", "Gi2", "vlan: 10")),
        (port("sw2", "Gi2", "state: down"), port("sw2", "Gi2", "state: null")),
        (port("sw2", "Gi2", "mtu: 1300"), port("sw2", "Gi2", "mtu: null")),
        (port("sw1", "Po1", "lacp: passive"), port("sw2", "Po1", "lacp: active")),
        (port("sw1", "Po1", "native: 10"), port("sw2", "Po1", "native: 10")),
        (port("sw1", "Gi1", "acl_in: NOUDP"), port("sw1", "Gi1", "acl_in: null")),
        (UNBUNDLE.replace("SWITCH", "sw2"), UNBUNDLE.replace("SWITCH", "sw1")),
        (
            "configure: {switches: {sw2: {ports: {Gi2: {protected: on}, Po1: {protected: on}}}}}",
            port("sw2", "Po1", "protected: off"),
        ),
        (
            "configure: {switches: {sw2: {vlans: {10: null}}}}",
            "configure: {switches: {sw2: {vlans: [10]}}}",
        ),
        (
            "configure: {switches: {sw2: {vlans: {10: {state: suspended}}}}}",
            "configure: {switches: {sw2: {vlans: {10: {state: active}}}}}",
        ),
        (
            "configure: {switches: {sw1: {storm_control: {Gi1: 0/s}}}}",
            "configure: {switches: {sw1: {storm_control: null}}}",
        ),
        ("configure: {nodes: {n2: {on: 'sw2:Gi4'}, n4: {on: 'sw2:Gi2'}}}", MOVE),
        ("configure: {links: []}", "configure: {links: [['sw2:Te2', 'sw1:Te1']]}"),
    ],
    ids=[
        "access",
        "shutdown",
        "mtu",
        "lacp",
        "native",
        "acl",
        "unbundled",
        "isolation",
        "removed",
        "suspended",
        "storm",
        "swapped",
        "links",
    ],
)
def test_change_interrupts_delivery_until_it_is_repaired(tmp_path, fault, repair):
    windows = [("ten", 0, 10, "all"), ("ten", 11, 30, "none"), ("ten", 180, 199, "all")]
    assert failed_windows(tmp_path, [(10.5, fault), (30.5, repair)], windows) == []


@pytest.mark.parametrize(
    "step",
    [
        ADD_TWENTY,
        port("sw1", "Te2", "state: down"),
        port("sw1", "Po1", "native: 20, vlans: '10,20'"),
        "configure: {switches: {sw1: {ports: {Gi5: null, Gi0: {vlan: 30}}, vlans: [5]}}}",
        "configure: {switches: {sw2: {vlans: {20: {address: 10.77.254.1}}}}}",
        "configure: {nodes: {n4: {on: 'sw2:Gi5'}}}",
        "configure: {}",
    ],
    ids=["vlan", "member", "native", "ports", "address", "cable", "empty"],
)
def test_unrelated_change_loses_nothing_and_keeps_the_snooping_state(tmp_path, step):
    made = plan(tmp_path, [(10.5, step)], [("ten", 0, 199, "all")], CLASSIC_TREE)
    assert predict(made).outcome.verdicts[0].status is Status.PASSED
    affected = {device for action in made.actions for device in action.devices}
    assert "sw1.10" not in affected


def test_new_vlan_of_a_trunk_waits_for_the_forward_delay(tmp_path):
    network = "{switches: {sw1: {stp: {mode: stp}, snooping: off}, sw2: {stp: {mode: stp}, snooping: off}}}"
    windows = [("twenty", 0, 40, "none"), ("twenty", 41, 60, "all")]
    assert failed_windows(tmp_path, [(10.5, ADD_TWENTY)], windows, network) == []


@pytest.mark.parametrize(("portfast", "forwards_s"), [("off", 41), ("on", 11)])
def test_access_port_blocks_its_new_vlan_unless_it_is_an_edge_port(tmp_path, portfast, forwards_s):
    network = FLOODING_TREE.replace("PORTS", "{Gi2: {vlan: 30}}")
    steps = [(10.5, port("sw2", "Gi2", f"vlan: 10, portfast: {portfast}"))]
    windows = [("ten", 0, forwards_s - 1, "none"), ("ten", forwards_s, 60, "all")]
    assert failed_windows(tmp_path, steps, windows, network) == []


def test_port_that_blocked_before_it_became_an_edge_port_forwards(tmp_path):
    network = FLOODING_TREE.replace("PORTS", "{Gi2: {portfast: off}}")
    steps = [
        (5, "link_down: n2"),
        (6, "link_up: n2"),
        (7, "link_down: n2"),
        (8, port("sw2", "Gi2", "portfast: on")),
        (9.5, "link_up: n2"),
    ]
    assert failed_windows(tmp_path, steps, [("ten", 10, 60, "all")], network) == []
    made = plan(tmp_path, steps, network=network)
    assert with_resets(made, ()).actions == made.actions


@pytest.mark.parametrize(
    ("fault", "change", "repair"),
    [
        ("link_down: n2", MOVE, "link_up: n2"),
        ("silence: {from: sw2, to: n2}", MOVE, "restore: {from: sw1, to: n2}"),
        (
            "impair: {from: n1, to: sw1, loss: 100%}",
            "configure: {nodes: {n1: {on: 'sw2:Gi5'}}}",
            "repair: n1",
        ),
        ("partition: n2", MOVE, "heal: all"),
        ("crash: n2", MOVE, "boot: n2"),
        ("power_off: sw2", port("sw2", "Gi2", "vlan: 10, mtu: 9000"), "power_on: sw2"),
        ("link_down: [sw1.10, sw2.10]", ADD_TWENTY, "link_up: [sw1.10, sw2.10]"),
        (
            "link_down: 'sw1:Po1'",
            f"configure: {{switches: {{sw1: {SINGLE_PORTS}, sw2: {SINGLE_PORTS}}}}}",
            "link_up: 'sw1:Te2'",
        ),
    ],
    ids=["link", "silence", "impairment", "partition", "crash", "power", "vlan", "channel"],
)
def test_fault_outlasts_a_change(tmp_path, fault, change, repair):
    steps = [(10.5, fault), (20.5, change), (170.5, repair)]
    windows = [("ten", 11, 170, "none"), ("ten", 175, 199, "all")]
    network = "{spanning_tree: {change_over: 1s}, switches: {sw1: {snooping: off}, sw2: {snooping: off}}}"
    assert failed_windows(tmp_path, steps, windows, network) == []


@pytest.mark.parametrize(
    "fault", ["silence: {between: [sw1, sw2]}", "link_down: [sw1, sw2]", "power_off: sw2"]
)
def test_fault_of_a_trunk_applies_to_its_new_vlan(tmp_path, fault):
    steps = [(10.5, fault), (20.5, ADD_TWENTY)]
    assert failed_windows(tmp_path, steps, [("twenty", 0, 199, "none")]) == []


@pytest.mark.parametrize("fault", ["silence: {between: [sw1.10, sw2.10]}", "link_down: [sw1.10, sw2.10]"])
def test_fault_of_one_vlan_does_not_apply_to_a_new_vlan(tmp_path, fault):
    windows = [("ten", 11, 199, "none"), ("twenty", 180, 199, "all")]
    assert failed_windows(tmp_path, [(10.5, fault), (20.5, ADD_TWENTY)], windows) == []


def test_change_of_a_switch_without_power_takes_effect_at_power_on(tmp_path):
    steps = [(10.5, "power_off: sw1"), (20.5, ADD_TWENTY), (30.5, "power_on: sw1")]
    assert failed_windows(tmp_path, steps, [("twenty", 0, 30, "none"), ("twenty", 180, 199, "all")]) == []


def test_link_up_does_not_override_a_shutdown_that_followed_link_down(tmp_path):
    steps = [(10.5, "link_down: n2"), (20, port("sw2", "Gi2", "state: down")), (30, "link_up: n2")]
    assert failed_windows(tmp_path, steps, [("ten", 11, 199, "none")]) == []


def test_port_that_link_up_has_enabled_stays_up(tmp_path):
    network = "{switches: {sw2: {ports: {Gi2: {state: down}}}}}"
    steps = [(10, "link_up: n2"), (160.5, ADD_TWENTY)]
    assert failed_windows(tmp_path, steps, [("ten", 0, 9, "none"), ("ten", 150, 199, "all")], network) == []


def test_late_node_stays_disconnected_until_it_starts(tmp_path):
    made = plan(tmp_path, [(10, MOVE)], [("ten", 60, 199, "all")], "{nodes: {n2: {starts: 50s}}}")
    assert [action.at_s for action in made.actions if action.kind is ActionKind.LINK_UP] == [45]
    assert predict(made).outcome.verdicts[0].status is Status.PASSED


def test_bond_does_not_fail_over_when_its_active_port_changes_its_vlan(tmp_path):
    steps = [(10.5, port("sw2", "Gi5", "vlan: 30")), (30.5, port("sw2", "Gi5", "state: down"))]
    windows = [("ten", 0, 10, "all"), ("ten", 11, 30, "none"), ("ten", 32, 199, "all")]
    assert failed_windows(tmp_path, steps, windows, BOND) == []


def test_settings_of_other_steps_apply_until_a_change_specifies_them(tmp_path):
    steps = [
        (10, "stop_querier: sw1"),
        (15, "set: {switch: sw1.10, fast_leave: on}"),
        (20, "configure: {switches: {sw1: {membership_interval: 100s}}}"),
        (30, "configure: {switches: {sw1: {querier: on}}}"),
    ]
    found = []
    for action in plan(tmp_path, steps).actions:
        if action.target == "sw1.10" and action.at_s >= 20:
            [igmp] = action.behaviour.values()
            found.append((action.at_s, igmp.querier is not None, igmp.fast_leave, igmp.membership_interval_s))
    assert found == [(20, False, True, 100), (30, True, True, 100)]


def test_static_router_port_follows_a_port_that_gets_another_peer(tmp_path):
    network = "{switches: {sw1: {querier: off, router_ports: [Po1]}, sw2: {router_ports: [Gi2]}}}"
    steps = [(10.5, "configure: {nodes: {n2: {on: 'sw2:Gi4'}, n4: {on: 'sw2:Gi2'}}}")]
    made = plan(tmp_path, steps, network=network)
    [action] = [action for action in made.actions if action.kind is ActionKind.CONFIGURE]
    [igmp] = action.behaviour.values()
    ports = {each.name: each.peer for each in made.network_at(20).switch("sw2.10").ports}
    assert [ports[name] for name in igmp.static_router_ports] == ["n4"]


def test_router_forwards_between_vlans_after_a_node_has_changed_its_vlan(tmp_path):
    text = """
        scenario: routed
        source: made for this test
        network:
          switches:
            sw1: {profile: class-d, vlans: [10, 20], ports: {e1: {vlan: 10}, e2: {vlan: 10}}}
          routers:
            r1: {nics: {eth0: {on: sw1.10}, eth1: {on: sw1.20}}}
          nodes: {n1: {on: "sw1:e1"}, n2: {on: "sw1:e2"}}
        traffic:
          both: {mesh: all, group: 239.1.1.1, interval: 1s, ttl: 8}
        timeline:
          - {at: 10.5s, configure: {switches: {sw1: {ports: {e2: {vlan: 20}}}}}}
        expect:
          - {deliver: both, by: unicast, until: 30s, result: all}
          - {deliver: both, from: 11s, until: 30s, result: none}
    """
    verdicts = predict(plan_of(tmp_path, text)).outcome.verdicts
    assert [verdict.status for verdict in verdicts] == [Status.PASSED] * 2

"""Nodes with a bond: its cables in the plan, and which of them carries as links go down and come up."""

import pytest

from _mcast.errors import ScenarioError
from _mcast.plan.types.model import ActionKind

SCENARIO = """\
    scenario: a node on two switches
    source: made up
    duration: 100s
    network:
      switches: {sw: {count: 2, profile: class-c}}
      links: chain
      nodes:
        n: {count: 2, bond: {mode: active-backup, on: [sw1, sw2]}}
        single: {on: sw2}
    traffic: {totem: {group: 239.192.3.20}}
    timeline: [STEPS]
    expect: [{deliver: totem, until: 5s, result: all}]
    """


def errors(planned, *changes, steps=""):
    with pytest.raises(ScenarioError) as caught:
        planned(steps, *changes)
    return [problem.message for problem in caught.value.problems]


def changes_over(plan, bond="n1.bond"):
    """When another cable of a bond carries, and which; None for none."""
    return [
        (action.at_s, action.ends[0].port if action.ends else None)
        for action in plan.actions
        if action.kind is ActionKind.CHANGE_OVER and action.target == bond
    ]


def reports(plan, host="n1"):
    return [
        action.at_s
        for action in plan.actions
        if action.kind is ActionKind.REPORT_AGAIN and action.target == host
    ]


def test_all_member_links_are_connected_and_first_is_active(planned):
    plan = planned()
    found = [(link.a, link.b, link.up, link.carries) for link in plan.links if link.a[0] == "n2.bond"]
    assert found == [
        (("n2.bond", "eno1"), ("sw1", "p2"), True, True),
        (("n2.bond", "eno2"), ("sw2", "p2"), True, False),
    ]
    ports = {port.name: (port.peer, port.peer_port, port.up) for port in plan.switch("sw2").ports}
    assert ports["p2"] == ("n2.bond", "eno2", True)
    assert (plan.host("n2").switch, plan.host("single").switch) == ("n2.bond", "sw2")


def test_backup_link_becomes_active_once_failure_is_detected(planned):
    plan = planned("{at: 10s, link_down: [n1, sw1]}")
    assert changes_over(plan) == [(10.1, "eno2")]
    assert reports(plan) == [10.1]
    assert changes_over(plan, "n2.bond") == []
    slow = planned("{at: 10s, link_down: [n1, sw1]}", ("sw2]}", "sw2], miimon: 2s, resend_igmp: 3}"))
    assert changes_over(slow) == [(12.0, "eno2")]
    assert reports(slow) == [12.0, 12.2, 12.4]


def test_bond_fails_back_only_to_primary(planned):
    steps = "{at: 10s, link_down: [n1, sw1]}, {at: 20s, link_up: [n1, sw1]}, {at: 30s, link_down: [n1, sw2]}"
    assert changes_over(planned(steps)) == [(10.1, "eno2"), (30.1, "eno1")]
    back = planned(steps, ("sw2]}", "sw2], primary: sw1}"))
    assert changes_over(back) == [(10.1, "eno2"), (20.1, "eno1")]


def test_primary_is_active_from_start(planned):
    plan = planned("", ("sw2]}", "sw2], primary: eno2}"))
    assert [link.a for link in plan.links if link.carries and link.a[0] == "n1.bond"] == [("n1.bond", "eno2")]


def test_bond_has_no_active_member_until_a_link_returns(planned):
    steps = "{at: 10s, link_down: [n1, sw1]}, {at: 10s, link_down: [n1, sw2]}, {at: 20s, link_up: [n1, sw2]}"
    plan = planned(steps)
    assert changes_over(plan) == [(10.1, None), (20.1, "eno2")]
    assert reports(plan) == [20.1]


def test_undetected_failure_causes_no_failover(planned):
    short = "{at: 10s, flap: {link: [n1, sw1], down: 50ms, up: 1s, times: 2}}"
    assert changes_over(planned(short)) == []
    blind = planned("{at: 10s, link_down: [n1, sw1]}", ("sw2]}", "sw2], miimon: 0}"))
    assert changes_over(blind) == []
    assert changes_over(planned("{at: 10s, silence: {between: [n1, sw1]}}")) == []


def test_member_link_is_identified_by_its_ends_or_interface(planned):
    for name in ("[n1, sw1]", '"n1:eno1"', '"sw1:p1"', '"n1.bond:eno1"', "n1.eno1"):
        assert changes_over(planned(f"{{at: 10s, link_down: {name}}}")) == [(10.1, "eno2")], name


def test_late_node_is_connected_with_all_member_links(planned):
    plan = planned("", ("bond:", "starts: 50s, bond:"))
    assert not any(link.up for link in plan.links if link.a[0] == "n1.bond")
    assert [action.text for action in plan.actions if "n1" in action.text and action.at_s == 45.0] == [
        "link n1.bond:eno1 - sw1:p1 up",
        "link n1.bond:eno2 - sw2:p1 up",
    ]
    assert changes_over(plan) == [(45.1, "eno1")]


def test_table_expectation_accepts_name_of_bonded_node(planned):
    table = "{switch: sw1, at: 5s, groups: {239.192.3.20: n1}}"
    plan = planned("", ("result: all}]", f"result: all}}, {table}]"))
    assert dict(plan.expectations[1].groups) == {plan.streams[0].group: ("p1",)}


@pytest.mark.parametrize(
    ("old", "new", "message"),
    [
        (
            "[sw1, sw2]",
            "[sw1, sw]",
            '"sw" expands to 2 switches, but a member link connects to only one switch',
        ),
        ("[sw1, sw2]", "[sw1, sw3]", 'unknown switch "sw3"; did you mean "sw"?'),
        ("[sw1, sw2]", "sw1", "wrong number of entries: expected at least 2, got 1"),
        (
            "sw2]}",
            "sw2], primary: eth1}",
            "primary does not identify exactly one member link of the bond; use one of: eno1, eno2",
        ),
        (
            "bond:",
            "on: sw1, bond:",
            'an interface with a bond cannot also have "on"; list the switches only under the bond\'s "on"',
        ),
        ("single:", "n1.bond:", "the bond of n1 needs the name n1.bond, which another device already uses"),
    ],
)
def test_invalid_bond_is_rejected(planned, old, new, message):
    assert errors(planned, (old, new)) == [message]


# --- of bridges ---------------------------------------------------------------------------------------------

BRIDGED = (
    (
        "links: chain",
        "bridges: {br: {count: 2, bond: {mode: active-backup, on: [sw1, sw2]}}}\n  links: [[sw1, sw2]]",
    ),
    (
        "{count: 2, bond: {mode: active-backup, on: [sw1, sw2]}}\n    single",
        "{count: 3, on: [br1, br2]}\n    single",
    ),
)


def test_bridge_bond_failover_triggers_no_reports_from_its_guests(planned):
    plan = planned("{at: 10s, link_down: [br1, sw1]}", *BRIDGED)
    assert [(link.a, link.b, link.carries) for link in plan.links if "br1" in str(link)] == [
        (("br1", "p3"), ("br1.bond", "bond0"), True),
        (("br1.bond", "eno1"), ("sw1", "p1"), True),
        (("br1.bond", "eno2"), ("sw2", "p2"), False),
    ]
    assert changes_over(plan, "br1.bond") == [(10.1, "eno2")]
    assert (reports(plan), reports(plan, "n3"), reports(plan, "n2")) == ([], [], [])


def test_hashed_bond_on_bridge_is_one_link(planned):
    hashed = ("active-backup, on: [sw1, sw2]}}}", "802.3ad, lacp_rate: fast, on: [sw1, sw1]}}}")
    plan = planned('{at: 10s, silence: {between: ["br1:eno2", sw1]}}', *BRIDGED, hashed)
    assert [(link.a, link.b) for link in plan.links if "br1" in str(link)] == [(("br1", "p3"), ("sw1", "p2"))]
    assert [action.text for action in plan.actions] == [
        "silence br1:eno2 <-> sw1",
        "br1:eno2 is removed from the bond: no LACPDU received for 3 s",
    ]


@pytest.mark.parametrize(
    ("old", "new", "message"),
    [
        (
            "[[sw1, sw2]]",
            "[[sw1, br2]]",
            "br2 has a bond, so its links to other switches must be member links of that bond",
        ),
    ],
)
def test_invalid_bridge_bond_is_rejected(planned, old, new, message):
    assert message in errors(planned, *BRIDGED, (old, new))

"""VXLANs in the plan: a switch, its cables, and the membership of the hypervisors."""

import pytest

from _mcast.errors import ScenarioError

SCENARIO = """\
    scenario: guests on two hypervisors
    source: made up
    network:
      switches: {sw1: {profile: juniper-ex}, sw2: {profile: juniper-ex}}
      bridges: {br: {count: 2}}
      nodes: {h: {count: 2, on: sw1, mtu: 1400}, guest: {count: 2, on: [br1, br2]}}
      links: [[sw1, sw2]]
      vxlans:
        lan5: {group: 239.0.0.5, endpoints: {h: br}}
    traffic:
      totem: {group: 239.192.3.20, senders: guest1, receivers: guest}
    expect: [{deliver: totem, result: all}]
    """


def test_vxlan_is_planned_as_switch_between_bridges(planned):
    plan = planned()
    lan = plan.switch("lan5")
    assert (lan.title, [port.peer for port in lan.ports]) == ("VXLAN 1 over 239.0.0.5", ["br1", "br2"])
    (vxlan,) = plan.vxlans
    assert vxlan.hosts == {"p1": "h1", "p2": "h2"}
    assert plan.carriers == {"sw1", "sw2"}


def test_vxlan_mtu_accounts_for_encapsulation(planned):
    assert {port.mtu for port in planned().switch("lan5").ports} == {1350}


def test_only_hypervisors_join_vxlan_group(planned):
    plan = planned()
    stream = plan.stream(plan.vxlans[0].stream)
    assert (str(stream.group), stream.senders, stream.receivers) == ("239.0.0.5", (), ("h1", "h2"))


def test_underlay_includes_switches_connected_by_routers(planned):
    router = "  routers: {r1: {nics: {eth0: {on: sw1}, eth1: {on: sw3}}}}\n  vxlans:\n"
    plan = planned(("  vxlans:\n", router), ("sw2: {profile: juniper-ex}}", "sw2: {}, sw3: {}}"))
    assert plan.carriers == {"sw1", "sw2", "sw3"}


@pytest.mark.parametrize(
    ("change", "message"),
    [
        (("{h: br}", "{hh: br}"), 'unknown node "hh"'),
        (("{h: br}", "{h: sw3}"), 'unknown bridge "sw3"'),
        (
            ("{h: br}", "{h: br1}"),
            "the numbers of hosts and bridges must match, but h expands to 2 and br1 expands to 1",
        ),
        (
            ("links: [[sw1, sw2]]", "links: chain"),
            'a link layout cannot be combined with "vxlans", because it would also connect the overlays',
        ),
        (("lan5:", "sw2:"), "the name sw2 is used for both a switch and a VXLAN"),
        (("on: [br1, br2]", "on: [br1, lan5]"), "guest2 cannot connect directly to the VXLAN lan5"),
        (("links: [[sw1, sw2]]", "links: [[br1, br2]]"), "loop"),
        (("{h: br}", "{h: br}, on_port: guest1"), "guest1 is not an endpoint of lan5"),
        (
            ("239.0.0.5, endpoints: {h: br}", '"ff15::5", endpoints: {h: br}, on_port: h1'),
            "on_port is only modelled for IGMP; use an IPv4 group",
        ),
        (
            ("expect:", "timeline: [{at: 1s, set: {switch: lan5, snooping: on}}]\nexpect:"),
            'cannot apply the step "lan5: snooping on": lan5 is a VXLAN, which has no settings or tables',
        ),
        (
            ("    lan5:", "    lan6: {group: 239.0.0.6, vni: 2, endpoints: {h1: br1}}\n    lan5:"),
            "VNI 2 is already used by lan6",
        ),
    ],
)
def test_invalid_vxlan_is_rejected(planned, change, message):
    with pytest.raises(ScenarioError) as caught:
        planned(change)
    assert message in str(caught.value)
    assert len(set(caught.value.problems)) == len(caught.value.problems)

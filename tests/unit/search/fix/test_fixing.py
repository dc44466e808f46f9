"""The smallest changes that heal a network, as the model judges them."""

import textwrap

import pytest
from click.testing import CliRunner

from _mcast.errors import ExitCode
from _mcast.plan.build import build
from _mcast.scenario.loader import load
from _mcast_site.cli.configs.fix import command
from _mcast_site.search.fix.candidates import candidate_changes
from _mcast_site.search.fix.model import Risk
from _mcast_site.search.fix.search import find_fixes

FORGETS = """\
    scenario: a switch that forgets
    source: made up
    speed: 100
    duration: 300s
    network:
      switches: {sw1: {profile: juniper-ex}}
      nodes: {n: {count: 2, on: sw1}}
    traffic:
      totem: {group: 239.192.3.20}
    expect: [{deliver: totem, result: all}]
    """
FIREWALL = "on: sw1, firewall: {iptables: [-P INPUT DROP]}"


@pytest.fixture
def written(tmp_path):
    def write(*changes):
        text = textwrap.dedent(FORGETS)
        for old, new in changes:
            assert old in text
            text = text.replace(old, new)
        path = tmp_path / "x.scenario.yaml"
        path.write_text(text, encoding="utf-8")
        return path

    return write


def found(path, **options):
    (variant,) = load(path).variants
    return find_fixes(variant, build(variant), **options)


def texts(result):
    return [" and ".join(move.text for move in fix.moves) for fix in result.fixes]


def test_lowest_risk_fix_is_listed_first(written):
    result = found(written())
    assert texts(result) == ["enable a querier on sw1", "disable snooping on sw1"]
    assert (result.size, result.is_complete) == (1, True)
    assert [fix.risk for fix in result.fixes] == [Risk.NONE, Risk.MUCH]


def test_two_faults_need_two_changes(written):
    result = found(written(("on: sw1", FIREWALL)))
    assert result.size == 2
    assert texts(result)[0] == "enable a querier on sw1 and allow multicast in the firewall of n"


def test_unfixable_fault_gives_complete_search_without_fixes(written):
    result = found(written(("on: sw1}", "on: sw1, impair: {loss: 100%, only: multicast}}")))
    assert (result.fixes, result.is_complete) == ((), True)


def test_timed_out_search_is_marked_incomplete(written):
    result = found(written(), within_s=-1)
    assert (result.judged, result.is_complete) == (0, False)


def test_existing_setting_is_not_a_candidate_change(written):
    (variant,) = load(written(("juniper-ex", "juniper-ex, querier: on"))).variants
    assert "enable a querier on sw1" not in [move.text for move in candidate_changes(variant, build(variant))]


def test_fix_command_prints_scenario_changes(written):
    done = CliRunner().invoke(command, ["--no-lab", str(written())], standalone_mode=False)
    assert done.return_value is ExitCode.PASSED
    assert "1. enable a querier on sw1: recommended\n     network.switches.sw1.querier: on\n" in done.stdout
    healthy = written(("juniper-ex", "juniper-ex, querier: on"))
    done = CliRunner().invoke(command, ["--no-lab", str(healthy)], standalone_mode=False)
    assert "there is nothing to fix" in done.stdout


BEHIND_A_ROUTER = (
    (
        "switches: {sw1: {profile: juniper-ex}}",
        "switches: {sw1: {profile: class-d}, sw2: {profile: class-d}}",
    ),
    ("nodes: {n: {count: 2, on: sw1}}", "nodes: {n: {count: 2, on: [sw1, sw2]}}\n  routers: {r1: ROUTER}"),
    ("totem: {group: 239.192.3.20}", "ring: {corosync: all, cluster_name: pve}"),
    ("{deliver: totem, result: all}", "{cluster: ring, at: 60s, ring: whole}"),
    ("duration: 300s", "duration: 61s"),
)


def test_a_cluster_behind_a_router_needs_a_higher_ttl(written):
    router = ("ROUTER", "{nics: {eth0: {on: sw1}, eth1: {on: sw2}}, routes: on}")
    result = found(written(*BEHIND_A_ROUTER, router))
    assert texts(result)[0] == "set ttl to 2 for ring"


def test_enabling_multicast_routing_is_a_candidate_change(written):
    router = ("ROUTER", "{nics: {eth0: {on: sw1}, eth1: {on: sw2}}}")
    (variant,) = load(written(*BEHIND_A_ROUTER, router)).variants
    found_moves = {move.text: move.changes for move in candidate_changes(variant, build(variant))}
    assert found_moves["enable multicast routing on r1"] == ((("network", "routers", "r1", "routes"), "on"),)


def test_nodes_with_the_same_firewall_get_the_same_rules_at_once(written):
    rules = "on: sw1, firewall: {iptables: [-A INPUT -p igmp -j DROP]}"
    nodes = f"nodes: {{a: {{{rules}}}, b: {{{rules}}}, c: {{{rules}}}}}"
    changes = ("juniper-ex", "juniper-ex, querier: on"), ("nodes: {n: {count: 2, on: sw1}}", nodes)
    path = written(*changes)
    assert texts(found(path))[0] == "allow IGMP in the firewall of a, b and c"
    done = CliRunner().invoke(command, ["--no-lab", str(path)], standalone_mode=False)
    assert "\na, b, c: Linux host\n" in done.stdout


def test_resetting_querier_timers_is_preferred_to_second_querier(written):
    slow = (
        "{sw1: {profile: juniper-ex}}",
        "{sw1: {profile: juniper-ex, querier: {query_interval: 300s}}, sw2: {}}",
    )
    longer = ("duration: 300s", "duration: 400s")
    result = found(written(slow, longer, ("  nodes:", "  links: chain\n  nodes:")))
    assert texts(result)[0] == "reset query_interval to its default on the querier of sw1"
    assert result.fixes[0].risk == Risk.NONE


def test_smaller_packets_fix_link_that_drops_large_packets(written):
    change = ("on: sw1}", "on: sw1, impair: {loss: 100%, only: multicast, larger_than: 1400}}")
    longer = ("group: 239.192.3.20", "group: 239.192.3.20, size: 1472")
    result = found(written(change, longer, ("juniper-ex", "juniper-ex, querier: on")))
    assert texts(result) == ["reduce the packet size of totem to 1000 bytes"]


VLANS = (
    ("{sw1: {profile: juniper-ex}}", "{sw1: {profile: juniper-ex, querier: on, vlans: [20, 30]}}"),
    ("on: sw1}}", "on: sw1, vlan: 30}, ODD}"),
)


@pytest.mark.parametrize(
    ("odd", "more", "value"),
    [
        ("m: {on: sw1, vlan: 20}", "", "30"),
        ("m: {on: br}", "bridges: {br: {}}\n  links: [{between: [sw1, br], vlan: 20}]", "30"),
        (
            "m: {on: br}",
            "bridges: {br: {bond: {mode: 802.3ad, on: [sw1.20, sw1.20]}}}",
            '["sw1.30", "sw1.30"]',
        ),
    ],
)
def test_device_in_wrong_vlan_is_moved_to_majority_vlan(written, odd, more, value):
    path = written(*VLANS, ("ODD", odd), ("  nodes:", f"  {more}\n  nodes:" if more else "  nodes:"))
    result = found(path)
    name = "br" if more else "m"
    assert texts(result) == [f"move {name} to VLAN 30"]
    assert result.fixes[0].moves[0].changes[0][1] == value
    done = CliRunner().invoke(command, ["--no-lab", str(path)], standalone_mode=False)
    assert f"sw1:\n  move the port connected to {name} into VLAN 30" in done.stdout


def test_fast_lacp_is_offered_for_bond_under_bridge(written):
    bridge = "  bridges: {br: {bond: {mode: 802.3ad, on: [sw1, sw1]}}}\n  nodes:"
    silent = """\
timeline: [{at: 30s, silence: {between: ["br:eno1", sw1]}}]
expect: [{deliver: totem, from: 40s, until: 100s, result: all}]"""
    changes = (
        ("juniper-ex", "juniper-ex, querier: on"),
        ("  nodes:", bridge),
        ("on: sw1}}", "on: [br, sw1]}}"),
    )
    path = written(*changes, ("expect: [{deliver: totem, result: all}]", silent))
    assert texts(found(path))[0] == "set lacp_rate to fast on br and its switch"
    done = CliRunner().invoke(command, ["--no-lab", str(path)], standalone_mode=False)
    assert "\nbr: Linux host\n" in done.stdout


def test_bond_is_not_treated_as_snooping_switch(written):
    two = ("{sw1: {profile: juniper-ex}}", "{sw: {count: 2, profile: juniper-ex}}")
    bonded = ("on: sw1}}", "bond: {on: [sw1, sw2], mode: active-backup}}}\n  links: chain")
    assert texts(found(written(two, bonded)))[0] == "enable a querier on sw1 to sw2"


def test_query_interval_above_membership_interval_is_reduced(written):
    forgets = ("{profile: juniper-ex}", "{profile: juniper-ex, membership_interval: 125s}")
    router = ("  nodes:", "  routers: {r1: {on: sw1, querier: {query_interval: 300s}}}\n  nodes:")
    result = found(written(forgets, router, ("duration: 300s", "duration: 430s")))
    assert texts(result)[0] == "set the query interval to 60 s on r1"


def test_group_change_is_offered_for_clusters_sharing_a_group(written):
    second = "totem: {group: 239.192.3.20, senders: n1, receivers: n1}\n  other: {group: 239.192.3.20}"
    (variant,) = load(written(("totem: {group: 239.192.3.20}", second))).variants
    offered = [move.text for move in candidate_changes(variant, build(variant))]
    assert "change the multicast group of other to 239.192.77.2" in offered


ROUTED = """\
    scenario: a stream that does not cross a router
    source: made up
    duration: 15s
    network:
      switches: {near: {profile: class-d}, far: {profile: class-d}}
      routers: {gw: {nics: {eth0: {on: near}, eth1: {on: far}}, routes: on}}
      nodes: {source: {on: near}, sink: {on: far}}
    traffic:
      video: {group: 239.192.3.3, senders: source, receivers: sink}
    expect: [{deliver: video, result: all}]
    """


def test_ttl_of_a_stream_is_raised_to_cross_a_router(tmp_path):
    path = tmp_path / "x.scenario.yaml"
    path.write_text(textwrap.dedent(ROUTED), encoding="utf-8")
    (move,) = found(path).fixes[0].moves
    assert move.changes == ((("traffic", "video", "ttl"), "2"),)

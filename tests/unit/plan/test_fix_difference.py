"""A fix shows its resolved difference from the fault, and what it discards without naming it."""

from pathlib import Path

import pytest

from _mcast.plan.build import build
from _mcast.plan.fix_changes import plan_experiments
from _mcast.plan.fix_difference import compare_with_fault, deleted_hosts
from _mcast.plan.replaced_values import find_lost_parts
from _mcast.plan.traffic_changes import find_lost_participants
from _mcast.scenario.loader import load
from _mcast.scenario.source import parse, to_data

SCENARIO = """\
scenario: A fault and its fix
duration: 60s
network:
  switches:
    a: {profile: class-c, vlans: [10, 20], querier: {query_interval: 600s}}
    b: {profile: class-c, vlans: [10, 20]}
  links: [{between: [a, b], vlans: [10]}]
  nodes:
    n: {count: 3, on: a, vlan: 10, firewall: {iptables: ["-P INPUT DROP", "-A INPUT -i lo -j ACCEPT"]}}
    cam: {on: b, vlan: 10, impair: {loss: 40%}}
traffic:
  feed: {group: 239.1.1.1}
  ha: {corosync: n, transport: knet, fencing: proxmox}
timeline: [{at: 10s, name: pull, link_down: n1}]
expect: [{deliver: feed, result: all}, {cluster: ha, at: 50s, ring: whole}]
variants:
  broken: {role: fault}
  fixed: {fixes: broken, CHANGE}
"""
RULES = ("network", "nodes", "n", "firewall", "iptables")
LINKS = ("network", "links")
PORTS = ("network", "switches", "a", "router_ports")
QUERIER = ("network", "switches", "a", "querier")
IMPAIR = ("network", "nodes", "n", "impair")
COMMANDS = ("network", "nodes", "n", "linux", "commands")


def variants(change):
    fault, fix = load(Path("a.scenario.yaml"), text=SCENARIO.replace("CHANGE", change)).variants
    return fix, fault


SHOWN = {
    "nothing": ("about: the same", []),
    "two-devices": (
        "network: {switches: {a: {fast_leave: on}, b: {fast_leave: on}}}",
        ["network.switches.a,b.fast_leave: unset -> on"],
    ),
    "one-node-of-a-group": ("network: {nodes: {n2: {mtu: 9000}}}", ["network.nodes.n2.mtu: unset -> 9000"]),
    "one-vlan": (
        "network: {switches: {b: {vlans: {20: {snooping: off}}}}}",
        ["network.switches.b.vlans.20.snooping: unset -> off"],
    ),
    "null": ("network: {nodes: {cam: {impair: null}}}", ["network.nodes.cam.impair: {loss: 40%} -> unset"]),
    "merged-impairment": (
        "network: {nodes: {cam: {impair: {only: unicast}}}}",
        ["network.nodes.cam.impair: {loss: 40%} -> {loss: 40%, only: unicast}"],
    ),
    "removed-rule": (
        'network: {nodes: {n3: {firewall: {iptables: [{remove: "-P INPUT DROP"}]}}}}',
        ['network.nodes.n3.firewall.iptables: removed "-P INPUT DROP"'],
    ),
    "replaced-link": (
        "network: {links: [{replace: [a, b], with: [a, b]}]}",
        ["network.links: removed {between: [a, b], vlans: [10]}, and added [a, b]"],
    ),
    "replaced-step": (
        "timeline: [{replace: pull, with: {at: 20s, link_down: n1}}]",
        [
            "timeline: removed {at: 10s, name: pull, link_down: n1}",
            "timeline: added {at: 20s, link_down: n1, name: pull}",
        ],
    ),
}


@pytest.mark.parametrize(("change", "lines"), SHOWN.values(), ids=SHOWN)
def test_named_change_is_shown_and_loses_nothing(change, lines):
    fix, fault = variants(change)
    differences = compare_with_fault(fix, fault)
    assert [str(item) for item in differences] == lines
    assert [item.lost for item in differences if item.lost] == []
    assert [experiment.is_direct for experiment in plan_experiments(fix)] == [True]


@pytest.mark.parametrize(
    ("change", "key"),
    [
        ("network: {switches: {a: {querier: on}}}", "network.switches.a.querier"),
        ("network: {switches: {b: {vlans: [30]}}}", "network.switches.b.vlans"),
        ("network: {links: [{between: [a, b], mtu: 9000}]}", "network.links"),
        (
            'network: {nodes: {n3: {firewall: {iptables: ["-A INPUT -p tcp -j ACCEPT"]}}}}',
            "network.nodes.n3.firewall.iptables",
        ),
    ],
)
def test_replaced_value_loses_parts_of_the_fault(change, key):
    (difference,) = compare_with_fault(*variants(change))
    assert (difference.key, bool(difference.lost), difference.where.line) == (key, True, 18)


@pytest.mark.parametrize(
    "change",
    [
        "programs: {app: {on: n1, run: [app, --token, hunter2], env: {TOKEN: hunter2}}}",
        "network: {nodes: {cam: {linux: {files: {/etc/app.conf: hunter2}, commands: [a password hunter2]}}}}",
    ],
)
def test_difference_contains_no_secret(change):
    (difference,) = compare_with_fault(*variants(change))
    assert "hunter2" not in str(difference)


SWITCH_VLANS = ("network", "switches", "a", "vlans")
TRUNK_VLANS = ("network", "switches", "a", "ports", "Te1", "vlans")
LOST = {
    "other-rule": (RULES, "[a b c, d e f]", "[x y z]", ["a b c", "d e f"]),
    "only-rule-exchanged": (RULES, "[a b c]", "[x y z]", ["a b c"]),
    "rule-omitted": (RULES, "[a b c, d e f]", "[a b c]", ["d e f"]),
    "rule-as-a-scalar": (RULES, "a b c", "x y z", ["a b c"]),
    "pasted-ruleset": (RULES, '"a b c\\nd e f"', "[x y z]", ["a b c", "d e f"]),
    "second-rule-exchanged": (RULES, "[a b DROP, d e f]", "[a b ACCEPT]", ["a b DROP", "d e f"]),
    "second-link-loses-a-key": (
        LINKS,
        "[[a, b], {between: [b, c], mtu: 1}]",
        "[{between: [a, b], mtu: 1}, [b, c]]",
        [{"between": ["b", "c"], "mtu": 1}],
    ),
    "vlans-omitted": (("network", "switches", "a", "vlans"), "{10: {}, 20: {}}", "{10: {}}", []),
    "vlan-settings": (SWITCH_VLANS, "{10: {mtu: 1}}", "{10: {}, 20: {}}", [{"10": {"mtu": 1}}]),
    "trunk-as-text": (TRUNK_VLANS, '"10,20-21"', '"50"', [10, 20, 21]),
    "trunk-extended-as-text": (TRUNK_VLANS, "[10, 20]", '"10,20,50"', []),
    "trunk-extended-by-a-range": (TRUNK_VLANS, "[10, 11]", "10-20", []),
    "trunk-restricted": (TRUNK_VLANS, "all", "50", []),
    "rule-added": (RULES, "[a b c]", "[x y z, iptables a  b c]", []),
    "one-word-changed": (RULES, "[a b DROP]", "[a b ACCEPT]", []),
    "copied-and-edited": (RULES, "[a b c, d e f]", "[a b c, x y z]", []),
    "emptied": (RULES, "[a b c]", "[]", []),
    "command-omitted": (COMMANDS, "[a b c, d e f]", "[a b c]", []),
    "other-command": (COMMANDS, "[a b c]", "[x y z]", ["a b c"]),
    "link-loses-a-key": (
        LINKS,
        "[{between: [a, b], mtu: 1}, [b, c]]",
        "[[b, a], [b, c]]",
        [{"between": ["a", "b"], "mtu": 1}],
    ),
    "link-gains-keys": (LINKS, "[[a, b]]", "[{between: [b, a], mtu: 1}]", []),
    "link-omitted": (LINKS, "[[a, b], [b, c]]", "[[a, b]]", [["b", "c"]]),
    "other-link": (LINKS, "[[a, b]]", "[[a, c]]", [["a", "b"]]),
    "link-moved": (LINKS, "[[a, b], [b, c]]", "[[a, b], [a, c]]", []),
    "layout": (LINKS, "chain", "[[a, b]]", []),
    "mapping-to-scalar": (QUERIER, "{version: 3}", "on", [{"version": 3}]),
    "switched-off": (QUERIER, "{version: 3}", "off", []),
    "scalar-to-mapping": (QUERIER, "on", "{version: 3}", []),
    "mapping-kept-in-a-list": (IMPAIR, "{loss: 4%}", "[{loss: 4%}, {delay: 1s}]", []),
    "one-value-changed": (IMPAIR, "[{loss: 4%, only: a}]", "[{loss: 1%, only: a}]", []),
    "two-values-changed": (
        IMPAIR,
        "[{loss: 4, only: a}]",
        "[{loss: 1, only: b}]",
        [{"loss": 4, "only": "a"}],
    ),
    "fewer-other-names": (PORTS, "[n1, n2]", "r1", ["n1", "n2"]),
    "names-omitted": (PORTS, "[n1, n2]", "[n1]", []),
    "name-exchanged": (PORTS, "[n1]", "[n2]", []),
    "group-name": (PORTS, "[n1, n2]", "n", []),
    "all": (PORTS, "[n1, n2]", "all", []),
    "hosts-of-traffic": (("traffic", "feed", "senders"), "[n1, n2]", "cam", []),
    "command-line": (("programs", "app", "run"), "[sh, -c, a b c]", "[app]", []),
}


@pytest.mark.parametrize(("path", "old", "new", "lost"), LOST.values(), ids=LOST)
def test_lost_parts_of_a_replaced_value(path, old, new, lost):
    parts = find_lost_parts(path, parse(old, Path("old")), parse(new, Path("new")))
    assert [to_data(part) for part in parts] == lost


@pytest.mark.parametrize(
    ("change", "reductions"),
    [
        ("traffic: {feed: {senders: cam}}", [("number of senders", 4, 1)]),
        ("traffic: {feed: {receivers: n}}", [("number of receivers", 4, 3)]),
        ("timeline: [{at: 20s, stop_corosync: n3}]", [("number of running nodes", 3, 2)]),
        ("traffic: {ha: {fencing: {policy: proxmox, nodes: n2}}}", [("number of nodes with fencing", 3, 1)]),
        ("network: {nodes: {cam: null}}", []),
        (
            "network: {nodes: {cam: {mtu: 9000}}}, traffic: {feed: {senders: n}}",
            [("number of senders", 4, 3)],
        ),
        ("network: {nodes: {n: {count: 4}}}", []),
    ],
)
def test_fewer_participants_are_a_reduction_unless_they_are_deleted_by_name(change, reductions):
    fix, fault = variants(change)
    found = find_lost_participants(build(fix), build(fault), deleted_hosts(fix))
    assert [(item.quantity, item.in_fault, item.in_fix) for item in found] == reductions

"""A variant edits single items of an inherited list, and any other list replaces the inherited list."""

from pathlib import Path

import pytest

from _mcast.engine.runner.scenario_redaction import redact_scenario
from _mcast.errors import ScenarioError
from _mcast.scenario.loader import load
from _mcast.scenario.source import to_data

BASE = """
scenario: Lists to edit
network:
  switches:
    a: {vlans: [10, 20], acls: {guard: [{action: deny, protocol: igmp}, {action: permit}]}}
    b: {vlans: {10: {querier: on}, 20: {}}}
    c: {}
  links: [[a, b], {between: ["b:p1", c], mtu: 9000}, ["b:p2", c]]
  nodes:
    n: {count: 2, on: c, firewall: {iptables: [-P INPUT DROP, -A INPUT -p tcp -j ACCEPT]}}
    single: {on: c, firewall: {iptables: -A INPUT -p igmp -j DROP}}
    pasted: {on: c, firewall: {nft: "chain input {\\n  tcp dport 22 accept\\n  drop\\n  drop\\n}"}}
timeline:
  - {at: 1s, name: first, link_down: n1}
variants:
  fault:
    role: fault
    timeline: [{at: 2s, name: second, link_down: n2}, {at: 3s, link_up: n2}]
"""
FIRST = {"at": "1s", "name": "first", "link_down": "n1"}
SECOND = {"at": "2s", "name": "second", "link_down": "n2"}
THIRD = {"at": "3s", "link_up": "n2"}
LINKS = [["a", "b"], {"between": ["b:p1", "c"], "mtu": 9000}, ["b:p2", "c"]]
POLICY, TCP = "-P INPUT DROP", "-A INPUT -p tcp -j ACCEPT"


def resolve(change, *path, base=BASE, link="fixes: fault"):
    """Return the value at a path of a fix that has the given change."""
    text = f"{base}  fix: {{{link}, {change}}}\n"
    value = to_data(load(Path("edits.scenario.yaml"), text=text).variant("fix").tree)
    for key in path:
        value = value.get(key)
    return value


def rules(node, tool, edits):
    return f"network: {{nodes: {{{node}: {{firewall: {{{tool}: {edits}}}}}}}}}"


@pytest.mark.parametrize(
    ("edits", "steps"),
    [
        ("[{remove: second}]", [FIRST, THIRD]),
        ("[{remove: first}]", [SECOND, THIRD]),
        ("[{replace: second, with: {at: 9s, link_down: n2}}]", [FIRST, {**SECOND, "at": "9s"}, THIRD]),
        ("[{replace: first, with: {at: 2s, name: second, link_down: n2}}]", [SECOND, SECOND, THIRD]),
        ("[{at: 3s, link_up: n2}, {remove: second}]", [FIRST, THIRD, THIRD]),
        ("[{add: {at: 3s, link_up: n2}}]", [FIRST, SECOND, THIRD, THIRD]),
        ("null", [FIRST]),
    ],
)
def test_fix_edits_the_timeline(edits, steps):
    assert resolve(f"timeline: {edits}", "timeline") == steps


@pytest.mark.parametrize(("role", "steps"), [("fix", [FIRST]), ("control", None)])
def test_null_timeline_keeps_the_steps_of_the_base_only_in_a_fix(role, steps):
    assert resolve("timeline: null", "timeline", link=f"role: {role}") == steps


@pytest.mark.parametrize(
    ("edits", "links"),
    [
        ("[{remove: [b, a]}]", LINKS[1:]),
        ('[{remove: [c, "b:p1"]}]', [LINKS[0], LINKS[2]]),
        ("[{replace: [a, b], with: [a, c]}]", [["a", "c"], *LINKS[1:]]),
        ("[{add: [a, c]}]", [*LINKS, ["a", "c"]]),
        ("[[a, c]]", [["a", "c"]]),
    ],
)
def test_fix_edits_the_links(edits, links):
    assert resolve(f"network: {{links: {edits}}}", "network", "links") == links


@pytest.mark.parametrize(
    ("node", "tool", "edits", "firewall"),
    [
        ("n", "iptables", "[{remove: -P  INPUT DROP}]", [TCP]),
        ("n2", "iptables", "[{add: -F}]", [POLICY, TCP, "-F"]),
        ("n2", "iptables", "[{replace: -P INPUT DROP, with: -F}]", ["-F", TCP]),
        ("single", "iptables", "[{remove: -A INPUT -p igmp -j DROP}]", None),
        (
            "pasted",
            "nft",
            "[{replace: tcp dport 22 accept, with: x}]",
            ["chain input {\nx\n  drop\n  drop\n}"],
        ),
        ("pasted", "nft", "[{remove: tcp dport 22 accept}]", ["chain input {\n\n  drop\n  drop\n}"]),
    ],
)
def test_fix_edits_firewall_rules(node, tool, edits, firewall):
    expected = None if firewall is None else {tool: firewall}
    assert resolve(rules(node, tool, edits), "network", "nodes", node, "firewall") == expected


def test_edit_of_one_node_leaves_the_rest_of_its_group_unchanged():
    change = rules("n2", "iptables", "[{remove: -P INPUT DROP}]")
    assert resolve(change, "network", "nodes", "n1", "firewall", "iptables") == [POLICY, TCP]


def test_fix_edits_an_acl():
    change = "network: {switches: {a: {acls: {guard: [{remove: {protocol: igmp, action: deny}}]}}}}"
    assert resolve(change, "network", "switches", "a", "acls", "guard") == [{"action": "permit"}]


@pytest.mark.parametrize(
    ("change", "message"),
    [
        ("timeline: [{remove: secnd}]", 'no inherited step matches "secnd"; did you mean "second"?'),
        ("timeline: [{remove: {at: 3s}}]", "the named steps are first, second"),
        ("timeline: [{replace: second}]", "invalid edit"),
        ("timeline: [{remove: null}]", "invalid edit"),
        ("timeline: [{remove: second, at: 5s}]", "invalid edit"),
        ("network: {links: [{remove: [a, c]}]}", "the links are [a, b], [b:p1, c], [b:p2, c]"),
        ("network: {links: [{remove: a}]}", "its two ends"),
        ("network: {links: [{remove: [b, c]}]}", "matches 2 links"),
        (rules("n", "iptables", "[{remove: -P INPUT DRP}]"), 'did you mean "-P INPUT DROP"?'),
        (rules("n", "nft", "[{remove: drop}]"), "no inherited rule"),
        (rules("pasted", "nft", "[{remove: drop}]"), "matches 2 rules"),
        (rules("n", "iptables", "[{replace: -P INPUT DROP, with: [a]}]"), "must be a string"),
    ],
)
def test_invalid_edit_gives_one_error_at_its_line(change, message):
    with pytest.raises(ScenarioError) as raised:
        resolve(change)
    (problem,) = raised.value.problems
    assert message in problem.message
    assert problem.line == BASE.count("\n") + 1


def test_layout_cannot_be_edited():
    base = "scenario: A chain\nnetwork: {switches: {sw: {count: 3}}, links: chain}\nvariants:\n"
    with pytest.raises(ScenarioError) as raised:
        resolve("network: {links: [{remove: [sw1, sw2]}]}", base=base, link="role: fix")
    (problem,) = raised.value.problems
    assert "layout" in problem.message


@pytest.mark.parametrize(
    ("switch", "vlans", "expected"),
    [
        ("a", "[10]", {"10": {}}),
        ("b", "[10, 30]", {"10": {}, "30": {}}),
        ("a", "{20: {mtu: null}, 30: {}}", {"10": {}, "20": {}, "30": {}}),
        ("a", "{20: null}", {"10": {}}),
    ],
)
def test_vlan_list_is_replaced_and_vlan_mapping_is_merged(switch, vlans, expected):
    change = f"network: {{switches: {{{switch}: {{vlans: {vlans}}}}}}}"
    assert resolve(change, "network", "switches", switch, "vlans") == expected


def test_lists_of_a_topology_are_edited_and_replaced(tmp_path):
    topology = tmp_path / "pair.topology.yaml"
    topology.write_text("topology: Pair\nnetwork: {switches: {a: {vlans: [10, 20]}, b: {}}, links: [[a, b]]}")
    base = f"scenario: Pair\ntopology: {topology}\nvariants:\n"
    base += "  fault: {role: fault, network: {switches: {a: {vlans: [10]}}}}\n"
    change = "network: {switches: {a: {vlans: {30: {}}}}, links: [{remove: [a, b]}]}"
    network = resolve(change, "network", base=base)
    assert (list(network["switches"]["a"]["vlans"]), network["links"]) == (["10", "30"], [])


@pytest.mark.parametrize("edit", ["add:", "replace: first, with:"])
def test_secret_in_the_file_of_an_edited_step_is_redacted(edit):
    step = "{at: 1s, linux: {on: n1, files: {/etc/app.conf: password = hunter2}}}"
    assert "hunter2" not in redact_scenario(f"{BASE}  fix: {{timeline: [{{{edit} {step}}}]}}\n")

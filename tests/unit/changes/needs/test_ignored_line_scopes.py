"""The lines that the model ignores, and the traffic that each may affect (docs/reference/change-rules.md)."""

import pytest

from _mcast_site.changes.needs.ignored_lines import IgnoredLines
from support.sites.editing import append
from support.tables import row
from tests.unit.changes.needs.three_nodes import add_to_card, add_to_port, bond, combined, interfaces, lag

PORT = "GigabitEthernet1/0/13"
OTHER_PORT = "GigabitEthernet1/0/11"


def ignored_lines(cluster, edit):
    state = cluster.state(edit)
    return state, IgnoredLines([state], cluster.site([edit]))


@pytest.mark.parametrize(
    ("setting", "selectors"),
    [
        row("an unknown option may drop anything", "frobnicate yes", ["ANY"]),
        row(
            "strict reverse path filtering drops packets",
            "post-up sysctl -w net.ipv4.conf.eno2.rp_filter=1",
            ["ANY"],
        ),
        row("loose filtering keeps a traced path", "post-up sysctl -w net.ipv4.conf.eno2.rp_filter=2", []),
        row(
            "an IPv6 parameter cannot affect IPv4",
            "post-up sysctl -w net.ipv6.conf.eno2.accept_dad=0",
            ["IPV6"],
        ),
        row(
            "a queue with a limit may drop packets",
            "post-up tc qdisc add dev eno2 root fq_codel limit 1",
            ["ANY"],
        ),
        row("a VRF has other routes", "vrf red", ["ANY"]),
    ],
)
def test_line_of_a_host_counts_unless_it_keeps_all_paths(cached_cluster, setting, selectors):
    state, lines = ignored_lines(cached_cluster, add_to_card("n3", "eno2", setting))
    found = lines.of_configuration(state.hosts["n3"].configuration)
    assert [line.selector.name for line in found] == selectors
    assert bool(lines) is bool(selectors)


@pytest.mark.parametrize(
    ("command", "has_ruleset"),
    [
        row("a rule in a built-in chain can be evaluated", "iptables -A INPUT -p tcp -j DROP", True),
        row("a rule in an unknown chain cannot", "iptables -A other -p tcp -j DROP", False),
    ],
)
def test_hook_concerns_the_whole_host_unless_its_rule_is_known(cached_cluster, command, has_ruleset):
    state, lines = ignored_lines(cached_cluster, add_to_card("n3", "eno2", f"post-up {command}"))
    (line,) = lines.of_configuration(state.hosts["n3"].configuration)
    assert (line.ruleset is not None, line.sources, line.scope.subjects) == (has_ruleset, (), set())


@pytest.mark.parametrize(
    ("interface", "command", "subjects"),
    [
        row("a step may run the hook of a card again", "eno2", "/usr/local/bin/tune", {"eno2"}),
        row("the hooks of the loopback concern the whole host", "lo", "/usr/local/bin/tune", set()),
        row("a firewall rule filters every interface", "eno2", "iptables -A INPUT -p tcp -j DROP", set()),
    ],
)
def test_hook_whose_result_is_recorded_is_limited_to_its_stanza(
    cached_cluster, monkeypatch, interface, command, subjects
):
    monkeypatch.setattr(f"{IgnoredLines.__module__}.has_settled_hooks", lambda *_: True)
    loopback = append(interfaces("n3"), "auto lo\niface lo inet loopback\n")
    hook = add_to_card("n3", interface, f"post-up {command}")
    state, lines = ignored_lines(cached_cluster, combined(loopback, hook))
    (line,) = lines.of_configuration(state.hosts["n3"].configuration)
    assert line.scope.subjects == subjects


ROUTED_FILTER = append(
    "sw.cfg",
    "ip access-list extended filter\n deny tcp any any eq 23\n permit ip any any\n"
    "interface Vlan20\n ip address 10.0.20.1 255.255.255.0\n ip access-group filter in\n",
)


@pytest.mark.parametrize(
    ("edit", "at_port", "elsewhere"),
    [
        row("an unknown global line", append("sw.cfg", "frobnicate\n"), ["ANY"], ["ANY"]),
        row("802.1X on one port", add_to_port(13, "authentication port-control auto"), ["SENDER"], []),
        row("a multicast filter", add_to_port(13, "ip igmp max-groups 1"), ["MULTICAST"], []),
    ],
)
def test_line_of_a_switch_applies_to_its_port_or_to_all_ports(cached_cluster, edit, at_port, elsewhere):
    state, lines = ignored_lines(cached_cluster, edit)
    switch = state.switches["sw"]
    assert [line.selector.name for line in lines.of_switch(switch, [OTHER_PORT, PORT])] == at_port
    assert [line.selector.name for line in lines.of_switch(switch, [OTHER_PORT])] == elsewhere


@pytest.mark.parametrize(
    ("edit", "expected"),
    [
        row("the list of a VLAN interface is known", ROUTED_FILTER, [(False, True)]),
        row(
            "a minimum of links matters only after a failure",
            combined(
                bond("802.3ad"),
                lag("active"),
                append("sw.cfg", "interface Port-channel1\n port-channel min-links 2\n"),
            ),
            [(True, False)],
        ),
        row("no step leaves a link silent for UDLD", add_to_port(13, "udld port aggressive"), []),
    ],
)
def test_line_of_a_switch_has_its_condition(cached_cluster, edit, expected):
    state, lines = ignored_lines(cached_cluster, edit)
    found = lines.of_configuration(state.switches["sw"].configuration)
    assert [(line.is_failover, line.vlan_filter is not None) for line in found] == expected

"""The lines of a switch that the model ignores, and their scopes (docs/reference/change-rules.md)."""

import pytest

from _mcast_site.changes.needs.ignored_lines import IgnoredLines
from _mcast_site.changes.needs.versions import resolve_versions
from support.sites.editing import append, sub, write
from support.tables import row
from tests.unit.changes.needs.collected_nodes import state_of
from tests.unit.changes.needs.three_nodes import N3_ON_SECOND_SWITCH, add_to_port, remove


def lines_by_text(site, name: str = "sw") -> dict[str, list]:
    """Return the entries for each ignored line of a switch, by the text of that line."""
    state = state_of(site)
    configuration = state.switches[name].configuration
    texts = {line.number: line.text.strip() for line in configuration.coverage.lines}
    found: dict[str, list] = {}
    for line in IgnoredLines([state], site).of_configuration(configuration):
        found.setdefault(texts.get(line.assumption.line, ""), []).append(line)
    return found


FEATURES = """\
frobnicate
ip igmp snooping frobnicate
ip access-list extended telnet
 deny tcp any any eq 23
 permit ip any any
ip access-list extended office
 deny tcp any any time-range night
 permit ip any any
ip access-list extended guests
 permit tcp any any eq 25
vlan access-map closed 10
 match ip address guests
 action drop
vlan access-map closed 20
 action forward
vlan filter closed vlan-list 20
vlan access-map unused 10
 match ip address guests
 action drop
vlan filter unused vlan-list 30
interface Vlan20
 ip address 10.0.20.1 255.255.255.0
 ip access-group office in
interface Vlan30
 ip address 10.0.30.1 255.255.255.0
 ip access-group telnet out
"""
PORT_SECURITY, MAX_GROUPS = "switchport port-security", "ip igmp max-groups 1"
FEATURE_EDITS = (append("sw.cfg", FEATURES), add_to_port(13, PORT_SECURITY), add_to_port(23, MAX_GROUPS))


@pytest.fixture(scope="module")
def catalyst(cached_cluster):
    return cached_cluster.site(FEATURE_EDITS)


@pytest.mark.parametrize(
    ("text", "selectors"),
    [
        row("an unknown statement may drop anything", "frobnicate", ["ANY"]),
        row("an unknown snooping option concerns multicast", "ip igmp snooping frobnicate", ["MULTICAST"]),
        row("a limit of groups concerns multicast", MAX_GROUPS, ["MULTICAST"]),
        row("port security concerns the senders of a port", PORT_SECURITY, ["SENDER"]),
        row("the line that applies a map counts", "vlan filter closed vlan-list 20", ["ANY"]),
        row("the definition of the map does not", "vlan access-map closed 10", []),
        row("a map for a VLAN that no node uses", "vlan filter unused vlan-list 30", []),
        row("the line that applies a list counts", "ip access-group office in", ["ANY"]),
        row("the entries of the list do not", "deny tcp any any time-range night", []),
        row("traffic may be routed to a VLAN without nodes", "ip access-group telnet out", ["ANY"]),
    ],
)
def test_line_is_listed_once_with_the_traffic_that_it_may_drop(catalyst, text, selectors):
    assert [line.selector.name for line in lines_by_text(catalyst).get(text, ())] == selectors


@pytest.mark.parametrize(
    ("text", "is_known"),
    [
        row("all entries of the list are known", "ip access-group telnet out", True),
        row("an entry with a time range may drop further packets", "ip access-group office in", False),
        row("the line applies no list", "frobnicate", False),
    ],
)
def test_filter_of_a_vlan_is_evaluated_only_if_it_is_complete(catalyst, text, is_known):
    (line,) = lines_by_text(catalyst)[text]
    assert (line.vlan_filter is not None, line.is_failover) == (is_known, False)


@pytest.mark.parametrize(
    ("ports", "expected"),
    [
        row("no port", [], []),
        row("the second port", [23], [MAX_GROUPS]),
        row("several ports", [11, 13, 23], [PORT_SECURITY, MAX_GROUPS]),
    ],
)
def test_global_lines_apply_beside_the_lines_of_some_ports(catalyst, ports, expected):
    state = state_of(catalyst)
    names = [f"GigabitEthernet1/0/{number}" for number in ports]
    lines = IgnoredLines([state], catalyst).of_switch(state.switches["sw"], names)
    texts = sorted(line.assumption.text for line in lines)
    assert texts == sorted(["frobnicate", "ip igmp snooping frobnicate", *expected])


def test_each_version_of_each_switch_has_its_own_lines(cached_cluster):
    old = [N3_ON_SECOND_SWITCH, append("sw2.cfg", "frobnicate\n")]
    sites = [cached_cluster.site(old), cached_cluster.site([*old, append("sw.cfg", "defrobnicate\n")])]
    before, after = resolve_versions(sites).states
    ignored = IgnoredLines([before, after, before], sites[0])
    texts = []
    for switch in (before.switches["sw"], before.switches["sw2"], after.switches["sw"]):
        lines = ignored.of_configuration(switch.configuration)
        texts.append([line.assumption.text for line in lines])
    assert texts == [[], ["frobnicate"], ["defrobnicate"]]
    assert ignored


def test_all_failover_lines_of_a_switch_are_listed(cached_cluster):
    lags = "".join(f"interface Port-channel{count}\n port-channel min-links {count}\n" for count in (2, 3))
    lines = lines_by_text(cached_cluster.site([append("sw.cfg", lags)]))
    assert {text: [line.is_failover for line in found] for text, found in lines.items()} == {
        "port-channel min-links 2": [True],
        "port-channel min-links 3": [True],
    }


def test_assumption_about_a_missing_vlan_is_not_an_ignored_line(cached_cluster):
    site = cached_cluster.site([sub("sw.cfg", "vtp mode transparent\nvlan 10\n", "")])
    assert lines_by_text(site) == {}


COMWARE = """\
#
 version 7.1.070, Release 6328
#
 sysname sw
#
vlan 10
#
vlan 20
#
interface GigabitEthernet1/0/1
 description n1 eno1
 port link-type hybrid
 undo port hybrid vlan 1
 port hybrid vlan 20 tagged
 port hybrid vlan 10 untagged
 port hybrid pvid vlan 10
#
interface GigabitEthernet1/0/2
 description n2 eno1
 port link-type hybrid
 port hybrid vlan 10 20 untagged
 port hybrid pvid vlan 10
#
return
"""


def test_hybrid_port_is_ignored_unless_it_behaves_like_a_trunk(cached_cluster):
    lines = lines_by_text(cached_cluster.site([write("sw.cfg", COMWARE)]))
    assert [line.scope.subjects for line in lines["port link-type hybrid"]] == [{"GigabitEthernet1/0/2"}]


JUNOS = """\
set system host-name sw
set vlans cluster vlan-id 10
set interfaces interface-range nodes member "ge-0/0/*"
set interfaces interface-range nodes unit 0 family ethernet-switching vlan members cluster
set interfaces ge-0/0/1 description "n1 eno1"
set interfaces ge-0/0/2 description "n2 eno1"
set interfaces ge-0/0/3 description "n3 eno1"
set frobnicate all
"""


def test_wildcard_of_a_port_range_drops_no_traffic(cached_cluster):
    assert list(lines_by_text(cached_cluster.site([write("sw.cfg", JUNOS)]))) == ["set frobnicate all"]


def nexus(name: str, peer: str, own: int, other: int) -> str:
    return (
        f"version 9.3(8)\nhostname {name}\nfeature vpc\nfeature lacp\nvlan 1,10,20\n"
        f"vpc domain 7\n  peer-keepalive destination 192.0.2.{other} source 192.0.2.{own}\n  frobnicate\n"
        "interface port-channel1\n  switchport mode trunk\n  vpc peer-link\n"
        f"interface Ethernet1/1\n  description {peer} Ethernet1/1\n  switchport mode trunk\n"
        "  channel-group 1 mode active\n"
        f"interface Ethernet1/2\n  description n{own} eno1\n  switchport access vlan 10\n"
        f"  switchport port-security\n"
    )


@pytest.mark.parametrize(
    ("has_peer", "expected"),
    [
        row("the model has the pair", True, {"switchport port-security"}),
        row("the peer is missing", False, {"vpc domain 7", "switchport port-security"}),
    ],
)
def test_mlag_domain_is_ignored_unless_the_peer_is_known(cached_cluster, has_peer, expected):
    edits = [write("sw.cfg", nexus("sw", "sw2", 1, 2)), write("sw2.cfg", nexus("sw2", "sw", 2, 1))]
    if not has_peer:
        edits.append(remove("sw2.cfg"))
    assert set(lines_by_text(cached_cluster.site(edits))) == expected

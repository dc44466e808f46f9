"""The lines of a host that the model ignores, and their scopes (docs/reference/change-rules.md)."""

from ipaddress import ip_network

import pytest

from _mcast_site.changes.needs.ignored_lines import IgnoredLines, stanza_of
from _mcast_site.changes.needs.versions import resolve_versions
from _mcast_site.collect.boot_scripts import BOOT_SCRIPTS
from _mcast_site.ingest.configs.read import read
from support.sites.editing import append, sub, write
from support.sites.recorded_interfaces import RULES
from support.tables import row
from tests.unit.changes.needs.collected_nodes import (
    OPEN_FIREWALL,
    WITHOUT_SWITCH,
    archive,
    from_files,
    state_of,
    working_cards,
)
from tests.unit.changes.needs.three_nodes import INTERFACES, add_to_card, combined, interfaces, remove


def lines_by_text(site) -> dict:
    """Return the ignored lines of the hosts, by their host and their text."""
    state = state_of(site)
    ignored = IgnoredLines([state], site)
    found = {}
    for name, host in state.hosts.items():
        texts = {line.number: line.text.strip() for line in host.configuration.coverage.lines}
        for line in ignored.of_configuration(host.configuration):
            found[name, texts[line.assumption.line]] = line
    return found


def settings(*lines: str) -> str:
    return "".join(f" {line}\n" for line in lines)


STOCK_INCLUDE, OTHER_INCLUDE = "source /etc/network/interfaces.d/*", "source /etc/network/extra/*"
BLACKHOLE = "post-up ip route add blackhole 10.9.0.0/16"
UNKNOWN_OPTION = "frobnicate yes"
PROMISCUOUS = "post-up ip link set eno2 promisc on"
LOOSE_FILTER = "post-up sysctl -w net.ipv4.conf.eno2.rp_filter=2"
LOOSE_FILTER_AND_SCRIPT = f"{LOOSE_FILTER}; /usr/local/bin/tune"
IPV6_SYSCTL = "post-up sysctl -w net.ipv6.neigh.eno2.retrans_time_ms=500"
IPV6_SOCKETS = "post-up sysctl -w net.ipv6.bindv6only=1"
IPV4_RULE, IPV6_RULE = (f"post-up {tool} -A INPUT -p tcp -j DROP" for tool in ("iptables", "ip6tables"))
ETHERNET_RULE = "post-up ebtables -A INPUT -p ARP -j DROP"
CONDITIONAL_RULE = "post-up test -e /run/closed && iptables -A INPUT -p udp -j DROP"
N3_SETTINGS = (
    UNKNOWN_OPTION,
    PROMISCUOUS,
    "clag-id 1",
    LOOSE_FILTER,
    LOOSE_FILTER_AND_SCRIPT,
    IPV6_SYSCTL,
    IPV6_SOCKETS,
    IPV4_RULE,
    IPV6_RULE,
    ETHERNET_RULE,
    CONDITIONAL_RULE,
    "vrf red",
)
BRIDGE = "auto vmbr0\niface vmbr0 inet manual\n bridge-ports eno3\n"
UNFLOODED = "bridge-multicast-flood off"


@pytest.fixture(scope="module")
def site_of_files(cached_cluster):
    edits = [
        WITHOUT_SWITCH,
        append(interfaces("n1"), f"{STOCK_INCLUDE}\n{OTHER_INCLUDE}\n"),
        append(interfaces("n2"), settings(BLACKHOLE)),
        append(interfaces("n3"), settings(*N3_SETTINGS)),
        append(interfaces("n3"), f"{BRIDGE}auto eno3\niface eno3 inet manual\n {UNFLOODED}\n"),
    ]
    return cached_cluster.site(edits)


@pytest.mark.parametrize(
    ("host", "text", "selector"),
    [
        row("the default file includes an empty folder", "n1", STOCK_INCLUDE, None),
        row("another folder may contain anything", "n1", OTHER_INCLUDE, "ANY"),
        row("the route lookup evaluates a blackhole", "n2", BLACKHOLE, None),
        row("an unknown option", "n3", UNKNOWN_OPTION, "ANY"),
        row("promiscuous mode cannot remove a path", "n3", PROMISCUOUS, None),
        row("a known option that may interrupt traffic", "n3", "clag-id 1", "ANY"),
        row("a harmless sysctl", "n3", LOOSE_FILTER, None),
        row("a script follows the harmless sysctl", "n3", LOOSE_FILTER_AND_SCRIPT, "ANY"),
        row("neighbour discovery concerns only IPv6", "n3", IPV6_SYSCTL, "IPV6"),
        row("bindv6only affects IPv4 clients", "n3", IPV6_SOCKETS, "ANY"),
        row("a VRF concerns all traffic", "n3", "vrf red", "ANY"),
        row("a port that does not flood multicast", "n3", UNFLOODED, "MULTICAST"),
    ],
)
def test_line_concerns_the_traffic_that_it_may_drop(site_of_files, host, text, selector):
    line = lines_by_text(site_of_files).get((host, text))
    assert (line and line.selector.name) == selector


@pytest.mark.parametrize(
    ("text", "subjects"),
    [
        row("a VRF concerns its member", "vrf red", {"eno2"}),
        row("flooding concerns its port", UNFLOODED, {"eno3"}),
        row("a script may change any interface", LOOSE_FILTER_AND_SCRIPT, set()),
    ],
)
def test_line_concerns_its_interface_or_the_whole_host(site_of_files, text, subjects):
    assert lines_by_text(site_of_files)["n3", text].scope.subjects == subjects


@pytest.mark.parametrize(
    ("text", "has_ruleset"),
    [
        row("iptables", IPV4_RULE, True),
        row("ip6tables", IPV6_RULE, True),
        row("ebtables is not evaluated", ETHERNET_RULE, False),
        row("the rule has a condition", CONDITIONAL_RULE, False),
        row("the line is not a hook", UNKNOWN_OPTION, False),
    ],
)
def test_only_a_plain_ip_rule_can_be_evaluated(site_of_files, text, has_ruleset):
    assert (lines_by_text(site_of_files)["n3", text].ruleset is not None) is has_ruleset


NOTIFY, TUNE, UNLISTED = (f"post-up /usr/local/bin/{name}" for name in ("notify", "tune", "unlisted"))
NOTIFY_AND_SHAPE = f"{NOTIFY}; tc qdisc add dev eno2 root tbf rate 1mbit burst 32kbit latency 400ms"
SHAPE_FIRST_CARD = "post-up tc qdisc add dev eno1 root tbf rate 1mbit"
FIRST_CARD_HOOK = "post-up /usr/local/bin/first"


@pytest.fixture(scope="module")
def site_of_archives(cached_cluster):
    """The archive of n3 records the results of its hooks, whereas that of n2 lacks the firewall."""
    hooks = settings(NOTIFY, TUNE, UNLISTED, SHAPE_FIRST_CARD, IPV4_RULE)
    summary = {BOOT_SCRIPTS: "/etc/network/interfaces 9:\n/etc/network/interfaces 10: route\n"}
    edits = [
        WITHOUT_SWITCH,
        add_to_card("n?", "eno1", FIRST_CARD_HOOK),
        append(interfaces("n?"), hooks),
        append(interfaces("n3"), f"{OTHER_INCLUDE}\n"),
        archive("n2", working_cards(2), summary),
        archive("n3", working_cards(3), summary, OPEN_FIREWALL),
    ]
    return from_files(cached_cluster.site(edits))


@pytest.mark.parametrize(
    ("host", "text", "subjects"),
    [
        row("the script changes no network state", "n2", NOTIFY, None),
        row("the script of another host is unknown", "n1", NOTIFY, set()),
        row("the script changes routes", "n2", TUNE, set()),
        row("the summary lacks the script", "n2", UNLISTED, set()),
        row("the archive records the result of a hook", "n3", TUNE, {"eno2"}),
        row("that hook is in the first stanza", "n3", FIRST_CARD_HOOK, {"eno1"}),
        row("a hook names another interface than its stanza", "n3", SHAPE_FIRST_CARD, {"eno1"}),
        row("a firewall rule filters every interface", "n3", IPV4_RULE, set()),
        row("an included file is not a hook", "n3", OTHER_INCLUDE, set()),
    ],
)
def test_archive_limits_the_scope_of_a_hook(site_of_archives, host, text, subjects):
    line = lines_by_text(site_of_archives).get((host, text))
    assert (line and line.scope.subjects) == subjects


def test_hook_of_a_later_version_is_compared_with_the_summary_of_old(cached_cluster):
    """The summary refers to the lines of OLD, so it must not be applied to the lines of NEW."""
    old = [
        WITHOUT_SWITCH,
        append(interfaces("n3"), settings(NOTIFY)),
        archive("n3", {BOOT_SCRIPTS: "/etc/network/interfaces 8:\n"}),
    ]
    inserted = sub(
        "n3/files/etc/network/interfaces", f" {NOTIFY}\n", settings(TUNE, NOTIFY, NOTIFY_AND_SHAPE)
    )
    sites = [cached_cluster.site(old), cached_cluster.site([*old, inserted])]
    states = resolve_versions(sites).states
    ignored = IgnoredLines(states, sites[0])
    numbers = []
    for state in states:
        lines = ignored.of_configuration(state.hosts["n3"].configuration)
        numbers.append([line.assumption.line for line in lines])
    assert numbers == [[], [8, 10]]


def test_node_without_files_has_no_ignored_lines(cached_cluster):
    site = cached_cluster.site([remove("n1"), append(interfaces("n3"), settings(UNKNOWN_OPTION))])
    state = state_of(site)
    ignored = IgnoredLines([state], site)
    assert [len(ignored.of_configuration(state.hosts[name].configuration)) for name in ("n1", "n3")] == [0, 1]


def test_routing_rule_is_limited_to_its_sources(cached_cluster):
    rules = (
        "100:\tfrom 10.0.20.0/24 lookup 100\n"
        "200:\tfrom all fwmark 0x1 lookup 200\n"
        "300:\tfrom 10.0.30.0/24 lookup 300\n"
        "300:\tfrom all lookup 300\n"
    )
    collected = archive("n3", working_cards(3), {"ip rule show": RULES + rules})
    lines = lines_by_text(cached_cluster.site([WITHOUT_SWITCH, collected]))
    assert [line.sources for line in lines.values()] == [(ip_network("10.0.20.0/24"),), (), ()]


def zoned_profile(node: str):
    """Configure a node with NetworkManager, and bind its card to a zone of firewalld."""
    text = (
        "[connection]\nid=eno1\ntype=ethernet\ninterface-name=eno1\nzone=internal\n"
        f"[ipv4]\nmethod=manual\naddress1=10.0.10.1{node[1]}/24\nrouting-rule1=priority 5 from all table 7\n"
    )
    path = f"{node}/etc/NetworkManager/system-connections/eno1.nmconnection"
    return combined(remove(interfaces(node)), write(path, text))


@pytest.fixture(scope="module")
def site_of_profiles(cached_cluster):
    edits = [
        WITHOUT_SWITCH,
        *map(zoned_profile, ("n1", "n2", "n3")),
        write("n2/etc/iptables/rules.v4", "*filter\n:INPUT ACCEPT [0:0]\n-A INPUT -p icmp -j DROP\nCOMMIT\n"),
        write("n3/etc/firewalld/zones/internal.xml", '<zone target="ACCEPT">\n</zone>\n'),
    ]
    return cached_cluster.site(edits)


@pytest.mark.parametrize(
    ("host", "text", "is_ignored"),
    [
        row("the host has no firewall files", "n1", "zone=internal", True),
        row("the host has only the files of another tool", "n2", "zone=internal", True),
        row("the zones are in the input", "n3", "zone=internal", False),
        row("the zones do not explain other lines", "n3", "routing-rule1=priority 5 from all table 7", True),
    ],
)
def test_zone_is_ignored_unless_the_files_of_firewalld_are_known(site_of_profiles, host, text, is_ignored):
    assert ((host, text) in lines_by_text(site_of_profiles)) is is_ignored


@pytest.mark.parametrize(
    ("number", "interface"),
    [
        row("no stanza precedes the line", 1, None),
        row("the first stanza", 4, "eno1"),
        row("the last line before the next stanza", 5, "eno1"),
        row("the last stanza", 8, "eno2"),
        row("a hook for another interface precedes the line", 10, "eno2"),
    ],
)
def test_line_belongs_to_the_preceding_stanza(number, interface):
    configuration = read(
        f"{OTHER_INCLUDE}\n{INTERFACES.format(3)}{settings(SHAPE_FIRST_CARD, TUNE)}", "n3/interfaces"
    )
    (line,) = (line for line in configuration.coverage.lines if line.number == number)
    assert stanza_of(configuration, line) == interface

"""Kernel settings, NAT and bridge rules withhold a pass only where they can affect a need."""

import pytest

from _mcast.errors import ExitCode
from _mcast_site.case.site_needs import SiteNeeds
from _mcast_site.changes.needs.assessment import Assessment
from _mcast_site.changes.needs.cablings.search import Cablings
from _mcast_site.changes.needs.predicted_health import early_nodes, translating_nodes
from _mcast_site.changes.planned.apply import apply_change
from _mcast_site.ingest.load import load_site
from _mcast_site.model.changes import HostCommands, SiteChange
from multicast_harness import check_change, rehearse
from support.sites.collected_sites import (
    INTERFACES,
    NODES,
    corosync_conf,
    interfaces_file,
    listings,
    write_fix,
    write_site,
)

pytestmark = pytest.mark.slow

SYSCTL_FILE, SYSCTL_LISTING = "/etc/sysctl.d/50-ipv6.conf", "sysctl -a"


def assess(folder, overrides):
    """Assess a site whose archives do not list the interfaces."""
    for number in NODES:
        overrides[number] |= dict.fromkeys(listings(number), "")
    site = load_site([write_site(folder, overrides=overrides)])
    return Assessment(Cablings([site, site]).old)


def with_ipv6(number):
    return interfaces_file(number) + f"iface eth1 inet6 static\n address fd00::{number}/64\n"


def ip6tables_nat(target):
    rule = f"-A POSTROUTING -p udp -j SNAT --to-source {target}"
    return {"ip6tables-save -c": f"*nat\n:POSTROUTING ACCEPT [0:0]\n{rule}\nCOMMIT\n"}


def nft_nat(family, rules):
    chain = f"type nat hook postrouting priority srcnat; policy accept;\n{rules}\n"
    return {"nft list ruleset": f"table {family} t {{\nchain c {{\n{chain}}}\n}}\n"}


@pytest.mark.parametrize(
    ("texts", "nodes"),
    [
        (ip6tables_nat("fd01::3"), {"n3"}),
        (ip6tables_nat("[fd01::3]:5405"), {"n3"}),
        (ip6tables_nat("fd00::3"), set()),
        (ip6tables_nat("fd00::1-fd00::9"), set()),
        (nft_nat("ip6", "meta l4proto udp snat to [fd01::3]-[fd01::4]:5405"), {"n3"}),
        (nft_nat("inet", "snat ip to 10.1.0.3\nsnat ip6 to fd01::3"), {"n3"}),
        (nft_nat("inet", "snat ip to 10.1.0.3"), set()),
    ],
)
def test_source_nat_breaks_an_ipv6_link_only_if_it_changes_the_address(tmp_path, texts, nodes):
    cluster = {"/etc/corosync/corosync.conf": corosync_conf().replace("10.0.0.", "fd00::")}
    overrides = {number: {INTERFACES: with_ipv6(number), **cluster} for number in NODES}
    overrides[3] |= texts
    assert translating_nodes(assess(tmp_path, overrides)) == nodes


@pytest.mark.parametrize(
    ("rule", "health"),
    [
        ('iifname "eth1" udp dport 5405 drop', "unknown"),
        ('iifname "eth1" udp dport 53 drop', "healthy"),
        ('iifname "tap*" drop', "healthy"),
        ('iifname "eth*" udp dport 5405 drop', "broken"),
    ],
)
def test_drop_on_some_uplinks_of_a_bridge_leaves_a_need_unknown(tmp_path, rule, health):
    overrides = {number: {} for number in NODES}
    chain = f"type filter hook input priority 0; policy accept;\n{rule}\n"
    overrides[3] = {
        INTERFACES: interfaces_file(3).replace("eth1", "br0") + " bridge_ports eth1 eth2\n bridge_stp on\n",
        "nft list ruleset": f"table bridge t {{\nchain c {{\n{chain}}}\n}}\n",
    }
    assert assess(tmp_path, overrides).needs["link0"].health == health


def write_disabling_site(folder, source, values):
    text = "".join(f"net.ipv6.conf.{scope}.disable_ipv6 = {value}\n" for scope, value in values.items())
    return write_site(folder, overrides={3: {source: text}})


@pytest.mark.parametrize(
    ("source", "values", "exit_code"),
    [
        (SYSCTL_FILE, {"all": 1}, ExitCode.UNVERIFIED),
        (SYSCTL_FILE, {"default": 1}, ExitCode.UNVERIFIED),
        (SYSCTL_FILE, {"all": 1, "eth1": 0}, ExitCode.PASSED),
        (SYSCTL_FILE, {"eth0": 1}, ExitCode.PASSED),
        (SYSCTL_LISTING, {"all": 0, "eth1": 1}, ExitCode.UNVERIFIED),
        (SYSCTL_LISTING, {"all": 1, "default": 1, "eth1": 0}, ExitCode.PASSED),
    ],
)
def test_new_ipv6_address_is_unverified_if_a_sysctl_disables_ipv6(tmp_path, source, values, exit_code):
    old = write_disabling_site(tmp_path / "old", source, values)
    new = write_fix(tmp_path / "new", {f"n{number}{INTERFACES}": with_ipv6(number) for number in NODES})
    assert check_change(old, new).exit_code == exit_code


@pytest.mark.parametrize(("version", "is_doubted"), [(4, False), (6, True)])
def test_disabled_ipv6_affects_only_the_rehearsal_of_ipv6_addresses(tmp_path, version, is_doubted):
    old = write_disabling_site(tmp_path / "old", SYSCTL_FILE, {"all": 1})
    edits = {}
    for number in NODES:
        with_ipv4 = interfaces_file(number) + f"iface eth1 inet static\n address 10.5.0.{number}/24\n"
        edits[f"n{number}{INTERFACES}"] = with_ipv6(number) if version == 6 else with_ipv4
    doubts = rehearse(old, write_fix(tmp_path / "new", edits), lab=False).open_doubts
    assert any(doubt.code == "disabled-ipv6" for doubt in doubts) is is_doubted


@pytest.mark.parametrize(
    ("match", "blocked"), [("-p udp --dport 5405", ["ssh", "api"]), ("-s 10.0.0.0/8", [])]
)
def test_effect_of_a_fix_lists_the_management_traffic_that_stays_blocked(tmp_path, match, blocked):
    rules = "*filter\n:INPUT ACCEPT [0:0]\n-A INPUT -s 10.0.0.0/8 -j DROP\nCOMMIT\n"
    texts = dict.fromkeys(("iptables-save -c", "/etc/iptables/rules.v4"), rules)
    site = load_site([str(write_site(tmp_path, [(1, 2), (3,)], {3: texts}))])
    opening = HostCommands(device="n3", commands=(f"iptables -I INPUT {match} -j ACCEPT",))
    effect = SiteNeeds(site).restored_needs(apply_change(SiteChange(edits=(opening,)), site))
    assert "link0" in effect.needs
    assert [need.name for need in effect.blocked] == blocked


def with_first_address(address):
    stanza = "iface eth1 inet static\n"
    return interfaces_file(3).replace(stanza, f"{stanza} address {address}/24\n{stanza}")


@pytest.mark.parametrize(
    ("transport", "first_address", "rule", "health"),
    [
        ("knet", "10.0.0.103", "masquerade", "broken"),
        ("knet", "10.5.0.3", "masquerade", "healthy"),
        ("knet", "10.0.0.103", "ip saddr 192.168.122.0/24 masquerade", "healthy"),
        ("knet", "10.0.0.103", "meta cpu 1 masquerade", "unknown"),
        ("udpu", "10.5.0.3", "masquerade", "healthy"),
        ("udpu", "10.5.0.3", "snat to 10.5.0.3", "unknown"),
        ("udp", "10.5.0.3", "masquerade", "unknown"),
        ("udp", "10.5.0.3", "ip saddr 192.168.122.0/24 masquerade", "healthy"),
    ],
)
def test_nat_affects_a_link_only_if_it_selects_another_source(
    tmp_path, transport, first_address, rule, health
):
    overrides = {number: {"/etc/corosync/corosync.conf": corosync_conf(transport)} for number in NODES}
    overrides[3] |= {INTERFACES: with_first_address(first_address), **nft_nat("ip", rule)}
    assert assess(tmp_path, overrides).needs["link0"].health == health


def test_new_primary_address_fails_behind_an_unchanged_masquerade_rule(tmp_path):
    old = write_site(tmp_path / "old", overrides={3: nft_nat("ip", 'oifname "eth1" masquerade')})
    new = write_fix(tmp_path / "new", {f"n3{INTERFACES}": with_first_address("10.0.0.103")})
    assert check_change(old, new).exit_code is ExitCode.FAILED


@pytest.mark.parametrize(("transport", "nodes"), [("udpu", {"n1", "n2"}), ("knet", set())])
def test_majority_starts_before_a_udpu_node_that_only_sends(tmp_path, transport, nodes):
    overrides = {number: {"/etc/corosync/corosync.conf": corosync_conf(transport)} for number in NODES}
    overrides[3]["iptables-save -c"] = "*filter\n:INPUT DROP [0:0]\nCOMMIT\n"
    assert early_nodes(assess(tmp_path, overrides)) == nodes

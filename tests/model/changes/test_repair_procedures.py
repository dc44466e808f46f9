"""Repairs of source NAT, of a fault on several healthy nodes, and of a cluster with an absent node."""

from dataclasses import replace

import pytest

from _mcast_site.case.site_needs import SiteNeeds
from _mcast_site.changes.needs.assessment import Assessment
from _mcast_site.changes.needs.cablings.search import Cablings
from _mcast_site.changes.needs.predicted_health import predict_pattern, translating_nodes
from _mcast_site.changes.planned.apply import apply_change
from _mcast_site.health.comparison import PROGRESS
from _mcast_site.ingest.load import load_site
from _mcast_site.model.changes import HostCommands, SiteChange
from _mcast_site.rollouts.procedures.ordering.procedures import with_outsiders_stopped
from _mcast_site.rollouts.procedures.ordering.search import Goal
from _mcast_site.rollouts.procedures.ordering.syntax import StepParser
from multicast_harness import diagnose_case, rehearse, write_fix
from support.sites.collected_sites import DOWN, INTERFACES, interfaces_file, listings, write_site

pytestmark = pytest.mark.slow

N3_ALONE = [(1, 2), (3,)]
SAVE = "iptables-save -c"
NAT = "*nat\n:POSTROUTING ACCEPT [0:0]\n-A POSTROUTING {}\nCOMMIT\n"
WIDE_RULE = "-s 10.0.0.0/8 -j SNAT --to-source 10.1.0.3"
IPTABLES = dict.fromkeys((SAVE, "/etc/iptables/rules.v4"), NAT.format(WIDE_RULE))
NFT_NAT = """\
table ip nat {
    chain post {
        type nat hook postrouting priority srcnat; policy accept;
        ip saddr 10.0.0.0/8 snat to 10.1.0.3
    }
}
"""
NFT = {"nft list ruleset": NFT_NAT, "/etc/nftables.conf": f"flush ruleset\n{NFT_NAT}"}
BYPASS = "iptables-nft -t raw -I OUTPUT -d 10.0.0.1,10.0.0.2 -p udp --dport 5405 -j CT --notrack"
NFT_BYPASS = (
    "nft add table inet untracked_cluster",
    "nft add chain inet untracked_cluster output '{ type filter hook output priority raw; }'",
    "nft add rule inet untracked_cluster output 'ip daddr { 10.0.0.1, 10.0.0.2 } udp dport 5405 notrack'",
)


def state_of(folder):
    site = load_site([folder])
    return Cablings([site, site]).old


def plan(folder, texts, commands):
    site = load_site([str(write_site(folder, N3_ALONE, {3: texts}))])
    return site, apply_change(SiteChange(edits=(HostCommands(device="n3", commands=commands),)), site)


@pytest.mark.parametrize(
    ("rule", "nodes"),
    [
        (WIDE_RULE, {"n3"}),
        (f"-o eth0 {WIDE_RULE}", set()),
        ("-j SNAT --to-source 10.0.0.3", set()),
        ("-j MASQUERADE", set()),
    ],
)
def test_source_nat_breaks_a_link_only_if_it_changes_the_address(tmp_path, rule, nodes):
    state = state_of(write_site(tmp_path, overrides={3: {SAVE: NAT.format(rule)}}))
    assert translating_nodes(Assessment(state)) == nodes


@pytest.mark.parametrize(
    ("texts", "commands", "is_doubted"),
    [
        (IPTABLES, (BYPASS,), False),
        (NFT, NFT_BYPASS, False),
        (IPTABLES, (BYPASS.replace("-p udp --dport 5405 ", ""),), True),
    ],
)
def test_saved_bypass_is_doubted_only_if_it_covers_other_traffic(tmp_path, texts, commands, is_doubted):
    site, change = plan(tmp_path / "old", texts, commands)
    assert "link0" in SiteNeeds(site).restored_needs(change).needs
    written = write_fix(change, tmp_path / "new")
    doubts = rehearse(written.old, written.new, lab=False).end_state.unverified
    assert any(doubt.line for doubt in doubts) is is_doubted


def test_bypass_that_no_file_can_store_is_not_written(tmp_path):
    _, change = plan(tmp_path, {SAVE: IPTABLES[SAVE]}, (BYPASS,))
    assert change.obstacles


def test_isolated_node_can_be_stopped_while_its_peers_are_repaired(tmp_path):
    rules = {SAVE: "*filter\n:INPUT ACCEPT [0:0]\n-A INPUT -s 10.0.0.3/32 -j DROP\nCOMMIT\n"}
    folders = write_site(tmp_path / "old", N3_ALONE, {1: rules, 2: rules}), write_site(tmp_path / "new")
    old, new = Cablings([load_site([folder]) for folder in folders]).versions.states
    procedure = with_outsiders_stopped(StepParser(old, new), old, Goal.of(new))
    running = [sorted(transition.after.running) for transition in procedure.transitions]
    assert running == [["n1", "n2"], ["n1", "n2"], ["n1", "n2", "n3"]]
    assert with_outsiders_stopped(StepParser(new, old), new, Goal.of(old)) is None


def test_absent_node_does_not_explain_a_stalled_ring(tmp_path):
    state = state_of(write_site(tmp_path))
    running = {node: config for node, config in state.running.items() if node != "n3"}
    pattern = predict_pattern(Assessment(replace(state, running=running, off=frozenset({"n3"}))))
    assert pattern.holds[PROGRESS]


def test_edit_that_no_search_has_tested_is_proposed_but_not_verified(tmp_path):
    texts = {INTERFACES: interfaces_file(3, starts=False), **listings(3, DOWN)}
    fix = diagnose_case(write_site(tmp_path, N3_ALONE, {3: texts}), lab=False).report.fix
    assert fix.change.edits
    assert not fix.is_verified

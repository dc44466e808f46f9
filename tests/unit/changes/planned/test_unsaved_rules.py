"""A fix keeps the running firewall rules that the collected rule file lacks."""

import pytest

import multicast_harness as mcast
from _mcast_site.case.site_needs import SiteNeeds
from _mcast_site.changes.planned.apply import apply_change
from _mcast_site.changes.planned.folder import planned_site
from _mcast_site.ingest.bundles.service_files import all_files
from _mcast_site.ingest.edited_archives import discarded_rules, saves_live_rules
from _mcast_site.ingest.live_commands import LIVE_FIREWALL, with_inserted_rule
from _mcast_site.ingest.load import load_site
from _mcast_site.model.changes import FilePatch, HostCommands, SiteChange
from _mcast_site.rollouts.procedures.prediction import predict_instructions
from support.sites.collected_sites import INTERFACES, interfaces_file, write_fix, write_site

RULES_V4, NFT_FILE = "/etc/iptables/rules.v4", "/etc/nftables.conf"
SAVE, LIST = "iptables-save -c", "nft list ruleset"
CLOSED = "*filter\n:INPUT ACCEPT [0:0]\n-A INPUT -p udp -j DROP\nCOMMIT\n"
JAIL = ":f2b-all - [0:0]\n-A f2b-all -s 192.0.2.9/32 -j DROP\n-A INPUT -j f2b-all\n"
WITH_JAIL = {RULES_V4: CLOSED, SAVE: CLOSED.replace("-A", f"{JAIL}-A")}
ACCEPT = "iptables -I INPUT -p udp --dport 5405 -j ACCEPT"
NFT = """\
table inet filter {
    chain input {
        type filter hook input priority 0; policy drop;
        meta l4proto { tcp, icmp } accept
    }
}
"""
WITH_INCLUDE = {NFT_FILE: f'flush ruleset\n{NFT}include "/etc/nftables.d/*.nft"\n', LIST: NFT}
NFT_ACCEPT = "nft insert rule inet filter input udp dport 5405 accept"
FLUSHING = {NFT_FILE: f"flush ruleset\n{NFT}", LIST: NFT}
DOCKER = "*filter\n:FORWARD DROP [0:0]\n:DOCKER - [0:0]\n-A FORWARD -i docker0 -j ACCEPT\nCOMMIT\n"
LIBVIRT = "table ip libvirt_network {\n chain guest_nat {\n  ip saddr 192.168.122.0/24 masquerade\n }\n}\n"
PART = "/etc/nftables.d/filter.nft"
IN_PARTS = {NFT_FILE: 'flush ruleset\ninclude "/etc/nftables.d/*.nft"\n', PART: NFT, LIST: NFT}


def plan(folder, texts, command):
    site = load_site([str(write_site(folder, [(1, 2), (3,)], {3: texts}))])
    return site, apply_change(SiteChange(edits=(HostCommands(device="n3", commands=(command,)),)), site)


def patched_paths(change):
    return {edit.path for edit in change.edits if isinstance(edit, FilePatch)}


@pytest.mark.slow
@pytest.mark.parametrize(
    ("texts", "command", "path"),
    [(WITH_JAIL, ACCEPT, RULES_V4), (WITH_INCLUDE, NFT_ACCEPT, NFT_FILE), (IN_PARTS, NFT_ACCEPT, PART)],
)
def test_rule_is_inserted_and_saved_without_a_reload(tmp_path, texts, command, path):
    site, change = plan(tmp_path, texts, command)
    assert patched_paths(change) == {path, LIVE_FIREWALL}
    assert "link0" in SiteNeeds(site).restored_needs(change).needs
    (step,) = predict_instructions(site, planned_site(change, site), lambda _: None).steps
    saving, insertion = (block.outline for block in step.commands[:2])
    assert [edit.path for edit in saving.edits] == [path]
    assert (saving.after, insertion.after) == ((), (command,))


def test_file_that_contains_all_rules_is_reloaded(tmp_path):
    _, change = plan(tmp_path, {RULES_V4: CLOSED, SAVE: CLOSED}, ACCEPT)
    assert patched_paths(change) == {RULES_V4}


def test_no_need_is_restored_if_an_included_rule_may_precede_the_new_rule(tmp_path):
    listing = NFT.replace("meta", "udp dport 5405 drop\n        meta")
    site, change = plan(tmp_path, WITH_INCLUDE | {LIST: listing}, NFT_ACCEPT)
    assert not SiteNeeds(site).restored_needs(change).needs


def test_file_with_a_further_edit_or_of_another_tool_needs_a_reload():
    saved = with_inserted_rule(CLOSED, ACCEPT)
    assert saves_live_rules(RULES_V4, CLOSED, saved, [ACCEPT])
    assert not saves_live_rules(RULES_V4, CLOSED, saved.replace("INPUT ACCEPT", "INPUT DROP"), [ACCEPT])
    assert not saves_live_rules("/etc/iptables/rules.v6", CLOSED, saved, [ACCEPT])


def test_exemption_from_an_unsaved_jail_edits_no_file(tmp_path):
    _, change = plan(tmp_path, WITH_JAIL, "iptables -I f2b-all -s 10.0.0.1 -j RETURN")
    assert not change.obstacles
    assert patched_paths(change) == {LIVE_FIREWALL}


@pytest.mark.slow
def test_saved_rule_raises_no_doubt_about_its_file_or_an_unrelated_script(tmp_path):
    texts = WITH_INCLUDE | {INTERFACES: interfaces_file(3) + " post-up /usr/local/sbin/tune\n"}
    old = write_site(tmp_path / "old", [(1, 2), (3,)], {3: texts})
    saved = with_inserted_rule(texts[NFT_FILE], NFT_ACCEPT)
    new = write_fix(tmp_path / "new", {f"n3{NFT_FILE}": saved, f"n3{LIVE_FIREWALL}": f"{NFT_ACCEPT}\n"})
    assert not mcast.check_change(old, new).unverified


@pytest.mark.slow
@pytest.mark.parametrize(("banned", "lines"), [("10.0.0.1", [4]), ("192.0.2.9", [])])
def test_ban_is_a_doubt_only_if_it_dropped_the_opened_traffic(tmp_path, banned, lines):
    texts = WITH_JAIL | {SAVE: WITH_JAIL[SAVE].replace("192.0.2.9", banned)}
    old = write_site(tmp_path / "old", [(1, 2), (3,)], {3: texts})
    new = write_fix(tmp_path / "new", {f"n3{LIVE_FIREWALL}": f"{ACCEPT}\n"})
    assert [entry.line for entry in mcast.check_change(old, new).unverified] == lines


@pytest.mark.parametrize(
    ("texts", "is_discarded"),
    [
        (FLUSHING | {"iptables-nft-save -c": DOCKER}, True),
        (FLUSHING | {"iptables-legacy-save -c": DOCKER}, False),
        (WITH_INCLUDE | {LIST: NFT + LIBVIRT}, True),
        (WITH_INCLUDE | {LIST: NFT + LIBVIRT.replace("libvirt_network", "included")}, False),
    ],
)
def test_flush_discards_the_rules_of_daemons_in_nftables(tmp_path, texts, is_discarded):
    site = load_site([write_site(tmp_path, overrides={3: texts})])
    file = next(member for member in all_files(site.inputs) if member.path == NFT_FILE)
    assert any(discarded_rules(site, file)) is is_discarded


@pytest.mark.slow
def test_new_rule_file_is_doubted_if_it_discards_the_rules_of_docker(tmp_path):
    old = write_site(tmp_path / "old", overrides={3: {SAVE: DOCKER}})
    new = write_fix(tmp_path / "new", {f"n3{RULES_V4}": "*filter\n:INPUT ACCEPT [0:0]\nCOMMIT\n"})
    assert [entry.line for entry in mcast.check_change(old, new).unverified] == [4]


def test_file_that_is_not_included_is_not_edited(tmp_path):
    _, change = plan(tmp_path, IN_PARTS | {NFT_FILE: 'include "/etc/nftables/*.nft"\n'}, NFT_ACCEPT)
    assert patched_paths(change) == {LIVE_FIREWALL}


@pytest.mark.slow
@pytest.mark.parametrize(("protocol", "is_doubted"), [("icmp", False), ("igmp", True)])
def test_included_file_is_doubted_unless_it_only_gains_the_live_rule(tmp_path, protocol, is_doubted):
    old = write_site(tmp_path / "old", [(1, 2), (3,)], {3: IN_PARTS})
    saved = with_inserted_rule(NFT, NFT_ACCEPT).replace("icmp", protocol)
    new = write_fix(tmp_path / "new", {f"n3{PART}": saved, f"n3{LIVE_FIREWALL}": f"{NFT_ACCEPT}\n"})
    assert bool(mcast.check_change(old, new).unverified) is is_doubted


@pytest.mark.slow
def test_unused_example_file_is_not_a_firewall(tmp_path):
    site = load_site([write_site(tmp_path, overrides={3: {"/etc/nftables/main.nft": NFT, LIST: ""}})])
    assert not SiteNeeds(site).unmet
    assert not site.evidence.rules

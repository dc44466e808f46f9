"""A diagnosis corrects or names the line that has caused a fault."""

import pytest

from _mcast_site.case.site_needs import SiteNeeds
from _mcast_site.changes.planned.description import changed_lines, saved_patches
from _mcast_site.changes.planned.files import PlannedFiles
from _mcast_site.changes.planned.peer_files import peer_patches
from _mcast_site.diagnosis.topics.firewall.cited_rules import cited_rules
from _mcast_site.ingest.load import load_site
from _mcast_site.model.patches import apply_hunks
from multicast_harness import diagnose_case
from support.sites.collected_sites import (
    INTERFACES,
    NODES,
    corosync_conf,
    interfaces_file,
    listings,
    write_site,
)
from support.sites.recorded_documents import nft
from support.sites.recorded_interfaces import link

SPLIT = [(1, 2), (3,)]
SAVE, RULES = "iptables-save -c", "/etc/iptables/rules.v4"
ACCEPT = "-p udp -m udp --dport 5405 -j ACCEPT"
WEB = "-p tcp -m tcp --dport 80 -j ACCEPT"
SNAT = "-s 10.0.0.0/8 -p udp -j SNAT --to-source 10.9.0.3"


def diagnose(folder, texts):
    return diagnose_case(write_site(folder, SPLIT, {3: texts}), within_s=0, lab=False)


def saved(*rules, table="filter", chain="INPUT"):
    lines = (f"-A {chain} {rule}" for rule in rules)
    return "\n".join((f"*{table}", f":{chain} ACCEPT [0:0]", *lines, "COMMIT", ""))


@pytest.mark.parametrize(
    ("texts", "count"),
    [
        ({SAVE: saved("-j REJECT", ACCEPT, WEB)}, 2),
        ({SAVE: saved("-p udp -j DROP", ACCEPT, WEB)}, 1),
        ({SAVE: saved(WEB, "-j REJECT")}, 0),
        ({SAVE: saved("-i eth1 -j DROP", ACCEPT)}, 0),
        ({"nft list ruleset": nft("reject", "udp dport 5405 accept")}, 1),
    ],
)
def test_cause_names_only_the_rules_that_no_packet_reaches(tmp_path, texts, count):
    case = diagnose(tmp_path, texts)
    (cited,) = cited_rules(case.reading.facts, case.reading.faults)
    assert len(cited.unreachable) == count
    assert all(rule.text in case.report.summary.cause for rule in cited.unreachable)


def test_rule_order_of_the_peers_keeps_the_final_reject(tmp_path):
    usual, wrong = saved(ACCEPT, WEB, "-j REJECT"), saved("-j REJECT", ACCEPT, WEB)
    overrides = {1: {RULES: usual}, 2: {RULES: usual}, 3: {RULES: wrong}}
    site = load_site([str(write_site(tmp_path, SPLIT, overrides))])
    patches = peer_patches(SiteNeeds(site).state, PlannedFiles(site), "n3")
    assert [apply_hunks(wrong, patch.hunks) for patch in patches] == [usual]


def with_nat_hook(match):
    hook = f" up iptables -t nat -A POSTROUTING {match} -j SNAT --to 10.9.0.3\n"
    return {INTERFACES: interfaces_file(3) + hook}


@pytest.mark.parametrize(
    ("files", "place"),
    [
        (with_nat_hook("-p udp -s '10.0.0.0/8'"), f"line 8 of {INTERFACES}"),
        ({RULES: saved(SNAT, table="nat", chain="POSTROUTING")}, f"line 3 of {RULES}"),
        (with_nat_hook("-s 10.200.0.0/24"), ""),
    ],
)
def test_nat_rule_that_the_fix_leaves_is_reported_with_its_line(tmp_path, files, place):
    case = diagnose(tmp_path, {SAVE: saved(SNAT, table="nat", chain="POSTROUTING"), **files})
    (remaining,) = case.report.fix.remaining
    assert place in remaining
    assert ("/etc/" in remaining) == bool(place)


def with_second_address(address, subnet, routes=""):
    return {
        "ip -j -d -s -s link show": "",
        "ip -j address show": "",
        "ip -d address": link("eth1", address="10.0.0.3/24", mac="02:00:00:00:03:01")
        + link("br9", "bridge stp_state 0", address=address, mac="02:00:00:00:03:09"),
        "ip route show table all": f"{routes}{subnet} dev br9 proto kernel scope link\n"
        "10.0.0.0/24 dev eth1 proto kernel scope link\n",
        INTERFACES: f"auto br9\niface br9 inet static\n address {address}\n bridge_ports none\n"
        "auto eth1\niface eth1 inet static\n address 10.0.0.3/24\n",
    }


@pytest.mark.parametrize("length", [24, 25])
def test_connected_route_is_removed_together_with_its_configured_address(tmp_path, length):
    change = diagnose(tmp_path, with_second_address(f"10.0.0.99/{length}", f"10.0.0.0/{length}")).change
    assert not change.obstacles
    assert changed_lines(saved_patches(change)) == (
        "- iface br9 inet static",
        f"- address 10.0.0.99/{length}",
        "+ iface br9 inet manual",
    )


def test_address_of_the_default_route_stays_and_the_temporary_fix_is_not_written(tmp_path):
    texts = with_second_address("10.0.0.99/24", "10.0.0.0/24", "default via 10.0.0.254 dev br9\n")
    change = diagnose(tmp_path, texts).change
    assert [edit.commands for edit in change.edits] == [("ip route del 10.0.0.0/24 dev br9",)]
    assert "10.0.0.99/24" in change.obstacles[0]


@pytest.mark.parametrize(
    ("entry", "message", "lines"),
    [
        ("", "failed to parse node address 'ring1'", ("+ 10.0.0.1 ring1",)),
        ("127.0.1.1 ring1\n", "", ("- 127.0.1.1 ring1", "+ 10.0.0.1 ring1")),
        ("", "parse error in config: Missing closing brace", ()),
    ],
    ids=["missing", "loopback", "other error"],
)
def test_unresolved_ring_name_gets_the_entry_of_the_peers(tmp_path, entry, message, lines):
    others = "10.0.0.2 ring2\n10.0.0.3 ring3\n"
    usual = {
        "/etc/corosync/corosync.conf": corosync_conf("udpu").replace("10.0.0.", "ring"),
        "/etc/hosts": f"10.0.0.1 ring1\n{others}",
    }
    overrides = dict.fromkeys(NODES, usual)
    overrides[3] = usual | {"/etc/hosts": entry + others}
    if message:
        overrides[3]["journalctl -u corosync"] = (
            f"2025-03-03T12:00:00+0000 n3 corosync[7]:   [MAIN  ] {message}\n"
        )
        overrides[3]["corosync-quorumtool -s"] = "Cannot initialize CMAP service\n"
    case = diagnose_case(write_site(tmp_path, SPLIT, overrides), within_s=0, lab=False)
    assert changed_lines(saved_patches(case.change)) == lines


def test_wrong_prefix_length_is_corrected_in_its_line(tmp_path):
    texts = {
        command: text.replace('"prefixlen": 24', '"prefixlen": 32') for command, text in listings(3).items()
    }
    texts[INTERFACES] = interfaces_file(3).replace("10.0.0.3/24", "10.0.0.3/32")
    lines = changed_lines(saved_patches(diagnose(tmp_path, texts).change))
    assert lines == ("- address 10.0.0.3/32", "+ address 10.0.0.3/24")

"""A firewall fix restores all needs that the faulty rule blocks, and a harmless block list is no fault."""

import shutil
from pathlib import Path

import pytest

from _mcast.errors import ExitCode
from _mcast_site.case.replica.scenario import omitted_rules
from _mcast_site.facts.hosts import ConfiguredInterface
from _mcast_site.ingest.load import load_site
from _mcast_site.model.changes import FilePatch
from multicast_harness import diagnose_case, rehearse, write_fix
from support.sites.collected_sites import INTERFACES, interfaces_file, write_site

pytestmark = pytest.mark.slow

LAYOUTS = Path(__file__).parents[3] / "support/layouts"
SPLIT = [(1, 2), (3,)]
IP_SET = {"ipset save": "create blocked hash:net family inet\nadd blocked 10.0.0.0/8\n"}


def iptables(*rules):
    text = "\n".join(("*filter", ":INPUT ACCEPT [0:0]", ":OUTPUT ACCEPT [0:0]", *rules, "COMMIT\n"))
    return dict.fromkeys(("iptables-save -c", "/etc/iptables/rules.v4"), text)


def nft_block_list(element):
    blocked = f"set blocked {{\ntype ipv4_addr\nflags interval\nelements = {{ {element} }}\n}}"
    chain = "chain inbound {\ntype filter hook input priority 0; policy accept;\nip saddr @blocked drop\n}"
    text = f"table inet host {{\n{blocked}\n{chain}\n}}\n"
    return {"nft list ruleset": text, "/etc/nftables.conf": f"flush ruleset\n{text}"}


def added_lines(case):
    (patch,) = (edit for edit in case.change.edits if isinstance(edit, FilePatch))
    return [line for hunk in patch.hunks for line in hunk.added]


def unmet_needs(case, old):
    planned = old.with_name("planned")
    write_fix(case.change, planned)
    return [need.name for need in rehearse(old, planned, lab=False).runbook.trial.unmet]


@pytest.mark.parametrize(
    ("texts", "is_verified"),
    [
        (iptables("-A INPUT -s 10.0.0.0/8 -j DROP"), True),
        (iptables("-A OUTPUT -d 10.0.0.0/8 -j DROP"), True),
        (iptables("-A INPUT -m set --match-set blocked src -j DROP") | IP_SET, False),
        (nft_block_list("10.0.0.0/8"), True),
    ],
)
def test_fix_opens_the_management_ports_only_for_the_peers(tmp_path, texts, is_verified):
    old = write_site(tmp_path / "old", SPLIT, {3: texts})
    case = diagnose_case([old], lab=False)
    assert case.report.fix.is_verified is is_verified
    assert not list(omitted_rules(case.fix))
    assert unmet_needs(case, old) == []
    assert all("10.9.0.1" in line for line in added_lines(case) if "tcp" in line)


@pytest.mark.parametrize("file", ["cluster.fw", "pve2/etc/pve/nodes/pve2/host.fw"])
def test_fix_of_a_proxmox_firewall_restores_all_needs(tmp_path, file):
    old = shutil.copytree(LAYOUTS / "homelab-single-nic", tmp_path / "old")
    (old / "cluster.fw").write_text("[OPTIONS]\nenable: 1\n")
    (old / file).parent.mkdir(parents=True, exist_ok=True)
    with (old / file).open("a") as stream:
        stream.write("[RULES]\nIN DROP -source 192.168.0.0/16\nOUT DROP -dest 192.168.0.0/16\n")
    case = diagnose_case([old], lab=False)
    assert unmet_needs(case, old) == []
    assert {line.split()[-1] for line in added_lines(case)} == {"5405", "22", "8006"}
    assert {entry.code for entry in omitted_rules(case.fix)} == {"not-simulated"}


def test_fix_is_not_verified_if_a_separate_rule_blocks_ssh(tmp_path):
    texts = iptables("-A INPUT -p udp -j DROP", "-A INPUT -p tcp --dport 22 -j DROP")
    old = write_site(tmp_path / "old", SPLIT, {3: texts})
    case = diagnose_case([old], lab=False)
    assert not case.report.fix.is_verified
    assert unmet_needs(case, old) == ["ssh"]
    assert diagnose_case([old], lab=False, ignore_needs=["ssh"]).report.fix.is_verified


def write_switch(folder, querier):
    lines = ["hostname sw1", *querier, "vlan 10"]
    for number in (1, 2, 3):
        lines += [f"interface GigabitEthernet1/0/{number}", f" description n{number} eth1"]
        lines += [" switchport access vlan 10", " switchport mode access"]
    lines += ["interface Vlan10", " ip address 10.0.0.250 255.255.255.0", "end\n"]
    (folder / "sw1.cfg").write_text("\n".join(lines))


def test_fix_accepts_only_igmp_and_the_multicast_of_the_cluster(tmp_path):
    texts = iptables("-A INPUT -m addrtype --dst-type MULTICAST -j DROP")
    write_switch(write_site(tmp_path, SPLIT, {3: texts}, "udp"), ["ip igmp snooping querier"])
    assert added_lines(diagnose_case([tmp_path], lab=False)) == [
        "-A INPUT -p igmp -j ACCEPT",
        "-A INPUT -m addrtype --dst-type MULTICAST -p udp --dport 5405 -j ACCEPT",
    ]


@pytest.mark.parametrize(
    ("querier", "is_healthy"),
    [
        (["ip igmp snooping querier"], True),
        (["ip igmp snooping querier", "ip igmp snooping querier address 192.168.14.177"], False),
        ([], False),
    ],
)
def test_block_list_is_harmless_if_the_querier_has_another_address(tmp_path, querier, is_healthy):
    write_site(tmp_path, overrides={3: nft_block_list("192.168.14.177")}, transport="udp")
    write_switch(tmp_path, querier)
    assert (diagnose_case([tmp_path], lab=False).exit_code is ExitCode.PASSED) is is_healthy


@pytest.mark.parametrize(("pattern", "is_read"), [("*.cfg", False), ("*", True)])
def test_backup_file_is_read_only_if_a_source_line_includes_it(tmp_path, pattern, is_read):
    texts = {
        INTERFACES: f"{interfaces_file(3)}source {INTERFACES}.d/{pattern}\n",
        f"{INTERFACES}.d/old.cfg.bak": "auto eth7\niface eth7 inet static\n address 10.7.0.3/24\n",
    }
    facts = load_site([write_site(tmp_path, overrides={3: texts})]).outputs().facts
    assert any(isinstance(fact, ConfiguredInterface) and fact.name == "eth7" for fact in facts) is is_read

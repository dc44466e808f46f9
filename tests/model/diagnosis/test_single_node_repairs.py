"""Written fixes for faults that cut off one node: its files, its key, its port, or a duplicate address."""

import hashlib
import json
import subprocess
from pathlib import Path

import pytest

from _mcast.assumptions import AssumptionCode
from _mcast_site.changes.change_check.hosts.name_resolution import name_findings
from _mcast_site.changes.change_check.inputs.snapshot_files import read_snapshots
from _mcast_site.ingest.bundles import InputFileError
from _mcast_site.model.changes import AddressRemoval, KeyCopy
from _mcast_site.rollouts.procedures.instructions.model import CommandKind
from multicast_harness import diagnose_case, rehearse, write_fix
from support.sites import collected_sites
from support.sites.collected_sites import NODES, corosync_conf, listings, write_site

pytestmark = pytest.mark.slow

CONFIG, KEY = "/etc/corosync/corosync.conf", "/etc/corosync/authkey"
ENCRYPTED = corosync_conf().replace("cipher: none", "cipher: aes256").replace("hash: none", "hash: sha256")
USUAL_KEY, OTHER_KEY = b"usual key", b"other key"
FOREIGN_MAC = "52:54:00:00:00:09"


@pytest.fixture(autouse=True)
def _in_temporary_folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


def diagnose(nodes):
    """Diagnose a cluster in which n3 is alone, and write its fix."""
    case = diagnose_case([write_site(Path("old"), [(1, 2), (3,)], nodes)], lab=False)
    write_fix(case.change, "new")
    return case


def predicted_steps():
    """Return the steps of the written fix, which must heal a start that has the observed fault."""
    result = rehearse("old", "new", lab=False)
    assert result.need_states[0] == ("quorum", "broken", "healthy")
    assert AssumptionCode.START_MISMATCH not in {entry.code for entry in result.assumptions}
    assert not [finding for finding in result.unapplied if finding.file]
    return result.runbook.steps


def with_version(version):
    return ENCRYPTED.replace("totem {", f"totem {{\n config_version: {version}")


@pytest.mark.parametrize("version", [4, 5])
def test_differing_corosync_conf_changes_only_on_its_node(version):
    nodes = {number: {CONFIG: with_version(4)} for number in NODES}
    nodes[3] = {CONFIG: with_version(version).replace("aes256", "aes128")}

    case = diagnose(nodes)

    assert [edit.device for edit in case.change.edits] == ["n3"]
    assert Path(f"new/n3{CONFIG}").read_text() == with_version(4)
    assert f"{CONFIG}:6" in case.report.summary.cause
    for step in predicted_steps():
        assert {block.devices for block in step.commands} == {("n3",)}


def test_zero_ttl_on_one_node_breaks_the_start_of_a_rehearsal():
    usual = corosync_conf("udp").replace("totem {", "totem {\n interface {\n  ringnumber: 0\n  ttl: 1\n }")
    nodes = {number: {CONFIG: usual} for number in NODES}
    nodes[3] = {CONFIG: usual.replace("ttl: 1", "ttl: 0")}

    assert [edit.device for edit in diagnose(nodes).change.edits] == ["n3"]
    assert predicted_steps()


def nodes_with_other_key():
    nodes = {}
    for number, key in zip(NODES, (USUAL_KEY, USUAL_KEY, OTHER_KEY), strict=True):
        fingerprint = hashlib.sha256(b"mcast-collect\0" + key).hexdigest()[:8]
        identity = {"host": f"n{number}", "processes": [], "boot_id": "", "authkey_fingerprint": fingerprint}
        nodes[number] = {CONFIG: ENCRYPTED, "mcast collect": json.dumps(identity)}
    return nodes


def run_locally(block):
    """Run a block on the local file "key", with a stub for scp that copies the file "remote"."""
    script = "\n".join(('scp() { cp remote "$3"; }', *block.lines)).replace(KEY, "key")
    return subprocess.run(["bash", "-c", script], check=False, timeout=30).returncode


def test_differing_key_is_copied_only_if_it_has_the_recorded_fingerprint():
    assert diagnose(nodes_with_other_key()).change.edits == (KeyCopy(device="n3", source="n1"),)
    copy, restart = predicted_steps()
    assert restart.text == "restart corosync on n3"
    Path("key").write_bytes(OTHER_KEY)

    Path("remote").write_bytes(b"unexpected key")
    assert run_locally(copy.commands[0]) != 0
    assert Path("key").read_bytes() == OTHER_KEY
    Path("remote").write_bytes(USUAL_KEY)
    assert run_locally(copy.commands[0]) == run_locally(copy.commands[0]) == 0
    assert Path("key").read_bytes() == USUAL_KEY
    assert run_locally(copy.undo[0]) == 0
    assert Path("key").read_bytes() == OTHER_KEY


def test_differing_key_is_an_obstacle_if_the_fix_does_not_replace_it():
    diagnose(nodes_with_other_key())
    Path("new/n3/corosync-key.source").unlink()
    assert rehearse("old", "new", lab=False).runbook.steps[0].instructions.obstacles


@pytest.mark.parametrize("source", ["n3", "n9"])
def test_source_without_the_usual_key_is_rejected(source):
    diagnose(nodes_with_other_key())
    Path("new/n3/corosync-key.source").write_text(source)
    with pytest.raises(InputFileError):
        rehearse("old", "new", lab=False)


def nodes_with_foreign_neighbour():
    nodes = {}
    for number in NODES:
        cards = json.loads(listings(number)["ip -j address show"])
        cards[1] |= {"link_type": "ether", "address": f"02:00:00:00:00:0{number}"}
        table = ""
        for peer in sorted(set(NODES) - {number}):
            mac = FOREIGN_MAC if peer == 3 else f"02:00:00:00:00:0{peer}"
            table += f"10.0.0.{peer} dev eth1 lladdr {mac} REACHABLE\n"
        nodes[number] = dict.fromkeys(("ip -j -d -s -s link show", "ip -j address show"), json.dumps(cards))
        nodes[number]["ip neighbour show"] = table
    return nodes


def test_duplicate_address_is_removed_before_the_peers_flush_their_entries():
    case = diagnose(nodes_with_foreign_neighbour())
    assert case.change.edits == (AddressRemoval(device="n3", address="10.0.0.3", mac=FOREIGN_MAC),)
    (step,) = predicted_steps()
    removal, flush, *_ = step.commands
    assert removal.kind is CommandKind.MANUAL
    assert (flush.devices, flush.lines) == (("n1", "n2"), ("ip neighbour flush to 10.0.0.3",))


@pytest.mark.parametrize("line", ["10.0.0.3 52:54:00:00:00:01", "10.0.0.2 02:00:00:00:00:02", "text"])
def test_removal_of_a_duplicate_that_no_archive_shows_is_rejected(line):
    diagnose(nodes_with_foreign_neighbour())
    Path("new/n3/duplicate-addresses.remove").write_text(line)
    with pytest.raises(InputFileError):
        rehearse("old", "new", lab=False)


def test_ban_that_also_blocks_ssh_is_removed_instead_of_bypassed():
    ban = "-A INPUT -s 10.0.0.0/8 -j DROP"
    nodes = {}
    for number in NODES:
        rules = ["*filter", ":INPUT ACCEPT [0:0]", "-A INPUT -i lo -j ACCEPT", "COMMIT\n"]
        if number == 3:
            rules.insert(3, ban)
        nodes[number] = dict.fromkeys(("/etc/iptables/rules.v4", "iptables-save -c"), "\n".join(rules))
    (patch,) = diagnose(nodes).change.edits
    assert [(hunk.removed, hunk.added) for hunk in patch.hunks] == [((ban,), ())]


@pytest.mark.parametrize(("looked_up", "doubts"), [("10.0.0.33", 0), ("10.0.0.44", 1)])
def test_collected_lookup_is_outdated_only_if_it_repeats_the_edited_hosts_file(looked_up, doubts):
    nodes = {number: {"/etc/hosts": "10.0.0.3 n3\n"} for number in NODES}
    nodes[2] = {"/etc/hosts": "10.0.0.33 n3\n", "getent hosts n3": f"{looked_up} n3\n"}
    old = write_site(Path("old"), overrides=nodes)
    new = collected_sites.write_fix(Path("new"), {"n2/etc/hosts": "10.0.0.3 n3\n"})
    assert len(list(name_findings(*read_snapshots(old, new)))) == doubts


def test_igmp_filter_of_all_ports_is_removed_although_no_port_differs():
    switch = "version 15.2\nhostname sw1\nip igmp snooping querier\nvlan 20\n"
    switch += "ip igmp profile 7\n permit\n range 239.255.0.0 239.255.255.255\n"
    for number in NODES:
        switch += f"interface GigabitEthernet1/0/{number}\n description n{number} eth1\n"
        switch += " switchport access vlan 20\n switchport mode access\n ip igmp filter 7\n"
    old = write_site(Path("old"), [(1,), (2,), (3,)], transport="udp")
    (old / "sw1.cfg").write_text(switch + "interface Vlan20\n ip address 10.0.0.250 255.255.255.0\nend\n")
    change = diagnose_case([old], lab=False, within_s=3600).change
    commands = [line.strip() for line in change.switch_commands("sw1").commands]
    assert commands.count("no ip igmp filter 7") == len(NODES)
    assert not change.obstacles


@pytest.mark.parametrize(("state", "off"), [("STALE", {"n3"}), ("REACHABLE", set())])
def test_uncollected_node_that_left_a_multicast_ring_is_off_unless_it_answers_arp(state, off):
    messages = (
        "A processor failed, forming new configuration.",
        "A new membership (1.11) was formed. Members left: 3",
    )
    nodes = {}
    for number in (1, 2):
        log = "".join(f"Mar 02 10:00:00 n{number} corosync[9]:   [TOTEM ] {text}\n" for text in messages)
        table = f"10.0.0.3 dev eth1 lladdr 02:00:00:00:00:03 {state}\n"
        nodes[number] = {"journalctl -u corosync": log, "ip neighbour show": table}
    old = write_site(Path("old"), [(1, 2)], nodes, "udp")
    result = rehearse(old, collected_sites.write_fix(Path("new"), {}), lab=False)
    assert result.runbook.trial.results[0].slot.transition.after.off == off


def test_switch_gets_a_querier_if_only_the_logs_show_that_it_needs_one():
    switch = "! device: sw1 (DCS-7050TX-48, EOS-4.28.3M)\nhostname sw1\nvlan 20\n"
    nodes = {}
    for number in NODES:
        switch += f"interface Ethernet{number}\n   description n{number} eth1\n   switchport access vlan 20\n"
        prefix = f"n{number} corosync[9]:   [TOTEM ]"
        log = f"Mar 02 10:00:00 {prefix} Initializing transport (UDP/IP Multicast).\n"
        log += "".join(f"Mar 02 10:04:{second} {prefix} Retransmit List: 16 17\n" for second in range(25, 60))
        nodes[number] = {"journalctl -u corosync": log}
    old = write_site(Path("old"), overrides=nodes, transport="udp")
    (old / "sw1.cfg").write_text(switch + "interface Vlan20\n   ip address 10.0.0.250/24\nend\n")

    change = diagnose_case([old], lab=False, within_s=3600).change

    assert [edit.device for edit in change.edits] == ["sw1"]
    assert "ip igmp snooping vlan 20 querier" in change.switch_commands("sw1").commands


def without_ring_address():
    cards = json.loads(listings(3)["ip -j address show"])
    cards[1]["addr_info"] = []
    cards.append({"ifname": "lo", "flags": ["LOOPBACK", "UP", "LOWER_UP"], "mtu": 65536, "addr_info": []})
    return dict.fromkeys(("ip -j address show", "ip -j -d -s -s link show"), json.dumps(cards))


def test_node_without_its_ring_address_keeps_its_management_network():
    diagnose({3: without_ring_address()})

    assert ("SSH between nodes", "healthy", "healthy") in rehearse("old", "new", lab=False).need_states


def test_profile_whose_dhcp_request_timed_out_becomes_static_and_is_activated():
    path = "/etc/NetworkManager/system-connections/eth1.nmconnection"
    profile = "[connection]\nid=eth1\ntype=ethernet\ninterface-name=eth1\n[ipv4]\naddress1=10.0.0.3/24\n"
    management = profile.replace("eth1", "eth0").replace("10.0.0.3/24", "10.9.0.3/24,10.9.0.254")
    outputs = without_ring_address() | {path.replace("eth1", "eth0"): f"{management}method=manual\n"}

    diagnose({3: {collected_sites.INTERFACES: "", path: f"{profile}method=auto\n", **outputs}})

    assert Path(f"new/n3{path}").read_text() == f"{profile}method=manual\n"
    (step,) = predicted_steps()
    assert any("connection up" in "\n".join(block.lines) for block in step.commands)


def test_cause_cites_the_wrong_vlan_but_not_a_reformatted_vlan_list():
    old = write_site(Path("old"), [(1, 2), (3,)])
    text = "!Command: show running-config\nhostname nx1\nvlan 1,20,30\n"
    for number, vlan in zip(NODES, (20, 20, 30), strict=True):
        text += f"interface Ethernet1/{number}\n description n{number} eth1\n switchport access vlan {vlan}\n"
    (old / "nx1.cfg").write_text(text)

    cause = diagnose_case([old], lab=False).report.summary.cause

    assert "nx1.cfg:12" in cause
    assert "nx1.cfg:3" not in cause

"""The archives settle the doubts about a repair, or show what it would discard."""

import json
from ipaddress import ip_address

import pytest

from _mcast.assumptions import AssumptionCode
from _mcast.errors import ExitCode
from _mcast_site.changes.needs.assessment import Assessment
from _mcast_site.changes.needs.cablings.search import Cablings
from _mcast_site.changes.needs.membership_filters import membership_filter
from _mcast_site.changes.needs.start_state.start_comparison import agrees_with_evidence
from _mcast_site.changes.planned.apply import apply_change
from _mcast_site.ingest.load import load_site
from _mcast_site.model.changes import FilePatch, HostCommands, SiteChange
from _mcast_site.rollouts.rehearsal.host_links import host_table
from _mcast_site.rollouts.rehearsal.scenario import _group_address_arguments
from multicast_harness import check_change, rehearse
from support.sites.collected_sites import (
    DOWN,
    INTERFACES,
    NO_CARRIER,
    NODES,
    WORKING,
    corosync_conf,
    interfaces_file,
    listings,
    write_fix,
    write_site,
)

pytestmark = pytest.mark.slow

N3_ALONE = [(1, 2), (3,)]
RULES = "*filter\n:INPUT ACCEPT [0:0]\n{}COMMIT\n"
RULE_FILE = "/etc/iptables/rules.v4"
RESTORE = f"iptables-restore < {RULE_FILE}"
UNCOLLECTED = "iptables-restore < /etc/iptables.rules"
ACCEPT_COROSYNC = "-A INPUT -p udp --dport 5405 -j ACCEPT\n"
DROP_UDP = "-A INPUT -p udp -j DROP\n"
MONITORING = "-A INPUT -p tcp --dport 5665 -j ACCEPT\n"


def start_of(folder):
    site = load_site([folder])
    return Cablings([site, site]).old, site


def with_cards(**cards):
    """Return the listings of n3 with further interfaces, which have the given flags."""
    texts = listings(3)
    entries = json.loads(texts["ip -j address show"])
    for name, flags in cards.items():
        entries.append({"ifname": name, "flags": flags, "mtu": 1500, "addr_info": []})
    return texts | dict.fromkeys(("ip -j address show", "ip -j -d -s -s link show"), json.dumps(entries))


def write_trees(folder, files, transport="knet"):
    """Write a site without archives. ``files`` replaces the files of n3."""
    for number in NODES:
        texts = {INTERFACES: interfaces_file(number), "/etc/corosync/corosync.conf": corosync_conf(transport)}
        for name, text in (texts | files if number == 3 else texts).items():
            path = folder / f"n{number}{name}"
            path.parent.mkdir(parents=True, exist_ok=True)
            path.write_text(text)
    return folder


def test_evidence_selects_a_default_that_only_the_firewalls_bring_into_use(tmp_path):
    rules = {"iptables-save -c": RULES.format("-A INPUT -p igmp -j DROP\n")}
    write_site(tmp_path, [(1,), (2,), (3,)], dict.fromkeys(NODES, rules), transport="udp")
    switch = "! device: sw1 (DCS-7050TX-48, EOS-4.28.3M)\nhostname sw1\nip igmp snooping vlan 20 querier\n"
    switch += "ip igmp snooping vlan 20 querier address 10.0.0.254\nvlan 20\n"
    for number in NODES:
        switch += f"interface Ethernet{number}\n   description n{number} eth1\n   switchport access vlan 20\n"
    (tmp_path / "sw1.cfg").write_text(switch + "end\n")

    state, site = start_of(tmp_path)

    assert state.setting.conditions.default is not None
    assert agrees_with_evidence(state, site)


@pytest.mark.parametrize(
    ("hook", "is_doubted"),
    [("ethtool --set-eee eth1 eee off || true", False), ("ethtool -s eth1 speed 100 autoneg off", True)],
)
def test_unchanged_hook_on_a_repaired_path_is_doubted_unless_it_only_tunes(tmp_path, hook, is_doubted):
    line = f" post-up {hook}\n"
    texts = {INTERFACES: interfaces_file(3, starts=False) + line, **listings(3, DOWN)}
    old = write_site(tmp_path / "old", N3_ALONE, {3: texts})
    new = write_fix(tmp_path / "new", {f"n3{INTERFACES}": interfaces_file(3) + line})
    doubts = check_change(old, new, lab=False).unverified
    assert any("ethtool" in entry.text for entry in doubts) is is_doubted


@pytest.mark.parametrize(
    ("old_flags", "new_port", "is_loss"),
    [
        (NO_CARRIER, "eth3", False),
        (WORKING, "eth3", True),
        (NO_CARRIER, "eth4", True),
        (NO_CARRIER, "none", True),
    ],
)
def test_replacing_an_unplugged_bridge_port_is_not_a_loss(tmp_path, old_flags, new_port, is_loss):
    text = interfaces_file(3) + "".join(f"iface eth{number} inet manual\n" for number in (2, 3, 4))
    text += "auto br0\niface br0 inet manual\n bridge_ports {}\n"
    cards = with_cards(eth2=old_flags, eth3=WORKING, eth4=NO_CARRIER)
    old = write_site(tmp_path / "old", overrides={3: {INTERFACES: text.format("eth2"), **cards}})
    new = write_fix(tmp_path / "new", {f"n3{INTERFACES}": text.format(new_port)})
    assert (check_change(old, new, lab=False).exit_code is ExitCode.FAILED) is is_loss


@pytest.mark.parametrize("port", ["eth1", "none"])
def test_replica_builds_the_bridge_on_which_it_joins_the_group(tmp_path, port):
    text = interfaces_file(3).replace("eth1", "br0") + f" bridge_ports {port}\n"
    state, _ = start_of(write_trees(tmp_path, {INTERFACES: text}, transport="udp"))
    assert _group_address_arguments(state, "n3", state.config)[-1] in host_table(state.hosts["n3"], ()).links


def test_fix_adds_a_missing_prefix_length(tmp_path):
    text = interfaces_file(3).replace("10.0.0.3/24", "10.0.0.3")
    site = load_site([write_trees(tmp_path, {INTERFACES: text})])
    edit = HostCommands(device="n3", commands=("ip address add 10.0.0.3/24 dev eth1",))
    change = apply_change(SiteChange(edits=(edit,)), site)
    (patch,) = (edit for edit in change.edits if isinstance(edit, FilePatch))
    assert [hunk.added for hunk in patch.hunks] == [(" address 10.0.0.3/24",)]


@pytest.mark.parametrize(("recorded_length", "is_doubted"), [(32, False), (8, True)])
def test_archive_settles_a_removed_address_without_a_prefix_length(tmp_path, recorded_length, is_doubted):
    entry = '"10.0.0.3", "prefixlen": {}'
    texts = {INTERFACES: interfaces_file(3).replace("10.0.0.3/24", "10.0.0.3")}
    for command, text in listings(3).items():
        texts[command] = text.replace(entry.format(24), entry.format(recorded_length))
    old = write_site(tmp_path / "old", N3_ALONE, {3: texts})
    new = write_fix(tmp_path / "new", {f"n3{INTERFACES}": interfaces_file(3)})
    doubts = check_change(old, new, lab=False).unverified
    assert any(doubt.change == "removed" for doubt in doubts) is is_doubted


@pytest.mark.parametrize(
    ("hook", "saved_in", "is_doubted"),
    [
        (RESTORE, "", True),
        (RESTORE, "old", False),
        (RESTORE, "new", False),
        (RESTORE.replace("<", "--noflush <"), "", False),
        (f"{RESTORE}\n post-up iptables {MONITORING}", "", False),
    ],
)
def test_network_reload_is_doubted_if_a_hook_discards_an_unsaved_rule(tmp_path, hook, saved_in, is_doubted):
    text = interfaces_file(3) + f" pre-up {hook}\n"
    running = RULES.format(MONITORING)
    saved = running if saved_in == "old" else RULES.format("")
    texts = {INTERFACES: text, RULE_FILE: saved, "iptables-save -c": running}
    old = write_site(tmp_path / "old", overrides={3: texts})
    edits = {f"n3{INTERFACES}": text + " post-up /usr/local/bin/tune\n"}
    if saved_in == "new":
        edits[f"n3{RULE_FILE}"] = running
    rehearsal = rehearse(old, write_fix(tmp_path / "new", edits), lab=False)
    assert any(entry.code is AssumptionCode.UNSAVED_SETTING for entry in rehearsal.assumptions) is is_doubted


@pytest.mark.parametrize(("port", "health"), [(5405, "unknown"), (53, "healthy")])
def test_bridge_table_may_drop_the_traffic_of_a_vlan_interface_on_the_bridge(tmp_path, port, health):
    bridge = "auto br0\niface br0 inet manual\n bridge_ports eth1\n"
    overrides = {}
    for number in NODES:
        text = interfaces_file(number).replace("eth1", "br0.20") + bridge
        overrides[number] = {INTERFACES: text, **dict.fromkeys(listings(number), "")}
    chain = f"\t\ttype filter hook input priority 0; policy accept;\n\t\tudp dport {port} drop\n"
    overrides[3]["nft list ruleset"] = f"table bridge t {{\n\tchain c {{\n{chain}\t}}\n}}\n"
    state, _ = start_of(write_site(tmp_path, overrides=overrides))
    needs = Assessment(state).needs
    assert [need.health for need in needs.values() if need.title == "corosync link 0"] == [health]


def bridged_state(folder, rule):
    overrides = {}
    for number in NODES:
        text = interfaces_file(number).replace("eth1", "br0") + " bridge_ports eth1\n"
        overrides[number] = {INTERFACES: text, **dict.fromkeys(listings(number), "")}
    chain = f"type filter hook input priority 0; policy accept;\n{rule}\n"
    overrides[3]["nft list ruleset"] = f"table bridge t {{\nchain c {{\n{chain}}}\n}}\n"
    return start_of(write_site(folder, overrides=overrides))[0]


@pytest.mark.parametrize(
    ("rule", "health"),
    [
        ("ether saddr 02:00:00:00:00:01 drop", "unknown"),
        ('iifname "tap*" ether saddr != 02:00:00:00:00:01 drop', "healthy"),
        ("ether daddr 01:80:c2:00:00:00 drop", "healthy"),
        ("ether type arp drop", "unknown"),
        ("ether type != { ip, arp } drop", "healthy"),
        ("ether type ip drop", "broken"),
    ],
)
def test_bridge_rule_leaves_a_need_unknown_only_if_it_may_match(tmp_path, rule, health):
    assert Assessment(bridged_state(tmp_path, rule)).needs["link0"].health == health


@pytest.mark.parametrize(("protocol", "drops"), [("igmp", True), ("tcp", False)])
def test_bridge_table_applies_to_queries(tmp_path, protocol, drops):
    state = bridged_state(tmp_path, f"ip protocol {protocol} drop")
    host, group, querier = state.hosts["n3"], ip_address("239.192.0.1"), ip_address("10.0.0.254")
    address = host.find(ip_address("10.0.0.3"))
    assert (membership_filter(host, state.firewall("n3"), address, group, [querier]) is not None) is drops


@pytest.mark.parametrize(
    ("hook", "is_doubted"),
    [(UNCOLLECTED, True), (RESTORE, False), ("ip6tables-restore < /etc/ip6tables.rules", False)],
)
def test_firewall_fix_is_doubted_if_a_hook_loads_an_uncollected_file(tmp_path, hook, is_doubted):
    texts = dict.fromkeys((RULE_FILE, "iptables-save -c"), RULES.format(DROP_UDP))
    texts[INTERFACES] = interfaces_file(3) + f" pre-up {hook}\n"
    old = write_site(tmp_path / "old", N3_ALONE, {3: texts})
    new = write_fix(tmp_path / "new", {f"n3{RULE_FILE}": RULES.format(ACCEPT_COROSYNC + DROP_UDP)})
    assert bool(check_change(old, new, lab=False).unverified) is is_doubted


@pytest.mark.parametrize(("rules", "is_doubted"), [(ACCEPT_COROSYNC + DROP_UDP, True), (MONITORING, False)])
def test_reload_of_an_uncollected_file_is_doubted_if_traffic_depends_on_a_rule(tmp_path, rules, is_doubted):
    text = interfaces_file(3) + f" pre-up {UNCOLLECTED}\n"
    old = write_site(
        tmp_path / "old", overrides={3: {INTERFACES: text, "iptables-save -c": RULES.format(rules)}}
    )
    new = write_fix(tmp_path / "new", {f"n3{INTERFACES}": text + " post-up /usr/local/bin/tune\n"})
    codes = {entry.code for entry in rehearse(old, new, lab=False).assumptions}
    assert (AssumptionCode.UNSAVED_SETTING in codes) is is_doubted


@pytest.mark.parametrize(
    ("card", "lines", "fails"),
    [
        ("eth2", "mtu 4000", False),
        ("eth2", "mtu 9000", True),
        ("eth7", "", True),
        ("enp3s0", "", False),
        ("eth2", "post-up ip address flush dev eth2", True),
        ("eth2", "post-up ip -6 address flush dev eth2", False),
        ("eth2", "pre-up ip address flush dev eth2", False),
    ],
)
def test_read_back_check_fails_if_the_host_cannot_keep_the_setting(tmp_path, card, lines, fails):
    texts, command = with_cards(eth2=WORKING), "ip -j -d -s -s link show"
    entries = json.loads(texts[command])
    entries[-1].update(max_mtu=4000, altnames=["enp3s0"])
    old = write_site(tmp_path / "old", overrides={3: texts | {command: json.dumps(entries)}})
    stanza = f"auto {card}\niface {card} inet static\n address 10.7.0.3/24\n {lines}\n"
    new = write_fix(tmp_path / "new", {f"n3{INTERFACES}": interfaces_file(3) + stanza})
    codes = {entry.code for entry in rehearse(old, new, lab=False).assumptions}
    assert (AssumptionCode.UNMET_PRECONDITION in codes) is fails


@pytest.mark.parametrize(
    ("unit_of_n1", "is_doubted"),
    [("Network initialization", False), ("Raise network interfaces", True), ("Other", True)],
)
def test_network_tool_is_known_if_the_logs_of_all_hosts_agree(tmp_path, unit_of_n1, is_doubted):
    overrides = {}
    for number in NODES:
        unit = unit_of_n1 if number == 1 else "Network initialization"
        line = f"2026-01-01T07:42:17+0000 n{number} systemd[1]: Finished networking.service - {unit}.\n"
        overrides[number] = {"/var/log/syslog": line}
    text = interfaces_file(3) + "auto br0\niface br0 inet manual\n bridge_ports eth2\n"
    overrides[3] |= {INTERFACES: text, **with_cards(eth2=WORKING)}
    old = write_site(tmp_path / "old", overrides=overrides)
    new = write_fix(tmp_path / "new", {f"n3{INTERFACES}": text + " mtu 9000\n"})
    doubts = check_change(old, new, lab=False).unverified
    assert any("--network-tool" in doubt.reason for doubt in doubts) is is_doubted

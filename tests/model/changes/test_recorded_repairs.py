"""The archives settle the doubts about a repair, or show what it would discard."""

import json

import pytest
from multicast_harness import check_change, rehearse
from multicast_harness._internal.assumptions import AssumptionCode
from multicast_harness._internal.changes.needs.assessment import Assessment
from multicast_harness._internal.changes.needs.cablings.search import Cablings
from multicast_harness._internal.changes.needs.start_state.start_comparison import agrees_with_evidence
from multicast_harness._internal.changes.planned.apply import apply_change
from multicast_harness._internal.errors import ExitCode
from multicast_harness._internal.ingest.load import load_site
from multicast_harness._internal.rollouts.rehearsal.scenario import _group_address_arguments
from multicast_harness._internal.site.changes import FilePatch, HostCommands, SiteChange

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

    assert state.setting.selected_default is not None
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


@pytest.mark.parametrize(("port", "joins"), [("eth1", True), ("none", False)])
def test_replica_joins_the_group_only_on_a_bridge_that_it_builds(tmp_path, port, joins):
    text = interfaces_file(3).replace("eth1", "br0") + f" bridge_ports {port}\n"
    state, _ = start_of(write_trees(tmp_path, {INTERFACES: text}, transport="udp"))
    assert bool(_group_address_arguments(state, "n3", state.config)) is joins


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

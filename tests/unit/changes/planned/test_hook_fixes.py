"""A fix edits the hook that would restore its fault at the next boot."""

import pytest

import multicast_harness as mcast
from _mcast_site.changes.planned.apply import apply_change
from _mcast_site.changes.planned.folder import planned_site
from _mcast_site.ingest.live_commands import LIVE_FIREWALL, LIVE_NETWORK
from _mcast_site.ingest.load import load_site
from _mcast_site.model.changes import FilePatch, HostCommands, SiteChange
from _mcast_site.rollouts.procedures.prediction import predict_instructions
from support.sites.collected_sites import INTERFACES, interfaces_file, write_fix, write_site

FILE = "auto eno1\niface eno1 inet static\n address 10.0.0.3/24\n"
RULES = "*filter\n:INPUT ACCEPT [0:0]\nCOMMIT\n"
ACCEPT = "iptables -I INPUT -m addrtype --dst-type MULTICAST -j ACCEPT"
DROP = "iptables -I INPUT -i eno1 -p udp -m pkttype --pkt-type multicast -j DROP"
ENTRY = "10.0.0.1 dev eno1 lladdr 02:00:00:00:09:09"
KEY = "net.ipv4.conf.eno1.arp_ignore"
RESET = f"sysctl -w {KEY}=0"
NFT = "nft add table inet t; nft add chain inet t c '{ type filter hook input priority 0; }'"
NFT_DROP, NFT_INSERT = "nft add rule inet t c udp dport 5405 drop", "nft insert rule inet t c"
DELETE = "ip neighbour delete 10.0.0.1 dev eno1"


def plan(folder, hook, command, files=None):
    texts = {
        INTERFACES: f"{FILE} post-up {hook}\n",
        "/etc/iptables/rules.v4": RULES,
        "iptables-save -c": RULES,
        "ip neigh show": f"{ENTRY} PERMANENT\n",
        **(files or {}),
    }
    site = load_site([str(write_site(folder, [(1, 2), (3,)], {3: texts}))])
    return apply_change(SiteChange(edits=(HostCommands(device="n3", commands=(command,)),)), site)


def changed_lines(change, path=INTERFACES):
    assert not change.obstacles
    lines = []
    for edit in change.edits:
        if isinstance(edit, FilePatch) and edit.path == path:
            for hunk in edit.hunks:
                lines += [f"-{line}" for line in hunk.removed]
                lines += [f"+{line}" for line in hunk.added]
    return lines


@pytest.mark.parametrize("hook", [DROP, f"/sbin/{DROP} || true", DROP.replace("eno1", "$IFACE")])
def test_hook_that_drops_only_the_accepted_packets_is_removed(tmp_path, hook):
    assert changed_lines(plan(tmp_path, hook, ACCEPT)) == [f"- post-up {hook}"]


@pytest.mark.parametrize(
    "hook",
    [
        "iptables -I INPUT -p udp -j DROP",
        DROP.replace("eno1", "$CARD"),
        f"sleep 1; {DROP}",
        f"{DROP}\n pre-down {DROP.replace('-I', '-D')}",
    ],
)
def test_hook_that_cannot_be_removed_is_followed_by_the_accepting_rule(tmp_path, hook):
    assert changed_lines(plan(tmp_path, hook, ACCEPT)) == [f"+ post-up {ACCEPT}"]


@pytest.mark.parametrize(
    "hook",
    [
        "iptables -I INPUT -p tcp -j DROP",
        "iptables -I INPUT -s 203.0.113.7 -j DROP",
        "iptables -A INPUT -j DROP",
        DROP.replace("eno1", "eno2"),
        DROP.replace("INPUT", "FORWARD"),
    ],
)
def test_unrelated_hook_is_unchanged(tmp_path, hook):
    assert changed_lines(plan(tmp_path, hook, ACCEPT)) == []


@pytest.mark.parametrize("name", ["neigh", "neighbor", "neighbour"])
def test_neighbour_entry_is_deleted_together_with_its_hook(tmp_path, name):
    hook = f"ip {name} replace {ENTRY} nud permanent"
    change = plan(tmp_path, hook, DELETE)
    assert changed_lines(change) == [f"- post-up {hook}"]
    assert changed_lines(change, LIVE_NETWORK) == [f"+{DELETE}"]


@pytest.mark.parametrize(
    ("hook", "command"),
    [
        ("tc qdisc replace dev $IFACE root netem loss 40%", "tc qdisc del dev eno1 root"),
        ("sysctl -qw net.ipv4.conf.eno1.arp_ignore=8", RESET),
        ("echo 8 > /proc/sys/net/ipv4/conf/$IFACE/arp_ignore", RESET),
        ("arp -s 10.0.0.1 02:00:00:00:09:09", DELETE),
    ],
)
def test_live_command_removes_only_the_hook_that_it_reverts(tmp_path, hook, command):
    other = "tc qdisc add dev eno2 root sfq; sysctl -w net.ipv4.conf.eno2.arp_ignore=8"
    change = plan(tmp_path, f"{hook}\n post-up {other}", command)
    assert changed_lines(change) == [f"- post-up {hook}"]
    assert changed_lines(change, LIVE_NETWORK) == [f"+{command}"]


def test_only_the_last_assignment_of_a_sysctl_is_corrected(tmp_path):
    first, last = "/etc/sysctl.d/10-a.conf", "/etc/sysctl.conf"
    change = plan(tmp_path, "true", RESET, {first: f"{KEY} = 1\n", last: f"{KEY} = 8\n"})
    assert changed_lines(change, first) == []
    assert changed_lines(change, last) == [f"-{KEY} = 8", f"+{KEY} = 0"]


@pytest.mark.parametrize("has_link", [False, True])
def test_debian_13_reads_sysctl_conf_only_through_a_link(tmp_path, has_link):
    files = {
        "/etc/os-release": 'PRETTY_NAME="Debian GNU/Linux 13 (trixie)"\n',
        "/etc/sysctl.conf": f"{KEY} = 0\n",
    }
    if has_link:
        files["/etc/sysctl.d/99-sysctl.conf"] = files["/etc/sysctl.conf"]
    added = changed_lines(plan(tmp_path, "true", RESET, files), "/etc/sysctl.d/99-zz-cluster.conf")
    assert added == ([] if has_link else [f"+{KEY}=0"])


def test_sysctl_that_no_file_assigns_gets_a_file(tmp_path):
    assert changed_lines(plan(tmp_path, "true", RESET), "/etc/sysctl.d/99-zz-cluster.conf") == [f"+{KEY}=0"]


def test_ebtables_exception_is_repeated_after_the_dropping_hook(tmp_path):
    accept = "ebtables -I INPUT -p IPv4 --ip-proto udp -j ACCEPT"
    assert changed_lines(plan(tmp_path, "ebtables -I INPUT -j DROP", accept)) == [
        f"+ post-up {accept} || true"
    ]


def test_neighbour_hook_with_another_command_needs_a_manual_edit(tmp_path):
    assert plan(tmp_path, f"ip neigh add {ENTRY}; ip link set eno1 mtu 9000", DELETE).obstacles


@pytest.mark.slow
@pytest.mark.parametrize(
    ("rules", "is_doubted"),
    [
        (["iptables -I INPUT -p udp -j DROP"], True),
        (["iptables -I INPUT -p udp -j DROP", "iptables -I INPUT -p udp --dport 53 -j ACCEPT"], True),
        (["iptables -I INPUT -p udp -j DROP", "iptables -I INPUT -p udp -j ACCEPT"], False),
        (["iptables -I INPUT -p udp --dport 53 -j DROP"], False),
        (["iptables -t raw -A PREROUTING -p udp -j DROP"], True),
        (["iptables -t mangle -A PREROUTING -p udp -j DROP", "iptables -I INPUT -j ACCEPT"], True),
        (["iptables -N own", "iptables -A own -j DROP", "iptables -I INPUT -j own"], True),
        (["iptables -N own", "iptables -A own -j DROP"], False),
        (["iptables -I FORWARD -p udp -j DROP"], False),
        ([NFT, NFT_DROP, f"{NFT_INSERT} tcp dport 22 accept"], True),
        ([NFT, NFT_DROP, f"{NFT_INSERT} udp dport 5405 accept"], False),
    ],
)
def test_opened_firewall_is_unverified_if_a_hook_would_close_it_again(tmp_path, rules, is_doubted):
    hooks = "".join(f" post-up {rule}\n" for rule in rules)
    closed = RULES.replace("COMMIT", "-A INPUT -p udp -j DROP\nCOMMIT")
    for name, saved in (("old", closed), ("new", RULES)):
        texts = {
            INTERFACES: interfaces_file(3) + hooks,
            "iptables-save -c": closed,
            "/etc/iptables/rules.v4": saved,
        }
        write_site(tmp_path / name, [(1, 2), (3,)], {3: texts})
    result = mcast.check_change(tmp_path / "old", tmp_path / "new")
    assert any(entry.file.endswith(INTERFACES) for entry in result.unverified) is is_doubted


@pytest.mark.slow
@pytest.mark.parametrize("is_saved", [True, False])
def test_script_is_a_doubt_only_if_no_file_contains_the_dropping_rule(tmp_path, is_saved):
    closed = RULES.replace("COMMIT", "-A INPUT -p udp -j DROP\nCOMMIT")
    opened = RULES.replace("COMMIT", "-A INPUT -p udp -j ACCEPT\nCOMMIT")
    for name, saved in (("old", closed if is_saved else RULES), ("new", opened)):
        texts = {
            INTERFACES: interfaces_file(3) + " post-up /usr/local/sbin/harden\n",
            "iptables-save -c": closed,
            "/etc/iptables/rules.v4": saved,
        }
        write_site(tmp_path / name, [(1, 2), (3,)], {3: texts})
    result = mcast.check_change(tmp_path / "old", tmp_path / "new")
    assert any(entry.file.endswith(INTERFACES) for entry in result.unverified) is not is_saved


@pytest.mark.slow
@pytest.mark.parametrize(
    ("hook", "summary", "is_doubted"),
    [
        ("tc qdisc add dev $IFACE root netem loss 50%", "", True),
        ("tc qdisc add dev eth0 root sfq", "", False),
        ("/usr/local/sbin/tune", "", True),
        ("/usr/local/sbin/tune", f"{INTERFACES} 8: qdisc", True),
        ("/usr/local/sbin/tune", f"{INTERFACES} 8: unknown", True),
        ("/usr/local/sbin/tune", f"{INTERFACES} 8: route", False),
        ("true", "/etc/rc.local 0: qdisc", True),
    ],
)
def test_deleted_qdisc_is_doubted_if_a_boot_may_recreate_it(tmp_path, hook, summary, is_doubted):
    old = write_site(tmp_path / "old", overrides={3: {INTERFACES: f"{interfaces_file(3)} post-up {hook}\n"}})
    (old / "n3/state").mkdir()
    (old / "n3/state/boot-scripts.txt").write_text(summary)
    new = write_fix(tmp_path / "new", {f"n3{LIVE_NETWORK}": "tc qdisc del dev eth1 root\n"})
    files = [entry.file for entry in mcast.check_change(old, new).unverified]
    assert any(file.endswith(LIVE_NETWORK) for file in files)
    assert any(file.endswith((INTERFACES, "boot-scripts.txt")) for file in files) is is_doubted


@pytest.mark.slow
@pytest.mark.parametrize(
    ("listing", "text", "command", "undo"),
    [
        (
            "ip neigh show",
            ENTRY.replace("eno1", "eth1") + " PERMANENT",
            DELETE.replace("eno1", "eth1"),
            "nud permanent",
        ),
        (
            "tc -s qdisc show",
            "qdisc netem 1: dev eth1 root loss 50%",
            "tc qdisc del dev eth1 root",
            "netem loss 50%",
        ),
        ("sysctl -a", "net.ipv4.conf.eth1.arp_ignore = 8", RESET.replace("eno1", "eth1"), "arp_ignore=8"),
        (
            "ip rule",
            "100:\tfrom all prohibit",
            "ip rule del priority 100 prohibit",
            "ip rule add priority 100",
        ),
        (
            "ip route show table all",
            "blackhole 10.0.0.1",
            "ip route del blackhole 10.0.0.1/32",
            "ip route add blackhole 10.0.0.1/32",
        ),
    ],
)
def test_runbook_takes_the_undo_command_from_the_archive(tmp_path, listing, text, command, undo):
    site = load_site([str(write_site(tmp_path, [(1, 2), (3,)], {3: {listing: f"{text}\n"}}))])
    change = apply_change(SiteChange(edits=(HostCommands(device="n3", commands=(command,)),)), site)
    (step,) = predict_instructions(site, planned_site(change, site), lambda _: None).steps
    assert not step.obstacles
    assert any(command in block.lines for block in step.commands)
    assert any(undo in "\n".join(block.lines) for block in step.undo)


@pytest.mark.parametrize("verb", ["add", "replace"])
def test_address_is_deleted_together_with_its_hook(tmp_path, verb):
    hook = f"ip addr {verb} 10.0.0.1/24 dev eno1"
    assert changed_lines(plan(tmp_path, hook, "ip address del 10.0.0.1/24 dev eno1")) == [f"- post-up {hook}"]


def with_rules(*rules):
    return RULES.replace("COMMIT", "".join(f"-A INPUT {rule}\n" for rule in rules) + "COMMIT")


@pytest.mark.parametrize(
    ("saved", "live"),
    [([], [f"+{ACCEPT}"]), (["-p tcp --dport ssh -s admin -j ACCEPT"], [])],
)
def test_fix_avoids_a_reload_only_if_a_running_rule_is_unsaved(tmp_path, saved, live):
    running = with_rules("-s 10.1.0.9/32 -p tcp -m tcp --dport 22 -j ACCEPT")
    files = {"iptables-save -c": running, "/etc/iptables/rules.v4": with_rules(*saved)}
    assert changed_lines(plan(tmp_path, "true", ACCEPT, files), LIVE_FIREWALL) == live


@pytest.mark.slow
@pytest.mark.parametrize(
    ("target", "is_added", "is_doubted"),
    [("ACCEPT", False, True), ("ACCEPT", True, False), ("DROP", False, False)],
)
def test_reload_is_unverified_if_it_discards_an_accepting_rule(tmp_path, target, is_added, is_doubted):
    unsaved = f"-p tcp --dport 5665 -j {target}"
    edited = with_rules(unsaved if is_added else "-p udp --dport 53 -j ACCEPT")
    for name, saved in (("old", RULES), ("new", edited)):
        texts = {"iptables-save -c": with_rules(unsaved), "/etc/iptables/rules.v4": saved}
        write_site(tmp_path / name, overrides={3: texts})
    result = mcast.check_change(tmp_path / "old", tmp_path / "new")
    assert [entry.line for entry in result.unverified] == ([3] if is_doubted else [])


@pytest.mark.slow
@pytest.mark.parametrize("has_include", [True, False])
def test_live_rule_is_doubted_if_an_included_file_may_define_its_chain(tmp_path, has_include):
    texts = {
        "nft list ruleset": "table inet t {\n\tchain c {\n"
        "\t\ttype filter hook input priority 0; policy accept;\n"
        "\t\tudp dport 5405 drop\n\t}\n}\n",
        "/etc/nftables.conf": "flush ruleset\n" + 'include "/etc/nftables.d/*"\n' * has_include,
    }
    old = write_site(tmp_path / "old", [(1, 2), (3,)], {3: texts})
    new = write_fix(tmp_path / "new", {f"n3{LIVE_FIREWALL}": f"{NFT_INSERT} udp dport 5405 accept\n"})
    files = [entry.file for entry in mcast.check_change(old, new).unverified]
    assert any(file.endswith("nftables.conf") for file in files) is has_include


@pytest.mark.slow
@pytest.mark.parametrize(
    ("path", "is_doubted"),
    [("/etc/systemd/system/tune.service", True), ("/etc/network/if-pre-up.d/bridge", False)],
)
def test_link_repair_is_doubted_if_a_local_script_changes_links(tmp_path, path, is_doubted):
    old = write_site(tmp_path / "old", overrides={3: {INTERFACES: interfaces_file(3)}})
    (old / "n3/state").mkdir()
    (old / "n3/state/boot-scripts.txt").write_text(f"{path} 0: link")
    new = write_fix(tmp_path / "new", {f"n3{LIVE_NETWORK}": "ip link set dev eth1 mtu 1500\n"})
    files = [entry.file for entry in mcast.check_change(old, new).unverified]
    assert any(file.endswith("boot-scripts.txt") for file in files) is is_doubted

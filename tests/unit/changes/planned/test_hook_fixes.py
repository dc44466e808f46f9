"""A fix edits the hook that would restore its fault at the next boot."""

import multicast_harness as mcast
import pytest
from multicast_harness._internal.changes.planned.apply import apply_change
from multicast_harness._internal.ingest.live_commands import LIVE_NETWORK
from multicast_harness._internal.ingest.load import load_site
from multicast_harness._internal.site.changes import FilePatch, HostCommands, SiteChange

from support.sites.collected_sites import INTERFACES, interfaces_file, write_site

FILE = "auto eno1\niface eno1 inet static\n address 10.0.0.3/24\n"
RULES = "*filter\n:INPUT ACCEPT [0:0]\nCOMMIT\n"
ACCEPT = "iptables -I INPUT -m addrtype --dst-type MULTICAST -j ACCEPT"
DROP = "iptables -I INPUT -i eno1 -p udp -m pkttype --pkt-type multicast -j DROP"
ENTRY = "10.0.0.1 dev eno1 lladdr 02:00:00:00:09:09"
DELETE = "ip neighbour delete 10.0.0.1 dev eno1"


def plan(folder, hook, command):
    texts = {
        INTERFACES: f"{FILE} post-up {hook}\n",
        "/etc/iptables/rules.v4": RULES,
        "iptables-save -c": RULES,
        "ip neigh show": f"{ENTRY} PERMANENT\n",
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


@pytest.mark.parametrize("hook", [DROP, f"/sbin/{DROP} || true"])
def test_hook_that_drops_only_the_accepted_packets_is_removed(tmp_path, hook):
    assert changed_lines(plan(tmp_path, hook, ACCEPT)) == [f"- post-up {hook}"]


@pytest.mark.parametrize(
    "hook",
    [
        "iptables -I INPUT -p udp -j DROP",
        DROP.replace("eno1", "$IFACE"),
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


def test_neighbour_hook_with_another_command_needs_a_manual_edit(tmp_path):
    assert plan(tmp_path, f"ip neigh add {ENTRY}; ip link set eno1 mtu 9000", DELETE).obstacles


@pytest.mark.slow
@pytest.mark.parametrize(
    ("rules", "is_doubted"),
    [
        (["-p udp -j DROP"], True),
        (["-p udp -j DROP", "-p udp --dport 53 -j ACCEPT"], True),
        (["-p udp -j DROP", "-p udp -j ACCEPT"], False),
        (["-p udp --dport 53 -j DROP"], False),
    ],
)
def test_opened_firewall_is_unverified_if_a_hook_would_close_it_again(tmp_path, rules, is_doubted):
    hooks = "".join(f" post-up iptables -I INPUT {rule}\n" for rule in rules)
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

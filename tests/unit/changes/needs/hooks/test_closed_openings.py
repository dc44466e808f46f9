"""The files that may close a firewall again at the next boot, after a change has opened it."""

import pytest
from multicast_harness._internal.changes.needs.crossings import traced_routes
from multicast_harness._internal.changes.needs.hooks.returning_faults import returning_faults
from multicast_harness._internal.changes.needs.versions import resolve_versions
from multicast_harness._internal.collect.boot_scripts import BOOT_SCRIPTS
from multicast_harness._internal.ingest.edited_archives import apply_edits
from multicast_harness._internal.ingest.live_commands import LIVE_FIREWALL

from support.sites.editing import append, sub, write
from support.tables import row
from tests.unit.changes.needs.collected_nodes import archive
from tests.unit.changes.needs.three_nodes import combined, firewall, interfaces, remove

RULE_FILE, LISTING = "/etc/iptables/rules.v4", "iptables-save -c"
DROP, TELNET = "-A INPUT -p udp -j DROP", "-A INPUT -p tcp --dport 23 -j DROP"
WITHOUT_SWITCH = remove("sw.cfg")


def rules(*lines: str) -> str:
    """Return the output of iptables-save. The first of the ``lines`` has the number 3."""
    return "\n".join(("*filter", ":INPUT ACCEPT [0:0]", *lines, "COMMIT\n"))


def hooks(*commands: str):
    """Add hooks to n3 before it is collected. The first one is on line 8."""
    return append(interfaces("n3"), "".join(f" post-up {command}\n" for command in commands))


def live_rules(*commands: str, node: str = "n3"):
    """Add the commands with which a fix opens the running firewall."""
    return write(f"{node}/files{LIVE_FIREWALL}", "".join(f"{command}\n" for command in commands))


def cited(cluster, old, new) -> set[str]:
    """Return the base name and the number of each line that may recreate a fault."""
    old = [WITHOUT_SWITCH, *old]
    sites = apply_edits(cluster.site(old), cluster.site([*old, *new]))
    faults = returning_faults(*resolve_versions(sites).states, sites, traced_routes)
    return {f"{fault.file.rpartition('/')[2]}:{fault.line}" for fault in faults}


ACCEPT_UDP = live_rules("iptables -I INPUT -p udp -j ACCEPT")
SAVED_ACCEPT = sub(f"n3/files{RULE_FILE}", r"^:INPUT .*\n", r"\g<0>-A INPUT -p udp -j ACCEPT\n")
REMOVED_DROP = sub(f"n3/files{RULE_FILE}", f"^{DROP}\n", "")
UNSAVED_DROP = {LISTING: rules(TELNET, DROP), RULE_FILE: rules(TELNET)}
SAVED_DROP = {LISTING: rules(TELNET, DROP), RULE_FILE: rules(TELNET, DROP)}
SCRIPTS = {
    BOOT_SCRIPTS: (
        "/etc/network/if-up.d/bridge 0: firewall\n"
        "/etc/cron.d/routes 0: route\n"
        "/etc/network/interfaces 20: firewall\n"
        "/etc/rc.local 0: firewall\n"
    )
}
RC_LOCAL = "boot-scripts.txt:4"


@pytest.mark.parametrize(
    ("old", "new", "lines"),
    [
        row(
            "the live rule is lost at boot, and the hook remains",
            [hooks(f"iptables {DROP}"), archive("n3", UNSAVED_DROP, SCRIPTS)],
            [ACCEPT_UDP],
            {"interfaces:8"},
        ),
        row(
            "the saved rule precedes that of the hook",
            [hooks(f"iptables {DROP}"), archive("n3", UNSAVED_DROP, SCRIPTS)],
            [ACCEPT_UDP, SAVED_ACCEPT],
            set(),
        ),
        row(
            "no file contains the rule, so a local script may",
            [archive("n3", UNSAVED_DROP, SCRIPTS)],
            [ACCEPT_UDP, SAVED_ACCEPT],
            {RC_LOCAL},
        ),
        row("the rule file explains the fault", [archive("n3", SAVED_DROP, SCRIPTS)], [REMOVED_DROP], set()),
        row(
            "the change opens nothing",
            [archive("n3", UNSAVED_DROP, SCRIPTS)],
            [live_rules("iptables -I INPUT -p tcp --dport 23 -j ACCEPT")],
            set(),
        ),
    ],
)
def test_rule_may_return_from_a_hook_or_a_script(cluster, old, new, lines):
    assert cited(cluster, old, new) == lines


LOADERS = hooks(
    f"iptables-restore < {RULE_FILE}",
    "ip6tables-restore < /root/rules.v6",
    "iptables-restore < /root/rules.v4",
    "sysctl -p /root/sysctl.conf",
)


@pytest.mark.parametrize(
    ("collected", "new", "lines"),
    [
        row("the edited tool loads another file too", SAVED_DROP, [REMOVED_DROP], {"interfaces:10"}),
        row(
            "any unknown firewall file may contain an unexplained rule",
            UNSAVED_DROP,
            [ACCEPT_UDP, SAVED_ACCEPT],
            {"interfaces:9", "interfaces:10"},
        ),
    ],
)
def test_hook_may_load_an_uncollected_rule_file(cluster, collected, new, lines):
    assert cited(cluster, [LOADERS, archive("n3", collected)], new) == lines


def test_rule_files_of_another_host_do_not_explain_the_fault(cluster):
    old = [archive("n2", SAVED_DROP), archive("n3", {LISTING: rules(DROP)}, SCRIPTS)]
    assert cited(cluster, old, [ACCEPT_UDP]) == {RC_LOCAL}


def test_scripts_are_suspected_only_if_an_archive_shows_the_running_rules(cluster):
    old = [
        hooks("/usr/local/bin/tune", "nft -f /root/rules.nft"),
        firewall("n3", input="meta l4proto udp drop"),
    ]
    assert cited(cluster, old, [sub("n3/etc/nftables.conf", "meta l4proto udp", "tcp dport 23")]) == set()


def test_front_end_explains_the_rules_that_no_rule_file_contains(cluster):
    zone = "/etc/firewalld/zones/public.xml"
    files = {
        zone: '<zone>\n<service name="ssh"/>\n</zone>\n',
        "/etc/firewalld/firewalld.conf": "DefaultZone=public\n",
    }
    opening = sub(f"n3/files{zone}", "</zone>", '<port port="5405" protocol="udp"/>\n</zone>')
    assert cited(cluster, [archive("n3", files, SCRIPTS)], [opening]) == set()


BANS = rules(
    ":f2b-sshd - [0:0]",
    ":local - [0:0]",
    "-A INPUT -j local",
    "-A INPUT -j f2b-sshd",
    "-A local -s 10.0.10.11/32 -p tcp -j DROP",
    "-A f2b-sshd -s 203.0.113.7/32 -j REJECT",
    "-A f2b-sshd -s 10.0.10.11/32 -j REJECT",
    "-A f2b-sshd -s 10.0.10.12/32 -j REJECT",
)
RAW_TABLE = "*raw\n:PREROUTING ACCEPT [0:0]\n-A PREROUTING -p udp --dport 53 -j CT --notrack\nCOMMIT\n"


@pytest.mark.parametrize(
    ("match", "numbers"),
    [
        row("one banned node", "-s 10.0.10.11", [13]),
        row("both banned nodes", "-s 10.0.10.0/24", [13, 14]),
    ],
)
def test_fail2ban_may_restore_the_ban_of_a_node(cached_cluster, match, numbers):
    opening = live_rules(f"iptables -I INPUT {match} -j ACCEPT")
    lines = cited(cached_cluster, [BANNED], [opening])
    assert lines == {f"iptables-save_-c:{number}" for number in numbers}


BANNED = archive("n3", {LISTING: RAW_TABLE + BANS})


def nft_table(name: str, rule: str = "") -> str:
    return f"table inet {name} {{\n\tchain input {{\n\t\ttype filter hook input priority 0;\n{rule}\t}}\n}}\n"


NFT_DROP = "\t\tudp dport 5405 drop\n"
MAIN_FILE, INCLUDED_FILE = "/etc/nftables.conf", "/etc/nftables.d/site.nft"
NFT_FILES = {
    "nft list ruleset": nft_table("filter", NFT_DROP) + nft_table("site", NFT_DROP),
    LISTING: rules(TELNET),
    MAIN_FILE: 'flush ruleset\ninclude "/etc/nftables.d/*.nft"\n' + nft_table("filter", NFT_DROP),
    "/etc/nftables.d/empty.nft": "define office = 192.0.2.0/24\n",
    INCLUDED_FILE: nft_table("site", NFT_DROP),
}
NFT_ARCHIVES = combined(archive("n2", NFT_FILES), archive("n3", NFT_FILES))
OPEN_MAIN, OPEN_INCLUDED = (
    f"nft insert rule inet {name} input udp dport 5405 accept" for name in ("filter", "site")
)
SAVED_INCLUDE = sub(f"n3/files{INCLUDED_FILE}", r"^\t\tudp", r"\t\tudp dport 5405 accept\n\g<0>")


@pytest.mark.parametrize(
    ("new", "is_cited"),
    [
        row("the main file defines the chain", [live_rules(OPEN_MAIN)], False),
        row("an included file defines the second chain", [live_rules(OPEN_MAIN, OPEN_INCLUDED)], True),
        row("the fix edits that file", [live_rules(OPEN_MAIN, OPEN_INCLUDED), SAVED_INCLUDE], False),
        row("the rule is not for nft", [live_rules("iptables -I INPUT -p udp -j ACCEPT")], False),
        row("two nodes have live rules", [live_rules(OPEN_MAIN, node="n2"), live_rules(OPEN_INCLUDED)], True),
    ],
)
def test_included_file_may_define_the_chain_of_a_live_rule(cached_cluster, new, is_cited):
    old = [WITHOUT_SWITCH, NFT_ARCHIVES]
    sites = apply_edits(cached_cluster.site(old), cached_cluster.site([*old, *new]))
    faults = returning_faults(*resolve_versions(sites).states, sites, traced_routes)
    places = [(fault.file.endswith(f"n3/files{MAIN_FILE}"), fault.line) for fault in faults]
    assert places == ([(True, 2)] if is_cited else [])

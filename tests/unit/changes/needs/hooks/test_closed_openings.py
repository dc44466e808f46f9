"""The files that may close a firewall again at the next boot, after a change has opened it."""

import pytest

from _mcast_site.changes.needs.crossings import traced_routes
from _mcast_site.changes.needs.hooks.returning_faults import returning_faults
from _mcast_site.changes.needs.versions import resolve_versions
from _mcast_site.collect.boot_scripts import BOOT_SCRIPTS
from _mcast_site.ingest.edited_archives import apply_edits
from _mcast_site.ingest.live_commands import LIVE_FIREWALL
from support.sites.editing import append, sub, write
from support.tables import row
from tests.unit.changes.needs.collected_nodes import WITHOUT_SWITCH, archive
from tests.unit.changes.needs.three_nodes import combined, firewall, interfaces, remove

RULE_FILE, LISTING = "/etc/iptables/rules.v4", "iptables-save -c"
DROP, TELNET = "-A INPUT -p udp -j DROP", "-A INPUT -p tcp --dport 23 -j DROP"
ONLY_N3 = combined(WITHOUT_SWITCH, remove("n[12]"))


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
    old = [ONLY_N3, *old]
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
DROPPING_HOOK, UNSAVED = hooks(f"iptables {DROP}"), archive("n3", UNSAVED_DROP, SCRIPTS)
FROM_N1, FROM_N2 = (f"-A INPUT -s 10.0.10.1{number}/32 -p udp -j DROP" for number in (1, 2))


@pytest.mark.parametrize(
    ("old", "new", "lines"),
    [
        row(
            "the saved rule precedes that of the hook",
            [DROPPING_HOOK, UNSAVED],
            [ACCEPT_UDP, SAVED_ACCEPT],
            set(),
        ),
        row(
            "no file contains the rule, so a local script may",
            [UNSAVED],
            [ACCEPT_UDP, SAVED_ACCEPT],
            {RC_LOCAL},
        ),
        row("the rule file explains the fault", [archive("n3", SAVED_DROP, SCRIPTS)], [REMOVED_DROP], set()),
        row(
            "the rule file explains only the first of two rules",
            [archive("n3", {LISTING: rules(FROM_N1, FROM_N2), RULE_FILE: rules(FROM_N1)}, SCRIPTS)],
            [ACCEPT_UDP],
            {RC_LOCAL},
        ),
        row(
            "the live rule is lost at boot, and each hook blocks another node",
            [hooks(f"iptables {FROM_N1}", f"iptables {FROM_N2}"), UNSAVED],
            [ACCEPT_UDP],
            {"interfaces:8", "interfaces:9"},
        ),
        row(
            "without an archive, the hook follows the rules of the file",
            [DROPPING_HOOK, write(f"n3{RULE_FILE}", rules(DROP))],
            [write(f"n3{RULE_FILE}", rules("-A INPUT -p udp -j ACCEPT"))],
            set(),
        ),
        row(
            "the hook precedes the shared rules of Proxmox VE",
            [
                hooks("iptables -I INPUT -p udp -j DROP"),
                archive("n3"),
                write("cluster.fw", "[OPTIONS]\nenable: 1\n[RULES]\nIN DROP -p udp\n"),
            ],
            [sub("cluster.fw", "DROP", "ACCEPT")],
            {"interfaces:8"},
        ),
        row(
            "the host loses its last rule",
            [DROPPING_HOOK, archive("n3", {RULE_FILE: rules(DROP)})],
            [remove(f"n3/files{RULE_FILE}"), sub("n3/manifest.json", r'"items": .*', '"items": []}')],
            {"interfaces:8"},
        ),
        row(
            "the change opens nothing",
            [UNSAVED],
            [live_rules("iptables -I INPUT -p tcp --dport 23 -j ACCEPT")],
            set(),
        ),
    ],
)
def test_rule_may_return_from_a_hook_or_a_script(cached_cluster, old, new, lines):
    assert cited(cached_cluster, old, new) == lines


IPV6_RULES = {"ip6tables-save -c": rules(TELNET)}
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
    assert cited(cluster, [LOADERS, archive("n3", collected, IPV6_RULES)], new) == lines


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
BANNED = archive("n3", {LISTING: RAW_TABLE + BANS})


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


def nft_table(name: str, rule: str = "") -> str:
    return f"table inet {name} {{\n\tchain input {{\n\t\ttype filter hook input priority 0;\n{rule}\t}}\n}}\n"


NFT_DROP = "\t\tudp dport 5405 drop\n"
MAIN_FILE, INCLUDED_FILE = "/etc/nftables.conf", "/etc/nftables.d/site.nft"
NFT_FILES = {
    "nft list ruleset": nft_table("filter", NFT_DROP) + nft_table("site", NFT_DROP) + nft_table("other"),
    LISTING: rules(TELNET),
    MAIN_FILE: 'flush ruleset\ninclude "/etc/nftables.d/*.nft"\n' + nft_table("filter", NFT_DROP),
    "/etc/nftables.d/empty.nft": "define office = 192.0.2.0/24\n",
    INCLUDED_FILE: nft_table("site", NFT_DROP),
}
NFT_ARCHIVES = combined(
    archive("n2", {"nft list ruleset": nft_table("filter", NFT_DROP)}), archive("n3", NFT_FILES)
)
OPEN_MAIN, OPEN_INCLUDED, OPEN_OTHER = (
    f"nft insert rule inet {name} input udp dport 5405 accept" for name in ("filter", "site", "other")
)
SAVED_INCLUDE = sub(f"n3/files{INCLUDED_FILE}", r"^\t\tudp", r"\t\tudp dport 5405 accept\n\g<0>")


@pytest.mark.parametrize(
    ("new", "is_cited"),
    [
        row("an included file defines the second chain", [live_rules(OPEN_MAIN, OPEN_INCLUDED)], True),
        row("the fix edits that file", [live_rules(OPEN_MAIN, OPEN_INCLUDED), SAVED_INCLUDE], False),
        row(
            "no collected file defines a third chain",
            [live_rules(OPEN_INCLUDED, OPEN_OTHER), SAVED_INCLUDE],
            True,
        ),
        row("the rule is not for nft", [live_rules("iptables -I INPUT -p udp -j ACCEPT")], False),
        row("two nodes have live rules", [live_rules(OPEN_MAIN, node="n2"), live_rules(OPEN_INCLUDED)], True),
    ],
)
def test_included_file_may_define_the_chain_of_a_live_rule(cached_cluster, new, is_cited):
    old = [ONLY_N3, NFT_ARCHIVES]
    sites = apply_edits(cached_cluster.site(old), cached_cluster.site([*old, *new]))
    faults = returning_faults(*resolve_versions(sites).states, sites, traced_routes)
    places = [(fault.file.endswith(f"n3/files{MAIN_FILE}"), fault.line) for fault in faults]
    assert places == ([(True, 2)] if is_cited else [])

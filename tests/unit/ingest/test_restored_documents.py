"""The rule sets and daemon files of a replica, and the suspects in them."""

import json

import pytest

from _mcast.scenario.cluster_config.corosync_safety import unsafe_lines
from _mcast.secrets import redact_rules
from _mcast_site.ingest.bundles import Member
from _mcast_site.replica.kernel_state.daemon_files import (
    AUTHKEY,
    COROSYNC,
    HOSTS,
    KEEPALIVED,
    share_unknown_keys,
)
from _mcast_site.replica.kernel_state.documents import document_suspects, read_documents
from support.sites.recorded_documents import NFT, NODE, SAVE, corosync, nft


def members(outputs):
    """Return the members for a mapping from commands and absolute paths to their text."""
    found = []
    for name, text in outputs.items():
        path = name if name.startswith("/") else ""
        member = Member(name=name, opener=None, command=name, path=path, item=name)
        found.append(member.with_text(text))
    return found


def restore(outputs, host="n1"):
    return read_documents(host, members(outputs))


def suspects(own, *peers):
    others = [restore(outputs, f"n{number}") for number, outputs in enumerate(peers, 2)]
    return document_suspects(restore(own), others, members(own))


def saved(*rules, policy="ACCEPT"):
    lines = ["*filter", f":INPUT {policy} [0:0]", ":OTHER - [0:0]", *(f"-A INPUT {rule}" for rule in rules)]
    return "\n".join([*lines, "COMMIT", ""])


def identity(fingerprint):
    size = 256 if fingerprint else None
    return json.dumps({"root": True, "authkey_bytes": size, "authkey_fingerprint": fingerprint})


def keepalived(body):
    return f"vrrp_instance A {{\n{body}\nvirtual_ipaddress {{\n10.0.0.9/24\n}}\n}}\n"


def test_rule_sets_without_effect_are_skipped():
    assert restore({NFT: nft(), SAVE: saved(), "ipset save": ""}).steps == ()


@pytest.mark.parametrize(
    ("command", "chain", "tools"),
    [
        (SAVE, "INPUT", ["iptables-nft-restore"]),
        (SAVE, "input", ["iptables-nft-restore", "nft"]),
        ("iptables-legacy-save -c", "INPUT", ["iptables-legacy-restore", "nft"]),
        ("iptables-save -c", "INPUT", ["iptables-restore"]),
        ("iptables-save -c", "input", ["iptables-legacy-restore", "nft"]),
    ],
)
def test_chain_in_both_listings_is_loaded_once(command, chain, tools):
    state = restore({NFT: nft("drop", table="ip filter", chain=chain), command: saved("-j DROP")})
    assert [step.command.argv[0] for step in state.steps] == tools


def test_documents_contain_no_free_text():
    state = restore(
        {
            NFT: nft('log prefix "hunter2 # x" drop comment "hunter2" # handle 4'),
            SAVE: saved('-m comment --comment "hunter2" -j DROP', '-j LOG --log-prefix "hunter2 "'),
            "ipset save": 'create a hash:ip comment bucketsize 12\nadd a 10.0.0.1 comment "hunter2"\n',
            HOSTS: "10.0.0.1 n1 # hunter2\n",
            COROSYNC: corosync("key: hunter2\n# hunter2\n"),
            KEEPALIVED: keepalived("authentication { auth_type PASS\nauth_pass hunter2 }"),
        }
    )
    assert len(state.documents) == 6
    assert "hunter2" not in repr(state)
    assert state.documents["nft"].split("\n")[3].strip() == "drop"


@pytest.mark.parametrize(
    "line",
    [
        "create a hash:ip family inet comment bucketsize 12",
        'iifname "a # b" drop',
        'ct helper "no comment here" drop',
    ],
)
def test_scrubbing_keeps_flags_and_other_strings(line):
    assert redact_rules(line) == line


@pytest.mark.parametrize(
    ("outputs", "removed"),
    [
        ({NFT: nft('include "/etc/other.nft"', "drop")}, "include"),
        ({SAVE: saved("--modprobe=/bin/true -j DROP", "-j DROP")}, "modprobe"),
        ({SAVE: saved("-m string --string abc --algo bm -j DROP", "-j DROP")}, "string"),
        ({SAVE: saved("-m set --match-set missing src -j DROP", "-j DROP")}, "missing"),
    ],
)
def test_unsafe_or_incomplete_rule_is_replaced_by_an_assumption(outputs, removed):
    state = restore(outputs)
    (document,) = state.documents.values()
    assert removed not in document
    assert document.split("\n")[4].lower().endswith("drop")
    assert [assumption.line for assumption in state.assumptions] == [4]


def test_accepting_rule_with_unrecorded_condition_still_accepts():
    state = restore({NFT: nft('udp dport 5405 xt match "set" accept', policy="drop")})
    assert "udp dport 5405 accept" in state.documents["nft"]
    assert len(state.assumptions) == 1


@pytest.mark.parametrize(
    ("rule", "reset"),
    [
        ("udp dport 5405 reject with icmp port-unreachable", ""),
        ("udp dport 5405 dnat ip to 10.0.0.9", ""),
        ("ip ttl set 0", ""),
        ("icmp type set 3", ""),
        ("udp dport 5405 notrack", ""),
        ("queue flags bypass to 1", ""),
        ("ip saddr vmap @verdicts", ""),
        ("udp dport 5405 return", ""),
        ("goto other", "jump other"),
        ("udp dport 5405 meta mark set 0x1 accept", "udp dport 5405 accept"),
        ("udp dport 5405 limit rate 1/second burst 5 packets accept", "udp dport 5405 accept"),
        (
            "ct state vmap { invalid : drop, new : accept }",
            "ct state vmap { invalid : continue, new : accept }",
        ),
        ("ct status dnat accept", None),
        ("icmp type redirect accept", None),
        ('iifname "drop" jump drop-invalid', None),
        ('limit rate 1/second log prefix "drop "', None),
    ],
)
def test_reset_of_nft_rule_removes_only_its_harmful_effect(rule, reset):
    found = suspects({NFT: nft(rule, "tcp dport 22 accept")})
    assert [suspect.reset.edits[0].text for suspect in found] == ([] if reset is None else [reset])


@pytest.mark.parametrize(
    ("rule", "reset"),
    [
        ("-j TTL --ttl-set 0", "-A INPUT"),
        ("-j RETURN", "-A INPUT"),
        ("-g OTHER", "-A INPUT -j OTHER"),
        ("-p udp -m limit --limit 1/sec -j ACCEPT", "-A INPUT -p udp -j ACCEPT"),
        ("-j OTHER", None),
        ("-m limit --limit 1/sec -j LOG", None),
    ],
)
def test_reset_of_iptables_rule_removes_only_its_harmful_effect(rule, reset):
    found = suspects({SAVE: saved(rule, "-p tcp -j ACCEPT")})
    assert [suspect.reset.edits[0].text for suspect in found] == ([] if reset is None else [reset])


def test_rules_that_no_peer_has_come_first_and_unmatched_rules_last():
    shared, unused = "ct state invalid counter packets {} bytes 9 drop", "counter packets 0 bytes 0 drop"
    own = nft(unused, shared.format(7), "udp dport 1 drop", policy="drop")
    found = suspects({NFT: own}, {NFT: nft(shared.format(2), policy="drop")})
    assert [suspect.line for suspect in found] == [6, 5, 3, 4]
    assert found[1].text.endswith("chain c of the nftables table inet t")


def test_jump_that_no_peer_has_is_suspect_if_peers_have_the_chain():
    found = suspects({SAVE: saved("-p udp -j OTHER")}, {SAVE: saved("-p tcp -j OTHER")})
    assert [suspect.quote for suspect in found] == ["-A INPUT -p udp -j OTHER"]


def test_table_with_owner_flag_is_repaired_without_commands():
    listing = nft("drop", table="inet firewalld").replace("{\n", "{ # progname firewalld\n\tflags owner\n", 1)
    (suspect,) = suspects({NFT: listing})
    (repair,) = suspect.repairs([])
    assert not repair.commands
    assert repair.edits


@pytest.mark.parametrize(
    "extra",
    [
        "logging {\nto_logfile: yes\nlogfile: /tmp/unsafe\n}\n",
        "logging.logfile: /tmp/unsafe\n",
        "totem {\nkeyfile: /tmp/unsafe\n}\n",
        "totem {\ntoken: 1 {\nlogfile: /tmp/unsafe\n}\n}\n",
        "resources {\nwatchdog_device: /tmp/unsafe\n}\n",
        "quorum {\ndevice {\nheuristics {\nexec_a: /tmp/unsafe\n}\n}\n}\n",
        "quorum {\nsystem {\nstate_dir: /tmp/unsafe\n}\n",
        "}\nsystem {\nstate_dir: /tmp/unsafe\n}\n",
    ],
)
def test_corosync_settings_outside_the_allowlist_are_removed(extra):
    text = corosync(rest=extra)
    document = restore({COROSYNC: text}).documents[COROSYNC]
    assert unsafe_lines(text)
    assert unsafe_lines(document) == ()
    assert "unsafe" not in document
    assert document.startswith(corosync())


def test_ordinary_corosync_file_needs_no_assumption():
    text = corosync("cluster_uuid: 4f3a\n", rest="logging {\nlogfile: /var/log/corosync.log\n}\n")
    assert restore({COROSYNC: text}).assumptions == ()


def test_corosync_2_file_is_translated():
    text = corosync("secauth: on\nrrp_mode: passive\ninterface {\nringnumber: 1\n}\n")
    state = restore({COROSYNC: text})
    assert "transport: udp" in state.documents[COROSYNC]
    assert not {"secauth:", "rrp_mode:", "ringnumber:"} & set(state.documents[COROSYNC].split())
    assert len(state.assumptions) == 1


@pytest.mark.parametrize(("token", "count"), [(3000, 0), (9000, 1)])
def test_running_configuration_that_differs_is_reported(token, count):
    text = "totem {\ntoken: 3000\n}\nnodelist {\nnode {\nring0_addr: 10.0.0.1\n}\n}\n"
    running = f"totem.token (u32) = {token}\nnodelist.node.0.ring0_addr (str) = 10.0.0.1\n"
    assert len(restore({COROSYNC: text, "corosync-cmapctl": running}).assumptions) == count


def test_names_from_dns_are_added_to_the_hosts_file():
    outputs = {COROSYNC: corosync(address="n", nodes=(1, 2)), HOSTS: "10.0.0.1 n1\n"}
    assert COROSYNC not in restore(outputs).documents
    state = restore({**outputs, "getent hosts n1 n2": "10.0.0.1  n1\n10.0.0.2  n2.example.net\n"})
    assert state.documents[HOSTS] == "10.0.0.1 n1\n10.0.0.2 n2.example.net n2\n"
    assert COROSYNC in state.documents


def test_stand_in_keys_follow_the_fingerprints():
    secured = {COROSYNC: corosync("secauth: on\n")}
    hosts = [restore({**secured, NODE: identity(digest)}) for digest in ("aa", "aa", "bb")]
    keys = [host.documents[AUTHKEY] for host in share_unknown_keys([*hosts, restore(secured)])]
    assert keys[0] == keys[1] == keys[3] != keys[2]
    assert len(keys[0]) == 256
    assert AUTHKEY not in restore({COROSYNC: corosync(), NODE: identity(None)}).documents


def test_keepalived_file_keeps_only_vrrp_settings():
    body = 'notify "/unsafe"\n@n1 priority 9\n@n2 priority 8\ntrack_script\n{\nunsafe\n}\ninclude /unsafe'
    state = restore({KEEPALIVED: keepalived(body) + 'vrrp_script unsafe { script "/tmp/unsafe" }\n'})
    assert state.documents[KEEPALIVED].split() == keepalived("priority 9").split()
    assert [assumption.line for assumption in state.assumptions] == [5, 9, 14]


NAMED = {COROSYNC: corosync(address="n"), HOSTS: "10.0.0.1 n1\n10.0.0.2 n2\n10.0.0.3 n3\n"}
SECURED = {COROSYNC: corosync("secauth: on\n"), NODE: identity("aa")}
PORT = "interface {{\nlinknumber: 0\nmcastport: {}\n}}\n"


@pytest.mark.parametrize(
    ("usual", "changed", "quote"),
    [
        ({COROSYNC: corosync(PORT.format(5405))}, {COROSYNC: corosync(PORT.format(5406))}, "mcastport: 5406"),
        ({COROSYNC: corosync()}, {COROSYNC: corosync(PORT.format(5406))}, "interface {"),
        ({COROSYNC: corosync("transport: udpu\n")}, {COROSYNC: corosync()}, "totem {"),
        ({COROSYNC: corosync()}, {COROSYNC: corosync(nodes=(1, 2))}, "nodelist {"),
        (NAMED, {HOSTS: "127.0.1.1 n1\n" + NAMED[HOSTS]}, "127.0.1.1 n1"),
        (NAMED, {HOSTS: "10.0.0.1 n1\n", "getent hosts n1 n2 n3": "10.0.0.1 n1\n"}, ""),
        (SECURED, {NODE: identity("bb")}, ""),
        (SECURED, {NODE: identity(None)}, ""),
        ({KEEPALIVED: keepalived("advert_int 1")}, {KEEPALIVED: keepalived("advert_int 3")}, "advert_int 3"),
    ],
)
def test_reset_of_file_suspect_gives_the_settings_of_the_peers(usual, changed, quote):
    own = {**usual, **changed}
    (suspect,) = suspects(own, usual, usual)
    assert suspect.quote == quote
    assert "restart" in suspect.reset.instruction
    edited = restore(own).edited(suspect.reset.edits)
    for path, text in restore(usual).files.items():
        assert sorted(edited.files[path].split()) == sorted(text.split())
    assert suspects(usual, usual, own) == []


def test_node_order_and_per_node_values_are_not_suspect():
    def files(nodes, number):
        return {
            COROSYNC: corosync(f"interface {{\nbindnetaddr: 10.0.0.{number}\n}}\n", nodes=nodes),
            KEEPALIVED: keepalived(f"priority {number}\ninterface eth{number}"),
        }

    assert suspects(files((3, 2, 1), 1), files((1, 2, 3), 2)) == []

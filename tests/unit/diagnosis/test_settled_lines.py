"""An unevaluated line prevents a pass only if the cluster's traffic can depend on it."""

import json

import pytest
from multicast_harness._internal.case.reading import apply_rules
from multicast_harness._internal.errors import ExitCode
from multicast_harness._internal.ingest.load import load_site

from support.sites.collected_sites import INTERFACES, NODES, interfaces_file, write_site

JOURNAL = "journalctl -u corosync"
PASSED, UNVERIFIED = ExitCode.PASSED, ExitCode.UNVERIFIED
UNKNOWN = "[MAIN  ] the frobnicator went sideways"


def journal(number, *later):
    messages = [("11:00:00", "[QUORUM] Members[3]: 1 2 3"), *later]
    return "".join(f"2026-03-03T{time}+0000 n{number} corosync[7]:   {text}\n" for time, text in messages)


def read(folder, *, extra=None, has_logs=True, unreadable="", **options):
    overrides = {number: {JOURNAL: journal(number)} if has_logs else {} for number in NODES}
    overrides[1] |= extra or {}
    write_site(folder, overrides=overrides, **options)
    for path in folder.glob("*/manifest.json"):
        manifest = json.loads(path.read_text()) | {"collected_at": "2026-03-03T12:00:00+00:00"}
        for item in manifest["items"]:
            if item.get("command") == JOURNAL:
                (path.parent / "logs").mkdir()
                (path.parent / item["path"]).rename(path.parent / "logs/corosync.log")
                item["path"] = "logs/corosync.log"
        if unreadable:
            manifest["items"].append({"path": unreadable, "status": "unreadable"})
        path.write_text(json.dumps(manifest))
    return apply_rules(load_site([folder]).outputs(lambda _: None))


def netdev(rule, device="eth1"):
    chain = f'type filter hook ingress device "{device}" priority 0; policy accept;'
    return {"nft list ruleset": f"table netdev edge {{\n\tchain in {{\n\t\t{chain}\n\t\t{rule}\n\t}}\n}}\n"}


def ebtables(port):
    chain = "\tchain FORWARD {\n\t\ttype filter hook forward priority filter; policy accept;\n"
    rule = f"-A FORWARD -p IPv4 --ip-proto udp --ip-dport {port} -j DROP"
    return {
        "ebtables-nft-save": f"*filter\n:FORWARD ACCEPT\n{rule}\n",
        "nft list ruleset": f"table bridge filter {{\n{chain}\t\tudp dport {port} drop\n\t}}\n}}\n",
    }


def write_switch(folder, *, top="", on_nodes="", on_printer=""):
    text = f"version 15.2\nhostname sw1\nip igmp snooping querier\n{top}\nvlan 20\nvlan 30\n"
    text += "interface Vlan20\n ip address 10.0.0.254 255.255.255.0\n"
    ports = [(f"n{number} eth1", 20, on_nodes) for number in NODES] + [("printer", 30, on_printer)]
    for index, (description, vlan, line) in enumerate(ports, 1):
        text += f"interface GigabitEthernet1/0/{index}\n description {description}\n"
        text += f" switchport mode access\n switchport access vlan {vlan}\n {line}\n"
    (folder / "sw1.cfg").write_text(text + "end\n")


@pytest.mark.parametrize(
    ("rules", "transport", "expected"),
    [
        (netdev("tcp dport 23 drop"), "udp", PASSED),
        (netdev("ip saddr 192.0.2.0/24 ip protocol udp drop"), "udp", PASSED),
        (netdev("ip saddr 192.0.2.0/24 drop"), "knet", PASSED),
        (netdev("udp sport 67 drop"), "udp", PASSED),
        (ebtables(67), "udp", PASSED),
        (ebtables(5405), "udp", UNVERIFIED),
        (ebtables(67) | {"nft list ruleset": ""}, "udp", UNVERIFIED),
        (netdev("drop", device="eth0"), "knet", PASSED),
        (netdev("ip saddr 192.0.2.0/24 drop"), "udp", UNVERIFIED),  # The querier can have any address.
        (netdev("ip saddr != 192.0.2.0/24 drop"), "knet", UNVERIFIED),
        (netdev("udp dport 5405 limit rate over 50/second drop"), "knet", UNVERIFIED),
        (netdev("meta protocol arp drop"), "knet", UNVERIFIED),
    ],
)
def test_link_layer_rule_matters_only_if_it_can_match(tmp_path, rules, transport, expected):
    assert read(tmp_path, extra=rules, transport=transport).exit_code is expected


def test_link_layer_rule_remains_listed_for_a_split_cluster(tmp_path):
    reading = read(tmp_path, extra=netdev("tcp dport 23 drop"), partitions=((1,), (2, 3)))
    assert any(entry.text == "tcp dport 23 drop" for entry in reading.unexplained)


@pytest.mark.parametrize(
    ("lines", "options", "expected"),
    [
        ({"top": "frobnicate 5"}, {}, PASSED),
        ({"on_nodes": "switchport port-security"}, {"transport": "udp"}, PASSED),
        ({"on_printer": "service-policy input SLOW"}, {"transport": "udp", "has_logs": False}, PASSED),
        ({"top": "frobnicate 5"}, {"has_logs": False}, UNVERIFIED),
        ({"on_nodes": "service-policy input SLOW"}, {}, UNVERIFIED),
        ({"on_nodes": "ip igmp frobnicate 5"}, {"transport": "udp"}, UNVERIFIED),
    ],
)
def test_switch_line_is_an_assumption_if_it_is_settled(tmp_path, lines, options, expected):
    write_switch(tmp_path, **lines)
    reading = read(tmp_path, **options)
    listed = reading.assumptions if expected is PASSED else reading.unexplained
    assert reading.exit_code is expected
    assert set(lines.values()) <= {entry.text for entry in listed}


@pytest.mark.parametrize(("time", "expected"), [("11:30:00", PASSED), ("11:59:30", UNVERIFIED)])
def test_unknown_corosync_message_matters_only_while_it_is_recent(tmp_path, time, expected):
    reading = read(tmp_path, extra={JOURNAL: journal(1, (time, UNKNOWN))})
    assert reading.exit_code is expected
    assert any(entry.text.endswith(UNKNOWN) for entry in (*reading.assumptions, *reading.unexplained))


@pytest.mark.parametrize(
    ("item", "has_logs", "expected"),
    [
        ("logs/kernel.log", True, PASSED),
        ("logs/kernel.log", False, UNVERIFIED),
        ("commands/nft-ruleset.txt", True, UNVERIFIED),
    ],
)
def test_unreadable_kernel_log_is_an_assumption_if_all_nodes_record_health(
    tmp_path, item, has_logs, expected
):
    reading = read(tmp_path, unreadable=item, has_logs=has_logs)
    listed = reading.assumptions if expected is PASSED else reading.unexplained
    assert reading.exit_code is expected
    assert any(entry.file.endswith(item) for entry in listed)


@pytest.mark.parametrize(("network", "expected"), [("203.0.113.0/24", PASSED), ("10.0.0.254", UNVERIFIED)])
def test_block_list_is_an_assumption_unless_it_can_contain_a_querier(tmp_path, network, expected):
    rule = f"-A INPUT -s {network} -j DROP"
    rules = {"iptables-save -c": f"*filter\n:INPUT ACCEPT [0:0]\n{rule}\nCOMMIT\n"}
    reading = read(tmp_path, extra=rules, transport="udp")
    listed = reading.assumptions if expected is PASSED else reading.unexplained
    assert reading.exit_code is expected
    assert rule in {entry.text for entry in listed}


@pytest.mark.parametrize(("has_logs", "expected"), [(True, PASSED), (False, UNVERIFIED)])
def test_unapplied_mtu_is_an_assumption_if_all_nodes_record_health(tmp_path, has_logs, expected):
    reading = read(tmp_path, extra={INTERFACES: f"{interfaces_file(1)} mtu 9000\n"}, has_logs=has_logs)
    listed = reading.assumptions if expected is PASSED else reading.unexplained
    assert reading.exit_code is expected
    assert any(entry.file.endswith(INTERFACES) for entry in listed)

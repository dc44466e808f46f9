"""A node that differs from its peers is named, with advice that leaves all nodes alike."""

import json

import pytest

from _mcast_site.diagnosis.cause_types import FaultSite
from _mcast_site.diagnosis.topics.multicast.switch_findings import find_snooping_enabled
from multicast_harness import diagnose_case
from tests.unit.diagnosis.link_status import statistics, status

NODES = (1, 2, 3)
FIB = "meta nfproto ipv6 fib saddr . mark . iif oif missing drop"


def configuration(version=7, last="10.0.0.3"):
    addresses = ("10.0.0.1", "10.0.0.2", last)
    nodes = "".join(
        f" node {{\n  name: n{n}\n  nodeid: {n}\n  ring0_addr: {addresses[n - 1]}\n }}\n" for n in NODES
    )
    return (
        f"totem {{\n version: 2\n cluster_name: site\n config_version: {version}\n transport: knet\n}}\n"
        f"nodelist {{\n{nodes}}}\nquorum {{\n provider: corosync_votequorum\n}}\n"
    )


def address(value):
    return f"2: eth0: <BROADCAST,MULTICAST,UP,LOWER_UP> mtu 1500\n    inet {value}/24 scope global eth0\n"


def diagnose(folder, outputs, within_s=0):
    """Diagnose a cluster in which n3 is alone. ``outputs`` adds or replaces outputs by node number."""
    for n in NODES:
        texts = {"cat /etc/corosync/corosync.conf": configuration(), "ip address": address(f"10.0.0.{n}")}
        texts |= {"corosync-quorumtool -s": status(1 if n == 3 else 2), **outputs.get(n, {})}
        (folder / f"n{n}.txt").write_text("".join(f"root@n{n}:~# {key}\n{texts[key]}" for key in texts))
    return diagnose_case(sorted(folder.iterdir()), lab=False, within_s=within_s)


@pytest.mark.parametrize(("at_peers", "at_n3"), [(10, 47), (47, 10)])
def test_one_way_loss_is_located_at_the_common_node(tmp_path, at_peers, at_n3):
    stats = "corosync-cmapctl -m stats"
    outputs = {
        n: {stats: statistics(3, 65, 10, at_peers) + statistics(3 - n, 65, 65, 65, 1, 1)} for n in (1, 2)
    }
    outputs[3] = {stats: statistics(1, 65, 10, at_n3) + statistics(2, 65, 10, at_n3)}
    cause = diagnose(tmp_path, outputs).reading.causes[0]
    assert (cause.key, cause.sites) == ("one-way-loss", (FaultSite(host="n3", link="0"),))
    assert cause.supports[0].facts[0].where == ("n3" if at_n3 > at_peers else "n1")


def test_each_way_out_of_a_mismatch_restarts_the_changed_nodes(tmp_path):
    moved = {
        "cat /etc/corosync/corosync.conf": configuration(8, "10.0.0.23"),
        "ip address": address("10.0.0.23"),
    }
    adopt, revert = diagnose(tmp_path, {3: moved}).report.fix.text.split(";")
    assert adopt.endswith("n1 and n2")
    assert revert.endswith("n3")
    assert ("10.0.0." in adopt, "10.0.0.3" in revert) == (False, True)


def firewalld(*, is_bound, service="high-availability"):
    zones = (
        f"internal{' (active)' * is_bound}\n  target: default\n  interfaces: {'eth0' * is_bound}\n"
        f"  services: {service}\n\npublic (default)\n  target: default\n  interfaces: \n  services: ssh\n"
    )
    rules = (
        "table inet firewalld {\n chain filter_PREROUTING {\n"
        f"  type filter hook prerouting priority filter + 10; policy accept;\n  {FIB}\n }}\n"
        " chain filter_INPUT {\n  type filter hook input priority filter + 10; policy accept;\n"
        + '  iifname "eth0" goto filter_IN_internal\n'
        * is_bound
        + "  goto filter_IN_public\n }\n chain filter_IN_internal {\n  udp dport 5404-5412 accept\n }\n"
        " chain filter_IN_public {\n  reject with icmpx admin-prohibited\n }\n}\n"
    )
    return {"nft list ruleset": rules, "firewall-cmd --list-all-zones": zones}


@pytest.mark.parametrize(
    ("service", "command"),
    [
        ("high-availability", "firewall-cmd --zone=internal --change-interface=eth0"),
        ("ssh", "firewall-cmd --zone=public --add-port=5405/udp"),
    ],
)
def test_interface_moves_only_to_a_zone_that_equals_that_of_the_peers(tmp_path, service, command):
    outputs = {n: firewalld(is_bound=True) for n in (1, 2)} | {3: firewalld(is_bound=False, service=service)}
    (step,) = diagnose(tmp_path, outputs).report.fix.steps
    assert (step.device, step.commands) == ("n3", (command, f"{command} --permanent"))


@pytest.mark.slow
def test_model_accepts_the_stock_ipv6_rule_and_the_fix_uses_firewalld(tmp_path):
    report = diagnose(tmp_path, {n: firewalld(is_bound=n < 3) for n in NODES}, within_s=120).report
    assert report.reproduction.status.value == "reproduced"
    assert {command.split()[0] for step in report.fix.steps for command in step.commands} == {"firewall-cmd"}


@pytest.mark.parametrize(("port", "is_cited"), [("eth0", True), ("eth1", False)])
def test_only_bridges_on_the_path_are_cited_for_snooping(tmp_path, port, is_cited):
    bridge = {"ifname": "br0", "flags": ["UP"], "mtu": 1500}
    bridge["linkinfo"] = {"info_kind": "bridge", "info_data": {"mcast_snooping": 1, "mcast_querier": 0}}
    cards = [{"ifname": name, "flags": ["UP"], "mtu": 1500} for name in ("eth0", "eth1")]
    links = [bridge, *(card | {"master": "br0"} if card["ifname"] == port else card for card in cards)]
    outputs = {"ip -j -d link show": json.dumps(links) + "\n"}
    outputs["cat /etc/corosync/corosync.conf"] = configuration().replace("knet", "udp")
    facts = diagnose(tmp_path, dict.fromkeys(NODES, outputs)).reading.facts
    assert (find_snooping_enabled(facts) is not None) is is_cited

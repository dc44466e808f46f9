"""The diagnosis evaluates firewalls and switches for the traffic that the cluster uses."""

import pytest

from _mcast_site.diagnosis.assessment import assess
from _mcast_site.diagnosis.diagnose import diagnose, verdict
from _mcast_site.diagnosis.fact_index import FactIndex
from _mcast_site.diagnosis.formatting import fact_data
from _mcast_site.diagnosis.review.summary import review
from _mcast_site.diagnosis.topics.firewall.firewall_findings import firewalls_accept_cluster
from _mcast_site.diagnosis.traffic import Basis
from _mcast_site.facts.cluster import ClusterLink, ClusterSeen
from _mcast_site.facts.snooping import Family, NoQuerier
from _mcast_site.facts.traffic import CorosyncVersion, VrrpInUse
from _mcast_site.ingest.outputs.read import read
from support.sites.firewalled_cluster import LOST, NODES, PORT, QDEVICE, cluster, on_n1, probable, ufw, zone

STATEFUL = "-P INPUT DROP\n-A INPUT -m conntrack --ctstate RELATED,ESTABLISHED -j ACCEPT\n"
QUORUM = (
    "quorum {\n provider: corosync_votequorum\n device {\n model: net\n net {\n host: 10.0.0.9\n}\n}\n}\n"
)


def test_the_traffic_comes_from_the_configuration():
    traffic = FactIndex(cluster(more=QUORUM)).traffic
    assert (traffic.transport, traffic.basis, traffic.uses_multicast) == ("knet", Basis.CONFIGURATION, False)
    assert [link.port for link in traffic.links] == [5405, 5406]
    assert (traffic.name_of("10.0.1.2"), traffic.interface("n2", 1)) == ("n2", "eth1")
    assert (traffic.qnetd_host, traffic.qnetd_port) == ("10.0.0.9", 5403)


@pytest.mark.parametrize(("major", "transport"), [(2, "udp"), (3, "knet")])
def test_the_version_gives_the_default_transport(major, transport):
    traffic = FactIndex([CorosyncVersion(major=major)]).traffic
    assert (traffic.transport, traffic.basis) == (transport, Basis.VERSION)


def test_a_cause_that_fits_every_transport_is_checked_first():
    facts = [ClusterSeen(where=name, members=(name,), count=1, expected=3) for name in NODES]
    assessment = assess(facts, diagnose(facts))
    assert (assessment.faults, len(assessment.alternatives)) == ((), 3)
    assert "nft list ruleset" in assessment.next_step.command
    assert verdict(facts, diagnose(facts)).startswith("the evidence fits several causes")


@pytest.mark.parametrize(("transport", "expected"), [("knet", []), ("udp", ["snooping-without-querier"])])
def test_a_missing_querier_matters_only_for_multicast(transport, expected):
    facts = [*cluster(transport), NoQuerier(family=Family.IGMP, heard_for_s=130)]
    assert probable(*facts) == expected
    assert review(facts, diagnose(facts)).unexplained == ()


def nft(rule):
    return f"table inet f {{\n chain in {{\n type filter hook input priority 0;\n {rule}\n }}\n}}\n"


IN_SET = "-P INPUT DROP\n-A INPUT -m set --match-set peers src -j ACCEPT\ncreate peers hash:net family inet\n"


@pytest.mark.parametrize(
    ("transport", "rules", "expected"),
    [
        ("knet", "-A INPUT -p udp --dport 5406 -j DROP", [PORT]),
        ("knet", "-A INPUT -p udp --dport 5407 -j DROP", []),
        ("knet", "-A INPUT -i eth0 -p udp --dport 5406 -j DROP", []),
        ("knet", "-A OUTPUT -d 10.0.0.3/32 -j REJECT", [PORT]),
        ("knet", "-A INPUT -s 10.0.0.77/32 -p udp --dport 5405 -j DROP", []),
        ("knet", STATEFUL, []),
        ("udpu", STATEFUL, [PORT]),
        ("udpu", IN_SET + "add peers 10.0.0.0/24", []),
        ("udpu", IN_SET + "add peers 10.0.0.0/24\nadd peers 10.0.0.3 nomatch", [PORT]),
        ("udpu", nft("udp dport 5405 reject with icmp port-unreachable"), [PORT]),
        ("udpu", zone("services: ssh"), [PORT]),
        ("udpu", zone("services: ssh high-availability"), []),
        ("udpu", zone("services: ssh site-specific"), []),
        ("udpu", zone('ports: 5405/udp\n  rich rules:\n\trule source address="10.0.0.2" drop'), [PORT]),
        ("udpu", ufw("5405/tcp    ALLOW    Anywhere"), [PORT]),
        ("udpu", ufw("5404:5405/udp on eth0    ALLOW    10.0.0.0/24"), []),
        ("udp", "-A INPUT -d 239.192.0.0/16 -j DROP", ["host-firewall-multicast"]),
        ("udp", "-A INPUT -d 239.192.3.20/32 -j DROP", []),
        ("udpu", "*nat\n-A POSTROUTING -o eth0 -j SNAT --to-source 10.0.0.50", ["address-rejected"]),
    ],
)
def test_a_firewall_is_evaluated_for_the_flows_of_the_transport(transport, rules, expected):
    assert probable(*cluster(transport), *on_n1(rules)) == expected


MASQUERADE = "*nat\n-A POSTROUTING -s {} -j MASQUERADE"


@pytest.mark.parametrize(
    ("transport", "rules", "expected"),
    [
        ("knet", MASQUERADE.format("172.17.0.0/16"), True),
        ("knet", MASQUERADE.format("10.0.1.0/24"), False),
        ("udp", MASQUERADE.format("172.17.0.0/16"), False),
        ("udpu", nft("udp dport 5405 accept\n limit rate over 5/second drop"), True),
        ("udpu", nft("limit rate over 5000/second drop"), False),
        ("udpu", nft("limit rate 3/minute log"), True),
        ("knet", nft("numgen inc mod 100 < 90 ip ttl < 32 drop"), True),
        ("knet", nft("numgen inc mod 100 < 1 ip ttl > 32 drop"), False),
        ("knet", nft("ct state new queue num 1"), False),
        ("knet", nft("udp dport 5406 udp sport set 1"), False),
        ("knet", nft("meta length 600-700 queue num 1"), False),
        ("knet", nft("udp dport 5406 drop"), False),
    ],
)
def test_acceptance_is_proven_only_if_the_traffic_reaches_no_unsupported_rule(transport, rules, expected):
    assert firewalls_accept_cluster(FactIndex([*cluster(transport), *on_n1(rules)])) is expected


@pytest.mark.parametrize(
    ("rules", "expected"),
    [
        ("-A OUTPUT -p tcp --dport 5403 -j DROP", [QDEVICE]),
        ("-A INPUT -p tcp --dport 5403 -j DROP", []),
        ("-A INPUT -p tcp -m tcp --tcp-flags FIN,SYN FIN,SYN -j DROP", []),
    ],
)
def test_the_connection_to_the_quorum_server_is_outgoing(rules, expected):
    assert probable(*cluster(more=QUORUM), *on_n1(rules)) == expected


@pytest.mark.parametrize(
    ("rules", "expected"), [("", ["host-firewall-vrrp"]), ("-A INPUT -p vrrp -j ACCEPT", [])]
)
def test_vrrp_needs_only_its_own_protocol(rules, expected):
    assert probable(VrrpInUse(where="n1"), *on_n1(STATEFUL + rules)) == expected


@pytest.mark.parametrize(
    "match", ["-m length --length 1000:65535", "-m statistic --mode random --probability 0.3"]
)
@pytest.mark.parametrize(("packets", "expected"), [(40, [PORT]), (0, [])])
def test_a_partial_drop_needs_a_symptom_and_must_have_matched(match, packets, expected):
    rules = on_n1(f"[{packets}:0] -A INPUT -p udp {match} -j DROP")
    assert probable(*cluster(), *rules, LOST) == expected
    assert probable(*cluster(), *rules) == []


def test_cause_includes_location_and_explains_failed_link():
    rules = on_n1("*filter\n[52:5616] -A INPUT -p udp --dport 5405 -j DROP")
    cause, effect = diagnose([*cluster(), *rules, LOST])[:2]
    assert (cause.location, cause.supports[0].facts[0].at.line) == ("n1, eth0, link 0", 2)
    assert "52 packets" in cause.supports[0].text
    assert cause.commands == ("iptables -I INPUT -p udp --dport 5405 -j ACCEPT",)
    assert (effect.key, effect.explained_by, effect.certainty) == ("link-down", (PORT,), "possible")


def test_a_fault_on_another_link_does_not_explain_a_failed_link():
    causes = diagnose([*cluster(), *on_n1("-A INPUT -p udp --dport 5406 -j DROP"), LOST])
    assert [(cause.key, cause.explained_by) for cause in causes[:2]] == [(PORT, ()), ("link-down", ())]


def test_a_healthy_cluster_contradicts_a_drop():
    assert probable(*cluster(), *on_n1("-P INPUT DROP"), ClusterSeen(count=3, expected=3)) == []


def test_the_rules_of_a_firewall_are_not_copied_to_json():
    facts = on_n1("-A INPUT -m comment --comment private -j ACCEPT")
    assert [set(fact_data(fact)) for fact in facts] == [{"fact", "where", "at", "tool", "version"}]


@pytest.mark.parametrize(("enabled", "expected"), [(1, ["bridged-forward-drop"]), (0, [])])
def test_bridged_traffic_passes_forward_only_with_br_netfilter(enabled, expected):
    ports = "".join(
        f"{index}: {name}: <BROADCAST,UP,LOWER_UP> mtu 1500 master br0 state forwarding priority 32 cost 4\n"
        for index, name in enumerate(("eno1", "vnet0"), 2)
    )
    text = f"net.bridge.bridge-nf-call-iptables = {enabled}\n-P FORWARD DROP\n{ports}"
    assert probable(*read(text, host="hypervisor").facts) == expected


def switch(change="", *, is_described=True):
    text = "hostname sw1\nsystem mtu 9000\nvlan 10\nvlan 11\nvlan 99\n"
    for number, name in enumerate(NODES, 1):
        for link in (0, 1):
            text += f"interface GigabitEthernet1/{link}/{number}\n switchport access vlan {10 + link}\n"
            text += f" description {name} eth{link}\n" if is_described else ""
    text += "interface GigabitEthernet1/0/9\n description printer\n switchport access vlan 10\n"
    return read(text + change, "sw1.cfg").facts


def acl(port, entry):
    return (
        f"interface GigabitEthernet{port}\n ip access-group GUARD in\n"
        f"ip access-list extended GUARD\n {entry}\n permit ip any any\n"
    )


@pytest.mark.parametrize(
    ("change", "expected"),
    [
        ("", []),
        (acl("1/1/2", "deny udp any any eq 5406"), ["port-filters-cluster"]),
        (acl("1/1/2", "deny udp any any eq 5405"), []),
        (acl("1/0/9", "deny ip any any"), []),
        (acl("1/0/2", "deny igmp any any"), []),
        ("interface GigabitEthernet1/0/2\n switchport access vlan 99\n", ["vlan-mismatch"]),
        ("interface GigabitEthernet1/0/2\n mtu 1500\n", ["mtu-mismatch"]),
        ("interface GigabitEthernet1/1/2\n shutdown\n", ["port-disabled"]),
        ("interface GigabitEthernet1/0/9\n shutdown\n", []),
    ],
)
def test_only_the_ports_of_each_link_are_evaluated(change, expected):
    facts = [*cluster(mtu=9000), *switch(change)]
    assert probable(*facts) == expected
    assert review(facts, diagnose(facts)).unexplained == ()


def test_lldp_finds_a_port_that_has_no_description():
    lldp = (
        "LLDP neighbors:\nInterface:    eth0, via: LLDP, RID: 1, Time: 0 day, 00:01:00\n"
        "  Chassis:\n    SysName:      sw1.example.net\n  Port:\n    PortID:       ifname Gi1/0/1\n"
    )
    facts = [*cluster(), *switch(acl("1/0/1", "deny udp any any"), is_described=False)]
    assert probable(*facts) == []
    assert diagnose([*facts, *on_n1(lldp)])[0].location == "n1, link 0, sw1 port GigabitEthernet1/0/1"


def test_independent_faults_are_both_reported():
    facts = [*cluster(), *switch(acl("1/1/2", "deny udp any any")), *on_n1("-A INPUT -i eth0 -j DROP"), LOST]
    assert [cause.key for cause in assess(facts, diagnose(facts)).faults] == [PORT, "port-filters-cluster"]


def omping(received, mean_ms):
    return read(
        "root@n1:~# omping -c 600 -i 1 -q n1 n2 n3\n"
        + "".join(
            f"{peer} : {cast}, xmt/rcv/%loss = 600/{count}/0%, min/avg/max/std-dev = 0.1/{mean}/400/0.1\n"
            for peer in NODES[1:]
            for cast, count, mean in (("  unicast", 600, 0.2), ("multicast", received, mean_ms))
        )
    ).facts


def test_slow_multicast_and_a_short_membership_have_causes():
    assert probable(*omping(600, 70)) == ["multicast-delayed"]
    assert diagnose(omping(140, 0.2))[0].key == "snooping-without-querier"


def test_member_that_ignores_queries_is_identified():
    queries = "".join(f"20:0{n}:00.000000 IP 10.0.0.9 > 224.0.0.1: igmp query v3\n" for n in range(4))
    assert probable(*on_n1(queries)) == []
    joined = on_n1("root@n1:~# ip maddr\n2:\teth0\n\tinet  239.9.1.1\n")
    assert probable(*on_n1(queries), *joined) == ["queries-unanswered"]


@pytest.mark.parametrize(("received", "expected"), [(40, ["path-loses"]), (49, [])])
def test_lost_pings_show_a_lossy_path(received, expected):
    ping = f"PING n2 (10.0.0.2) 56(84) bytes of data.\n50 packets transmitted, {received} received\n"
    assert probable(*on_n1(ping)) == expected


def test_peer_address_in_link_status_does_not_indicate_wrong_binding():
    assert (
        probable(*cluster("udpu"), ClusterLink(where="n1", link="0", address="10.0.0.3", lost=("2",))) == []
    )

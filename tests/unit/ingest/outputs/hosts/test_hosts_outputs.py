"""What hosts say of themselves beside a probe: captures, memberships, settings, corosync."""

import pytest

from _mcast_site.diagnosis.diagnose import diagnose, verdict
from _mcast_site.facts.cluster import Totem, TotemLogged
from _mcast_site.facts.host_multicast import GroupArrived, GroupJoined
from _mcast_site.facts.snooping import Family, NoQuerier, QuerierSeen
from _mcast_site.ingest.outputs.read import read

LOST = """root@n1:~# omping -c 10 -i 1 -m 239.192.3.20 10.77.0.1 10.77.0.2
10.77.0.2 :   unicast, xmt/rcv/%loss = 10/10/0%, min/avg/max/std-dev = 0.060/0.140/0.310/0.040
10.77.0.2 : multicast, xmt/rcv/%loss = 10/0/100%, min/avg/max/std-dev = 0.000/0.000/0.000/0.000
"""
ARRIVED = """root@n1:~# tcpdump -ni eth0 host 239.192.3.20
listening on eth0, link-type EN10MB (Ethernet), snapshot length 262144 bytes
10:15:02.000310 IP {source}.4321 > 239.192.3.20.4321: UDP, length 69
"""


def facts(text, kind):
    return [one for one in read(text).facts if isinstance(one, kind)]


def first(text):
    return diagnose(read(text).facts)[0].key


def test_traffic_captured_but_not_received_indicates_drop_in_host():
    causes = {one.key: one for one in diagnose(read(LOST + ARRIVED.format(source="10.77.0.2")).facts)}
    assert next(iter(causes)) == "host-ignores"
    assert "all-multicast-filtered" not in causes
    assert "host-firewall-multicast" in causes


def test_locally_sent_traffic_does_not_count_as_arrived():
    assert first(LOST + ARRIVED.format(source="10.77.0.1")) != "host-ignores"


def test_firewall_drop_ranks_above_generic_host_drop():
    rules = "root@n1:~# iptables -S\n-P INPUT DROP\n-A INPUT -p igmp -j ACCEPT\n"
    assert first(LOST + ARRIVED.format(source="10.77.0.2") + rules) == "host-firewall-multicast"


@pytest.mark.parametrize(
    "form", ["TcpExtIPReversePathFilter       {}                  0.0", "    IPReversePathFilter: {}"]
)
def test_reverse_path_filter_counter_indicates_drop_in_host(form):
    assert first(LOST + "root@n1:~# nstat -az\n" + form.format(12)) == "host-ignores"
    assert first(LOST + "root@n1:~# nstat -az\n" + form.format(0)) != "host-ignores"


def test_join_on_wrong_interface_is_diagnosed():
    joined = "root@n1:~# ip maddr\n2:\teth0\n\tinet  224.0.0.1\n3:\teth1\n\tinet  239.192.3.20\n"
    address = "root@n1:~# ip -br address\neth0  UP  10.77.0.1/24\neth1  UP  10.88.0.1/24\n"
    assert first(LOST + joined + address) == "host-ignores"
    assert first(LOST + joined + ARRIVED.format(source="10.77.0.2")) == "host-ignores"
    right = address.replace("10.77", "10.99").replace("10.88", "10.77")
    assert first(LOST + joined + right) != "host-ignores"


QUERY = " 10.1.0.9 > 224.0.0.1: igmp query v2"


@pytest.mark.parametrize(
    ("line", "address", "version", "family"),
    [
        ("10:00:00.000001 IP 10.1.0.9 > 224.0.0.1: igmp query v1", "10.1.0.9", 1, Family.IGMP),
        (
            "10:00:00.000001 IP 10.1.0.9 > 224.0.0.1: igmp query v3 [max resp time 2.0s]",
            "10.1.0.9",
            3,
            Family.IGMP,
        ),
        ("1710141121.100001 IP 10.1.0.9 > 224.0.0.1: igmp query v2", "10.1.0.9", 2, Family.IGMP),
        ("2024-03-11 10:00:00.000001 IP 0.0.0.0 > 224.0.0.1: igmp query v2", "0.0.0.0", 2, Family.IGMP),
        ("10:00:00.000001 eth0  M   IP 10.1.0.9 > 224.0.0.1: igmp query v2", "10.1.0.9", 2, Family.IGMP),
        (
            "10:00:00.000001 52:54:00:00:00:09 > 01:00:5e:00:00:01, ethertype IPv4 (0x0800), length 60:"
            + QUERY,
            "10.1.0.9",
            2,
            Family.IGMP,
        ),
        (
            "10:00:00.000001 IP6 fe80::9 > ff02::1: HBH ICMP6, multicast listener query addr: ::, length 24",
            "fe80::9",
            1,
            Family.MLD,
        ),
    ],
)
def test_queries_are_parsed_in_every_format(line, address, version, family):
    (one,) = facts(line, QuerierSeen)
    assert (one.address, one.version, one.family) == (address, version, family)


def test_group_specific_query_is_not_a_general_query():
    assert (
        facts("10:00:00.000001 IP 10.1.0.9 > 239.1.1.1: igmp query v2 [gaddr 239.1.1.1]", QuerierSeen) == []
    )


def capture(minutes, *what):
    return "\n".join(f"10:{minute:02}:00.000001 IP {one}" for minute in range(minutes) for one in what)


def test_missing_querier_requires_long_igmp_capture():
    data, report = (
        "10.1.0.1.5404 > 239.192.3.20.5405: UDP, length 9",
        "10.1.0.1 > 224.0.0.22: igmp v3 report, 1 g",
    )
    (nobody,) = facts(capture(4, data, report), NoQuerier)
    assert nobody.heard_for_s == 180
    assert facts(capture(2, data, report), NoQuerier) == []
    assert facts(capture(9, data), NoQuerier) == []
    (stream,) = facts(capture(9, data), GroupArrived)
    assert stream.datagrams == 9


def test_proc_igmp_groups_are_parsed_in_host_byte_order():
    text = "Idx\tDevice    : Count Querier\tGroup    Users Timer\tReporter\n2\tens18     :     2      V2\n"
    (one,) = facts(text + "\t\t\t\tEA2BD4E8     1 0:00000000\t\t0\n", GroupJoined)
    assert (one.group, one.interface) == ("232.212.43.234", "ens18")


TOTEM = "Mar 11 10:10:01 n1 corosync[9]:   [TOTEM ] "


@pytest.mark.parametrize(
    ("words", "cause"),
    [
        ("Retransmit List: 5e 5f", "path-loses"),
        ("A processor failed, forming new configuration: token timed out (3650ms)", "path-loses"),
        ("Totem is unable to form a cluster because of an operating system", "host-firewall-cluster-port"),
        ("A new membership (127.0.0.1:44) was formed. Members", "on-loopback"),
        ("Process pause detected for 9000 ms, flushing membership messages.", "host-too-busy"),
    ],
)
@pytest.mark.parametrize("before", [TOTEM, "[TOTEM ] ", "Mar 11 10:10:01 [9] n1 corosync notice  [TOTEM ] "])
def test_corosync_log_messages_indicate_causes(before, words, cause):
    assert first(before + words) == cause


CONFIGURATION = "totem {{\n  version: 2\n  {}\n  interface {{\n    bindnetaddr: 10.77.0.0\n  }}\n}}\n"


def test_udpu_cluster_is_reported_as_not_needing_multicast():
    text = CONFIGURATION.format("transport: udpu")
    assert [one.key for one in diagnose(read(text).facts)] == ["needs-no-multicast"]
    assert diagnose(read(CONFIGURATION.format("transport: udp")).facts) == ()


def test_netmtu_above_cluster_interface_mtu_indicates_size_limit():
    links = "".join(
        f"{number}: {name}: <UP> mtu {mtu} qdisc fq state UP\n    inet {address} scope global {name}\n"
        for number, name, mtu, address in (
            (2, "eth0", 1500, "10.77.0.1/24"),
            (3, "eth1", 9000, "10.88.0.1/24"),
        )
    )
    text = "# cat corosync.conf\n" + CONFIGURATION.format("netmtu: 9000") + "# ip address\n" + links
    assert first(text) == "size-limit"
    other = links.replace("10.77", "10.99").replace("10.88", "10.77")
    assert diagnose(read(text.replace(links, other)).facts) == ()


def test_harmless_settings_alone_yield_no_fault():
    text = "# sysctl net.ipv4.conf.all.rp_filter\nnet.ipv4.conf.all.rp_filter = 1\n"
    assert verdict(read(text).facts, diagnose(read(text).facts)).startswith("no fault found")


def test_retransmit_list_has_several_possible_causes():
    again = "Aug 14 10:00:00 n1 corosync[1]: [TOTEM ] Retransmit List: 1a 1b\n"
    causes = diagnose(read(again).facts)
    assert all(cause.doubtful and cause.score <= 2 for cause in causes)
    assert {cause.key for cause in causes} >= {"snooping-without-querier", "size-limit", "path-loses"}
    (first, second, *_) = diagnose(
        read(again + again.replace("Retransmit List: 1a 1b", "FAILED TO RECEIVE")).facts
    )
    assert first.key == "snooping-without-querier"
    assert first.score > second.score


def test_bridge_ports_are_parsed_from_listing_without_details():
    link = "{}: {}: <BROADCAST,MULTICAST,UP> mtu 1500 qdisc mq master {} state UP group default qlen 1000\n"
    text = link.format(2, "bond0.30@bond0", "vmbr1") + link.format(3, "eth0", "bond0")
    ports = [(one.interface, one.bridge) for one in read(text).facts if hasattr(one, "bridge")]
    assert ports == [("bond0.30", "vmbr1"), ("eth0", "")]


def test_corosync_message_is_recognised_without_program_name():
    text = "Totem is unable to form a cluster because of an operating system or network fault."
    fact = read(text).facts[0]
    assert (type(fact), fact.what) == (TotemLogged, Totem.CANNOT_FORM)


def test_keys_of_other_programs_are_not_parsed_as_cmap():
    assert read("config.system_cfg.74.1=switch.vlan.15.igmp_snooping=true").sections == ()

"""Rulesets as firewalld, ufw, Proxmox VE and others write them, in every form that is pasted."""

import pytest

from _mcast_site.diagnosis.diagnose import diagnose, verdict
from _mcast_site.diagnosis.fact_index import FactIndex
from _mcast_site.diagnosis.topics.firewall.firewalls import drops_cluster_traffic
from _mcast_site.facts.cluster import ClusterSeen
from _mcast_site.facts.host_filters import Filtered, HostFilter
from _mcast_site.facts.snooping import Family
from _mcast_site.ingest.outputs.read import read

OMPING = """root@{host}:~# omping -c 600 -i 1 -q 10.4.0.1 10.4.0.2
10.4.0.2 :   unicast, xmt/rcv/%loss = 600/600/0%, min/avg/max/std-dev = 0.060/0.140/0.310/0.040
10.4.0.2 : multicast, xmt/rcv/%loss = 600/{came}/{lost}%, min/avg/max/std-dev = 0.070/0.150/0.330/0.050
"""


def omping(came=261, host="hv1"):
    return OMPING.format(host=host, came=came, lost=(600 - came) // 6)


def filters(text):
    return [one for one in read(text).facts if isinstance(one, HostFilter)]


def dropped(text):
    """What a ruleset drops for certain, wherever it comes from."""
    return {(one.family, one.drops) for one in filters(text) if not one.origins}


def first(text):
    return diagnose(read(text).facts)[0].key


UFW = """*filter
:INPUT DROP [0:0]
:ufw-before-input - [0:0]
:ufw-logging-deny - [0:0]
:ufw-not-local - [0:0]
:ufw-user-input - [0:0]
-A INPUT -j ufw-before-input
-A ufw-before-input -i lo -j ACCEPT
-A ufw-before-input -m conntrack --ctstate RELATED,ESTABLISHED -j ACCEPT
-A ufw-before-input -j ufw-not-local
-A ufw-before-input -j ufw-user-input
-A ufw-logging-deny -m conntrack --ctstate INVALID -m limit --limit 3/min --limit-burst 10 -j RETURN
-A ufw-logging-deny -m limit --limit 3/min --limit-burst 10 -j LOG --log-prefix "[UFW BLOCK] "
-A ufw-not-local -m addrtype --dst-type MULTICAST -j RETURN
-A ufw-not-local -m limit --limit 3/min --limit-burst 10 -j ufw-logging-deny
-A ufw-not-local -j DROP
-A ufw-user-input -p udp -m multiport --dports 5404:5412 -j ACCEPT
COMMIT
"""
FIREWALLD = """table inet firewalld { # progname firewalld
	flags owner,persist
	ct helper helper-tftp-udp {
		type "tftp" protocol udp
		l3proto inet
	}
	chain mangle_PREROUTING {
		type filter hook prerouting priority mangle + 10; policy accept;
		meta nfproto ipv6 fib saddr . mark . iif oif missing drop
		tcp flags syn tcp option maxseg size set rt mtu
	}
	chain filter_INPUT {
		type filter hook input priority filter + 10; policy accept;
		ct state { established, related } accept
		ct status dnat accept
		iifname "lo" accept
		ct state invalid drop
		jump filter_INPUT_ZONES
		reject with icmpx admin-prohibited
	}
	chain filter_INPUT_ZONES {
		iifname "eth0" goto filter_IN_public
		goto filter_IN_public
	}
	chain filter_IN_public {
		udp dport 5404-5412 ct state { new, untracked } accept
		meta l4proto { icmp, ipv6-icmp } accept
	}
}
"""
SHOREWALL = """-P INPUT DROP
-N Broadcast
-N dynamic
-N net-fw
-A INPUT -i bond0 -j net-fw
-A INPUT -i lo -j ACCEPT
-A INPUT -m hashlimit --hashlimit-upto 1/sec --hashlimit-name lograte -j LOG --log-prefix "INPUT DROP "
-A net-fw -m conntrack --ctstate INVALID,NEW,UNTRACKED -j dynamic
-A net-fw -m conntrack --ctstate RELATED,ESTABLISHED -j ACCEPT
-A net-fw -p tcp -m tcp --dport 22 -j ACCEPT
-A net-fw -j Broadcast
-A net-fw -j DROP
-A Broadcast -m addrtype --dst-type MULTICAST -j DROP
"""
PROXMOX = """*filter
:INPUT ACCEPT [0:0]
:PVEFW-DropBroadcast - [0:0]
:PVEFW-HOST-IN - [0:0]
:PVEFW-smurfs - [0:0]
-A INPUT -j PVEFW-HOST-IN
-A PVEFW-HOST-IN -i lo -j ACCEPT
-A PVEFW-HOST-IN -m set --match-set PVEFW-0-blacklist-v4 src -j DROP
-A PVEFW-HOST-IN -m conntrack --ctstate INVALID,NEW -j PVEFW-smurfs
-A PVEFW-HOST-IN -p igmp -j RETURN
-A PVEFW-HOST-IN -p tcp -m set --match-set PVEFW-0-management-v4 src -m tcp --dport 8006 -j RETURN
-A PVEFW-HOST-IN -s 10.4.0.0/24 -p udp -m addrtype --dst-type MULTICAST -m udp --dport 5404:5405 -j RETURN
-A PVEFW-HOST-IN -j PVEFW-DropBroadcast
-A PVEFW-HOST-IN -j DROP
-A PVEFW-DropBroadcast -m addrtype --dst-type MULTICAST -j DROP
-A PVEFW-DropBroadcast -m comment --comment "PVESIG:abc"
-A PVEFW-smurfs -s 0.0.0.0/32 -j RETURN
-A PVEFW-smurfs -s 224.0.0.0/4 -j DROP
COMMIT
"""


@pytest.mark.parametrize(
    ("text", "what"),
    [
        (UFW, {(Family.IGMP, Filtered.IGMP), (Family.IGMP, Filtered.PROBE)}),
        (FIREWALLD, {(Family.IGMP, Filtered.IGMP), (Family.IGMP, Filtered.PROBE)}),
        (SHOREWALL, {(Family.IGMP, Filtered.IGMP), (Family.IGMP, Filtered.MULTICAST)}),
        (PROXMOX, {(Family.IGMP, Filtered.PROBE)}),
        (FIREWALLD.replace("icmp, ipv6-icmp", "icmp, igmp"), {(Family.MLD, Filtered.IGMP)}),
    ],
    ids=["ufw", "firewalld", "shorewall", "proxmox", "firewalld with igmp"],
)
def test_rulesets_generated_by_front_ends_are_parsed(text, what):
    assert read(text).unknown == ()
    assert what <= dropped(text)
    assert (Family.IGMP, Filtered.IGMP) in what or (Family.IGMP, Filtered.IGMP) not in dropped(text)


def test_accepted_source_network_is_assumed_to_be_cluster_network():
    """Proxmox VE accepts corosync's multicast from the cluster's network, and drops that of omping."""
    rules = PROXMOX.replace("-A PVEFW-HOST-IN -m set --match-set PVEFW-0-blacklist-v4 src -j DROP\n", "")
    assert verdict(read(rules).facts, diagnose(read(rules).facts)).startswith("a host may drop multicast")
    cause = diagnose(read(omping(came=0) + "root@hv1:~# iptables-save\n" + rules).facts)[0]
    assert cause.key == "host-firewall-multicast"
    assert "drops omping's multicast" in cause.supports[0].text


ONE_INTERFACE = "root@hv1:~# iptables -S\n-P INPUT DROP\n-A INPUT -i lo -j ACCEPT\n-A INPUT -i {} -j ACCEPT\n"


@pytest.mark.parametrize("interface", ["vmbr1", "bond0.7", "eno+"])
def test_received_traffic_is_attributed_to_accepted_interface(interface):
    found = [one.key for one in diagnose(read(omping() + ONE_INTERFACE.format(interface)).facts)]
    assert found == ["snooping-without-querier"]


def test_cluster_interface_accepting_udp_but_not_igmp_is_diagnosed():
    rules = ONE_INTERFACE.format("vmbr0") + "-A INPUT -i vmbr1 -p udp -j ACCEPT\n"
    address = "root@hv1:~# ip -br address\nvmbr1            UP             10.4.0.1/24 fe80::1/64\n"
    assert first(omping() + rules) == "snooping-without-querier"
    assert first(omping() + rules + address) == "host-firewall-igmp"
    assert first(omping() + rules + address.replace("vmbr1", "vmbr0")) == "snooping-without-querier"


def block_list(*networks, host="hv1"):
    rules = "".join(f"-A INPUT -s {network} -j DROP\n" for network in networks)
    address = f"root@{host}:~# ip -br address\neth1  UP  10.4.0.{host[-1]}/24\neth2  UP  192.0.2.1/24\n"
    return f"root@{host}:~# iptables -S\n-P INPUT ACCEPT\n{rules}{address}"


@pytest.mark.parametrize(
    ("networks", "expected"),
    [
        (["203.0.113.0/24", "198.51.100.7"], False),
        (["203.0.113.0/24", "10.4.0.254"], None),
        (["192.168.7.0/24"], None),
        (["192.0.2.128/25"], None),
        ([*(f"203.0.113.{2 * number}" for number in range(1, 20)), "10.4.0.254"], None),
    ],
    ids=["remote", "cluster subnet", "private", "subnet of the host", "long list"],
)
def test_block_list_may_drop_queries_only_if_it_can_contain_a_querier(networks, expected):
    members = ClusterSeen(where="hv1", members=("10.4.0.1", "10.4.0.2"))
    facts = (members, *read(block_list(*networks)).facts)
    (queries,) = (fact for fact in facts if isinstance(fact, HostFilter) and fact.drops is Filtered.IGMP)
    assert drops_cluster_traffic(FactIndex(facts), queries) is expected


def test_block_list_of_one_host_does_not_weaken_the_drop_on_another():
    dropping = omping() + "root@hv1:~# iptables -S\n-P INPUT ACCEPT\n-A INPUT -p igmp -j DROP\n"
    cause = diagnose(read(dropping + block_list("203.0.113.0/24", host="hv2")).facts)[0]
    assert cause.key == "host-firewall-igmp"
    assert not cause.against


def test_an_unknown_interface_makes_a_firewall_uncertain():
    rules = ONE_INTERFACE.format("vmbr1")
    assert diagnose(read(rules).facts) == ()
    assert first(omping(came=0) + rules) == "snooping-without-querier"


LISTED = """Chain INPUT (policy DROP{counted})
{title}
{first}
{rule}
"""
TITLES = {
    "-L": "target     prot opt source               destination",
    "-nL --line-numbers": "num  target     prot opt source               destination",
    "-vnL": " pkts bytes target     prot opt in     out     source               destination",
}
LO = {
    "-L": "ACCEPT     all  --  anywhere             anywhere",
    "-nL --line-numbers": "1    ACCEPT     0    --  0.0.0.0/0            0.0.0.0/0",
    "-vnL": " 1200  960K ACCEPT     0    --  lo     *       0.0.0.0/0            0.0.0.0/0",
}
CLUSTER = {
    "-L": "ACCEPT     udp  --  10.4.0.0/24          base-address.mcast.net/4  udp dpts:5404:5405",
    "-nL --line-numbers": "2    ACCEPT     17   --  0.0.0.0/0            224.0.0.0/4  udp dpts:5404:5405",
    "-vnL": "   12   960 ACCEPT     17   --  *      *       0.0.0.0/0            0.0.0.0/0"
    "            ADDRTYPE match dst-type MULTICAST /* corosync */",
}


def listed(how, first=True, rule=True):
    return LISTED.format(
        counted=" 3 packets, 96 bytes" if "v" in how else "",
        title=TITLES[how],
        first=LO[how] if first else "",
        rule=CLUSTER[how] if rule else "",
    )


@pytest.mark.parametrize("how", TITLES)
def test_listings_are_read_as_rules(how):
    text = listed(how, first="v" in how)
    assert read(text).unknown == ()
    assert (Family.IGMP, Filtered.IGMP) in dropped(text)
    assert (Family.IGMP, Filtered.MULTICAST) not in dropped(text)
    assert first(text) == "host-firewall-igmp"


def test_listing_without_interfaces_makes_drop_uncertain():
    (fact, *_) = read(listed("-L", rule=False)).facts
    assert (
        fact.describe()
        == "may drop IGMP: -P INPUT DROP (iptables -L does not show interface matches without -v)"
    )
    assert diagnose((fact,)) == ()


def test_jump_to_unlisted_chain_makes_result_uncertain():
    text = listed("-vnL").replace("ACCEPT     17", "CLUSTER    0 ", 1)
    assert dropped(text) == set()
    assert any(isinstance(one, HostFilter) for one in read(text).facts)


def test_ipv6_rules_do_not_affect_igmp():
    text = "# ip6tables -S\n-P INPUT DROP\n-A INPUT -i lo -j ACCEPT\n-A INPUT -p ipv6-icmp -j ACCEPT\n"
    assert dropped(text) == {(Family.MLD, Filtered.MULTICAST)}
    closed = text.rpartition("-A")[0]
    assert first(closed) == "host-firewall-igmp"
    assert first(omping() + closed) == "snooping-without-querier"


def test_truncated_ruleset_is_parsed():
    assert (Family.IGMP, Filtered.IGMP) in dropped(FIREWALLD.removesuffix("\t}\n}\n"))


@pytest.mark.slow
def test_exponentially_branching_chains_terminate():
    chains = [f"-A c{number} -j c{number + 1}\n" * 2 for number in range(60)]
    assert filters("-P INPUT DROP\n-A INPUT -j c0\n" + "".join(chains)) == []


ZONE = """{name} (active)
  target: {target}
  interfaces: {interface}
  services: {services} ssh
  ports: {ports}
  protocols: {protocols}
  rich rules:
"""


def zone(name="public", target="default", interface="eth0", services="", ports="", protocols=""):
    entries = {"name": name, "target": target, "interface": interface, "services": services}
    return ZONE.format(ports=ports, protocols=protocols, **entries)


@pytest.mark.parametrize(
    ("text", "what"),
    [
        (zone(), {Filtered.IGMP, Filtered.MULTICAST}),
        (zone(services="high-availability"), {Filtered.IGMP}),
        (zone(ports="5404-5412/udp", protocols="igmp"), set()),
        (zone(target="ACCEPT"), set()),
        ("Status: active\nDefault: deny (incoming), allow (outgoing)\n", {Filtered.IGMP, Filtered.MULTICAST}),
        ("Status: active\n\n5404:5405/udp  ALLOW  Anywhere\n", {Filtered.IGMP}),
        ("Status: active\n\n224.0.0.0/4  ALLOW  Anywhere\n", set()),
        ("Status: inactive\n", set()),
    ],
)
def test_front_end_status_output_yields_dropped_traffic(text, what):
    assert read(text).unknown == ()
    assert {one for _, one in dropped(text)} == what


def test_zone_of_cluster_interface_determines_result():
    zones = "# firewall-cmd --list-all-zones\n" + zone() + "\n" + zone("trusted", "ACCEPT", "eth1")
    there = "# ip -br address\neth0  UP  192.0.2.1/24\neth1  UP  10.4.0.1/24\n"
    here = "# ip -br address\neth0  UP  10.4.0.1/24\neth1  UP  192.0.2.1/24\n"
    assert first(omping() + zones + there) == "snooping-without-querier"
    assert first(omping() + zones + here) == "host-firewall-igmp"


def test_link_local_source_rule_matches_all_neighbours():
    assert filters("# ip6tables -S\n-P INPUT DROP\n-A INPUT -s fe80::/10 -j ACCEPT\n") == []


def test_interface_name_any_matches_all_interfaces():
    rule = " 5  410K ACCEPT     igmp --  any    any     anywhere             anywhere\n"
    text = f"Chain INPUT (policy DROP 3 packets, 96 bytes)\n{TITLES['-vnL']}\n{rule}"
    assert {one for _, one in dropped(text)} == {Filtered.MULTICAST}


LOGGED = (
    "IN={} OUT= MAC=01:00:5e:00:00:01 SRC=10.4.0.254 DST={} LEN=32 TOS=0x00 PREC=0xC0 TTL=1 ID=0 DF PROTO={}"
)


@pytest.mark.parametrize(
    "before",
    [
        "Mar 11 08:12:03 hv2 kernel: [UFW BLOCK] ",
        "2024-03-11T08:12:03.120+01:00 hv2 kernel: [ 4711.123456] filter_IN_public_REJECT: ",
        "[ 4711.123456] nft in drop: ",
        "[Mon Mar 11 08:12:03 2024] ",
        "0 5 PVEFW-HOST-IN 11/Mar/2024:08:12:03 +0100 policy DROP: ",
    ],
)
def test_one_logged_query_drop_indicates_igmp_filter(before):
    text = before + LOGGED.format("eno2", "224.0.0.1", 2)
    assert read(text).unknown == ()
    assert dropped(text) == {(Family.IGMP, Filtered.IGMP)}
    cause = diagnose(read(omping() + "\n" + text).facts)[0]
    assert cause.key == "host-firewall-igmp"


def test_irrelevant_logged_packets_yield_no_abnormal_facts():
    accepted = "kernel: [UFW AUDIT] " + LOGGED.format("eno2", "224.0.0.1", 2)
    of_desktops = "kernel: [UFW BLOCK] " + LOGGED.format(
        "eno2", "224.0.0.251", "UDP SPT=5353 DPT=5353 LEN=40"
    )
    unicast = "kernel: [UFW BLOCK] " + LOGGED.format("eno2", "10.4.0.1", "TCP SPT=1 DPT=22")
    reading = read("\n".join([accepted, of_desktops, unicast]))
    (logged,) = reading.facts  # It matters only if mDNS is the flow that is being diagnosed.
    assert (logged.port, logged.is_abnormal, reading.unknown) == (5353, False, ())


def test_repeated_logged_packets_are_merged_into_one_fact():
    lines = [
        f"Mar 11 08:12:{at:02} hv2 kernel: x " + LOGGED.format("eno2", "224.0.0.1", 2) for at in range(60)
    ]
    (fact,) = read("\n".join(lines)).facts
    assert fact.describe().endswith("PROTO=2 on eno2, 60 times")


CLOSED = "-P INPUT ACCEPT\n-P OUTPUT DROP\n-A OUTPUT -o lo -j ACCEPT\n-A OUTPUT -p tcp -j ACCEPT\n"


@pytest.mark.parametrize(
    ("rules", "dropped", "cause"),
    [
        ("-A OUTPUT -p udp -j ACCEPT\n", {Filtered.REPORTS}, "host-firewall-igmp"),
        ("-A OUTPUT -p igmp -j ACCEPT\n", {Filtered.SENT}, "node-mute"),
        ("-A OUTPUT -o eth1 -j ACCEPT\n", set(), ""),
        ("-A OUTPUT -m owner --uid-owner 0 -j ACCEPT\n", set(), ""),
    ],
)
def test_outbound_drops_are_detected(rules, dropped, cause):
    facts = filters(CLOSED + rules)
    assert {fact.drops for fact in facts} == dropped
    assert [one.key for one in diagnose(facts)][:1] == [cause][: len(dropped)]
    assert {fact.at.line for fact in facts} <= {2}


def test_nft_output_chain_drop_is_detected():
    text = "table inet filter {\n chain out {\n  type filter hook output priority 0; policy drop;\n }\n}\n"
    facts = filters(text)
    assert {(fact.family, fact.drops) for fact in facts} == {
        (family, what) for family in Family for what in (Filtered.REPORTS, Filtered.SENT)
    }


@pytest.mark.parametrize(
    ("way", "packet", "what"),
    [
        ("IN=eth0 OUT=", "DST=224.0.0.1 LEN=32 PROTO=2", Filtered.IGMP),
        ("IN= OUT=eth0", "DST=224.0.0.22 LEN=40 PROTO=2", Filtered.REPORTS),
        ("IN= OUT=eth0", "DST=239.192.3.20 LEN=111 PROTO=UDP SPT=5404 DPT=5405 LEN=91", Filtered.SENT),
    ],
)
def test_logged_packet_direction_is_parsed(way, packet, what):
    facts = read(f"Mar 12 10:11:12 n2 kernel: [UFW BLOCK] {way} SRC=10.0.0.2 {packet}\n").facts
    (fact,) = (fact for fact in facts if isinstance(fact, HostFilter))
    assert fact.drops is what

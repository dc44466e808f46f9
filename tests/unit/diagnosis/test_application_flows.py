"""Firewalls, routes and joins are evaluated for the inferred or specified flows of applications."""

import json

import pytest

from _mcast.errors import ArgumentError
from _mcast_site.diagnosis.diagnose import diagnose
from _mcast_site.diagnosis.fact_index import FactIndex
from _mcast_site.diagnosis.formatting import cause_data
from _mcast_site.diagnosis.review.summary import review
from _mcast_site.facts.flows import FlowSpecified
from _mcast_site.ingest.outputs.read import read
from _mcast_site.model.flows import FlowOrigin, parse_flow

GROUP = "239.1.2.3"
FLOW = f"{GROUP}:5004"
ADVERTISEMENT = "10:00:01.000001 IP 10.1.0.1 > 224.0.0.18: VRRPv2, Advertisement, vrid 5, prio 100\n"
FIREWALL, IGMP = "host-firewall-multicast", "host-firewall-igmp"


def output(host, command, *lines):
    return "\n".join((f"root@{host}:~# {command}", *lines, ""))


def capture(host="rx", interface="eth1", *, target=f"{GROUP}.5004", source="10.1.0.5", ttl=8):
    header = f"10:00:00.000001 IP (tos 0x0, ttl {ttl}, id 1, offset 0, flags [DF], proto UDP (17), length 72)"
    return output(host, f"tcpdump -vni {interface}", header, f"    {source}.4000 > {target}: UDP, length 44")


def no_packets(host, interface):
    return output(host, f"tcpdump -ni {interface} host {GROUP}", "^C", "0 packets captured")


def firewall(*rules, host="rx", chain="INPUT", igmp=True):
    rules = (*rules, "-p igmp") if igmp else rules
    return output(
        host, "iptables -S", f"-P {chain} DROP", *(f"-A {chain} {rule} -j ACCEPT" for rule in rules)
    )


def memberships(joined="eth1", group=GROUP, host="rx"):
    lines = []
    for index, name in enumerate(("lo", "eth0", "eth1"), start=1):
        lines += [f"{index}:\t{name}", *[f"\tinet  {group}"] * (name == joined), "\tinet  224.0.0.1"]
    return output(host, "ip maddr", *lines)


def sockets(*addresses):
    return output("rx", "ss -uan", *(f"UNCONN 0 0 {address} 0.0.0.0:*" for address in addresses))


def routes(host="rx", own=9, *, default="eth0"):
    lines = [f"default via 10.{default[-1]}.0.1 dev {default}"] if default else []
    lines += [f"10.{n}.0.0/24 dev eth{n} proto kernel scope link src 10.{n}.0.{own}" for n in (0, 1)]
    return output(host, "ip route", *lines)


def rp_filter(value):
    return output("rx", "sysctl -a", f"net.ipv4.conf.all.rp_filter = {value}")


def mroute(entry="Iif: eth0 Oifs: eth1", group=GROUP):
    return output("gw", "ip mroute", f"(10.1.0.5,{group})   {entry}  State: resolved")


def case_of(text, *flows):
    return FactIndex((*read(text).facts, *(FlowSpecified(flow=parse_flow(flow)) for flow in flows)))


def faults(text, *flows):
    causes = [cause for cause in diagnose(case_of(text, *flows)) if cause.kind.fault]
    assert "corosync" not in json.dumps([cause_data(cause) for cause in causes])
    return [cause.key + "?" * cause.doubtful for cause in causes]


def test_option_specifies_every_value():
    flow = parse_flow("[FF05:0::7]:7400,ttl=4,from=a,to=b,to=c,interface=eth0.5")
    assert (flow.group, flow.port, flow.ttl, flow.interface) == ("ff05::7", 7400, 4, "eth0.5")
    assert (flow.senders, flow.receivers) == (("a",), ("b", "c"))


@pytest.mark.parametrize(
    ("text", "problem"),
    [
        (GROUP, "must start with a group and a port"),
        ("ff05::7:7400", r"\[ff05::7\]:5004"),
        ("10.0.0.1:5004", "not a multicast group"),
        ("239.1.2:5004", "not an IP address"),
        (f"{GROUP}:70000", "port must be a number"),
        (f"{FLOW},ttl=256", "TTL must be a number"),
        (f"{FLOW},ttl=1,ttl=2", "only from and to"),
        (f"{FLOW},source=a", "the syntax is GROUP:PORT"),
        (f"{FLOW},to=", "not a valid setting"),
    ],
)
def test_invalid_flow_is_rejected(text, problem):
    with pytest.raises(ArgumentError, match=problem):
        parse_flow(text)


def test_flow_combines_the_outputs_of_several_hosts():
    (flow,) = case_of(capture() + memberships() + routes("tx", 5)).traffic.flows
    assert (flow.group, flow.port, flow.ttl, flow.source, flow.interface) == (
        GROUP,
        5004,
        8,
        "10.1.0.5",
        "eth1",
    )
    assert (flow.senders, flow.receivers) == (("tx",), ("rx",))
    assert (flow.origins["port"], flow.origins["receivers"]) == (FlowOrigin.CAPTURE, FlowOrigin.MEMBERSHIP)


@pytest.mark.parametrize(
    ("text", "names"),
    [
        (memberships(), [f"UDP to {GROUP}"]),
        (memberships(group="224.0.0.251") + memberships(group="239.255.255.250"), []),
        (capture(target="224.0.0.251.mdns"), ["UDP 5353 to 224.0.0.251"]),
        (capture(target="224.0.0.251.5353") + capture(), [f"UDP 5004 to {GROUP}"]),
        (capture(target="224.0.0.251.5353") + ADVERTISEMENT, []),
        (output("rx", "netstat -anu", f"udp  0  0 {FLOW}  0.0.0.0:*"), [f"UDP 5004 to {GROUP}"]),
        (memberships() + output("rx", "corosync -v", "Corosync Cluster Engine, version '3.1.7'"), []),
    ],
    ids=["membership", "housekeeping", "only discovery", "background discovery", "VRRP", "socket", "cluster"],
)
def test_flows_are_inferred(text, names):
    assert [flow.name for flow in case_of(text).traffic.flows] == names


@pytest.mark.parametrize(
    ("text", "flows", "guess"),
    [
        (memberships() + sockets("0.0.0.0:68", "0.0.0.0:5004"), (), "port is a guess for UDP 5004"),
        (memberships(), (), "does not show the port"),
        (firewall(), (FLOW,), "rx is assumed to be a receiver"),
        (firewall(), (), "sample group"),
    ],
    ids=["guessed port", "unknown port", "receiver", "no flow"],
)
def test_guesses_are_reported(text, flows, guess):
    (reported,) = review(case_of(text, *flows), ()).guesses
    assert guess in reported


LOGGED = (
    f"Mar  4 09:00:00 rx kernel: [UFW BLOCK] IN=eth1 OUT= SRC=10.1.0.5 DST={GROUP} PROTO=UDP SPT=9 DPT=5004\n"
)
REMOTE = capture(source="192.0.2.7") + memberships()
HEALTHY = capture() + memberships() + sockets("0.0.0.0:5004") + routes() + rp_filter(1)
TX_TO_RX = f"{FLOW},from=tx,to=10.1.0.9"
FAR_RECEIVER = output("rx", "ip -br address", "eth1  UP  10.7.0.9/24") + memberships()
MDNS = "224.0.0.251:5353"
MDNS_RECEIVER = FAR_RECEIVER.replace(GROUP, "224.0.0.251")
NEAR_SENDER, FAR_SENDER = (output("tx", "ip -br address", f"eth0  UP  10.{n}.0.5/24") for n in (7, 1))
MDNS_AT_ROUTER = capture("gw", "eth0", target="224.0.0.251.5353", ttl=255)
UFW = output(
    "rx",
    "ufw status",
    "Status: active",
    "",
    "To      Action  From",
    "--      ------  ----",
    "22/tcp  ALLOW   Anywhere",
)
CASES = {
    "healthy": (HEALTHY + firewall("-i eth1 -s 10.1.0.0/24 -p udp --dport 5004"), (), []),
    "port accepted": (capture() + firewall("-p udp -m multiport --dports 319,5004"), (), []),
    "other port accepted": (capture() + firewall("-p udp --dport 5005"), (), [FIREWALL]),
    "other interface accepted": (capture() + firewall("-i eth0"), (), [FIREWALL]),
    "unknown port may be accepted": (memberships() + firewall("-p udp --dport 5004"), (), []),
    "unknown port is dropped": (memberships() + firewall("-p tcp --dport 22"), (), [FIREWALL]),
    "input of the sender": (memberships() + firewall(host="tx"), (f"{FLOW},from=tx",), []),
    "output of the sender": (firewall(host="tx", chain="OUTPUT"), (f"{FLOW},from=tx",), [FIREWALL]),
    "input of the router": (mroute() + firewall(host="gw"), (), []),
    "forwarding accepted": (mroute() + firewall("-i eth0 -o eth1", host="gw", chain="FORWARD"), (), []),
    "forwarding dropped": (
        mroute() + firewall("-i eth1 -o eth0", host="gw", chain="FORWARD"),
        (),
        [FIREWALL],
    ),
    "queries dropped": (capture() + firewall("-p udp", igmp=False), (), [f"{IGMP}?"]),
    "data and queries dropped": (firewall(igmp=False), (FLOW,), [FIREWALL, IGMP]),
    "link-local group needs no queries": (firewall("-p udp", igmp=False), ("224.0.0.251:5353",), []),
    "logged drop": (LOGGED, (FLOW,), [FIREWALL]),
    "logged drop ranks above dropped queries": (UFW + LOGGED, (), [FIREWALL, IGMP]),
    "logged drop of another flow": (LOGGED, ("239.9.9.9:5004",), []),
    "not joined": (capture() + memberships("") + sockets("0.0.0.0:5004"), (), ["not-listening"]),
    "not joined by a bystander": (HEALTHY + capture("other") + memberships("", host="other"), (), []),
    "flooded second stream": (HEALTHY + capture(target="239.9.9.9.5004"), (), []),
    "joined elsewhere": (capture() + memberships("eth0"), (), ["host-ignores"]),
    "joined away from the sender": (
        memberships("eth0") + routes(),
        (f"{FLOW},from=10.1.0.5",),
        ["host-ignores"],
    ),
    "unicast socket": (capture() + memberships() + sockets("10.1.0.9:5004"), (), ["not-listening"]),
    "other port": (capture() + memberships() + sockets("0.0.0.0:5005"), (), ["not-listening?"]),
    "other port of the group": (capture() + memberships() + sockets(f"{GROUP}:5005"), (), ["not-listening"]),
    "unused second port": (HEALTHY + capture(target=f"{GROUP}.5005"), (), []),
    "strict rp_filter": (REMOTE + routes() + rp_filter(1), (), ["host-ignores"]),
    "loose rp_filter": (REMOTE + routes() + rp_filter(2), (), []),
    "loose rp_filter without a route": (REMOTE + routes(default="") + rp_filter(2), (), ["host-ignores"]),
    "unknown rp_filter": (REMOTE + routes(), (), ["host-ignores?"]),
    "symmetric route": (REMOTE + routes(default="eth1") + rp_filter(1), (), []),
    "sender's default route": (routes("tx", 5), (TX_TO_RX,), ["no-route?"]),
    "sender's empty capture": (routes("tx", 5) + no_packets("tx", "eth1"), (TX_TO_RX,), ["no-route"]),
    "sender selects the interface": (routes("tx", 5) + capture("tx"), (TX_TO_RX,), []),
    "ttl 1": (mroute() + capture("gw", "eth0", ttl=1) + no_packets("gw", "eth1"), (), ["ttl-too-low"]),
    "ttl 1 without the route": (capture("gw", "eth0", ttl=1) + no_packets("gw", "eth1"), (), ["ttl-too-low"]),
    "ttl 1 on another host": (
        capture("tx", ttl=1) + mroute() + no_packets("gw", "eth1"),
        (),
        ["ttl-too-low"],
    ),
    "joined on a VLAN": (capture() + memberships().replace("eth1", "eth1.7"), (), []),
    "route excerpt": (REMOTE + routes(default="eth1").replace("ip route", "ip route | cat"), (), []),
    "ttl 2": (mroute() + capture("gw", "eth0", ttl=2), (), []),
    "ttl 1 behind the router": (mroute() + capture("gw", "eth1", ttl=1) + capture(ttl=1), (), []),
    "ttl threshold": (mroute("Iif: eth0 Oifs: eth1(ttl 8)"), (f"{FLOW},ttl=8",), ["ttl-too-low"]),
    "ttl 1 and another subnet": (FAR_RECEIVER + capture("tx", ttl=1) + routes("tx", 5), (), ["ttl-too-low"]),
    "link-local group between subnets": (
        MDNS_RECEIVER + FAR_SENDER,
        (f"{MDNS},from=tx,to=rx",),
        ["ttl-too-low"],
    ),
    "link-local group without a sender": (
        MDNS_RECEIVER + FAR_SENDER + memberships("eth0", "224.0.0.251", "tx"),
        (MDNS,),
        ["ttl-too-low"],
    ),
    "link-local group in one subnet": (MDNS_RECEIVER + NEAR_SENDER, (f"{MDNS},from=tx,to=rx",), []),
    "link-local group at a router": (
        MDNS_AT_ROUTER + no_packets("gw", "eth1").replace(GROUP, "224.0.0.251"),
        (),
        ["ttl-too-low"],
    ),
    "link-local group with a route": (mroute(group="224.0.0.251"), (MDNS,), ["ttl-too-low"]),
    "link-local group with a reflector": (MDNS_AT_ROUTER + MDNS_AT_ROUTER.replace("eth0", "eth1"), (), []),
    "wrong incoming interface": (mroute() + capture("gw", "eth2"), (), ["no-route"]),
    "unresolved route": (mroute("Iif: unresolved"), (FLOW,), ["no-route"]),
    "unrequested stream": (mroute() + mroute("Iif: unresolved", "239.9.9.9"), (), []),
}


@pytest.mark.parametrize(("text", "flows", "expected"), CASES.values(), ids=CASES)
def test_flow_is_evaluated(text, flows, expected):
    assert faults(text, *flows) == expected


def test_firewall_advice_accepts_only_the_group_and_port_of_the_flow():
    (cause,) = diagnose(case_of(capture() + firewall()))
    assert cause.commands == ("iptables -I INPUT -d 239.1.2.3 -p udp --dport 5004 -j ACCEPT",)


@pytest.mark.parametrize("text", [no_packets("rx", "eth1"), memberships() + firewall("-p udp --dport 5004")])
def test_missing_traffic_and_undecided_firewall_are_unexplained(text):
    assert len(review(case_of(text), ()).unexplained) == 1


SSDP = "239.255.255.250:1900"
ONLY_SSDP = firewall("-p udp --dport 1900", "-m conntrack --ctstate ESTABLISHED")


@pytest.mark.parametrize(
    ("text", "flow", "is_reported"),
    [
        (ONLY_SSDP, f"{SSDP},from=rx", True),
        (ONLY_SSDP, SSDP, True),
        (ONLY_SSDP, f"{SSDP},to=rx", False),
        (firewall("-p udp --dport 1900", "-p udp --sport 1900"), f"{SSDP},from=rx", False),
        (firewall("-s 10.1.0.0/24") + routes(default="eth1") + FAR_SENDER, f"{SSDP},from=rx,to=tx", False),
    ],
)
def test_dropped_unicast_replies_leave_the_result_unverified(text, flow, is_reported):
    case = case_of(text, flow)
    assert not faults(text, flow)
    assert ["unicast replies" in gap.reason for gap in review(case, ()).unexplained] == [True] * is_reported

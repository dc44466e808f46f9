"""Each network has one filter. If any kind of traffic fails there, the stated cause names that filter."""

import json
from itertools import product

import pytest

from _mcast.analysis.explanation.trace import NO_CAUSE
from _mcast.analysis.verdicts.causes import explain_violation
from _mcast.analysis.verdicts.judge import judge
from _mcast.analysis.verdicts.model import Status
from _mcast.analysis.verdicts.pairs import Pair, Violation
from support.scenarios.predicted import history_of, plan_of, records_of

STREAM = {"group": "239.1.1.1", "port": 5405, "senders": "a", "receivers": "b", "ttl": 3}
MESH = {"mesh": ["a", "b"], "group": "239.1.1.1", "port": 5405, "ttl": 3}
CLUSTER = {"corosync": ["a", "b"], "token": "1s"}
DELIVERED = {"deliver": "data", "from": "2s", "result": "all"}
WHOLE = {"cluster": "data", "at": "7s", "ring": "whole"}
ANSWERED = {"reports": "data", "loss": {"at_most": "0%"}}
TRAFFIC = {
    "stream": (STREAM, DELIVERED),
    "fragments": (STREAM | {"size": 6000}, DELIVERED),
    "ipv6-fragments": (STREAM | {"size": 6000, "group": "ff15::4"}, DELIVERED),
    "unicast": (MESH, DELIVERED | {"by": "unicast"}),
    "udp": (CLUSTER | {"transport": "udp", "ttl": 3}, WHOLE),
    "udpu": (CLUSTER | {"transport": "udpu"}, WHOLE),
    "knet": (CLUSTER | {"transport": "knet"}, WHOLE),
    "omping": ({"omping": ["a", "b"], "port": 5405}, ANSWERED),
    "ssmping": ({"ssmping": "b", "server": "a"}, ANSWERED),
    "discovery": (
        {"discovery": ["a", "b"], "group": "239.1.1.1", "port": 5405, "ttl": 3},
        {"found": "data", "within": "5s"},
    ),
}
MATCHES = (
    "-p udp",
    "-p udp -m multiport --dports 4321,4789,5405",
    "-p udp -m multiport --sports 4321,5404,5405",
    "-p udp --dport 32768:60999",
    "-p udp -m conntrack --ctstate NEW",
    "-p udp -m addrtype --dst-type MULTICAST",
    "-m length --length 1501:65535",
)
ACL_ENTRIES = (
    {"protocol": "udp"},
    {"protocol": "udp", "source_ports": 5405},
    {"destination": "10.77.0.2/32"},
)


def network_of(layout):
    switches = {"sw1": {"profile": "class-d", "ports": {"e1": {}, "e2": {}}}}
    nodes = {"a": {"on": "sw1:e1"}, "b": {"on": "sw1:e2"}}
    network = {"switches": switches, "nodes": nodes}
    if layout == "routed":
        switches["sw2"] = {"profile": "class-d"}
        nodes["b"] = {"on": "sw2"}
        network["routers"] = {
            "r1": {"nics": {"eth0": {"on": "sw1:e2"}, "eth1": {"on": "sw2"}}, "routes": True}
        }
    elif layout == "vxlan":
        nodes.update(h1=nodes["a"], h2=nodes["b"], a={"on": "br1", "mtu": 1450}, b={"on": "br2", "mtu": 1450})
        network["bridges"] = {"br1": {"snooping": False}, "br2": {"snooping": False}}
        network["vxlans"] = {"lan": {"group": "239.0.0.5", "endpoints": {"h1": "br1", "h2": "br2"}}}
    return network


def host_firewalls():
    places = (("flat", "a"), ("flat", "b"), ("vxlan", "h2"))
    for (layout, host), chain, match in product(places, ("INPUT", "OUTPUT"), MATCHES):
        network, rule = network_of(layout), f"-A {chain} {match} -j DROP"
        network["nodes"][host]["firewall"] = {"iptables": [rule], "ip6tables": [rule]}
        yield network, rule


def forwarding_firewalls():
    for match in MATCHES[:4]:
        network, rule = network_of("routed"), f"-A FORWARD {match} -j DROP"
        network["routers"]["r1"]["linux"] = {"commands": [f"iptables {rule}", f"ip6tables {rule}"]}
        yield network, rule
        network = network_of("vxlan")
        network["bridges"]["br2"]["forward_firewall"] = {"iptables": [rule], "ip6tables": [rule]}
        yield network, rule


def switch_filters():
    for layout in ("flat", "routed", "vxlan"):
        for key, entry in product(("acl_in", "acl_out"), ACL_ENTRIES):
            network = network_of(layout)
            network["switches"]["sw1"]["acls"] = {
                "GUARD": [{"action": "deny", **entry}, {"action": "permit"}]
            }
            network["switches"]["sw1"]["ports"]["e2"] = {key: "GUARD"}
            yield network, "GUARD"
        network = network_of(layout)
        network["switches"]["sw1"]["ports"] = {"e1": {"protected": True}, "e2": {"protected": True}}
        yield network, "protected"
    for layout, switch in (("flat", "sw1"), ("routed", "sw2")):
        network = network_of(layout)
        network["switches"][switch]["storm_control"] = "3/s"
        yield network, "storm_control"


@pytest.mark.slow
@pytest.mark.parametrize("kind", TRAFFIC)
@pytest.mark.parametrize("filters", [host_firewalls, forwarding_firewalls, switch_filters])
def test_cause_names_the_only_filter(tmp_path, filters, kind):
    traffic, expectation = TRAFFIC[kind]
    scenario = {"scenario": "One filter", "source": "a test", "duration": "8s"}
    scenario |= {"traffic": {"data": traffic}, "expect": [expectation]}
    failures = []
    for network, name in filters():
        plan = plan_of(tmp_path, json.dumps(scenario | {"network": network}))
        (verdict,) = judge(plan, records_of(plan))
        if verdict.status is Status.FAILED:
            failures.append((name, verdict.cause))
    assert failures
    unnamed = [f"{name}: {cause}" for name, cause in failures if name not in cause]
    assert not unnamed, "\n".join(unnamed)


def test_forwarding_hop_is_not_the_cause_of_an_unexplained_failure(tmp_path):
    scenario = {"scenario": "No filter", "source": "a test", "network": network_of("flat")}
    scenario |= {"duration": "4s", "traffic": {"data": STREAM}, "expect": [DELIVERED]}
    history = history_of(plan_of(tmp_path, json.dumps(scenario)))
    pair = Pair(stream=history.plan.streams[0], sender="a", receiver="b", parts=(), judged=1)
    explanation = explain_violation(history, Violation(pair=pair, number=2, arrived=False, what="lost"))
    assert explanation.passes
    assert explanation.summary == NO_CAUSE

"""Datagrams over routers, predicted: who gets them, with which TTL, and how that is explained."""

import pytest

from _mcast.analysis.explanation import explain
from support.scenarios.predicted import history_of, plan_of

IN_A_ROW = """\
    scenario: three networks in a row
    source: made up
    duration: 10s
    network:
      switches: {sw: {count: 3, profile: class-c}}
      nodes:
        a: {on: sw1}
        b: {on: sw2}
        c: {on: sw3, firewall: {iptables: "-A INPUT -d 239.1.1.9 -m ttl --ttl-lt 8 -j DROP"}}
      routers:
        r1: {nics: {eth0: {on: sw1}, eth1: {on: sw2}}, routes: on}
        r2:
          nics: {up: {on: sw2}, down: {on: sw3, mtu: 1300, port_mtu: 1500}}
          routes: [{from: up, groups: 239.1.0.0/16, ttl_threshold: 2}]
    traffic:
      one: {group: 239.1.1.1, ttl: 1}
      two: {group: 239.1.1.2, ttl: 2}
      three: {group: 239.1.1.3, ttl: 3}
      four: {group: 239.1.1.4, ttl: 4}
      other: {group: 239.2.1.1, ttl: 9}
      link: {group: 224.0.0.9, ttl: 9}
      long: {group: 239.1.1.5, ttl: 9, size: 1400}
      nine: {group: 239.1.1.9, ttl: 9}
      ten: {group: 239.1.1.9, ttl: 10}
    expect: [{deliver: four, result: {matrix: {a: all}}}]
    """

REACHED = {
    "one": "",
    "two": "b",
    "three": "b",
    "four": "bc",
    "other": "b",
    "link": "",
    "long": "b",
    "nine": "b",
    "ten": "bc",
}
WHY = {
    "one": "The router r1 drops the datagram because it arrives with a TTL of 1",
    "two": "The router r2 drops the datagram because it arrives with a TTL of 1",
    "three": (
        "The router r2 drops the datagram because its TTL of 2 does not "
        "exceed the threshold of 2 for the route from up to down"
    ),
    "four": "Port p1 (to c) on sw3 is a member port for 239.1.1.4",
    "other": "The router r2 has no multicast route for 239.2.1.1 from up to down",
    "link": (
        "The router r1 does not forward 224.0.0.9, regardless of "
        "the TTL, because the group has link-local scope"
    ),
    "long": "The router r2 drops the packet because its 1428 bytes exceed the MTU of 1300 on down",
    "nine": (
        "c drops the datagram in its firewall (rule: iptables -A "
        "INPUT -d 239.1.1.9 -m ttl --ttl-lt 8 -j DROP)"
    ),
}


@pytest.fixture(scope="module", params=[False, True], ids=["together", "one by one"])
def history(request, tmp_path_factory):
    """A cable that delays lets every datagram travel on its own."""
    text = (
        IN_A_ROW.replace("a: {on: sw1}", "a: {on: sw1, impair: {delay: 5ms}}") if request.param else IN_A_ROW
    )
    return history_of(plan_of(tmp_path_factory.mktemp("row"), text))


def stream(history, name):
    return next(one for one in history.plan.streams if one.name == name)


@pytest.mark.parametrize(("name", "reached"), REACHED.items())
def test_each_router_decrements_ttl(history, name, reached):
    heard = history.flow(stream(history, name).number, "a").heard
    assert "".join(host for host in "bc" if host in heard and heard[host][5]) == reached


@pytest.mark.parametrize(("name", "why"), WHY.items())
def test_explanation_states_why_router_drops_datagram(history, name, why):
    assert why in explain(history, stream(history, name), "a", "c", 5.0).summary


def test_router_without_router_port_does_not_receive_group(tmp_path):
    silent = IN_A_ROW.replace("eth0: {on: sw1}", "eth0: {on: sw1, querier: off}")
    history = history_of(plan_of(tmp_path, silent))
    found = explain(history, stream(history, "four"), "a", "c", 5.0)
    assert (found.stopped_at.device, found.delivered) == ("sw1", False)
    assert (
        found.stopped_at.why
        == "port p2 (to r1) on sw1 is neither a member port for 239.1.1.4 nor a router port"
    )
    assert found.stopped_at.because[0].startswith("sw1 has never received a query")

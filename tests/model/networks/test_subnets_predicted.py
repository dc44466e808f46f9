"""Several subnets in one scenario: prefix lengths, routes, and sockets on a node's second address."""

import errno
from dataclasses import replace
from ipaddress import ip_address

import pytest

from _mcast.errors import ScenarioError
from _mcast.net.protocols.probes.program import Transmit
from _mcast.plan.topology.next_hops import Routes
from support.scenarios.predicted import plan_of
from tests.model.recording_program import Recorded, run, to, wanted

TWO_LINKS = """
    scenario: two links
    source: made up
    duration: 10s
    network:
      switches: {sw: {count: 2, profile: class-d}}
      nodes:
        n: {count: 2, nics: {eth0: {on: sw1, address: 10.77.0.1}, eth1: {on: sw2, address: 192.168.1.1}}}
        witness: {on: sw2, address: 192.168.1.99}
        automatic: {on: sw2}
    traffic: {unused: {group: 239.1.1.1, rate: 1/s}}
    timeline: [{at: 3s, link_down: n1}]
    expect: [{deliver: unused, to: n2, from: 4s, result: none}]
"""


def planned(folder, *changes):
    text = TWO_LINKS
    for old, new in changes:
        assert old in text
        text = text.replace(old, new)
    return plan_of(folder, text)


def egress(plan, node, target):
    return Routes(plan.hosts, plan.switches, plan.links).interface(plan.host(node), plan.host(target).address)


def test_subnets_are_inferred_from_the_addresses_of_a_multihomed_node(tmp_path):
    plan = planned(tmp_path)
    assert {host.name: str(plan.address_of(host)) for host in plan.hosts} == {
        "n1": "10.77.0.1/24",
        "n2": "10.77.0.2/24",
        "witness": "192.168.1.99/24",
        "automatic": "10.77.0.4/16",
        "n1.eth1": "192.168.1.1/24",
        "n2.eth1": "192.168.1.2/24",
    }
    assert any("10.77.0.0/24, 192.168.1.0/24" in assumption.reason for assumption in plan.assumptions)
    assert plan.host_with(ip_address("192.168.1.2")).name == "n2.eth1"
    assert [host.interface for host in plan.interfaces_of("n2.eth1")] == ["eth0", "eth1"]


def test_explicit_prefix_lengths_need_no_assumption(tmp_path):
    plan = planned(tmp_path, ("10.77.0.1}", "10.77.0.1/28}"), ("192.168.1.1}", "192.168.1.1/23}"))
    assert str(plan.host("witness").subnet) == "192.168.0.0/23"
    assert not any("prefix length" in assumption.reason for assumption in plan.assumptions)


def test_the_subnet_selects_the_interface_even_if_the_cabling_is_wrong(tmp_path):
    plan = planned(tmp_path, ("witness: {on: sw2", "witness: {on: sw1"))
    assert egress(plan, "n1", "witness") == "n1.eth1"


def test_automatic_address_is_reached_on_its_attached_network(tmp_path):
    assert egress(planned(tmp_path), "n1", "automatic") == "n1.eth1"


@pytest.mark.parametrize(
    ("address", "message"),
    [
        ("192.168.1.255", "not a host address in 192.168.1.0/24"),
        ("192.168.1.1/24", "have the same address"),
        ("192.168.1.99/33", "unsupported prefix length"),
        ("192.168.1.99/255.255.255.0", "unsupported prefix length"),
        ("224.1.1.1/24", "not a host address"),
        ("192.168.2.99", "outside network.subnet"),
    ],
)
def test_invalid_addresses_are_rejected(tmp_path, address, message):
    with pytest.raises(ScenarioError, match=message):
        planned(tmp_path, ("192.168.1.99", address))


class OnSecondSocket(Recorded):
    """Sends everything from its first additional socket."""

    def tick(self, now):
        return [replace(effect, socket=1) for effect in super().tick(now)]

    def receive(self, datagram, now):
        self.heard.append((datagram.socket, str(datagram.sender.address)))
        if datagram.payload == b"ask":
            return [Transmit(payload=b"answer", to=datagram.sender, socket=datagram.socket)]
        return []


def test_a_socket_on_the_second_address_works_while_the_first_link_is_down(tmp_path):
    first = OnSecondSocket(
        wanted("10.77.0.1", others=(wanted("192.168.1.1"),)), sends=[(8.0, b"ask", to("192.168.1.2"))]
    )
    second = OnSecondSocket(wanted("10.77.0.2", others=(wanted("192.168.1.2"),)))
    run(planned(tmp_path), [("n1", first), ("n2", second)])
    assert (first.heard, second.heard) == ([(1, "192.168.1.2")], [(1, "192.168.1.1")])


def test_an_unbound_client_uses_the_address_of_the_egress_interface(tmp_path):
    client = Recorded(wanted(None, port=0), sends=[(2.0, b"hello", to("192.168.1.99"))])
    server = Recorded(wanted(None))
    run(planned(tmp_path), [("n1", client), ("witness", server)])
    assert [sender for _, _, sender, _ in server.heard] == ["192.168.1.1"]


def test_the_address_of_another_node_cannot_be_bound(tmp_path):
    program = Recorded(wanted("10.77.0.1", others=(wanted("192.168.1.2"),)))
    with pytest.raises(OSError, match="Cannot assign") as raised:
        run(planned(tmp_path), [("n1", program)])
    assert raised.value.errno == errno.EADDRNOTAVAIL

"""The unverified default that decides whether a program's PIM hellos create a router port."""

import sys

import pytest

from _mcast.verdict.counterexamples import is_counterexample
from multicast_harness import open_lab

pytestmark = pytest.mark.lab

NETWORK = """\
scenario: A program that announces itself as a PIM router
network:
  switches: {sw1: {profile: juniper-ex, querier: on}}
  nodes: {n: {count: 2, on: sw1}}
"""
SEND_HELLO = """
import socket
sender = socket.socket(socket.AF_INET, socket.SOCK_RAW, 103)
sender.sendto(bytes.fromhex("2000df93000100020069"), ("224.0.0.13", 0))
"""


def test_hello_of_a_program_adds_the_assumption_about_router_ports(tmp_path):
    (tmp_path / "a.scenario.yaml").write_text(NETWORK)
    with open_lab("a.scenario.yaml", backend="netns", directory=tmp_path, folder=tmp_path) as lab:

        def is_assumed():
            return any(item.parameter("setting") == "learn_router_from_pim" for item in lab.assumptions)

        lab.nodes["n1"].run("true")
        assert not is_assumed()
        lab.nodes["n1"].run(sys.executable, "-c", SEND_HELLO)
        assert lab.wait_until(is_assumed, within=30)


ROUTED = """\
scenario: Only its PIM hellos attract a stream to a router
network:
  switches: {{left: {{snooping: on, {switch}}}, right: {{profile: unmanaged}}}}
  nodes:
    sender: {{on: left, address: 10.1.0.10/24}}
    receiver: {{on: right, address: 10.2.0.10/24}}
  routers:
    r1:
      querier: {querier}
      routes: on
      forwarding: static
      nics: {{eth0: {{on: left, address: 10.1.0.1/24}}, eth1: {{on: right, address: 10.2.0.1/24}}}}
accept: [{{code: profile-value, subject: netiron, why: The test examines the finding.}}]
"""
HELLO_ON_ETH0 = SEND_HELLO.replace(
    "sender.sendto", 'sender.setsockopt(socket.SOL_SOCKET, socket.SO_BINDTODEVICE, b"eth0")\nsender.sendto'
)
SEND_DATA = """
import socket, time
sender = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
sender.setsockopt(socket.IPPROTO_IP, socket.IP_MULTICAST_TTL, {ttl})
for _ in range(3):
    time.sleep(1)
    sender.sendto(b"tick", ("239.1.2.3", 7000))
"""


@pytest.mark.usefixtures("kernel")
@pytest.mark.parametrize(
    ("switch", "querier", "ttl", "is_withheld"),
    [
        pytest.param("profile: netiron", "off", 8, True, id="only-hellos"),
        pytest.param("profile: netiron", "off", 1, False, id="not-routed"),
        pytest.param("profile: netiron", "on", 8, False, id="queries"),
        pytest.param("profile: netiron, router_ports: r1.eth0", "off", 8, False, id="static-port"),
        pytest.param("profile: netiron, unregistered: flood", "off", 8, False, id="flooded"),
        pytest.param("profile: netiron, learn_router_from_pim: on", "off", 8, False, id="stated"),
        pytest.param("profile: cisco-catalyst, querier: on", "off", 8, False, id="documented"),
    ],
)
def test_routing_that_needs_an_undocumented_router_port_is_withheld(
    tmp_path, switch, querier, ttl, is_withheld
):
    (tmp_path / "a.scenario.yaml").write_text(ROUTED.format(switch=switch, querier=querier))
    with open_lab("a.scenario.yaml", backend="virtual", directory=tmp_path, folder=tmp_path) as lab:
        lab.routers["r1"].run(sys.executable, "-S", "-c", HELLO_ON_ETH0)
        lab.nodes["sender"].run(sys.executable, "-S", "-c", SEND_DATA.format(ttl=ttl))
        assert not lab.counterexamples
        settings = [item.parameter("setting") for item in lab.assumptions if is_counterexample(item)]
        assert settings == (["learn_router_from_pim"] if is_withheld else [])


@pytest.mark.usefixtures("kernel")
def test_datagram_just_before_the_first_query_withholds_no_pass(tmp_path):
    (tmp_path / "a.scenario.yaml").write_text(ROUTED.format(switch="profile: netiron", querier="off"))
    send_once = SEND_DATA.format(ttl=8).replace("range(3)", "range(1)")
    with open_lab("a.scenario.yaml", backend="virtual", directory=tmp_path, folder=tmp_path) as lab:
        lab.routers["r1"].run(sys.executable, "-S", "-c", HELLO_ON_ETH0)
        lab.nodes["sender"].run(sys.executable, "-S", "-c", send_once)
        assert not lab.counterexamples
        assert any(map(is_counterexample, lab.assumptions))
        lab.do(start_querier="r1")
        lab.sleep(1)
        assert not any(map(is_counterexample, lab.assumptions))

"""A test of programs lists an assumption if their router has no usable join."""

import sys

import pytest

from multicast_harness import open_lab

pytestmark = pytest.mark.lab

NETWORK = """\
scenario: Programs on both sides of a router
network:
  switches: {a: {profile: class-d}, b: {profile: class-d}}
  routers: {r1: {nics: {eth0: {on: a}, eth1: {on: b}}, routes: on}}
  nodes: {tx: {on: a}, rx: {on: b}}
"""
SEND = """
import socket
sender = socket.socket(type=socket.SOCK_DGRAM)
sender.setsockopt(0, socket.IP_MULTICAST_TTL, 8)
sender.sendto(b"x", ("239.1.1.1", 5000))
"""
JOIN = """
import signal, socket, sys
receiver = socket.socket(type=socket.SOCK_DGRAM)
receiver.setsockopt(0, socket.IP_ADD_MEMBERSHIP, b"".join(map(socket.inet_aton, sys.argv[1:])))
signal.pause()
"""


def test_assumption_follows_the_joins_that_the_router_has_seen(tmp_path):
    (tmp_path / "a.scenario.yaml").write_text(NETWORK)
    with open_lab("a.scenario.yaml", backend="netns", directory=tmp_path, folder=tmp_path) as lab:

        def is_assumed():
            return any(assumption.code == "static-route" for assumption in lab.assumptions)

        receiver = lab.nodes["rx"]
        lab.nodes["tx"].run("true")
        assert not is_assumed()
        receiver.run("true")
        assert is_assumed()
        receiver.start(sys.executable, "-c", JOIN, "239.1.1.1", str(receiver.address))
        lab.wait_until(lambda: not is_assumed(), within=30)
        receiver.start(sys.executable, "-c", JOIN, "232.1.1.1", str(receiver.address))
        lab.wait_until(is_assumed, within=30)


def test_group_that_arrives_without_a_join_is_a_counterexample(tmp_path):
    (tmp_path / "a.scenario.yaml").write_text(NETWORK.replace("class-d", "unmanaged"))
    with open_lab("a.scenario.yaml", backend="netns", directory=tmp_path, folder=tmp_path) as lab:
        lab.nodes["rx"].run("true")
        lab.nodes["tx"].run("true")
        assert not lab.counterexamples
        lab.nodes["tx"].run(sys.executable, "-c", SEND)
        (finding,) = lab.wait_until(lambda: lab.counterexamples, within=30)
        assert (finding.code, finding.parameter("router")) == ("static-route", "r1")
        lab._session.raised.add(finding)  # the plugin would otherwise fail this test too

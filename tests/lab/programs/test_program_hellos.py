"""A test lists the unverified default that decides whether a program's PIM hellos create a router port."""

import sys

import pytest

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

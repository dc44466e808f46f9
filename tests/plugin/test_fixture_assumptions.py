"""A test that controls a lab depends on IGMP defaults only if its programs use multicast."""

import sys

import pytest

from _mcast.engine.netns import NetnsBackend
from _mcast.errors import HostError
from _mcast.testing.fixture import open_lab

GROUP = "239.192.3.20"
NETWORK = """\
scenario: Two snooping switches without a querier
source: a test
network:
  switches: {sw: {count: 2, profile: juniper-ex}}
  links: chain
  nodes: {n: {count: 2, on: [sw1, sw2]}}
"""
JOIN = f"""\
import signal, socket
member = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
member.setsockopt(socket.IPPROTO_IP, socket.IP_ADD_MEMBERSHIP, socket.inet_aton("{GROUP}") + bytes(4))
print("joined", flush=True)
signal.pause()
"""
SEND = "import socket, sys; socket.socket(type=socket.SOCK_DGRAM).sendto(b'x', (sys.argv[1], 9))"


@pytest.fixture
def open_network(tmp_path):
    try:
        NetnsBackend().check_host()
    except HostError as error:
        pytest.skip(str(error))

    def open_with(traffic=""):
        (tmp_path / "two.scenario.yaml").write_text(NETWORK + traffic, encoding="utf-8")
        return open_lab("two.scenario.yaml", backend="netns", directory=tmp_path, folder=tmp_path)

    return open_with


def settings_after_joining(lab):
    for node in lab.nodes.values():
        node.start(sys.executable, "-c", JOIN).wait_for("joined", within=30)
    lab.wait_until(lambda: lab.tables("sw1").groups and lab.tables("sw2").groups, within=30, every=0.05)
    return {assumption.text.partition(":")[0] for assumption in lab.assumptions}


@pytest.mark.lab
def test_igmp_defaults_are_reported_only_after_a_program_joins_a_group(open_network):
    with open_network() as lab:
        sender, receiver = lab.nodes.values()
        sender.run(sys.executable, "-c", SEND, receiver.address)
        assert lab.assumptions == ()
        assert "relay_reports_to" in settings_after_joining(lab)


@pytest.mark.lab
def test_igmp_defaults_are_reported_if_a_program_joins_the_group_of_a_stream(open_network):
    with open_network(f"traffic: {{totem: {{group: {GROUP}}}}}") as lab:
        assert "relay_reports_to" in settings_after_joining(lab)

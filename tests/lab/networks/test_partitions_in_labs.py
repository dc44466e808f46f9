"""Partitions in a real kernel: agreement with the model, and the traffic of unmodified programs."""

import sys

import pytest

from _mcast.testing.fixture import open_lab
from support.scenarios import partition_cases
from tests.lab.model_comparison import run_both

pytestmark = pytest.mark.lab

NETWORK = """\
scenario: Three nodes on two switches
source: a test
network:
  switches: {sw: {count: 2, profile: class-d}}
  links: [{between: [sw1, sw2]}]
  nodes:
    n1: {on: sw1, address: 10.77.0.1}
    n2: {on: sw2, address: 10.77.0.2}
    n3: {on: sw1, address: 10.77.0.3}
"""
BONDED = NETWORK.replace("n3: {on: sw1,", "n3: {bond: {mode: active-backup, on: [sw1, sw2]},")
WAIT_S = 20
LISTENER = """\
import socket
server = socket.create_server(("", 6379))
udp = socket.socket(type=socket.SOCK_DGRAM)
udp.bind(("", 7000))
udp.setsockopt(0, socket.IP_ADD_MEMBERSHIP, socket.inet_aton("239.1.1.1") + bytes(4))
print("listening", flush=True)
while True:
    print("from", udp.recvfrom(9000)[1][0], flush=True)
"""
SENDER = """\
import socket, sys
udp = socket.socket(type=socket.SOCK_DGRAM)
udp.setsockopt(socket.SOL_SOCKET, socket.SO_BINDTODEVICE, sys.argv[1].encode())
udp.setsockopt(socket.SOL_SOCKET, socket.SO_BROADCAST, 1)
udp.setsockopt(0, 11, 1)  # IP_RECVERR makes a local drop fail the next call
udp.bind((sys.argv[2], 0))
for destination in sys.argv[3:]:
    udp.sendto(bytes(4000), (destination, 7000))
"""
CLIENT = """\
import socket, sys
for port in sys.argv[2:]:
    try:
        socket.create_connection((sys.argv[1], int(port)), 5)
        print("connected")
    except OSError as error:
        print(type(error).__name__)
"""
EVERY_CAST = ("10.77.0.2", "239.1.1.1", "255.255.255.255")
VIRTUAL_ROUTER = (
    "ip link add vrrp link eth0 address 00:00:5e:00:01:01 up type macvlan; "
    "ip address add 10.77.0.9/32 dev vrrp"
)


def python(script, *arguments):
    return (sys.executable, "-ISc", script, *arguments)


@pytest.fixture
def lab(tmp_path, kernel, request):
    (tmp_path / "three.scenario.yaml").write_text(getattr(request, "param", NETWORK))
    with open_lab("three.scenario.yaml", backend="virtual", directory=tmp_path, folder=tmp_path) as opened:
        yield opened


def listen(node):
    listener = node.start(*python(LISTENER))
    listener.wait_for("listening", within=WAIT_S)
    return listener


def sources_seen(lab, listener, sender, *arguments):
    """Send datagrams, and return the source address of each datagram that the listener receives."""
    before = len(listener.lines())
    sender.run(*python(SENDER, *arguments))
    lab.sleep(1)
    return [line.text.split()[1] for line in listener.lines()[before:]]


@pytest.mark.parametrize("case", ["OVERLAPPING", "ROUTED", "QUERIER_ACROSS"])
def test_lab_agrees_with_the_model(tmp_path, kernel, case):
    run_both(tmp_path, getattr(partition_cases, case), backend="virtual")


def test_partition_covers_later_addresses_and_survives_the_state_of_a_node(lab):
    n1, n2, n3 = lab.nodes.values()
    lab.do(partition={"between": ["n1", "n2"]})
    lab.do(crash="n1")
    lab.do(boot="n1")
    listener = listen(n2)
    n1.run("sh", "-ec", "ip link add mv link eth0 up type macvlan; ip address add 10.77.0.8/32 dev mv")
    for node in (n1, n2):
        node.run("nft", "flush", "ruleset")
    assert sources_seen(lab, listener, n1, "eth0", "10.77.0.1", *EVERY_CAST) == []
    assert sources_seen(lab, listener, n1, "mv", "10.77.0.8", *EVERY_CAST) == []
    assert sources_seen(lab, listener, n3, "eth0", "10.77.0.3", *EVERY_CAST) == ["10.77.0.3"] * 3
    # Address resolution gives up after 3 s, which would end the attempt with EHOSTUNREACH.
    for address in ("10.77.0.1", "10.77.0.8"):
        assert n2.run(*python(CLIENT, address, "6379")).stdout.split() == ["TimeoutError"]
    assert "active partitions:\n  between n1 and n2\n" in lab.describe()
    lab.do(heal="all")
    assert sources_seen(lab, listener, n1, "mv", "10.77.0.8", *EVERY_CAST) == ["10.77.0.8"] * 3


def test_partition_of_a_tcp_port_leaves_other_traffic(lab):
    n1, n2, _ = lab.nodes.values()
    listener = listen(n2)
    lab.do(partition={"between": ["n1", "n2"], "protocol": "tcp", "port": 6379})
    attempts = n1.run(*python(CLIENT, "10.77.0.2", "6379", "6380"))
    assert attempts.stdout.split() == ["TimeoutError", "ConnectionRefusedError"]
    assert sources_seen(lab, listener, n1, "eth0", "10.77.0.1", "10.77.0.2") == ["10.77.0.1"]


@pytest.mark.parametrize("lab", [NETWORK, BONDED], ids=["one-link", "bond"], indirect=True)
def test_addresses_of_a_crashed_node_do_not_exempt_their_new_owner(lab):
    n1, n2, n3 = lab.nodes.values()
    listener = listen(n2)
    lab.do(partition={"between": ["n1", "n2"]})
    for node in (n3, n1):
        node.run("sh", "-ec", VIRTUAL_ROUTER)
    lab.do(crash="n3")
    assert sources_seen(lab, listener, n1, "vrrp", "10.77.0.9", *EVERY_CAST) == []
    lab.do(heal="all")
    assert sources_seen(lab, listener, n1, "vrrp", "10.77.0.9", "239.1.1.1") == ["10.77.0.9"]


def test_silence_survives_a_flushed_ruleset_and_a_boot(lab):
    n1, n2, _ = lab.nodes.values()
    listener = listen(n2)
    lab.do(silence={"from": "n1", "to": "sw1"})
    for _ in range(2):
        n1.run("nft", "flush", "ruleset")
        assert sources_seen(lab, listener, n1, "eth0", "10.77.0.1", "239.1.1.1") == []
        lab.do("crash=n1", "boot=n1")
    lab.do(repair="n1")
    assert sources_seen(lab, listener, n1, "eth0", "10.77.0.1", "239.1.1.1") == ["10.77.0.1"]


def test_client_reaches_only_the_virtual_router_on_its_own_side(lab):
    n1, n2, n3 = lab.nodes.values()
    lab.do(partition="n1")
    on_n1, on_n2, on_n3 = map(listen, (n1, n2, n3))
    for node in (n2, n1):
        node.run("sh", "-ec", f"sysctl -q net.ipv4.conf.all.arp_ignore=1; {VIRTUAL_ROUTER}")
    assert sources_seen(lab, on_n3, n2, "vrrp", "10.77.0.9", "10.77.0.3") == ["10.77.0.9"]
    assert sources_seen(lab, on_n2, n3, "eth0", "10.77.0.3", "10.77.0.9") == ["10.77.0.3"]
    # The switch of n3 has now seen the virtual MAC address on the port of n1.
    assert sources_seen(lab, on_n3, n1, "vrrp", "10.77.0.9", "10.77.0.3") == []
    assert sources_seen(lab, on_n2, n3, "eth0", "10.77.0.3", "10.77.0.9") == ["10.77.0.3"]
    assert on_n1.lines("from") == []

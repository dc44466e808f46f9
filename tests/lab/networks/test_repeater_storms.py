"""A lab in virtual time ends a storm of repeated datagrams and names the hosts, however they repeat them."""

import sys

import pytest

from _mcast.analysis.verdicts.model import Status
from _mcast.errors import LoopError
from multicast_harness import run_scenario

pytestmark = [pytest.mark.lab, pytest.mark.usefixtures("kernel"), pytest.mark.xdist_group("late-datagrams")]

UDP_RELAY = """\
import socket, sys
GROUP, own = ("224.0.0.251", 5353), sys.argv[1:]
receiver, senders = socket.socket(type=socket.SOCK_DGRAM), {}
receiver.bind(GROUP)
for address in own:
    receiver.setsockopt(0, socket.IP_ADD_MEMBERSHIP, socket.inet_aton(GROUP[0]) + socket.inet_aton(address))
    sender = senders[address[:5]] = socket.socket(type=socket.SOCK_DGRAM)
    sender.setsockopt(0, socket.IP_MULTICAST_IF, socket.inet_aton(address))
    sender.setsockopt(0, socket.IP_MULTICAST_LOOP, 0)
while True:
    data, (source, _) = receiver.recvfrom(9000)
    for network, sender in senders.items():
        if not source.startswith(network):
            sender.sendto(data, GROUP)
"""
RAW_RELAY = """\
import socket
relay = socket.socket(socket.AF_PACKET, socket.SOCK_RAW, socket.htons(0x0800))
while True:
    frame, (interface, *_) = relay.recvfrom(9000)
    if frame[23] == socket.IPPROTO_UDP:
        frame = frame[:40] + bytes(2) + frame[42:]  # veth leaves the UDP checksum unfinished
        relay.sendto(frame, ("eth1" if interface == "eth0" else "eth0", 0))
"""
TWO_NETWORKS = """\
scenario: Repeaters connect two networks
source: a test
duration: 600s
network:
  switches: {sw: {count: 2, profile: unmanaged}}
  nodes:
    printer: {on: sw1, address: 10.1.0.10/24}
    laptop: {on: sw2, address: 10.2.0.10/24}
    gw: {nics: {eth0: {on: sw1, address: 10.1.0.1/24}, eth1: {on: sw2, address: 10.2.0.1/24}}}
    hub: {nics: {eth0: {on: sw1, address: 10.1.0.2/24}, eth1: {on: sw2, address: 10.2.0.2/24}}}
traffic: {mdns: {group: 224.0.0.251, port: 5353, senders: printer, receivers: laptop, start: 2s}}
expect: [{deliver: mdns, result: all, duplicates: 0}]
"""
BOTH_DIRECTIONS = (("eth0", "eth1"), ("eth1", "eth0"))


def mirred(directions, selector="protocol ip u32 match ip protocol 17 0xff"):
    commands = []
    for source, sink in directions:
        commands.append(f"tc qdisc add dev {source} ingress")
        commands.append(
            f"tc filter add dev {source} ingress {selector} action mirred egress mirror dev {sink}"
        )
    return commands


def nftables_dup(directions):
    commands = ["nft add table netdev relay"]
    for source, sink in directions:
        hook = f"type filter hook ingress device {source} priority 0;"
        commands.append(f"nft 'add chain netdev relay {source} {{ {hook} }}'")
        commands.append(f"nft add rule netdev relay {source} udp dport 5353 dup to {sink}")
    return commands


def python(script, hosts="[gw, hub]"):
    addresses = '"${mcast:self.eth0.address}", "${mcast:self.eth1.address}"'
    return f"programs: {{relay: {{on: {hosts}, run: [{sys.executable}, {script}, {addresses}]}}}}"


def shell(commands):
    return f'programs: {{relay: {{on: [gw, hub], run: [sh, -ec, "{"; ".join(commands)}; sleep 1000"]}}}}'


def steps(commands):
    entries = (f"{{at: 1s, linux: {{node: {host}, commands: {commands}}}}}" for host in ("gw", "hub"))
    return f"timeline: [{', '.join(entries)}]"


def run(folder, section, text=TWO_NETWORKS):
    (folder / "udp.py").write_text(UDP_RELAY)
    (folder / "raw.py").write_text(RAW_RELAY)
    file = folder / "a.scenario.yaml"
    file.write_text(text + section)
    return run_scenario(str(file), backend="virtual", folder=folder, allow_programs=True)


REPEATERS = {
    "udp-socket": python("udp.py"),
    "raw-socket": python("raw.py"),
    "mirred-from-a-program": shell(mirred(BOTH_DIRECTIONS)),
    "mirred-from-a-step": steps(mirred(BOTH_DIRECTIONS, "matchall")),
    "dup-from-a-program": shell(nftables_dup(BOTH_DIRECTIONS)),
}


@pytest.mark.parametrize("section", REPEATERS.values(), ids=REPEATERS)
def test_storm_ends_the_run_and_names_the_repeaters(tmp_path, section):
    with pytest.raises(LoopError, match="repeated by gw and hub;"):
        run(tmp_path, section)


def test_storm_of_ipv6_datagrams_ends_the_run(tmp_path):
    section = steps(mirred(BOTH_DIRECTIONS, "protocol ipv6 u32 match ip6 protocol 17 0xff"))
    with pytest.raises(LoopError, match="repeated by gw and hub;"):
        run(tmp_path, section, TWO_NETWORKS.replace("224.0.0.251", '"ff02::fb"'))


def test_loop_that_carries_no_stream_is_reported_too(tmp_path):
    commands = [*mirred(BOTH_DIRECTIONS, "matchall"), "sleep 1", "bash -c 'echo > /dev/udp/10.1.0.99/9'"]
    with pytest.raises(LoopError, match="storm through"):
        run(tmp_path, shell(commands), TWO_NETWORKS.replace("start: 2s", "start: 500s"))


def test_single_repeater_is_not_a_storm(tmp_path):
    text = TWO_NETWORKS.replace("600s", "5s").replace("start: 2s", "start: 2s, rate: 50/s")
    assert run(tmp_path, python("raw.py", "gw"), text).status is Status.PASSED


def test_parallel_repeaters_without_a_loop_are_the_cause_of_duplicates(tmp_path):
    outcome = run(tmp_path, shell(mirred(BOTH_DIRECTIONS[:1])), TWO_NETWORKS.replace("600s", "5s"))
    (cause,) = (verdict.cause for verdict in outcome.verdicts if verdict.status is Status.FAILED)
    assert "gw and hub" in cause
    assert "storm" not in cause

"""The installed corosync: what its log says of rings, and the configuration that it gets."""

from dataclasses import replace
from ipaddress import IPv4Address
from pathlib import Path

import pytest
from multicast_harness.engine.common.corosync_log import CorosyncLines, RingLogged, configuration
from multicast_harness.ingest.outputs.probes.probe_lines import ParsedReply
from multicast_harness.plan.types.tools import Made
from multicast_harness.plan.workloads.corosync import PlanCorosync
from multicast_harness.scenario.cluster_config.model import Times, Transport
from multicast_harness.scenario.cluster_config.read import read

ADDRESSES = tuple(IPv4Address(f"10.77.0.{number}") for number in (1, 2, 3))
RING = PlanCorosync(
    name="ring",
    number=1,
    made=Made.SYSTEM,
    version=4,
    hosts=("a", "b", "c"),
    start_s=0.0,
    stop_s=10.0,
    cluster_name="pve",
    transport=Transport.UDP,
    group=IPv4Address("239.192.3.20"),
    port=5407,
    hops=2,
    net_mtu=1400,
    times=Times(token_s=0.4, token_coefficient_s=0.0),
    message_s=0.1,
    size=200,
    two_node=False,
    votes=(1, 1, 2),
    expected_votes=4,
    differing=(),
    starts=(),
)
LOG = """\
Dec 18 17:23:37.273 notice  [QUORUM] Sync members[3]: 1 2 3
Dec 18 17:23:37.273 notice  [TOTEM ] A new membership (1.1d) was formed. Members joined: 2 3
Dec 18 17:23:37.273 notice  [QUORUM] This node is within the primary component and will provide service.
Dec 18 17:23:37.273 notice  [QUORUM] Members[3]: 1 2 3
10.77.0.2 : multicast, seq=7, size=200 bytes
"""


def test_its_log_says_which_ring_it_is_in():
    lines = CorosyncLines(RING)
    ring, answer = [event for line in LOG.splitlines() for event in lines.feed(line)]
    assert ring == RingLogged(ring="1.1d", members=("a", "b", "c"))
    assert isinstance(answer, ParsedReply)
    assert (answer.peer, answer.sequence, answer.size) == ("10.77.0.2", 7, 200)


@pytest.mark.parametrize("transport", [Transport.UDP, Transport.UDPU])
def test_its_configuration_says_what_the_plan_says(transport):
    text = configuration(replace(RING, transport=transport), ADDRESSES)
    config = read(text, Path("corosync.conf"))
    assert config.remarks == ()
    assert (config.name, config.transport, config.port) == ("pve", transport, 5407)
    assert (config.net_mtu, config.times.token_s, config.times.token_coefficient_s) == (1400, 0.4, 0.0)
    assert [(node.address, node.node_id, node.votes) for node in config.nodes] == [
        ("10.77.0.1", 1, 1),
        ("10.77.0.2", 2, 1),
        ("10.77.0.3", 3, 2),
    ]
    assert config.expected_votes == 4
    assert config.group == (RING.group if transport is Transport.UDP else None)


def test_with_kronosnet_it_has_a_key_and_cuts_packets_by_itself():
    text = configuration(replace(RING, transport=Transport.KNET), ADDRESSES)
    config = read(text, Path("corosync.conf"))
    assert (config.transport, config.port, config.net_mtu, config.group) == (Transport.KNET, 5407, None, None)
    (key,) = (line.partition(": ")[2] for line in text.splitlines() if line.startswith("key:"))
    assert len(key) == 128

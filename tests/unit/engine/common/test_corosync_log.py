"""The installed corosync: what its log says of rings, and the configuration that it gets."""

import json
from dataclasses import replace
from ipaddress import IPv4Address
from pathlib import Path

import pytest

from _mcast.analysis.observations.model import HostDisturbance
from _mcast.config.cluster import (
    KnetLink,
    KnetSettings,
    LinkMode,
    QuorumDevice,
    QuorumOptions,
    Times,
    Transport,
)
from _mcast.engine.common.corosync_config import configuration
from _mcast.engine.common.corosync_log import CorosyncLines, LinkLogged, RingLogged, StartFailed
from _mcast.engine.common.probe_programs import programs_of
from _mcast.engine.common.probe_records import ToolRecords
from _mcast.engine.netns.workloads.installed_programs import scheduled_command_line
from _mcast.engine.netns.workloads.probe_output import ToolOutput
from _mcast.net.protocols.knet.events import MtuChanged
from _mcast.net.protocols.probes.output_lines import ParsedReply
from _mcast.net.protocols.probes.program import JoinRequest, RequestSentToAll
from _mcast.net.protocols.quorum.service import QuorumChanged
from _mcast.net.protocols.totem.effects import GatherReason
from _mcast.net.protocols.totem.program import RingLost
from _mcast.plan.build import build
from _mcast.plan.types.implementations import Made
from _mcast.plan.workloads.corosync import PlanCorosync
from _mcast.scenario.cluster_config.read import read
from _mcast.scenario.loader import load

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
    quorum=QuorumOptions(expected_votes=4),
    differing=(),
    starts=(),
)
LOG = """\
application: peers 10.77.0.2 10.77.0.3
Dec 18 17:23:37.100 notice  [TOTEM ] The network interface [10.77.0.1] is now up.
Dec 18 17:23:37.101 notice  [TOTEM ] A new membership (1.5) was formed. Members joined: 7
Dec 18 17:23:37.200 info    [KNET  ] rx: host: 12 link: 1 is up
Dec 18 17:23:37.201 info    [KNET  ] pmtud: Global data MTU changed to: 1397
Dec 18 17:23:37.273 notice  [TOTEM ] A new membership (3.1d) was formed. Members joined: 3 12
Dec 18 17:23:37.273 notice  [QUORUM] Members[3]: 3 7 12
votequorum: quorate=yes votes=4 expected=5
application: sending seq=7
10.77.0.2 : unicast, seq=7, size=200 bytes
Dec 18 17:23:39.000 info    [KNET  ] link: host: 3 link: 0 is down
Dec 18 17:23:40.000 notice  [TOTEM ] A processor failed, forming new configuration: token timed out (400ms)
Dec 18 17:23:41.000 notice  [TOTEM ] A new membership (7.21) was formed. Members joined: 12 left: 3 12
Dec 18 17:23:42.000 notice  [TOTEM ] A new membership (7.25) was formed. Members
"""


def test_failed_start_is_reported_with_the_last_message_before_the_exit():
    lines = CorosyncLines(RING)
    log = (
        "Dec 18 17:23:37.100 error   [MAIN  ] parse error in config: No multicast port specified",
        "Dec 18 17:23:37.100 error   [MAIN  ] Corosync Cluster Engine exiting with status 8 at main.c:1445.",
        "corosync: failed to start",
    )

    events = [event for line in log for event in lines.feed(line)]

    assert events[-1] == StartFailed(message="parse error in config: No multicast port specified")


def test_quorum_before_the_first_ring_comes_from_the_log():
    lines = CorosyncLines(replace(RING, expected_votes=1))
    quorate = "notice  [QUORUM] This node is within the primary component and will provide service."
    lines.feed(f"application: host {RING.hosts[2]} id=3")

    assert list(lines.feed(quorate)) == [QuorumChanged(quorate=True, votes=2, expected_votes=1)]
    lines.feed("notice  [TOTEM ] A new membership (3.5) was formed. Members joined: 3")
    assert list(lines.feed(quorate)) == []


def test_log_is_parsed_into_ring_quorum_link_and_message_events():
    lines = CorosyncLines(replace(RING, configured_ids=(7, 3, 12)))
    events = [event for line in LOG.splitlines() for event in lines.feed(line)]
    answer = events.pop(7)
    assert isinstance(answer, ParsedReply)
    assert (answer.peer, answer.cast.value, answer.sequence, answer.size) == ("10.77.0.2", "unicast", 7, 200)
    assert events == [
        JoinRequest(group=RING.group),
        RingLogged(ring="1.5", members=("a",)),
        LinkLogged(peer="c", link=1, up=True),
        MtuChanged(size=1397),
        RingLogged(ring="3.1d", members=("a", "b", "c")),
        QuorumChanged(quorate=True, votes=4, expected_votes=5),
        RequestSentToAll(peers=ADDRESSES[1:], sequence=7),
        LinkLogged(peer="b", link=0, up=False),
        RingLost(why=GatherReason.TOKEN_LOST),
        RingLogged(ring="7.21", members=("a", "c")),
        RingLogged(ring="7.25", members=("a", "c")),
    ]


@pytest.mark.parametrize("logs_link_up", [True, False])
def test_link_changes_do_not_depend_on_the_link_up_message(logs_link_up):
    recorded = Path(__file__).parents[2] / "diagnosis/recorded_logs/restart/n1.txt"
    parser = CorosyncLines(RING)
    events = list(parser.feed("application: host a id=1"))
    for line in recorded.read_text().splitlines():
        if logs_link_up or not line.endswith(" is up"):
            events += parser.feed(line)

    changes = [(event.peer, event.up) for event in events if isinstance(event, LinkLogged)]

    assert changes == [("c", True), ("b", True), ("c", False), ("c", True)]


RACE = "corosync: totemsrp.c:2880: orf_token_rtr: Assertion `range < QUEUE_RTR_ITEMS_SIZE_MAX' failed."
OTHER_ASSERTION = "corosync: totempg.c:662: totempg_deliver_fn: Assertion `assembly' failed."


@pytest.mark.parametrize(
    ("transport", "joined", "line", "is_race"),
    [
        (Transport.UDP, "1 2", RACE, True),
        (Transport.UDP, "1 2 3", RACE, False),
        (Transport.UDP, "1 2", OTHER_ASSERTION, False),
        (Transport.KNET, "1 2", RACE, False),
    ],
)
def test_only_the_known_race_during_start_up_is_attributed_to_the_lab(transport, joined, line, is_race):
    tool = replace(RING, transport=transport)
    output, records = ToolOutput(tool), []
    recorder = ToolRecords(tool, (), records.append).of("a")
    formed = f"notice  [TOTEM ] A new membership (1.9) was formed. Members joined: {joined}"
    split = "notice  [TOTEM ] A new membership (1.d) was formed. Members left: 2"
    for text in (formed, split, line):
        for event in output.feed(text):
            recorder(event, 0.4)
    assert (HostDisturbance(at_s=0.4, what="aborted", host="a") in records) is is_race


@pytest.mark.parametrize("transport", [Transport.UDP, Transport.UDPU])
def test_generated_configuration_matches_plan(transport):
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


def test_kronosnet_and_quorum_settings_survive_the_round_trip():
    second = KnetLink(number=2, port=5500, priority=9, ping_interval_s=0.2, ping_timeout_s=0.9, pong_count=3)
    knet = KnetSettings(
        link_mode=LinkMode.ACTIVE, links=(KnetLink(number=0, port=5407), second), mtu=1300, cipher="aes128"
    )
    device = QuorumDevice(host="10.77.1.9", algorithm="lms", tie_breaker=2, votes=2, timeout_s=4.0)
    quorum = QuorumOptions(wait_for_all=True, device=device)
    others = tuple(address + 256 for address in ADDRESSES)
    ring = replace(RING, transport=Transport.KNET, knet=knet, quorum=quorum)
    text = configuration(ring, ADDRESSES, others, server=IPv4Address(device.host))
    config = read(text, Path("corosync.conf"))
    assert (config.knet, config.quorum) == (knet, quorum)
    assert config.nodes[2].links == ((0, "10.77.0.3"), (2, "10.77.1.3"))


SCENARIO = """\
scenario: An embedded configuration
source: test
network:
  switches: {sw: {profile: class-d}}
  nodes: {n: {count: 2, on: sw}, arbiter: {on: sw}}
traffic:
  ring:
    corosync: [n1, n2]
    tool: system
    consensus: 9s
    config: |
      totem {
        version: 2
        cluster_name: pve
        secauth: on
        key: SECRET
        consensus: 5000
        send_join: 80
        knet_compression_model: zlib
      }
      nodelist {
        node {
          name: n1
          nodeid: 5
          ring0_addr: n1.example.com
        }
        node {
          name: n2
          nodeid: 4
          ring0_addr: n2.example.com
        }
      }
      quorum {
        provider: corosync_votequorum
        device {
          model: net
          votes: 1
          net {
            host: arbiter.example.com
            tls: on
          }
          heuristics {
            mode: on
            exec_check: /usr/local/bin/check
          }
        }
      }
      logging {
        to_logfile: yes
        logfile: /var/log/cluster.log
      }
      resources {
        watchdog_device: /dev/example
      }
expect: [{cluster: ring, at: 10s, ring: whole}]
""".replace("SECRET", "s3cret" * 22)


def test_embedded_configuration_is_stripped_of_secrets_paths_and_commands(tmp_path):
    path = tmp_path / "ring.scenario.yaml"
    path.write_text(SCENARIO, encoding="utf-8")
    plan = build(load(path).variants[0])
    (ring,) = plan.tools
    server, first, _ = programs_of(plan, ring, 0, installed=True)
    assert (server.host, *scheduled_command_line(plan, ring, server)[-2:]) == ("arbiter", "qnetd", "5403")
    text = json.loads(scheduled_command_line(plan, ring, first)[-1])["files"]["/etc/corosync/corosync.conf"]
    kept = {"secauth: on", "send_join: 80", "knet_compression_model: zlib", "nodeid: 5", "consensus: 9000"}
    assert kept | {"tls: off", f"host: {plan.host('arbiter').address}"} <= set(text.splitlines())
    assert not [word for word in ("s3cret", "example", "/", "watchdog", "heuristics") if word in text]


def test_interface_that_goes_down_ends_a_ring_only_once():
    parser = CorosyncLines(RING)
    line = "notice  [TOTEM ] The network interface is down."
    parser.feed("notice  [TOTEM ] A new membership (1.5) was formed. Members joined: 7")
    assert list(parser.feed(line)) == [RingLost(why=GatherReason.INTERFACE_CHANGED)]
    assert not list(parser.feed(line))

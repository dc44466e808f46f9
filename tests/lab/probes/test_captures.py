"""A capture of a port: it holds what the scenario sends, and nothing else unless the scenario wants it."""

import textwrap

import pytest

from _mcast.analysis.verdicts.model import Status
from _mcast.engine.runner.pool import Pool
from _mcast.engine.runner.request import RunRequest
from _mcast.net.wire import pcap
from _mcast.plan.build import build_all

pytestmark = pytest.mark.lab

ETHERTYPES = {b"\x08\x00": "IPv4", b"\x86\xdd": "IPv6", b"\x08\x06": "ARP"}


def captured(folder, ipv6, speed=50):
    """What the port of n2 saw: (ethertype, IP protocol) of each frame."""
    path = folder / "capture.scenario.yaml"
    path.write_text(
        textwrap.dedent(f"""\
        scenario: three nodes and a querier, captured
        source: made up
        speed: {speed}
        network:
          ipv6: {ipv6}
          switches: {{sw1: {{profile: juniper-ex, querier: on}}}}
          nodes: {{n: {{count: 3, on: sw1}}}}
        traffic:
          one: {{group: 239.192.0.1, rate: 1/s}}
        expect:
          - {{deliver: one, result: all, until: 20s}}
        """),
        encoding="utf-8",
    )
    with Pool(jobs=1) as pool:
        (plan,) = build_all(path)
        request = RunRequest(plan=plan, backend="netns", parent=folder / "runs", captures=(("sw1", "p2"),))
        pool.submit("capture", request)
        outcome = pool.wait("capture")
    assert outcome.status is Status.PASSED, outcome.error
    with (outcome.folder / "sw1-p2.pcap").open("rb") as file:
        frames = [captured.frame for captured in pcap.read(file)]
    return [(ETHERTYPES.get(frame[12:14], frame[12:14].hex()), frame[23]) for frame in frames]


def test_capture_contains_only_scenario_traffic(tmp_path):
    seen = captured(tmp_path, "off")
    udp, igmp = seen.count(("IPv4", 17)), seen.count(("IPv4", 2))
    assert udp == 3 * 21, "21 datagrams of each of three senders pass the port, in or out"
    assert igmp >= 2, "a query and a report at least"
    assert udp + igmp == len(seen)


def test_capture_contains_node_ipv6_traffic_when_enabled(tmp_path):
    """The kernel's IPv6 start-up timers run in real time, so the capture must last longer than a second.

    Duplicate address detection starts at a random time within the first second, and a router solicitation
    follows one second later. A shorter capture can miss both.
    """
    kinds = {kind for kind, _ in captured(tmp_path, "on", speed=15)}
    assert kinds == {"IPv4", "IPv6"}

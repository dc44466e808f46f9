"""The keys for data-centre links: their syntax, limits and effect on frames."""

from ipaddress import IPv4Address, IPv6Address
from random import Random

import pytest

from _mcast.engine.common.link_queue import LinkQueue, corrupt_frame, traits_of
from _mcast.engine.netns import NetnsBackend
from _mcast.engine.netns.network.limits import refusals
from _mcast.engine.runner.limit_locations import check_supported
from _mcast.errors import ScenarioError
from _mcast.net.wire.checksum import checksum
from _mcast.plan.build import build_all
from _mcast.plan.types.impairment import FrameKind, Impairment
from multicast_harness import predict

SCENARIO = """\
scenario: A short link
source: a test
duration: 5s
network:
  switches: {sw1: {profile: class-d}}
  nodes: {n1: {on: sw1, impair: {delay: 20ms}}, n2: {on: sw1}}
traffic:
  beat: {group: 239.192.3.20, rate: 100/s}
timeline:
  - {at: 1s, impair: {between: [n2, sw1], KEYS}}
expect:
  - {deliver: beat, result: all}
"""
UDP, TCP, IGMP = 17, 6, 2
MACS = bytes.fromhex("020000000002020000000001")


@pytest.fixture
def plan_with(tmp_path):
    def build(keys):
        file = tmp_path / "short.scenario.yaml"
        file.write_text(SCENARIO.replace("KEYS", keys), encoding="utf-8")
        return build_all(file)[0]

    return build


def segment(protocol):
    """Return a transport header with data, whose checksum is valid without a pseudo-header."""
    data, at = bytes(range(1, 41)), 16 if protocol == TCP else 6
    return data[:at] + checksum(data[:at] + data[at + 2 :]).to_bytes(2) + data[at + 2 :]


def ipv4(protocol, *, fragment_offset=0, options=b""):
    fixed = bytes([0x45 + len(options) // 4, 0, 0, 60, 0, 0, 0, fragment_offset, 64, protocol, 0, 0])
    return MACS + b"\x08\x00" + fixed + IPv4Address("10.0.0.1").packed * 2 + options + segment(protocol)


def ipv6(protocol, *, fragment_offset=None):
    fragment = (
        b"" if fragment_offset is None else bytes([protocol, 0, 0, fragment_offset << 3 | 1, 0, 0, 0, 1])
    )
    fixed = bytes([0x60, 0, 0, 0, 0, 40, 44 if fragment else protocol, 64])
    return MACS + b"\x86\xdd" + fixed + IPv6Address("fd00::1").packed * 2 + fragment + segment(protocol)


@pytest.mark.parametrize(
    "frame", [ipv4(UDP), ipv4(TCP), ipv4(UDP, options=bytes(4)), ipv6(TCP), ipv6(UDP, fragment_offset=0)]
)
def test_corruption_invalidates_only_the_transport_checksum_and_never_cancels_out(frame):
    corrupted = frame
    for _ in range(20):
        corrupted = corrupt_frame(corrupted)
        assert checksum(corrupted[-40:]) != checksum(frame[-40:]) == 0
    assert (corrupted[:-40], corrupted[-20:]) == (frame[:-40], frame[-20:])


@pytest.mark.parametrize(
    "frame",
    [MACS + b"\x08\x06" + bytes(28), ipv4(IGMP), ipv4(UDP, fragment_offset=9), ipv6(UDP, fragment_offset=9)],
)
def test_corrupted_frame_without_tcp_or_udp_header_is_dropped(frame):
    assert corrupt_frame(frame) is None


def test_reordered_frames_skip_the_delay():
    queue = LinkQueue(Random(1), 1.0)
    queue.impair((Impairment(delay_s=50.0, reorder=0.25),))
    delays = [queue.take(ipv4(UDP), at_s)[0] - at_s for at_s in range(1000)]
    assert set(delays) == {0, 50}
    assert 200 < delays.count(0) < 300


def test_corruption_applies_only_to_the_selected_frames():
    queue = LinkQueue(Random(1), 1.0)
    queue.impair((Impairment(corrupt=1.0, kind=FrameKind.IGMP),))
    assert [queue.corrupts(traits_of(ipv4(protocol))) for protocol in (IGMP, UDP)] == [True, False]


@pytest.mark.parametrize("unit", ["us", "\N{MICRO SIGN}s", "\N{GREEK SMALL LETTER MU}s"])
def test_step_describes_microseconds_reordering_and_corruption(plan_with, unit):
    (action,) = plan_with(f"delay: 50{unit}, jitter: 2.5{unit}, reorder: 5%, corrupt: 1%").actions
    assert action.text.endswith("delay 50 us +- 2.5 us, reordering 5%, corruption 1%")


@pytest.mark.parametrize(
    ("keys", "message"),
    [("reorder: 5%", 'requires "delay"'), ("delay: 1ms, reorder: 100%", "less than 100%")],
)
def test_reordering_without_delayed_frames_is_rejected(plan_with, keys, message):
    with pytest.raises(ScenarioError, match=message):
        plan_with(keys)


def test_short_delay_in_real_time_is_reported_at_its_value_with_the_virtual_backend_as_remedy(plan_with):
    plan = plan_with("delay: 10us")
    assert refusals(plan, virtual_time=True) == ()
    with pytest.raises(ScenarioError, match=r"yaml:10:50: the link delay of 10 us .*--backend virtual"):
        check_supported(plan, NetnsBackend())


def test_model_names_corruption_as_the_cause_of_loss(plan_with):
    (verdict,) = predict(plan_with("corrupt: 10%")).outcome.verdicts
    assert "is impaired (corruption 10%)" in verdict.cause

"""One direction of a cable that holds frames: which come out, when, in which order."""

from itertools import pairwise
from random import Random

import pytest
from hypothesis import given
from hypothesis import strategies as st

from _mcast.engine.common.link_queue import LinkQueue, applies_to_traits, traits_of
from _mcast.plan.types.impairment import FrameKind, Impairment

ETHERNET = "{to}020000000001{type}"
TO_GROUP, TO_STATION, TO_ALL, TO_GROUP6 = "01005e400001", "020000000002", "ffffffffffff", "333300000016"


def ipv4(to: str = TO_GROUP, *, protocol: int = 17, size: int = 128, padding: int = 0) -> bytes:
    header = bytes.fromhex("4500") + size.to_bytes(2, "big") + bytes(5) + bytes([protocol]) + bytes(10)
    return bytes.fromhex(ETHERNET.format(to=to, type="0800")) + header + bytes(size - 20 + padding)


def mld(kind: int) -> bytes:
    message = bytes([0x3A, 0, 5, 2, 0, 0, 1, 0]) + bytes([kind]) + bytes(27)
    header = bytes.fromhex("60000000") + len(message).to_bytes(2, "big") + bytes([0, 1]) + bytes(32)
    return bytes.fromhex(ETHERNET.format(to=TO_GROUP6, type="86dd")) + header + message


ARP = bytes.fromhex(ETHERNET.format(to=TO_ALL, type="0806")) + bytes(28)
FRAME = ipv4()


def way(*impairments: Impairment, speed: float = 1.0, seed: int = 7) -> LinkQueue:
    found = LinkQueue(Random(seed), speed)
    found.impair(impairments)
    return found


# --- which frames -----------------------------------------------------------------------------------------


@pytest.mark.parametrize(
    ("frame", "kinds", "size"),
    [
        (ipv4(), {"multicast"}, 128),
        (ipv4(TO_STATION), {"unicast"}, 128),
        (ipv4(protocol=2, size=32, padding=14), {"multicast", "igmp"}, 32),
        (mld(143), {"multicast", "mld", "last-hop"}, 76),
        (mld(130), {"multicast", "mld", "last-hop"}, 76),
        (mld(135), {"multicast", "last-hop"}, 76),
        (ARP, set(), 28),
        (ipv4()[:20], {"multicast"}, 6),
    ],
    ids=["group", "station", "igmp", "mld-report", "mld-query", "solicitation", "broadcast", "cut"],
)
def test_frame_types_and_size_are_parsed(frame: bytes, kinds: set[str], size: int) -> None:
    traits = traits_of(frame)
    assert {kind.value for kind in traits.kinds} == {"all", *kinds}
    assert traits.size == size


def test_size_threshold_applies_to_packet_size_and_is_exclusive() -> None:
    at_128 = Impairment(delay_s=1, larger_than=128)
    assert not applies_to_traits(at_128, traits_of(ipv4(size=128, padding=20)))
    assert applies_to_traits(at_128, traits_of(ipv4(size=129)))


# --- when -------------------------------------------------------------------------------------------------


def test_frames_pass_immediately_without_matching_impairment() -> None:
    assert way().take(FRAME, 3.0) == (3.0,)
    assert way(Impairment(loss=0.5)).take(FRAME, 3.0) == (3.0,)
    other = way(Impairment(delay_s=1, kind=FrameKind.UNICAST))
    assert other.take(FRAME, 3.0) == (3.0,)


def test_a_delay_counts_from_the_arrival_and_is_divided_by_the_speed() -> None:
    delayed = way(Impairment(delay_s=2.0), speed=10)
    assert [delayed.take(FRAME, at_s) for at_s in (1.0, 1.01)] == [(1.2,), (1.21,)]


def test_fixed_delay_preserves_frame_order() -> None:
    delayed = way(Impairment(delay_s=2.0))
    assert delayed.take(FRAME, 1.0) == (3.0,)
    assert delayed.take(FRAME, 0.5) == (3.0,)


def test_multiple_delays_accumulate() -> None:
    assert way(Impairment(delay_s=2.0), Impairment(delay_s=3.0)).take(FRAME, 1.0) == (6.0,)


@pytest.mark.slow
@given(st.lists(st.floats(0, 100), min_size=2, max_size=50), st.integers())
def test_jitter_is_bounded_and_determined_by_seed(times: list[float], seed: int) -> None:
    impairment = Impairment(delay_s=1.0, jitter_s=0.5)
    first, second = (way(impairment, seed=seed) for _ in range(2))
    for at_s in sorted(times):
        (out_s,) = first.take(FRAME, at_s)
        assert at_s + 0.5 <= out_s <= at_s + 1.5
        assert second.take(FRAME, at_s) == (out_s,)


def test_jitter_reorders_frames() -> None:
    jittered = way(Impairment(delay_s=1.0, jitter_s=1.0))
    out = [jittered.take(FRAME, number / 100)[0] for number in range(100)]
    assert out != sorted(out)


def test_duplication_is_random_and_delivers_both_copies() -> None:
    doubling = way(Impairment(duplicate=0.25))
    counts = [len(doubling.take(FRAME, float(number))) for number in range(2000)]
    assert set(counts) == {1, 2}
    assert 400 <= counts.count(2) <= 600


# --- rate and queue ---------------------------------------------------------------------------------------


def test_rate_limit_paces_bursts() -> None:
    size = len(FRAME)
    slow = way(Impairment(rate_bit_s=size * 8))
    assert [slow.take(FRAME, at_s) for at_s in (0.0, 0.0, 0.5, 10.0)] == [(1.0,), (2.0,), (3.0,), (11.0,)]


def test_the_rate_is_multiplied_by_the_speed() -> None:
    slow = way(Impairment(rate_bit_s=len(FRAME) * 8), speed=10)
    assert [slow.take(FRAME, 0.0) for _ in range(2)] == [(0.1,), (0.2,)]


def test_full_queue_drops_newest_frames() -> None:
    size = len(FRAME)
    slow = way(Impairment(rate_bit_s=size * 8, queue_bytes=2 * size))
    assert [slow.take(FRAME, 0.0) for _ in range(4)] == [(1.0,), (2.0,), (), ()]
    assert slow.take(FRAME, 1.0) == (3.0,)


@given(st.lists(st.floats(0, 30), min_size=1, max_size=60))
def test_output_rate_and_queue_length_stay_within_limits(times: list[float]) -> None:
    size = len(FRAME)
    slow = way(Impairment(rate_bit_s=size * 8, queue_bytes=5 * size))
    out: list[float] = []
    for at_s in sorted(times):
        taken = slow.take(FRAME, at_s)
        out += taken
        assert all(one - at_s <= 5 + 1e-9 for one in taken)
    assert all(later - earlier >= 1 - 1e-9 for earlier, later in pairwise(out))


def test_unchanged_impairment_keeps_its_queue_on_reconfiguration() -> None:
    rate = Impairment(rate_bit_s=len(FRAME) * 8)
    slow = way(rate)
    assert slow.take(FRAME, 0.0) == (1.0,)
    slow.impair((Impairment(delay_s=5.0), rate))
    assert slow.take(FRAME, 0.0) == (6.0,)
    slow.impair((rate,))
    assert slow.take(FRAME, 0.0) == (7.0,)
    slow.impair(())
    assert slow.take(FRAME, 0.0) == (0.0,)

"""Sets of packets agree with plain address ranges, although each digit of an address has its own level."""

import random
from itertools import pairwise

import pytest

from _mcast.net.protocols.firewall.conditions import Field
from _mcast.net.protocols.firewall.packet_sets import ALL_PACKETS, PacketSets


def random_ranges(rng, bits):
    """Return ranges that lie close together, and whose ends are aligned at different digits."""
    centre = rng.choice((0, 2**bits - 1, rng.getrandbits(bits)))
    ranges = []
    for _ in range(rng.randrange(1, 6)):
        first, last = sorted(centre ^ rng.getrandbits(rng.randrange(bits + 1)) for _ in range(2))
        mask = 2 ** rng.randrange(0, bits, 4) - 1
        ranges.append((first & ~mask, last | mask))
    return ranges


def contains(ranges, address):
    return any(first <= address <= last for first, last in ranges)


@pytest.mark.parametrize(("version", "bits"), [(4, 32), (6, 128)])
def test_difference_of_address_lists_has_the_exact_ranges(version, bits):
    rng = random.Random(version)
    for _ in range(200):
        sets = PacketSets(version)
        allowed, banned = random_ranges(rng, bits), random_ranges(rng, bits)
        found = sets.difference(sets.where(Field.SOURCE, allowed), sets.where(Field.SOURCE, banned))
        everything = [(0, 2**bits - 1)]
        ranges = [part for region in sets.regions(found) for part in region.get(Field.SOURCE, everything)]
        edges = {end + step for part in (*allowed, *banned, *ranges) for end in part for step in (-1, 0, 1)}
        for address in edges:
            assert contains(ranges, address) == (contains(allowed, address) and not contains(banned, address))
        assert all(left[1] + 1 < right[0] for left, right in pairwise(ranges))
        assert sets.where(Field.SOURCE, ranges) == found
        if found and found != ALL_PACKETS:
            assert sets.example(found) == {Field.SOURCE: ranges[0]}

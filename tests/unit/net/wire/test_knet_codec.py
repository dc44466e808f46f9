"""Kronosnet packets have the lengths that kronosnet 1.25 sends, and survive a round trip."""

import contextlib
import random

import pytest

from _mcast.net.wire import knet
from _mcast.net.wire.malformed import Malformed

PLAIN = knet.Crypto.named("none", "none")
AES = knet.Crypto.named("aes256", "sha256")
PACKETS = [
    knet.Data(sender=2, sequence=65535, to_all=True, payload=b"abc\0\0", fragments=3, fragment=2),
    knet.Ping(sender=1, link=7, sent_s=1.25, sequence=4, is_reply=True),
    knet.Probe(sender=3, link=1, size=1500),
]


@pytest.mark.parametrize(
    ("crypto", "mtu", "expected"), [(PLAIN, 1500, 1446), (AES, 1500, 1397), (AES, 9000, 8885)]
)
def test_data_mtu_matches_the_log_of_corosync(crypto, mtu, expected):
    assert crypto.data_mtu(mtu - 28) == expected


@pytest.mark.parametrize(("crypto", "length"), [(PLAIN, 26), (AES, 80)])
def test_length_of_a_ping(crypto, length):
    assert len(knet.pack(PACKETS[1], crypto)) == length


@pytest.mark.parametrize("crypto", [PLAIN, AES, knet.Crypto.named("none", "md5", 300)])
@pytest.mark.parametrize("packet", PACKETS)
def test_round_trip(packet, crypto):
    assert knet.parse(bytes(bytearray(knet.pack(packet, crypto)))) == (packet, crypto.identifier)


def test_the_key_matters_only_with_a_hash():
    assert knet.Crypto.named("aes256", "sha256", 1) != AES
    assert knet.Crypto.named("none", "none", 1) == PLAIN


def test_damaged_packets_raise_only_malformed():
    rng = random.Random(1)
    for _ in range(2000):
        data = bytearray(knet.pack(rng.choice(PACKETS), PLAIN))
        data[rng.randrange(len(data))] = rng.randrange(256)
        with contextlib.suppress(Malformed):
            knet.parse(bytes(data[: rng.randint(0, len(data))]))

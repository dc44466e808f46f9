"""Capture files."""

import io
import struct

import pytest
from hypothesis import given
from hypothesis import strategies as st

from _mcast.net.wire import pcap
from _mcast.net.wire.malformed import Malformed

frames = st.lists(st.tuples(st.binary(max_size=80), st.integers(0, 2**31 - 1), st.integers(0, 999_999)))


@pytest.mark.slow
@given(frames)
def test_frames_round_trip_in_order_with_timestamps(written):
    file = io.BytesIO()
    writer = pcap.PcapWriter(file)
    for frame, seconds, microseconds in written:
        writer.write(frame, seconds + microseconds / 1e6)
    file.seek(0)
    read = list(pcap.read(file))
    assert [captured.frame for captured in read] == [frame for frame, _, _ in written]
    assert [captured.time_s for captured in read] == pytest.approx(
        [seconds + microseconds / 1e6 for _, seconds, microseconds in written], abs=1e-6, rel=0
    )


def test_file_header_matches_pcap_specification():
    """draft-ietf-opsawg-pcap section 4: magic, 2.4, no zone, snap length, Ethernet."""
    file = io.BytesIO()
    pcap.PcapWriter(file).write(b"\xaa" * 14, 1.5)
    assert (
        file.getvalue()
        == bytes.fromhex(
            "4d3cb2a1 0200 0400 00000000 00000000 00000400 01000000 01000000 0065cd1d 0e000000 0e000000"
        )
        + b"\xaa" * 14
    )


@pytest.mark.parametrize("order", "<>")
def test_microsecond_captures_are_read_in_both_byte_orders(order):
    head = struct.pack(f"{order}IHHiIII", 0xA1B2C3D4, 2, 4, 0, 0, 65535, 1)
    record = struct.pack(f"{order}IIII", 7, 250000, 3, 3) + b"abc"
    assert list(pcap.read(io.BytesIO(head + record))) == [pcap.PcapRecord(time_s=7.25, frame=b"abc")]


@pytest.mark.parametrize(
    "data",
    [
        b"",
        b"\0" * 24,
        struct.pack("<IHHiIII", 0xA1B2C3D4, 2, 4, 0, 0, 65535, 113),
        struct.pack("<IHHiIII", 0xA1B2C3D4, 2, 4, 0, 0, 65535, 1) + b"\0" * 15,
        struct.pack("<IHHiIII", 0xA1B2C3D4, 2, 4, 0, 0, 65535, 1) + struct.pack("<IIII", 0, 0, 4, 4) + b"abc",
        struct.pack("<IHHiIII", 0xA1B2C3D4, 2, 4, 0, 0, 65535, 1) + struct.pack("<IIII", 0, 0, 2**31, 4),
    ],
)
def test_invalid_or_truncated_capture_is_malformed(data):
    with pytest.raises(Malformed):
        list(pcap.read(io.BytesIO(data)))

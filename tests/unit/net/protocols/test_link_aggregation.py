"""Which cable of an aggregated link frames take."""

from ipaddress import ip_address

import pytest

from _mcast.net.protocols.link_aggregation import HashPolicy, datagram_headers, hash_of

MACS = (bytes.fromhex("0200000000e3"), bytes.fromhex("0200000000a0"))
OTHER_MACS = (MACS[0], bytes.fromhex("0200000000a1"))


def headers(macs=MACS, source="192.168.122.30", destination="192.168.122.1", ports=(40000, 5405), **more):
    return datagram_headers(
        macs, (ip_address(source), ip_address(destination)), ports, **{"fragmented": False, **more}
    )


def test_two_hosts_use_both_member_links_as_in_kernel_example():
    """Linux commit 49aefd131739 has these addresses, and the hashes 522133332 and 522133333."""
    assert [hash_of(headers(macs), HashPolicy.LAYER2_3) % 2 for macs in (MACS, OTHER_MACS)] == [0, 1]


def test_layer_2_hash_uses_last_mac_octets_and_ethertype():
    assert hash_of(headers(), HashPolicy.LAYER2) == 0xE3 ^ 0xA0 ^ 0x0800
    assert hash_of(headers(source="10.0.0.1"), HashPolicy.LAYER2) == hash_of(headers(), HashPolicy.LAYER2)


def test_multicast_hash_uses_mapped_mac_address():
    frame = headers(destination="239.192.3.20")
    assert frame[:6].hex() == "01005e400314"
    assert hash_of(frame, HashPolicy.LAYER2) == 0xE3 ^ 0x14 ^ 0x0800


def test_layer_3_4_hash_uses_ports_only_if_unfragmented():
    policy = HashPolicy.LAYER3_4
    assert hash_of(headers(), policy) == hash_of(headers(OTHER_MACS), policy)
    assert hash_of(headers(), policy) != hash_of(headers(ports=(40002, 5405)), policy)
    pieces = [headers(ports=(port, 5405), fragmented=True) for port in (40000, 40002)]
    assert hash_of(pieces[0], policy) == hash_of(pieces[1], policy)


@pytest.mark.parametrize("policy", HashPolicy)
def test_ipv6_address_is_hashed_as_four_words(policy):
    one = headers(source="fd77::1", destination="fd77::2")
    swapped = headers(source="fd77::2", destination="fd77::1")
    assert hash_of(one, policy) == hash_of(swapped, policy)


@pytest.mark.parametrize("policy", HashPolicy)
def test_non_ip_frame_is_hashed_by_mac_addresses(policy):
    arp = MACS[1] + MACS[0] + b"\x08\x06" + bytes(28)
    assert hash_of(arp, policy) == 0xE3 ^ 0xA0 ^ 0x0806

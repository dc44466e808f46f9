"""Addresses of IPv6 as they are written: what is read, and the sentence for what is not."""

from ipaddress import IPv4Address, IPv6Address, IPv6Network

import pytest

from _mcast.scenario import values, values6


def test_group_address_family_is_detected() -> None:
    assert values.parse_group("239.192.0.1") == IPv4Address("239.192.0.1")
    assert values.parse_group("ff15::1:2") == IPv6Address("ff15::1:2")
    assert values.parse_group("ff02::1") == IPv6Address("ff02::1")
    assert values.parse_group("ff3e::8000:1") == IPv6Address("ff3e::8000:1")


@pytest.mark.parametrize(
    ("written", "sentence"),
    [
        ("fd77::1", "is not a multicast group"),
        ("ff01::1", "never leaves the host"),
        ("ff10::1", "the reserved scope 0"),
        ("ff15::1::2", "is not an IPv6 address"),
        ("ff02::1%eth0", "use ff02::1"),
        (
            "239.192.3.20:5405",
            'includes a port; use only 239.192.3.20 here, and set "port: 5405" on the stream',
        ),
        ("[ff15::1]:5405", 'includes a port; use only ff15::1 here, and set "port: 5405" on the stream'),
    ],
)
def test_invalid_ipv6_groups_are_rejected(written: str, sentence: str) -> None:
    with pytest.raises(ValueError, match=sentence):
        values.parse_group(written)


def test_link_local_host_address_is_rejected() -> None:
    assert values6.parse_host_address6("fd77::9") == IPv6Address("fd77::9")
    for wrong, sentence in [
        ("fe80::1", "derived from the MAC"),
        ("::1", "not a valid host address"),
        ("ff02::1", "not a valid host address"),
    ]:
        with pytest.raises(ValueError, match=sentence):
            values6.parse_host_address6(wrong)


def test_query_source_must_be_link_local_or_unspecified() -> None:
    assert values6.parse_query_source6("fe80::1") == IPv6Address("fe80::1")
    assert values6.parse_query_source6("::").is_unspecified
    with pytest.raises(ValueError, match="is not link-local"):
        values6.parse_query_source6("fd77::1")


def test_parse_expected_querier6() -> None:
    assert values6.parse_expected_querier6("none") == "none"
    assert values6.parse_expected_querier6("fe80::1") == IPv6Address("fe80::1")
    with pytest.raises(ValueError, match="is not an IPv6 address"):
        values6.parse_expected_querier6("10.77.0.1")


def test_parse_subnet6() -> None:
    assert values6.parse_subnet6("fd77::/64") == IPv6Network("fd77::/64")
    for wrong, sentence in [
        ("fd77::1/64", "did you mean fd77::/64"),
        ("fd77::", "did you mean fd77::/64"),
        ("fd77::/97", "unsupported prefix length"),
        ("fe80::/64", "no usable host addresses"),
        ("ff15::/64", "no usable host addresses"),
        ("10.77.0.0/16", "use CIDR notation"),
        ("ten", "use CIDR notation"),
    ]:
        with pytest.raises(ValueError, match=sentence):
            values6.parse_subnet6(wrong)

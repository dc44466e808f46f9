"""The protocols that an access list may drop, even if some of its rules are not supported."""

import pytest

from _mcast_site.ingest.configs.switches.access_lists import dropped_protocol


@pytest.mark.parametrize(
    ("rule", "expected"),
    [
        ("deny udp any 0.0.0.0/0", "UDP"),
        ("deny ip any 128.0.0.0 127.255.255.255", "igmp"),
        ("deny udp any any dscp 8", "UDP"),
        ("deny udp any object-group GROUPS", "UDP"),
        ("deny tcp any object-group SERVERS", ""),
        ("deny udp any host 10.0.0.1", ""),
        ("remark deny ip any any", ""),
    ],
)
def test_denial_counts_if_its_destination_may_include_a_group(rule, expected):
    assert dropped_protocol([rule.split(), ["permit", "ip", "any", "any"]]) == expected

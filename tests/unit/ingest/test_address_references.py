"""Files in unknown formats are searched for ranges of addresses and for names."""

from ipaddress import ip_address

import pytest

from _mcast_site.ingest.address_references import address_ranges, lines_matching, name_pattern
from _mcast_site.ingest.bundles import Member
from _mcast_site.ingest.bundles.content import from_bytes


def file_with(text):
    return Member(name="file", opener=from_bytes(text.encode()))


@pytest.mark.parametrize(
    ("text", "inside", "outside"),
    [
        ("ListenAddress 10.1.2.3:22", "10.1.2.3", "10.1.2.30"),
        ('ALLOW_FROM="127.0.0.1,10.1.2.0/24"', "10.1.2.3", "10.1.3.3"),
        ('ALLOW_FROM="10.1.2.1-10.1.2.5"', "10.1.2.5", "10.1.2.6"),
        ("sshd: 10.1.2.0/255.255.254.0", "10.1.3.3", "10.1.4.3"),
        ("sshd: 10.1.2.", "10.1.2.3", "10.1.3.3"),
        ("AllowUsers root@10.1.*", "10.1.2.3", "10.2.2.3"),
        ("allow 10.1.2/24", "10.1.2.3", "10.1.3.3"),
        ("sshd: [fd00:1::]/64", "fd00:1::3", "fd00:2::3"),
        ("allow 10.1.2.3 0.0.0.0/0 10.1.2.999 # 10.1.2.4", "10.1.2.3", "10.1.2.4"),
    ],
)
def test_range_covers_only_its_addresses(text, inside, outside):
    ranges = address_ranges(file_with(text))

    assert any(entry.covers(ip_address(inside)) for entry in ranges)
    assert not any(entry.covers(ip_address(outside)) for entry in ranges)


@pytest.mark.parametrize(
    ("name", "text", "lines"),
    [
        ("vmbr0.20", "[Unit]\nRequires=sys-subsystem-net-devices-vmbr0.20.device", [2]),
        ("vmbr0.20", "net.ipv4.conf.vmbr0/20.rp_filter = 0", [1]),
        ("br-ring", r"After=sys-subsystem-net-devices-br\x2dring.device", [1]),
        ("vmbr0.20", "interface vmbr0.200", []),
        ("vmbr0", "interface vmbr0.20", []),
        ("bond0", "# bond0", []),
    ],
)
def test_name_is_found_in_each_spelling_but_not_within_another_name(name, text, lines):
    assert lines_matching(file_with(text), name_pattern(name)) == lines

"""A hook counts as tuning only if none of its commands can remove a path."""

import pytest

from _mcast_site.ingest.configs.base.line_coverage import LineStatus
from _mcast_site.ingest.configs.read import read_all


@pytest.mark.parametrize(
    ("hook", "only_tunes"),
    [
        ("/sbin/ethtool --set-eee $IFACE eee off 2>/dev/null || /bin/true", True),
        ("ethtool -A eno1 rx off tx off; ethtool --set-ring eno1 rx 4096", True),
        ("ethtool --features eno1 tx-checksum-ip-generic off gro off", True),
        ("ethtool --change eno1 wol g", True),
        ("ethtool -s eno1 wol g speed 10", False),
        ("ethtool -K eno1 gro off rx-vlan-filter on", False),
        ("ethtool -K eno1 loopback on", False),
        ("ethtool -N eno1 flow-type udp4 action -1", False),
        ("ethtool -A eno1 rx off; modprobe br_netfilter", False),
        ("ethtool -A eno1 rx `setup`", False),
        ("ethtool -A eno1 <hidden>", False),
    ],
)
def test_hook_only_tunes_if_all_of_its_commands_do(hook, only_tunes):
    (host,) = read_all(f"iface eno1 inet manual\n post-up {hook}\n", "interfaces")
    status = host.coverage.fate(host.coverage.lines[1])
    assert status is (LineStatus.WITHOUT_INFLUENCE if only_tunes else LineStatus.NOT_UNDERSTOOD)

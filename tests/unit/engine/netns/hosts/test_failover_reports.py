"""Which version of IGMP a kernel speaks, by its own table."""

import pytest

from _mcast.engine.netns.hosts.failover_reports import igmp_version

TABLE = """\
Idx\tDevice    : Count Querier\tGroup    Users Timer\tReporter
1\tlo        :     1      V3
\t\t\t\t010000E0     1 0:00000000\t\t0
2\teth0      :     2      V2
\t\t\t\t1403C0EF     1 0:00000000\t\t1
\t\t\t\t010000E0     1 0:00000000\t\t0
3\teth1      :     1      V1
"""


@pytest.mark.parametrize(("interface", "version"), [("lo", 3), ("eth0", 2), ("eth1", 1), ("eth2", 3)])
def test_igmp_version_follows_oldest_querier_or_defaults_to_newest(interface, version):
    assert igmp_version(TABLE, interface) == version

"""A lab polls its storm guards frequently only if a host can forward frames."""

import pytest

from _mcast.engine.netns.network.storm_guards import may_bridge_frames


@pytest.mark.parametrize(
    ("command", "forwards"),
    [
        ("ip link set eth1 master br1", False),
        ("ip link set eth1 master br0", True),
        ("bridge link set dev eth0 hairpin on", True),
        ("bridge link set dev eth0 hairpin off", False),
    ],
)
def test_bridge_forwards_only_with_a_second_port_or_in_hairpin_mode(command, forwards):
    assert may_bridge_frames(f"ip link set eth0 master br0 {command}".split()) is forwards

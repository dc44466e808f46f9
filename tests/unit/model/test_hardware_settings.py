"""A lab cannot apply the commands that configure a real card or the whole kernel."""

import pytest

from _mcast_site.model.scripts.boot_files import hardware_settings

FILES = {
    "/etc/rc.local": "#!/bin/sh\nexec 2>/dev/null\n{}\n",
    "/etc/network/interfaces": "iface eth0 inet manual\n  post-up {} || true\n",
    "/etc/systemd/system/tune.service": "[Service]\nExecStart=-{}\n",
}


@pytest.mark.parametrize("path", FILES)
@pytest.mark.parametrize(
    ("command", "count"),
    [
        ("/sbin/sysctl -w net.core.rmem_max=1000", 1),
        ("echo 8 > /proc/sys/net/netfilter/nf_conntrack_max", 1),
        ("ethtool -s eth0 speed 10", 1),
        ("modprobe br_netfilter", 1),
        ("modprobe bonding mode=0", 1),
        ("rmmod bonding", 1),
        ("modprobe 8021q", 0),
        ("ethtool -K eth0 tso off", 0),
        ("ethtool -i eth0", 0),
        ("sysctl -w net.ipv4.conf.$IFACE.rp_filter=2", 0),
        ("sysctl -p /etc/sysctl.conf", 0),
        ("true # modprobe br_netfilter", 0),
    ],
)
def test_commands_are_found_although_their_errors_are_discarded(path, command, count):
    assert len(hardware_settings(path, FILES[path].format(command))) == count

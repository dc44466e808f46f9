"""A cluster whose firewall blocks corosync, for the checks that boot a change."""

from collections.abc import Mapping
from pathlib import Path

from support.scenarios.booted_sites import bridge, corosync_conf

RULES = "etc/iptables/rules.v4"
CLOSED = "*filter\n:INPUT DROP [0:0]\n-A INPUT -i lo -j ACCEPT\n-A INPUT -p tcp -j ACCEPT\nCOMMIT\n"
FIX = "#!/bin/sh\nsleep 5\niptables -A INPUT -p igmp -j ACCEPT\niptables -A INPUT -p udp -j ACCEPT\n"
Files = Mapping[str, str | Path | None]
"""The further files of each node. A path is the target of a link, and None removes a file."""


def write_cluster(folder: Path, files: Files, count: int = 2, transport: str = "udpu") -> Path:
    """Write a switch and the nodes, and return ``folder``. Scripts are executable."""
    switch = "hostname sw1\nip igmp snooping querier\ninterface Vlan1\n ip address 10.0.0.254 255.255.255.0\n"
    for number in range(1, count + 1):
        switch += f"interface GigabitEthernet1/0/{number}\n description n{number} eth0\n"
        switch += " switchport mode access\n spanning-tree portfast\n"
        usual = {
            "etc/network/interfaces": bridge(number),
            "etc/corosync/corosync.conf": corosync_conf(count, f"transport: {transport}"),
            RULES: CLOSED,
        }
        for name, content in {**usual, **files}.items():
            path = folder / f"n{number}" / name
            path.parent.mkdir(parents=True, exist_ok=True)
            if isinstance(content, Path):
                path.symlink_to(content)
            elif content is not None:
                path.write_text(content, encoding="utf-8")
                path.chmod(0o755 if content.startswith("#!") else 0o644)
    (folder / "sw1.cfg").write_text(f"{switch}end\n", encoding="utf-8")
    return folder

"""A collected multicast cluster on a RouterOS switch, whose second bridge connects the management cards."""

import shutil
from pathlib import Path

from .collected_sites import NODES, write_site


def _export(settings):
    names, ports = ["/interface ethernet"], ["/interface bridge port"]
    for number in NODES:
        for bridge, port, card in (("ring", f"ether{number}", "eth1"), ("admin", f"ether1{number}", "eth0")):
            names.append(f'set [ find default-name={port} ] comment="n{number} {card}"')
            ports.append(f"add bridge={bridge} edge=yes interface={port}")
    bridges = ["/interface bridge", "add name=admin", f"add igmp-snooping=yes {settings} name=ring"]
    header = "# 2025-01-10 10:00:00 by RouterOS 7.15.3"
    return "\n".join([header, *bridges, *names, *ports, "/system identity", "set name=crs", ""])


def write_short_membership(folder: Path) -> tuple[Path, Path]:
    """Write an OLD whose memberships expire between two queries, and a NEW with the default interval."""
    old = write_site(folder / "old", [(number,) for number in NODES], transport="udp")
    new = shutil.copytree(old, folder / "new")
    (old / "crs.rsc").write_text(_export("membership-interval=1m multicast-querier=yes"))
    (new / "crs.rsc").write_text(_export("multicast-querier=yes"))
    return old, new

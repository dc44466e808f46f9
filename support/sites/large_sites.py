"""Generate the configurations of large networks."""

from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

LAYOUTS = ("star", "chain")
CLUSTER_VLAN, FIRST_VLAN, NODES = 40, 101, 5


@dataclass(frozen=True)
class Size:
    """The number of switches, of host ports on each switch, and of VLANs besides the cluster's."""

    switches: int
    ports: int
    vlans: int

    def __str__(self) -> str:
        return f"{self.switches} switches, {self.switches * self.ports} ports, {self.vlans} VLANs"


def switch_lines(size: Size, layout: str, number: int, change: str) -> Iterator[str]:
    """Yield the configuration of a switch. Number 0 is the core switch, and the last one is edited."""
    is_edited = number == size.switches - 1
    vlans = (CLUSTER_VLAN, *range(FIRST_VLAN, FIRST_VLAN + size.vlans))
    yield from ("version 15.2", f"hostname sw{number}")
    if number == 0 and change != "querier-removed":
        yield "ip igmp snooping querier"
    if change == "every-switch" or (number == 0 and change == "query-interval"):
        yield "ip igmp snooping querier query-interval 30"
    for vlan in vlans:
        yield from (f"vlan {vlan}", f" name net{vlan}")
    for port in range(size.ports):
        index = number * size.ports + port
        node = next((n for n in range(NODES) if (number, port) == (n * size.switches // NODES, 0)), None)
        name = f"host{index}" if node is None else f"node{node + 1}"
        is_target = is_edited and port == 1
        yield f"interface GigabitEthernet{1 + port // 48}/0/{1 + port % 48}"
        yield f" description {name}{' in rack 4' * (is_target and change == 'description')}"
        yield f" switchport access vlan {FIRST_VLAN + index % size.vlans if node is None else CLUSTER_VLAN}"
        yield " switchport mode access"
        if is_target and change == "port-shut":
            yield " shutdown"
    if layout == "star":
        neighbours = [0] if number else list(range(1, size.switches))
    else:
        neighbours = [other for other in (number - 1, number + 1) if 0 <= other < size.switches]
    for port, other in enumerate(neighbours, 1):
        yield from (
            f"interface TenGigabitEthernet1/1/{port}",
            f" description sw{other}",
            " switchport mode trunk",
        )
        if is_edited and change == "trunk-vlan":
            yield f" switchport trunk allowed vlan {CLUSTER_VLAN}"
    for vlan in vlans if number == 0 else ():
        yield from (f"interface Vlan{vlan}", f" ip address 10.{vlan}.0.2 255.255.255.0")
    yield "end"


def write_site(folder: Path, size: Size, layout: str, change: str) -> None:
    """Write the folders ``old`` and ``new``."""
    nodes = "".join(
        f"  node {{\n    name: node{n}\n    nodeid: {n}\n    ring0_addr: 10.{CLUSTER_VLAN}.0.{10 + n}\n  }}\n"
        for n in range(1, NODES + 1)
    )
    cluster = f"totem {{\n  version: 2\n  cluster_name: big\n  transport: udp\n}}\nnodelist {{\n{nodes}}}\n"
    for side, edit in (("old", ""), ("new", change)):
        (folder / side).mkdir(parents=True)
        (folder / side / "corosync.conf").write_text(cluster, encoding="utf-8")
        for number in range(size.switches):
            text = "\n".join(switch_lines(size, layout, number, edit)) + "\n"
            (folder / side / f"sw{number}.cfg").write_text(text, encoding="utf-8")

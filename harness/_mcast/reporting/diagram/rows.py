"""Assign devices to diagram rows and order each row.

The result is a tree that grows downward from the network's centre. Switches, and routers between switches,
are placed by their distance from the root of that tree. Hosts that are attached to the same switches form one
group in the row below those switches. A gap is left wherever a link passes through a row.
"""

from collections.abc import Iterator
from dataclasses import dataclass
from itertools import pairwise
from statistics import fmean

lazy import networkx

from _mcast.algorithms import group_by
from .devices import Device, Link, Network
from .model import BoxKind

_MAX_SIDE_BY_SIDE = 8
"""The maximum length of a chain of switches that is drawn in a single row.

A longer chain is drawn as a tree with its middle switch at the top.
"""
_MAX_FOR_CENTRE = 300
"""The maximum number of switches for which the centre of the network graph is computed.

In a larger network, the switch with the most links is placed at the top instead.
"""


@dataclass(frozen=True, slots=True, kw_only=True)
class Item:
    """An element of a diagram row: a switch, a group of nodes, or a gap through which a link passes.

    For a gap, ``devices`` is empty.
    """

    name: str
    devices: tuple[Device, ...] = ()
    is_group: bool = False


@dataclass(frozen=True, slots=True, kw_only=True)
class LinkRoute:
    """The route of a link through the rows of a diagram.

    ``items`` names the switches, node groups and gaps along the route, one per row from top to bottom. For a
    link within a row, ``items`` names the two ends.
    """

    cable: Link
    items: tuple[str, ...]
    upper: str
    lower: str
    """The name of the device at the lower end of the link. ``upper`` names the device at the other end."""

    @property
    def label(self) -> str:
        """The link's label, which names the port at the upper end of the link first."""
        return self.cable.label(self.upper)


@dataclass(frozen=True, slots=True, kw_only=True)
class Rows:
    """The diagram rows and link routes of one connected component of the network graph."""

    rows: tuple[tuple[Item, ...], ...]
    ways: tuple[LinkRoute, ...]


def rows_of(network: Network) -> Iterator[Rows]:
    """Yield the diagram rows for each connected component of the network graph.

    The components are ordered by their first device.
    """
    graph = networkx.Graph()
    graph.add_nodes_from(device.name for device in network.devices)
    graph.add_edges_from((cable.a, cable.b) for cable in network.cables if cable.a != cable.b)
    part_of = {
        name: part for part, names in enumerate(networkx.connected_components(graph)) for name in names
    }
    parts: dict[int, tuple[list[Device], list[Link]]] = {}
    for device in network.devices:
        parts.setdefault(part_of[device.name], ([], []))[0].append(device)
    for cable in network.cables:
        parts[part_of[cable.a]][1].append(cable)
    for devices, cables in parts.values():
        yield _RowArranger(devices, cables, graph).rows()


class _RowArranger:
    """Arranges the devices of one connected component of the network graph in diagram rows."""

    def __init__(self, devices: list[Device], cables: list[Link], graph: networkx.Graph[str]) -> None:
        self._cables = cables
        self._items: dict[str, Item] = {}
        self._row: dict[str, int] = {}
        self._above: dict[str, list[str]] = {}
        """Maps each switch, node group or gap in the diagram to its linked neighbours in the row above."""
        joining = [device for device in devices if _joins(device, graph)]
        hanging = [device for device in devices if not _joins(device, graph)]
        hosts = {device.name: device for device in hanging}
        self._level(joining, graph, {name for host in hosts for name in graph[host] if len(graph[host]) == 1})
        self._item_of = {device.name: device.name for device in joining}
        self._group(hanging)

    def _level(self, joining: list[Device], graph: networkx.Graph[str], with_nodes: set[str]) -> None:
        core = graph.subgraph(device.name for device in joining)
        order = {device.name: place for place, device in enumerate(joining)}
        done: set[str] = set()
        for device in joining:
            if device.name in done:
                continue
            part = core.subgraph(networkx.node_connected_component(core, device.name))
            done.update(part)
            top = _top(part, order, with_nodes)
            self._row |= dict.fromkeys(top, 0)
            for row, names in enumerate(networkx.bfs_layers(part, top)):
                self._row |= dict.fromkeys(sorted(names, key=order.__getitem__), row)
        self._items |= {device.name: Item(name=device.name, devices=(device,)) for device in joining}

    def _group(self, hanging: list[Device]) -> None:
        """Group the hosts that are attached to the same switches, so that they are laid out as one unit."""
        places: dict[str, list[str]] = {device.name: [] for device in hanging}
        for cable in self._cables:
            for own, other in ((cable.a, cable.b), (cable.b, cable.a)):
                if own in places:
                    places[own].append(other)
        groups = group_by(hanging, lambda device: tuple(sorted(places[device.name])))
        for parents, members in groups.items():
            name = f"{' '.join(parents)} /"  # cannot clash with a device name
            members.sort(key=lambda member: member.kind is BoxKind.NODE)  # routers first
            self._items[name] = Item(name=name, devices=tuple(members), is_group=True)
            self._row[name] = 1 + max(self._row[parent] for parent in parents)
            self._item_of |= {member.name: name for member in members}

    def rows(self) -> Rows:
        """Return the diagram rows, with the switches and node groups of each row in their final order."""
        ways = tuple(self._route(cable) for cable in self._cables)
        peers: dict[str, list[str]] = {}
        for way in ways:
            for upper, lower in pairwise(way.items):
                if self._row[upper] == self._row[lower]:
                    peers.setdefault(upper, []).append(lower)
                    peers.setdefault(lower, []).append(upper)
                else:
                    self._above.setdefault(lower, []).append(upper)
        rows: list[list[Item]] = [[] for _ in range(1 + max(self._row.values()))]
        for name, item in self._items.items():
            rows[self._row[name]].append(item)
        order = {name: place for place, name in enumerate(self._row)}
        rows[0].sort(key=lambda item: order[item.name])
        for upper_row, row in pairwise(rows):
            place = {item.name: float(number) for number, item in enumerate(upper_row)}
            middle = {item.name: fmean(place[parent] for parent in self._above[item.name]) for item in row}
            toward = {
                item.name: fmean(middle[peer] for peer in peers.get(item.name, (item.name,))) for item in row
            }
            row.sort(key=lambda item: (middle[item.name], toward[item.name], not item.is_group))
        return Rows(rows=tuple(map(tuple, rows)), ways=ways)

    def _route(self, cable: Link) -> LinkRoute:
        """Return the downward route of a link, adding a gap to each row that it passes through."""
        upper, lower = sorted((cable.a, cable.b), key=lambda name: self._row[self._item_of[name]])
        first, last = self._item_of[upper], self._item_of[lower]
        gaps = []
        for row in range(self._row[first] + 1, self._row[last]):
            name = f"{first} > {last} {row}"
            self._items.setdefault(name, Item(name=name))
            self._row[name] = row
            gaps.append(name)
        return LinkRoute(cable=cable, items=(first, *gaps, last), upper=upper, lower=lower)


def _joins(device: Device, graph: networkx.Graph[str]) -> bool:
    """Return whether a device interconnects other devices.

    This is true of every switch, and of a router that has several neighbours.
    """
    return device.kind is BoxKind.SWITCH or (device.kind is BoxKind.ROUTER and len(graph[device.name]) > 1)


def _top(part: networkx.Graph[str], order: dict[str, int], with_nodes: set[str]) -> list[str]:
    """Return the switches for the top row of the diagram.

    If the network is a short chain, the top row holds all switches. Otherwise it holds the centre of the
    graph.
    """
    names = sorted(part, key=order.__getitem__)
    ends = [name for name in names if part.degree[name] == 1]
    is_chain = (
        len(ends) == 2 and part.number_of_edges() == len(names) - 1 and max(dict(part.degree).values()) < 3
    )
    if is_chain and (len(names) == 2 or (len(names) <= _MAX_SIDE_BY_SIDE and set(names) <= with_nodes)):
        return list(networkx.dfs_preorder_nodes(part, ends[0]))
    centre = set(networkx.center(part)) if len(names) <= _MAX_FOR_CENTRE else set(names)
    most = max(part.degree[name] for name in centre)
    top = [name for name in names if name in centre and part.degree[name] == most]
    if len(top) == len(names) or len(names) > _MAX_FOR_CENTRE:
        return top[:1]
    joined = part.subgraph(top)
    return list(dict.fromkeys(name for root in top for name in networkx.dfs_preorder_nodes(joined, root)))

"""Convert the network of a scenario to and from a networkx graph.

Each device is a graph node with the attribute ``kind``, and each link is an edge. All other attributes are
the keys that a scenario file has for that device or link.
"""

from collections.abc import Container, Iterator, Mapping
from itertools import count, takewhile
from typing import Any, cast

lazy import networkx

from ..errors import ArgumentError
from ..plan.types.model import Plan, PlanHost
from ..scenario.source import closest, to_data
from .scenarios import Source, plan_of, variant_of

_SECTIONS = {"switch": "switches", "bridge": "bridges", "router": "routers", "node": "nodes"}
_HOSTS = frozenset({"router", "node"})
_Keys = dict[str, Any]


def to_networkx(scenario: Source) -> networkx.MultiGraph:
    """Return the network of a scenario as a graph that ``from_networkx`` converts back.

    Entries with a ``count`` become separate devices, and network-wide settings become graph attributes.
    Raises ArgumentError for a network with bonds or named ports. ``Plan.graph`` can show any network.
    """
    plan = plan_of(scenario)
    tree = variant_of(scenario).tree.get("network")
    assert tree is not None
    network = dict(cast("_Keys", to_data(tree)))
    graph: networkx.MultiGraph = networkx.MultiGraph()
    for kind, section in _SECTIONS.items():
        for name, keys in _devices(network.pop(section, None) or {}, plan):
            attachments = list(_attachments(name, keys, plan)) if kind in _HOSTS else []
            graph.add_node(name, kind=kind, **keys)
            graph.add_edges_from(attachments)
    links = network.pop("links", None) or []
    if isinstance(links, str):
        pairs = dict.fromkeys((_device(link.a[0]), _device(link.b[0])) for link in plan.links)
        links = [list(pair) for pair in pairs]
    for link in links:
        keys = dict(link) if isinstance(link, Mapping) else {"between": link}
        graph.add_edge(*map(_device, keys["between"]), **keys)
    for vxlan in network.get("vxlans", {}).values():
        vxlan["endpoints"] = {
            host: bridge if bridge in graph else f"{bridge}{host.removeprefix(entry)}"
            for entry, bridge in vxlan["endpoints"].items()
            for host in (tuple(_numbered(entry, graph)) if _device(entry) not in graph else (entry,))
        }
    graph.graph.update(network)
    return graph


def _device(end: str) -> str:
    """Return the switch that a port (sw1:p7) or a VLAN (sw1.20) belongs to."""
    return end.partition(":")[0].partition(".")[0]


def _devices(section: Mapping[str, _Keys | None], plan: Plan) -> Iterator[tuple[str, _Keys]]:
    planned = {host.name for host in plan.hosts} | {switch.chassis for switch in plan.switches}
    planned -= section.keys()
    for name, written in section.items():
        keys = dict(written or {})
        if any("bond" in part or "ports" in part for part in (keys, *keys.get("nics", {}).values())):
            raise ArgumentError(
                "scenario",
                f"{name} has a bond or named ports, which a graph cannot represent; use Plan.graph",
            )
        if keys.pop("count", None) is None:
            yield name, keys
            continue
        yield from ((device, _renamed(keys, name, device)) for device in _numbered(name, planned))


def _numbered(entry: str, devices: Container[str]) -> Iterator[str]:
    """Yield the devices that an entry with a ``count`` creates."""
    return takewhile(devices.__contains__, (f"{entry}{number}" for number in count(1)))


def _renamed(value: Any, entry: str, device: str) -> Any:
    """Copy the settings of an entry with a ``count`` for one of its devices.

    Impairments whose ``from`` key names the entry are changed to name the device.
    """
    if isinstance(value, list):
        return [_renamed(item, entry, device) for item in value]
    if not isinstance(value, Mapping):
        return value
    return {
        key: device if (key, item) == ("from", entry) else _renamed(item, entry, device)
        for key, item in value.items()
    }


def _attachments(name: str, keys: _Keys, plan: Plan) -> Iterator[tuple[str, str, _Keys]]:
    """Yield the edges of a host, and remove the corresponding connection settings from ``keys``."""
    interfaces = {host.interface: host for host in plan.hosts if name in {host.name, host.node}}
    for interface, written in keys.pop("nics", {}).items():
        edge = {"interface": interface, **written}
        yield name, _resolve(edge, interfaces[interface]), edge
    if "on" in keys:
        switch = _resolve(keys, plan.host(name))
        yield name, switch, {"on": keys.pop("on")} if "on" in keys else {}


def _resolve(keys: _Keys, host: PlanHost) -> str:
    """Update ``keys`` with the host's own VLAN and addresses, and return the name of its switch.

    These values can differ between the hosts of an entry with a ``count``.
    """
    if not (isinstance(keys["on"], str) and ":" in keys["on"]):
        del keys["on"]
        if "." in host.switch:
            keys.setdefault("vlan", int(host.switch.partition(".")[2]))
    for key, address in (("address", host.address), ("address6", host.address6)):
        if key in keys:
            keys[key] = "".join((str(address), *str(keys[key]).partition("/")[1:]))
    return _device(host.switch)


def from_networkx(graph: networkx.Graph) -> dict[str, Any]:
    """Return the ``network`` section of a scenario for a graph.

    The attribute ``kind`` of each graph node is "switch", "bridge", "router" or "node". A host with several
    edges gets one interface for each edge, named by the edge attribute ``interface`` or numbered from eth0.
    Raises ArgumentError. The other attributes are validated when the scenario is loaded.
    """
    kinds = dict(graph.nodes(data="kind"))
    for name, kind in kinds.items():
        if kind not in _SECTIONS:
            raise ArgumentError(
                "graph",
                f"the attribute kind of {name!r} must be one of {', '.join(_SECTIONS)}"
                + closest(str(kind or ""), _SECTIONS),
            )
        if not isinstance(name, str):
            raise ArgumentError("graph", f"{name!r} is not a device name; use networkx.relabel_nodes")
    network: _Keys = {key: value for key, value in graph.graph.items() if key != "name"}
    attachments: dict[str, list[_Keys]] = {name: [] for name in kinds}
    for first, second, keys in graph.edges(data=True):
        host, other = (first, second) if kinds[first] in _HOSTS else (second, first)
        if kinds[other] in _HOSTS:
            raise ArgumentError(
                "graph", f"{first} and {second} are both hosts; connect them through a switch"
            )
        if kinds[host] in _HOSTS:
            attachments[host].append({"on": other, **keys})
        else:
            network.setdefault("links", []).append({"between": [first, second], **keys})
    for name, attributes in graph.nodes(data=True):
        keys = {key: value for key, value in attributes.items() if key != "kind"}
        network.setdefault(_SECTIONS[kinds[name]], {})[name] = keys | _connection_keys(
            name, attachments[name]
        )
    return network


def _connection_keys(name: str, attachments: list[_Keys]) -> _Keys:
    if len(attachments) == 1 and "interface" not in attachments[0]:
        return attachments[0]
    nics = {keys.pop("interface", f"eth{index}"): keys for index, keys in enumerate(attachments)}
    if len(nics) < len(attachments):
        raise ArgumentError("graph", f"two edges of {name} have the same interface name")
    return {"nics": nics} if nics else {}

"""Plan the cables that connect two nodes without a switch.

The plan represents such a cable as a device with two ports that forwards every frame. Each node has a link to
that device, and the two links gain and lose their carriers together. A step that names both ends of the cable
applies to the link of the first end.
"""

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace

from _mcast.scenario.loader import LoadedVariant
from _mcast.scenario.sections.links import CableDirection, Flap, SpanningTree
from _mcast.scenario.sections.network import Layout, Network, Nodes
from _mcast.scenario.sections.switches import Switch
from _mcast.scenario.sections.timeline import Step
from ..resolve.device_names import cable_name, interface_name, is_cable
from ..resolve.names import ErrorCollector, Names, read_names
from ..types.model import ActionKind, End, Plan
from .cables import laid_out
from .interfaces import NodeInterface, list_node_interfaces

_Cable = tuple[NodeInterface, NodeInterface]


def with_direct_cables(variant: LoadedVariant) -> LoadedVariant:
    """Return the variant with a device for each direct cable. Raises ScenarioError for an invalid cable."""
    network = variant.scenario.network
    if not _names_a_node(network):
        return variant
    errors = ErrorCollector(variant)
    names = read_names(network, errors)
    cables = tuple(_find_cables(network, names, errors))
    errors.raise_all()
    changes = {
        "network": _with_devices(network, names, cables),
        "timeline": tuple(_rename(step, cables, names) for step in variant.scenario.timeline),
    }
    return replace(variant, scenario=variant.scenario.model_copy(update=changes))


def _names_a_node(network: Network) -> bool:
    for nodes in network.nodes.values():
        for place in (nodes.on, *(nic.on for nic in (nodes.nics or {}).values())):
            if any(name in network.nodes or name.rpartition(".")[0] in network.nodes for name in place):
                return True
    return False


def _find_cables(network: Network, names: Names, errors: ErrorCollector) -> Iterator[_Cable]:
    interfaces = {interface.name: interface for interface in list_node_interfaces(network, names)}
    seen: set[str] = set()
    for near in interfaces.values():
        far = next(filter(None, (interfaces.get(names.canonical(name)) for name in near.entry.on)), None)
        seen.add(near.name)
        if far is None:
            continue
        loc = (*near.loc, "on")
        if near.entry.count or len(near.entry.on) > 1:
            errors.add(loc, 'a direct cable connects two interfaces; remove "count", and name one peer')
        elif far is near:
            errors.add(loc, f"{near.name} is cabled to itself")
        elif tuple(map(names.canonical, far.entry.on)) != (near.name,):
            peer = ", ".join(far.entry.on) or "a bond"
            problem = f"{_full_name(near)} names {_full_name(far)}, but that interface is connected to {peer}"
            errors.add(loc, f"{problem}; the two ends of a direct cable must name each other")
        elif far.name not in seen:
            yield near, far


def _full_name(end: NodeInterface) -> str:
    return interface_name(end.node or end.name, end.interface)


def _device_name(first: NodeInterface, second: NodeInterface) -> str:
    return cable_name(_full_name(first), _full_name(second))


def _with_devices(network: Network, names: Names, cables: Sequence[_Cable]) -> Network:
    switches, nodes = dict(network.switches), dict(network.nodes)
    for first, second in cables:
        name = _device_name(first, second)
        switches[name] = Switch(profile="class-d", mtu=65520)
        is_down = "down" in {first.entry.port, second.entry.port}
        for end, port in ((first, "down" if is_down else "up"), (second, "up")):
            entry = str(end.loc[2])
            nodes[entry] = _changed(nodes[entry], end.interface, {"on": (name,), "port": port})
    changes: dict[str, object] = {"switches": switches, "nodes": nodes}
    # The layout and the default root must not include the new devices.
    if isinstance(network.links, Layout):
        changes["links"] = tuple(laid_out(network.links, names))
    if (tree := network.spanning_tree) and names.switches:
        tree = tree if isinstance(tree, SpanningTree) else SpanningTree()
        changes["spanning_tree"] = tree.model_copy(update={"root": tree.root or names.switches[0]})
    return network.model_copy(update=changes)


def _changed(node: Nodes, nic: str, changes: Mapping[str, object]) -> Nodes:
    if node.nics is None:
        return node.model_copy(update=changes)
    return node.model_copy(update={"nics": {**node.nics, nic: node.nics[nic].model_copy(update=changes)}})


def _rename(step: Step, cables: Sequence[_Cable], names: Names) -> Step:
    """Return a step in which a direct cable is named by the link of its first end."""
    value = getattr(step, step.action)
    match value:
        case Flap():
            value = value.model_copy(update={"link": _planned_ends(value.link, cables, names)})
        case CableDirection(between=tuple() as ends):
            value = value.model_copy(update={"between": _planned_ends(ends, cables, names)})
        case CableDirection(from_=str() as sender, to=str() as receiver):
            sender, receiver = _planned_ends((sender, receiver), cables, names)
            value = value.model_copy(update={"from_": sender, "to": receiver})
        case tuple() if step.link_down or step.link_up or (step.repair and len(value) > 1):
            value = _planned_ends(value, cables, names)
        case _:
            return step
    return step.model_copy(update={step.action: value})


def _planned_ends(written: tuple[str, ...], cables: Sequence[_Cable], names: Names) -> tuple[str, ...]:
    """Translate one or both ends of a direct cable. Return any other names unchanged.

    Two node names are enough if only one cable connects the nodes.
    """
    ends = tuple(map(names.canonical, written))
    exact, by_node = [], []
    for first, second in cables:
        planned = (first.name, _device_name(first, second))
        for pair, result in (((first, second), planned), ((second, first), planned[::-1])):
            if all(name == end.name for name, end in zip(ends, pair, strict=False)):
                exact.append(result if len(ends) > 1 else planned)
            elif len(ends) > 1 and all(
                name in {end.name, end.node} for name, end in zip(ends, pair, strict=True)
            ):
                by_node.append(result)
    found = exact or by_node
    return found[0] if len(found) == 1 else written


def with_shared_carriers(plan: Plan) -> Plan:
    """Return the plan in which both links of each direct cable are up only while each of them would be."""
    halves: dict[str, list[tuple[End, End]]] = {}
    down: set[End] = set()
    for host in plan.hosts:
        if is_cable(host.switch):
            halves.setdefault(host.switch, []).append(host.cable)
            down.update(() if host.up else host.cable)
    if not halves:
        return plan
    whole: dict[End, tuple[End, ...]] = {}
    for first, second in halves.values():
        whole |= dict.fromkeys((*first, *second), (*first, *second))
    hosts = tuple(
        replace(host, up=False) if down.intersection(whole.get(host.cable[0], ())) else host
        for host in plan.hosts
    )
    actions = []
    for action in plan.actions:
        if action.kind not in {ActionKind.LINK_DOWN, ActionKind.LINK_UP}:
            actions.append(action)
            continue
        is_up = action.kind is ActionKind.LINK_UP
        (down.difference_update if is_up else down.update)(end for end in action.ends if end in whole)
        ends: list[End] = []
        for end in action.ends:
            together = whole.get(end, (end,))
            ends += () if is_up and down.intersection(together) else together
        actions.append(replace(action, ends=tuple(dict.fromkeys(ends))))
    switches = tuple(
        replace(switch, title="direct cable") if switch.name in halves else switch for switch in plan.switches
    )
    return replace(plan, switches=switches, hosts=hosts, actions=tuple(actions))

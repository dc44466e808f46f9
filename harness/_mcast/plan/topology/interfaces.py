"""Plan the interfaces of nodes.

Each interface is a separate host in the plan, and the interfaces of a node share one network stack. ``n1`` is
the interface with the default route, which programs use unless they specify another interface, such as
``n1.eth1``. ``next_hops.Routes`` selects the interface for each destination. This module is pure.
"""

from dataclasses import dataclass

from _mcast.scenario.sections.network import Network, Nodes
from _mcast.scenario.sections.nics import Plugged
from ..resolve.device_names import interface_name
from ..resolve.names import Loc, Names

_ETH0 = "eth0"


@dataclass(frozen=True, slots=True, kw_only=True)
class NodeInterface:
    """A node interface as specified in the scenario file.

    ``entry`` is the node's definition, rewritten as if the node had only this interface. If the definition
    creates several nodes with ``count``, ``index`` is this node's position among those nodes. ``node`` names
    the node that owns the interface, and is empty for the default-route interface, which has the node's own
    name.
    """

    name: str
    entry: Nodes
    loc: Loc
    index: int
    interface: str = _ETH0
    node: str = ""
    turn: int = 0
    """The node's position in its group, which selects one of the switches in ``on``."""


def list_node_interfaces(network: Network, names: Names) -> tuple[NodeInterface, ...]:
    """Return the interfaces of all nodes.

    The default-route interfaces, which have the same names as their nodes, come first.
    """
    first: list[NodeInterface] = []
    others: list[NodeInterface] = []
    turns: dict[str, int] = {}
    for written, nodes in network.nodes.items():
        loc: Loc = ("network", "nodes", written)
        for index, name in enumerate(names.several.get(written, (written,))):
            group = nodes.member_of or written
            turn = turns[group] = turns.get(group, -1) + 1
            if nodes.nics is None:
                first.append(NodeInterface(name=name, entry=nodes, loc=loc, index=index, turn=turn))
                continue
            for nic, plugged in nodes.nics.items():
                own = {key: getattr(plugged, key) for key in (*Plugged.model_fields, "on")}
                is_default = nic == nodes.default_nic
                without = {} if is_default else {"querier": None, "mld_querier": None}
                interface = NodeInterface(
                    name=name if is_default else interface_name(name, nic),
                    entry=nodes.model_copy(update={"nics": None, **own, **without}),
                    loc=(*loc, "nics", nic),
                    index=index,
                    turn=turn,
                    interface=nic,
                    node="" if is_default else name,
                )
                (first if is_default else others).append(interface)
    return (*first, *others)

"""Expand the short form of a switch's VLANs, ``vlans: [10, 20]``, to a mapping before variants are merged.

A variant can then change one VLAN of an inherited list without affecting the others. The expanded list still
replaces the VLANs that it inherits, like any other list. Every tree node keeps its source position. An
invalid VLAN list is left unchanged, so that model validation reports the error.
"""

from collections.abc import Callable

from .source import Mapping, Node, Scalar, Sequence, to_data
from .values import parse_vlans

_SECTIONS = frozenset({"switches", "bridges"})


def with_vlans_as_mappings(network: Node, *, replaces: bool = True) -> Node:
    """Return the network with the VLAN list of every switch and bridge expanded to a mapping.

    If ``replaces`` is false, a later merge adds the listed VLANs to the inherited VLANs.
    """

    def expand_switch(_: str, switch: Node) -> Node:
        return map_values(switch, lambda key, value: _expand_vlans(key, value, replaces))

    def expand_section(key: str, section: Node) -> Node:
        return map_values(section, expand_switch) if key in _SECTIONS else section

    return map_values(network, expand_section)


def _expand_vlans(key: str, value: Node, replaces: bool) -> Node:
    if key != "vlans" or not isinstance(value, Sequence):
        return value
    try:
        parse_vlans(to_data(value))
    except ValueError:
        return value
    entries = tuple(
        (Scalar(value=item.text, text=item.text, where=item.where), Mapping(entries=(), where=item.where))
        for item in value.items
        if isinstance(item, Scalar)
    )
    return Mapping(entries=entries, where=value.where, replaces=replaces)


def map_values(node: Node, change: Callable[[str, Node], Node]) -> Node:
    """Apply ``change`` to each value of a mapping. Other nodes are returned unchanged."""
    if not isinstance(node, Mapping):
        return node
    entries = tuple((key, change(key.text, value)) for key, value in node.entries)
    return Mapping(entries=entries, where=node.where)

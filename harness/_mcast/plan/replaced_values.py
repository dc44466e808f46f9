"""Decide what a fix loses from its fault when one of its values replaces a mapping or a list.

A variant's list or scalar replaces the inherited value, although its author may mean to add to it. The fix
can then pass because of what it has discarded. Nothing counts as lost if the author has evidently seen it.
"""

from dataclasses import replace
from string import digits

from ..scenario.sections.switch_ports import parse_vlan_ranges
from ..scenario.source import Data, Mapping, Node, Scalar, Sequence, merge, to_data

KeyPath = tuple[str, ...]

_EMPTY_VALUES: tuple[Data, ...] = (False, "off", "none", "", [], {})
_RULE_SECTIONS = frozenset({"firewall", "forward_firewall", "acls"})


def is_editable(path: KeyPath) -> bool:
    """Return whether a variant can add, remove or replace single items of the list at a path."""
    return path == ("network", "links") or (path[0] == "network" and path[-2] in _RULE_SECTIONS)


def is_list(path: KeyPath, value: Node) -> bool:
    """Return whether a value is a list of rules, links or similar items, or a text with several lines."""
    if isinstance(value, Scalar):
        return "\n" in value.text.strip() or (is_editable(path) and " " in value.text)
    is_command_line = path[0] == "programs"
    return isinstance(value, Sequence) and not is_command_line and not _words(value)


def split_items(value: Node) -> list[Node]:
    """Return the items of a value. Each line of a text is an item, with single spaces between its words."""
    if isinstance(value, Mapping):
        return [value]
    if isinstance(value, Sequence):
        items: list[Node] = []
        for item in value.items:
            items += split_items(item) if isinstance(item, Scalar) else [item]
        return items
    lines = (" ".join(line.split()) for line in value.text.splitlines())
    return [replace(value, value=line, text=line) for line in lines if line]


def find_lost_parts(path: KeyPath, old: Node, new: Node) -> list[Node]:
    """Return the parts of ``old`` that the replacement ``new`` discards without naming them."""
    if to_data(new) in _EMPTY_VALUES or to_data(old) in _EMPTY_VALUES:
        return []
    if path[-1] == "vlans" and path[0] == "network":
        return _lost_vlans(old, new)
    if is_list(path, old):
        return _lost_items(split_items(old), split_items(new), is_editable=is_editable(path))
    if isinstance(old, Sequence) and (old_words := _words(old)):
        # The hosts of the traffic are compared in the plan, where their names are resolved.
        return _lost_words(old_words, _words(new)) if path[0] == "network" else []
    if isinstance(old, Mapping):
        return _lost_items([old], split_items(new), is_editable=False)
    return []


def restore_lost_parts(path: KeyPath, old: Node, new: Node, lost: list[Node]) -> Node:
    """Return the value that a fix would have if ``new`` had been added to the ``lost`` parts of ``old``."""
    if isinstance(old, Mapping) and not is_editable(path):
        return old
    if is_list(path, old):
        # A repeated link takes the place of the original, with the settings of both.
        kept = split_items(new)
        for item in lost:
            ends = _ends(_comparable(item))
            same = next((other for other in kept if ends and _ends(_comparable(other)) == ends), None)
            if same is None:
                kept.insert(len(kept) - len(split_items(new)), item)
            else:
                kept[kept.index(same)] = merge(item, same) if isinstance(same, Mapping) else item
        if isinstance(new, Scalar):
            text = "\n".join(item.text for item in kept if isinstance(item, Scalar))
            return replace(new, value=text, text=text)
        return Sequence(items=tuple(kept), where=new.where)
    words = _vlan_ids(new) if path[-1] == "vlans" else _words(new)
    return Sequence(items=(*lost, *words), where=new.where)


def only_omits(path: KeyPath, old: Node, restored: Node, lost: list[Node]) -> bool:
    """Return whether a list differs from ``old`` only in the ``lost`` parts, given its ``restored`` form."""
    if not is_list(path, old):
        return False
    omitted = [to_data(item) for item in lost]

    def remaining(value: Node) -> list[object]:
        return [data for data in map(to_data, split_items(value)) if data not in omitted]

    return remaining(restored) == remaining(old)


def _lost_vlans(old: Node, new: Node) -> list[Node]:
    """Return the VLANs that a switch or a trunk loses. A list also discards the settings of every VLAN."""
    if isinstance(old, Mapping) and any(to_data(settings) for _, settings in old.entries):
        return [old]
    return _lost_words(_vlan_ids(old), _vlan_ids(new))


def _vlan_ids(value: Node) -> list[Scalar]:
    """Return the VLANs of a switch, or each VLAN of a trunk's list in any notation."""
    if isinstance(value, Mapping):
        return [key for key, _ in value.entries]
    ranges = parse_vlan_ranges(to_data(value))
    numbers = (number for first, last in ranges for number in range(first, last + 1))
    return [Scalar(value=number, text=str(number), where=value.where) for number in numbers]


def _words(value: Node) -> list[Scalar]:
    """Return the names or numbers of which a value consists. The list is empty for any other value."""
    if isinstance(value, Mapping):
        return []
    items = value.items if isinstance(value, Sequence) else (value,)
    words = [item for item in items if isinstance(item, Scalar) and len(item.text.split()) == 1]
    return words if len(words) == len(items) else []


def _lost_words(old: list[Scalar], new: list[Scalar]) -> list[Node]:
    """Return the names that a shorter list of other names discards."""
    old_names, new_names = {word.text for word in old}, {word.text for word in new}
    # A list that only omits names cannot be meant as an addition, and one of the same length is an exchange.
    if not new or new_names <= old_names or len(new) >= len(old) or "all" in new_names:
        return []
    # The name of a group stands for its numbered devices.
    return [word for word in old if new_names.isdisjoint({word.text, word.text.rstrip(digits)})]


def _lost_items(old: list[Node], new: list[Node], *, is_editable: bool) -> list[Node]:
    """Return the items that a list discards, and the links that it repeats with fewer settings."""
    unmatched = [_comparable(item) for item in new]
    changed = []
    for item in old:
        if _comparable(item) in unmatched:
            unmatched.remove(_comparable(item))
        else:
            changed.append(item)
    if not unmatched and not is_editable:  # repeating the other items is the only way to remove one
        return []
    if len(new) < len(old):
        return changed
    lost = []
    for item in changed:
        revisions = [other for other in unmatched if _is_revision(_comparable(item), other)]
        if revisions:
            unmatched.remove(revisions[0])
        else:
            lost.append(item)
    # The author has copied the list if it keeps an item, and has a replacement for each other item.
    if len(lost) < len(old):
        new_links = [_ends(other) for other in unmatched if _ends(other)]
        return [item for item in lost if _ends(_comparable(item)) in new_links]
    return lost


def _comparable(item: Node) -> Data:
    """Return an item as data that does not depend on the notation of a link or a rule."""
    data = to_data(item)
    if isinstance(data, str):
        return data.removeprefix("iptables ")
    if isinstance(data, list):
        data = {"between": data}
    if isinstance(data, dict) and isinstance(ends := data.get("between"), list):
        return {**data, "between": sorted(ends, key=str)}
    return data


def _ends(item: Data) -> Data:
    return item.get("between") if isinstance(item, dict) else None


def _is_revision(old: Data, new: Data) -> bool:
    """Return whether an item is the same link with all of its keys, or differs in one word or value."""
    if isinstance(old, str) and isinstance(new, str):
        old_words, new_words = old.split(), new.split()
        if len(old_words) != len(new_words):
            return False
        return sum(before != after for before, after in zip(old_words, new_words, strict=True)) == 1
    if not (isinstance(old, dict) and isinstance(new, dict) and old.keys() <= new.keys()):
        return False
    if _ends(old):
        return _ends(old) == _ends(new)
    return sum(value != new[key] for key, value in old.items()) <= 1

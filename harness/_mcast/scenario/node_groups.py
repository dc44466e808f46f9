"""Let an entry such as ``n3`` change one node of the group ``n``.

Such a group is replaced with one entry for each of its nodes, so the planner needs no rule for exceptions.
"""

from collections.abc import Iterator
from dataclasses import replace
from ipaddress import ip_address

from ..errors import Problem
from .sections.network import MAX_NODES
from .source import Mapping, Node, Scalar, merge, node_at, put
from .values import parse_count

_NODES = ("network", "nodes")
_MAX_SPLIT_NODES = 9999
_Entry = tuple[Scalar, Node]


def keep_deletions(merged: Mapping, base: Node | None, change: Node | None) -> Mapping:
    """Restore the nulls that a merge of two networks has dropped, because they can refer to a group."""
    known = _entries(base)
    for name, (_, entry) in _entries(change).items():
        if (
            name[-1:].isdigit()
            and name not in known
            and isinstance(entry, Mapping)
            and _without_nulls(entry) != entry
        ):
            merged = put(merged, (*_NODES, name), entry)
    return merged


def split_changed_groups(tree: Mapping, problems: list[Problem]) -> Mapping:
    """Replace each group that has a changed node with its nodes. Invalid values remain for validation."""
    entries = _entries(tree.get("network"))
    changes = {name: entry for name, entry in entries.items() if _is_single(entry[1])}
    members: dict[str, list[_Entry]] = {}
    counts = {}
    for name, (_, group) in entries.items():
        count = _count(group)
        if count and any(_number(other, name) in range(1, count + 1) for other in changes):
            counts[name] = count
    if (total := sum(counts.values())) > _MAX_SPLIT_NODES:
        problem = f"the groups in which a node differs have {total} nodes"
        largest, _ = entries[max(counts, key=counts.__getitem__)]
        problems.append(largest.where.problem(f"{problem}, but the maximum is {_MAX_SPLIT_NODES}"))
        return put(tree, _NODES, Mapping(entries=(), where=largest.where))
    for name, count in counts.items():
        key, group = entries[name]
        assert isinstance(group, Mapping)
        members[name] = list(_split(key, group, count, changes))
    for group_members in list(members.values()):
        members.update({key.text: [] for key, _ in group_members if key.text in changes})
    for name, (key, single) in changes.items():
        if name[-1:].isdigit() and name not in members and (clean := _without_nulls(single)) != single:
            members[name] = [(key, clean)]
    if not members:
        return tree
    result: list[_Entry] = []
    for name, entry in entries.items():
        result += members.get(name, [entry])
    return put(tree, _NODES, Mapping(entries=tuple(result), where=result[0][0].where))


def _split(key: Scalar, group: Mapping, count: int, changes: dict[str, _Entry]) -> Iterator[_Entry]:
    shared = put(put(group, ("count",), replace(key, value=None)), ("member_of",), key)
    for index in range(count):
        name = f"{key.text}{index + 1}"
        member = _with_later_addresses(shared, index)
        if name in changes:
            own_key, change = changes[name]
            yield own_key, merge(member, change, append=frozenset())
        else:
            yield replace(key, value=name, text=name), member


def _with_later_addresses(entry: Node, steps: int) -> Node:
    """Return a group's entry with the addresses of the node that is ``steps`` after the first node."""
    if not isinstance(entry, Mapping):
        return entry
    for key, value in entry.entries:
        if key.text == "nics" and isinstance(value, Mapping):
            for nic, settings in value.entries:
                entry = put(entry, ("nics", nic.text), _with_later_addresses(settings, steps))
        elif key.text in {"address", "address6"} and isinstance(value, Scalar):
            address, slash, length = value.text.partition("/")
            try:
                text = f"{ip_address(address) + steps}{slash}{length}"
            except ValueError:
                continue
            entry = put(entry, (key.text,), replace(value, value=text, text=text))
    return entry


def _number(name: str, group: str) -> int:
    """Return the number that a name would have in a group, or 0."""
    digits = name.removeprefix(group)
    is_number = digits != name and digits.isdecimal() and len(digits) <= len(str(MAX_NODES))
    return int(digits) if is_number else 0


def _count(entry: Node) -> int:
    """Return the size of a group, or 0 if the entry has no valid count."""
    written = node_at(entry, "count")
    try:
        count = parse_count(written.value) if isinstance(written, Scalar) else 0
    except ValueError:
        return 0
    return count if type(count) is int and 0 < count <= MAX_NODES else 0


def _is_single(entry: Node) -> bool:
    return isinstance(entry, Mapping) and entry.get("count") is None and entry.get("member_of") is None


def _entries(network: Node | None) -> dict[str, _Entry]:
    nodes = node_at(network, "nodes")
    return {key.text: (key, value) for key, value in nodes.entries} if isinstance(nodes, Mapping) else {}


def _without_nulls(entry: Node) -> Node:
    return merge(Mapping(entries=(), where=entry.where), entry)

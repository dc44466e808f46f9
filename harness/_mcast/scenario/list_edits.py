"""Apply the edits with which a variant changes single items of an inherited list.

An edit is a list item of the form ``{add: NEW}``, ``{remove: OLD}`` or ``{replace: OLD, with: NEW}``. A merge
appends the edits to the inherited list, and this module then applies each edit to the items that precede it.
The lists of a network are edited last, because they can also be inherited from a topology or a node group.
"""

from collections.abc import Callable
from dataclasses import dataclass, replace

from ..errors import Problem
from .flow_style import flow
from .sections.firewall import Firewall
from .source import Mapping, Node, Scalar, Sequence, closest, is_edit, put, to_data
from .values import split_vlan
from .vlans import map_values

_FORMS = ({"add"}, {"remove"}, {"replace", "with"})
_SYNTAX = 'invalid edit; use "{add: NEW}", "{remove: OLD}" or "{replace: OLD, with: NEW}"'


class _EditError(Exception):
    """Raised with a message for the user if an edit cannot be applied."""


@dataclass(frozen=True, slots=True, kw_only=True)
class _ListKind:
    """Describes how an edit identifies and replaces the items of one kind of list."""

    noun: str
    count_matches: Callable[[Node, Node], int]
    """Takes an item and the OLD of an edit. An item with several lines can match more than once."""
    rewrite: Callable[[Node, Node, Node | None], Node | None]
    """Takes the matching item, OLD and NEW, and returns the edited item. None stands for a removal."""
    hint: Callable[[list[Node], Node], str]
    """Takes the items and an OLD that matches none of them, and returns the remedy."""


def edit_timeline(tree: Mapping, problems: list[Problem]) -> Mapping:
    """Apply the edits in a scenario's timeline. Errors are appended to ``problems``."""
    return _edit_key(tree, "timeline", _STEPS, problems)


def edit_network(tree: Mapping, problems: list[Problem]) -> Mapping:
    """Apply the edits in a network's links, firewalls and ACLs. Errors are appended to ``problems``."""
    network = tree.get("network")
    if not isinstance(network, Mapping):
        return tree
    edited = _edit_links(network, problems)
    for section in ("switches", "bridges", "routers", "nodes"):
        if isinstance(devices := network.get(section), Mapping):
            edited = put(edited, (section,), map_values(devices, lambda _, d: _edit_device(d, problems)))
    return put(tree, ("network",), edited)


def _edit_links(network: Mapping, problems: list[Problem]) -> Mapping:
    match network.get("links"):
        case Sequence(items=(Scalar() as layout, edit, *_)) if is_edit(edit):
            message = f'the links of the layout "{layout.text}" cannot be edited; list all links instead'
            problems.append(edit.where.problem(message))
            return put(network, ("links",), layout)
        case _:
            return _edit_key(network, "links", _LINKS, problems)


def _edit_device(device: Node, problems: list[Problem]) -> Node:
    if not isinstance(device, Mapping):
        return device
    if isinstance(acls := device.get("acls"), Mapping):
        for name, _ in acls.entries:
            acls = _edit_key(acls, name.text, _ACL_ENTRIES, problems)
        device = put(device, ("acls",), acls)
    for key in ("firewall", "forward_firewall"):
        if isinstance(firewall := device.get(key), Mapping):
            device = put(device, (key,), _edit_firewall(firewall, problems))
    return device


def _edit_firewall(firewall: Mapping, problems: list[Problem]) -> Node:
    """Return an edited firewall, or null if the edits have removed all of its rules."""
    edited = firewall
    for tool in Firewall.model_fields:
        edited = _edit_key(edited, tool, _RULES, problems)
    has_rules = any(to_data(rules) for key, rules in edited.entries if key.text in Firewall.model_fields)
    if edited is firewall or has_rules:
        return edited
    return Scalar(value=None, text="null", where=firewall.where)


def _edit_key(parent: Mapping, key: str, kind: _ListKind, problems: list[Problem]) -> Mapping:
    """Apply the edits in the list under a key. An invalid edit is reported and left out."""
    written = parent.get(key)
    if not isinstance(written, Sequence) or not any(map(is_edit, written.items)):
        return parent
    items: list[Node] = []
    for item in written.items:
        if not isinstance(item, Mapping) or not is_edit(item):
            items.append(item)
            continue
        try:
            _apply(item, items, kind)
        except _EditError as error:
            problems.append(item.where.problem(str(error)))
    return put(parent, (key,), replace(written, items=tuple(items)))


def _apply(edit: Mapping, items: list[Node], kind: _ListKind) -> None:
    """Apply an edit to ``items`` in place."""
    has_null = any(to_data(value) is None for _, value in edit.entries)
    if has_null or {key.text for key, _ in edit.entries} not in _FORMS:
        raise _EditError(_SYNTAX)
    old = edit.get("remove") or edit.get("replace")
    if old is None:
        items.extend(value for _, value in edit.entries)
        return
    counts = [kind.count_matches(item, old) for item in items]
    name = old.text if isinstance(old, Scalar) else flow(old)
    if sum(counts) == 0:
        raise _EditError(f'no inherited {kind.noun} matches "{name}"{kind.hint(items, old)}')
    if sum(counts) > 1:
        raise _EditError(f'"{name}" matches {sum(counts)} {kind.noun}s, but an edit must match exactly one')
    index = counts.index(1)
    edited = kind.rewrite(items[index], old, edit.get("with"))
    items[index : index + 1] = [] if edited is None else [edited]


def _step_name(step: Node) -> str:
    name = step.get("name") if isinstance(step, Mapping) else None
    return name.text if isinstance(name, Scalar) else ""


def _match_step(step: Node, old: Node) -> int:
    return isinstance(old, Scalar) and old.text != "" and _step_name(step) == old.text


def _rewrite_step(_: Node, old: Node, new: Node | None) -> Node | None:
    """Return the new step. It keeps the name of the old step, to which other times can refer."""
    if isinstance(new, Mapping) and new.get("name") is None:
        return put(new, ("name",), old)
    return new


def _suggest_step(steps: list[Node], old: Node) -> str:
    names = [name for name in map(_step_name, steps) if name]
    if not names:
        return '; give the step a "name", and use that name here'
    return closest(flow(old), names) or f"; the named steps are {', '.join(names)}"


def _ends(link: Node) -> list[str]:
    """Return the ends of a link in either notation. The list is empty if the link is malformed."""
    pair = link.get("between") if isinstance(link, Mapping) else link
    return [flow(end) for end in pair.items] if isinstance(pair, Sequence) else []


def _match_link(link: Node, old: Node) -> int:
    """Match the ends in either order. The name of a switch also matches its ports and VLANs."""
    ends = _ends(link)
    wanted = _ends(old) if isinstance(old, Sequence) else []
    if not len(ends) == len(wanted) == 2:
        return 0
    first, second = ({end, split_vlan(end.partition(":")[0])[0]} for end in ends)
    return any(one in first and other in second for one, other in (wanted, wanted[::-1]))


def _suggest_link(links: list[Node], old: Node) -> str:
    if not isinstance(old, Sequence):
        return '; identify a link by its two ends, such as "[sw1, sw2]"'
    pairs = [f"[{', '.join(_ends(link))}]" for link in links]
    return f"; the links are {', '.join(pairs)}" if pairs else "; the network has no links"


def _lines(rules: Node) -> list[str]:
    """Return the lines of a firewall entry, with single spaces between their words."""
    text = rules.text if isinstance(rules, Scalar) else ""
    return [" ".join(line.split()) for line in text.splitlines()]


def _match_rule(rules: Node, old: Node) -> int:
    wanted = _lines(old)
    return _lines(rules).count(wanted[0]) if len(wanted) == 1 and wanted[0] else 0


def _rewrite_rule(rules: Node, old: Node, new: Node | None) -> Node | None:
    """Edit one line of a firewall entry, which is either a single rule or a pasted ruleset."""
    assert isinstance(rules, Scalar)
    if new is not None and not isinstance(new, Scalar):
        raise _EditError('"with" must be a string; put several rules on separate lines')
    lines = rules.text.splitlines()
    if sum(1 for line in lines if line.strip()) == 1:
        return new
    index = _lines(rules).index(_lines(old)[0])
    lines[index] = "" if new is None else new.text
    text = "\n".join(lines)
    return replace(rules, value=text, text=text)


def _suggest_rule(entries: list[Node], old: Node) -> str:
    lines = [line for rules in entries for line in _lines(rules)]
    return closest(" ".join(_lines(old)), lines) or "; repeat one whole line of the inherited rules"


_STEPS = _ListKind(noun="step", count_matches=_match_step, rewrite=_rewrite_step, hint=_suggest_step)
_RULES = _ListKind(noun="rule", count_matches=_match_rule, rewrite=_rewrite_rule, hint=_suggest_rule)
_LINKS = _ListKind(
    noun="link", count_matches=_match_link, rewrite=lambda _item, _old, new: new, hint=_suggest_link
)
_ACL_ENTRIES = _ListKind(
    noun="rule",
    count_matches=lambda entry, old: to_data(entry) == to_data(old),
    rewrite=lambda _item, _old, new: new,
    hint=lambda _items, _old: "; repeat all keys of the inherited ACL entry",
)

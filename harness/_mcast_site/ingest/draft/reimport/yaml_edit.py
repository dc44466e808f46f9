"""Editing of YAML text that changes only the values that differ, and keeps all comments and formatting."""

import json
import re
from collections import Counter
from collections.abc import Hashable, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any

import yaml

from _mcast.scenario.source.reader import resolve
from ..text import format_flow, format_key

KeyPath = tuple[str | int, ...]
_LOADER: type = getattr(yaml, "CSafeLoader", yaml.SafeLoader)
_LINKS = ("network", "links")
"""The key path of a scenario's list of links.

The items of this YAML list are edited in place, so that each link keeps its comment.
"""
_COMMENT = re.compile(r"#.*")
_COMMENT_OR_INDICATOR = re.compile(r"#.*|([-?])")
_COMMENT_OR_COMMA = re.compile(r"(#.*)|,")


@dataclass(slots=True, kw_only=True, eq=False)
class _Span:
    """A YAML node and its character range in the document.

    The range of a block collection extends to the end of the collection's last line.
    """

    start: int
    end: int
    data: Any = None
    entries: list[_Entry] = field(default_factory=list)
    is_block: bool = False
    target: _Span | None = None
    """The anchored YAML node that an alias refers to, or None if this node is not an alias."""


@dataclass(frozen=True, slots=True, kw_only=True)
class _Entry:
    """A mapping entry or sequence item. In a block sequence, ``start`` is the position of the hyphen."""

    name: str | int
    start: int
    key: _Span | None
    value: _Span


def normalized(value: Any) -> Any:
    """Return data in a form in which equivalent spellings, such as ``on`` and ``true``, compare equal."""
    if isinstance(value, Mapping):
        return {str(key): normalized(item) for key, item in value.items()} or None
    if isinstance(value, list | tuple):
        return [normalized(item) for item in value]
    return ("on" if value else "off") if isinstance(value, bool) else value


def edited(text: str, wanted: Mapping[str, Any], blocks: Mapping[KeyPath, Sequence[str]]) -> str:
    """Edit a valid YAML document so that it contains the data in ``wanted``, and return the new text.

    New entries are written in flow style, unless ``blocks`` has unindented lines for their path and their
    parent is in block style. The caller must parse the result to verify it.
    """
    root = _Parser(text).root()
    return text[: root.start] + _Editor(text, blocks).render(root, wanted, ()) + text[root.end :]


def paths_at(text: str, positions: Iterable[tuple[int, int]]) -> Iterator[KeyPath]:
    """Yield the key path of the innermost YAML entry at each (line, column) position."""
    root = _Parser(text).root()
    line_starts = [0, *(match.end() for match in re.finditer("\n", text))]
    for line, column in positions:
        offset = line_starts[min(line, len(line_starts)) - 1] + column - 1
        node, path = root, list[str | int]()
        while entry := next((item for item in node.entries if item.start <= offset < item.value.end), None):
            path.append(entry.name)
            node = entry.value
            if offset == node.start:
                break
        yield tuple(path)


class _Parser:
    """Builds a tree of YAML nodes with their character ranges from PyYAML's parser events."""

    def __init__(self, text: str) -> None:
        self._text = text
        self._events: Iterator[Any] = iter(yaml.parse(text, Loader=_LOADER))
        self._anchors: dict[str, _Span] = {}

    def root(self) -> _Span:
        return self._node(next(event for event in self._events if isinstance(event, yaml.NodeEvent)))

    def _node(self, event: Any) -> _Span:
        node = _Span(start=event.start_mark.index, end=event.end_mark.index)
        if isinstance(event, yaml.AliasEvent):
            node.target = self._anchors[str(event.anchor)]
            node.data = node.target.data
            return node
        if isinstance(event, yaml.ScalarEvent):
            node.data = event.value if event.style else resolve(event.value)
            node.end = node.start + len(self._text[node.start : node.end].rstrip())
        else:
            self._collection(node, event)
        if event.anchor is not None:
            self._anchors[event.anchor] = node
        return node

    def _collection(self, node: _Span, opening: Any) -> None:
        is_mapping = isinstance(opening, yaml.MappingStartEvent)
        node.is_block = not opening.flow_style
        position = node.start + (len(opening.anchor) + 1 if opening.anchor else 0)
        while not isinstance(event := next(self._events), yaml.CollectionEndEvent):
            key = self._node(event) if is_mapping else None
            value = self._node(next(self._events) if is_mapping else event)
            start = (key or value).start
            if node.is_block:
                gap = _COMMENT_OR_INDICATOR.finditer(self._text, position, start)
                start = next((match.start() for match in gap if match[1]), start)
            name = len(node.entries) if key is None else str(key.data)
            node.entries.append(_Entry(name=name, start=start, key=key, value=value))
            position = value.end
        items = {entry.name: entry.value.data for entry in node.entries}
        node.data = items if is_mapping else list(items.values())
        closing: Any = event
        node.end = _end_of_line(self._text, position) if node.is_block else closing.end_mark.index


def _end_of_line(text: str, position: int) -> int:
    end = text.find("\n", position)
    return len(text) if end < 0 else end


@dataclass(frozen=True, slots=True, kw_only=True)
class _Change:
    """A planned change to one entry of a YAML mapping or sequence. ``old`` is None for a new entry."""

    old: _Entry | None
    name: str | int
    wanted: Any = None
    is_removed: bool = False


class _Editor:
    """Rewrites the text of YAML nodes with new data, in document order."""

    def __init__(self, text: str, blocks: Mapping[KeyPath, Sequence[str]]) -> None:
        self._text = text
        self._blocks = blocks
        self._written: dict[_Span, Any] = {}
        """The new data of each YAML node that is kept.

        An alias is kept only if its anchor has the required data.
        """

    def render(self, node: _Span, wanted: Any, path: KeyPath) -> str:
        if not self._remains(node, wanted):
            entry = _Entry(name="", start=node.start, key=None, value=node)
            return self._inline_comments(entry) + format_flow(wanted)
        self._written[node] = wanted
        changes = _changes(node, wanted)
        if path == _LINKS and changes and len(node.entries) == len(wanted):
            pairs = zip(node.entries, wanted, strict=True)
            changes = [_Change(old=entry, name=entry.name, wanted=item) for entry, item in pairs]
        if not changes:
            return self._text[node.start : node.end]
        return self._block(node, changes, path) if node.is_block else self._flow(node, changes, path)

    def _remains(self, node: _Span, wanted: Any) -> bool:
        """Return whether a YAML node can be kept or edited in place, instead of being replaced as a whole."""
        if node.target is not None:
            is_there = node.target in self._written
            return is_there and normalized(self._written[node.target]) == normalized(wanted)
        if not node.entries:
            return bool(normalized(node.data) == normalized(wanted))
        if isinstance(node.data, dict):
            return isinstance(wanted, Mapping) and bool(wanted)
        if not isinstance(wanted, list | tuple) or not wanted:
            return False
        old, new = _item_keys(node.data), _item_keys(wanted)
        shared = set(old) & set(new)
        return [key for key in old if key in shared] == [key for key in new if key in shared]

    def _entry(self, entry: _Entry, wanted: Any, path: KeyPath, indent: str) -> str:
        value = entry.value
        is_inline = not value.is_block and value.start != value.end
        if is_inline or entry.key is None or self._remains(value, wanted):
            return self._text[entry.start : value.start] + self.render(value, wanted, path)
        comments = "".join(f"\n{indent}{comment}" for comment in self._comments(entry, value.end))
        return f"{self._text[entry.start : entry.key.end]}: {format_flow(wanted)}{comments}"

    def _block(self, node: _Span, changes: Sequence[_Change], path: KeyPath) -> str:
        text, first = self._text, node.entries[0].start
        indent = " " * (first - text.rfind("\n", 0, first) - 1)
        lines: list[str] = []
        position = first
        for change in changes:
            inner = (*path, change.name)
            if change.old is None:
                added = self._blocks.get(inner) or [_new_entry(change, "- ")]
                lines.extend(indent + line for line in added)
                continue
            lines.extend(text[position : change.old.start].split("\n")[1:-1])
            position = _end_of_line(text, change.old.value.end)
            if change.is_removed:
                lines.extend(indent + comment for comment in self._comments(change.old, position))
            else:
                entry = self._entry(change.old, change.wanted, inner, indent)
                lines.append(indent + entry + text[change.old.value.end : position])
        return text[node.start : first] + "\n".join(lines).removeprefix(indent)

    def _flow(self, node: _Span, changes: Sequence[_Change], path: KeyPath) -> str:
        text = self._text
        is_same = all(change.old is not None and not change.is_removed for change in changes)
        bracket = re.compile(r"[\[{]").search(text, node.start, node.entries[0].start)
        position = bracket.end() if bracket else node.start
        pieces = [text[node.start : position]]
        remaining = sum(not change.is_removed for change in changes)
        is_first = True
        for change in changes:
            gap = " "
            if change.old is not None:
                gap, position = text[position : change.old.start], change.old.value.end
            if not is_same:
                gap = _COMMENT_OR_COMMA.sub(r"\1", gap)
                gap = gap if "\n" in gap else "" if is_first else " "
            if change.old is not None and change.is_removed:
                pieces.append((f" {gap}" if "#" in gap else "") + self._inline_comments(change.old))
                continue
            inner = (*path, change.name)
            entry = (
                self._entry(change.old, change.wanted, inner, "") if change.old else _new_entry(change, "")
            )
            remaining, is_first = remaining - 1, False
            pieces.append(gap + entry + ("," if remaining and not is_same else ""))
        return "".join(pieces) + text[position : node.end]

    def _inline_comments(self, entry: _Entry) -> str:
        """Return the comments of a YAML entry as text.

        Each comment is followed by a newline and by the indentation of the entry.
        """
        indent = " " * (entry.start - self._text.rfind("\n", 0, entry.start))
        return "".join(f" {comment}\n{indent}" for comment in self._comments(entry, entry.value.end))

    def _comments(self, entry: _Entry, end: int) -> Iterator[str]:
        """Yield the comments inside a YAML entry that is being removed or replaced."""
        position = entry.start
        for leaf in (*_leaves(entry), _Span(start=end, end=end)):
            yield from _COMMENT.findall(self._text, position, leaf.start)
            position = leaf.end


def _leaves(entry: _Entry) -> Iterator[_Span]:
    if entry.key is not None:
        yield entry.key
    if not isinstance(entry.value.data, dict | list):
        yield entry.value
    for child in entry.value.entries:
        yield from _leaves(child)


def _new_entry(change: _Change, item_prefix: str) -> str:
    prefix = f"{format_key(change.name)}: " if isinstance(change.name, str) else item_prefix
    return prefix + format_flow(change.wanted)


def _changes(node: _Span, wanted: Any) -> list[_Change]:
    """Pair the entries of a YAML mapping or sequence with their new data.

    A new entry is inserted after the entry that precedes it in the new data.
    """
    if not node.entries:
        return []
    old_keys: Sequence[Hashable]
    new: dict[Hashable, tuple[str | int, Any]]
    if isinstance(wanted, Mapping):
        old_keys, new = list(node.data), {str(key): (str(key), item) for key, item in wanted.items()}
    else:
        old_keys, new = _item_keys(node.data), dict(zip(_item_keys(wanted), enumerate(wanted), strict=True))
    old = dict(zip(old_keys, node.entries, strict=True))
    added: dict[Hashable, list[_Change]] = {}
    predecessor: Hashable = None
    for key, (name, item) in new.items():
        if key in old:
            predecessor = key
        else:
            added.setdefault(predecessor, []).append(_Change(old=None, name=name, wanted=item))
    changes = list(added.get(None, ()))
    for key, entry in old.items():
        name, item = new.get(key, (entry.name, None))
        changes += [
            _Change(old=entry, name=name, wanted=item, is_removed=key not in new),
            *added.get(key, ()),
        ]
    return changes


def _item_keys(items: Iterable[Any]) -> list[tuple[str, int]]:
    """Identify each item of a sequence by its content and by the number of equal items before it."""
    seen: Counter[str] = Counter()
    found: list[tuple[str, int]] = []
    for item in items:
        content = json.dumps(normalized(item), sort_keys=True)
        found.append((content, seen[content]))
        seen[content] += 1
    return found

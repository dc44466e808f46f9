"""The keyword tree that represents a Junos configuration.

Accessors such as ``JunosNode.take`` mark nodes as used. The status of each line, including lines that open a
block, is derived from these marks afterwards.
"""

import re
from collections.abc import Callable
from dataclasses import dataclass, field

from _mcast_site.ingest.outputs.base.text import Line
from ..base.line_coverage import LineCoverage, LineStatus

_SINGLE = re.compile(
    r"host-name|version|description|mtu|vlan-id|l3-interface|routing-interface|native-vlan-id|port-mode"
    r"|interface-mode|802\.3ad|query-interval|query-response-interval|query-last-member-interval"
    r"|robust-count|source-address|mode|instance-type|vlan-range|storm-control"
)
"""Matches single-valued keywords, for which a new value replaces the old one."""


@dataclass(slots=True, kw_only=True)
class JunosNode:
    """A node of the Junos configuration tree: one word of a statement, with the following words as children.

    ``lines`` are the configuration lines that end with this word, and ``openers`` are the lines that open a
    block with this word. ``patterns`` are the children that are wildcards (``<ge-*>``), as used in
    configuration groups.
    """

    word: str
    children: dict[str, JunosNode] = field(default_factory=dict)
    lines: list[Line] = field(default_factory=list)
    openers: list[Line] = field(default_factory=list)
    patterns: list[str] = field(default_factory=list)
    is_off: bool = False
    is_used: bool = False

    def child(self, word: str) -> JunosNode:
        """Return the child node for a keyword, creating the node if necessary."""
        found = self.children.get(word)
        if found is None:
            found = self.children[word] = JunosNode(word=word)
            if word.startswith("<") and word.endswith(">"):
                self.patterns.append(word)
        return found

    def drop(self, word: str, coverage: LineCoverage) -> bool:
        """Remove a child node and its descendants, and mark their configuration lines as irrelevant."""
        found = self.children.pop(word, None)
        if found is None:
            return False
        if word in self.patterns:
            self.patterns.remove(word)
        found.pass_over(coverage)
        return True

    def pass_over(self, coverage: LineCoverage) -> None:
        """Mark the configuration lines of this tree node and its descendants as irrelevant."""
        for line in (*self.lines, *self.openers):
            coverage.mark_irrelevant(line)
        for child in self.children.values():
            child.pass_over(coverage)

    def clear_old_value(self, word: str, coverage: LineCoverage) -> None:
        """Remove the existing value of a single-valued keyword before the new value ``word`` is added."""
        if word not in self.children and self.has_value:
            for other in [child.word for child in self.children.values() if not child.children]:
                self.drop(other, coverage)

    @property
    def has_value(self) -> bool:
        """Whether the node is a single-valued keyword that already has a value."""
        return bool(self.children) and _SINGLE.fullmatch(self.word) is not None

    def at(self, *words: str) -> JunosNode | None:
        """Return the node at a relative path, or None if it is missing or deactivated."""
        found: JunosNode | None = self
        for word in words:
            found = found.children.get(word) if found is not None else None
            if found is None or found.is_off:
                return None
        return found

    def below_at(self, *words: str) -> tuple[JunosNode, ...]:
        """Return the active children of the node at a relative path. There are none if it is missing."""
        found = self.at(*words)
        return () if found is None else found.below

    def take(self, *words: str) -> bool:
        """Return whether a keyword path exists below this tree node, and mark the node at that
        path as used.
        """
        found = self.at(*words)
        if found is not None:
            found.is_used = True
        return found is not None

    def value(self, *words: str) -> str:
        """Return the value at a relative path, and mark the value as used.

        Return an empty string if the path has no value.
        """
        for child in self.below_at(*words):
            child.is_used = True
            return child.word
        return ""

    def values(self, *words: str) -> tuple[str, ...]:
        """Return all values at a keyword path below this tree node, and mark them as used."""
        children = self.below_at(*words)
        for child in children:
            child.is_used = True
        return tuple(child.word for child in children)

    def number(self, *words: str) -> int | None:
        """Return the integer at a keyword path below this tree node, and mark the value as used."""
        for child in self.below_at(*words):
            if child.word.isascii() and child.word.isdigit() and len(child.word) < _MAX_DIGITS:
                child.is_used = True
                return int(child.word)
        return None

    def decimal(self, *words: str) -> int | float | None:
        """Return the integer or decimal number at a keyword path below this tree node, and mark the value as
        used.
        """
        for child in self.below_at(*words):
            if _DECIMAL.fullmatch(child.word):
                child.is_used = True
                return float(child.word) if "." in child.word else int(child.word)
        return None

    def use_all(self) -> None:
        """Mark this node and all its descendants as used."""
        self.is_used = True
        for child in self.children.values():
            child.use_all()

    @property
    def below(self) -> tuple[JunosNode, ...]:
        """The child nodes that are not deactivated in the Junos configuration."""
        return tuple(child for child in self.children.values() if not child.is_off)


_MAX_DIGITS = 12
_DECIMAL = re.compile(r"[0-9]{1,9}(?:\.[0-9]{1,6})?")
Judge = Callable[[tuple[str, ...]], LineStatus | None]


def classify_lines(root: JunosNode, coverage: LineCoverage, judge: Judge) -> None:
    """Set the coverage status of each line of a Junos configuration.

    The ``judge`` callback returns the status of a statement path that no parser used, or None to leave the
    path unclassified. A line can appear at several paths, and stays unclassified if any of those paths is
    unclassified.
    """
    open_lines: set[int] = set()
    decided: list[tuple[Line, LineStatus]] = []
    _classify_node(root, (), coverage, judge, open_lines, decided)
    for line, fate in decided:
        if line.number in open_lines:
            continue
        if fate is LineStatus.WITHOUT_INFLUENCE:
            coverage.mark_irrelevant(line)
        else:
            coverage.note(line, fate)


def _classify_node(
    node: JunosNode,
    path: tuple[str, ...],
    coverage: LineCoverage,
    judge: Judge,
    open_lines: set[int],
    decided: list[tuple[Line, LineStatus]],
) -> bool:
    if node.is_off:
        for line in (*node.lines, *node.openers) if node.is_used else ():
            coverage.mark_used(line, "deactivated")
        node.pass_over(coverage)
        return node.is_used
    used = node.is_used
    for word, child in node.children.items():
        used |= _classify_node(child, (*path, word), coverage, judge, open_lines, decided)
    fate = LineStatus.USED if node.is_used or not node.lines else judge(path)
    for line in node.lines:
        if fate is not LineStatus.WITHOUT_INFLUENCE:
            coverage.record(line, " ".join(path))
        if fate is None:
            open_lines.add(line.number)
        else:
            decided.append((line, fate))
    decided.extend((line, LineStatus.USED if used else LineStatus.WITHOUT_INFLUENCE) for line in node.openers)
    return used

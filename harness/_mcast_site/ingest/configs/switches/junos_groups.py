"""Expansion of Junos configuration groups and interface ranges.

Explicit statements take precedence over interface ranges, and interface ranges take precedence over groups.
If several groups apply, the group that is applied at the deepest hierarchy level wins, and ties go to the
group that is listed first. A wildcard such as ``<ge-*>`` matches existing statements but does not create
statements. The syntax follows the Junos CLI user guide ("configuration groups") and the reference for
``interface-range``.
"""

import re
from collections.abc import Iterable, Iterator
from dataclasses import dataclass, field
from fnmatch import fnmatchcase
from itertools import islice, product

from _mcast_site.ingest.outputs.base.text import Line
from ..base.notes import CodedNote, Note, NoteCode
from ..syntax.junos_tree import JunosNode

_MAX_LOOKUPS = 1_000_000
"""The maximum number of lookup steps for expanding Junos configuration groups and interface ranges.

A chassis with 1,000 ports needs a tenth of this limit.
"""
_MAX_PORTS = 1000
_CHOICE = re.compile(r"\[([\d,-]{1,40})\]")
_NUMBERED = re.compile(r"^(?P<head>.*?)(?P<last>\d{1,4})$")
_Sources = tuple[tuple[str, JunosNode], ...]


@dataclass(slots=True, kw_only=True)
class _Inheritance:
    """Copies the statements inherited from Junos configuration groups into the configuration tree.

    ``left`` is the number of lookup steps that remain before the limit is reached.
    """

    groups: JunosNode
    doubts: list[tuple[Line, Note]] = field(default_factory=list)
    left: int = _MAX_LOOKUPS

    def inherit(self, node: JunosNode, path: tuple[str, ...], sources: _Sources) -> None:
        """Add the statements inherited from Junos configuration groups to a tree node and its descendants."""
        excepted = node.at("apply-groups-except")
        if excepted is not None:
            for reference in excepted.below:
                reference.is_used = any(name == reference.word for name, _ in sources)
            sources = tuple(entry for entry in sources if entry[0] not in excepted.children)
        sources = (*self._applied(node, path), *sources)
        for _, source in sources:
            for child in source.below:
                if child.word not in source.patterns and child.word != "apply-groups":
                    self._add(node, child)
        for child in node.below:
            if path or child.word not in {"groups", "apply-groups"}:
                self.left -= len(sources)
                sources = sources if self.left > 0 else ()
                below = tuple(
                    (name, match) for name, source in sources for match in _matching(source, child.word)
                )
                self.inherit(child, (*path, child.word), below)

    def _applied(self, node: JunosNode, path: tuple[str, ...]) -> _Sources:
        found: list[tuple[str, JunosNode]] = []
        for reference in node.below_at("apply-groups"):
            group = self.groups.at(reference.word)
            if group is None:
                self.doubts.extend(
                    (line, CodedNote(NoteCode.UNDEFINED, f"group {reference.word}"))
                    for line in reference.lines
                )
            else:
                places = _places(group, path)
                reference.is_used = bool(places)
                found.extend((reference.word, place) for place in places)
        return tuple(found)

    def copy(self, node: JunosNode, source: JunosNode) -> None:
        """Copy all descendants of the configuration tree node ``source`` to ``node``."""
        for child in source.below:
            if self._add(node, child):
                self.copy(node.children[child.word], child)

    def _add(self, node: JunosNode, child: JunosNode) -> bool:
        """Add an inherited child node, with its source lines, to a node of the configuration tree.

        Return False if the node already has a different value.
        """
        there = node.children.get(child.word)
        if there is None and (node.has_value or self.left <= 0):
            return False
        if there is None:
            self.left -= 1
            there = node.child(child.word)
            there.lines = list(child.lines)
            there.openers = list(child.openers)
        elif not there.lines:
            there.lines = list(child.lines)
        return True


def resolve(root: JunosNode, lines: Iterable[Line]) -> list[tuple[Line, Note]]:
    """Expand the interface ranges and configuration groups of a Junos configuration tree in place.

    Return the lines that could not be expanded, each with a reason.
    """
    heir = _Inheritance(groups=root.at("groups") or JunosNode(word="groups"))
    interfaces = root.at("interfaces") or JunosNode(word="interfaces")
    for port_range in interfaces.below_at("interface-range"):
        source = JunosNode(word=port_range.word, children={**port_range.children})
        for word in ("member", "member-range"):
            source.children.pop(word, None)
        for port in _members(port_range, interfaces, heir.doubts):
            heir.copy(interfaces.child(port), source)
    heir.inherit(root, (), ())
    if heir.left <= 0:
        inheriting = (line for line in lines if "apply-groups" in line.text or "member" in line.text)
        heir.doubts.extend(
            (line, "the groups and interface ranges are too large to expand completely")
            for line in inheriting
        )
    return heir.doubts


def range_members(root: JunosNode) -> dict[str, list[str]]:
    """Return the member ports of each interface range."""
    interfaces = root.at("interfaces") or JunosNode(word="interfaces")
    ranges = interfaces.below_at("interface-range")
    return {port_range.word: _members(port_range, interfaces, []) for port_range in ranges}


def _places(group: JunosNode, path: Iterable[str]) -> list[JunosNode]:
    """Return the nodes of a Junos configuration group that match a statement path."""
    found = [group]
    for word in path:
        found = [match for node in found for match in _matching(node, word)]
    return found


def _matching(node: JunosNode, word: str) -> Iterator[JunosNode]:
    exact = node.at(word)
    if exact is not None:
        yield exact
    for pattern in node.patterns:
        if fnmatchcase(word, pattern[1:-1]) and not node.children[pattern].is_off:
            yield node.children[pattern]


def _members(port_range: JunosNode, interfaces: JunosNode, doubts: list[tuple[Line, Note]]) -> list[str]:
    """Return the member ports of an interface range.

    A wildcard pattern matches only the ports that are mentioned elsewhere in the configuration.
    """
    found: list[str] = []
    for first in port_range.below_at("member-range"):
        ports = _expand_range(first.word, first.value("to"))
        found.extend(ports)
        # The source line of the statement is attached to the node of its last port.
        if ports[1:] and ports[0].rpartition("/")[0] != ports[-1].rpartition("/")[0]:
            reason = "only the first and the last port of a range across modules are modelled"
            doubts.extend((line, reason) for last in first.below_at("to") for line in last.lines)
    for member in port_range.below_at("member"):
        member.is_used = True
        for name in _choices(member.word):
            if "*" in name or "?" in name:
                found.extend(port for port in interfaces.children if fnmatchcase(port, name))
                doubts.extend((line, CodedNote(NoteCode.PARTIAL_WILDCARD)) for line in member.lines)
            else:
                found.append(name)
    if len(found) > _MAX_PORTS:
        reason = f"only the first {_MAX_PORTS} ports of an interface range are modelled"
        listed = [last for first in port_range.below_at("member-range") for last in first.below_at("to")]
        listed += port_range.below_at("member")
        doubts.extend((line, reason) for node in listed for line in node.lines)
    return found[:_MAX_PORTS]


def _expand_range(first: str, last: str) -> list[str]:
    """Return the port names in a range such as ``ge-0/0/0`` to ``ge-0/0/3``, including the first and last
    port.
    """
    begin, end = _NUMBERED.match(first), _NUMBERED.match(last)
    if begin is None or end is None or begin["head"] != end["head"]:
        return [first, last] if last else [first]
    return [f"{begin['head']}{number}" for number in range(int(begin["last"]), int(end["last"]) + 1)]


def _choices(name: str) -> list[str]:
    """Expand a pattern such as ``ge-0/0/[0-1,4]`` to port names."""
    parts = _CHOICE.split(name)
    if len(parts) > 2 * 3 + 1:
        return [name]
    choices = [_numbers(part) if at % 2 else [part] for at, part in enumerate(parts)]
    return ["".join(parts) for parts in islice(product(*choices), _MAX_PORTS)]


def _numbers(text: str) -> list[str]:
    found: list[str] = []
    for part in text.split(","):
        first, _, last = part.partition("-")
        if first.isdigit() and (last or first).isdigit() and len(first) < 5 > len(last):
            found.extend(str(number) for number in range(int(first), int(last or first) + 1))
    return found

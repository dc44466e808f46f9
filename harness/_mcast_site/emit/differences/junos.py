"""The dialect of Junos, for configurations in either notation."""

import re
from collections.abc import Collection, Sequence

from _mcast_site.ingest.outputs.base.text import Line
from _mcast_site.ingest.tickets.junos import JunosEditor, Statement, format_path, has_one_value
from .model import (
    ChangeDraft,
    CommandDialect,
    Edit,
    EditorLine,
    Setting,
    ShownSection,
    UnwritableError,
    Version,
    unknown_lines,
)
from .privacy import SECRET, has_secret

_Path = tuple[str, ...]
_NEEDS_NAME = re.compile(
    r"unit|family|interface(?:-range)?|vlan|members?|member-range|term|filter|policer|address|route|neighbor"
    r"|group|area|user|class|host|file|server|community|policy(?:-statement)?|prefix-list|rule(?:-set)?|pool"
    r"|storm-control-profiles|security-zone|fpc|pic|port|msti"
)
"""Matches the keywords of lists, whose items are deleted by name."""
_KEYWORD = re.compile(r"[a-z][a-z-]*|[a-z\d]+(?:-[a-z]+)+|inet6|dot1x")
_ORDERED = re.compile(r"term|rule|policy|apply-groups|(?:in|out)put-list|import|export|authentication-order")
"""Matches the keywords of the lists whose order matters."""
_DESCRIPTION = re.compile(r"(?P<command>.*?) description(?: (?P<text>.*))?")
_KNOWN = re.compile(r"\w+ (?:interfaces|vlans|firewall|protocols (?:[rmv]?stp|\w+-snooping)) ")
_ROUTING_POLICY = re.compile(r"\w+ (?:policy-options|routing-options) ")
_DEFINITIONS = ("filter", "policer", "prefix-list", "storm-control-profiles")
_DEVICE_COUNT = ("chassis", "aggregated-devices", "ethernet", "device-count")


class JunosDialect(CommandDialect[JunosEditor]):
    """Commands that take effect together, at one commit.

    The commit of an exclusive session cannot include the changes of another user. A private session would do
    too, but older releases do not support ``commit confirmed`` in it.
    """

    opening = ("configure exclusive",)
    closing = ("commit and-quit",)
    tentative_closing = "commit confirmed {minutes} and-quit"
    confirmation = (*opening, *closing)

    def open(self, lines: Sequence[Line], other: Sequence[Line] = ()) -> JunosEditor:
        """Return an editor that also knows the ports in the lines of another version."""
        ports: set[str] = set()
        editor = JunosEditor(lines, ports)
        for version in (editor, JunosEditor(other, ())):
            ports.update(name for entry in version.below(("interfaces",)) for name in entry.path[1:2])
        return editor

    def sections(self, editor: JunosEditor) -> dict[ShownSection, list[Setting]]:
        """Return the statements by the start of their path. The items of ordered lists keep their order."""
        statements = _statements(editor)
        lists = _ordered_lists(statements)

        def position(statement: Statement) -> list[tuple[str, int]]:
            words = []
            for index, word in enumerate(statement.path):
                names = lists.get(statement.path[:index])
                words.append(("", names.index(word)) if names and word in names else (word, 0))
            return [(statement.verb, 0), *words]

        sections: dict[ShownSection, list[Setting]] = {}
        for statement in sorted(statements, key=position):
            start = (
                statement.path[:2] if statement.path[0] in {"interfaces", "protocols"} else statement.path[:1]
            )
            if start[-1] == "interface-range":
                start = statement.path[:3]
            sections.setdefault(ShownSection("section", format_path(start)), []).append((statement.text,))
        if unknown := unknown_lines(editor, Statement):
            sections[ShownSection("section", "")] = [(text,) for text in unknown]
        return sections

    def obstacle(self, setting: Setting) -> str:
        """Return the reason why a statement cannot be printed, or an empty string."""
        (text,) = setting
        match = _DESCRIPTION.fullmatch(text)
        command, description = (match["command"], match["text"] or "") if match else (text, "")
        if _ROUTING_POLICY.match(command):
            command = command.replace(" community ", " ")  # A BGP community is not a secret.
        if has_secret(command, description, is_known=_KNOWN.match(text) is not None):
            return SECRET
        # The parser abbreviates a string of several lines to "...".
        if text.endswith(" ...") or re.sub(r"\\.", "", text).count('"') % 2 or not text.isprintable():
            return "its text cannot be quoted on one line"
        return ""

    def combine(self, base: Version, source: Version, subjects: Collection[str]) -> list[EditorLine]:
        """Take some ports and VLANs from ``source``, with the definitions that they need."""
        own, other = self.open(base.numbered()), self.open(source.numbered())
        old, new = ({entry.text: entry for entry in editor.below(())} for editor in (own, other))
        dropped = {e for text, e in old.items() if text not in new and _belongs_to(e, base, subjects)}
        added = [entry for text, entry in new.items() if text not in old]
        taken = [entry for entry in added if _belongs_to(entry, source, subjects)]
        for entry in taken:  # The list grows, because a definition can refer to another one.
            for candidate in added:
                defined = _defined_path(candidate.path)
                is_needed = defined and defined[-1] in entry.path and not own.below(defined)
                if is_needed and candidate not in taken:
                    taken.append(candidate)
        # An aggregated interface exists only if the device count covers its number.
        if _device_count(other) > _device_count(own) and any(_is_lag(entry) for entry in taken):
            dropped.update(own.below(_DEVICE_COUNT))
            taken += other.below(_DEVICE_COUNT)
        lines = base.lines_of((text, entry) for text, entry in own.lines() if entry not in dropped)
        lines += source.lines_of((text, entry) for text, entry in other.lines() if entry in taken)
        return sorted(lines, key=lambda line: line.text.startswith("deactivate "))

    def write(self, draft: ChangeDraft[JunosEditor], order: int) -> list[Edit]:  # noqa: ARG002  one order
        """Return the deletions, the additions, and the commands that reorder and deactivate statements."""
        if unknown_lines(draft.editor, Statement) != unknown_lines(draft.target, Statement):
            raise UnwritableError("a changed line is not a complete statement")
        wanted = _statements(draft.target)
        # A deletion can leave an empty level behind, which the second pass removes.
        for _ in range(2):
            _write_deletions(draft, wanted)
        for entry in wanted:
            if entry.verb == "set" and all(own.verb != "set" for own in draft.editor.below(entry.path)):
                draft.add(entry.text, entry)
        _write_order(draft, wanted)

        old, new = (
            {entry.path: entry for entry in editor.below(()) if entry.verb == "deactivate"}
            for editor in (draft.editor, draft.target)
        )
        for path, entry in old.items():
            if path not in new:
                draft.remove(f"activate {format_path(_marked_path(path))}", entry)
        for path, entry in new.items():
            if path not in old:
                draft.add(f"deactivate {format_path(_marked_path(path))}", entry)
        return draft.edits


def _statements(editor: JunosEditor) -> list[Statement]:
    found = []
    for _, entry in editor.settings():
        assert isinstance(entry, Statement)
        if entry.path[0] != "version":
            found.append(entry)
    return found


def _marked_path(path: _Path) -> _Path:
    """Return the path of a statement without its value, which ``deactivate`` does not accept."""
    return path[:-1] if len(path) > 1 and has_one_value(path[-2]) else path


def _write_deletions(draft: ChangeDraft[JunosEditor], wanted: Sequence[Statement]) -> None:
    """Delete the highest levels of which the target keeps nothing."""
    kept = {entry.path[:end] for entry in wanted for end in range(1, len(entry.path) + 1)}
    for entry in _statements(draft.editor):
        path = entry.path
        if entry.verb != "set" or path in kept or entry not in draft.editor.entries:
            continue
        if len(path) > 1 and path[:-1] in kept and has_one_value(path[-2]):
            continue  # The new value replaces this one.
        # A top-level hierarchy is never deleted as a whole.
        end = min(2, len(path))
        while path[:end] in kept:
            end += 1
        if end < len(path):
            # A word that does not look like a keyword is the name of an item, unless it is a final value.
            is_name = end + 1 < len(path) and not _KEYWORD.fullmatch(path[end])
            if is_name or _NEEDS_NAME.fullmatch(path[end - 1]):
                end += 1
        draft.remove(f"delete {format_path(path[:end])}", entry)


def _ordered_lists(statements: Sequence[Statement]) -> dict[_Path, list[str]]:
    """Return the names in each list whose order matters, by the path of the list."""
    lists: dict[_Path, list[str]] = {}
    for statement in statements:
        for index, word in enumerate(statement.path[:-1], 1):
            if statement.verb == "set" and _ORDERED.fullmatch(word):
                names = lists.setdefault(statement.path[:index], [])
                if statement.path[index] not in names:
                    names.append(statement.path[index])
    return lists


def _write_order(draft: ChangeDraft[JunosEditor], wanted: Sequence[Statement]) -> None:
    """Move the items of ordered lists to their positions, because ``set`` appends a new item."""
    present = _ordered_lists(_statements(draft.editor))
    for path, names in _ordered_lists(wanted).items():
        current = present.get(path, [])
        for index, name in enumerate(names):
            if name not in current or current[index] == name:
                continue
            # The items of a list of values, such as "apply-groups", are named without the keyword.
            keyword = path[-1:] if path[-1] in {"term", "rule", "policy"} else ()
            successor = format_path((*keyword, current[index]))
            item = (*path, name)
            draft.add(f"insert {format_path(item)} before {successor}", draft.target.below(item)[0])
            current.remove(name)
            current.insert(index, name)


def _belongs_to(entry: Statement, version: Version, subjects: Collection[str]) -> bool:
    """Return whether a statement configures only ports and VLANs that are in ``subjects``."""
    own = version.line_of(entry).subjects
    if entry.path[0] == "vlans" and entry.path[2:3] == ("interface",) and entry.path[3:]:
        own = (entry.path[3].partition(".")[0],)
    return bool(own) and all(subject in subjects for subject in own)


def _defined_path(path: _Path) -> _Path:
    """Return the path of the filter or profile that a statement defines, or an empty path."""
    if path[0] in {"firewall", "policy-options", "forwarding-options"}:
        for index, word in enumerate(path[:-1]):
            if word in _DEFINITIONS:
                return path[: index + 2]
    return ()


def _is_lag(entry: Statement) -> bool:
    return entry.path[0] == "interfaces" and re.match(r"ae\d", "".join(entry.path[1:2])) is not None


def _device_count(editor: JunosEditor) -> int:
    counts = (entry.path[-1] for entry in editor.below(_DEVICE_COUNT))
    return max((int(count) for count in counts if count.isdecimal()), default=0)

"""Read YAML with source positions, using the core schema of YAML 1.2.2 (section 10.3).

The reader uses PyYAML's event stream (from libyaml if available) instead of its constructors. The
constructors follow YAML 1.1, where ``on`` is a boolean, ``010`` is eight, a MAC address is a base 60 number,
and a duplicate key silently wins. Because the reader loops over events, deep nesting cannot overflow the
stack.

Multiple documents, tags, merge keys, non-string keys and files that exceed the limits are rejected. Escape
sequences and control characters are removed from quoted values, because values are printed later.
"""

import re
from collections.abc import Callable, Iterator
from dataclasses import dataclass, field
from pathlib import Path

import yaml

from _mcast.errors import Problem, ScenarioError
from _mcast.terminal import strip_controls
from .decoding import OPENING, closing, decode, describe_unclosed_quote, normalise_pasted_text, unquoted
from .node import FilePosition, Mapping, Node, Scalar, ScalarValue, Sequence

MAX_BYTES = 1_000_000
"""The maximum size of a YAML file, in bytes.

A scenario that lists a thousand nodes individually is about a tenth of this size.
"""
MAX_DEPTH = 40
"""The maximum nesting depth of every input file. The scenario language needs nine levels."""
MAX_VALUES = 100_000
"""The maximum number of values in a YAML file after aliases are expanded.

Alias expansion can turn ten lines into millions of values.
"""
MAX_DIGITS = 100
"""The maximum length of a number. Python itself rejects integers with more than 4300 digits."""

_LOADER: type = getattr(yaml, "CSafeLoader", yaml.SafeLoader)

_NULL = frozenset({"", "~", "null", "Null", "NULL"})
_BOOLEANS = {"true": True, "True": True, "TRUE": True, "false": False, "False": False, "FALSE": False}
_NUMBERS: tuple[tuple[re.Pattern[str], Callable[[str], int | float]], ...] = (
    (re.compile(r"[-+]?[0-9]+"), int),
    (re.compile(r"0o[0-7]+"), lambda text: int(text[2:], 8)),
    (re.compile(r"0x[0-9a-fA-F]+"), lambda text: int(text[2:], 16)),
    (re.compile(r"[-+]?(?:\.[0-9]+|[0-9]+(?:\.[0-9]*)?)(?:[eE][-+]?[0-9]+)?"), float),
    (re.compile(r"[-+]?\.(?:inf|Inf|INF)"), lambda text: float(text.replace(".", ""))),
    (re.compile(r"\.(?:nan|NaN|NAN)"), lambda text: float(text.replace(".", ""))),
)

_UNPRINTABLE = re.compile("[^\t\n\r\x20-\x7e\x85\xa0-\ud7ff\ue000-\ufffd\U00010000-\U0010ffff]")

_TYPOGRAPHIC_QUOTE = "is a typographic quote, which YAML does not recognise; use a straight quote"

_SYNTAX_MESSAGES = {
    "mapping values are not allowed in this context": (
        'unexpected ":" or wrong indentation on this line; put quotes around text that contains ": "'
    ),
    "did not find expected key": (
        "this line does not match the structure of the preceding lines; check its indentation and quotes"
    ),
    "could not find expected ':'": 'expected ":" after this key',
    "did not find expected ',' or ']'": (
        'the list that starts with "[" on line {line} is missing a "," or its closing "]"'
    ),
    "did not find expected ',' or '}'": (
        'the mapping that starts with "{{" on line {line} is missing a "," or its closing "}}"'
    ),
    "did not find expected '-' indicator": 'every item of this list must start with "- " in the same column',
    "found unexpected end of stream": "the quoted string that starts on line {line} is never closed",
    "did not find expected node content": "a value is missing here",
    "block sequence entries are not allowed in this context": 'a list item ("- ") is not allowed here',
    "block mapping entries are not allowed in this context": "a mapping is not allowed here",
    "did not find expected <document start>": "unexpected content before the start of the document",
}


def read(path: Path) -> Node:
    """Read a file into a tree. Raises ScenarioError listing all errors."""
    start = FilePosition(file=path, line=1, column=1)
    try:
        with path.open("rb") as stream:
            raw = stream.read(MAX_BYTES + 1)
    except (OSError, ValueError) as error:
        reason = getattr(error, "strerror", None) or str(error)
        raise ScenarioError((start.problem(f"cannot read the file: {reason}"),)) from error
    try:
        return parse(decode(raw), path)
    except UnicodeDecodeError as error:
        if len(raw) > MAX_BYTES:
            raise ScenarioError((_too_large(start),)) from error
        before = error.object[: error.start].decode(error.encoding)
        problem = _at_end_of(before, path).problem("the file is not valid UTF-8; save it as UTF-8")
        raise ScenarioError((problem,)) from error


def parse(text: str, file: Path, *, merges: bool = False) -> Node:
    """Parse text into a tree. ``file`` is only used in positions. Raises ScenarioError like :func:`read`.

    ``merges`` enables the merge key of YAML 1.1, which the files of other tools can contain.
    """
    start = FilePosition(file=file, line=1, column=1)
    if len(text) > MAX_BYTES or len(text.encode("utf-8", errors="replace")) > MAX_BYTES:
        raise ScenarioError((_too_large(start),))
    text = normalise_pasted_text(text)
    unprintable = _UNPRINTABLE.search(text)
    if unprintable is not None:
        place = _at_end_of(text[: unprintable.start()], file)
        message = f"the control character U+{ord(unprintable[0]):04X} is not allowed in YAML"
        if unprintable[0] == "\0":
            message += "; the file may be in UTF-16 or UTF-32, so save it as UTF-8"
        raise ScenarioError((place.problem(message),))
    builder = _Builder(file=file, merges=merges)
    try:
        for event in _events(text):
            builder.take(event)
    except yaml.MarkedYAMLError as error:
        builder.problems.append(_syntax(error, text, start))
    except _AbortParsingError:
        pass
    if builder.root is None and not builder.problems:
        builder.problems.append(start.problem("the file is empty"))
    if builder.problems or builder.root is None:
        raise ScenarioError(tuple(builder.problems))
    return builder.root


def _events(text: str) -> Iterator[yaml.Event]:
    loader = _LOADER(text)
    try:
        while loader.check_event():
            yield loader.get_event()
    finally:
        loader.dispose()


def _too_large(start: FilePosition) -> Problem:
    return start.problem(
        f"the file is larger than {MAX_BYTES // 1_000_000} MB, which is too large for a scenario"
    )


def _at_end_of(before: str, file: Path) -> FilePosition:
    """Return the position of the character that follows the text ``before``."""
    return FilePosition(
        file=file, line=before.count("\n") + 1, column=len(before) - (before.rfind("\n") + 1) + 1
    )


def _syntax(error: yaml.MarkedYAMLError, text: str, start: FilePosition) -> Problem:
    """Convert a libyaml error to a problem, with a suggested fix where possible."""
    mark, began = error.problem_mark, error.context_mark
    if began is not None and (mark is None or not text[mark.index :].strip()):
        mark = began  # report an unclosed construct at its start, not at the end of the file
    where = (
        start if mark is None else FilePosition(file=start.file, line=mark.line + 1, column=mark.column + 1)
    )
    line = text[: mark.index].rpartition("\n")[2] if mark is not None else ""
    character = text[mark.index : mark.index + 1] if mark is not None else ""
    problem = error.problem or "the text cannot be parsed"
    if character == "\t" or "\t" in line[: len(line) - len(line.lstrip())]:
        return where.problem("found a tab; YAML must be indented with spaces")
    if mark is not None and text.startswith("```", mark.index):
        return where.problem("found a Markdown code fence; keep only the text between the fences")
    if problem == "found character that cannot start any token":
        return where.problem(f'an unquoted value cannot start with "{character}"; put the value in quotes')
    known = _SYNTAX_MESSAGES.get(problem)
    if known is not None:
        message = known.format(line=where.line if began is None else began.line + 1)
    else:
        message = f"invalid YAML: {problem}" + (f" ({error.context})" if error.context else "")
    sign = (
        closing(text[mark.index :].partition("\n")[0])
        if mark is not None and mark is began
        else describe_unclosed_quote(line)
    )
    return where.problem(f"{message}; {sign} {_TYPOGRAPHIC_QUOTE}" if sign else message)


class _AbortParsingError(Exception):
    """Raised to stop parsing a YAML file after a fatal error has been recorded."""


@dataclass(slots=True, kw_only=True)
class _OpenCollection:
    """A YAML mapping or sequence whose end has not been parsed yet."""

    where: FilePosition
    mapping: bool
    flow: bool
    """Whether the collection is written in flow style, with brackets or braces."""
    anchor: str | None
    items: list[Node] = field(default_factory=list)
    entries: dict[str, tuple[Scalar, Node]] = field(default_factory=dict)
    key: Node | None = None
    size: int = 1


@dataclass(slots=True, kw_only=True)
class _Builder:
    """Builds the tree from parser events, and records errors without stopping."""

    file: Path
    merges: bool = False
    problems: list[Problem] = field(default_factory=list)
    root: Node | None = None
    _open: list[_OpenCollection] = field(default_factory=list)
    _anchors: dict[str, tuple[Node, int]] = field(default_factory=dict)
    _documents: int = 0

    def take(self, event: yaml.Event) -> None:
        """Process the next parser event."""
        match event:
            case yaml.DocumentStartEvent():
                self._documents += 1
                if self._documents > 1:
                    self._add_error(
                        self._where(event),
                        'found a second YAML document ("---"); a file must contain only one document',
                    )
                    raise _AbortParsingError
            case yaml.ScalarEvent():
                self._reject_tag(event)
                self._place(self._scalar(event), 1, event.anchor)
            case yaml.AliasEvent():
                self._alias(event)
            case yaml.MappingStartEvent() | yaml.SequenceStartEvent():
                self._begin(event)
            case yaml.MappingEndEvent() | yaml.SequenceEndEvent():
                self._end()

    def _where(self, event: yaml.Event) -> FilePosition:
        mark = event.start_mark
        if mark is None:
            raise AssertionError("expected PyYAML to provide a source position for every event")
        return FilePosition(file=self.file, line=mark.line + 1, column=mark.column + 1)

    def _add_error(self, where: FilePosition, message: str) -> None:
        self.problems.append(where.problem(message))

    def _reject_tag(self, event: yaml.ScalarEvent | yaml.CollectionStartEvent) -> None:
        if event.tag is not None:
            shown = event.tag.replace("tag:yaml.org,2002:", "!!")[:40]
            self._add_error(
                self._where(event),
                f'the YAML tag "{shown}" is not supported; to make a value a string, put it in quotes',
            )

    def _scalar(self, event: yaml.ScalarEvent) -> Scalar:
        where, text = self._where(event), strip_controls(event.value)
        if event.style:
            return Scalar(value=text, text=text, where=where)
        if not text.isascii() and (inner := unquoted(text)) is not None:
            return Scalar(value=inner, text=inner, where=where)
        if (
            self._open
            and self._open[-1].flow
            and text[:1] in OPENING
            and (sign := describe_unclosed_quote(text))
        ):
            self._add_error(
                where, f"{sign} {_TYPOGRAPHIC_QUOTE}"
            )  # it was split at a comma, and the rest is not a key
        if len(text) > MAX_DIGITS and any(pattern.fullmatch(text) for pattern, _ in _NUMBERS):
            self._add_error(where, f"the number has more than {MAX_DIGITS} digits")
            return Scalar(value=text, text=text, where=where)
        return Scalar(value=resolve(text), text=text, where=where)

    def _alias(self, event: yaml.AliasEvent) -> None:
        where, name = self._where(event), event.anchor
        if name in self._anchors:
            self._place(*self._anchors[name], None)
            return
        inside = any(collection.anchor == name for collection in self._open)
        reason = (
            "refers to a collection that contains the alias itself"
            if inside
            else f'has no preceding anchor "&{name}"'
        )
        self._add_error(where, f'the alias "*{name}" {reason}')
        self._place(Scalar(value=None, text="", where=where), 1, None)

    def _begin(self, event: yaml.CollectionStartEvent) -> None:
        self._reject_tag(event)
        where = self._where(event)
        if len(self._open) >= MAX_DEPTH:
            self._add_error(where, f"the file is nested more than {MAX_DEPTH} levels deep")
            raise _AbortParsingError
        is_mapping = isinstance(event, yaml.MappingStartEvent)
        self._open.append(
            _OpenCollection(where=where, mapping=is_mapping, flow=bool(event.flow_style), anchor=event.anchor)
        )

    def _end(self) -> None:
        done = self._open.pop()
        if self.merges and "<<" in done.entries:
            self._merge(done, done.entries.pop("<<")[1])
        if done.mapping:
            node: Node = Mapping(entries=tuple(done.entries.values()), where=done.where)
        else:
            node = Sequence(items=tuple(done.items), where=done.where)
        self._place(node, done.size, done.anchor)

    def _merge(self, target: _OpenCollection, value: Node) -> None:
        """Add the entries of one or more mappings. The target's keys and earlier mappings take precedence."""
        for merged in value.items if isinstance(value, Sequence) else (value,):
            if isinstance(merged, Mapping):
                for key, item in merged.entries:
                    target.entries.setdefault(key.text, (key, item))
            else:
                self._add_error(merged.where, 'the value of "<<" must be a mapping or a list of mappings')

    def _place(self, node: Node, size: int, anchor: str | None) -> None:
        """Add a completed node to the enclosing collection."""
        if anchor is not None:
            self._anchors[anchor] = (node, size)
        if not self._open:
            self.root = node
            return
        parent = self._open[-1]
        if not parent.mapping:
            parent.items.append(node)
        elif parent.key is None:
            parent.key = node
            self._check_key(node, parent)
        else:
            if isinstance(parent.key, Scalar):
                parent.entries.setdefault(parent.key.text, (parent.key, node))
            parent.key = None
        parent.size += size
        if parent.size > MAX_VALUES:
            self._add_error(
                parent.where, f"the file has more than {MAX_VALUES} values after its aliases are expanded"
            )
            raise _AbortParsingError

    def _check_key(self, key: Node, parent: _OpenCollection) -> None:
        if not isinstance(key, Scalar):
            self._add_error(key.where, "a key must be a string, not a list or a mapping")
        elif key.text == "<<" and not self.merges:
            self._add_error(key.where, 'the merge key "<<" is not part of YAML 1.2; list the keys explicitly')
        elif not _is_valid_key(key):
            hint = f'put "{key.text[:40]}" in quotes' if key.text else "add a key before the colon"
            self._add_error(key.where, f"a key must be a string; {hint}")
        elif key.text in parent.entries:
            line = parent.entries[key.text][0].where.line
            self._add_error(key.where, f'duplicate key "{key.text}" (first defined on line {line})')


def _is_valid_key(key: Scalar) -> bool:
    """Return whether a key is a string, or an integer in canonical form such as a VLAN ID."""
    is_number = isinstance(key.value, int) and not isinstance(key.value, bool)
    return isinstance(key.value, str) or (is_number and str(key.value) == key.text)


def resolve(text: str) -> ScalarValue:
    """Resolve a plain (unquoted) scalar using the core schema (YAML 1.2.2 section 10.3.2)."""
    if text in _NULL:
        return None
    if text in _BOOLEANS:
        return _BOOLEANS[text]
    if text[0] in "+-.0123456789":
        for pattern, value_of in _NUMBERS:
            if pattern.fullmatch(text):
                return value_of(text)
    return text

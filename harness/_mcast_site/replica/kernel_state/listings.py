"""Finds the listings of a host, and records the state that a replica does not restore from them."""

import json
import re
from collections.abc import Callable, Collection, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace

from _mcast.assumptions import Assumption, AssumptionCode
from _mcast.config.linux_commands import LinuxCommand, command
from _mcast.terminal import replace_unprintable
from _mcast_site.ingest.bundles.limits import InputFileError
from _mcast_site.ingest.bundles.model import Member
from _mcast_site.ingest.outputs.base.records import Record
from _mcast_site.ingest.outputs.base.text import Line
from _mcast_site.ingest.outputs.hosts.iproute2.syntax import ListingParsers, ListingRecord
from .model import RestoreStep, StateClass

_MAX_UNREADABLE_WORDS = 6
_UNSET = frozenset({"", "0", "0x0", "off", "none"})


@dataclass(frozen=True, slots=True)
class Row:
    """One item of a listing, in the syntax of the text output, and its place in the input."""

    words: tuple[str, ...]
    file: str
    line: int

    def __str__(self) -> str:
        return " ".join(self.words)

    def quoting(self, *words: object) -> Row:
        """Return a row at the same place with other words."""
        return replace(self, words=tuple(map(str, words)))

    def step(self, restoring: LinuxCommand) -> RestoreStep:
        """Return a step that cites this row."""
        return RestoreStep(command=restoring, file=self.file, line=self.line)


@dataclass(frozen=True, slots=True, kw_only=True)
class StateOption:
    """A setting that always has a value, such as a sysctl. ``prefix`` is its command without the value."""

    state_class: StateClass
    interface: str
    name: str
    value: str
    default: str
    prefix: tuple[str, ...]
    row: Row
    is_structural: bool = False
    """Whether a healthy host can depend on a value other than the default."""

    def set_to(self, value: str) -> LinuxCommand:
        """Return the command that assigns a value."""
        if self.prefix[0] == "sysctl":
            return command("sysctl", "-w", f"{self.prefix[1]}={value}")
        return command(*self.prefix, value)


@dataclass(frozen=True, slots=True, kw_only=True)
class StateEntry:
    """An item that a new host does not have, such as a rule, with the commands that add and delete it."""

    state_class: StateClass
    noun: str
    row: Row
    add: tuple[LinuxCommand, ...]
    delete: tuple[LinuxCommand, ...]


@dataclass(slots=True)
class Recording:
    """The listings of one host, and the assumptions about the state that is not restored from them."""

    name: str
    members: Sequence[Member]
    absent: Collection[str] = ()
    assumptions: list[Assumption] = field(default_factory=list)
    missing: list[str] = field(default_factory=list)
    """The classes of state that were not recorded."""

    def note(self, row: Row, reason: str, **parameters: str) -> None:
        """Record that a row is not restored, or only in part.

        The parameters limit the effect: to an ``interface``, to the ``destination`` and ``table`` of a route,
        or to multicast with ``effect="multicast"``. ``effect="none"`` marks a stand-in that forwards no more
        than the real state, and ``effect="default"`` marks state that is assumed to have its default.
        """
        self.assumptions.append(
            AssumptionCode.STATE_NOT_RESTORED.assumption(
                file=row.file, line=row.line, text=str(row), reason=reason, **parameters
            )
        )

    def note_unknown(
        self, row: Row, options: Mapping[str, str], known: re.Pattern[str], **parameters: str
    ) -> None:
        """Record the options that are set, although no table restores them or lists them as irrelevant."""
        for key, value in options.items():
            if value not in _UNSET and not known.fullmatch(key):
                quoted = row.quoting(*row.words, key, value)
                self.note(quoted, "the replica does not have this setting", **parameters)

    def find(self, pattern: str) -> list[Member]:
        """Return the listings whose command matches a regular expression."""
        return [member for member in self.members if re.fullmatch(pattern, member.command)]

    def rows(
        self, pattern: str, subject: str = "", convert: Callable[[Record], Iterable[str]] | None = None
    ) -> list[Row] | None:
        """Return the items of the first readable output whose command matches, or None if there is none.

        ``convert`` returns the words of a JSON record. ``subject`` names the state if its absence matters.
        """
        return self._first(pattern, subject, lambda member: self.read(member, convert))

    def read(
        self, member: Member, convert: Callable[[Record], Iterable[str]] | None = None
    ) -> list[Row] | None:
        """Return the items of an output. Return None, and record an assumption, if it is corrupt."""
        content = self._content(member)
        if isinstance(content, str):
            return list(_text_rows(content, member.name))
        if content is None or convert is None:
            return None
        rows = []
        for record in content:
            if record:
                text = " ".join(convert(record))
                rows.append(Row(words=_words(text), file=member.name, line=1))
        return rows

    def records[Item: ListingRecord](
        self, listing: ListingParsers[Item], pattern: str, subject: str = "", *, title: str = ""
    ) -> list[tuple[Item, Row]] | None:
        """Like ``rows``, but parse a listing of iproute2. Each record comes with a row that quotes it.

        An assumption is recorded for each line that is neither a part of a record nor the ``title``.
        """
        return self._first(pattern, subject, lambda member: self._parse(member, listing, title))

    def _parse[Item: ListingRecord](
        self, member: Member, listing: ListingParsers[Item], title: str
    ) -> list[tuple[Item, Row]] | None:
        """Parse the text or the JSON of one listing. Return None if it is corrupt."""
        content = self._content(member)
        if content is None:
            return None
        if isinstance(content, str):
            return self._parse_text(content, member.name, listing, title)
        return [_with_row(item, member.name, line=1) for item in listing.from_json(content)]

    def _parse_text[Item: ListingRecord](
        self, content: str, file: str, listing: ListingParsers[Item], title: str
    ) -> list[tuple[Item, Row]]:
        """Parse the text of a listing, and record an assumption for each line that no item covers."""
        lines = []
        for number, raw_line in enumerate(content.split("\n"), 1):
            text = replace_unprintable(raw_line.expandtabs().rstrip())
            if text:
                lines.append(Line(number=number, text=text))
        items = listing.from_text(lines)
        understood: set[int] = set()
        for item in items:
            understood.update(line.number for line in item.lines)
        for line in lines:
            if line.number not in understood and not re.fullmatch(title, line.text):
                row = Row(words=_words(line.text)[:_MAX_UNREADABLE_WORDS], file=file, line=line.number)
                self.note(row, "the replica does not have the state in this unreadable line")
        return [_with_row(item, file, line=item.lines[0].number) for item in items]

    def _first[T](self, pattern: str, subject: str, read: Callable[[Member], T | None]) -> T | None:
        """Read the first usable listing that matches. Without one, record the ``subject`` as missing."""
        for member in self.find(pattern):
            content = read(member)
            if content is not None:
                return content
        is_known_absent = any(re.fullmatch(pattern, absent) for absent in self.absent)
        if subject and not is_known_absent:
            self.missing.append(subject)
        return None

    def _content(self, member: Member) -> str | list[Record] | None:
        """Return the text or the JSON objects of an output. Return None if it is corrupt."""
        try:
            is_json = " -j " in member.command
            if not is_json:
                return member.text()
            objects = json.loads(member.text())
            if isinstance(objects, list) and all(isinstance(item, dict) for item in objects):
                return objects
        except InputFileError, ValueError, RecursionError:
            pass
        self.note(
            Row(words=(), file=member.name, line=0),
            "the replica does not have this state, because the file is corrupt",
        )
        return None


def _with_row[Item: ListingRecord](item: Item, file: str, line: int) -> tuple[Item, Row]:
    """Return an item together with a row that quotes it."""
    return item, Row(words=_words(str(item)), file=file, line=line)


def _words(text: str) -> tuple[str, ...]:
    """Split a text into printable words."""
    single_spaced = " ".join(text.split())  # Without tabs and newlines, most texts need no replacement.
    return tuple(replace_unprintable(single_spaced).split())


def _text_rows(text: str, file: str) -> Iterator[Row]:
    """Yield each line that is not indented, together with the indented lines below it."""
    number = 1
    for block in re.split(r"\n(?=\S)", text):
        if words := _words(block):
            yield Row(words=words, file=file, line=number)
        number += block.count("\n") + 1


def option_words(options: Mapping[str, str], keys: Iterable[str], flags: Collection[str] = ()) -> list[str]:
    """Return the arguments for those of the keys that are among the options."""
    words = []
    for key in keys:
        if key not in options:
            continue
        words.append(key)
        if key not in flags:  # A flag has no value.
            words.append(options[key])
    return words


def defaults(text: str) -> dict[str, str]:
    """Parse a table of ``key=value`` words. A plus sign stands for a space, and the default value is 0."""
    table = {}
    for word in text.split():
        key, equals, value = word.partition("=")
        table[key] = value.replace("+", " ") if equals else "0"
    return table

"""The syntax that all listings of iproute2 share: keywords with values, and flags.

Options are named as in the text output, which is also the syntax of the commands that set them. Unknown
options are kept. The formats follow iproute2 4 to 7.1.
"""

import re
from collections.abc import Callable, Collection, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field

from _mcast_site.ingest.outputs.base.records import Record
from _mcast_site.ingest.outputs.base.text import Line

Options = dict[str, str]
"""The values of options by keyword. A flag has the value ``ON``."""
ON, OFF = "on", "off"
IP = r"[0-9a-fA-F]*[.:][0-9a-fA-F.:]+"
MAC = r"(?:[0-9a-f]{2}:){5}[0-9a-f]{2}"
_KEYWORD = re.compile(r"(?!(?:on|off|none)$)[a-z][a-z0-9_-]*")


@dataclass(slots=True, kw_only=True)
class ListingRecord:
    """A record of a listing. ``lines`` is the text that it was parsed from, and is empty for JSON."""

    lines: list[Line] = field(default_factory=list, compare=False, repr=False)


@dataclass(frozen=True, slots=True)
class ListingParsers[Item: ListingRecord]:
    """The parsers for the two forms of one listing."""

    from_text: Callable[[Sequence[Line]], list[Item]]
    """Returns the records in some lines. A line that belongs to no record was not understood."""
    from_object: Callable[[Record], Iterable[Item]]

    def from_json(self, objects: Iterable[Record]) -> list[Item]:
        """Return the records in the objects of a JSON array. A filter can leave empty objects behind."""
        return [item for each in objects if each for item in self.from_object(each)]


@dataclass(frozen=True, slots=True, kw_only=True)
class Syntax:
    """The options of one kind of record."""

    keywords: Collection[str] = ()
    """The options whose value can look like a keyword, or that can follow an unknown flag."""
    flags: Collection[str] = ()
    json_names: Mapping[str, str] = field(default_factory=dict)
    """The keyword for each JSON key that differs. It is empty if the key is not an option."""
    null_values: Mapping[str, str] = field(default_factory=dict)
    """The value of each option for which JSON has null, although the option is not a flag."""

    def parse(self, words: Sequence[str]) -> Options:
        """Parse the text form of options. The first value of a repeated option applies."""
        options: Options = {}
        position = 0
        while position < len(words):
            key, *following = words[position : position + 3]
            has_value = bool(following) and self._has_value(key, following)
            options.setdefault(key, following[0] if has_value else ON)
            position += 1 + has_value
        return options

    def _has_value(self, key: str, following: Sequence[str]) -> bool:
        """Decide whether an option has a value. An unknown flag must not swallow the next option."""
        if key in self.keywords or following[0] in {ON, OFF}:
            return True
        if key in self.flags or not _KEYWORD.fullmatch(key) or self._is_known(following[0]):
            return False
        if not _KEYWORD.fullmatch(following[0]):
            return True
        # A word is a keyword itself if a value follows it.
        return all(_KEYWORD.fullmatch(word) or self._is_known(word) for word in following[1:])

    def _is_known(self, word: str) -> bool:
        return word in self.keywords or word in self.flags

    def convert(self, record: Record) -> Options:
        """Convert the options of a JSON object. Nested objects are merged, and ``flags`` lists flags."""
        return dict(self._pairs(record))

    def _pairs(self, record: Record) -> Iterator[tuple[str, str]]:
        for key, value in record.items():
            name = self.json_names.get(key, key)
            items = value if isinstance(value, list) else [value]
            if not name or not items:
                continue
            nested = [item for item in items if isinstance(item, dict)]
            if len(nested) == len(items):
                for item in nested:
                    yield from self._pairs(item)
            elif value is None and name in self.null_values:
                yield name, self.null_values[name]
            elif name == "flags":
                yield from ((word(item), ON) for item in items)
            else:
                yield word(name), ",".join(map(word, items))

    def words(self, options: Options) -> list[str]:
        """Return the text form of options."""
        found = []
        for key, value in options.items():
            found += [key] if key in self.flags else [key, *value.split()]
        return found


def word(value: object) -> str:
    """Return a JSON value as one word of the text output."""
    if value is None or isinstance(value, bool):
        return OFF if value is False else ON
    return "".join(
        character if character.isprintable() else "?" for character in "?".join(str(value).split())
    )


def word_of(record: Record, key: str) -> str:
    """Return a string or an integer of a JSON object as one word, or "" for any other value."""
    value = record.get(key)
    return word(value) if isinstance(value, str | int) else ""

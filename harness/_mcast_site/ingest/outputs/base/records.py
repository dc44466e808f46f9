"""Accessors for unvalidated JSON records."""

from collections.abc import Iterator, Mapping

from .output_format import ParseContext
from .text import Line

Record = Mapping[str, object]


def records(value: object) -> list[Record]:
    """Return the objects of a JSON array. Return an empty list for any other value."""
    return [item for item in value if isinstance(item, dict)] if isinstance(value, list) else []


def child(record: Record, *keys: str) -> Record:
    """Return a nested object, or an empty object if there is none."""
    for key in keys:
        value = record.get(key)
        record = value if isinstance(value, dict) else {}
    return record


def text_of(record: Record, key: str) -> str:
    """Return a string or an integer as text, or an empty string for any other value."""
    value = record.get(key)
    return str(value) if isinstance(value, str | int) else ""


def number_of(record: Record, key: str) -> int | None:
    """Return an integer, which may be given as decimal text, or None for any other value."""
    value = record.get(key)
    if isinstance(value, str):
        return int(value) if value.isdecimal() and len(value) <= 20 else None
    return int(value) if isinstance(value, int) and abs(value) < 2**64 else None


def words_of(record: Record, key: str) -> tuple[str, ...]:
    """Return the strings of an array."""
    value = record.get(key)
    return tuple(word for word in value if isinstance(word, str)) if isinstance(value, list) else ()


def accept_all(context: ParseContext) -> Iterator[Line]:
    """Yield the non-empty lines of a block, and mark them as recognised."""
    for line in context.block.lines:
        if line.text:
            context.at(line)
            yield line

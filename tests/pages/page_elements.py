"""Parse the elements of an HTML report."""

import dataclasses
from enum import Enum
from html.parser import HTMLParser
from pathlib import Path

MARKUP = "</script></style></title><script>alert(1)</script><img src=x onerror=alert(1)>&\"' {{ 7 * 7 }}"


def written_by_others(value: object) -> object:
    """The same data, with markup at the end of every text in them."""
    match value:
        case Enum() | Path():
            return value
        case str():
            return value + MARKUP if value else value
        case tuple():
            return tuple(written_by_others(one) for one in value)
        case _ if dataclasses.is_dataclass(value) and not isinstance(value, type):
            fields = {
                one.name: written_by_others(getattr(value, one.name))
                for one in dataclasses.fields(value)
                if one.init
            }
            return type(value)(**fields)
        case _:
            return value


class Elements(HTMLParser):
    """Every element of a page with the names of its attributes, in order."""

    def __init__(self, page: str) -> None:
        super().__init__()
        self.found: list[tuple[str, tuple[str, ...]]] = []
        self.feed(page)

    def handle_starttag(self, tag: str, attrs: list[tuple[str, str | None]]) -> None:
        self.found.append((tag, tuple(name for name, _ in attrs)))

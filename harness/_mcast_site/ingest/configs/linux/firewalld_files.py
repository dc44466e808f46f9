"""Parse the files in /etc/firewalld into elements that know their lines."""

import re
from collections.abc import Iterator
from dataclasses import dataclass, field
from typing import NamedTuple, NoReturn
from xml.parsers import expat

from _mcast.scenario.source.reader import MAX_DEPTH
from .proxmox.files import SourceLine

MAIN_FILE = "firewalld.conf"
UNREADABLE = "unreadable"
"""The text that stands for a file that cannot be read."""
_FREE_TEXT = frozenset({"short", "description"})


class ConfigFile(NamedTuple):
    """A file with its path relative to /etc/firewalld, and its name in the input."""

    item: str
    name: str
    text: str


class InvalidFileError(Exception):
    """Raised for a file that firewalld cannot load, or that is not safe to parse."""

    def __init__(self, reason: str, line: int) -> None:
        super().__init__(reason)
        self.line = line


class XmlSyntaxError(InvalidFileError):
    """Raised for a file that is not well-formed XML, which no version of firewalld loads."""


@dataclass(slots=True, kw_only=True)
class Element:
    """An XML element, or a setting of firewalld.conf. Descriptions and log prefixes are not stored."""

    tag: str
    file: ConfigFile
    line: int = 0
    attributes: dict[str, str] = field(default_factory=dict)
    children: list[Element] = field(default_factory=list)
    text: str = ""

    def get(self, name: str) -> str:
        """Return the value of an attribute, or an empty string."""
        return self.attributes.get(name, "")

    def all(self, *tags: str) -> list[Element]:
        """Return the children that have one of the given tags."""
        return [child for child in self.children if child.tag in tags]

    @property
    def start_tag(self) -> str:
        """The tag and the attributes in a normalised form, without angle brackets."""
        return " ".join((self.tag, *(f'{name}="{value}"' for name, value in sorted(self.attributes.items()))))

    def __str__(self) -> str:
        if self.file.item == MAIN_FILE:
            return f"{self.tag}={self.text}"
        content = self.text.strip() + "".join(map(str, self.children))
        return f"<{self.start_tag}>{content}</{self.tag}>" if content else f"<{self.start_tag}/>"

    @property
    def source(self) -> SourceLine:
        """The whole element as one line."""
        return SourceLine(self.file.name, self.line, str(self), self.file.item)

    @property
    def heading(self) -> SourceLine:
        """The element without its children."""
        return SourceLine(self.file.name, self.line, f"<{self.start_tag}>", self.file.item)


def parse_file(file: ConfigFile) -> Element:
    """Return the root element of a file. Raises InvalidFileError."""
    if file.item == MAIN_FILE:
        return Element(tag="settings", file=file, children=list(_settings(file)))
    parser = expat.ParserCreate()
    path = [Element(tag="", file=file)]

    def start(tag: str, attributes: dict[str, str]) -> None:
        if len(path) > MAX_DEPTH:
            raise InvalidFileError("the elements are nested too deeply", parser.CurrentLineNumber)
        attributes.pop("prefix", None)
        element = Element(tag=tag, file=file, line=parser.CurrentLineNumber, attributes=attributes)
        if tag not in _FREE_TEXT:
            path[-1].children.append(element)
        path.append(element)

    def add_text(text: str) -> None:
        if path[-1].tag == "entry":
            path[-1].text += text

    def reject_dtd(*_: object) -> NoReturn:
        raise InvalidFileError("a document type declaration is not allowed", parser.CurrentLineNumber)

    parser.StartElementHandler = start
    parser.EndElementHandler = lambda _: path.pop()
    parser.CharacterDataHandler = add_text
    parser.StartDoctypeDeclHandler = reject_dtd
    try:
        parser.Parse(file.text, True)
    except expat.ExpatError as error:
        raise XmlSyntaxError(f"the XML is invalid: {expat.ErrorString(error.code)}", error.lineno) from None
    except ValueError:
        raise InvalidFileError("the encoding is invalid", 1) from None
    return next(iter(path[0].children), path[0])


def find_syntax_error(file: ConfigFile) -> XmlSyntaxError | None:
    """Return the error if a file has been read and is not well-formed XML, and None otherwise."""
    try:
        parse_file(file)
    except InvalidFileError as error:
        if isinstance(error, XmlSyntaxError) and file.text != UNREADABLE:
            return error
    return None


def _settings(file: ConfigFile) -> Iterator[Element]:
    for number, line in enumerate(file.text.split("\n"), start=1):
        if match := re.fullmatch(r"\s*(\w+)\s*=\s*([\w./-]*)\s*", line):
            yield Element(tag=match[1], file=file, line=number, text=match[2])
        elif line.strip()[:1] not in {"", "#", ";"}:
            raise InvalidFileError("this line is not a setting", number)

"""Finds the lines of pasted text at which another device may begin.

A boundary is only a candidate. ``read.split_devices`` parses the segments, and joins those of one device.
"""

import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from enum import Enum, auto

from ..outputs.base.text import Line, parse_heading, parse_prompt
from .linux.file_splitting import host_heading, shell_host, starts_host_file

UNNAMED = re.compile(r"switch|router|console|hp|h3c|hpe|huawei|dell|brocade|os10|telnet|vlan", re.IGNORECASE)
"""Matches the factory default host names that appear in the prompts of unnamed switches."""
_NAME = re.compile(r'\s*(?:hostname|sysname|switchname|(?:set system )?host-name) "?(?P<name>[^\s";]+)')
_HEADER = re.compile(
    r"\s?(?:Building configuration|[!]?Current configuration|Running configuration|!\s?Command: show run"
    r"|## Last (?:commit|changed)|(?:set )?version \d|ver \d|! ?(?:Software )?Version |config-file-header"
    r"|; .{0,40} Configuration Editor|# .{0,40} by RouterOS \d|!RANCID-CONTENT-TYPE)",
    re.IGNORECASE,
)
"""Matches a line that a switch prints at the start of its configuration."""
_BODY = re.compile(r"\s*(?:interfaces? |set interfaces |vlan \d|/interface )")
_COMMAND = re.compile(r"(?:sh|show?|dis|display|more|conf|configure|sys|system-view)\b|/export")
_SWITCH_LINE = re.compile(
    r"!|(?:no )?(?:hostname|switchname|vlan|set|feature|spanning-tree|ip igmp|interface(?! *\{)) \S"
    r"| ?(?:sysname|igmp-snooping)\b|/(?:interface|system|ip) |(?:system|interfaces|protocols|vlans) \{"
)
"""Matches a top-level line of a switch configuration that no network file of a host contains."""


class _Kind(Enum):
    SWITCH = auto()
    HOST = auto()


@dataclass(slots=True, kw_only=True)
class Segment:
    """Consecutive lines that come from one device. ``name`` is empty if nothing names the device."""

    lines: Sequence[Line] = ()
    name: str = ""
    heading: Line | None = None
    has_header: bool = False
    """Whether the lines include the start of a switch configuration."""
    has_body: bool = False
    kind: _Kind | None = None
    opening: str = ""
    """The first line of the first host file."""


def split_segments(lines: Sequence[Line]) -> Iterator[Segment]:
    """Split input wherever the device may change.

    A segment starts at a prompt or heading with another name, and between a host's text and a switch's. After
    a switch's interfaces or VLANs, it also starts at a configuration header or at another host name. Among
    unnamed host files, it starts where the opening line repeats.
    """
    start, segment = 0, Segment()
    last_prompt: int | None = None
    last_body = max((index for index, line in enumerate(lines) if _BODY.match(line.text)), default=0)
    for index, line in enumerate(lines):
        typed = parse_prompt(line.text)
        host, kind = _identify(lines, index)
        named = _NAME.match(line.text) if index < last_body else None
        configured = named["name"] if named and not UNNAMED.fullmatch(named["name"]) else ""
        is_header = index < last_body and _is_header(line.text)

        boundary = None
        if host and _is_other_device(segment, host, kind):
            boundary = index
        elif (segment.has_body and is_header) or (kind and segment.kind not in {None, kind}):
            boundary = index if last_prompt is None or typed is not None else last_prompt
        elif segment.name:
            if segment.has_body and configured and not is_same_host(configured, segment.name):
                boundary = index
        elif kind is _Kind.HOST and line.text == segment.opening:
            boundary = index
        if boundary is not None and boundary > start:
            segment.lines = lines[start:boundary]
            yield segment
            start, segment = boundary, Segment()

        if typed is not None:
            last_prompt = index
            kind = kind or segment.kind or (_Kind.HOST if host else None)
        elif line.text.strip():
            last_prompt = None
            segment.heading = line if host else segment.heading
            segment.opening = segment.opening or (line.text if kind is _Kind.HOST else "")
        segment.kind = kind or segment.kind
        segment.has_header |= is_header
        if segment.kind is not _Kind.HOST:
            segment.has_body |= _BODY.match(line.text if typed is None else typed.command) is not None
            host = configured or host
        segment.name = host or segment.name
    segment.lines = lines[start:]
    yield segment


def is_same_host(first: str, second: str) -> bool:
    """Return whether two host names refer to the same device.

    The comparison ignores the domain and uses only 20 characters, because IOS truncates the name in prompts
    to that length.
    """
    return first.partition(".")[0][:20].lower() == second.partition(".")[0][:20].lower()


def _identify(lines: Sequence[Line], index: int) -> tuple[str, _Kind | None]:
    """Return the name in a prompt or heading, and the kind of device that the line indicates."""
    text = lines[index].text
    typed = parse_prompt(text)
    if typed is None:
        return _heading_name(lines, index), _kind_of_line(text)
    if _COMMAND.match(typed.command):
        return "" if UNNAMED.fullmatch(typed.host) else typed.host, _Kind.SWITCH
    return shell_host(text) if typed.command else "", None


def _is_other_device(segment: Segment, host: str, kind: _Kind | None) -> bool:
    """Return whether a prompt or heading ends a segment. A switch's prompt can name the preceding text."""
    if segment.name:
        return not is_same_host(host, segment.name)
    return segment.kind is not None and kind is not segment.kind


def _kind_of_line(text: str) -> _Kind | None:
    if _SWITCH_LINE.match(text) or _is_header(text):
        return _Kind.SWITCH
    return _Kind.HOST if starts_host_file(text) else None


def _heading_name(lines: Sequence[Line], index: int) -> str:
    """Return the name in a heading that introduces a configuration or a prompt, or an empty string."""
    name = host_heading(lines[index].text)
    if not name or not parse_heading(name):
        return ""
    for position in range(index + 1, len(lines)):
        text = lines[position].text
        if _kind_of_line(text) or parse_prompt(text):
            return name
        if text and not text.startswith("#"):
            break
    return ""


def _is_header(text: str) -> bool:
    """Return whether a line marks the start of a device configuration.

    An indented ``version`` line does not count, because it belongs to a block such as the RIP configuration.
    """
    return _HEADER.match(text) is not None and (not text[0].isspace() or "," in text)

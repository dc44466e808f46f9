"""Splits input that contains the configurations of several switches, such as a terminal log."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence

from multicast_harness._internal.ingest.outputs.base.text import Line, parse_prompt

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


def split(lines: Sequence[Line]) -> Iterator[Sequence[Line]]:
    """Split input into switch configurations, and yield the lines of each configuration.

    Input with a single configuration is yielded whole. Once a switch's interfaces or VLANs have appeared, a
    new configuration starts at a prompt with a different host name, at a configuration header, or at a line
    that sets a different host name.
    """
    start, name, has_body = 0, "", False
    last_prompt: int | None = None
    last_body = max((index for index, line in enumerate(lines) if _BODY.match(line.text)), default=0)
    for index, line in enumerate(lines):
        typed = parse_prompt(line.text)
        host = typed.host if typed is not None and _COMMAND.match(typed.command) else ""
        if (named := _NAME.match(line.text)) is not None and index < last_body:
            host = named["name"]
        host = "" if UNNAMED.fullmatch(host) else host.lower()
        is_other = bool(host and name) and not _is_same_host(host, name)
        is_header = index < last_body and _is_header(line.text)
        if has_body and (is_header or is_other):
            boundary = index if last_prompt is None or not is_header else last_prompt
            yield lines[start:boundary]
            start, name, has_body = boundary, "", False
        name = host or name
        if typed is not None:
            last_prompt = index
        elif line.text.strip():
            last_prompt = None
        has_body = has_body or _BODY.match(line.text if typed is None else typed.command) is not None
    yield lines[start:]


def _is_header(text: str) -> bool:
    """Return whether a line marks the start of a device configuration.

    An indented ``version`` line does not count, because it belongs to a block such as the RIP configuration.
    """
    return _HEADER.match(text) is not None and (not text[0].isspace() or "," in text)


def _is_same_host(first: str, second: str) -> bool:
    """Return whether two host names refer to the same device.

    The comparison ignores the domain and uses only 20 characters, because IOS truncates the name in prompts
    to that length.
    """
    return first.partition(".")[0][:20] == second.partition(".")[0][:20]

"""Distinguishes a list of commands from a complete configuration."""

import re
from collections import Counter
from collections.abc import Sequence
from enum import Enum, auto

from ..outputs.base.terminal_cleanup import displayed_lines
from .markup import HEADER, TYPED, is_command, is_comment, split_prefix

_HOST_NAME = re.compile(r"(?:hostname|switchname|sysname|(?:set system )?host-name) |/system identity")
_SETTING = re.compile(
    r"(?:\S+# ?)?(?:(?:no )?(?:interface|vlan|ip|ipv6|spanning-tree|ntp|snmp-server|logging|username|feature)"
    r"|set|deactivate|system) [^{]*$|(?:\[\S+@\S+\] ?>? ?)?/(?:int|ip|system)\w*[ /]"
)
_BLOCK = re.compile(r"interface |vlan \d|/[\w /-]+$|end$|exit$|\}$")


class Content(Enum):
    """The kinds of text that a user may give as the new version of a configuration."""

    COMPLETE = auto()
    COMMANDS = auto()
    EXCERPT = auto()
    """Part of a saved configuration, which shows neither the whole new state nor what to remove."""


def classify_content(text: str, running: Sequence[str]) -> Content:
    """Decide whether a text replaces one of the ``running`` configurations or only contains changes.

    Text of any unknown kind counts as complete, because the comparison then reports it.
    """
    if has_header(text):
        return Content.COMPLETE
    lines = _significant(text)
    old = max(map(_significant, running), key=lambda other: (other & lines).total())
    is_typed = any(map(TYPED.match, lines - old))
    names_host = any(map(_HOST_NAME.match, lines))
    repeats_most = 2 * (old & lines).total() >= old.total()
    if is_typed:  # commands may also be appended to a copy of the configuration
        is_copy = repeats_most and (names_host or next(iter(lines)) in old)
        return Content.COMPLETE if is_copy or any(map(_HOST_NAME.match, old & lines)) else Content.COMMANDS
    # Without a host name or a header to miss, the old file is itself only an excerpt.
    is_old_complete = any(HEADER.match(line) or _HOST_NAME.match(line) for line in old)
    if names_host or repeats_most or not is_old_complete:
        return Content.COMPLETE
    settings = [line for line in lines if not (_BLOCK.match(line) and line in old)]
    repeated = [line for line in settings if line in old]
    if any(line.endswith("{") and line in old for line in lines):
        return Content.EXCERPT
    if not any(map(_SETTING.match, lines)):
        return Content.COMPLETE
    # A ticket states what changes, whereas a part of a saved configuration mostly repeats the old one.
    return Content.EXCERPT if 2 * len(repeated) > len(settings) or not settings else Content.COMMANDS


def has_header(text: str) -> bool:
    """Return whether a text has a line that a device prints at the start of its configuration."""
    return any(HEADER.match(line.strip()) for line in text.splitlines())


def _significant(text: str) -> Counter[str]:
    lines = [" ".join(split_prefix(line).text.split()) for line in displayed_lines(text)]
    settings = Counter(line for line in lines if line and (HEADER.match(line) or not is_comment(line)))
    # If a text has only comments, "#" may be a prompt.
    return settings or Counter(filter(is_command, (line.removeprefix("#").strip() for line in lines)))

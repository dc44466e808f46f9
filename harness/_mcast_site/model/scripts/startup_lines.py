"""Parser for the hooks of an interfaces file and the lines of a sysctl file, which a host runs at boot."""

from __future__ import annotations

import posixpath
import re
from collections.abc import Iterator
from dataclasses import dataclass
from functools import lru_cache
from typing import NamedTuple

from _mcast.secrets import HIDDEN
from .kernel_commands import KernelCommand, Subject, parse_shell_line, sysctl_assignment
from .shell_lines import CONDITIONAL, QUIET, split_commands, without_comment

SYSCTL_CONF = "/etc/sysctl.conf"
SYSCTL_LINK = "/etc/sysctl.d/99-sysctl.conf"
"""The link through which systemd reads ``SYSCTL_CONF``. Debian 13 no longer has it."""
_SYSCTL_FILE = re.compile(r"/etc/sysctl\.(?:conf|d/[^/]+\.conf)")
_HOOK = re.compile(r"\s*(?:pre-|post-)?(?P<phase>up|down)\s+")
_ASSIGNMENT = re.compile(r"(?P<prefix>\s*+(?![#;])-?/?(?P<key>[^=]+)=?\s*)(?P<value>.*)")


@dataclass(frozen=True, slots=True, kw_only=True)
class StartupLine:
    """A hook or an assignment, which extends from line ``number`` to line ``last``.

    ``prefix`` is the text before the commands of a hook, or before the value of an assignment. ``is_certain``
    is false if the commands depend on a condition or a variable, or if a part of the line is hidden.
    ``is_complete`` is false if ``commands`` omits a command that affects no traffic, other than ``true``.
    """

    number: int
    last: int
    prefix: str
    commands: tuple[KernelCommand, ...]
    is_teardown: bool = False
    is_certain: bool = True
    is_complete: bool = True

    @property
    def only_command(self) -> KernelCommand | None:
        """The command of a line that certainly runs just this command at boot, or else None."""
        is_plain = self.is_certain and self.is_complete and not self.is_teardown
        return self.commands[0] if is_plain and len(self.commands) == 1 else None


class SysctlValue(NamedTuple):
    """The value that a sysctl file assigns, and the number of its line."""

    value: str
    line: int


def is_sysctl_file(path: str) -> bool:
    """Return whether a host reads kernel settings from a path at boot."""
    return _SYSCTL_FILE.fullmatch(path) is not None


def boot_order(path: str) -> tuple[bool, str]:
    """Return a sort key for the sysctl files and the network files. The last assignment takes effect."""
    if path == SYSCTL_CONF:
        path = SYSCTL_LINK
    return (False, posixpath.basename(path)) if is_sysctl_file(path) else (True, path)


@lru_cache(maxsize=256)
def parse_startup_file(path: str, text: str) -> tuple[StartupLine, ...]:
    """Return the network assignments of a sysctl file, or the hooks of any other file."""
    if not is_sysctl_file(path):
        return tuple(_hooks(text))
    lines = (line for line in _assignments(text) if "=" in line.prefix)
    return tuple(line for line in lines if line.commands[0].target.startswith("net/"))


def read_sysctls(text: str) -> dict[str, SysctlValue]:
    """Return the last value of each sysctl in a file, by its path. A line without "=" has an empty value."""
    values = {}
    for line in _assignments(text):
        for path, value in line.commands[0].settings.items():
            values[path] = SysctlValue(value, line.number)
    return values


def _assignments(text: str) -> Iterator[StartupLine]:
    for number, line in enumerate(text.split("\n"), 1):
        if match := _ASSIGNMENT.match(line):
            command = sysctl_assignment(match["key"], without_comment(match["value"]))
            yield StartupLine(number=number, last=number, prefix=match["prefix"], commands=(command,))


def _is_true(words: list[str]) -> bool:
    return len(words) == 1 and posixpath.basename(words[0]) in {"true", ":"}


def _hooks(text: str) -> Iterator[StartupLine]:
    interface, last = "$IFACE", 0
    for statement in re.split(r"(?<!\\)\n", text):
        number, last = last + 1, last + 1 + statement.count("\n")
        words = statement.split()
        if words[:1] == ["iface"] and words[1:]:
            interface = words[1]
        start = _HOOK.match(statement)
        if start is None:
            continue
        code = without_comment(statement[start.end() :].replace("\\\n", " "))
        code = code.replace("${IFACE}", interface).replace("$IFACE", interface)
        # A quoted marker replaces a message or a comment. Any other may replace further commands.
        visible, hidden, _ = code.replace(f'"{HIDDEN}"', "hidden").partition(HIDDEN)
        commands = parse_shell_line(visible)
        has_script = any(command.subject is Subject.UNKNOWN for command in commands)
        if (hidden or "$" in visible) and not has_script:
            commands.append(KernelCommand(argv=("sh",), subject=Subject.UNKNOWN))
        written = [words for words in split_commands(QUIET.sub("", visible)) if not _is_true(words)]
        yield StartupLine(
            number=number,
            last=last,
            prefix=start[0],
            commands=tuple(commands),
            is_teardown=start["phase"] == "down",
            is_certain=not (hidden or "$" in visible or CONDITIONAL.search(visible)),
            is_complete=len(written) <= len(commands),
        )

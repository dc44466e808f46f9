"""Find the commands in a script, in the hooks of an interfaces file, in a unit or in udev's rules."""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator
from dataclasses import dataclass, replace

from .shell_lines import is_shell_script, runs_code
from .shell_syntax import ShellCommand, ShellScript, parse_shell_script, unparsed_script
from .startup_lines import parse_startup_file

_INTERFACES_FILE = re.compile(r"/etc/network/(?!if-[\w-]+\.d/|ifupdown2/).+")
_UNIT = re.compile(r".*/systemd/system/.+")
_UDEV_RULES = re.compile(r".*/udev/rules\.d/[^/]+\.rules")
_RULES_INTERPRETER = re.compile(rb"#![^\n]*\b(?:nft|ip6?tables-restore)\b")
"""Matches the first line of a rule set, which its tool loads as a whole."""
_STATEMENT = re.compile(rb"^(?![ \t]*[#;])(?:\\\n|[^\r\n])+", re.MULTILINE)
"""Matches a line that is not a comment, with its continuation lines."""
_START_SETTING = re.compile(rb"\s*ExecStart(?:Pre|Post)?\s*=")
_SHELL_CALL = re.compile(rb"""\b(?:ba|da)?sh -\w*c (?:\\\n|\s)*(?:'[^']*'|"(?:\\.|[^"\\])*")""", re.DOTALL)
_UDEV_ACTION = re.compile(rb"(?:^|,)[\s\\]*(?:RUN|PROGRAM|NAME|ATTR|SYSCTL)(?:\{[^}]*\})?\s*[+:]?=(?!=)")
_UDEV_SUBSYSTEM = re.compile(rb'\bSUBSYSTEM\s*==\s*"([\w|-]+)"')


@dataclass(frozen=True, slots=True)
class UdevRule(ShellCommand):
    """A rule that acts on a network device. Its ``slot`` is its end, where further keys can follow."""


def parse_program(content: bytes, *, is_sourced: bool) -> ShellScript | None:
    """Parse a file that a host executes, or that a shell reads. Return None for any other file."""
    if is_shell_script(content.decode("latin-1")) or (is_sourced and not content.startswith(b"#!")):
        return parse_shell_script(content)
    if _RULES_INTERPRETER.match(content):
        return ShellScript()
    return unparsed_script(content) if content.startswith((b"#!", b"\x7fELF")) else None


def parse_embedded_commands(path: str, content: bytes, *, may_be_code: bool = False) -> ShellScript:
    """Return the commands that a configuration file runs at boot, and that a condition may skip.

    A file in another format that ``may_be_code`` is opaque, unless it only assigns variables.
    """
    if _INTERFACES_FILE.fullmatch(path):
        return _join(_hooks(path, content))
    if _UNIT.fullmatch(path):
        return _join(_start_commands(content))
    if _UDEV_RULES.fullmatch(path):
        return _join(_udev_rules(content))
    script = parse_shell_script(content) if may_be_code else ShellScript()
    return unparsed_script(content) if script.commands or script.opaque_lines else ShellScript()


def _join(scripts: Iterable[tuple[range, ShellScript]]) -> ShellScript:
    """Combine independent statements. Each command gets all lines of its statement, which it depends on."""
    commands = []
    opaque: set[int] = set()
    for lines, script in scripts:
        commands += [replace(command, lines=lines) for command in script.commands]
        if script.opaque_lines:
            opaque.update(lines)
    return ShellScript(commands=tuple(commands), opaque_lines=frozenset(opaque))


def _statements(content: bytes) -> Iterator[tuple[range, re.Match[bytes]]]:
    """Yield the lines and the text of each statement."""
    number, position = 1, 0
    for statement in _STATEMENT.finditer(content):
        number += content.count(b"\n", position, statement.start())
        position = statement.start()
        yield range(number, number + statement[0].count(b"\n") + 1), statement


def _hooks(path: str, content: bytes) -> Iterator[tuple[range, ShellScript]]:
    hooks = {hook.number: hook for hook in parse_startup_file(path, content.decode("latin-1"))}
    for lines, statement in _statements(content):
        hook = hooks.get(lines.start)
        if hook and not hook.is_teardown:
            start = statement.start() + len(hook.prefix)
            yield lines, parse_shell_script(content[start : statement.end()], offset=start)


def _shell_calls(statement: re.Match[bytes]) -> Iterator[ShellScript]:
    """Parse the calls of ``sh -c`` in a statement of systemd or udev, which write ``$$`` for ``$``."""
    for call in _SHELL_CALL.finditer(statement[0]):
        code = re.sub(rb"\$\$(\w)", rb"$_\1", call[0]).replace(b"$$", b" $")  # The offsets must not change.
        yield parse_shell_script(code, offset=statement.start() + call.start())
    remainder = _SHELL_CALL.sub(b"", statement[0]).decode("latin-1")
    if runs_code(re.findall(r"""[^\s"'=\\]+""", remainder)):
        yield unparsed_script(statement[0])


def _start_commands(content: bytes) -> Iterator[tuple[range, ShellScript]]:
    for lines, statement in _statements(content):
        if _START_SETTING.match(statement[0]):
            for script in _shell_calls(statement):
                yield lines, script


def _udev_rules(content: bytes) -> Iterator[tuple[range, ShellScript]]:
    for lines, statement in _statements(content):
        subsystem = _UDEV_SUBSYSTEM.search(statement[0])
        if _UDEV_ACTION.search(statement[0]) and (subsystem is None or b"net" in subsystem[1].split(b"|")):
            for script in _shell_calls(statement):
                yield lines, script
            end = statement.start() + len(statement[0].rstrip(b", \t"))
            yield lines, ShellScript(commands=(UdevRule(lines, end),))

"""Find the files of a host that contain code, although their first line may name no interpreter."""

from __future__ import annotations

import posixpath
import re
from collections.abc import Collection, Iterator, Sequence

from _mcast.config.boot_software import without_comments
from .boot_files import SCRIPT_PATH, is_executed, list_commands
from .kernel_commands import KernelCommand
from .shell_lines import ANY_SHELL, INTERPRETERS
from .startup_lines import parse_startup_file

_CALL = re.compile(
    rf"(?:(?<![\w.-])(?:{ANY_SHELL}|{INTERPRETERS}|eval|awk(?= -f))"
    r"""|(?:^|[;&|({'"]|\b(?:then|do|else|up))[ \t]*(?:\.|source))(?![^\s"';)])"""
    r"""(?=["']?(?P<options>(?:[ \t]+[-+]\S*)*)[ \t<]*["']?(?P<operand>[^\s"';&|)]*))""",
    re.MULTILINE,
)
"""Matches a command that runs code, and captures its options and its first operand."""
_INCLUDE = re.compile(r"^[ \t]*source[ \t].*", re.MULTILINE)
"""Matches a line with which an interfaces file includes others."""
_INLINE_CODE = re.compile(r" -[a-z]*c$| -m$")
_DATA_SUFFIXES = (".conf", ".cfg", ".ini", ".json", ".yaml", ".yml", ".toml", ".xml", ".list", ".txt", ".pem")


def sourced_files(files: Sequence[tuple[str, str]]) -> set[str]:
    """Return the paths that a shell certainly reads as code. ``files`` holds the paths and the texts."""
    paths = set()
    for path, text in files:
        if path.endswith(".sh"):
            paths.add(path)
        if text.startswith("#!"):
            for command in list_commands(path, text):
                if command.argv[0] in {".", "source"}:
                    paths.update(command.argv[1:2])
    return paths


def interpreted_files(files: Sequence[tuple[str, str]], executables: Collection[str]) -> set[str]:
    """Return the paths that a shell or another interpreter may run.

    A shell also runs an executable file without an interpreter line. An unknown program may run any file in
    its arguments, unless the suffix of the file is that of a data format.
    """
    places: set[str] = set()
    arguments: set[str] = set()
    for path, text in files:
        code = without_comments(text.replace("\\\n", " "))
        if path.startswith("/etc/network/interfaces"):
            code = _INCLUDE.sub("", code)
        places.update(_operands(path, code))
        for command in _commands(path, text):
            if command.may_run_arguments:
                arguments.update(SCRIPT_PATH.findall(" ".join(command.argv[1:]).partition(" > ")[0]))
        places.update(named for named in SCRIPT_PATH.findall(code) if named in executables)
    plain = [path for path, text in files if not text.startswith("#!")]
    code_files = {path for path in plain if path in arguments and not path.endswith(_DATA_SUFFIXES)}
    return code_files | {path for path in plain if path in places or posixpath.dirname(path) in places}


def _commands(path: str, text: str) -> Iterator[KernelCommand]:
    """Yield the commands of a script, a unit or a udev rule, or else those in the hooks of a file."""
    if text.startswith("#!") or path.endswith(".sh") or is_executed(path):
        yield from list_commands(path, text)
    else:
        for line in parse_startup_file(path, text):
            yield from line.commands


def _operands(path: str, code: str) -> Iterator[str]:
    """Yield the files that a caller runs. If it computes a name, each file or folder in its text counts."""
    for call in _CALL.finditer(code):
        operand = call["operand"]
        if re.fullmatch(r"/(?!dev/)[\w./-]+", operand):
            yield operand
        elif not _INLINE_CODE.search(call["options"]) or operand.startswith(("$", "`")):
            yield from SCRIPT_PATH.findall(code)
            if re.search(r"\$\{?(?:0|BASH_SOURCE)", code):
                yield posixpath.dirname(path)

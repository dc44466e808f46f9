"""Split a shell command line into commands and words, without running or expanding anything."""

from __future__ import annotations

import re
import shlex
from collections.abc import Sequence
from contextlib import suppress

QUIET = re.compile(r"[0-9&]*>{1,2} ?/dev/null|2>&1")
TEE = re.compile(r"\| ?(?:sudo )?(?:/usr)?(?:/bin/)?tee (?:-a )?")
CONDITIONAL = re.compile(
    r"(?:^|[;&|(] ?)(?:\[|test|if|while|false)\s|\|\|(?! ?(?:\S*/)?(?:true|:|exit 0)(?!\w))"
)
SHELLS = frozenset({"sh", "bash", "dash"})
ANY_SHELL = r"(?:a|ba|da|k|z)?sh|\$\{?(?:SHELL|BASH)\}?"
INTERPRETERS = (
    r"(?:python|pypy|perl|ruby|php|lua|tclsh)[\d.]*|nodejs|expect|pwsh|fish|t?csh|\$\{?(?:PYTHON|PERL)\w*\}?"
)
_SCRIPT_ARGUMENTS = re.compile(r"(?:[-+][aefnuvx]*(?:o \w+)? |--\w* )*(?![-+<]|/dev/)\S")
"""Matches the start of the arguments with which a shell reads its code from a file."""
_PROGRAM_ARGUMENTS = re.compile(r"(?:-[BIOSTWfmqsuw]+ )*(?![-<]|/dev/)\S")
"""Matches the start of the arguments with which another interpreter runs a file or an installed module."""
_AWK_COMMAND = re.compile(r"\bsystem ?\(|\bprintf?\b[^;}]*(?<!\|)\|(?!\|)|\| ?getline")
_CODE_OPTION = re.compile(r"-[a-z]*c|--command(?:=.*)?", re.DOTALL)
_WITH_CODE_OPTION = frozenset({"su", "runuser", "sg", "flock", "script"})
_WITH_CODE = frozenset({"eval", "at", "batch", "watch", "parallel"})
_INTERPRETER = re.compile(r"#![ \t]*(?:\S*/env[ \t]+(?:-S[ \t]+)?)?(\S+)")
_COMMAND = re.compile(r"""(?:"[^"]*"|'[^']*'|\\;|[^;&|])+""")
_QUOTING = re.compile(r"""["']|\\;""")
_CODE = re.compile(r"""(?:"[^"]*"|'[^']*'|(?<=\S)#|[^#])*""")
_BEFORE = frozenset({"then", "sudo", "(", "{", "exec"})
_REDIRECTION = re.compile(r"(?:(?<!\S)\d)?>>?")
"""Matches a redirection. A digit directly before it is a file descriptor, and not an argument."""

_LITERAL = r"""[^\s;&|()<>'"`\\$]"""
_WORD = rf"""(?:{_LITERAL}|"{_LITERAL}*"|'{_LITERAL}*')+"""
_PROGRAM = (
    r"(?:(?!(?:sudo|exec|exit|then|\w*sh) )[\w:-]+|(?:/usr)?/bin/(?:echo|printf|sleep|true|ip|ovs-vsctl)"
    r"|(?:/usr)?/sbin/(?:ip|bridge|brctl|ifconfig|route|ethtool|modprobe|sysctl))"
)
_OUTPUT = rf"(?:(?<!\d)| )>>? ?{_WORD}| ?\| ?tee {_WORD}(?: > ?/dev/null)?"
_SIMPLE = rf"{_PROGRAM}(?: {_WORD})*(?:{_OUTPUT})?(?: 2> ?/dev/null| 2>&1)?"
_SEPARATOR = r" ?(?:;|&&) ?"
_GROUP = rf"(?:{_SIMPLE}|\( ?{_SIMPLE}(?:{_SEPARATOR}{_SIMPLE})* ?\))"
_PLAIN = rf"{_GROUP}(?:{_SEPARATOR}{_GROUP})*(?: ?\|\| ?(?:(?:/bin/)?true|:|exit 0)|;)?"
_SHELL_CALL = re.compile(r"""(?:/bin/)?(?:ba)?sh -c (?:"([^"]*)"|'([^']*)')""")
FALLIBLE_PROGRAMS = ("ethtool", "resolvconf", "resolvectl")
"""The harmless programs whose success depends on the card or on a service."""
_AFTER_FALLIBLE = re.compile(rf"\b(?:{'|'.join(FALLIBLE_PROGRAMS)}) [^;]*&&")
_FINAL_SUCCESS = re.compile(r"(?:(?:\|\||;)\s*(?:(?:\S*/)?true|:|exit 0)|&)[\s;)]*$")
_INTERFACE_VARIABLE = re.compile(r"('[^']*')|\$IFACE\b|\$\{IFACE\}")


def is_shell_script(text: str) -> bool:
    """Return whether the first line of a file names a Bourne shell as its interpreter."""
    interpreter = _INTERPRETER.match(text)
    return interpreter is not None and interpreter[1].rpartition("/")[2] in SHELLS


def runs_code(words: Sequence[str]) -> bool:
    """Return whether a command, or one that it wraps, runs code from its arguments or its input."""
    for index, word in enumerate(words):
        program, arguments = word.rpartition("/")[2], words[index + 1 :]
        is_shell = re.fullmatch(ANY_SHELL, program) or (index == 0 and program in {".", "source"})
        if is_shell and not _SCRIPT_ARGUMENTS.match(" ".join(arguments)):
            return True
        if re.fullmatch(INTERPRETERS, program) and not _PROGRAM_ARGUMENTS.match(" ".join(arguments)):
            return True
        if program.endswith("awk") and _AWK_COMMAND.search(" ".join(arguments)):
            return True
        if program in _WITH_CODE_OPTION and any(map(_CODE_OPTION.fullmatch, arguments)):
            return True
    return not _WITH_CODE.isdisjoint(word.rpartition("/")[2] for word in words[:1])


def is_plain(code: str) -> bool:
    """Return whether the shell certainly runs each command of a hook, and expands nothing but $IFACE."""
    code = " ".join(code.split())
    if call := _SHELL_CALL.fullmatch(code):
        code = call[1] or call[2] or ""
    if _AFTER_FALLIBLE.search(code):
        return False
    return re.fullmatch(_PLAIN, _INTERFACE_VARIABLE.sub(lambda match: match[1] or "name", code)) is not None


def ignores_failure(code: str) -> bool:
    """Return whether a command line has the exit status 0 even if its commands fail."""
    return _FINAL_SUCCESS.search(code) is not None


def without_comment(line: str) -> str:
    """Return the part of a line that precedes its comment."""
    code = _CODE.match(line)
    return code[0] if code else ""


def split_commands(text: str) -> list[list[str]]:
    """Return the words of each command on a shell command line."""
    commands = []
    for part in _COMMAND.findall(text):
        words = _words(part)
        if words[1:2] == ["-c"] and words[0].rpartition("/")[2] in SHELLS:
            commands += split_commands(" ".join(words[2:]))
        elif words:
            commands.append(words)
    return commands


def _words(part: str) -> list[str]:
    spaced = _REDIRECTION.sub(" > ", part)
    words = spaced.split()
    if _QUOTING.search(part):
        with suppress(ValueError):  # The closing quote is hidden.
            words = shlex.split(spaced)
    words = [word.strip("()") if len(word) > 1 else word for word in words if word != ")"]
    while words and (words[0] in _BEFORE or not words[0]):
        words.pop(0)
    return words if "{" in words else [word for word in words if word != "}"]

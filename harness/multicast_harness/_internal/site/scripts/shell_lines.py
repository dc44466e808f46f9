"""Split a shell command line into commands and words, without running or expanding anything."""

from __future__ import annotations

import re
import shlex
from contextlib import suppress

QUIET = re.compile(r"[0-9&]*>{1,2} ?/dev/null|2>&1")
TEE = re.compile(r"\| ?(?:sudo )?(?:/usr)?(?:/bin/)?tee (?:-a )?")
CONDITIONAL = re.compile(
    r"(?:^|[;&|(] ?)(?:\[|test|if|while|false)\s|\|\|(?! ?(?:\S*/)?(?:true|:|exit 0)(?!\w))"
)
SHELLS = frozenset({"sh", "bash", "dash"})
_COMMAND = re.compile(r"""(?:"[^"]*"|'[^']*'|\\;|[^;&|])+""")
_QUOTING = re.compile(r"""["']|\\;""")
_CODE = re.compile(r"""(?:"[^"]*"|'[^']*'|(?<=\S)#|[^#])*""")
_BEFORE = frozenset({"then", "sudo", "(", "{", "exec"})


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
    spaced = part.replace(">", " > ")
    words = spaced.split()
    if _QUOTING.search(part):
        with suppress(ValueError):  # The closing quote is hidden.
            words = shlex.split(spaced)
    words = [word.strip("()") if len(word) > 1 else word for word in words if word != ")"]
    while words and (words[0] in _BEFORE or not words[0]):
        words.pop(0)
    return words if "{" in words else [word for word in words if word != "}"]

"""Parser for the routes, rules and other kernel entries that a host's network files add at startup."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass

from .commands import split_commands

_TOOLS = frozenset({"ip", "bridge", "tc"})
_VERBS = frozenset({"add", "append", "prepend", "replace"})
_TEARDOWN = frozenset({"down", "pre-down", "post-down"})


@dataclass(frozen=True, slots=True, kw_only=True)
class AddedEntry:
    """An entry that ``tool`` adds. ``kind`` holds the words before the verb, such as route."""

    tool: str
    kind: tuple[str, ...]
    arguments: frozenset[str]
    """The words after the verb. Host routes have no prefix length."""


def added_entries(line: str) -> Iterator[AddedEntry]:
    """Yield the entries that a line adds with a hook command, or by specifying a gateway."""
    commands = split_commands(line.partition("#")[0])
    for words in commands if commands and commands[0][0] not in _TEARDOWN else ():
        names = [word.rpartition("bin/")[2].removesuffix("/32") for word in words]
        start = next((index for index, name in enumerate(names) if name in _TOOLS), len(names))
        verb = next((index for index in range(start, len(names)) if names[index] in _VERBS), None)
        if names[0] == "gateway":
            yield AddedEntry(tool="ip", kind=("route",), arguments=frozenset({"default", *names[1:]}))
        elif verb is not None:
            kind, arguments = tuple(names[start + 1 : verb]), frozenset(names[verb + 1 :])
            yield AddedEntry(tool=names[start], kind=kind, arguments=arguments)

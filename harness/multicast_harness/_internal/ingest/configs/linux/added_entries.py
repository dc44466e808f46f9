"""Parser for the routes, rules and other kernel entries that a host's network files add at startup."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass

from multicast_harness._internal.secrets.files import is_hook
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


def object_name(word: str) -> str:
    """Return the full name of an object of ``ip``, which accepts any prefix. Other words are unchanged."""
    for name in ("route", "rule", "neighbour"):
        if word and name.startswith(word.replace("neighbor", "neighbour")):
            return name
    return word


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
            kind = tuple(map(object_name, names[start + 1 : verb]))
            arguments = frozenset(names[verb + 1 :])
            yield AddedEntry(tool=names[start], kind=kind, arguments=arguments)


def hook_commands(line: str) -> list[list[str]]:
    """Return the words of each command in a line, apart from its comment and ``true``."""
    return [words for words in split_commands(line.partition("#")[0]) if words != ["true"]]


def mentions_neighbour(line: str, address: str) -> bool:
    """Return whether any command of a line changes the neighbour entry for an address."""
    return any(_changes_neighbour(words, address) for words in hook_commands(line))


def is_neighbour_hook(line: str, address: str) -> bool:
    """Return whether a line is a complete hook that only changes the neighbour entry for an address."""
    commands = hook_commands(line)
    is_complete = is_hook(line) and not line.endswith("\\")
    return is_complete and bool(commands) and all(_changes_neighbour(words, address) for words in commands)


def _changes_neighbour(words: list[str], address: str) -> bool:
    names = {object_name(word.rpartition("bin/")[2]) for word in words}
    return address in names and ("arp" in names or {"ip", "neighbour"} <= names)

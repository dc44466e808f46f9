"""Interprets the commands of Junos's configuration mode, in tickets and in pasted sessions.

The interpreter follows the hierarchy level, completes abbreviations, and resolves a command into absolute
statement paths. Its callers store the statements, and must report each command that they cannot apply.
"""

import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass

from _mcast.text import complete

StatementPath = tuple[str, ...]
NAVIGATION = "(navigation)"
"""The verb of a command or a banner that has only changed the hierarchy level."""
EDITING_VERBS = ("set", "delete", "deactivate", "activate")
BANNER = re.compile(r"(?:\{[\w:.-]+\})?\s*\[edit(?P<path>(?: [^\[\]]*)?)\]")
_VERBS = (
    *EDITING_VERBS,
    *("edit", "top", "up", "exit", "quit", "commit", "configure", "rename", "copy", "insert", "wildcard"),
    *("rollback", "show", "run", "annotate", "status", "save"),
)
_KEYWORDS = {
    r"": ("interfaces", "vlans", "protocols", "system"),
    r"interfaces (?!interface-range)\S+": ("unit", "description", "disable", "ether-options"),
    r"interfaces \S+ unit \d+": ("family", "description", "disable"),
    r"interfaces .* family": ("ethernet-switching",),
    r"interfaces .* ethernet-switching": ("vlan", "interface-mode", "port-mode"),
    r"interfaces .* ethernet-switching vlan": ("members",),
}
"""Maps a hierarchy level to the keywords that may be abbreviated at that level."""
_ABBREVIATIONS = {word[:end] for words in _KEYWORDS.values() for word in words for end in range(1, len(word))}
_UNIT = re.compile(r"(?P<port>[\w/:-]+)\.(?P<unit>\d+)")
_WORD = re.compile(r'"(?:[^"\\]|\\.)*"|"[^"]*$|[^\s"]+')
_WITH_VALUE = re.compile(
    r"description|interface-mode|l3-interface|mtu|native-vlan-id|port-mode|vlan-id|vlan-range"
)


@dataclass(frozen=True, slots=True)
class JunosCommand:
    """A command with its complete ``verb``, the ``rest`` of its text, and the ``level`` at which it acts."""

    verb: str
    rest: str
    level: StatementPath

    @property
    def words(self) -> tuple[str, ...]:
        """The words after the verb."""
        return split_words(self.rest)

    def path(self, words: Sequence[str]) -> StatementPath:
        """Return the absolute path of a statement, with abbreviations and ``ge-0/0/1.0`` written in full."""
        path = self.level
        for word in words:
            if path == ("interfaces",) and (unit := _UNIT.fullmatch(word)):
                path += (unit["port"], "unit", unit["unit"])
            elif word in _ABBREVIATIONS:
                levels = (each for level, each in _KEYWORDS.items() if re.fullmatch(level, " ".join(path)))
                path += (complete(word, next(levels, ())) or word,)
            else:
                path += (word,)
        return path

    def statements(self) -> Iterator[StatementPath]:
        """Yield one path for each option of the command, and for each value in a bracketed list."""
        path = self.path(self.words)
        if not path:
            return
        for option in _split_options(path):
            start, values = _split_values(option)
            yield from ((*start, value) for value in values)


class JunosSession:
    """The hierarchy levels that a user has entered."""

    def __init__(self) -> None:
        self._levels: list[StatementPath] = [()]

    @property
    def level(self) -> StatementPath:
        """The current hierarchy level."""
        return self._levels[-1]

    def interpret(self, text: str) -> JunosCommand:
        """Perform the navigation in a command or a banner, and return what remains to be applied."""
        first, _, rest = text.strip().partition(" ")
        command = JunosCommand(complete(first, _VERBS) or first, rest.strip(), self.level)
        match command.verb, command.words:
            case _ if banner := BANNER.fullmatch(text.strip()):
                self._levels.append(split_words(banner["path"]))
            case "edit", words:
                self._levels += [command.path(words)] if words else []
            case "top", ():
                self._levels = [()]
            case "top", (word, *_) if complete(word, _VERBS) != "top":
                return self._at_top(rest)
            case "up", () | (_,) if rest.isdecimal() or not rest:
                self._up(int(rest[:2] or 1))
            case "exit" | "quit", () | ("configuration-mode",):
                self._levels = self._levels[:-1] if self._levels[1:] and not rest else [()]
            case _:
                return command
        return JunosCommand(NAVIGATION, "", self.level)

    def _at_top(self, text: str) -> JunosCommand:
        """Interpret the command after ``top``. Unless it is ``edit``, the hierarchy level stays the same."""
        levels, self._levels = self._levels, [()]
        command = self.interpret(text)
        self._levels = self._levels if self.level else levels
        return command

    def _up(self, count: int) -> None:
        path = self.level
        for _ in range(count):
            # A keyword and its identifier, such as "unit 0", form a single level.
            is_pair = len(path) > 2 and path[-2] in {"unit", "family", "interface", "vlan", "term", "filter"}
            path = path[: -2 if is_pair or path[-2:-1] == ("interface-range",) else -1]
        self._levels.append(path)


def split_words(text: str) -> tuple[str, ...]:
    """Split a Junos command into words. A quoted string is one word, without its quotes."""
    return tuple(unquoted(word) for word in _WORD.findall(text))


def unquoted(word: str) -> str:
    """Return a word without its quotes."""
    return word.strip('"') if word.startswith('"') else word


def _split_options(path: tuple[str, ...]) -> Iterator[tuple[str, ...]]:
    """Split a Junos command that sets several options into one statement path per option.

    The options are at the same hierarchy level, and a new option starts after each value.
    """
    ends = (at for at, word in enumerate(path[:-2]) if at > 1 and _WITH_VALUE.fullmatch(word))
    at = next(ends, None)
    if at is None:
        yield path
    else:
        yield path[: at + 2]
        yield from _split_options((*path[:at], *path[at + 2 :]))


def _split_values(path: tuple[str, ...]) -> tuple[tuple[str, ...], tuple[str, ...]]:
    """Split a statement path into its keywords and its values.

    The values are the last word or a bracketed list.
    """
    if path[-1].endswith("]") and (at := next((n for n, word in enumerate(path) if word[0:1] == "["), 0)):
        values = " ".join(path[at:]).strip("[] ").split()
        return path[:at], tuple(values)
    return path[:-1], path[-1:]

"""Syntax parser that builds one tree from a Junos configuration in either notation.

Commands such as ``set`` contain complete paths. In the curly-brace notation, nested blocks form the path. A
banner (``[edit protocols]``) or a command at a prompt (``show igmp-snooping``) sets the path prefix for the
lines after it. ``junos_commands`` interprets the commands. The syntax follows the Junos CLI user guide and
the output of ``show configuration``, including ``| display set``.
"""

import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field

from _mcast_site.ingest.outputs.base.text import Line
from ..base.line_coverage import SECOND_CONFIGURATION, LineCoverage
from .junos_commands import (
    BANNER,
    EDITING_VERBS,
    NAVIGATION,
    JunosCommand,
    JunosSession,
    split_words,
    unquoted,
)
from .junos_tree import JunosNode

_ROLE = re.compile(r"^\{[\w-]+(?::[\w-]+)?\}$")
"""Matches the routing engine role printed above the prompt, such as ``{master:0}``."""
_PROMPT = re.compile(r"^[\w.-]+@[\w.-]+(?P<mode>[>#%]) ?(?P<command>.*)$")
_WALK = re.compile(r"^(?:show configuration\b.*|edit [^;{]*|top(?: [^;{]*)?|up(?: \d+)?|exit)$")
"""Matches Junos CLI navigation commands, such as ``edit`` and ``top``, that were pasted without a prompt."""
_SESSION = re.compile(r"configure(?: private| exclusive)?$|commit(?: [^;{]*)?$")
_WITHOUT_EFFECT = re.compile(r"|annotate|commit|configure|help|(?:un)?protect|run|save|status")
_COMMENT = re.compile(r'^((?:[^"#]|"[^"]*")*?) #.*')
_COMPARED = re.compile(r"^[+-] ")
"""Matches the added and removed lines of ``show | compare``."""
_REMOVAL = 'the removals of "show | compare" are not applied; give the resulting configuration'
_SETTING = re.compile(r"^(?:set|delete|deactivate|activate|insert|rename|copy|annotate|protect|unprotect) ")
_TOKEN = re.compile(r'"(?:[^"\\]|\\.)*"|".*$|/\*|#.*$|<[^<>\s]*>|[{};]|[^\s{};"]+')
_TAGS = frozenset(("inactive:", "active:", "replace:", "delete:", "protect:", "unprotect:"))
_MAX_DEPTH = 60
"""The maximum number of words in a Junos statement path. Real statements have fewer than half as many."""
_MAX_STRING_LINES = 200
"""The maximum number of lines in a quoted string."""
_PROTOCOL_KEYWORDS = frozenset(("igmp", "igmp-snooping", "mld", "mld-snooping", "pim"))
_TOPS = re.compile(
    r"bridge-domains|ethernet-switching-options|forwarding-options|groups|interfaces|protocols"
    r"|routing-instances|routing-options|system|vlans"
)
_HOLD_TOPS = {("groups",), ("logical-systems",), ("routing-instances",)}
"""The Junos hierarchies in which top-level keywords can be nested."""
_PORT = re.compile(r"^(?:(?:ge|xe|et|fe|mge)-\d+/\d+/\d+|(?:ae|reth)\d+|irb|vlan|lo0|me0|vme|fxp0|em0)$")


@dataclass(slots=True, kw_only=True)
class _Reader:
    """The state of the Junos parser: the configuration tree built so far and the current position in that
    tree.
    """

    coverage: LineCoverage
    root: JunosNode = field(default_factory=lambda: JunosNode(word=""))
    session: JunosSession = field(default_factory=JunosSession)
    shown: tuple[str, ...] = ()
    """The hierarchy path of the configuration section that the input is currently displaying."""
    blocks: list[tuple[str, ...]] = field(default_factory=list)
    words: list[str] = field(default_factory=list)
    """The tokens that have been read so far for the current Junos statement, which is not yet terminated."""
    opened_list: int = -1
    """The index of the token that starts the current bracketed list in a Junos statement (``words``).

    The value is negative when the parser is not inside a list.
    """
    in_comment: bool = False
    closers: list[Line] = field(default_factory=list)
    """The lines that contain a closing brace or a comment.

    Such a line has no influence on multicast unless it also contains a statement.
    """
    settings: set[int] = field(default_factory=set)
    """The line numbers of all lines that contain a configuration statement."""
    is_at_end: bool = False
    """Whether the parser has reached the configuration of another switch in the same input."""

    # --- commands -------------------------------------------------------------------------------------------

    def command(self, line: Line, text: str) -> None:
        """Handle a banner, or a command of the configuration mode."""
        command = self.session.interpret(_COMMENT.sub(r"\1", text))
        if command.verb in EDITING_VERBS:
            self._edit(command, line)
        elif command.verb == "show":
            words = split_words(command.rest.partition("|")[0])
            self._begin(line, words[1:] if words[:1] == ("configuration",) else command.path(words))
        elif command.verb == NAVIGATION or _WITHOUT_EFFECT.fullmatch(command.verb):
            self._begin(line, self.session.level)
        else:
            name = f"the {command.verb}" if command.verb in {"rename", "copy"} else "this"
            self.coverage.mark_not_understood(line, f"{name} command is not supported")

    def at_prompt(self, line: Line, text: str, *, configures: bool) -> None:
        """Handle a command at a prompt. Outside the configuration mode, it can only display statements."""
        if configures or _SETTING.match(text):
            self.command(line, text)
            return
        words = split_words(text.partition("|")[0])
        self._begin(line, words[2:] if words[:2] == ("show", "configuration") else ())

    def is_absolute(self, text: str) -> bool:
        """Return whether a command without a prompt starts at the top, as those of ``display set`` do."""
        first, level = "".join(split_words(text)[1:2]), self.session.level[:1]
        return (first,) == level or (_TOPS.fullmatch(first) is not None and level not in _HOLD_TOPS)

    def _begin(self, line: Line, shown: tuple[str, ...]) -> None:
        self.shown = shown
        self.blocks.clear()
        self._end()
        if self.shown and len(self.shown) < _MAX_DEPTH:
            self._node(self.shown).openers.append(line)
        else:
            self.coverage.mark_irrelevant(line)

    def _edit(self, command: JunosCommand, line: Line) -> None:
        if len(command.level) + len(command.words) > _MAX_DEPTH:
            return
        for path in command.statements():
            if command.verb == "set":
                self.put(path, line)
            else:
                self._alter(command.verb, path, line)

    def _alter(self, verb: str, path: tuple[str, ...], line: Line) -> None:
        above = self.root
        for word in path[:-1]:
            found = above.children.get(word)
            if found is None:
                return
            above = found
        if verb == "delete":
            if above.drop(path[-1], self.coverage):
                self.coverage.mark_used(line)
        elif path[-1] in above.children:
            above.children[path[-1]].is_off = verb == "deactivate"
            self.coverage.mark_used(line)

    # --- curly-brace notation -------------------------------------------------------------------------------

    def curly(self, line: Line, text: str) -> None:
        """Parse a line in curly-brace notation."""
        for match in _TOKEN.finditer(text):
            word = match[0]
            if self.in_comment:
                self.in_comment = "*/" not in word
            elif word == "/*":
                self.in_comment = True
                self.closers.append(line)
            elif word.startswith("#"):
                self.closers.append(line)
            elif word in {"{", "}", ";"}:
                self._mark(word, line)
            else:
                self._word(word)
        if self.opened_list < 0:
            self.words.clear()  # discard an unterminated statement

    def _word(self, word: str) -> None:
        if word.startswith("[") and self.opened_list < 0:
            self.opened_list = len(self.words)
            word = word[1:]
        if self.opened_list >= 0 and word.endswith("]"):
            word = word[:-1]
        if word:
            self.words.append(unquoted(word))

    def _mark(self, mark: str, line: Line) -> None:
        block = self.blocks[-1] if self.blocks else self.shown
        if mark == "}":
            if self.blocks:
                self.blocks.pop()
            self.closers.append(line)
        elif self.words:
            tags = [word for word in self.words if word in _TAGS]
            words = [word for word in self.words if word not in _TAGS] if tags else self.words
            if not self.blocks:
                words = self._complete_path(words)
            self._statement(block, words, tags, line, opens=mark == "{")
        elif mark == "{":
            self.blocks.append(block)
        self._end()

    def _complete_path(self, words: list[str]) -> list[str]:
        """Add the missing top-level keyword to a statement from a pasted Junos configuration fragment.

        A statement that starts with a protocol name gets the prefix ``protocols``, and a statement that
        starts with a port name gets ``interfaces``. If the fragment's hierarchy path is already known, no
        prefix is added, and a leading keyword that repeats the end of that path is removed.
        """
        if self.shown:
            return words[1:] if words[0] == self.shown[-1] and len(words) > 1 else words
        if words[:1] and words[0] in _PROTOCOL_KEYWORDS:
            return ["protocols", *words]
        return ["interfaces", *words] if words[:1] and _PORT.match(words[0]) else words

    def _statement(
        self, block: tuple[str, ...], words: Sequence[str], tags: Sequence[str], line: Line, *, opens: bool
    ) -> None:
        at = self.opened_list if 0 <= self.opened_list < len(words) else len(words) - 1
        before = (*block, *words[:at])
        if opens:
            self.blocks.append((*block, *words)[:_MAX_DEPTH])
        if len(before) >= _MAX_DEPTH:
            self.coverage.mark_not_understood(line, "this statement is nested too deeply")
            return
        for value in words[at:]:
            path = (*before, value)
            if "replace:" in tags or "delete:" in tags:
                self._node(path[:-1]).drop(value, self.coverage)
            if "delete:" not in tags:
                self.put(path, line, opens=opens)
            if "inactive:" in tags:
                self._node(path).is_off = True

    def _end(self) -> None:
        self.words = []
        self.opened_list = -1

    # --- the tree -------------------------------------------------------------------------------------------

    def put(self, path: tuple[str, ...], line: Line, *, opens: bool = False) -> None:
        """Add a statement path to the configuration tree.

        Stop parsing if the statement shows that a second configuration has started.
        """
        above = self._node(path[:-1])
        if (path[0] == "version" and above.children) or (
            path[:-1] == ("system", "host-name") and above.children and path[-1] not in above.children
        ):
            self.is_at_end = True
            self.coverage.mark_not_understood(line, SECOND_CONFIGURATION)
            return
        if not opens:
            above.clear_old_value(path[-1], self.coverage)
        node = above.child(path[-1])
        (node.openers if opens else node.lines).append(line)
        self.settings.add(line.number)

    def finish(self) -> None:
        """Mark the lines that contain only punctuation or comments as having no influence."""
        for line in self.closers:
            if line.number not in self.settings:
                self.coverage.mark_irrelevant(line)

    def _node(self, path: Sequence[str]) -> JunosNode:
        node = self.root
        for word in path:
            node = node.child(word)
        return node


def tree(coverage: LineCoverage) -> JunosNode:
    """Parse a Junos configuration into a tree.

    Lines without influence are marked in ``LineCoverage`` immediately. The lines in the tree get their status
    later.
    """
    reader = _Reader(coverage=coverage)
    for line in _without_texts(coverage):
        if reader.is_at_end:
            break
        text = line.text.strip()
        if not text or reader.in_comment:
            reader.curly(line, text)
            reader.closers.append(line)
        elif BANNER.fullmatch(text) or _WALK.match(text):
            reader.command(line, text)
        elif _ROLE.match(text) or _SESSION.match(text) or text.startswith("#"):
            coverage.mark_irrelevant(line)
        elif (prompt := _PROMPT.match(text)) is not None:
            reader.at_prompt(line, prompt["command"].strip(), configures=prompt["mode"] == "#")
        elif _SETTING.match(text) and text[-1] not in "{;":
            reader.command(line, f"top {text}" if reader.is_absolute(text) else text)
        elif reader.session.level and _COMPARED.match(text):
            if text[0] == "+":
                reader.curly(line, text[1:])
            else:
                coverage.mark_not_understood(line, _REMOVAL)
        else:
            reader.curly(line, text)
    reader.finish()
    return reader.root


def _without_texts(coverage: LineCoverage) -> Iterator[Line]:
    """Yield the configuration lines with multi-line quoted strings removed.

    A statement that contains such a string is collapsed into one line.
    """
    lines, at = coverage.lines, 0
    while at < len(lines):
        line = lines[at]
        at += 1
        if _is_open(line.text) and (end := _end_of_text(lines, at)):
            before, after = line.text.rpartition('"')[0], lines[end].text.rpartition('"')[2]
            line = Line(number=line.number, text=f'{before}"..."{after}')
            for continuation in lines[at : end + 1]:
                coverage.mark_continuation(continuation, line)
            at = end + 1
        yield line


def _end_of_text(lines: Sequence[Line], at: int) -> int:
    """Return the index of the line that closes a multi-line quoted string.

    Return 0 if another statement appears before the closing quote.
    """
    for number in range(at, min(at + _MAX_STRING_LINES, len(lines))):
        text = lines[number].text.strip()
        if _is_open(text):
            return number
        if text.endswith((";", "{", "}")) or _SETTING.match(text):
            return 0
    return 0


def _is_open(text: str) -> bool:
    """Return whether a line has an unbalanced quote."""
    return (
        '"' in text and (text.count('"') - text.count('\\"')) % 2 == 1 and not text.lstrip().startswith("#")
    )

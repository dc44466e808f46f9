"""Decide whether a RouterOS script can remove a path, by looking up its commands in the table of effects.

Most scripts only log, send notifications or make backups. A command that is not recognised counts as harmful.
"""

import re
from collections.abc import Iterator, Mapping, Sequence
from itertools import chain

from _mcast.algorithms import reachable
from _mcast_site.ingest.configs.base.classify import rule_for
from _mcast_site.ingest.configs.base.line_coverage import Clause
from _mcast_site.ingest.configs.base.line_rules import Effect
from _mcast_site.ingest.configs.read import Configuration

_SCRIPT_MENU = "/system script"
_CODE_PROPERTY = {_SCRIPT_MENU: "source", "/system scheduler": "on-event"}
"""The menus whose items only run code, each with the property that contains the code."""
_HOOK = re.compile(r"(?:[\w-]*script|on-[\w-]+)=(?P<code>.*)", re.DOTALL)
"""Matches a property of another item that contains code, such as ``on-master`` of a VRRP interface."""
_ESCAPES = {r"\n": "\n", r"\r": "\n", r"\t": " ", r"\_": " ", "\\ ": " ", r"\$": "$"}
_WORD = re.compile(r'"(?:[^"\\]|\\.)*"|^[ \t]*#.*|[^\s;\[\]{}"]+|[\n;\[\]{}"]', re.MULTILINE)
_OPENING_BRACKETS = frozenset("[{")
_CLOSING_BRACKETS = frozenset("]}")
_SEPARATORS = frozenset("\n;")
_EMBEDDED = re.compile(r"\$(?:\([^\[]*)?(?P<code>\[.*\])", re.DOTALL)
"""Matches the commands in a string, which appear in ``$[...]`` or in an expression ``$(...)``."""
_BUILT_IN = re.compile(
    r"[:/](?:if|for|foreach|while|do|onerror|retry|local|global|return|error|put|log|beep|delay|len|pick|find"
    r"|typeof|to(?!ol\b)[a-z0-9]+|resolve|ping|time|timestamp|nothing|rnd\w+|convert|(?:de)?serialize"
    r"|export)\b|:set$"
)
_OPERAND = re.compile(r'["\d(]|(?:find|get)$')
"""Matches the start of an array element, an expression, or a query in the menu of the enclosing command."""
_QUERY = re.compile(
    r"/[\w -]+? (?:get|find|print|export|monitor|monitor-traffic|check-for-updates)(?: |$)"
    r"|/tool (?:fetch|e-mail send|sms send|ping)|/system backup save"
)
_EDIT = re.compile(r"(/[\w -]+?) (add|set|remove|enable|disable|flush)(?: |$)")
_RUN = re.compile(r'(?:/system script run (?:\[\] )?)?"?(?P<script>[\w.-]+)"?')
"""Matches a command that runs another script. The code of a hook can be just the name of a script."""


class RouterOsScripts:
    """The scripts of one configuration, which may run each other."""

    def __init__(self, configuration: Configuration) -> None:
        # The properties of each script and scheduler item, by the context that its statements share.
        self._items: dict[tuple[str, ...], dict[str, str]] = {}
        for clause, _ in configuration.coverage.unstored_statements():
            if clause.outermost_block in _CODE_PROPERTY:
                key, _, value = clause.text.partition("=")
                properties = self._items.setdefault(clause.context, {})
                properties[key] = value

        # The code of each script, by its name.
        self._sources: dict[str, str] = {}
        for context, properties in self._items.items():
            menu = context[0]
            if menu == _SCRIPT_MENU:
                name = properties.get("name", "")
                self._sources[name] = properties.get("source", "")

    def is_harmless(self, clause: Clause) -> bool:
        """Return whether a statement only defines or schedules code that cannot remove a path."""
        code = self._code_of(clause)
        return code is not None and _is_harmless(code, self._sources)

    def _code_of(self, clause: Clause) -> str | None:
        """Return the code of a statement's script, scheduler item or hook, or None if it has none."""
        if clause.context in self._items:
            menu = clause.context[0]
            return self._items[clause.context].get(_CODE_PROPERTY[menu])
        is_in_menu = str(clause).startswith("/")
        hook = _HOOK.fullmatch(clause.text)
        if is_in_menu and hook is not None:
            return hook["code"]
        return None


def _is_harmless(code: str, sources: Mapping[str, str]) -> bool:
    """Return whether all commands of a script, and of the scripts that it runs, are harmless."""

    def called_code(caller: str) -> list[str]:
        names = filter(None, map(_called_script, _commands(caller)))
        return [sources[name] for name in names if name in sources]

    commands = chain.from_iterable(map(_commands, reachable([code], called_code)))
    return all(_called_script(words) in sources or _is_harmless_command(words) for words in commands)


def _called_script(words: Sequence[str]) -> str | None:
    """Return the name of the script that a command may run, or None if it has another form."""
    call = _RUN.fullmatch(_command_text(words))
    return None if call is None else call["script"]


def _is_harmless_command(words: Sequence[str]) -> bool:
    """Return whether a command is a harmless part of the script language, or a harmless menu command."""
    first_word = words[0]
    if _BUILT_IN.match(first_word) or _OPERAND.match(first_word):
        return True
    return _only_tunes(_command_text(words))


def _command_text(words: Sequence[str]) -> str:
    """Join the words of a command, and convert a RouterOS 7 path such as /ip/route/add to /ip route add."""
    path, *arguments = words
    spaced_path = path[0] + path[1:].replace("/", " ")
    return " ".join((spaced_path, *arguments))


def _only_tunes(command: str) -> bool:
    """Return whether a menu command only reads, or changes settings that cannot remove a path."""
    edit = _EDIT.match(command)
    if edit is None:
        return _QUERY.match(command) is not None
    menu, verb = edit.groups()
    words = command.split()
    if any(_HOOK.match(word) for word in words):
        return False  # The command installs further code.
    assignments = [word for word in words if "=" in word]
    if verb not in {"add", "set"} or not assignments:
        # Any other command, such as "remove", is assumed to have the effect of disabling the item.
        assignments = ["disabled=yes"]
    for assignment in assignments:
        rule = rule_for(Clause((menu,), assignment))
        if rule is None or rule.effect not in {Effect.NONE, Effect.TUNES}:
            return False
    return True


def _commands(code: str) -> Iterator[list[str]]:
    """Yield the words of each command of a script, including the commands in blocks, brackets and strings."""
    # The stack holds the words of the unfinished command at each level of brackets and braces.
    stack: list[list[str]] = [[]]
    for word in _words(code):
        if word in _OPENING_BRACKETS:
            enclosing_command = stack[-1]
            if enclosing_command:
                enclosing_command.append("[]")  # a placeholder for the nested command
            stack.append([])
        elif word in _SEPARATORS or word in _CLOSING_BRACKETS:
            command = stack.pop()
            if command:
                yield command
            # A separator starts the next command at the same level, and so does an unmatched bracket.
            if word in _SEPARATORS or not stack:
                stack.append([])
        else:
            stack[-1].append(word)
            yield from _embedded_commands(word)
    for command in stack:
        if command:
            yield command


def _words(code: str) -> Iterator[str]:
    """Yield the words, strings, brackets and separators of a script, without its comments."""
    for escape, character in _ESCAPES.items():
        code = code.replace(escape, character)
    for word in _WORD.findall(code):
        is_comment = word.lstrip().startswith("#")
        if not is_comment:
            yield word


def _embedded_commands(word: str) -> Iterator[list[str]]:
    """Yield the commands within a quoted string. Any other word has none."""
    if not word.startswith('"'):
        return
    embedded = _EMBEDDED.search(word)
    if embedded is not None:
        yield from _commands(embedded["code"])

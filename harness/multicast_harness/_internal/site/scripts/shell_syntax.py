"""Find the positions of the commands in a shell script that can affect the network.

tree-sitter supplies the structure of the script, and ``kernel_commands`` classifies each command.
"""

from __future__ import annotations

import re
from collections.abc import Iterator
from dataclasses import dataclass, field, replace

import tree_sitter_bash
from tree_sitter import Language, Node, Parser

from .kernel_commands import Subject, parse_kernel_command
from .shell_lines import SHELLS

_LANGUAGE = Language(tree_sitter_bash.language())
_BLOCKS = frozenset({"program", "compound_statement", "subshell", "do_group", "case_item", "else_clause"})
_CLAUSES = frozenset({"do_group", "case_item", "elif_clause", "else_clause"})
_ASSIGNMENTS = frozenset({"variable_assignment", "variable_assignments", "declaration_command"})
_SUBSTITUTIONS = frozenset({"command_substitution", "process_substitution"})
_BUILTINS = frozenset({"break", "continue", "shift", "cd", "read", "wait", "getopts", "umask", "type"})
"""The builtins that only affect the shell. ``kernel_commands`` knows the other harmless commands."""
_MANUAL_ACTIONS = frozenset({"stop", "restart", "try-restart", "reload", "force-reload", "status"})
"""The arguments with which a boot never calls a service's script."""
_FIRST_ARGUMENT = re.compile(r"\$\{?1\b.*")
_VARIABLE = re.compile(r"\$\{?(\w+)")
_ASSIGNED_VARIABLE = re.compile(r"(\w+)\+?=")
_ESCAPED_QUOTE = re.compile(rb"""\\["'$`]""")


@dataclass(frozen=True, slots=True)
class ShellCommand:
    """A simple command in ``lines``. A redirection at the offset ``slot`` shows that the command has run.

    Consecutive commands share the slot of the last one.
    """

    lines: range
    slot: int


@dataclass(frozen=True, slots=True, kw_only=True)
class ShellScript:
    """The ``commands`` that can affect the network during a boot, in their order in the script."""

    commands: tuple[ShellCommand, ...] = ()
    control_lines: frozenset[int] = frozenset()
    """The lines that can influence other commands, such as conditions and assignments."""
    unparsed_lines: frozenset[int] = frozenset()
    """The lines whose commands are unknown, because their language or their syntax is unsupported."""


@dataclass(frozen=True, slots=True, kw_only=True)
class _Context:
    """The place of a node in its script."""

    offset: int
    line: int
    """The offset and the line at which the node's syntax tree begins."""
    redirections: tuple[str, ...] = ()
    """The files to which the node's output goes."""
    function: str = ""
    is_statement: bool = True
    """Whether the node stands alone, and is not a condition or a part of a list or a pipeline."""
    is_substituted: bool = False
    is_manual: bool = False


@dataclass(frozen=True, slots=True)
class _SimpleCommand:
    node: Node
    context: _Context
    words: tuple[str, ...]
    """The program and its arguments. An assignment has none."""

    @property
    def program(self) -> str:
        return self.words[0] if self.words else ""

    @property
    def lines(self) -> range:
        return _lines(self.node, self.context)

    @property
    def slot(self) -> int:
        name = self.node.child_by_field_name("name") if self.words else None
        return self.context.offset + (name or self.node).end_byte


@dataclass
class _Walk:
    """Collects the simple commands of a script, including those in the argument of ``sh -c``."""

    commands: list[_SimpleCommand] = field(default_factory=list)
    functions: set[str] = field(default_factory=set)
    syntax_lines: set[int] = field(default_factory=set)
    """The lines with a keyword, an operator, a test or a redirection."""
    has_error: bool = False

    def read(self, source: bytes, context: _Context) -> None:
        root = Parser(_LANGUAGE).parse(source).root_node
        self.has_error |= root.has_error
        pending = [(root, context)]
        while pending:
            node, context = pending.pop()
            pending += reversed(self._visit(node, context))

    def _visit(self, node: Node, context: _Context) -> list[tuple[Node, _Context]]:
        """Record a node, and return the nodes within it that remain to be visited."""
        if node.type == "command" or node.type in _ASSIGNMENTS:
            self._add_command(node, context)
            return list(_substitutions(node, context))
        if node.type == "function_definition":
            context = replace(context, function=_text(node.child_by_field_name("name")))
            self.functions.add(context.function)
        is_token = not node.children and node.type not in {"comment", "program", ";"}
        if is_token or node.type == "heredoc_body":
            self.syntax_lines.update(_lines(node, context))
        return list(_children(node, context))

    def _add_command(self, node: Node, context: _Context) -> None:
        name, arguments = node.child_by_field_name("name"), node.children_by_field_name("argument")
        words = tuple(map(_text, [name, *arguments])) if node.type == "command" else ()
        if len(words) > 2 and words[0].rpartition("/")[2] in SHELLS and re.fullmatch(r"-\w*c", words[1]):
            code = arguments[1]
            if code.type in {"string", "raw_string"}:
                source = (code.text or b"")[1:-1]
                self.has_error |= _ESCAPED_QUOTE.search(source) is not None
                offset, line = context.offset + code.start_byte + 1, context.line + code.start_point.row
                self.read(source, replace(context, offset=offset, line=line))
                return
        redirections = (*context.redirections, *_output_files(node))
        self.commands.append(_SimpleCommand(node, replace(context, redirections=redirections), words))


def unparsed_script(source: bytes) -> ShellScript:
    """Return the description of a program whose commands are unknown."""
    lines = frozenset(range(1, source.count(b"\n") + 2))
    return ShellScript(control_lines=lines, unparsed_lines=lines)


def parse_shell_script(source: bytes, *, offset: int = 0) -> ShellScript:
    """Parse the code that begins at an ``offset`` of its file. Lines are counted from that offset."""
    walk = _Walk()
    walk.read(source, _Context(offset=offset, line=1))
    if walk.has_error:
        return unparsed_script(source)
    at_boot = _run_at_boot(walk)
    effective = {command for command in at_boot if _has_effect(command, walk.functions)}
    effective |= _assignments_for(effective, at_boot)
    control_lines = set(walk.syntax_lines)
    for command in walk.commands:
        if not (command in effective and command.words and command.context.is_statement):
            control_lines.update(command.lines)
    ordered = [command for command in at_boot if command in effective]
    return ShellScript(
        commands=_with_shared_slots(ordered, source, offset), control_lines=frozenset(control_lines)
    )


def _text(node: Node | None) -> str:
    """Return the text of a word without its quotes."""
    text = node.text.decode(errors="replace") if node and node.text else ""
    return text.replace('"', "").replace("'", "")


def _lines(node: Node, context: _Context) -> range:
    return range(context.line + node.start_point.row, context.line + node.end_point.row + 1)


def _output_files(node: Node) -> Iterator[str]:
    for child in node.children:
        if child.type == "heredoc_redirect":
            yield from _output_files(child)
        elif child.type == "file_redirect":
            operators = {part.type for part in child.children}
            if not operators.isdisjoint({">", ">>", ">|", "&>", "&>>"}):
                yield _text(child.children_by_field_name("destination")[0])


def _substitutions(node: Node, context: _Context) -> Iterator[tuple[Node, _Context]]:
    """Yield the outermost command substitutions within a node."""
    pending = list(reversed(node.children))
    while pending:
        part = pending.pop()
        if part.type in _SUBSTITUTIONS:
            yield part, context
        else:
            pending += reversed(part.children)


def _children(node: Node, context: _Context) -> Iterator[tuple[Node, _Context]]:
    """Yield the children of a compound command, each with its context."""
    if node.type in _SUBSTITUTIONS:
        context = replace(context, is_substituted=True, is_statement=False, redirections=())
    elif node.type == "redirected_statement":
        context = replace(context, redirections=(*context.redirections, *_output_files(node)))
    is_dispatch = node.type == "case_statement" and _selects_by_argument(node)
    is_body = node.type in _BLOCKS or node.type in {"redirected_statement", "function_definition"}
    children = node.children
    for child in children:
        inner = context
        if not (is_body or child.type in _CLAUSES):
            inner = replace(inner, is_statement=False)
        # The grammar attaches the redirection of the last command to its whole list or pipeline.
        if node.type in {"list", "pipeline"} and child is not children[-1]:
            inner = replace(inner, redirections=())
        if is_dispatch and child.type == "case_item":
            patterns = set(map(_text, child.children_by_field_name("value")))
            inner = replace(inner, is_manual=context.is_manual or patterns <= _MANUAL_ACTIONS)
        yield child, inner
        is_body |= child.type == "then"


def _selects_by_argument(case: Node) -> bool:
    return _FIRST_ARGUMENT.fullmatch(_text(case.child_by_field_name("value"))) is not None


def _run_at_boot(walk: _Walk) -> list[_SimpleCommand]:
    """Return the commands, except for the manual actions and the functions that only these actions call."""
    callers: dict[str, set[str | None]] = {}  # None stands for a manual action.
    for command in walk.commands:
        caller = None if command.context.is_manual else command.context.function
        # The argument of trap or of a function may name a function, but "ip link set eth0 up" does not.
        calls_arguments = command.program == "trap" or command.program in walk.functions
        for name in walk.functions.intersection(command.words if calls_arguments else [command.program]):
            callers.setdefault(name, set()).add(caller)
    manual: set[str | None] = {None}
    while found := {name for name in callers.keys() - manual if callers[name] <= manual}:
        manual |= found
    return [each for each in walk.commands if not (each.context.is_manual or each.context.function in manual)]


def _has_effect(command: _SimpleCommand, functions: set[str]) -> bool:
    """Return whether a command can affect the network. An unknown program can, unless it supplies a value."""
    if not command.words or command.program in _BUILTINS:
        return False
    if command.program in functions:
        return False  # The commands of a function are found in its body.
    parsed = parse_kernel_command(command.words)
    if parsed.action and parsed.has_variable:
        return True  # The variable may contain further settings.
    subjects = {parsed.subject}
    for file in command.context.redirections:
        subjects.add(parse_kernel_command(["echo", "", ">", file]).subject)
    subjects.discard(Subject.NONE)
    if command.context.is_substituted:
        subjects.discard(Subject.UNKNOWN)
    return bool(subjects)


def _assignments_for(users: set[_SimpleCommand], commands: list[_SimpleCommand]) -> set[_SimpleCommand]:
    """Return the assignments among ``commands`` to a variable that one of the ``users`` expands."""
    variables = set()
    for user in users:
        variables.update(_VARIABLE.findall(" ".join((*user.words, *user.context.redirections))))
    assignments = set()
    for command in commands:
        if not command.words and variables.intersection(_ASSIGNED_VARIABLE.findall(_text(command.node))):
            assignments.add(command)
    return assignments


def _with_shared_slots(
    commands: list[_SimpleCommand], source: bytes, offset: int
) -> tuple[ShellCommand, ...]:
    """Give each command the slot of the last command in its sequence, so that a long list needs only one."""
    results: list[ShellCommand] = []
    successor = None
    for command in reversed(commands):
        slot = command.slot
        if successor is not None and command.context.is_statement and successor.context.is_statement:
            end = command.context.offset + command.node.end_byte - offset
            start = successor.context.offset + successor.node.start_byte - offset
            if end < start and source[end:start].isspace():
                slot = results[-1].slot
        results.append(ShellCommand(command.lines, slot))
        successor = command
    return tuple(reversed(results))

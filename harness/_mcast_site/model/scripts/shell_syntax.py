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
from .shell_lines import SHELLS, runs_code

_LANGUAGE = Language(tree_sitter_bash.language())
_BLOCKS = frozenset({"program", "compound_statement", "subshell", "do_group", "case_item", "else_clause"})
_CLAUSES = frozenset({"do_group", "case_item", "elif_clause", "else_clause"})
_ASSIGNMENTS = frozenset({"variable_assignment", "variable_assignments", "declaration_command"})
_SUBSTITUTIONS = frozenset({"command_substitution", "process_substitution"})
_BUILTINS = frozenset({"break", "continue", "shift", "cd", "read", "wait", "getopts", "umask", "type"})
"""The builtins that only affect the shell. ``kernel_commands`` knows the other harmless commands."""
_MANUAL_ACTIONS = frozenset({"stop", "restart", "try-restart", "reload", "force-reload", "status"})
"""The arguments with which a boot never calls a service's script."""
_SOFTWARE_STATE = frozenset({Subject.FIREWALL, Subject.ADDRESS, Subject.ROUTE, Subject.RULE})
_NAME = re.compile(r"[^\s;&|]+")
_FIRST_ARGUMENT = re.compile(r"\$\{?1\b.*")
_VARIABLE = re.compile(r"\$\{?(\w+)")
_ASSIGNED_VARIABLE = re.compile(r"(\w+)\+?=")
_CODE = re.compile(r"\w\(|^\(|&&|\|\||;\s|\n")
"""Matches a function call or a list of commands."""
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
    opaque_lines: frozenset[int] = frozenset()
    """The lines whose commands have no slot, because of their language, their syntax or an indirect call."""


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
    is_optional: bool = False
    """Whether the node handles a manual action or an error, so that a boot need not run it."""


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
        words = _words(node) if node.type == "command" else ()
        if len(words) > 2 and words[0].rpartition("/")[2] in SHELLS and re.fullmatch(r"-\w*c", words[1]):
            code = node.children_by_field_name("argument")[1]
            source = (code.text or b"")[1:-1]
            if code.type == "raw_string" or (code.type == "string" and not source.startswith((b"$", b"`"))):
                self.has_error |= _ESCAPED_QUOTE.search(source) is not None
                offset, line = context.offset + code.start_byte + 1, context.line + code.start_point.row
                self.read(source, replace(context, offset=offset, line=line))
                return
        redirections = (*context.redirections, *_output_files(node))
        self.commands.append(_SimpleCommand(node, replace(context, redirections=redirections), words))


def unparsed_script(source: bytes) -> ShellScript:
    """Return the description of a program whose commands are unknown."""
    lines = frozenset(range(1, source.count(b"\n") + 2))
    return ShellScript(control_lines=lines, opaque_lines=lines)


def parse_shell_script(source: bytes, *, offset: int = 0) -> ShellScript:
    """Parse the code that begins at an ``offset`` of its file. Lines are counted from that offset."""
    walk = _Walk()
    walk.read(source, _Context(offset=offset, line=1))
    if walk.has_error:
        return unparsed_script(source)
    required = _required_commands(walk)
    effective = {command for command in required if _has_effect(command, walk.functions)}
    effective |= _assignments_for(effective, required)
    control_lines = set(walk.syntax_lines)
    for command in walk.commands:
        if not (command in effective and command.words and command.context.is_statement):
            control_lines.update(command.lines)
    ordered = [command for command in required if command in effective]
    opaque_lines: set[int] = set()
    for command in (*filter(_runs_for_each_input, ordered), *filter(_runs_untraced_code, required)):
        opaque_lines.update(command.lines)
    return ShellScript(
        commands=_with_shared_slots(ordered, source, offset),
        control_lines=frozenset(control_lines),
        opaque_lines=frozenset(opaque_lines),
    )


def _text(node: Node | None) -> str:
    """Return the text of a word without its quotes."""
    text = node.text.decode(errors="replace") if node and node.text else ""
    return text.replace('"', "").replace("'", "")


def _words(command: Node) -> tuple[str, ...]:
    parts = [command.child_by_field_name("name"), *command.children_by_field_name("argument")]
    return tuple(map(_text, parts))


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
    is_body = node.type in _BLOCKS or node.type in {"redirected_statement", "function_definition"}
    children = node.children
    for child in children:
        inner = context
        if not (is_body or child.type in _CLAUSES):
            inner = replace(inner, is_statement=False)
        # The grammar attaches the redirection of the last command to its whole list or pipeline.
        if node.type in {"list", "pipeline"} and child is not children[-1]:
            inner = replace(inner, redirections=())
        if _is_optional(child, node):
            inner = replace(inner, is_optional=True)
        yield child, inner
        is_body |= child.type == "then"


def _is_optional(node: Node, parent: Node) -> bool:
    """Return whether a node is the branch for a manual action, or for the failure of a network command."""
    if node.type == "case_item":
        patterns = set(map(_text, node.children_by_field_name("value")))
        selector = _text(parent.child_by_field_name("value"))
        return patterns <= _MANUAL_ACTIONS and _FIRST_ARGUMENT.fullmatch(selector) is not None
    if node.type == "else_clause":
        conditions = [each for each in parent.children_by_field_name("condition") if each.is_named]
        has_one_condition = len(conditions) == 1 and all(
            each.type != "elif_clause" for each in parent.children
        )
        return has_one_condition and _is_independent_of_hardware(conditions[0])
    if parent.type == "list" and node == parent.children[-1]:
        first, operator, *_ = parent.children
        return operator.type == "||" and _is_independent_of_hardware(first)
    return False


def _is_independent_of_hardware(node: Node) -> bool:
    """Return whether a node is a network command that also succeeds on a real host if it does in a lab."""
    if node.type == "redirected_statement":
        node = node.children[0]
    return node.type == "command" and parse_kernel_command(_words(node)).subject in _SOFTWARE_STATE


def _required_commands(walk: _Walk) -> list[_SimpleCommand]:
    """Return the commands, except for the optional ones and the functions that only these call."""
    callers: dict[str, set[str | None]] = {}  # None stands for an optional command.
    for command in walk.commands:
        is_error_trap = command.program == "trap" and command.words[2:] == ("ERR",)
        caller = None if command.context.is_optional or is_error_trap else command.context.function
        # The argument of trap or of a function may name a function, but "ip link set eth0 up" does not.
        calls_arguments = command.program == "trap" or command.program in walk.functions
        names = _NAME.findall(" ".join(command.words)) if calls_arguments else [command.program]
        for name in walk.functions.intersection(names):
            callers.setdefault(name, set()).add(caller)
    optional: set[str | None] = {None}
    while found := {name for name in callers.keys() - optional if callers[name] <= optional}:
        optional |= found
    required = [command for command in walk.commands if not command.context.is_optional]
    return [command for command in required if command.context.function not in optional]


def _runs_for_each_input(command: _SimpleCommand) -> bool:
    """Return whether a command runs another program for each input, and therefore possibly never."""
    program = command.program.rpartition("/")[2]
    if program == "find":
        return not {"-exec", "-execdir"}.isdisjoint(command.words)
    return program == "xargs" and len(command.words) > 1


def _runs_untraced_code(command: _SimpleCommand) -> bool:
    """Return whether a command runs code that is not a part of the syntax tree."""
    if command.program == "trap":  # The body of a function is traced, and a boot need not cause an error.
        return " " in "".join(command.words[1:2]) and command.words[2:] != ("ERR",)
    if not command.words or (parsed := parse_kernel_command(command.words)).subject is Subject.NONE:
        return False
    has_code = any(map(_CODE.search, command.words[1:]))
    return runs_code(command.words) or (parsed.may_run_arguments and has_code)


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

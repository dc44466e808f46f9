"""Compile a module with all of its mutants, so that a process can activate one without another import."""

import ast
import copy
import re
from collections.abc import Iterable, Iterator
from dataclasses import dataclass
from importlib.machinery import ModuleSpec, PathFinder, SourceFileLoader
from itertools import pairwise
from types import ModuleType
from typing import NamedTuple

_HOOK = "_mutation_hook"
_VERDICT_MODULES = re.compile(r".*\.verdicts?\..*")
"""The modules to which the next two patterns apply. Elsewhere, the same names also occur in decisions."""
_TEXT_NAMES = re.compile(r"expected|got|conclusion|cause|text|notes?|why|what|problem|description|activity")
"""The variables and keyword arguments that hold message text."""
_TEXT_FUNCTIONS = re.compile(
    r"_?(got|format|wanted|conclusion|summary|quote|first_loss|last_l|explicable_loss|why_so_long).*|.*cause.*"
    r"|_(expected|activity|state|paths|violation|matrix|sign|cell|representative_number|unicast_fails|due)"
    r"|_(link_failure|power_verb|first_late|stop_time_s|recovered_s|bounds)|matrix_of|with_failing_path"
    r"|_?describe_(rings|exit|power_steps|pause|peers|mismatches|expected|received|down_links)"
)
"""The functions that only describe or explain a result."""
_DESCRIBING_FUNCTIONS = re.compile(r"_?(describe|explain|format)(_.*)?")
_COLLECTIONS = (list, tuple, set, frozenset)
_SWAPPED_CALLS = {"any": "all", "all": "any", "min": "max", "max": "min"}
_PASSING = {"Status": "PASSED", "ExitCode": "PASSED", "FencingState": "SAFE"}


@dataclass(frozen=True, slots=True, kw_only=True)
class Mutant:
    """One change to an expression or statement. ``name`` does not depend on line numbers."""

    module: str
    line: int
    name: str


class Mutants:
    """An import finder that instruments modules, and the hooks that the instrumented code calls.

    While no mutant is active, ``effective`` collects the mutants that would have changed a value.
    If ``selected`` is given, all other mutants are left out.
    """

    def __init__(self, modules: Iterable[str], selected: Iterable[Mutant] | None = None) -> None:
        self._modules = frozenset(modules)
        self._selected = None if selected is None else frozenset(selected)
        self.all: list[Mutant] = []
        self.active: int | None = None
        self.effective: set[int] = set()

    def find_spec(self, name: str, path: list[str] | None, _target: object = None) -> ModuleSpec | None:
        """Return a specification whose loader instruments the module, if the module is selected."""
        if name not in self._modules:
            return None
        spec = PathFinder.find_spec(name, path)
        spec.loader = _Loader(name, spec.origin, self)
        return spec

    def execute(self, source: str, file: str, module: ModuleType) -> None:
        """Register the mutants of a module's source, and execute the instrumented code in the module."""
        tree = _Instrumenter(module.__name__, self.all, self._selected).visit(ast.parse(source))
        setattr(module, _HOOK, self)
        exec(compile(ast.fix_missing_locations(tree), file, "exec", dont_inherit=True), vars(module))

    def _applies(self, number: int) -> bool:
        self.effective.add(number)
        return number == self.active

    def force(self, number: int, value: object, forced: bool) -> object:
        """Make a condition always true or always false."""
        return forced if bool(value) is not forced and self._applies(number) else value

    def substitute(self, number: int, value: object, other: object) -> object:
        """Replace a value."""
        return other if self._applies(number) else value

    def truncate(self, number: int, items: Iterable[object]) -> Iterator[object]:
        """End a loop after its first item."""
        for index, item in enumerate(items):
            if index == 1 and self._applies(number):
                return
            yield item

    def negate(self, number: int, value: object) -> object:
        """Subtract a number instead of adding it, or the reverse. Replace a collection with an empty one."""
        if type(value) in _COLLECTIONS:
            return type(value)() if value and self._applies(number) else value
        return -value if isinstance(value, int | float) and value and self._applies(number) else value


def list_mutants(module: str, source: str) -> list[Mutant]:
    """Return the mutants of a module without executing it."""
    mutants: list[Mutant] = []
    _Instrumenter(module, mutants, None).visit(ast.parse(source))
    return mutants


class _Loader(SourceFileLoader):
    def __init__(self, name: str, path: str, mutants: Mutants) -> None:
        super().__init__(name, path)
        self._mutants = mutants

    def exec_module(self, module: ModuleType) -> None:
        self._mutants.execute(self.get_source(self.name), self.path, module)


class _Source(NamedTuple):
    line: int
    text: str


class _Instrumenter(ast.NodeTransformer):
    """Wraps each mutable expression inside a function in a call to a hook of ``Mutants``."""

    def __init__(self, module: str, mutants: list[Mutant], selected: frozenset[Mutant] | None) -> None:
        self._module = module
        self._selected = selected
        self._has_verdict_names = _VERDICT_MODULES.fullmatch(module) is not None
        self._mutants = mutants
        self._function = ""
        self._names: set[str] = set()
        self._conditions: dict[ast.AST, tuple[bool, ...]] = {}
        self._loops: set[ast.AST] = set()

    def visit(self, node: ast.AST) -> ast.AST:
        if _is_text(node) or (self._has_verdict_names and _is_verdict_text(node)):
            return node
        if isinstance(node, ast.FunctionDef):
            outer, self._function = self._function, node.name
            node.body = [self.visit(statement) for statement in node.body]
            self._function = outer
            return node
        if not self._function:
            return self.generic_visit(node)
        if not isinstance(node, ast.expr | ast.Expr | ast.AugAssign):
            self._mark_children(node)
            return self.generic_visit(node)
        original = _Source(node.lineno, ast.unparse(node))
        forced = self._conditions.get(node, _forced_values(node))
        changed = _split_chain(node)
        self._mark_children(changed)
        changed = self._mutate(self.generic_visit(changed), original)
        if node in self._loops:
            changed = self._hook("truncate", original, "first item", changed)
        for value in forced:
            changed = self._hook("force", original, str(value), changed, ast.Constant(value))
        return changed

    def _mark_children(self, node: ast.AST) -> None:
        """Note which children of a node are conditions, and which provide the items of a loop."""
        match node:
            case ast.If(test=test) | ast.IfExp(test=test):
                self._conditions[test] = (True, False)
            case ast.BoolOp(op=op, values=values):  # the neutral value removes an operand
                operands = (value for value in values if not isinstance(value, ast.Constant | ast.Tuple))
                self._conditions |= dict.fromkeys(operands, (isinstance(op, ast.And),))
            case ast.UnaryOp(op=ast.Not(), operand=operand):  # the negation has the same mutants
                self._conditions[operand] = ()
            case ast.For(iter=items):
                self._loops.add(items)
            case ast.comprehension(iter=items, ifs=tests):
                self._loops.add(items)
                self._conditions |= dict.fromkeys(tests, (True, False))

    def _mutate(self, node: ast.AST, original: _Source) -> ast.AST:
        match node:
            case ast.Call(func=ast.Name(id=name)) if name in _SWAPPED_CALLS:
                other = _SWAPPED_CALLS[name]
                node.func = self._hook("substitute", original, other, node.func, ast.Name(other, ast.Load()))
            case ast.Attribute(value=ast.Name(id=name), attr=member) if _PASSING.get(name, member) != member:
                other = ast.Attribute(node.value, _PASSING[name], ast.Load())
                return self._hook("substitute", original, _PASSING[name], node, other)
            case ast.BinOp(op=ast.Add() | ast.Sub()):
                node.right = self._hook("negate", original, "opposite sign or empty", node.right)
            case ast.AugAssign() | ast.Expr(value=ast.Call() | ast.Yield() | ast.YieldFrom()):
                is_kept = self._hook("force", original, "deleted", ast.Constant(True), ast.Constant(False))
                return ast.If(is_kept, [node], [])
        return node

    def _hook(self, hook: str, original: _Source, change: str, *arguments: ast.AST) -> ast.AST:
        """Register a mutant, and return the call that applies it.

        Return the first argument, which is the unchanged value, if the mutant is not selected.
        """
        name = f"{self._function}: {original.text} -> {change}"
        while name in self._names:
            name += "'"
        self._names.add(name)
        mutant = Mutant(module=self._module, line=original.line, name=name)
        if self._selected is not None and mutant not in self._selected:
            return arguments[0]
        number = ast.Constant(len(self._mutants))
        self._mutants.append(mutant)
        return ast.Call(
            ast.Attribute(ast.Name(_HOOK, ast.Load()), hook, ast.Load()), [number, *arguments], []
        )


def _is_text(node: ast.AST) -> bool:
    """Return whether a node only contributes to a message, or is a pattern, which cannot contain a call."""
    if not isinstance(node, ast.FunctionDef):
        return isinstance(node, ast.JoinedStr | ast.Raise | ast.Assert | ast.pattern)
    if not _DESCRIBING_FUNCTIONS.fullmatch(node.name):
        return False
    if not isinstance(node.returns, ast.Name) or node.returns.id != "str":
        return False
    # A function that can return an empty string also decides whether there is a problem.
    return not any(isinstance(child, ast.Constant) and child.value == "" for child in ast.walk(node))


def _is_verdict_text(node: ast.AST) -> bool:
    """Return whether a name shows that a function or an assignment only contributes to a message."""
    match node:
        case ast.FunctionDef(name=name):
            return bool(_TEXT_FUNCTIONS.fullmatch(name))
        case ast.keyword(arg=str(name)) | ast.Assign([ast.Name(name)]) | ast.AugAssign(ast.Name(name)):
            return bool(_TEXT_NAMES.fullmatch(name))
    return False


def _forced_values(node: ast.AST) -> tuple[bool, ...]:
    """Return the constants that replace a Boolean expression outside a condition."""
    match node:
        case ast.Compare() | ast.UnaryOp(op=ast.Not()):
            return True, False
        case ast.Constant(value=bool(value)):
            return (not value,)
    return ()


def _split_chain(node: ast.AST) -> ast.AST:
    """Rewrite ``a <= b <= c`` as ``a <= b and b <= c``, so that each bound gets a mutant."""
    if not isinstance(node, ast.Compare) or len(node.ops) == 1:
        return node
    parts = []
    for op, (left, right) in zip(node.ops, pairwise([node.left, *node.comparators]), strict=True):
        parts.append(ast.copy_location(ast.Compare(copy.deepcopy(left), [op], [right]), node))
    return ast.BoolOp(ast.And(), parts)

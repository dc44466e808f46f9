"""The generated parts of the manual, and the Markdown helpers that their generators share.

A part lies between a line ``<!-- generated: NAME -->`` and a line ``<!-- end generated -->``. All other text
is hand-written.
"""

import ast
import inspect
import re
import sys
from collections.abc import Iterable, Mapping, Sequence
from functools import cache
from itertools import pairwise
from pathlib import Path

REFERENCE = Path(__file__).resolve().parents[1] / "reference"
_PART = re.compile(r"^<!-- generated: (?P<name>[\w-]+) -->\n.*?^<!-- end generated -->$", re.M | re.S)


def with_parts(page: str, parts: Mapping[str, str]) -> str:
    """Replace the generated parts of a page. Raises ValueError unless the page marks each part once."""
    marked = [match["name"] for match in _PART.finditer(page)]
    if sorted(marked) != sorted(parts):
        raise ValueError(f"the page marks the parts {marked}, but its generator writes {list(parts)}")

    def render_part(match: re.Match[str]) -> str:
        name = match["name"]
        return f"<!-- generated: {name} -->\n\n{parts[name].strip()}\n\n<!-- end generated -->"

    return _PART.sub(render_part, page)


def hand_written(page: str) -> str:
    """Return a page without its generated parts."""
    return _PART.sub("", page)


def escape(text: str) -> str:
    """Escape the Markdown syntax in plain text, except in code spans."""
    parts = re.split(r"(`[^`]*`)", text)
    for index in range(0, len(parts), 2):
        parts[index] = re.sub(r"([*\[\]\\])", r"\\\1", parts[index]).replace("<", "&lt;")
    return "".join(parts)


def code_list(names: Iterable[object]) -> str:
    """Format names as code spans, separated by commas."""
    return ", ".join(f"`{name}`" for name in names)


def table(headings: Sequence[str], rows: Iterable[Sequence[str]]) -> str:
    """Format a table, and join the lines of each cell."""
    lines = [f"| {' | '.join(headings)} |", "|---" * len(headings) + "|"]
    for row in rows:
        cells = (" ".join(cell.split()).replace("|", r"\|") for cell in row)
        lines.append(f"| {' | '.join(cells)} |")
    return "\n".join(lines) + "\n"


def as_markdown(docstring: str | None) -> str:
    """Convert a docstring to Markdown, with one line for each paragraph."""
    paragraphs = inspect.cleandoc(docstring or "").replace("``", "`").split("\n\n")
    return "\n\n".join(escape(" ".join(paragraph.split())) for paragraph in paragraphs)


def attribute_docstrings(owner: type) -> dict[str, str]:
    """Return the attributes that a class, its bases or their constructors assign, with their docstrings.

    An attribute without a docstring has an empty string.
    """
    found = {}
    for base in reversed(owner.__mro__):
        if not base.__module__.startswith("_mcast"):
            continue
        definition = _class_definitions(base.__module__)[base.__name__]
        constructors = [method for method in definition.body if getattr(method, "name", "") == "__init__"]
        for scope in (definition, *constructors):
            for statement, following in pairwise([*scope.body, None]):
                if name := _assigned_name(statement):
                    found[name] = _string_value(following)
    return found


@cache
def _class_definitions(module: str) -> dict[str, ast.ClassDef]:
    tree = ast.parse(inspect.getsource(sys.modules[module]))
    return {statement.name: statement for statement in tree.body if isinstance(statement, ast.ClassDef)}


def _assigned_name(statement: ast.stmt | None) -> str:
    match statement:
        case ast.Assign(targets=[target]) | ast.AnnAssign(target=target):
            return ast.unparse(target).removeprefix("self.")
        case _:
            return ""


def _string_value(statement: ast.stmt | None) -> str:
    match statement:
        case ast.Expr(value=ast.Constant(value=str(text))):
            return text
        case _:
            return ""

"""Generate the list of words that anonymised reports may contain. Run it with ``make vocabulary``."""

import ast
import json
import re

from _mcast.reporting.html.vocabulary import WORD_LIST, words_in
from multicast_harness import shipped

NOT_IN_REPORTS = {"cli", "collect", "diagnosis", "facts", "probes", "ingest", "engine/kernels", "secrets"}
"""The packages and modules whose strings never appear in an anonymised report."""
FORMAT_MODULES = {"re", "struct"}
"""The modules whose arguments are patterns, not text."""
REFERENCE = re.compile(r"\S+/\S+|\b[0-9a-f]{8,}\b")
"""A URL, repository path or commit in a profile's citations, which can contain the name of a person."""


def message_literals(node):
    """Yield the string literals below a syntax node, without docstrings, patterns and format specifiers."""
    match node:
        case ast.Expr(value=ast.Constant()):
            return
        case ast.Call(func=ast.Attribute(value=ast.Name(id=module))) if module in FORMAT_MODULES:
            return
        case ast.FormattedValue():
            yield from message_literals(node.value)
        case ast.Constant(value=str(text)):
            yield text
        case _:
            for child in ast.iter_child_nodes(node):
                yield from message_literals(child)


def own_texts():
    """Yield the package's messages, the text of its profiles, and the keys of scenario files."""
    for root in shipped.source_folders(shipped.PRIVATE_PACKAGES):
        for file in root.rglob("*"):
            if any(file.is_relative_to(root / package) for package in NOT_IN_REPORTS):
                continue
            if file.suffix == ".py":
                yield from message_literals(ast.parse(file.read_text(encoding="utf-8")))
            elif file.suffix == ".yaml":
                yield REFERENCE.sub("", file.read_text(encoding="utf-8"))
    schema = json.loads((shipped.folder("schema") / "scenario.schema.json").read_text(encoding="utf-8"))
    for definition in schema["$defs"].values():
        yield from definition.get("properties", ())


def current_words():
    """Return the words that the list should contain."""
    return {word for text in own_texts() for word in words_in(text) if word.isascii()}


if __name__ == "__main__":
    WORD_LIST.write_text("".join(f"{word}\n" for word in sorted(current_words())), encoding="utf-8")

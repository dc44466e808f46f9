"""Format part of a file on one line in YAML flow style."""

import re
from typing import assert_never

from .source import Mapping, Node, Scalar, Sequence

_NEEDS_QUOTES = re.compile(r"[\[\]{},#&*!|>'\"%@`]|: |^[-?:]( |$)|^$|^\s|\s$|\n")


def flow(node: Node, *, leave_out: frozenset[str] = frozenset()) -> str:
    """Format a node in flow style, without the outermost braces.

    An example result is ``deliver: totem, until: 260s, result: {loss: {at_most: 1%}}``. Keys of the outermost
    mapping that are in ``leave_out`` are omitted.
    """
    if isinstance(node, Mapping):
        return _entries(node, leave_out)
    return _inner(node)


def _entries(node: Mapping, leave_out: frozenset[str] = frozenset()) -> str:
    return ", ".join(
        f"{key.text}: {_inner(value)}" for key, value in node.entries if key.text not in leave_out
    )


def _inner(node: Node) -> str:
    match node:
        case Scalar():
            return _scalar(node)
        case Sequence():
            return f"[{', '.join(_inner(item) for item in node.items)}]"
        case Mapping():
            return f"{{{_entries(node)}}}"
        case _:
            assert_never(node)


def _scalar(node: Scalar) -> str:
    text = " ".join(node.text.split())
    if re.fullmatch(r"[0-9.]+%", text) or not _NEEDS_QUOTES.search(text):
        return text
    return '"' + text.replace("\\", "\\\\").replace('"', '\\"') + '"'

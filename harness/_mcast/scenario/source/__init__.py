"""YAML files as trees of values with source positions.

This is the lowest layer for all user-written files. It handles YAML 1.2, files and positions, and has no
knowledge of networks. Code that finds an invalid value calls :func:`find` to locate it. The only dependency
is PyYAML.

ruamel.yaml is not used, because it is much slower and its preservation of comments would help only a
re-import. In return, the project maintains its own loader and editor, and translates the error messages of
libyaml.
"""

from .node import (
    Data,
    FilePosition,
    Mapping,
    Node,
    Scalar,
    ScalarValue,
    Sequence,
    entries_of,
    find,
    is_null,
    items_of,
    node_at,
    path_at,
    path_of,
    to_data,
    without,
)
from .suggestions import closest
from .transform import APPENDED, is_edit, merge, put, substitute
lazy from .reader import parse, read

__all__ = [
    "APPENDED",
    "Data",
    "FilePosition",
    "Mapping",
    "Node",
    "Scalar",
    "ScalarValue",
    "Sequence",
    "closest",
    "entries_of",
    "find",
    "is_edit",
    "is_null",
    "items_of",
    "merge",
    "node_at",
    "parse",
    "path_at",
    "path_of",
    "put",
    "read",
    "substitute",
    "to_data",
    "without",
]

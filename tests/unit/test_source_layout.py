"""The boundary between the public modules and ``_internal``."""

import ast
import re
from importlib import import_module
from pathlib import Path

import grimp
import networkx as nx
import pytest

import multicast_harness

PACKAGE = Path(multicast_harness.__file__).parent
SOURCES = sorted((PACKAGE / "_internal").rglob("*.py"))


def undocumented(node, name):
    """Yield the names of a definition and of its public members that have no docstring."""
    if not ast.get_docstring(node):
        yield name
    if isinstance(node, ast.Module | ast.ClassDef):
        for child in node.body:
            is_definition = isinstance(child, ast.ClassDef | ast.FunctionDef)
            if is_definition and not child.name.startswith("_") and not is_stub(child):
                yield from undocumented(child, f"{name}:{child.name}")


def is_stub(definition):
    """Return whether a definition is an overload or a protocol member, whose body is ``...``."""
    return ast.unparse(definition.body[0]) == "..."


def test_package_contains_only_the_public_modules():
    modules = {path.stem for path in PACKAGE.glob("*.py")}
    packages = {path.parent.name for path in PACKAGE.glob("*/__init__.py")}
    assert modules == {"__init__", "__main__", "extend", "mininet"}
    assert packages == {"_internal", "shipped"}


def test_internal_modules_have_plain_names():
    names = {part for path in SOURCES for part in path.relative_to(PACKAGE / "_internal").parts}
    assert {name for name in names if name.startswith("_")} == {"__init__.py", "__main__.py"}


@pytest.mark.slow
def test_no_module_imports_a_private_name_of_another_module():
    found = []
    for path in SOURCES:
        for node in ast.walk(ast.parse(path.read_text("utf-8"))):
            if isinstance(node, ast.ImportFrom) and (node.level or node.module.startswith(PACKAGE.name)):
                found += [(path.name, alias.name) for alias in node.names if re.match("_[^_]", alias.name)]
    assert [entry for entry in found if entry[1] != "_internal"] == []


def test_package_has_no_import_cycle():
    """Imports inside functions and for type checking count too."""
    imports = grimp.build_graph("multicast_harness", cache_dir=None)
    graph = nx.DiGraph()
    for module in imports.modules:
        graph.add_edges_from((module, other) for other in imports.find_modules_directly_imported_by(module))
    assert graph.number_of_edges() > len(SOURCES)
    cycles = [sorted(modules) for modules in nx.strongly_connected_components(graph) if len(modules) > 1]
    assert cycles == []


@pytest.mark.slow
def test_internal_definitions_have_docstrings():
    missing = []
    for path in SOURCES:
        missing += undocumented(ast.parse(path.read_text("utf-8")), str(path.relative_to(PACKAGE)))
    assert missing == []


@pytest.mark.parametrize("name", ["extend", "mininet"])
def test_public_module_defines_its_exports(name):
    module = import_module(f"multicast_harness.{name}")
    # pytest adds names such as "@py_builtins" to the modules of a plugin's distribution.
    assert {key for key in vars(module) if not key.startswith(("_", "@"))} == set(module.__all__)

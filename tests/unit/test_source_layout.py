"""The boundaries between the public package, the harness and the site tools."""

import ast
import re
import tomllib
from importlib import import_module
from pathlib import Path

import grimp
import networkx as nx
import pytest

import multicast_harness
from multicast_harness.shipped import PACKAGES, PRIVATE_PACKAGES
from support import REPOSITORY

PACKAGE = Path(multicast_harness.__file__).parent
ROOT = PACKAGE.parent
SOURCES = sorted(path for package in PRIVATE_PACKAGES for path in (ROOT / package).rglob("*.py"))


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
    assert packages == {"shipped"}


def test_type_checkers_cover_every_package():
    settings = tomllib.loads((REPOSITORY / "pyproject.toml").read_text("utf-8"))
    assert sorted(path.parent.name for path in ROOT.glob("*/py.typed")) == sorted(PACKAGES)
    assert tuple(settings["tool"]["mypy"]["packages"]) == PACKAGES


def test_one_module_of_the_harness_names_the_site_tools():
    """The import contract does not see a computed import."""
    found = [path.name for path in (ROOT / "_mcast").rglob("*.py") if b"_mcast_site" in path.read_bytes()]
    assert found == ["site_tools.py"]


def test_internal_modules_have_plain_names():
    names = {part for path in SOURCES for part in path.relative_to(ROOT).parts[1:]}
    assert {name for name in names if name.startswith("_")} == {"__init__.py", "__main__.py"}


@pytest.mark.slow
def test_no_module_imports_a_private_name_of_another_module():
    found = []
    for path in SOURCES:
        for node in ast.walk(ast.parse(path.read_text("utf-8"))):
            if isinstance(node, ast.ImportFrom) and (node.level or node.module.startswith(PACKAGES)):
                found += [(path.name, alias.name) for alias in node.names if re.match("_[^_]", alias.name)]
    assert found == []


def test_package_has_no_import_cycle():
    """Imports inside functions and for type checking count too."""
    imports = grimp.build_graph(*PACKAGES, cache_dir=None)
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
        missing += undocumented(ast.parse(path.read_text("utf-8")), str(path.relative_to(ROOT)))
    assert missing == []


@pytest.mark.parametrize("name", ["extend", "mininet"])
def test_public_module_defines_its_exports(name):
    module = import_module(f"multicast_harness.{name}")
    # pytest adds names such as "@py_builtins" to the modules of a plugin's distribution.
    assert {key for key in vars(module) if not key.startswith(("_", "@"))} == set(module.__all__)

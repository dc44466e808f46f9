"""The folders of the tests, the benchmarks and the support package, and the imports between them."""

import re
from pathlib import Path

import pytest

from support import REPOSITORY

IMPORT = re.compile(r"^ *(?:from ([\w.]+) import (\([^)]*\)|.*)|import ([\w.]+))", re.MULTILINE)
BENCHMARK_TEST_FOLDERS = {"benchmarking", "reference"}


def imported_names(source: str) -> set[str]:
    """Return the dotted name of everything that a module imports. A search is much faster than parsing."""
    names = set()
    for package, members, module in IMPORT.findall(source):
        if module:
            names.add(module)
        for member in re.findall(r"\w+", re.sub("#.*", "", members)):
            names.add(f"{package}.{member}")
    return names


@pytest.fixture(scope="module")
def sources() -> dict[Path, str]:
    """The text of each Python file, by its path in the repository."""
    texts = {}
    for folder in ("tests", "benchmarks", "support"):
        for path in (REPOSITORY / folder).rglob("*.py"):
            texts[path.relative_to(REPOSITORY)] = path.read_text("utf-8")
    return texts


def find_importers(sources: dict[Path, str], folder: str, pattern: str) -> list[Path]:
    """Return the files in a folder that import a name which starts with a match of the pattern."""
    importers = []
    for path, source in sorted(sources.items()):
        if path.is_relative_to(folder) and any(re.match(pattern, name) for name in imported_names(source)):
            importers.append(path)
    return importers


def test_search_finds_each_form_of_import():
    source = "import a.b\nfrom c import d  # e\ndef f():\n    from .g import (\n        h,\n        i,\n    )"
    assert imported_names(source) == {"a.b", "c.d", ".g.h", ".g.i"}


@pytest.mark.parametrize(
    ("folder", "pattern"),
    [("support", r"(tests|benchmarks)\b"), ("benchmarks", r"tests\b"), ("tests", r"(.*\.)?test_\w+")],
    ids=["support imports neither", "benchmarks import no tests", "tests import no test module"],
)
def test_folder_has_no_forbidden_import(sources, folder, pattern):
    assert find_importers(sources, folder, pattern) == [], "move the shared code to support or to a helper"


def test_only_tests_of_benchmarks_import_benchmarks(sources):
    importers = find_importers(sources, "tests", r"benchmarks\b")
    assert {path.parent.name for path in importers} == BENCHMARK_TEST_FOLDERS, importers


def test_benchmarks_do_not_edit_the_import_path(sources):
    editors = [path for path, text in sources.items() if path.parts[0] == "benchmarks" and "sys.path" in text]
    assert editors == [], "run the benchmark with python -m"


@pytest.mark.parametrize("folder", ["lab", "model"])
def test_each_test_module_is_in_a_topic_folder(folder):
    assert list((REPOSITORY / "tests" / folder).glob("test_*.py")) == []

"""Print the test folders and files of a package: ``python -m tests.packages changes/needs``.

The tests of a package are its mirrored folder in ``tests/unit``, or that of the nearest enclosing package,
and the entries in ``packages.txt``. A name such as ``cli`` selects that part of both private packages.
``make test-package`` passes them to pytest.

Test files are named after behaviours, so most modules have no test file of the same name. The argument can
also be the file path or the import path of a module. The selection omits the tests that use a package only
indirectly. Add a new package or test folder to the table if ``test_package_selection.py`` reports it.
"""

import argparse
from difflib import get_close_matches
from pathlib import Path, PurePosixPath

from multicast_harness.shipped import PACKAGES
from support import REPOSITORY

TESTS = REPOSITORY / "tests"
UNIT_TESTS = TESTS / "unit"
SOURCE = REPOSITORY / "harness"
GENERAL = "general"
"""The entry of the table for the tests that belong to no single package."""


def read_table() -> dict[str, list[str]]:
    """Return the patterns of the additional tests, by package."""
    table: dict[str, list[str]] = {}
    for line in (TESTS / "packages.txt").read_text(encoding="utf-8").splitlines():
        if line and not line.startswith("#"):
            package, *patterns = line.split()
            table.setdefault(package, []).extend(patterns)
    return table


def normalise(name: str) -> str:
    """Convert a file path or an import path to the form of the table, such as ``changes/needs``."""
    parts = PurePosixPath(name.removesuffix(".py").replace(".", "/")).parts
    for root in PACKAGES:
        if root in parts:
            parts = parts[parts.index(root) + 1 :]
    return "/".join(part for part in parts if part != "__init__")


def list_sources(pattern: str = "*.py") -> list[str]:
    """Return the names of the packages and modules whose file matches the pattern."""
    names = {normalise(path.relative_to(SOURCE).as_posix()) for path in SOURCE.rglob(pattern)}
    return sorted(names - {"", "__main__", "shipped"})


def find_tests(name: str) -> list[Path]:
    """Return the test folders and files for a normalised name. None of them contains another."""
    source = PurePosixPath(name)
    paths = set()
    for package in (source, *source.parents[:-1]):
        if any((UNIT_TESTS / package).rglob("test_*.py")):
            paths.add(UNIT_TESTS / package)
            break
    for package, patterns in read_table().items():
        if source.is_relative_to(package) or PurePosixPath(package).is_relative_to(source):
            for pattern in patterns:
                paths.update(TESTS.glob(pattern))
    return sorted(path for path in paths if paths.isdisjoint(path.parents))


def suggest_names(name: str, known: list[str]) -> list[str]:
    """Return the known names that end with an unknown name, or else those that resemble it."""
    endings = [candidate for candidate in known if candidate.endswith(f"/{name}")]
    return endings or get_close_matches(name, known)


def main(arguments: list[str] | None = None) -> None:
    """Print one path per line, or exit with an error if the package is unknown."""
    parser = argparse.ArgumentParser(prog="python -m tests.packages", description=__doc__)
    parser.add_argument("package", help="a package or a module, as a file path or an import path")
    given = parser.parse_args(arguments).package
    name = normalise(given)
    known = [*list_sources(), GENERAL]
    if name not in known:
        suggestions = suggest_names(name, known) or [package for package in known if "/" not in package]
        parser.error(f"{given!r} is not a package or a module; try one of these: {', '.join(suggestions)}")
    for path in find_tests(name):
        print(path.relative_to(REPOSITORY).as_posix())  # noqa: T201


if __name__ == "__main__":
    main()

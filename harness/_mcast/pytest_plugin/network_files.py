"""Recognise the scenario files that have no expectations, and only define the network of a Python test."""

from collections.abc import Iterator, Sequence
from contextlib import suppress
from pathlib import Path

import pytest

from ..scenario.source.decoding import decode
from ..scenario.variant_path import split
from .shared import FIXTURE, START_KEY


def without_networks(items: Sequence[pytest.Item]) -> list[pytest.Item]:
    """Return the items without the variants that would fail only because they expect nothing."""
    tests = [item for item in items if START_KEY not in item.stash]
    marked = {
        (item.path.parent / split(str(marker.args[0]), item.path.parent)[0]).resolve()
        for item in tests
        for marker in item.iter_markers(FIXTURE)
        if marker.args and isinstance(marker.args[0], str | Path)
    }
    # A call of open_lab is not known before it runs, but its module contains the name of the file.
    sources = list(_read_sources({item.path for item in tests}))

    def is_network(item: pytest.Item) -> bool:
        if START_KEY not in item.stash or item.request.plan.expectations:  # type: ignore[attr-defined]
            return False
        return item.path.resolve() in marked or any(item.path.name in source for source in sources)

    return [item for item in items if not is_network(item)]


def _read_sources(modules: set[Path]) -> Iterator[str]:
    for file in modules | {folder / "conftest.py" for module in modules for folder in module.parents}:
        with suppress(OSError):
            yield decode(file.read_bytes(), "replace")

"""Repeat a Python test for its seeds and backends. This module imports only pytest, for a fast collection."""

from collections.abc import Sequence
from dataclasses import dataclass
from itertools import product

import pytest

from .shared import CASE_FIXTURE, FIXTURE, selected_backends


@dataclass(frozen=True, slots=True, kw_only=True)
class Case:
    """The backend and seed for one run of a parametrized test. None selects the default."""

    backend: str | None
    seed: int | None
    name: str = ""
    """The ID of the run, which is empty if the test is not repeated."""


def parametrize(metafunc: pytest.Metafunc) -> None:
    """Repeat a test for each of its seeds, and for each backend if the command line selects several."""
    values = [pytest.param(case, id=case.name) for case in cases(metafunc) if case.name]
    if values and CASE_FIXTURE in metafunc.fixturenames:  # the user may have overridden the fixture
        metafunc.parametrize(CASE_FIXTURE, values, indirect=True)


def cases(metafunc: pytest.Metafunc) -> list[Case]:
    """Return each run of a test."""
    config = metafunc.config
    marker = metafunc.definition.get_closest_marker(FIXTURE)
    options = {} if marker is None else marker.kwargs
    names: Sequence[str | None] = selected_backends(config) or [None]
    if options.get("backend"):
        names = [options["backend"]]
    seeds = options.get("seeds")
    if seeds is not None and (not isinstance(seeds, range | list | tuple) or not seeds):
        pytest.fail(f"{metafunc.definition.nodeid}: seeds must be a non-empty list or range", pytrace=False)
    found = []
    for name, seed in product(names, seeds or [None]):
        parts = (name if len(names) > 1 else "", f"seed{seed}" if seeds else "")
        found.append(Case(backend=name, seed=seed, name="-".join(filter(None, parts))))
    return found


def first_backend(item: pytest.Item) -> str | None:
    """Return the backend that a test's marker specifies, or else the first backend of the options."""
    marker = item.get_closest_marker(FIXTURE)
    return (marker and marker.kwargs.get("backend")) or next(iter(selected_backends(item.config)), None)

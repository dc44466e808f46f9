"""Reject the scenarios that pytest would not run, because their files lack the suffix."""

from pathlib import Path
from typing import NoReturn

import pytest

from ..scenario.ownership import MISNAMED, is_misnamed


class _MisnamedFile(pytest.File):
    def collect(self) -> NoReturn:
        raise self.CollectError(f"{self.path.name}: {MISNAMED}, or exclude it with --ignore")


def collect_misnamed(path: Path, parent: pytest.Collector) -> pytest.Collector | None:
    """Return a collector that reports an error if a YAML file is a scenario. Otherwise, return None."""
    return _MisnamedFile.from_parent(parent, path=path) if is_misnamed(path) else None

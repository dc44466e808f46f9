"""Helpers that list a command's input files, which must not be overwritten, and choose default
output paths.
"""

import os
from collections.abc import Iterator
from pathlib import Path

from _mcast.engine.runner.folder import LOG, PLAN, RECORDS, SOURCE, TEST_RESULT
from _mcast.engine.runner.paths import relative_path
from _mcast.review.stored_runs import folders


def run_inputs(argument: Path) -> Iterator[Path]:
    """Yield the given path and the files of every run folder under that path."""
    yield argument
    for folder in folders(argument):
        yield from (folder / name for name in (PLAN, RECORDS, SOURCE, LOG, TEST_RESULT))


def beside(runs: tuple[Path, ...], name: str) -> Path:
    """Return the default path of an output file, in the deepest folder that contains all of ``runs``."""
    try:
        return relative_path(os.path.commonpath([run.resolve() for run in runs])) / name
    except ValueError:  # The folders are on different Windows drives.
        return Path(name)

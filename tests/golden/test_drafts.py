"""Scenarios drafted from configurations.

One folder a case: the files that were given, and ``out.scenario.yaml``. After a change that is meant, write
them anew and read the difference: ``python -m tests.golden.test_drafts`` in the root of the repository.
"""

import os
from pathlib import Path

import pytest
from click.testing import CliRunner

from _mcast.plan.build import build_all
from _mcast_site.cli.configs.importing import command

FOLDER = Path(__file__).parent / "drafts"
CASES = sorted(path.name for path in FOLDER.iterdir())


def outcome(case: str) -> str:
    """What ``mcast import`` prints for the files of a case."""
    before = Path.cwd()
    os.chdir(FOLDER / case)
    try:
        files = sorted(str(path) for path in Path().iterdir() if path.name != "out.scenario.yaml")
        return CliRunner().invoke(command, files, catch_exceptions=False, standalone_mode=False).stdout
    finally:
        os.chdir(before)


@pytest.mark.parametrize("case", CASES)
def test_draft(case: str) -> None:
    assert outcome(case) == (FOLDER / case / "out.scenario.yaml").read_text(encoding="utf-8")
    assert build_all(FOLDER / case / "out.scenario.yaml")


if __name__ == "__main__":
    for name in CASES:
        (FOLDER / name / "out.scenario.yaml").write_text(outcome(name), encoding="utf-8")

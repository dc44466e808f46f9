"""docs/reference/platforms.md says what a run says: one profile of each class is run again and compared."""

import json
import re
from pathlib import Path

import pytest

from _mcast.cli import execute
from _mcast.errors import ExitCode
from _mcast.scenario import profiles
from _mcast.testing.platforms.table import HEADINGS

DOCUMENT = Path(__file__).parents[3] / "docs/reference/platforms.md"
AGAIN = ("class-a", "class-b", "class-c", "class-d")
SAME_S = 10
"""Times are rounded to this, so a time near the middle may come out as either neighbour."""

pytestmark = pytest.mark.lab


def documented():
    rows = [
        [cell.strip() for cell in line.strip("|\n").split("|")]
        for line in DOCUMENT.read_text(encoding="utf-8").splitlines()
        if line.startswith("| ")
    ]
    head, _, *body = rows
    return {row[0]: dict(zip(head, row, strict=True)) for row in body}


def test_every_profile_is_in_the_table():
    assert list(documented()) == list(profiles.names())


def test_every_profile_has_a_result_for_every_situation():
    for name, row in documented().items():
        assert all(row[heading] for heading in HEADINGS), name


@pytest.mark.parametrize(
    "names", [pytest.param(AGAIN[:1], marks=pytest.mark.quick), AGAIN[1:]], ids=["one", "several"]
)
def test_run_matches_documented_results(names, capsys):
    assert execute(["platforms", "--json", *names]) is ExitCode.PASSED
    for row in json.loads(capsys.readouterr().out):
        written = documented()[row["profile"]]
        for heading, seen in row["outcomes"].items():
            numbers = [int(number) for number in re.findall(r"\d+", seen)]
            there = [int(number) for number in re.findall(r"\d+", written[heading])]
            words = re.sub(r"\d+", "N", seen)
            assert words == re.sub(r"\d+", "N", written[heading]), (row["profile"], heading)
            assert all(abs(a - b) <= SAME_S for a, b in zip(numbers, there, strict=True)), (heading, seen)

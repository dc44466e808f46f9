"""Whatever becomes of their lines, configurations of hosts are read to the end, and every line has a fate."""

import random
from pathlib import Path

import pytest

from _mcast_site.ingest.configs.data import device_data
from _mcast_site.ingest.configs.linux.hosts import PLATFORMS
from _mcast_site.ingest.configs.read import read

CASES = Path(__file__).parents[4] / "golden" / "configurations"
LINES = [line for file in sorted(CASES.glob("linux-*/in.cfg")) for line in file.read_text().splitlines()]
TURNS = 60


def _cut(chance, line):
    """Return a line as it is, or with a piece missing or doubled."""
    first, last = sorted(chance.choices(range(len(line) + 1), k=2))
    return chance.choice((line, line, line[:first] + line[last:], line[:last] + line[first:], line.strip()))


@pytest.mark.slow
@pytest.mark.parametrize("platform", [one.name for one in PLATFORMS])
def test_shuffled_and_truncated_lines_all_get_a_status(platform):
    chance = random.Random(platform)
    for _ in range(TURNS):
        start = chance.randrange(len(LINES))
        lines = LINES[start : start + 40] + chance.choices(LINES, k=20)
        if chance.random() < 0.5:
            chance.shuffle(lines)
        text = "\n".join(_cut(chance, line) for line in lines)
        found = read(text, "mixed", platform)
        device_data(found.device)
        assert [line.text for line, _, _ in found.coverage if not found.coverage.is_decided(line)] == []
        assert sum(found.coverage.counts().values()) == sum(
            bool(line.text.strip()) for line in found.coverage.lines
        )

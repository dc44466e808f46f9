"""Configurations that were cut, mixed and damaged on their way: each line has its fate, and nothing fails."""

import random
from pathlib import Path

import pytest

from _mcast_site.ingest.configs.data import device_data
from _mcast_site.ingest.configs.read import read
from _mcast_site.ingest.configs.switches import comware, junos, routeros

CASES = Path(__file__).parents[3] / "golden" / "configurations"
PLATFORMS = [one.name for one in (*junos.PLATFORMS, *routeros.PLATFORMS, *comware.PLATFORMS)]
MARKS = [*'{}[]";#=\\/*<>|', "\t", "", " ", "undo ", "set ", "add ", "[edit ", "/* ", "9" * 30, "٣", "²", "é"]


def damaged(chance: random.Random, lines: list[str]) -> str:
    """A handful of lines in their order, with pieces left out, put in, or of others."""
    begin = chance.randrange(len(lines))
    found: list[str] = []
    for line in lines[begin : begin + chance.randrange(5, 60)]:
        what = chance.randrange(12)
        at = chance.randrange(len(line) + 1)
        if what == 0:
            found.append(line[:at])
        elif what == 1:
            found.append(line[:at] + chance.choice(MARKS) + line[at:])
        elif what == 2:
            found.append(chance.choice(lines))
        elif what == 3:
            found.append(line.lstrip() + " " + chance.choice(lines).strip())
        elif what > 4:
            found.append(line)
    return "\n".join(found)


@pytest.mark.slow
@pytest.mark.parametrize("platform", PLATFORMS)
def test_every_line_of_damaged_text_gets_a_status(platform: str) -> None:
    chance = random.Random(platform)
    own = platform.partition("-")[0]
    texts = [(path / "in.cfg").read_text(encoding="utf-8") for path in sorted(CASES.glob(f"{own}-*"))]
    lines = [line for text in texts for line in text.splitlines()]
    for _ in range(400):
        text = damaged(chance, lines)
        found = read(text, platform=platform)
        assert found is not None
        device_data(found.device)
        assert sum(found.coverage.counts().values()) == sum(
            1 for line in found.coverage.lines if line.text.strip()
        )


@pytest.mark.parametrize("platform", PLATFORMS)
@pytest.mark.parametrize("line", ["a " * 20_000, "{ " * 20_000, "a { " * 20_000, '"' * 20_001, "[" * 20_000])
def test_very_long_line_is_parsed(platform: str, line: str) -> None:
    found = read(line + "\nset " + line, platform=platform)
    assert found is not None
    assert sum(found.coverage.counts().values()) == 2

"""Whatever lines stand together, and wherever a text was cut: each has a fate, and nothing is raised."""

import random
from pathlib import Path

import pytest

from _mcast_site.ingest.configs.data import device_data
from _mcast_site.ingest.configs.read import read
from _mcast_site.ingest.configs.switches import aos_cx, dell, dell_n, fastiron, fastpath, procurve

_PLATFORMS = [
    one.name for module in (aos_cx, dell, dell_n, fastiron, fastpath, procurve) for one in module.PLATFORMS
]
_CASES = Path(__file__).parents[4] / "golden" / "configurations"
_LINES = [
    line
    for path in sorted(_CASES.glob("*/in.cfg"))
    if path.parent.name.startswith(("aos", "dell", "fast", "procurve"))
    for line in path.read_text(encoding="utf-8").splitlines()
]
_ROUNDS = 60


def _mixed(chance: random.Random) -> str:
    """Lines in their order and out of it, some cut short, without indents, or with another's words behind."""
    found: list[str] = []
    while len(found) < 40:
        at = chance.randrange(len(_LINES))
        for line in _LINES[at : at + chance.randint(1, 8)]:
            words = line.split()
            match chance.randrange(8):
                case 0:
                    found.append(line[: chance.randint(0, len(line))])
                case 1:
                    found.append(line.strip())
                case 2 if words:
                    found.append(" " + " ".join(chance.sample(words, len(words))))
                case 3:
                    found.append(line + " " + chance.choice(_LINES).strip())
                case 4:
                    found.append("no " + line.strip())
                case _:
                    found.append(line)
    return "\n".join(found)


@pytest.mark.slow
@pytest.mark.parametrize("platform", _PLATFORMS)
def test_every_line_gets_a_status(platform: str) -> None:
    chance = random.Random(platform)
    for _ in range(_ROUNDS):
        text = _mixed(chance)
        found = read(text, platform=platform)
        assert found is not None
        device_data(found.device)
        assert sum(found.coverage.counts().values()) == sum(
            1 for line in found.coverage.lines if line.text.strip()
        )

from collections.abc import Callable
from pathlib import Path

import pytest

from _mcast.scenario.loader import load
from _mcast.testing.what_if.question import Question, read_axes

SCENARIO = """\
scenario: A switch without a querier
source: a test
speed: 100
duration: 300s
network:
  switches: {sw1: {profile: juniper-ex}}
  nodes: {n: {count: 2, on: sw1}}
traffic:
  totem: {group: 239.192.3.20, rate: 1/s}
expect:
  - {deliver: totem, result: all}
"""


@pytest.fixture
def file(tmp_path: Path) -> Path:
    file = tmp_path / "lost.scenario.yaml"
    file.write_text(SCENARIO, encoding="utf-8")
    return file


@pytest.fixture
def ask(file: Path) -> Callable[..., Question]:
    """Return the question that these options ask."""

    def make(*options: str) -> Question:
        return Question(variant=load(file).variants[0], axes=read_axes(options))

    return make

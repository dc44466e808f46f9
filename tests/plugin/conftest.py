"""Projects for ``pytester`` whose scenarios run on fakes."""

from collections.abc import Callable

import pytest

from support import REPOSITORY

CONFTEST = f"""
import gc
import sys
gc.set_threshold(50_000)  # the imports of a short session produce almost no garbage
sys.path.insert(0, {str(REPOSITORY)!r})
from support.fakes import fake_lab
fake_lab.register()
"""
SCENARIO = """scenario: Three nodes on one switch
source: a test
speed: 100
duration: 11s
network:
  switches:
    sw1: {profile: class-a}
  nodes:
    n: {count: 3, on: sw1}
traffic:
  ring: {group: 239.192.0.1, rate: 1/s}
expect:
  - {deliver: ring, until: 10s, result: all}
variants:
"""


@pytest.fixture
def fakes(pytester: pytest.Pytester) -> str:
    """Make the fake backends known to the project; return the text of its conftest.py."""
    pytester.makeconftest(CONFTEST)
    return CONFTEST


@pytest.fixture
def mixed(pytester: pytest.Pytester, fakes: str) -> Callable[..., None]:
    """Write mixed.scenario.yaml; the names of variants tell the fake backend what goes wrong."""

    def write(*variants: str) -> None:
        text = SCENARIO + "".join(f"  {variant_name}: {{}}\n" for variant_name in variants)
        pytester.path.joinpath("mixed.scenario.yaml").write_text(text, encoding="utf-8")

    return write

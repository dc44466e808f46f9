"""A lab that has fallen back to real time prints the note about virtual time before its first long wait."""

import pytest

from _mcast.engine.runner import backends
from _mcast.errors import HostError

pytest_plugins = ("pytester",)

TESTS = """
import pytest

@pytest.mark.mcast_lab("pair.scenario.yaml")
def test_waits(mcast_lab):
    for within in (5, 600, 700):
        mcast_lab.wait_until(lambda: True, within=within)
"""
SCENARIO = """
scenario: two hosts
source: none
duration: 10s
network:
  switches: {sw1: {profile: class-d}}
  nodes: {n: {count: 2, on: sw1}}
"""


@pytest.mark.lab
def test_note_precedes_only_the_first_long_wait(pytester, monkeypatch):
    def lack_kernel(_backend):
        raise HostError("the kernel is not built", "build it")

    monkeypatch.setattr(type(backends.create(backends.VIRTUAL)), "check_host", lack_kernel)
    pytester.makefile(".scenario.yaml", pair=SCENARIO)

    result = pytester.runpytest(pytester.makepyfile(TESTS))

    result.assert_outcomes(passed=1)
    notes = [line for line in result.errlines if "this wait" in line]
    assert len(notes) == 1
    assert "takes up to 600 s in real time" in notes[0]

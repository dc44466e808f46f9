"""``Nemesis.run`` applies every step of a schedule, on a lab that has only a clock."""

from contextlib import suppress
from traceback import FrameSummary
from types import SimpleNamespace

import pytest

from _mcast.search.faults.nemesis import Nemesis, _is_internal
from _mcast.search.faults.schedule import Fault
from _mcast.testing import fixture
from _mcast_site import site_options
from multicast_harness import LabError, shipped

CRASH = Fault(start_s=1, end_s=6.667, kind="crash", nodes=("n1",), inject=("crash",), repair=("boot",))


class ClockLab:
    """Calls the timers while it sleeps, and records the steps."""

    def __init__(self, failing_step=""):
        self.now = 0.0
        self.nodes = {}
        self.steps = []
        self._failing_step = failing_step
        self._sleeps = 0
        self._session = SimpleNamespace(timers=[])

    def sleep(self, seconds):
        self._sleeps += 1
        assert self._sleeps < 100, "the run does not end"
        end_s, timers = self.now + seconds, self._session.timers
        while timers and timers[0][0] <= end_s:
            self.now, callback = timers.pop(0)
            callback()
        self.now = end_s

    def do(self, step):
        if step == self._failing_step:
            raise LabError(step)
        self.steps.append(step)


def test_repair_that_was_rounded_past_the_window_occurs():
    lab = ClockLab()
    Nemesis(lab, (CRASH,), 20 / 3).run()
    assert lab.steps == ["crash", "boot"]


def test_workload_cannot_hide_that_a_fault_was_not_applied():
    lab = ClockLab(failing_step="crash")

    def tolerant_client():
        with suppress(Exception):
            lab.sleep(2)

    with pytest.raises(LabError, match="crash"):
        Nemesis(lab, (CRASH,), 10).run(tolerant_client)


@pytest.mark.parametrize(
    ("file", "is_internal"),
    [
        (fixture.__file__, True),
        (site_options.__file__, True),
        (__file__, False),
        (shipped.__file__.replace("__init__.py", "examples/test_cluster.py"), False),
    ],
    ids=["harness", "site tools", "test", "installed example"],
)
def test_only_frames_of_the_private_packages_are_internal(file, is_internal):
    assert _is_internal(FrameSummary(file, 1, "function")) is is_internal

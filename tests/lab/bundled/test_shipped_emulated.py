"""Every shipped scenario with a genuine switch in it comes to the same verdicts with the emulated one.

Linux bridges and Open vSwitches are replaced by the emulated control plane with their profiles, as
``emulated: on`` would have it, and every expectation of the file must hold. Scripts that are made up stand in
``test_native_and_emulated``.
"""

from dataclasses import replace

import pytest

from _mcast.analysis.verdicts.model import Status
from _mcast.engine.runner.pool import Pool
from _mcast.engine.runner.request import RunRequest
from _mcast.scenario.profiles import DataPlane
from support.scenarios import bundled

pytestmark = [pytest.mark.lab, pytest.mark.xdist_group("labs of a pool")]


def emulated(plan):
    """The plan with every genuine switch emulated; None where all are emulated already."""
    if all(switch.data_plane is DataPlane.EMULATED for switch in plan.switches):
        return None
    switches = tuple(replace(switch, data_plane=DataPlane.EMULATED) for switch in plan.switches)
    return replace(plan, switches=switches)


PLANS = {name: plan for name, native in bundled.PLANS.items() if (plan := emulated(native)) is not None}


@pytest.fixture(scope="module")
def outcome_of(chosen, tmp_path_factory):
    """A function that waits for a lab; those of all that were chosen are under way."""
    folder = tmp_path_factory.mktemp("emulated")
    submitted = set()
    with Pool() as pool:

        def submit(name):
            if name not in submitted:
                submitted.add(name)
                pool.submit(name, RunRequest(plan=PLANS[name], backend="netns", parent=folder))

        def wait(name):
            submit(name)
            return pool.wait(name)

        for item in chosen(__file__):
            submit(item.callspec.params["name"])
        yield wait


@pytest.mark.parametrize("name", list(PLANS))
@pytest.mark.sweep(1, per=lambda case: PLANS[case["name"]].file.parent)
def test_emulated_switch_gives_same_verdicts(name, outcome_of):
    outcome = outcome_of(name)
    assert outcome.error is None, outcome.error
    wrong = [f"{one.expected}: {one.got}" for one in outcome.verdicts if one.status is not Status.PASSED]
    assert outcome.status is Status.PASSED, (wrong, outcome.impairments)

"""The kernel's reassembly memory fills and empties as it does in the model."""

import pytest

from _mcast.analysis.observations.model import ReassemblyState
from _mcast.analysis.observations.record import read
from multicast_harness import run_scenario
from support.scenarios.reassembly_cases import scenario_text

pytestmark = pytest.mark.lab


def changes_of(folder, text, backend):
    path = folder / "large.scenario.yaml"
    path.write_text(text)
    outcome = run_scenario(path, backend=backend, folder=folder)
    return [record for record in read(outcome.folder / "run.jsonl") if isinstance(record, ReassemblyState)]


@pytest.mark.usefixtures("kernel")
@pytest.mark.parametrize(("group", "size", "rate"), [("239.1.1.1", 64000, 10), ("ff15::4", 40000, 20)])
def test_memory_is_full_for_the_predicted_period(tmp_path, group, size, rate):
    text = scenario_text(group=group, size=size, rate=rate, duration_s=40)
    predicted, observed = (changes_of(tmp_path, text, backend) for backend in ("model", "virtual"))
    assert observed
    assert [change.at_s for change in observed] == pytest.approx([change.at_s for change in predicted], abs=1)


def test_accelerated_lab_shortens_the_timeout(tmp_path):
    timeline = "[{at: 1s, impair: {between: [b, sw1], loss: 10%}}, {at: 16s, repair: b}]"
    text = scenario_text(rate=4, timeline=timeline, duration_s=60, speed=10)
    assert [change.full for change in changes_of(tmp_path, text, "netns")][:2] == [True, False]

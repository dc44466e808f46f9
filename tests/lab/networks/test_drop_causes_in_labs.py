"""A lab names each mechanism with which it drops a datagram."""

import re

import pytest

from _mcast.analysis.verdicts.model import Status
from multicast_harness import run_scenario
from support.scenarios.drop_mechanisms import CASES, MECHANISMS, scenario_text

pytestmark = [pytest.mark.lab, pytest.mark.release, pytest.mark.usefixtures("kernel")]

# CI runs only the cases that the model declines.
PARAMETERS = [
    pytest.param(name, form, marks=() if form in MECHANISMS[name].needs_lab else pytest.mark.sweep(0))
    for name, form in CASES
]


@pytest.mark.parametrize(("name", "form"), PARAMETERS)
def test_lab_names_the_mechanism(tmp_path, name, form):
    path = tmp_path / "drops.scenario.yaml"
    path.write_text(scenario_text(form, MECHANISMS[name].change))
    (verdict,) = run_scenario(path, backend="virtual", folder=tmp_path).verdicts
    assert verdict.status is Status.FAILED
    assert re.search(MECHANISMS[name].cause, verdict.cause)
    assert "unknown" not in verdict.cause

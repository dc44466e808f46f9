"""A generated scenario is written only if its variants pass and its control proves its fix."""

from dataclasses import replace
from pathlib import Path

import pytest
import yaml

from _mcast.scenario.source import parse, to_data
from _mcast.testing import scenario_check
from _mcast.testing.scenario_check import FailedCheckError, ScenarioCheck
from _mcast_site.search.audit import reproduction

SCENARIO = """
scenario: a pulled cable
source: this test
duration: 30s
network: {switches: {sw1: {profile: class-d}}, nodes: {n: {count: 2, on: sw1}}}
traffic: {feed: {group: 239.192.3.20, rate: 1/s}}
variants:
  failure:
    role: fault
    timeline: [{at: 10s, link_down: n2}]
    expect: [{deliver: feed, from: 20s, result: none}]
  remedy:
    fixes: failure
    timeline: [{at: 12s, link_up: n2}]
    expect: [{deliver: feed, from: 20s, result: all}]
"""
WITHOUT_FAULT = SCENARIO.replace("result: none", "result: all")
USELESS_FIX = SCENARIO.replace("at: 12s", "at: 29s")
UNTESTED_FIX = SCENARIO.replace("from: 20s, result: all", "until: 9s, result: all")


@pytest.mark.parametrize(
    ("text", "variant"), [(WITHOUT_FAULT, "failure"), (USELESS_FIX, "remedy"), (UNTESTED_FIX, "remedy")]
)
def test_check_names_the_variant_that_would_fail_under_pytest(text, variant):
    with pytest.raises(FailedCheckError) as error:
        ScenarioCheck().verify(text)
    assert error.value.variant == variant


def test_lab_runs_each_variant_once_and_the_fault_serves_as_the_control(monkeypatch):
    runs = []

    def execute(plan, backend):
        runs.append(plan.variant)
        run = scenario_check.predict_or_interrupt(plan)
        return replace(run, outcome=replace(run.outcome, backend=backend, virtual=False))

    monkeypatch.setattr(scenario_check, "_execute", execute)
    # Without a result from the model, the control needs a lab.
    monkeypatch.setattr("_mcast.review.controls._model_passes", lambda _: False)
    check = ScenarioCheck("netns")
    (control,) = check.verify(SCENARIO)["remedy"].review.controls
    assert (control.state, control.backend) == ("violated", "netns")
    with pytest.raises(FailedCheckError):
        check.verify(UNTESTED_FIX)
    assert runs == ["failure", "remedy"]


@pytest.mark.parametrize(
    ("text", "written"), [(SCENARIO, ["failure", "remedy"]), (UNTESTED_FIX, ["failure"]), (WITHOUT_FAULT, [])]
)
def test_audit_omits_the_variants_that_fail_the_check(text, written):
    sections = to_data(parse(text, Path("a.scenario.yaml")))
    checked = reproduction._checked_text(sections, sections.pop("variants"))
    assert list(yaml.safe_load(checked)["variants"] if checked else ()) == written

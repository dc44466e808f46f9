"""What every shipped scenario and topology must have, whatever it is about."""

from pathlib import Path

import pytest

from _mcast.engine.netns.network.limits import refusals
from _mcast.scenario.loader import files, load
from _mcast.scenario.model import VariantRole
from support.scenarios.bundled import PLANS

ROOT = Path(__file__).parents[3]
SCHEMA = "# yaml-language-server: $schema="
SCENARIOS = files([ROOT / "scenarios"])
TOPOLOGIES = sorted((ROOT / "topologies").glob("*.topology.yaml"))


def name(path):
    return str(path.relative_to(ROOT))


@pytest.mark.parametrize("path", SCENARIOS, ids=name)
def test_shipped_scenario_loads_and_is_within_lab_limits(path):
    plans = [plan for plan in PLANS.values() if plan.file == path]
    assert plans
    assert {plan.name: refusals(plan) for plan in plans} == {plan.name: () for plan in plans}


@pytest.mark.parametrize("path", SCENARIOS, ids=name)
def test_every_variant_has_a_role_and_every_fault_a_fix(path):
    roles = {variant.name: variant.role for variant in load(path).variants}
    assert None not in roles.values(), roles
    assert (VariantRole.FAULT in roles.values()) == (VariantRole.FIX in roles.values()), roles


@pytest.mark.slow
def test_number_of_distinct_symptoms_is_limited():
    found = {path: load(path).variants[0].scenario.symptom for path in SCENARIOS}
    assert all(found.values()), [name(path) for path, symptoms in found.items() if not symptoms]
    assert len({symptom for symptoms in found.values() for symptom in symptoms}) <= 16


@pytest.mark.parametrize("path", [*SCENARIOS, *TOPOLOGIES], ids=name)
def test_first_line_names_the_schema_for_editors(path):
    first = path.read_text(encoding="utf-8").splitlines()[0]
    assert first.startswith(SCHEMA)
    kind = path.name.split(".")[-2]
    schema = path.parent / first.removeprefix(SCHEMA)
    assert schema.resolve() == ROOT / "schema" / f"{kind}.schema.json"
    assert schema.exists()


@pytest.mark.parametrize("path", SCENARIOS, ids=name)
def test_shipped_file_is_within_length_and_width_limits(path):
    lines = path.read_text(encoding="utf-8").splitlines()
    has_a_cluster_s_file = "customers" in path.parts
    assert len(lines) <= (100 if has_a_cluster_s_file else 60)
    assert max(map(len, lines)) <= 120


def test_scenario_file_names_are_unique():
    stems = [path.name for path in SCENARIOS]
    assert len(stems) == len(set(stems))

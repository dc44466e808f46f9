"""Assumptions carry stable codes, which survive every stored format."""

import ast
import json
import re
from dataclasses import replace
from pathlib import Path

import pytest

from _mcast.assumptions import Assumption, AssumptionCode, AssumptionKind
from _mcast.engine.runner import plan_file
from _mcast.errors import ScenarioError
from _mcast.plan.build import build_all
from _mcast.reporting.html.assumptions import anonymized, for_customer

SOURCE = Path(__file__).parents[2] / "harness"
REFERENCE = Path(__file__).parents[2] / "docs/reference/assumption-codes.md"
SCENARIO = """\
scenario: A switch with unverified defaults
source: a test
network:
  switches: {sw1: {profile: juniper-ex}}
  nodes: {n: {count: 2, on: sw1}}
traffic: {totem: {group: 239.192.3.20, rate: 1/s}}
expect: [{deliver: totem, until: 10s, result: all}]
assumptions:
"""
PLACED = "{kind: guess, code: node-placement, parameters: {node: n1}, file: a.cfg, reason: any wording}"


def plan_with(entry):
    return build_all(Path("test.scenario.yaml"), text=f"{SCENARIO}  - {entry}\n")[0]


def calls_without_code(source):
    calls = (node for node in ast.walk(ast.parse(source)) if isinstance(node, ast.Call))
    for call in calls:
        name = ast.unparse(call.func)
        lacks_code = name == "Assumption" and "code" not in {keyword.arg for keyword in call.keywords}
        if lacks_code or (name.endswith("assume") and "AssumptionKind." in ast.unparse(call)):
            yield call.lineno


@pytest.mark.slow
def test_source_creates_every_assumption_with_a_code():
    assert list(calls_without_code("Assumption(kind=k)\nerrors.assume(at, AssumptionKind.GUESS)")) == [1, 2]
    sources = {file: file.read_text(encoding="utf-8") for file in SOURCE.rglob("*.py")}
    found = [
        f"{file.relative_to(SOURCE)}:{line}"
        for file, text in sources.items()
        if "Assumption" in text
        for line in calls_without_code(text)
    ]
    assert found == []


def test_reference_describes_every_code_under_its_kind():
    rows = []
    for kind, section in re.findall(
        r"(?ms)^### ([a-z-]+)$(.*?)(?=^#)", REFERENCE.read_text(encoding="utf-8")
    ):
        rows += [(code, kind) for code in re.findall(r"(?m)^\| `(.+?)` \| \S.* \|$", section)]
    of_any_kind = {AssumptionCode.UNSPECIFIED, AssumptionCode.TRUNCATED}
    assert dict(rows) == {code.value: code.kind.value for code in AssumptionCode if code not in of_any_kind}


def test_code_and_parameters_survive_scenario_plan_file_and_json(tmp_path):
    plan = plan_with(PLACED)
    (placed,) = plan.assumptions
    assert (placed.code, placed.parameter("node")) == (AssumptionCode.NODE_PLACEMENT, "n1")
    assert Assumption.from_data(json.loads(json.dumps(placed.as_data()))) == placed
    (tmp_path / "plan.json").write_text(plan_file.dump(plan), encoding="utf-8")
    assert plan_file.load(tmp_path / "plan.json") == plan


def test_misspelt_code_is_rejected_with_a_suggestion():
    with pytest.raises(ScenarioError, match='did you mean "node-placement"'):
        plan_with(PLACED.replace("placement", "placment"))


@pytest.mark.parametrize(
    ("kind", "reason", "code"),
    [
        ("guess", "the fencing policy is assumed to be proxmox, because of a bridge", "fencing-policy"),
        ("stand-in", "no cluster configuration was given, so a generic stream is sent", "generic-traffic"),
        ("not-modelled", "not updated by the import: the nodes differ", "not-updated"),
        ("not-modelled", "the fencing policy is assumed to be harmless", "unspecified"),
        ("guess", "a note by the user", "unspecified"),
    ],
)
def test_entry_without_code_gets_the_code_of_its_former_wording(kind, reason, code):
    (loaded,) = plan_with(json.dumps({"kind": kind, "file": "a.cfg", "reason": reason})).assumptions
    assert (loaded.kind, loaded.code, loaded.reason) == (kind, code, reason)


def test_plan_file_without_codes_gives_the_same_customer_report(tmp_path):
    def without_codes(data):
        if data.get("is") == "Assumption":
            del data["code"], data["parameters"]
        return data

    def with_former_wording(item):
        if item.assumption.code is not AssumptionCode.PROFILE_VALUE:
            return item
        reason = f"{item.assumption.parameter('behaviour')} has not been verified for juniper-ex"
        return replace(item, assumption=replace(item.assumption, reason=reason))

    plan = plan_with(PLACED)
    # The releases without codes listed only the values of a profile.
    values = [with_former_wording(item) for item in plan.conditional_assumptions if item.assumption.line]
    plan = replace(plan, conditional_assumptions=tuple(values))
    former = json.loads(plan_file.dump(plan), object_hook=without_codes)
    (tmp_path / "plan.json").write_text(json.dumps(former), encoding="utf-8")
    loaded = plan_file.load(tmp_path / "plan.json")
    assert loaded.conditional_assumptions == plan.conditional_assumptions
    (merged,) = for_customer(item.assumption for item in loaded.conditional_assumptions)
    assert merged.kind is AssumptionKind.VENDOR_DEFAULT


def test_anonymised_assumption_has_no_parameters():
    (hidden,) = anonymized(plan_with(PLACED).assumptions)
    assert (hidden.code, hidden.parameters) == (AssumptionCode.NODE_PLACEMENT, ())

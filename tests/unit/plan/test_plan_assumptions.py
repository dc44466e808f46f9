"""Assumptions travel from a scenario file to its plan and to ``plan.json``."""

import json

import pytest

from _mcast.assumptions import Assumption, AssumptionKind
from _mcast.engine.runner import plan_file
from _mcast.errors import ScenarioError
from _mcast.plan.serialize.text import digest

SCENARIO = """\
    scenario: Two nodes on one switch
    source: a test
    network: {switches: {sw1: {profile: rfc-4541}}, nodes: {n: {count: 2, on: sw1}}}
    traffic: {totem: {group: 239.192.3.20}}
    expect: [{deliver: totem, result: all}]
    variants: {first: {}, second: {speed: 2}}
    STEPS
    """
ACL = Assumption(
    kind=AssumptionKind.NOT_MODELLED,
    file="configs/sw1.cfg",
    line=12,
    text="ip access-group 10 in",
    reason="access lists are not modelled",
)
CABLING = Assumption(kind=AssumptionKind.GUESS, file="interfaces", reason="the switch port is unknown")
WRITTEN = f"assumptions: {json.dumps([ACL.as_data(), CABLING.as_data()])}"


def test_entries_reach_the_plan_unchanged(planned):
    assert planned(WRITTEN).assumptions == (ACL, CABLING)


def test_line_is_optional_and_numeric_text_is_accepted(planned):
    (found,) = planned(
        "assumptions: [{kind: not-parsed, file: a.cfg, text: 10, reason: unknown}]"
    ).assumptions
    assert (found.line, found.text) == (0, "10")


@pytest.mark.parametrize("written", ["", "assumptions:", "assumptions: []"])
def test_deleting_the_last_entry_leaves_a_valid_file(planned, written):
    assert planned(written).assumptions == ()


def test_invalid_entries_are_reported(planned):
    with pytest.raises(ScenarioError) as raised:
        planned("assumptions: [{kind: gues, file: a.cfg, reason: x}, {kind: guess, file: a.cfg}]")
    messages = " ".join(problem.message for problem in raised.value.problems)
    assert 'did you mean "guess"' in messages
    assert 'missing key "reason"' in messages


def test_plan_file_stores_assumptions(planned, tmp_path):
    path = tmp_path / "plan.json"
    path.write_text(plan_file.dump(planned(WRITTEN)), encoding="utf-8")
    assert plan_file.load(path).assumptions == (ACL, CABLING)


def test_plan_file_omits_an_empty_list(planned):
    assert "assumptions" not in json.loads(plan_file.dump(planned()))


def test_a_port_for_vrrp_is_an_error(planned):
    assert planned(("{group: 239.192.3.20}", "{pattern: keepalived, senders: n1}")).assumptions == ()
    with pytest.raises(ScenarioError, match="has no ports"):
        planned(("{group: 239.192.3.20}", "{pattern: keepalived, senders: n1, port: 112}"))


def test_plan_file_stores_conditional_assumptions(planned, tmp_path):
    plan = planned(("rfc-4541", "juniper-ex"))
    path = tmp_path / "plan.json"
    path.write_text(plan_file.dump(plan), encoding="utf-8")
    assert plan.conditional_assumptions
    assert plan_file.load(path).conditional_assumptions == plan.conditional_assumptions


def test_digest_distinguishes_a_default_from_the_same_explicit_value(planned):
    default = planned(("rfc-4541", "juniper-ex"))
    explicit = planned(("rfc-4541", "juniper-ex, unregistered: router-ports"))
    assert default.switches == explicit.switches
    assert digest(default) != digest(explicit)

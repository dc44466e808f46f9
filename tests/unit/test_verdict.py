"""An assumption withholds the pass of every command, unless the table of exemptions has a row for it."""

import re
from dataclasses import replace
from pathlib import Path

import pytest

from _mcast.assumptions import AssumptionCode
from _mcast.errors import ExitCode
from _mcast.search.faults.result import SearchResult
from _mcast.verdict import Claim, Context, can_hide_failure, decide
from _mcast.verdict.counterexamples import is_counterexample
from _mcast.verdict.exemptions import EXEMPTIONS
from _mcast_site.changes.change_check.acceptance import parse_acceptance
from _mcast_site.search.fix.result import FixResult
from multicast_harness import check_change, predict, rehearse

ROOT = Path(__file__).parents[2]
SITE = ROOT / "support/layouts/homelab-single-nic"
ALWAYS_WITHHOLDING = (
    AssumptionCode.UNSPECIFIED,
    AssumptionCode.START_MISMATCH,
    AssumptionCode.MANUAL_COMMANDS,
    AssumptionCode.BOND_BALANCING,
    AssumptionCode.MLAG_SUSPENSION,
    AssumptionCode.TREE_RECONVERGENCE,
    AssumptionCode.HOST_LOAD,
    AssumptionCode.MLAG_PEER_LINK,
    AssumptionCode.REPLICA_INCOMPLETE,
)
SCENARIO = """\
scenario: Two nodes on one switch
source: a test
network:
  switches: {sw1: {profile: class-c, querier: on}}
  nodes: {n: {count: 2, on: sw1}}
traffic: {totem: {group: 239.192.3.20, rate: 1/s}}
expect: [{deliver: totem, from: 5s, until: 10s, result: all}]
"""


def assumed(code, **parameters):
    return code.assumption(file="injected.cfg", line=3, reason="any wording", **parameters)


def has_row(code, claim):
    return any(code in row.codes and claim in row.claims for row in EXEMPTIONS)


def suggested_acceptances(result):
    values = [value for step in result.as_data()["next_steps"] for value in step["accept"]]
    return [parse_acceptance(value, SITE, SITE, ()) for value in values]


def test_failure_takes_precedence_over_doubts():
    assert decide(["lost"], ["unknown"]).exit_code is ExitCode.FAILED
    assert decide([], ["unknown"]).exit_code is ExitCode.UNVERIFIED
    assert decide([], []).exit_code is ExitCode.PASSED


@pytest.mark.parametrize("claim", Claim)
def test_code_without_a_row_withholds_the_pass(claim):
    passing = {code for code in AssumptionCode if decide([], [assumed(code)], Context(claim)).is_passed}
    assert all(has_row(code, claim) for code in passing)
    assert passing.isdisjoint(ALWAYS_WITHHOLDING)
    assert bool(passing) is (claim is not Claim.STRICT)


@pytest.mark.parametrize(
    ("code", "parameters"),
    [
        (AssumptionCode.PROFILE_VALUE, {"reversed_by": "querier"}),
        (AssumptionCode.CLUSTER_MISMATCH, {"subject": "key"}),
    ],
)
def test_assumption_that_is_known_to_be_decisive_withholds_the_pass_of_a_change(code, parameters):
    assert not can_hide_failure(assumed(code), Context(Claim.CHANGE))
    assert can_hide_failure(assumed(code, **parameters), Context(Claim.CHANGE))


def test_reference_repeats_the_table():
    text = (ROOT / "docs/reference/assumption-codes.md").read_text(encoding="utf-8")
    documented = {}
    for name, claims, codes in re.findall(r"(?m)^\| (\w[^|]*) \| ([^|]+) \|[^|]*\| (`.+) \|$", text):
        documented[name.lower()] = set(claims.split(", ")), set(re.findall(r"`(.+?)`", codes))
    assert documented == {row.name.lower(): (set(row.claims), set(row.codes)) for row in EXEMPTIONS}


@pytest.mark.slow
@pytest.mark.parametrize("is_strict", [False, True])
def test_injected_code_withholds_the_pass_of_check_change_until_it_is_accepted(is_strict):
    checked = check_change(SITE, SITE, lab=False)
    passing = replace(checked, result=replace(checked.result, assumptions=()), is_strict=is_strict)
    assert (passing.status, passing.next_steps) == ("passed", [])

    for code in AssumptionCode:
        report = replace(passing, result=replace(passing.result, assumptions=(assumed(code),)))
        is_exempt = has_row(code, Claim.CHANGE) and not is_strict
        assert report.status == ("passed" if is_exempt else "unverified"), code
        assert (f"--accept {code}" in report.verdict) is not is_exempt
        assert replace(report, acceptances=suggested_acceptances(report)).status == "passed"


@pytest.mark.slow
def test_injected_code_withholds_the_pass_of_rehearse_until_it_is_accepted():
    passing = replace(rehearse(SITE, step=["restart corosync on pve1"], lab=False), unapplied=())
    assert (passing.status, passing.next_steps) == ("passed", [])

    for code in AssumptionCode:
        result = replace(passing, assumptions=(assumed(code),))
        assert result.status == ("passed" if has_row(code, Claim.CHANGE) else "unverified"), code
        end_state = replace(result.end_state, acceptances=suggested_acceptances(result))
        assert replace(result, end_state=end_state).status == "passed"


def test_injected_code_withholds_the_pass_of_a_scenario_only_as_a_counterexample_or_in_strict_mode(tmp_path):
    file = tmp_path / "two.scenario.yaml"
    file.write_text(SCENARIO)
    outcome = predict(file).outcome
    assert replace(outcome, strict=True).exit_code is ExitCode.PASSED

    for code in AssumptionCode:
        assumptions = (assumed(code),)
        run = replace(outcome, plan=replace(outcome.plan, assumptions=assumptions))
        search = SearchResult(name="", backend="model", seed=1, space=None, schedules=1, passed=[()])
        search.assumptions = assumptions
        fix = FixResult(plan=outcome.plan, assumptions=assumptions)
        expected = ExitCode.UNVERIFIED if is_counterexample(assumptions[0]) else ExitCode.PASSED
        assert {run.exit_code, search.exit_code} == {expected}
        assert fix.exit_code(strict=False) is (
            ExitCode.UNVERIFIED if code.kind == "observed-fault" else expected
        )
        assert replace(search, strict=True).exit_code is ExitCode.UNVERIFIED
        assert fix.exit_code(strict=True) is ExitCode.UNVERIFIED
        assert replace(run, strict=True).exit_code is ExitCode.UNVERIFIED, code

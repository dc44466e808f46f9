"""The boot of OLD is the control that decides what the boot of NEW shows. Each row is one case."""

import pytest

from _mcast_site.model.scripts.boot_files import Reach
from _mcast_site.rollouts.boot_check import control
from _mcast_site.rollouts.boot_check.control import (
    FileFacts,
    GapCase,
    GapFacts,
    Measured,
    NeedCase,
    RunFacts,
    Scope,
)

WORKS, BROKEN, UNKNOWN = Measured.WORKS, Measured.BROKEN, Measured.UNKNOWN
HOLDS, REPAIRED, REGRESSION = NeedCase.HOLDS, NeedCase.REPAIRED, NeedCase.REGRESSION
FAULT, MISMATCH, UNMEASURED = NeedCase.FAULT, NeedCase.MISMATCH, NeedCase.UNMEASURED


def run(*cases, **facts):
    return RunFacts(cases=frozenset({HOLDS, *cases}), **facts)


def doubted_run(*cases, **facts):
    return run(*cases, has_doubts=True, **facts)


UNFINISHED_RUN = GapFacts(scope=Scope.VERDICT, reach=Reach.NONE)
OLD_BOOT_ERROR = GapFacts(scope=Scope.BOOT, reach=Reach.NONE)
OLD_TUNING = GapFacts(scope=Scope.NONE, reach=Reach.NONE)
OLD_ROUTE = GapFacts(scope=Scope.NONE, reach=Reach.NETWORK)
OLD_FIREWALL = GapFacts(scope=Scope.NONE, reach=Reach.FILTER)
OLD_PROGRAM = GapFacts(scope=Scope.NONE, reach=Reach.UNKNOWN)
OLD_LINE_OF_DOUBTED_FILE = GapFacts(scope=Scope.NONE, reach=Reach.NONE, is_in_doubted_file=True)
DOUBTED_FILE = GapFacts(scope=Scope.FILES, reach=Reach.NONE, is_in_doubted_file=True)
UNDOUBTED_FILE = GapFacts(scope=Scope.FILES, reach=Reach.NONE)
MODELLED_RULE = GapFacts(scope=Scope.FILES, reach=Reach.FILTER, is_in_modelled_file=True)
DOUBTED_RULE = GapFacts(
    scope=Scope.NONE, reach=Reach.FILTER, is_in_modelled_file=True, is_in_doubted_file=True
)


@pytest.mark.parametrize(
    ("old", "new", "is_broken_today", "case"),
    [
        (WORKS, WORKS, False, HOLDS),
        (WORKS, BROKEN, False, REGRESSION),
        (WORKS, BROKEN, True, REGRESSION),
        (WORKS, UNKNOWN, False, UNMEASURED),
        (BROKEN, WORKS, True, REPAIRED),
        (BROKEN, BROKEN, True, FAULT),
        (BROKEN, BROKEN, False, MISMATCH),
        (BROKEN, UNKNOWN, True, REPAIRED),
        (UNKNOWN, WORKS, False, HOLDS),
        (UNKNOWN, BROKEN, False, FAULT),
        (UNKNOWN, UNKNOWN, False, UNMEASURED),
    ],
)
def test_need_is_classified_by_both_boots(old, new, is_broken_today, case):
    assert control.classify_need(old, new, is_broken_today=is_broken_today) is case


@pytest.mark.parametrize(
    ("gap", "facts", "case"),
    [
        (UNFINISHED_RUN, run(), GapCase.VOIDS_RUN),
        (UNFINISHED_RUN, run(MISMATCH), GapCase.VOIDS_RUN),
        # The prediction stands in for a mismatched lab, unless the cause may refer to a changed path.
        (OLD_BOOT_ERROR, run(MISMATCH), GapCase.HARMLESS),
        (OLD_BOOT_ERROR, run(MISMATCH, changes_paths=True), GapCase.MAY_CAUSE_MISMATCH),
        (OLD_FIREWALL, run(MISMATCH, changes_paths=True), GapCase.HARMLESS),
        (OLD_FIREWALL, doubted_run(MISMATCH), GapCase.MAY_UNDO_FAILURE),
        (OLD_FIREWALL, run(MISMATCH, has_findings=True), GapCase.MAY_UNDO_FAILURE),
        (OLD_FIREWALL, run(MISMATCH, contradicts_prediction=True), GapCase.MAY_UNDO_FAILURE),
        # A gap may undo a failure. OLD has worked without a missing route, which matters only on a new path.
        (OLD_PROGRAM, run(REGRESSION), GapCase.MAY_UNDO_FAILURE),
        (OLD_TUNING, run(REGRESSION), GapCase.HARMLESS),
        (OLD_ROUTE, run(REGRESSION), GapCase.HARMLESS),
        (OLD_ROUTE, run(REGRESSION, changes_paths=True), GapCase.MAY_UNDO_FAILURE),
        (OLD_ROUTE, run(FAULT), GapCase.MAY_UNDO_FAILURE),
        (OLD_FIREWALL, run(has_findings=True), GapCase.MAY_UNDO_FAILURE),
        (OLD_ROUTE, run(has_findings=True), GapCase.HARMLESS),
        # No gap affects a change that the prediction has evaluated completely.
        (OLD_BOOT_ERROR, run(changes_paths=True), GapCase.HARMLESS),
        (OLD_FIREWALL, run(REPAIRED, changes_paths=True), GapCase.HARMLESS),
        # A doubt remains if the gap concerns the whole boot, or the changed lines of a doubted file.
        (OLD_BOOT_ERROR, doubted_run(), GapCase.LEAVES_DOUBT),
        (DOUBTED_FILE, doubted_run(), GapCase.LEAVES_DOUBT),
        (UNDOUBTED_FILE, doubted_run(), GapCase.HARMLESS),
        (OLD_LINE_OF_DOUBTED_FILE, doubted_run(), GapCase.HARMLESS),
        # An unchanged gap can block only new traffic.
        (OLD_FIREWALL, doubted_run(), GapCase.HARMLESS),
        (OLD_FIREWALL, doubted_run(changes_paths=True), GapCase.MAY_BLOCK_TRAFFIC),
        (OLD_FIREWALL, doubted_run(REPAIRED), GapCase.MAY_BLOCK_TRAFFIC),
        (OLD_FIREWALL, doubted_run(predicts_fault=True), GapCase.MAY_BLOCK_TRAFFIC),
        (OLD_TUNING, doubted_run(REPAIRED, changes_paths=True), GapCase.HARMLESS),
        # The prediction covers a modelled rule, unless the path changes or an earlier rule hides it.
        (MODELLED_RULE, doubted_run(REPAIRED, predicts_fault=True), GapCase.HARMLESS),
        (MODELLED_RULE, doubted_run(changes_paths=True), GapCase.MAY_BLOCK_TRAFFIC),
        (MODELLED_RULE, doubted_run(predicts_filter=True), GapCase.MAY_BLOCK_TRAFFIC),
        (DOUBTED_RULE, doubted_run(REPAIRED), GapCase.MAY_BLOCK_TRAFFIC),
    ],
)
def test_gap_matters_only_if_it_could_reverse_the_verdict(gap, facts, case):
    assert control.weigh_gap(gap, facts) is case


@pytest.mark.parametrize(
    ("case", "open_gaps", "facts", "fails"),
    [
        (HOLDS, [], run(), False),
        (REPAIRED, [], run(), False),
        (UNMEASURED, [], run(), False),
        (MISMATCH, [], run(MISMATCH), False),
        (REGRESSION, [], run(), True),
        (REGRESSION, [], run(MISMATCH), True),
        (REGRESSION, [Reach.NONE, Reach.NETWORK], run(), True),
        (REGRESSION, [Reach.NETWORK], run(changes_paths=True), False),
        (REGRESSION, [Reach.NONE, Reach.FILTER], run(), False),
        (FAULT, [Reach.NONE], run(), True),
        (FAULT, [Reach.NETWORK], run(), False),
        (FAULT, [], run(MISMATCH), False),
    ],
)
def test_broken_need_fails_unless_the_lab_may_be_the_cause(case, open_gaps, facts, fails):
    assert control.is_certain_fault(case, open_gaps, facts) is fails


@pytest.mark.parametrize(
    ("open_gaps", "facts", "fails"),
    [([Reach.NETWORK], run(), True), ([Reach.UNKNOWN], run(), False), ([], run(MISMATCH), False)],
)
def test_new_boot_error_fails_unless_the_lab_may_be_the_cause(open_gaps, facts, fails):
    assert control.are_findings_certain(open_gaps, facts) is fails


@pytest.mark.parametrize(
    ("open_cases", "facts", "is_conclusive"),
    [
        ([], run(REGRESSION), True),
        ([GapCase.HARMLESS], run(), True),
        ([GapCase.HARMLESS, GapCase.LEAVES_DOUBT], run(), False),
        ([], run(MISMATCH), False),
    ],
)
def test_conclusive_run_needs_a_working_control_and_only_harmless_gaps(open_cases, facts, is_conclusive):
    assert control.is_conclusive(open_cases, facts) is is_conclusive


@pytest.mark.parametrize(
    ("gap", "may_repair"),
    [(OLD_FIREWALL, True), (DOUBTED_RULE, True), (MODELLED_RULE, False), (OLD_TUNING, False)],
)
def test_only_an_unevaluated_gap_may_repair_a_predicted_fault(gap, may_repair):
    assert control.may_repair_fault(gap) is may_repair


@pytest.mark.parametrize(
    ("gap", "facts", "is_listed"),
    [
        (OLD_ROUTE, run(), True),
        (OLD_BOOT_ERROR, run(), True),
        (OLD_BOOT_ERROR, doubted_run(), False),
        (OLD_TUNING, run(), False),
    ],
)
def test_harmless_gap_is_an_assumption_if_it_can_affect_traffic(gap, facts, is_listed):
    assert control.is_assumption(gap, facts) is is_listed


@pytest.mark.parametrize(
    ("file", "is_tested"),
    [
        (FileFacts(is_changed=True, is_used=True), True),
        (FileFacts(is_changed=True, is_used=True, is_disabled=True), False),
        (FileFacts(is_changed=True, is_used=False, is_in_known_folder=True), False),
        (FileFacts(is_changed=False, is_used=False, is_in_known_folder=True), True),
        (FileFacts(is_changed=False, is_used=False), False),
    ],
)
def test_changed_file_is_tested_only_if_a_node_has_used_it(file, is_tested):
    assert control.is_tested(file) is is_tested

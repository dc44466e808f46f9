"""The mutation benchmark changes one expression at a time, and reports which changes the tests detect."""

import subprocess
import sys
from types import ModuleType

import pytest

from benchmarks.accuracy.mutation import draw_mutants
from benchmarks.accuracy.mutation_cases.areas import AREAS, find_modules, module_path, select
from benchmarks.accuracy.mutation_cases.mutants import Mutants, list_mutants
from support import REPOSITORY

SOURCE = """
def are_within(counts):
    got = f"{'some' if counts else 'none'}"
    return all(1 <= count <= 3 for count in counts)
"""
WEAK_TEST = """
from _mcast.verdict import decide

def test_failure():
    assert not decide(["lost"], []).is_passed

CALLS = []

def test_that_fails_when_repeated():
    CALLS.append(decide([], []).exit_code)
    assert len(CALLS) == 1
"""


def test_mutants_change_the_result_only_while_they_are_active():
    mutants, module = Mutants([]), ModuleType("example")
    mutants.execute(SOURCE, "example.py", module)
    assert not module.are_within([2, 0])
    effective, passing = set(mutants.effective), set()
    for number, mutant in enumerate(mutants.all):
        assert mutant.line == 4, "the message has no mutants"
        mutants.active = number
        if module.are_within([2, 0]):
            assert number in effective
            passing.add(mutant.name.removeprefix("are_within: "))
    assert passing == {
        "1 <= count -> True",
        "1 <= count <= 3 -> True",
        "counts -> first item",
        "all((1 <= count <= 3 for count in counts)) -> any",
    }


@pytest.mark.parametrize(("left", "right", "result"), [(3, 1, 2), ([3], [1], [3])])
def test_mutant_of_a_sum_subtracts_a_number_and_drops_a_list(left, right, result):
    mutants, module = Mutants([]), ModuleType("example")
    mutants.execute("def add(left, right): return left + right", "example.py", module)
    mutants.active = 0
    assert module.add(left, right) == result


def test_only_selected_mutants_are_compiled():
    (selected,) = (mutant for mutant in list_mutants("example", SOURCE) if mutant.name.endswith("-> any"))
    mutants, module = Mutants([], [selected]), ModuleType("example")
    mutants.execute(SOURCE, "example.py", module)
    assert mutants.all == [selected]
    assert not module.are_within([2, 0])
    mutants.active = 0
    assert module.are_within([2, 0])


@pytest.mark.parametrize(
    ("module", "source", "is_mutated"),
    [
        ("a.needs.b", "def describe_loss(n) -> str: return 'some' if n else 'none'", False),
        ("a.needs.b", "def describe_loss(n) -> str: return 'some' if n else ''", True),
        ("a.needs.b", "def describe_network(n) -> dict: return {1: 2} if n else {}", True),
        ("a.verdicts.b", "def _paths(n): return 'some' if n else 'none'", False),
        ("a.needs.b", "def _paths(n): return 'some' if n else 'none'", True),
    ],
    ids=["message", "optional message", "data", "message of a verdict", "same name elsewhere"],
)
def test_only_message_functions_are_left_out(module, source, is_mutated):
    assert bool(list_mutants(module, source)) is is_mutated


@pytest.mark.parametrize("area", AREAS)
def test_sources_and_default_tests_exist(area):
    for topic in AREAS[area].topics:
        assert [path for path in topic.sources if not find_modules([path])] == []
        assert AREAS[area].find_tests(find_modules(topic.sources))


@pytest.mark.parametrize(
    ("target", "area", "path"),
    [
        ("plan/controls", "simulator", "plan/controls.py"),
        ("review/controls.py", "simulator", "review/controls.py"),
        ("changes/needs/membership", "sites", "changes/needs/membership.py"),
        ("rollouts/boot_check/evaluation", "sites", "rollouts/boot_check/evaluation.py"),
    ],
)
def test_path_selects_one_module_and_its_area(target, area, path):
    selected, modules = select([target])
    assert selected is AREAS[area]
    assert [module_path(module).partition("/")[2] for module in modules] == [path]


@pytest.mark.parametrize("targets", [["controls"], ["plan/build"], ["plan/controls", "changes/needs"]])
def test_targets_outside_one_area_are_rejected(targets):
    with pytest.raises(ValueError, match=targets[0]):
        select(targets)


def test_seed_determines_the_sample():
    modules = find_modules(["verdict/decision"])
    sample = draw_mutants(modules, 5, seed=1)
    assert len(set(sample)) == 5
    assert sample == draw_mutants(modules, 5, seed=1)
    assert sample != draw_mutants(modules, 5, seed=2)


@pytest.mark.slow
def test_weak_test_detects_only_some_mutants(tmp_path):
    test, detected = tmp_path / "test_weak.py", tmp_path / "detected"
    test.write_text(WEAK_TEST)
    options = ("verdict/decision", "--limit", "60", "--detected", detected, "--tests", test)
    command = (sys.executable, "-m", "benchmarks.accuracy.mutation", *options)
    output = subprocess.check_output(command, cwd=REPOSITORY, text=True, timeout=300)
    assert "decide: ExitCode.FAILED -> PASSED" in detected.read_text()
    (line,) = (line for line in output.splitlines() if "ExitCode.UNVERIFIED -> PASSED" in line)
    assert line.startswith("uncovered")
    assert "list(failures) -> True" not in detected.read_text(), "only the unrepeatable test has failed"

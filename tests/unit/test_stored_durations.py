"""The recording of test durations, and the stored lists that select the quick tests."""

import pytest

from _mcast.cli import _COMMANDS
from support import REPOSITORY
from tests.durations import Measurement, function_of, module_of, read_recording, update
from tests.selection import read_command_tests

pytest_plugins = ("pytester",)
pytestmark = pytest.mark.quick

CONFTEST = """
from pathlib import Path
from tests import durations
from tests.selection import Selection

def pytest_configure(config):
    config.pluginmanager.register(Selection("all"))
    config.pluginmanager.register(durations.Recorder(Path("recording").absolute()))
"""
TESTS = """
import pytest
from tests.durations import _cpu_s as clock

@pytest.fixture(scope="module")
def shared(): clock.now_s += 5

@pytest.fixture
def own(shared): clock.now_s += 1

def test_first(own): clock.now_s += 2

@pytest.mark.slow
def test_second(own): pass
"""


def measured(test, cpu_s, shared_cpu_s=0.0, is_marked=False):
    return Measurement(test=test, cpu_s=cpu_s, shared_cpu_s=shared_cpu_s, wall_s=0.0, is_marked=is_marked)


def test_each_command_has_a_quick_test():
    covered = []
    for test, commands in read_command_tests().items():
        source = (REPOSITORY / module_of(test)).read_text(encoding="utf-8")
        assert f"def {function_of(test).rpartition('::')[2]}(" in source, (
            f"update {test} in command_tests.txt"
        )
        covered += commands
    assert sorted(covered) == sorted(_COMMANDS)


def test_recording_separates_shared_fixtures(pytester, monkeypatch):
    def clock():
        return clock.now_s

    clock.now_s = 0
    pytester.makeini("[pytest]\nmarkers = slow")
    pytester.makeconftest(CONFTEST)
    pytester.makepyfile(TESTS)
    with monkeypatch.context() as patch:
        patch.setattr("tests.durations._cpu_s", clock)
        pytester.runpytest().assert_outcomes(passed=2)
    recorded = read_recording(pytester.path / "recording")
    assert [(test.cpu_s, test.shared_cpu_s, test.is_marked) for test in recorded] == [
        (3, 5, False),
        (1, 0, True),
    ]


def test_expensive_function_is_stored_with_all_of_its_cases():
    tests = [measured("a.py::test_a[1]", 0.25), measured("a.py::test_a[2]@group", 0.25)]
    tests += [measured("a.py::test_cheap", 0.01), measured("a.py::test_marked", 9, is_marked=True)]
    assert update({}, tests) == {"a.py::test_a": 0.5}


def test_expensive_shared_fixture_moves_the_whole_module():
    tests = [measured("a.py::test_first", 0, shared_cpu_s=2), measured("a.py::test_second", 0)]
    assert update({}, tests) == {"a.py": 2}


def test_update_ignores_noise_and_keeps_the_modules_that_were_not_measured():
    stored = {"a.py::test_noisy": 0.4, "a.py::test_faster": 0.4, "a.py::test_removed": 1, "b.py": 3}
    tests = [measured("a.py::test_noisy", 0.25), measured("a.py::test_faster", 0.01)]
    assert update(stored, tests) == {"a.py::test_noisy": 0.4, "b.py": 3}

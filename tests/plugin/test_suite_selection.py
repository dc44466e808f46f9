"""The quick and the remaining part of the suite together contain each test once."""

import os
from pathlib import Path

import pytest

pytest_plugins = ("pytester",)

CONFTEST = """
from tests.selection import Selection

def pytest_configure(config):
    config.pluginmanager.register(Selection({!r}))
"""
TESTS = """
import pytest

def test_plain(): pass

@pytest.mark.slow
def test_slow(): pass

@pytest.mark.lab
def test_lab(): pass

@pytest.mark.lab
@pytest.mark.quick
def test_quick_lab(): pass
"""


@pytest.fixture
def run_part(pytester, monkeypatch):
    monkeypatch.setenv("PYTHONPATH", str(Path(__file__).parents[2]), prepend=os.pathsep)
    pytester.makeini("[pytest]\nmarkers =\n slow\n lab\n quick")
    pytester.makepyfile(test_sample=TESTS)

    def run(part, *options):
        pytester.makeconftest(CONFTEST.format(part))
        return pytester.runpytest("-rp", *options).outlines

    return run


@pytest.mark.parametrize(
    ("part", "names"),
    [("quick", "plain quick_lab"), ("remaining", "slow lab"), ("all", "plain slow lab quick_lab")],
)
def test_part_runs_its_tests(run_part, part, names):
    passed = [line.partition("::test_")[2] for line in run_part(part) if line.startswith("PASSED")]
    assert passed == names.split()


@pytest.mark.slow
@pytest.mark.parametrize("workers", ["0", "2"])
def test_summary_counts_each_omitted_test_once(run_part, workers):
    assert any("1 lab tests and 1 slow tests" in line for line in run_part("quick", "-n", workers))

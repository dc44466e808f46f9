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


def test_remaining_part_does_not_import_a_module_with_only_quick_tests(run_part, pytester):
    pytester.makepyfile(test_broken="raise ImportError")
    assert "2 passed" in run_part("remaining")[-1]
    assert "1 error" in run_part("quick")[-1]


def test_quick_part_does_not_import_a_module_that_is_marked_as_a_whole(run_part, pytester):
    pytester.makepyfile(test_broken="import pytest\npytestmark = pytest.mark.slow\nraise ImportError")
    assert "2 passed" in run_part("quick")[-1]
    assert "1 error" in run_part("remaining")[-1]


def test_quick_marker_from_another_file_is_rejected(run_part, pytester, capsys):
    pytester.makepyfile(marks="import pytest\nshort = pytest.mark.quick")
    header = "import pytest\nfrom marks import short\npytestmark = pytest.mark.lab\n"
    pytester.makepyfile(test_hidden=header + "@short\ndef test_hidden(): pass")
    assert any("no tests ran" in line for line in run_part("remaining"))
    assert "test_hidden.py" in capsys.readouterr().err


def test_marker_from_another_file_is_rejected(run_part, pytester, capsys):
    pytester.makepyfile(marks="import pytest\nlong = pytest.mark.slow")
    pytester.makepyfile(test_hidden="from marks import long\n@long\ndef test_hidden(): pass")
    assert any("no tests ran" in line for line in run_part("quick"))
    assert "test_hidden.py" in capsys.readouterr().err


@pytest.mark.slow
@pytest.mark.parametrize("workers", ["0", "2"])
def test_summary_counts_each_omitted_test_once(run_part, workers):
    assert any("1 lab tests, 1 slow tests" in line for line in run_part("quick", "-n", workers))

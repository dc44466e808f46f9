"""The tour for contributors names existing code, in the order in which a run calls it."""

import inspect
import re
import sys
from pathlib import Path

import pytest

from _mcast.cli import execute
from _mcast.errors import ExitCode

ROOT = Path(__file__).parents[3]
SOURCE = ROOT / "harness/_mcast"
PAGE = (ROOT / "docs/internals/extending.md").read_text(encoding="utf-8")
NAMED = r"`([\w/]+\.py)` \(`(\w+)`\)"


def locate(path):
    return SOURCE / path if (SOURCE / path).exists() else ROOT / path


def test_paths_exist():
    paths = re.findall(r"`(\w+/[\w./-]*)`", PAGE)

    assert len(paths) > 30
    assert [path for path in paths if not locate(path).exists()] == []


def test_names_are_defined_in_their_modules():
    named = re.findall(NAMED, PAGE)

    assert len(named) > 30
    for path, name in named:
        text = locate(path).read_text(encoding="utf-8")
        assert re.search(rf"^(?:(?:def|class) {name}\b|{name} =)", text, re.MULTILINE), (path, name)


def test_make_check_includes_the_tests_that_a_new_key_fails():
    tests = [(path, name) for path, name in re.findall(NAMED, PAGE) if name.startswith("test_")]

    assert len(tests) == 3
    for path, name in tests:
        assert f"@pytest.mark.quick\ndef {name}(" in locate(path).read_text(encoding="utf-8")


@pytest.mark.slow
def test_run_of_the_readme_scenario_calls_the_modules_in_the_listed_order(tmp_path, monkeypatch):
    stops = re.findall(rf"^\d+\. {NAMED}", PAGE, re.MULTILINE)
    readme = (ROOT / "README.md").read_text(encoding="utf-8")
    (tmp_path / "mine.scenario.yaml").write_text(re.search(r"(?s)```yaml\n(.*?)```", readme)[1])
    monkeypatch.chdir(tmp_path)
    called = {}

    def note_call(frame, _event, _argument):
        called.setdefault(frame.f_code)

    previous = sys.gettrace()
    sys.settrace(note_call)
    try:
        code = execute(re.search(r"^    mcast (run .*)", PAGE, re.MULTILINE)[1].split())
    finally:
        sys.settrace(previous)

    first_calls = {}
    for function in called:
        is_function = function.co_flags & inspect.CO_OPTIMIZED  # An import also runs the bodies of classes.
        if is_function:
            path = Path(function.co_filename).as_posix().rpartition("/_mcast/")[2]
            first_calls.setdefault((path, function.co_qualname.partition(".")[0]))
    assert code is ExitCode.PASSED
    assert len(stops) == 20
    assert [call for call in first_calls if call in stops] == stops

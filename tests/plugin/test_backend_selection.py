"""The option, the ini setting and the scenario key that select a backend under pytest."""

import pytest

from _mcast.engine import lab_choice
from _mcast.engine.runner import backends
from support.fakes import fake_lab
from tests.plugin.conftest import SCENARIO

pytest_plugins = ["pytester"]


def write(pytester, key="", duration="11s"):
    text = SCENARIO.replace("11s", duration) + "  good: {}\n" + (f"backend: {key}\n" if key else "")
    pytester.path.joinpath("one.scenario.yaml").write_text(text, encoding="utf-8")


@pytest.mark.parametrize(
    ("option", "setting", "key", "expected"),
    [
        ("", "", "", "netns"),
        ("", "", "auto", "auto"),
        ("", "auto", "", "auto"),
        ("", "auto", "netns", "netns"),
        ("", "model", "auto", "model"),
        ("auto", "model", "netns", "auto"),
    ],
)
def test_id_contains_the_backend_with_the_highest_precedence(pytester, option, setting, key, expected):
    write(pytester, key)
    pytester.makeini(f"[pytest]\nharness_backend = {setting}")
    items, _ = pytester.inline_genitems(*([f"--harness-backend={option}"] if option else []))
    assert [item.name for item in items] == [f"good[{expected}]"]


def test_unknown_backend_in_the_setting_is_a_usage_error(pytester):
    result = pytester.runpytest("-o", "harness_backend=fast")
    assert result.ret == pytest.ExitCode.USAGE_ERROR
    result.stderr.fnmatch_lines(["*harness_backend: unknown backend 'fast'*auto*"])


@pytest.mark.usefixtures("fakes")
def test_report_names_the_lab_that_auto_has_chosen(pytester, monkeypatch):
    monkeypatch.setattr(lab_choice, "choose_lab", lambda *_: "fake")
    write(pytester, "auto")
    result = pytester.runpytest("-v", "--junitxml=junit.xml")
    result.stdout.fnmatch_lines(["*good?auto? PASSED (11 s simulated on fake)*"])
    assert 'name="chosen_lab" value="fake"' in (pytester.path / "junit.xml").read_text(encoding="utf-8")


def test_long_run_in_real_time_is_announced(pytester, monkeypatch):
    monkeypatch.setitem(backends._FACTORIES, "netns", fake_lab.FakeBackend)
    monkeypatch.setattr(lab_choice, "choose_lab", lambda *_: "virtual")
    write(pytester, duration="6100s")
    result = pytester.runpytest("--setup-only", "--harness-backend=netns")
    result.stderr.fnmatch_lines(["note: one::good takes at least 61 s in real time*"])

"""A passing session has run every scenario, or states why it has not."""

import errno
import os
import subprocess
import sysconfig

import pytest

from _mcast.analysis.observations.record import Recorder
from _mcast.cli import execute
from _mcast.engine.netns.linux.error_hints import SystemCallError
from _mcast.errors import ExitCode, write_error
from support import REPOSITORY

pytest_plugins = ("pytester",)


@pytest.mark.parametrize("backend", ["model", "fake"])
def test_unusable_run_folder_fails_the_session(pytester, mixed, backend):
    mixed("good")
    (pytester.path / ".harness").touch()
    result = pytester.runpytest("--harness-backend", backend)
    result.assert_outcomes(failed=1)
    assert "--harness-folder" in result.stdout.str()


def test_full_disk_during_a_run_fails_the_session(pytester, mixed, monkeypatch):
    def write(recorder, record):
        raise write_error("run.jsonl", OSError(errno.ENOSPC, os.strerror(errno.ENOSPC)))

    monkeypatch.setattr(Recorder, "write", write)
    mixed("good")
    pytester.runpytest("--harness-backend", "model").assert_outcomes(failed=1)


@pytest.mark.parametrize(
    ("number", "is_skippable"), [(errno.EOPNOTSUPP, True), (errno.ENOMEM, False), (errno.EMFILE, False)]
)
def test_exhausted_resource_does_not_justify_a_skip(number, is_skippable):
    assert SystemCallError("cannot create a link", number).is_skippable is is_skippable


def test_yml_suffix_is_collected(pytester, mixed):
    mixed("lost")
    (pytester.path / "mixed.scenario.yaml").rename("mixed.scenario.yml")
    pytester.runpytest("--harness-backend", "fake").assert_outcomes(failed=1)
    assert (pytester.path / ".harness/mixed-lost-fake-1").is_dir()
    assert execute(["run", "--backend", "fake", "."]) is ExitCode.FAILED


@pytest.mark.parametrize("options", [(), pytest.param(("-n", "2"), marks=pytest.mark.slow)])
def test_each_skip_reason_is_printed_once_with_its_remedy(pytester, mixed, warm_python, options):
    mixed("good", "lost")
    pytester.makepyfile(test_other="import pytest\ndef test_other(): pytest.skip('unrelated reason')")
    result = pytester.runpytest("--harness-backend", "fake-hostless", "--harness-allow-skips", *options)
    result.assert_outcomes(skipped=3)
    (line,) = [line for line in result.outlines if "run as root" in line]
    assert line.startswith("2 skipped")
    assert "--harness-backend model" in line
    assert "unrelated reason" not in result.stdout.str()


@pytest.mark.slow
def test_make_scenarios_runs_only_the_model_if_it_is_selected(pytester, mixed):
    if subprocess.run(["unshare", "-Ur", "true"], check=False).returncode:
        pytest.skip("user namespaces are unavailable; fix: run as root")
    mixed("good")
    (pytester.path / "mixed.scenario.yaml").rename(pytester.mkdir("scenarios") / "mixed.scenario.yaml")
    restrict = (
        'echo 0 >/proc/sys/user/max_user_namespaces; exec setpriv --bounding-set -all --inh-caps -all "$@"'
    )
    script = (REPOSITORY / ".ci/scenarios", sysconfig.get_path("scripts"))
    command = ("unshare", "-Ur", "sh", "-c", restrict, "sh", *script)
    result = pytester.run(*command)
    assert result.ret == ExitCode.HOST_CANNOT
    pytester.run(*command, result.errlines[-1].partition("ARGS=")[2]).assert_outcomes(passed=1)


UNAVAILABLE = """
import unittest
import pytest
from multicast_harness import open_lab

pytestmark = pytest.mark.mcast_lab("mixed.scenario.yaml", backend="model")

def open_own():
    with open_lab("mixed.scenario.yaml", backend="model"):
        pass

def test_fixture(mcast_lab): pass
def test_search(mcast_search): mcast_search(lambda lab, nemesis: None)
def test_function(): open_own()

class TestCase(unittest.TestCase):
    def test_method(self): open_own()
"""
XFAIL_ALL = """
import pytest

def pytest_itemcollected(item):
    item.add_marker(pytest.mark.xfail)
"""


@pytest.mark.parametrize("plugin", ["", XFAIL_ALL], ids=["plain", "xfail"])
def test_every_kind_of_test_fails_without_its_lab_unless_skips_are_allowed(pytester, mixed, fakes, plugin):
    mixed("good")
    pytester.makeconftest(fakes + plugin)
    pytester.makepyfile(test_own=UNAVAILABLE)
    hostless = "--harness-backend=fake-hostless"

    result = pytester.runpytest(hostless)
    result.assert_outcomes(failed=4, errors=1)
    assert "--harness-allow-skips" in result.stdout.str()

    result = pytester.runpytest(hostless, "--harness-allow-skips")
    result.assert_outcomes(skipped=5)
    result.stdout.fnmatch_lines(["*= not tested =*", "4 skipped: *"])

    result = pytester.runpytest(hostless, "--harness-allow-skips", "--harness-require")
    result.assert_outcomes(failed=4, errors=1)


@pytest.mark.parametrize("option", ["--harness-html", "--harness-folder"])
def test_option_value_that_hides_the_configuration_is_a_usage_error(pytester, monkeypatch, option):
    project = pytester.mkdir("project")
    (project / "pytest.ini").write_text("[pytest]\naddopts = -k own\n", encoding="utf-8")
    (project / "test_it.py").write_text("def test_own(): pass\ndef test_other(): 1 / 0\n", encoding="utf-8")
    value = pytester.mkdir("out") if option == "--harness-folder" else pytester.makefile(".html", "")
    monkeypatch.chdir(project)

    result = pytester.runpytest(option, value)

    assert result.ret == pytest.ExitCode.USAGE_ERROR
    assert f"{option}={value}" in result.stderr.str()
    pytester.runpytest(f"{option}={value}").assert_outcomes(passed=1)
    pytester.runpytest(option, value, "test_it.py").assert_outcomes(passed=1)
    pytester.runpytest("--harness-notes", "test_it.py").assert_outcomes(passed=1)

"""A kernel that passes the version check but does not boot."""

import json

import pytest

from _mcast.cli import execute
from _mcast.engine.kernels import cache
from _mcast.engine.netns import NetnsBackend
from _mcast.engine.runner import backends, load
from _mcast.errors import HostError

pytest_plugins = ["pytester"]
pytestmark = pytest.mark.lab

REASON = "no ptrace on this host"
SCENARIO = """\
scenario: Two nodes
backend: auto
duration: 1s
network: {switches: {sw1: {profile: unmanaged}}, nodes: {n: {count: 2, on: sw1}}}
traffic: {one: {group: 239.1.1.1}}
expect: [{deliver: one, result: all}]
"""
TESTS = """
import pytest
from multicast_harness import open_lab

@pytest.mark.mcast_lab("two.scenario.yaml")
def test_fixture(mcast_lab):
    assert mcast_lab.backend == "netns"

def test_own_lab():
    with open_lab("two.scenario.yaml") as lab:
        assert lab.backend == "netns"
"""


@pytest.fixture(autouse=True)
def _broken_kernel(pytester, monkeypatch, empty_kernel_wheel):
    try:
        NetnsBackend().check_host()
    except HostError as error:
        pytest.skip(str(error))
    monkeypatch.setenv("XDG_CACHE_HOME", str(pytester.path))
    kernel = cache.folder() / f"6.1.0{cache.MARK}" / "linux"
    kernel.parent.mkdir(parents=True)
    script = f'#!/bin/sh\n[ "$1" = --version ] && exec echo 6.1.0{cache.MARK}\necho {REASON}\nexit 1\n'
    kernel.write_text(script, encoding="ascii")
    kernel.chmod(0o755)
    monkeypatch.setattr(load, "mostly_waits", lambda _: True)
    (pytester.path / "two.scenario.yaml").write_text(SCENARIO, encoding="utf-8")


@pytest.mark.parametrize("key", ["", "backend: auto\n"])
def test_python_tests_use_namespaces_with_one_note(pytester, key):
    (pytester.path / "two.scenario.yaml").write_text(SCENARIO.replace("backend: auto\n", key), "utf-8")
    result = pytester.runpytest(pytester.makepyfile(TESTS))
    result.assert_outcomes(passed=2)
    assert result.stdout.str().count(REASON) == 1


def test_scenario_file_uses_namespaces_with_one_note(pytester):
    result = pytester.runpytest("two.scenario.yaml")
    result.assert_outcomes(passed=1)
    assert (result.stdout.str() + result.stderr.str()).count(REASON) == 1


def test_run_uses_namespaces_with_one_note(capsys):
    assert execute(["run", "--json", "two.scenario.yaml"]) == 0
    out, err = capsys.readouterr()
    assert (json.loads(out)["backend"], err.count(REASON)) == ("netns", 1)


def test_replicas_use_namespaces():
    assert backends.default_for_replicas() == "netns"


def test_requested_virtual_time_is_an_error(pytester):
    result = pytester.runpytest(pytester.makepyfile(TESTS), "two.scenario.yaml", "--harness-backend=virtual")
    assert result.ret == pytest.ExitCode.TESTS_FAILED
    assert result.parseoutcomes().keys() <= {"failed", "errors"}
    assert REASON in result.stdout.str()


def test_doctor_reports_only_the_labs_that_start(capsys):
    execute(["doctor", "--json"])
    checks = {check["name"]: check for check in json.loads(capsys.readouterr().out)}
    assert checks["lab in namespaces"]["ok"]
    assert not checks["virtual time"]["ok"]
    assert REASON in checks["virtual time"]["detail"]

"""A passing fault variant states the same cause in each front end, and computes it only if it is shown."""

import json

import pytest

from _mcast.analysis.verdicts import expected_faults
from _mcast.cli import execute
from _mcast.errors import ExitCode
from multicast_harness import predict
from support.scenarios.missing_querier import FAULT, fix, write_scenario

pytest_plugins = ("pytester",)
MODEL = ("--harness-backend", "model")


@pytest.fixture
def file(pytester):
    return str(write_scenario(pytester.path, variants={"broken": FAULT, "fixed": fix()}))


@pytest.fixture
def cause(file):
    found = predict(f"{file}::broken").outcome.fault_cause
    assert "querier" in found
    return found


@pytest.mark.parametrize("command", [("predict", "--alternatives", "2"), ("run", "--backend", "model")])
def test_command_states_the_cause_of_the_fault_only(file, cause, command, capsys):
    assert execute([*command, file]) is ExitCode.PASSED
    assert " ".join(capsys.readouterr().out.split()).count(f"cause: {cause}") == 1

    execute([*command, file, "--json", "--quiet"])  # the alternatives now come from the cache
    assert [run.get("fault_cause") for run in json.loads(capsys.readouterr().out)] == [cause, None]


@pytest.mark.parametrize(
    "options", [(), pytest.param(("-n", "1"), marks=pytest.mark.slow)], ids=["plain", "xdist"]
)
def test_verbose_pytest_states_the_cause(pytester, cause, options):
    result = pytester.runpytest(*MODEL, "-v", *options)

    (line,) = (line for line in result.outlines if cause in line)
    assert "::broken" in line


def test_hidden_cause_is_not_computed(pytester, file, monkeypatch):
    calls = []
    monkeypatch.setattr(expected_faults, "explain_expected_fault", calls.append)

    pytester.runpytest(*MODEL).assert_outcomes(passed=2)
    assert execute(["predict", "--quiet", f"{file}::broken"]) is ExitCode.PASSED
    assert not calls

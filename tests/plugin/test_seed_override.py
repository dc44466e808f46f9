"""Every interface that overrides the seed of a scenario accepts 0 as a seed."""

import pytest

import _mcast.pytest_plugin.items  # noqa: F401  pytester would import yaml again
from _mcast import cli
from multicast_harness import predict

pytest_plugins = "pytester"

SCENARIO = """\
scenario: Two nodes on one switch
source: a test
seed: 7
network:
  switches: {sw1: {profile: class-d}}
  nodes: {n: {count: 2, on: sw1}}
traffic: {ring: {group: 239.192.0.1, rate: 1/s}}
expect: [{deliver: ring, until: 3s, result: all}]
"""
LAB_TEST = """
import pytest
from _mcast.pytest_plugin.lab_fixture import lab_arguments

@pytest.mark.mcast_lab("two.scenario.yaml")
def test_seed(request):
    assert lab_arguments(request)[1]["seed"] == 0
"""


@pytest.fixture
def file(pytester):
    return pytester.makefile(".scenario.yaml", two=SCENARIO)


@pytest.mark.parametrize(("options", "seed"), [((), 7), (("--harness-seed=0",), 0)])
def test_pytest_option_sets_the_seed_of_a_scenario(pytester, file, options, seed):
    (item,), _ = pytester.inline_genitems(file, "--harness-backend=model", *options)
    assert item.request.plan.seed == seed


def test_pytest_option_sets_the_seed_of_the_lab_fixture(pytester):
    pytester.inline_runsource(LAB_TEST, "--harness-seed=0").assertoutcome(passed=1)


@pytest.mark.parametrize(("given", "seed"), [(None, 7), (0, 0)])
def test_argument_sets_the_seed_of_a_prediction(file, given, seed):
    assert predict(file, seed=given).outcome.plan.seed == seed


def test_command_line_option_sets_the_seed(file, capsys):
    assert cli.execute(["predict", str(file), "--seed", "0"]) == 0
    assert "seed=0" in capsys.readouterr().out

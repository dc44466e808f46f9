"""The names that the root package exports."""

import runpy
from pathlib import Path

import pytest

import multicast_harness

SCENARIO = """\
scenario: Two nodes on a switch that floods
source: a test
duration: 10s
network:
  switches: {sw1: {profile: class-d}}
  nodes: {n: {count: 2, on: sw1}}
traffic: {totem: {group: 239.192.3.20, rate: 1/s}}
expect: [{deliver: totem, result: all}]
"""


@pytest.mark.parametrize("name", multicast_harness.__all__)
def test_every_exported_name_resolves(name):
    assert getattr(multicast_harness, name).__name__ == name


def test_the_stub_declares_the_same_objects():
    stub = runpy.run_path(str(Path(multicast_harness.__file__).with_suffix(".pyi")))
    assert sorted(stub["__all__"]) == sorted(multicast_harness.__all__)
    assert all(stub[name] is getattr(multicast_harness, name) for name in stub["__all__"])


def test_an_unknown_name_is_an_attribute_error():
    assert not hasattr(multicast_harness, "predikt")


def test_a_file_can_be_loaded_built_and_predicted(tmp_path):
    path = tmp_path / "small.scenario.yaml"
    path.write_text(SCENARIO, encoding="utf-8")
    (variant,) = multicast_harness.load(path).variants
    outcome = multicast_harness.predict(multicast_harness.build(variant)).outcome
    assert outcome.exit_code is multicast_harness.ExitCode.PASSED
    assert len(outcome.verdicts) == 1

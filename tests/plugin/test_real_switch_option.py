"""Scenarios that require a real switch, with and without ``--harness-real-switch``."""

import pytest

from _mcast.engine.netns.external import preflight
from _mcast.engine.netns.linux.userns import has_capabilities
from support.fakes.staging_switch import bench

pytest_plugins = ["pytester"]
pytestmark = [
    pytest.mark.lab,
    pytest.mark.skipif(not has_capabilities(), reason="needs CAP_NET_ADMIN, CAP_NET_RAW and CAP_SYS_ADMIN"),
]

MAPPING = "--harness-real-switch=sw1:n1=e1,n2=e2"
SCENARIO = """scenario: Two nodes on the staging switch
source: a test
network:
  switches:
    sw1: {real: on}
  nodes:
    n: {count: 2, on: sw1}
traffic:
  data: {group: 239.1.1.1, rate: 10/s}
variants:
  broken: {role: fault, expect: [{deliver: data, result: none}]}
  fixed: {role: fix, network: {switches: {sw1: {querier: on}}}, expect: [{deliver: data, result: all}]}
"""


@pytest.fixture
def project(pytester):
    pytester.makefile(".scenario.yaml", staging=SCENARIO)
    return pytester


def test_scenario_without_the_mapping_fails_unless_skips_are_allowed(project):
    result = project.runpytest("-rs", "--harness-allow-skips")
    result.assert_outcomes(skipped=2)
    result.stdout.fnmatch_lines(["*requires a real switch as sw1; fix: *--harness-real-switch*"])
    project.runpytest().assert_outcomes(failed=2)


def test_variants_for_different_configurations_cannot_run_together(project):
    with bench():
        result = project.runpytest(MAPPING)
    assert result.ret == pytest.ExitCode.USAGE_ERROR
    result.stderr.fnmatch_lines(["*different settings for the real switch sw1 (querier)*"])


def test_unplugged_port_fails_instead_of_passing_or_skipping(project, monkeypatch):
    monkeypatch.setattr(preflight, "CONVERGENCE_S", 0)
    with bench(ports=2) as made:
        made.on_switch("link set s2 nomaster")
        result = project.runpytest(MAPPING, "--harness-listen-first=1", "-m", "fault")
    result.assert_outcomes(failed=1)
    result.stdout.fnmatch_lines(["*broadcasts do not pass from e1 to e2*"])


def test_lab_fixture_does_not_emulate_the_real_switch(project):
    project.makepyfile("def test_program(mcast_lab): ...")
    with bench():
        result = project.runpytest(MAPPING, "-k", "test_program")
    result.assert_outcomes(errors=1)
    result.stdout.fnmatch_lines(["*--harness-real-switch does not support a Python test*"])

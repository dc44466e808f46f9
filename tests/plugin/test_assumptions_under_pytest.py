"""pytest summarises the assumptions of passing scenarios, and strict mode fails them."""

from xml.etree import ElementTree as ET

import pytest

pytest_plugins = ("pytester",)
pytestmark = pytest.mark.usefixtures("warm_python")

SCENARIO = """\
scenario: Two nodes behind an access list
source: a test
network: {switches: {sw1: {profile: class-d}}, nodes: {n: {count: 2, on: sw1}}}
traffic: {ring: {group: 239.192.0.1}}
expect: [{deliver: ring, until: 5s, result: all}]
variants: {first: {}, second: {speed: 2}, third: {speed: 3}}
"""
ENTRY = (
    "assumptions: [{kind: not-modelled, file: core.cfg, line: 41, reason: access lists are not modelled}]\n"
)
LINE = "core.cfg:41: access lists are not modelled"
MODEL = ("--harness-backend", "model")
NO_SUMMARY = "-rN"
"""If the variable CI is set, the short summary of pytest repeats each report in full."""


@pytest.fixture(autouse=True)
def _scenarios(pytester):
    (pytester.path / "acl.scenario.yaml").write_text(SCENARIO + ENTRY, encoding="utf-8")
    (pytester.path / "plain.scenario.yaml").write_text(SCENARIO, encoding="utf-8")


@pytest.mark.slow
@pytest.mark.parametrize("options", [(), ("-n", "2")], ids=["alone", "xdist"])
def test_assumptions_of_a_pass_appear_only_as_junit_properties(pytester, options):
    result = pytester.runpytest_subprocess(
        *MODEL, "--junitxml=report.xml", "--harness-html=report.html", *options
    )
    result.assert_outcomes(passed=6)
    assert LINE not in result.stdout.str()
    properties = ET.parse(pytester.path / "report.xml").iter("property")
    assert [item.get("value") for item in properties if item.get("name") == "assumption"] == [LINE] * 3
    assert "access lists are not modelled" not in (pytester.path / "report.html").read_text(encoding="utf-8")


@pytest.mark.slow
def test_all_assumptions_are_listed_on_request(pytester):
    assert pytester.runpytest_subprocess(*MODEL, "--harness-assumptions").stdout.str().count(LINE) == 3


def test_strict_mode_fails_only_the_scenarios_with_assumptions(pytester):
    result = pytester.runpytest_subprocess(*MODEL, "--harness-strict", NO_SUMMARY)
    result.assert_outcomes(passed=3, failed=3)
    result.stdout.fnmatch_lines(["acl::first *UNVERIFIED*", f"*{LINE}"])
    assert result.stdout.str().count(LINE) == result.stdout.str().count("- {code:") == 1
    assert "--harness-strict" not in result.stdout.str()


def test_strict_mode_prints_the_entries_for_each_file_and_despite_an_expected_failure(pytester):
    (pytester.path / "other.scenario.yaml").write_text(SCENARIO + ENTRY, encoding="utf-8")
    pytester.makeconftest("def pytest_collection_modifyitems(items): items[0].add_marker('xfail')")
    result = pytester.runpytest_subprocess(*MODEL, "--harness-strict", NO_SUMMARY, "-k", "not plain")
    result.assert_outcomes(xfailed=1, failed=5)
    assert result.stdout.str().count("- {code:") == 2

"""pytest's own output and its JUnit file contain no secret from the environment of a lab's programs."""

import pytest

pytest_plugins = ["pytester"]
pytestmark = [pytest.mark.lab, pytest.mark.slow]

TOKEN = "Wq93Zq71xKpRv-Hb62Nf08yTcJm-Ld45Gs19wXeBk-Pa37Uz84vMoQi"
NETWORK = """\
scenario: One node
network:
  switches: {sw1: {profile: unmanaged}}
  nodes: {n1: {on: sw1}}
"""
TESTS = """
import pytest
from multicast_harness import open_lab

@pytest.fixture(scope="module")
def output():
    with open_lab("one.scenario.yaml", backend="netns") as lab:
        return lab.nodes["n1"].run("printenv", "DEPLOY_TOKEN").stdout

def test_shortened_value(output): assert output == "expected text"
def test_shortened_difference(output): assert output + "a" == output + "b"
def test_substring(output): assert output[:-1] not in "-" * 50 + output + "-" * 50
def test_captured_output(output): print("printed", output); assert False
def test_skip(output): pytest.skip(output)

def test_chained_exception(output):
    try:
        raise KeyError(output)
    except KeyError as error:
        raise ExceptionGroup("several errors", [ValueError(output)]) from error
"""


@pytest.mark.parametrize("options", [("--showlocals",), ("-vv", "--tb=native"), ("-n", "1", "--tb=line")])
def test_failures_quote_no_part_of_a_secret(pytester, monkeypatch, options):
    monkeypatch.delenv("CI", raising=False)  # pytest shortens fewer values in CI
    monkeypatch.setenv("DEPLOY_TOKEN", TOKEN)
    pytester.makefile(".scenario.yaml", one=NETWORK)
    pytester.makepyfile(test_user=TESTS)
    junit = ("--junitxml=report.xml", "-o", "junit_logging=all")

    result = pytester.runpytest_subprocess("test_user.py", "-ra", *junit, *options)

    result.assert_outcomes(failed=5, skipped=1)
    parts = [TOKEN[start : start + 5] for start in range(len(TOKEN) - 4)]
    for text in (result.stdout.str(), (pytester.path / "report.xml").read_text(encoding="utf-8")):
        assert [part for part in parts if part in text] == []
        assert "printed <hidden>" in text.replace("&lt;", "<").replace("&gt;", ">")
        assert "expected text" in text

"""A passing pytest session only counts its retries and assumptions, unless an option lists them."""

import pytest

pytest_plugins = ("pytester",)
pytestmark = pytest.mark.usefixtures("warm_python")

FILES = 3
SCENARIO = """\
scenario: A run that is retried and has assumptions
source: a test
speed: 100
duration: 11s
network: {{switches: {{sw1: {{profile: class-a}}}}, nodes: {{n: {{count: 2, on: sw1}}}}}}
traffic: {{ring: {{group: 239.192.0.1, rate: 1/s}}}}
expect: [{{deliver: ring, until: 10s, result: all}}]
assumptions: [{{kind: not-modelled, file: core.cfg, reason: feature {number} is not modelled}}]
variants: {{late: {{}}}}
"""
RETRY_NOTE = "::late[fake]: "


@pytest.fixture
def summary(pytester, fakes):
    """Run the scenarios, and return the lines between pytest's progress line and its last line."""

    def run(*options, failed=0):
        for number in range(FILES):
            pytester.makefile(".scenario.yaml", **{f"s{number}": SCENARIO.format(number=number)})
        result = pytester.runpytest("--harness-backend=fake", "-q", "--tb=no", "-rN", *options)
        result.assert_outcomes(passed=FILES, failed=failed)
        return result.outlines[1:-1]

    return run


def count(text, lines):
    return sum(text in line for line in lines)


@pytest.mark.slow
@pytest.mark.parametrize("options", [(), ("--harness-html=report.html",)], ids=["plain", "html"])
def test_passing_session_prints_only_counts(summary, options):
    lines = summary(*options)
    assert len(lines) <= 5
    assert f"{FILES} retries in total" in lines
    assert count(RETRY_NOTE, lines) == 0
    assert count("assumption", lines) == 0


@pytest.mark.slow
def test_options_list_every_note_and_assumption(summary):
    lines = summary("--harness-notes", "--harness-assumptions")
    assert (count(RETRY_NOTE, lines), count("is not modelled", lines)) == (FILES, FILES)


@pytest.mark.slow
def test_failing_session_omits_the_details_of_passed_tests(pytester, summary):
    pytester.makepyfile(test_other="def test_fails(): assert False")
    lines = summary(failed=1)
    assert count(RETRY_NOTE, lines) == count("is not modelled", lines) == 0

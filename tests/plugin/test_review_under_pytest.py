"""pytest applies the controls of fixes, and prints warnings in its summary."""

import html

import pytest

from _mcast.cli import execute
from multicast_harness import run_scenario
from support.scenarios.missing_querier import DELIVERS, FAULT, STOPS, fix, write_scenario

pytest_plugins = ("pytester",)
MODEL = ("--harness-backend", "model", "-W", "error")


@pytest.mark.parametrize(
    "options", [(), pytest.param(("-n", "2"), marks=pytest.mark.slow)], ids=["plain", "xdist"]
)
def test_summary_lists_warnings_and_a_selected_fix_gets_its_control(pytester, options):
    write_scenario(pytester.path, variants={"broken": FAULT, "fixed": fix(duration="20s")})
    late_repair = [{"at": "9s", "start_querier": "sw1"}]
    write_scenario(
        pytester.path, "short.scenario.yaml", timeline=late_repair, expect=[{**DELIVERS, "until": "5s"}]
    )
    write_scenario(pytester.path, "for-a-fixture.yaml")
    pytester.makefile(".yaml", unrelated="network: {}\nexpect: []")
    result = pytester.runpytest(*MODEL, "-m", "not fault", "-v", *options)
    result.assert_outcomes(passed=1, failed=1, warnings=0)
    result.stdout.fnmatch_lines(
        ["*PASSED (* s simulated)*", "*= scenario warnings =*", "short.scenario.yaml:*"]
    )
    result.stdout.no_re_match_line(".*(for-a-fixture|unrelated)")


@pytest.mark.slow
@pytest.mark.usefixtures("warm_python")
def test_stalled_ring_has_a_note_and_fails(pytester):
    ring = {"corosync": "all", "transport": "udp", "messages": "6/m"}
    whole = {"cluster": "ring", "at": "300s", "ring": "whole"}
    write_scenario(pytester.path, speed=20, duration="300s", traffic={"ring": ring}, expect=[whole])
    result = pytester.runpytest_subprocess(*MODEL, "--harness-notes")
    result.stdout.fnmatch_lines(["*= scenarios =*", "site.scenario.yaml::base*: ring at 300.0 s: *"])
    result.assert_outcomes(failed=1)
    result.stdout.fnmatch_lines(["*code: unexpected-stall*"])


def test_pytest_run_and_the_report_page_show_the_change_of_a_fix(pytester, capsys):
    path = write_scenario(pytester.path, duration="300s", variants={"broken": FAULT, "fixed": fix()})
    change = "change from broken: network.switches.sw1.querier: unset -> true"
    assert change in pytester.runpytest(*MODEL, "-m", "fix", "-v").stdout.str()
    capsys.readouterr()
    page = pytester.path / "report.html"
    assert execute(["run", f"{path}::fixed", "--backend", "model", "--html", str(page)]) == 0
    assert change in capsys.readouterr().out
    assert html.unescape(page.read_text()).count(change) == 1


@pytest.mark.parametrize("neighbour", ["", "test_other.py", "site.scenario.yaml"])
def test_misnamed_file_is_a_collection_error(pytester, neighbour):
    write_scenario(pytester.path, "forgotten.yml", expect=[DELIVERS])
    if neighbour.endswith(".py"):
        pytester.makepyfile(test_other="def test_other(): pass")
    elif neighbour:
        write_scenario(pytester.path, neighbour, expect=[STOPS])
    result = pytester.runpytest(*MODEL)
    result.assert_outcomes(errors=1)
    result.stdout.fnmatch_lines(["forgotten.yml: *.scenario.yaml*"])
    if neighbour:
        pytester.runpytest(*MODEL, neighbour).assert_outcomes(passed=1)
        pytester.runpytest(*MODEL, "--ignore=forgotten.yml").assert_outcomes(passed=1)


def test_copy_in_a_run_folder_is_not_reported(pytester):
    path = write_scenario(pytester.path, expect=[STOPS])
    run_scenario(path, backend="model", folder=pytester.path / "runs")
    result = pytester.runpytest(*MODEL)
    result.assert_outcomes(passed=1)
    result.stdout.no_fnmatch_line("*scenario warnings*")


@pytest.mark.slow
def test_counterexample_fails_a_test_until_it_is_accepted(pytester):
    accepted = {"accept": [{"code": "expiry-after-end", "subject": "sw1", "why": "a smoke test"}]}
    write_scenario(pytester.path, expect=[DELIVERS], variants={"plain": {}, "reviewed": accepted})
    result = pytester.runpytest(*MODEL, "--junitxml=report.xml")
    result.assert_outcomes(passed=1, failed=1)
    assert "a smoke test" in (pytester.path / "report.xml").read_text()

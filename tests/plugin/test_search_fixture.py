"""The ``mcast_search`` fixture in a user's project."""

import shlex
import sys

import pytest

from _mcast.cli import execute
from _mcast.engine.netns import NetnsBackend
from _mcast.errors import ExitCode, HostError

pytest_plugins = ["pytester"]

NETWORK = """\
scenario: Two nodes
source: a test
network:
  switches: {sw1: {profile: juniper-ex, querier: on}}
  nodes: {n: {count: 2, on: sw1}}
"""
STREAM = """\
duration: 20s
traffic:
  feed: {group: 224.0.0.100, rate: 1/s}
expect:
  - {deliver: feed, from: 16s, result: all}
"""
EXPECTATIONS = """
import pytest
from multicast_harness import Budget

@pytest.mark.mcast_lab("two.scenario.yaml", seeds=[3, 4])
def test_stream(mcast_search):
    mcast_search(budget=Budget(schedules=3))
"""
FUNCTIONS = """
import pytest
from multicast_harness import Budget, Faults

pytestmark = pytest.mark.mcast_lab("two.scenario.yaml", backend="netns")
FAULTS = Faults(kinds=["crash"], targets=["n2"], max_faults=1, window=(0, 0.2))

def never_boots(lab, nemesis):
    booted = []
    # The workload outlasts the window, so both steps must occur while it waits.
    nemesis.run(lambda: lab.sleep(0.3), on_boot=booted.append)
    assert nemesis.available == list(lab.nodes.values())
    assert not booted, f"{booted[0]} booted"

def test_boots(mcast_search):
    mcast_search(never_boots, faults=FAULTS, budget=Budget(shrink_schedules=0))

def test_forgets_the_faults(mcast_search):
    mcast_search(lambda lab, nemesis: None)
"""


@pytest.mark.slow
def test_each_seed_and_shard_searches_other_schedules(pytester):
    pytester.makefile(".scenario.yaml", two=NETWORK + STREAM)
    file = pytester.makepyfile(EXPECTATIONS)
    summaries = set()
    for shard in ("1/2", "2/2"):
        result = pytester.runpytest(file, f"--harness-shard={shard}", "--harness-notes")
        result.assert_outcomes(passed=2)
        output = " ".join(result.stdout.str().split())
        summaries |= {part.partition(")")[0] for part in output.split("]: 3 schedules passed (")[1:]}
    assert len(summaries) == 4


@pytest.mark.slow
def test_passing_search_prints_its_schedules_and_limits_in_one_line(pytester, monkeypatch):
    monkeypatch.setenv("COLUMNS", "200")
    pytester.makefile(".scenario.yaml", two=NETWORK + STREAM)
    result = pytester.runpytest(pytester.makepyfile(test_two=EXPECTATIONS))
    result.assert_outcomes(passed=2)
    lines = [line for line in result.outlines if "3 schedules passed" in line]
    assert len(lines) == 2
    assert all("test_stream" in line and "clock skew" in line for line in lines)


@pytest.mark.lab
def test_saved_schedule_becomes_a_test_that_needs_no_hypothesis(pytester, monkeypatch):
    try:
        NetnsBackend().check_host()
    except HostError as error:
        pytest.skip(str(error))
    pytester.makefile(".scenario.yaml", two=NETWORK)
    pytester.makepyfile(test_own=FUNCTIONS)
    result = pytester.runpytest()
    result.assert_outcomes(failed=2)
    result.stdout.fnmatch_lines(["*crash: n2}", "*boot: n2}", "*occurred again*", "*n2 booted*"])
    result.stdout.fnmatch_lines(["*returned before the faults; call nemesis.run"])
    (saved,) = pytester.path.glob("fault-schedules/test_own.test_boots/crash-*.json")
    (folder,) = pytester.path.glob(".harness/.tests/test_boots*")
    assert execute(["report", str(folder), "-o", "search.html"]) is ExitCode.PASSED
    page = (pytester.path / "search.html").read_text()
    for text in ('class="status failed"', "(netns, seed 1)", "n2 crashes", "Timeline"):
        assert text in page

    monkeypatch.setitem(sys.modules, "_mcast.search.faults.generation", None)
    command = next(
        line.partition("replay: pytest ")[2] for line in result.outlines if "replay: pytest" in line
    )
    replay = pytester.runpytest(*shlex.split(command))
    replay.assert_outcomes(failed=1, deselected=1)
    replay.stdout.fnmatch_lines([f"FAILED test_own.py::test_boots[[]{saved.stem}[]]*"])
    replay.stdout.fnmatch_lines(["*AssertionError: n2 booted"])


def test_search_that_is_never_called_fails(pytester):
    pytester.makefile(".scenario.yaml", two=NETWORK + STREAM)
    file = pytester.makepyfile(EXPECTATIONS.replace("mcast_search(budget=Budget(schedules=3))", "pass"))
    result = pytester.runpytest(file)
    result.assert_outcomes(failed=2)
    result.stdout.fnmatch_lines(["*requests mcast_search, but never calls it*"])


PARAMETERS = """
import pytest
from multicast_harness import Budget, Faults

@pytest.mark.parametrize("mode", ["search-a", "b"])
@pytest.mark.mcast_lab("two.scenario.yaml", backend="netns", seeds=[3])
def test_mode(mcast_search, mode, monkeypatch):
    def invariant(lab, nemesis):
        nemesis.run()
        assert not nemesis.schedule or "SET_BY_TEST=search-a" not in lab.nodes["n1"].run("env").stdout

    monkeypatch.setenv("SET_BY_TEST", mode)
    mcast_search(invariant, faults=Faults(kinds="pause", window=(0, 0.1)), budget=Budget(shrink_schedules=0))
"""


@pytest.mark.lab
def test_saved_schedule_belongs_to_the_failing_parameter_while_that_exists(pytester):
    try:
        NetnsBackend().check_host()
    except HostError as error:
        pytest.skip(str(error))
    pytester.makefile(".scenario.yaml", two=NETWORK)
    pytester.makepyfile(test_own=PARAMETERS)
    output = pytester.runpytest("-k", "search-a").stdout.str()
    command = output.partition("replay: pytest ")[2].splitlines()[0]
    pytester.runpytest(*shlex.split(command)).assert_outcomes(failed=1)
    pytester.runpytest("-m", "not mcast_search").assert_outcomes(failed=1)
    pytester.makepyfile(test_own=PARAMETERS.replace('["search-a"', '["c"'))
    pytester.runpytest("-m", "not mcast_search").assert_outcomes(passed=2)

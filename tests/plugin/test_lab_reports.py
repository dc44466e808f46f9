"""Tests that control a lab appear in the HTML reports with pytest's result."""

import base64
import html
import json
import re
import zlib

import pytest

from _mcast.cli import execute
from _mcast.engine.netns import NetnsBackend
from _mcast.errors import ExitCode, HostError
from _mcast.reporting.results import load_test_result
from _mcast.testing.fixture import open_lab

pytest_plugins = ["pytester"]
pytestmark = pytest.mark.lab

NETWORK = """\
scenario: Two nodes
source: a test
network:
  switches: {sw1: {profile: class-d}}
  nodes: {n: {count: 2, on: sw1}}
"""
HEAD = """
import os, pytest
pytestmark = pytest.mark.mcast_lab("two.scenario.yaml", backend="netns")
"""
FAILS = """
def test_fails(mcast_lab):
    mcast_lab.do(link_down="n2")
    mcast_lab.nodes["n1"].run("echo", "<b>zqoutput</b>")
    raise ValueError("<script>zqmessage</script>\\npassword=hunter2")
"""
ALL_RESULTS = """
@pytest.fixture
def bad_setup(): raise OSError("in setup")

@pytest.fixture
def bad_teardown():
    yield
    raise OSError("in teardown")

def test_passes(mcast_lab): mcast_lab.nodes["n1"].run("echo", "hello")
def test_setup(bad_setup, mcast_lab): ...
def test_teardown(bad_teardown, mcast_lab): ...

@pytest.mark.skip(reason="not today")
def test_skipped(mcast_lab): ...

@pytest.mark.xfail(reason="known")
def test_xfails(mcast_lab): assert False

@pytest.mark.xfail
def test_xpasses(mcast_lab): ...

@pytest.mark.xfail(strict=True)
def test_strict(mcast_lab): ...

@pytest.mark.flaky(reruns=1)
def test_flaky(mcast_lab, request): assert request.node.execution_count == 2, "too early"

def test_interrupts(mcast_lab):
    mcast_lab.nodes["n1"].run("echo", "last words")
    raise KeyboardInterrupt

def test_never_runs(mcast_lab): ...
"""


@pytest.fixture
def project(pytester):
    try:
        NetnsBackend().check_host()
    except HostError as error:
        pytest.skip(str(error))
    (pytester.path / "two.scenario.yaml").write_text(NETWORK)
    return pytester


def results_in(path):
    """Return the details that a grid contains, by the last part of each name."""
    packed = re.search(r'"details": ?"([^"]+)"', path.read_text())[1]
    rows = json.loads(zlib.decompress(base64.b64decode(packed))).values()
    return {result["name"].rpartition("::")[2]: result for row in rows for result in row}


def test_both_reports_show_every_kind_of_result(project):
    project.makepyfile(test_own=HEAD + FAILS + ALL_RESULTS)
    project.runpytest_inprocess("--harness-html=all.html", no_reraise_ctrlc=True)
    assert execute(["report", ".harness", "-o", "again.html"]) is ExitCode.PASSED
    session, stored = results_in(project.path / "all.html"), results_in(project.path / "again.html")
    assert session.pop("test_never_runs")["state"] == "interrupted"
    for results in (session, stored):
        assert {name: (result["state"], result["reason"]) for name, result in results.items()} == {
            "test_fails": ("failed", "ValueError: <script>zqmessage</script>"),
            "test_passes": ("passed", ""),
            "test_setup": ("error", "error in setup: OSError: in setup"),
            "test_teardown": ("error", "error in teardown: OSError: in teardown"),
            "test_skipped": ("skipped", "not today"),
            "test_xfails": ("xfailed", "known"),
            "test_xpasses": ("xpassed", "the test is expected to fail"),
            "test_strict": ("failed", "[XPASS(strict)]"),
            "test_flaky": ("passed", "passed after 1 failed attempt"),
            "test_interrupts": ("interrupted", "the test did not finish"),
        }
        assert results["test_flaky"]["notes"] == ["an earlier attempt failed: AssertionError: too early"]
        assert results["test_passes"]["activity"][-1].endswith("s  hello")
        assert results["test_interrupts"]["activity"][-1].endswith("s  last words")


def test_page_of_a_failed_test_is_escaped_masked_and_replaced_by_the_next_run(project):
    project.makepyfile(test_own=HEAD + FAILS)
    project.runpytest("--harness-html=one.html").assert_outcomes(failed=1)
    page = (project.path / "one.html").read_text()
    assert 'class="status failed"' in page
    for text in ("<script>zqmessage</script>", "<b>zqoutput</b>"):
        assert html.escape(text) in page
        assert text not in page
    assert re.search(r"steps:\n.* n2", page)
    assert "hunter2" not in page
    for reader in ("engineer", "customer"):
        execute(["report", ".harness", "--mask", "--for", reader, "-o", "masked.html"])
        masked = (project.path / "masked.html").read_text()
        assert 'has the result "failed"' in html.unescape(masked)
        assert not re.search("zqmessage|zqoutput|test_fails", masked)

    # The next run fails before it has a lab, so it must not show the old one.
    (project.path / "two.scenario.yaml").write_text("scenario: Invalid\nduration: never")
    project.runpytest("test_own.py").assert_outcomes(errors=1)
    (folder,) = project.path.glob(".harness/.tests/*")
    result = load_test_result(folder)
    assert (result.state, result.activity) == ("error", ())


def test_merged_shard_fails_if_a_test_failed(project, capsys):
    project.makepyfile(test_own=HEAD + FAILS)
    project.runpytest("--harness-shard=1/1", "test_own.py").assert_outcomes(failed=1)
    capsys.readouterr()
    assert execute(["report", "merge", ".harness", "--json"]) is ExitCode.FAILED
    merged = json.loads(capsys.readouterr().out)
    assert [(run["name"], run["status"]) for run in merged["runs"]] == [("test_own.py::test_fails", "failed")]
    assert merged["problems"] == merged["warnings"] == []
    assert "zqoutput" in (project.path / ".harness/report.html").read_text()


def test_merge_keeps_the_result_of_each_shard_and_notices_a_missing_shard(project, capsys):
    test = "def test_one(mcast_lab, request): assert request.config.option.harness_shard == '1/2'"
    project.makepyfile(test_own=HEAD + test)
    project.runpytest("--harness-shard=1/2", "test_own.py").assert_outcomes(passed=1)
    assert execute(["report", "merge", ".harness"]) is ExitCode.BAD_INPUT
    assert "shard 2/2 is missing" in capsys.readouterr().err
    project.runpytest("--harness-shard=2/2", "test_own.py").assert_outcomes(failed=1)
    assert execute(["report", "merge", ".harness"]) is ExitCode.FAILED
    assert "(shard=2/2)" in (project.path / ".harness/junit.xml").read_text()


def test_merge_lists_the_tests_that_a_shard_did_not_reach(project, capsys):
    tests = """
@pytest.fixture
def killed(): raise KeyboardInterrupt  # pytest reports nothing for this test

def test_passes(mcast_lab): ...
def test_opens(killed, mcast_lab): ...
def test_never_runs(mcast_lab): ...
"""
    project.makepyfile(test_own=HEAD + tests)
    project.runpytest_inprocess("--harness-shard=1/1", "test_own.py", no_reraise_ctrlc=True)
    capsys.readouterr()
    assert execute(["report", "merge", ".harness", "--json"]) is not ExitCode.PASSED
    runs = json.loads(capsys.readouterr().out)["runs"]
    assert {run["name"].partition("::")[2]: run["status"] for run in runs} == {
        "test_passes": "passed",
        "test_opens": "interrupted",
        "test_never_runs": "interrupted",
    }


def test_open_lab_records_whether_its_block_raised(project):
    with open_lab("two.scenario.yaml", backend="netns", name="good") as good:
        assert load_test_result(good.folder).state == "interrupted"
    with pytest.raises(KeyError), open_lab("two.scenario.yaml", backend="netns", name="bad") as bad:
        raise KeyError("leader")
    assert load_test_result(good.folder).state == "completed"
    result = load_test_result(bad.folder)
    assert (result.state, result.reason) == ("failed", "KeyError: 'leader'")

    (bad.folder / "lab-result.json").unlink()  # earlier releases stored no result
    assert execute(["report", str(bad.folder), "-o", "old.html"]) is ExitCode.PASSED
    assert 'class="status inconclusive"' in (project.path / "old.html").read_text()

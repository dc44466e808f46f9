"""``pytest --harness-shard``: three sessions run what one would, also with workers of xdist."""

import json
import sys
import xml.etree.ElementTree as ET

import pytest

# Runs in this process forget what they import; yaml's C part must not be imported twice.
import _mcast.pytest_plugin.items  # noqa: F401
from _mcast import cli
from _mcast.errors import ExitCode

pytest_plugins = "pytester"

VARIANTS = ("fine", "good", "lost", "toolless", "restless")
ALL = {f"mixed.scenario.yaml::{name}[fake]" for name in VARIANTS}


@pytest.fixture
def session(pytester, mixed):
    mixed(*VARIANTS)

    def run(*options):
        has_workers = "-n" in options or "--tx" in options
        start = pytester.runpytest_subprocess if has_workers else pytester.runpytest_inprocess
        return start("--harness-backend", "fake", "--harness-folder", "runs", *options)

    return run


def records(pytester):
    """What each shard has run, by its folder's name."""
    return {
        file.parent.name: [json.loads(line)["name"] for line in file.read_text("utf-8").splitlines()[1:]]
        for file in sorted(pytester.path.glob("runs/*/shard.jsonl"))
    }


def cases(file):
    """How a JUnit file calls its tests."""
    return sorted((case.get("classname"), case.get("name")) for case in ET.parse(file).iter("testcase"))


@pytest.mark.slow
@pytest.mark.parametrize("options", [(), ("--dist", "load", "--tx", f"2*popen//python={sys.executable}")])
@pytest.mark.usefixtures("warm_python")
def test_three_shards_run_everything_once(session, pytester, options, capsys):
    """The workers are new interpreters, because the shards must not depend on the hash seed."""
    sessions = [
        session("--harness-shard", f"{number}/3", f"--junitxml=of-{number}.xml", *options)
        for number in (1, 2, 3)
    ]
    for number, done in enumerate(sessions, 1):
        done.stdout.fnmatch_lines(
            [f"shard {number}/3 runs * of 5 scenarios; durations are estimated because *"]
        )
    found = records(pytester)
    assert list(found) == ["shard-1-of-3", "shard-2-of-3", "shard-3-of-3"]
    ran = [name for names in found.values() for name in names]
    assert (len(ran), set(ran)) == (5, ALL)
    capsys.readouterr()
    assert cli.execute(["report", "merge", str(pytester.path / "runs")]) is ExitCode.FAILED
    assert capsys.readouterr().err == "2 passed, 3 failed\n"
    of_each = [case for file in pytester.path.glob("of-*.xml") for case in cases(file)]
    assert cases(pytester.path / "runs" / "junit.xml") == sorted(of_each)


@pytest.mark.slow
def test_sharding_applies_after_other_selections(session, pytester):
    session("--harness-shard", "1/2", "-k", "fine or good")
    session("--harness-shard", "2/2", "-k", "fine or good")
    assert sorted(map(len, records(pytester).values())) == [1, 1]


def test_other_tests_are_not_sharded(session, pytester):
    pytester.makepyfile(test_other="def test_other(): pass")
    for number in (1, 2):
        done = session("--harness-shard", f"{number}/2", "-k", "fine or other")
        done.assert_outcomes(passed=2 if number == 1 else 1, deselected=4 if number == 1 else 5)


@pytest.mark.parametrize("options", [(), ("-n", "2")])
@pytest.mark.usefixtures("warm_python")
@pytest.mark.slow
def test_empty_shard_passes_with_message(session, options):
    done = session("--harness-shard", "2/2", "-k", "fine", *options)
    done.stdout.fnmatch_lines(
        ["shard 2/2 is empty, because all selected scenarios (1) are assigned to other shards"]
    )
    assert done.ret == pytest.ExitCode.OK


def test_empty_selection_exits_with_no_tests_collected(session):
    assert session("--harness-shard", "1/2", "-k", "nosuch").ret == pytest.ExitCode.NO_TESTS_COLLECTED


def test_invalid_shard_is_rejected(session):
    done = session("--harness-shard", "0/3")
    assert done.ret == pytest.ExitCode.USAGE_ERROR
    done.stderr.fnmatch_lines(["*--harness-shard: invalid shard '0/3': expected NUMBER/TOTAL, such as 3/10*"])


def test_collect_only_writes_no_shard_record(session, pytester):
    done = session("--harness-shard", "1/2", "--collect-only", "-q")
    done.stdout.fnmatch_lines(["*/5 tests collected (* deselected)*"])
    assert records(pytester) == {}


@pytest.mark.slow
@pytest.mark.usefixtures("warm_python")
def test_unsharded_session_stores_run_durations(session, pytester):
    known = ("--harness-durations", "known.json", "-n", "2")
    session(*known)
    data = json.loads(pytester.path.joinpath("known.json").read_text(encoding="utf-8"))
    assert set(data["seconds"]) == ALL - {"mixed.scenario.yaml::toolless[fake]"}
    done = session("--harness-shard", "1/2", *known)
    done.stdout.fnmatch_lines(
        ["shard 1/2 runs * of 5 scenarios; durations were read from * (4 of 5; the rest are estimated); *"]
    )


@pytest.mark.slow
@pytest.mark.usefixtures("warm_python")
def test_failure_to_store_durations_does_not_fail_session(session, pytester):
    pytester.path.joinpath("mine.json").write_text("mine", encoding="utf-8")
    done = session("--harness-durations", "mine.json", "-k", "fine", "-n", "2")
    assert done.ret == pytest.ExitCode.OK
    done.stdout.fnmatch_lines(["mine.json is not a durations file in UTF-8 and was left unchanged"])


@pytest.fixture
def merge(pytester, capsys):
    """Merge the shards; return the exit code, the final count and the JUnit elements of all test cases."""

    def run(*options):
        capsys.readouterr()
        code = cli.execute(["report", "merge", "runs", *options])
        found = ET.parse(pytester.path / "runs" / "junit.xml").iter("testcase")
        return code, capsys.readouterr().err.splitlines()[-1], [child.tag for case in found for child in case]

    return run


def test_skips_are_not_passes(session, merge):
    session("--harness-allow-skips", "--harness-shard", "1/1", "-k", "toolless")
    assert merge("--allow-skips") == (ExitCode.NOTHING, "1 skipped", ["skipped"])
    session("--harness-allow-skips", "--harness-shard", "1/1", "-k", "toolless or fine")
    assert merge("--allow-skips") == (ExitCode.PASSED, "1 passed, 1 skipped", ["skipped"])
    assert merge() == (ExitCode.UNVERIFIED, "1 passed, 1 skipped", ["skipped"])


MARK = "def pytest_itemcollected(item):\n    item.add_marker(pytest.mark.{})\n"
RAISE = "def pytest_runtest_{}(item):\n    raise OSError('broken')\n"


@pytest.mark.parametrize(
    ("hook", "variant", "expected"),
    [
        (MARK.format("skip"), "fine", (ExitCode.UNVERIFIED, "1 skipped", ["skipped"])),
        (MARK.format("xfail(run=False)"), "fine", (ExitCode.UNVERIFIED, "1 skipped", ["skipped"])),
        (MARK.format("xfail"), "lost", (ExitCode.PASSED, "1 xfailed", ["skipped"])),
        (MARK.format("xfail(strict=True)"), "fine", (ExitCode.FAILED, "1 failed", ["failure"])),
        (RAISE.format("setup"), "fine", (ExitCode.FAILED, "1 failed", ["error"])),
        (RAISE.format("teardown"), "fine", (ExitCode.FAILED, "1 failed", ["error"])),
        ("", "restless", (ExitCode.FAILED, "1 failed", ["failure"])),
    ],
    ids=["skip", "not run", "xfail", "strict xpass", "setup", "teardown", "inconclusive"],
)
@pytest.mark.slow
def test_merge_preserves_pytest_outcome(session, pytester, fakes, merge, hook, variant, expected):
    pytester.makeconftest(f"{fakes}\nimport pytest\n{hook}")
    session("--harness-shard", "1/1", "-k", variant)
    assert merge() == expected


@pytest.mark.slow
@pytest.mark.parametrize("options", [("--continue-on-collection-errors",), ("-n", "2")])
@pytest.mark.usefixtures("warm_python")
def test_a_file_that_cannot_be_loaded_fails_the_merge(session, pytester, merge, options):
    text = "scenario: x\nnetwork: 1\nexpect: 2\n"
    pytester.path.joinpath("wrong.scenario.yaml").write_text(text, encoding="utf-8")
    session("--harness-shard", "1/1", "-k", "fine", *options)
    assert merge() == (ExitCode.BAD_INPUT, "1 passed, 1 rejected", ["error"])


def test_a_session_without_scenarios_leaves_no_unfinished_shard(session, pytester):
    pytester.makepyfile(test_other="def test_other(): pass")
    session("--harness-shard", "1/1", "test_other.py").assert_outcomes(passed=1)
    assert not list(pytester.path.glob("runs/*"))


@pytest.mark.slow
@pytest.mark.parametrize("options", [(), ("-n", "2")])
@pytest.mark.usefixtures("warm_python")
def test_a_strict_session_is_unverified_in_the_merge(session, pytester, merge, options):
    with pytester.path.joinpath("mixed.scenario.yaml").open("a", encoding="utf-8") as file:
        file.write("assumptions: [{kind: guess, file: sw1.cfg, reason: the uplink was guessed}]\n")
    session("--harness-shard", "1/1", "--harness-strict", "-k", "fine", *options)
    assert merge() == (ExitCode.UNVERIFIED, "1 unverified", ["properties", "failure", "system-out"])

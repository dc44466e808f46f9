"""``mcast run --shard`` and ``mcast report merge``, and the errors that people make with both."""

import json
import shutil
import signal
import subprocess
import sys
import time
import xml.etree.ElementTree as ET
from pathlib import Path

import pytest

from _mcast.errors import ExitCode
from support import REPOSITORY

FAKE = ("run", "--backend", "fake", "--folder", "runs")


@pytest.fixture
def shards(mcast, scenario):
    """Run these shards of two files with six variants, a machine after the other."""
    scenario("a", "fine", "lost", "good")
    scenario("b", "well", "toolless", "great")

    def run(*numbers, of=3, options=()):
        return [mcast(*FAKE, *options, ".", "--shard", f"{number}/{of}") for number in numbers]

    return run


def cases(file="runs/junit.xml"):
    return {
        f"{case.get('classname')}::{case.get('name')}": [element.tag for element in case]
        for case in ET.parse(file).iter("testcase")
    }


def test_three_shards_merge_into_one_report_and_junit_file(shards, mcast):
    results = shards(1, 2, 3)
    assert all(
        "shard" in result.err and "of 6 scenarios; durations are estimated" in result.err
        for result in results
    )
    merged = mcast("report", "merge", "runs")
    assert merged.code is ExitCode.FAILED
    assert merged.out.splitlines()[-2:] == ["runs/report.html", "runs/junit.xml"]
    assert "b.scenario.yaml::toolless[fake]  ERROR: iptables is not installed" in merged.out
    assert merged.err == "4 passed, 1 unsupported on this host, 1 failed\n"
    assert cases() == {
        "a.scenario.yaml::fine[fake]": [],
        "a.scenario.yaml::good[fake]": [],
        "a.scenario.yaml::lost[fake]": ["failure"],
        "b.scenario.yaml::great[fake]": [],
        "b.scenario.yaml::toolless[fake]": ["error"],
        "b.scenario.yaml::well[fake]": [],
    }
    page = Path("runs/report.html").read_text(encoding="utf-8")
    assert '<span class="status passed">4 passed</span>' in page


@pytest.mark.slow
def test_shards_are_balanced_by_earlier_run_durations(shards, mcast):
    shards(1, 2, 3)
    durations = Path("known.json")
    assert mcast("report", "merge", "runs", "--durations", str(durations)).out.endswith("known.json\n")
    data = json.loads(durations.read_text(encoding="utf-8"))
    assert set(data["seconds"]) == {
        f"{name}[fake]"
        for name in (
            "a.scenario.yaml::fine",
            "a.scenario.yaml::good",
            "a.scenario.yaml::lost",
            "b.scenario.yaml::great",
            "b.scenario.yaml::well",
        )
    }
    data["seconds"]["b.scenario.yaml::well[fake]"] = 1000
    durations.write_text(json.dumps(data).replace("\n", "\r\n"), encoding="utf-8")
    (result,) = shards(1, options=("--durations", str(durations)))
    assert (
        "shard 1/3 runs 1 of 6 scenarios; durations were read from known.json (5 of 6; "
        "the rest are estimated); " in result.err
    )
    assert result.out.startswith("b::well")


def test_unsharded_run_stores_durations(mcast, scenario):
    scenario("a", "fine", "broken")
    assert mcast(*FAKE, ".", "--durations", "known.json").code is ExitCode.INTERNAL
    data = json.loads(Path("known.json").read_text(encoding="utf-8"))
    assert list(data["seconds"]) == ["a.scenario.yaml::fine[fake]"]


def test_empty_shard_passes_with_message(mcast, scenario):
    scenario("a", "fine")
    results = [mcast(*FAKE, ".", "--shard", f"{number}/2", "--json") for number in (1, 2)]
    assert [result.code for result in results] == [ExitCode.PASSED, ExitCode.PASSED]
    assert (
        results[1].err
        == "shard 2/2 is empty, because all selected scenarios (1) are assigned to other shards\n"
    )
    assert json.loads(results[1].out) == []
    assert mcast("report", "merge", "runs").code is ExitCode.PASSED


@pytest.mark.parametrize("text", ["0/3", "4/3", "a/b", "3"])
def test_invalid_shard_is_rejected(mcast, scenario, text):
    result = mcast(*FAKE, str(scenario("a", "fine")), "--shard", text)
    assert result.code is ExitCode.BAD_INPUT
    assert f"invalid shard '{text}': expected NUMBER/TOTAL, such as 3/10" in result.err


def test_missing_shard_is_reported_and_appears_in_report(shards, mcast):
    shards(1, 3)
    merged = mcast("report", "merge", "runs")
    assert merged.code is ExitCode.INTERRUPTED
    assert "shard 2/3 is missing, so there is no result for 2 scenarios" in merged.err
    assert merged.err.splitlines()[-1].endswith("2 missing")
    xml = Path("runs/junit.xml").read_text(encoding="utf-8")
    assert "the scenario did not run because shard 2/3 is missing; run that job again" in xml


@pytest.mark.slow
def test_a_folder_that_is_merged_twice_counts_once(shards, mcast):
    shards(1, 2, 3)
    once = mcast("report", "merge", "runs")
    shutil.copytree("runs/shard-1-of-3", "copy")
    assert mcast("report", "merge", "runs", "runs/shard-1-of-3", "copy", "-o", "all.html").err == once.err


@pytest.mark.slow
def test_killed_shard_retains_completed_results(mcast, scenario):
    scenario("a", "fine", "slow", speed=1)
    code = (
        f"import sys; sys.path.insert(0, {str(REPOSITORY)!r}); from support.fakes import fake_lab; "
        "from _mcast import cli; fake_lab.register(); cli.main()"
    )
    record = Path("runs/shard-1-of-1/shard.jsonl")
    with subprocess.Popen([sys.executable, "-c", code, *FAKE, ".", "--shard", "1/1"]) as machine:
        end_s = time.monotonic() + 60
        while not record.exists() or b"::fine" not in record.read_bytes().partition(b"\n")[2]:
            assert time.monotonic() < end_s, "the first run was not recorded"
            time.sleep(0.01)
        machine.send_signal(signal.SIGKILL)
    merged = mcast("report", "merge", "runs")
    assert merged.code is ExitCode.INTERRUPTED
    assert merged.err.splitlines() == [
        (
            "shard 1/1 ended early and has no result for 1 scenario (a.scenario.yaml::slow[fake]); "
            "run that job again"
        ),
        "1 passed, 1 interrupted",
    ]


def test_damaged_record_is_reported_and_others_are_merged(shards, mcast):
    shards(1, 2, 3)
    Path("runs/shard-2-of-3/shard.jsonl").write_text("{", encoding="utf-8")
    merged = mcast("report", "merge", "runs")
    assert merged.code is ExitCode.INTERRUPTED
    assert merged.err.startswith("runs/shard-2-of-3/shard.jsonl:1:1: the shard record is damaged")
    assert "shard 2/3 is missing" in merged.err


def test_merging_unsharded_runs_suggests_report_command(mcast, scenario):
    scenario("a", "fine")
    mcast(*FAKE, ".")
    result = mcast("report", "merge", "runs")
    assert result.code is ExitCode.BAD_INPUT
    assert "to report on runs without --shard, use: mcast report RUN..." in result.err


def test_folder_named_merge_can_be_reported(mcast, scenario):
    scenario("a", "fine")
    mcast("run", "--backend", "fake", "--folder", "merge", ".")
    assert mcast("report", "merge").out == "merge/report.html\n"


def test_unrelated_junit_file_is_not_overwritten(shards, mcast):
    shards(1, of=1)
    Path("mine.xml").write_text("<notes/>", encoding="utf-8")
    result = mcast("report", "merge", "runs", "--junit", "mine.xml")
    assert result.code is ExitCode.BAD_INPUT
    assert "mine.xml already exists and is not a JUnit file" in result.err
    assert not Path("runs/report.html").exists()

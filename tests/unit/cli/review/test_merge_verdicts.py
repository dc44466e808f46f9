"""``mcast report merge`` never reports a failed, skipped or missing result as a pass."""

import json
import shutil
import xml.etree.ElementTree as ET
from pathlib import Path

import pytest

from _mcast.errors import ExitCode


@pytest.fixture
def job(mcast, scenario):
    """Run one shard into runs/FOLDER, and return its record file."""
    scenario("good", "fine", "well")
    scenario("bad", "lost")

    def run(folder, files="good", *options, shard="1/1"):
        paths = [f"{name}.scenario.yaml" for name in files.split()]
        mcast("run", *paths, "--backend", "fake", "--folder", f"runs/{folder}", "--shard", shard, *options)
        return Path("runs", folder, f"shard-{shard.replace('/', '-of-')}", "shard.jsonl")

    return run


def edit(record, change):
    """Apply ``change`` to the list of a record's parsed lines."""
    lines = [json.loads(line) for line in record.read_text(encoding="utf-8").splitlines()]
    change(lines)
    record.write_text("".join(json.dumps(line) + "\n" for line in lines), encoding="utf-8")


def make_pass(lines):
    lines[1].update(exit_code=0, text="")
    lines[1]["result"].update(state="passed", findings=[], reason="")


def cases():
    found = list(ET.parse("runs/junit.xml").iter("testcase"))
    by_name = {case.get("name"): [child.tag for child in case] for case in found}
    assert len(by_name) == len(found)
    return by_name


def page():
    return Path("runs/report.html").read_text(encoding="utf-8")


@pytest.mark.parametrize(
    ("options", "label"),
    [
        (("--seed", "2"), "seed=1"),
        (("--speed", "50"), "speed=100"),
        (("--compare", "fake-virtual"), ""),
    ],
)
def test_a_pass_with_other_options_does_not_replace_a_failure(job, mcast, options, label):
    job("first", "bad")
    edit(job("second", "bad", *options), make_pass)
    merged = mcast("report", "merge", "runs")
    assert (merged.code, merged.err) == (ExitCode.FAILED, "1 passed, 1 failed\n")
    assert cases()["lost[fake]" + (f" ({label})" if label else "")] == ["failure"]


def test_a_pass_on_another_kernel_does_not_replace_a_failure(job, mcast):
    edit(job("first", "bad"), lambda lines: lines[1].update(kernel="5.15.0"))
    edit(job("second", "bad"), make_pass)
    assert mcast("report", "merge", "runs").code is ExitCode.FAILED
    assert cases()["lost[fake] (kernel=5.15.0)"] == ["failure"]


def test_shards_of_one_selection_may_run_on_different_kernels(job, mcast):
    edit(job("first", shard="1/2"), lambda lines: lines[1].update(kernel="5.15.0"))
    job("second", shard="2/2")
    assert mcast("report", "merge", "runs").err == "2 passed\n"


def test_another_file_of_the_same_name_does_not_replace_a_failure(job, mcast, scenario):
    job("first", "bad")
    scenario("bad", "lost", result="none")
    job("second", "bad")
    assert mcast("report", "merge", "runs").err == "1 passed, 1 failed\n"


def test_a_checkout_with_other_line_endings_is_the_same_selection(job, mcast):
    job("first", shard="1/2")
    file = Path("good.scenario.yaml")
    file.write_bytes(file.read_bytes().replace(b"\n", b"\r\n"))
    job("second", shard="2/2")
    assert mcast("report", "merge", "runs").err == "2 passed\n"


def test_a_smaller_selection_does_not_replace_a_larger_one(job, mcast):
    job("first", "good bad")
    job("second", "good")
    merged = mcast("report", "merge", "runs")
    assert (merged.code, merged.err) == (ExitCode.FAILED, "4 passed, 1 failed\n")
    assert len(cases()) == 5


def test_a_shard_with_another_seed_does_not_fill_a_gap(job, mcast):
    job("a", shard="1/2")
    job("b", shard="2/2")
    job("c", "good", "--seed", "2", shard="1/2")
    merged = mcast("report", "merge", "runs")
    assert merged.code is ExitCode.INTERRUPTED
    assert merged.err.startswith("with seed=2: shard 2/2 is missing")
    assert cases()["well[fake] (seed=2)"] == ["error"]


def test_rerun_replaces_failure_with_warning(job, mcast):
    job("first", "bad")
    edit(job("second", "bad"), make_pass)
    merged = mcast("report", "merge", "runs")
    assert merged.code is ExitCode.PASSED
    assert "(bad.scenario.yaml::lost[fake]) did not pass in an earlier attempt" in merged.err


def skip(lines):
    make_pass(lines)
    lines[1]["result"]["state"] = "skipped"


def test_a_skip_beside_a_pass_is_unverified_unless_skips_are_allowed(job, mcast):
    job("first", "good")
    edit(job("second", "bad"), skip)
    merged = mcast("report", "merge", "runs")
    assert merged.code is ExitCode.UNVERIFIED
    assert "--allow-skips" in merged.out
    assert mcast("report", "merge", "runs", "--allow-skips").code is ExitCode.PASSED


def test_a_skip_does_not_replace_a_failure(job, mcast):
    job("first", "bad")
    edit(job("second", "bad"), skip)
    merged = mcast("report", "merge", "runs")
    assert (merged.code, merged.err) == (ExitCode.FAILED, "1 failed, 1 skipped\n")


def test_a_command_that_reuses_a_folder_warns_of_the_failures_it_drops(job, mcast):
    job("same", "bad")
    job("same", "good")
    assert "1 scenario (bad.scenario.yaml::lost[fake]) did not pass" in mcast("report", "merge", "runs").err


DAMAGE = {
    "empty": lambda record: record.write_bytes(b""),
    "binary": lambda record: record.write_bytes(b"\xff\x00" * 50),
    "not an object": lambda record: record.write_bytes(b"[]\n"),
    "removed": lambda record: record.unlink(),
    "half a line more": lambda record: record.write_bytes(record.read_bytes() + b'{"t":"ran","na'),
    "concatenated": lambda record: record.write_bytes(record.read_bytes() * 2),
    "unknown state": lambda record: edit(record, lambda lines: lines[1]["result"].update(state="odd")),
    "wrong type": lambda record: edit(record, lambda lines: lines[0].update(cut=[[1]])),
}


@pytest.mark.slow
@pytest.mark.parametrize("damage", DAMAGE)
def test_damaged_only_record_of_selection_is_an_error(job, mcast, damage):
    job("good")
    record = job("bad", "bad")
    edit(record, make_pass)
    DAMAGE[damage](record)
    merged = mcast("report", "merge", "runs")
    assert merged.code is ExitCode.BAD_INPUT
    assert merged.err.startswith(str(record.parent))
    assert merged.err.endswith(" passed, 1 unusable record\n")
    assert cases()["record"] == ["error"]
    assert '<span class="status error">1 error</span>' in page()


def test_truncated_record_never_passes(job, mcast):
    job("good")
    record = job("bad", "bad")
    content = record.read_bytes()
    head = content.index(b"\n")
    for size in (1, head - 1, head, head + 1, head + 2, len(content) - 2, len(content) - 1):
        record.write_bytes(content[:size])
        assert mcast("report", "merge", "runs").code is not ExitCode.PASSED
        assert any(cases().values())


def test_a_job_that_could_not_load_its_scenarios_is_reported(job, mcast):
    job("good")
    job("bad", "absent")
    # Artifacts keep files, but not empty folders.
    assert any(file.is_file() for file in Path("runs/bad").rglob("*"))
    merged = mcast("report", "merge", "runs")
    assert merged.code is ExitCode.BAD_INPUT
    assert "runs/bad/shard-1-of-1 has no shard.jsonl" in merged.err


def test_a_named_folder_without_a_record_is_an_error(job, mcast):
    job("good")
    Path("runs/other").mkdir()
    merged = mcast("report", "merge", "runs/good", "runs/other")
    assert merged.code is ExitCode.BAD_INPUT
    assert "runs/other contains no shard record" in merged.err


def test_an_artifact_folder_may_be_named_like_a_shard(job, mcast):
    job("shard-1-of-1")
    assert mcast("report", "merge", "runs").err == "2 passed\n"


def test_symlinked_and_nested_records_are_merged(job, mcast):
    good = job("good").parent
    shutil.move(job("bad", "bad").parent, "elsewhere")
    (good / "link").symlink_to(Path("elsewhere").absolute())
    (good / "loop").symlink_to(Path("runs").absolute())
    assert mcast("report", "merge", "runs").err == "2 passed, 1 failed\n"


def test_runs_without_a_shard_are_named(job, mcast):
    job("good")
    mcast("run", "bad.scenario.yaml", "--backend", "fake", "--folder", "runs/bad")
    assert "are not included: runs/bad/bad-lost-fake-1" in mcast("report", "merge", "runs").err


@pytest.mark.parametrize(
    ("code", "tag", "state"),
    [(1, "failure", "failed"), (6, "error", "error")],
)
def test_run_with_met_expectations_can_still_fail(job, mcast, code, tag, state):
    """For example, its comparison failed or could not be made. Its folder alone shows a pass."""
    edit(job("only", "good", "--variant", "fine"), lambda lines: lines[1].update(exit_code=code))
    assert mcast("report", "merge", "runs").code == code
    assert cases() == {"fine[fake]": [tag]}
    assert f'<span class="status {state}">1 {state}</span>' in page()


def test_records_of_the_previous_release_still_merge(job, mcast):
    def downgrade(lines):
        lines[0] = {key: lines[0][key] for key in ("t", "number", "of", "began", "version", "cut")}
        run = {key: lines[1][key] for key in ("t", "name", "exit_code", "real_s", "folder", "text")}
        keys = ("name", "title", "backend", "state", "reason", "findings", "notes", "again", "whole")
        lines[1] = run | {"result": {key: lines[1]["result"][key] for key in keys}}

    edit(job("first", "bad"), downgrade)
    second = job("second", "bad", "--seed", "2")
    edit(second, make_pass)
    edit(second, downgrade)
    assert mcast("report", "merge", "runs").err == "1 passed, 1 failed\n"


def test_json_has_every_result_and_problem(job, mcast):
    job("first", "bad")
    job("second", shard="1/2")
    merged = mcast("report", "merge", "runs", "--json", "--durations", "durations.json")
    data = json.loads(merged.out)
    assert data["exit_code"] == merged.code == ExitCode.INTERRUPTED
    assert [run["status"] for run in data["runs"]] == ["failed", "passed", "missing"]
    assert data["problems"][0].startswith("shard 2/2 is missing")


@pytest.mark.parametrize("option", ["-o", "--junit", "--durations"])
def test_no_output_replaces_a_record(job, mcast, option):
    job("good")
    record = job("bad", "bad")
    record.write_bytes(b"")
    assert "is an input of this command" in mcast("report", "merge", "runs", option, str(record)).err
    assert record.read_bytes() == b""
    assert not Path("runs/report.html").exists()


def test_two_outputs_cannot_be_one_file(job, mcast):
    job("good")
    merged = mcast("report", "merge", "runs", "-o", "all", "--junit", "./all")
    assert merged.code is ExitCode.BAD_INPUT
    assert not Path("all").exists()


ASSUMPTION = {"kind": "not-parsed", "file": "sw1.cfg", "line": 7, "reason": "the line was not understood"}


@pytest.mark.parametrize(
    ("run_options", "merge_options", "status"),
    [((), (), "passed"), (("--strict",), (), "unverified"), ((), ("--strict",), "unverified")],
)
def test_assumptions_reach_every_merged_output(job, mcast, scenario, run_options, merge_options, status):
    with scenario("assumed", "great").open("a", encoding="utf-8") as file:
        file.write(f"assumptions: [{json.dumps(ASSUMPTION)}]\n")
    job("only", "good assumed", *run_options)
    merged = mcast("report", "merge", "runs", *merge_options)
    is_strict = status == "unverified"
    assert merged.code is (ExitCode.UNVERIFIED if is_strict else ExitCode.PASSED)
    assert merged.err == ("2 passed, 1 unverified\n" if is_strict else "3 passed\n")
    line = "sw1.cfg:7: the line was not understood"
    assert (line in merged.out, ASSUMPTION["reason"] in page()) == (is_strict, is_strict)
    assert cases()["great[fake]"] == ["properties", *(["failure", "system-out"] if is_strict else [])]
    assert [found.get("value") for found in ET.parse("runs/junit.xml").iter("property")] == [line]
    run = json.loads(mcast("report", "merge", "runs", "--json", *merge_options).out)["runs"][0]
    assert (run["status"], run["assumptions"]) == (status, [ASSUMPTION])

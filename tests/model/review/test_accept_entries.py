"""An ``accept`` entry lets a reviewed assumption pass in strict mode, and nothing else."""

import json

import pytest
import yaml

from _mcast.cli import execute
from _mcast.errors import ExitCode, ScenarioError
from _mcast.plan.build import build
from _mcast.review import stored_runs
from multicast_harness import load_scenario, predict
from support.scenarios.missing_querier import DELIVERS, FAULT, STOPS, fix, write_scenario

ANY_PROFILE_VALUE = {"code": "profile-value", "why": "measured"}
CLUSTER = """\
scenario: A cluster
duration: 40s
network: {switches: {sw1: {profile: unmanaged}}, nodes: {vm: {count: 3, on: sw1}}}
traffic: {ha: {corosync: vm, transport: knet}}
expect: [{cluster: ha, at: 39s, ring: whole}]
accept: [{code: built-in-program, why: reviewed}]
"""


def predict_strictly(path, *options):
    return execute(["predict", str(path), "--strict", "--alternatives", "0", *options])


@pytest.mark.parametrize("expectation", [STOPS, DELIVERS], ids=["vendor-defaults", "warning"])
def test_printed_entries_are_sufficient_and_necessary(tmp_path, capsys, expectation):
    assert predict_strictly(write_scenario(tmp_path, expect=[expectation])) == ExitCode.UNVERIFIED
    lines = [line for line in capsys.readouterr().out.splitlines() if line.lstrip().startswith("- {")]
    entries = yaml.safe_load("\n".join(lines).replace("REASON", "reviewed"))

    assert predict_strictly(write_scenario(tmp_path, expect=[expectation], accept=entries), "--json") == 0
    result = json.loads(capsys.readouterr().out)
    assert (result["accepted"], result["unverified"], result["warnings"]) == (entries, False, [])
    assert len(result["assumptions"]) == len(entries)

    assert (
        predict_strictly(write_scenario(tmp_path, expect=[expectation], accept=entries[1:]))
        == ExitCode.UNVERIFIED
    )


@pytest.mark.parametrize(
    ("parameters", "is_unverified"),
    [
        ({}, False),
        ({"profile": "juniper-ex"}, False),
        ({"profile": "arista"}, True),
        ({"profil": "juniper-ex"}, True),
    ],
)
def test_parameters_narrow_an_entry(tmp_path, parameters, is_unverified):
    path = write_scenario(tmp_path, expect=[STOPS], accept=[{**ANY_PROFILE_VALUE, "parameters": parameters}])
    assert predict(path).outcome.is_unverified is is_unverified


def test_variant_adds_its_entries_to_those_of_the_file(tmp_path):
    variants = {"a": {"accept": [{"code": "mtu", "why": "measured"}]}, "b": {}}
    path = write_scenario(tmp_path, expect=[STOPS], accept=[ANY_PROFILE_VALUE], variants=variants)
    assert [len(build(load_scenario(path, name)).accepted) for name in variants] == [2, 1]


@pytest.mark.parametrize("fixed", [fix(network={}), fix(duration="20s")], ids=["expectation", "control"])
def test_entry_never_accepts_a_failure(tmp_path, fixed):
    accept = [ANY_PROFILE_VALUE, {"code": "unevaluated-control", "why": "reviewed"}]
    path = write_scenario(tmp_path, accept=accept, variants={"broken": FAULT, "fixed": fixed})
    assert predict_strictly(f"{path}::fixed") == ExitCode.FAILED


@pytest.mark.parametrize(
    "entry", [{"code": "mtu"}, {"code": "mtu", "why": " "}, {"code": "mut", "why": "typo"}]
)
def test_entry_needs_a_known_code_and_a_reason(tmp_path, entry):
    with pytest.raises(ScenarioError):
        load_scenario(write_scenario(tmp_path, accept=[entry]))


def test_placeholder_is_not_a_review(tmp_path, capsys):
    variants = {"a": {"accept": [{**ANY_PROFILE_VALUE, "why": "REASON"}]}}
    path = write_scenario(
        tmp_path, expect=[STOPS], accept=[{"code": "mtu", "why": "known"}], variants=variants
    )
    outcome = predict(path).outcome
    assert (outcome.is_unverified, outcome.accepted) == (True, ())
    assert predict_strictly(path) == ExitCode.UNVERIFIED
    out = capsys.readouterr().out
    assert "replace REASON in" in out
    assert "- {code" not in out


@pytest.mark.slow
@pytest.mark.parametrize(
    ("fault", "subjects"),
    [
        ("timeline: [{at: 10s, pause: vm3}, {at: 22s, resume: vm3}]", []),
        ("timeline: [{at: 10s, impair: {between: [vm3, sw1], loss: 6%}}]", ["lossy-link"]),
    ],
)
def test_parameterless_entry_of_an_earlier_release_covers_only_the_pause(tmp_path, fault, subjects):
    path = tmp_path / "cluster.scenario.yaml"
    path.write_text(CLUSTER + fault)
    outcome = predict(path).outcome
    assert outcome.assumptions
    assert [item.parameter("subject") for item in outcome.open_assumptions] == subjects


@pytest.mark.slow
def test_printed_entry_has_no_sentence_and_is_accepted(tmp_path, capsys):
    path = tmp_path / "cluster.scenario.yaml"
    text = CLUSTER.replace("transport: knet", "transport: knet, token: 1s, consensus: 1s").partition(
        "accept"
    )[0]
    path.write_text(text)
    assert predict_strictly(path) == ExitCode.UNVERIFIED
    (entry,) = (line.strip() for line in capsys.readouterr().out.splitlines() if "- {code" in line)
    assert yaml.safe_load(entry)[0].keys() <= {"code", "subject", "why"}
    path.write_text(f"{text}accept:\n  {entry.replace('REASON', 'reviewed')}\n")
    assert predict_strictly(path) == ExitCode.PASSED


def test_stored_and_merged_results_keep_accepted_entries(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    path = write_scenario(tmp_path, expect=[STOPS], accept=[ANY_PROFILE_VALUE])
    assert (
        execute(
            [
                "run",
                str(path),
                "--backend",
                "model",
                "--alternatives",
                "0",
                "--folder",
                "runs",
                "--shard",
                "1/1",
            ]
        )
        == 0
    )
    (folder,) = stored_runs.folders(tmp_path / "runs")
    assert [entry.as_data() for entry in stored_runs.load(folder).outcome.accepted] == [ANY_PROFILE_VALUE]
    assert execute(["report", "merge", "runs", "--strict"]) == ExitCode.PASSED
    assert "measured" in (tmp_path / "runs/junit.xml").read_text()

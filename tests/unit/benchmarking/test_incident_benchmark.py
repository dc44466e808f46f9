"""The journals and the scores of ``benchmarks/accuracy/incidents.py``."""

import pytest

from benchmarks.accuracy.incident_cases import cases, journalctl, journals, scoring
from benchmarks.accuracy.incident_cases.lab import Event

TRUTH = {
    "kind": cases.FLAP,
    "nodes": ["n1", "n2", "n3"],
    "fencing": cases.PACEMAKER,
    "trigger": {
        "kind": cases.CARRIER,
        "device": "n2",
        "interface": "eno1",
        "switch": "sw1",
        "port": "GigabitEthernet1/0/2",
    },
    "lost_members": {"n1": {"n2": 8.0}, "n2": {"n1": 8.0, "n3": 8.0}, "n3": {"n2": 8.0}},
    "fenced": {"n2": 14.0},
}
SCENARIO = "variants: {fault: {expect: [{cluster: c, ring: split}, {cluster: c, fenced: [n2]}]}}"


def build_answer(device: str, interface: str, key: str = "carrier-lost") -> dict:
    cause = {"key": key, "devices": [device], "title": "", "fault": True, "certainty": "probable"}
    trigger = {"kind": cases.CARRIER, "device": device, "interface": interface, "origin": "logged"}
    return {"causes": [cause], "incident": {"trigger": trigger}, "elapsed_s": 10}


@pytest.mark.parametrize(
    ("device", "interface", "is_named"),
    [("n2", "eno1", True), ("sw1", "Gi1/0/2", True), ("sw1", "Gi1/0/12", False), ("n1", "eno1", False)],
)
def test_carrier_loss_is_named_by_either_end_of_its_cable(device, interface, is_named):
    assert scoring.score(TRUTH, build_answer(device, interface), SCENARIO).is_explained == is_named


@pytest.mark.parametrize("scenario", ["", SCENARIO.replace("[n2]", "none"), SCENARIO.replace("n2", "n1")])
def test_scenario_must_fence_the_same_nodes(scenario):
    assert scoring.score(TRUTH, build_answer("n2", "eno1"), scenario).scenario_problem


def test_second_wrong_probable_cause_misses_the_target():
    right = scoring.score(TRUTH, build_answer("n2", "eno1"), SCENARIO)
    wrong = scoring.score(TRUTH, build_answer("n2", "eno1", "host-too-busy"), SCENARIO)
    assert not scoring.list_missed_targets([right] * 39 + [wrong])
    assert scoring.list_missed_targets([right] * 38 + [wrong] * 2)


def test_logged_trigger_is_a_miss_if_no_log_explains_the_outage():
    truth = TRUTH | {"kind": cases.UNEXPLAINED, "trigger": {"kind": cases.UNEXPLAINED, "device": "n2"}}
    assert scoring.score(truth, build_answer("n2", "eno1", "link-down"), SCENARIO).trigger_problem


def test_journal_is_silent_between_a_reset_and_the_next_boot():
    case = cases.draw_case(cases.KINDS.index(cases.CRASH))
    name = case.victim.name
    events = [
        Event(at_s=0, kind="reset", device=name, cause="crash"),
        Event(at_s=30, kind="boot", device=name),
    ]
    lines = [(-20, "corosync[9]: first"), (10, "corosync[9]: lost"), (40, "corosync[9]: second")]
    record = journals.Record(collected_s=1_800_000_000, events=events, lines={name: lines})
    entries = journals.build_journal(case, record, case.victim)
    second, marker, first = journalctl.query(entries, ["--reverse", "SYSLOG_IDENTIFIER=corosync"])
    assert (first.split()[-1], marker.split()[1], second.split()[-1]) == ("first", "Boot", "second")
    trigger_s = record.collected_s - case.age_s
    window = [f"--since=@{trigger_s + 0.1}", f"--until=@{trigger_s + 29}"]
    assert journalctl.query(entries, window) == ["-- No entries --"]

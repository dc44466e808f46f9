"""Check, without the product's parser, that a saved scenario expects the recorded outage and its end."""

from collections.abc import Mapping, Sequence
from typing import Any

import yaml

from benchmarks.accuracy.replica_cases.claims import Json
from benchmarks.accuracy.replica_cases.lab import LINKS, MEMBERS, REFORMING, STALLED, VOTE


def _has_lower_bound(value: object) -> bool:
    return isinstance(value, Mapping) and str(value.get("at_least", 0)).strip("0.ms%") != ""


def is_split(ring: object, node_count: int) -> bool:
    if not isinstance(ring, Mapping):
        return ring == "split"
    for node, members in ring.items():
        if (
            members != "all"
            and len({node, *([members] if isinstance(members, str) else members)}) < node_count
        ):
            return True
    return False


def _list_symptoms(expectation: Json, node_count: int) -> set[str]:
    if "cluster" not in expectation:
        return set()
    new_rings, quorate = expectation.get("new_rings", 0), expectation.get("quorate", "all")
    lacks_quorum = quorate != "all" and (isinstance(quorate, str) or len(quorate) < node_count)
    found = {
        MEMBERS: is_split(expectation.get("ring"), node_count) or lacks_quorum,
        LINKS: expectation.get("links", "up") != "up",
        REFORMING: _has_lower_bound(new_rings) or (isinstance(new_rings, int) and new_rings > 0),
        STALLED: _has_lower_bound(expectation.get("longest_pause")),
        VOTE: lacks_quorum or expectation.get("device_vote") == "missing",
    }
    return {symptom for symptom, is_expected in found.items() if is_expected}


def _list_accepted_symptoms(recorded: Sequence[str]) -> set[str]:
    """Return the symptoms of which a fault variant must expect one."""
    if MEMBERS in recorded and not {REFORMING, STALLED}.intersection(recorded):
        return {MEMBERS}
    # A ring that keeps re-forming is split at some times, and delivers no messages at others.
    return {*recorded, *[MEMBERS, STALLED] * (REFORMING in recorded)}


def _expects_whole_ring(expectation: Json) -> bool:
    return "cluster" in expectation and expectation.get("ring") == "whole"


def find_problem(text: str, truth: Json) -> str:
    """Return the reason why the scenario does not describe the lab's outage and its end, or ""."""
    document: dict[str, Any] = yaml.safe_load(text)
    variants, expected = document.get("variants") or {}, {}
    for name in ("fault", "fix"):
        if name not in variants:
            return f"the scenario has no variant {name}"
        expected[name] = [*document.get("expect", ()), *variants[name].get("expect", ())]
    symptoms: set[str] = set()
    for expectation in expected["fault"]:
        symptoms |= _list_symptoms(expectation, truth["node_count"])
    if not symptoms & _list_accepted_symptoms(truth["symptoms"]):
        described = ", ".join(sorted(symptoms)) or "no outage of the cluster"
        return f"the fault variant expects {described}, but the lab showed {', '.join(truth['symptoms'])}"
    # The fix variant can start with the outage, so only its last expectation must be free of symptoms.
    last = [expectation for expectation in expected["fix"] if "cluster" in expectation][-1:]
    if not any(map(_expects_whole_ring, expected["fix"])) or _list_symptoms(last[0], truth["node_count"]):
        return "the fix variant does not expect a healthy cluster"
    return ""

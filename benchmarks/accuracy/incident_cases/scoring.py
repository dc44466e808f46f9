"""Compare a diagnosis and its scenario with the ground truth of an incident.

The trigger is *named first* if the incident's trigger has the right kind and device, and the first cause
describes that trigger on that device. For an outage that no log explains, the diagnosis must claim no logged
trigger, and its first cause must name the node.

A scenario *matches* if its fault variant expects the fenced nodes of the lab, and a loss of members exactly
if the lab had one. The scenario is read without the product's parser, and is not run.

A probable cause is *wrong* unless it describes the trigger on the right device, or one of its effects.
"""

from collections import Counter
from collections.abc import Sequence
from dataclasses import dataclass
from statistics import median

import yaml

from benchmarks.accuracy.incident_cases import cases
from benchmarks.accuracy.replica_cases.claims import Json
from benchmarks.accuracy.replica_cases.expectations import is_split

_MIN_SHARE, _MAX_WRONG, _MAX_MEDIAN_S = 0.85, 1, 60
_TRIGGER_CAUSES = {
    cases.CARRIER: ("carrier-lost", "port-link-lost", "port-blocks-after-link-up"),
    cases.SWITCH: ("switch-outage",),
    cases.NETWORK: ("network-restarted",),
    cases.ADDRESS: ("address-removed",),
    cases.PAUSE: ("host-too-busy",),
    cases.CRASH: ("node-crashed",),
    cases.BULK: ("bulk-transfer",),
    cases.UNEXPLAINED: (
        "link-down",
        "path-loses",
        "replica-hypothesis",
        "membership-unstable",
        "node-absent",
    ),
}
"""The keys of the causes that describe each kind of trigger."""
_EFFECTS = ("link-down", "link-flapping", "node-absent", "membership-unstable", "ring-unstable")


@dataclass(frozen=True, slots=True, kw_only=True)
class Score:
    kind: str
    node_count: int
    elapsed_s: float
    trigger_problem: str
    scenario_problem: str
    wrong_causes: Sequence[str]

    @property
    def is_explained(self) -> bool:
        return not self.trigger_problem and not self.scenario_problem

    @property
    def problems(self) -> list[str]:
        wrong = [f"wrong probable cause: {cause}" for cause in self.wrong_causes]
        return [problem for problem in (self.trigger_problem, self.scenario_problem, *wrong) if problem]


def _list_devices(truth: Json) -> set[str]:
    """Return the devices that locate the trigger. A cable has a node and a switch at its ends."""
    trigger = truth["trigger"]
    if truth["kind"] == cases.UNEXPLAINED and len(truth["nodes"]) == 2:
        # The evidence cannot show which end of the path has failed.
        return set(truth["nodes"])
    return {trigger["device"], trigger.get("switch", trigger["device"])}


def _describes_trigger(cause: Json, truth: Json) -> bool:
    has_device = not _list_devices(truth).isdisjoint(cause["devices"])
    return has_device and cause["key"] in _TRIGGER_CAUSES[truth["trigger"]["kind"]]


def _is_effect(cause: Json, truth: Json) -> bool:
    if cause["key"] == "self-fenced":
        return truth["fencing"] == cases.PROXMOX and set(cause["devices"]) <= set(truth["fenced"])
    return cause["key"] in _EFFECTS


def _get_port_number(name: str) -> str:
    """Return the part of a port's name that abbreviations leave unchanged."""
    return name.lstrip("ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz-")


def _is_true_trigger(named: Json, truth: Json) -> bool:
    trigger = truth["trigger"]
    if trigger["kind"] == cases.UNEXPLAINED:
        return named.get("origin") != "logged"
    if named.get("kind") != trigger["kind"] or named["device"] not in _list_devices(truth):
        return False
    if named["device"] == trigger.get("switch"):
        return _get_port_number(named["interface"]) == _get_port_number(trigger["port"])
    return "interface" not in trigger or named["interface"] == trigger["interface"]


def _find_trigger_problem(truth: Json, answer: Json, causes: Sequence[Json]) -> str:
    named = (answer.get("incident") or {}).get("trigger") or {}
    if not _is_true_trigger(named, truth):
        return f"the trigger is {named.get('text')!r}, but the lab had {truth['trigger']}"
    if not causes:
        return "there is no cause"
    if not _describes_trigger(causes[0], truth):
        return f"the first cause is {causes[0]['key']} on {causes[0]['devices']}: {causes[0]['title']}"
    return ""


def _find_scenario_problem(truth: Json, text: str) -> str:
    if not text:
        return "there is no scenario"
    document = yaml.safe_load(text)
    if "fault" not in document.get("variants", {}):
        return "the scenario has no fault variant"
    fenced: set[str] = set()
    loses_members = loses_links = False
    for expectation in [*document.get("expect", ()), *document["variants"]["fault"].get("expect", ())]:
        listed = expectation.get("fenced", "none")
        if listed != "none":
            fenced.update([listed] if isinstance(listed, str) else listed)
        loses_members |= is_split(expectation.get("ring"), len(truth["nodes"]))
        loses_links |= expectation.get("links", "up") != "up"
    # Fencing implies a loss of members, even if the ring is split too briefly for an expectation.
    loses_members |= bool(fenced)
    if truth["kind"] == cases.CRASH:
        # A node that is switched off is not part of a split, and it may or may not count as fenced.
        fenced.discard(truth["trigger"]["device"])
        loses_members |= any(
            "new_rings" in entry for entry in document["variants"]["fault"].get("expect", ())
        )
    if fenced != set(truth["fenced"]):
        return f"the scenario fences {sorted(fenced)}, but the lab fenced {sorted(truth['fenced'])}"
    if loses_members != any(truth["lost_members"].values()):
        return f"the scenario expects {'a' if loses_members else 'no'} loss of members, unlike the lab"
    if not loses_members and not loses_links:
        return "the scenario expects no loss of a link"
    return ""


def score(truth: Json, answer: Json, scenario: str) -> Score:
    causes = [cause for cause in answer.get("causes", ()) if cause["fault"]]
    wrong = []
    for cause in causes:
        is_true = _describes_trigger(cause, truth) or _is_effect(cause, truth)
        if cause["certainty"] == "probable" and not is_true:
            wrong.append(f"{cause['key']} on {cause['devices']}: {cause['title']}")
    return Score(
        kind=truth["kind"],
        node_count=len(truth["nodes"]),
        elapsed_s=answer["elapsed_s"],
        trigger_problem=answer.get("error") or _find_trigger_problem(truth, answer, causes),
        scenario_problem=_find_scenario_problem(truth, scenario),
        wrong_causes=wrong,
    )


def _measure_median(scores: Sequence[Score]) -> float:
    """Return the median time for three nodes, or 0 if no lab has three nodes."""
    return median([result.elapsed_s for result in scores if result.node_count == 3] or [0])


def summarise(scores: Sequence[Score]) -> list[str]:
    totals = Counter(result.kind for result in scores)
    explained = Counter(result.kind for result in scores if result.is_explained)
    by_kind = ", ".join(f"{kind} {explained[kind]}/{totals[kind]}" for kind in totals)
    return [
        f"labs: {len(scores)}",
        f"trigger named first: {sum(not result.trigger_problem for result in scores)}",
        f"matching scenario: {sum(not result.scenario_problem for result in scores)}",
        f"both: {explained.total()} ({by_kind})",
        f"wrong probable cause: {sum(bool(result.wrong_causes) for result in scores)}",
        f"median time for three nodes: {_measure_median(scores):.0f} s",
    ]


def list_missed_targets(scores: Sequence[Score]) -> list[str]:
    missed = []
    if sum(result.is_explained for result in scores) < _MIN_SHARE * len(scores):
        missed.append(f"{_MIN_SHARE:.0%} name the trigger first and get a matching scenario")
    if sum(bool(result.wrong_causes) for result in scores) > _MAX_WRONG:
        missed.append(f"at most {_MAX_WRONG} lab gets a wrong probable cause")
    if _measure_median(scores) >= _MAX_MEDIAN_S:
        missed.append(f"the median time for three nodes is below {_MAX_MEDIAN_S} s")
    return missed

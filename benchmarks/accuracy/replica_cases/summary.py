"""Format the scores of the cases, and compare them with the targets."""

import statistics
from collections import Counter
from collections.abc import Sequence
from itertools import chain

from benchmarks.accuracy.replica_cases.claims import Json
from benchmarks.accuracy.replica_cases.outside_faults import OUTSIDE_KINDS
from benchmarks.accuracy.replica_cases.plans import GROUPS, HOST, get_group, get_kind
from benchmarks.accuracy.replica_cases.scoring import Score, get_status

RIGHT_TARGET, MAX_WRONG, MAX_MEDIAN_S = 0.9, 1, 60
_COLUMNS = ("labs", "scenario", "named first", "mechanism", "all named", "wrong probable", "imprecise")


def _format_commands(change: Json) -> str:
    return f"{change['host']}: {'; '.join(change['commands'])}"


def describe_lab(truth: Json) -> str:
    """Return the kind, the site, the faults and the outage of a lab on one line."""
    faults = " AND ".join(fault.get("summary") or _format_commands(fault) for fault in truth["faults"])
    outage = f"{truth['outage']} ({', '.join(truth['symptoms'])})" if faults else ""
    return " | ".join(filter(None, (get_kind(truth), truth["site"], faults, outage)))


def format_details(result: Score) -> list[str]:
    """Return the ground truth and the answer of a case."""
    truth, answer = result.truth, result.answer
    lines = [f"  lab: {truth['site']}; {truth['outage'] or 'healthy'}"]
    for change in truth["faults"] or truth["harmless"]:
        label = "truth" if truth["faults"] else "harmless"
        lines.append(f"  {label}: {change.get('summary') or _format_commands(change)}")
    statuses = f"replica {get_status(answer, 'replica')}, model {get_status(answer, 'reproduction')}"
    lines.append(f"  answer: exit code {answer['exit_code']}, {answer.get('error', statuses)}")
    if result.replay.get("problem"):
        lines.append(f"  scenario: {result.replay['problem']}")
    for position, claim in enumerate(result.claims):
        if position < 3 or claim in result.wrong:
            label = (
                "wrong probable" if claim in result.wrong else "probable" if claim.probable else "possible"
            )
            place = ", ".join([*claim.hosts, *claim.classes])
            lines.append(f"    {position + 1}. {claim.key} ({label}; {place}): {claim.text[:400]}")
    return lines


def format_distribution(truths: Sequence[Json]) -> list[str]:
    kinds = Counter(_name_fault(truth) for truth in truths if truth["faults"])
    counts = Counter(len(truth["faults"]) for truth in truths)
    outside = sum(get_kind(truth) in OUTSIDE_KINDS for truth in truths)
    features = Counter(chain.from_iterable(truth["site"].split(", ") for truth in truths))
    return [
        f"labs: {counts[0]} healthy, {counts.total() - counts[0]} broken ({outside} outside the nodes)",
        "sites: " + ", ".join(f"{feature} ({count})" for feature, count in sorted(features.items())),
        f"harmless changes: {sum(len(truth['harmless']) for truth in truths)}",
        f"discarded attempts: {sum(len(truth['discarded']) for truth in truths)}",
        "faults:",
        *(f"  {kind:18}{count:4}{count / kinds.total():6.0%}" for kind, count in kinds.most_common()),
    ]


def _format_row(name: str, group: Sequence[Score]) -> str:
    totals = [0] * len(_COLUMNS)
    for result in group:
        row = (True, result.has_scenario, result.named_first, result.names_mechanism, result.names_all)
        for column, value in enumerate((*row, result.wrong, result.imprecise)):
            totals[column] += bool(value)
    return f"{name:20}" + "".join(
        f"{total:{len(title) + 2}}" for title, total in zip(_COLUMNS, totals, strict=True)
    )


def _name_fault(truth: Json) -> str:
    if get_kind(truth) != HOST:
        return get_kind(truth)
    return truth["faults"][0]["kind"] if len(truth["faults"]) == 1 else "two faults"


def _list_times(scores: Sequence[Score], node_count: int) -> list[float]:
    """Return the time of each broken lab of one size. A healthy lab seldom needs a replica."""
    broken = [result for result in scores if result.truth["faults"]]
    return [result.answer["elapsed_s"] for result in broken if result.truth["node_count"] == node_count]


def summarise(scores: Sequence[Score]) -> list[str]:
    broken = [result for result in scores if result.truth["faults"]]
    lines = [f"{'fault':20}  {'  '.join(_COLUMNS)}"]
    for group in GROUPS:
        members = [result for result in broken if get_group(result.truth) == group]
        lines.append(_format_row(group, members))
        for name in sorted({_name_fault(result.truth) for result in members}):
            of_kind = [result for result in members if _name_fault(result.truth) == name]
            lines.append(_format_row(f"  {name}", of_kind))
    lines.append(_format_row("all", broken))
    replayed = sum(bool(result.replay) for result in broken)
    lines.append(f"scenarios that the replay stage has checked: {replayed}")
    healthy = Counter(result.verdict for result in scores if not result.truth["faults"])
    lines.append(
        f"healthy labs: {healthy.total()}; no fault found: {healthy['ok']}; "
        f"unverified (exit code 7): {healthy['UNVERIFIED']}; alarm or no answer: {healthy['ALARM']}"
    )
    for count in sorted({result.truth["node_count"] for result in broken}):
        times = _list_times(scores, count)
        median_s = statistics.median(times)
        lines.append(
            f"time per broken lab, {count} nodes: median {median_s:.0f} s, maximum {max(times):.0f} s"
        )
    return lines


def list_missed_targets(scores: Sequence[Score]) -> list[str]:
    broken, times = [result for result in scores if result.truth["faults"]], _list_times(scores, 3)
    needed = RIGHT_TARGET * len(broken)
    healthy = [result.verdict for result in scores if not result.truth["faults"]]
    targets = {
        "at least one lab is scored": bool(scores),
        f"{RIGHT_TARGET:.0%} get a scenario": sum(result.has_scenario for result in broken) >= needed,
        f"{RIGHT_TARGET:.0%} are named first": sum(result.named_first for result in broken) >= needed,
        f"at most {MAX_WRONG} has a wrong probable cause": sum(bool(each.wrong) for each in broken)
        <= MAX_WRONG,
        f"{RIGHT_TARGET:.0%} of the healthy labs pass": healthy.count("ok") >= RIGHT_TARGET * len(healthy),
        "no healthy lab raises an alarm": all(result.verdict != "ALARM" for result in scores),
        "no fix for a hypothesis is verified": not any(result.verifies_hypothesis for result in scores),
        f"the median for three nodes is under {MAX_MEDIAN_S} s": statistics.median(times or [0])
        < MAX_MEDIAN_S,
    }
    return [target for target, is_met in targets.items() if not is_met]

"""Count the lucky passes of single labs, with the kernel's other seeds as the reference.

python -m benchmarks.agreement.lucky_labs [--seeds 0-99] [--folder FOLDER]

Each seed generates a scenario with snooping switches and faults, as in ``datagram_agreement``. The scenario
runs in eight labs with different random delays. Its expectations require full delivery, or limit the loss or
the silence. Half of their windows begin or end within 12 s of a change of a snooping table.

A pass is lucky if another of the labs fails the same expectation, and is otherwise safe. Each pass is
reviewed like that of a Python test which the model cannot replay: only the lab's own records count, and they
end with the window. Scenarios in which LACP can time out are skipped, because further labs review them.

FOLDER keeps the labs, and those that it already contains are only evaluated. The exit code is 1 if a lucky
pass is not withheld.
"""

import argparse
import sys
import tempfile
from collections import Counter
from collections.abc import Iterator
from dataclasses import replace
from pathlib import Path
from random import Random

import yaml

from _mcast.analysis.observations.history import History
from _mcast.analysis.observations.model import Igmp, Mode, Record, StepExecuted, TableUpdate
from _mcast.analysis.observations.record import read
from _mcast.analysis.verdicts.host_load import end_time_s
from _mcast.analysis.verdicts.judge import judge_expectation
from _mcast.analysis.verdicts.model import Status, Verdict
from _mcast.engine.runner.outcome import Outcome
from _mcast.engine.runner.request import RunRequest
from _mcast.plan.build import build_all
from _mcast.plan.types.model import Plan
from _mcast.review.bond_cases import may_time_out
from _mcast.review.other_runs import with_failing_run
from _mcast.review.runs import Runs
from benchmarks.agreement.datagram_agreement_cases.generator import generate
from support.seeds import parse_seeds

_LABS = 8
_WINDOWS = 20
_NEAR_S = 12.0
_EVENTS = TableUpdate | Mode | Igmp | StepExecuted
_FILE = "case.scenario.yaml"


def scenario_of(seed: int) -> str:
    """Return a scenario without expectations. In a third of them, vendors' switches flood."""
    text = generate(seed, "snooping" if seed % 2 else "bridge").reference_text
    return text if seed % 3 else text.replace("class-c", "class-b")


def run_labs(plan: Plan, folder: Path, runs: Runs) -> list[tuple[Record, ...]]:
    """Return the records of the labs for a plan. Raises HarnessError."""
    parents = {seed: folder / str(seed) for seed in range(1, _LABS + 1)}
    missing = {seed: parent for seed, parent in parents.items() if not parent.exists()}
    for seed, parent in missing.items():
        runs.submit(str(parent), RunRequest(plan=replace(plan, seed=seed), backend="virtual", parent=parent))
    for parent in missing.values():
        runs.wait(str(parent)).raise_error()
    return [tuple(read(next(parent.glob("*/run.jsonl")).parent)) for parent in parents.values()]


def _draw_expectations(plan: Plan, records: tuple[Record, ...], rng: Random) -> Iterator[dict[str, object]]:
    group = str(plan.streams[0].group)
    changes_s = [item.at_s for item in records if isinstance(item, TableUpdate) and item.group == group]
    for index in range(_WINDOWS):
        at_s = rng.uniform(0, plan.duration_s)
        if changes_s and index % 2:
            at_s = rng.choice(changes_s) + rng.uniform(-_NEAR_S, _NEAR_S)
        from_s, until_s = sorted((at_s, at_s + rng.choice((-60, -20, 5, 20, 60, 200))))
        from_s, until_s = round(max(from_s, 1.0), 1), round(min(until_s, plan.duration_s - 1), 1)
        claims = (
            {"deliver": "feed", "result": "all"},
            {"deliver": "feed", "result": {"loss": {"at_most": f"{rng.choice((5, 10, 25, 50))}%"}}},
            {"silence": "feed", "at_most": f"{max(2.0, (until_s - from_s) * rng.uniform(0.05, 0.5)):.1f}s"},
        )
        if until_s - from_s >= 5:
            yield {**rng.choice(claims), "from": f"{from_s}s", "until": f"{until_s}s"}


def _is_withheld(plan: Plan, records: tuple[Record, ...], verdict: Verdict) -> bool:
    end_s = end_time_s(verdict.expectation) + 0.1
    history = History((item for item in records if not isinstance(item, _EVENTS) or item.at_s <= end_s), plan)
    history.last_at_s = end_s
    outcome = Outcome(plan=plan, backend="virtual", verdicts=(verdict,), status=verdict.status)
    return bool(with_failing_run(outcome, history, None, None).counterexamples)


def count_passes(seed: int, folder: Path, runs: Runs) -> Counter[tuple[str, bool]]:
    """Count the passes of a seed's labs by their kind, and by whether they are withheld."""
    counts: Counter[tuple[str, bool]] = Counter()
    folder.mkdir(parents=True, exist_ok=True)
    (folder / _FILE).write_text(text := scenario_of(seed), encoding="utf-8")
    (plan,) = build_all(folder / _FILE)
    if may_time_out(plan):
        return counts
    labs = run_labs(plan, folder, runs)
    expectations = list(_draw_expectations(plan, labs[0], Random(seed)))
    (plan,) = build_all(folder / _FILE, text=text + yaml.safe_dump({"expect": expectations}))
    histories = [History(records, plan) for records in labs]
    for written, expectation in zip(expectations, plan.expectations, strict=True):
        verdicts = [judge_expectation(history, expectation) for history in histories]
        kind = "lucky" if any(verdict.status is Status.FAILED for verdict in verdicts) else "safe"
        passes = [index for index, verdict in enumerate(verdicts) if verdict.status is Status.PASSED]
        for index in passes if kind == "lucky" else passes[:1]:
            is_withheld = _is_withheld(plan, labs[index], verdicts[index])
            counts[kind, is_withheld] += 1
            if kind == "lucky" and not is_withheld:
                print(f"{seed}: lab {index + 1} and {len(passes) - 1} others pass {written}", flush=True)
    return counts


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument("--seeds", type=parse_seeds, default="0-99", help="seeds and ranges, such as 3,10-19")
    parser.add_argument("--folder", type=Path)
    options = parser.parse_args()
    counts: Counter[tuple[str, bool]] = Counter()
    with tempfile.TemporaryDirectory() as temporary, Runs() as runs:
        for seed in options.seeds:
            counts += count_passes(seed, (options.folder or Path(temporary)) / str(seed), runs)
    for kind in ("lucky", "safe"):
        print(
            f"{counts[kind, True]} of {counts[kind, True] + counts[kind, False]} {kind} passes are withheld."
        )
    return 1 if counts["lucky", False] else 0


if __name__ == "__main__":
    sys.exit(main())

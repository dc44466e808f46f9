"""Check that the bundled scenarios hold with the installed corosync instead of the built-in cluster node.

python -m benchmarks.agreement.cluster_scenarios [--only wrong-port] [--seed 1] [--folder DIR]

Each variant with a built-in cluster runs with `tool: system` in virtual time, and must meet all of its
expectations. The only exception is a race in corosync's udp transport, which fails an assertion. If that
happens at the start, the variant runs again with the next seed. If it happens later, the model's result must
list the abort as an assumption. The exit status is 1 if any variant differs in another way.
"""

import argparse
import sys
import tempfile
from collections import Counter
from collections.abc import Iterator
from dataclasses import replace
from pathlib import Path

from _mcast.analysis.verdicts.crashes import RING_MERGE
from _mcast.analysis.verdicts.model import Status
from _mcast.engine.runner.outcome import Outcome
from _mcast.engine.runner.pool import Pool
from _mcast.engine.runner.predict import predict
from _mcast.engine.runner.request import RunRequest
from _mcast.plan.build import build
from _mcast.plan.types.model import Plan
from _mcast.scenario.loader import LoadedVariant, load
from _mcast.scenario.sections.tools import CorosyncUse

FOLDER = Path(__file__).parents[2] / "scenarios"
MAX_SEEDS = 3
PASSED, ABORTED, DIFFERENT = "passed", "aborted as assumed", "DIFFERENT"


def built_in_variants(only: str) -> Iterator[LoadedVariant]:
    """Yield every variant that has a built-in cluster."""
    for path in sorted(FOLDER.rglob(f"{only}.scenario.yaml")):
        for variant in load(path).variants:
            uses = variant.scenario.traffic.values()
            if any(isinstance(use, CorosyncUse) and use.tool == "native" for use in uses):
                yield variant


def installed_plan(variant: LoadedVariant) -> Plan:
    """Build a plan that runs the variant with the installed corosync."""
    traffic = {
        name: use.model_copy(update={"tool": "system"}) if isinstance(use, CorosyncUse) else use
        for name, use in variant.scenario.traffic.items()
    }
    changed = variant.scenario.model_copy(update={"traffic": traffic, "speed": 1.0})
    return build(replace(variant, scenario=changed))


def run(plan: Plan, first_seed: int, folder: Path) -> Outcome:
    """Run a plan in virtual time, with further seeds while corosync aborts at its start."""
    for seed in range(first_seed, first_seed + MAX_SEEDS):
        with Pool(jobs=1, repeats=False) as pool:
            pool.submit("run", RunRequest(plan=replace(plan, seed=seed), backend="virtual", parent=folder))
            outcome = pool.wait("run")
        if outcome.fault or not has_aborted(outcome):  # An abort at the start is not a fault.
            break
    return outcome


def has_aborted(outcome: Outcome) -> bool:
    """Return whether corosync has failed the assertion of the known race on any node."""
    if outcome.folder is None:
        return False
    return any(b"orf_token_rtr: Assertion" in log.read_bytes() for log in outcome.folder.glob("*.txt"))


def classify(variant: LoadedVariant, outcome: Outcome) -> str:
    """Return the result of a variant's run with the installed corosync."""
    if outcome.status is Status.PASSED:
        return PASSED
    assumptions = predict(build(variant)).outcome.assumptions
    is_assumed = any(assumption.parameter("subject") == RING_MERGE for assumption in assumptions)
    return ABORTED if is_assumed and outcome.fault and has_aborted(outcome) else DIFFERENT


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument("--only", default="*", help="run only the scenarios whose name matches this pattern")
    parser.add_argument("--seed", type=int, default=1, help="the seed of each variant's first run")
    parser.add_argument("--folder", type=Path, help="keep the run folders in this directory")
    arguments, _ = parser.parse_known_args()
    results: Counter[str] = Counter()
    for variant in built_in_variants(arguments.only):
        with tempfile.TemporaryDirectory() as temporary:
            outcome = run(installed_plan(variant), arguments.seed, arguments.folder or Path(temporary))
            result = classify(variant, outcome)
        results[result] += 1
        print(f"{outcome.plan.name:<65} seed {outcome.plan.seed}  {result}", flush=True)
        if problem := outcome.error or outcome.fault:
            print(f"  {problem}")
        for verdict in outcome.verdicts:
            if verdict.status is not Status.PASSED:
                print(f"  expected: {verdict.expected}\n  corosync: {verdict.got}")
    if not results:
        parser.error(f"no scenario with a built-in cluster matches {arguments.only!r}")
    print(", ".join(f"{count} {result}" for result, count in results.most_common()))
    return 1 if results[DIFFERENT] else 0


if __name__ == "__main__":
    sys.exit(main())

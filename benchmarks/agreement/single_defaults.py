"""Check that no single unverified vendor default can reverse a strict pass of a bundled scenario.

python -m benchmarks.agreement.single_defaults [--sample N]

Each bundled variant is evaluated as by "mcast predict --strict". If it passes, every unverified setting of
every vendor profile that its switches use is changed to each of its alternatives, one at a time. A change
reverses the pass if an expectation no longer holds, or if the control of a fix is no longer violated.

The comparison takes the settings from the profiles and predicts all of them. It uses neither the rules that
report a default nor the pruning of the search. A variant that strict mode leaves unverified only because of
vendor defaults is compared too, except for the settings that it lists, because a user can accept those.
A change with which the scenario is invalid is counted separately.

--sample uses a seeded sample of the files.
"""

import argparse
import statistics
import sys
import time
from collections import Counter
from collections.abc import Iterator
from dataclasses import dataclass, field, replace

from _mcast.analysis.verdicts.model import Status
from _mcast.engine.batch.coordinator import Batch
from _mcast.engine.runner.outcome import Outcome
from _mcast.engine.runner.predict import predict
from _mcast.engine.runner.sensitivity import STRICT_ALTERNATIVES
from _mcast.errors import ScenarioError
from _mcast.plan.build import build
from _mcast.plan.controls import plan_control
from _mcast.plan.types.model import Plan
from _mcast.review.alternatives import with_alternatives
from _mcast.review.assess import assess
from _mcast.scenario import profiles
from _mcast.scenario.loader import LoadedVariant
from _mcast.scenario.profiles import Profile
from _mcast.scenario.profiles.alternatives import alternatives, format_value, with_values
from .strict_mode import bundled_variants


@dataclass(slots=True, kw_only=True)
class Comparison:
    """The result for one variant that passes apart from its assumptions."""

    name: str
    search_cpu_s: float
    listed: frozenset[tuple[str, str]]
    """The profile and the setting of each default that strict mode lists as an assumption."""
    is_limited: bool
    counts: Counter[str] = field(default_factory=Counter)
    reversals: list[str] = field(default_factory=list)


def compare(variant: LoadedVariant) -> Comparison | None:
    """Change each default that strict mode does not list. Return None unless the model predicts a pass."""
    prediction = predict(build(variant))
    outcome = assess(prediction.outcome, prediction.records, variant)
    if outcome.status is not Status.PASSED:
        return None
    began_s = time.process_time()
    outcome = with_alternatives(outcome, STRICT_ALTERNATIVES, Batch(jobs=1), strict=True)
    texts = (*outcome.remarks, *(item.reason for item in outcome.assumptions))
    result = Comparison(
        name=outcome.plan.name,
        search_cpu_s=time.process_time() - began_s,
        listed=frozenset(
            (item.parameter("profile"), item.parameter("setting"))
            for item in outcome.assumptions
            if item.parameter("setting")
        ),
        is_limited=any("raise the limit" in text for text in texts),
    )
    _vary(variant, outcome.plan, Status.PASSED, result)
    if (control := _control_of(variant, outcome)) is not None:
        _vary(*control, Status.FAILED, result)
    return result


def _control_of(fix: LoadedVariant, outcome: Outcome) -> tuple[LoadedVariant, Plan] | None:
    proof = outcome.review.proof
    if proof is None or proof.backend != "model":
        return None
    (fault,) = (fault for fault in fix.faults if fault.name == proof.fault)
    planned = plan_control(fix, outcome.plan, fault)
    return planned.variant, planned.plan


def _vary(variant: LoadedVariant, plan: Plan, expected: Status, result: Comparison) -> None:
    """Predict a plan with each change, and record the changes with which its status is not ``expected``."""
    for key, profile, setting, value in _changes(variant, plan):
        if (profile.name, setting) in result.listed:
            continue
        try:
            changed = build(variant.with_profiles({key: with_values(profile, {setting: value})}))
        except ScenarioError, ValueError:
            result.counts["invalid"] += 1
            continue
        changed = replace(changed, seed=plan.seed, speed=plan.speed)
        if expected is Status.FAILED:
            changed = replace(changed, expectations=plan.expectations)
        status = predict(changed).outcome.status
        result.counts["invalid" if status is None else "predicted"] += 1
        if status not in {None, expected}:
            run = "control" if expected is Status.FAILED else "variant"
            result.reversals.append(f"{profile.name} {setting}: {format_value(value)} ({run})")


def _changes(variant: LoadedVariant, plan: Plan) -> Iterator[tuple[str, Profile, str, object]]:
    """Yield the key of a profile, the profile, an unverified setting and one of its alternatives."""
    for key in dict.fromkeys(switch.profile for switch in plan.switches if not switch.is_bond):
        profile = variant.profiles.get(key) or profiles.load(key)
        if profile.vendor == "none" and key not in variant.profiles:
            continue  # such a profile defines a behaviour, and describes no product
        for setting in profile.doubts():
            if setting == "queries_from_zero" and profile.querier_needs_address:
                continue  # no switch both needs an address for its querier and queries from 0.0.0.0
            for value in alternatives(profile, setting):
                yield key, profile, setting, value


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument("--sample", type=int, metavar="N", help="use only N of the bundled files")
    options = parser.parse_args()
    results = []
    for variant in bundled_variants(options.sample):
        if (result := compare(variant)) is not None:
            results.append(result)
            if result.reversals or result.is_limited:
                print(result, flush=True)
    counts = sum((result.counts for result in results), Counter())
    reversals = sum(len(result.reversals) for result in results)
    times_s = [result.search_cpu_s for result in results]
    print(f"{len(results)} variants pass, and {sum(not item.listed for item in results)} list no default")
    print(f"{sum(result.is_limited for result in results)} reach the limit of the search")
    print(
        f"CPU time of the strict search: mean {statistics.mean(times_s):.2f} s, slowest {max(times_s):.1f} s"
    )
    print(f"{counts['predicted']} changes predicted, {counts['invalid']} invalid, {reversals} reverse a pass")
    return int(reversals > 0)


if __name__ == "__main__":
    sys.exit(main())

"""Check that the result of strict mode depends only on the scenario.

python -m benchmarks.agreement.strict_mode [--generated N] [--sample N] [--exhaustive] [--search-only]

Each bundled variant is predicted, and its vendor defaults and random values are varied as in strict mode.
This happens twice, with an empty prediction cache and with the cache that the first pass has filled. Both
passes must give the same verdicts, assumptions and remarks. The search for alternatives must finish, meaning
that it classifies each reported default as decisive or harmless. The CPU times are those of the search with
the empty cache, for the variants that report a default. Controls use no cache, and are not run.

--generated replaces the bundled variants with the first N scenarios of support/scenarios/vendor_networks.py.
--exhaustive also runs a search that prunes nothing. A default is "missed" if only the exhaustive search keeps
it as an assumption, and "surplus" if only the pruned search does.
--search-only does not vary the random values, which takes most of the time.
"""

import argparse
import math
import statistics
import sys
import tempfile
import time
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path
from random import Random
from unittest.mock import patch

from _mcast.analysis.verdicts import assumptions as selection
from _mcast.engine.batch import cache
from _mcast.engine.batch.coordinator import Batch
from _mcast.engine.runner.outcome import Outcome
from _mcast.engine.runner.predict import predict
from _mcast.engine.runner.sensitivity import (
    STRICT_ALTERNATIVES,
    Sensitivity,
    Unknown,
    unknown_of,
    vendor_defaults,
)
from _mcast.errors import ScenarioError
from _mcast.plan.build import build
from _mcast.review.alternatives import Evaluation, plan_sensitivity
from _mcast.review.repetitions import with_repetitions
from _mcast.scenario import loader
from _mcast.scenario.loader import LoadedVariant
from support.scenarios import vendor_networks

_SCENARIOS = Path(__file__).parents[2] / "scenarios"
_UNLIMITED = 10**6


@dataclass(frozen=True, slots=True, kw_only=True)
class Measurement:
    """The result for one variant. ``cpu_s`` is None if the variant reports no vendor default."""

    name: str
    cpu_s: float | None
    is_finished: bool
    is_repeatable: bool
    missed: frozenset[Unknown]
    surplus: frozenset[Unknown]

    @property
    def is_correct(self) -> bool:
        return self.is_finished and self.is_repeatable and not self.missed


def bundled_variants(sample: int | None = None, folder: str = "") -> Iterator[LoadedVariant]:
    """Yield the variants of all bundled files in a folder, or of a seeded sample of these files."""
    files = list(loader.files([_SCENARIOS / folder]))
    for file in files if sample is None else Random(1).sample(files, sample):
        yield from loader.load(file).variants


def generated_variants(count: int) -> Iterator[LoadedVariant]:
    """Yield the valid scenarios among the first ``count`` generated scenarios."""
    for seed in range(count):
        file = Path(f"generated-{seed}.scenario.yaml")
        try:
            (variant,) = loader.load(file, text=vendor_networks.scenario(seed)).variants
            build(variant)
        except ScenarioError:
            continue
        yield variant


def measure(variant: LoadedVariant, *, exhaustive: bool = False, repeats: bool = True) -> Measurement | None:
    """Evaluate a variant in strict mode. Return None if the model cannot predict it."""
    outcome = predict(build(variant)).outcome
    if outcome.status is None:
        return None
    with tempfile.TemporaryDirectory() as folder, patch.object(cache, "CACHE_AFTER_S", 0):
        cold_batch = Batch(jobs=1, cache=cache.Cache(Path(folder) / "predictions"))
        began_s = time.process_time()
        found = _search(variant, outcome, STRICT_ALTERNATIVES, cold_batch)
        cpu_s = time.process_time() - began_s
        cold = with_repetitions(found.apply(outcome), cold_batch) if repeats else found.apply(outcome)
        warm_batch = Batch(jobs=1, cache=cache.Cache(Path(folder) / "predictions"))
        warm = _search(variant, outcome, STRICT_ALTERNATIVES, warm_batch).apply(outcome)
        warm = with_repetitions(warm, warm_batch) if repeats else warm
    reported, kept = _defaults_of(outcome), _defaults_of(cold)
    expected = _exhaustively_kept(variant) if exhaustive else kept
    return Measurement(
        name=outcome.plan.name,
        cpu_s=cpu_s if reported else None,
        is_finished=reported <= {*found.harmless, *map(unknown_of, found.decisive)},
        is_repeatable=cold == warm,
        missed=expected - kept,
        surplus=kept - expected,
    )


def _defaults_of(outcome: Outcome) -> frozenset[Unknown]:
    return frozenset(map(unknown_of, vendor_defaults(outcome.assumptions)))


def _search(variant: LoadedVariant, outcome: Outcome, limit: int, batch: Batch) -> Sensitivity:
    return plan_sensitivity(variant, outcome.plan, limit, batch) if _defaults_of(outcome) else Sensitivity()


def _exhaustively_kept(variant: LoadedVariant) -> frozenset[Unknown]:
    with (
        patch.object(Evaluation, "is_inert", lambda *_: False),
        patch.object(selection, "isolation_time_s", lambda *_: math.inf),
    ):
        outcome = predict(build(variant)).outcome
        return _defaults_of(_search(variant, outcome, _UNLIMITED, Batch(jobs=1)).apply(outcome))


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument("--generated", type=int, metavar="N")
    parser.add_argument("--sample", type=int, metavar="N", help="use only N of the bundled files")
    parser.add_argument("--exhaustive", action="store_true")
    parser.add_argument("--search-only", action="store_true")
    options = parser.parse_args()
    variants = (
        generated_variants(options.generated) if options.generated else bundled_variants(options.sample)
    )
    results = []
    for variant in variants:
        if result := measure(variant, exhaustive=options.exhaustive, repeats=not options.search_only):
            results.append(result)
            if not result.is_correct or result.surplus:
                print(result, flush=True)
    print(f"{len(results)} predicted variants")
    print(f"{sum(result.is_repeatable for result in results)} give the same result with a warm cache")
    searched = {result.name: result.cpu_s for result in results if result.cpu_s is not None}
    print(
        f"{len(searched)} need a search, and {sum(not item.is_finished for item in results)} do not finish it"
    )
    if searched:
        slowest = max(searched, key=searched.__getitem__)
        median_s = statistics.median(searched.values())
        print(f"CPU time of a search: median {median_s:.2f} s, slowest {searched[slowest]:.1f} s ({slowest})")
    if options.exhaustive:
        missed, surplus = (
            sum(len(item.missed) for item in results),
            sum(len(item.surplus) for item in results),
        )
        print(f"compared with the exhaustive search: {missed} missed and {surplus} surplus defaults")
    return int(not all(result.is_correct for result in results))


if __name__ == "__main__":
    sys.exit(main())

"""Compare a lab run with the model, and rerun the model with other random seeds if the results differ.

The host that answers a query first is chosen at random. With report suppression, this choice determines the
snooping table of the next switch until the next query. A difference that disappears with another seed is
therefore ignored. Verdicts must not depend on randomness, so a differing verdict is reported immediately.
"""

from collections.abc import Iterable
from dataclasses import replace

from _mcast.analysis.comparison.compare import compare
from _mcast.analysis.comparison.model import Agreement, Comparison, DifferenceKind
from _mcast.analysis.observations.model import Record
from _mcast.plan.types.model import Plan
from .predict import predict

MAX_SEEDS = 24
"""The maximum number of random seeds to try when the model differs from a lab run.

If a behaviour occurs with a quarter of all seeds, this limit gives a probability of 1 in 1000 that a
comparison misses the behaviour.
"""


def compare_with_reseeding(
    plan: Plan, lab: Iterable[Record], model: Iterable[Record], name: str, *, model_leads: bool = False
) -> Comparison:
    """Compare a lab run with a simulation, and repeat the simulation with other random seeds if the results
    differ.

    ``name`` is the name of the simulated backend. If ``model_leads`` is true, the simulated run comes first
    in the comparison.
    """
    seen = tuple(lab)

    def against(drawn: tuple[Record, ...]) -> Comparison:
        return compare(plan, drawn, seen) if model_leads else compare(plan, seen, drawn)

    first = against(tuple(model))
    if not _may_be_random(first):
        return first
    for seed in range(plan.seed + 1, plan.seed + 1 + MAX_SEEDS):
        again = against(predict(replace(plan, seed=seed), backend=name).records)
        if again.agreement is Agreement.ALIKE:
            note = (
                f"the order in which hosts answer queries is random; with seed {seed}, {name} gives the "
                "same result"
            )
            return replace(again, chance=(*again.chance, note))
    return first


def _may_be_random(found: Comparison) -> bool:
    subjects = {difference.subject for difference in found.differences}
    return bool(subjects) and not found.quirk and DifferenceKind.VERDICT not in subjects

"""Select the family of a seed, and write its scenarios."""

from dataclasses import dataclass
from pathlib import Path
from random import Random

import yaml

from _mcast.engine.runner.backends import create
from _mcast.errors import ScenarioError
from _mcast.plan.build import build_all
from .bridges import draw_bridge
from .cables import draw_bond, draw_mlag, draw_trunk
from .drafts import Section
from .frames import draw_frames
from .snooping import draw_snooping

_MAX_ATTEMPTS = 40
FAMILIES = {
    "snooping": (draw_snooping, 48),
    "bridge": (draw_bridge, 20),
    "bond": (draw_bond, 10),
    "mlag": (draw_mlag, 6),
    "trunk": (draw_trunk, 4),
    "frames": (draw_frames, 12),
}
"""The function that draws the scenarios of each family, and the family's percentage of the seeds."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Case:
    """The scenario files of a seed, without expectations."""

    model_text: str
    reference_text: str


class _Dumper(yaml.SafeDumper):
    def ignore_aliases(self, data: object) -> bool:
        del data
        return True


def _dump(drawn: Section, seed: int) -> str:
    header = {
        "scenario": f"Generated from seed {seed}",
        "source": "agreement.datagram_agreement",
        "seed": seed,
    }
    return yaml.dump(header | drawn, Dumper=_Dumper, default_flow_style=None, sort_keys=False, width=110)


def _find_problem(case: Case) -> str:
    """Return the reason why the planner or a lab rejects a case, or an empty string."""
    path = Path("generated.scenario.yaml")
    try:
        build_all(path, text=case.model_text)
        (plan,) = build_all(path, text=case.reference_text)
    except ScenarioError as error:
        return str(error)
    return "; ".join(create("virtual").refusals(plan))


def family_of(seed: int) -> str:
    """Return the family that a seed selects."""
    weights = [weight for _, weight in FAMILIES.values()]
    return Random(f"family {seed}").choices(list(FAMILIES), weights)[0]


def generate(seed: int, family: str) -> Case:
    """Return the case of a seed. An invalid case is drawn again, unlike a case that the model declines."""
    draw, _ = FAMILIES[family]
    for attempt in range(_MAX_ATTEMPTS):
        model, reference = draw(Random(f"datagram agreement {seed} {attempt}"))
        case = Case(model_text=_dump(model, seed), reference_text=_dump(reference, seed))
        if not (problem := _find_problem(case)):
            return case
    raise AssertionError(f"seed {seed} yields no valid scenario: {problem}")

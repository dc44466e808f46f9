"""The platform test cases, and the generation of a scenario file for each test case and profile.

A test case (``Situation``) is a template in this package with placeholders for ``${profile}`` and for times.
The completed template is an ordinary scenario file that users can edit and pass to ``mcast run``. The times
are derived from the profile, so that all of the profile's timers expire before the scenario ends.
"""

from dataclasses import dataclass, replace
from pathlib import Path
from string import Template

from _mcast.engine.common.base import Backend
from _mcast.errors import Problem, ScenarioError
from _mcast.output import SCENARIO, write_output
from _mcast.plan.build import build_all
from _mcast.plan.types.model import Plan
from _mcast.scenario.profiles import Profile

FOLDER = Path(__file__).parent
SPEEDS = (100.0, 30.0, 20.0, 10.0, 5.0, 2.0, 1.0)
"""The simulation speed factors to try for a platform test, from fastest to slowest.

The first speed that the backend supports is used.
"""

_SHORTEST_S = 300.0
_MARGIN_S = 40.0
"""How long a lab keeps running after all timers have expired."""
_LAST_QUERY_BY_S = 50.0


@dataclass(frozen=True, slots=True, kw_only=True)
class Situation:
    """A test case for comparing switch platforms. ``headings`` names its columns in the results table."""

    name: str
    headings: tuple[str, ...]


SITUATIONS = (
    Situation(name="one-switch", headings=("one switch, no querier",)),
    Situation(name="two-switches", headings=("two switches, no querier",)),
    Situation(name="querier-dies", headings=("querier dies",)),
    Situation(name="zero-querier", headings=("querier 0.0.0.0",)),
    Situation(
        name="groups",
        headings=("unregistered group", "224.0.0.x", "alias of 224.0.0.x", "alias of a group"),
    ),
)


def write_scenario(situation: Situation, profile: Profile, reference: str, folder: Path) -> Path:
    """Write the scenario file for a platform test case and a profile to a folder, and return the file's path.

    ``reference`` identifies the profile in the scenario, either by name or by the absolute path of a custom
    profile.
    """
    ages_s = max(profile.membership_interval_s, profile.router_port_interval_s, _SHORTEST_S)
    text = Template((FOLDER / f"{situation.name}.yaml").read_text(encoding="utf-8")).substitute(
        profile=reference,
        speed="100",
        long=f"{ages_s + _MARGIN_S:g}s",
        longer=f"{ages_s + _MARGIN_S + _LAST_QUERY_BY_S:g}s",
    )
    path = folder / f"{profile.name}-{situation.name}.scenario.yaml"
    write_output(path, text, SCENARIO, inputs=[Path(reference)], option="--keep")
    return path


def plan_of(path: Path, backend: Backend) -> Plan:
    """Return the plan of a generated scenario at the highest speed that the backend supports.

    The speed never exceeds the speed set in the scenario file. Raises ScenarioError if the backend supports
    none of the speeds.
    """
    (plan,) = build_all(path)
    refusals: tuple[str, ...] = ()
    for speed in SPEEDS:
        if speed > plan.speed:
            continue
        fitting = replace(plan, speed=speed)
        refusals = backend.refusals(fitting)
        if not refusals:
            return fitting
    raise ScenarioError(tuple(Problem(file=path, line=1, column=1, message=refusal) for refusal in refusals))

"""Run every bundled scenario on several backends, and compare their verdicts and run times.

python -m benchmarks.agreement.same_verdicts [--on netns,virtual,model] [--jobs 2]
    [scenarios/querier-missing ...]

Without --on, all backends available on this host are used. Each row shows, for each backend, how many
expectations passed and how long the run took. Differences from the first backend are listed below the row,
and a summary follows at the end. The exit code is 1 if any verdicts differ.
"""

import argparse
import shutil
import statistics
import sys
import tempfile
from collections.abc import Iterator, Sequence
from itertools import zip_longest
from pathlib import Path

from _mcast.analysis.observations.model import Phase
from _mcast.analysis.observations.record import read
from _mcast.analysis.verdicts.model import Status
from _mcast.engine.runner.backends import MODEL, NETNS, create, names
from _mcast.engine.runner.outcome import Outcome
from _mcast.engine.runner.request import RunRequest
from _mcast.errors import HostError
from _mcast.plan.build import build_all
from _mcast.review.runs import Runs
from _mcast.scenario.loader import files

SCENARIOS = Path(__file__).parents[2] / "scenarios"
BUILDERS = ("netns", "mininet")
"""Backends that build a network and run it in real time."""


def there_are() -> Iterator[str]:
    """Yield the backends that are available on this host, with the lab backends first."""
    for name in sorted(names(), key=lambda name: (name == MODEL, name != NETNS, name)):
        try:
            create(name).check_host()
        except HostError as error:
            print(f"skipping {name}: {error}", file=sys.stderr)
        else:
            yield name


def held(outcome: Outcome) -> str:
    """Format the number of expectations that passed, or the reason why none was evaluated."""
    if outcome.error is not None:
        return "rejected" if outcome.folder is None else "error"
    passed = sum(verdict.status is Status.PASSED for verdict in outcome.verdicts)
    return f"{passed} of {len(outcome.verdicts)}"


def built_in_s(outcome: Outcome) -> float | None:
    """Return the time taken to build the complete network, or None if the backend did not build one."""
    if outcome.backend not in BUILDERS or outcome.folder is None:
        return None
    phases = (record for record in read(outcome.folder) if isinstance(record, Phase))
    return next((phase.real_s for phase in phases if phase.name == "settle"), None)


def differences(first: Outcome, others: Sequence[Outcome]) -> Iterator[str]:
    """Yield each backend's errors, and the verdicts that differ from the first backend's verdicts."""
    for outcome in (first, *others):
        if outcome.error is not None:
            yield f"{outcome.backend}: {outcome.error}"
    if first.error is not None:
        return
    for other in others:
        pairs = () if other.error is not None else zip_longest(first.verdicts, other.verdicts)
        for own, its in pairs:
            if own.status is not its.status:
                yield f"{own.expected}: {own.got} on {first.backend}; {its.got} on {other.backend}"


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument("paths", nargs="*", type=Path, default=[SCENARIOS])
    parser.add_argument("--on", metavar="BACKEND,...", help=f"backends to compare: {', '.join(names())}")
    parser.add_argument("--jobs", type=int, help="number of labs to run in parallel")
    arguments, _ = parser.parse_known_args()
    on = tuple(arguments.on.split(",") if arguments.on else there_are())
    plans = [plan for path in files(arguments.paths) for plan in build_all(path)]
    different = 0
    took: dict[str, list[float]] = {name: [] for name in on}
    built: dict[str, list[float]] = {name: [] for name in on if name in BUILDERS}
    print(f"{'scenario':<60}" + "".join(f"{name:>18}" for name in on))
    with tempfile.TemporaryDirectory() as made, Runs(jobs=arguments.jobs) as runs:
        for number, plan in enumerate(plans):
            for name in on:
                folder = Path(made, str(number))
                runs.submit(f"{number} {name}", RunRequest(plan=plan, backend=name, parent=folder))
        for number, plan in enumerate(plans):
            outcomes = tuple(runs.wait(f"{number} {name}") for name in on)
            for outcome in outcomes:
                took[outcome.backend].append(outcome.real_s)
                if (building_s := built_in_s(outcome)) is not None:
                    built[outcome.backend].append(building_s)
            shown = "".join(f"{held(outcome):>9}{outcome.real_s:7.2f} s" for outcome in outcomes)
            found = list(differences(outcomes[0], outcomes[1:]))
            different += bool(found)
            print("\n  ".join((f"{plan.name:<60}{shown}", *found)), flush=True)
            shutil.rmtree(Path(made, str(number)), ignore_errors=True)
    print(f"{len(plans) - different} of {len(plans)} variants have the same verdicts on {', '.join(on)}")
    for name in on:
        building = f"; {statistics.median(built[name]):.3f} s to build a lab" if built.get(name) else ""
        print(f"{name}: {statistics.median(took[name]):.2f} s per run{building} (medians)")
    return int(different > 0)


if __name__ == "__main__":
    sys.exit(main())

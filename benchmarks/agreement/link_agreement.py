"""Compare three forms of the same bonded host on generated networks and faults.

python -m benchmarks.agreement.link_agreement [--seeds 0-199] [--jobs 2] [--folder FOLDER]

Each seed determines a bond with its options, one switch or two, MLAG, port delays, snooping, and one or two
faults with their recovery. A third of the cases have a cluster with fencing. Each case runs in three forms:

    model   the scenario with `bond`, in the model
    bond    the same file, in a lab in virtual time
    linux   a kernel bond that the host creates with its own commands, in a lab in virtual time

link_agreement_cases/comparison.py defines when the forms agree and which assumptions explain a difference.
All forms use the built-in cluster node and derive fencing from timers, which fencing.py checks separately.

Seed 2008 is a known unexplained difference: a balance-xor bond with updelay loses traffic for 5 s after its
switch starts, and the model predicts 0.5 s.

The exit code is 1 if fewer than 95% of the cases agree, or if a difference is not explained. A rejected file,
a hang and an internal error are never explained. FOLDER keeps the scenarios and run folders.
"""

import argparse
import signal
import sys
import tempfile
from collections import Counter, deque
from collections.abc import Callable, Iterable, Iterator, Sequence
from functools import partial
from pathlib import Path

from _mcast.engine.runner.request import RunRequest
from _mcast.errors import ExitCode, HarnessError
from _mcast.plan.build import build_all
from _mcast.review.runs import Runs
from benchmarks.agreement.link_agreement_cases.comparison import (
    Difference,
    Ending,
    Observation,
    Result,
    classify,
    find_differences,
    observe,
)
from benchmarks.agreement.link_agreement_cases.generator import Case, format_scenario, generate
from support.seeds import parse_seeds

TARGET = 0.95
FORMS = {"model": "model", "bond": "virtual", "linux": "virtual"}
"""The backend of each form."""
MAX_CPU_S = 60
"""The CPU time after which the planner or the model counts as hanging. Labs have their own time limit."""
MAX_SHOWN = 4
"""The number of differences that are printed for each pair of forms."""


class _Hang(BaseException):
    """Raised when the CPU time is used up. It is not an Exception, so that the runner cannot handle it."""


def _raise_hang(*_: object) -> None:
    raise _Hang


def _describe_error(error: HarnessError) -> Observation:
    if error.exit_code is ExitCode.HOST_CANNOT:
        raise error
    ending = Ending.INTERNAL_ERROR if error.exit_code is ExitCode.INTERNAL else Ending.REJECTED
    return Observation(ending=ending, problem=" ".join(str(error).split()))


def _attempt(action: Callable[[], Observation | None]) -> Observation | None:
    """Call ``action``, and convert an error or a hang into an observation."""
    previous = signal.signal(signal.SIGVTALRM, _raise_hang)
    signal.setitimer(signal.ITIMER_VIRTUAL, MAX_CPU_S)
    try:
        return action()
    except _Hang:
        return Observation(ending=Ending.HANG, problem=f"no result after {MAX_CPU_S} s of CPU time")
    except HarnessError as error:
        return _describe_error(error)
    except Exception as error:  # noqa: BLE001  one defect must not hide the other results
        return Observation(ending=Ending.INTERNAL_ERROR, problem=repr(error))
    finally:
        signal.setitimer(signal.ITIMER_VIRTUAL, 0)
        signal.signal(signal.SIGVTALRM, previous)


def _submit(runs: Runs, case: Case, form: str, folder: Path) -> None:
    file = folder / str(case.seed) / f"{form}.scenario.yaml"
    file.parent.mkdir(parents=True, exist_ok=True)
    file.write_text(format_scenario(case, with_commands=form == "linux"), encoding="utf-8")
    (plan,) = build_all(file)
    request = RunRequest(plan=plan, backend=FORMS[form], parent=file.parent / form)
    runs.submit(f"{case.seed} {form}", request)


def _collect(runs: Runs, case: Case, form: str) -> Observation:
    outcome = runs.wait(f"{case.seed} {form}")
    if outcome.is_timed_out or outcome.is_stalled:
        return Observation(ending=Ending.HANG, problem=str(outcome.error))
    if outcome.error is not None:
        raise outcome.error
    return observe(case, outcome)


def run_cases(seeds: Iterable[int], folder: Path, jobs: int) -> Iterator[tuple[Case, dict[str, Observation]]]:
    """Run all forms of each seed, and yield the observations in the order of the seeds."""
    waiting = deque(seeds)
    started: deque[tuple[Case, dict[str, Observation | None]]] = deque()
    with Runs(jobs=jobs) as runs:
        while waiting or started:
            # Submit only a few cases ahead, because the pool starts the longest labs first.
            while waiting and len(started) <= jobs:
                case = generate(waiting.popleft())
                failures = {form: _attempt(partial(_submit, runs, case, form, folder)) for form in FORMS}
                started.append((case, failures))
            case, failures = started.popleft()
            observations = {}
            for form, failure in failures.items():
                observations[form] = failure or _attempt(partial(_collect, runs, case, form))
            yield case, observations


def format_differences(differences: Sequence[Difference]) -> Iterator[str]:
    """Yield the first differences of each pair of forms, starting with the unexplained ones."""
    shown: Counter[tuple[str, ...]] = Counter()
    for difference in sorted(differences, key=lambda found: (found.forms, bool(found.codes))):
        shown[difference.forms] += 1
        if shown[difference.forms] <= MAX_SHOWN:
            suffix = f" [{', '.join(sorted(difference.codes))}]" if difference.codes else ""
            yield f"{' and '.join(difference.forms)}: {difference.text}{suffix}"


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument(
        "--seeds", type=parse_seeds, default="0-199", help="seeds and ranges, such as 3,10-19"
    )
    parser.add_argument("--jobs", type=int, default=2, help="number of labs to run in parallel")
    parser.add_argument("--folder", type=Path)
    options = parser.parse_args()
    results: Counter[Result] = Counter()
    endings: Counter[Ending] = Counter()
    differing: Counter[tuple[str, ...]] = Counter()
    outage_count = 0
    with tempfile.TemporaryDirectory() as temporary:
        for case, runs in run_cases(options.seeds, options.folder or Path(temporary), options.jobs):
            differences = find_differences(case, runs)
            result = classify(differences)
            results[result] += 1
            endings.update(run.ending for run in runs.values())
            differing.update({found.forms for found in differences if len(found.forms) > 1})
            outage_count += any(runs["linux"].outages_s.values())
            lines = [f"{case.seed:>5} {result:<10} {case.title}", *format_differences(differences)]
            print(*lines, sep="\n        ", flush=True)
    print("cases:", ", ".join(f"{result} {results[result]}" for result in Result))
    print(f"the linux form has an outage in {outage_count} cases")
    print("runs:", ", ".join(f"{ending} {endings[ending]}" for ending in Ending))
    for forms, count in sorted(differing.items()):
        print(f"{' and '.join(forms)} differ in {count} cases")
    is_met = results[Result.AGREES] >= TARGET * results.total() and not results[Result.DISAGREES]
    return 0 if is_met else 1


if __name__ == "__main__":
    sys.exit(main())

"""Compare the model with the installed corosync on generated clusters and faults.

python -m benchmarks.agreement.cluster_agreement record FOLDER --seeds 0-149 [--at-once 12]
python -m benchmarks.agreement.cluster_agreement compare FOLDER [--seeds 0-59] [--transport knet]
    [--against FOLDER]
python -m benchmarks.agreement.cluster_agreement show FOLDER --seeds 17

"record" runs the real corosync in namespaces, in real time, and stores each case and its runs in FOLDER. It
skips the runs that FOLDER already contains. "compare" runs the model on the stored cases and lists the
differences. With --against, it compares two recordings, which shows how well corosync agrees with itself.
"show" prints the events of both runs. Without arguments, six cases are recorded and compared.

The exit code is 1 if fewer than 95% of the cases of any transport agree in state and in timing.
"""

import argparse
import copy
import json
import multiprocessing
import shutil
import sys
import tempfile
import time
from collections.abc import Iterator, Sequence
from dataclasses import asdict
from pathlib import Path

import yaml

from _mcast.analysis.observations import model as observed
from _mcast.analysis.observations.record import read
from _mcast.engine.netns.linux.tools import find_tool
from _mcast.engine.runner.outcome import Outcome
from _mcast.engine.runner.request import RunRequest
from _mcast.engine.runner.session import run_plan
from _mcast.errors import HarnessError
from _mcast.plan.build import build
from _mcast.scenario.loader import load
from benchmarks.agreement.cluster_agreement_cases.comparison import (
    Differences,
    Trace,
    compare,
    compare_random,
    trace,
)
from benchmarks.agreement.cluster_agreement_cases.generator import TRANSPORTS, Case, generate
from support.seeds import parse_seeds

TARGET = 0.95
REAL_RUNS, MODEL_RUNS = 3, 7
"""The numbers of runs for a case with random loss."""
_ATTEMPTS = 3
_MAX_FIRST_START_S, _MAX_BOOT_S = 3.0, 0.8
"""The time limits for corosync to form its ring of one. It normally needs 0.2 to 0.5 s."""
_START_INTERVAL_S = 2.0
"""The time between the starts of the first labs. Starting the daemons takes most of a lab's CPU time."""
_SHOWN = ("ClusterFormed", "ClusterLost", "ClusterQuorum", "ClusterLink", "ClusterMtu", "ToolEnded")


def write_scenario(case: Case, folder: Path, tool: str, seed: int = 0) -> Path:
    scenario = copy.deepcopy(case.scenario) | {"seed": seed}
    scenario["traffic"]["ring"]["tool"] = tool
    path = folder / f"{tool}.scenario.yaml"
    path.write_text(yaml.safe_dump(scenario, sort_keys=False), encoding="utf-8")
    return path


def run(case: Case, folder: Path, *, real: bool, seed: int = 0) -> Outcome:
    """Run a case in a lab or in the model. Raises HarnessError if the run does not finish."""
    plan = build(load(write_scenario(case, folder, "system" if real else "native", seed)).variants[0])
    outcome = run_plan(RunRequest(plan=plan, backend="netns" if real else "model", parent=folder))
    if outcome.error is not None:
        raise outcome.error
    return outcome


def model_records(case: Case, seed: int = 0) -> Sequence[observed.Record]:
    with tempfile.TemporaryDirectory() as folder:
        return read(run(case, Path(folder), real=False, seed=seed).folder)


def trace_of(case: Case, records: Sequence[observed.Record]) -> Trace:
    return trace(records, case.scenario["traffic"]["ring"]["corosync"], case.end_s)


def real_runs(case: Case, folder: Path) -> list[Path]:
    count = REAL_RUNS if case.is_random else 1
    return [folder / str(case.seed) / f"real-{number}" for number in range(count)]


# --- recording --------------------------------------------------------------------------------------------


def _lab_problems(case: Case, records: Sequence[observed.Record]) -> Iterator[str]:
    """Yield the reasons why a real run does not represent its case. The model plays no part in this."""
    for end in records:
        if isinstance(end, observed.ToolEnded) and end.status > 0 and end.at_s < case.end_s:
            yield f"corosync failed on {end.host}"
    ring = case.scenario["traffic"]["ring"]
    later = [(step["boot"], step["at"]) for step in case.scenario["timeline"] if "boot" in step]
    later += ring.get("starts", {}).items()
    starts = [(node, float(at.removesuffix("s")), _MAX_BOOT_S) for node, at in later]
    starts += [
        (node, 0.0, _MAX_FIRST_START_S) for node in ring["corosync"] if node not in ring.get("starts", ())
    ]
    rings = trace_of(case, records).rings
    for node, at_s, limit_s in starts:
        if not any(at_s <= ring_s <= at_s + limit_s for ring_s in rings[node]):
            yield f"this host needed more than {limit_s:g} s to start corosync on {node}"


def _record_run(job: tuple[Case, Path, float]) -> str:
    case, target, delay_s = job
    time.sleep(delay_s)
    with tempfile.TemporaryDirectory(dir=target.parent) as folder:
        try:
            outcome = run(case, Path(folder), real=True)
        except HarnessError as error:
            return f"{case.seed}: not recorded: {error}"
        if outcome.status is None or outcome.lost:
            return f"{case.seed}: not recorded: {outcome.impairments or 'interrupted'}"
        if problem := next(_lab_problems(case, read(outcome.folder)), ""):
            kept = shutil.move(outcome.folder, tempfile.mkdtemp(prefix="rejected-", dir=target.parent))
            return f"{case.seed}: not recorded: {problem} (see {kept})"
        shutil.move(outcome.folder, target)
    return f"{case.seed}: recorded {outcome.impairments}".rstrip()


def record(cases: Sequence[Case], folder: Path, at_once: int) -> None:
    """Run the real corosync for the runs that the folder does not contain yet, the longest first."""
    missing = []
    for case in sorted(cases, key=lambda case: -case.end_s):
        stored = folder / str(case.seed) / "case.json"
        if stored.exists() and Case(**json.loads(stored.read_text(encoding="utf-8"))) != case:
            shutil.rmtree(stored.parent)
        stored.parent.mkdir(parents=True, exist_ok=True)
        stored.write_text(json.dumps(asdict(case)), encoding="utf-8")
        write_scenario(case, stored.parent, "native")
        missing += [(case, target) for target in real_runs(case, folder) if not target.exists()]
    total_s = sum(case.end_s + 2 for case, _ in missing)
    print(f"recording {len(missing)} runs in about {total_s / at_once / 60:.0f} min", flush=True)
    jobs = [(*job, _START_INTERVAL_S * index * (index < at_once)) for index, job in enumerate(missing)]
    # Use a new process for each lab, because a lab moves its process into new namespaces.
    with multiprocessing.get_context("fork").Pool(at_once, maxtasksperchild=1) as pool:
        for _ in range(_ATTEMPTS):
            for line in pool.imap_unordered(_record_run, jobs, chunksize=1):
                print(line, flush=True)
            jobs = [job for job in jobs if not job[1].exists()]


# --- comparing --------------------------------------------------------------------------------------------


def stored_cases(folder: Path, seeds: Sequence[int] | None) -> Iterator[Case]:
    for path in sorted(folder.glob("*/case.json"), key=lambda path: int(path.parent.name)):
        if seeds is None or int(path.parent.name) in seeds:
            yield Case(**json.loads(path.read_text(encoding="utf-8")))


def differences(case: Case, folder: Path, against: Path | None = None) -> Differences:
    """Compare the recorded runs of a case with the model, or with another recording."""
    real = [trace_of(case, read(path)) for path in real_runs(case, folder)]
    if against is not None:
        other = [trace_of(case, read(path)) for path in real_runs(case, against)]
    else:
        try:
            count = MODEL_RUNS if case.is_random else 1
            other = [trace_of(case, model_records(case, seed)) for seed in range(count)]
        except Exception as error:  # noqa: BLE001  one defect must not hide the other results
            return Differences(states=[f"the model failed: {error!r}"], times=[])
    if case.is_random:
        return compare_random(real, other, case.steps_s, case.end_s)
    return compare(real[0], other[0], case.steps_s, case.end_s)


def _title(case: Case) -> str:
    steps = ", ".join(f"{at_s:g}" for at_s in case.steps_s)
    return f"{case.seed} {case.transport}, {', '.join(case.options)}: {case.fault} (steps at {steps} s)"


def report(cases: Sequence[Case], folder: Path, against: Path | None) -> bool:
    """Print the differences and the agreement per transport, and return whether the target is met."""
    results: dict[str, list[Differences]] = {transport: [] for transport in TRANSPORTS}
    is_met = bool(cases)
    for case in cases:
        if not all(path.exists() for root in (folder, against or folder) for path in real_runs(case, root)):
            print(f"{case.seed}: not recorded")
            is_met = False
            continue
        found = differences(case, folder, against)
        results[case.transport].append(found)
        lines = [f"state: {line}" for line in found.states[:3]] + [
            f"time: {line}" for line in found.times[:3]
        ]
        if lines:
            print(_title(case), *lines, sep="\n    ", flush=True)
    print(f"\n{'transport':<10}{'cases':>6}{'membership and quorum':>24}{'and event times':>18}")
    for transport, compared in results.items():
        if total := len(compared):
            states = sum(not found.states for found in compared)
            both = sum(not found.states and not found.times for found in compared)
            cells = [f"{count} ({count / total:.0%})" for count in (states, both)]
            print(f"{transport:<10}{total:>6}{cells[0]:>24}{cells[1]:>18}")
            is_met &= both >= TARGET * total
    return is_met


def show(case: Case, folder: Path) -> None:
    """Print the cluster events of the first real run and of the model, from just before the first step."""
    print(_title(case), *case.scenario["timeline"], sep="\n")
    for name, records in (("real", read(real_runs(case, folder)[0])), ("model", model_records(case))):
        print(f"--- {name}")
        events = [record for record in records if type(record).__name__ in _SHOWN]
        for event in sorted(events, key=lambda event: event.at_s):
            if case.steps_s[0] - 1 <= event.at_s <= case.end_s:
                _, _, host, *details = asdict(event).values()
                print(f"{event.at_s:7.2f} {host} {type(event).__name__}", *details)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument("command", nargs="?", choices=("record", "compare", "show"))
    parser.add_argument("folder", nargs="?", type=Path)
    parser.add_argument("--seeds", type=parse_seeds, help="seeds and ranges of seeds, such as 0-59,72")
    parser.add_argument("--transport", choices=TRANSPORTS)
    parser.add_argument("--at-once", type=int, default=12, help="number of labs to run in parallel")
    parser.add_argument("--against", type=Path, help="a second recording to use instead of the model")
    arguments, _ = parser.parse_known_args()
    command, transports = arguments.command, (arguments.transport,) if arguments.transport else TRANSPORTS
    if command and arguments.folder is None:
        parser.error(f"{command} needs a folder")
    with tempfile.TemporaryDirectory() as temporary:
        folder = arguments.folder or Path(temporary)
        if command in {None, "record"}:
            if find_tool("corosync") is None:
                print("skipped: corosync is not installed; fix: apt-get install corosync")
                return 0
            generated = map(generate, arguments.seeds or range(6))
            record([case for case in generated if case.transport in transports], folder, arguments.at_once)
        cases = [case for case in stored_cases(folder, arguments.seeds) if case.transport in transports]
        for case in cases if command == "show" else ():
            show(case, folder)
        is_met = command in {"record", "show"} or report(cases, folder, arguments.against)
    return 0 if is_met or command is None else 1


if __name__ == "__main__":
    sys.exit(main())

"""Measure how often "mcast diagnose" explains and replays an incident that ended before the collection.

python -m benchmarks.accuracy.incidents [--seeds 0-8]                  run all stages; keep no files
python -m benchmarks.accuracy.incidents generate FOLDER --seeds 0-39   store the input and truth for new seeds
python -m benchmarks.accuracy.incidents score FOLDER [--seeds 3,7]     run the diagnosis on the stored input
python -m benchmarks.accuracy.incidents remedy FOLDER [--seeds 3,7]    test each verified remedy in a new lab
python -m benchmarks.accuracy.incidents report FOLDER                  evaluate the stored results again
python -m benchmarks.accuracy.incidents refresh FOLDER                 collect the stored labs' logs again

Each seed determines a cluster of 2 to 5 nodes and one trigger: a short flap on a port without portfast, a
long carrier loss, a switch restart, a network restart, a removed address, a paused corosync, a crash, a
transfer that saturates a link, or a loss of frames that no log explains. The trigger acts on the installed
corosync in real time, and corosync's log decides which links and members were lost. The benchmark emulates
the fencing of Proxmox VE or Pacemaker from that log. A lab takes up to five minutes, but only about 7 s of
CPU time.

"mcast collect" reads each node's journal through a stand-in for journalctl. Only corosync's lines are real.
The lines of drivers, network managers, backups, cluster managers and switches come from templates, and are
mixed with unrelated lines. Switch logs can be absent or have a wrong clock. The labs require root, corosync,
nft and iptables. incident_cases/scoring.py defines the scores.

The exit code is 1 if a stage failed for a lab, fewer than 85% of the labs have the trigger named first and
get a matching scenario, more than one gets a wrong probable cause, the median diagnosis of three nodes takes
a minute or more, or a verified remedy does not survive the trigger. It is 2 after Ctrl-C.
"""

import argparse
import os
import signal
import sys
import tempfile
from collections.abc import Callable, Sequence
from pathlib import Path

from benchmarks.accuracy.incident_cases import cases, remedies, scoring, stages
from benchmarks.accuracy.replica import run_all
from benchmarks.accuracy.replica_cases.stages import (
    SCENARIO,
    diagnose,
    find_missing_requirement,
    interrupted,
    load,
)
from support.seeds import parse_seeds

_STAGES = ("all", "generate", "score", "remedy", "report", "refresh")
_LABS_PER_CORE = 8


def _score(folder: Path) -> scoring.Score:
    path = folder / "output" / SCENARIO
    scenario = path.read_text() if path.exists() else ""
    return scoring.score(load(folder, "truth"), load(folder, "answer"), scenario)


def _describe_lab(folder: Path) -> str:
    truth = load(folder, "truth")
    return f"{truth['description']}; fenced: {', '.join(truth['fenced']) or 'none'}"


def _describe_score(folder: Path) -> str:
    result = _score(folder)
    heading = f"{result.kind}: {'FAILED' if result.problems else 'ok'} ({result.elapsed_s:.0f} s)"
    return "\n  ".join([heading, *result.problems])


def _describe_remedies(folder: Path) -> str:
    results = load(folder, "healing").get("remedies", ())
    return "; ".join(f"{result['kind']}: {result['problem'] or 'survived'}" for result in results)


def _run_stage(
    stage: Callable[[Path], dict], describe: Callable[[Path], str], folders: Sequence[Path], jobs: int
) -> bool:
    """Run a stage for each folder, and return whether it gave a result for all of them."""
    completed = 0
    for label, folder, _ in run_all(stage, folders, jobs):
        completed += 1
        print(f"{label}: {describe(folder)}")
    return completed == len(folders)


def _select_stored(folders: Sequence[Path], name: str) -> list[Path]:
    return [folder for folder in folders if load(folder, name)]


def _select_verified(folders: Sequence[Path]) -> list[Path]:
    return [folder for folder in folders if remedies.list_verified(load(folder, "answer"))]


def _evaluate_scores(folders: Sequence[Path]) -> bool:
    scores = [_score(folder) for folder in _select_stored(folders, "answer")]
    missed = scoring.list_missed_targets(scores)
    print("", *scoring.summarise(scores), *(f"MISSED TARGET: {target}" for target in missed), sep="\n")
    return not missed


def _evaluate_remedies(folders: Sequence[Path]) -> bool:
    verified, results = [], []
    for folder in folders:
        verified += remedies.list_verified(load(folder, "answer"))
        results += load(folder, "healing").get("remedies", ())
    survived = sum(not result["problem"] for result in results)
    print(f"verified remedies: {len(verified)}; tested: {len(results)}; survived the trigger: {survived}")
    if survived < len(verified):
        print("MISSED TARGET: every verified remedy survives the trigger")
    return survived == len(verified)


def run(stage: str, folders: Sequence[Path], jobs: int | None) -> bool:
    lab_jobs = jobs or _LABS_PER_CORE * (os.cpu_count() or 1)
    results = []
    if stage in ("all", "generate"):
        results.append(_run_stage(stages.generate, _describe_lab, folders, lab_jobs))
    needed = "answer" if stage in ("remedy", "report") else "truth"
    stored = _select_stored(folders, needed)
    if missing := [folder.name for folder in folders if folder not in stored]:
        print(f"skipped, because {needed}.json is missing: {', '.join(missing)}")
    if stage == "refresh":
        results.append(_run_stage(stages.refresh, _describe_lab, stored, jobs or 1))
    if stage in ("all", "score"):
        results.append(_run_stage(diagnose, _describe_score, stored, jobs or 1))
    if stage == "report":
        for folder in stored:
            print(f"{folder.name}: {_describe_score(folder)}")
            if load(folder, "healing"):
                print(f"  remedy {_describe_remedies(folder)}")
    if stage in ("all", "score", "report"):
        results.append(_evaluate_scores(stored))
    if stage in ("all", "remedy"):
        results.append(
            _run_stage(stages.try_remedies, _describe_remedies, _select_verified(stored), lab_jobs)
        )
    if stage in ("all", "remedy", "report"):
        results.append(_evaluate_remedies(stored))
    return all(results) and bool(stored) and not missing


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument("stage", nargs="?", default="all", choices=_STAGES)
    parser.add_argument("folder", nargs="?", type=Path, help="the folder of the stored labs")
    parser.add_argument("--seeds", type=parse_seeds, help="seeds and ranges, such as 0-39,60")
    parser.add_argument(
        "--jobs",
        type=int,
        help=f"labs at once (default: {_LABS_PER_CORE} per core, and 1 to score or refresh)",
    )
    arguments = parser.parse_args()
    if arguments.stage != "all" and not arguments.folder:
        parser.error(f"{arguments.stage} needs a folder")
    if arguments.stage not in ("score", "report") and (problem := find_missing_requirement()):
        parser.error(problem)
    sys.stdout.reconfigure(line_buffering=True)
    for number in (signal.SIGINT, signal.SIGTERM):
        signal.signal(number, lambda *_: interrupted.set())
    seeds = arguments.seeds
    if not seeds and arguments.stage in ("all", "generate"):
        seeds = range(len(cases.KINDS))
    with tempfile.TemporaryDirectory(prefix="mcast-benchmark-") as temporary:
        parent = (arguments.folder or Path(temporary)).resolve()
        seeds = seeds or sorted(int(path.name) for path in parent.glob("*") if path.name.isdigit())
        passed = run(arguments.stage, [parent / str(seed) for seed in seeds], arguments.jobs)
    return 2 if interrupted.is_set() else int(not passed)


if __name__ == "__main__":
    sys.exit(main())

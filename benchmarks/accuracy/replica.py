"""Measure how often "mcast diagnose" reproduces a random fault and names the responsible change.

python benchmarks/accuracy/replica.py [--seeds 0-12]                  generate, score and heal; keep no files
python benchmarks/accuracy/replica.py generate FOLDER --seeds 0-129   store archives and truth for new seeds
python benchmarks/accuracy/replica.py score FOLDER [--seeds 3,7]      run the diagnosis on the stored archives
python benchmarks/accuracy/replica.py heal FOLDER [--seeds 3,7]       test each verified fix in a rebuilt lab
python benchmarks/accuracy/replica.py report FOLDER                   score the stored answers again
python benchmarks/accuracy/replica.py collect FOLDER                  rebuild the stored labs for new archives

Each seed determines a corosync cluster. A grammar generates random ip, bridge, tc, nft, iptables, ipset and
sysctl commands, and corosync decides which of them are harmful. The labs require root and these programs.
Labs with VLANs on bonds also require the kernel of "mcast kernel build".

The exit code is 1 if a stage failed for a lab, fewer than 90% of the broken labs are reproduced with the
responsible change named first, more than 2% get a wrong probable cause, a healthy lab raises an alarm, or a
verified fix does not end the outage. It is 2 after Ctrl-C.
"""

from __future__ import annotations

import argparse
import os
import signal
import sys
import tempfile
from collections.abc import Callable, Iterator, Sequence
from concurrent.futures import ThreadPoolExecutor, as_completed
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))

from benchmarks.accuracy.diagnosis import parse_seeds
from benchmarks.accuracy.replica_cases import scoring, stages

_STAGES = ("all", "generate", "score", "heal", "report", "collect")
_LABS_PER_CORE = 4


def _run_all(
    stage: Callable[[Path], dict], folders: Sequence[Path], jobs: int
) -> Iterator[tuple[str, Path, dict]]:
    """Yield the progress label, the folder and the result of each case that the stage completes."""

    def run_unless_interrupted(folder: Path) -> dict:
        if stages.interrupted.is_set():
            raise stages.StageError("interrupted")
        return stage(folder)

    with ThreadPoolExecutor(jobs) as pool:
        futures = {pool.submit(run_unless_interrupted, folder): folder for folder in folders}
        try:
            for number, future in enumerate(as_completed(futures), 1):
                label = f"[{number}/{len(folders)}] {futures[future].name}"
                try:
                    yield label, futures[future], future.result()
                except stages.StageError as error:
                    if not stages.interrupted.is_set():
                        print(f"{label}: FAILED: {error}")
        except BaseException:
            stages.interrupted.set()
            raise


def generate(folders: Sequence[Path], node_count: int | None, jobs: int) -> bool:
    def record(folder: Path) -> dict:
        return stages.generate(int(folder.name.removeprefix("lab-")), node_count, folder)

    print(f"generating {len(folders)} labs, {jobs} at a time; each takes a few minutes")
    truths = []
    for label, _, truth in _run_all(record, folders, jobs):
        truths.append(truth)
        kinds = " and ".join(fault["kind"] for fault in truth["faults"])
        print(f"{label}: {truth['site']}; {kinds or 'healthy'}")
    print("", *scoring.format_distribution(truths), "", sep="\n")
    return len(truths) == len(folders)


def collect(folders: Sequence[Path], jobs: int) -> bool:
    print(f"rebuilding {len(folders)} labs, {jobs} at a time")
    collected = 0
    for label, _, _ in _run_all(stages.collect_again, folders, jobs):
        collected += 1
        print(f"{label}: collected")
    return collected == len(folders)


def score(folders: Sequence[Path], get_answer: Callable[[Path], dict], jobs: int) -> bool:
    print(f"scoring {len(folders)} labs, {jobs} at a time")
    scores = []
    for label, folder, answer in _run_all(get_answer, folders, jobs):
        scores.append(result := scoring.score(stages.load(folder, "truth"), answer))
        print(f"{label}: {result.verdict} ({answer['elapsed_s']:.0f} s)")
        if result.verdict != "ok":
            print(*scoring.format_details(result), sep="\n")
    print("", *scoring.summarise(scores), "", sep="\n")
    return scoring.meets_targets(scores) and len(scores) == len(folders)


def _has_verified_fix(folder: Path) -> bool:
    fix = stages.load(folder, "answer").get("fix") or {}
    return bool(stages.load(folder, "truth")["faults"] and fix.get("verified"))


def heal(folders: Sequence[Path], jobs: int) -> bool:
    verified = list(filter(_has_verified_fix, folders))
    print(f"testing {len(verified)} verified fixes, {jobs} at a time")
    healed = undone = 0
    for label, folder, result in _run_all(stages.heal, verified, jobs):
        healed, undone = healed + result["healed"], undone + result["undone"]
        print(f"{label}: {'healed' if result['healed'] else 'NOT HEALED'}")
        if result["problem"]:
            print(f"  problem: {result['problem']}")
            for step in stages.load(folder, "answer")["fix"]["steps"]:
                print(f"  fix: {step['device']}: {'; '.join(step['commands'])}")
                print(f"  undo: {step['device']}: {'; '.join(step['undo'])}")
    print(f"\nverified fixes: {len(verified)}; healed the lab: {healed}; undo restored the outage: {undone}")
    return healed == len(verified)


def run(stage: str, parent: Path, arguments: argparse.Namespace) -> bool:
    lab_jobs = arguments.jobs or _LABS_PER_CORE * (os.cpu_count() or 1)
    seeds = arguments.seeds or (range(13) if stage in ("all", "generate") else ())
    folders = [parent / f"lab-{seed:06}" for seed in seeds] or sorted(parent.glob("lab-*"))
    results = [generate(folders, arguments.nodes, lab_jobs)] if stage in ("all", "generate") else []
    if stage == "generate" or stages.interrupted.is_set():
        return all(results)
    needed = "answer" if stage in ("heal", "report") else "truth"
    stored = [folder for folder in folders if stages.load(folder, needed)]
    if missing := [folder.name for folder in folders if folder not in stored]:
        print(f"skipped, because {needed}.json is missing: {', '.join(missing)}")
    if stage == "collect":
        results.append(collect(stored, lab_jobs))
    if stage == "report":
        print(*scoring.format_distribution([stages.load(folder, "truth") for folder in stored]), "", sep="\n")
        results.append(score(stored, lambda folder: stages.load(folder, "answer"), 1))
    if stage in ("all", "score"):
        results.append(score(stored, stages.diagnose, arguments.jobs or 1))
    if stage in ("all", "heal") and not stages.interrupted.is_set():
        results.append(heal(stored, lab_jobs))
    return all(results) and bool(stored) and not missing


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument("stage", nargs="?", default="all", choices=_STAGES)
    parser.add_argument("folder", nargs="?", type=Path, help="the folder of the stored labs")
    parser.add_argument("--seeds", type=parse_seeds, help="seeds and ranges, such as 0-54,60")
    parser.add_argument(
        "--nodes", type=int, choices=range(2, 17), metavar="2..16", help="nodes per generated lab"
    )
    parser.add_argument(
        "--jobs", type=int, help=f"labs at once (default: {_LABS_PER_CORE} per core, and 1 to score)"
    )
    arguments = parser.parse_args()
    if arguments.stage != "all" and not arguments.folder:
        parser.error(f"{arguments.stage} needs a folder")
    if arguments.stage not in ("score", "report") and (problem := stages.find_missing_requirement()):
        parser.error(problem)
    sys.stdout.reconfigure(line_buffering=True)
    for number in (signal.SIGINT, signal.SIGTERM):
        signal.signal(number, lambda *_: stages.interrupted.set())
    with tempfile.TemporaryDirectory(prefix="mcast-benchmark-") as temporary:
        passed = run(arguments.stage, (arguments.folder or Path(temporary)).resolve(), arguments)
    return 2 if stages.interrupted.is_set() else int(not passed)


if __name__ == "__main__":
    sys.exit(main())

"""Measure how often "mcast diagnose" turns a random fault into a scenario and names its cause.

python -m benchmarks.accuracy.replica [--seeds 0-12]                  run all stages; keep no files
python -m benchmarks.accuracy.replica generate FOLDER --seeds 0-129   store the input and truth for new seeds
python -m benchmarks.accuracy.replica score FOLDER [--seeds 3,7]      run the diagnosis on the stored input
python -m benchmarks.accuracy.replica replay FOLDER [--seeds 3,7]     check and run each saved scenario
python -m benchmarks.accuracy.replica heal FOLDER [--seeds 3,7]       test each verified fix in a rebuilt lab
python -m benchmarks.accuracy.replica report FOLDER                   evaluate the stored results again
python -m benchmarks.accuracy.replica list FOLDER                     describe each stored lab on one line
python -m benchmarks.accuracy.replica collect FOLDER                  rebuild the stored labs for new archives

Each seed determines a corosync cluster and a kind of fault. For a fault on a node, a grammar generates random
ip, bridge, tc, nft, iptables, ipset and sysctl commands. The other faults are in a switch, on a cable or on a
hypervisor. Corosync decides which changes are harmful. The labs require root, these programs, ebtables and
corosync's quorum device. Labs with VLANs on bonds and the replay stage require "mcast kernel build".

Of any 13 consecutive seeds, three stay healthy, six get harmful changes on the nodes, and four get another
fault. Every node also gets two to four harmless changes. A change is harmful if it causes a lost member, a
lost link or a ring that keeps re-forming, both alone and in the recorded lab. A lab is discarded if corosync
reports a scheduling pause. The cable faults are of the same kinds as the hypotheses that the diagnosis tries.

A cause names a change if it has the change's host and class of state, and identifies the object, such as the
text of a rule. These identifiers are model-labelled. A probable cause is wrong unless it names a harmful
change or is presented as its effect. An inferred cause that identifies no object is neither right nor wrong.
A scenario counts if the replica matches the symptom exactly, or if the report lists a hypothesis.

The exit code is 1 if a stage failed for a lab, fewer than 90% of the broken labs get a scenario or have the
cause or its location named first, more than one gets a wrong probable cause, a healthy lab raises an alarm,
fewer than 90% of the healthy labs pass, the median diagnosis of three nodes takes a minute or more, or a
verified fix does not end the outage and survive a restart of every node. It is 2 after Ctrl-C.
"""

import argparse
import os
import signal
import sys
import tempfile
from collections import Counter
from collections.abc import Callable, Iterator, Sequence
from concurrent.futures import ThreadPoolExecutor, as_completed
from pathlib import Path

from benchmarks.accuracy.replica_cases import plans, scoring, stages, summary
from support.seeds import parse_seeds

_STAGES = ("all", "generate", "score", "replay", "heal", "report", "list", "collect")
_LABS_PER_CORE = 4


def run_all(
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


def generate(folders: Sequence[Path], node_count: int | None, kind: str | None, jobs: int) -> bool:
    def record(folder: Path) -> dict:
        return stages.generate(int(folder.name.removeprefix("lab-")), node_count, kind, folder)

    print(f"generating {len(folders)} labs, {jobs} at a time; each takes a few minutes")
    truths = []
    for label, _, truth in run_all(record, folders, jobs):
        truths.append(truth)
        print(f"{label}: {summary.describe_lab(truth)}")
    print("", *summary.format_distribution(truths), "", sep="\n")
    return len(truths) == len(folders)


def collect(folders: Sequence[Path], jobs: int) -> bool:
    print(f"rebuilding {len(folders)} labs, {jobs} at a time")
    collected = 0
    for label, _, _ in run_all(stages.collect_again, folders, jobs):
        collected += 1
        print(f"{label}: collected")
    return collected == len(folders)


def _score(folder: Path) -> scoring.Score:
    return scoring.score(*(stages.load(folder, name) for name in ("truth", "answer", "replay")))


def _print_score(label: str, result: scoring.Score) -> None:
    print(f"{label}: {result.verdict} ({result.answer['elapsed_s']:.0f} s)")
    if result.verdict != "ok":
        print(*summary.format_details(result), sep="\n")


def diagnose(folders: Sequence[Path], jobs: int) -> bool:
    print(f"scoring {len(folders)} labs, {jobs} at a time")
    diagnosed = 0
    for label, folder, _ in run_all(stages.diagnose, folders, jobs):
        diagnosed += 1
        _print_score(label, _score(folder))
    return diagnosed == len(folders)


def replay(folders: Sequence[Path], jobs: int) -> bool:
    saved = [folder for folder in folders if stages.load(folder, "answer").get("has_scenario")]
    print(f"running {len(saved)} scenarios, {jobs} at a time")
    replayed = 0
    for label, _, result in run_all(stages.replay, saved, jobs):
        replayed += 1
        print(f"{label}: {result['problem'] or 'ok'} ({result['lines']} lines)")
    return replayed == len(saved)


def evaluate(folders: Sequence[Path]) -> bool:
    scores = [_score(folder) for folder in folders if stages.load(folder, "answer")]
    missed = summary.list_missed_targets(scores)
    print("", *summary.summarise(scores), *(f"MISSED TARGET: {target}" for target in missed), "", sep="\n")
    return not missed


def _list_verified(folders: Sequence[Path]) -> tuple[list[Path], list[Path]]:
    """Return the labs whose verified fix consists of commands, and those whose fix has an instruction."""
    with_commands, with_instructions = [], []
    for folder in folders:
        fix = stages.load(folder, "answer").get("fix") or {}
        if stages.load(folder, "truth")["faults"] and fix.get("verified"):
            has_commands = fix["steps"] and all(step["commands"] for step in fix["steps"])
            (with_commands if has_commands else with_instructions).append(folder)
    return with_commands, with_instructions


def _print_healing(label: str, folder: Path) -> None:
    result = stages.load(folder, "healing")
    print(f"{label}: {'healed' if result['healed'] else 'NOT HEALED'}")
    if result["problem"]:
        print(f"  problem: {result['problem']}")
        for step in stages.load(folder, "answer")["fix"]["steps"]:
            print(f"  fix: {step['device']}: {'; '.join(step['commands'])}")
            print(f"  undo: {step['device']}: {'; '.join(step['undo'])}")


def evaluate_fixes(folders: Sequence[Path]) -> bool:
    with_commands, with_instructions = _list_verified(folders)
    results = list(filter(None, (stages.load(folder, "healing") for folder in with_commands)))
    survived = Counter(result["survives_restart"] for result in results)
    print(
        f"verified fixes: {len(with_commands) + len(with_instructions)}; tested: {len(results)}; "
        f"healed the lab: {sum(result['healed'] for result in results)}; "
        f"survived the restarts: {survived[True]}; lab cannot restart even when healthy: {survived[None]}; "
        f"undo restored the outage: {sum(result['undone'] for result in results)}"
    )
    names = ", ".join(folder.name for folder in with_instructions) or "none"
    print(f"not tested, because a step is only an instruction: {names}")
    if survived[False]:
        print("MISSED TARGET: every verified fix heals the lab and survives the restarts")
    return not survived[False]


def heal(folders: Sequence[Path], jobs: int) -> bool:
    verified, _ = _list_verified(folders)
    print(f"testing {len(verified)} verified fixes, {jobs} at a time")
    tested = 0
    for label, folder, _ in run_all(stages.heal, verified, jobs):
        tested += 1
        _print_healing(label, folder)
    return evaluate_fixes(folders) and tested == len(verified)


def report(folders: Sequence[Path]) -> bool:
    print(*summary.format_distribution([stages.load(folder, "truth") for folder in folders]), "", sep="\n")
    for folder in folders:
        _print_score(folder.name, _score(folder))
        if stages.load(folder, "healing").get("problem"):
            _print_healing(folder.name, folder)
    return all([evaluate(folders), evaluate_fixes(folders)])


def list_labs(folders: Sequence[Path]) -> bool:
    for folder in folders:
        print(f"{folder.name}: {summary.describe_lab(stages.load(folder, 'truth'))}")
    return True


def run(stage: str, parent: Path, arguments: argparse.Namespace) -> bool:
    lab_jobs = arguments.jobs or _LABS_PER_CORE * (os.cpu_count() or 1)
    seeds = arguments.seeds or (range(13) if stage in ("all", "generate") else ())
    folders = [parent / f"lab-{seed:06}" for seed in seeds] or sorted(parent.glob("lab-*"))
    results = []
    if stage in ("all", "generate"):
        results.append(generate(folders, arguments.nodes, arguments.kind, lab_jobs))
    if stage == "generate" or stages.interrupted.is_set():
        return all(results)
    needed = "answer" if stage in ("replay", "heal", "report") else "truth"
    stored = [folder for folder in folders if stages.load(folder, needed)]
    if missing := [folder.name for folder in folders if folder not in stored]:
        print(f"skipped, because {needed}.json is missing: {', '.join(missing)}")
    steps = (
        (("collect",), lambda: collect(stored, lab_jobs)),
        (("list",), lambda: list_labs(stored)),
        (("report",), lambda: report(stored)),
        (("all", "score"), lambda: diagnose(stored, arguments.jobs or 1)),
        (("all", "replay"), lambda: replay(stored, arguments.jobs or 1)),
        (("all", "score", "replay"), lambda: evaluate(stored)),
        (("all", "heal"), lambda: heal(stored, lab_jobs)),
    )
    for names, step in steps:
        if stage in names and not stages.interrupted.is_set():
            results.append(step())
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
        "--kind", choices=plans.ALL_KINDS, metavar="KIND", help="the kind of every generated lab: %(choices)s"
    )
    parser.add_argument(
        "--jobs",
        type=int,
        help=f"labs at once (default: {_LABS_PER_CORE} per core, and 1 to score or replay)",
    )
    arguments = parser.parse_args()
    if arguments.stage != "all" and not arguments.folder:
        parser.error(f"{arguments.stage} needs a folder")
    if arguments.stage in ("all", "generate", "heal", "collect") and (
        problem := stages.find_missing_requirement()
    ):
        parser.error(problem)
    sys.stdout.reconfigure(line_buffering=True)
    for number in (signal.SIGINT, signal.SIGTERM):
        signal.signal(number, lambda *_: stages.interrupted.set())
    with tempfile.TemporaryDirectory(prefix="mcast-benchmark-") as temporary:
        passed = run(arguments.stage, (arguments.folder or Path(temporary)).resolve(), arguments)
    return 2 if stages.interrupted.is_set() else int(not passed)


if __name__ == "__main__":
    sys.exit(main())

"""Measure how often "mcast diagnose" names the fault that was injected into a real corosync cluster.

python -m benchmarks.accuracy.diagnosis [--seeds 0-12] [--jobs 12]     record labs and score them
python -m benchmarks.accuracy.diagnosis --keep FOLDER --seeds 0-129    only record the labs that FOLDER lacks
python -m benchmarks.accuracy.diagnosis --score FOLDER [--seeds 3,7]   only score

Each seed generates a site with Linux bridges as switches, and either one fault or none. "mcast collect" runs
on every node, and "mcast diagnose --no-lab" receives only the archives and the switch configurations. A lab
in which the fault had no effect, or which was disturbed, is repeated and reported. Recording requires root,
corosync, corosync-qdevice, corosync-qnetd, nftables and iptables.

Any 130 consecutive seeds cover all 44 kinds of fault, whose accepted causes are model-labelled. The kinds
were used during development, so the results describe new sites and not new kinds of fault. The labs have no
VLAN tags on hosts, bonds, journal, kernel log or fencing.

The exit code is 1 if a lab could not be recorded, the right cause comes first in fewer than 90% of the faulty
labs, a wrong cause is called probable in more than 2%, or a healthy lab raises an alarm.
"""

import argparse
import json
import os
import shutil
import subprocess
import sys
import tempfile
import threading
import time
from collections.abc import Sequence
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from benchmarks.accuracy.diagnosis_cases import scoring
from support import REPOSITORY
from support.seeds import parse_seeds

_ATTEMPTS, _LAB_TIMEOUT_S = 3, 400
_START_INTERVAL_S = 1.5
"""The time between the starts of two labs. Starting the daemons takes much of a lab's CPU time."""
_TOOLS = ("corosync", "corosync-qdevice", "corosync-qnetd", "nft", "iptables", "unshare", "nsenter")
_starting = threading.Lock()


def _run_lab(seed: int, folder: Path) -> str:
    """Record one lab in its own namespaces. Return the reason if it failed."""
    with _starting:
        time.sleep(_START_INTERVAL_S)
    command = ["unshare", "-nmpf", "--kill-child", "--mount-proc", sys.executable]
    command += ["-m", "benchmarks.accuracy.diagnosis_cases.recording", str(seed), str(folder)]
    try:
        result = subprocess.run(
            command, cwd=REPOSITORY, capture_output=True, text=True, timeout=_LAB_TIMEOUT_S, check=False
        )
    except subprocess.TimeoutExpired:
        return "the lab timed out"
    return (result.stderr.strip() or f"exit code {result.returncode}") if result.returncode else ""


def record_lab(seed: int, parent: Path) -> str:
    folder, failures = parent / f"lab-{seed:04}", []
    if (folder / "truth.json").exists():
        return "already recorded"
    for _ in range(_ATTEMPTS):
        shutil.rmtree(folder, ignore_errors=True)
        if not (failure := _run_lab(seed, folder)):
            break
        failures.append(failure)
    if failures:
        folder.mkdir(exist_ok=True)
        (folder / "failures.json").write_text(json.dumps(failures, indent=2) + "\n")
    outcome = "recorded" if len(failures) < _ATTEMPTS else "NOT RECORDED"
    return "; ".join([outcome, *(f"failed attempt: {failure}" for failure in failures)])


def record(seeds: Sequence[int], parent: Path, jobs: int) -> bool:
    """Record the labs, and return whether all of them exist afterwards."""
    parent.mkdir(parents=True, exist_ok=True)
    with ThreadPoolExecutor(jobs) as pool:
        outcomes = pool.map(lambda seed: record_lab(seed, parent), seeds)
        for number, (seed, outcome) in enumerate(zip(seeds, outcomes, strict=True), 1):
            print(f"[{number}/{len(seeds)}] seed {seed}: {outcome}", flush=True)
    return all((parent / f"lab-{seed:04}" / "truth.json").exists() for seed in seeds)


def score_lab(folder: Path) -> scoring.Score:
    return scoring.score(json.loads((folder / "truth.json").read_text()), scoring.diagnose(folder))


def score(seeds: Sequence[int] | None, parent: Path, jobs: int) -> bool:
    """Score the labs, print the results, and return whether they meet the targets."""
    folders = [parent / f"lab-{seed:04}" for seed in seeds] if seeds else sorted(parent.glob("lab-*"))
    missing = [folder.name for folder in folders if not (folder / "truth.json").exists()]
    recorded, scores = [folder for folder in folders if folder.name not in missing], []
    with ThreadPoolExecutor(jobs) as pool:
        for result in pool.map(score_lab, recorded):
            scores.append(result)
            verdict = "ok" if result.perfect else "MISS"
            if result.right and not result.perfect:
                verdict = "EXTRA CAUSE" if result.wrong_probable else "NOT LOCATED"
            print(
                f"[{len(scores)}/{len(recorded)}] seed {result.seed} {result.kind}: {verdict}; "
                f"exit {result.exit_code}; {result.ranking}; {result.reproduction}",
                flush=True,
            )
    repeated = sum((folder / "failures.json").exists() for folder in recorded)
    print("", *scoring.summarise(scores), sep="\n")
    print(f"labs that were repeated: {repeated}; not recorded: {', '.join(missing) or 'none'}")
    return scoring.meets_targets(scores) and not missing


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    mode = parser.add_mutually_exclusive_group()
    mode.add_argument(
        "--keep", type=Path, metavar="FOLDER", help="record labs in FOLDER without scoring them"
    )
    mode.add_argument("--score", type=Path, metavar="FOLDER", help="score the labs in FOLDER")
    parser.add_argument("--seeds", type=parse_seeds, help="seeds and ranges, such as 0-54,60")
    parser.add_argument("--jobs", type=int, help="labs at once (default: 6 per core to record, 1 to score)")
    arguments, cores = parser.parse_args(), os.cpu_count() or 1
    if arguments.score:
        return int(not score(arguments.seeds, arguments.score, arguments.jobs or cores))
    if os.geteuid() or not all(map(shutil.which, _TOOLS)):
        parser.error(f"this host cannot record labs; run as root, with {', '.join(_TOOLS)} installed")
    seeds, jobs = arguments.seeds or range(13), arguments.jobs or min(6 * cores, 24)
    if arguments.keep:
        return int(not record(seeds, arguments.keep.resolve(), jobs))
    with tempfile.TemporaryDirectory() as folder:
        record(seeds, Path(folder), jobs)
        return int(not score(seeds, Path(folder), cores))


if __name__ == "__main__":
    sys.exit(main())

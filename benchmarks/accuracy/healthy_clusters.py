"""Measure how often "mcast diagnose" reports a healthy cluster with a real systemd and journal as healthy.

python -m benchmarks.accuracy.healthy_clusters [--seeds 0-11]     record clusters and score them
python -m benchmarks.accuracy.healthy_clusters --keep FOLDER      only record the clusters that FOLDER lacks
python -m benchmarks.accuracy.healthy_clusters --score FOLDER     only score

Any 12 consecutive seeds cover the same 12 kinds of cluster: two to four nodes with knet, udpu or multicast,
with and without a quorum device or a second link, when new and after reboots, a restart of corosync, a join
or a removal. The seed selects the names, addresses, switches and corosync settings. Each cluster boots new
Debian nodes. "mcast collect --ssh" collects them, and "mcast diagnose --no-lab" receives the archives. It
also receives the switch configurations of the multicast clusters and of about half of the others.

A cluster is healthy if corosync's tools report all members, votes and links before and after the collection,
and its log shows no pause and no failure. Otherwise, the recording is repeated and reported. The nodes have
no kernel log, firewall rules or fencing. Recording requires root, ssh, nft and ".ci/node-root".

The exit code is 1 if a cluster could not be recorded, fewer than 11 in 12 diagnoses exit with 0, or any
diagnosis fails or names a probable cause.
"""

import argparse
import json
import sys
import tempfile
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from benchmarks.accuracy.diagnosis_cases.lab import LabError
from benchmarks.accuracy.diagnosis_cases.scoring import diagnose
from benchmarks.accuracy.systemd_nodes.recording import CASES, record
from benchmarks.accuracy.systemd_nodes.sandbox import find_missing_prerequisite
from support.seeds import parse_seeds

_INTERRUPTED = 130


@dataclass(frozen=True, slots=True, kw_only=True)
class Score:
    exit_code: int | None
    """The exit code of the diagnosis, or None if it gave no answer."""
    probable_causes: tuple[str, ...]


def score_answer(answer: Mapping[str, Any]) -> Score:
    faults = [cause for cause in answer.get("causes", ()) if cause["fault"]]
    probable = tuple(cause["key"] for cause in faults if cause["certainty"] == "probable")
    return Score(exit_code=answer.get("exit_code"), probable_causes=probable)


def meets_threshold(scores: Sequence[Score]) -> bool:
    if not scores or any(score.probable_causes or score.exit_code is None for score in scores):
        return False
    return 12 * sum(score.exit_code == 0 for score in scores) >= 11 * len(scores)


def _locate(parent: Path, seed: int) -> Path:
    return parent / f"cluster-{seed:04}"


def record_clusters(seeds: Sequence[int], parent: Path) -> bool:
    """Record the clusters that the folder lacks, and return whether all of them exist afterwards."""
    is_complete = True
    for seed in seeds:
        folder, case = _locate(parent, seed), CASES[seed % len(CASES)]
        if (folder / "truth.json").exists():
            continue
        try:
            failures = record(case, seed, folder)
        except LabError as error:
            print(f"{folder.name}: NOT RECORDED: {error}", flush=True)
            is_complete = False
        else:
            print(f"{folder.name}: recorded", *failures, sep="; failed attempt: ", flush=True)
    return is_complete


def score_clusters(folders: Sequence[Path]) -> bool:
    """Diagnose the clusters, print the results, and return whether they meet the threshold."""
    scores = []
    for folder in folders:
        if not (folder / "truth.json").exists():
            print(f"{folder.name}: NOT RECORDED")
            scores.append(score_answer({}))
            continue
        truth, answer = json.loads((folder / "truth.json").read_text()), diagnose(folder)
        scores.append(score_answer(answer))
        kind = f"{truth['transport']}, {len(truth['members'])} nodes, {', '.join(truth['history']) or 'new'}"
        print(f"{folder.name} ({kind}): exit {answer.get('exit_code')}; {answer.get('verdict')}", flush=True)
        for key in scores[-1].probable_causes:
            print(f"  PROBABLE CAUSE: {key}")
        for line in answer.get("unexplained", [])[:3]:
            print(f"  unexplained: {line.get('file')}:{line.get('line')}: {line.get('text')}")
    print(f"\nreported as healthy: {sum(score.exit_code == 0 for score in scores)} of {len(scores)}")
    print(f"with a probable cause: {sum(bool(score.probable_causes) for score in scores)}")
    return meets_threshold(scores)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    mode = parser.add_mutually_exclusive_group()
    mode.add_argument("--keep", type=Path, metavar="FOLDER", help="record clusters in FOLDER without scoring")
    mode.add_argument("--score", type=Path, metavar="FOLDER", help="score the clusters in FOLDER")
    parser.add_argument("--seeds", type=parse_seeds, help="seeds and ranges, such as 0-11,20")
    arguments = parser.parse_args()
    if arguments.score:
        chosen = [_locate(arguments.score, seed) for seed in arguments.seeds or ()]
        return int(not score_clusters(chosen or sorted(arguments.score.glob("cluster-*"))))
    if problem := find_missing_prerequisite():
        parser.error(problem)
    seeds = arguments.seeds or range(len(CASES))
    if arguments.keep:
        return int(not record_clusters(seeds, arguments.keep))
    with tempfile.TemporaryDirectory() as folder:
        record_clusters(seeds, Path(folder))
        return int(not score_clusters([_locate(Path(folder), seed) for seed in seeds]))


if __name__ == "__main__":
    try:
        sys.exit(main())
    except KeyboardInterrupt:
        sys.exit(_INTERRUPTED)

"""Check that "mcast check-change" and "mcast rehearse" agree about the health of a change's end state.

python -m benchmarks.agreement.command_agreement                          150 changes, with labs
python -m benchmarks.agreement.command_agreement --seeds 0-20 --no-lab    only the two predictions
python -m benchmarks.agreement.command_agreement --results run.jsonl      record each case, or resume a run
python -m benchmarks.agreement.command_agreement --results run.jsonl --summary

Each seed edits the files of a site in support/layouts, and every third change concerns multicast. The
commands are "check-change --require-healthy", "rehearse --no-lab" and "rehearse". Each calls the end state
healthy or not healthy, or leaves it undecided. A rollout without a safe order can have a healthy end state.

The summary also compares the commands with the generator's model-labelled expectations. The exit code is 1
if two commands contradict each other, if one raises an exception, or if more than 15% of the lab results
are unverified. The labs require corosync, its quorum device, Open vSwitch and "mcast kernel build".
"""

import argparse
import shutil
import sys
import tempfile
from collections.abc import Iterator, Sequence
from concurrent.futures import ProcessPoolExecutor, as_completed
from pathlib import Path

from benchmarks.agreement.command_agreement_cases.commands import LAB, run_commands
from benchmarks.agreement.command_agreement_cases.scoring import Record, meets_threshold, summary
from support.changes.layout_changes.generator import generate
from support.seeds import parse_seeds


def run_case(seed: int, parent: Path, *, lab: bool) -> Record:
    """Run the commands on the case of a seed. The files and reports remain in a subfolder of ``parent``."""
    case, folder = generate(seed), parent / f"seed-{seed}"
    shutil.rmtree(folder, ignore_errors=True)
    return Record(
        seed=seed,
        layout=case.layout,
        change=case.name,
        is_multicast=case.is_multicast,
        expected=case.expected,
        statements=run_commands(*case.write(folder), lab=lab),
    )


def _run_cases(seeds: Sequence[int], parent: Path, *, jobs: int, lab: bool) -> Iterator[Record]:
    if jobs == 1:
        for seed in seeds:
            yield run_case(seed, parent, lab=lab)
        return
    pool = ProcessPoolExecutor(jobs)
    try:
        for future in as_completed([pool.submit(run_case, seed, parent, lab=lab) for seed in seeds]):
            yield future.result()
    finally:
        pool.shutdown(cancel_futures=True)


def _load(file: Path | None) -> dict[int, Record]:
    """Return the latest record of each seed in a file of results."""
    if file is None or not file.exists():
        return {}
    records = map(Record.from_json, file.read_text(encoding="utf-8").splitlines())
    return {record.seed: record for record in records}


def _parse_arguments(argv: Sequence[str] | None) -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument(
        "--seeds", type=parse_seeds, default="0-149", help="seeds and ranges, such as 3,10-19"
    )
    parser.add_argument("--jobs", type=int, default=1, help="the number of concurrent cases")
    parser.add_argument("--no-lab", action="store_true", help="compare only the two predictions")
    parser.add_argument("--keep", type=Path, help="keep the files and reports of each case in this folder")
    parser.add_argument("--results", type=Path, help="append one JSON line per case, and skip recorded seeds")
    parser.add_argument("--again", action="store_true", help="also run the seeds that are already recorded")
    parser.add_argument(
        "--summary", action="store_true", help="summarise the recorded seeds, and run nothing"
    )
    return parser.parse_args(argv)


def main(argv: Sequence[str] | None = None) -> int:
    """Run the selected cases, print the summary, and return the exit code."""
    arguments = _parse_arguments(argv)
    records, lab = _load(arguments.results), not arguments.no_lab
    pending = []
    for seed in arguments.seeds:
        is_recorded = seed in records and (not lab or LAB in records[seed].statements)
        if not arguments.summary and (arguments.again or not is_recorded):
            pending.append(seed)
    with tempfile.TemporaryDirectory(prefix="mcast-agreement-") as temporary:
        for record in _run_cases(pending, arguments.keep or Path(temporary), jobs=arguments.jobs, lab=lab):
            records[record.seed] = record
            if arguments.results:
                with arguments.results.open("a", encoding="utf-8") as file:
                    file.write(f"{record.to_json()}\n")
            print(record, flush=True)
    selected = [records[seed] for seed in arguments.seeds if seed in records]
    print("", *summary(selected), sep="\n")
    return 0 if selected and meets_threshold(selected) else 1


if __name__ == "__main__":
    sys.exit(main())

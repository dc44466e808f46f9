"""Check five properties of import, predict, diagnose, check-change and rehearse on generated sites.

python -m benchmarks.agreement.site_properties                          all cases
python -m benchmarks.agreement.site_properties --seeds 0-299 --output a.jsonl    one shard
python -m benchmarks.agreement.site_properties --summarise a.jsonl b.jsonl       the result of all shards
python -m benchmarks.agreement.site_properties --seeds 47 --keep DIR    one case, with its files

A case is a layout with a model-labelled change, one form of the input and one property:

    1  The rest of a host's /etc, with files that have misleading names, changes no answer.
    2  Without a node's folder, a switch or the port descriptions, a harmless change never fails, and a harm
       never passes. The files with the change or the fault always remain.
    3  An archive and a paste give the answers of the folder.
    4  No need is both healthy and broken, in one report or in two.
    5  A written scenario passes with its control, and a written fix can be rehearsed.

A seed is not counted if its case does not apply, such as the removal of a switch from a site without one.
Rehearsals are only predicted. With --lab, the input with one node's files is rehearsed in a lab.
A diagnosis whose causes are only possible counts as unverified.

The exit code is 1 if a case violates one of the properties, or if fewer than 70% of the harmless
changes that pass with the whole input still pass with one node's files.
"""

import argparse
import json
import sys
import tempfile
from collections.abc import Iterator, Sequence
from dataclasses import asdict
from itertools import groupby
from pathlib import Path

from support.properties import inputs
from support.properties.answers import CHECK, REHEARSE
from support.properties.generator import CASES, PROPERTIES, Experiment, Result
from support.seeds import parse_seeds

DEFAULT_SEEDS = "0-749"
MIN_KEPT_SHARE = 0.7


def run_cases(seeds: Sequence[int], folder: Path, *, lab: bool) -> Iterator[Result]:
    """Yield the result of each seed whose case applies."""
    for number, group in groupby(sorted(seeds), lambda seed: seed // len(CASES)):
        experiment = Experiment(number, folder / str(number), lab=lab)
        for seed in group:
            if result := experiment.check(seed % len(CASES)):
                yield result


def print_violations(result: Result) -> None:
    if result.violations:
        print(f"seed {result.seed}, property {result.property}, {result.transformation}: {result.change}")
    for violation in result.violations:
        print(f"  {violation}", flush=True)


def summarise(results: Sequence[Result]) -> bool:
    """Print the counts, and return whether they meet the threshold."""
    print(f"{len(results)} cases")
    for number, title in PROPERTIES.items():
        cases = [result for result in results if result.property == number]
        print(f"{number}. {title}: {sum(bool(case.violations) for case in cases)} of {len(cases)} violate it")
    is_met = not any(result.violations for result in results)
    one_node = [result for result in results if result.transformation == inputs.with_one_node.__name__]
    for command in (CHECK, REHEARSE):
        passes = [result.passes[command] for result in one_node if command in result.passes]
        print(f"{command}: {sum(passes)} of {len(passes)} harmless changes still pass with one node's files")
        is_met &= sum(passes) >= MIN_KEPT_SHARE * len(passes)
    return is_met


def main(arguments: Sequence[str] | None = None) -> int:
    """Run the benchmark, and return its exit code."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument("--seeds", type=parse_seeds, default=DEFAULT_SEEDS, help="default: %(default)s")
    parser.add_argument("--lab", action="store_true", help="rehearse the input with one node in a lab")
    parser.add_argument("--keep", type=Path, metavar="DIR", help="write the files of the cases to DIR")
    parser.add_argument("--output", type=Path, metavar="FILE", help="append each result to FILE as JSON")
    parser.add_argument("--summarise", type=Path, nargs="+", metavar="FILE", help="only read stored results")
    options = parser.parse_args(arguments)
    results = []
    if options.summarise:
        for file in options.summarise:
            results += [Result(**json.loads(line)) for line in file.read_text().splitlines()]
        for result in results:
            print_violations(result)
        return int(not summarise(results))
    with tempfile.TemporaryDirectory() as temporary:
        for result in run_cases(options.seeds, options.keep or Path(temporary), lab=options.lab):
            print_violations(result)
            results.append(result)
            if options.output:
                with options.output.open("a") as output:
                    print(json.dumps(asdict(result)), file=output)
    return int(not summarise(results))


if __name__ == "__main__":
    sys.exit(main())

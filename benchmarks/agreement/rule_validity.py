"""Check that the firewall evaluator objects to every rule set that nft or iptables rejects.

python -m benchmarks.agreement.rule_validity [--seeds 0-199] [--mutations 10] [--files FOLDER] [--verbose]

Each seed generates one rule set. With --files, the rule sets are instead the files of a folder: *.v4 for
iptables, *.v6 for ip6tables, and all others for nft. Each rule set that loads is also mutated, with one
editing error at a time: a typo, a dropped, repeated or swapped token, a value out of range, a moved line, two
spliced lines or another address family. The first seed selects the mutations of files.

The real tool loads each case in a new network namespace with the interfaces eth0 and eth1. A case is missed
if the tool rejects it and the evaluator reports neither a problem nor a doubt. It is a false alarm if the
tool loads it and the evaluator reports either. Texts that the scenario loader rejects are not counted. The
exit code is 1 if any case is missed.
"""

import argparse
import sys
from collections.abc import Iterator
from pathlib import Path
from random import Random

from support.reference.rule_loading import LoadResult, compare_loading
from support.seeds import parse_seeds
from support.sites.rule_samples import TOOLS, generate_rules, mutate_rules

TOOLS_BY_SUFFIX = {".v4": "iptables", ".v6": "ip6tables"}


def rule_sets(seeds: list[int], folder: Path | None) -> Iterator[tuple[str, str, str, Random]]:
    """Yield the name, the tool and the text of each rule set, and the generator for its mutations."""
    if folder is not None:
        for path in sorted(folder.iterdir()):
            tool = TOOLS_BY_SUFFIX.get(path.suffix, "nft")
            yield path.name, tool, path.read_text(), Random(f"{seeds[0]} {path.name}")
        return
    for seed in seeds:
        tool, rng = TOOLS[seed % len(TOOLS)], Random(seed)
        yield f"seed {seed}", tool, generate_rules(tool, rng), rng


def print_difference(name: str, result: LoadResult, changed_lines: list[str], *, verbose: bool) -> None:
    if result.is_missed:
        print(f"missed, {name}: {changed_lines[:2]}: {result.error.splitlines()[0]}")
    elif result.is_false_alarm and verbose:
        print(f"false alarm, {name}: {result.objections[0]}")


def summarise(results: list[LoadResult]) -> str:
    rejected = sum(bool(result.error) for result in results)
    missed = sum(result.is_missed for result in results)
    alarms = sum(result.is_false_alarm for result in results)
    loaded = len(results) - rejected
    return f"{missed} of {rejected} rejected are missed; {alarms} of {loaded} loaded are false alarms"


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--seeds", type=parse_seeds, default="0-199")
    parser.add_argument("--mutations", type=int, default=10, help="the number of mutations per rule set")
    parser.add_argument("--files", type=Path, help="a folder of rule files to use instead of the generator")
    parser.add_argument("--verbose", action="store_true", help="also print the false alarms")
    options = parser.parse_args()
    originals, mutations = [], []
    for name, tool, text, rng in rule_sets(options.seeds, options.files):
        if (original := compare_loading(tool, text)) is None:
            continue
        originals.append(original)
        print_difference(f"{name}, unmodified", original, [], verbose=options.verbose)
        for _ in range(0 if original.error else options.mutations):
            mutated = mutate_rules(text, rng)
            if (result := compare_loading(tool, mutated)) is not None:
                mutations.append(result)
                changed_lines = [line for line in mutated.splitlines() if line not in text.splitlines()]
                print_difference(name, result, changed_lines, verbose=options.verbose)
    print(f"unmodified rule sets: {summarise(originals)}")
    print(f"mutated rule sets: {summarise(mutations)}")
    return int(any(result.is_missed for result in (*originals, *mutations)))


if __name__ == "__main__":
    sys.exit(main())

"""Check that more consistent evidence never removes a scenario, and never demotes the right cause or fix.

python -m benchmarks.accuracy.evidence_subsets               all cases
python -m benchmarks.accuracy.evidence_subsets no-querier    one case

A case is a model-labelled fault of a multicast cluster with up to six kinds of files: the output of omping,
the logs, corosync.conf, the nodes' interfaces, the switch configuration and a firewall listing. Every subset
of these kinds is diagnosed without a lab. The output lists whether the right cause is first and probable,
whether the fix is right and verified, and whether a scenario of that cause passes its check.

The exit code is 1 if a subset loses one of these results when a further kind of file is added.
"""

import argparse
import sys
import tempfile
from collections.abc import Sequence
from pathlib import Path

from support.properties.evidence import KNOWN_CASES, achievements, subsets, violations


def check_case(name: str, folder: Path) -> int:
    """Print the result of each subset of a case, and return the number of violations."""
    known, results = KNOWN_CASES[name], {}
    for subset in subsets(known.files):
        results[subset] = achievements(known, subset, folder)
        print(
            f"{name}, {' + '.join(sorted(subset))}: {', '.join(sorted(results[subset])) or '-'}", flush=True
        )
    found = list(violations(results))
    for violation in found:
        print(f"  {violation}")
    print(f"{name}: {len(found)} violations in {len(results)} subsets")
    return len(found)


def main(arguments: Sequence[str] | None = None) -> int:
    """Run the benchmark, and return its exit code."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument("cases", nargs="*", metavar="CASE", help=f"one of {', '.join(KNOWN_CASES)}")
    names = parser.parse_args(arguments).cases or list(KNOWN_CASES)
    if unknown := [name for name in names if name not in KNOWN_CASES]:
        parser.error(f"unknown case {unknown[0]}")
    count = 0
    for name in names:
        with tempfile.TemporaryDirectory() as folder:
            count += check_case(name, Path(folder))
    return int(count > 0)


if __name__ == "__main__":
    sys.exit(main())

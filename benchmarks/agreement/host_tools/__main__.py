"""The command line of the comparison."""

import argparse
import sys
from collections import Counter
from pathlib import Path

from benchmarks.agreement import host_tools
from benchmarks.agreement.host_tools.comparison import FORMATS, compare


def main() -> int:
    parser = argparse.ArgumentParser(
        description=host_tools.__doc__, formatter_class=argparse.RawTextHelpFormatter
    )
    parser.add_argument("tools", nargs="*", metavar="TOOL", help=", ".join(FORMATS))
    parser.add_argument("--first", type=int, default=0, help="the first seed")
    parser.add_argument("--count", type=int, default=100)
    parser.add_argument("--ifupdown2-source", type=Path, help="the source folder of ifupdown2 3.9")
    arguments = parser.parse_args()
    available = [name for name in FORMATS if name != "ifupdown2-3.9" or arguments.ifupdown2_source]
    if not set(arguments.tools) <= set(available):
        parser.error(
            f"unknown tool, or no --ifupdown2-source; the available tools are {', '.join(available)}"
        )
    seeds = range(arguments.first, arguments.first + arguments.count)
    status = 0
    for name in arguments.tools or available:
        totals = Counter[str]()
        for result in compare(name, seeds, arguments.ifupdown2_source):
            totals[result.category] += 1
            if result.category == "differ":
                print(f"{name}, seed {result.seed}:", *result.differences, sep="\n  ")
                status = 1
        print(f"{name}:", ", ".join(f"{totals[key]} {key}" for key in sorted(totals)), flush=True)
    return status


if __name__ == "__main__":
    sys.exit(main())

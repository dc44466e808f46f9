"""Compare the host model with the kernel's state after a real network tool has applied generated files.

python -m benchmarks.agreement.host_tools [--first 0] [--count 100] [--ifupdown2-source FOLDER] [TOOL ...]

Each seed gives one host with cards, a bond, a bridge and VLAN interfaces, whose options come from the table
in site/host_settings. Some options and MTUs deliberately do not suit each other. The tool starts once for 25
hosts, in a User Mode Linux kernel. A host agrees if it has the predicted interfaces, masters, addresses and
MTUs, and the predicted value of each option that has an effect in the kernel's mode. A host for which the
model reports a doubt is counted separately. Only a boot is compared, and not a reload.

Run .ci/kernel, .ci/node-tools, and .ci/unpack for each of ifupdown, ifenslave, bridge-utils and vlan. Debian
has no package of ifupdown2 3.9, so that comparison needs its source folder and .ci/unpack python3-systemd.
Measurements are cached in ~/.cache/multicast-harness/reference. Exit code 1 means that a host differs without
a doubt.
"""

import argparse
import sys
from collections import Counter
from pathlib import Path

from benchmarks.agreement.host_tool_cases.comparison import FORMATS, compare


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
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

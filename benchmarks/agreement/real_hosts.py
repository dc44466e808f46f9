"""Compare the model with real hosts that ifupdown2 has configured from generated interfaces files.

python -m benchmarks.agreement.real_hosts [--kernel VERSION ...] [--count 200] [--jobs 2] [--keep FOLDER]
    [CASE ...]

A case is a seed or the name of a row in support/reference/cases.py. The default is all rows and the first 200
seeds. Each case runs for 600 s in a User Mode Linux kernel, and through `mcast import` and `mcast predict`.
The two agree if every pair of sender and receiver loses datagrams at the same times, give or take 20 s,
after the first 45 s.

Run .ci/kernel and .ci/unpack ifupdown2 first. Measurements take about 5 CPU seconds each and are cached in
~/.cache/multicast-harness/reference. Exit code 1 means that a case differs without a known quirk.
"""

import argparse
import sys
import tempfile
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from functools import partial
from pathlib import Path

from _mcast.engine.kernels import cache
from support.reference import cases, comparison, machine, networks


def compare(case: str, kernels: list[Path], folder: Path, *, lab: bool) -> list[tuple[str, bool, list[str]]]:
    """Return the result on each kernel: a category, whether the kernel lost anything, and the differences."""
    network = cases.generate(int(case)) if case.isdigit() else cases.TABLE[case]
    job = networks.job(network)
    measured = [machine.run_cached(kernel, job, machine.CACHE / "reference")["missed"] for kernel in kernels]
    command = ("run", "--kernel", str(kernels[0])) if lab else ("predict",)
    (folder / case).mkdir(parents=True)
    try:
        predicted = comparison.predict(network, folder / case, command)
    except comparison.CommandError as error:
        return [("rejected", any(real.values()), [str(error)]) for real in measured]
    results = []
    for real in measured:
        differences = comparison.differences(network, real, predicted)
        false_pass = any(real.values()) and not any(predicted.values())
        category = "agree" if not differences else "false pass" if false_pass else "differ"
        if category == "differ" and case.isdigit() and int(case) in cases.QUIRKS:
            category, differences = "known quirk", [cases.QUIRKS[int(case)]]
        results.append((category, any(real.values()), differences))
    return results


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument("cases", nargs="*", metavar="CASE")
    parser.add_argument("--kernel", action="append", help="a version or a path; the default is the newest")
    parser.add_argument("--count", type=int, default=200)
    parser.add_argument("--jobs", type=int, default=2)
    parser.add_argument("--keep", type=Path, help="keep each case's files and run in this new folder")
    parser.add_argument("--lab", action="store_true", help="check a lab on the first kernel, not the model")
    arguments = parser.parse_args()
    kernels = [cache.find(wanted) for wanted in arguments.kernel or [""]]
    chosen = arguments.cases or [*cases.TABLE, *map(str, range(arguments.count))]
    totals = {kernel: Counter[str]() for kernel in kernels}
    with tempfile.TemporaryDirectory() as temporary, ThreadPoolExecutor(arguments.jobs) as pool:
        one_case = partial(
            compare, kernels=kernels, folder=arguments.keep or Path(temporary), lab=arguments.lab
        )
        for case, results in zip(chosen, pool.map(one_case, chosen), strict=True):
            for kernel, (category, lossy, differences) in zip(kernels, results, strict=True):
                totals[kernel].update([category, *["with real loss"] * lossy])
                if differences:
                    print(f"{case} on {kernel.parent.name}: {category}", *differences, sep="\n  ", flush=True)
    for kernel, total in totals.items():
        counts = (
            f"{total[name]} {name}" for name in ("agree", "known quirk", "differ", "false pass", "rejected")
        )
        print(
            f"{kernel.parent.name}: {len(chosen)} cases, {total['with real loss']} with real loss:", end=" "
        )
        print(*counts, sep=", ")
    return int(any(total["agree"] + total["known quirk"] < len(chosen) for total in totals.values()))


if __name__ == "__main__":
    sys.exit(main())

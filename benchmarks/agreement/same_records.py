"""Check that virtual-time runs produce byte-identical records, regardless of the load on this host.

python -m benchmarks.agreement.same_records [--rounds 10] [--loops 2] [--kernel 6.1]
    [FILE[::VARIANT] | FOLDER ...]

Each variant runs ``--rounds`` times, in shuffled order, while ``--loops`` busy loops compete for the CPUs.
Without file arguments, ten scenarios of different kinds are used. The output lists the digest of each
distinct ``run.jsonl``, the number of runs that produced it, and the first records that differ. The exit code
is 1 if any runs differ.
"""

import argparse
import hashlib
import multiprocessing
import os
import random
import sys
import tempfile
import time
from collections import Counter
from itertools import zip_longest
from pathlib import Path

from _mcast.engine.runner.folder import RECORDS
from _mcast.engine.runner.pool import Pool
from _mcast.engine.runner.request import RunRequest
from _mcast.plan.build import build_all
from _mcast.scenario.loader import files

SCENARIOS = Path(__file__).parents[2] / "scenarios"
FILES = (
    "cluster/deaf-node",
    "host-firewall/drops-igmp",
    "hosts/bond-changes-over",
    "linux-bridge/querier-behind-switch",
    "open-vswitch/strict-without-querier",
    "probe-tools/asmping-of-the-wiki",
    "querier-lost/querier-dies",
    "querier-missing/juniper-ex",
    "two-switches/cisco-catalyst",
    "vlans/forgotten-vlan",
)


def loop() -> None:
    """Keep one CPU busy until the process is terminated."""
    while True:
        pass


def first_difference(one: bytes, other: bytes) -> str:
    """Return the first pair of lines that differ between two files."""
    pairs = zip_longest(one.splitlines(), other.splitlines(), fillvalue=b"(nothing)")
    lines = next((pair for pair in pairs if pair[0] != pair[1]), (b"", b""))
    return "".join(f"\n    {line.decode()}" for line in lines)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    shipped = [str(SCENARIOS / f"{name}.scenario.yaml") for name in FILES]
    parser.add_argument("files", nargs="*", default=shipped, metavar="FILE[::VARIANT]")
    parser.add_argument("--rounds", type=int, default=10)
    parser.add_argument("--loops", type=int, default=os.cpu_count() or 1)
    parser.add_argument("--kernel", help="kernel version (default: the newest)")
    given = parser.parse_args()
    backend = f"virtual:{given.kernel}" if given.kernel else "virtual"
    plans = {}
    for file in given.files:
        name, _, variant = file.partition("::")
        found = [
            plan for path in files([Path(name)]) for plan in build_all(path) if variant in ("", plan.variant)
        ]
        plans |= {plan.name: plan for plan in (found if Path(name).is_dir() else found[:1])}
    keys = [(name, number) for name in plans for number in range(given.rounds)]
    random.Random(1).shuffle(keys)
    loops = [multiprocessing.Process(target=loop, daemon=True) for _ in range(given.loops)]
    for process in loops:
        process.start()
    seen: dict[str, Counter[bytes]] = {name: Counter() for name in plans}
    began_s = time.monotonic()
    with tempfile.TemporaryDirectory(prefix="mcast-same-") as made, Pool() as pool:
        for name, number in keys:
            request = RunRequest(plan=plans[name], backend=backend, parent=Path(made), suffix=f"-{number}")
            pool.submit(f"{name}-{number}", request)
        for done, (name, number) in enumerate(keys, 1):
            outcome = pool.wait(f"{name}-{number}")
            if outcome.error is not None or outcome.folder is None:
                sys.exit(f"{name}: {outcome.error}")
            seen[name][(outcome.folder / RECORDS).read_bytes()] += 1
            print(f"{done} of {len(keys)}", end="\r", file=sys.stderr, flush=True)
    for name, found in seen.items():
        digests = (
            f"{hashlib.sha256(text).hexdigest()[:16]} ({runs} runs)" for text, runs in found.most_common()
        )
        print(f"{name:50} " + ", ".join(digests))
        first, *others = found
        for other in others[:1]:
            print(first_difference(first, other))
    differ = sum(len(found) > 1 for found in seen.values())
    print(
        f"{len(keys)} runs of {len(plans)} scenarios in {time.monotonic() - began_s:.0f} s; "
        f"scenarios with differing records: {differ}"
    )
    sys.exit(bool(differ))


if __name__ == "__main__":
    main()

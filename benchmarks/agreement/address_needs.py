"""Compare ``mcast check-change`` with a kernel on seeded edits of a site's addresses, ports and VLANs.

python -m benchmarks.agreement.address_needs [--count 200] [--first 0] [--kernel VERSION]

The sites are variants of the layout two-links-catalyst. A User Mode Linux kernel builds OLD and NEW with
iproute2, and each address pings its gateway and its peers with full-size packets. An edit is harmful if a
ping fails only in NEW, or if an address moves to another interface and reaches no peer.
A renumbered address is not blamed for a peer that already failed.

Each edit is checked without options, and again with every advised --accept-loss and --accept FILE:LINE. That
second check also has --accept-degraded, unless only the redundant corosync link fails, which that option
exists to accept. Exit code 1 means that a harmful edit passes, or a harmless edit fails the second check.
"""

import argparse
import sys
import tempfile
from collections import Counter
from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import NamedTuple

from _mcast.engine.kernels import cache
from multicast_harness import check_change
from support.changes.address_edits.edits import Case, generate
from support.changes.address_edits.kernel import Failure, failed_probes
from support.changes.address_edits.site import NODES, RING


class Result(NamedTuple):
    """The kernel's result for a seed, and the status of the check without and with the advised options."""

    seed: int
    is_harmful: bool
    plain: str
    advised: str
    verdict: str

    @property
    def is_false_pass(self) -> bool:
        return self.is_harmful and "passed" in {self.plain, self.advised}

    @property
    def is_false_alarm(self) -> bool:
        return not self.is_harmful and self.advised == "failed"


def new_failures(case: Case, before: set[Failure], after: set[Failure]) -> set[Failure]:
    """Return the probes that fail only in NEW, and those of a moved address that reaches no peer."""
    renumbered = {}
    for key, address in case.old.addresses.items():
        renumbered[str(address.value.ip)] = str(case.new.addresses[key].value.ip)
    lost = after - {(renumbered[source], renumbered.get(target, target)) for source, target in before}
    for key, address in case.old.addresses.items():
        moved = case.new.addresses[key]
        failures = {failure for failure in after if failure[0] == str(moved.value.ip)}
        if moved.interface != address.interface and len(failures) >= len(NODES) - 1:
            lost |= failures
    return lost


def check(seed: int, case: Case, lost: set[Failure]) -> Result:
    """Check a case, in which the kernel loses some probes."""
    loses_only_link = bool(lost) and all(source.startswith(f"10.51.{RING}.") for source, _ in lost)
    with tempfile.TemporaryDirectory() as folder:
        old, new = case.old.write(Path(folder, "old")), case.new.write(Path(folder, "new"))
        plain = advised = check_change(old, new)
        if plain.status != "passed":
            advised = check_change(
                old,
                new,
                accept_loss=[loss.selector for loss in plain.losses],
                accept=[f"{item.file}:{item.line}" for item in plain.unverified if item.line],
                accept_degraded=not loses_only_link,
            )
    return Result(seed, bool(lost), plain.status, advised.status, advised.verdict)


def compare(kernel: Path, seeds: Sequence[int]) -> Iterator[Result]:
    """Yield the result of each seed."""
    cases = [generate(seed) for seed in seeds]
    failures = failed_probes(kernel, [case.old for case in cases] + [case.new for case in cases])
    for index, case in enumerate(cases):
        yield check(seeds[index], case, new_failures(case, failures[index], failures[len(cases) + index]))


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument("--count", type=int, default=200)
    parser.add_argument("--first", type=int, default=0)
    parser.add_argument("--kernel", default="", help="a version or a path; the default is the newest")
    arguments = parser.parse_args()
    totals = Counter[str]()
    false_passes = false_alarms = 0
    for result in compare(
        cache.find(arguments.kernel), range(arguments.first, arguments.first + arguments.count)
    ):
        label, expected = ("harmful", "failed") if result.is_harmful else ("harmless", "passed")
        outcome = f"{label}: {result.plain} without options, {result.advised} with the advised options"
        totals[outcome] += 1
        false_passes += result.is_false_pass
        false_alarms += result.is_false_alarm
        if result.plain != expected or result.advised != expected:
            print(f"{result.seed} {generate(result.seed).name}, {outcome}: {result.verdict}", flush=True)
    for outcome, count in sorted(totals.items()):
        print(f"{count:5}  {outcome}")
    print(f"{false_passes} false passes, {false_alarms} false alarms")
    return int(bool(false_passes or false_alarms))


if __name__ == "__main__":
    sys.exit(main())

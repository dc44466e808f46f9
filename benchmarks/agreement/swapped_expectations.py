"""Check that retries do not hide a fault.

python -m benchmarks.agreement.swapped_expectations [--folder DIR]

Each bundled fault variant runs in network namespaces with the expectations of its first fix, so it must not
pass. Retries are enabled. Run the benchmark on a busy host, or while another program pauses its processes.
"""

import argparse
import sys
from collections import Counter
from collections.abc import Iterator
from dataclasses import replace
from pathlib import Path

from _mcast.engine.runner.pool import Pool
from _mcast.engine.runner.request import RunRequest
from _mcast.plan.types.model import Plan


def swapped_plans() -> Iterator[Plan]:
    """Yield each fault variant with the expectations of a fix in the same file."""
    from support.scenarios.bundled import PLANS  # noqa: PLC0415  --help must not build the plans

    fixes = {plan.file: plan for plan in reversed(PLANS.values()) if plan.role == "fix"}
    for plan in PLANS.values():
        if plan.role == "fault" and plan.file in fixes:
            yield replace(plan, expectations=fixes[plan.file].expectations)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument("--folder", type=Path, default=Path(".harness/swapped"))
    folder = parser.parse_args().folder
    plans = list(swapped_plans())
    results: Counter[str] = Counter()
    retries = 0
    with Pool() as pool:
        for plan in plans:
            pool.submit(plan.name, RunRequest(plan=plan, backend="netns", parent=folder))
        for plan in plans:
            outcome = pool.wait(plan.name)
            result = "error" if outcome.status is None else outcome.status.value
            results[result] += 1
            retries += outcome.retries
            if result != "failed":
                print(f"{plan.name}: {result} {outcome.error or outcome.impairments}")
    print(f"{results['failed']} of {len(plans)} variants failed as expected, with {retries} retries")
    return int(results["failed"] != len(plans))


if __name__ == "__main__":
    sys.exit(main())

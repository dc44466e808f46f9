"""Run the bundled cluster scenarios with the harness's cluster nodes and with Debian's corosync.

python -m benchmarks.agreement.cluster_scenarios [--only wrong-port] [--at-once 8]

The harness's nodes run in the model, as with `mcast predict scenarios/cluster`. The installed corosync runs
in real-time labs, which takes twelve minutes in total with eight labs in parallel. Each row shows how many
expectations pass with each implementation. Where the verdicts differ, the expected result and corosync's
result are printed below the row.
"""

from __future__ import annotations

import argparse
import tempfile
from collections.abc import Iterator
from dataclasses import replace
from pathlib import Path

from multicast_harness._internal.analysis.verdicts.model import Status, Verdict
from multicast_harness._internal.engine.runner.pool import Pool
from multicast_harness._internal.engine.runner.predict import predict
from multicast_harness._internal.engine.runner.session import RunRequest
from multicast_harness._internal.plan.build import build
from multicast_harness._internal.plan.types.model import ExpectCluster, Plan
from multicast_harness._internal.scenario.loader import LoadedVariant, load
from multicast_harness._internal.scenario.sections.tools import CorosyncUse

FOLDER = Path(__file__).parents[2] / "scenarios" / "cluster"


def of_corosync(only: str) -> Iterator[LoadedVariant]:
    """Yield every variant whose cluster uses the harness's own corosync implementation."""
    for path in sorted(FOLDER.glob(f"{only or '*'}.scenario.yaml")):
        for variant in load(path).variants:
            uses = variant.scenario.traffic.values()
            if any(isinstance(use, CorosyncUse) and use.tool == "native" for use in uses):
                yield variant


def installed(variant: LoadedVariant) -> Plan:
    """Build a plan that runs the variant in real time with the installed corosync."""
    traffic = {
        name: use.model_copy(update={"tool": "system"}) if isinstance(use, CorosyncUse) else use
        for name, use in variant.scenario.traffic.items()
    }
    changed = variant.scenario.model_copy(update={"traffic": traffic, "speed": 1.0})
    return build(replace(variant, scenario=changed))


def of_clusters(verdicts: tuple[Verdict, ...]) -> tuple[Verdict, ...]:
    """Return only the cluster verdicts, because the installed corosync does not record each message."""
    return tuple(verdict for verdict in verdicts if isinstance(verdict.expectation, ExpectCluster))


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument("--only", default="", help="run only the scenario with this name")
    parser.add_argument("--at-once", type=int, default=8, help="number of labs to run in parallel")
    arguments, _ = parser.parse_known_args()
    variants = tuple(of_corosync(arguments.only))
    print(f"{'scenario':<55} harness  corosync")
    with tempfile.TemporaryDirectory() as folder, Pool(jobs=arguments.at_once, repeats=False) as pool:
        for number, variant in enumerate(variants):
            request = RunRequest(plan=installed(variant), backend="netns", parent=Path(folder, str(number)))
            pool.submit(str(number), request)
        for number, variant in enumerate(variants):
            plan = build(variant)
            own, other = predict(plan).outcome, pool.wait(str(number))
            if other.error is not None:
                print(f"{plan.name:<55} {other.error}")
                continue
            pairs = tuple(zip(of_clusters(own.verdicts), of_clusters(other.verdicts), strict=True))
            passed_counts = (sum(pair[at].status is Status.PASSED for pair in pairs) for at in (0, 1))
            print(
                f"{plan.name:<55} {'  '.join(f'{count} of {len(pairs)}' for count in passed_counts)}",
                flush=True,
            )
            for native, system in pairs:
                if native.status is not system.status:
                    print(f"  expected: {system.expected}\n  corosync: {system.got}", flush=True)


if __name__ == "__main__":
    main()

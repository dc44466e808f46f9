"""Time a table of predictions on one core, on all cores, and on three local Dask workers.

python -m benchmarks.speed.campaigns [--rounds 3]

Each round computes the same table with all three executors, and medians are printed. The workers share this
host's cores, so the difference between the Dask and all-cores times is Dask's overhead. Requires the
distributed package.
"""

import argparse
import statistics
import tempfile
import time
from pathlib import Path

from _mcast.engine.batch.coordinator import Batch
from _mcast.engine.batch.dask_cluster import Cluster
from _mcast.engine.runner import backends
from _mcast.scenario.loader import load
from _mcast.testing.what_if.answer import Row, answers
from _mcast.testing.what_if.question import Question, read_axes
from support.processes.dask_cluster import dask_cluster

SCENARIO = """\
scenario: no querier
source: benchmark
speed: 100
duration: 300s
network:
  switches: {sw1: {profile: juniper-ex}}
  nodes: {n: {count: 3, on: sw1}}
traffic: {totem: {group: 239.192.3.20, rate: 1/s}}
expect: [{deliver: totem, result: all}]
"""
TABLES = {
    "500 x 3 nodes": ("seed=1..500",),
    "20 x 100 nodes": ("seed=1..20", "nodes.n.count=100"),
}


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument("--rounds", type=int, default=3)
    given, _ = parser.parse_known_args()
    backends.preload(backends.MODEL)
    with (
        tempfile.TemporaryDirectory(prefix="mcast-campaigns-") as folder,
        dask_cluster(Path(folder)) as begun,
        Cluster(begun.address) as cluster,
    ):
        file = Path(folder, "no-querier.scenario.yaml")
        file.write_text(SCENARIO, encoding="utf-8")
        variant = load(file).variants[0]
        ways = {"one core": Batch(jobs=1), "all cores": Batch(), "Dask": Batch(cluster=cluster)}
        print(f"{'predictions':<16}" + "".join(f"{way:>12}" for way in ways))
        for name, axes in TABLES.items():
            question = Question(variant=variant, axes=read_axes(axes))
            list(answers(question, by=ways["Dask"]))  # warm-up: the workers import the harness
            times: dict[str, list[float]] = {way: [] for way in ways}
            tables: list[list[Row]] = []
            for _ in range(given.rounds):
                for way, campaign in ways.items():
                    began_s = time.perf_counter()
                    tables.append(list(answers(question, by=campaign)))
                    times[way].append(time.perf_counter() - began_s)
            assert all(table == tables[0] for table in tables)
            print(f"{name:<16}" + "".join(f"{statistics.median(taken):10.2f} s" for taken in times.values()))


if __name__ == "__main__":
    main()

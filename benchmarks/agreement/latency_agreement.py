"""Compare the model's latencies with those of a lab in virtual time, and with iperf in that lab.

python -m benchmarks.agreement.latency_agreement [--paths N] [--iperf N]

Each generated path has up to four switches, whose links may have a delay and a rate. A second sender adds
cross traffic, often in bursts. The lowest, the median, the 99th percentile and the highest latency of a
stream must agree to within 5% or 50 us. On the first paths that are not overloaded, iperf 2 then sends
datagrams of the same size. Its lowest one-way delay must agree in the same way, and its mean must lie between
the model's lowest and highest latency.
"""

import argparse
import re
import sys
from contextlib import chdir
from pathlib import Path
from random import Random
from statistics import mean
from tempfile import TemporaryDirectory
from typing import Any

import yaml

from _mcast.analysis.observations.history import History
from _mcast.analysis.observations.program_records import ProgramOutput
from _mcast.review.runs import observe
from _mcast.review.stored_runs import load
from multicast_harness import run_scenario
from support.scenarios.predicted import history_of, plan_of

_PERCENTILES = (0, 50, 99, 100)
_IPERF_LATENCY = re.compile(r"%\) +([\d.]+)/ *([\d.]+)/ *([\d.]+)/ *[\d.]+ ms")
"""The mean, the lowest and the highest latency in the report of an iperf server."""


def draw_path(seed: int) -> dict[str, Any]:
    """Return a scenario in which the stream "feed" and the cross traffic share the path to one receiver."""
    rng = Random(seed)
    count = rng.randint(1, 4)
    rates_mbit = [rng.choice((2, 10, 100, 1000, 10000)) for _ in range(count)]
    impairments = []
    for number, rate in enumerate(rates_mbit):
        impairment: dict[str, Any] = {"delay": rng.choice(("20us", "300us", "2ms", "40ms"))}
        if number == 0 or rng.random() < 0.6:
            impairment |= {"rate": f"{rate}Mbit/s", "queue": rng.choice((65536, 1000000))}
        impairments.append(impairment)
    burst = rng.choice((1, 5, 40, 200))
    frames_per_s = min(rng.uniform(0.3, 0.9) * min(rates_mbit) * 1e6 / 8 / 1442, 1000)
    links = [{"between": [f"sw{n}", f"sw{n + 1}"], "impair": impairments[n]} for n in range(1, count)]
    cross = {"rate": f"{frames_per_s / burst:.2f}/s", "burst": burst, "size": 1400}
    feed = {"rate": "100/s", "size": rng.choice((64, 500, 1400))}
    return {
        "scenario": f"Generated path {seed}",
        "source": "a benchmark",
        "duration": "4s",
        "speed": 1,
        "seed": seed + 1,
        "network": {
            "switches": {f"sw{n + 1}": {"profile": "unmanaged"} for n in range(count)},
            "links": links,
            "nodes": {
                "tx": {"on": "sw1"},
                "other": {"on": f"sw{rng.randint(1, count)}"},
                "rx": {"on": f"sw{count}", "impair": impairments[0], "address": "10.77.0.99"},
            },
        },
        "traffic": {
            "feed": {"group": "239.1.1.1", "senders": "tx", "receivers": "rx", **feed},
            "cross": {"group": "239.1.1.2", "senders": "other", "receivers": "rx", **cross},
        },
        "expect": [
            {"deliver": "feed", "result": {"loss": {"at_most": "99%"}}, "latency": {"at_most": "60s"}}
        ],
    }


def latencies_us(history: History) -> list[int]:
    """Return the sorted latencies of the datagrams of "feed" that have arrived."""
    flow = history.flow(1, "tx")
    return sorted(flow.delays("rx", flow.heard["rx"], 0, flow.count))


def percentiles(values: list[int]) -> list[int]:
    """Return the compared percentiles of sorted values."""
    return [values[(len(values) - 1) * percentile // 100] for percentile in _PERCENTILES]


def agrees(predicted_us: float, measured_us: float) -> bool:
    """Return whether two latencies are within 5% or 50 us of each other."""
    return abs(predicted_us - measured_us) <= max(50, 0.05 * measured_us)


def measure_with_iperf(scenario: dict[str, Any], folder: Path) -> tuple[float, ...]:
    """Return the mean, the lowest and the highest latency that iperf reports, in microseconds."""
    size = str(scenario["traffic"]["feed"]["size"])
    client = ["iperf", "-c", "10.77.0.99", "-u", "-l", size, "-b", "37pps", "-t", "3"]
    programs = {
        "server": {"on": "rx", "run": ["iperf", "-s", "-u", "-e", "-i", "1"]},
        "client": {"on": "tx", "run": ["sh", "-c", f"sleep 0.1; {' '.join(client)}; sleep 60"]},
    }
    file = folder / "iperf.scenario.yaml"
    file.write_text(yaml.safe_dump(scenario | {"programs": programs}, sort_keys=False))
    outcome = run_scenario(str(file), backend="virtual", folder=folder, allow_programs=True)
    assert outcome.folder is not None
    lines = [record.text for record in load(outcome.folder).records if isinstance(record, ProgramOutput)]
    # The first second includes the address resolution.
    reports = [
        [1000 * float(value) for value in found] for found in _IPERF_LATENCY.findall("\n".join(lines))
    ][1:3]
    means, lowest, highest = zip(*reports, strict=True)
    return mean(means), min(lowest), max(highest)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument("--paths", type=int, default=30)
    parser.add_argument("--iperf", type=int, default=5, help="the number of paths that iperf measures too")
    arguments = parser.parse_args()
    agreeing = tried = confirmed = 0
    with TemporaryDirectory() as name, chdir(name):
        for seed in range(arguments.paths):
            scenario = draw_path(seed)
            plan = plan_of(Path(name), yaml.safe_dump(scenario, sort_keys=False))
            values = latencies_us(history_of(plan))
            predicted = percentiles(values)
            measured = percentiles(latencies_us(History(observe(plan, "virtual"), plan)))
            agreeing += (is_same := all(map(agrees, predicted, measured, strict=True)))
            print(
                f"path {seed}: model {predicted} us, lab {measured} us{'' if is_same else ' DIFFERENT'}",
                flush=True,
            )
            if tried < arguments.iperf and agrees(values[0], values[len(values) // 10]):
                tried += 1
                mean_us, lowest_us, _ = measure_with_iperf(scenario, Path(name))
                confirmed += agrees(values[0], lowest_us) and values[0] - 50 <= mean_us <= values[-1] + 50
                print(
                    f"  iperf: lowest {lowest_us:.0f} us, mean {mean_us:.0f} us (model {mean(values):.0f} us)"
                )
    print(f"{agreeing} of {arguments.paths} paths agree, and iperf confirms {confirmed} of {arguments.iperf}")
    return int(agreeing < arguments.paths or confirmed < arguments.iperf)


if __name__ == "__main__":
    sys.exit(main())

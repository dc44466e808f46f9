"""Compare the speed of `tool: system` in virtual time with that of idle corosync daemons.

python -m benchmarks.speed.installed_corosync [--transports udp knet] [--messages 2] [--seconds 120]
    [--rounds 3] [--kernel VERSION_OR_FILE]...

Both cases run a healthy ring of three nodes with the same corosync.conf, alternately. The
idle daemons are started with `open_lab`. They have no clients, and send no messages. Repeat --kernel to
compare several kernels, which also alternate.

The start-up covers the first 10 s, without the kernel's boot. The speed is that of the following --seconds;
for `tool: system`, it comes from the difference between two runs. CPU time is that of the kernel and its
programs, and depends less on the host's load than wall-clock time. A stop is a switch from a guest program to
the guest kernel, usually for a system call. The number of stops hardly depends on the host. The cost of a
stop is the CPU time divided by that number, so it includes the work of the programs. Medians are printed.
"""

import argparse
import os
import statistics
import sys
import tempfile
import time
from collections import defaultdict
from contextlib import suppress
from itertools import product
from pathlib import Path
from typing import NamedTuple

from _mcast.engine.common.corosync_config import configuration
from _mcast.engine.kernels import cache
from _mcast.plan.build import build_all
from _mcast.plan.workloads.corosync_paths import CONFIG_FILE
from multicast_harness import HostError, open_lab, run_scenario

STARTUP_S = 10
HEADER = (
    f"{'':<18} {'speed (CPU)':>11} {'(wall)':>7} {'stops/s':>8} {'us/stop':>8} "
    f"{'start-up (CPU)':>15} {'(wall)':>7}  kernel"
)
SCENARIO = """\
scenario: A healthy ring
source: benchmark
duration: {seconds}s
network:
  switches: {{sw1: {{profile: linux-bridge, snooping: off}}}}
  nodes: {{n: {{count: 3, on: sw1}}}}
traffic:
  ring: {{corosync: all, transport: {transport}, tool: system, messages: {messages}/s}}
expect:
  - {{cluster: ring, at: {seconds}s, ring: whole, quorate: all, since: 8s, new_rings: 0}}
"""


class Cost(NamedTuple):
    wall_s: float
    cpu_s: float
    stops: float


def read_counters() -> Cost:
    """Return the time, and the CPU time and stops of the guest kernels that this process has started."""
    processes = {}
    for path in Path("/proc").glob("[0-9]*/stat"):
        with suppress(OSError):
            name, _, rest = path.read_text().rpartition(")")
            processes[int(path.parent.name)] = (name.partition("(")[2], rest.split())
    own = str(os.getpid())
    kernels = [pid for pid, (name, fields) in processes.items() if name == "linux" and fields[1] == own]
    ticks = sum(sum(map(int, fields[11:15])) for _, fields in processes.values() if int(fields[2]) in kernels)
    stops = 0
    for kernel in kernels:
        for line in Path(f"/proc/{kernel}/status").read_text().splitlines():
            if "ctxt_switches" in line:
                stops += int(line.split()[1])
    return Cost(time.monotonic(), ticks / os.sysconf("SC_CLK_TCK"), stops)


def subtract(after: Cost, before: Cost) -> Cost:
    return Cost(*(a - b for a, b in zip(after, before, strict=True)))


def write_scenario(folder: Path, ring: dict[str, object], seconds: int) -> Path:
    file = folder / "ring.scenario.yaml"
    file.write_text(SCENARIO.format(seconds=seconds, **ring), encoding="utf-8")
    return file


def measure_tool(backend: str, folder: Path, ring: dict[str, object], seconds: int) -> tuple[Cost, Cost]:
    """Return the cost of the start-up, and the additional cost of a run that lasts ``seconds`` longer."""
    costs = []
    for duration in (STARTUP_S, STARTUP_S + seconds):
        file = write_scenario(folder, ring, duration)
        before = read_counters()
        outcome = run_scenario(file, backend=backend, folder=folder)
        costs.append(subtract(read_counters(), before))
        if outcome.exit_code:
            raise SystemExit(f"the ring was not healthy: {outcome.error or outcome.verdicts[0].got}")
    return costs[0], subtract(costs[1], costs[0])


def measure_idle_daemons(
    backend: str, folder: Path, ring: dict[str, object], seconds: int
) -> tuple[Cost, Cost]:
    """Return the cost of the start-up, and the cost of the following ``seconds``."""
    file = write_scenario(folder, ring, STARTUP_S)
    (plan,) = build_all(file)
    files = {CONFIG_FILE: configuration(plan.tools[0], tuple(host.address for host in plan.hosts))}
    before = read_counters()
    with open_lab(file, backend=backend, folder=folder) as lab:
        daemons = [
            node.start("corosync", "-f", files=files, private=["/var/lib/corosync"])
            for node in lab.nodes.values()
        ]
        lab.sleep(STARTUP_S)
        for daemon in daemons:
            daemon.wait_for(r"Members\[3\]", within=0.1)
        started = read_counters()
        lab.sleep(seconds)
        return subtract(started, before), subtract(read_counters(), started)


def median(costs: tuple[Cost, ...]) -> Cost:
    return Cost(*map(statistics.median, zip(*costs, strict=True)))


def format_statistics(rounds: list[tuple[Cost, Cost]], seconds: int) -> str:
    """Format the medians of one case as the numeric columns of ``HEADER``."""
    startup, extra = map(median, zip(*rounds, strict=True))
    return (
        f"{seconds / extra.cpu_s:>10.1f}x {seconds / extra.wall_s:>6.1f}x "
        f"{extra.stops / seconds:>8.0f} {extra.cpu_s / extra.stops * 1e6:>8.1f} "
        f"{startup.cpu_s:>13.2f} s {startup.wall_s:>5.2f} s"
    )


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument("--transports", nargs="+", default=["udp", "udpu", "knet"])
    parser.add_argument("--messages", type=float, default=2, help="the messages per second of tool: system")
    parser.add_argument("--seconds", type=int, default=120)
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--kernel", action="append", help="kernel version or file (default: the newest)")
    options = parser.parse_args()
    cases = {"tool: system": measure_tool, "idle daemons": measure_idle_daemons}
    rings = [{"transport": transport, "messages": options.messages} for transport in options.transports]
    with tempfile.TemporaryDirectory() as name:
        folder = Path(name)
        try:
            kernels = [cache.find(wanted) for wanted in options.kernel or [""]]
            releases = {f"virtual:{kernel}": cache.release(kernel) for kernel in kernels}
            for measure, backend in product(cases.values(), releases):
                measure(backend, folder, rings[0], 1)  # boot the kernels, and fill their caches
        except HostError as error:
            print(f"skipped: {error}")
            return 0
        print(HEADER)
        for ring in rings:
            results: dict[tuple[str, str], list[tuple[Cost, Cost]]] = defaultdict(list)
            for _ in range(options.rounds):
                for case, backend in product(cases, releases):
                    results[case, backend].append(cases[case](backend, folder, ring, options.seconds))
            for (case, backend), rounds in results.items():
                statistics_text = format_statistics(rounds, options.seconds)
                print(f"{ring['transport']:<5}{case:<13} {statistics_text}  {releases[backend]}", flush=True)
    return 0


if __name__ == "__main__":
    sys.exit(main())

"""Compare ring formation time and resource use for the harness's cluster nodes and Debian's corosync.

python -m benchmarks.speed.cluster [--nodes 3,8,16,32] [--transports udp,udpu,knet] [--messages 5/s]
    [--size 200]

Both run in real time in the same lab: a kernel bridge without snooping, and one namespace per node. Nodes
start 0.25 s apart, because corosync aborts if many instances start at once. The application on each node
sends messages to all other nodes. The harness does not implement kronosnet.

"formed" is the time from the last node's start until every node reports a complete ring, or "none" if that
did not happen in time. "sent" and "received" are packets and kilobytes per second, taken from the kernel's
counters for a node's interface, which match the counters for its switch port. "busy" is the CPU utilisation
across all cores.
"""

import argparse
import multiprocessing
import tempfile
from dataclasses import dataclass, field
from pathlib import Path

from _mcast.analysis.observations.model import ClusterFormed, Record
from _mcast.engine.common.base import Options
from _mcast.engine.netns.lab import Lab
from _mcast.engine.netns.linux.tools import find_tool
from _mcast.engine.netns.linux.userns import isolate
from _mcast.plan.build import build
from _mcast.plan.types.model import Plan
from _mcast.scenario.loader import load

SCENARIO = """\
scenario: a ring
source: benchmark
speed: 1
duration: {duration}s
network:
  switches: {{sw1: {{profile: linux-bridge, snooping: off}}}}
  nodes: {{n: {{count: {nodes}, on: sw1}}}}
traffic:
  ring:
    corosync: all
    transport: {transport}
    tool: {tool}
    messages: {messages}
    size: {size}
    starts: {{{starts}}}
expect:
  - {{cluster: ring, at: {duration}s, ring: whole}}
"""
APART_S = 0.25
FORMS_WITHIN_S, AND_FOR_EACH_NODE_S = 5.0, 1.0
COUNTERS = {"received": 1, "packets received": 2, "sent": 9, "packets sent": 10}
"""The column index of each counter in /proc/net/dev."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Case:
    """The parameters for one row of the result table."""

    nodes: int
    transport: str
    tool: str
    messages: str
    size: int
    seconds: float

    @property
    def last_start_s(self) -> float:
        """The start time of the last node."""
        return (self.nodes - 1) * APART_S


@dataclass(slots=True)
class Watch:
    """A record consumer that stores when each node first reports a complete ring."""

    nodes: int
    last_start_s: float
    whole: dict[str, float] = field(default_factory=dict)

    def __call__(self, record: Record) -> None:
        if isinstance(record, ClusterFormed) and len(record.members) == self.nodes:
            self.whole.setdefault(record.host, record.at_s)

    def formed(self) -> str:
        """Format the time from the last node's start until all nodes report a complete ring."""
        if len(self.whole) < self.nodes:
            return "none"
        return f"{max(self.whole.values()) - self.last_start_s:.2f}"


def plan_of(case: Case) -> Plan:
    starts = ", ".join(f"n{number}: {(number - 1) * APART_S}s" for number in range(2, case.nodes + 1))
    text = SCENARIO.format(
        nodes=case.nodes,
        transport=case.transport,
        tool=case.tool,
        messages=case.messages,
        size=case.size,
        starts=starts,
        duration=case.last_start_s + FORMS_WITHIN_S + AND_FOR_EACH_NODE_S * case.nodes + case.seconds,
    )
    with tempfile.TemporaryDirectory() as folder:
        path = Path(folder) / "ring.scenario.yaml"
        path.write_text(text, encoding="utf-8")
        return build(load(path).variants[0])


def cpu_ticks() -> tuple[int, int]:
    """Return the busy and the total CPU ticks of all cores (proc_stat(5))."""
    fields = Path("/proc/stat").read_text(encoding="ascii").split()[1:9]
    ticks = [int(field) for field in fields]
    idle, iowait = ticks[3:5]
    return sum(ticks) - idle - iowait, sum(ticks)


class CountedLab(Lab):
    """A lab that measures interface traffic and CPU utilisation from ``from_s`` to the end of the run."""

    def __init__(self, plan: Plan, folder: Path, watch: Watch, from_s: float) -> None:
        super().__init__(plan, Options(folder=folder), watch)
        self._from_s = from_s
        self._ticks_before = cpu_ticks()
        self._before = dict.fromkeys(COUNTERS, 0)
        self.passed = dict.fromkeys(COUNTERS, 0)
        """The interface counters, summed over all nodes."""
        self.busy = 0.0

    def run_timeline(self) -> None:
        self._loop.call_at(self._clock.real(self._from_s), self._begin)
        super().run_timeline()
        self._end()

    def _begin(self) -> None:
        self._ticks_before = cpu_ticks()
        self._before = self._counters()

    def _end(self) -> None:
        busy, total = cpu_ticks()
        busy_before, total_before = self._ticks_before
        self.busy = (busy - busy_before) / (total - total_before)
        self.passed = {name: count - self._before[name] for name, count in self._counters().items()}

    def _counters(self) -> dict[str, int]:
        found = dict.fromkeys(COUNTERS, 0)
        for host in self._plan.hosts:
            with self._devices.enter_host(host.name):
                lines = Path("/proc/thread-self/net/dev").read_text(encoding="ascii").splitlines()
            fields = next(line.split() for line in lines if line.split()[0] == "eth0:")
            for name, column in COUNTERS.items():
                found[name] += int(fields[column])
        return found


def measure(case: Case) -> None:
    """Run one cluster and print its row of the table."""
    isolate()
    plan = plan_of(case)
    watch = Watch(nodes=case.nodes, last_start_s=case.last_start_s)
    from_s = plan.duration_s - case.seconds
    with tempfile.TemporaryDirectory() as folder, CountedLab(plan, Path(folder), watch, from_s) as lab:
        lab.build()
        lab.settle()
        lab.run_timeline()
    rates = {name: count / case.nodes / case.seconds for name, count in lab.passed.items()}
    program = "corosync" if case.tool == "system" else "harness"
    print(
        f"{case.transport:>9} {case.nodes:>5} {program:>9} {watch.formed():>8} "
        f"{rates['packets sent']:>6.0f} {rates['sent'] / 1000:>6.1f} "
        f"{rates['packets received']:>8.0f} {rates['received'] / 1000:>6.1f} {lab.busy:>5.0%}",
        flush=True,
    )


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument("--nodes", default="3,8,16,32", help="comma-separated node counts")
    parser.add_argument("--transports", default="udp,udpu,knet")
    parser.add_argument("--seconds", type=float, default=10.0, help="measurement time per case")
    parser.add_argument("--messages", default="5/s", help="message rate of each node's application")
    parser.add_argument("--size", type=int, default=200, help="message size in bytes")
    arguments, _ = parser.parse_known_args()
    tools = ["native", "system"] if find_tool("corosync") else ["native"]
    print("transport nodes   program formed s   sent   kB/s received   kB/s  busy")
    for transport in arguments.transports.split(","):
        for nodes in map(int, arguments.nodes.split(",")):
            for tool in tools if transport != "knet" else tools[1:]:
                case = Case(
                    nodes=nodes,
                    transport=transport,
                    tool=tool,
                    messages=arguments.messages,
                    size=arguments.size,
                    seconds=arguments.seconds,
                )
                # Fork for each lab, because a lab moves its process into new namespaces.
                process = multiprocessing.get_context("fork").Process(target=measure, args=(case,))
                process.start()
                process.join()


if __name__ == "__main__":
    main()

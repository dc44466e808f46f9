"""Compare the built-in cluster node with the installed corosync when its address or port is unusable.

python -m benchmarks.agreement.cluster_start_up [--backend netns] [--at-once 4] [--keep FOLDER] [PATTERN ...]

Each case combines a condition on the second of two nodes with a transport, and runs in a lab with both
programs. The condition begins before corosync starts or while it runs, and ends later. The members and the
quorum of both nodes are compared just before the condition ends, and at the end of the run. A case that
differs is acceptable only if the built-in run has an assumption about the node's address.

A PATTERN such as "start-*-udpu" selects cases. With --keep, the runs of corosync are stored and reused.
The exit code is 1 if a case differs without an assumption.
"""

import argparse
import multiprocessing
import shutil
import sys
import tempfile
from collections.abc import Iterator
from dataclasses import dataclass
from fnmatch import fnmatch
from pathlib import Path

import yaml

from _mcast.analysis.observations.record import read
from _mcast.engine.runner.outcome import Outcome
from _mcast.engine.runner.request import RunRequest
from _mcast.engine.runner.session import run_plan
from _mcast.plan.build import build
from _mcast.scenario.loader import load
from benchmarks.agreement.cluster_agreement_cases.comparison import trace
from benchmarks.agreement.cluster_agreement_cases.generator import TRANSPORTS

_NODES = ("n1", "n2")
_ADDRESS, _ADDRESS6, _SECOND = "10.50.0.2/24 dev eth0", "fd00:50::2/64 dev eth0", "10.51.0.2/24 dev eth1"
_ROUTE = "10.50.0.0/24 dev eth0"
_BEGIN_S, _START_S, _RECOVERY_S = 6.0, 7.0, 14.0

Step = dict[str, object]


def _commands(*commands: str) -> Step:
    return {"linux": {"node": "n2", "commands": list(commands)}}


@dataclass(frozen=True, slots=True, kw_only=True)
class Condition:
    """The steps that begin and end a condition, and the settings that it needs."""

    begin: Step
    end: Step
    duration_s: float = 12.0
    version: int = 4
    links: tuple[str, ...] = ("eth0",)
    only_at_start: bool = False


def _missing(address: str, *, duration_s: float = 12.0, links: tuple[str, ...] = ("eth0",)) -> Condition:
    begin, end = _commands(f"ip address del {address}"), _commands(f"ip address add {address}")
    return Condition(begin=begin, end=end, duration_s=duration_s, links=links)


def _occupied(duration_s: float, port: int = 5405, links: tuple[str, ...] = ("eth0",)) -> Condition:
    """Return the condition that the socket of a VXLAN device occupies a port."""
    begin = _commands(f"ip link add vx0 up type vxlan id 1 dstport {port}")
    end = _commands("ip link del vx0")
    return Condition(begin=begin, end=end, duration_s=duration_s, links=links, only_at_start=True)


def _tentative(duration_s: float) -> Condition:
    """Return the condition that duplicate address detection does not finish for some time."""
    begin = _commands(
        f"ip address del {_ADDRESS6}",
        "sysctl -w net.ipv6.conf.eth0.accept_dad=1 net.ipv6.conf.eth0.dad_transmits=60",
        f"ip address add {_ADDRESS6}",
    )
    end = _commands(f"ip address del {_ADDRESS6}", f"ip address add {_ADDRESS6} nodad")
    return Condition(begin=begin, end=end, duration_s=duration_s, version=6, only_at_start=True)


CONDITIONS = {
    "address": _missing(_ADDRESS),
    "brief-address": _missing(_ADDRESS, duration_s=2.0),
    "address6": Condition(
        begin=_commands(f"ip address del {_ADDRESS6}"),
        end=_commands(f"ip address add {_ADDRESS6} nodad"),
        version=6,
    ),
    "other-address": Condition(
        begin=_commands(f"ip address del {_ADDRESS}", "ip address add 10.50.0.9/24 dev eth0"),
        end=_commands("ip address del 10.50.0.9/24 dev eth0", f"ip address add {_ADDRESS}"),
    ),
    "interface-down": Condition(
        begin=_commands("ip link set eth0 down"), end=_commands("ip link set eth0 up")
    ),
    "carrier": Condition(begin={"link_down": ["n2", "sw1"]}, end={"link_up": ["n2", "sw1"]}),
    "route": Condition(begin=_commands("ip route flush dev eth0"), end=_commands(f"ip route add {_ROUTE}")),
    "port": _occupied(12.0),
    "brief-port": _occupied(4.0),
    "tentative": _tentative(12.0),
    "brief-tentative": _tentative(4.0),
    "first-link": _missing(_ADDRESS, links=("eth0", "eth1")),
    "second-link": _missing(_SECOND, links=("eth0", "eth1")),
    "second-port": _occupied(12.0, 5406, ("eth0", "eth1")),
}


@dataclass(frozen=True, slots=True, kw_only=True)
class Case:
    """A condition that begins before corosync starts, or while it runs."""

    condition: Condition
    transport: str
    at_start: bool

    @property
    def checks_s(self) -> tuple[float, ...]:
        """The times at which the runs are compared. A brief condition is compared only afterwards."""
        ends_s = _BEGIN_S + self.condition.duration_s
        return (ends_s - 0.1, ends_s + _RECOVERY_S)[self.condition.duration_s < 10 :]

    def scenario(self, tool: str) -> dict[str, object]:
        condition, nodes = self.condition, {}
        for number, node in enumerate(_NODES, 1):
            first = {"on": "sw1", "address": f"10.50.0.{number}/24", "address6": f"fd00:50::{number}"}
            nics = {"eth0": first, "eth1": {"on": "sw2", "address": f"10.51.0.{number}/24"}}
            nodes[node] = {"nics": {name: nics[name] for name in condition.links}}
        ring: dict[str, object] = {"corosync": list(_NODES), "transport": self.transport, "tool": tool}
        ring |= {"version": condition.version, "links": list(condition.links)}
        timeline = [{"at": f"{_BEGIN_S}s", **condition.begin}]
        if self.at_start:
            timeline.insert(0, {"at": "0s", "stop_corosync": "n2"})
            timeline.append({"at": f"{_START_S}s", "start_corosync": "n2"})
        timeline.append({"at": f"{_BEGIN_S + condition.duration_s}s", **condition.end})
        switches = {name: {"profile": "unmanaged"} for name in ("sw1", "sw2")[: len(condition.links)]}
        return {
            "scenario": "A cluster node cannot use its address or port",
            "duration": f"{self.checks_s[-1] + 1}s",
            "network": {"subnet6": "fd00:50::/64", "switches": switches, "nodes": nodes},
            "traffic": {"ring": ring},
            "timeline": timeline,
            "expect": [{"cluster": "ring", "at": f"{self.checks_s[-1]}s", "ring": "whole"}],
        }


def _generate() -> Iterator[tuple[str, Case]]:
    for name, condition in CONDITIONS.items():
        for transport in TRANSPORTS if len(condition.links) == 1 else ("knet",):
            yield f"start-{name}-{transport}", Case(condition=condition, transport=transport, at_start=True)
            if not condition.only_at_start:
                case = Case(condition=condition, transport=transport, at_start=False)
                yield f"running-{name}-{transport}", case


CASES = dict(_generate())


def run(case: Case, tool: str, folder: Path, backend: str) -> Outcome:
    """Run a case in a lab. Raises HarnessError if the run does not finish."""
    path = folder / f"{tool}.scenario.yaml"
    path.write_text(yaml.safe_dump(case.scenario(tool), sort_keys=False), encoding="utf-8")
    outcome = run_plan(RunRequest(plan=build(load(path).variants[0]), backend=backend, parent=folder))
    if outcome.error is not None:
        raise outcome.error
    return outcome


def states(case: Case, run_folder: Path) -> list[dict[str, str]]:
    """Return the members and the quorum of both nodes at each time of comparison."""
    found = trace(read(run_folder), _NODES, case.checks_s[-1])
    return [{signal: found.value(signal, at_s) for signal in found.signals} for at_s in case.checks_s]


def _describe(found: list[dict[str, str]]) -> str:
    return ", then ".join(f"[{state['n1 members']}] [{state['n2 members']}]" for state in found)


def _observe(job: tuple[str, str, Path, str]) -> tuple[list[dict[str, str]], bool]:
    """Return the states of a run, and whether its result has an assumption about the node's address."""
    name, tool, parent, backend = job
    case, stored = CASES[name], parent / name / "corosync"
    stored.parent.mkdir(parents=True, exist_ok=True)
    if tool == "system":
        if not stored.exists():
            shutil.move(run(case, tool, stored.parent, backend).folder, stored)
        return states(case, stored), False
    outcome = run(case, tool, stored.parent, backend)
    return states(case, outcome.folder), has_address_assumption(outcome)


def has_address_assumption(outcome: Outcome) -> bool:
    return any(("subject", "other-address") in found.parameters for found in outcome.assumptions)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument("patterns", nargs="*", default=["*"])
    parser.add_argument("--backend", default="netns")
    parser.add_argument("--at-once", type=int, default=4)
    parser.add_argument("--keep", type=Path)
    arguments = parser.parse_args()
    names = [name for name in CASES if any(fnmatch(name, pattern) for pattern in arguments.patterns)]
    results = []
    # Use a new process for each lab, because a lab moves its process into new namespaces.
    pool = multiprocessing.get_context("fork").Pool(arguments.at_once, maxtasksperchild=1)
    with tempfile.TemporaryDirectory() as temporary, pool:
        parent = arguments.keep or Path(temporary)
        jobs = [(name, tool, parent, arguments.backend) for name in names for tool in ("system", "native")]
        observed = pool.imap(_observe, jobs)
        for name in names:
            (real, _), (built_in, is_assumed) = next(observed), next(observed)
            results.append(("agrees" if real == built_in else "differs") + " with an assumption" * is_assumed)
            other = "" if real == built_in else f"; built-in: {_describe(built_in)}"
            print(f"{name:30} {results[-1]}; corosync: {_describe(real)}{other}", flush=True)
    print("; ".join(f"{result}: {results.count(result)}" for result in sorted(set(results))))
    return int("differs" in results)


if __name__ == "__main__":
    sys.exit(main())

"""Plans with probe tools, written by hand, and their runs in labs."""

import json
import textwrap
from dataclasses import replace

from _mcast.engine.runner.pool import Pool
from _mcast.engine.runner.request import RunRequest
from _mcast.plan.build import build_all
from _mcast.plan.workloads.omping import PlanOmping
from _mcast.plan.workloads.ssmping import PlanAsmping
from support.scenarios.probe_tools import probe_tool

NODES = """\
scenario: probes
source: made up
speed: {speed}
duration: {duration}
network:
  switches: {{sw1: {{{switch}}}}}
  nodes:
    n1: {{on: sw1}}
    n2: {{on: sw1}}
    n3: {{on: sw1{n3}}}
traffic:
  one: {{group: 239.192.0.1, port: 5405, senders: n1, receivers: n2, rate: 1/s}}
timeline: [{steps}]
expect:
  - {{deliver: one, result: all, until: 1s}}
"""
FLOODS = "profile: class-b, snooping: off"
SNOOPS = "profile: class-c"


def tool(kind=PlanOmping, **changes):
    return probe_tool(kind, **changes)


def plan_with(folder, *tools, speed=1, duration="10s", switch=FLOODS, steps="", n3=""):
    """Three nodes at one switch, with these tools."""
    path = folder / "probes.scenario.yaml"
    text = NODES.format(speed=speed, duration=duration, switch=switch, steps=steps, n3=n3)
    path.write_text(textwrap.dedent(text), encoding="utf-8")
    (plan,) = build_all(path)
    return replace(plan, tools=tools)


class Run:
    """One run with tools, and its records."""

    def __init__(self, folder, *tools, backend="netns", **more):
        plan = plan_with(folder, *tools, **more)
        with Pool(jobs=1) as pool:
            pool.submit("one", RunRequest(plan=plan, backend=backend, parent=folder / "runs"))
            self.outcome = pool.wait("one")
        assert self.outcome.error is None, self.outcome.error
        lines = (self.outcome.folder / "run.jsonl").read_text(encoding="utf-8").splitlines()
        self.records = [json.loads(line) for line in lines]

    def of(self, kind, **wanted):
        return [
            record
            for record in self.records
            if record["t"] == kind and all(record.get(key) == value for key, value in wanted.items())
        ]

    def figures(self, cast):
        """By host and peer: what was sent and received."""
        found = self.of("tool-figures", cast=cast)
        return {(one["host"], one["peer"]): (one["sent"], one["received"]) for one in found}


def asmping(made, number, host, server, kind=PlanAsmping, **changes):
    settings = {
        "name": f"{made.value}-{number}",
        "number": number,
        "made": made,
        "hosts": (host,),
        "server": server,
        "count": 4,
    }
    return tool(kind, **(settings | changes))

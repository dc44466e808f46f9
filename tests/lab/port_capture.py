"""Run a scenario with the nodes n1 and n2 on the switch sw1, and capture the frames at the port of n2."""

import json
import textwrap
from ipaddress import ip_address

from _mcast.analysis.verdicts.model import Status
from _mcast.engine.runner.pool import Pool
from _mcast.engine.runner.request import RunRequest
from _mcast.net.protocols.dialect import read
from _mcast.net.wire import pcap
from _mcast.plan.build import build_all


class SeenRun:
    """A lab run that passed. ``said`` contains the IGMP and MLD messages in the captured ``frames``.

    ``late_s`` is the longest scheduling delay that the lab recorded, in scenario seconds.
    """

    def __init__(self, folder, text):
        path = folder / "hosts.scenario.yaml"
        path.write_text(textwrap.dedent(text), encoding="utf-8")
        (plan,) = build_all(path)
        with Pool(jobs=1) as pool:
            captures = (("sw1", "p2"),)
            pool.submit(
                "one", RunRequest(plan=plan, backend="netns", parent=folder / "runs", captures=captures)
            )
            self.outcome = pool.wait("one")
        assert self.outcome.error is None, self.outcome.error
        got = [(one.expected, one.got) for one in self.outcome.verdicts]
        assert self.outcome.status is Status.PASSED, (got, self.outcome.impairments)
        lines = (self.outcome.folder / "run.jsonl").read_text(encoding="utf-8").splitlines()
        self.records = [json.loads(line) for line in lines]
        self.late_s = max(record.get("late_s", 0.0) for record in self.records)
        with (self.outcome.folder / "sw1-p2.pcap").open("rb") as file:
            self.frames = [captured.frame for captured in pcap.read(file)]
        self.said = [found[1] for frame in self.frames if (found := read(frame)) is not None]

    def of(self, address):
        """What one address said."""
        return [one for one in self.said if one.source == ip_address(address)]

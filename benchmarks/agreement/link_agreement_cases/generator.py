"""Combine a network, a timeline and a cluster into a case, and write its scenario."""

import itertools
import json
from dataclasses import dataclass
from random import Random
from typing import Any

import yaml

from .faults import SEND_INTERVAL_S, Phase, generate_phases
from .networks import HOST, Network, describe_network, generate_network

PATHS = tuple(itertools.product(("from", "to"), ("multicast", "unicast")))
"""The directions relative to the bonded host, each with both types of traffic."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Case:
    """Everything that the three forms of a seed have in common."""

    seed: int
    network: Network
    phases: tuple[Phase, ...]
    cluster: dict[str, Any] | None

    @property
    def end_s(self) -> int:
        """Return the end of the last phase."""
        return self.phases[-1].end_s

    @property
    def title(self) -> str:
        """Return a summary of the case in one line."""
        network = self.network
        parts = [network.mode, *(f"{option} {value}" for option, value in network.options.items())]
        if network.is_mlag:
            parts.append("MLAG")
        if network.port_delay_s:
            parts.append(f"ports block for {network.port_delay_s} s")
        if network.has_snooping:
            parts.append("snooping")
        if self.cluster:
            parts.append(f"{self.cluster['transport']} with {self.cluster['fencing']}")
        actions = [next(iter(phase.step)) for phase in self.phases[1:]]
        return f"{', '.join(parts)}; {', '.join(actions)}"


def _generate_cluster(rng: Random) -> dict[str, Any]:
    cluster: dict[str, Any] = {
        "corosync": [HOST, "n1", "n2"],
        "transport": rng.choice(("knet", "knet", "udpu", "udp")),
        "messages": "1/s",
        "fencing": rng.choice(("pacemaker", "sbd", "proxmox")),
    }
    if rng.random() < 0.3:
        cluster |= {"corosync": [HOST, "n1"], "two_node": True}
    return cluster


def generate(seed: int) -> Case:
    """Return the case of a seed."""
    rng = Random(seed)
    network = generate_network(rng)
    cluster = _generate_cluster(rng) if rng.random() < 0.35 else None
    phases = generate_phases(rng, network, has_cluster=cluster is not None)
    return Case(seed=seed, network=network, phases=tuple(phases), cluster=cluster)


def _describe_expectations(case: Case) -> list[dict[str, Any]]:
    """Return the expectations of a healthy network: first fencing, then the ``PATHS`` of each window."""
    expectations: list[dict[str, Any]] = []
    if case.cluster:
        expectations.append({"cluster": "ring", "at": f"{case.end_s}s", "fenced": "none"})
    for phase in case.phases:
        if phase.window_s is None:
            continue
        from_s, until_s = phase.window_s
        for direction, cast in PATHS:
            selector = "senders" if direction == "from" else "to"
            window = {"from": f"{from_s:g}s", "until": f"{until_s:g}s"}
            expectations.append({"deliver": "mesh", selector: HOST, "by": cast, **window, "result": "all"})
    return expectations


def format_scenario(case: Case, *, with_commands: bool) -> str:
    """Return the scenario file in which the host has ``linux`` commands, or else a ``bond``."""
    mesh = {"mesh": [HOST, *case.network.peers], "group": "239.1.1.1", "interval": f"{SEND_INTERVAL_S}s"}
    traffic = {"mesh": mesh}
    if case.cluster:
        traffic["ring"] = case.cluster
    scenario = {
        "scenario": case.title,
        "source": f"seed {case.seed} of the link benchmark",
        "seed": case.seed,
        "duration": f"{case.end_s + 1}s",
        "network": describe_network(case.network, with_commands=with_commands),
        "traffic": traffic,
        "timeline": [{"at": f"{phase.start_s}s", **phase.step} for phase in case.phases[1:]],
        "expect": _describe_expectations(case),
    }
    # The copy shares no mappings, so the file has no YAML anchors.
    unshared = json.loads(json.dumps(scenario))
    return yaml.safe_dump(unshared, sort_keys=False, default_flow_style=None, width=120)

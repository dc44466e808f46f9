"""Checks that a fix does not harm the VLANs in which the scenario has no hosts.

Each of those VLANs gets a few probe hosts that send multicast to each other, before and after the fix. The
usual harm comes from a new querier: a Linux bridge that receives a query in one VLAN stops flooding in all of
them.
"""

from __future__ import annotations

import json
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass
from itertools import chain

from multicast_harness.engine.batch.coordinator import Batch
from multicast_harness.engine.runner.predict import Prediction
from multicast_harness.plan.build import build
from multicast_harness.plan.types.model import Plan
from multicast_harness.scenario.loader import LoadedVariant
from multicast_harness.scenario.network import Network
from multicast_harness.workflows.fix.model import CandidateChange, Change, Risk

_DURATION = "600s"
"""Long enough for memberships and router ports to expire."""
_MAX_DEVICES = 4
"""The number of bridges, and of switches, that get a probe host in each VLAN."""

_Loss = tuple[int, str, str]
"""The index of an expectation, and a sender and a receiver that lose traffic."""
_Apply = Callable[[LoadedVariant, Sequence[CandidateChange]], LoadedVariant]


@dataclass(frozen=True, slots=True, kw_only=True)
class OtherVlans:
    """Compares multicast delivery in the other VLANs. ``apply`` applies changes to the variant."""

    variant: LoadedVariant
    plan: Plan
    batch: Batch
    apply: _Apply

    def harmed_by(self, changes: Sequence[CandidateChange]) -> tuple[int, ...]:
        """Return the VLANs in which the changes make a pair of hosts lose traffic. Raises HarnessError."""
        changed = {str(place[2]) for change in changes for place, _ in change.changes if len(place) > 2}
        probes = _probes(self.variant.scenario.network, self.plan, changed)
        if not probes:
            return ()
        workload = _workload(probes, _free_addresses(self.variant.scenario.network, self.plan))
        before, after = (
            self.batch.answer(lost_pairs, build(self.apply(self.variant, (*applied, workload))))
            for applied in ((), changes)
        )
        vlans = tuple(probes)
        return tuple(sorted({vlans[index] for index, _, _ in after - before}))


def lost_pairs(prediction: Prediction) -> frozenset[_Loss]:
    """Return the pairs of hosts that violate a delivery expectation. Raises the error of the prediction."""
    if prediction.outcome.error is not None:
        raise prediction.outcome.error
    return frozenset(
        (index, sender, receiver)
        for index, verdict in enumerate(prediction.outcome.verdicts)
        for sender, receiver in (verdict.matrix.wrong if verdict.matrix is not None else ())
    )


def _probes(network: Network, plan: Plan, changed: set[str]) -> dict[int, list[str]]:
    """Return the devices that get a probe host in each VLAN, preferring the devices in ``changed``."""
    in_use = {plan.switch(host.switch).vlan for host in plan.hosts}
    devices: dict[int, list[str]] = {}
    for entries in (network.bridges, network.switches):
        carriers: dict[int, list[str]] = {}
        for name, entry in sorted(entries.items(), key=lambda item: item[0] not in changed):
            names = [name] if entry.count is None else [f"{name}{index + 1}" for index in range(entry.count)]
            for vlan, settings in (entry.vlans or {}).items():
                if vlan not in in_use and settings.private is None:
                    carriers.setdefault(vlan, []).extend(names)
        for vlan, names in carriers.items():
            devices.setdefault(vlan, []).extend(names[:_MAX_DEVICES])
    return {vlan: names if len(names) > 1 else names * 2 for vlan, names in sorted(devices.items())}


def _free_addresses(network: Network, plan: Plan) -> Iterator[str]:
    """Yield the unused addresses of the subnet, starting in its middle, where devices rarely are."""
    used = {host.address for host in plan.hosts} | {switch.address for switch in plan.switches}
    size = network.subnet.num_addresses
    for index in chain(range(size // 2, size - 1), range(1, size // 2)):
        if network.subnet[index] not in used:
            yield str(network.subnet[index])


def _workload(probes: dict[int, list[str]], addresses: Iterator[str]) -> CandidateChange:
    """Return the change that adds the probe hosts and replaces the scenario's traffic with theirs."""
    hosts = {vlan: [f"probe-{vlan}-{index}" for index in range(len(on))] for vlan, on in probes.items()}
    nodes: list[Change] = [
        (
            ("network", "nodes", host),
            json.dumps({"on": device, "vlan": vlan, "address": next(addresses, None)}),
        )
        for vlan, devices in probes.items()
        for host, device in zip(hosts[vlan], devices, strict=True)
    ]
    traffic = {
        f"vlan{vlan}": {
            "group": f"239.193.{vlan >> 8}.{vlan & 255}",
            "rate": "6/m",
            "senders": names,
            "receivers": names,
        }
        for vlan, names in hosts.items()
    }
    expect = [{"deliver": name, "result": "all"} for name in traffic]
    sections = {"traffic": traffic, "timeline": [], "expect": expect, "duration": _DURATION}
    replaced = (((key,), json.dumps(value)) for key, value in sections.items())
    return CandidateChange(text="probe the other VLANs", risk=Risk.NONE, changes=(*nodes, *replaced))

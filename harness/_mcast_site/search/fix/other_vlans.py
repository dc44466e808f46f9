"""Check that a fix does not harm the VLANs in which the scenario has no hosts.

A few probe hosts are added to each such VLAN, and their multicast delivery is compared before and after the
fix. The usual cause of harm is a new querier, because a Linux bridge that receives a query in one VLAN stops
flooding in all VLANs.
"""

import json
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass
from itertools import chain

from _mcast.engine.batch.coordinator import Batch
from _mcast.engine.runner.predict import Prediction
from _mcast.plan.build import build
from _mcast.plan.topology.numbering import device_names
from _mcast.plan.types.model import Plan
from _mcast.scenario.loader import LoadedVariant
from _mcast.scenario.sections.network import Network
from _mcast_site.model.vlan_ranges import format_ranges
from .model import CandidateChange, Change, Risk

_DURATION = "600s"
"""The duration of the simulation that checks a fix for side effects on other VLANs.

The duration is long enough for memberships and router ports to expire.
"""
_MAX_DEVICES = 4
"""The maximum number of switches that get a probe host in each VLAN when a fix is checked for side effects.

The same limit applies separately to bridges.
"""

_Loss = tuple[int, str, str]
"""A delivery failure, as a tuple of (index of the violated expectation, sender, receiver)."""
_Apply = Callable[[LoadedVariant, Sequence[CandidateChange]], LoadedVariant]


@dataclass(frozen=True, slots=True, kw_only=True)
class OtherVlans:
    """Checks whether a fix harms multicast delivery in the VLANs where the scenario has no hosts.

    ``apply`` is the function that applies candidate changes to the scenario variant.
    """

    variant: LoadedVariant
    plan: Plan
    batch: Batch
    apply: _Apply

    def harmed_by(self, changes: Sequence[CandidateChange]) -> tuple[int, ...]:
        """Return the VLANs in which the given configuration changes cause new packet loss between probe
        hosts.

        Raises HarnessError if the simulation fails.
        """
        changed = {str(place[2]) for change in changes for place, _ in change.changes if len(place) > 2}
        probes = _probes(self.variant.scenario.network, self.plan, changed, _MAX_DEVICES)
        if not probes:
            return ()
        workload = _workload(probes, _free_addresses(self.variant.scenario.network, self.plan))
        before, after = (
            self.batch.answer(lost_pairs, build(self.apply(self.variant, (*applied, workload))))
            for applied in ((), changes)
        )
        vlans = tuple(probes)
        return tuple(sorted({vlans[index] for index, _, _ in after - before}))

    @property
    def sampling_note(self) -> str:
        """A description of the VLANs that are probed only in part, or an empty string."""
        network = self.variant.scenario.network
        probed, carriers = (_probes(network, self.plan, set(), limit) for limit in (_MAX_DEVICES, None))
        vlans = format_ranges([vlan for vlan in probed if probed[vlan] != carriers[vlan]])
        return (
            vlans
            and f"at most {_MAX_DEVICES} switches and {_MAX_DEVICES} bridges were probed in VLAN {vlans}"
        )


def lost_pairs(prediction: Prediction) -> frozenset[_Loss]:
    """Return the sender-receiver pairs that violate a delivery expectation in a simulated run.

    If the simulation ended with an error, that error is raised.
    """
    prediction.outcome.raise_error()
    return frozenset(
        (index, sender, receiver)
        for index, verdict in enumerate(prediction.outcome.verdicts)
        for sender, receiver in (verdict.matrix.wrong if verdict.matrix is not None else ())
    )


def _probes(network: Network, plan: Plan, changed: set[str], limit: int | None) -> dict[int, list[str]]:
    """Return the switches and bridges to attach a probe host to, keyed by VLAN.

    The devices named in ``changed`` are preferred.
    """
    in_use = {plan.switch(host.switch).vlan for host in plan.hosts}
    devices: dict[int, list[str]] = {}
    for entries in (network.bridges, network.switches):
        carriers: dict[int, list[str]] = {}
        for name, entry in sorted(entries.items(), key=lambda item: item[0] not in changed):
            for vlan, settings in (entry.vlans or {}).items():
                if vlan not in in_use and settings.private is None:
                    carriers.setdefault(vlan, []).extend(device_names(name, entry.count))
        for vlan, names in carriers.items():
            devices.setdefault(vlan, []).extend(names[:limit])
    return {vlan: names if len(names) > 1 else names * 2 for vlan, names in sorted(devices.items())}


def _free_addresses(network: Network, plan: Plan) -> Iterator[str]:
    """Yield the unused IP addresses of the network's subnet.

    The sequence starts in the middle of the subnet, because devices rarely use addresses there.
    """
    used = {host.address for host in plan.hosts} | {switch.address for switch in plan.switches}
    size = network.subnet.num_addresses
    for index in chain(range(size // 2, size - 1), range(1, size // 2)):
        if network.subnet[index] not in used:
            yield str(network.subnet[index])


def _workload(probes: dict[int, list[str]], addresses: Iterator[str]) -> CandidateChange:
    """Return a scenario edit that adds probe hosts to the VLANs under test.

    The edit also replaces the scenario's traffic with multicast between the probe hosts.
    """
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

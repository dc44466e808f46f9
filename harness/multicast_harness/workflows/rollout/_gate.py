"""Checks a change. Every changed line is evaluated, known to be irrelevant, or reported as unverified."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass
from functools import cached_property

from multicast_harness.assumptions import Assumption, AssumptionKind, AssumptionTopic
from multicast_harness.engine.batch.coordinator import Batch
from multicast_harness.errors import ScenarioError
from multicast_harness.ingest.configs.base.line_coverage import MULTICAST_CONTROL_SYNTAX
from multicast_harness.ingest.configs.read import Configuration
from multicast_harness.ingest.draft._redaction import redact_draft
from multicast_harness.ingest.draft._repair import fit_to_scenario
from multicast_harness.ingest.draft._site import named_switches
from multicast_harness.ingest.draft.cabling import discover_links
from multicast_harness.ingest.draft.evidence import Evidence
from multicast_harness.ingest.draft.model import Draft
from multicast_harness.ingest.draft.network import draft
from multicast_harness.ingest.draft.ports import DEFAULT_VLAN
from multicast_harness.ingest.draft.uplinks import is_host
from multicast_harness.workflows.rollout import _host_lines, _switch_lines
from multicast_harness.workflows.rollout._comparison import Comparison, compare
from multicast_harness.workflows.rollout._inventory import Inventory, with_old_cabling
from multicast_harness.workflows.rollout._line_diff import Change, Unverified
from multicast_harness.workflows.rollout._networks import Network, OtherVlans, flooded
from multicast_harness.workflows.rollout._pairing import pair_devices
from multicast_harness.workflows.rollout._snapshot import InputFile
from multicast_harness.workflows.rollout._switch_differences import Topic, concerns


@dataclass(frozen=True, slots=True, kw_only=True)
class Result:
    """The outcome of a check. ``skipped_vlans`` change too, but the caller asked for another VLAN."""

    comparisons: tuple[Comparison, ...]
    unverified: tuple[Unverified, ...]
    assumptions: tuple[Assumption, ...]
    skipped_vlans: tuple[int, ...]
    notes: tuple[str, ...]


class ChangeCheck:
    """The comparison of two sets of files. ``vlan`` restricts it to one VLAN. Methods raise HarnessError."""

    def __init__(self, old: Sequence[InputFile], new: Sequence[InputFile], vlan: int | None = None) -> None:
        self._old, self._new, self._vlan = old, new, vlan
        self._pairing = pair_devices(old, new)
        self._neighbours = [seen for file in (*old, *new) for seen in file.evidence.neighbours]
        switches = [pair for pair in self._pairing.devices if pair.old.platform.profile]
        self._switches = dict(zip(named_switches(pair.old for pair in switches), switches, strict=True))
        self._hosts = [pair for pair in self._pairing.devices if not pair.old.platform.profile]
        transports = [file.cluster.transport for file in (*old, *new) if file.cluster is not None]
        is_unicast = transports and not any(transport.needs_multicast for transport in transports)
        self._unicast_transport = transports[-1].value if is_unicast else ""

    def has_vlan(self, vlan: int) -> bool:
        """Whether any switch mentions a VLAN, before or after the change."""
        devices = (side.device for pair in self._switches.values() for side in (pair.old, pair.new))
        return vlan == DEFAULT_VLAN or any(vlan in device.named or vlan in device.vlans for device in devices)

    @cached_property
    def networks(self) -> tuple[Network, ...]:
        """The networks that the change alters, and that must therefore be simulated."""
        networks = []
        if self._vlan in {None, self._inventory.cluster_vlan}:
            networks.append(flooded(self._cluster) if self._unicast_transport else self._cluster)
        for vlans, sample in self._other_vlans.changed:
            if self._vlan is None or self._vlan in vlans:
                networks.append(
                    self._other_vlans.network(vlans if self._vlan is None else (self._vlan,), sample)
                )
        return tuple(network for network in networks if network.is_changed)

    def run(self, campaign: Batch, on_progress: Callable[[str], None]) -> Result:
        """Account for the changed lines, and simulate the changed networks."""
        findings = [*self._pairing.findings, *self._unverified_lines(), *self._obstructed_changes()]
        unverified = [finding for finding in findings if isinstance(finding, Unverified)]
        assumptions = [finding for finding in findings if isinstance(finding, Assumption)]
        comparisons = []
        for network in self.networks:
            where = f"VLAN {network.vlans[0]}"
            try:
                comparison = compare(network, campaign, on_progress)
            except ScenarioError as error:
                unverified += self._report_unverified(
                    f"{where} cannot be simulated: {error.problems[0].message}"
                )
                continue
            comparisons.append(comparison)
            if (
                self._simulated_lines
                and not comparison.worse
                and (limit := self._inconclusive_reason(comparison))
            ):
                unverified += self._report_unverified(f"{where} {limit}")
        by_place: dict[tuple[str, int, str], Unverified] = {}
        for item in unverified:
            by_place.setdefault((item.file, item.line, "" if item.line else item.text or item.reason), item)
        notes = []
        if self._unicast_transport and self._cluster.is_changed:
            notes.append(f"The cluster uses {self._unicast_transport}, so its nodes do not need multicast.")
        return Result(
            comparisons=tuple(comparisons),
            unverified=tuple(by_place.values()),
            assumptions=tuple(dict.fromkeys((*assumptions, *self._assumptions()))),
            skipped_vlans=self._skipped_vlans(),
            notes=tuple(notes),
        )

    # --- the networks ---------------------------------------------------------------------------------------

    @cached_property
    def _inventory(self) -> Inventory:
        devices = [pair.old for pair in self._pairing.devices]
        today = self._draft(devices, self._old, None)
        if self._vlan is not None and (not today.cluster or today.is_vlan_guessed):
            today = self._draft(devices, self._old, self._vlan)
        switches = {name: pair.old for name, pair in self._switches.items()}
        addresses = {node.name: node.address for node in today.nodes}
        cables = discover_links(
            {name: found.device for name, found in switches.items()}, self._neighbours, addresses
        )
        return Inventory(
            switches=switches,
            hosts=[pair.old for pair in self._hosts],
            cables=cables,
            cluster=today,
            cluster_uses_multicast=not self._unicast_transport,
            only_vlan=self._vlan,
        )

    @cached_property
    def _planned_switches(self) -> dict[str, Configuration]:
        return {
            name: with_old_cabling(name, pair.old.device, pair.new, self._inventory.in_use[name])
            for name, pair in self._switches.items()
        }

    @cached_property
    def _cluster(self) -> Network:
        today = self._inventory.cluster
        devices = [*self._planned_switches.values(), *(pair.new for pair in self._hosts)]
        planned = self._draft(devices, self._new, today.vlan)
        return Network(vlans=(self._inventory.cluster_vlan,), today=today, planned=planned, is_cluster=True)

    @cached_property
    def _other_vlans(self) -> OtherVlans:
        return OtherVlans(self._inventory, self._planned_switches, self._neighbours)

    def _draft(self, devices: Sequence[Configuration], files: Sequence[InputFile], vlan: int | None) -> Draft:
        """Draft the cluster's network. If the new cluster configuration is missing, the old one applies."""
        rules = [table for file in files for table in file.evidence.rules]
        evidence = Evidence(neighbours=list(self._neighbours), rules=rules)
        clusters = [(file.cluster, file.cluster_text) for file in (*self._old, *files) if file.cluster]
        cluster, text = clusters[-1] if any(file.cluster for file in self._old) else (None, "")
        return fit_to_scenario(redact_draft(draft(devices, cluster, text, vlan, evidence), devices), devices)

    def _skipped_vlans(self) -> tuple[int, ...]:
        if self._vlan is None:
            return ()
        changed = {vlan for vlans, _ in self._other_vlans.changed for vlan in vlans}
        changed.update(self._cluster.vlans if self._cluster.is_changed else ())
        return tuple(sorted(changed - {self._vlan}))

    def _assumptions(self) -> Iterator[Assumption]:
        """Yield the simulations' assumptions. Outside the cluster, the hosts are stand-ins by design."""
        for network in self.networks:
            for assumption in network.planned.assumptions:
                if network.is_cluster or assumption.kind is not AssumptionKind.STAND_IN:
                    yield assumption

    # --- the lines ------------------------------------------------------------------------------------------

    def _unverified_lines(self) -> Iterator[Unverified | Assumption]:
        inventory = self._inventory
        for name, pair in self._switches.items():
            differs = pair.old.device != pair.new.device
            found = concerns(name, pair.old.device, pair.new.device, inventory) if differs else ()
            yield from _switch_lines.unverified_lines(name, pair.new, pair.changes, found, inventory)
        for pair in self._hosts:
            yield from _host_lines.unverified_lines(pair.old, pair.new, pair.changes, inventory)

    @cached_property
    def _simulated_lines(self) -> tuple[Change, ...]:
        """The changed multicast settings. They pass only if their simulation is meaningful."""
        of_switches = (change for pair in self._switches.values() for change in pair.changes)
        of_hosts = (change for pair in self._hosts for change in pair.changes)
        return (
            *(c for c in of_switches if c.setting.is_used and _switch_lines.topic_of(c) is Topic.MULTICAST),
            *filter(_host_lines.is_snooping_change, of_hosts),
        )

    def _inconclusive_reason(self, comparison: Comparison) -> str:
        """Return why a simulation without regressions is inconclusive, or "" if it is conclusive."""
        network = comparison.network
        if comparison.is_blind:
            return "already loses multicast in the model before the change, which could mask a regression"
        endpoints = self._inventory.endpoints.get(network.vlans[0], ())
        if network.loses_querier and any(port.is_trunk for _, port in endpoints):
            return "loses its last querier, and switches or bridges behind its trunks may depend on it"
        return ""

    def _report_unverified(self, reason: str) -> list[Unverified]:
        """Report the changed multicast settings as unverified, or the changed files if there are none."""
        if self._simulated_lines:
            return [change.unverified(reason) for change in self._simulated_lines]
        unchanged = {(file.name, file.digest) for file in self._old}
        changed = (file for file in self._new if (file.name, file.digest) not in unchanged)
        return [Unverified(file=str(file.path), reason=reason) for file in changed]

    def _obstructed_changes(self) -> list[Unverified]:
        """Report the changed multicast settings if something outside the model can alter their effect."""
        hosts = {pair.new.ledger.source for pair in self._hosts if is_host(pair.new)}
        obstacles = [
            assumption
            for assumption in self._cluster.planned.assumptions
            if assumption.kind is AssumptionKind.STAND_IN and assumption.file in hosts
            if not self._unicast_transport or any(not network.is_cluster for network in self.networks)
        ]
        obstacles += (
            assumption
            for network in self.networks
            if not (network.is_cluster and self._unicast_transport)
            for assumption in network.planned.assumptions
            if _interferes(assumption)
        )
        if not obstacles or not self._simulated_lines:
            return []
        return self._report_unverified(
            f"the effect of this change depends on {obstacles[0].location}: {obstacles[0].reason}"
        )


def _interferes(assumption: Assumption) -> bool:
    """Return whether an assumption can hide an outage that a change of snooping or queriers would cause."""
    has_keyword = MULTICAST_CONTROL_SYNTAX.search(assumption.text) is not None  # the quoted input line
    return has_keyword or assumption.has_topic(AssumptionTopic.MULTICAST_CONTROL)

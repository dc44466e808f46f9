"""The planned network of a scenario, from which an audit derives a scenario for each failure."""

import math
from collections.abc import Iterable
from dataclasses import dataclass, replace

from _mcast.net.protocols.dialect import Dialect
from _mcast.net.protocols.link_aggregation import SLOW_TIMEOUT_S
from _mcast.net.protocols.querier_config import QuerierConfig
from _mcast.net.protocols.totem.config import CONSENSUS_FACTOR
from _mcast.plan.build import build, build_network
from _mcast.plan.topology.network import PlannedNetwork
from _mcast.plan.types.fencing import FencingKind, FencingPolicy
from _mcast.plan.types.model import Plan
from _mcast.plan.workloads.corosync import PlanCorosync
from _mcast.scenario.cluster_config.old_versions import OLD_TOKEN_MS
from _mcast.scenario.loader import LoadedVariant
from _mcast.scenario.source import Data
from _mcast.testing.trial import Edit, duration, edited
from .model import Failure

_FORMATION_S = 15.0
"""The time allowed for healthy nodes to find each other, form a ring and connect to the quorum device."""
_PAUSE_MARGIN_S = 3.0
_ROUNDS = 3
"""The number of consecutive ring changes that the observation period allows for."""


@dataclass(frozen=True, slots=True, kw_only=True)
class ResolvedScenario:
    """A scenario variant with its plan and its planned devices."""

    variant: LoadedVariant
    plan: Plan
    network: PlannedNetwork


@dataclass(frozen=True, slots=True, kw_only=True)
class AuditedNetwork(ResolvedScenario):
    """A network with one cluster and no other traffic, timeline or expectations."""

    cluster: PlanCorosync

    @property
    def node_loss_s(self) -> float:
        """The duration of the pause after a node crash: the token timeout plus the consensus timeout."""
        configs = [self.cluster.on(host) for host in self.cluster.hosts]
        tokens_s = [replace(config, differing=()).token_s for config in configs]
        return max(
            token_s + (config.times.consensus_s or CONSENSUS_FACTOR * token_s)
            for config, token_s in zip(configs, tokens_s, strict=True)
        )

    @property
    def default_max_pause_s(self) -> float:
        """The longest harmless pause. It allows for a node crash, but is capped to rule out fencing."""
        safe_s = FencingPolicy(kind=FencingKind.PROXMOX).safe_s
        return min(float(math.ceil(self.node_loss_s + _PAUSE_MARGIN_S)), safe_s)

    @property
    def fails_at_s(self) -> float:
        """The time at which each failure is injected. A healthy cluster has formed by then.

        In a multicast cluster, the failure follows a periodic query and its reports. Damage that only the
        next query repairs then lasts for nearly the whole query interval.
        """
        started_s = max(host.starts_s for host in self.plan.hosts)
        if started_s:  # the port of a host that starts late may block first
            delays = (port.delay for switch in self.network.switches for port in switch.ports)
            started_s += max((delay.delay_s for delay in delays if delay is not None), default=0.0)
        formed_s = started_s + _FORMATION_S + self.node_loss_s
        queriers = self.queriers() if self.uses_multicast else []
        if not queriers:
            return float(math.ceil(formed_s))
        querier = min(queriers, key=lambda config: int(config.address) or math.inf)
        answered_s = querier.start_delay_s + querier.max_response_s + 1
        answered_s += (querier.startup_query_count - 1) * querier.startup_query_interval_s
        rounds = max(0, math.ceil((formed_s - answered_s) / querier.query_interval_s))
        return float(math.ceil(answered_s + rounds * querier.query_interval_s))

    def queriers(self) -> list[QuerierConfig]:
        """Return the configurations of the initially enabled queriers for the cluster's IP version."""
        dialect = Dialect.of(self.cluster.group)
        switches = (switch.behaviour.get(dialect) for switch in self.plan.switches)
        hosts = (host.querier.get(dialect) for host in self.plan.hosts)
        found = [config.querier for config in switches if config is not None and config.querier is not None]
        return found + [own.config for own in hosts if own is not None and own.on]

    @property
    def updelay_s(self) -> float:
        """The longest time for which a bond postpones the use of a recovered link."""
        return max(self.updelays_s, default=0.0)

    @property
    def updelays_s(self) -> list[float]:
        """The ``updelay`` of each bond."""
        bonds = [bond.written for bond in self.network.bonds]
        bonds += (aggregate.written for aggregate in self.network.aggregates)
        return [bond.updelay for bond in bonds]

    @property
    def uses_multicast(self) -> bool:
        """Whether snooping can affect the cluster's traffic, directly or through an overlay."""
        configs = map(self.cluster.on, self.cluster.hosts)
        return bool(self.plan.vxlans) or any(config.transport.needs_multicast for config in configs)

    @property
    def observed_s(self) -> float:
        """The length of the observation period after each failure.

        The network needs time to react, the ring then needs time to change, and a watchdog needs time to
        expire. Each phase can start only when the previous phase has finished. A short watchdog timeout does
        not shorten the period, because a stall must still have time to exceed its limit.
        """
        tree, device = self.network.tree, self.cluster.quorum.device
        network_s = SLOW_TIMEOUT_S if self.network.aggregates else 0.0
        network_s += 0.0 if tree is None else tree.change_over_s
        network_s += self._snooping_s() if self.uses_multicast else 0.0
        cluster_s = _ROUNDS * self.node_loss_s + (0.0 if device is None else device.sync_timeout_s)
        policies = (self.cluster.fencing, FencingPolicy(kind=FencingKind.PROXMOX))
        watchdog_s = max(policy.expiry_s[1] for policy in policies if policy is not None)
        return float(math.ceil(network_s + cluster_s + watchdog_s))

    def _snooping_s(self) -> float:
        """Return the time needed for the querier state and all memberships to expire on the switches."""
        configs = [config for switch in self.plan.switches for _, config in switch.behaviour.items()]
        querier_s = [
            max(config.router_port_interval_s, config.other_querier_interval_s) for config in configs
        ]
        return max(querier_s, default=0.0) + max((c.membership_interval_s for c in configs), default=0.0)

    def revised(self, edits: Iterable[Edit]) -> AuditedNetwork:
        """Return a copy of the site with the edits applied. Raises ScenarioError if they are invalid."""
        return plan_network(edited(self.variant, edits), self.cluster.name)

    def with_old_token(self) -> AuditedNetwork:
        """Return a copy of the site with the default token timeout of corosync 3.0 and earlier."""
        token_s = replace(
            self.cluster, differing=(), times=replace(self.cluster.times, token_s=OLD_TOKEN_MS / 1000)
        ).token_s
        traffic = ("traffic", self.cluster.name)
        return self.revised(
            [((*traffic, "token"), duration(token_s)), ((*traffic, "token_coefficient"), None)]
        )

    def timeline(self, failure: Failure) -> list[Data]:
        """Return the timeline steps that inject a failure."""
        returns_at = duration(self.fails_at_s + failure.returns_after_s)
        steps: list[Data] = [{"at": duration(self.fails_at_s), **step} for step in failure.steps]
        return steps + [{"at": returns_at, **step} for step in failure.recovery]

    def ends_at_s(self, failure: Failure | None) -> float:
        """Return the end of the observation period, which begins again when a recovered link is used."""
        if failure is None:
            return self.fails_at_s + self.observed_s
        delay_s = max((port.delay_s for port in failure.blocking_ports), default=0.0)
        if failure.recovery:
            delay_s = max(delay_s, self.updelay_s)
        return self.fails_at_s + failure.returns_after_s + delay_s + self.observed_s

    def plan_for(self, failure: Failure | None) -> Plan:
        """Return the plan that simulates a failure, or the baseline plan if ``failure`` is None.

        The first expectation checks the cluster at the time of the failure. Raises ScenarioError if the
        failure cannot be simulated.
        """
        start, end = duration(self.fails_at_s), duration(self.ends_at_s(failure))
        healthy: dict[str, Data] = {"cluster": self.cluster.name, "ring": "whole", "quorate": "all"}
        last: dict[str, Data] = {"cluster": self.cluster.name, "at": end, "since": start}
        # Tracing the cause of a failed expectation is slow, so only the baseline has a strict final check.
        last |= {**healthy, "new_rings": 0} if failure is None else {"new_rings": {"at_least": 0}}
        last |= {"fenced": "none"} if failure is None and self.cluster.fencing else {}
        edits: list[Edit] = [
            (("duration",), duration(self.ends_at_s(failure) + 1)),
            (("timeline",), [] if failure is None else self.timeline(failure)),
            (("expect",), [{**healthy, "at": duration(self.fails_at_s - 1)}, last]),
        ]
        return build(edited(self.variant, edits))


def plan_network(variant: LoadedVariant, name: str) -> AuditedNetwork:
    """Plan a scenario whose only traffic is the named cluster. Raises ScenarioError."""
    plan = build(variant)
    cluster = next(tool for tool in plan.tools if tool.name == name)
    assert isinstance(cluster, PlanCorosync)
    return AuditedNetwork(variant=variant, plan=plan, network=build_network(variant), cluster=cluster)

"""Decide with the model whether the switches keep delivering the multicast of a cluster.

The tracer evaluates the path of a packet, and this module adds the effects of snooping. A state is simulated
from its start for an hour, as in ``check-change``, so that all membership and querier timers expire.
"""

import json
import sys
from collections import Counter
from collections.abc import Hashable, Iterator, Mapping
from dataclasses import dataclass, field, replace
from functools import lru_cache
from ipaddress import IPv4Network, IPv6Network, ip_address
from itertools import pairwise
from typing import NamedTuple

from _mcast.analysis.explanation.trace import explain
from _mcast.analysis.observations.history import History
from _mcast.analysis.observations.model import Queried
from _mcast.analysis.verdicts.assumptions import Selector
from _mcast.analysis.verdicts.defaults.switch_activity import replay
from _mcast.analysis.verdicts.paths import egress_ports
from _mcast.assumptions import Assumption
from _mcast.config.cluster import ClusterConfig
from _mcast.engine.runner.predict import Prediction, predict_or_interrupt
from _mcast.engine.runner.sensitivity import unknown_of, vendor_defaults
from _mcast.errors import ScenarioError
from _mcast.net.protocols.dialect import Dialect
from _mcast.net.wire.membership import Address
from _mcast.plan.build import build
from _mcast.plan.resolve.device_names import domain_name
from _mcast.plan.types.devices import FirewallCommand
from _mcast.plan.types.expected import ExpectQueries, Origin
from _mcast.plan.types.model import Plan
from _mcast.review.other_defaults import named_profiles
from _mcast.scenario.loader import LoadedVariant
from _mcast.scenario.profiles import Profile
from _mcast.scenario.profiles.alternatives import alternatives, format_value, with_values
from _mcast.testing.trial import trial_scenario
from _mcast_site.ingest.site_network.hosts import OwnAddress
from _mcast_site.ingest.site_network.wiring import STAND_IN
from .catalogue import multicast_group
from .delivery import Connection, ConnectionOutcome, Health
from .delivery_check import HOUR_S, DeliveryLoss, Pair, measure_delivery
from .membership_filters import MembershipFilter, membership_filter
from .multicast_network import describe_network
from .state import SiteState, link_addresses
from .unknown_queriers import describe_misplaced_querier, describe_unknown_querier
from .workload import Workload

_Subnet = IPv4Network | IPv6Network
_RECOVERY_S = 35.0
"""The time that a restarted device may need until its first query arrives, if a spanning tree blocks it."""
_FLOODING = frozenset({"flood_until", "unregistered"})
"""The settings of a profile that decide whether a group arrives without a working membership."""


class _Trial(NamedTuple):
    """The input of a simulation. ``network`` is JSON, and ``firewalls`` holds the rules of some hosts."""

    network: str
    members: tuple[str, ...]
    workload: Workload
    profiles: str
    """The contents of the profiles that ``network`` names, so that the cache notices an edited file."""
    firewalls: tuple[tuple[str, tuple[FirewallCommand, ...]], ...] = ()


class _Alternative(NamedTuple):
    """Another value for a setting of a built-in or custom profile."""

    profile: str
    setting: str
    value: Hashable


@dataclass(frozen=True, slots=True, kw_only=True)
class _Delivery:
    """The result of a simulation. ``explanation`` describes the most typical of the ``losses``.

    ``unconnected`` holds the pairs that lose unicast too, and ``error`` states why no simulation ran.
    ``registered`` holds the switches between the nodes that keep members for the group, and ``unregistered``
    those that snoop without any.
    """

    losses: Mapping[Pair, DeliveryLoss] = field(default_factory=dict)
    unconnected: frozenset[Pair] = frozenset()
    explanation: str = ""
    query_sources: tuple[Address, ...] = ()
    query_interval_s: float = 0.0
    registered: frozenset[str] = frozenset()
    unregistered: frozenset[str] = frozenset()
    error: str = ""


@dataclass(frozen=True, slots=True, kw_only=True)
class _SubnetResult:
    """The delivery within a subnet, without and with the hosts' filters for queries and reports."""

    members: Mapping[str, OwnAddress]
    trial: _Trial
    filtered_trial: _Trial
    unfiltered: _Delivery
    filtered: _Delivery
    filters: Mapping[str, MembershipFilter]


class ReceivedQueries(NamedTuple):
    """The general IGMP queries that reach an interface after the election, and their longest gap."""

    interface: str
    sources: frozenset[str]
    interval_s: float


class MulticastDelivery:
    """The multicast delivery between the nodes of one state. Each subnet is simulated on demand."""

    def __init__(self, state: SiteState) -> None:
        self._state = state
        self._results: dict[tuple[_Subnet, Address, int], _SubnetResult] = {}
        self._previous_delivery: MulticastDelivery | None = None

    def outcome(self, connection: Connection) -> ConnectionOutcome:
        """Return the effect of snooping on a multicast connection whose path works."""
        outcome, onset_s = self._lasting_outcome(connection)
        restart_s = self._state.lasts_s
        if outcome.health is not Health.BROKEN or restart_s is None:
            return outcome

        # While a querier restarts, the memberships from its last query are still valid.
        query_interval_s = self._previous_query_interval_s(connection)
        if query_interval_s is None:
            return outcome
        # The last query may be a whole interval old when the restart begins.
        deadline_s = onset_s - query_interval_s - _RECOVERY_S
        if deadline_s < restart_s:
            return outcome
        return ConnectionOutcome(
            Health.DEGRADED, f"multicast is lost unless the restart ends within {deadline_s:.0f} s"
        )

    def deciding_default(self, connection: Connection) -> Assumption | None:
        """Return an unverified vendor default with whose alternative a subnet loses no multicast, or None."""
        result = self._result(connection)
        if result is None or not result.unfiltered.losses:
            return None
        return _deciding_default(result.trial)

    def untested_default(
        self, connection: Connection, old: MulticastDelivery, old_connection: Connection | None
    ) -> Assumption | None:
        """Return an unverified default for flooding without which a working subnet loses multicast, or None.

        A default counts as tested if ``old_connection`` works, and would also be lost without that default.
        """
        result = self._result(connection)
        if result is None or result.filtered.losses or result.filtered.error:
            return None
        before = None if old_connection is None else old._result(old_connection)
        tested = None if before is None or before.filtered.losses else before.filtered_trial
        if tested == result.filtered_trial:
            return None
        for assumption in _used_defaults(result.filtered_trial):
            _, setting = unknown_of(assumption)
            if setting not in _FLOODING:
                continue
            for alternative in _alternatives(result.filtered_trial, assumption):
                is_lost = _has_losses(result.filtered_trial, alternative)
                if is_lost and (tested is None or not _has_losses(tested, alternative)):
                    return assumption
        return None

    def lapsed_memberships(
        self, connection: Connection, old: MulticastDelivery, old_connection: Connection | None
    ) -> str:
        """Describe how a snooping switch loses the members that it has in OLD, if flooding hides the loss.

        Return an empty string otherwise. Such flooding ends as soon as any host reports the group.
        """
        result = self._result(connection)
        if result is None or old_connection is None:
            return ""
        if result.filtered.losses or not result.filtered.unregistered:
            return ""
        before = old._result(old_connection)
        if before is None or before.filtered.registered.isdisjoint(result.filtered.unregistered):
            return ""
        text = f"the memberships of {connection.group} are no longer refreshed"
        cause = next(iter(result.filters.values()), None)
        return text if cause is None else f"{text}, because {cause.reason}"

    def refresh_outcome(self, connection: Connection) -> ConnectionOutcome | None:
        """Return whether the receiver's firewall lets a known querier refresh its membership.

        Return None if the receiver has no firewall, or if no switch would keep members anyway.
        """
        if self._state.firewall(connection.receiver) is None:
            return None
        result = self._result(connection)
        if result is None:
            return None
        registered = result.unfiltered.registered.difference(self._domains_without_snooping())
        if not registered:
            return None
        cause = result.filters.get(connection.receiver)
        has_lapsed = not registered.isdisjoint(result.filtered.unregistered)
        if cause is not None and cause.is_certain and (has_lapsed or result.filtered.losses):
            return ConnectionOutcome(Health.BROKEN, cause.reason, place=cause.place)
        return ConnectionOutcome()

    def _domains_without_snooping(self) -> Iterator[str]:
        """Yield the VLANs in which a switch does not snoop. Its simulated querier still records members."""
        for name, switch in self._state.switches.items():
            for vlan in self._state.setting.vlans:
                if switch.device.snooping.in_vlan(vlan).state.is_on is False:
                    yield domain_name(name, vlan)

    def has_querier(self, connection: Connection) -> bool:
        """Return whether the simulation of a connection's subnet contains a querier."""
        result = self._result(connection)
        return result is not None and bool(result.unfiltered.query_sources)

    def used_defaults(self, connection: Connection) -> tuple[Assumption, ...]:
        """Return the unverified vendor defaults on which the multicast of a connection's subnet depends."""
        result = self._result(connection)
        if result is None or result.unfiltered.error:
            return ()
        defaults = _used_defaults(result.trial)
        if not result.filtered.error:
            # If the firewalls let all memberships expire, the default for unregistered groups applies too.
            defaults += _used_defaults(result.filtered_trial)
        return tuple(dict.fromkeys(defaults))

    def received_queries(self, node: str) -> ReceivedQueries | None:
        """Return the queries that a node certainly receives from another device, or None."""
        state = self._state
        config, host = state.running.get(node), state.hosts.get(node)
        if config is None or host is None or host.configuration is None:
            return None
        address = next(iter(link_addresses(config, node).values()), None)
        if address is None or address.version != 4:
            return None
        group = multicast_group(config)
        result = self._result(Connection(sender=node, receiver=node, destination=address, group=group))
        if result is None or node in result.filters or result.unfiltered.error:
            return None
        queries = _late_queries(result.trial).get(node, ())
        sources = frozenset(query.source for query in queries)
        if len(queries) < 2 or str(address) in sources:
            return None
        interval_s = max(later.at_s - earlier.at_s for earlier, later in pairwise(queries))
        return ReceivedQueries(result.members[node].interface, sources, interval_s)

    def loss_cycle_s(self, connection: Connection) -> float:
        """Return the query interval if each query restores a lost connection for a while, or else 0."""
        result = self._result(connection)
        if result is None:
            return 0.0
        loss = result.unfiltered.losses.get((connection.sender, connection.receiver))
        if loss is None or loss.last_at_s - loss.at_s <= loss.lasts_s + _RECOVERY_S:
            return 0.0
        return result.unfiltered.query_interval_s

    def _previous_query_interval_s(self, connection: Connection) -> float | None:
        """Return the query interval in the previous state, or None unless the connection worked there."""
        if self._state.previous is None:
            return None
        if self._previous_delivery is None:  # It is created on demand, and keeps its simulations.
            self._previous_delivery = MulticastDelivery(self._state.previous)
        result = self._previous_delivery._result(connection)
        if result is None:
            return None
        outcome, _ = self._previous_delivery._lasting_outcome(connection)
        if outcome.health is not Health.HEALTHY:
            return None
        return result.unfiltered.query_interval_s

    def _lasting_outcome(self, connection: Connection) -> tuple[ConnectionOutcome, float]:
        """Return the outcome if the state lasts, and the time at which a loss begins."""
        sender, receiver = connection.sender, connection.receiver
        pair = sender, receiver
        result = self._result(connection)
        if result is None or sender not in result.members:
            reason = f"{sender} and {receiver} are in different subnets, and routers are not simulated"
            return ConnectionOutcome(Health.UNKNOWN, reason), 0.0
        if error := result.unfiltered.error or result.filtered.error:
            return ConnectionOutcome(Health.UNKNOWN, f"snooping cannot be simulated: {error}"), 0.0
        if pair in result.unfiltered.unconnected:
            reason = f"the simulation does not connect {sender} to {receiver}"
            return ConnectionOutcome(Health.UNKNOWN, reason), 0.0

        token_s = self._state.files[receiver].token_s
        loss = result.unfiltered.losses.get(pair)
        if loss is not None and loss.breaks_cluster(token_s):
            return ConnectionOutcome(Health.BROKEN, result.unfiltered.explanation), loss.at_s
        loss = result.filtered.losses.get(pair)
        if loss is not None and loss.breaks_cluster(token_s):
            # Only the firewalls cause this loss. The receiver's filter is cited, or else the first one.
            cause = result.filters.get(receiver) or next(iter(result.filters.values()))
            health = Health.BROKEN if cause.is_certain else Health.UNKNOWN
            reason = f"{_describe_loss(pair, loss)}, because {cause.reason}"
            return ConnectionOutcome(health, reason, place=cause.place), loss.at_s
        return self._doubt_about_ports(receiver, result.members[receiver]), 0.0

    def _doubt_about_ports(self, node: str, address: OwnAddress) -> ConnectionOutcome:
        """Return an unknown outcome if a node is on the stand-in switch, although the input has switches."""
        state = self._state
        for path in state.hosts[node].exits[address.interface]:
            ports = [port for _, port in state.switching.carriers(node, path.uplink)]
            if state.switches and any(port.switch == STAND_IN and port.is_guess for port in ports):
                reason = f"the switch port of {node} is unknown; describe the ports, or add a neighbour table"
                return ConnectionOutcome(Health.UNKNOWN, reason)
        return ConnectionOutcome()

    def _result(self, connection: Connection) -> _SubnetResult | None:
        """Return the result for the receiver's subnet, or None if the receiver lacks its address."""
        assert connection.group is not None
        state = self._state
        receiver_address = state.hosts[connection.receiver].find(connection.destination)
        config = state.running.get(connection.receiver)
        if receiver_address is None or config is None:
            return None
        ttl = state.running.get(connection.sender, config).ttl
        key = receiver_address.value.network, connection.group, ttl
        if key not in self._results:
            self._results[key] = self._simulate_subnet(*key, config)
        return self._results[key]

    def _simulate_subnet(
        self, subnet: _Subnet, group: Address, ttl: int, config: ClusterConfig
    ) -> _SubnetResult:
        state = self._state
        members = self._members(subnet)
        network = describe_network(state, subnet, members)
        # The tracer checks the MTUs, so small packets suffice.
        workload = Workload(transport=config.transport.value, group=str(group), port=config.port, ttl=ttl)
        trial = _Trial(
            network=json.dumps(network),
            members=tuple(network["nodes"]),
            workload=workload,
            profiles=repr(state.setting.measured),
        )
        unfiltered = _simulate(trial)
        for describe in (describe_misplaced_querier, describe_unknown_querier):
            if unfiltered.losses and (hint := describe(state, members)):
                unfiltered = replace(unfiltered, explanation=f"{unfiltered.explanation}; {hint}")

        filters = {}
        for name in trial.members:
            firewall = state.firewall(name)
            if firewall is None:
                continue
            host_filter = membership_filter(
                state.hosts[name], firewall, members[name], group, unfiltered.query_sources
            )
            if host_filter is not None:
                filters[name] = host_filter
        firewalls = tuple((name, filters[name].commands) for name in filters)
        # Without any filter, the trial is unchanged and its result comes from the cache.
        filtered_trial = trial._replace(firewalls=firewalls)
        return _SubnetResult(
            members=members,
            trial=trial,
            filtered_trial=filtered_trial,
            unfiltered=unfiltered,
            filtered=_simulate(filtered_trial),
            filters=filters,
        )

    def _members(self, subnet: _Subnet) -> dict[str, OwnAddress]:
        """Return the cluster address of each node in a subnet.

        A node on which corosync is stopped is included, so that a stop needs no further simulation.
        """
        state = self._state
        members: dict[str, OwnAddress] = {}
        for node in state.setting.nodes:
            config = state.running.get(node) or state.files.get(node)
            host = state.powered_hosts.get(node)
            if config is None or host is None:
                continue
            addresses = list(link_addresses(config, node).values())
            address = addresses[0] if addresses else None  # Multicast is evaluated on the first ring.
            if address is None:
                continue
            configured = host.find(address)
            if configured is None or configured.value.ip not in subnet:
                continue
            # A scenario cannot contain an address twice. The tracer reports the conflict.
            is_duplicate = any(member.value.ip == address for member in members.values())
            if not is_duplicate:
                members[node] = configured
        return members


@lru_cache(maxsize=128)
def _simulate(trial: _Trial) -> _Delivery:
    """Simulate a network for an hour. A failure of the simulation is returned in ``error``."""
    try:
        plan = _plan(trial)
    except ScenarioError as error:
        return _Delivery(error=error.problems[0].message)
    prediction = predict_or_interrupt(plan)
    if prediction.outcome.error is not None:
        return _Delivery(error=str(prediction.outcome.error))
    # An explanation is slow, and a loss that only the firewalls cause needs none.
    delivery = _summarise(plan, prediction, explains_losses=not trial.firewalls)
    return _with_registrations(delivery, trial, prediction)


def _with_registrations(delivery: _Delivery, trial: _Trial, prediction: Prediction) -> _Delivery:
    """Add the switches that do and do not have members for the group in the second half of the hour."""
    history = History(prediction.records, prediction.outcome.plan)
    group, nodes = trial.workload.group, frozenset(trial.members)
    protocol = Dialect.of(ip_address(group)).name.lower()
    registered, unregistered = set(), set()
    for name, ports in egress_ports(history.plan, nodes, nodes).items():
        activity = replay(history.switches.until(name, HOUR_S), protocol, [group], ports, HOUR_S / 2)
        if activity.unregistered:
            unregistered.add(name)
        elif group in activity.groups:
            registered.add(name)
    return replace(delivery, registered=frozenset(registered), unregistered=frozenset(unregistered))


@lru_cache(maxsize=32)
def _late_queries(trial: _Trial) -> dict[str, list[Queried]]:
    """Return the general IGMP queries that each host receives in the second half of a simulated hour."""
    plan = _plan(trial)
    # A host records its queries only for an expectation, so the plan gets one that always holds.
    recording = ExpectQueries(
        where=Origin(file=plan.file, line=0, text=""),
        hosts=trial.members,
        from_s=0.0,
        until_s=HOUR_S,
        count=(0, sys.maxsize),
        dialect=Dialect.IGMP,
    )
    prediction = predict_or_interrupt(replace(plan, expectations=(recording,)))
    queries: dict[str, list[Queried]] = {}
    for record in prediction.records:
        if not isinstance(record, Queried) or record.protocol != Dialect.IGMP.value:
            continue
        if not record.group and record.at_s >= HOUR_S / 2:
            queries.setdefault(record.host, []).append(record)
    return queries


@lru_cache(maxsize=8)
def _used_defaults(trial: _Trial) -> tuple[Assumption, ...]:
    prediction = predict_or_interrupt(_plan(trial))
    history = History(prediction.records, prediction.outcome.plan)
    return vendor_defaults(Selector(history).defaults_of_run())


def _deciding_default(trial: _Trial) -> Assumption | None:
    """Try the alternatives of each default that a simulation uses, until one of them ends all losses."""
    for assumption in _used_defaults(trial):
        for alternative in _alternatives(trial, assumption):
            if _has_losses(trial, alternative) is False:
                value = f"{alternative.setting}: {format_value(alternative.value)}"
                return assumption.with_parameters(**dict(assumption.parameters), reversed_by=value)
    return None


def _alternatives(trial: _Trial, assumption: Assumption) -> Iterator[_Alternative]:
    name, setting = unknown_of(assumption)
    for profile in named_profiles(name, _scenario(trial).profiles).values():
        yield from (_Alternative(name, setting, value) for value in alternatives(profile, setting))


@lru_cache(maxsize=128)
def _has_losses(trial: _Trial, alternative: _Alternative) -> bool | None:
    """Return whether multicast is lost with another vendor default, or None if that cannot be simulated."""
    name, setting, value = alternative
    named = named_profiles(name, _scenario(trial).profiles)
    try:
        plan = _plan(trial, {key: with_values(profile, {setting: value}) for key, profile in named.items()})
    except ScenarioError, ValueError:
        return None  # The configuration contradicts this value.
    prediction = predict_or_interrupt(plan)
    if prediction.outcome.error is not None:
        return None
    return bool(_summarise(plan, prediction, explains_losses=False).losses)


def _summarise(plan: Plan, prediction: Prediction, *, explains_losses: bool) -> _Delivery:
    """Return the losses that snooping causes in a simulation, and the properties of its queriers."""
    measured = measure_delivery(prediction)
    losses = {}
    for pair, loss in measured.losses.items():
        # Snooping is the cause only if unicast works. A loss during start-up does not count.
        has_unicast = pair not in measured.unicast_losses
        if has_unicast and loss.breaks_cluster(token_s=0.0):
            losses[pair] = loss
    queriers = []
    for switch in plan.switches:
        queriers += [config.querier for config in switch.behaviour.values() if config.querier is not None]
    return _Delivery(
        losses=losses,
        unconnected=frozenset(measured.unicast_losses),
        explanation=_explain(prediction, losses) if losses and explains_losses else "",
        query_sources=tuple(dict.fromkeys(querier.address for querier in queriers)),
        query_interval_s=max((querier.query_interval_s for querier in queriers), default=0.0),
    )


def _scenario(trial: _Trial) -> LoadedVariant:
    traffic = {"corosync": trial.workload.traffic(trial.members)}
    return trial_scenario(f"network: {trial.network}", traffic, [], duration_s=HOUR_S, speed=100)


def _plan(trial: _Trial, changed_profiles: Mapping[str, Profile] | None = None) -> Plan:
    scenario = _scenario(trial)
    if changed_profiles:
        scenario = scenario.with_profiles(changed_profiles)
    plan = trial.workload.apply(build(scenario), ())
    firewalls = dict(trial.firewalls)
    hosts = tuple(replace(host, firewall=firewalls.get(host.name, host.firewall)) for host in plan.hosts)
    return replace(plan, hosts=hosts)


def _explain(prediction: Prediction, losses: Mapping[Pair, DeliveryLoss]) -> str:
    """Explain the longest loss of the receiver that misses the most senders."""
    missed_senders = Counter(receiver for _, receiver in losses)

    def severity(pair: Pair) -> tuple[int, float]:
        _, receiver = pair
        return missed_senders[receiver], losses[pair].lasts_s

    pair = max(losses, key=severity)
    history = History(prediction.records, prediction.outcome.plan)
    summary = explain(history, history.plan.streams[0], *pair, losses[pair].at_s).summary
    return f"{_describe_loss(pair, losses[pair])}: {summary.removesuffix('.')}"


def _describe_loss(pair: Pair, loss: DeliveryLoss) -> str:
    onset = f" after {loss.at_s:.0f} s" if loss.at_s >= _RECOVERY_S else ""
    sender, receiver = pair
    return f"multicast from {sender} to {receiver} is lost{onset}"

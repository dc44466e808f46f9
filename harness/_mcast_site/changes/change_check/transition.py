"""Predicts the transient multicast loss while new settings are applied to a running network.

The network first runs long enough for all earlier table entries to expire. All switches then receive their
new settings at once. Nodes should keep receiving from the senders that reached them before, and should soon
receive from the other senders too.
"""

import math
from collections.abc import Callable, Collection, Iterator
from contextlib import closing
from dataclasses import dataclass, replace
from enum import StrEnum
from itertools import groupby, permutations, product
from pathlib import Path
from typing import Literal, NamedTuple

from _mcast.analysis.observations.history import History
from _mcast.analysis.observations.schedule import first_due
from _mcast.analysis.verdicts.assumptions import Selector
from _mcast.analysis.verdicts.fencing import assess_cluster, severity
from _mcast.analysis.verdicts.model import NodeFencing
from _mcast.assumptions import Assumption
from _mcast.engine.batch.coordinator import Batch
from _mcast.engine.runner.predict import Prediction
from _mcast.errors import HarnessError
from _mcast.net.protocols.dialect import Dialect
from _mcast.net.protocols.querier_config import QuerierConfig
from _mcast.net.protocols.snooping_config import SnoopingConfig
from _mcast.plan.build import build
from _mcast.plan.types.by_protocol import ByProtocol
from _mcast.plan.types.model import Action, ActionKind, Plan, PlanStream
from _mcast.plan.types.streams import Cast
from _mcast.plan.workloads.corosync import PlanCorosync
from _mcast.scenario.loader import LoadedVariant, revise_variant
from _mcast.scenario.source import Mapping, parse, put
from _mcast_site.emit.rollout import IGMP_V3, linux_bridges

SETTLING_TIME_S = 600
"""The time, in seconds, for which the simulated network runs before a change is applied.

It is longer than the default membership, router port and querier timeouts of every platform.
"""
_OBSERVED_S = 300
_FIRST_REPORTS_S = 12
"""The time, in seconds after the first query, by which the switches have learned all group members."""
_JUST_BEFORE_S = 30
_TRAFFIC = "rollout"
_MAX_SENDERS = 8
_STREAM_STEPS = frozenset({ActionKind.JOIN, ActionKind.LEAVE})

Settings = dict[str, ByProtocol[SnoopingConfig]]
"""The settings of each switch, keyed by switch name."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Gap:
    """An interruption of multicast delivery for one sender-receiver pair.

    ``after_s`` is the start time relative to the configuration change, and ``lasts_s`` is the duration.
    """

    sender: str
    receiver: str
    after_s: float
    lasts_s: float


@dataclass(frozen=True, slots=True, kw_only=True)
class ForecastLoss:
    """The time at which a sender-receiver pair starts to lose multicast, measured from the last join."""

    sender: str
    receiver: str
    at_s: float


class Precaution(StrEnum):
    """An additional step that reduces the loss during a change. The values are instructions for the user."""

    VERSION_3 = "configure the new querier to send IGMPv3 queries"
    BRIDGES_OFF = "disable snooping on the Linux bridges before the change"
    FAST_ANSWERS = "set the new querier's max response time to 1 s until all hosts have reported"


class _Trial(NamedTuple):
    """The settings that a change applies with one precaution, or without any."""

    precaution: Precaution | Literal[""]
    settings: Settings


@dataclass(frozen=True, slots=True, kw_only=True)
class TransitionResult:
    """The effect that applying a configuration change has on the receivers, with or without a precaution.

    ``gaps`` lists the interruptions of traffic that was being delivered before the change. ``cut_off`` lists
    the receivers that were already losing traffic. ``heard_after_s`` is the time from which those receivers
    get all traffic, or None if they do not recover within the simulated time. ``fencing`` is the outcome for
    the cluster node that comes closest to being fenced, if the cluster has a fencing policy. ``defaults``
    lists the unverified vendor defaults that affected the traffic after the change.
    """

    first: Precaution | Literal[""]
    """The precaution that is taken, or an empty string."""
    nodes: int
    gaps: tuple[Gap, ...]
    cut_off: tuple[str, ...] = ()
    heard_after_s: float | None = 0.0
    fencing: NodeFencing | None = None
    defaults: tuple[Assumption, ...] = ()

    @property
    def longest_s(self) -> float:
        """The duration of the longest interruption after the change."""
        return max((gap.lasts_s for gap in self.gaps), default=0.0)

    @property
    def is_smooth(self) -> bool:
        """Whether a configuration change interrupts no traffic and ends any existing loss soon after the
        first query.
        """
        return not self.gaps and (self.heard_after_s or 0.0) <= _FIRST_REPORTS_S


def forecast(variant: LoadedVariant, by: Batch | None = None) -> ForecastLoss | None:
    """Return the first multicast loss if nothing is changed, or None if there is no loss."""
    plan, _ = _observed(variant)
    return (by or Batch()).answer(first_loss, plan)


def first_loss(found: Prediction) -> ForecastLoss | None:
    """Return the earliest loss among the sender-receiver pairs that receive only part of their traffic."""
    history = History(found.records, found.outcome.plan)
    stream = _observed_stream(history.plan)
    losses = []
    for sender in stream.senders:
        for receiver, deliveries in history.flow(stream.number, sender).heard.items():
            is_partial = any(deliveries) and not all(deliveries)
            if receiver != sender and is_partial:
                losses.append((deliveries.find(0), sender, receiver))
    if not losses:
        return None
    datagram, sender, receiver = min(losses)
    return ForecastLoss(sender=sender, receiver=receiver, at_s=stream.sent_at(datagram))


def predict_transitions(
    variant: LoadedVariant,
    after: Plan,
    precautions: Collection[Precaution] = tuple(Precaution),
    by: Batch | None = None,
) -> Iterator[TransitionResult]:
    """Yield the predicted multicast loss while the switch settings in ``after`` are applied.

    The first result uses no precaution, and each later result uses one precaution. Stop after the first
    result without loss. Yield nothing if no switch settings change. ``by`` is the batch executor for the
    predictions, which run locally by default. Raises HarnessError.
    """
    today, clusters = _observed(variant)
    old = _final_settings(today)
    changed = _changed_settings(old, _final_settings(after))
    if not changed or len(_observed_stream(today).receivers) < 2:
        return
    batch = by or Batch()
    trials = _trials(today, old, changed, precautions)

    def plan_of(number: int) -> Plan:
        return _with_change(today, trials[number].settings)

    with closing(batch.answers(measure_transition, plan_of, len(trials))) as results:
        for (precaution, settings), result in zip(trials, results, strict=True):
            if isinstance(result, HarnessError):
                raise result
            # Simulating a cluster is slow, and only an interruption can cause fencing.
            fencing = None
            if result.gaps and clusters:
                plan_with_clusters = replace(_with_change(today, settings), tools=clusters, expectations=())
                fencing = batch.answer(measure_fencing, plan_with_clusters)
            yield replace(result, first=precaution, fencing=fencing)
            if result.is_smooth:
                return


def _trials(
    plan: Plan, old: Settings, changed: Settings, precautions: Collection[Precaution]
) -> list[_Trial]:
    """Return the change without a precaution, and then with each precaution that applies to it."""
    trials = [_Trial(precaution="", settings=changed)]
    for precaution in precautions:
        apply_precaution = _PRECAUTIONS[precaution]
        settings = apply_precaution(plan, old, changed)
        if settings != changed:
            trials.append(_Trial(precaution, settings))
    return trials


def _changed_settings(old: Settings, new: Settings) -> Settings:
    """Return the new settings of the switches that change, for the protocols that the old plan simulates."""
    changed = {}
    for name, new_settings in new.items():
        if name not in old:
            continue
        shared_dialects = old[name].keys() & new_settings.keys()
        settings = old[name] | {dialect: new_settings[dialect] for dialect in shared_dialects}
        if settings != old[name]:
            changed[name] = settings
    return changed


def measure_fencing(found: Prediction) -> NodeFencing | None:
    """Return the worst fencing outcome after a change, ignoring outages that began before it."""
    plan = found.outcome.plan
    history = History(found.records, plan)
    change_s = plan.duration_s - _OBSERVED_S
    outcomes = []
    for tool in plan.tools:
        if not isinstance(tool, PlanCorosync):
            continue
        # An outage starts at the last delivered message, which may be one period before the change.
        earliest_s = change_s - tool.period_s - tool.uneven_s
        for outcome in assess_cluster(history, tool, since_s=change_s).nodes:
            began_earlier = outcome.from_s is not None and outcome.from_s < earliest_s
            if not began_earlier:
                outcomes.append(outcome)
    return max(outcomes, key=severity, default=None)


def least_disruptive(found: Collection[TransitionResult]) -> TransitionResult | None:
    """Return the transition result with the least packet loss, or None if there are no results.

    If there is a tie, the earliest result is returned.
    """

    def disruption(result: TransitionResult) -> tuple[float, float]:
        recovery_s = result.heard_after_s or 0.0
        return result.longest_s, recovery_s

    return min(found, key=disruption, default=None)


def _in_version_3(plan: Plan, old: Settings, changed: Settings) -> Settings:
    """Make the new queriers use IGMPv3, in which every host sends its own reports."""
    del plan
    return _new_queriers(old, changed, lambda querier: replace(querier, version=IGMP_V3))


def _with_fast_response(plan: Plan, old: Settings, changed: Settings) -> Settings:
    """Give the new queriers a maximum response time of one second."""
    del plan
    return _new_queriers(old, changed, lambda querier: replace(querier, max_response_s=1.0))


def _new_queriers(
    old: Settings, changed: Settings, adapt: Callable[[QuerierConfig], QuerierConfig]
) -> Settings:
    """Return the changed settings, with ``adapt`` applied to each IGMP querier that the change enables."""
    adapted = dict(changed)
    for name, settings in changed.items():
        igmp = settings[Dialect.IGMP]
        if igmp.querier is None:
            continue
        was_querier = old[name][Dialect.IGMP].querier is not None
        if not was_querier:
            querier = adapt(igmp.querier)
            # Where the snooping version is configurable, the command for the querier version sets it too.
            newest = max(igmp.newest_version, querier.version)
            adapted[name] = settings | {Dialect.IGMP: replace(igmp, querier=querier, newest_version=newest)}
    return adapted


def _without_snooping(plan: Plan, old: Settings, changed: Settings) -> Settings:
    """Disable snooping on all Linux bridges. Node bridges do not need it if a switch snoops."""
    adapted = dict(changed)
    for switch in linux_bridges(plan):
        settings = adapted.get(switch.name, old[switch.name])
        igmp = settings[Dialect.IGMP]
        if igmp.snooping:
            adapted[switch.name] = settings | {Dialect.IGMP: replace(igmp, snooping=False)}
    return adapted


_PRECAUTIONS: dict[Precaution, Callable[[Plan, Settings, Settings], Settings]] = {
    Precaution.VERSION_3: _in_version_3,
    Precaution.BRIDGES_OFF: _without_snooping,
    Precaution.FAST_ANSWERS: _with_fast_response,
}


def _observed(variant: LoadedVariant) -> tuple[Plan, tuple[PlanCorosync, ...]]:
    """Return a plan of the variant that is extended so that the effect of a change can be observed.

    The plan has one test stream between the nodes that exchange the variant's traffic. The multicast clusters
    that have a fencing policy are returned separately, because they take longer to simulate.
    """
    original = build(variant)
    last_step_s = max((step.at_s for step in original.actions), default=0.0)
    duration_s = last_step_s + SETTLING_TIME_S + _OBSERVED_S
    plan = build(_with_test_stream(variant, group=_test_group(original), duration_s=duration_s))
    return _with_only_test_stream(plan), tuple(_clusters_at_risk(plan))


def _with_only_test_stream(plan: Plan) -> Plan:
    """Remove the scenario's own streams and tools from a plan, with the steps that refer to the streams."""
    # The streams that carry VXLAN traffic are part of the network, so they are kept.
    carrier_numbers = {vxlan.stream for vxlan in plan.vxlans}
    carriers = [stream for stream in plan.streams if stream.number in carrier_numbers]
    actions = [action for action in plan.actions if action.kind not in _STREAM_STEPS]
    return replace(plan, streams=(_sampled_stream(plan), *carriers), tools=(), actions=tuple(actions))


def _clusters_at_risk(plan: Plan) -> Iterator[PlanCorosync]:
    """Yield the clusters in which a loss of multicast can cause fencing."""
    for tool in plan.tools:
        if isinstance(tool, PlanCorosync) and tool.fencing is not None and tool.transport.needs_multicast:
            yield tool


def _with_test_stream(variant: LoadedVariant, *, group: str, duration_s: float) -> LoadedVariant:
    """Return a variant with another duration, an additional stream, and no other expectation."""
    yaml_by_place = {
        ("duration",): f"{duration_s}s",
        ("traffic", _TRAFFIC): f"{{group: '{group}', rate: 1/s, start: 0s, stop: {duration_s}s}}",
        ("expect",): f"[{{deliver: {_TRAFFIC}, result: all}}]",
    }

    def override(tree: Mapping) -> Mapping:
        for place, text in yaml_by_place.items():
            tree = put(tree, place, parse(text, Path("the rollout")))
        return tree

    return revise_variant(variant, early=lambda tree: tree, late=override)


def _sampled_stream(plan: Plan) -> PlanStream:
    """Return the test stream, limited to the hosts that exchange the scenario's own traffic, if any."""
    stream = _observed_stream(plan)
    pairs = set(_pairs(plan))
    if not pairs:
        pairs = set(permutations(stream.senders, 2))
    sending = {sender for sender, _ in pairs}
    receiving = {receiver for _, receiver in pairs}
    senders = [host for host in stream.senders if host in sending]
    receivers = [host for host in stream.receivers if host in receiving]
    # Each sender costs simulation time, so a large network uses some evenly spaced senders.
    stride = max(1, math.ceil(len(senders) / _MAX_SENDERS))
    return replace(stream, senders=tuple(senders[::stride]), receivers=tuple(receivers))


def is_unicast_cluster(plan: Plan) -> bool:
    """Return whether all traffic belongs to clusters that do not use multicast."""
    return not plan.streams and all(
        isinstance(tool, PlanCorosync) and not tool.transport.needs_multicast for tool in plan.tools
    )


def _test_group(plan: Plan) -> str:
    """Return the group of the test stream, which is an IPv6 group if the plan has only IPv6 multicast."""
    groups = [stream.group for stream in plan.streams if stream.cast is Cast.MULTICAST]
    clusters = [tool for tool in plan.tools if isinstance(tool, PlanCorosync)]
    groups += [cluster.group for cluster in clusters if cluster.group is not None]
    ip_versions = {group.version for group in groups}
    return "ff15::fffe" if ip_versions == {6} else "239.192.255.254"


def _observed_stream(plan: Plan) -> PlanStream:
    return next(stream for stream in plan.streams if stream.name == _TRAFFIC)


def _pairs(plan: Plan) -> Iterator[tuple[str, str]]:
    """Yield the pairs of sender and receiver in the scenario's own traffic."""
    for stream in plan.streams:
        if stream.name == _TRAFFIC or stream.cast is not Cast.MULTICAST:
            continue
        later_members = [step.target for step in plan.actions if step.stream == stream.number]
        members = dict.fromkeys((*stream.receivers, *later_members))
        for sender, receiver in product(stream.senders, members):
            if sender != receiver:
                yield sender, receiver
    for tool in plan.tools:
        yield from permutations(tool.hosts, 2)


def _final_settings(plan: Plan) -> Settings:
    """Return the settings that every switch has after the last step of its timeline."""
    settings = {switch.name: switch.behaviour for switch in plan.switches if not switch.is_bond}
    for step in plan.actions:
        if step.target in settings and step.behaviour:
            settings[step.target] = step.behaviour
    return settings


def _with_change(plan: Plan, settings: Settings) -> Plan:
    """Return a plan in which some switches get new settings at the start of the observation period."""
    at_s = plan.duration_s - _OBSERVED_S
    actions = list(plan.actions)
    for name, behaviour in settings.items():
        step = Action(
            at_s=at_s, kind=ActionKind.CONFIGURE, text="the change", line=0, target=name, behaviour=behaviour
        )
        actions.append(step)
    return replace(plan, actions=tuple(actions))


def measure_transition(found: Prediction) -> TransitionResult:
    """Measure the multicast loss caused by applying a change.

    Each sender-receiver pair is classified by whether its traffic was delivered just before the change.
    """
    plan = found.outcome.plan
    history = History(found.records, plan)
    stream = _observed_stream(plan)
    change_s = plan.duration_s - _OBSERVED_S
    # These values are indexes of datagrams.
    at_change = first_due(stream, change_s)
    just_before = first_due(stream, change_s - _JUST_BEFORE_S)
    at_end = first_due(stream, plan.duration_s)

    gaps: list[Gap] = []
    recovery: dict[str, int] = {}  # the number of datagrams after the change until a receiver gets them all
    for sender, receiver, deliveries in _connected_pairs(history, stream):
        was_delivered = all(deliveries[just_before:at_change])
        after_change = deliveries[at_change:]
        if not was_delivered:
            last_lost = after_change.rfind(0)
            recovery[receiver] = max(recovery.get(receiver, 0), last_lost + 1)
        elif longest := _longest_gap(after_change):
            start, length = longest
            after_s, lasts_s = start * stream.period_s, length * stream.period_s
            gaps.append(Gap(sender=sender, receiver=receiver, after_s=after_s, lasts_s=lasts_s))

    slowest = max(recovery.values(), default=0)
    all_recover = slowest < at_end - at_change
    return TransitionResult(
        first="",
        nodes=len(stream.receivers),
        gaps=tuple(gaps),
        cut_off=tuple(recovery),
        heard_after_s=slowest * stream.period_s if all_recover else None,
        defaults=Selector(history).defaults_of_run(change_s),
    )


def _connected_pairs(history: History, stream: PlanStream) -> Iterator[tuple[str, str, bytearray]]:
    """Yield each sender and receiver with the delivery count of each datagram that was sent.

    A pair without any delivery is omitted, because its nodes are in different VLANs or a link is down.
    """
    for sender in stream.senders:
        flow = history.flow(stream.number, sender)
        for receiver in stream.receivers:
            deliveries = flow.heard.get(receiver, bytearray())
            if receiver != sender and any(deliveries):
                yield sender, receiver, deliveries[: flow.count]


def _longest_gap(row: bytearray) -> tuple[int, int] | None:
    """Return the start index and length of the longest sequence of lost datagrams.

    ``row`` holds one delivery count per datagram. Return None if no datagram was lost.
    """
    longest_start, longest_length = 0, 0
    start = 0
    for received, run in groupby(row):
        length = len(list(run))
        if not received and length > longest_length:
            longest_start, longest_length = start, length
        start += length
    if longest_length == 0:
        return None
    return longest_start, longest_length

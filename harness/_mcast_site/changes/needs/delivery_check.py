"""Predicts multicast delivery between all nodes for an hour, with and without a restart of each switch."""

from collections.abc import Mapping
from dataclasses import dataclass, field
from itertools import permutations

from _mcast.analysis.explanation.trace import explain
from _mcast.analysis.observations.history import History
from _mcast.analysis.observations.schedule import first_due
from _mcast.analysis.verdicts.assumptions import Selector
from _mcast.assumptions import Assumption
from _mcast.engine.runner.predict import Prediction
from _mcast.plan.types.model import ActionKind, PlanStream
from _mcast.scenario.loader import LoadedVariant
from _mcast.testing.trial import trial_scenario
from _mcast_site.ingest.draft.model import Draft
from _mcast_site.ingest.draft.text import network_text

HOUR_S = 3600
RESTART_S = 1800
_RECOVERY_S = 30
"""The time, in seconds, that multicast delivery is allowed for recovering after a switch restart.

corosync declares a node failed in less than this time.
"""
_START_UP_S = 60
"""The time within which the hosts have answered a querier's two start-up queries (RFC 3376, section 8.6)."""
_TRAFFIC = "totem"
_MAX_EXPLAINED = 60


@dataclass(frozen=True, slots=True, kw_only=True)
class DeliveryLoss:
    """The multicast loss between two nodes: its start time, its total duration and its cause."""

    at_s: float
    lasts_s: float = 0.0
    why: str = ""
    last_at_s: float = field(default=HOUR_S, compare=False)
    """The time of the last lost packet."""

    def breaks_cluster(self, token_s: float) -> bool:
        """Return whether the loss exceeds a token timeout, and continues after the queriers have started."""
        return self.lasts_s > token_s and self.last_at_s > _START_UP_S


Pair = tuple[str, str]
"""A sender and a receiver."""


@dataclass(frozen=True, slots=True, kw_only=True)
class DeliveryResult:
    """The packet loss of each sender-receiver pair during one simulated hour.

    ``restarted`` names the switch that was restarted halfway through, if any. ``losses`` covers the first
    stream. If the traffic is a mesh, ``unicast_losses`` covers the second, unicast stream.
    ``defaults`` lists the unverified vendor defaults that affected the traffic. ``snooping`` holds the
    multicast settings and the log of each switch, for comparison with another run.
    """

    restarted: str = ""
    nodes: tuple[str, ...]
    losses: dict[Pair, DeliveryLoss]
    unicast_losses: dict[Pair, DeliveryLoss] = field(default_factory=dict)
    defaults: tuple[Assumption, ...] = ()
    snooping: tuple[object, ...] = field(default=(), repr=False)

    @property
    def pairs(self) -> tuple[Pair, ...]:
        """All ordered pairs of distinct nodes."""
        return tuple(permutations(self.nodes, 2))


def one_hour_scenario(
    draft: Draft, restarted: str = "", traffic: Mapping[str, object] | None = None
) -> LoadedVariant:
    """Return a one-hour scenario in which every node sends to all other nodes.

    ``traffic`` replaces the default traffic definition, which is a multicast stream. Raises ScenarioError if
    the resulting scenario is invalid.
    """
    steps = [{"at": f"{RESTART_S}s", "restart_switch": restarted}] if restarted else []
    streams = {_TRAFFIC: traffic or {"group": "239.192.3.20"}}
    return trial_scenario(network_text(draft), streams, steps, duration_s=HOUR_S, speed=100)


def measure_delivery(found: Prediction) -> DeliveryResult:
    """Return the packet loss in a simulated hour, ignoring loss during the recovery time after a switch
    restart.
    """
    history = History(found.records, found.outcome.plan)
    plan = history.plan
    # A mesh has a second, unicast stream.
    first_stream, *unicast_streams = plan.streams
    snooping = []
    for switch in plan.switches:
        log = tuple(history.switches.until(switch.name, HOUR_S))
        snooping.append((switch.behaviour, log))
    return DeliveryResult(
        nodes=plan.streams[-1].senders,
        losses=_losses(history, first_stream),
        unicast_losses=_losses(history, unicast_streams[0]) if unicast_streams else {},
        defaults=Selector(history).defaults_of_run(),
        snooping=tuple(snooping),
    )


def explain_losses(found: Prediction, limit: int | None = None) -> dict[Pair, str]:
    """Return the cause of the first packet loss for each sender-receiver pair.

    Finding the causes is much slower than the simulation itself. ``limit`` restricts the number of pairs.
    """
    history = History(found.records, found.outcome.plan)
    causes: dict[Pair, str] = {}
    for stream in history.plan.streams:
        for pair, loss in _losses(history, stream).items():
            has_room = limit is None or len(causes) < limit
            if has_room and pair not in causes:
                causes[pair] = explain(history, stream, *pair, loss.at_s).summary
    return causes


def explain_first_losses(prediction: Prediction) -> dict[Pair, str]:
    """Return the causes for as many pairs as a report can usefully show."""
    return explain_losses(prediction, _MAX_EXPLAINED)


def _losses(history: History, stream: PlanStream) -> dict[Pair, DeliveryLoss]:
    """Return the loss of each pair of a stream's senders, except for the recovery after a switch restart."""
    has_restart = any(action.kind is ActionKind.RESTART_SWITCH for action in history.plan.actions)
    recovery = range(first_due(stream, RESTART_S), first_due(stream, RESTART_S + _RECOVERY_S))
    losses: dict[Pair, DeliveryLoss] = {}
    for sender, receiver in permutations(stream.senders, 2):
        flow = history.flow(stream.number, sender)
        # There is one delivery count per datagram, so 0 marks a lost datagram.
        deliveries = flow.heard.get(receiver, bytearray(flow.count))
        first_lost = deliveries.find(0)
        if has_restart and first_lost in recovery:
            first_lost = deliveries.find(0, recovery.stop)
        if first_lost < 0:
            continue
        last_lost = deliveries.rfind(0, first_lost, flow.count)
        losses[sender, receiver] = DeliveryLoss(
            at_s=stream.sent_at(first_lost),
            lasts_s=deliveries.count(0, first_lost, flow.count) * stream.period_s,
            last_at_s=stream.sent_at(last_lost),
        )
    return losses

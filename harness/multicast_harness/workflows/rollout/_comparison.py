"""Simulates a network before and after a change, and finds the pairs of hosts that lose more traffic."""

from __future__ import annotations

from collections.abc import Callable
from contextlib import closing
from dataclasses import dataclass, replace

from multicast_harness.engine.batch.coordinator import Batch
from multicast_harness.plan.build import build
from multicast_harness.scenario.loader import LoadedVariant
from multicast_harness.workflows.emit.network import commands_for_changes
from multicast_harness.workflows.emit.rollout import igmpv3_commands, short_response_commands
from multicast_harness.workflows.rollout._networks import Network
from multicast_harness.workflows.rollout.delivery_check import (
    HOUR_S,
    DeliveryResult,
    Loss,
    Pair,
    explain_losses,
    one_hour_scenario,
    predict_delivery,
)
from multicast_harness.workflows.rollout.transition import Precaution, TransitionResult, predict_transitions

_TOLERANCE_S = 30
"""An existing loss may grow by this much, because hosts answer queries after a random delay."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Difference:
    """One simulated hour before and after the change. Pairs from earlier runs are omitted."""

    today: DeliveryResult
    planned: DeliveryResult
    worse: dict[Pair, Loss]
    better: dict[Pair, Loss]


@dataclass(frozen=True, slots=True, kw_only=True)
class Comparison:
    """The result for one network. ``transition`` is the loss while the change is being applied."""

    network: Network
    differences: tuple[Difference, ...]
    transition: tuple[TransitionResult, ...]

    @property
    def worse(self) -> list[Pair]:
        """The pairs that lose more traffic after the change."""
        return sorted(pair for difference in self.differences for pair in difference.worse)

    @property
    def is_blind(self) -> bool:
        """Whether a pair fails both before and after the change, which would mask a regression."""
        today, planned = self.differences[0].today.losses, self.differences[0].planned.losses
        return any(
            min(loss.lasts_s, planned[pair].lasts_s) > HOUR_S / 2
            for pair, loss in today.items()
            if pair in planned
        )


def compare(network: Network, campaign: Batch, on_progress: Callable[[str], None]) -> Comparison:
    """Simulate an hour of both networks, and the same hour with a restart of each switch."""
    simulated: list[DeliveryResult] = []
    with closing(predict_delivery((network.today, network.planned), campaign)) as predicted:
        for situation in predicted:
            simulated.append(situation)
            on_progress(
                f"restart of {situation.restarted}" if situation.restarted else "one hour without a restart"
            )
    half = len(network.today.switches) + 1
    today = {situation.restarted: situation for situation in simulated[:half]}
    differences: list[Difference] = []
    seen_worse: set[Pair] = set()
    seen_better: set[Pair] = set()
    for planned in simulated[half:]:
        before = today.get(planned.restarted, today[""])
        losses = planned.losses | {
            pair: _removed(pair, planned) for pair in set(before.pairs) - set(planned.pairs)
        }
        worse = {p: losses[p] for p in before.pairs if p not in seen_worse and _is_worse(before, losses, p)}
        better = {p: loss for p, loss in before.losses.items() if p not in losses and p not in seen_better}
        if any(not loss.why for loss in worse.values()):
            why = campaign.answer(
                explain_losses, build(one_hour_scenario(network.planned, planned.restarted))
            )
            worse = {pair: replace(loss, why=loss.why or why[pair]) for pair, loss in worse.items()}
        seen_worse |= worse.keys()
        seen_better |= better.keys()
        differences.append(Difference(today=before, planned=planned, worse=worse, better=better))
    transition = _transition(network, campaign)
    return Comparison(network=network, differences=tuple(differences), transition=transition)


def _transition(network: Network, campaign: Batch) -> tuple[TransitionResult, ...]:
    """Simulate applying the change. This is possible only if all hosts and links stay in place."""
    today, planned = (
        (
            [(node.name, node.on, node.vlan) for node in side.nodes],
            [(link.between, link.vlans) for link in side.links],
        )
        for side in (network.today, network.planned)
    )
    if today != planned:
        return ()
    before, after = one_hour_scenario(network.today), one_hour_scenario(network.planned)
    return tuple(predict_transitions(before, build(after), _available_precautions(before, after), campaign))


def _is_worse(today: DeliveryResult, planned: dict[Pair, Loss], pair: Pair) -> bool:
    if pair not in planned:
        return False
    return pair not in today.losses or planned[pair].lasts_s > today.losses[pair].lasts_s + _TOLERANCE_S


def _removed(pair: Pair, planned: DeliveryResult) -> Loss:
    """Return the loss for a pair in which at least one host has left the VLAN."""
    hosts = [name for name in pair if name not in planned.nodes]
    verb = "is" if len(hosts) == 1 else "are"
    return Loss(at_s=0, lasts_s=HOUR_S, why=f"{' and '.join(hosts)} {verb} no longer in this VLAN")


def _available_precautions(before: LoadedVariant, after: LoadedVariant) -> tuple[Precaution, ...]:
    """Return the precautions for which the switches have configuration commands."""
    old, new = before.scenario.network, after.scenario.network
    if old.switches.keys() != new.switches.keys() or old.bridges.keys() != new.bridges.keys():
        return tuple(Precaution)
    parts = commands_for_changes(old, new)
    unavailable = {
        Precaution.VERSION_3: igmpv3_commands(parts) is None,
        Precaution.FAST_ANSWERS: short_response_commands(parts) is None,
    }
    return tuple(precaution for precaution in Precaution if not unavailable.get(precaution))

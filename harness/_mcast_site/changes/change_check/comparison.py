"""Simulates a network before and after a change, and finds the pairs of hosts that lose more traffic."""

from collections import Counter
from collections.abc import Callable, Collection, Hashable, Iterator, Mapping, Sequence
from contextlib import closing, suppress
from dataclasses import dataclass, replace
from itertools import islice

from _mcast.analysis.verdicts.model import FencingState, NodeFencing
from _mcast.assumptions import Assumption
from _mcast.engine.batch.coordinator import Batch
from _mcast.engine.runner.sensitivity import Sensitivity, vendor_defaults
from _mcast.errors import HarnessError
from _mcast.plan.build import build
from _mcast.plan.types.model import Plan
from _mcast.review.alternatives import AlternativeSearch, Evaluation, Profiles
from _mcast.review.other_defaults import plausible_defaults
from _mcast.scenario.loader import LoadedVariant
from _mcast_site.emit.network import commands_for_changes
from _mcast_site.emit.rollout import igmpv3_commands, short_response_commands
from _mcast_site.ingest.draft.model import ScenarioValue
from ..needs.delivery_check import (
    HOUR_S,
    DeliveryLoss,
    DeliveryResult,
    Pair,
    explain_first_losses,
    measure_delivery,
    one_hour_scenario,
)
from .blame import Culprit
from .network_models import NetworkModel, SimulatedNetwork, freeze
from .transition import Precaution, TransitionResult, predict_transitions

GUESSED_HOSTS = (
    "loses multicast if hosts are behind trunks that may only connect the switches; state the cabling with "
    "port descriptions, a neighbour table or a cabling file"
)
"""The doubt about a comparison that ``harms_only_guessed_hosts``. It follows the name of the VLAN."""
_ALTERNATIVES_PER_FAILURE = 24
_TOLERANCE_S = 30
"""The number of seconds by which an existing outage may lengthen without counting as a regression.

The tolerance is needed because hosts answer queries after a random delay. For the same reason, it also
applies to a new loss after a switch restart.
"""


@dataclass(frozen=True, slots=True)
class _Run:
    """A network to simulate. ``restarted`` names the switch to restart during the run, if any."""

    model: NetworkModel
    restarted: str = ""

    @property
    def has_traffic(self) -> bool:
        """Whether the run needs a simulation. A network with a single node has no traffic."""
        return len(self.model.draft.nodes) > 1


@dataclass(frozen=True, slots=True, kw_only=True)
class DeliveryDifference:
    """The difference in multicast delivery during one simulated hour, before and after a change.

    Sender-receiver pairs that an earlier simulation has already reported are omitted. ``brief`` contains
    the new losses after a switch restart that are too short to count as regressions.
    """

    today: DeliveryResult
    planned: DeliveryResult
    worse: dict[Pair, DeliveryLoss]
    better: dict[Pair, DeliveryLoss]
    brief: dict[Pair, DeliveryLoss]


@dataclass(frozen=True, slots=True, kw_only=True)
class NetworkComparison:
    """The result of simulating one network before and after a configuration change.

    ``transition`` describes the packet loss while the change is being applied.
    """

    network: SimulatedNetwork
    differences: tuple[DeliveryDifference, ...]
    transition: tuple[TransitionResult, ...]
    responsible: tuple[Culprit, ...] = ()
    needs_flooding: bool = False
    """Whether the switch is unknown, and multicast would be lost after the change if that switch snooped."""
    snooping_risk: str = ""
    """The harm that the change does only if the unknown switch snoops."""

    @property
    def worse(self) -> list[Pair]:
        """The sender-receiver pairs that lose more traffic after the change."""
        pairs: list[Pair] = []
        for difference in self.differences:
            pairs += difference.worse
        return sorted(pairs)

    @property
    def is_uneventful(self) -> bool:
        """Whether the change has no effect on multicast, not even while it is applied."""
        differs = any(each.worse or each.better or each.brief for each in self.differences)
        return not (differs or self.is_blind or any(result.gaps for result in self.transition))

    @property
    def harms_only_guessed_hosts(self) -> bool:
        """Whether there is a regression, and each of its pairs has a host whose port may lead to a switch."""
        guessed = {host.name for host in self.network.sample.hosts if host.may_be_link}
        return bool(self.worse) and not any(guessed.isdisjoint(pair) for pair in self.worse)

    @property
    def fencing(self) -> NodeFencing | None:
        """The outcome for the node that comes closest to being fenced while the change is applied."""
        return self.transition[0].fencing if self.transition else None

    @property
    def fences_node(self) -> bool:
        """Whether applying the change without a precaution causes a node to be fenced."""
        return self.fencing is not None and self.fencing.state in {FencingState.FENCED, FencingState.RACE}

    def defaults(self, *, can_fence: bool) -> Iterator[Assumption]:
        """Yield the unverified vendor defaults that the outcome of the comparison depends on.

        If the change affects neither the multicast settings nor the IGMP traffic of any switch, a wrong
        default has the same effect before and after it. Otherwise, the old configuration counts only if it
        loses traffic, which excuses the same loss after the change. Loss during the change counts only if
        ``can_fence`` is true, because it cannot fail the check without fencing.
        """
        without_restart = self.differences[0]
        if without_restart.today.snooping == without_restart.planned.snooping:
            return
        for difference in self.differences:
            yield from difference.planned.defaults
            if difference.today.losses:
                yield from difference.today.defaults
        if can_fence and self.transition:
            yield from self.transition[0].defaults

    def sensitivity(self, limit: int, campaign: Batch, cluster: Mapping[str, object] | None) -> Sensitivity:
        """Repeat the comparison for at most ``limit`` combinations of other vendor defaults.

        Without a limit, only plausible single values are tried. ``cluster`` must be the value with which
        ``compare`` was called.
        """
        can_fence = cluster is not None
        baseline = self._evaluation(can_fence=can_fence)
        if not baseline.assumptions:
            return Sensitivity()
        if not limit:
            return Sensitivity(decisive=tuple(islice(self._find_counterexamples(campaign), 1)))

        def evaluate(profiles: Profiles) -> Evaluation:
            network = replace(
                self.network,
                today=replace(self.network.today, profiles=profiles),
                planned=replace(self.network.planned, profiles=profiles),
            )
            comparison = compare(network, campaign, lambda _: None, cluster)
            return comparison._evaluation(can_fence=can_fence)

        custom = one_hour_scenario(self.network.today.draft).profiles
        custom |= one_hour_scenario(self.network.planned.draft).profiles
        return AlternativeSearch(baseline, evaluate, custom, campaign).run(limit, "the result")

    def _find_counterexamples(self, campaign: Batch) -> Iterator[Assumption]:
        """Yield each plausible vendor default with which a harmless change would cause a regression."""
        network, without_restart = self.network, self.differences[0]
        if self.worse or without_restart.today.losses or not without_restart.planned.defaults:
            return
        custom, plan = one_hour_scenario(network.planned.draft).profiles, _plan(network.planned, "")
        for assumption in vendor_defaults(without_restart.planned.defaults):
            for other in plausible_defaults(assumption, custom, plan):
                with suppress(HarnessError):  # The configuration may contradict this value.
                    if self._has_regression({other.key: other.profile}, campaign):
                        yield other.counterexample("the change causes a regression")

    def _has_regression(self, profiles: Profiles, campaign: Batch) -> bool:
        """Return whether the running site works with other profiles, but the changed site does not."""
        network = self.network
        (planned,) = _simulate([_Run(replace(network.planned, profiles=profiles))], campaign)
        if not planned.losses:
            return False
        (today,) = _simulate([_Run(replace(network.today, profiles=profiles))], campaign)
        return not today.losses and bool(_regressions(network, today, planned))

    def deciding_default(self, campaign: Batch) -> Assumption | None:
        """Return an unverified vendor default whose alternative avoids the regression, or None."""
        failed = next(difference for difference in self.differences if difference.worse)
        if failed.planned.unicast_losses:
            return None

        def evaluate(profiles: Profiles) -> Evaluation:
            run = _Run(replace(self.network.planned, profiles=profiles), failed.planned.restarted)
            with suppress(HarnessError, ValueError):  # The configuration may contradict these values.
                (result,) = _simulate([run], campaign)
                if not _regressions(self.network, failed.today, result):
                    return Evaluation(("the loss does not occur",), ())
            return baseline

        baseline = Evaluation(("the loss occurs",), failed.planned.defaults)
        custom = one_hour_scenario(self.network.planned.draft).profiles
        found = AlternativeSearch(baseline, evaluate, custom, campaign).run(_ALTERNATIVES_PER_FAILURE)
        return next(iter(found.decisive), None)

    def _evaluation(self, *, can_fence: bool) -> Evaluation:
        """Describe the properties of the comparison that decide the exit code."""
        fencing = FencingState.SAFE if self.fencing is None else self.fencing.state
        regression = "a regression" if self.worse else "no regression"
        is_lost = "is lost" if self.is_blind else "is not lost"
        # A default with which OLD loses traffic too causes no regression, but NEW still depends on it.
        planned_loss = "some" if self.differences[0].planned.losses else "no"
        clauses = (
            f"the change causes {regression}",
            f"multicast {is_lost} both before and after the change",
            f'the fencing outcome during the change is "{fencing.value}"',
            f"{planned_loss} traffic is lost after the change",
        )
        return Evaluation(clauses, tuple(self.defaults(can_fence=can_fence)))

    @property
    def is_blind(self) -> bool:
        """Whether a sender-receiver pair fails both before and after the change, which would mask a
        regression.
        """
        without_restart = self.differences[0]
        for pair, old_loss in without_restart.today.losses.items():
            new_loss = without_restart.planned.losses.get(pair)
            # A pair that is lost for most of the hour cannot become noticeably worse.
            if new_loss is not None and min(old_loss.lasts_s, new_loss.lasts_s) > HOUR_S / 2:
                return True
        return False

    def is_repaired_by(self, model: NetworkModel, campaign: Batch) -> bool:
        """Return whether an alternative version of the changed network avoids the regression.

        The simulation that showed the regression is repeated with ``model`` and compared with the current
        network.
        """
        # The results for the old and for the new settings are already known.
        if model.settings == self.network.today.settings:
            return True
        if model.settings == self.network.planned.settings:
            return False
        failed = next(difference for difference in self.differences if difference.worse)
        (result,) = _simulate([_Run(model, failed.planned.restarted)], campaign)
        return not _regressions(self.network, failed.today, result)


def compare(
    network: SimulatedNetwork,
    campaign: Batch,
    on_progress: Callable[[str], None],
    cluster: Mapping[str, object] | None = None,
) -> NetworkComparison:
    """Simulate a network for one hour before and after a configuration change, and compare the results.

    If there is no regression, repeat the simulation with a switch restart, once for each class of equivalent
    switches. ``cluster`` is the scenario entry of a corosync cluster to run while the change is applied.
    """
    on_progress("one hour")
    today, planned = _simulate([_Run(network.today), _Run(network.planned)], campaign)
    without_restart = _difference(network, today, planned, earlier=(), campaign=campaign)
    if without_restart.worse:
        return NetworkComparison(network=network, differences=(without_restart,), transition=())

    differences = [without_restart]
    existing_switches = {switch.name for switch in network.today.draft.switches}
    runs = [_Run(network.planned, restarted=name) for name in _restarts(network)]
    restart_results = list(_simulate(runs, campaign, on_progress))
    for restart in restart_results:
        # The same restart of the old network is simulated only if it may excuse a loss.
        before = today
        has_losses = bool(restart.losses or restart.unicast_losses)
        if has_losses and restart.restarted in existing_switches:
            (before,) = _simulate([_Run(network.today, restart.restarted)], campaign)
        differences.append(_difference(network, before, restart, differences, campaign))
    on_progress("transition")
    return NetworkComparison(
        network=network, differences=tuple(differences), transition=_transition(network, campaign, cluster)
    )


def _plan(model: NetworkModel, restarted: str) -> Plan:
    traffic = model.workload.traffic(tuple(node.name for node in model.draft.nodes))
    variant = one_hour_scenario(model.draft, restarted, traffic).with_profiles(model.profiles)
    return model.workload.apply(build(variant), model.unicast_only)


def _simulate(
    runs: Sequence[_Run], campaign: Batch, on_progress: Callable[[str], None] | None = None
) -> Iterator[DeliveryResult]:
    """Simulate each run for one hour, and yield its result. Raises HarnessError if a simulation fails."""
    with_traffic = [run for run in runs if run.has_traffic]

    def plan_of(number: int) -> Plan:
        run = with_traffic[number]
        return _plan(run.model, run.restarted)

    with closing(campaign.answers(measure_delivery, plan_of, len(with_traffic))) as results:
        for run in runs:
            if on_progress is not None:
                on_progress(f"restart of {run.restarted}")
            if run.has_traffic:
                result = next(results)
            else:
                nodes = tuple(node.name for node in run.model.draft.nodes)
                result = DeliveryResult(nodes=nodes, losses={})
            if isinstance(result, HarnessError):
                raise result
            yield replace(result, restarted=run.restarted)


def _restarts(network: SimulatedNetwork) -> list[str]:
    """Return the switches whose restart must be simulated, one for each class of equivalent switches.

    Switches are equivalent if they have the same settings before and after the change, and a similar position
    in the topology.
    """
    if not network.simulates_restarts:
        return []
    draft = network.planned.draft
    old_settings = {switch.name: switch.settings for switch in network.today.draft.switches}
    link_counts: Counter[str] = Counter()
    for link in draft.links:
        link_counts.update(link.between)

    representatives: dict[Hashable, str] = {}
    for switch in draft.switches:
        before = _without_ports(old_settings.get(switch.name, {}))
        after = _without_ports(switch.settings)
        is_transit = link_counts[switch.name] > 1
        representatives.setdefault((before, after, is_transit), switch.name)
    return list(representatives.values())


def _without_ports(settings: Mapping[str, ScenarioValue]) -> Hashable:
    return freeze({key: value for key, value in settings.items() if key != "ports"})


def _difference(
    network: SimulatedNetwork,
    today: DeliveryResult,
    planned: DeliveryResult,
    earlier: Sequence[DeliveryDifference],
    campaign: Batch,
) -> DeliveryDifference:
    """Classify the pairs whose delivery differs, except for those that an ``earlier`` difference reports."""
    already_worse: set[Pair] = set()
    already_better: set[Pair] = set()
    for difference in earlier:
        already_worse.update(difference.worse)
        already_better.update(difference.better)

    regressions = _regressions(network, today, planned)
    worse = {pair: loss for pair, loss in regressions.items() if pair not in already_worse}
    return DeliveryDifference(
        today=today,
        planned=planned,
        worse=_with_causes(worse, network.planned, planned.restarted, campaign),
        better=_repaired_losses(today, planned, excluded=already_better),
        brief=_new_brief_losses(today, planned, excluded=worse),
    )


def _with_causes(
    losses: Mapping[Pair, DeliveryLoss], model: NetworkModel, restarted: str, campaign: Batch
) -> dict[Pair, DeliveryLoss]:
    """Give each loss without a cause the outage of the model, or else the cause that a trace finds."""
    traced: Mapping[Pair, str] = {}
    # Explaining a loss is slow, so it is done only for regressions without a known cause.
    if not model.outage and any(not loss.why for loss in losses.values()):
        traced = campaign.answer(explain_first_losses, _plan(model, restarted))
    explained = {}
    for pair, loss in losses.items():
        cause = loss.why or model.outage or traced.get(pair, "")
        explained[pair] = replace(loss, why=cause)
    return explained


def _repaired_losses(
    today: DeliveryResult, planned: DeliveryResult, excluded: Collection[Pair]
) -> dict[Pair, DeliveryLoss]:
    """Return the losses that the change ends, except for the brief losses after a restart."""
    working_pairs = set(planned.pairs) - planned.losses.keys()
    repaired = {}
    for pair, loss in today.losses.items():
        is_repaired = pair in working_pairs and not _is_brief(planned, loss)
        if is_repaired and pair not in excluded:
            repaired[pair] = loss
    return repaired


def _new_brief_losses(
    today: DeliveryResult, planned: DeliveryResult, excluded: Collection[Pair]
) -> dict[Pair, DeliveryLoss]:
    """Return the new losses after a restart that are too short to count as regressions."""
    brief = {}
    for pair, loss in planned.losses.items():
        is_new = pair not in today.losses and pair not in excluded
        if is_new and _is_brief(planned, loss):
            brief[pair] = loss
    return brief


def _is_brief(result: DeliveryResult, loss: DeliveryLoss) -> bool:
    return bool(result.restarted) and loss.lasts_s <= _TOLERANCE_S


def _regressions(
    network: SimulatedNetwork, today: DeliveryResult, planned: DeliveryResult
) -> dict[Pair, DeliveryLoss]:
    """Return the sender-receiver pairs for which a configuration change causes new or longer packet loss."""
    worse = {}
    for pair in today.pairs:
        missing = [name for name in pair if name not in planned.nodes]
        is_disconnected = bool(missing) or pair in planned.unicast_losses
        if is_disconnected and not network.evaluates_connectivity:
            continue  # The comparison of reachability reports this pair.
        if missing:
            why = f"{missing[0]} is no longer in this VLAN"
            worse[pair] = DeliveryLoss(at_s=0, lasts_s=HOUR_S, why=why)
            continue
        # If both streams get worse, the loss of the messages is reported.
        if _is_worse(today.losses.get(pair), planned.losses.get(pair), planned):
            worse[pair] = planned.losses[pair]
        elif _is_worse(today.unicast_losses.get(pair), planned.unicast_losses.get(pair), planned):
            worse[pair] = planned.unicast_losses[pair]
    return worse


def _is_worse(old: DeliveryLoss | None, new: DeliveryLoss | None, planned: DeliveryResult) -> bool:
    """Return whether a loss in the result ``planned`` is new, or is noticeably longer than before."""
    if new is None or _is_brief(planned, new):
        return False
    return old is None or new.lasts_s > old.lasts_s + _TOLERANCE_S


def _transition(
    network: SimulatedNetwork, campaign: Batch, cluster: Mapping[str, object] | None
) -> tuple[TransitionResult, ...]:
    """Simulate the packet loss while a configuration change is applied to the running network.

    The simulation is possible only if the change does not add, remove or move any host or link.
    """
    today, planned = network.today, network.planned
    if not network.simulates_transition or _topology(today) != _topology(planned):
        return ()
    uses_multicast = today.workload.is_multicast and planned.workload.is_multicast
    has_unicast_hosts = bool(today.unicast_only)
    if has_unicast_hosts or not uses_multicast:
        return ()

    # The change is applied to the old network, which runs the cluster if fencing is to be evaluated.
    # The new network only provides the new switch settings.
    stream = {"group": today.workload.group}
    old_traffic = cluster or stream
    before = one_hour_scenario(today.draft, traffic=old_traffic).with_profiles(today.profiles)
    after = one_hour_scenario(planned.draft, traffic=stream).with_profiles(planned.profiles)
    plan = build(after)

    # Looking up the commands of the precautions is slow in a large network, so it is done only if needed.
    without_precaution = tuple(predict_transitions(before, plan, precautions=(), by=campaign))
    if not without_precaution or without_precaution[0].is_smooth:
        return without_precaution
    precautions = _available_precautions(before, after)
    return tuple(predict_transitions(before, plan, precautions=precautions, by=campaign))


def _topology(model: NetworkModel) -> object:
    """Return the positions of the nodes and links, in a form that can be compared."""
    nodes = [(node.name, node.ends, node.vlan) for node in model.draft.nodes]
    links = [(link.ends, link.vlans) for link in model.draft.links]
    return nodes, links


def _available_precautions(before: LoadedVariant, after: LoadedVariant) -> tuple[Precaution, ...]:
    """Return the precautions for which the switches have configuration commands."""
    old, new = before.scenario.network, after.scenario.network
    precautions = list(Precaution)
    has_same_devices = old.switches.keys() == new.switches.keys() and old.bridges.keys() == new.bridges.keys()
    if has_same_devices:
        commands = commands_for_changes(old, new, profiles=after.profiles)
        if igmpv3_commands(commands) is None:
            precautions.remove(Precaution.VERSION_3)
        if short_response_commands(commands) is None:
            precautions.remove(Precaution.FAST_ANSWERS)
    return tuple(precautions)

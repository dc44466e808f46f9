"""The state of a cluster during and after each step, as the model predicts it or as a replica shows it."""

from collections.abc import Callable, Collection, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from itertools import combinations

from _mcast.analysis.observations.history import History
from _mcast.analysis.verdicts.availability import Availability, Period, gaps
from _mcast.analysis.verdicts.crashes import describe_failed_start
from _mcast.analysis.verdicts.fencing import assess_cluster, severity
from _mcast.analysis.verdicts.model import FencingState, NodeFencing
from _mcast.analysis.verdicts.redundancy import DownLink, describe_down_links, down_links, without_device_vote
from _mcast.config.cluster import Transport
from _mcast.review.clusters import clusters_of
from _mcast.text import join_names
from _mcast_site.changes.needs.assessment import Assessment, NeedResult, Pair
from _mcast_site.changes.needs.catalogue import QUORUM, QUORUM_DEVICE
from _mcast_site.changes.needs.delivery import Health
from _mcast_site.changes.needs.state import SiteState, link_addresses
from _mcast_site.health.measurement import RunHealth, measure_health
from _mcast_site.health.symptom import Symptom
from ..procedures.ordering.assessments import assessment_of, link_needs
from ..procedures.ordering.safety import Harm, predict_harm, predict_lost_group, predict_pause_harm
from ..procedures.ordering.steps import StepAction
from ..procedures.ordering.switch_commands import predict_interruption
from .lab_daemon import has_hidden_split
from .missing_input import guessed_pairs
from .network import uses_multicast
from .scenario import RehearsalScenario, may_flap
from .schedule import Slot, new_ring_s
from .step_records import StepRecords

_Ring = tuple[str, ...]
_MAX_REPORTED_MESSAGES = 2
_RECOVERY_S = 2.0
"""The time, in addition to the interval between messages, for which a node must work to count as healthy."""


@dataclass(frozen=True, slots=True, kw_only=True)
class StepResult:
    """The outcome of one step. ``harm`` states how quorum or a node was lost, and is empty for a safe step.

    ``during`` names the needs that are interrupted only while the step takes effect. ``stall_s`` is the
    longest time without a message, or None without a replica. ``fencing`` is the outcome for the node that
    came closest to being fenced. ``inquorate`` and ``stalls`` hold the periods for each node. ``deadline_s``
    is the time within which the next step must follow, or None if the state may last.
    """

    slot: Slot
    needs: Mapping[str, NeedResult]
    during: tuple[str, ...] = ()
    harm: str = ""
    cause: str = ""
    """The reason for the harm or the deadline, as far as the model knows it."""
    outage_s: float = 0.0
    """The length of the interruption for which the model predicts a temporary loss of quorum."""
    remarks: tuple[str, ...] = ()
    stall_s: float | None = None
    resolution_s: float = 0.0
    """The length up to which a stall is not noticed."""
    fencing: NodeFencing | None = None
    fenced: tuple[str, ...] = ()
    inquorate: Mapping[str, Sequence[Period]] = field(default_factory=dict)
    stalls: Mapping[str, Sequence[Period]] = field(default_factory=dict)
    deadline_s: float | None = None
    was_down: bool = False
    """Whether no node worked before the step, so that the step cannot interrupt anything."""
    working: frozenset[str] = frozenset()
    """The nodes that a run has shown to form one membership with quorum after the step."""
    symptom: Symptom | None = None
    """The health that a run has shown before the first step. It is None for a step and for a prediction."""
    unstable: frozenset[str] = frozenset()
    """The running nodes that have not worked at any check of a run so far."""
    records: StepRecords | None = None
    """The records of a run, or None for a prediction."""


def predict(slots: Sequence[Slot], assessments: Sequence[Assessment]) -> list[StepResult]:
    """Return the results of the model. ``assessments`` holds the state after each slot."""
    before = assessments[0]  # The first slot changes nothing.
    outsiders = frozenset(before.state.running) - before.membership.quorate
    results = []
    for slot, after in zip(slots, assessments, strict=True):
        results.append(_predict_step(slot, before, after, outsiders))
        before = after
    return results


def _predict_step(slot: Slot, before: Assessment, after: Assessment, outsiders: frozenset[str]) -> StepResult:
    transition = slot.transition
    switch_interruption = predict_interruption(transition)
    harm = predict_harm(transition, before, after, outsiders) or switch_interruption.harm
    if slot.is_final_restart and after.membership.is_whole:
        harm = None  # A small cluster has no quorum while one node restarts.
    interrupted = [*_broken_during_phases(slot, after), *switch_interruption.needs]
    result = StepResult(
        slot=slot, needs=after.needs, during=tuple(dict.fromkeys(interrupted)), remarks=transition.remarks
    )
    if harm is not None:
        return replace(
            result, harm=str(harm), cause=harm.cause, outage_s=harm.outage_s, fenced=after.membership.fenced
        )
    if slot.is_cut_short:
        # The state may be safe only because the next step follows before the multicast timers expire.
        lasting = Assessment(replace(transition.after, lasts_s=None))
        losing_quorum_later = after.membership.quorate - lasting.membership.quorate
        if losing_quorum_later:
            return replace(result, deadline_s=transition.step.hold_s, cause=lasting.cause)
    return result


def _broken_during_phases(slot: Slot, after: Assessment) -> Iterator[str]:
    """Yield the needs that are broken while a step takes effect, but not afterwards."""
    if not slot.phases:
        return
    # The first phase includes the interruptions of all later phases.
    for name, need in Assessment(slot.phases[0].state).needs.items():
        if need.health is Health.BROKEN and after.needs[name].health is not Health.BROKEN:
            yield name


class Observer:
    """Corrects the predictions with the records of a run. A need counts as met only if both agree.

    A node that does not work before the first step is *excused* until it works, so that a repair is not
    blamed for the fault that it repairs. A connection that fails before the first step stays unknown for as
    long as the replica has only a guess for its path.
    """

    def __init__(self, scenario: RehearsalScenario, history: History) -> None:
        self._scenario, self._history = scenario, history
        self._cluster = clusters_of(history.plan)[0]
        self._availability = Availability(history, self._cluster)
        self._quorate = {node: self._availability.quorate(node) for node in self._cluster.hosts}
        start = scenario.slots[0]
        self._excused = start.transition.after.running.keys() - self._working(start)
        self._outsiders = frozenset(self._excused)
        self._failed_guesses = self._find_failed_guesses(start)

    def results(self, predictions: Sequence[StepResult]) -> Iterator[StepResult]:
        """Yield the result of each slot, in order. A node is no longer excused once it has worked."""
        for index, predicted in enumerate(predictions):
            working = self._working(predicted.slot)
            result = self._observe(predicted, working)
            if index == 0:
                result = replace(result, symptom=self._symptom(predicted.slot))
            self._excused -= working
            yield result
            if result.fenced and self._scenario.fences:
                # A node that has been reset stays off, so the rest of the run does not show the later steps.
                yield from predictions[index + 1 :]
                return

    def _health(self, slot: Slot) -> RunHealth:
        """Measure the health of the cluster just before a step is checked."""
        state = slot.transition.after
        recovery_s = new_ring_s(state) if may_flap(state) else _RECOVERY_S
        length_s = self._availability.regular_s + max(recovery_s, slot.cycle_s)
        from_s = max(slot.at_s, slot.check_s - length_s)
        names = {node: node for node in self._cluster.hosts}
        return measure_health(self._history, self._cluster, (from_s, slot.check_s), names)

    def _symptom(self, slot: Slot) -> Symptom:
        """Return the health of the nodes of a slot's state. The lab also has the nodes that join later."""
        state, health = slot.transition.after, self._health(slot)
        views = {node: view for node, view in health.symptom.views.items() if node in state.running}
        is_stalled = False
        for node, view in views.items():
            has_new_ring = len(health.views[node]) > 1
            # A node without quorum may deliver nothing, which does not show that the ring is unstable.
            is_stalled |= has_new_ring or (bool(view.is_quorate) and node in health.stalled)
        has_server = {}
        if state.config.quorum.device is not None:
            without_vote = without_device_vote(self._history, self._cluster, slot.check_s)
            has_server = {node: node not in without_vote for node in views}
        links = {node: down for node, down in health.symptom.links.items() if node in views}
        return Symptom(
            size=len(state.files),
            views=views,
            links={node: _configured_links(down, state) for node, down in links.items()},
            stopped=tuple(node for node in state.files if node not in views),
            is_stalled=is_stalled,
            has_server=has_server,
        )

    def _working(self, slot: Slot) -> set[str]:
        """Return the nodes that work just before a step is checked. No node works during a split brain."""
        state, health = slot.transition.after, self._health(slot)
        working = {node for node in state.running if health.is_working(node)}
        is_flapping = may_flap(state) and health.symptom.is_stalled
        if is_flapping or self._describe_split(slot, working):
            return set()
        return working

    def _observe(self, predicted: StepResult, working: set[str]) -> StepResult:
        """Return the result of one step in the run. ``working`` names the nodes that work after it."""
        slot = predicted.slot
        # The first slot includes the start of the cluster, so only its last second counts.
        is_first_slot = slot.at_s == 0
        since_s = slot.check_s - 1 if is_first_slot else slot.at_s
        running = [*slot.transition.after.running, *slot.transition.exited]
        inquorate_nodes = self._without_quorum(running, slot.check_s)
        stalls = self._stalls(slot, running, since_s)
        was_down = bool(running) and self._excused.issuperset(running)
        problem = self._lasting_problem(slot, working, inquorate_nodes, stalls)
        is_conclusive = not (has_hidden_split(slot.transition.after) or _prediction_stands(predicted))
        result = replace(
            predicted,
            needs=self._needs(predicted, problem),
            during=self._interrupted(predicted),
            remarks=self._remarks(slot),
            stall_s=_longest_s(stalls, self._not_excused(stalls)),
            resolution_s=self._availability.regular_s,
            inquorate=self._periods_without_quorum(slot, running, inquorate_nodes, since_s),
            stalls=stalls,
            was_down=was_down,
            working=frozenset(working if is_conclusive else ()),
            unstable=frozenset(self._excused.intersection(running) - working),
            records=StepRecords(self._history, self._cluster, slot, self._scenario.probes),
        )
        result = self._with_fencing(result, since_s)
        harm = self._harm(result, inquorate_nodes)
        return self._with_final_harm(result, predicted, harm)

    def _without_quorum(self, nodes: Sequence[str], at_s: int) -> list[str]:
        cluster_log = self._history.clusters
        return [node for node in nodes if not cluster_log.is_quorate(self._cluster, node, at_s)]

    def _periods_without_quorum(
        self, slot: Slot, running: Sequence[str], inquorate_nodes: Sequence[str], since_s: float
    ) -> dict[str, Sequence[Period]]:
        """Return the periods of each node. ``inquorate_nodes`` have no quorum at the check."""
        started = slot.transition.step.devices(StepAction.START, StepAction.RESTART)
        periods_by_node: dict[str, Sequence[Period]] = {}
        for node in running:
            if node in started:
                continue
            periods = gaps(self._quorate[node], since_s, slot.end_s)
            if periods:
                periods_by_node[node] = periods
        # A node that starts has no quorum at first, which counts only if it still has none at the check.
        for node in inquorate_nodes:
            if node in started:
                periods_by_node[node] = [(since_s, slot.end_s)]
        return periods_by_node

    def _stalls(self, slot: Slot, running: Sequence[str], since_s: float) -> dict[str, list[Period]]:
        """Return the periods in which each running node receives no message."""
        started = slot.transition.step.devices(StepAction.START, StepAction.RESTART)
        stalls: dict[str, list[Period]] = {}
        for pause in self._availability.pauses_between(since_s, slot.end_s):
            # A node that starts receives nothing at first, which counts only if it lasts beyond the check.
            is_start = pause.node in started and pause.until_s <= slot.check_s
            if pause.node in running and not is_start:
                stalls.setdefault(pause.node, []).append((pause.from_s, pause.until_s))
        return stalls

    def _with_final_harm(self, result: StepResult, predicted: StepResult, observed_harm: str) -> StepResult:
        """Decide between the observed harm and the predicted harm, which ``result`` still contains."""
        slot, transition = predicted.slot, predicted.slot.transition
        if transition.is_impossible:
            return result
        if observed_harm:
            failed_start = describe_failed_start(self._history, slot.at_s, slot.end_s)
            cause = failed_start or predicted.cause or self._describe_exit(slot)
            return replace(result, harm=str(Harm(effect=observed_harm, cause=cause)), deadline_s=None)
        if has_hidden_split(transition.after):  # The lab cannot show this split, so the prediction decides.
            return replace(result, needs={**result.needs, QUORUM: predicted.needs[QUORUM]})
        if self._is_invisible_in_lab(predicted) or _prediction_stands(predicted):
            return result
        if (result.stall_s or 0.0) + result.resolution_s < predicted.outage_s:
            return result  # The run lacks the predicted interruption, so it cannot show that it is harmless.
        return replace(result, harm="")

    def _is_invisible_in_lab(self, predicted: StepResult) -> bool:
        """Return whether a step has a predicted harm that no run can show."""
        transition = predicted.slot.transition
        # A lab changes all devices of a step at once, so it does not show the effect of a pause.
        if predicted.harm and predict_pause_harm(transition, self._outsiders):
            return True
        # Nor does it run the commands of a switch one by one, or the network tool of a host.
        return bool(predict_interruption(transition).harm or predict_lost_group(transition))

    def _lasting_problem(
        self,
        slot: Slot,
        working: set[str],
        inquorate_nodes: Sequence[str],
        stalls: Mapping[str, Sequence[Period]],
    ) -> str:
        """Describe how the cluster is unhealthy when a step is checked, or return an empty string."""
        running = slot.transition.after.running
        if inquorate_nodes:
            problem = f"{join_names(inquorate_nodes)} {_verb(inquorate_nodes)} without quorum"
            exit_clause = self._describe_exit(slot)
            return f"{problem}, and {exit_clause}" if exit_clause else problem
        if split := self._describe_split(slot, running):
            return split
        stalled = self._still_stalled(slot, stalls)
        if not stalled:
            # A broken cluster can alternate between states, so an excused node must have worked for a while.
            stalled = [node for node in running if node in self._excused and node not in working]
        if stalled:
            return f"messages to {join_names(stalled)} are stalled"
        return ""

    def _describe_exit(self, slot: Slot) -> str:
        """Name the nodes on which corosync has failed by the end of a step, or return an empty string."""
        failures = self._history.clusters.failures(self._cluster.number, slot.check_s)
        nodes = [failure.host for failure in failures]
        return f"corosync has exited on {join_names(nodes)}" if nodes else ""

    def _describe_split(self, slot: Slot, nodes: Collection[str]) -> str:
        """Describe how the memberships of some nodes differ at a step's check, or return an empty string."""
        cluster_log = self._history.clusters
        members = {node: cluster_log.members(self._cluster.number, node, slot.check_s) for node in nodes}
        return describe_split(members, self._cluster.is_quorate)

    def _still_stalled(self, slot: Slot, stalls: Mapping[str, Sequence[Period]]) -> list[str]:
        """Return the nodes whose messages are overdue when a step is checked."""
        overdue_s = slot.check_s - self._availability.regular_s
        nodes = []
        for node, periods in stalls.items():
            for from_s, until_s in periods:
                if from_s < overdue_s and until_s > slot.check_s:
                    nodes.append(node)
                    break
        return nodes

    def _with_fencing(self, result: StepResult, since_s: float) -> StepResult:
        """Add the nodes that a step gets fenced, and the outcome of the node that comes closest."""
        transition = result.slot.transition
        if not (transition.before.can_fence and transition.after.can_fence):
            return replace(result, fenced=())
        fenced, conclusive = [], []
        for outcome in self._fencing_outcomes(result.slot, since_s):
            if outcome.state in {FencingState.FENCED, FencingState.RACE}:
                fenced.append(outcome.node)
            # Whether Pacemaker has finished starting says nothing about a step without an outage.
            if outcome.state is not FencingState.UNDECIDED or outcome.outage_s:
                conclusive.append(outcome)
        worst = max(conclusive, key=severity, default=None)
        return replace(result, fencing=worst, fenced=tuple(fenced))

    def _fencing_outcomes(self, slot: Slot, since_s: float) -> Iterator[NodeFencing]:
        """Yield the outcome of each running node, unless the step is not to blame for it."""
        fencing = assess_cluster(self._history, self._cluster, since_s=since_s, until_s=slot.end_s)
        earliest_s = since_s - self._availability.regular_s
        for outcome in fencing.nodes:
            if outcome.node not in slot.transition.after.running or outcome.node in self._excused:
                continue
            began_in_earlier_step = outcome.from_s is not None and outcome.from_s < earliest_s
            if not began_in_earlier_step:
                yield outcome

    def _harm(self, result: StepResult, inquorate_nodes: Sequence[str]) -> str:
        """Describe how a step has made the cluster worse, or return an empty string."""
        effect = self._lost_quorum(result, inquorate_nodes) or self._lost_messages(result)
        if effect and result.fenced:
            return f"{effect}; {join_names(result.fenced)} {_verb(result.fenced)} fenced"
        if effect:
            return effect
        fencing = result.fencing
        if fencing is None or not fencing.is_endangered:
            return ""
        return fencing.text

    def _not_excused(self, nodes: Iterable[str]) -> list[str]:
        return [node for node in nodes if node not in self._excused]

    def _lost_quorum(self, result: StepResult, inquorate_nodes: Sequence[str]) -> str:
        """Describe a lasting or temporary loss of quorum or a split brain, or return an empty string."""
        slot = result.slot
        lost = self._not_excused(inquorate_nodes)
        if lost:
            return f"{join_names(lost)} {_verb(lost)} without quorum after the step"
        running = self._not_excused(slot.transition.after.running)
        # A small cluster has no quorum while one node restarts.
        if not slot.is_final_restart:
            interrupted = self._not_excused(result.inquorate)
            if interrupted:
                length_s = _longest_s(result.inquorate, interrupted)
                return f"{join_names(interrupted)} {_verb(interrupted)} without quorum for {length_s:.0f} s"
            restarted = set(slot.transition.step.devices(StepAction.RESTART))
            if running and restarted.issuperset(running):
                return "all nodes are without quorum while they restart"
        return self._describe_split(slot, running)

    def _lost_messages(self, result: StepResult) -> str:
        """Describe a stall that lasts or that would split a busy cluster, or return an empty string."""
        slot = result.slot
        stalled = self._not_excused(self._still_stalled(slot, result.stalls))
        if stalled:
            elapsed_s = slot.check_s - slot.at_s
            return f"messages to {join_names(stalled)} are stalled {elapsed_s} s after the step"
        # A ring that loses multicast gives up after a number of token rotations. That takes minutes under
        # the light load of a rehearsal, but only seconds in a busy cluster.
        state = slot.transition.after
        stall_s = result.stall_s or 0.0
        tolerated_s = new_ring_s(state) + result.resolution_s
        if uses_multicast(state) and stall_s > tolerated_s:
            return f"messages stall for {stall_s:.0f} s, which splits a busy cluster"
        return ""

    def _remarks(self, slot: Slot) -> tuple[str, ...]:
        """Return corosync's own messages about a rejected reload, or else the predicted remarks."""
        records = self._history.clusters.rejected_reloads
        during_step = (record.message for record in records if slot.at_s <= record.at_s < slot.end_s)
        messages = list(dict.fromkeys(during_step))
        if not messages:
            return slot.transition.remarks
        return tuple(f"corosync reports: {message}" for message in messages[:_MAX_REPORTED_MESSAGES])

    # --- needs ----------------------------------------------------------------------------------------------

    def _needs(self, predicted: StepResult, problem: str) -> dict[str, NeedResult]:
        """Return the state of each need. ``problem`` describes how the cluster is unhealthy, if it is."""
        slot = predicted.slot
        down = down_links(self._history, self._cluster, slot.check_s)
        guessed = guessed_pairs(assessment_of(slot.transition.after))
        needs = dict(predicted.needs)
        for name, need in predicted.needs.items():
            ignored = self._failed_guesses.get(name, set()) & guessed.get(name, set())
            failure = problem if name == QUORUM else self._failure(name, predicted, down, ignored)
            if failure and need.health is not Health.BROKEN:
                needs[name] = replace(
                    need,
                    health=Health.BROKEN,
                    reason=f"in the replica, {failure}",
                    is_guess=False,
                    is_redundant=need.is_redundant and not problem,
                )
        # A run shows quorum directly, so only for this need does it overrule a predicted failure.
        if not problem and slot.transition.after.running and not _prediction_stands(predicted):
            needs[QUORUM] = replace(needs[QUORUM], health=Health.HEALTHY, reason="", pairs={})
        return needs

    def _find_failed_guesses(self, start: Slot) -> dict[str, set[Pair]]:
        """Return the pairs of each need whose guessed path does not work before the first step."""
        at_s = start.check_s
        down = down_links(self._history, self._cluster, at_s)
        failed_guesses = {}
        for need, guessed in guessed_pairs(assessment_of(start.transition.after)).items():
            failed = {(link.node, link.peer) for link in down if need == f"link{link.link}"}
            for probe in self._scenario.probes.names.get(at_s, {}).get(need, ()):
                failed.update(self._history.connections.failed(probe, at_s) or ())
            if need == QUORUM_DEVICE:
                without_vote = without_device_vote(self._history, self._cluster, at_s)
                failed.update((node, server) for node, server in guessed if node in without_vote)
            failed_guesses[need] = guessed & failed
        return failed_guesses

    def _failure(self, need: str, predicted: StepResult, down: Sequence[DownLink], ignored: set[Pair]) -> str:
        """Describe how a need other than quorum fails when a step is checked, or return an empty string.

        The failures of the ``ignored`` pairs do not count.
        """
        at_s = predicted.slot.check_s
        if need == QUORUM_DEVICE:
            clients = {client for client, _server in ignored}
            without_vote = without_device_vote(self._history, self._cluster, at_s)
            nodes = [node for node in without_vote if node not in clients]
            if nodes:
                verb = "have" if len(nodes) > 1 else "has"
                return f"{join_names(nodes)} {verb} no vote of the quorum device"

        failed_links = []
        for link in down:
            counts = need == f"link{link.link}" and (link.node, link.peer) not in ignored
            if counts and self._is_configured(predicted, link.peer, link_number=link.link):
                failed_links.append(link)
        if failed_links:
            return describe_down_links(failed_links)[0]
        return self._failed_probe(need, at_s, ignored)

    def _is_configured(self, predicted: StepResult, peer: str, link_number: int) -> bool:
        """Return whether a node has a kronosnet link. The other transports do not report link states."""
        config = predicted.slot.transition.after.running.get(peer)
        if config is None or config.transport is not Transport.KNET:
            return False
        return any(link.number == link_number for link in config.knet.links)

    def _failed_probe(self, need: str, at_s: int, ignored: Collection[Pair] = ()) -> str:
        """Describe the first failed probe of a need at a time, or return an empty string."""
        probes_by_need = self._scenario.probes.names.get(at_s, {})
        for probe in probes_by_need.get(need, ()):
            failed_pairs = self._history.connections.failed(probe, at_s)
            if failed_pairs is None:
                return "the connections were not probed"
            if counted := [pair for pair in failed_pairs if pair not in ignored]:
                sender, receiver = min(counted)
                return f"{sender} cannot connect to {receiver}"
        return ""

    def _interrupted(self, predicted: StepResult) -> tuple[str, ...]:
        """Return the needs other than quorum that fail only while a step takes effect."""
        slot = predicted.slot
        probed: list[str] = []
        if slot.phases:
            probed = list(self._scenario.probes.names.get(slot.at_s, {}))
        # The prediction stands for a need without a probe, and for the effects of single switch commands.
        names = [name for name in predicted.during if name not in probed]
        for name in probed:
            fails_at_start = self._failed_probe(name, slot.at_s)
            if fails_at_start and not self._failed_probe(name, slot.check_s):
                names.append(name)
        names += predict_interruption(slot.transition).needs
        return tuple(name for name in dict.fromkeys(names) if name != QUORUM)


def describe_split(members: Mapping[str, _Ring], has_enough_votes: Callable[[_Ring], bool]) -> str:
    """Describe the disagreement between the rings of nodes that report quorum, or return an empty string.

    A node keeps reporting its last quorum until a new ring has synchronised, so the votes are counted here.
    """
    rings = set(members.values())
    if len(rings) <= 1:
        return ""
    majorities = [set(ring) for ring in rings if has_enough_votes(ring)]
    if any(first.isdisjoint(second) for first, second in combinations(majorities, 2)):
        return "the cluster splits into parts that all have quorum"
    excluded = [node for node in members if not all(node in ring for ring in majorities)]
    if excluded:
        return f"{join_names(excluded)} {_verb(excluded)} cut off"
    return "the nodes disagree about the membership"


def _configured_links(links: Iterable[DownLink], state: SiteState) -> frozenset[DownLink]:
    """Return the links that exist in a state, without those that later steps add."""
    return frozenset(link for link in links if link.link in link_addresses(state.config, link.peer))


def _longest_s(periods: Mapping[str, Sequence[Period]], nodes: Iterable[str]) -> float:
    """Return the length of the longest period of any of some nodes, or 0."""
    return max((until_s - from_s for node in nodes for from_s, until_s in periods[node]), default=0.0)


def _prediction_stands(predicted: StepResult) -> bool:
    """Return whether a step may be as harmful as predicted, although a run has shown no harm."""
    state = predicted.slot.transition.after
    links = link_needs(predicted.needs)
    if not any(link.health is Health.BROKEN for link in links):
        return False
    # A run shows one timing of the queries and reports, whereas the prediction covers the worst timing.
    if uses_multicast(state):
        return True
    # In a lab, an MLAG peer that is off still forwards for the other peer, whose settings may be worse.
    return any(device in state.setting.mlag_peers for device in state.off)


def _verb(nodes: Sequence[str]) -> str:
    return "are" if len(nodes) > 1 else "is"

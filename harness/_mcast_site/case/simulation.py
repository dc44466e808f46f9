"""Compare the model with the observations, and turn its explanation and its fix into evidence."""

import math
from collections.abc import Collection, Iterable, Iterator, Mapping
from contextlib import suppress
from dataclasses import dataclass, replace
from functools import partial

from _mcast.analysis.verdicts.phrases import listed
from _mcast.assumptions import Assumption, AssumptionCode
from _mcast.errors import HarnessError, ScenarioError
from _mcast.plan.build import build
from _mcast.plan.types.model import Plan
from _mcast.scenario.loader import LoadedVariant
from _mcast.testing.trial import TimedBatch, TimeLimitError
from ..diagnosis.cause_types import Cause
from ..diagnosis.causes import MODELLED_CAUSES
from ..diagnosis.ranking import DAEMON_EXITS
from ..diagnosis.risks import EXPIRY_CAUSES
from ..diagnosis.topics.multicast.delivery_findings import find_cluster_loss_at_expiry
from ..diagnosis.topics.multicast.probe_findings import has_probed_expiry
from ..diagnosis.topics.simulation import QUERIER_CAUSES, UNCLASSIFIED, ModelFinding
from ..facts.snooping import Snooping
from ..health.comparison import ONSET, Aspect, describe_differences
from ..health.symptom import Symptom
from ..ingest.draft.fault_conditions import condition_assumptions
from ..ingest.valid_draft import ValidDraft
from ..model.changes import NO_CONDITIONS, FaultConditions, UnknownNetwork
from .attribution import (
    attributed_cause,
    decisive_guesses,
    describe_uncited,
    explained_causes,
    is_on_other_switch,
    node_port_title,
    restore_interface_names,
)
from .filtered_network import FILTERED_KEY, FILTERED_TEXT, FilteredNetwork, try_filtered_network
from .forecast import (
    EXPIRED_S,
    LONG_S,
    SETTLED_S,
    SHORT_S,
    Forecast,
    depends_on_snooping,
    forecast,
    load_draft,
    until,
    with_conditions,
    with_probe,
)
from .loss_trace import LossTrace, select_default, trace_losses, trace_probes, with_directions
from .presentation.content import Reproduction, ReproductionStatus
from .reading import SHORT_TESTS, Reading
from .repair import Repair, find_repair

MODEL = "model"
"""The location label for assumptions about the simulation itself."""

_BREAK_UP_S = 90.0
"""The simulated time after a loss of multicast, which leaves a margin for the random timers of a lab."""
ONLY_FIREWALLS = "firewalls"
"""The ``cause`` parameter of a doubt if the network works in the model apart from the hosts' firewalls."""
_NOT_COVERED = "The model does not cover this kind of fault ({}), so it can neither confirm nor refute it."


@dataclass(frozen=True, slots=True, kw_only=True)
class Simulation:
    """The result of the model stage. ``findings`` and ``doubts`` are input for a second diagnosis.

    ``is_stall`` is True if the observed symptom is a stall of the complete ring. ``filtered`` is set if the
    configuration works, but matches the evidence when the network drops all multicast.
    """

    reproduction: Reproduction
    plan: Plan | None = None
    forecast: Forecast | None = None
    repair: Repair | None = None
    repair_timed_out: bool = False
    findings: tuple[ModelFinding, ...] = ()
    doubts: tuple[Assumption, ...] = ()
    assumptions: tuple[Assumption, ...] = ()
    is_stall: bool = False
    is_only_late: bool = False
    """Whether the prediction differs from the evidence only in that its loss begins later."""
    is_only_symmetric: bool = False
    """Whether the diagnosed cause loses both directions in the model, but the evidence shows only one."""
    conditions: FaultConditions = NO_CONDITIONS
    filtered: FilteredNetwork | None = None
    snooped: Forecast | None = None
    """The prediction in which the unknown switch snoops without a querier, if it shows the symptom."""
    replayed: Forecast | None = None
    """The prediction with the interfaces that were observed to be down, if it shows the symptom."""

    @property
    def shows_symptom(self) -> bool:
        """Whether the configuration causes the observed symptom in the model, possibly with other details."""
        return self.reproduction.is_reproduced or self.is_only_late or self.is_only_symmetric

    def explains(self, reading: Reading) -> bool:
        """Return whether the model reproduces the symptom, and its fix removes every probable cause.

        A daemon that has exited is no further cause, because corosync can abort on a faulty network.
        """
        repair = self.repair
        if not self.reproduction.is_reproduced or repair is None or not repair.fix.is_verified:
            return False
        causes = [*reading.faults[:1], *reading.assessment.faults]
        return all(repair.removes(cause.key) or cause.key in DAEMON_EXITS for cause in causes)


def not_attempted(reason: str, observed: Symptom) -> Simulation:
    """Return the result for a case that the model does not simulate."""
    text = f"The symptom was not simulated, because {reason}."
    return Simulation(
        reproduction=Reproduction(
            status=ReproductionStatus.NOT_ATTEMPTED, text=text, observed=observed.describe()
        )
    )


def simulate(valid: ValidDraft, reading: Reading, observed: Symptom, batch: TimedBatch) -> Simulation:
    """Predict the imported network, and search for a fix if it fails. Raises HarnessError."""
    # A past incident is replayed with its timing instead (see the package ``incident``).
    is_present = observed.has_cluster_fault and not observed.is_past
    has_down_interface = is_present and any(nic.is_down for nic in valid.draft.interfaces)
    if has_down_interface and any(e.code is AssumptionCode.HOST_INTERFACE for e in valid.draft.assumptions):
        # The interface that lacks the cluster's address is a guess, so a fault at its port proves nothing.
        result = not_attempted("a node lacks its cluster address, so its interface is unknown", observed)
        result = replace(result, plan=build(load_draft(valid)))
    else:
        result = _simulate(valid, reading, observed, batch)
        result = _with_host_interfaces(result, {n.name: n.renamed_interfaces for n in valid.draft.nodes})
    has_own_config = is_present and bool(valid.own_configs)
    is_modelled = all(cause.key in MODELLED_CAUSES for cause in _probable_causes(reading, observed))
    is_complete = is_modelled and result.reproduction.is_reproduced
    if (has_down_interface or has_own_config) and not is_complete:
        with suppress(TimeLimitError, ScenarioError):  # A scenario cannot express every differing setting.
            return _with_recorded_faults(valid, result, reading, observed, batch)
    return result


def _with_host_interfaces(result: Simulation, renamed: Mapping[str, Mapping[str, str]]) -> Simulation:
    """Restore the hosts' own interface names in the firewall rules that the model's explanation quotes."""
    restore = partial(restore_interface_names, renamed=renamed)
    explanation = tuple(map(restore, result.reproduction.explanation))
    return replace(
        result,
        reproduction=replace(result.reproduction, explanation=explanation),
        findings=tuple(replace(finding, text=restore(finding.text)) for finding in result.findings),
    )


def _with_recorded_faults(
    valid: ValidDraft, configured: Simulation, reading: Reading, observed: Symptom, batch: TimedBatch
) -> Simulation:
    """Check whether the unusable interfaces and the nodes' own corosync.conf explain the whole symptom."""
    variant = load_draft(valid, replays=True)
    plan = build(variant)
    trace = trace_losses(variant, plan, batch, reading.assessment.traffic)
    predicted = _predict(variant, plan, trace, reading, observed, batch)
    differences = _describe_differences(predicted, observed)
    if configured.reproduction.is_reproduced:
        return replace(configured, replayed=None if differences else predicted)
    outcome = (
        f"differs in {differences}, so there may be a further fault"
        if differences
        else "is the observed symptom, so no further fault is needed to explain it"
    )
    down = [nic.name for nic in valid.draft.interfaces if nic.is_down]
    replayed = [f"{node} uses its own cluster configuration" for node, _ in valid.own_configs]
    lead = state = "The nodes have different cluster configurations."
    if down:
        replayed.append(f"a cluster interface of {listed(down)} is down, blocked or without its address")
        lead, state = "The model cannot explain why an interface is unusable.", "An interface was unusable."
    status = ReproductionStatus.NOT_ATTEMPTED
    if configured.forecast is not None and configured.forecast.failure is not None:
        lead = f"The configuration alone causes a different failure in the model. {state}"
        status = configured.reproduction.status
    reproduction = Reproduction(
        status=status,
        text=f"{lead} When that observed state is replayed, the result {outcome}.",
        observed=observed.describe(),
        predicted=predicted.describe(),
        explanation=configured.reproduction.explanation,
        replayed=tuple(replayed),
    )
    return replace(configured, reproduction=reproduction, replayed=None if differences else predicted)


def _describe_differences(predicted: Forecast, observed: Symptom) -> str:
    return " and in ".join(describe_differences(predicted.differences(observed)))


def _load(valid: ValidDraft, observed: Symptom) -> LoadedVariant:
    """Load a draft, with a stream that represents omping if the probes are the only symptom."""
    variant = load_draft(valid)
    has_ring_fault = observed.has_cluster_fault or (observed.is_stalled and observed.loses_multicast)
    is_only_probed = not has_ring_fault and not all(observed.probes.values())
    return with_probe(variant) if is_only_probed or not valid.draft.cluster else variant


def _simulate(valid: ValidDraft, reading: Reading, observed: Symptom, batch: TimedBatch) -> Simulation:
    """Predict a draft, with the vendor default that the evidence selects, and explain its failure."""
    variant, traffic = _load(valid, observed), reading.assessment.traffic
    plan = build(variant)
    trace, conditions = None, NO_CONDITIONS
    try:
        if observed.is_faulty or observed.is_stalled:
            trace = trace_losses(variant, plan, batch, traffic)
        traced, paths = (valid, trace) if trace else trace_probes(valid, observed, batch, traffic)
        if paths is not None and _may_need_other_default(paths, reading, observed):
            conditions = select_default(traced, paths, observed, batch, traffic)
        if conditions.default is not None:
            variant = _load(with_conditions(valid, conditions), observed)
            plan = build(variant)
            trace = trace_losses(variant, plan, batch, traffic)
        predicted = _predict(variant, plan, trace, reading, observed, batch)
    except TimeLimitError:
        reason = f"the prediction needs more than {batch.within_s:g} s; allow more time with --within"
        limit = AssumptionCode.NOT_SIMULATED.assumption(file=MODEL, reason=reason)
        doubts = () if reading.faults else (limit,)
        return replace(not_attempted(reason, observed), plan=plan, assumptions=(limit,), doubts=doubts)
    result = Simulation(
        reproduction=_compare(predicted, reading, observed),
        plan=plan,
        forecast=predicted,
        assumptions=tuple(_relocated(predicted.assumptions, plan)),
        is_stall=observed.is_only_stalled,
        is_only_late=predicted.failure is not None and predicted.differences(observed) == [ONSET],
    )
    if trace is not None and predicted.failure is not None:
        result = replace(result, assumptions=(*trace.unexplained_splits(observed), *result.assumptions))
    if conditions.default is not None:
        text = f"{result.reproduction.text} The evidence selects a vendor default: {conditions.default.text}."
        result = _under_conditions(result, conditions, replace(result.reproduction, text=text))
    may_be_filtered = trace is not None and _may_be_filtered(valid, reading, observed)
    may_be_snooped = has_probed_expiry(reading.facts) and is_open_multicast_fault(reading, observed)
    if predicted.failure is None and (may_be_filtered or may_be_snooped):
        with suppress(TimeLimitError):
            if snooped := _with_snooping_switch(result, valid, reading, observed, batch):
                return snooped
            if may_be_filtered and (
                filtered := try_filtered_network(load_draft(valid), observed, batch, traffic)
            ):
                return _with_filtered_network(result, filtered, reading)
    return _explain(result, predicted, reading, observed, batch)


def is_open_multicast_fault(reading: Reading, observed: Symptom, *, on_hosts: Collection[str] = ()) -> bool:
    """Return whether a fault lasts, and all probable causes concern the multicast of the network.

    ``on_hosts`` holds the keys of the causes that count although they lie on a host.
    """
    for cause in _probable_causes(reading, observed):
        is_in_network = cause.kind.multicast_only and not any(site.host for site in cause.sites)
        if not is_in_network and cause.key not in on_hosts:
            return False
    return not observed.is_past or observed.loses_multicast


def _may_need_other_default(trace: LossTrace, reading: Reading, observed: Symptom) -> bool:
    """Return whether a vendor default may be the reason why the model's losses differ from the evidence.

    If the model loses traffic on other paths, only probes justify a guess that adds further losses.
    """
    # The effect of an expired membership depends on the switch, even if a host causes the expiry.
    is_open = is_open_multicast_fault(reading, observed, on_hosts=EXPIRY_CAUSES)
    if not is_open or trace.losses.unicast or trace.explains(observed):
        return False
    is_only_late = trace.explains(replace(observed, onset_s=None))
    return is_only_late or not trace.losses.multicast or not all(observed.probes.values())


def _under_conditions(
    result: Simulation, conditions: FaultConditions, reproduction: Reproduction
) -> Simulation:
    """Return a result that needs some conditions, and that lists their assumptions first."""
    assumptions = (*condition_assumptions(conditions, MODEL), *result.assumptions)
    return replace(result, reproduction=reproduction, conditions=conditions, assumptions=assumptions)


def _may_be_filtered(valid: ValidDraft, reading: Reading, observed: Symptom) -> bool:
    """Return whether the switches are unknown, or the rules already suspect that they drop all multicast."""
    bridges = tuple(f"{node.name}-" for node in valid.draft.nodes)
    is_known = any(each.is_read and not each.name.startswith(bridges) for each in valid.draft.switches)
    is_suspected = any(cause.key == FILTERED_KEY for cause in reading.assessment.faults)
    has_fault = observed.has_cluster_fault or observed.is_stalled or (is_suspected and observed.is_faulty)
    # The memberships alone are the same if the network drops everything.
    may_have_unicast = observed.loses_multicast or bool(observed.unicast_probes) or observed.onset_s == 0
    is_plausible = has_fault and may_have_unicast and (is_suspected or not is_known)
    return is_plausible and is_open_multicast_fault(reading, observed)


def _with_snooping_switch(
    result: Simulation, valid: ValidDraft, reading: Reading, observed: Symptom, batch: TimedBatch
) -> Simulation | None:
    """Reproduce a diagnosed lack of queries on the unknown switch. Return None unless the symptom matches."""
    if not reading.ranks_first(QUERIER_CAUSES) or all(switch.is_read for switch in valid.draft.switches):
        return None
    conditions = FaultConditions(network=UnknownNetwork.SNOOPS)
    variant = load_draft(with_conditions(valid, conditions))
    trace = trace_losses(variant, build(variant), batch, reading.assessment.traffic)
    if trace is None:  # Without a multicast ring, only a probe can show the loss.
        variant = _load(with_conditions(valid, conditions), observed)
    elif not trace.explains(observed):
        return None
    snooped = _predict(variant, build(variant), trace, reading, observed, batch)
    if snooped.failure is None or snooped.differences(observed):
        return None
    reproduction = replace(
        result.reproduction,
        status=ReproductionStatus.PARTLY_REPRODUCED,
        text="The symptom appears if the unknown switch snoops without a querier, which no input confirms.",
        predicted=snooped.describe(),
    )
    return replace(_under_conditions(result, conditions, reproduction), snooped=snooped)


def _with_filtered_network(result: Simulation, filtered: FilteredNetwork, reading: Reading) -> Simulation:
    """Report a match that needs an injected fault. It suggests a cause, but cannot confirm it."""
    reproduction = replace(
        result.reproduction,
        status=ReproductionStatus.PARTLY_REPRODUCED,
        text="The configuration works in the model, which shows the symptom if the network drops multicast.",
        predicted=filtered.failing.describe(),
        replayed=(FILTERED_TEXT,),
    )
    text = "the hosts work in the model, and show the observed symptom if the network drops all multicast"
    finding = ModelFinding(cause=FILTERED_KEY, text=text, is_confirmed=False, is_injected=True)
    # A loss after one membership interval points to snooping on the unknown switch.
    findings = () if find_cluster_loss_at_expiry(reading.facts) else (finding,)
    return replace(result, reproduction=reproduction, filtered=filtered, findings=findings)


def _explain(
    result: Simulation, predicted: Forecast, reading: Reading, observed: Symptom, batch: TimedBatch
) -> Simulation:
    """Search for the fix of a predicted failure, and add the findings or the doubts that follow from it."""
    is_explained = _unmodelled_cause(reading, observed) is not None and not result.reproduction.is_reproduced
    if predicted.failure is None or is_explained:
        return result
    is_contradicted = _is_contradicted(reading, observed)
    if not is_contradicted or any(cause.key in MODELLED_CAUSES for cause in reading.faults):
        result = _with_repair(result, predicted, reading, batch)
    if is_contradicted and _is_known_risk(result, predicted, reading, batch):
        return result
    if is_contradicted:
        reason = f"the cluster works, but its configuration fails in the model: {predicted.describe()}"
        doubt = AssumptionCode.UNEXPLAINED_STATE.assumption(file=MODEL, reason=reason)
        return result if reading.faults else replace(result, doubts=(doubt,))
    if result.reproduction.status is ReproductionStatus.NOT_REPRODUCED and (
        text := _partial_match(result, predicted, reading, observed)
    ):
        partly = replace(result.reproduction, status=ReproductionStatus.PARTLY_REPRODUCED, text=text)
        is_symmetric = predicted.only_adds_direction(observed)
        result = replace(result, reproduction=partly, is_only_symmetric=is_symmetric)
    is_observed = observed.is_faulty or observed.is_stalled or bool(reading.faults)
    findings = tuple(_findings(result, predicted, reading, observed, is_observed=is_observed))
    if not (findings or is_observed):
        reason = f"with the guesses listed here, the model predicts a failure: {predicted.describe()}"
        return replace(
            result, doubts=(AssumptionCode.PREDICTED_FAILURE.assumption(file=MODEL, reason=reason),)
        )
    return replace(result, findings=findings)


def _partial_match(  # noqa: PLR0911  one return per difference
    result: Simulation, predicted: Forecast, reading: Reading, observed: Symptom
) -> str:
    """Describe a prediction that fails for the probable cause and differs only in timing or direction.

    Return an empty string for any other prediction.
    """
    suspects = reading.faults if result.is_only_late else reading.assessment.faults[:1]
    if result.repair is None or not any(result.repair.removes(cause.key) for cause in suspects):
        return ""
    lead = "The model also fails, and works once this cause is removed"
    if not observed.is_faulty:
        return f"{lead}. The real cluster is disturbed, but had lost no member when its state was recorded."
    differences = predicted.differences(observed)
    aspects = {key.aspect for key in differences}
    has_device = bool(reading.assessment.traffic.qnetd_host) and not observed.lacks_server
    if has_device and aspects == {Aspect.QUORUM}:
        return (
            f"{lead}. The memberships and links match, but quorum differs: the vote of the quorum device can "
            "depend on the order of events, and the model has the fault from the start."
        )
    if predicted.only_adds_direction(observed):
        return f"{lead}. The memberships and links match, but the real packets still arrive in one direction."
    if result.is_only_late:
        return (
            f"{lead}. It loses the same multicast, but later than the real cluster did. Either the settings "
            "changed after corosync had started, or a switch drops more than the model assumes."
        )
    if predicted.losses is not None and aspects == {Aspect.PEERS}:
        separated = predicted.losses.peer_properties(predicted.health.views)
        if predicted.losses.only_multicast and not any(separated.get(key) for key in differences):
            return (
                f"{lead}. The cluster breaks up further in the model, and no log or probe shows whether the "
                "real one was still breaking up."
            )
    return ""


def _predict(
    variant: LoadedVariant,
    plan: Plan,
    trace: LossTrace | None,
    reading: Reading,
    observed: Symptom,
    batch: TimedBatch,
) -> Forecast:
    """Simulate increasing durations until the model fails, continuing to the observed failure if time allows.

    A cluster that keeps forming new rings is slow to simulate, and time must be left to search for a fix.
    """
    losses = None if trace is None else trace.losses
    durations_s = [SHORT_S, EXPIRED_S, LONG_S] if depends_on_snooping(plan) else [SHORT_S]
    if losses is not None and losses.onset_s is not None and losses.onset_s > SETTLED_S:
        broken_s = math.ceil((losses.onset_s + _BREAK_UP_S) / 10) * 10.0
        durations_s = sorted({broken_s, max(broken_s, LONG_S)})
    for end_s in durations_s:
        left_s = batch.left_s
        predicted = forecast(until(variant, plan, end_s), batch, reading.assessment.traffic, losses)
        is_affordable = (left_s - batch.left_s) * LONG_S / end_s < batch.left_s / 2
        differs = observed.is_faulty and bool(predicted.differences(observed))
        if predicted.failure is not None and not (differs and is_affordable):
            break
    return with_directions(predicted, observed, batch, reading.assessment.traffic)


def _is_contradicted(reading: Reading, observed: Symptom) -> bool:
    """Return whether the observations show a healthy network.

    A short probe run is not sufficient evidence.
    """
    is_short = any(cause.key in SHORT_TESTS for cause in reading.causes)
    is_observed = bool(observed.views or observed.links or (observed.probes and not is_short))
    return is_observed and not observed.is_faulty and not observed.is_disturbed


def _is_known_risk(result: Simulation, predicted: Forecast, reading: Reading, batch: TimedBatch) -> bool:
    """Return whether the model fails only for a reason that the real cluster has outlived."""
    if reading.faults or not any(cause.is_risk for cause in reading.causes):
        return False
    if predicted.plan.duration_s > SHORT_S:
        return True  # The model worked until a membership expired.
    repair = _with_repair(result, predicted, reading, batch).repair
    return repair is not None and all(not set(keys).isdisjoint(EXPIRY_CAUSES) for keys, _ in repair.causes)


def _compare(predicted: Forecast, reading: Reading, observed: Symptom) -> Reproduction:
    has_symptom = observed.is_faulty or observed.is_stalled
    if has_symptom and predicted.failure is not None and not _describe_differences(predicted, observed):
        status = ReproductionStatus.REPRODUCED
        text = "The model reproduces the symptom from the configuration, with no fault injected."
    elif (outside := _unmodelled_cause(reading, observed)) is not None:
        status, text = ReproductionStatus.NOT_ATTEMPTED, _NOT_COVERED.format(outside.key)
        if predicted.failure is not None:
            text += " It predicts a separate failure, which the observations do not confirm."
    elif has_symptom:
        status, text = ReproductionStatus.NOT_REPRODUCED, _describe_mismatch(predicted, observed)
    else:
        status, text = _compare_without_symptom(predicted, reading, observed)
    return Reproduction(
        status=status,
        text=text,
        observed=observed.describe(),
        predicted=predicted.describe(),
        explanation=tuple(filter(None, (_explanation(predicted),))),
    )


def _describe_mismatch(predicted: Forecast, observed: Symptom) -> str:
    if predicted.failure is not None:
        differences = _describe_differences(predicted, observed)
        return f"The model also fails, but its result differs in {differences}."
    reason = "the fault lies in equipment or settings that the model does not contain"
    if observed.is_past:
        reason = "the cluster has recovered, so the incident needed a trigger or an earlier configuration"
    elif observed.is_only_stalled:
        reason = f"either the stall needs more load than the model sends, or {reason}"
    return f"The configuration works in the model; {reason}."


def _compare_without_symptom(
    predicted: Forecast, reading: Reading, observed: Symptom
) -> tuple[ReproductionStatus, str]:
    if observed.is_disturbed and predicted.failure is not None:
        return ReproductionStatus.NOT_REPRODUCED, (
            "The model fails, and the input shows a disturbance, but no loss of members, quorum or links "
            "that could confirm the prediction."
        )
    lack = "The input shows no loss of members, quorum or links to reproduce"
    if predicted.failure is None:
        return ReproductionStatus.NOT_ATTEMPTED, f"{lack}, and the configuration works in the model."
    if not _is_contradicted(reading, observed):
        return ReproductionStatus.NOT_ATTEMPTED, f"{lack}, but the model predicts a failure."
    other = (
        "the failure has not begun yet" if predicted.plan.duration_s > EXPIRED_S else "an assumption is wrong"
    )
    return ReproductionStatus.NOT_REPRODUCED, (
        "The model predicts a failure that the observations contradict, so the prediction does not count as "
        f"evidence. Either the real network differs from the imported one, or {other}."
    )


def _probable_causes(reading: Reading, observed: Symptom) -> list[Cause]:
    """Return the probable specific faults, except for daemons that exited while their ring broke up."""
    causes = reading.probable_causes
    return [cause for cause in causes if not (observed.loses_multicast and cause.key in DAEMON_EXITS)]


def _unmodelled_cause(reading: Reading, observed: Symptom) -> Cause | None:
    """Return the probable cause if it is a specific fault that an imported scenario cannot contain."""
    best = next(iter(_probable_causes(reading, observed)), None)
    return best if best is not None and best.key not in MODELLED_CAUSES else None


def _explanation(predicted: Forecast) -> str:
    cause = "" if predicted.failure is None else predicted.failure.cause
    return cause.replace(str(predicted.plan.file), MODEL)


def _with_repair(result: Simulation, predicted: Forecast, reading: Reading, batch: TimedBatch) -> Simulation:
    switches = [fact for fact in reading.facts.all(Snooping) if not fact.linux]
    try:
        repair = find_repair(predicted, [cause.key for cause in reading.faults], switches, batch)
        reason = (
            "" if repair else "the search found no fix to simulate, so any fix comes from the other checks"
        )
    except TimeLimitError:
        repair, result = None, replace(result, repair_timed_out=True)
        reason = (
            f"the search for a fix was cut short after {batch.within_s:g} s; allow more time with --within"
        )
    except HarnessError as error:
        repair, reason = None, f"the search for a fix failed: {str(error).splitlines()[0]}"
    notes = (AssumptionCode.NOT_SIMULATED.assumption(file=MODEL, reason=reason),) if reason else ()
    return replace(result, repair=repair, assumptions=(*notes, *result.assumptions))


def _findings(
    result: Simulation, predicted: Forecast, reading: Reading, observed: Symptom, *, is_observed: bool
) -> Iterator[ModelFinding]:
    """Yield one finding for each change in the fix, or for the model's explanation if there is no fix.

    A finding that only the model supports is confirmed only if there is no competing cause and no cabling was
    guessed, because a wrong guess can produce the observed symptom by chance. Unless a fault
    ``is_observed``, the findings that depend on a guess are omitted.
    """
    explanation, repair = _explanation(predicted).removesuffix("."), result.repair
    text = f"in the model, {predicted.describe()}"
    if repair is not None:
        text += f"; the failure disappears if you {repair.fix.text}"
    elif explanation:
        text += f". {explanation}"
    known = [cause.key for cause in reading.faults]
    has_rival = bool(_probable_causes(reading, observed))
    trace = None if predicted.failure is None else predicted.failure.explanation
    for keys, sites in repair.causes if repair else explained_causes(trace, predicted.plan):
        nearby = [cause.key for cause in reading.faults if not is_on_other_switch(cause.sites, sites)]
        key = attributed_cause(keys, nearby, trace)
        is_new = key not in known
        if key == UNCLASSIFIED and any(other in MODELLED_CAUSES for other in known):
            continue
        is_guessed = bool(decisive_guesses(key, sites, predicted.plan))
        if is_guessed and not is_observed:
            continue
        is_reliable = key != UNCLASSIFIED and not (is_new and (has_rival or is_guessed))
        yield ModelFinding(
            cause=key,
            text=text if repair else text + describe_uncited(sites, predicted.plan, explanation),
            is_confirmed=result.reproduction.is_reproduced and is_reliable,
            sites=sites,
            title=node_port_title(key, sites, predicted.plan),
            remedy=repair.fix.text if repair and is_new else "",
        )


def _relocated(assumptions: Iterable[Assumption], plan: Plan) -> Iterator[Assumption]:
    """Remove the references to the temporary scenario file."""
    for entry in assumptions:
        yield replace(entry, file=MODEL, line=0) if entry.file == str(plan.file) else entry

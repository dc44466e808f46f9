"""Import the site of a past incident, and replay the incident in it."""

import math
from collections.abc import Callable, Sequence
from dataclasses import replace

from _mcast.errors import HarnessError
from _mcast.plan.types.fencing import FencingKind, FencingPolicy
from _mcast.testing.trial import OnProgress, TimedBatch, TimeLimitError, fencing_section
from _mcast_site.diagnosis.incidents.reboots import concurrent_absences, find_vote_shortage
from _mcast_site.diagnosis.incidents.scope import is_deliberate_fencing
from _mcast_site.diagnosis.incidents.triggers import find_triggers
from _mcast_site.diagnosis.incidents.types import Incident
from _mcast_site.facts.event_kinds import PROXMOX_HA, EventKind
from _mcast_site.facts.logs import LogEvent
from _mcast_site.facts.text import name_nodes
from _mcast_site.facts.triggers import Fit, Trigger
from _mcast_site.ingest.load import Site
from _mcast_site.ingest.valid_draft import draft_site, valid_draft, with_profiles
from _mcast_site.replica.budget import OutOfTimeError
from _mcast_site.search.audit.reduction import read_site
from ..forecast import load_draft, without_guessed_snooping
from ..lab_errors import describe_error
from ..presentation.content import IncidentFactor, IncidentReport, ReplayStatus
from ..reading import Reading
from .experiment import ReplayExperiment
from .explanations import Explanations, describe_trigger
from .network import ReplayNetwork
from .outcome import IncidentOutcome, ReplayClock, logged_outcome
from .placeholder import with_link_between_groups
from .result import Replay, describe_experiment
from .selection import is_caused_by_transfer

_PREDICTION = "This is a prediction, because {}."
_TIME_FACTOR = 24
"""The multiple of the model's time limit that ends a replay. The number of its runs is bounded separately."""


class _NoReplayError(HarnessError):
    """Raised when the input is not sufficient for a replay."""


def replay_incident(
    site: Site,
    reading: Reading,
    incident: Incident,
    on_progress: OnProgress,
    *,
    within_s: float,
    lab_within_s: float | None,
    before_lab: Callable[[Replay], None],
) -> Replay:
    """Replay an incident in the model, and then in a lab. Any failure is described in the result.

    ``before_lab`` receives the result of the model if a lab is about to start.
    """
    triggers = find_triggers(reading.facts, incident)
    trigger = describe_trigger(triggers[0]) if _has_likely_trigger(triggers) else None
    experiment = None
    status, remark = None, ""
    try:
        _require_open_question(reading, incident, has_trigger=trigger is not None)
        network, logged, absences = _import_incident(site, reading, incident, within_s)
        if is_caused_by_transfer(triggers):
            network = with_link_between_groups(network, logged)
        clock = ReplayClock(_logged_times(logged, (*triggers, *absences)), network.audited.observed_s)
        batch = TimedBatch(_TIME_FACTOR * within_s, on_progress)
        experiment = ReplayExperiment(network, logged, clock, batch, on_progress)
        _screen(experiment, Explanations(network, logged, absences), triggers)
        if lab_within_s == 0:
            remark = _PREDICTION.format("labs are turned off")
        elif trigger is not None or experiment.is_match:
            # Corosync can differ from the model near a timeout, so a logged trigger always gets a lab.
            unconfirmed = _PREDICTION.format("no lab has confirmed it")
            predicted = describe_experiment(experiment, site, reading.facts, unconfirmed)
            before_lab(_with_status(predicted, None, trigger))
            experiment.confirm(lab_within_s)
    except KeyboardInterrupt:
        status = ReplayStatus.INTERRUPTED
        remark = "The replay was interrupted, so its findings are incomplete."
    except (OutOfTimeError, TimeLimitError) as error:
        option = "--lab-within" if isinstance(error, OutOfTimeError) else "--within"
        status = ReplayStatus.OUT_OF_TIME
        remark = f"The time limit ended the replay, so its findings are incomplete; raise {option}."
    except HarnessError as error:
        remark = f"The replay could not run in a lab: {describe_error(error)}."
        if experiment is None or experiment.fault is None:
            remark = f"The incident was not replayed, because {describe_error(error)}."
    if experiment is None or experiment.fault is None:
        status = status or ReplayStatus.NOT_ATTEMPTED
        return Replay(report=IncidentReport(status=status, text=remark, trigger=trigger))
    return _with_status(describe_experiment(experiment, site, reading.facts, remark), status, trigger)


def _has_likely_trigger(triggers: Sequence[Trigger]) -> bool:
    return bool(triggers) and triggers[0].fit > Fit.WEAK


def _screen(experiment: ReplayExperiment, explanations: Explanations, triggers: Sequence[Trigger]) -> None:
    """Find the best script in the model. Raises _NoReplayError if there is none."""
    experiment.screen(explanations.of_triggers(triggers))
    has_trigger = _has_likely_trigger(triggers)
    # A remedy that survives a hypothesis need not survive the logged trigger.
    if not (experiment.is_match or has_trigger):
        experiment.screen(explanations.of_hypotheses())
    if experiment.fault is not None:
        return
    if experiment.rejection:
        raise _NoReplayError(experiment.rejection)
    if has_trigger:
        raise _NoReplayError("the imported network lacks the place of the trigger")
    raise _NoReplayError("no hypothesis fits the logs")


def _require_open_question(reading: Reading, incident: Incident, *, has_trigger: bool) -> None:
    """Raise _NoReplayError if the incident has a known cause that a fault of the network cannot represent."""
    if is_deliberate_fencing(incident):
        raise _NoReplayError(f"{name_nodes(incident.nodes)} left the cluster as a result of fencing")
    if not has_trigger and reading.probable_causes:
        raise _NoReplayError("the logs show no trigger, and the diagnosed cause needs no hypothesis")


def _with_status(replay: Replay, status: ReplayStatus | None, first: IncidentFactor | None) -> Replay:
    """Apply the status of an incomplete replay, and name the most likely trigger unless another matches."""
    report = replace(replay.report, status=status or replay.report.status)
    if replay.fault is None or (first is not None and not replay.is_conclusive):
        report = replace(report, trigger=first)
    return replace(replay, report=report)


def _import_incident(
    site: Site, reading: Reading, incident: Incident, within_s: float
) -> tuple[ReplayNetwork, IncidentOutcome, Sequence[Trigger]]:
    """Return the imported network with a fencing policy, the logged outcome and the planned absences.

    Raises HarnessError.
    """
    if not within_s:
        raise _NoReplayError("the time limit for the model is zero")
    if site.cluster is None:
        raise _NoReplayError("the input has no cluster configuration")
    site.check()
    valid = with_profiles(valid_draft(draft_site(site, site.options.vlan, ()), site.devices), site.measured)
    variant = load_draft(without_guessed_snooping(valid), replays=True)
    network = ReplayNetwork(read_site(variant), site, reading.facts.traffic)
    if (shortage := find_vote_shortage(reading.facts, incident)) is None:
        absences, quorum_losses = concurrent_absences(reading.facts, incident), tuple[LogEvent, ...]()
    else:
        absences, quorum_losses = shortage.absences, shortage.losses
    logged = logged_outcome(incident, reading.facts.timeline, network, absences, quorum_losses)
    has_own_losses = any(logged.rebooted.isdisjoint(loss.nodes) for loss in logged.losses)
    if not (has_own_losses or (shortage is not None and logged.losses)):
        raise _NoReplayError("the logs do not show when the configured nodes lost each other")
    if site.options.fencing is None and (policy := _fencing_policy(valid.draft.fencing, incident, logged)):
        section = fencing_section(policy, network.cluster.device_sync_timeout_s)
        network = network.revised([(("traffic", network.cluster.name, "fencing"), section)])
    return network, logged, absences


def _fencing_policy(guessed: str, incident: Incident, logged: IncidentOutcome) -> str:
    """Return the policy that fits the logged fencing, or else the importer's guess."""
    # The HA manager shows the platform, even if the watchdog left no message.
    if logged.fenced and any(event.detail == PROXMOX_HA for event in incident.events):
        return FencingKind.PROXMOX.value
    if math.isinf(logged.fenced_s):
        return guessed
    # Only Proxmox VE waits for most of a minute. Pacemaker and SBD react to the new ring within seconds.
    left_s = min(
        (span.start_s for loss, span in logged.losses.items() if loss.link is None), default=math.inf
    )
    if logged.fenced_s - left_s > FencingPolicy(kind=FencingKind.PROXMOX).safe_s / 2:
        return FencingKind.PROXMOX.value
    if any(event.kind is EventKind.WATCHDOG_EXPIRED for event in incident.events):
        return guessed if guessed == FencingKind.PROXMOX.value else FencingKind.SBD.value
    return FencingKind.PACEMAKER.value


def _logged_times(logged: IncidentOutcome, triggers: Sequence[Trigger]) -> list[float]:
    times_s: list[float | None] = []
    for span in (*logged.losses.values(), *logged.spans):
        times_s += span
    for trigger in triggers:
        times_s += (trigger.start_s, trigger.end_s)
    return [time_s for time_s in times_s if time_s is not None]

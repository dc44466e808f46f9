"""Reduce each run of a case to its observable results, and compare the runs in pairs.

Two runs agree if all of these hold:

- Both are accepted and evaluated.
- The delivery expectations at the end of each phase have the same verdicts.
- The outages in each phase differ by no more than the tolerance of the phase.
- Each cluster node has the same members and quorum at the end of each phase, and the same fencing state.

An active-backup bond is compared for each direction and type of traffic. In the other modes, the member that
carries a flow is arbitrary, so the flows are combined: the outages are the times in which any flow and in
which every flow loses its datagram. With random loss, only the combined verdict for the phase is compared.
"""

import itertools
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from enum import StrEnum

from _mcast.analysis.observations.history import History
from _mcast.analysis.observations.record import read
from _mcast.assumptions import Assumption, AssumptionCode
from benchmarks.agreement.cluster_agreement_cases import comparison as clusters
from benchmarks.agreement.fencing import states_of
from multicast_harness import Outcome
from .faults import SEND_INTERVAL_S, SILENT_KINDS, Kind, Phase
from .generator import PATHS, Case
from .networks import GATEWAY, HOST

ANY_FLOW, EVERY_FLOW = "any flow", "every flow"
ARP_QUEUE_S = 3
"""The time for which Linux queues unicast during three ARP requests, which can hide the end of an outage."""


class Ending(StrEnum):
    """The way in which a run ended."""

    EVALUATED = "evaluated"
    REJECTED = "rejected"
    INTERNAL_ERROR = "exit code 3"
    HANG = "hang"


class Result(StrEnum):
    """The result of a case."""

    AGREES = "agrees"
    EXPLAINED = "explained"
    DISAGREES = "disagrees"


@dataclass(frozen=True, slots=True, kw_only=True)
class Observation:
    """The results of one form. The verdicts and outages are keyed by the start of a phase and a signal."""

    ending: Ending = Ending.EVALUATED
    problem: str = ""
    verdicts: dict[tuple[int, str], str] = field(default_factory=dict)
    outages_s: dict[tuple[int, str], float] = field(default_factory=dict)
    membership: clusters.Trace | None = None
    fencing: dict[str, str] = field(default_factory=dict)
    assumptions: tuple[Assumption, ...] = ()


@dataclass(frozen=True, slots=True, kw_only=True)
class Difference:
    """A difference between two forms, with the codes of the assumptions that explain it."""

    forms: tuple[str, ...]
    text: str
    codes: frozenset[AssumptionCode] = frozenset()


# --- observing --------------------------------------------------------------------------------------------


def _name_signal(case: Case, phase: Phase, path: tuple[str, str]) -> str:
    if case.network.is_balanced or phase.is_random:
        return ANY_FLOW
    direction, cast = path
    return f"{cast} {direction} the host"


def _collect_verdicts(case: Case, outcome: Outcome) -> dict[tuple[int, str], str]:
    statuses: dict[tuple[int, str], set[str]] = {}
    windows = [phase for phase in case.phases if phase.window_s is not None]
    deliveries = outcome.verdicts[1:] if case.cluster else outcome.verdicts
    for (phase, path), verdict in zip(itertools.product(windows, PATHS), deliveries, strict=True):
        key = (phase.start_s, _name_signal(case, phase, path))
        statuses.setdefault(key, set()).add(verdict.status.value)
    combined = {}
    for key, found in statuses.items():
        combined[key] = next(status for status in ("failed", "inconclusive", "passed") if status in found)
    return combined


def _collect_losses(case: Case, history: History) -> Iterator[tuple[tuple[str, str], set[float]]]:
    """Yield the path of each flow from or to the host, and the send times of its lost datagrams."""
    for stream, peer in itertools.product(history.plan.streams, case.network.peers):
        for direction, sender, receiver in (("from", HOST, peer), ("to", peer, HOST)):
            flow = history.flow(stream.number, sender)
            row = flow.heard.get(receiver) or bytes(flow.count)
            lost = {stream.sent_at(number) for number, count in enumerate(row) if not count}
            # Streams can have different offsets, so their times are rounded down to a common grid.
            yield (direction, stream.cast.value), {at_s - at_s % SEND_INTERVAL_S for at_s in lost}


def _measure_outages(case: Case, history: History) -> dict[tuple[int, str], float]:
    flows = list(_collect_losses(case, history))
    outages_s = {}
    for phase in case.phases:
        if phase.is_random:
            continue
        losses: dict[str, set[float]] = {}
        for path, lost in flows:
            losses.setdefault(_name_signal(case, phase, path), set()).update(lost)
        if case.network.is_balanced:
            losses[EVERY_FLOW] = set.intersection(*(lost for _, lost in flows))
        for signal, lost in losses.items():
            count = sum(phase.start_s <= at_s < phase.end_s for at_s in lost)
            outages_s[phase.start_s, signal] = count * SEND_INTERVAL_S
    return outages_s


def observe(case: Case, outcome: Outcome) -> Observation:
    """Extract the results of a run that was evaluated."""
    records = read(outcome.folder)
    membership, fencing = None, {}
    if case.cluster:
        membership = clusters.trace(records, case.cluster["corosync"], case.end_s)
        fencing = states_of(outcome)
    return Observation(
        verdicts=_collect_verdicts(case, outcome),
        outages_s=_measure_outages(case, History(records, outcome.plan)),
        membership=membership,
        fencing=fencing,
        assumptions=outcome.assumptions,
    )


# --- explaining -------------------------------------------------------------------------------------------


def _concerns(assumption: Assumption, case: Case, phase: Phase, signal: str) -> bool:
    """Return whether an assumption concerns the delivery in a phase.

    Many results list these codes, so each code counts only for the faults that it describes.
    """
    drops_frames = not phase.kinds.isdisjoint((*SILENT_KINDS, Kind.LOSS))
    follows_total_loss = any(
        other.start_s < phase.start_s and not other.has_spare_member for other in case.phases
    )
    arp_fault = {"one-way-loss": Kind.ONE_WAY, "lossy-link": Kind.LOSS}.get(assumption.parameter("cause"))
    restarts_switch = Kind.SWITCH in phase.kinds
    hides_target = drops_frames or restarts_switch or GATEWAY in phase.step.values()
    conditions = {
        # On a balanced bond, the assumption also covers the time until the monitor uses a link again.
        AssumptionCode.ARP_MONITOR: hides_target or (case.network.is_balanced and bool(phase.kinds)),
        AssumptionCode.BOND_HASH: case.network.is_balanced and drops_frames and phase.has_spare_member,
        AssumptionCode.HOST_BOND: case.network.mode in {"balance-tlb", "balance-alb"} and bool(phase.kinds),
        AssumptionCode.LACP_RECOVERY: follows_total_loss,
        AssumptionCode.MLAG_PORT: restarts_switch,
        AssumptionCode.MLAG_SIMPLIFIED: restarts_switch,
        AssumptionCode.PERMANENT_NEIGHBOURS: arp_fault in phase.kinds and signal.startswith("unicast"),
    }
    return conditions.get(assumption.code, False)


def _explain(case: Case, phase: Phase, signal: str, pair: Sequence[Observation]) -> set[AssumptionCode]:
    """Return the codes of the assumptions of either run that explain a difference in delivery."""
    codes = set()
    for run in pair:
        codes |= {found.code for found in run.assumptions if _concerns(found, case, phase, signal)}
    # The hash decides whether a flow meets a faulty member, but not for how long that member is used.
    outages_s = [run.outages_s.get((phase.start_s, signal), 0) for run in pair]
    if signal == ANY_FLOW and min(outages_s) > 0:
        codes.discard(AssumptionCode.BOND_HASH)
    return codes


def _explain_cluster_path(case: Case, pair: Sequence[Observation]) -> set[AssumptionCode]:
    """Return the codes that explain why the cluster's packets meet a faulty member in only one run."""
    codes = set()
    for phase in case.phases:
        codes |= _explain(case, phase, EVERY_FLOW, pair)
    return codes & {AssumptionCode.BOND_HASH, AssumptionCode.HOST_BOND}


# --- comparing --------------------------------------------------------------------------------------------


def _compare_deliveries(
    case: Case, first: Observation, second: Observation
) -> Iterator[tuple[str, set[AssumptionCode]]]:
    """Yield a description of each difference, and the codes that explain it."""
    phases = {phase.start_s: phase for phase in case.phases}
    for key in sorted(first.verdicts.keys() | first.outages_s.keys()):
        start_s, signal = key
        phase = phases[start_s]
        found = []
        if first.verdicts.get(key) != second.verdicts.get(key):
            found.append(f"verdicts {first.verdicts[key]} and {second.verdicts[key]}")
        first_s, second_s = first.outages_s.get(key, 0), second.outages_s.get(key, 0)
        tolerance_s = phase.tolerance_s
        if phase.kinds and (signal.startswith("unicast") or signal == EVERY_FLOW):
            tolerance_s += ARP_QUEUE_S
        if abs(first_s - second_s) > tolerance_s:
            found.append(f"outages {first_s:g} s and {second_s:g} s (tolerance {tolerance_s:g} s)")
        if found:
            action = next(iter(phase.step), "the start")
            text = f"after {action} at {start_s} s, {signal}: {'; '.join(found)}"
            yield text, _explain(case, phase, signal, (first, second))


def _compare_clusters(case: Case, first: Observation, second: Observation) -> Iterator[str]:
    if first.membership is None or second.membership is None:
        return
    steps_s = [phase.start_s for phase in case.phases[1:]]
    for text in clusters.compare(first.membership, second.membership, steps_s, case.end_s).states:
        # The cluster comparison labels its two runs, but here either run can be any form.
        yield text.replace("real [", "[").replace(", model [", " and [")
    if first.fencing != second.fencing or not first.fencing:
        yield f"fencing: {first.fencing} and {second.fencing}"


def find_differences(case: Case, runs: Mapping[str, Observation]) -> list[Difference]:
    """Compare every pair of forms. A form without a result is a difference that nothing explains."""
    differences = []
    evaluated = []
    for form, run in runs.items():
        if run.ending is Ending.EVALUATED:
            evaluated.append(form)
        else:
            differences.append(Difference(forms=(form,), text=f"{run.ending}: {run.problem}"))
    for forms in itertools.combinations(evaluated, 2):
        first, second = (runs[form] for form in forms)
        causes = _explain_cluster_path(case, (first, second))
        for text, codes in _compare_deliveries(case, first, second):
            differences.append(Difference(forms=forms, text=text, codes=frozenset(codes)))
            # A different outage can change the membership, so its explanation also covers the cluster.
            causes |= codes
        texts = _compare_clusters(case, first, second)
        differences += [Difference(forms=forms, text=text, codes=frozenset(causes)) for text in texts]
    return differences


def classify(differences: Sequence[Difference]) -> Result:
    """Return the result of a case with the given differences."""
    if not differences:
        return Result.AGREES
    if all(difference.codes for difference in differences):
        return Result.EXPLAINED
    return Result.DISAGREES

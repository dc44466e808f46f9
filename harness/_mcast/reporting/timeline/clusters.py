"""The membership and quorum of a run's clusters over time, and the impact and cause of their outages."""

from collections.abc import Iterator, Sequence
from dataclasses import replace
from itertools import pairwise

from _mcast.analysis.explanation import Explanation, explain
from _mcast.analysis.observations.history import History
from _mcast.analysis.observations.model import ClusterLink
from _mcast.analysis.verdicts.availability import SETTLING_S, Availability, Pause
from _mcast.analysis.verdicts.fencing import ClusterAssessment, assess_cluster
from _mcast.analysis.verdicts.judge import judge_history
from _mcast.analysis.verdicts.model import Status, Verdict
from _mcast.analysis.verdicts.phrases import elapsed, format_length
from _mcast.plan.types.expected import Origin
from _mcast.plan.types.model import Cast, ExpectCluster
from _mcast.plan.workloads.corosync import PlanCorosync
from .model import ClusterTimeline
from .spans import MembershipSpan, merge_spans
from .summary import format_names

_BRIEF_S = 5.0
"""The shortest delivery pause that counts as an outage."""
_JOIN_TOKENS = 2.2
"""The time that a starting node may need to join the ring, as a multiple of the token timeout.

This is the sum of the token and consensus timeouts.
"""


def cluster_timelines(history: History) -> Iterator[tuple[ClusterTimeline, Verdict | None]]:
    """Yield the timeline of each cluster, with a verdict that explains its outage if it had one."""
    for cluster in history.plan.tools:
        if not isinstance(cluster, PlanCorosync):
            continue
        observed = Availability(history, cluster)
        spans = tuple(span for node in cluster.hosts for span in merge_spans(_spans(observed, node)))
        pauses = observed.pauses_between(0.0, observed.end_s)
        fencing = None if cluster.fencing is None else assess_cluster(history, cluster)
        impact, verdict = _Outage(observed, spans, pauses, fencing).describe()
        timeline = ClusterTimeline(
            name=cluster.name,
            size=len(cluster.hosts),
            spans=spans,
            pauses=tuple((pause.node, pause.from_s, pause.until_s) for pause in pauses),
            impact=impact,
            fenced=_predicted_fencing(fencing, cluster.period_s),
        )
        yield timeline, verdict


def _predicted_fencing(fencing: ClusterAssessment | None, period_s: float) -> tuple[tuple[str, float], ...]:
    """Return each node that would be fenced, with the time of the first message that it misses.

    The result is empty for real fencing, which stops the node.
    """
    if fencing is None or fencing.is_observed:
        return ()
    fenced = (found for found in fencing.nodes if found.node in fencing.fenced)
    return tuple((found.node, found.from_s + period_s if found.from_s else 0.0) for found in fenced)


def _spans(observed: Availability, node: str) -> Iterator[MembershipSpan]:
    log, cluster = observed.history.clusters, observed.cluster
    ended = observed.history.tools.ended(cluster.number, node)
    exit_s = ended.at_s if ended is not None and ended.status > 0 else observed.end_s
    times = {0.0, observed.end_s, exit_s, *log.changes(cluster.number, node, 0.0, observed.end_s)}
    times.update(report.at_s for report in log.quorum_reports(cluster.number, node) or ())
    times.update(edge for period in observed.running[node] for edge in period)
    for start_s, end_s in pairwise(sorted(time_s for time_s in times if time_s <= observed.end_s)):
        middle_s = (start_s + end_s) / 2
        members = log.members(cluster.number, node, middle_s)
        is_on = any(on_s <= middle_s < off_s for on_s, off_s in observed.running[node])
        yield MembershipSpan(
            host=node,
            start_s=start_s,
            end_s=end_s,
            members=members,
            is_quorate=log.is_quorate(cluster, node, middle_s),
            is_running=is_on and (bool(members) or middle_s < exit_s),
        )


class _Outage:
    """Finds a cluster's most severe outage: a loss of quorum, a split, or a delivery pause."""

    def __init__(
        self,
        observed: Availability,
        spans: Sequence[MembershipSpan],
        pauses: Sequence[Pause],
        fencing: ClusterAssessment | None,
    ) -> None:
        self._observed = observed
        self._assessment = fencing
        self._cluster = observed.cluster
        self._starts = [on_s for periods in observed.running.values() for on_s, _ in periods]
        self._joining_s = max(_BRIEF_S, _JOIN_TOKENS * self._cluster.token_s)
        self._spans = [span for span in spans if span.is_running and not self._is_transient(span)]
        self._pause = max(pauses, key=lambda pause: pause.length_s, default=None)

    def describe(self) -> tuple[str, Verdict | None]:
        """Return a one-sentence description of the outage, and the failed verdict that explains the outage.

        Return an empty string and None if there was no outage and no node was fenced.
        """
        found = self._lost_quorum() or self._split() or self._paused()
        fencing = self._fencing()
        if found is None and not fencing:
            return "", None
        text, expectation = found or ("", None)
        clauses = ", and ".join(filter(None, (fencing, text)))
        verdicts = judge_history(self._observed.history, [expectation or replace(self._at_end(), fenced=())])
        failed = next((verdict for verdict in verdicts if verdict.status is Status.FAILED), None)
        if failed is not None and failed.explanation is None and expectation is not None:
            failed = replace(failed, explanation=self._trace_link_failure(expectation.at_s))
        return f'In the cluster "{self._cluster.name}", {clauses}.', failed

    def _trace_link_failure(self, until_s: float) -> Explanation | None:
        """Explain the first kronosnet link failure by tracing a unicast message between the link's nodes.

        Return None if no link failed by ``until_s``, or if the network delivers the message.
        """
        history, number = self._observed.history, self._cluster.number
        changes = (record for record in history.tools.knet.records if isinstance(record, ClusterLink))
        first = next((change for change in changes if change.tool == number and not change.up), None)
        stream = history.answers(number, Cast.UNICAST)
        if first is None or stream is None or first.at_s > until_s:
            return None
        found = explain(history, stream, first.host, first.peer, first.at_s - self._cluster.period_s)
        return None if found.passes else found

    def _is_transient(self, span: MembershipSpan) -> bool:
        """Return whether a state is transient because votes are being counted or a node is starting."""
        is_start = any(on_s <= span.start_s and span.end_s <= on_s + self._joining_s for on_s in self._starts)
        has_recovered = span.end_s < self._observed.end_s
        return (is_start and has_recovered) or span.end_s - span.start_s < SETTLING_S

    def _lost_quorum(self) -> tuple[str, ExpectCluster] | None:
        lost = [span for span in self._spans if not span.is_quorate]
        if not lost:
            return None
        at_s = self._probe_time(lost)
        running = self._running(at_s)
        text = f"{format_names({span.host for span in lost})} had no quorum {self._period(lost)}"
        return text, replace(self._at_end(), at_s=at_s, quorate=running)

    def _split(self) -> tuple[str, ExpectCluster] | None:
        split = [
            span
            for span in self._spans
            if set(self._running(span.start_s)).intersection(self._running(span.end_s - SETTLING_S / 2))
            - set(span.members)
        ]
        if not split:
            return None
        both = ", and more than one partition had quorum" if self._observed.has_split_brain() else ""
        text = f"the membership was split {self._period(split)}{both}"
        return text, replace(self._at_end(), at_s=self._probe_time(split), whole=True)

    def _paused(self) -> tuple[str, ExpectCluster] | None:
        pause = self._pause
        if pause is None or pause.length_s < _BRIEF_S:
            return None
        text = (
            f"{pause.node} delivered no messages for {format_length(pause.length_s)}, "
            f"starting after {elapsed(round(pause.from_s, 1))}"
        )
        return text, replace(self._at_end(), longest_pause_s=(0.0, _BRIEF_S / 2))

    def _fencing(self) -> str:
        found = self._assessment
        if found is None:
            return ""
        if found.fenced:
            verb = "would be" if not found.is_observed else "was" if len(found.fenced) == 1 else "were"
            return f"{format_names(found.fenced)} {verb} fenced"
        return f"{format_names(found.at_risk)} could be fenced" if found.at_risk else ""

    def _running(self, at_s: float) -> tuple[str, ...]:
        running = self._observed.running
        return tuple(node for node in running if any(on <= at_s < off for on, off in running[node]))

    def _probe_time(self, spans: Sequence[MembershipSpan]) -> float:
        longest = max(spans, key=lambda span: span.end_s - span.start_s)
        return (longest.start_s + longest.end_s) / 2

    def _period(self, spans: Sequence[MembershipSpan]) -> str:
        start_s, end_s = min(span.start_s for span in spans), max(span.end_s for span in spans)
        start = "the start" if start_s <= min(self._starts) + _BRIEF_S else format_length(start_s)
        end = "the end of the run" if end_s >= self._observed.end_s else format_length(end_s)
        covered_s = start_s
        for span in sorted(spans, key=lambda span: span.start_s):
            if span.start_s > covered_s + SETTLING_S:
                return f"at times between {start} and {end}"
            covered_s = max(covered_s, span.end_s)
        return f"from {start} until {end}"

    def _at_end(self) -> ExpectCluster:
        origin = Origin(file=self._observed.history.plan.file, line=0, text="")
        return ExpectCluster(where=origin, tool=self._cluster.number, at_s=self._observed.end_s - SETTLING_S)

"""Data types for the failures that an audit simulates and for its results."""

from collections.abc import Callable
from dataclasses import dataclass, field
from enum import IntEnum, StrEnum

from _mcast.analysis.verdicts.model import Status
from _mcast.assumptions import Assumption
from _mcast.errors import ExitCode
from _mcast.search.failures.model import Failure
from _mcast.verdict import decide
from _mcast_site.model.changes import SiteChange


class RemedyKind(StrEnum):
    """The kinds of remedy. The values are part of the JSON output of ``mcast diagnose``."""

    PORTFAST = "portfast"
    FAST_SPANNING_TREE = "rstp"
    UPDELAY = "updelay"
    LACP_RATE = "lacp-rate"
    MIIMON = "miimon"
    QUERIER = "querier"
    UNICAST = "knet"
    PING_TIMERS = "knet-timers"
    LONGER_TOKEN = "token"  # noqa: S105  the Totem token
    SHORTER_TOKEN = "shorter-token"  # noqa: S105  the Totem token
    INDEPENDENT_LINK = "independent-link"
    LINK_REPAIR = "link-repair"
    PRIORITY = "priority"
    QUORUM_DEVICE = "quorum-device"
    VOTES = "votes"
    WAIT_FOR_ALL = "wait-for-all"


class Severity(IntEnum):
    """The worst effect of a failure on the nodes that are still running, in ascending order of harm."""

    NONE = 0
    STALL = 1
    SPLIT = 2
    FENCED = 3
    OUTAGE = 4
    SPLIT_BRAIN = 5

    @property
    def label(self) -> str:
        """The name that reports use, such as ``split-brain``."""
        return self.name.lower().replace("_", "-")


class AuditStatus(StrEnum):
    """The overall result of an audit."""

    PASSED = "passed"
    FAILED = "failed"
    UNHEALTHY = "unhealthy"
    UNVERIFIED = "unverified"
    INTERRUPTED = "interrupted"


@dataclass(frozen=True, slots=True, kw_only=True)
class FailureImpact:
    """The effect of a failure on the surviving nodes. Times are measured from the failure.

    ``separated`` lists the nodes that were outside the largest ring at some time, and ``at_risk`` lists the
    nodes that may be fenced, depending on the phase of their timers. ``split_s`` is the longest period in
    which one ring lacked a survivor, and ``settled_s`` is the time by which all of the damage is visible.
    """

    survivors: tuple[str, ...]
    pause_s: float = 0.0
    recovers: bool = True
    separated: tuple[str, ...] = ()
    without_quorum: tuple[str, ...] = ()
    without_quorum_s: float = 0.0
    """The longest time for which a survivor had no quorum."""
    fenced: tuple[str, ...] = ()
    at_risk: tuple[str, ...] = ()
    fencing: str = ""
    """A sentence that gives the margin of the node that is closest to being fenced."""
    may_fence: bool = False
    """Whether any of the fencing policies, with its default timers, may fence a survivor."""
    idle_at_risk: tuple[str, ...] = ()
    """The survivors that are safe from fencing only because they run no HA guests."""
    split_brain: bool = False
    failed_links: tuple[int, ...] = ()
    """The kronosnet links that went down between two survivors."""
    dead_links: tuple[int, ...] = ()
    """The kronosnet links that were already down between two nodes at the time of the failure."""
    dead_link_notes: tuple[str, ...] = ()
    """A description of each link in ``dead_links``, including the affected nodes."""
    split_s: tuple[float, float] | None = None
    began_s: float = 0.0
    """The start of the longest delivery pause."""
    settled_s: float = 0.0

    def severity(self, max_pause_s: float) -> Severity:
        """Classify the impact. A delivery pause is harmless if it lasts at most ``max_pause_s``."""
        lost = {*self.without_quorum, *self.fenced}
        if self.split_brain:
            return Severity.SPLIT_BRAIN
        if lost and lost >= set(self.survivors):
            return Severity.OUTAGE
        if self.fenced or self.at_risk:
            return Severity.FENCED
        if self.separated or self.without_quorum:
            return Severity.SPLIT
        return Severity.STALL if self.pause_s > max_pause_s else Severity.NONE


@dataclass(frozen=True, slots=True, kw_only=True)
class FailureTrial:
    """The predicted result of one failure.

    ``impact`` is None if the failure could not be simulated. ``doubt`` explains why a harmless result cannot
    be trusted. ``ignored`` holds the ignored settings that may prevent the harm of a harmful result.
    """

    failure: Failure
    impact: FailureImpact | None
    severity: Severity = Severity.NONE
    doubt: str = ""
    ignored: tuple[Assumption, ...] = ()

    @property
    def status(self) -> Status:
        """Whether the cluster survived the failure without harm."""
        if self.severity:
            return Status.FAILED
        return Status.INCONCLUSIVE if self.doubt else Status.PASSED


@dataclass(frozen=True, slots=True, kw_only=True)
class Remedy:
    """A recommended change.

    ``is_simulated`` is true if the change is a verified fix for the finding's first failure. ``remaining``
    then lists the finding's other failures for which the change is not verified. ``change`` holds its edits.
    """

    text: str
    is_simulated: bool = False
    remaining: tuple[Failure, ...] = ()
    change: SiteChange = field(default_factory=SiteChange)


@dataclass(frozen=True, slots=True, kw_only=True)
class Finding:
    """Harmful failures that have the same kind, severity and remedy, with the most harmful one first."""

    trials: tuple[FailureTrial, ...]
    effect: str
    remedy: Remedy
    write_scenario: Callable[[], str] = field(compare=False, repr=False)

    @property
    def scenario(self) -> str:
        """The text of a scenario that reproduces the first failure, or "" if it fails its check.

        Each access predicts the variants of the scenario and their control.
        """
        return self.write_scenario()

    @property
    def failure(self) -> Failure:
        """The most harmful failure."""
        return self.trials[0].failure

    @property
    def severity(self) -> Severity:
        """The severity that all of the failures share."""
        return self.trials[0].severity

    @property
    def doubt(self) -> str:
        """The reason why the real network may not suffer this harm, which is normally empty."""
        return next(map(str, self.trials[0].ignored), "")


@dataclass(frozen=True, slots=True, kw_only=True)
class AuditResult:
    """The result of an audit. ``findings`` is ranked, with the most harmful finding first.

    ``unhealthy`` lists the problems that the cluster has before any failure. If there are any, no failures
    are simulated. ``doubts`` holds the assumptions that can hide a harmful failure, and ``assumptions`` holds
    the others. ``planned`` exceeds the number of trials if the audit was interrupted.
    """

    cluster: str
    nodes: tuple[str, ...]
    fencing: str
    max_pause_s: float
    observed_s: float
    planned: int
    unhealthy: tuple[str, ...] = ()
    dead_links: tuple[int, ...] = ()
    dead_link_notes: tuple[str, ...] = ()
    trials: tuple[FailureTrial, ...] = ()
    findings: tuple[Finding, ...] = ()
    doubts: tuple[Assumption, ...] = ()
    assumptions: tuple[Assumption, ...] = ()
    is_interrupted: bool = False
    cluster_name: str = ""
    """The cluster's name in corosync.conf, if it is set. ``cluster`` is the key in the scenario."""

    @property
    def unverified(self) -> tuple[FailureTrial, ...]:
        """The trials that showed no harm, but whose simulation was incomplete or impossible."""
        return tuple(trial for trial in self.trials if trial.doubt and not trial.severity)

    @property
    def status(self) -> AuditStatus:
        """The overall result."""
        if self.is_interrupted:
            return AuditStatus.INTERRUPTED
        if self.unhealthy:
            return AuditStatus.UNHEALTHY
        certain = [finding for finding in self.findings if not finding.doubt]
        decision = decide(certain, (*self.findings, *self.unverified, *self.doubts))
        return AuditStatus[decision.exit_code.name]

    @property
    def exit_code(self) -> ExitCode:
        """The exit code of ``mcast audit`` for this result."""
        return ExitCode.FAILED if self.status is AuditStatus.UNHEALTHY else ExitCode[self.status.name]

"""Build the replica of a site, and run the experiments on it."""

import tempfile
from collections.abc import Callable, Iterator, Sequence
from contextlib import ExitStack, closing
from dataclasses import dataclass, field
from pathlib import Path

from _mcast.assumptions import Assumption, AssumptionCode
from _mcast.engine.runner import backends
from _mcast.errors import HarnessError, ScenarioError
from ..health.symptom import Symptom
from ..ingest.load import Site
from ..model.changes import FaultConditions, UnknownNetwork
from .application import QUORUM_DEVICE_LINK
from .budget import DEFAULT_S, Budget, OutOfTimeError
from .cluster_runs import ClusterRuns, FaultRun
from .daemons import Corosync, Daemon, Keepalived, OnlyProbes
from .experiments import CauseSearch, Findings
from .hypotheses import HypothesisKind
from .injection import Injections
from .lasting.completion import with_file_changes
from .matching import in_replica
from .omissions import relevant_omissions
from .plans import SOURCE
from .site_replica import FindApplication, NoReplicaError, SiteReplica, build_replica
from .testable_rules import assume_worst_cases
from .trial_lab import StalledError, TrialLab
from .trials import Trials


@dataclass(frozen=True, slots=True, kw_only=True)
class Question:
    """The evidence that a replica is to explain. Without ``observed``, any fault counts as a match.

    ``suspected`` lists the kinds of fault that the diagnosis rules suggest, and ``hinted`` their hosts.
    ``within_s`` overrides the default time limit. ``assumes_worst_cases`` replaces the firewall rules that
    depend on rates or chance with drop rules. If there are such rules, the replica is only observed.
    """

    find_application: FindApplication
    observed: Symptom | None = None
    suspected: Sequence[HypothesisKind] = ()
    hinted: Sequence[str] = ()
    within_s: float | None = None
    assumes_worst_cases: bool = False
    injects_faults: bool = True
    """False if the diagnosed cause has been reproduced elsewhere, so that no hypothesis is needed."""


@dataclass(slots=True, kw_only=True)
class Investigation:
    """A replica that has been torn down, and the findings from it."""

    replica: SiteReplica
    trials: Trials
    daemon: Daemon
    backend: str
    findings: Findings = field(default_factory=Findings)
    injections: Injections = field(default_factory=Injections)
    omitted_switches: str = ""
    """The reason why stand-ins replace the imported switches, or an empty string."""
    disconnected: tuple[str, ...] = ()
    """The nodes that lack the real quorum server, if the restored state does not explain that."""
    worst_cases: tuple[str, ...] = ()
    """The locations of the firewall rules that were replaced with their worst cases."""
    is_interrupted: bool = False
    is_out_of_time: bool = False

    @property
    def fault(self) -> FaultRun | None:
        """The run of the cluster in its recorded state, or None if corosync has not run."""
        return self.daemon.fault if isinstance(self.daemon, Corosync) else None

    @property
    def survivors(self) -> list[str]:
        """The nodes whose link works in the real cluster, although it would not come up again."""
        # Only a firewall rule can spare existing connections, because it can accept tracked packets.
        if not any(suspect.rule for suspect in self.findings.culprits):
            return []
        names = set()
        for path in self.daemon.working.intersection(self.findings.lost):
            names |= {path.sender, path.receiver}
        return sorted(names)

    @property
    def conditions(self) -> FaultConditions:
        """The conditions that the experiments have added to the recorded state."""
        return FaultConditions(
            network=UnknownNetwork.QUERIES if self.replica.queriers else UnknownNetwork.FORWARDS,
            has_heavy_load=self.replica.is_busy,
            first_node="" if self.fault is None else self.fault.scenario.onset.first_sender,
        )

    @property
    def is_ambiguous(self) -> bool:
        """Whether the cluster fails only with assumed snooping. Other losses of multicast look the same."""
        return bool(self.replica.queriers) and self.replica.application.cluster is not None

    @property
    def runs_real_daemon(self) -> bool:
        """Whether the installed corosync or keepalived runs in the replica."""
        if isinstance(self.daemon, Corosync):
            return not self.daemon.runs.why_built_in
        return isinstance(self.daemon, Keepalived)

    @property
    def has_stand_in_daemon(self) -> bool:
        """Whether the built-in cluster node or probes run in place of the site's corosync or keepalived."""
        needs_daemon = isinstance(self.daemon, Corosync) or self.replica.application.keepalived is not None
        return needs_daemon and not self.runs_real_daemon

    @property
    def assumptions(self) -> tuple[Assumption, ...]:
        """The differences between the replica and the real network."""
        code = AssumptionCode.REPLICA_STAND_IN
        stand_ins = [code.assumption(file=SOURCE, reason=text) for text in self._stand_ins()]
        if self.has_stand_in_daemon:
            reason = f"{self._describe_stand_in_daemon()}, and its configuration is not tested"
            stand_ins.append(AssumptionCode.REPLICA_INCOMPLETE.assumption(file=SOURCE, reason=reason))
        elif isinstance(self.daemon, Corosync):
            stand_ins += self.replica.corosync.assumptions(SOURCE, self.replica.application.cluster)
        return (*stand_ins, *self.replica.assumptions)

    @property
    def omissions(self) -> list[Assumption]:
        """The state that the replica lacks, and that may affect the traffic after the fix."""
        omissions = []
        for host in self.replica.hosts.values():
            omissions += relevant_omissions(host, self.replica.application, self.findings.culprits)
        return omissions

    def _stand_ins(self) -> Iterator[str]:
        """Describe the stand-ins and the assumptions that the experiments have introduced."""
        if self.omitted_switches:
            yield f"the imported switches are left out, because {self.omitted_switches}"
        first_sender = self.trials.first_sender
        if self.fault is not None and self.fault.scenario.onset.first_sender:
            first_sender = self.fault.scenario.onset.first_sender
        if first_sender:
            yield (
                f"{first_sender} is assumed to have sent first, with empty neighbour and connection tables; "
                "the fault does not appear otherwise"
            )

    def _describe_stand_in_daemon(self) -> str:
        if isinstance(self.daemon, Corosync):
            return f"corosync {self.daemon.runs.why_built_in}, so the built-in cluster node stands in for it"
        return "keepalived is not installed on this machine, so probes stand in for it"


def investigate(site: Site, question: Question, on_progress: Callable[[str], None]) -> Investigation:
    """Restore a site, and search for the cause of any fault that it shows.

    After Ctrl-C or the time limit, return the findings so far. Raises HostError if this host cannot run labs,
    and HarnessError if the hosts cannot be restored.
    """
    with ExitStack() as stack:
        investigator = _Investigator(site, question, on_progress, stack)
        try:
            investigator.run()
        except (KeyboardInterrupt, OutOfTimeError) as stop:
            if investigator.result is None:
                raise
            investigator.result.is_interrupted = isinstance(stop, KeyboardInterrupt)
            investigator.result.is_out_of_time = isinstance(stop, OutOfTimeError)
    assert investigator.result is not None
    findings = investigator.result.findings
    findings.repairs = [with_file_changes(site, suspect, repair) for suspect, repair in findings.corrections]
    return investigator.result


class _Investigator:
    """Runs the stages of an investigation, and keeps ``result`` up to date. The ``stack`` ends its labs."""

    def __init__(
        self, site: Site, question: Question, on_progress: Callable[[str], None], stack: ExitStack
    ) -> None:
        self._site = site
        self._question = question
        self._on_progress = on_progress
        self._stack = stack
        self._backend = backends.default_for_replicas()
        self._is_virtual = self._backend == backends.VIRTUAL
        within_s = question.within_s
        if within_s is None:
            within_s = DEFAULT_S[self._is_virtual]
        self._budget = Budget(within_s)
        host_count = len(site.inputs.snapshots)
        self._lab = TrialLab(self._backend, host_count, self._budget)
        stack.enter_context(closing(self._lab))
        self.result: Investigation | None = None

    def run(self) -> None:
        """Try the imported switches, then stand-ins that snoop, a heavy load, and finally the hypotheses."""
        self._on_progress("restoring the hosts in a replica")
        result = self._restore_with_usable_switches()
        self._experiment(result)
        if _may_have_wrong_cabling(result):
            result = self._restore(has_switches=False)
            result.omitted_switches = (
                "they lose other traffic than the real ones, so the cabling may be wrong"
            )
            self._experiment(result)
        if not result.findings.is_faulty:
            self._try_snooping(result)
        if not result.findings.is_faulty and self._question.observed is not None:
            self._try_load(result)
        if not result.findings.daemon_fails and self._question.injects_faults:
            self._try_hypotheses(result)

    def _restore_with_usable_switches(self) -> Investigation:
        """Restore the site with its switches, or with stand-ins if a lab cannot run them."""
        try:
            return self._restore(has_switches=True)
        except NoReplicaError:
            raise
        except HarnessError as error:
            if not self._site.switches:
                raise
            result = self._restore(has_switches=False)
            first_line = str(error).splitlines()[0]
            result.omitted_switches = f"a lab cannot run them ({first_line})"
            return result

    def _restore(self, *, has_switches: bool, has_device: bool = True) -> Investigation:
        """Build a replica and store it as the result. Its quorum server works only if the real one does."""
        result = self._build_result(has_switches=has_switches, has_device=has_device)
        application = result.replica.application
        has_server = any(path.link == QUORUM_DEVICE_LINK for path in application.paths)
        observed = self._question.observed
        if not has_server or observed is None:
            return result
        only_replica_lacks_vote = not observed.lacks_device and not _nodes_reaching_server(result.trials)
        if only_replica_lacks_vote:
            # The archives do not show the network between the nodes and the server.
            return self._restore(has_switches=has_switches, has_device=False)
        if not observed.has_cluster_fault:
            return result

        symptom = in_replica(observed, application)
        connected_in_replica = _nodes_reaching_server(result.trials)
        # These nodes reach the server in the replica, but are known not to reach the real one.
        disconnected = [node for node in connected_in_replica if symptom.has_server.get(node) is False]
        if disconnected and symptom.lacks_server:
            # A server that works would give the replica a vote that the real cluster does not have.
            result = self._restore(has_switches=has_switches, has_device=False)
            disconnected = list(symptom.has_server)
        result.disconnected = tuple(sorted(disconnected))
        return result

    def _build_result(self, *, has_switches: bool, has_device: bool) -> Investigation:
        """Replace ``result`` with a new replica, without the state that the lab rejects, and return it."""
        replica = build_replica(
            self._site, self._question.find_application, has_switches=has_switches, has_device=has_device
        )
        trials = Trials(self._lab.run, replica, is_virtual=self._is_virtual)
        # The result is stored before the first trial, so that an interrupted investigation has one.
        self.result = Investigation(
            replica=replica, trials=trials, daemon=self._daemon(trials), backend=self._backend
        )
        if self._question.assumes_worst_cases:
            self.result.worst_cases = assume_worst_cases(replica)
        trials.restore()
        return self.result

    def _daemon(self, trials: Trials) -> Daemon:
        """Create the daemon for the application. The runs of corosync end together with the investigation."""
        application = trials.application
        if application.cluster is None:
            return OnlyProbes(trials) if trials.keepalived is None else Keepalived(trials)
        folder = Path(self._stack.enter_context(tempfile.TemporaryDirectory(prefix="mcast-replica-")))
        observed = self._question.observed
        if observed:
            observed = in_replica(observed, application)
        runs = ClusterRuns(
            replica=trials.replica,
            observed=observed,
            backend=self._backend,
            folder=folder,
            budget=self._budget,
        )
        self._stack.enter_context(closing(runs))
        return Corosync(trials, runs)

    def _experiment(self, result: Investigation) -> None:
        """Replace the findings of ``result`` with those of a new search for causes.

        If the installed corosync cannot run, the search starts again with the built-in cluster node.
        """
        # A replica with worst cases is only observed, because its rules are not the recorded ones.
        suspects = () if result.worst_cases else result.replica.suspects
        result.findings = Findings()
        search = CauseSearch(
            result.trials, result.daemon, suspects, findings=result.findings, on_progress=self._on_progress
        )
        try:
            search.run()
        except (StalledError, ScenarioError) as error:
            if not isinstance(result.daemon, Corosync) or not result.runs_real_daemon:
                raise
            if isinstance(error, ScenarioError):
                reason = f"cannot run in a lab with these files ({error.problems[0].message})"
            else:
                reason = "stopped virtual time by computing without a pause"
            result.daemon.runs.why_built_in = reason
            self._experiment(result)

    def _try_snooping(self, result: Investigation) -> None:
        """Repeat the experiments if the hosts lose multicast only on switches that snoop."""
        replica = result.replica
        replica.queriers = replica.network.querier_addresses()
        if replica.queriers and result.trials.lost((), replica.application.paths):
            self._experiment(result)
        else:
            replica.queriers = {}

    def _try_load(self, result: Investigation) -> None:
        """Repeat the experiments if a rate limit drops bursts. Keep the result if the cluster fails too."""
        if not isinstance(result.daemon, Corosync):
            return
        light_load_findings = result.findings
        light_load_fault = result.daemon.fault
        result.replica.is_busy = True
        if result.trials.lost((), result.replica.application.paths):
            self._experiment(result)
        if not result.findings.daemon_fails:
            result.replica.is_busy = False
            result.findings = light_load_findings
            result.daemon.fault = light_load_fault

    def _try_hypotheses(self, result: Investigation) -> None:
        """Inject faults into a cluster that is healthy in its recorded state."""
        daemon, question = result.daemon, self._question
        if isinstance(daemon, Corosync) and self._needs_hypotheses(daemon):
            result.injections.resets = tuple(result.findings.resets)
            result.injections.run(daemon.runs, question.suspected, question.hinted, self._on_progress)

    def _needs_hypotheses(self, daemon: Corosync) -> bool:
        """Return whether a fault lasts, and no node without an archive can contain it."""
        observed = daemon.runs.observed or Symptom()
        if daemon.runs.replica.application.stand_ins:
            return False
        has_current_fault = observed.has_cluster_fault and not observed.is_past
        return observed.is_stalled or has_current_fault


def _nodes_reaching_server(trials: Trials) -> set[str]:
    """Return the nodes whose probes reach the quorum server in the recorded state."""
    paths = trials.application.paths
    lost = trials.lost((), paths)
    server_paths = [path for path in paths if path.link == QUORUM_DEVICE_LINK]
    return {path.sender for path in server_paths if path not in lost}


def _may_have_wrong_cabling(result: Investigation) -> bool:
    """Return whether the imported switches lose traffic in a way that no setting and no evidence explains."""
    if not result.replica.network.imported:
        return False
    is_unexplained = bool(result.findings.lost) and not result.findings.heals
    matches_evidence = result.fault is not None and result.fault.is_compatible
    return is_unexplained and not matches_evidence

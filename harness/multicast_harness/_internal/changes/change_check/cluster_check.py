"""Check how a configuration change affects a corosync cluster's links, quorum and fencing."""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from functools import cached_property, partial

from multicast_harness._internal.analysis.verdicts import phrases
from multicast_harness._internal.assumptions import Assumption, AssumptionCode, AssumptionKind
from multicast_harness._internal.engine.batch.coordinator import Batch
from multicast_harness._internal.errors import ScenarioError
from multicast_harness._internal.ingest.configs.linux.cluster import clause_key
from multicast_harness._internal.ingest.draft.model import Draft
from multicast_harness._internal.net.protocols.totem.config import TOKEN_S
from multicast_harness._internal.plan.cluster_assumptions import short_consensus
from multicast_harness._internal.scenario.cluster_config.old_versions import OLD_TOKEN_MS
from multicast_harness._internal.site.cluster import ClusterConfig, Program, Transport
from multicast_harness._internal.site.corosync_keys import ChangeEffect, find_key
from multicast_harness._internal.testing.trial import fencing_section
from .blame import Culprit
from .cluster_trials import (
    ClusterResult,
    Failure,
    IdealNetwork,
    distinct_nodes,
    failures,
    imported_plan,
    isolations,
    link_numbers,
    measure_cluster,
    regression,
    switch_failures,
)
from .line_diff import SettingChange
from .site import Deployment

_MIN_PING_TIMEOUT_S = 1.0
_NOTABLE_S = 3.0
_LOAD = "shorter timers make the cluster sensitive to load on its nodes, which is not simulated"
_MIXED = (
    "nodes with the old and the new settings cannot form a ring, so a node can be fenced during the rollout; "
    "stop the HA services first"
)

IsRepaired = Callable[[Deployment], bool]


def change_effect(change: SettingChange) -> ChangeEffect:
    """Return the behaviour that a changed cluster setting affects. It is unknown unless the line is used."""
    key = find_key(*clause_key(change.setting.clause))
    if key is None or not change.setting.is_used:
        return ChangeEffect.UNKNOWN
    return key.change


@dataclass(frozen=True, slots=True, kw_only=True)
class ClusterComparison:
    """The effect of a configuration change on a corosync cluster.

    ``worse`` describes the regressions, and ``remarks`` the other results. ``doubt`` explains why the changed
    settings cannot be accepted although there is no regression. ``error`` explains why a simulation failed.
    ``new_link_fault`` describes an added link that does not work.
    """

    worse: tuple[str, ...] = ()
    remarks: tuple[str, ...] = ()
    doubt: str = ""
    remedy: str = ""
    """The step that removes the doubt, if accepting it is not advised."""
    error: str = ""
    new_link_fault: str = ""
    loses_only_paths: bool = False
    """Whether ``worse`` lists only links and votes without which the ring stays whole."""
    evaluated: frozenset[ChangeEffect] = frozenset()
    responsible: tuple[Culprit, ...] = ()
    assumptions: tuple[Assumption, ...] = ()

    @property
    def has_results(self) -> bool:
        """Whether the cluster was simulated, so that there is a regression or a remark to report."""
        return bool(self.worse or self.remarks)

    def covers(self, change: SettingChange) -> bool:
        """Return whether a changed line of corosync.conf is one of the simulated settings."""
        return change_effect(change) in self.evaluated


@dataclass(frozen=True, slots=True, kw_only=True)
class _FailureTrial:
    """The reaction of a cluster to one failure, with the old and with the new settings."""

    failure: Failure
    before: ClusterResult
    after: ClusterResult

    @property
    def problem(self) -> str:
        """The way in which the new settings do worse, or an empty string."""
        return regression(self.before, self.after, self.failure)

    def remarks(self) -> Iterator[str]:
        """Yield the results that are worth reporting although they are not regressions."""
        title, before, after = self.failure.title, self.before, self.after
        if self.problem:
            # Any other problem is a regression, for which the caller requests no remarks.
            yield f"warning: if {title} at the same moment, qnetd's lms may vote for both"
        has_other_pause = abs(after.longest_pause_s - before.longest_pause_s) > _NOTABLE_S
        if self._is_comparable and has_other_pause and not self._endangers_more_nodes:
            yield (
                f"if {title}, delivery pauses for {after.longest_pause_s:.0f} s "
                f"(today: {before.longest_pause_s:.0f} s); {after.summary}"
            )

    def doubts(self) -> Iterator[str]:
        """Yield the reasons why the new settings may cause fencing."""
        yield from _conflicts(self.after)
        if self._is_comparable and self._endangers_more_nodes:
            yield f"if {self.failure.title}, a node may be fenced: {self.after.summary}"

    @property
    def _is_comparable(self) -> bool:
        """Whether the cluster worked before the failure, so that pauses and fencing can be compared."""
        return not (self.failure.from_start or self.before.has_split_brain)

    @property
    def _endangers_more_nodes(self) -> bool:
        old_count = len(self.before.fenced) + len(self.before.at_risk)
        new_count = len(self.after.fenced) + len(self.after.at_risk)
        return new_count > old_count


@dataclass(frozen=True, kw_only=True)
class ClusterCheck:
    """Compares a cluster before and after a change.

    ``policy`` is the fencing policy, or an empty string. ``blame`` finds the changed lines whose reversal
    satisfies a condition. ``compares_links`` is false if the links are evaluated elsewhere.
    """

    today: Deployment
    planned: Deployment
    vlan: int | None
    policy: str
    batch: Batch
    blame: Callable[[IsRepaired], tuple[Culprit, ...]]
    compares_links: bool = True
    _simulated_sites: list[Deployment] = field(default_factory=list, init=False)

    def run(self) -> ClusterComparison | None:
        """Return the differences, or None unless there is a corosync.conf before and after the change."""
        old, new = self.today.cluster, self.planned.cluster
        if old is None or new is None:
            return None
        if old.program is not Program.COROSYNC or new.program is not Program.COROSYNC:
            return None
        has_new_packets = _packet_sizes(old) != _packet_sizes(new)
        has_new_behaviour = _behaviour(old) != _behaviour(new)
        comparison = ClusterComparison()
        try:
            has_other_paths = _has_other_paths(old) or _has_other_paths(new)
            if has_new_packets or (has_other_paths and self.compares_links):
                comparison = self._on_imported_network(old, new)
            if has_new_behaviour and not comparison.worse:
                comparison = self._with_failures(comparison, old, new)
        except ScenarioError as error:
            return ClusterComparison(error=f"the cluster cannot be simulated: {error.problems[0].message}")
        if not has_new_behaviour:
            # The cluster reacts to every failure as before, so no simulation is needed to verify that.
            comparison = replace(comparison, evaluated=comparison.evaluated | {ChangeEffect.FAILOVER})
        return replace(comparison, assumptions=self._assumptions())

    @cached_property
    def _fencing(self) -> Mapping[str, object]:
        """The ``fencing`` section of both versions, which is empty without a policy."""
        if not self.policy or self.today.cluster is None:
            return {}
        return fencing_section(self.policy, self.today.cluster.quorum.device_sync_timeout_s)

    @cached_property
    def _today_draft(self) -> Draft:
        return self.today.cluster_draft(self.vlan)

    def _draft(self, site: Deployment) -> Draft:
        return site.cluster_draft(self._today_draft.vlan, self._today_draft)

    def _assumptions(self) -> tuple[Assumption, ...]:
        """Return the assumptions of the imported network if it was simulated, except for the fencing policy.

        Only the guesses are included for the network before the change.
        """
        if not self._simulated_sites:
            return ()
        new_assumptions = self._draft(self.planned).assumptions
        old_guesses = [entry for entry in self._today_draft.assumptions if entry.kind is AssumptionKind.GUESS]
        assumptions = (*new_assumptions, *old_guesses)
        return tuple(entry for entry in assumptions if entry.code is not AssumptionCode.FENCING_POLICY)

    def _measure_imported(self, site: Deployment, step: Mapping[str, object] | None = None) -> ClusterResult:
        """Simulate a site on the imported network, and record for ``_assumptions`` that it was simulated."""
        assert site.cluster is not None
        self._simulated_sites.append(site)
        plan = imported_plan(self._draft(site), site.cluster, self._fencing, step)
        return self.batch.answer(measure_cluster, plan)

    def _failures(self, network: IdealNetwork, old: ClusterConfig, new: ClusterConfig) -> Iterator[Failure]:
        """Yield the failures to simulate.

        Isolated nodes and switch failures are included only if the quorum settings have changed.
        """
        no_failure = Failure(title="")
        nodes = distinct_nodes([network.plan(old, no_failure), network.plan(new, no_failure)])
        yield from failures(old, new, nodes)
        if _quorum_settings(old) != _quorum_settings(new):
            # With two nodes, an isolated node is the same case as the split in two halves.
            if len(network.nodes) > 2:
                yield from isolations(nodes)
            yield from switch_failures(self._draft(self.today), self._draft(self.planned))

    def _on_imported_network(self, old: ClusterConfig, new: ClusterConfig) -> ClusterComparison:
        """Compare the cluster's link states and votes on the imported network before and after the change."""
        if _is_same_cluster(old, new) and _is_same_network(self.today, self.planned):
            return ClusterComparison()
        before = self._measure_imported(self.today)
        after = self._measure_imported(self.planned)
        lost_paths = tuple(_lost_paths(before, after, new))
        if not lost_paths:
            return _comparison_without_loss(after, old, new)

        keeps_ring = after.is_whole and not regression(before, after)
        return ClusterComparison(
            worse=lost_paths,
            loses_only_paths=keeps_ring and _behaviour(old) == _behaviour(new),
            responsible=self.blame(partial(self._keeps_paths, before)),
        )

    def _keeps_paths(self, before: ClusterResult, site: Deployment) -> bool:
        """Return whether a partly reverted site keeps the quorum, links and votes of the old site."""
        if site.cluster is None:
            return False
        after = self._measure_imported(site)
        return not any(_lost_paths(before, after, site.cluster))

    def _with_failures(
        self, comparison: ClusterComparison, old: ClusterConfig, new: ClusterConfig
    ) -> ClusterComparison:
        """Extend a comparison with the reaction of the old and the new settings to each single failure."""
        nodes = tuple(node.name for node in self._today_draft.nodes)
        # Both versions run on the same nodes. A file without a node list suits any number of nodes.
        has_same_nodes = all(len(config.nodes) in {0, len(nodes)} for config in (old, new))
        if len(nodes) < 2 or not has_same_nodes:
            return comparison
        network = IdealNetwork(nodes=nodes, fencing=self._fencing)

        removed_links = set(link_numbers(old)) - set(link_numbers(new))
        trials = []
        for failure in tuple(self._failures(network, old, new)):
            if failure.cut_links and removed_links.issuperset(failure.cut_links):
                continue
            before = self._measure_failure(network, self.today, failure)
            after = self._measure_failure(network, self.planned, failure)
            trial = _FailureTrial(failure=failure, before=before, after=after)
            # With qnetd's lms algorithm, a problem at start-up is reported as a warning.
            is_warning = failure.from_start and _uses_last_man_standing(new)
            if trial.problem and not is_warning:
                worse = (f"if {failure.title}, {trial.problem}",)
                if removed_links and failure.cut_links == link_numbers(new):
                    # The user may accept a single link, so the other failures must still be compared.
                    comparison = replace(comparison, worse=worse, loses_only_paths=True)
                    continue
                return ClusterComparison(
                    worse=worse,
                    responsible=self.blame(partial(self._avoids_regression, network, before, failure)),
                )
            trials.append(trial)
        return self._with_passed_trials(comparison, trials, network, old, new)

    def _with_passed_trials(
        self,
        comparison: ClusterComparison,
        trials: Sequence[_FailureTrial],
        network: IdealNetwork,
        old: ClusterConfig,
        new: ClusterConfig,
    ) -> ClusterComparison:
        """Extend a comparison with the remarks and the first doubt, if no failure shows a regression."""
        remarks = list(comparison.remarks)
        doubts = []
        warning = short_consensus(new.token_s, new.times.consensus_s, len(network.nodes))
        if warning:
            remarks.append(f"warning: {warning}")
            has_new_timers = (old.token_s, old.consensus_s) != (new.token_s, new.consensus_s)
            if has_new_timers and not _has_usual_consensus(new):
                doubts.append(warning)
        for trial in trials:
            remarks += trial.remarks()
            doubts += trial.doubts()
        remarks.append(f"no further node loses quorum in any of {len(trials)} failure cases")
        doubts += self._rollout_doubts(network, old, new)

        evaluated = comparison.evaluated | {ChangeEffect.FAILOVER}
        if new.quorum.wait_for_all:
            evaluated |= {ChangeEffect.SHRINKING}
        doubt = doubts[0] if doubts else ""
        if doubt and 0 < (new.times.token_s or 0) < OLD_TOKEN_MS / 1000 and new.token_s < old.token_s:
            comparison = replace(comparison, remedy="keep the token timeout, which is in milliseconds")
        return replace(comparison, remarks=tuple(remarks), doubt=doubt, evaluated=evaluated)

    def _measure_failure(self, network: IdealNetwork, site: Deployment, failure: Failure) -> ClusterResult:
        """Simulate one failure. The failures of real switches need the imported network."""
        assert site.cluster is not None
        if failure.imported_step is not None:
            return self._measure_imported(site, failure.imported_step)
        return self.batch.answer(measure_cluster, network.plan(site.cluster, failure))

    def _avoids_regression(
        self, network: IdealNetwork, before: ClusterResult, failure: Failure, site: Deployment
    ) -> bool:
        """Return whether a partly reverted site handles a failure as well as the old site does."""
        if site.cluster is None:
            return False
        return not regression(before, self._measure_failure(network, site, failure), failure)

    def _rollout_doubts(self, network: IdealNetwork, old: ClusterConfig, new: ClusterConfig) -> list[str]:
        """Return the risks of the new settings that no single failure shows."""
        doubts = []
        has_same_links = link_numbers(old) == link_numbers(new) and old.transport is new.transport
        if has_same_links:
            # During the rollout, some nodes already run the new settings while others still run the old ones.
            mixed = self.batch.answer(measure_cluster, network.mixed_plan(old, new))
            if not mixed.is_whole:
                doubts.append(_MIXED)
        if _has_tighter_timers(old, new):
            doubts.append(_LOAD)
        return doubts


def _is_same_cluster(old: ClusterConfig, new: ClusterConfig) -> bool:
    """Return whether two configurations differ at most in ``config_version`` and the parser's remarks."""
    return replace(old, version=None, remarks=()) == replace(new, version=None, remarks=())


def _is_same_network(today: Deployment, planned: Deployment) -> bool:
    """Return whether two sites have the same switches, hosts and firewall rules."""
    old_hosts = [host.device for host in today.hosts]
    new_hosts = [host.device for host in planned.hosts]
    has_same_devices = today.devices == planned.devices and old_hosts == new_hosts
    return has_same_devices and today.evidence.rules == planned.evidence.rules


def _comparison_without_loss(
    after: ClusterResult, old: ClusterConfig, new: ClusterConfig
) -> ClusterComparison:
    """Describe a change that removes no path. A link or the quorum device may still be faulty."""
    faults = list(_faults(after, new))
    remarks = [f"{name} does not work for all nodes after the change" for name in faults]
    if not faults:
        remarks.append("all links and votes still work after the change")
    evaluated = set()
    # A new packet size is verified only if every link carried the cluster's traffic.
    if after.is_whole and not faults:
        evaluated.add(ChangeEffect.PACKET_SIZE)
    return ClusterComparison(
        new_link_fault=_new_link_fault(after, old, new),
        remarks=tuple(remarks),
        evaluated=frozenset(evaluated),
    )


def _new_link_fault(result: ClusterResult, old: ClusterConfig, new: ClusterConfig) -> str:
    """Describe the first added link that does not work, or return an empty string."""
    for number in _faulty_links(result, new):
        if number not in link_numbers(old):
            return f"the new link {number} does not connect all nodes"
    return ""


def _conflicts(result: ClusterResult) -> list[str]:
    """Return a doubt if SBD distrusts the quorum device. The input does not specify SBD's timeout."""
    if not result.fencing_conflict:
        return []
    return [f"unless its watchdog timeout has been raised, {result.fencing_conflict}"]


def _packet_sizes(config: ClusterConfig) -> object:
    return config.knet.mtu, config.knet.pmtud_interval_s


def _behaviour(config: ClusterConfig) -> object:
    """Return the settings that decide how a cluster reacts to a failure."""
    links = [replace(link, port=None) for link in config.knet.links]
    return config.times, config.knet.link_mode, links, _quorum_settings(config)


def _quorum_settings(config: ClusterConfig) -> object:
    """Return the settings that decide which part of a cluster has quorum."""
    votes = [node.votes for node in config.nodes]
    # Nodes with one vote are interchangeable, so only the names of the other nodes are compared.
    weighted_nodes = [node for node in config.nodes if node.votes != 1]
    weighted_names = [node.name or node.address for node in weighted_nodes]
    return config.quorum, config.two_node, config.expected_votes, votes, weighted_names


def _uses_last_man_standing(config: ClusterConfig) -> bool:
    return config.quorum.device is not None and config.quorum.device.algorithm == "lms"


def _has_other_paths(config: ClusterConfig) -> bool:
    """Return whether a cluster has a second link or a quorum device."""
    return len(link_numbers(config)) > 1 or config.quorum.device is not None


def _has_usual_consensus(config: ClusterConfig) -> bool:
    """Return whether the consensus timeout is short only because it disregards the token coefficient.

    According to corosync.conf(5), memberships become unstable if it is below the total token timeout.
    """
    if not config.token_ms:
        return False
    is_short = short_consensus(config.token_ms / 1000, config.consensus_s, len(config.nodes))
    return not is_short and config.consensus_s > config.token_s


def _has_tighter_timers(old: ClusterConfig, new: ClusterConfig) -> bool:
    """Return whether a timer falls below both its previous value and its usual value."""
    usual_consensus_s = 1.2 * new.token_s  # the default of corosync
    if new.token_s < min(old.token_s, TOKEN_S):
        return True
    if new.consensus_s < min(old.consensus_s, usual_consensus_s):
        return True
    return _shortest_ping_timeout_s(new) < min(_shortest_ping_timeout_s(old), _MIN_PING_TIMEOUT_S)


def _shortest_ping_timeout_s(config: ClusterConfig) -> float:
    timeouts_s = []
    for link in config.knet.links:
        if link.ping_timeout_s:
            timeouts_s.append(link.ping_timeout_s)
        else:
            # A link without its own timeout derives it from the token timeout.
            timeouts_s.append(config.token_s / link.pong_count)
    return min(timeouts_s)


def _lost_paths(before: ClusterResult, after: ClusterResult, new: ClusterConfig) -> Iterator[str]:
    """Yield a message for each loss of quorum, links or quorum device votes that a change causes."""
    if problem := regression(before, after):
        yield problem
        return
    ring_clause = ", although the ring stays whole" if after.is_whole else ""
    for number in link_numbers(new):
        pairs = _disconnected_pairs(before, after, number)
        if not pairs:
            continue
        node, peer = pairs[0]
        message = f"link {number} would be down between {node} and {peer}"
        if len(pairs) > 1:
            message += f" and for {phrases.count(len(pairs) - 1, 'other pair')}"
        yield message + ring_clause
    nodes_without_vote = [node for node in before.with_device if node not in after.with_device]
    if nodes_without_vote and new.quorum.device is not None:
        yield f"{phrases.listed(nodes_without_vote)} would lose the vote of the quorum device{ring_clause}"


def _disconnected_pairs(before: ClusterResult, after: ClusterResult, link: int) -> list[tuple[str, str]]:
    """Return the sorted pairs of nodes between which a link works only before the change."""
    # A node without any working link has left the cluster, which is not the fault of one link.
    present: set[str] = set()
    for node, peer, _ in after.links_up:
        present.update((node, peer))

    pairs = set()
    for node, peer, number in before.links_up:
        is_lost = number == link and (node, peer, number) not in after.links_up
        if is_lost and node in present and peer in present:
            pairs.add((min(node, peer), max(node, peer)))
    return sorted(pairs)


def _faults(result: ClusterResult, config: ClusterConfig) -> Iterator[str]:
    """Yield the name of each link or quorum device that is unavailable to at least one node."""
    for number in _faulty_links(result, config):
        yield f"link {number}"
    if config.quorum.device is not None and len(result.with_device) < len(config.nodes):
        yield "the quorum device"


def _faulty_links(result: ClusterResult, config: ClusterConfig) -> Iterator[int]:
    """Yield the numbers of the kronosnet links that do not connect every node to every other node."""
    if config.transport is not Transport.KNET:
        return
    node_count = len(config.nodes)
    needed_directions = node_count * (node_count - 1)
    working_directions = Counter(number for _, _, number in result.links_up)
    for number in link_numbers(config):
        if working_directions[number] < needed_directions:
            yield number

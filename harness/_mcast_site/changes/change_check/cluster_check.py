"""Check how a configuration change affects a corosync cluster's links, quorum and fencing."""

from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from functools import cached_property, partial

from _mcast.config.cluster import ClusterConfig, Program
from _mcast.config.corosync_keys import ChangeEffect, find_key
from _mcast.engine.batch.coordinator import Batch
from _mcast.errors import ScenarioError
from _mcast.net.protocols.totem.config import TOKEN_S
from _mcast.plan.cluster_assumptions import short_consensus
from _mcast.scenario.cluster_config.old_versions import OLD_TOKEN_MS
from _mcast.testing.trial import fencing_section
from _mcast.text import count
from _mcast_site.ingest.configs.linux.cluster import clause_key
from _mcast_site.model.devices import STANDARD_MTU
from .blame import Culprit
from .cluster_trials import (
    ClusterResult,
    Failure,
    IdealNetwork,
    distinct_nodes,
    failures,
    isolations,
    link_numbers,
    measure_cluster,
    regression,
)
from .line_diff import SettingChange
from .needs_check import NeedsCheck
from .switch_failures import SwitchFailure, switch_failures

_MIN_PING_TIMEOUT_S = 1.0
_NOTABLE_S = 3.0
_LOAD = "shorter timers make the cluster sensitive to load on its nodes, which is not simulated"
_MIXED = (
    "nodes with the old and the new settings cannot form a ring, so a node can be fenced during the rollout; "
    "stop the HA services first"
)

_UNTRACED = "the failures of the switches are not evaluated, because the input does not show the nodes' paths"

IsRepaired = Callable[[ClusterConfig], bool]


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
    ``new_link_fault`` explains why an added link cannot be accepted, unless the needs report that.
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
    satisfies a condition. ``needs`` holds the traced paths, if the input has a node list. ``reports_paths``
    is true if the report omits these needs, so that the comparison must describe a lost path.
    """

    old: ClusterConfig
    new: ClusterConfig
    nodes: tuple[str, ...]
    needs: NeedsCheck | None
    reports_paths: bool
    policy: str
    batch: Batch
    blame: Callable[[IsRepaired], tuple[Culprit, ...]]

    def run(self) -> ClusterComparison | None:
        """Return the differences, or None unless there is a corosync.conf before and after the change."""
        old, new = self.old, self.new
        if old.program is not Program.COROSYNC or new.program is not Program.COROSYNC:
            return None
        comparison = ClusterComparison()
        if _packet_sizes(old) != _packet_sizes(new) or _has_other_paths(old) or _has_other_paths(new):
            comparison = self._compare_paths()
        if _behaviour(old) == _behaviour(new):
            # The cluster reacts to every failure as before, so no simulation is needed to verify that.
            return replace(comparison, evaluated=comparison.evaluated | {ChangeEffect.FAILOVER})
        if comparison.worse:
            return comparison
        try:
            if 1 < len(old.nodes) < len(new.nodes):
                return self._with_growth(comparison)
            return self._with_failures(comparison)
        except ScenarioError as error:
            return ClusterComparison(error=f"the cluster cannot be simulated: {error.problems[0].message}")

    @cached_property
    def _fencing(self) -> Mapping[str, object]:
        """The ``fencing`` section of both versions, which is empty without a policy."""
        if not self.policy:
            return {}
        return fencing_section(self.policy, self.old.quorum.device_sync_timeout_s)

    def _failures(self, network: IdealNetwork) -> Iterator[Failure]:
        """Yield the failures to simulate.

        Isolated nodes are included only if the quorum settings have changed.
        """
        old, new = self.old, self.new
        no_failure = Failure(title="")
        nodes = distinct_nodes([network.plan(old, no_failure), network.plan(new, no_failure)])
        yield from failures(old, new, nodes)
        # With two nodes, an isolated node is the same case as the split in two halves.
        if _quorum_settings(old) != _quorum_settings(new) and len(network.nodes) > 2:
            yield from isolations(nodes)

    def _compare_paths(self) -> ClusterComparison:
        """Describe the links and the quorum device after the change, as the needs have traced them."""
        if self.needs is None:
            return ClusterComparison(new_link_fault="the new link is not evaluated without a node list")
        paths = self.needs.comparison.corosync_paths
        keeps_quorum = self.needs.comparison.keeps_quorum
        comparison = ClusterComparison()
        # A new packet size is verified only if every link carries the cluster's traffic.
        are_mtus_known = self.needs.new.has_all_node_files or (self.new.knet.mtu or 0) <= STANDARD_MTU
        if keeps_quorum and are_mtus_known and all(path.works for path in paths if path.after):
            comparison = replace(comparison, evaluated=frozenset({ChangeEffect.PACKET_SIZE}))
        if not self.reports_paths:
            return comparison
        worse = [path for path in paths if path.is_worse]
        lost = tuple(str(path) for path in worse if path.is_certain)
        if worse and not lost:
            return replace(comparison, error=str(worse[0]))
        has_same_behaviour = _behaviour(self.old) == _behaviour(self.new)
        return replace(comparison, worse=lost, loses_only_paths=keeps_quorum and has_same_behaviour)

    def _with_switch_failures(self, comparison: ClusterComparison) -> ClusterComparison:
        """Extend a comparison with the quorum after the failure of each switch and of each single link."""
        needs = self.needs
        if needs is None or not needs.old.switches:
            return comparison
        if not needs.traces_links and len(needs.old.switches) > 1:
            return replace(comparison, doubt=comparison.doubt or _UNTRACED)
        for failure in switch_failures(needs.old, needs.new):
            problem = failure.regression(needs.old, needs.new)
            if not problem:
                continue
            problem = f"if {failure.title}, {problem}"
            if any(cable.is_guess for card, cable in needs.old.cables.items() if card.host in self.nodes):
                return replace(comparison, doubt=f"{problem}, if the guessed cabling is correct")
            culprits = self.blame(partial(_survives_switch_failure, needs, failure))
            return ClusterComparison(worse=(problem,), responsible=culprits)
        return comparison

    def _with_growth(self, comparison: ClusterComparison) -> ClusterComparison:
        """Extend a comparison with the fencing after a crash, because the timers grow with the node list.

        The needs decide on the quorum of the larger cluster.
        """
        old, new = self.old, self.new
        if not self.policy or new.token_s + new.consensus_s <= old.token_s + old.consensus_s:
            return comparison
        after = self._measure_crash(new)
        if not after.fenced and not after.at_risk:
            return comparison
        before = self._measure_crash(old)
        case = f"if one of the {len(new.nodes)} nodes fails"
        timers = f"the token and consensus timeouts add up to {new.token_s + new.consensus_s:.0f} s"
        if after.fenced and not before.fenced:
            problem = f"{case}, {count(len(after.fenced), 'node')} would be fenced, because {timers}"
            return ClusterComparison(worse=(f"{problem}; lower token_coefficient",))
        if before.fenced or before.at_risk:
            return replace(comparison, remarks=(f"warning: {case}, {after.summary}",))
        return replace(comparison, error=f"{case}, others may be fenced, because {timers}: {after.summary}")

    def _measure_crash(self, config: ClusterConfig) -> ClusterResult:
        """Return the result of a crash of the last node in the node list of a configuration."""
        nodes = tuple(f"n{number}" for number in range(1, len(config.nodes) + 1))
        network = IdealNetwork(nodes=nodes, fencing=self._fencing)
        return self._measure_failure(network, config, Failure(title="", crash=nodes[-1]))

    def _with_failures(self, comparison: ClusterComparison) -> ClusterComparison:
        """Extend a comparison with the reaction of the old and the new settings to each single failure."""
        old, new, nodes = self.old, self.new, self.nodes
        # Both versions run on the same nodes. A file without a node list suits any number of nodes.
        has_same_nodes = all(len(config.nodes) in {0, len(nodes)} for config in (old, new))
        if len(nodes) < 2 or not has_same_nodes:
            return comparison
        network = IdealNetwork(nodes=nodes, fencing=self._fencing)

        removed_links = set(link_numbers(old)) - set(link_numbers(new))
        trials = []
        for failure in tuple(self._failures(network)):
            if failure.cut_links and removed_links.issuperset(failure.cut_links):
                continue
            before = self._measure_failure(network, old, failure)
            after = self._measure_failure(network, new, failure)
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
        comparison = self._with_passed_trials(comparison, trials, network)
        if _quorum_settings(old) == _quorum_settings(new):
            return comparison
        return self._with_switch_failures(comparison)

    def _with_passed_trials(
        self, comparison: ClusterComparison, trials: Sequence[_FailureTrial], network: IdealNetwork
    ) -> ClusterComparison:
        """Extend a comparison with the remarks and the first doubt, if no failure shows a regression."""
        old, new = self.old, self.new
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
        doubts += self._rollout_doubts(network)

        evaluated = comparison.evaluated | {ChangeEffect.FAILOVER}
        if new.quorum.wait_for_all:
            evaluated |= {ChangeEffect.SHRINKING}
        doubt = doubts[0] if doubts else ""
        if doubt and 0 < (new.times.token_s or 0) < OLD_TOKEN_MS / 1000 and new.token_s < old.token_s:
            comparison = replace(comparison, remedy="keep the token timeout, which is in milliseconds")
        return replace(comparison, remarks=tuple(remarks), doubt=doubt, evaluated=evaluated)

    def _measure_failure(
        self, network: IdealNetwork, config: ClusterConfig, failure: Failure
    ) -> ClusterResult:
        return self.batch.answer(measure_cluster, network.plan(config, failure))

    def _avoids_regression(
        self, network: IdealNetwork, before: ClusterResult, failure: Failure, config: ClusterConfig
    ) -> bool:
        """Return whether a partly reverted file handles a failure as well as the old file does."""
        return not regression(before, self._measure_failure(network, config, failure), failure)

    def _rollout_doubts(self, network: IdealNetwork) -> list[str]:
        """Return the risks of the new settings that no single failure shows."""
        old, new = self.old, self.new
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


def _survives_switch_failure(needs: NeedsCheck, failure: SwitchFailure, config: ClusterConfig) -> bool:
    """Return whether a partly reverted file handles the failure of a switch as well as the old file does."""
    configs = dict.fromkeys(needs.new.running, config)
    return not failure.regression(needs.old, replace(needs.new, files=configs, running=configs))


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

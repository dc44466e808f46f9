"""Find the settings that break a replica, and the narrowest changes that repair it."""

from collections import Counter
from collections.abc import Callable, Collection, Iterable, Sequence
from dataclasses import dataclass, field
from itertools import combinations, zip_longest

from _mcast.config.cluster import Transport
from _mcast.engine.netns.workloads.paths import Path
from _mcast.text import count
from .daemons import Daemon
from .kernel_state.model import DeviceChange, HostChange, StateClass, Suspect, changes_to
from .search import smallest_set, without_redundant
from .switch_suspects import edits_only
from .trials import Trials

_MAX_UNEXPLAINED_PAIRS = 3
"""The search by probes ends after it has failed to explain the loss between this many pairs of hosts."""
_MAX_SWITCH_PAIRS = 5
"""Pairs of changes to switches are tried among this many of the most likely changes."""


@dataclass(slots=True, kw_only=True)
class Findings:
    """The results of the experiments so far.

    ``lost`` and ``daemon_fails`` describe the replica as it was recorded. ``heals`` is True if resetting
    all causes leaves no fault. ``repairs`` has one change for each cause, and then for each latent setting.
    ``is_verified`` is True if the repairs healed the running replica, without side effects.
    ``doubts`` explains what failed when the repairs were tested.
    """

    lost: tuple[Path, ...] = ()
    daemon_fails: bool = False
    causes: list[Suspect] = field(default_factory=list)
    heals: bool = False
    heals_probes: bool = False
    """Whether all probes arrive after the resets, even if the daemon still fails."""
    latent: list[Suspect] = field(default_factory=list)
    """The settings that drop probes, but that do not make the daemon fail."""
    repairs: list[DeviceChange] = field(default_factory=list)
    is_verified: bool = False
    doubts: list[str] = field(default_factory=list)

    @property
    def is_faulty(self) -> bool:
        """Whether the probes or the daemon show a fault."""
        return bool(self.lost) or self.daemon_fails

    @property
    def is_explained(self) -> bool:
        """Whether there are causes, and their reset leaves no fault."""
        return bool(self.causes) and self.heals

    @property
    def culprits(self) -> list[Suspect]:
        """The causes and the latent settings, all of which a fix must correct."""
        return [*self.causes, *self.latent]

    @property
    def resets(self) -> list[HostChange]:
        """The resets of the culprits with their hosts."""
        return _resets(self.culprits)

    @property
    def corrections(self) -> list[tuple[Suspect, DeviceChange]]:
        """The settings that have a repair so far, each with its repair."""
        return list(zip(self.culprits, self.repairs, strict=False))

    @property
    def changes(self) -> list[HostChange]:
        """The repairs with their hosts."""
        return [(suspect.host, change) for suspect, change in self.corrections]


class CauseSearch:
    """Fills in ``findings`` step by step, so that an interrupted search still has a result."""

    def __init__(
        self,
        trials: Trials,
        daemon: Daemon,
        suspects: Sequence[Suspect],
        *,
        findings: Findings,
        on_progress: Callable[[str], None],
    ) -> None:
        self.findings = findings
        self._trials = trials
        self._daemon = daemon
        self._suspects = suspects
        self._on_progress = on_progress
        self._paths = trials.application.paths

    def run(self) -> None:
        """Search with probes, which are quick, and let the daemon confirm or correct the result."""
        self._probe_recorded_state()
        self._find_causes_with_probes()
        # Planning the repairs can add latent settings that matter only if another host sends first.
        # The daemon's run must leave those as recorded, so its resets are fixed before that step.
        resets_for_daemon = self.findings.resets
        self._plan_repairs()
        self._confirm_with_daemon(resets_for_daemon)

    def _probe_recorded_state(self) -> None:
        """Choose the first sender for the later trials, and store the paths that fail without any change."""
        self._trials.use_default_order()
        self._trials.first_sender = self._find_first_sender()
        lost = self._trials.lost((), self._paths)
        self.findings.lost = tuple(path for path in self._paths if path in lost)

    def _find_causes_with_probes(self) -> None:
        """Store the settings that drop probes as causes, or as latent if the real cluster survives them."""
        findings = self.findings
        still_lost = self._add_culprits_for_lost_paths(as_latent=False)
        findings.heals_probes = not still_lost
        findings.heals = findings.heals_probes
        self._set_aside_survived_causes()
        if findings.is_explained:
            self._add_equal_rules()

    def _plan_repairs(self) -> None:
        """Store the repairs with which the probes arrive, whichever host sends first."""
        if self.findings.is_explained and not self._trials.is_one_way:
            self._explain_other_orders()
        self.findings.repairs = self._repairs_for_probes()
        self._drop_covered_repairs()

    def _confirm_with_daemon(self, resets: Sequence[HostChange]) -> None:
        """Run the daemon, correct the causes if it fails, and test the repairs."""
        findings = self.findings
        self._on_progress(f"running {self._trials.application.name} in the replica")
        likely_fix = findings.changes if findings.is_explained else []
        findings.daemon_fails = self._daemon.fails(resets, findings.lost, likely_fix)
        if findings.daemon_fails:
            self._explain_daemon()
        if findings.is_explained:  # The previous step can have changed this.
            self._verify()

    @property
    def _first_senders(self) -> Sequence[str]:
        """The hosts to try as the first sender. In a large cluster, these include the affected nodes."""
        daemon_hosts = self._trials.application.daemon_hosts
        if daemon_hosts:
            return daemon_hosts
        return sorted({path.sender for path in self._paths})

    def _find_first_sender(self) -> str:
        """Return a host that must send first for a fault to appear, or an empty string if none must.

        NAT applies only to the first packet of a connection, and a host that cannot resolve its peers learns
        their addresses from their requests. Such faults are hidden if the peers send first.
        """
        if self._trials.lost((), self._paths):
            return ""
        for sender in self._first_senders:
            if self._trials.lost_if_first(sender, ()):
                return sender
        return ""

    def _set_aside_survived_causes(self) -> None:
        """Treat a setting as latent if it only drops probes on paths that work in the real cluster."""
        findings, trials = self.findings, self._trials
        survived = self._daemon.working.intersection(findings.lost)
        if not survived:
            return
        for cause in list(findings.causes):
            lost_anyway = trials.lost(findings.resets, self._paths)
            # A rule that several nodes have is one cause, even if some of the nodes survive it.
            equal_rules = [other for other in findings.culprits if other.rule == cause.rule]
            if cause.rule and len(equal_rules) > 1:
                continue
            lost_through_cause = trials.lost(self._resets_except(cause), self._paths) - lost_anyway
            if lost_through_cause.issubset(survived):
                findings.causes.remove(cause)
                findings.latent.append(cause)

    def _resets_except(self, unchanged: Suspect) -> list[HostChange]:
        return _resets(culprit for culprit in self.findings.culprits if culprit is not unchanged)

    def _add_equal_rules(self) -> None:
        """Add the rules that cause the same fault on other nodes, or in the other direction.

        If one direction is open, a stateful firewall accepts the other direction as its replies. A fix that
        relies on this is fragile, so each direction must work alone where the nodes have equal rules.
        If this adds any rule, all later trials probe each direction separately too.
        """
        findings, trials = self.findings, self._trials
        causing_rules = {cause.rule for cause in findings.causes if cause.rule}
        equal_rules = []
        for suspect in self._suspects:
            is_culprit = suspect in findings.culprits
            if suspect.rule in causing_rules and not is_culprit:
                equal_rules.append(suspect)

        def heals(tried: Sequence[Suspect]) -> bool:
            return not trials.lost(_resets([*findings.culprits, *tried]), self._paths)

        trials.is_one_way = True
        one_direction_fails = bool(equal_rules) and not heals(())
        if one_direction_fails and heals(equal_rules):
            findings.causes += without_redundant(equal_rules, heals)
        else:
            trials.is_one_way = False

    def _explain_other_orders(self) -> None:
        """Add the latent settings that drop probes only if a certain host sends first.

        All later trials try these hosts as the first sender too.
        """
        trials = self._trials
        resets = self.findings.resets
        lost_anyway = trials.lost(resets, self._paths)
        revealing_senders = []
        for sender in self._first_senders:
            further_losses = trials.lost_if_first(sender, resets) - lost_anyway
            if further_losses:
                revealing_senders.append(sender)
        if revealing_senders:
            trials.other_first_senders = revealing_senders
            self._add_culprits_for_lost_paths(as_latent=True)

    def _explain_daemon(self) -> None:
        """Add the causes that only affect the daemon. Those that only affect the probes become latent."""
        findings = self.findings
        is_repaired = findings.is_explained and self._is_working_fix(findings.changes)
        findings.heals = False  # This remains the result if the search fails or is interrupted.
        causes = self._narrow_down_daemon_causes(findings.causes, is_repaired=is_repaired)
        if causes is None:
            return
        if causes != findings.causes:
            self._replace_causes(causes)
        findings.heals = True

    def _narrow_down_daemon_causes(
        self, probe_causes: list[Suspect], *, is_repaired: bool
    ) -> list[Suspect] | None:
        """Return the settings whose reset heals the daemon, or None if the search finds none.

        ``is_repaired`` is true if the repairs for the ``probe_causes`` are known to heal the daemon.
        """
        probe_causes_suffice = is_repaired
        if probe_causes and not is_repaired:
            probe_causes_suffice = self._heals_daemon(probe_causes)
        if probe_causes_suffice:
            cluster = self._trials.application.cluster
            if cluster is not None and cluster.transport is Transport.KNET:
                # Kronosnet needs all of its paths, so each cause of lost probes also takes a link down.
                return probe_causes
            return without_redundant(probe_causes, self._heals_daemon)
        further_causes = self._find_daemon_causes(probe_causes)
        if further_causes is None:
            return None
        return without_redundant(probe_causes + further_causes, self._heals_daemon)

    def _find_daemon_causes(self, probe_causes: Sequence[Suspect]) -> list[Suspect] | None:
        """Return the further settings whose reset heals the daemon, or None if the search finds none."""
        ranked = self._ranked(self._trials.hosts)
        suspects = [suspect for suspect in ranked if suspect not in probe_causes]
        # Probes do not read the daemon's files, so these files are now the most likely cause and come first.
        suspects.sort(key=lambda suspect: suspect.state_class is not StateClass.FILE)

        def heals(tried: Sequence[Suspect]) -> bool:
            return self._heals_daemon([*probe_causes, *tried])

        return self._search(suspects, heals, self._paths)

    def _replace_causes(self, causes: Sequence[Suspect]) -> None:
        """Adopt the causes that the daemon has shown, keep the other settings as latent, and repair all."""
        findings = self.findings
        probe_causes = findings.causes
        # The load of a replica is assumed, so a queue that only fails under it is not a second cause.
        latent_queues = []
        has_probe_cause = any(cause in probe_causes for cause in causes)
        if has_probe_cause:
            added = [cause for cause in causes if cause not in probe_causes]
            latent_queues = [cause for cause in added if cause.state_class is StateClass.QUEUE]
        harmless_to_daemon = [suspect for suspect in findings.culprits if suspect not in causes]
        findings.latent = harmless_to_daemon + latent_queues
        findings.causes = [cause for cause in causes if cause not in latent_queues]
        findings.repairs = []  # The old repairs must not be reported if the next step is interrupted.
        findings.repairs = self._repairs_for_probes()

    def _repairs_for_probes(self) -> list[DeviceChange]:
        """Choose the narrowest repairs. Prefer those that leave all other traffic as it is."""
        culprits, trials = self.findings.culprits, self._trials
        still_lost = trials.lost(_resets(culprits), self._paths)

        def works(tried: Sequence[HostChange]) -> bool:
            return trials.lost(tried, self._paths).issubset(still_lost)

        def works_without_side_effects(tried: Sequence[HostChange]) -> bool:
            return works(tried) and not trials.side_effects(tried)

        # Side effects need further trials, so they guide the choice only if the first choice has any.
        repairs = self._narrowest(works, fallbacks=[culprit.reset for culprit in culprits])
        changes = [(culprit.host, repair) for culprit, repair in zip(culprits, repairs, strict=True)]
        if changes and trials.side_effects(changes):
            return self._narrowest(works_without_side_effects, fallbacks=repairs)
        return repairs

    def _verify(self) -> None:
        """Test the repairs and their undo commands. Choose wider repairs if the daemon needs them."""
        findings = self.findings
        if not self._is_working_fix(findings.changes):
            findings.repairs = self._narrowest(self._is_working_fix, fallbacks=findings.repairs)
        findings.doubts += self._test_fix(findings.changes)
        findings.doubts += self._describe_remaining_loss()
        findings.doubts += self._describe_side_effects()
        findings.is_verified = not self._lacks_repair() and not findings.doubts
        self._check_undo()

    def _lacks_repair(self) -> bool:
        """Return whether the search has found no change for a firewall rule that the user can apply."""
        for suspect, change in self.findings.corrections:
            # The reset of a firewall rule only edits the replica's document.
            if suspect.state_class is StateClass.FIREWALL and change is suspect.reset:
                return True
        return False

    def _describe_remaining_loss(self) -> list[str]:
        """Return a doubt if the repairs leave a path broken, and otherwise an empty list."""
        still_lost = self._trials.lost(self.findings.changes, self._paths)
        path = self._first_path_in(still_lost)
        if path is None:
            return []
        return [f"after these commands, the replica still loses probes from {path.sender} to {path.receiver}"]

    def _describe_side_effects(self) -> list[str]:
        """Return a doubt if the repairs affect other traffic, and otherwise an empty list."""
        effects = self._trials.side_effects(self.findings.changes)
        if not effects:
            return []
        more = f", and {len(effects) - 1} more such effects" if len(effects) > 1 else ""
        return [f"this fix also affects other traffic: {effects[0]}{more}"]

    def _first_path_in(self, paths: Collection[Path]) -> Path | None:
        """Return the first of some paths in the application's order, which is the same in every run."""
        for path in self._paths:
            if path in paths:
                return path
        return None

    def _drop_covered_repairs(self) -> None:
        """Remove the settings that other repairs already bypass, such as a later rule of the same chain."""
        findings = self.findings
        # Start at the end, so that a removal does not change the remaining indexes.
        for index, suspect in reversed(list(enumerate(findings.culprits))):
            if suspect in findings.causes:
                # A cause remains a cause even if the repair of a latent setting bypasses it.
                repairs_of_causes = findings.changes[: len(findings.causes)]
                if self._is_covered(index, suspect.host, repairs_of_causes):
                    findings.causes.remove(suspect)
                    del findings.repairs[index]
            elif self._is_covered(index, suspect.host, findings.changes):
                findings.latent.remove(suspect)
                del findings.repairs[index]

    def _is_covered(self, index: int, host: str, changes: list[HostChange]) -> bool:
        """Return whether the other changes to a host make its change at ``index`` unnecessary."""
        other_changes = changes[:index] + changes[index + 1 :]
        if not changes_to(host, other_changes):
            return False
        lost_without_change = self._trials.lost(other_changes, self._paths)
        lost_with_change = self._trials.lost(changes, self._paths)
        return lost_without_change.issubset(lost_with_change)

    def _add_culprits_for_lost_paths(self, *, as_latent: bool) -> frozenset[Path]:
        """Add the settings that drop probes to the causes in ``findings``, or to its latent settings.

        Return the paths that are still lost.
        """
        findings = self.findings
        target_list = findings.latent if as_latent else findings.causes
        other_culprits = [culprit for culprit in findings.culprits if culprit not in target_list]
        still_lost = self._heal_pair_by_pair(target_list)

        def heals_as_much(tried: Sequence[Suspect]) -> bool:
            resets = _resets([*other_culprits, *tried])
            return self._trials.lost(resets, self._paths).issubset(still_lost)

        # The reset for a later pair can make that for an earlier pair unnecessary.
        target_list[:] = without_redundant(target_list, heals_as_much)
        return still_lost

    def _heal_pair_by_pair(self, target_list: list[Suspect]) -> frozenset[Path]:
        """Add the culprits for one pair of hosts at a time to a list in ``findings``.

        Return the paths that are still lost.
        """
        findings, trials = self.findings, self._trials
        unexplained_paths: set[Path] = set()
        unexplained_pairs = 0
        still_lost = trials.lost(findings.resets, self._paths)
        while unexplained_pairs < _MAX_UNEXPLAINED_PAIRS:
            lost_path = self._first_path_in(still_lost - unexplained_paths)
            if lost_path is None:
                break
            pair = {lost_path.sender, lost_path.receiver}
            paths = self._paths_between(pair, lost_path.link)
            new_culprits = self._heal_pair(paths, pair)
            if new_culprits is None:
                unexplained_pairs += 1
                unexplained_paths.update(paths)
            else:
                target_list.extend(new_culprits)
            still_lost = trials.lost(findings.resets, self._paths)
        return still_lost

    def _paths_between(self, pair: set[str], link: int) -> list[Path]:
        """Return the paths between two hosts on one link, in both directions."""
        return [path for path in self._paths if path.link == link and {path.sender, path.receiver} == pair]

    def _heal_pair(self, paths: Sequence[Path], pair: set[str]) -> list[Suspect] | None:
        """Return the further settings whose reset heals the paths between two hosts, or None.

        A replica of only that pair is quicker, and is used unless the loss depends on a third host.
        """
        all_hosts = set(self._trials.hosts)
        for hosts in (pair, all_hosts):
            shows_loss = self._trials.lost(self.findings.resets, paths, hosts)
            if not shows_loss:
                continue
            settings = self._heal_paths(paths, hosts)
            if settings is not None:
                return settings
        return None

    def _heal_paths(self, paths: Sequence[Path], hosts: set[str]) -> list[Suspect] | None:
        """Search the suspects of some hosts for those that drop the probes on some paths."""
        culprits = self.findings.culprits
        ranked = self._ranked({*hosts, *self._trials.replica.helpers})
        untested = [suspect for suspect in ranked if suspect not in culprits]
        # Probes do not read files.
        suspects = [suspect for suspect in untested if suspect.state_class is not StateClass.FILE]

        def heals(tried: Sequence[Suspect]) -> bool:
            self._on_progress(
                f"probing {paths[0].sender} and {paths[0].receiver} in the replica, with {len(tried)} of "
                f"{count(len(suspects), 'setting')} reset"
            )
            return not self._trials.lost(_resets([*culprits, *tried]), paths, hosts)

        return self._search(suspects, heals, paths)

    def _search(
        self, suspects: Sequence[Suspect], heals: Callable[[Sequence[Suspect]], bool], paths: Sequence[Path]
    ) -> list[Suspect] | None:
        """Return a smallest set that heals, among some suspects or else among those of the switches."""
        if on_hosts := smallest_set(suspects, heals):
            return on_hosts
        if on_switches := self._heal_on_switches(heals, paths):
            return on_switches
        # The search among groups of suspects is slow and rarely needed, so it comes last.
        return smallest_set(suspects, heals, lambda suspect: (suspect.host, suspect.state_class))

    def _heal_on_switches(
        self, heals: Callable[[Sequence[Suspect]], bool], paths: Sequence[Path]
    ) -> list[Suspect] | None:
        """Try the changes to the switches singly and in pairs, because many of them exclude each other."""
        culprits = self.findings.culprits
        unrelated_ports = self._trials.replica.network.ports_without(paths)
        suspects = []
        for suspect in self._suspects:
            is_untested = suspect.state_class is StateClass.SWITCH and suspect not in culprits
            if is_untested and not edits_only(suspect, unrelated_ports):
                suspects.append(suspect)
        for suspect in suspects:
            if heals([suspect]):
                return [suspect]
        for pair in combinations(suspects[:_MAX_SWITCH_PAIRS], 2):
            if heals(pair):
                return list(pair)
        return None

    def _ranked(self, hosts: Iterable[str]) -> list[Suspect]:
        """Interleave the suspects of some hosts, starting with the host that is part of most lost paths."""
        losses: Counter[str] = Counter()
        for path in self.findings.lost:
            losses.update((path.sender, path.receiver))
        ordered_hosts = sorted(hosts, key=lambda host: (-losses[host], host))
        by_host: dict[str, list[Suspect]] = {host: [] for host in ordered_hosts}
        for suspect in self._suspects:
            if suspect.host in by_host:
                by_host[suspect.host].append(suspect)
        # The most likely suspect of every host precedes the second suspect of any host.
        ranked = []
        for same_rank in zip_longest(*by_host.values()):  # None fills in for a host with fewer suspects.
            ranked += [suspect for suspect in same_rank if suspect is not None]
        return ranked

    def _heals_daemon(self, suspects: Sequence[Suspect]) -> bool:
        name = self._trials.application.name
        self._on_progress(f"running {name} in the replica, with {count(len(suspects), 'setting')} reset")
        return self._daemon.heals(_resets(suspects))

    def _test_fix(self, changes: Sequence[HostChange]) -> list[str]:
        """Apply some changes to the broken application, and describe what still fails."""
        self._on_progress("testing the fix in the replica")
        return self._daemon.test_fix(changes)

    def _is_working_fix(self, changes: Sequence[HostChange]) -> bool:
        problems = self._test_fix(changes)
        return not problems

    def _narrowest(
        self, works: Callable[[Sequence[HostChange]], bool], fallbacks: Sequence[DeviceChange]
    ) -> list[DeviceChange]:
        """Choose the first repair of each setting that works while the later settings are reset.

        A setting without a working repair gets its entry in ``fallbacks``.
        """
        culprits = self.findings.culprits
        chosen_repairs = list(fallbacks)
        # The trials start from the resets. Each repair that works replaces its reset in the later trials.
        baseline = _resets(culprits)
        # A repair that fails for a firewall rule also fails for an equal rule, so it is skipped there.
        first_working_by_rule: dict[str, int] = {}
        for culprit_index, culprit in enumerate(culprits):
            if culprit.repairs is None:
                continue
            candidates = culprit.repairs(self._affected_paths(culprit))
            first_untried = first_working_by_rule.get(culprit.rule, 0)
            for repair_index in range(first_untried, len(candidates)):
                repair = candidates[repair_index]
                tried = list(baseline)
                tried[culprit_index] = (culprit.host, repair)
                if works(tried):
                    baseline = tried
                    chosen_repairs[culprit_index] = repair
                    if culprit.rule:
                        first_working_by_rule[culprit.rule] = repair_index
                    break
        return chosen_repairs

    def _affected_paths(self, cause: Suspect) -> list[Path]:
        """Return the paths of a cause's host, on the links that the cause disrupts, or else on all links."""
        host_paths = [path for path in self._paths if cause.host in {path.sender, path.receiver}]
        if not host_paths:  # The host, such as a hypervisor, can only forward the traffic.
            host_paths = list(self._paths)
        links = {path.link for path in host_paths}
        if len(links) == 1:
            return host_paths
        lost = self._trials.lost(self._resets_except(cause), self._paths)
        disrupted_links = {path.link for path in lost}
        on_disrupted_links = [path for path in host_paths if path.link in disrupted_links]
        return on_disrupted_links or host_paths

    def _check_undo(self) -> None:
        """Record a doubt unless the undo commands succeed and bring back the original loss."""
        findings = self.findings
        if not any(change.undo for change in findings.repairs):
            return
        result = self._trials.apply_and_undo(findings.changes, self._paths)
        new_errors = [error for error in result.stage_errors if error not in findings.doubts]
        findings.doubts += new_errors
        if findings.lost and not result.lost:
            findings.doubts.append("in the replica, the undo commands did not restore the original state")


def _resets(suspects: Iterable[Suspect]) -> list[HostChange]:
    return [(suspect.host, suspect.reset) for suspect in suspects]

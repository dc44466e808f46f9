"""Check a configuration change before rollout.

Every changed line is either evaluated, known to be irrelevant, or reported as unverified.
"""

from collections.abc import Callable, Iterator, Sequence
from dataclasses import replace
from functools import cached_property, partial
from ipaddress import IPv6Address

from _mcast.analysis.verdicts.model import FencingState
from _mcast.assumptions import Assumption, AssumptionCode, AssumptionTopic
from _mcast.engine.batch.coordinator import Batch
from _mcast.errors import ScenarioError
from _mcast.plan.fencing_assumptions import DERIVED
from _mcast_site.ingest.draft.hosts.uplinks import is_host
from _mcast_site.ingest.draft.measured_profiles import stated_values
from _mcast_site.ingest.file_parser import InputFile
from _mcast_site.ingest.host_systems import guess_policy
from _mcast_site.ingest.load import Site
from _mcast_site.model.neighbours import discover_links
from _mcast_site.model.port_vlans import DEFAULT_VLAN
from ..needs.workload import unicast_transport
from .blame import Blame, Culprit
from .check_result import CheckResult
from .cluster_check import ClusterCheck, ClusterComparison, IsRepaired
from .cluster_needs.findings import CheckedChange, run_checks
from .cluster_needs.known_paths import further_link_ports, with_known_paths
from .cluster_needs.lost_paths import blame_lost_paths
from .cluster_needs.old_token import fencing_doubts, may_have_old_token
from .cluster_needs.replaced_cards import replaced_cards
from .cluster_needs.responsible_lines import ResponsibleLines, mark_indirect_faults
from .cluster_needs.switch_guards import guard_rejections
from .comparison import GUESSED_HOSTS, NetworkComparison, compare
from .config_version import StaleVersion, stale_versions
from .hosts import cluster_lines
from .hosts.boot_doubts import with_boot_doubts
from .hosts.changes import host_findings
from .hosts.firewall_lines import firewall_findings
from .hosts.ignored_bridges import ignored_bridge_findings
from .ignored_changes import ignored_change_notes
from .inputs.snapshot_files import input_findings, pasted_copies
from .inventory import Inventory
from .line_diff import EndangeredNeed, SettingChange, Unverified
from .losses import ConnectivityLoss, Finding
from .matched_lags import MatchedLags, find_matched_lags
from .needs_check import CheckScope, NeedOptions, NeedsCheck, check_needs
from .network_assumptions import assumptions_among, draft_in_vlan, network_assumptions, vary_vendor_defaults
from .network_models import SimulatedNetwork
from .networks import Networks
from .pairing import pair_devices, with_current_cards
from .rejections import (
    Rejection,
    cluster_rejections,
    firewalld_rejections,
    line_rejections,
    netplan_rejections,
)
from .simulation_limits import find_obstacles, has_real_workload, why_inconclusive
from .site import Deployment, current_site, planned_site, switch_pairs
from .switches.comparison import SwitchComparison
from .switches.lag_count import lag_count_rejections
from .switches.link_aggregation import minimum_links_rejections
from .switches.multicast_settings import is_multicast_change
from .switches.platform_guess import without_platform_guesses
from .uncertain_failures import default_behind_failure
from .unchecked_addresses import address_doubts
from .unknown_switch import compare_on_unknown_switch, flooding_assumptions
from .unverified_lines import one_per_line, responsible_places, unverified_files, unverified_settings

_MAX_SIMULATIONS = 20
"""The limit on the partly reverted configurations that are simulated to find the responsible lines."""


class ChangeCheck:
    """Compares the configuration files from before and after a change.

    ``vlan`` restricts the check to one VLAN. ``fencing`` names the cluster's fencing policy or is "none", and
    is guessed by default. ``alternatives`` limits the combinations of unverified vendor defaults that are
    simulated, and all networks share this limit. The methods may raise HarnessError.
    """

    def __init__(
        self,
        before: Site,
        after: Site,
        vlan: int | None = None,
        fencing: str | None = None,
        alternatives: int = 0,
        needs: NeedOptions | None = None,
    ) -> None:
        self._before, self._after = before, after
        old, new = before.files, after.files
        self._old, self._new = old, new
        self._vlan = vlan
        self._alternatives = alternatives
        self._pairing = without_platform_guesses(pair_devices(old, new))
        self._switches = switch_pairs(self._pairing.devices)
        self._hosts = [pair for pair in self._pairing.devices if not pair.old.platform.profile]
        self._today = current_site(self._pairing.devices, before, new)
        self._blame = Blame(old, new)
        self._policy, self._policy_guess = guess_policy(before)
        if fencing is not None:
            self._policy = "" if fencing == "none" else fencing
            self._policy_guess = ()
        self._clusters = [file.cluster for file in (*old, *new) if file.cluster is not None]
        self._unicast_transport = unicast_transport(self._clusters)
        self._options = needs or NeedOptions()
        self._check_needs = partial(check_needs, before, fencing=fencing, options=self._options)
        self.needs = self._traced if vlan is None else None
        if self.needs is not None:
            self._today = replace(self._today, flooded_vlans=self.needs.old.setting.flooded_vlans)

    @cached_property
    def _traced(self) -> NeedsCheck | None:
        """The needs of the cluster. If one VLAN is selected, only their corosync paths are used."""
        return self._check_needs(self._after)

    def has_vlan(self, vlan: int) -> bool:
        """Whether any switch mentions a VLAN, before or after the change."""
        for pair in self._switches.values():
            for device in (pair.old.device, pair.new.device):
                if vlan in device.named or vlan in device.vlans:
                    return True
        return vlan == DEFAULT_VLAN

    @cached_property
    def networks(self) -> tuple[SimulatedNetwork, ...]:
        """The networks that the change affects. They are simulated, unless the needs decide them."""
        if CheckScope.END_STATE not in self._options.scope:
            return ()
        # On an invented network, only the hosts' firewalls and snooping settings can cause a real loss.
        has_rules = any(old or new for old, new in self._pairing.firewalls)
        if self._is_invented and not has_rules and not self._host_snooping_changes():
            return ()

        groups = [group for group in self._networks.changed_vlans if self._is_selected(group.vlans)]
        simulations: list[SimulatedNetwork] = []
        for network in (*self._cluster_networks(), *self._networks.others(groups)):
            has_ipv6_cluster = network.is_cluster and self._is_ipv6_cluster
            for simulation in network.simulations(has_ipv6_cluster=has_ipv6_cluster):
                configured = replace(
                    simulation,
                    evaluates_connectivity=self._is_decisive(network),
                    simulates_transition=CheckScope.ORDER in self._options.scope,
                )
                simulations.append(configured)
        return tuple(simulations)

    def _cluster_networks(self) -> Iterator[SimulatedNetwork]:
        """Yield the network of the first corosync link if it changes. Only the needs cover further links."""
        if self.needs is not None and self.needs.evaluates_node_list:
            return
        if self._is_selected([self._inventory.cluster_vlan]) and self._networks.cluster is not None:
            yield self._networks.cluster

    def _is_selected(self, vlans: Sequence[int]) -> bool:
        return self._vlan is None or self._vlan in vlans

    def _is_traced(self, network: SimulatedNetwork) -> bool:
        """Return whether the needs take the place of a network's simulation."""
        return network.is_cluster and self.needs is not None and self.needs.decides_links

    @property
    def _is_ipv6_cluster(self) -> bool:
        """Whether the cluster sends its messages to an IPv6 multicast group."""
        config = self._today.cluster
        return bool(config and config.transport.needs_multicast and isinstance(config.group, IPv6Address))

    @property
    def _is_invented(self) -> bool:
        """Whether the input contains only hosts. A simulation can then show loss, but approves no line."""
        return not (self._switches or self._today.cluster)

    def _is_decisive(self, network: SimulatedNetwork) -> bool:
        """Return whether the simulation of a network, rather than reachability, decides on connectivity."""
        if network.is_cluster and self._inventory.is_cabling_known:
            return True
        is_covered_by_reachability = self._switch_comparison.changed_vlans.issuperset(network.vlans)
        return not is_covered_by_reachability

    def run(self, campaign: Batch, on_progress: Callable[[int, str], None]) -> CheckResult:
        """Simulate the networks that a configuration change affects, and classify every changed line.

        ``on_progress`` is called with the number of networks finished so far and a description of the current
        step.
        """
        comparisons, inconclusive = self._compare_networks(campaign, on_progress)
        # Simulating corosync adds nothing if its network already loses traffic.
        cluster_loses_traffic = any(result.worse and result.network.is_cluster for result in comparisons)
        cluster_loses_traffic |= self.needs is not None and self.needs.cuts_off_node
        cluster = None if cluster_loses_traffic else self._check_cluster(campaign)

        findings = self._findings(comparisons, cluster)
        unverified = [finding for finding in findings if isinstance(finding, Unverified)]
        losses = [finding for finding in findings if isinstance(finding, ConnectivityLoss)]

        assumptions = assumptions_among(findings, comparisons, self._before, self._after)
        vendor_defaults, remarks_on_defaults = vary_vendor_defaults(
            comparisons, self._alternatives, self._cluster_traffic, campaign, on_progress
        )
        for switch in self._before.measured.values():
            assumptions += stated_values(switch)
        assumptions += vendor_defaults
        assumptions += network_assumptions(
            self.networks,
            self._inventory.cluster,
            self._pairing.devices,
            has_cluster_config=self._today.cluster is not None,
        )

        sites = self._before, self._after
        rejections = mark_indirect_faults((*self._rejections(), *line_rejections(findings)), *sites)
        needs = None if self.needs is None else self.needs.comparison
        has_culprits = losses or rejections or any(result.worse for result in comparisons)
        if self.needs is not None and CheckScope.END_STATE in self._options.scope and not has_culprits:
            needs = blame_lost_paths(self.needs, sites, self._check_needs, self._blame)
        responsible = responsible_places(comparisons, cluster, needs, rejections, self._new)
        result = CheckResult(
            comparisons=tuple(comparisons),
            rejections=rejections,
            unverified=one_per_line(unverified + inconclusive, excluded=responsible),
            assumptions=tuple(dict.fromkeys(assumptions)),
            skipped_vlans=self._skipped_vlans(),
            notes=tuple(self._notes(remarks_on_defaults)),
            needs=needs,
            losses=tuple(losses),
            deciding_default=default_behind_failure(
                self.needs, comparisons, campaign, require_healthy=self._options.require_healthy
            ),
            cluster=cluster if cluster is not None and cluster.has_results else None,
        )
        if self.needs is None or CheckScope.END_STATE not in self._options.scope:
            return result
        return ResponsibleLines(self.needs, sites, self._check_needs).add_to(result)

    def _notes(self, remarks_on_defaults: Sequence[str]) -> Iterator[str]:
        yield from ignored_change_notes(self._pairing.devices, (*self._old, *self._new))
        yield from self._switch_comparison.notes()
        yield from remarks_on_defaults
        if self._unicast_transport and self._networks.cluster:
            yield f"The cluster uses {self._unicast_transport}, so its nodes do not need multicast."
        if self.needs is not None:
            yield from self.needs.cabling_notes()
        if self.needs is not None and CheckScope.ORDER in self._options.scope:
            yield from self.needs.order_notes()

    def _compare_networks(
        self, campaign: Batch, on_progress: Callable[[int, str], None]
    ) -> tuple[list[NetworkComparison], list[Unverified]]:
        """Simulate each network. Also return the changes that the simulations fail to verify."""
        comparisons = []
        unverified: list[Unverified] = []
        for done, network in enumerate(self.networks):
            if self._is_traced(network):
                unverified += self._unverified_multicast(network, is_blind=False)
                continue
            vlan_label = f"VLAN {network.vlans[0]}"
            announce_step = partial(_announce, on_progress, done, vlan_label)
            try:
                comparison = self._compare(network, campaign, announce_step)
            except ScenarioError as error:
                reason = f"{vlan_label} cannot be simulated: {error.problems[0].message}"
                findings = self._report_unverified(reason)
                unverified += [replace(finding, is_model_limit=network.is_cluster) for finding in findings]
                continue
            if comparison.harms_only_guessed_hosts:
                unverified += self._report_unverified(f"{vlan_label} {GUESSED_HOSTS}", needs_input=True)
                continue
            comparisons.append(comparison)
            unverified += self._doubts(comparison, network)
            traffic = self._cluster_traffic(network)
            if traffic and self.needs and may_have_old_token(self._before, self.needs.old):
                unverified += fencing_doubts(comparison, traffic, self.needs.old, campaign)
        return comparisons, unverified

    def _doubts(self, comparison: NetworkComparison, network: SimulatedNetwork) -> Iterator[Unverified]:
        """Yield the changes that the simulation of a network fails to verify."""
        if comparison.snooping_risk:
            yield from self._report_unverified(comparison.snooping_risk, needs_input=True)
        if not comparison.worse:
            yield from self._unverified_multicast(network, is_blind=comparison.is_blind)

    def _unverified_multicast(self, network: SimulatedNetwork, *, is_blind: bool) -> Iterator[Unverified]:
        """Yield the changed multicast settings if a network without a regression does not verify them."""
        if not self._simulated_lines:
            return
        shares_queriers = self._networks.shares_queriers
        doubt = why_inconclusive(
            network,
            self._simulated_lines,
            self._inventory,
            is_blind=is_blind,
            shares_queriers=shares_queriers,
        )
        if doubt:
            reason = f"VLAN {network.vlans[0]} {doubt}"
            yield from self._report_unverified(reason, needs_input=bool(network.guessed_link))

    def _findings(
        self, comparisons: Sequence[NetworkComparison], cluster: ClusterComparison | None
    ) -> list[Finding]:
        """Collect the findings of all stages, and revise them with the needs of the cluster."""
        findings: list[Finding] = list(input_findings(self._before, self._after))
        findings += self._pairing.findings
        findings += self._unverified_lines(comparisons, cluster)
        findings += self._cluster_findings(comparisons, cluster)
        findings += self._obstructed_changes()
        findings += flooding_assumptions(comparisons, self._planned.hosts)
        for stale in self._stale_versions:
            if not stale.is_refused:
                findings.append(EndangeredNeed.instead_of(stale.finding, "raise config_version"))
        sites = self._before, self._after
        findings += ignored_bridge_findings(self._hosts, *sites, self.needs)
        if self.needs is None:
            findings += address_doubts(sites, self._hosts, self._vlan)
        else:
            findings = run_checks(
                CheckedChange(findings, self.needs, sites, self._hosts), self._options.scope
            )
        findings += pasted_copies(self._after)
        return list(
            with_boot_doubts(findings, *sites, self.needs, requires_healthy=self._options.require_healthy)
        )

    def _check_cluster(self, campaign: Batch) -> ClusterComparison | None:
        """Simulate corosync before and after the change, and find the lines that cause a regression."""
        if self._today.cluster is None or self._planned.cluster is None:
            return None

        def blame(is_repaired: IsRepaired) -> tuple[Culprit, ...]:
            def has_repaired_config(files: Sequence[InputFile]) -> bool:
                config = self._site_with(files).cluster
                return config is not None and is_repaired(config)

            return self._blame.find(has_repaired_config, lambda _file: True, _MAX_SIMULATIONS)

        return ClusterCheck(
            old=self._today.cluster,
            new=self._planned.cluster,
            nodes=tuple(node.name for node in self._inventory.cluster.nodes),
            needs=self._traced,
            reports_paths=self.needs is None,
            policy=self._policy,
            batch=campaign,
            blame=blame,
        ).run()

    def _cluster_findings(
        self, comparisons: Sequence[NetworkComparison], cluster: ClusterComparison | None
    ) -> Iterator[Unverified | Assumption]:
        """Yield the fencing outcomes that are uncertain, and the assumptions of all fencing outcomes."""
        source = self._cluster_file
        if cluster is not None and cluster.error:
            yield Unverified(file=source, reason=cluster.error)
        risks = [comparison.fencing for comparison in comparisons if comparison.fencing is not None]
        for risk in risks:
            if risk.state in {FencingState.POSSIBLE, FencingState.UNDECIDED}:
                yield from self._report_unverified(f"while the change is applied, {risk.text}")
        has_cluster_results = cluster is not None and cluster.has_results
        if self._policy and (risks or has_cluster_results):
            yield from self._policy_guess
            yield AssumptionCode.FENCING_TIMERS.assumption(file=source, reason=DERIVED)

    @property
    def _cluster_file(self) -> str:
        """The path of the new cluster configuration, or an empty string."""
        return next((str(file.path) for file in self._new if file.cluster is not None), "")

    def _compare(
        self, network: SimulatedNetwork, campaign: Batch, on_progress: Callable[[str], None]
    ) -> NetworkComparison:
        """Simulate a network before and after a configuration change.

        If the change causes a regression, also find the responsible configuration lines.
        """
        simulate = compare if self._switches else compare_on_unknown_switch
        comparison = simulate(network, campaign, on_progress, self._cluster_traffic(network))
        if not comparison.worse or comparison.harms_only_guessed_hosts:
            return comparison
        return replace(comparison, responsible=self._responsible_lines(comparison, campaign, on_progress))

    def _responsible_lines(
        self, comparison: NetworkComparison, campaign: Batch, on_progress: Callable[[str], None]
    ) -> tuple[Culprit, ...]:
        """Return the changed lines whose reversal removes the regression in a simulated network."""
        network = comparison.network
        switch_files: set[str] = set()
        for switch in network.today.draft.switches:
            if pair := self._switches.get(switch.name):
                switch_files.update((pair.old.coverage.source, pair.new.coverage.source))

        def is_involved(file: InputFile) -> bool:
            return not file.is_switch or str(file.path) in switch_files

        def is_repaired(files: Sequence[InputFile]) -> bool:
            on_progress("search for the responsible lines")
            model = self._networks.remodel(network, self._site_with(files))
            return comparison.is_repaired_by(model, campaign)

        return self._blame.find(is_repaired, is_involved, _MAX_SIMULATIONS)

    def _cluster_traffic(self, network: SimulatedNetwork) -> dict[str, object] | None:
        """Return a corosync traffic entry to test whether packet loss during the rollout causes fencing."""
        config = self._today.cluster
        if not network.is_cluster or config is None or not self._policy:
            return None
        if network.is_ipv6 != self._is_ipv6_cluster:
            return None
        if self.needs is not None:
            config = self.needs.old.config  # This has the default timeout of the installed release.
        return {
            "corosync": "all",
            "group": network.today.workload.group,
            "token": f"{round(config.token_s * 1000)}ms",
            "fencing": self._policy,
        }

    def _rejections(self) -> Iterator[Rejection]:
        if self._today.cluster:
            yield from cluster_rejections(self._before, self._after, self._stale_versions, self._blame)
        yield from firewalld_rejections(self._before, self._after)
        yield from netplan_rejections(self._before, self._after)
        yield from lag_count_rejections(self._switches.values())
        if self.needs is not None:
            yield from minimum_links_rejections(self._switches.values())
            yield from guard_rejections(self.needs)

    @cached_property
    def _stale_versions(self) -> tuple[StaleVersion, ...]:
        return tuple(stale_versions(self._old, self._new))

    # --- the networks ---------------------------------------------------------------------------------------

    @cached_property
    def _inventory(self) -> Inventory:
        site = self._today
        cluster_draft = site.draft(None)
        is_cluster_vlan_known = bool(cluster_draft.cluster) and not cluster_draft.is_vlan_guessed
        if self._vlan is not None and not is_cluster_vlan_known:
            cluster_draft = draft_in_vlan(site, self._vlan, detected=cluster_draft, source=self._cluster_file)
        addresses = {node.name: node.address for node in cluster_draft.nodes}
        inventory = Inventory(
            switches=site.switches,
            hosts=site.hosts,
            cables=discover_links(site.devices, site.evidence.neighbours, addresses),
            cluster=cluster_draft,
            config=site.cluster,
            cluster_uses_multicast=not self._unicast_transport,
            only_vlan=self._vlan,
        )
        return inventory if self.needs is None else with_known_paths(inventory, self.needs, self._after)

    @cached_property
    def _planned(self) -> Deployment:
        return self._site_with(self._new)

    def _site_with(self, files: Sequence[InputFile]) -> Deployment:
        pairing = self._pairing
        if files is not self._new:  # Some lines have been reverted.
            pairing = without_platform_guesses(pair_devices(self._old, files))
        links = (link.ends for link in self._inventory.cluster.links)
        site = planned_site(pairing.devices, self._old, files, links, self._after)
        return replace(site, flooded_vlans=self._today.flooded_vlans)

    @cached_property
    def _networks(self) -> Networks:
        link_ports = set() if self._traced is None else further_link_ports(self._traced.old)
        # The simulation shows whether the cluster's health relies on the unknown switch not snooping.
        uses_multicast = self.needs is not None and self.needs.uses_multicast
        includes_unchanged = self._options.require_healthy and not self._switches and uses_multicast
        return Networks(
            self._inventory,
            self._today,
            self._planned,
            link_ports=link_ports,
            includes_unchanged=includes_unchanged,
        )

    def _skipped_vlans(self) -> tuple[int, ...]:
        """Return the changed VLANs other than the selected VLAN."""
        if self._vlan is None:
            return ()
        changed = set(self._switch_comparison.affected_vlans)
        for group in self._networks.changed_vlans:
            changed.update(group.vlans)
        if self._networks.cluster is not None:
            changed.update(self._networks.cluster.vlans)
        return tuple(sorted(changed - {self._vlan}))

    # --- the lines ------------------------------------------------------------------------------------------

    @cached_property
    def _switch_comparison(self) -> SwitchComparison:
        return SwitchComparison(
            self._switches,
            self._planned,
            self._inventory,
            self._networks.planned_cluster,
            self._matched_lags.members,
        )

    @cached_property
    def _matched_lags(self) -> MatchedLags:
        return MatchedLags() if self.needs is None else find_matched_lags(self.needs.new)

    def _has_workload(self, comparisons: Sequence[NetworkComparison]) -> bool:
        """Return whether the cluster's real traffic was traced or simulated, and no loss could be masked."""
        network = next((network for network in self.networks if network.is_cluster), None)
        if network is None or not has_real_workload(network, self._inventory):
            return False
        if self.needs is not None and self._is_traced(network):
            return not self.needs.masks_regressions
        simulated = next((result for result in comparisons if result.network.is_cluster), None)
        return simulated is not None and not (simulated.is_blind or simulated.needs_flooding)

    def _unverified_lines(
        self, comparisons: Sequence[NetworkComparison], cluster: ClusterComparison | None
    ) -> Iterator[Unverified | Assumption | ConnectivityLoss]:
        inventory = self._inventory
        has_workload = self._has_workload(comparisons)
        yield from self._switch_comparison.findings(has_workload=has_workload)
        yield from self._switch_comparison.new_switch_findings(self._pairing.new_switches)
        sites = self._before, self._after
        yield from host_findings(
            self._pairing.devices,
            sites,
            inventory,
            has_workload=has_workload,
            cluster=cluster,
            matched_bonds=self._matched_lags.bonds,
            successors={} if self.needs is None else replaced_cards(self.needs.old, self.needs.new),
        )
        has_cluster = self._today.cluster is not None
        hosts = self._pairing.host_versions()
        for old_rules, new_rules in with_current_cards(self._pairing, self._before):
            yield from firewall_findings(
                old_rules, new_rules, has_cluster=has_cluster, clusters=self._clusters, hosts=hosts
            )

    @cached_property
    def _simulated_lines(self) -> tuple[SettingChange, ...]:
        """The changed multicast settings that the simulation evaluates.

        These changes are accepted only if the simulation is conclusive.
        """
        changes: list[SettingChange] = []
        for pair in self._switches.values():
            changes += filter(is_multicast_change, pair.changes)
        if not self._is_invented:
            changes += self._host_snooping_changes()
        return tuple(changes)

    def _host_snooping_changes(self) -> list[SettingChange]:
        changes: list[SettingChange] = []
        for pair in self._hosts:
            changes += filter(cluster_lines.is_snooping_change, pair.changes)
        return changes

    def _report_unverified(self, reason: str, *, needs_input: bool = False) -> list[Unverified]:
        """Report the changed multicast settings as unverified.

        If no multicast setting has changed, report the changed files instead.
        """
        if self._simulated_lines:
            return unverified_settings(self._simulated_lines, reason, needs_input=needs_input)
        return unverified_files(self._old, self._new, reason, needs_input=needs_input)

    def _obstructed_changes(self) -> list[Unverified]:
        """Report the changed multicast settings as unverified if an unmodelled feature could affect them."""
        host_files = {pair.new.coverage.source for pair in self._hosts if is_host(pair.new)}
        cluster, is_unicast = self._networks.planned_cluster, bool(self._unicast_transport)
        obstacles = find_obstacles(self.networks, cluster, host_files, is_unicast=is_unicast)
        if not obstacles or not self._simulated_lines:
            return []
        reason = f"the effect of this change depends on {obstacles[0]}"
        needs_input = any(entry.has_topic(AssumptionTopic.MULTICAST_CONTROL) for entry in obstacles)
        return self._report_unverified(reason, needs_input=needs_input)


def _announce(on_progress: Callable[[int, str], None], done: int, where: str, step: str) -> None:
    on_progress(done, f"{where}, {step}")

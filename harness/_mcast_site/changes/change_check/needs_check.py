"""Compare the needs of a cluster before and after a change, and check that the change has a safe order."""

from collections import Counter
from collections.abc import Callable, Collection, Hashable, Iterable, Iterator, Sequence
from dataclasses import dataclass, replace
from enum import Flag, auto
from functools import cached_property

from _mcast.assumptions import Assumption, AssumptionCode
from _mcast.errors import ArgumentError
from _mcast.text import join_names
from _mcast_site.ingest.load import Site
from ..needs.assessment import Assessment, NeedResult
from ..needs.balancing_bonds import balancing_assumptions
from ..needs.cablings.doubts import CablingDoubt, Evaluation, find_cabling_doubt
from ..needs.cablings.search import Alternative, Cablings
from ..needs.cablings.snooping import advice_for_working_site, question_about_flooding
from ..needs.catalogue import MEMBERSHIPS, QUORUM, QUORUM_DEVICE, list_needs
from ..needs.cluster_versions import NoClusterError, cluster_source
from ..needs.delivery import Health
from ..needs.end_state.guest_vlans import GUEST_VLANS
from ..needs.end_state.results import end_state_needs
from ..needs.filters.access_lists import with_new_denials
from ..needs.flows import NamedFlow
from ..needs.lost_multicast import with_lost_multicast
from ..needs.reloading import STALE_PING_TIMERS, needs_second_reload, reload_rejection
from ..needs.running_state import with_listed_interfaces
from ..needs.state import SiteState, cluster_nodes
from .blame import Culprit
from .cluster_needs.guessed_faults import GuessedFaults
from .cluster_needs.old_token import for_old_release, may_have_old_token, with_old_token
from .line_diff import REHEARSAL_REMEDY, Downtime, EndangeredNeed, Unverified


@dataclass(frozen=True, slots=True, kw_only=True)
class CablingQuestion(Unverified):
    """A question about unknown ports or a missing switch, on whose answer the verdict depends."""

    @classmethod
    def of(cls, doubt: CablingDoubt, source: str) -> CablingQuestion:
        """Return the finding for a doubt. It cites ``source``, which is the name of corosync.conf."""
        kind = _UnknownCard if doubt.leaves_known_port else cls
        return kind(file=source, reason=doubt.reason, remedy=doubt.remedy, code=doubt.code, needs_input=True)


class UncertainGuestVlans(Unverified):
    """A doubt about the need that every node carries the VLANs of the guests."""


class _UnknownCard(CablingQuestion, EndangeredNeed):
    """A question about a card that replaces a working one, which only the cabling can answer."""


@dataclass(frozen=True, slots=True, kw_only=True)
class OrderFindings:
    """The result of a search for an order of steps in which quorum holds."""

    unverified: tuple[Unverified, ...] = ()
    notes: tuple[str, ...] = ()
    has_interruptions: bool = False
    """Whether a step interrupts a link, so that the order may depend on the token timeout."""


OrderCheck = Callable[[SiteState, SiteState, str], OrderFindings]
"""Searches for a safe order, given the old state, the new state and the name of the new corosync.conf."""


class CheckScope(Flag):
    """The part of a change to which a check applies."""

    EVERY_STATE = auto()
    """NEW, and each intermediate state of a rollout."""
    END_STATE = auto()
    """Only NEW. An intermediate state may still contain old addresses, or lack redundancy."""
    ORDER = auto()
    """The start, the order of the steps, and the loss during them. A rehearsal tests these itself."""
    INSTALLATION = auto()
    """The files that the steps of a rehearsal must install. ``ALL`` omits it, as a check has no steps."""
    STATES = EVERY_STATE | END_STATE
    ALL = STATES | ORDER


@dataclass(frozen=True, slots=True, kw_only=True)
class NeedOptions:
    """The user's additions to the needs, and the needs to leave out.

    With ``require_healthy``, the result also depends on the parts of the site that do not change.
    ``lists_old_faults`` exempts the faults that OLD already has in the needs of the end state. It is for the
    listings of booted hosts, which also show the addresses and routes of their daemons.
    ``scope`` selects the checks. ``order_check`` searches for a safe order, and the rehearsal provides it.
    """

    flows: Sequence[NamedFlow] = ()
    ignored: Sequence[str] = ()
    require_healthy: bool = False
    lists_old_faults: bool = False
    scope: CheckScope = CheckScope.ALL
    order_check: OrderCheck | None = None


@dataclass(frozen=True, slots=True, kw_only=True)
class NeedChange:
    """One need before and after a change. A side is None if the need does not exist there.

    ``missing_input`` names the files that would settle the need, if a guess may be the only reason why it is
    broken. Reports then list the need as unknown.
    """

    before: NeedResult | None
    after: NeedResult | None
    missing_input: str = ""

    @property
    def latest(self) -> NeedResult:
        """The result after the change, or else before it."""
        result = self.after or self.before
        assert result is not None
        return result

    @property
    def is_worse(self) -> bool:
        """Whether the change impairs the need, or adds a need that is not met."""
        return self.after is not None and self.after.is_worse_than(self.before)

    @property
    def is_repaired(self) -> bool:
        """Whether the need is met only after the change."""
        if self.before is None or self.after is None:
            return False
        return self.before.health is not Health.HEALTHY and self.after.health is Health.HEALTHY

    @property
    def is_only_listed(self) -> bool:
        """Whether the state of the need cannot affect the verdict, even if the cluster must be healthy."""
        return self.latest.tolerates_old_faults and not self.is_worse

    @property
    def is_certain(self) -> bool:
        """Whether the state after the change depends neither on a guess nor on unknown input."""
        return self.latest.health is not Health.UNKNOWN and not self.latest.is_guess

    @property
    def is_faulty(self) -> bool:
        """Whether the need is degraded or broken after the change."""
        return self.after is not None and self.after.health in {Health.DEGRADED, Health.BROKEN}

    @property
    def works(self) -> bool:
        """Whether the need is certainly met after the change, possibly without its redundancy."""
        return self.after is not None and self.is_certain and self.after.health is not Health.BROKEN

    @property
    def reason(self) -> str:
        """The reason for the state after the change, which is empty if the need is healthy or gone."""
        reason = self.after.reason if self.after else ""
        if self.missing_input:
            return f"with the guessed network, {reason}; to settle this, add {self.missing_input}"
        return reason

    def _reported_health(self, result: NeedResult | None) -> str | None:
        if result is None:
            return None
        is_guess = self.missing_input and result.health is Health.BROKEN
        return Health.UNKNOWN.value if is_guess else result.health.value

    def __str__(self) -> str:
        before = self._reported_health(self.before) or "not needed"
        after = self._reported_health(self.after) or "not needed"
        states = after if before == after else f"{before} -> {after}"
        text = f"{self.latest.title}: {states}"
        return f"{text}: {self.reason}" if self.reason else text

    def as_data(self) -> dict[str, object]:
        """Return the need as a JSON object."""
        return {
            "name": self.latest.name,
            "title": self.latest.title,
            "before": self._reported_health(self.before),
            "after": self._reported_health(self.after),
            "reason": self.reason,
            "is_worse": self.is_worse,
            "is_outage": self.after is not None and self.after.is_outage and not self.missing_input,
        }


@dataclass(frozen=True, slots=True, kw_only=True)
class NeedsComparison:
    """All needs before and after a change. ``fenced`` names the nodes that would be fenced afterwards."""

    changes: tuple[NeedChange, ...]
    fenced: tuple[str, ...]
    assumptions: tuple[Assumption, ...]
    nodes: tuple[str, ...] = ()
    cause: str = ""
    """The reason why the cluster is not whole after the change."""
    advice: str = ""
    """The step for a user whose cluster works, although the model loses its multicast in both versions."""
    disables_link: bool = False
    """Whether the change shuts down a port or removes a bond member, and so means to give up redundancy."""
    responsible: tuple[Culprit, ...] = ()
    """The changed lines that break a corosync path, unless another finding names the lines of the failure."""

    def without_healthy(self, names: Collection[str]) -> tuple[NeedChange, ...]:
        """Return the needs, except for those among ``names`` that are healthy after the change."""
        kept = []
        for change in self.changes:
            is_healthy = change.after is not None and change.after.health is Health.HEALTHY
            if not (is_healthy and change.latest.name in names):
                kept.append(change)
        return tuple(kept)

    @property
    def links(self) -> list[NeedChange]:
        """The needs for the corosync links."""
        return [change for change in self.changes if change.latest.name.startswith("link")]

    @property
    def corosync_paths(self) -> list[NeedChange]:
        """The needs for the corosync links and the quorum device."""
        return self.links + [change for change in self.changes if change.latest.name == QUORUM_DEVICE]

    @property
    def keeps_quorum(self) -> bool:
        """Whether all nodes have quorum after the change."""
        quorum = self.changes[0].after  # Quorum is always the first need.
        return quorum is not None and quorum.health is Health.HEALTHY

    @property
    def are_met(self) -> bool:
        """Whether all nodes have quorum after the change, and no need is worse than before."""
        return self.keeps_quorum and not any(change.is_worse for change in self.changes)


class NeedsCheck:
    """Evaluates the needs in the first two of some versions. ``source`` is the new corosync.conf."""

    def __init__(self, cablings: Cablings, source: str, options: NeedOptions) -> None:
        self.cablings, self._versions, self.source = cablings, cablings.versions, source
        self._order_check, self.requires_healthy = options.order_check, options.require_healthy
        self._counts_old_faults = options.require_healthy and not options.lists_old_faults
        listed = with_listed_interfaces(self._versions.states, cablings.old_site)
        self.old, self.new = with_lost_multicast(listed, cablings.old_site)[:2]
        if CheckScope.ORDER in options.scope and (replaced := _replaced_nodes(self.old, self.new)):
            self.new = replace(self.new, off=self.new.off | replaced)
            self._order_check = None  # The old node must leave first, which is a precaution of its own.
        self.before, self.after = Assessment(self.old), Assessment(self.new)
        self._guessed_faults = GuessedFaults(cablings, self.before, self.after)
        self._old_config, self._new_config = self.old.config, self.new.config
        self._validate_ignored_needs()
        if cablings.old_site.options.multicast and not self._old_config.transport.needs_multicast:
            raise ArgumentError("multicast", "the cluster does not use multicast today; remove the option")

    def _validate_ignored_needs(self) -> None:
        """Raise ArgumentError if the user excludes a need that neither version has."""
        if not self.old.setting.ignored:
            return
        need_names = {need.name for need in (*list_needs(self.old), *list_needs(self.new))}
        need_names.update([GUEST_VLANS], *end_state_needs(self.before, self.after))
        for name in sorted(self.old.setting.ignored):
            if name not in need_names:
                choices = ", ".join(sorted(need_names))
                raise ArgumentError("ignore_needs", f'"{name}" is not a need; use one of: {choices}')

    @cached_property
    def changes(self) -> list[NeedChange]:
        """The needs before and after the change, without the search for other cablings."""
        return _need_changes(self.before, self.after, counts_old_faults=self._counts_old_faults)

    @cached_property
    def comparison(self) -> NeedsComparison:
        """The needs before and after the change."""
        cause = advice = ""
        if not self.after.membership.is_whole:
            cause = self.after.cause
            if self.uses_multicast and not self.cablings.is_start_known:
                advice = advice_for_working_site(self.old)
        return NeedsComparison(
            nodes=self.old.setting.nodes,
            cause=cause,
            advice=advice,
            disables_link=_disables_link(self.old, self.new) and not _changes_mtu(self.old, self.new),
            changes=tuple(self._with_missing_input(self._with_certainty(change)) for change in self.changes),
            fenced=self.after.membership.fenced,
            assumptions=(
                *self._versions.assumptions,
                *balancing_assumptions(self.old, self.new, "the change"),
            ),
        )

    def _with_certainty(self, change: NeedChange) -> NeedChange:
        """Mark a fault as a guess if another cabling avoids it, and as certain if all cablings have it."""
        if change.after is None or not self._is_failure(change):
            return change
        doubt = self._cabling_doubt
        if doubt is not None and doubt.harmless is not None:
            is_cabling = doubt.code is AssumptionCode.NODE_PLACEMENT and change.after.health is Health.BROKEN
            missing = self._guessed_faults.cabling_input if is_cabling else ""
            return replace(change, after=replace(change.after, is_guess=True), missing_input=missing)
        if self.cablings.varies_all_guesses:
            return replace(change, after=replace(change.after, is_guess=False))
        return change

    def _with_missing_input(self, change: NeedChange) -> NeedChange:
        """Name the input that would settle a need that may be broken in both versions only by a guess."""
        before, after = change.before, change.after
        if before is None or after is None or change.is_worse:
            return change
        if before.health is not Health.BROKEN or after.health is not Health.BROKEN:
            return change
        missing = self._guessed_faults.missing_input(before, after)
        if not missing:
            return change
        return replace(change, after=replace(after, is_guess=True), missing_input=missing)

    def _is_failure(self, change: NeedChange) -> bool:
        return change.is_faulty and not change.is_only_listed and (change.is_worse or self.requires_healthy)

    @cached_property
    def _cabling_doubt(self) -> CablingDoubt | None:
        return find_cabling_doubt(self.cablings, (self.old, self.new), self._evaluate_cabling)

    def _evaluate_cabling(self, alternative: Alternative | None) -> Evaluation:
        after, changes = self.after, self.changes
        if alternative is not None:
            before, after = Assessment(alternative.apply(self.old)), Assessment(alternative.apply(self.new))
            changes = _need_changes(before, after, counts_old_faults=self._counts_old_faults)
        ranks: dict[Hashable, int] = {name: need.health.rank for name, need in after.needs.items()}
        return Evaluation(is_harmful=any(map(self._is_failure, changes)), ranks=ranks)

    def cabling_notes(self) -> list[str]:
        """Return the guessed cabling as lines of text, if the verdict depends on it."""
        return [] if self._cabling_doubt is None else self._cabling_doubt.table_lines()

    @property
    def uses_multicast(self) -> bool:
        """Whether the cluster needs multicast after the change."""
        return self._new_config.transport.needs_multicast

    @property
    def _is_unicast(self) -> bool:
        return not (self.uses_multicast or self._old_config.transport.needs_multicast)

    @property
    def evaluates_node_list(self) -> bool:
        """Whether the node list of a unicast cluster changes, so that its old addresses need not work."""
        is_certain = all(link.is_certain for link in self.comparison.links)
        return self._is_unicast and is_certain and self._old_config.nodes != self._new_config.nodes

    @property
    def traces_links(self) -> bool:
        """Whether the input shows enough to trace every corosync link, before and after the change."""
        for link in self.comparison.links:
            if any(result and result.health is Health.UNKNOWN for result in (link.before, link.after)):
                return False
        return True

    @cached_property
    def cuts_off_node(self) -> bool:
        """Whether the change certainly causes an outage by breaking a unicast path between two nodes."""
        links = self.comparison.links
        has_outage = any(link.is_worse and link.is_certain and link.latest.is_outage for link in links)
        return has_outage and not _broken_paths(self.after) <= _broken_paths(self.before)

    @property
    def decides_links(self) -> bool:
        """Whether a simulation of the cluster's network would add nothing to the traced links."""
        return self.cuts_off_node or (self._is_unicast and self.traces_links)

    @property
    def masks_regressions(self) -> bool:
        """Whether a corosync path is broken before and after the change, which could hide a new fault."""
        return not _broken_paths(self.after).isdisjoint(_broken_paths(self.before))

    def uncertain_needs(self, findings: Iterable[object]) -> Iterator[Unverified]:
        """Yield the question about the cabling, and the needs that may have become worse.

        A need is omitted if the responsible line is among the findings.
        """
        doubt = self._cabling_doubt
        if doubt is not None:
            yield CablingQuestion.of(doubt, self.source)
        unverified = [finding for finding in findings if isinstance(finding, Unverified)]
        reported_lines = {(finding.file, finding.line) for finding in unverified}
        for change in self.comparison.changes:
            may_be_worse = change.is_worse and not change.is_certain
            if not may_be_worse or change.latest.place in reported_lines:
                continue
            reason = str(change)
            if change.latest.health is not Health.UNKNOWN:
                if doubt is not None:
                    continue
                reason += ", if the guessed cabling is correct"
            kind = UncertainGuestVlans if change.latest.name == GUEST_VLANS else Unverified
            if change.latest.remedy:
                yield kind(file="", reason=reason, remedy=change.latest.remedy, needs_input=True)
            else:
                yield kind(file=self.source, reason=reason, code=change.latest.doubt)
        yield from self._untested_memberships()

    def _untested_memberships(self) -> Iterator[Unverified]:
        """Yield a remaining fault of the memberships, which a broken cluster has not proved harmless."""
        if not any(change.latest.name == QUORUM and change.is_repaired for change in self.comparison.changes):
            return
        for change in self.comparison.changes:
            if change.latest.name == MEMBERSHIPS and change.is_faulty and change.is_only_listed:
                remedy = "allow the queries and reports in the firewall"
                yield Unverified(file=self.source, reason=str(change), remedy=remedy)

    def tracking_assumptions(self) -> Iterator[Assumption]:
        """Yield an assumption for each UDP port that starts to depend on connection tracking."""
        hosts_by_port: dict[int, list[str]] = {}
        newly_tracked = self.after.tracked_ports - self.before.tracked_ports
        for host, port in sorted(newly_tracked):
            hosts_by_port.setdefault(port, []).append(host)
        for port, hosts in hosts_by_port.items():
            reason = (
                f"UDP port {port} is closed on {join_names(hosts)}, so corosync works only because "
                "connection tracking treats the peers' packets as replies; open the port for UDP"
            )
            yield AssumptionCode.CONNECTION_TRACKING.assumption(file=self.source, reason=reason)

    def precautions(self) -> Iterator[Unverified]:
        """Yield the precautions for the rollout that the user must acknowledge."""
        if not self.comparison.keeps_quorum:
            return
        yield from self._order_findings.unverified
        old, new = self._old_config, self._new_config
        leaving = [node for node in cluster_nodes(old) if node not in cluster_nodes(new)]
        if leaving:
            reason = f"the node list no longer contains {join_names(leaving)}; stop corosync there first"
            yield Downtime(file=self.source, reason=reason)
        if rejection := reload_rejection(old, new):
            reason = f"corosync rejects a reload, because {rejection}; every node needs a restart"
            yield Downtime(file=self.source, reason=reason, remedy=REHEARSAL_REMEDY)

    def order_notes(self) -> Iterator[str]:
        """Yield a note if the change needs a second reload, or must stop corosync on some nodes."""
        if needs_second_reload(self._old_config, self._new_config):
            yield f"Reload corosync twice, because {STALE_PING_TIMERS}."
        yield from self._order_findings.notes

    @cached_property
    def _order_findings(self) -> OrderFindings:
        """The findings of the order search, which runs only if the cluster is whole before and after."""
        if self._order_check is None:
            return OrderFindings()
        if not (self.before.membership.is_whole and self.comparison.keeps_quorum):
            return OrderFindings()
        findings = self._order_check(self.old, self.new, self.source)
        if findings.unverified or not findings.has_interruptions:
            return findings
        if not may_have_old_token(self.cablings.old_site, self.old, self.new):
            return findings
        shorter = self._order_check(with_old_token(self.old), with_old_token(self.new), self.source)
        return replace(findings, unverified=tuple(map(for_old_release, shorter.unverified)))


def flooding_doubts(old: SiteState, states: Iterable[SiteState], source: str) -> Iterator[Unverified]:
    """Yield a finding if one of some states relies on flooding in a way that OLD has not tested."""
    question = question_about_flooding(old, states)
    if question is not None:
        # A replica has the same profile, so no lab resolves the doubt.
        # The user may know a querier that the input lacks, but only a measurement shows a vendor's default.
        kind = EndangeredNeed if question.code is AssumptionCode.PROFILE_VALUE else Unverified
        yield kind(
            file=source, reason=question.text, remedy=question.remedy, code=question.code, needs_input=True
        )


def _broken_paths(assessment: Assessment) -> set[tuple[int, str, str]]:
    """Return the link number, the sender and the receiver of corosync's broken unicast connections."""
    paths = set()
    for need in assessment.catalogue:
        if need.link is None:
            continue
        for connection in need.connections:
            if connection.group is None and assessment.outcome(connection).health is Health.BROKEN:
                paths.add((need.link, connection.sender, connection.receiver))
    return paths


def _replaced_nodes(old: SiteState, new: SiteState) -> frozenset[str]:
    """Return the leaving nodes whose known switch ports all lead to a joining node in NEW."""
    joining = new.running.keys() - old.running.keys()
    taken = set()
    for card, cable in new.cables.items():
        if card.host in joining and cable.is_known:
            taken.add((cable.switch, cable.port))
    replaced = set()
    for node in old.running.keys() - new.running.keys():
        ports = {(cable.switch, cable.port) for card, cable in old.cables.items() if card.host == node}
        if ports and ports <= taken:
            replaced.add(node)
    return frozenset(replaced)


def _disables_link(old: SiteState, new: SiteState) -> bool:
    vacated = set()  # A card that moves to another port is meant to keep its link.
    for card, cable in old.cables.items():
        moved = new.cables.get(card, cable)
        if moved.is_known and (moved.switch, moved.port) != (cable.switch, cable.port):
            vacated.add((cable.switch, cable.port))
    for name, switch in old.switches.items():
        after = new.switches.get(name)
        for port in filter(switch.is_enabled, switch.ports):
            if (name, port) not in vacated and (after is None or not after.is_enabled(port)):
                return True
    # The cards are counted, because a renamed or replaced card is meant to keep its link.
    old_counts = Counter(card.host for card in old.switching.port_of)
    new_counts = Counter(card.host for card in (*new.switching.port_of, *new.switching.dark))
    return not old_counts <= new_counts


def _changes_mtu(old: SiteState, new: SiteState) -> bool:
    """Return whether an address gets another MTU, which can degrade a need without any lost link."""
    for name in old.hosts.keys() & new.hosts.keys():
        before, after = old.hosts[name], new.hosts[name]
        for address in before.addresses:
            kept = after.find(address.value.ip)
            if kept is not None and after.tracer.mtu(kept.interface) != before.tracer.mtu(address.interface):
                return True
    return False


def _need_changes(before: Assessment, after: Assessment, *, counts_old_faults: bool) -> list[NeedChange]:
    old_end_state, new_end_state = end_state_needs(before, after, counts_old_faults=counts_old_faults)
    old_needs, new_needs = before.needs | old_end_state, with_new_denials(before, after) | new_end_state
    names = [name for name in new_needs | old_needs if name not in after.state.setting.ignored]
    return [NeedChange(before=old_needs.get(name), after=new_needs.get(name)) for name in names]


def check_needs(old: Site, new: Site, fencing: str | None, options: NeedOptions) -> NeedsCheck | None:
    """Return the check of the needs, or None if the input has no cluster. Raises ArgumentError."""
    try:
        cablings = Cablings((old, new), fencing, options.flows, options.ignored)
    except NoClusterError as error:
        # Without a cluster, an option about its needs would be ignored silently.
        need_options = {
            "flows": options.flows,
            "ignore_needs": options.ignored,
            "multicast": old.options.multicast,
            "require_healthy": options.require_healthy,
        }
        for parameter, value in need_options.items():
            if value:
                message = f"the needs of the cluster are unknown, because {error}"
                raise ArgumentError(parameter, message) from error
        return None
    return NeedsCheck(cablings, cluster_file_name(old, new), options)


def cluster_file_name(old: Site, new: Site) -> str:
    """Return the name of the new cluster configuration, or else that of the old one."""
    return cluster_source((*new.devices, *old.devices))

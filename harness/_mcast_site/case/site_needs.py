"""Evaluate the needs of a cluster, as a rehearsal does, before and after a change to its files."""

from collections import Counter
from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass, field, replace

from _mcast.errors import HarnessError
from ..changes.needs.assessment import Assessment, NeedResult, Pair
from ..changes.needs.catalogue import QUORUM, SSH
from ..changes.needs.delivery import Health
from ..changes.needs.end_state.disabled_ipv6 import disabled_ipv6_limits
from ..changes.needs.end_state.results import end_state_needs
from ..changes.needs.evidence import drifted_hosts, listing_of
from ..changes.needs.running_state import unusable_interfaces
from ..changes.needs.state import SiteState
from ..changes.needs.versions import resolve_versions
from ..changes.planned.folder import planned_site
from ..facts.hosts import Interface
from ..ingest.edited_archives import apply_edits
from ..ingest.load import Site
from ..ingest.site_network.hosts import Host
from ..ingest.site_network.wiring import Card
from ..model.changes import SiteChange
from ..model.names import match_device_name

_NOT_DIAGNOSED = frozenset({QUORUM, SSH, "api"})
"""Quorum follows from the links, and a healthy cluster may block the management ports on purpose."""


_Item = tuple[str, Pair | None]
"""The name of a need, with one of its senders and receivers, or with None for the whole need."""


@dataclass(frozen=True, slots=True, kw_only=True)
class NeedEffect:
    """The effect of a change. ``restored`` is empty if the change impairs a need or cannot be evaluated.

    ``unmet`` holds the diagnosed needs that are still not healthy afterwards. ``blocked`` holds the
    management needs that are still broken. ``end`` is the assessment of the changed site.
    """

    restored: frozenset[_Item] = frozenset()
    unmet: tuple[NeedResult, ...] = ()
    blocked: tuple[NeedResult, ...] = ()
    impairs_need: bool = False
    detaches_access_list: bool = False
    end: Assessment | None = field(default=None, compare=False, repr=False)

    @property
    def diagnosed(self) -> frozenset[_Item]:
        """The restored parts of the needs whose failure counts as a fault."""
        return frozenset(item for item in self.restored if item[0] not in _NOT_DIAGNOSED)

    @property
    def needs(self) -> set[str]:
        """The names of the needs that are restored completely."""
        return {name for name, pair in self.restored if pair is None}


class SiteNeeds:
    """The needs of a site before and after changes. ``unmet`` holds the diagnosed needs that are not healthy.

    If ``listed`` is given, an interface that the files do not start counts as down unless it is listed as
    working. So does a card that the listing of its host lacks, or shows without a carrier. The cards of the
    ``isolated`` nodes are assumed to lead nowhere if their ports are unknown and no other node uses them.
    """

    def __init__(
        self, site: Site, listed: Sequence[Interface] | None = None, isolated: Collection[str] = ()
    ) -> None:
        # A fix changes files, so they take precedence over the running state of a collected host.
        hosts = {member.host for member in site.inputs.members if member.snapshot is not None}
        self.site = replace(site, persistent=hosts) if hosts else site
        self._listed = listed
        self.versions = resolve_versions((self.site, self.site))
        self.state = self.versions.states[0]
        self._unplugged = _unusual_cards(self.state, isolated)
        self._start = self._assess(self.state)
        self._needs = self._start.needs
        self._working: Collection[str] = ()
        if self._unmet(self._needs) and drifted_hosts(self.site):
            # An error in a file that the host has not applied is not a fault of the running cluster.
            recorded = self._assess(resolve_versions((site, site)).states[0]).needs
            self._working = [name for name, need in recorded.items() if need.health is Health.HEALTHY]
        self.unmet = self._unmet(self._needs)

    def restored_needs(self, applied: SiteChange) -> NeedEffect:
        """Return the needs that an applied change makes healthy, completely or between some nodes."""
        if applied.obstacles:
            return NeedEffect()
        try:
            state = resolve_versions(apply_edits(self.site, planned_site(applied, self.site))).states[1]
        except HarnessError:
            return NeedEffect()
        end = self._assess(state)
        if _impairs_addresses(self._start, end):
            return NeedEffect(impairs_need=True)
        if any(disabled_ipv6_limits(self._start, end)):
            return NeedEffect()
        after = end.needs
        restored: set[_Item] = set()
        for name, need in after.items():
            before = self._needs.get(name)
            if need.is_worse_than(before):
                return NeedEffect(impairs_need=True)
            if before is None or before.health is Health.HEALTHY:
                continue
            restored.update((name, pair) for pair in before.pairs if pair not in need.pairs)
            if need.health is Health.HEALTHY:
                restored.add((name, None))
        return NeedEffect(
            restored=frozenset(restored),
            unmet=tuple(self._unmet(after).values()),
            blocked=tuple(filter(_is_blocked_management, after.values())),
            detaches_access_list=_count_access_lists(state) < _count_access_lists(self.state),
            end=end,
        )

    def improved_by(self, effect: NeedEffect) -> list[NeedResult]:
        """Return the original results of the diagnosed needs that a change restores, at least in part."""
        names = {name for name, _ in effect.diagnosed}
        return [need for name, need in self.unmet.items() if name in names]

    def _unmet(self, needs: Mapping[str, NeedResult]) -> dict[str, NeedResult]:
        ignored = _NOT_DIAGNOSED.union(self._working)
        failing = {name: need for name, need in needs.items() if need.health is not Health.HEALTHY}
        return {name: need for name, need in failing.items() if name not in ignored}

    def _assess(self, state: SiteState) -> Assessment:
        if self._listed is not None:
            hosts = {name: self._with_down_interfaces(host) for name, host in state.hosts.items()}
            state = replace(state, hosts=hosts)
        return Assessment(state)

    def _with_down_interfaces(self, host: Host) -> Host:
        if host.configuration is None:
            return host
        listing = listing_of(host.name, self._listed or (), self.site)
        unplugged = {card.name for card in self._unplugged if card.host == host.name}
        return replace(host, down=host.down | unplugged | unusable_interfaces(host, listing, self.state))


def _is_blocked_management(need: NeedResult) -> bool:
    return need.name in _NOT_DIAGNOSED - {QUORUM} and need.is_outage and not need.is_guess


def _impairs_addresses(start: Assessment, end: Assessment) -> bool:
    """Return whether a change breaks a subnet, a gateway or a name that the cluster itself may not use."""
    before, after = end_state_needs(start, end)
    for name, need in after.items():
        is_broken = need.health is Health.BROKEN and not need.is_guess
        if is_broken and need.is_worse_than(before.get(name)) and name not in end.state.setting.ignored:
            return True
    return False


def _count_access_lists(state: SiteState) -> int:
    """Return the number of access lists that are attached to the ports of all switches."""
    count = 0
    for switch in state.switches.values():
        for port in (*switch.device.ports.values(), *switch.device.lags.values()):
            count += bool(port.acl_in) + bool(port.acl_out)
    return count


def _unusual_cards(state: SiteState, nodes: Collection[str]) -> list[Card]:
    """Return the cards of some nodes that have no known port, and whose names no other node uses."""
    cards = [card for card in state.cables if card.host in state.files]
    users = Counter(card.name for card in cards)
    unplaced = [card for card in cards if users[card.name] == 1 and not state.cables[card].port]
    return [card for card in unplaced if match_device_name(card.host, nodes)]


def describe_needs(needs: Sequence[NeedResult]) -> str:
    """Return a clause about each need that is not healthy."""
    sentences = []
    for need in needs:
        state = "may be broken" if need.health is Health.UNKNOWN else f"is {need.health}"
        sentences.append(f"{need.title} {state}: {need.reason}")
    return "; ".join(sentences)

"""Evaluate the needs of a cluster, as a rehearsal does, before and after a change to its files."""

from __future__ import annotations

from collections import Counter
from collections.abc import Collection, Mapping, Sequence
from dataclasses import replace

from multicast_harness._internal.diagnostics.diagnosis.fact_types.hosts import Interface
from multicast_harness._internal.errors import HarnessError
from multicast_harness._internal.ingest.draft.site_network.hosts import Host
from multicast_harness._internal.ingest.draft.site_network.wiring import Card
from multicast_harness._internal.ingest.edited_archives import apply_edits
from multicast_harness._internal.ingest.load import Site
from multicast_harness._internal.site.changes import SiteChange
from multicast_harness._internal.site.names import match_device_name
from multicast_harness._internal.workflows.needs.assessment import Assessment, NeedResult
from multicast_harness._internal.workflows.needs.catalogue import QUORUM, SSH
from multicast_harness._internal.workflows.needs.delivery import Health
from multicast_harness._internal.workflows.needs.evidence import listing_of
from multicast_harness._internal.workflows.needs.running_state import unusable_interfaces
from multicast_harness._internal.workflows.needs.state import SiteState
from multicast_harness._internal.workflows.needs.versions import resolve_versions
from multicast_harness._internal.workflows.planned.folder import planned_site

_NOT_DIAGNOSED = frozenset({QUORUM, SSH, "api"})
"""Quorum follows from the links, and a healthy cluster may block the management ports on purpose."""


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
        self._needs = self._assess(self.state)
        self._restored: dict[str, list[str] | None] = {}
        self.unmet = {
            name: need
            for name, need in self._needs.items()
            if need.health is not Health.HEALTHY and name not in _NOT_DIAGNOSED
        }

    def restored_needs(self, applied: SiteChange) -> list[str]:
        """Return all needs that an applied change makes healthy. There are none if it impairs a need."""
        return self._result(applied) or []

    def impairs_need(self, applied: SiteChange) -> bool:
        """Return whether an applied change makes a need worse, so that its rehearsal would not pass."""
        return self._result(applied) is None

    def _result(self, applied: SiteChange) -> list[str] | None:
        key = repr(applied.edits)
        if key not in self._restored:
            self._restored[key] = self._evaluate(applied)
        return self._restored[key]

    def _evaluate(self, applied: SiteChange) -> list[str] | None:
        if applied.obstacles:
            return []
        try:
            versions = resolve_versions(apply_edits(self.site, planned_site(applied, self.site)))
        except HarnessError:
            return []
        after = self._assess(versions.states[1])
        restored = []
        for name, need in after.items():
            before = self._needs.get(name)
            if need.is_worse_than(before):
                return None
            if before and before.health is not Health.HEALTHY and need.health is Health.HEALTHY:
                restored.append(name)
        return restored

    def _assess(self, state: SiteState) -> Mapping[str, NeedResult]:
        if self._listed is not None:
            hosts = {name: self._with_down_interfaces(host) for name, host in state.hosts.items()}
            state = replace(state, hosts=hosts)
        return Assessment(state).needs

    def _with_down_interfaces(self, host: Host) -> Host:
        if host.configuration is None:
            return host
        listing = listing_of(host.name, self._listed or (), self.site)
        unplugged = {card.name for card in self._unplugged if card.host == host.name}
        return replace(host, down=host.down | unplugged | unusable_interfaces(host, listing, self.state))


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

"""Combine the requirements of the nodes' addresses and hosts into needs, before and after a change."""

from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field

from _mcast.assumptions import AssumptionCode
from _mcast.net.wire.membership import Address
from _mcast_site.ingest.site_network.hosts import OwnAddress
from ..assessment import Assessment, NeedResult, Pair, severity
from ..catalogue import MEMBERSHIPS, Need
from ..delivery import Connection, ConnectionOutcome, Health, TracedRoute
from ..state import SiteState
from .corosync_hosts import name_outcomes, own_token_outcomes
from .gateways import Gateways
from .guest_vlans import GUEST_VLANS, GuestVlans
from .mlag_pairs import mlag_outcomes, tagging_outcomes
from .subnets import Subnets

_FAULTY = frozenset({Health.DEGRADED, Health.BROKEN})


@dataclass(slots=True)
class _Requirements:
    """The outcomes of one need. The cluster keeps working without the ``redundant`` requirements."""

    title: str
    doubt: AssumptionCode | None = None
    outcomes: dict[Pair, ConnectionOutcome] = field(default_factory=dict)
    redundant: set[Pair] = field(default_factory=set)

    def result(
        self, name: str, old_needs: Mapping[str, NeedResult], *, counts_old_faults: bool = False
    ) -> NeedResult:
        """Return the state of the need. A new fault takes precedence over the faults of OLD."""
        before = old_needs.get(name)
        old_faults: dict[Pair, Health] = {}
        for need in old_needs.values():
            old_faults.update(need.pairs)
        faults, new_faults = {}, []
        for pair, outcome in self.outcomes.items():
            is_new = outcome.health.rank > old_faults.get(pair, Health.HEALTHY).rank
            if is_new:
                new_faults.append(pair)
            # An address with a new prefix length belongs to another need, which does not inherit its faults.
            is_listed = counts_old_faults or (before is not None and pair in before.pairs)
            if is_new or (is_listed and outcome.health is not Health.HEALTHY):
                faults[pair] = outcome.health
        decisive = new_faults or list(faults)
        worst = max((self.outcomes[pair] for pair in decisive), key=severity, default=ConnectionOutcome())
        broken = {pair for pair in decisive if faults[pair] is Health.BROKEN}
        # A fault of OLD does not become an outage merely because corosync stops using the address.
        stays_redundant = before is not None and before.is_redundant and not new_faults
        return NeedResult(
            name=name,
            title=self.title,
            health=worst.health,
            reason=worst.reason,
            is_guess=worst.is_guess,
            is_redundant=stays_redundant or broken <= self.redundant,
            pairs=faults,
            place=worst.place,
            tolerates_old_faults=not (counts_old_faults and worst.health in _FAULTY),
            doubt=self.doubt,
            remedy=worst.remedy,
        )


def end_state_needs(
    old: Assessment, new: Assessment, *, counts_old_faults: bool = False
) -> tuple[dict[str, NeedResult], dict[str, NeedResult]]:
    """Return the needs of OLD and of NEW by their names, including those that the user has excluded.

    Without ``counts_old_faults``, a fault that OLD already has is only listed.
    """
    before = {name: need.result(name, {}) for name, need in _requirements(old, old).items()}
    after = {}
    for name, need in _requirements(old, new).items():
        after[name] = need.result(name, before, counts_old_faults=counts_old_faults)
    guests = _Requirements("access to the guests' VLANs")
    networks = GuestVlans(old.state, new.state)
    for network, outcome in (*networks.outcomes(), *networks.new_bridge_outcomes()):
        guests.outcomes[GUEST_VLANS, str(network)] = outcome
    for node, outcome in networks.unknown_port_outcomes():
        guests.outcomes[node, GUEST_VLANS] = outcome
    if guests.outcomes:
        before[GUEST_VLANS] = _Requirements(guests.title).result(GUEST_VLANS, {})
        after[GUEST_VLANS] = guests.result(GUEST_VLANS, before)
    return before, after


def _requirements(old: Assessment, current: Assessment) -> dict[str, _Requirements]:
    needs: dict[str, _Requirements] = {}
    for node, gateway, outcome in Gateways(old, current).outcomes():
        labels = gateway_need(gateway)
        empty = _Requirements(labels.title, AssumptionCode.GATEWAY_PLACEMENT)
        needs.setdefault(labels.name, empty).outcomes[node, str(gateway)] = outcome

    subnets = Subnets(old, current)
    for host, address in subnets.of_nodes:
        subnet = subnet_need(address)
        need = needs.setdefault(subnet.name, _Requirements(subnet.title))
        for result in subnets.results(host, address):
            pair = f"{address.value.ip} of {host.name}", result.subject
            # A node in a routed mesh has the same address on several cards.
            need.outcomes[pair] = max(need.outcomes.get(pair, result.outcome), result.outcome, key=severity)
            if result.is_link and current.membership.is_whole:
                need.redundant.add(pair)

    for node, name, outcome in name_outcomes(old.state, current.state):
        empty = _Requirements("resolution of the ring names", AssumptionCode.NAME_RESOLUTION)
        needs.setdefault("ring-names", empty).outcomes[node, name] = outcome
    for node, outcome in own_token_outcomes(current):
        empty = _Requirements("the token that a surviving node sends to itself")
        needs.setdefault("own-token", empty).outcomes[node, "own token"] = outcome
    for place, vlan, outcome in (*mlag_outcomes(current), *tagging_outcomes(current)):
        needs.setdefault("mlag", _Requirements("MLAG peering")).outcomes[place, str(vlan)] = outcome
    for node, outcome in current.refresh_outcomes().items():
        empty = _Requirements("refresh of the group memberships")
        needs.setdefault(MEMBERSHIPS, empty).outcomes[node, MEMBERSHIPS] = outcome
    return needs


def gateway_need(gateway: Address) -> Need:
    """Return the name and the title of the need for a gateway."""
    return Need(name=f"gateway:{gateway}", title=f"gateway {gateway}")


def subnet_need(address: OwnAddress) -> Need:
    """Return the name and the title of the need to which an address belongs."""
    return Need(name=f"subnet:{address.value.network}", title=f"subnet {address.value.network}")


def subnet_routes(state: SiteState) -> Iterator[tuple[Need, Connection, TracedRoute]]:
    """Like ``traced_routes``, but for the connections within the subnets of the nodes."""
    assessment = Assessment(state)
    subnets = Subnets(assessment, assessment)
    for host, address in subnets.of_nodes:
        need = subnet_need(address)
        if need.name in state.setting.ignored:
            continue
        for connection in subnets.connections(host, address):
            for route in assessment.tracer.reach(connection).routes:
                yield need, connection, route

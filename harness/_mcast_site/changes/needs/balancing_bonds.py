"""Find the states in which a balance-tlb or balance-alb bond could lose the cluster's traffic.

The needs follow only the active member of a bond, and a lab tests only one assignment of peers to members.
Such a bond also uses each other member that has a carrier, even if that member no longer reaches the peers.
"""

from collections.abc import Iterator
from dataclasses import replace

from _mcast.assumptions import Assumption, AssumptionCode
from _mcast.text import join_names
from _mcast_site.ingest.site_network.hosts import Exit, Host
from _mcast_site.model.cards.uplinks import kernel_mode
from .assessment import Assessment
from .state import SiteState
from .switching import outer_tag

_BALANCING_MODES = frozenset({"balance-tlb", "balance-alb"})
_BondVlan = tuple[str, Exit]
"""A host, and the uplink and tags of one of its interfaces."""


def balancing_assumptions(start: SiteState, state: SiteState, cause: str) -> Iterator[Assumption]:
    """Yield an assumption if a state separates the members of bonds on which quorum depends.

    ``cause`` names the step or the change. A separation that exists in ``start`` is not its effect.
    """
    already_separated = {(name, exit_.uplink.name, exit_.tags) for name, exit_ in _separated_bonds(start)}
    bonds, blocked = [], set(state.outage.blocked)
    for name, exit_ in _separated_bonds(state):
        if (name, exit_.uplink.name, exit_.tags) not in already_separated:
            bonds.append((name, exit_.uplink.name))
            blocked.update((port.key, vlan) for port, vlan in state.switching.port_vlans(name, exit_))
    if not bonds:
        return
    # In the worst case, the bonds assign all peers to members that do not reach them.
    worst = replace(state, outage=replace(state.outage, blocked=frozenset(blocked)))
    if Assessment(state).membership.quorate <= Assessment(worst).membership.quorate:
        return
    names = join_names([f"{bond} of {host}" for host, bond in dict.fromkeys(bonds)])
    configuration = state.hosts[bonds[0][0]].configuration
    reason = (
        f"{cause} separates the members of {names}; a bond that balances its traffic also uses a member "
        "that no longer reaches the other nodes, so quorum may be lost"
    )
    file = configuration.coverage.source if configuration else bonds[0][0]
    yield AssumptionCode.BOND_BALANCING.assumption(file=file, reason=reason)


def _separated_bonds(state: SiteState) -> Iterator[_BondVlan]:
    """Yield the uplinks with an address whose members have a carrier, but are not in one broadcast domain."""
    for name, host in state.powered_hosts.items():
        for exit_ in _balancing_exits(host):
            carriers = state.switching.carriers(name, exit_.uplink)
            segments = [port.segment(outer_tag(exit_)) for _, port in carriers]
            working = [segment for segment in segments if segment is not None]
            if not working:
                continue  # The needs show this outage.
            is_connected = all(state.switching.path(working[0], other) is not None for other in working)
            if len(working) < len(segments) or not is_connected:
                yield name, exit_


def _balancing_exits(host: Host) -> Iterator[Exit]:
    for address in host.addresses:
        for exit_ in host.exits[address.interface]:
            bond = host.device.lags.get(exit_.uplink.name)
            if bond is not None and kernel_mode(bond) in _BALANCING_MODES:
                yield exit_

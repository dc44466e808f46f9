"""Find the bonds whose switch ports are known to match their mode."""

from dataclasses import dataclass, field

from _mcast_site.ingest.site_network.hosts import Bundling, Host, PhysicalUplink
from _mcast_site.ingest.site_network.wiring import Card
from _mcast_site.model.host_settings.defaults import resolve_bond
from ..needs.state import SiteState


@dataclass(slots=True)
class MatchedLags:
    """Both ends of the matching LAGs.

    ``bonds`` holds the file and the name of each bond, and ``members`` the switch and the port of each link.
    """

    bonds: set[tuple[str, str]] = field(default_factory=set)
    members: set[tuple[str, str]] = field(default_factory=set)


def find_matched_lags(state: SiteState) -> MatchedLags:
    """Return the bonds and LAGs of which the input shows both ends, with the same links and protocol."""
    matched = MatchedLags()
    for host in state.hosts.values():
        if host.configuration is None:
            continue
        for uplink in host.uplinks.values():
            if members := _matching_members(state, host.name, uplink):
                matched.bonds.add((host.configuration.coverage.source, uplink.name))
                matched.members |= members
            elif _is_matching_backup(state, host, uplink):
                matched.bonds.add((host.configuration.coverage.source, uplink.name))
    return matched


def _is_matching_backup(state: SiteState, host: Host, uplink: PhysicalUplink) -> bool:
    """Return whether an active-backup bond has link monitoring, and known ports outside any LAG."""
    bond = host.device.lags.get(uplink.name)
    if bond is None:
        return False
    settings = resolve_bond(host.device, bond)
    ports = [port for _, port in state.switching.carriers(host.name, uplink)]
    if bond.bundling != "active-backup" or not settings.get("miimon") or len(ports) != len(uplink.cards):
        return False
    return all(
        port.members and port.bundling is Bundling.NONE and not port.is_guess and not port.fault
        for port in ports
    )


def _matching_members(state: SiteState, host: str, uplink: PhysicalUplink) -> set[tuple[str, str]]:
    """Return the switch ports of a bond, or an empty set unless they are exactly the members of one LAG."""
    ports = [port for _, port in state.switching.carriers(host, uplink)]
    if uplink.bundling is Bundling.NONE or len(ports) != len(uplink.cards):
        return set()
    for port in ports:
        is_matching_lag = port.key == ports[0].key and port.bundling is uplink.bundling
        if not is_matching_lag or port.is_guess or port.fault:
            return set()

    # The LAG must have no enabled member that leads to another device.
    cables = [state.cables[Card(host, card)] for card in uplink.cards]
    ends = {(cable.switch, cable.port) for cable in cables}
    members: set[tuple[str, str]] = set()
    for name, port_name in ends:
        switch = state.switches[name]
        for member in switch.group(port_name).members:
            if switch.is_enabled(member):
                members.add((name, member))
    return ends if members == ends else set()

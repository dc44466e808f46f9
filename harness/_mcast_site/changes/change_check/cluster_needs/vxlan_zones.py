"""Trace the tunnels of the VXLAN zones of Proxmox VE between the nodes."""

from collections.abc import Iterator
from itertools import permutations

from _mcast.net.protocols.firewall.packet import UDP
from _mcast_site.changes.needs.assessment import Assessment, severity
from _mcast_site.changes.needs.delivery import Connection, ConnectionOutcome, Health
from _mcast_site.changes.needs.end_state.subnets import configured_nodes
from _mcast_site.changes.needs.state import parse_address
from _mcast_site.ingest.load import Site
from ..hosts.proxmox_sdn import VxlanZone, vxlan_zones
from ..line_diff import Unverified
from ..needs_check import NeedsCheck
from .replication import regression_findings

_OVERHEAD = 50


def tunnel_findings(needs: NeedsCheck, old: Site, new: Site) -> Iterator[Unverified]:
    """Yield the new zones whose tunnels do not work, and the existing zones that get worse."""
    old_zones = vxlan_zones(old)
    for name, zone in vxlan_zones(new).items():
        before = _outcome(needs.before, old_zones[name]) if name in old_zones else ConnectionOutcome()
        after = _outcome(needs.after, zone)
        yield from regression_findings(zone.title.file, f"the VXLAN zone {name}", before, after)


def _outcome(assessment: Assessment, zone: VxlanZone) -> ConnectionOutcome:
    state = assessment.state
    owners = {address: state.owner_of(address) for address in map(parse_address, zone.peers) if address}
    ends = [(node, address) for address, node in owners.items() if node and node in state.running]
    outcomes = [ConnectionOutcome()]
    for host in configured_nodes(state):
        if host.name not in owners.values() and (not zone.nodes or host.name in zone.nodes):
            reason = f"its peers include no address of {host.name}"
            outcomes.append(ConnectionOutcome(Health.UNKNOWN, reason))
    for (sender, source), (receiver, destination) in permutations(ends, 2):
        tunnel = Connection(
            sender=sender,
            receiver=receiver,
            source=source,
            destination=destination,
            protocol=UDP,
            port=zone.port,
        )
        outcome = assessment.outcome(tunnel)
        outcomes.append(outcome)
        if 0 < outcome.mtu < zone.mtu + _OVERHEAD:
            reason = f"its packets need an MTU of {zone.mtu + _OVERHEAD}, but the path has {outcome.mtu}"
            outcomes.append(ConnectionOutcome(Health.UNKNOWN, reason))
    return max(outcomes, key=severity)

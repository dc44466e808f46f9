"""Find the outage of the only querier, which breaks a multicast cluster minutes after it begins."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass

from _mcast_site.facts.event_kinds import EventKind
from _mcast_site.facts.observation import Fact
from _mcast_site.facts.snooping import Family, QuerierSeen, Snooping
from _mcast_site.facts.switch_state import SwitchEventKind
from _mcast_site.facts.triggers import Trigger, TriggerKind
from _mcast_site.model.devices import Device
from _mcast_site.model.names import match_device_name
from ..cluster_ports import ClusterPorts
from ..fact_index import FactIndex
from .context import first_failure, onset_time
from .reboots import find_reboots
from .switch_clock import DETECTION_S, NEAR_S, RECOVERY_S, align_log, zone_offset
from .switch_evidence import SwitchEvidence, UsedPort, is_same_port, switch_evidence
from .switch_triggers import PortOutage, pair_port_events, switch_views
from .types import Incident, Scope

_MAX_EXPIRY_S = 600.0
"""The longest time from the last query until a switch has forgotten both the querier and the members."""
_RENEWAL_S = 180.0
"""The longest time from the return of a querier until its queries have restored the memberships."""


@dataclass(frozen=True, slots=True, kw_only=True)
class QuerierAbsence:
    """An outage of the only querier. ``querier`` is the name of its device, or else its address."""

    querier: str
    trigger: Trigger
    evidence: tuple[Fact, ...]


def find_querier_absence(index: FactIndex, incident: Incident) -> QuerierAbsence | None:
    """Return the outage of the only querier during which a cluster began to lose multicast."""
    if not index.traffic.uses_multicast or incident.start_s is None or not _lacks_multicast(incident):
        return None
    queriers = _queriers(index)
    if len(queriers) != 1:
        return None
    ((querier, seen),) = queriers.items()
    for reboot in index.derived(find_reboots):
        if reboot.device == querier and _covers_onset(reboot.start_s, reboot.end_s, incident):
            return QuerierAbsence(querier=querier, trigger=reboot, evidence=(*reboot.events, *seen))
    switch = index.derived(switch_evidence).get(querier)
    if switch is not None and not all(port.is_redundant for port in switch.ports):
        return None  # The outage of this switch also separates the nodes, which no querier can prevent.
    outage = next(_uplink_outages(index, incident, querier, seen), None)
    views = [view for view in switch_views(index, incident) if view.switch is switch]
    restart = views[0].restart if views else None
    evidence: tuple[Fact, ...] = () if outage is None else outage.evidence
    if restart is not None:
        start_s, end_s = restart.start_s, restart.end_s
        for alignment in views[0].alignments:
            for time_s, event in alignment.events:
                if event.kind is SwitchEventKind.RELOAD and _covers_onset(time_s, end_s, incident):
                    start_s, evidence = time_s, evidence or (event,)
        if outage is not None:
            start_s, end_s = outage.start_s, outage.end_s
        evidence += restart.evidence
        kind, device, port = TriggerKind.SWITCH_RESTART, querier, ""
    elif outage is not None:
        start_s, end_s = outage.start_s, outage.end_s
        kind, device, port = TriggerKind.CARRIER_LOSS, outage.port.switch, outage.port.port
    else:
        return None
    timed = evidence if outage is None else outage.evidence
    places = tuple(fact.at for fact in timed if fact.at is not None)
    trigger = Trigger(kind=kind, device=device, interface=port, start_s=start_s, end_s=end_s, at=places)
    return QuerierAbsence(querier=querier, trigger=trigger, evidence=(*evidence, *seen))


def _lacks_multicast(incident: Incident) -> bool:
    """Return whether the nodes missed messages while the token, which is unicast, still arrived."""
    if incident.scope is Scope.PAUSE:
        return False
    has_given_up = any(event.kind is EventKind.RECEIVE_FAILED for event in incident.events)
    return has_given_up or first_failure(incident).kind is EventKind.RETRANSMIT


def _covers_onset(start_s: float | None, end_s: float | None, incident: Incident) -> bool:
    """Return whether an outage began long enough before an incident, and lasted until it began."""
    if start_s is None or end_s is None:
        return False
    onset_s = onset_time(incident)
    is_outlasted = not incident.ongoing and end_s > (incident.end_s or 0) + RECOVERY_S
    return DETECTION_S < onset_s - start_s <= _MAX_EXPIRY_S and end_s >= onset_s - NEAR_S and not is_outlasted


def _queriers(index: FactIndex) -> dict[str, list[QuerierSeen]]:
    """Return the devices that can query in the cluster's VLAN, each with the queries that were seen."""
    cabling = index.derived(ClusterPorts)
    known_vlans = {*index.vlans, *cabling.link_vlans.values()}
    vlans: list[int | None] = [int(vlan) for vlan in known_vlans if vlan.isdecimal()]
    queriers: dict[str, list[QuerierSeen]] = {}
    owners = {fact.ip: fact.where for fact in index.traffic.host_addresses}
    for name, table in cabling.switches.items():
        device = table.device
        if any(_sends_queries(device, vlan, index.family) for vlan in vlans or [None]):
            queriers[name] = []
        owners |= {interface.address.partition("/")[0]: name for interface in device.routed.values()}
    for state in index.all(Snooping):
        if state.querier and state.family is index.family and index.may_be_cluster_vlan(state.vlan):
            name = _device_name(cabling, state.where)
            queriers.setdefault(name, [])
            owners[state.querier_address] = name
    owners.pop("", None)
    for seen in index.queriers:
        name = seen.where if seen.own else owners.get(seen.address, seen.address)
        queriers.setdefault(_device_name(cabling, name), []).append(seen)
    return queriers


def _device_name(cabling: ClusterPorts, name: str) -> str:
    """Return the configured switch with a name, or the host of a bridge."""
    return match_device_name(name, cabling.switches) or name.rpartition(" ")[2]


def _sends_queries(device: Device, vlan: int | None, family: Family) -> bool:
    for interface in device.routed.values():
        is_querier = interface.is_mld_querier if family is Family.MLD else interface.is_igmp_querier
        if is_querier and vlan in {None, interface.vlan}:
            return True
    feature = device.mld.querier if family is Family.MLD else device.querier
    return bool(feature.in_vlan(vlan).state.is_on)


def _uplink_outages(
    index: FactIndex, incident: Incident, querier: str, seen: list[QuerierSeen]
) -> Iterator[PortOutage]:
    """Yield the outages at the onset of an incident on the ports that lead to the querier."""
    cabling = index.derived(ClusterPorts)
    for name, switch in index.derived(switch_evidence).items():
        ports = [fact.port for fact in seen if fact.port and _device_name(cabling, fact.where) == name]
        if len(groups := cabling.uplinks.get((name, querier), [])) == 1:
            ports.append(groups[0].name)
        for port in dict.fromkeys(ports):
            if all(used.is_redundant for used in switch.used(port)):
                yield from _port_outages(index, incident, switch, port)


def _port_outages(
    index: FactIndex, incident: Incident, switch: SwitchEvidence, port: str
) -> Iterator[PortOutage]:
    used = UsedPort(switch=switch.name, port=port)
    for alignment in align_log(index, switch, incident):
        events = [pair for pair in alignment.events if pair[1].state and is_same_port(pair[1].port, port)]
        # The switch may log in another time zone, which the return of the port and the recovery reveal.
        ends_s = [] if incident.ongoing else [outage.end_s for outage in pair_port_events(used, events)]
        zones_s = [zone_offset(end_s - (incident.end_s or 0), _RENEWAL_S) for end_s in ends_s if end_s]
        for offset_s in dict.fromkeys((0.0, *zones_s)):
            for outage in pair_port_events(used, [(time_s - offset_s, event) for time_s, event in events]):
                if _covers_onset(outage.start_s, outage.end_s, incident):
                    yield outage

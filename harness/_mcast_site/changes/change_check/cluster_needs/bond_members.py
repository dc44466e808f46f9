"""Decide whether other ports take over all traffic of a card whose port is shut down."""

from _mcast_site.ingest.site_network.wiring import Card
from _mcast_site.model.devices import Port
from _mcast_site.model.host_settings.defaults import resolve_bond
from _mcast_site.model.port_index import member_vlans, untagged_vlan
from ..needs_check import NeedsCheck


def has_replacement(needs: NeedsCheck, card: Card) -> bool:
    """Return whether a card loses its carrier, and its bond fails over to equivalent, known ports."""
    old, new, comparison = needs.old, needs.new, needs.comparison
    has_outage = any(change.is_worse and change.latest.is_outage for change in comparison.changes)
    if card not in new.switching.dark or has_outage or not comparison.keeps_quorum:
        return False
    device = new.hosts[card.host].device
    bond = next((bond for bond in device.lags.values() if card.name in bond.members), None)
    if bond is None or not resolve_bond(device, bond).get("miimon"):
        return False
    old_switch = old.switches[old.cables[card].switch]
    lost = old_switch.group(old.cables[card].port)
    vlans = list(filter(old_switch.has_vlan, member_vlans(lost)))
    members = [Card(card.host, name) for name in bond.members]
    cables = [new.cables[member] for member in members if member in new.switching.port_of]
    for cable in cables:
        switch = new.switches.get(cable.switch)
        if switch is None or not cable.is_known:
            return False
        if not can_replace(switch.group(cable.port), lost) or not all(map(switch.has_vlan, vlans)):
            return False
        if switch.name != old_switch.name and not _are_linked(needs, {switch.name, old_switch.name}, vlans):
            return False
    return bool(cables)


def _are_linked(needs: NeedsCheck, names: set[str], vlans: list[int]) -> bool:
    """Return whether working links between two switches carry some VLANs, which guests may use."""
    switches, missing = needs.new.switches, set(vlans)
    for link in needs.new.setting.links:
        if link.switches == names and all(
            port and switches[name].is_enabled(port) for name, port in link.ends
        ):
            near, far = (member_vlans(switches[name].group(port)) for name, port in link.ends)
            missing -= near & far
    return not missing


def can_replace(new: Port, old: Port) -> bool:
    """Return whether a port forwards all frames of another port, including those of guests."""
    keeps_vlans = member_vlans(new) >= member_vlans(old) and untagged_vlan(new) == untagged_vlan(old)
    has_same_filters = (new.acl_in, new.acl_out, new.protected) == (old.acl_in, old.acl_out, old.protected)
    return keeps_vlans and has_same_filters and new.mtu == old.mtu

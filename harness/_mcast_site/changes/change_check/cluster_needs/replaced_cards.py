"""Recognise a cable or a network card that moves to an equivalent switch port."""

from _mcast_site.changes.needs.state import SiteState
from _mcast_site.ingest.site_network.wiring import Card
from .bond_members import can_replace


def has_equivalent_port(old: SiteState, new: SiteState, old_card: Card, new_card: Card) -> bool:
    """Return whether a card of NEW works on another port of the same switch, with the same settings."""
    before, after = old.cables[old_card], new.cables[new_card]
    are_known = all(cable.is_known for cable in (before, after))
    if not are_known or after.switch != before.switch or new_card not in new.switching.port_of:
        return False
    old_port = old.switches[before.switch].group(before.port)
    new_port = new.switches[after.switch].group(after.port)
    is_in_same_bridge = new_port.bridge == old_port.bridge
    return new_port.name != old_port.name and is_in_same_bridge and can_replace(new_port, old_port)


def replaced_cards(old: SiteState, new: SiteState) -> dict[Card, str]:
    """Return the successor of each card that leaves a bridge or bond, if its switch port is equivalent."""
    successors = {}
    added = sorted(new.switching.port_of.keys() - old.switching.port_of.keys())
    for old_card in sorted(old.switching.port_of.keys() - new.switching.port_of.keys()):
        masters = old.hosts[old_card.host].tracer.masters(old_card.name)
        if not masters or old_card in new.switching.dark:
            continue
        for new_card in added:
            if new_card.host != old_card.host:
                continue
            has_same_role = new.hosts[new_card.host].tracer.masters(new_card.name) == masters
            if has_same_role and has_equivalent_port(old, new, old_card, new_card):
                successors[old_card] = new_card.name
                added.remove(new_card)
                break
    return successors

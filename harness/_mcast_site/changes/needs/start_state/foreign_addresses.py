"""Give OLD the duplicate addresses that a written fix removes from guests or other devices."""

from dataclasses import replace

from _mcast_site.diagnosis.topics.hosts.identities import STATIC_STATES, find_mac_owner
from _mcast_site.facts.hosts import Neighbour
from _mcast_site.ingest.bundles import InputFileError
from _mcast_site.ingest.load import Site
from _mcast_site.model.changes import AddressRemoval
from ..evidence import is_same_host, read_evidence
from ..state import ForeignAddress, SiteState, parse_address


def with_foreign_addresses(start: SiteState, old: Site, new: Site) -> SiteState:
    """Return the state of OLD with the duplicates that NEW removes. Raises InputFileError."""
    by_node: dict[str, tuple[ForeignAddress, ...]] = {}
    for removal in new.address_removals:
        duplicate = _recorded_duplicate(removal, start, old)
        if duplicate is None or not (node := start.owner_of(duplicate.address)):
            raise InputFileError(
                f"no archive shows the duplicate address that the fix lists for {removal.device}; "
                "write the fix again"
            )
        by_node[node] = (*by_node.get(node, ()), duplicate)
    return replace(start, foreign_addresses=by_node) if by_node else start


def _recorded_duplicate(removal: AddressRemoval, start: SiteState, old: Site) -> ForeignAddress | None:
    """Return a duplicate, or None unless a node has learned the address from a device that is not a node."""
    evidence, address = read_evidence(old), parse_address(removal.address)
    if evidence is None or address is None:
        return None
    misled: list[tuple[str, str]] = []
    for entry in evidence.facts.all(Neighbour):
        if (entry.address, entry.mac) == (removal.address, removal.mac) and entry.state not in STATIC_STATES:
            misled += (
                (node, entry.interface) for node in start.files if is_same_host(entry.where, node, old)
            )
    device = find_mac_owner(evidence.facts, removal.mac)
    if not misled or (device is not None and not device.guest):
        return None
    owner = "another device" if device is None else device.describe()
    return ForeignAddress(address=address, mac=removal.mac, owner=owner, misled=tuple(misled))

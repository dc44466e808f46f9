"""The size limits of a Linux bridge's multicast database (net/bridge/br_multicast.c).

One database serves IGMP, MLD and all VLANs. It has an entry for each group, and for each source of a group.
"""

from __future__ import annotations

from collections.abc import Collection
from ipaddress import IPv6Address

from ..wire.membership import Address
from .dialect import solicited_node
from .effects import SourceFilter
from .membership import DatabaseKey, MembershipTable

MAX_BRIDGE_SOURCES = 32
"""The maximum number of sources per group and port (PG_SRC_ENT_LIMIT). The bridge ignores further sources."""
ALL_SNOOPERS = IPv6Address("ff02::6a")
"""The IPv6 All-Snoopers multicast address (RFC 4286 section 7)."""


def is_source_list_full(accepted: SourceFilter | None) -> bool:
    """Return whether the filter of a bridge port has no room for another source."""
    return accepted is not None and len(accepted.sources) >= MAX_BRIDGE_SOURCES


class BridgeDatabase:
    """The membership tables that count towards the ``mcast_hash_max`` of one bridge."""

    def __init__(self, link_local: Address | None = None, vlan: int = 0) -> None:
        """Create a database. A bridge with a link-local address joins two groups itself, in ``vlan``."""
        self._own: set[tuple[int, DatabaseKey]] = set()
        if isinstance(link_local, IPv6Address) and not link_local.is_unspecified:
            self._own = {(vlan, (group, None)) for group in (ALL_SNOOPERS, solicited_node(link_local))}
        self.tables: dict[MembershipTable, int] = {}
        """The VLAN ID of each table's entries, which is 0 on a bridge that is not VLAN-aware."""

    def has_room(self, table: MembershipTable, added: Collection[DatabaseKey], limit: int) -> bool:
        """Return whether the database can hold further entries of one of its tables."""
        if sum(other.database_size() for other in self.tables) + len(self._own) + len(added) <= limit:
            return True
        # The sum is too high if tables share a VLAN ID, or if a port has joined a group of the bridge.
        keys = self._own | {(self.tables[table], key) for key in added}
        for other, vlan in self.tables.items():
            keys.update((vlan, key) for key in other.database_keys())
        return len(keys) <= limit

"""Decide whether a snooping switch's data plane forwards a multicast datagram to a port.

The forwarding tables are built from the ``TableChange`` and ``ForwardingMode`` updates that the control plane
emits. The ``rule`` method looks up the decision for a port without side effects. The rules follow RFC 4541
section 2.1.2 (section 3 for IPv6). A lab installs the same rules in a real data plane, whereas the model and
the delivery explanations use this module to evaluate the rules.
"""

from __future__ import annotations

from enum import Enum
from typing import assert_never

from ..wire.ethernet import multicast_mac
from ..wire.membership import Address
from .dialect import is_link_local_group, never_pruned
from .effects import FilterMode, ForwardingMode, SnoopingTable, SourceFilter, TableChange, Unregistered
from .snooping_config import ForwardingSettings, Lookup

LINK_LOCAL_MACS = (b"\x01\x00\x5e\x00\x00", b"\x33\x33\x00\x00\x00\x01")
"""The MAC address prefixes of the multicast groups that are always flooded, 224.0.0.0/24 and ff02::1.

The prefixes also match every other group that maps to the same MAC addresses.
"""


class ForwardingRule(Enum):
    """The reason why a datagram is or is not forwarded to a port."""

    NOT_SNOOPING = "not-snooping"
    NEVER_PRUNED = "never-pruned"
    MEMBER = "member"
    ROUTER_PORT = "router-port"
    UNREGISTERED_FLOODS = "unregistered-floods"
    NO_MEMBER = "no-member"
    """The group has members, but this port is neither a member port nor a router port."""
    SOURCE_REFUSED = "source-refused"
    """The port is a member of the group, but its source filter excludes the datagram's source."""
    UNREGISTERED_TO_ROUTERS = "unregistered-to-routers"
    """The group has no members and the port is not a router port.

    The switch forwards unregistered groups only to router ports.
    """
    UNREGISTERED_DROPPED = "unregistered-dropped"
    SPARED = "spared"
    """The datagram is flooded, but this port is configured to be exempt from flooding."""

    @property
    def passes(self) -> bool:
        """Whether this forwarding rule sends the datagram to the port."""
        return self in _PASSING


_FLOODS = frozenset(
    {ForwardingRule.NOT_SNOOPING, ForwardingRule.NEVER_PRUNED, ForwardingRule.UNREGISTERED_FLOODS}
)
_PASSING = _FLOODS | {ForwardingRule.MEMBER, ForwardingRule.ROUTER_PORT}


class ForwardingTables:
    """The data plane of one switch for either IGMP or MLD.

    All traffic is forwarded until the control plane sets a forwarding mode. If the switch does not filter by
    source, a member port receives its group from every source, regardless of the port's source filter.
    """

    def __init__(self, settings: ForwardingSettings) -> None:
        self.settings = settings
        self.snooping = False
        self.unregistered = Unregistered.FLOOD
        self.routers: set[str] = set()
        self.members: dict[Address, dict[str, SourceFilter]] = {}
        """The member ports of each group, as reported by the control plane."""
        self._groups_of_mac: dict[bytes, set[Address]] = {}

    def set_mode(self, mode: ForwardingMode) -> None:
        """Apply a new forwarding mode."""
        self.snooping, self.unregistered = mode.snooping, mode.unregistered

    def change(self, change: TableChange) -> None:
        """Apply a change to the members or router ports. Querier changes do not affect forwarding."""
        match change.table:
            case SnoopingTable.MEMBER:
                if change.group is not None:
                    self._change_member(change.group, change)
            case SnoopingTable.ROUTER_PORT:
                (self.routers.add if change.present else self.routers.discard)(change.port)
            case SnoopingTable.QUERIER:
                pass
            case _:
                assert_never(change.table)

    def _change_member(self, group: Address, change: TableChange) -> None:
        ports = self.members.get(group)
        if change.present:
            if ports is None:
                ports = self.members[group] = {}
                self._groups_of_mac.setdefault(multicast_mac(group), set()).add(group)
            ports[change.port] = change.filter
        elif ports is not None:
            ports.pop(change.port, None)
            if not ports:
                del self.members[group]
                self._groups_of_mac[multicast_mac(group)].discard(group)

    def rule(self, group: Address, source: Address, port: str) -> ForwardingRule:
        """Return the rule that decides whether ``port`` gets a datagram from ``source`` to ``group``."""
        rule, settings = self._rule(group, source, port), self.settings
        if port not in settings.no_unregistered_ports or rule not in _FLOODS:
            return rule
        unregistered = rule is ForwardingRule.UNREGISTERED_FLOODS
        return ForwardingRule.SPARED if unregistered or settings.spared_all_floods else rule

    def _rule(self, group: Address, source: Address, port: str) -> ForwardingRule:
        if not self.snooping:
            return ForwardingRule.NOT_SNOOPING
        settings = self.settings
        by_mac = settings.lookup is Lookup.MAC
        if (
            never_pruned(group)
            or (settings.floods_link_groups and is_link_local_group(group))
            or (by_mac and multicast_mac(group).startswith(LINK_LOCAL_MACS))
        ):
            return ForwardingRule.NEVER_PRUNED
        if by_mac:
            registered, member = self._member_by_mac(group, port)
        else:
            ports = self.members.get(group)
            registered, member = ports is not None, None if ports is None else ports.get(port)
        filters = settings.source_filtering and not by_mac
        if member is not None and (not filters or member.passes(source)):
            return ForwardingRule.MEMBER
        if not registered:
            return self._unregistered_rule(port)
        if port in self.routers:
            return ForwardingRule.ROUTER_PORT
        return (
            ForwardingRule.NO_MEMBER
            if member is None or _joins_nothing(member)
            else ForwardingRule.SOURCE_REFUSED
        )

    def _unregistered_rule(self, port: str) -> ForwardingRule:
        match self.unregistered:
            case Unregistered.DROP:
                return ForwardingRule.UNREGISTERED_DROPPED
            case _ if port in self.routers:
                return ForwardingRule.ROUTER_PORT
            case Unregistered.FLOOD:
                return ForwardingRule.UNREGISTERED_FLOODS
            case Unregistered.ROUTER_PORTS:
                return ForwardingRule.UNREGISTERED_TO_ROUTERS
            case _:
                assert_never(self.unregistered)

    def _member_by_mac(self, group: Address, port: str) -> tuple[bool, SourceFilter | None]:
        groups = self._groups_of_mac.get(multicast_mac(group))
        if not groups:
            return False, None
        found = (self.members[group_at_mac].get(port) for group_at_mac in groups)
        return True, next((filter_ for filter_ in found if filter_ is not None), None)


def _joins_nothing(member: SourceFilter) -> bool:
    return member.mode is FilterMode.INCLUDE and not member.sources

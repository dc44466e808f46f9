"""Snooping switch configuration. Vendor differences are expressed as settings instead of subclasses.

All times are in protocol seconds, and ``scaled`` divides them for a lab that runs faster than real time.
Vendors differ mainly in three respects: whether entries age without queries, how unregistered groups are
forwarded, and where reports are relayed (RFC 4541 sections 2.1.1 and 2.1.2).
"""

from __future__ import annotations

from dataclasses import dataclass, field, replace
from enum import Enum

from multicast_harness.net.protocols.dialect import Dialect, is_link_local_group, never_pruned
from multicast_harness.net.protocols.effects import Unregistered
from multicast_harness.net.protocols.port_groups import RefusedGroups, StaticGroup, rejects
from multicast_harness.net.protocols.querier_config import QuerierConfig
from multicast_harness.net.protocols.storm_control import PortLimit
from multicast_harness.net.wire.membership import Address, Message


class FloodUntil(Enum):
    """The condition until which the switch floods, regardless of its rule for unregistered groups.

    - NEVER: the rule always applies.
    - QUERIER: all groups, including registered ones, are flooded until a querier is known (the Linux
      bridge since 3.11, RouterOS).
    - ROUTER_PORT: unregistered groups are flooded until there is a router port (Dell N-series, Catalyst).
    """

    NEVER = "never"
    QUERIER = "querier"
    ROUTER_PORT = "router-port"


class RelayTo(Enum):
    """The ports to which reports and leaves are relayed.

    RFC 4541 section 2.1.1 (1) recommends router ports.
    """

    ROUTER_PORTS = "router-ports"
    ALL = "all"


class Lookup(Enum):
    """The address by which a switch looks up groups. RFC 4541 section 2.1.2 (5) recommends the IP address.

    With MAC lookup, 32 IPv4 groups share each address, so traffic for any of them reaches the members of all.
    Groups that share a MAC address with 224.0.0.0/24 or ff02::1 are always flooded.
    """

    IP = "ip"
    MAC = "mac"


class HeaderCheck(Enum):
    """A check that an IGMP or MLD packet must pass before a switch processes it (RFC 9776 section 4)."""

    ROUTER_ALERT = "router-alert"
    HOPS = "hops"
    """The TTL or hop limit must be 1."""
    TRAFFIC_CLASS = "traffic-class"
    """The traffic class must be 0xC0. Applies only to IGMPv3 reports."""
    DESTINATION = "destination"
    """A report without records must be addressed to its group (RFC 2236 section 9, RFC 2710 section 8)."""


class GroupLimit(Enum):
    """How a switch handles a report that exceeds the group limit.

    - REFUSE: the group is not added, so it is treated as unregistered.
    - SNOOPING_OFF: the whole switch floods from then on, like the Linux bridge (measured on Linux 6.18).
    - ALL_TO_PORT: the group is added, and a port with more than ``most_groups_per_port`` groups receives
      the same traffic as a router port (vSphere). Reports above the switch-wide limit are still rejected.
    """

    REFUSE = "refuse"
    SNOOPING_OFF = "snooping-off"
    ALL_TO_PORT = "all-to-port"


class TopologyChange(Enum):
    """How a switch responds to a spanning tree topology change (RFC 4541 section 2.1.1 (4)).

    - NOTHING: ignore the change.
    - FLOOD: flood all multicast until ``topology_change_queries`` general queries have been seen.
    - QUERY: send a general query from the unspecified address on all ports.
    - SOLICIT: like FLOOD, and also send a leave for group 0.0.0.0 to the router ports, which makes the
      querier send a query immediately.
    - SOLICIT_AT_ROOT: SOLICIT on the spanning tree root and FLOOD elsewhere (Catalyst). The plan resolves
      this to one of the two.
    """

    NOTHING = "nothing"
    FLOOD = "flood"
    QUERY = "query"
    SOLICIT = "solicit"
    SOLICIT_AT_ROOT = "solicit-at-root"


@dataclass(frozen=True, slots=True, kw_only=True)
class ForwardingSettings:
    """The settings that control datagram lookup. See ``SnoopingConfig`` for the meaning of each field."""

    lookup: Lookup = Lookup.IP
    source_filtering: bool = False
    floods_link_groups: bool = False
    no_unregistered_ports: frozenset[str] = frozenset()
    spared_all_floods: bool = False


PLAIN_FORWARDING = ForwardingSettings()


@dataclass(frozen=True, slots=True, kw_only=True)
class SnoopingConfig:
    """The configuration of one switch. The defaults follow the RFCs, and an interval of 0 never expires.

    Raises ValueError for negative values or if the querier uses the other protocol.
    """

    dialect: Dialect = Dialect.IGMP
    snooping: bool = True
    newest_version: int = 3
    """The newest protocol version that the switch understands.

    Later messages, including queries, are flooded like messages of unknown type (RFC 4541 section 2.1.1 (3)),
    and the switch learns nothing from them.
    """
    unregistered: Unregistered = Unregistered.ROUTER_PORTS
    flood_until: FloodUntil = FloodUntil.NEVER
    grace: bool = True
    """With FloodUntil.QUERIER, keep flooding for the max response time after the first query, so that hosts
    can answer before pruning starts.
    """
    membership_interval_s: float = 260.0
    """The lifetime of a membership after its last report."""
    router_port_interval_s: float = 255.0
    """The lifetime of a router port after the last query received on it."""
    other_querier_interval_s: float = 255.0
    """How long a querier is remembered after its last query, if the switch has none of its own."""
    last_member_interval_s: float = 1.0
    """The interval between queries after a leave. Overrides the querier's own setting."""
    last_member_count: int = 2
    """The number of queries after a leave. If 0, neither leaves nor group queries shorten an entry's life."""
    fast_leave: bool = False
    fast_leave_ports: frozenset[str] = frozenset()
    static_router_ports: tuple[str, ...] = ()
    static_groups: tuple[StaticGroup, ...] = ()
    refused_groups: tuple[RefusedGroups, ...] = ()
    storm_control: tuple[PortLimit, ...] = ()
    """Limits on all multicast, so a limit configured for IGMP also applies to IPv6."""
    no_unregistered_ports: frozenset[str] = frozenset()
    """Ports that are excluded when unregistered groups are flooded."""
    learn_router_from_zero: bool = False
    """Learn router ports from queries sent by 0.0.0.0, which RFC 4541 section 2.1.1 (2) advises against."""
    zero_is_querier: bool = False
    """Accept 0.0.0.0 as the querier if the switch has no querier itself."""
    group_queries: bool = True
    """Flood group-specific queries and shorten the lifetime of the group's entries.

    Some switches relay leaves but do neither, so the querier receives no answer.
    """
    relay_reports_to: RelayTo = RelayTo.ROUTER_PORTS
    querier: QuerierConfig | None = None
    querier_needs_address: bool = False
    """A querier without an address stays silent instead of sending queries from 0.0.0.0."""
    querier_yields_to_router_port: bool = False
    """A static router port keeps the switch's own querier silent (Dell Force10)."""
    relay_records_to: RelayTo = RelayTo.ROUTER_PORTS
    """Where to relay messages addressed to all routers: reports with records (224.0.0.22, ff02::16) and
    leaves.

    The Linux bridge floods these and relays other reports to router ports.
    """
    source_filtering: bool = False
    """Track sources per port and forward accordingly.

    If false, a host that requests a group from some sources receives it from all sources.
    """
    report_suppression: bool = False
    """Relay only the first version 1 or 2 report per group after each general query, and only the last
    member's leave.

    Suppression stops for a group once group records have been received for it (Catalyst). If
    ``relay_reports_to`` is ALL, joins are still flooded and only answers to queries are suppressed, with the
    first answer going to router ports (Dell N-series).
    """
    lookup: Lookup = Lookup.IP
    checks: tuple[HeaderCheck, ...] = ()
    """Messages that fail a check are dropped and counted. Malformed messages always are."""
    most_groups: int = 0
    """Maximum number of groups on the switch, or 0 for no limit."""
    most_groups_per_port: int = 0
    """Maximum number of groups per port, or 0 for no limit.

    A report above the limit is either rejected, as on the Linux bridge, or makes the port receive all groups.
    """
    above_most_groups: GroupLimit = GroupLimit.REFUSE
    """The action taken when ``most_groups`` is exceeded."""
    learn_router_from_pim: bool = False
    """Learn a router port from a PIM hello for the hello's hold time (RFC 7761 section 4.9.2)."""
    any_source_in_ssm: bool = True
    """If false, any-source joins are ignored in 232.0.0.0/8 and ff3x::/32 (RFC 4604 section 3)."""
    floods_link_groups: bool = False
    """Flood link-local IPv6 groups and keep no entries for them, as for IPv4.

    RFC 4541 section 3 specifies this only for ff02::1.
    """
    on_topology_change: TopologyChange = TopologyChange.NOTHING
    topology_change_queries: int = 2
    topology_change_response_s: float = 10.0
    """The max response time of the query that TopologyChange.QUERY sends."""
    v1_response_s: float = 10.0
    """The max response time for IGMPv1 queries, which do not specify one."""
    mac: bytes = b"\x02\0\0\0\0\0"
    """The source MAC address of frames that the switch originates if no querier is configured."""

    # Behaviour that no RFC specifies, found by measurement (Linux 6.18, Open vSwitch 3.1).
    elected_querier_only: bool = False
    """Learn router ports only from the elected querier's general queries, and do not remember election
    losers.

    An unspecified address loses to the next querier. The switch's own querier stays silent while another
    querier is known, regardless of their addresses.
    """
    ignores_hold_time: bool = False
    """Give router ports learned from PIM hellos the same lifetime as for queries, even if the hold time is 0.
    """
    every_record_joins: bool = False
    """Without source filtering, treat every record as a join, except IS_IN and TO_IN without sources, which
    are leaves.
    """
    ignore_older_hosts: bool = False
    """Process leaves even if a version 1 host is present."""
    leave_without_querier: bool = False
    """Let a leave shorten an entry's lifetime to the last member query time even while no querier is known.
    """
    floods_reports: bool = False
    """Flood reports while all multicast is flooded because no querier is known.

    Version 1 and 2 hosts that receive them suppress their own reports.
    """
    no_members_on_router_ports: bool = False
    """Ignore joins on router ports, which already receive all groups.

    A group whose only members are on router ports therefore counts as unregistered.
    """
    ages_in_turn: bool = False
    """Age only the members of the least recently reported group.

    A group whose members have left counts as registered until it reaches the head of the queue.
    """
    one_list_of_routers: bool = False
    """Share router ports between IGMP and MLD.

    Each protocol's state machine must also be given the other protocol's queries.
    """
    keep_on_link_down: bool = False
    """Keep the state learned on a port when its link goes down."""
    remembers_querier: bool = False
    """Remember the querier while snooping is disabled, until it times out.

    When snooping is re-enabled, the switch does not wait for hosts to answer.
    """
    spared_all_floods: bool = False
    """Exclude ``no_unregistered_ports`` from all flooding, including 224.0.0.0/24 and other devices' queries.

    While the switch floods all multicast, these ports receive none.
    """
    mld_needs_alert: bool = False
    """Treat MLD messages without a Router Alert as ordinary multicast data, and do not learn from them."""
    vlan_snooping: bool = field(default=True, metadata={"optional": True})
    """If false, this VLAN shares its querier state and router ports with the other VLANs of a Linux bridge.

    Only ``BridgeVlan`` implements this. The metadata omits the default value from stored plans.
    """

    def __post_init__(self) -> None:
        intervals = (
            self.membership_interval_s,
            self.router_port_interval_s,
            self.other_querier_interval_s,
            self.last_member_interval_s,
            self.topology_change_response_s,
        )
        counts = (
            self.last_member_count,
            self.most_groups,
            self.most_groups_per_port,
            self.topology_change_queries,
        )
        if min(intervals) < 0 or min(counts) < 0:
            raise ValueError("a switch's intervals and counts must not be negative")
        if self.querier is not None and self.querier.dialect is not self.dialect:
            raise ValueError("a switch's querier must use the same protocol (IGMP or MLD) as its snooping")

    def scaled(self, speed: float) -> SnoopingConfig:
        """Return a copy with every time divided by ``speed``. Counts are unchanged."""
        return replace(
            self,
            membership_interval_s=self.membership_interval_s / speed,
            router_port_interval_s=self.router_port_interval_s / speed,
            other_querier_interval_s=self.other_querier_interval_s / speed,
            last_member_interval_s=self.last_member_interval_s / speed,
            topology_change_response_s=self.topology_change_response_s / speed,
            v1_response_s=self.v1_response_s / speed,
            querier=None if self.querier is None else self.querier.scaled(speed),
        )

    @property
    def forwarding(self) -> ForwardingSettings:
        """The part of the configuration that the data plane needs."""
        return ForwardingSettings(
            lookup=self.lookup,
            source_filtering=self.source_filtering,
            floods_link_groups=self.floods_link_groups,
            no_unregistered_ports=self.no_unregistered_ports,
            spared_all_floods=self.spared_all_floods,
        )

    def recognises(self, *, router_alert: bool) -> bool:
        """Return whether the switch recognises a message with or without a Router Alert as IGMP or MLD."""
        return router_alert or not (self.mld_needs_alert and self.dialect is Dialect.MLD)

    def understands(self, message: Message) -> bool:
        """Return whether the switch supports the protocol version of this message."""
        return self.dialect.version_of(message) <= self.newest_version

    def rejects(self, message: Message, port: str) -> bool:
        """Return whether the port's filters reject every group in a message."""
        return bool(self.refused_groups) and rejects(self.refused_groups, message, port)

    def named_ports(self) -> set[str]:
        """Return the ports to which the settings refer."""
        named = {*self.static_router_ports, *self.fast_leave_ports, *self.no_unregistered_ports}
        named |= {limit.port for limit in self.storm_control}
        named |= {static.port for static in self.static_groups}
        return named | {refused.port for refused in self.refused_groups}

    def never_prunes(self, group: Address) -> bool:
        """Return whether the group is flooded regardless of the tables."""
        return never_pruned(group) or (self.floods_link_groups and is_link_local_group(group))

    def has_fast_leave(self, port: str) -> bool:
        """Return whether fast leave applies to this port."""
        return self.fast_leave or port in self.fast_leave_ports

    def effective_querier(self) -> QuerierConfig | None:
        """Return the effective querier configuration, with the switch's last member settings applied.

        Return None if the querier does not run. Disabling snooping also disables the querier, as on the Linux
        bridge and Catalyst. If so configured, a static router port silences it even while that link is down
        (Dell Force10). It is also silent if hosts would not accept its address, or if it requires an address
        and has none (Catalyst).
        """
        if self.querier is None or not self.snooping:
            return None
        if self.querier_yields_to_router_port and self.static_router_ports:
            return None
        if self.querier_needs_address and self.querier.address.is_unspecified:
            return None
        if not self.dialect.can_query_from(self.querier.address):
            return None
        return replace(
            self.querier,
            last_member_interval_s=self.last_member_interval_s,
            last_member_count=self.last_member_count,
        )

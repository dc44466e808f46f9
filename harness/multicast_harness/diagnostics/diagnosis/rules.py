"""The diagnosis rules, which provide evidence for and against each cause of a multicast fault.

Each rule has a weight and a reason. A rule examines all facts and returns at most one finding. A finding
counts once, regardless of how many facts support it. A cause's score is the sum of the weights of its
matching rules. The only tuning parameters are the six weights and the thresholds for loss patterns.
"""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass
from enum import IntEnum

from multicast_harness.diagnostics.diagnosis import _port_findings as ports
from multicast_harness.diagnostics.diagnosis import cluster_findings as clusters
from multicast_harness.diagnostics.diagnosis import host_findings as hosts
from multicast_harness.diagnostics.diagnosis import probe_findings as probes
from multicast_harness.diagnostics.diagnosis import switch_findings as switches
from multicast_harness.diagnostics.diagnosis.fact_index import FactIndex
from multicast_harness.diagnostics.diagnosis.findings import RuleFinding


class Weight(IntEnum):
    """The amount that a diagnostic finding adds to the score of a possible fault cause."""

    PROVES = 6
    """The weight of a finding that shows the cause of a multicast fault directly.

    Examples are a firewall rule that drops the traffic, or two conflicting settings.
    """
    POINTS = 3
    """The weight of a finding that is typical of the suspected cause and of few other causes."""
    SUGGESTS = 2
    """The weight of a finding that the suspected cause would produce, but that several other causes would
    also produce.
    """
    FITS = 1
    """The weight of a finding that is merely consistent with the suspected cause."""
    AGAINST = -2
    """The weight of a finding that the suspected cause alone does not explain."""
    RULES_OUT = -12
    """The weight of a finding that rules out the suspected cause."""


@dataclass(frozen=True, slots=True, kw_only=True)
class DiagnosisRule:
    """A check whose finding is evidence for or against one cause of a multicast fault.

    ``reason`` explains why the finding is relevant.
    """

    cause: str
    weight: Weight
    find: Callable[[FactIndex], RuleFinding | None]
    reason: str


def _rule(
    cause: str, weight: Weight, find: Callable[[FactIndex], RuleFinding | None], reason: str
) -> DiagnosisRule:
    return DiagnosisRule(cause=cause, weight=weight, find=find, reason=reason)


_QUERIER = "snooping-without-querier"
_PARTITIONED = "switches-keep-groups-apart"
_ALL_FILTERED = "all-multicast-filtered"
_IGMP = "host-firewall-igmp"
_FIREWALL = "host-firewall-multicast"
_PACKET_LOSS = "path-loses"
W = Weight

RULES = (
    _rule(_QUERIER, W.POINTS, probes.find_stop_at_membership_expiry,
          "a membership expires 260 to 300 s after the host's last report"),
    _rule(_QUERIER, W.POINTS, probes.find_delivery_for_one_interval,
          "this duration matches the usual membership timeout of a switch"),
    _rule(_QUERIER, W.FITS, probes.find_stop_at_other_time,
          "the switch may have a shorter membership timeout, or the host may have joined before the test"),
    _rule(_QUERIER, W.FITS, probes.find_total_loss,
          "the memberships may have expired before the test started"),
    _rule(_QUERIER, W.POINTS, switches.find_missing_querier,
          "without queries, hosts do not renew their memberships"),
    _rule(_QUERIER, W.SUGGESTS, switches.find_querier_not_configured,
          "another device would have to act as the querier"),
    _rule(_QUERIER, W.FITS, switches.find_snooping_enabled,
          "only a snooping switch restricts multicast to member ports"),
    _rule(_QUERIER, W.SUGGESTS, hosts.find_corosync_multicast_loss,
          "corosync still received the token, which is sent by unicast"),
    _rule(_QUERIER, W.FITS, hosts.find_corosync_retransmits,
          "retransmit requests can indicate either total or partial multicast loss"),
    _rule(_QUERIER, W.FITS, hosts.find_corosync_membership_conflict,
          "corosync sends its membership proposals by multicast"),
    _rule(_QUERIER, W.SUGGESTS, clusters.find_isolated_nodes,
          "the nodes are running but do not receive each other's messages"),
    _rule(_QUERIER, W.FITS, clusters.find_missing_nodes,
          "a node that receives no multicast drops out of the cluster"),
    _rule(_QUERIER, W.FITS, clusters.find_faulty_rings,
          "multicast loss can cause a ring to be marked as faulty"),
    _rule(_QUERIER, W.AGAINST, hosts.find_unicast_transport,
          "this cluster does not need multicast"),
    _rule(_QUERIER, W.FITS, hosts.find_multicast_vxlans,
          "membership of the VXLAN group expires like any other membership"),
    _rule(_QUERIER, W.SUGGESTS, switches.find_missing_router_port,
          "a switch that receives queries would have a router port"),
    _rule(_QUERIER, W.AGAINST, switches.find_active_queriers,
          "periodic queries keep memberships from expiring"),
    _rule(_QUERIER, W.AGAINST, switches.find_zero_source_queries,
          "a querier exists, although it has no IP address"),
    _rule(_QUERIER, W.AGAINST, switches.find_local_querier_enabled,
          "an enabled querier should be sending queries"),
    _rule(_QUERIER, W.AGAINST, switches.find_linux_only_snooping,
          "a Linux bridge floods multicast when there is no querier"),
    _rule(_QUERIER, W.AGAINST, switches.find_snooping_disabled,
          "without snooping, the switch has no memberships that could expire"),
    _rule(_QUERIER, W.AGAINST, probes.find_unicast_loss,
          "snooping does not affect unicast"),
    _rule(_QUERIER, W.AGAINST, probes.find_intermittent_outages,
          "without queries, multicast would not resume"),
    _rule(_QUERIER, W.AGAINST, switches.find_querier_in_other_vlan,
          "a querier exists, but in a different VLAN"),
    _rule(_QUERIER, W.AGAINST, switches.find_querier_in_other_network,
          "a querier exists, but possibly in a different VLAN"),
    _rule(_QUERIER, W.AGAINST, switches.find_querier_for_other_family,
          "a querier exists, but for the other IP version"),
    _rule(_QUERIER, W.RULES_OUT, probes.find_long_loss_free_run,
          "without queries, the memberships would have expired during the test"),

    _rule(_PARTITIONED, W.POINTS, probes.find_partitions,
          "each switch knows only its local members and has no router port"),
    _rule(_PARTITIONED, W.FITS, probes.find_total_loss_on_some_pairs,
          "the sender may be connected to another switch"),
    _rule(_PARTITIONED, W.AGAINST, switches.find_active_queriers,
          "each switch learns a router port from the queries"),
    _rule(_PARTITIONED, W.RULES_OUT, probes.find_loss_free_run,
          "no node is isolated"),

    _rule("querier-zero-source", W.POINTS, switches.find_zero_source_queries,
          "queries from 0.0.0.0 do not create a router port; see RFC 4541 section 2.1.1"),
    _rule("querier-zero-source", W.POINTS, switches.find_zero_source_bridges,
          "mcast_query_use_ifaddr is 0"),

    _rule("querier-too-slow", W.PROVES, switches.find_long_query_interval,
          "memberships expire before the hosts respond to the next query"),
    _rule("querier-too-slow", W.POINTS, switches.find_interval_above_default_timeout,
          "memberships expire before the hosts respond to the next query"),
    _rule("querier-too-slow", W.POINTS, switches.find_expiry_before_response,
          "a host that responds late loses multicast until its report arrives"),
    _rule("querier-too-slow", W.POINTS, switches.find_router_port_expiry,
          "a switch forwards reports and multicast data to its router ports"),
    _rule("querier-too-slow", W.SUGGESTS, switches.find_short_membership_timeout,
          "most queriers send a query every 125 s"),
    _rule("querier-too-slow", W.SUGGESTS, probes.find_intermittent_outages,
          "each query restores multicast until the membership expires again"),

    _rule("querier-in-other-vlan", W.PROVES, switches.find_querier_in_other_vlan,
          "queries are not forwarded between VLANs"),
    _rule("querier-in-other-vlan", W.PROVES, switches.find_local_querier_in_other_vlan,
          "queries are not forwarded between VLANs"),
    _rule("querier-in-other-vlan", W.POINTS, switches.find_querier_in_other_network,
          "a different subnet usually means a different VLAN"),

    _rule("querier-of-other-family", W.PROVES, switches.find_querier_for_other_family,
          "IGMP and MLD are independent"),

    _rule("querier-late", W.POINTS, probes.find_late_start,
          "forwarding began only after the test had started"),

    _rule("several-queriers", W.POINTS, switches.find_competing_queriers,
          "only the querier with the lowest address should send queries; see RFC 9776 section 6.6.2"),
    _rule("several-queriers", W.SUGGESTS, switches.find_multiple_elected_queriers,
          "the queriers do not receive each other's queries, or one ignores the election"),

    _rule("reports-not-understood", W.POINTS, switches.find_version_mismatch,
          "the switch floods or drops newer reports without learning memberships from them"),
    _rule("reports-not-understood", W.FITS, switches.find_unlearned_groups,
          "a switch adds a group to its table if it can parse the reports"),

    _rule("node-deaf", W.POINTS, probes.find_node_not_receiving,
          "each node's statistics cover only the traffic that it received"),
    _rule("node-deaf", W.SUGGESTS, probes.find_total_loss_in_single_report,
          "the output of the other nodes is needed to confirm this"),
    _rule("node-deaf", W.FITS, probes.find_outage_in_single_report,
          "the output of the other nodes is needed to confirm this"),

    _rule("node-mute", W.POINTS, probes.find_node_not_received,
          "all other nodes lost multicast from the same sender"),
    _rule("node-mute", W.PROVES, hosts.filter_drops_sent,
          "multicast that the sender's firewall drops cannot reach any node"),
    _rule("node-mute", W.FITS, probes.find_total_loss_from_one_peer,
          "the receiver has joined the group, because it receives multicast from the other nodes"),
    _rule("node-mute", W.FITS, probes.find_total_loss_on_some_pairs,
          "the output of the other nodes is needed to confirm this"),

    _rule(_IGMP, W.PROVES, hosts.filter_drops_igmp,
          "a host that receives no queries does not renew its memberships"),
    _rule(_IGMP, W.PROVES, hosts.filter_drops_reports,
          "a switch learns group members from their membership reports"),
    _rule(_IGMP, W.AGAINST, hosts.filter_accepts_igmp,
          "the rest of the input shows that cluster traffic comes from an accepted interface or network"),
    _rule(_IGMP, W.FITS, hosts.filter_may_drop_igmp,
          "a host that receives no queries does not renew its memberships"),
    _rule(_IGMP, W.SUGGESTS, probes.find_stop_despite_querier,
          "the group members are not responding to queries"),
    _rule(_IGMP, W.FITS, probes.find_stop_on_one_node,
          "only this node's membership expired on the switch"),

    _rule(_FIREWALL, W.PROVES, hosts.filter_drops_multicast,
          "the multicast is dropped on the host, not in the network"),
    _rule(_FIREWALL, W.AGAINST, hosts.filter_accepts_multicast,
          "the rest of the input shows that cluster traffic comes from an accepted interface or network"),
    _rule(_FIREWALL, W.PROVES, hosts.filter_drops_probe,
          "the rule blocks the probe but not the cluster's traffic"),
    _rule(_FIREWALL, W.SUGGESTS, hosts.find_cluster_formation_failure,
          "corosync's log message names a firewall as the most common cause"),
    _rule(_FIREWALL, W.FITS, hosts.find_loss_inside_host,
          "a firewall drops packets after capture, before they reach the application"),
    _rule(_FIREWALL, W.SUGGESTS, probes.find_node_not_receiving,
          "a host firewall affects only the node that it runs on"),
    _rule(_FIREWALL, W.FITS, hosts.find_possible_firewall_loss,
          "a firewall rule or policy can drop multicast and still accept unicast"),
    _rule(_FIREWALL, W.SUGGESTS, probes.find_multicast_without_unicast,
          "links and switches do not drop unicast while forwarding multicast"),
    _rule(_FIREWALL, W.FITS, probes.find_unresponsive_peers,
          "a firewall may also be dropping the probe's requests"),

    _rule("host-ignores", W.PROVES, hosts.find_loss_inside_host,
          "the datagrams were dropped inside the host, between the interface and the application"),
    _rule("host-ignores", W.POINTS, hosts.find_join_on_wrong_interface,
          "an application receives a group only on the interface on which it joined"),
    _rule("host-ignores", W.FITS, hosts.find_strict_rp_filter,
          "strict rp_filter drops a packet if the route back to its source uses another interface"),
    _rule("host-ignores", W.SUGGESTS, hosts.find_rp_filter_drops,
          "packets dropped by rp_filter never reach an application"),
    _rule("host-ignores", W.AGAINST, hosts.filter_drops_multicast,
          "the firewall alone explains the loss"),

    _rule("joined-on-bridge-port", W.PROVES, hosts.find_vxlan_on_bridge_port,
          "the bridge consumes all traffic from its ports, so the VXLAN interface receives nothing"),
    _rule("joined-on-bridge-port", W.POINTS, hosts.find_join_on_bridge_port,
          "the bridge consumes all traffic from its ports, so the application receives nothing"),

    _rule("on-loopback", W.PROVES, hosts.find_corosync_on_loopback,
          "other nodes cannot reach corosync on a loopback address"),

    _rule("host-too-busy", W.PROVES, hosts.find_corosync_scheduling_pause,
          "corosync cannot respond while it is not scheduled"),

    _rule("too-many-groups", W.PROVES, hosts.find_rejected_joins,
          "the kernel returns this error when a socket has joined too many groups"),
    _rule("too-many-groups", W.SUGGESTS, hosts.find_membership_limit_reached,
          "if a single socket holds all of these memberships, its next join will fail"),

    _rule("needs-no-multicast", W.POINTS, hosts.find_unicast_transport,
          "this transport uses only unicast; see corosync.conf(5)"),

    _rule("size-limit", W.PROVES, hosts.find_oversized_netmtu,
          "packets larger than the MTU are fragmented or dropped"),
    _rule("size-limit", W.FITS, hosts.find_jumbo_netmtu,
          "most switches have a default MTU of 1500"),
    _rule("size-limit", W.PROVES, hosts.find_large_ping_loss,
          "the hosts are configured to send packets of that size"),
    _rule("size-limit", W.FITS, hosts.find_corosync_multicast_loss,
          "corosync's token is a small packet, whereas its messages can be large"),
    _rule("size-limit", W.FITS, hosts.find_corosync_retransmits,
          "large messages may be dropped while small messages are delivered"),
    _rule("size-limit", W.POINTS, probes.find_size_dependent_loss,
          "small packets are delivered, but large packets are not"),
    _rule("size-limit", W.POINTS, switches.find_mtu_mismatch,
          "a frame that fits the larger MTU is dropped at the port with the smaller MTU"),

    _rule(_ALL_FILTERED, W.POINTS, probes.find_total_loss_on_all_nodes,
          "unicast works, but no node receives multicast"),
    _rule(_ALL_FILTERED, W.SUGGESTS, probes.find_total_loss_in_single_report,
          "the other nodes may not be receiving multicast either"),
    _rule(_ALL_FILTERED, W.FITS, probes.find_total_loss_on_single_pair,
          "a single pair of nodes is weak evidence"),
    _rule(_ALL_FILTERED, W.FITS, probes.find_listeners_without_data,
          "a single receiver is weak evidence"),
    _rule(_ALL_FILTERED, W.SUGGESTS, clusters.find_isolated_nodes,
          "the nodes are running but do not receive each other's messages"),
    _rule(_ALL_FILTERED, W.AGAINST, hosts.find_unicast_transport,
          "this cluster does not need multicast"),
    _rule(_ALL_FILTERED, W.RULES_OUT, hosts.find_captured_multicast,
          "this shows that the network forwards multicast"),
    _rule(_ALL_FILTERED, W.FITS, hosts.find_corosync_multicast_loss,
          "corosync still received the token, which is sent by unicast"),
    _rule(_ALL_FILTERED, W.RULES_OUT, probes.find_delivered_multicast,
          "this shows that the network forwards some multicast"),
    _rule(_ALL_FILTERED, W.AGAINST, switches.find_received_queries,
          "queries are also sent by multicast"),

    _rule("ssm-range", W.FITS, probes.find_total_loss_in_ssm_range,
          "devices that enforce RFC 4607 ignore any-source joins in 232.0.0.0/8"),
    _rule("ssm-range", W.RULES_OUT, probes.find_total_loss_outside_ssm_range,
          "groups outside the source-specific range also fail"),

    _rule("link-local-alias", W.POINTS, probes.find_link_local_groups,
          "switches flood link-local groups; see RFC 4541 section 2.1.2"),
    _rule("link-local-alias", W.SUGGESTS, probes.find_link_local_aliases,
          "switches that forward by MAC address flood such groups"),
    _rule("link-local-alias", W.POINTS, switches.find_flooded_aliases,
          "this shows that a switch is flooding the group"),

    _rule("snooping-off-floods", W.FITS, switches.find_snooping_disabled,
          "a switch without snooping floods all multicast"),
    _rule("snooping-off-floods", W.POINTS, switches.find_flooded_groups,
          "this shows that a switch is flooding the group"),
    _rule("snooping-off-floods", W.AGAINST, switches.find_snooping_enabled,
          "at least one switch has snooping enabled"),

    _rule("duplicates", W.POINTS, probes.find_duplicates,
          "the same reply arrived over two paths"),

    _rule("table-overflow", W.PROVES, switches.find_table_overflow,
          "the switch reported the overflow"),
    _rule("table-overflow", W.SUGGESTS, switches.find_full_table,
          "the table has no space for another group"),

    _rule("node-absent", W.POINTS, probes.find_unresponsive_peers,
          "a node that is running the probe would reply by unicast"),
    _rule("node-absent", W.FITS, clusters.find_missing_nodes,
          "a missing node may be down"),
    _rule("node-absent", W.AGAINST, probes.find_partly_responsive_peers,
          "this shows that the probe is running on that node"),

    _rule("trunk-lacks-vlan", W.PROVES, switches.find_vlan_missing_from_trunk,
          "no traffic in that VLAN reaches the other switch"),
    _rule("trunk-lacks-vlan", W.PROVES, ports.find_links_without_vlan,
          "the cluster has nodes on both sides of the link"),

    _rule("port-disabled", W.PROVES, ports.find_disabled_ports,
          "no other port in the input leads to that device"),
    _rule("vlan-inactive", W.PROVES, ports.find_inactive_vlans,
          "the ports of an inactive VLAN forward nothing"),
    _rule("native-vlan-mismatch", W.PROVES, ports.find_native_mismatch,
          "untagged frames arrive in the native VLAN of the receiving port"),
    _rule("native-vlan-mismatch", W.SUGGESTS, ports.find_possible_native_mismatch,
          "this matters if the cluster is in one of these VLANs"),
    _rule("lag-mode-mismatch", W.PROVES, ports.find_lag_mismatch,
          "a LAG needs either two static ends, or LACP at both ends with at least one active"),
    _rule("port-filters-igmp", W.PROVES, ports.find_filtered_igmp,
          "a snooping switch learns group members from their membership reports"),
    _rule("port-filters-multicast", W.PROVES, ports.find_filtered_multicast,
          "the switch drops the cluster's multicast at this port"),
    _rule("ports-isolated", W.PROVES, ports.find_isolated_ports,
          "a switch forwards nothing between isolated ports"),

    _rule("bridge-querier-untagged", W.PROVES, ports.find_untagged_bridge_querier,
          "the bridge stops flooding in all VLANs, but only members in the native VLAN are queried"),
    _rule("bridge-querier-untagged", W.SUGGESTS, ports.find_possibly_untagged_bridge_querier,
          "this matters unless another device sends queries in that VLAN"),
    _rule("bridge-shares-querier", W.PROVES, ports.find_shared_querier_state,
          "without mcast_vlan_snooping, a query in any VLAN stops the bridge from flooding in all VLANs"),

    _rule(_PACKET_LOSS, W.POINTS, probes.find_unicast_loss,
          "snooping does not affect unicast"),
    _rule(_PACKET_LOSS, W.SUGGESTS, hosts.find_corosync_token_loss,
          "the token is sent by unicast, which snooping does not affect"),
    _rule(_PACKET_LOSS, W.SUGGESTS, hosts.find_corosync_link_down,
          "kronosnet monitors its links with unicast packets"),
    _rule(_PACKET_LOSS, W.FITS, hosts.find_corosync_membership_conflict,
          "this suggests packet loss between the nodes"),
    _rule(_PACKET_LOSS, W.POINTS, clusters.find_disconnected_links,
          "kronosnet monitors its links with unicast packets"),
    _rule(_PACKET_LOSS, W.FITS, clusters.find_faulty_rings,
          "the ring may be losing its token, which is sent by unicast"),
    _rule(_PACKET_LOSS, W.FITS, hosts.find_corosync_retransmits,
          "a faulty cable or a slow host causes occasional packet loss"),
    _rule(_PACKET_LOSS, W.FITS, probes.find_minor_unicast_loss,
          "a faulty cable may be causing additional loss"),
    _rule(_PACKET_LOSS, W.FITS, probes.find_sporadic_loss,
          "a faulty cable or a full queue drops individual packets"),

    _rule("rate-limit", W.POINTS, probes.find_loss_at_high_rate,
          "a rate limit forwards traffic up to the limit and drops the rest"),
    _rule("rate-limit", W.SUGGESTS, probes.find_steady_loss,
          "an expired membership would cause total loss, not partial loss"),

    _rule("middle-of-a-run", W.FITS, probes.find_unicast_only_excerpt,
          "there are too few replies to conclude that multicast is being lost"),

    _rule("short-test", W.FITS, probes.find_short_loss_free_run,
          "a missing querier causes no loss until the memberships expire"),
)  # fmt: skip

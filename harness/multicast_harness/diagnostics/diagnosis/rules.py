"""The rules that provide evidence for and against each cause, each with a weight and a reason.

A rule examines all facts and returns at most one finding. A finding counts once, regardless of how many facts
support it. A cause's score is the sum of the weights of its matching rules. The only tuning parameters are
the six weights and the thresholds for loss patterns.
"""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass
from enum import IntEnum

from multicast_harness.diagnostics.diagnosis import cluster_findings as clusters
from multicast_harness.diagnostics.diagnosis import host_findings as hosts
from multicast_harness.diagnostics.diagnosis import probe_findings as probes
from multicast_harness.diagnostics.diagnosis import switch_findings as switches
from multicast_harness.diagnostics.diagnosis.fact_index import Complaint
from multicast_harness.diagnostics.diagnosis.findings import Found


class Weight(IntEnum):
    """The contribution of a finding to a cause's score."""

    PROVES = 6
    """The input shows the fault directly, such as a rule that drops or two conflicting settings."""
    POINTS = 3
    """The cause predicts exactly this finding, and few other causes do."""
    SUGGESTS = 2
    """The cause predicts this finding, but so do several others."""
    FITS = 1
    """The finding is consistent with the cause."""
    AGAINST = -2
    """The cause alone does not explain the finding."""
    RULES_OUT = -12
    """The cause is impossible."""


@dataclass(frozen=True, slots=True, kw_only=True)
class DiagnosisRule:
    """A check that counts for or against a cause. ``reason`` explains why its finding is relevant."""

    cause: str
    weight: Weight
    find: Callable[[Complaint], Found | None]
    reason: str


def _rule(
    cause: str, weight: Weight, find: Callable[[Complaint], Found | None], reason: str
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
    _rule(_QUERIER, W.POINTS, probes.stopped_when_memberships_age_out,
          "a membership expires 260 to 300 s after the host's last report"),
    _rule(_QUERIER, W.POINTS, probes.arrived_for_one_interval,
          "this duration matches the usual membership timeout of a switch"),
    _rule(_QUERIER, W.FITS, probes.stopped_otherwise,
          "the switch may have a shorter membership timeout, or the host may have joined before the test"),
    _rule(_QUERIER, W.FITS, probes.never_came,
          "the memberships may have expired before the test started"),
    _rule(_QUERIER, W.POINTS, switches.nobody_queries,
          "without queries, hosts do not renew their memberships"),
    _rule(_QUERIER, W.SUGGESTS, switches.nobody_is_told_to_ask,
          "another device would have to act as the querier"),
    _rule(_QUERIER, W.FITS, switches.snoops,
          "only a snooping switch restricts multicast to member ports"),
    _rule(_QUERIER, W.SUGGESTS, hosts.totem_lost_multicast,
          "corosync still received the token, which is sent by unicast"),
    _rule(_QUERIER, W.FITS, hosts.totem_asks_again,
          "retransmit requests can indicate either total or partial multicast loss"),
    _rule(_QUERIER, W.FITS, hosts.totem_disagrees,
          "corosync sends its membership proposals by multicast"),
    _rule(_QUERIER, W.SUGGESTS, clusters.every_node_is_alone,
          "the nodes are running but do not receive each other's messages"),
    _rule(_QUERIER, W.FITS, clusters.nodes_are_missing,
          "a node that receives no multicast drops out of the cluster"),
    _rule(_QUERIER, W.FITS, clusters.link_is_faulty,
          "multicast loss can cause a ring to be marked as faulty"),
    _rule(_QUERIER, W.AGAINST, hosts.totem_goes_by_unicast,
          "this cluster does not need multicast"),
    _rule(_QUERIER, W.FITS, hosts.tunnel_floods_by_group,
          "membership of the VXLAN group expires like any other membership"),
    _rule(_QUERIER, W.SUGGESTS, switches.no_router_port,
          "a switch that receives queries would have a router port"),
    _rule(_QUERIER, W.AGAINST, switches.somebody_queries,
          "periodic queries keep memberships from expiring"),
    _rule(_QUERIER, W.AGAINST, switches.zero_querier,
          "a querier exists, although it has no IP address"),
    _rule(_QUERIER, W.AGAINST, switches.own_querier_on,
          "an enabled querier should be sending queries"),
    _rule(_QUERIER, W.AGAINST, switches.only_linux_snoops,
          "a Linux bridge floods multicast when there is no querier"),
    _rule(_QUERIER, W.AGAINST, switches.nobody_snoops,
          "without snooping, the switch has no memberships that could expire"),
    _rule(_QUERIER, W.AGAINST, probes.unicast_lost,
          "snooping does not affect unicast"),
    _rule(_QUERIER, W.AGAINST, probes.on_and_off,
          "without queries, multicast would not resume"),
    _rule(_QUERIER, W.AGAINST, switches.other_vlan_has_one,
          "a querier exists, but in a different VLAN"),
    _rule(_QUERIER, W.AGAINST, switches.querier_of_other_network,
          "a querier exists, but possibly in a different VLAN"),
    _rule(_QUERIER, W.AGAINST, switches.other_family_has_one,
          "a querier exists, but for the other IP version"),
    _rule(_QUERIER, W.RULES_OUT, probes.all_came_for_long,
          "without queries, the memberships would have expired during the test"),

    _rule(_PARTITIONED, W.POINTS, probes.two_sides,
          "each switch knows only its local members and has no router port"),
    _rule(_PARTITIONED, W.FITS, probes.some_never_came,
          "the sender may be connected to another switch"),
    _rule(_PARTITIONED, W.AGAINST, switches.somebody_queries,
          "each switch learns a router port from the queries"),
    _rule(_PARTITIONED, W.RULES_OUT, probes.nothing_failed,
          "no node is isolated"),

    _rule("querier-zero-source", W.POINTS, switches.zero_querier,
          "queries from 0.0.0.0 do not create a router port; see RFC 4541 section 2.1.1"),
    _rule("querier-zero-source", W.POINTS, switches.bridge_queries_from_zero,
          "mcast_query_use_ifaddr is 0"),

    _rule("querier-too-slow", W.PROVES, switches.queries_too_rare,
          "memberships expire before the hosts respond to the next query"),
    _rule("querier-too-slow", W.POINTS, switches.queries_rarer_than_usual,
          "memberships expire before the hosts respond to the next query"),
    _rule("querier-too-slow", W.POINTS, switches.answers_too_late,
          "a host that responds late loses multicast until its report arrives"),
    _rule("querier-too-slow", W.POINTS, switches.router_ports_age,
          "a switch forwards reports and multicast data to its router ports"),
    _rule("querier-too-slow", W.SUGGESTS, switches.ages_within_a_usual_interval,
          "most queriers send a query every 125 s"),
    _rule("querier-too-slow", W.SUGGESTS, probes.on_and_off,
          "each query restores multicast until the membership expires again"),

    _rule("querier-in-other-vlan", W.PROVES, switches.other_vlan_has_one,
          "queries are not forwarded between VLANs"),
    _rule("querier-in-other-vlan", W.PROVES, switches.own_querier_in_other_vlan,
          "queries are not forwarded between VLANs"),
    _rule("querier-in-other-vlan", W.POINTS, switches.querier_of_other_network,
          "a different subnet usually means a different VLAN"),

    _rule("querier-of-other-family", W.PROVES, switches.other_family_has_one,
          "IGMP and MLD are independent"),

    _rule("querier-late", W.POINTS, probes.came_late,
          "forwarding began only after the test had started"),

    _rule("several-queriers", W.POINTS, switches.several_ask,
          "only the querier with the lowest address should send queries; see RFC 9776 section 6.6.2"),
    _rule("several-queriers", W.SUGGESTS, switches.several_are_elected,
          "the queriers do not receive each other's queries, or one ignores the election"),

    _rule("reports-not-understood", W.POINTS, switches.reads_older_versions,
          "the switch floods or drops newer reports without learning memberships from them"),
    _rule("reports-not-understood", W.FITS, switches.reports_are_not_entered,
          "a switch adds a group to its table if it can parse the reports"),

    _rule("node-deaf", W.POINTS, probes.one_is_deaf,
          "each node's statistics cover only the traffic that it received"),
    _rule("node-deaf", W.SUGGESTS, probes.never_came_to_one_node,
          "the output of the other nodes is needed to confirm this"),
    _rule("node-deaf", W.FITS, probes.one_report_lost_all,
          "the output of the other nodes is needed to confirm this"),

    _rule("node-mute", W.POINTS, probes.one_is_mute,
          "all other nodes lost multicast from the same sender"),
    _rule("node-mute", W.PROVES, hosts.filter_drops_sent,
          "multicast that the sender's firewall drops cannot reach any node"),
    _rule("node-mute", W.FITS, probes.one_peer_never_came,
          "the receiver has joined the group, because it receives multicast from the other nodes"),
    _rule("node-mute", W.FITS, probes.some_never_came,
          "the output of the other nodes is needed to confirm this"),

    _rule(_IGMP, W.PROVES, hosts.filter_drops_igmp,
          "a host that receives no queries does not renew its memberships"),
    _rule(_IGMP, W.PROVES, hosts.filter_drops_reports,
          "a switch learns group members from their membership reports"),
    _rule(_IGMP, W.AGAINST, hosts.filter_lets_igmp,
          "the rest of the input shows that cluster traffic comes from an accepted interface or network"),
    _rule(_IGMP, W.FITS, hosts.filter_may_drop_igmp,
          "a host that receives no queries does not renew its memberships"),
    _rule(_IGMP, W.SUGGESTS, probes.stopped_though_queried,
          "the group members are not responding to queries"),
    _rule(_IGMP, W.FITS, probes.stopped_at_one,
          "only this node's membership expired on the switch"),

    _rule(_FIREWALL, W.PROVES, hosts.filter_drops_multicast,
          "the multicast is dropped on the host, not in the network"),
    _rule(_FIREWALL, W.AGAINST, hosts.filter_lets_multicast,
          "the rest of the input shows that cluster traffic comes from an accepted interface or network"),
    _rule(_FIREWALL, W.PROVES, hosts.filter_drops_probe,
          "the rule blocks the probe but not the cluster's traffic"),
    _rule(_FIREWALL, W.SUGGESTS, hosts.totem_cannot_form,
          "corosync's log message names a firewall as the most common cause"),
    _rule(_FIREWALL, W.FITS, hosts.arrived_and_not_heard,
          "a firewall drops packets after capture, before they reach the application"),
    _rule(_FIREWALL, W.SUGGESTS, probes.one_is_deaf,
          "a host firewall affects only the node that it runs on"),
    _rule(_FIREWALL, W.FITS, hosts.never_came_or_may_be_dropped,
          "an INPUT chain that drops by default blocks new multicast traffic"),
    _rule(_FIREWALL, W.SUGGESTS, probes.only_multicast_came,
          "links and switches do not drop unicast while forwarding multicast"),
    _rule(_FIREWALL, W.FITS, probes.somebody_silent,
          "a firewall may also be dropping the probe's requests"),

    _rule("host-ignores", W.PROVES, hosts.arrived_and_not_heard,
          "the datagrams were dropped inside the host, between the interface and the application"),
    _rule("host-ignores", W.POINTS, hosts.joined_elsewhere,
          "an application receives a group only on the interface on which it joined"),
    _rule("host-ignores", W.FITS, hosts.strict_reverse_path,
          "strict rp_filter drops a packet if the route back to its source uses another interface"),
    _rule("host-ignores", W.SUGGESTS, hosts.reverse_path_dropped,
          "packets dropped by rp_filter never reach an application"),
    _rule("host-ignores", W.AGAINST, hosts.filter_drops_multicast,
          "the firewall alone explains the loss"),

    _rule("joined-on-bridge-port", W.PROVES, hosts.tunnel_joins_on_a_port,
          "the bridge consumes all traffic from its ports, so the VXLAN interface receives nothing"),
    _rule("joined-on-bridge-port", W.POINTS, hosts.joined_on_a_port,
          "the bridge consumes all traffic from its ports, so the application receives nothing"),

    _rule("on-loopback", W.PROVES, hosts.totem_is_on_loopback,
          "other nodes cannot reach corosync on a loopback address"),

    _rule("host-too-busy", W.PROVES, hosts.totem_was_not_scheduled,
          "corosync cannot respond while it is not scheduled"),

    _rule("too-many-groups", W.PROVES, hosts.joins_were_refused,
          "the kernel returns this error when a socket has joined too many groups"),
    _rule("too-many-groups", W.SUGGESTS, hosts.memberships_are_at_their_limit,
          "if a single socket holds all of these memberships, its next join will fail"),

    _rule("needs-no-multicast", W.POINTS, hosts.totem_goes_by_unicast,
          "this transport uses only unicast; see corosync.conf(5)"),

    _rule("size-limit", W.PROVES, hosts.totem_mtu_too_large,
          "packets larger than the MTU are fragmented or dropped"),
    _rule("size-limit", W.FITS, hosts.totem_mtu_is_jumbo,
          "most switches have a default MTU of 1500"),
    _rule("size-limit", W.PROVES, hosts.long_pings_lost,
          "the hosts are configured to send packets of that size"),
    _rule("size-limit", W.FITS, hosts.totem_lost_multicast,
          "corosync's token is a small packet, whereas its messages can be large"),
    _rule("size-limit", W.FITS, hosts.totem_asks_again,
          "large messages may be dropped while small messages are delivered"),
    _rule("size-limit", W.POINTS, probes.only_long_lost,
          "small packets are delivered, but large packets are not"),
    _rule("size-limit", W.POINTS, switches.mtus_differ,
          "a frame that fits the larger MTU is dropped at the port with the smaller MTU"),

    _rule(_ALL_FILTERED, W.POINTS, probes.never_came_to_anybody,
          "unicast works, but no node receives multicast"),
    _rule(_ALL_FILTERED, W.SUGGESTS, probes.never_came_to_one_node,
          "the other nodes may not be receiving multicast either"),
    _rule(_ALL_FILTERED, W.FITS, probes.never_came_to_the_one,
          "a single pair of nodes is weak evidence"),
    _rule(_ALL_FILTERED, W.FITS, probes.nothing_heard,
          "a single receiver is weak evidence"),
    _rule(_ALL_FILTERED, W.SUGGESTS, clusters.every_node_is_alone,
          "the nodes are running but do not receive each other's messages"),
    _rule(_ALL_FILTERED, W.AGAINST, hosts.totem_goes_by_unicast,
          "this cluster does not need multicast"),
    _rule(_ALL_FILTERED, W.RULES_OUT, hosts.group_arrived,
          "this shows that the network forwards multicast"),
    _rule(_ALL_FILTERED, W.FITS, hosts.totem_lost_multicast,
          "corosync still received the token, which is sent by unicast"),
    _rule(_ALL_FILTERED, W.RULES_OUT, probes.some_multicast_came,
          "this shows that the network forwards some multicast"),
    _rule(_ALL_FILTERED, W.AGAINST, switches.query_was_heard,
          "queries are also sent by multicast"),

    _rule("ssm-range", W.FITS, probes.never_came_in_ssm_range,
          "devices that enforce RFC 4607 ignore any-source joins in 232.0.0.0/8"),
    _rule("ssm-range", W.RULES_OUT, probes.other_groups_fail_too,
          "groups outside the source-specific range also fail"),

    _rule("link-local-alias", W.POINTS, probes.group_is_link_local,
          "switches flood link-local groups; see RFC 4541 section 2.1.2"),
    _rule("link-local-alias", W.SUGGESTS, probes.group_is_alias,
          "switches that forward by MAC address flood such groups"),
    _rule("link-local-alias", W.POINTS, switches.alias_flooded,
          "this shows that a switch is flooding the group"),

    _rule("snooping-off-floods", W.FITS, switches.nobody_snoops,
          "a switch without snooping floods all multicast"),
    _rule("snooping-off-floods", W.POINTS, switches.flooded,
          "this shows that a switch is flooding the group"),
    _rule("snooping-off-floods", W.AGAINST, switches.snoops,
          "at least one switch has snooping enabled"),

    _rule("duplicates", W.POINTS, probes.came_twice,
          "the same reply arrived over two paths"),

    _rule("table-overflow", W.PROVES, switches.table_was_full,
          "the switch reported the overflow"),
    _rule("table-overflow", W.SUGGESTS, switches.table_is_full,
          "the table has no space for another group"),

    _rule("node-absent", W.POINTS, probes.somebody_silent,
          "a node that is running the probe would reply by unicast"),
    _rule("node-absent", W.FITS, clusters.nodes_are_missing,
          "a missing node may be down"),
    _rule("node-absent", W.AGAINST, probes.silent_to_some_only,
          "this shows that the probe is running on that node"),

    _rule("trunk-lacks-vlan", W.PROVES, switches.trunk_lacks_vlan,
          "no traffic in that VLAN reaches the other switch"),

    _rule(_PACKET_LOSS, W.POINTS, probes.unicast_lost,
          "snooping does not affect unicast"),
    _rule(_PACKET_LOSS, W.SUGGESTS, hosts.totem_lost_its_token,
          "the token is sent by unicast, which snooping does not affect"),
    _rule(_PACKET_LOSS, W.SUGGESTS, hosts.totem_lost_a_link,
          "kronosnet monitors its links with unicast packets"),
    _rule(_PACKET_LOSS, W.FITS, hosts.totem_disagrees,
          "this suggests packet loss between the nodes"),
    _rule(_PACKET_LOSS, W.POINTS, clusters.link_lost_a_node,
          "kronosnet monitors its links with unicast packets"),
    _rule(_PACKET_LOSS, W.FITS, clusters.link_is_faulty,
          "the ring may be losing its token, which is sent by unicast"),
    _rule(_PACKET_LOSS, W.FITS, hosts.totem_asks_again,
          "a faulty cable or a slow host causes occasional packet loss"),
    _rule(_PACKET_LOSS, W.FITS, probes.little_unicast_lost,
          "a faulty cable may be causing additional loss"),
    _rule(_PACKET_LOSS, W.FITS, probes.scattered,
          "a faulty cable or a full queue drops individual packets"),

    _rule("rate-limit", W.POINTS, probes.lost_at_speed,
          "a rate limit forwards traffic up to the limit and drops the rest"),
    _rule("rate-limit", W.SUGGESTS, probes.lost_all_along,
          "an expired membership would cause total loss, not partial loss"),

    _rule("middle-of-a-run", W.FITS, probes.only_unicast_shown,
          "there are too few replies to conclude that multicast is being lost"),

    _rule("short-test", W.FITS, probes.all_came_shortly,
          "a missing querier causes no loss until the memberships expire"),
)  # fmt: skip

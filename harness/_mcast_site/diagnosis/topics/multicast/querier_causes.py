"""Causes of multicast loss that concern IGMP and MLD queriers."""

from __future__ import annotations

from _mcast_site.diagnosis.cause_types import KnownCause
from _mcast_site.diagnosis.rule_types import Weight, define, rule
from ..corosync import cluster_findings as clusters
from ..ports import port_findings as ports
from ..shared_terms import ALL_ISOLATED, UNICAST_ARRIVED
from ..simulation import predicted
from . import delivery_findings as delivery
from . import host_findings as hosts
from . import probe_findings as probes
from . import switch_findings as switches

_LISTEN = "mcast listen eth0 --for 130s"
_EXPIRE_BEFORE_RESPONSE = "memberships expire before the hosts respond to the next query"

SNOOPING_WITHOUT_QUERIER = define(
    KnownCause(
        key="snooping-without-querier",
        title="snooping without a querier",
        command=_LISTEN,
        tells="if no query is received, the cause is confirmed: a querier sends a query at least every 125 s",
        remedy=(
            "enable a querier in this VLAN (on a router, or on the switch with an IP address in the VLAN), "
            "or disable snooping"
        ),
        catalogue="querier-missing/short-test-passes",
        explained_by=("querier-in-other-vlan",),
        multicast_only=True,
    ),
    rule(
        Weight.POINTS,
        probes.find_stop_at_membership_expiry,
        "a membership expires 260 to 300 s after the host's last report",
    ),
    rule(
        Weight.POINTS,
        probes.find_delivery_for_one_interval,
        "this duration matches the usual membership timeout of a switch",
    ),
    rule(
        Weight.FITS,
        probes.find_stop_at_other_time,
        "the switch may have a shorter membership timeout, or the host may have joined before the test",
    ),
    rule(Weight.FITS, delivery.find_loss_without_queries, "some switches forward no group without a querier"),
    rule(Weight.AGAINST, delivery.find_loss_after_join, "omping had only just joined its group"),
    rule(
        Weight.POINTS, switches.find_missing_querier, "without queries, hosts do not renew their memberships"
    ),
    rule(
        Weight.SUGGESTS,
        switches.find_querier_not_configured,
        "another device would have to act as the querier",
    ),
    rule(Weight.SUGGESTS, switches.find_failed_querier_hooks, "the nodes were meant to send the queries"),
    rule(
        Weight.FITS,
        switches.find_snooping_enabled,
        "only a snooping switch restricts multicast to member ports",
    ),
    rule(Weight.SUGGESTS, hosts.find_corosync_multicast_loss, UNICAST_ARRIVED),
    rule(
        Weight.FITS,
        hosts.find_corosync_retransmits,
        "retransmit requests can indicate either total or partial multicast loss",
    ),
    rule(
        Weight.FITS,
        hosts.find_corosync_membership_conflict,
        "corosync sends its membership proposals by multicast",
    ),
    rule(Weight.SUGGESTS, clusters.find_isolated_nodes, ALL_ISOLATED),
    rule(
        Weight.FITS, clusters.find_missing_nodes, "a node that receives no multicast drops out of the cluster"
    ),
    rule(Weight.FITS, clusters.find_faulty_rings, "multicast loss can cause a ring to be marked as faulty"),
    rule(Weight.AGAINST, hosts.find_unicast_transport, "this cluster does not need multicast"),
    rule(
        Weight.FITS,
        hosts.find_multicast_vxlans,
        "membership of the VXLAN group expires like any other membership",
    ),
    rule(
        Weight.SUGGESTS,
        switches.find_missing_router_port,
        "a switch that receives queries would have a router port",
    ),
    rule(Weight.AGAINST, switches.find_active_queriers, "periodic queries keep memberships from expiring"),
    rule(
        Weight.AGAINST, switches.find_zero_source_queries, "a querier exists, although it has no IP address"
    ),
    rule(Weight.AGAINST, switches.find_local_querier_enabled, "an enabled querier should be sending queries"),
    rule(
        Weight.RULES_OUT, hosts.filter_drops_known_queries, "the querier's queries do not reach these hosts"
    ),
    rule(
        Weight.AGAINST,
        switches.find_linux_only_snooping,
        "a Linux bridge floods multicast when there is no querier",
    ),
    rule(
        Weight.AGAINST,
        switches.find_snooping_disabled,
        "without snooping, the switch has no memberships that could expire",
    ),
    rule(
        Weight.AGAINST, switches.find_flooding_switches, "a switch that floods does not depend on memberships"
    ),
    rule(Weight.AGAINST, probes.find_unicast_loss, "snooping does not affect unicast"),
    rule(Weight.AGAINST, probes.find_intermittent_outages, "without queries, multicast would not resume"),
    rule(Weight.AGAINST, probes.find_stop_on_one_node, "without queries, all memberships would expire"),
    rule(Weight.AGAINST, switches.find_querier_in_other_vlan, "a querier exists, but in a different VLAN"),
    rule(
        Weight.AGAINST,
        switches.find_querier_in_other_network,
        "a querier exists, but possibly in a different VLAN",
    ),
    rule(
        Weight.AGAINST,
        switches.find_querier_for_other_family,
        "a querier exists, but for the other IP version",
    ),
    rule(
        Weight.RULES_OUT,
        probes.find_long_loss_free_run,
        "without queries, the memberships would have expired during the test",
    ),
    rule(
        Weight.SUGGESTS,
        delivery.find_common_early_stop,
        "a membership covers all senders, and some switches have a short membership timeout",
    ),
    rule(
        Weight.POINTS,
        delivery.find_cluster_loss_at_expiry,
        "corosync joins its group when it starts, and a membership expires after 260 to 300 s",
    ),
    rule(
        Weight.AGAINST,
        delivery.find_cluster_loss_before_expiry,
        "with default timers, a membership lasts at least 260 s",
    ),
    *predicted("snooping-without-querier"),
)

SWITCHES_KEEP_GROUPS_APART = define(
    KnownCause(
        key="switches-keep-groups-apart",
        title="two snooping switches have no querier, so neither forwards the group to the other",
        command=_LISTEN,
        tells=(
            "if no query is received, the cause is confirmed: without queries, a switch does not learn "
            "that its inter-switch link is a router port"
        ),
        remedy="enable a querier in this VLAN, or configure the inter-switch ports as static router ports",
        catalogue="two-switches/cisco-catalyst",
        multicast_only=True,
    ),
    rule(
        Weight.POINTS,
        probes.find_partitions,
        "each switch knows only its local members and has no router port",
    ),
    rule(Weight.FITS, probes.find_total_loss_on_some_pairs, "the sender may be connected to another switch"),
    rule(Weight.AGAINST, switches.find_active_queriers, "each switch learns a router port from the queries"),
    rule(Weight.RULES_OUT, probes.find_loss_free_run, "no node is isolated"),
    *predicted("switches-keep-groups-apart"),
)

QUERIER_ZERO_SOURCE = define(
    KnownCause(
        key="querier-zero-source",
        title="the querier has no IP address and sends its queries from 0.0.0.0",
        command=_LISTEN,
        tells=(
            "check the source address of each query; switches do not learn a router port from queries sent "
            "from 0.0.0.0 (RFC 4541)"
        ),
        remedy=(
            "give the querier an IP address in the VLAN (on Linux, assign an address to the bridge, set "
            "mcast_query_use_ifaddr to 1, which sysfs calls multicast_query_use_ifaddr, and set mcast_router "
            "to 2 so that the host keeps its own groups)"
        ),
        catalogue="linux-bridge/querier-behind-switch",
        multicast_only=True,
    ),
    rule(
        Weight.POINTS,
        switches.find_zero_source_queries,
        "queries from 0.0.0.0 do not create a router port; see RFC 4541 section 2.1.1",
    ),
    rule(Weight.POINTS, switches.find_zero_source_bridges, "mcast_query_use_ifaddr is 0"),
    *predicted("querier-zero-source"),
)

QUERIER_TOO_SLOW = define(
    KnownCause(
        key="querier-too-slow",
        title=(
            "memberships expire between queries: the query interval is too long, or a switch's timeout is "
            "too short"
        ),
        command="mcast listen eth0 --for 400s",
        tells="compare the time between two queries with the switch's membership interval",
        remedy=(
            "set the query interval to less than half of the membership interval, on both the querier and "
            "the switch (typical values are 125 s and 260 s)"
        ),
        catalogue="querier-lost/asks-too-seldom",
        multicast_only=True,
    ),
    rule(Weight.PROVES, switches.find_long_query_interval, _EXPIRE_BEFORE_RESPONSE),
    rule(Weight.POINTS, switches.find_interval_above_default_timeout, _EXPIRE_BEFORE_RESPONSE),
    rule(
        Weight.POINTS,
        switches.find_expiry_before_response,
        "a host that responds late loses multicast until its report arrives",
    ),
    rule(
        Weight.POINTS,
        switches.find_router_port_expiry,
        "a switch forwards reports and multicast data to its router ports",
    ),
    rule(Weight.SUGGESTS, switches.find_short_membership_timeout, "most queriers send a query every 125 s"),
    rule(
        Weight.SUGGESTS,
        probes.find_intermittent_outages,
        "each query restores multicast until the membership expires again",
    ),
    *predicted("querier-too-slow"),
)

QUERIER_IN_OTHER_VLAN = define(
    KnownCause(
        key="querier-in-other-vlan",
        title="the querier is in another VLAN",
        command=_LISTEN,
        at="on a cluster node",
        tells="a cluster node does not receive queries that are sent in another VLAN",
        remedy="enable a querier in the cluster's VLAN as well, with an IP address in that VLAN",
        catalogue="querier-missing/wrong-vlan",
        multicast_only=True,
    ),
    rule(Weight.PROVES, switches.find_querier_in_other_vlan, "queries are not forwarded between VLANs"),
    rule(Weight.PROVES, switches.find_local_querier_in_other_vlan, "queries are not forwarded between VLANs"),
    rule(
        Weight.POINTS,
        switches.find_querier_in_other_network,
        "a different subnet usually means a different VLAN",
    ),
    *predicted("querier-in-other-vlan"),
)

QUERIER_OF_OTHER_FAMILY = define(
    KnownCause(
        key="querier-of-other-family",
        title="the only querier serves the other IP version, but IGMP and MLD need separate queriers",
        command=_LISTEN,
        tells="the output lists IGMP queries and MLD queries separately",
        remedy="enable a querier for the cluster's IP version as well: IGMP for IPv4, MLD for IPv6",
        catalogue="querier-missing/only-mld-querier",
        multicast_only=True,
    ),
    rule(Weight.PROVES, switches.find_querier_for_other_family, "IGMP and MLD are independent"),
    *predicted("querier-of-other-family"),
)

QUERIER_LATE = define(
    KnownCause(
        key="querier-late",
        title="multicast arrives only after the first query",
        command=_LISTEN,
        tells="check whether multicast starts to arrive at the time of the first query",
        remedy=(
            "keep the querier enabled permanently; a switch's built-in querier may wait a minute before it "
            "sends its first query"
        ),
        catalogue="querier-missing/querier-waits-a-minute",
        multicast_only=True,
    ),
    rule(Weight.POINTS, probes.find_late_start, "forwarding began only after the test had started"),
)

SEVERAL_QUERIERS = define(
    KnownCause(
        key="several-queriers",
        title=(
            "several queriers are active in one VLAN: one ignores the querier election, or they do not "
            "receive each other's queries"
        ),
        command="mcast listen eth0 --for 260s",
        tells=(
            "the output lists each querier with its version, and shows any querier that keeps sending "
            "queries after losing the election"
        ),
        remedy=(
            "disable the querier with the higher IP address, or configure the same version on all queriers "
            "and allow IGMP between them"
        ),
        catalogue="querier-lost/second-querier-never-yields",
        multicast_only=True,
    ),
    rule(
        Weight.POINTS,
        switches.find_competing_queriers,
        "only the querier with the lowest address should send queries; see RFC 9776 section 6.6.2",
    ),
    rule(
        Weight.SUGGESTS,
        switches.find_multiple_elected_queriers,
        "the queriers do not receive each other's queries, or one ignores the election",
    ),
)

BRIDGE_QUERIER_UNTAGGED = define(
    KnownCause(
        key="bridge-querier-untagged",
        title="a Linux bridge sends untagged queries, which do not reach the cluster's VLAN",
        command="tcpdump -p -e -n -i BOND igmp",
        at="on a node (promiscuous mode hides the fault, so keep -p)",
        tells="the queries have no VLAN tag",
        remedy="disable the bridge's querier or its snooping, or enable a querier in the cluster's VLAN",
        catalogue="linux-bridge/untagged-bridge-querier",
        multicast_only=True,
    ),
    rule(
        Weight.PROVES,
        ports.find_untagged_bridge_querier,
        "the bridge stops flooding in all VLANs, but only members in the native VLAN are queried",
    ),
    rule(
        Weight.SUGGESTS,
        ports.find_possibly_untagged_bridge_querier,
        "this matters unless another device sends queries in that VLAN",
    ),
    *predicted("bridge-querier-untagged"),
)

BRIDGE_SHARES_QUERIER = define(
    KnownCause(
        key="bridge-shares-querier",
        title="a querier in another VLAN stops a Linux bridge from flooding in the cluster's VLAN",
        command="tcpdump -p -e -n -i BOND igmp",
        at="on a node (promiscuous mode hides the fault, so keep -p)",
        tells="queries arrive with the tag of another VLAN, but none with that of the cluster's VLAN",
        remedy=(
            "set mcast_vlan_snooping to 1 on a VLAN-aware bridge, disable the bridge's snooping, or "
            "enable a querier in the cluster's VLAN"
        ),
        catalogue="linux-bridge/one-querier-for-all-vlans",
        multicast_only=True,
    ),
    rule(
        Weight.PROVES,
        ports.find_shared_querier_state,
        "without mcast_vlan_snooping, a query in any VLAN stops the bridge from flooding in all VLANs",
    ),
    *predicted("bridge-shares-querier"),
)

QUERIES_UNANSWERED = define(
    KnownCause(
        key="queries-unanswered",
        title="a host that has joined a group does not answer membership queries",
        command="iptables-save -c; nft list ruleset; sysctl -a -r rp_filter",
        at="on the affected host",
        tells=(
            "a capture sees queries before the firewall and rp_filter do, so look for a rule that drops IGMP "
            "in either direction, and for strict rp_filter without a route to the querier"
        ),
        remedy="allow IGMP in both directions, and make sure that the host has a route to the querier",
        catalogue="host-firewall/drops-igmp",
        explained_by=("host-firewall-igmp", "host-ignores"),
        multicast_only=True,
    ),
    rule(
        Weight.PROVES,
        delivery.find_unanswered_queries,
        "a member answers every query, unless another host's report suppresses its own",
    ),
    *predicted("queries-unanswered"),
)

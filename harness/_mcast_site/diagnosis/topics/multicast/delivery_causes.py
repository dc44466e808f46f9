"""Causes of lost, flooded or delayed multicast other than queriers, and notes about the test itself."""

from __future__ import annotations

from _mcast_site.diagnosis.cause_types import KnownCause, Provided
from _mcast_site.diagnosis.graded_findings import graded
from _mcast_site.diagnosis.rule_types import Weight, define, rule
from _mcast_site.facts.host_filters import Filtered
from ..corosync import cluster_findings as clusters
from ..corosync import corosync_findings as corosync
from ..corosync import log_findings as logs
from ..ports.port_findings import find_low_rate_limits
from ..shared_terms import ALL_ISOLATED, UNICAST_ARRIVED
from ..simulation import find_injected_match, predicted
from . import delivery_findings as delivery
from . import flow_findings as flows
from . import host_findings as hosts
from . import probe_findings as probes
from . import switch_findings as switches

_LISTEN = "mcast listen eth0 --for 130s"
_LONG = "omping -c 600 -i 1 -q NODE..."
_NEEDS_OTHER_NODES = "the output of the other nodes is needed to confirm this"

REPORTS_NOT_UNDERSTOOD = define(
    KnownCause(
        key="reports-not-understood",
        title="a switch does not support the IGMP version that the hosts use, so it learns no group members",
        command="tcpdump -c 20 -vni eth0 igmp",
        at="on a node; compare with the switch's group table",
        tells=(
            "if hosts send `igmp v3 report` for a group that is missing from the switch's group table, the "
            "cause is confirmed"
        ),
        remedy=(
            "set IGMP snooping on the switch to version 3, or set the querier to version 2; otherwise "
            "force IGMPv2 on the hosts with net.ipv4.conf.all.force_igmp_version=2"
        ),
        catalogue="switch-settings/reads-igmpv2-only",
        multicast_only=True,
    ),
    rule(
        Weight.POINTS,
        switches.find_version_mismatch,
        "the switch floods or drops newer reports without learning memberships from them",
    ),
    rule(
        Weight.FITS,
        switches.find_unlearned_groups,
        "a switch adds a group to its table if it can parse the reports",
    ),
    *predicted("reports-not-understood"),
)

NODE_DEAF = define(
    KnownCause(
        key="node-deaf",
        title="one node receives no multicast, although all other nodes receive multicast from it",
        command="mcfirst -I eth0 -t 10 GROUP PORT",
        at="on the affected node's cluster interface, while running tcpdump -ni eth0 net 224.0.0.0/4",
        tells=(
            "if only tcpdump sees the datagrams, the node is dropping them (firewall or rp_filter) or has "
            "joined the group on another interface; if neither tool sees them, the switch is not "
            "forwarding them to the node's port"
        ),
        remedy=(
            "allow multicast and IGMP in the node's firewall, set rp_filter to 2, or find out why the "
            "switch does not list the node's port as a member port"
        ),
        catalogue="nodes-and-links/link-flaps",
        multicast_only=True,
    ),
    rule(
        Weight.POINTS,
        probes.find_node_not_receiving,
        "each node's statistics cover only the traffic that it received",
    ),
    rule(Weight.SUGGESTS, probes.find_total_loss_in_single_report, _NEEDS_OTHER_NODES),
    rule(Weight.FITS, probes.find_outage_in_single_report, _NEEDS_OTHER_NODES),
)

NODE_MUTE = define(
    KnownCause(
        key="node-mute",
        title="one node receives multicast from all other nodes, but no node receives multicast from it",
        command="tcpdump -ni eth0 src NODE and net 224.0.0.0/4",
        at="on another node connected to the same switch",
        tells="check whether the switch forwards any datagrams from the affected node",
        remedy=(
            "check the node's outbound firewall rules, the interface on which it sends multicast, and the "
            "filters on its switch port"
        ),
        catalogue="cluster/mute-node",
        multicast_only=True,
    ),
    rule(Weight.POINTS, probes.find_node_not_received, "all other nodes lost multicast from the same sender"),
    rule(
        Weight.PROVES,
        hosts.filter_drops(Filtered.SENT),
        "multicast that the sender's firewall drops cannot reach any node",
    ),
    rule(
        Weight.FITS,
        probes.find_total_loss_from_one_peer,
        "the receiver has joined the group, because it receives multicast from the other nodes",
    ),
    rule(Weight.FITS, probes.find_total_loss_on_some_pairs, _NEEDS_OTHER_NODES),
)

JOINED_ON_BRIDGE_PORT = define(
    KnownCause(
        key="joined-on-bridge-port",
        title="a group is joined on a bridge port instead of on the bridge itself",
        command="bridge link; ip maddr",
        at="on the affected host",
        tells=(
            "look for a group that is joined on an interface listed by `bridge link`: the bridge consumes "
            "all traffic that arrives on its ports"
        ),
        remedy=(
            "join the group on the bridge instead, for example: ip link add vxlan7 type vxlan id 7 group "
            "GROUP dev BRIDGE dstport 4789"
        ),
        catalogue="hosts/joins-by-the-default-route",
    ),
    rule(
        Weight.PROVES,
        hosts.find_vxlan_on_bridge_port,
        "the bridge consumes all traffic from its ports, so the VXLAN interface receives nothing",
    ),
    rule(
        Weight.POINTS,
        hosts.find_join_on_bridge_port,
        "the bridge consumes all traffic from its ports, so the application receives nothing",
    ),
)

NOT_LISTENING = define(
    KnownCause(
        key="not-listening",
        title="a receiver has not joined the group, or its socket is bound to another address or port",
        command="ip maddr; ss -uanp",
        at="on the receiver, while the application runs",
        tells="the group must be listed, and a socket must have the port and the wildcard or group address",
        remedy="make the application join the group, and bind its socket to the wildcard address",
        catalogue="hosts/members-never-join",
        explained_by=("too-many-groups", "no-route"),
        multicast_only=True,
    ),
    *graded(flows.at_endpoints(flows.find_missing_join), "the kernel discards other groups"),
    *graded(
        flows.at_endpoints(flows.find_wrong_socket),
        "a socket receives only the datagrams that are sent to its address and port",
    ),
)

TTL_TOO_LOW = define(
    KnownCause(
        key="ttl-too-low",
        title="the TTL or the scope of a flow does not let it cross a router",
        command="tcpdump -c 5 -vni eth0 dst GROUP",
        at="on the sender's network, and then on the receiver's network",
        tells="the datagrams appear only on the sender's network, and tcpdump prints their TTL",
        remedy="raise the multicast TTL in the sending application",
        catalogue="cluster/ttl-over-a-router",
        multicast_only=True,
    ),
    *graded(flows.at_endpoints(flows.find_expiring_ttl), "each router decrements the TTL"),
    *graded(flows.at_endpoints(flows.find_unroutable_flow), "routers do not forward such datagrams"),
    *graded(flows.at_endpoints(flows.find_forwarded_link_local), "the scope of the group is one link"),
)

TOO_MANY_GROUPS = define(
    KnownCause(
        key="too-many-groups",
        title="a host has reached the limit on group memberships per socket",
        command="sysctl net.ipv4.igmp_max_memberships; ip maddr",
        at="on the affected host",
        tells=(
            "when a socket has reached igmp_max_memberships, its next join fails and the program logs `No "
            "buffer space available`"
        ),
        remedy="raise net.ipv4.igmp_max_memberships",
        catalogue="hosts/twenty-groups-a-socket",
    ),
    rule(
        Weight.PROVES,
        hosts.find_rejected_joins,
        "the kernel returns this error when a socket has joined too many groups",
    ),
    rule(
        Weight.SUGGESTS,
        hosts.find_membership_limit_reached,
        "if a single socket holds all of these memberships, its next join will fail",
    ),
    *graded(corosync.find_unjoined_groups, "the kernel rejects every join beyond this limit"),
    rule(
        Weight.PROVES,
        logs.find_join_limits,
        "the kernel returns this error when a socket reaches its membership limit",
    ),
)

ALL_MULTICAST_FILTERED = define(
    KnownCause(
        key="all-multicast-filtered",
        title="the network does not forward any multicast, because a provider or a switch filters it",
        command="omping -M ipbc NODE...; " + _LISTEN,
        tells=(
            "if all multicast is filtered, the host receives no queries, reports or multicast datagrams "
            "from other hosts"
        ),
        remedy=(
            "if you do not control the network, use corosync's udpu or knet transport and restart corosync "
            "on all nodes together, or set up a tunnel between the nodes"
        ),
        remedy_if_provided=(
            (Provided.NO_CLUSTER, "if you do not control the network, use unicast or set up a tunnel"),
        ),
        catalogue="cables/multicast-filtered",
        multicast_only=True,
    ),
    rule(Weight.POINTS, probes.find_total_loss_on_all_nodes, "unicast works, but no node receives multicast"),
    rule(
        Weight.SUGGESTS,
        probes.find_total_loss_in_single_report,
        "the other nodes may not be receiving multicast either",
    ),
    rule(
        Weight.SUGGESTS, delivery.find_filtered_queries, "a filter for all multicast also drops the queries"
    ),
    rule(Weight.FITS, probes.find_total_loss_on_single_pair, "a single pair of nodes is weak evidence"),
    rule(Weight.FITS, probes.find_listeners_without_data, "a single receiver is weak evidence"),
    rule(Weight.SUGGESTS, clusters.find_isolated_nodes, ALL_ISOLATED),
    rule(Weight.AGAINST, hosts.find_unicast_transport, "this cluster does not need multicast"),
    rule(Weight.RULES_OUT, hosts.find_captured_multicast, "this shows that the network forwards multicast"),
    rule(Weight.FITS, hosts.find_corosync_multicast_loss, UNICAST_ARRIVED),
    rule(
        Weight.RULES_OUT,
        probes.find_delivered_multicast,
        "this shows that the network forwards some multicast",
    ),
    rule(Weight.AGAINST, switches.find_received_queries, "queries are also sent by multicast"),
    rule(
        Weight.SUGGESTS,
        delivery.find_cluster_loss_before_expiry,
        "the memberships had not expired yet, so something else stopped the multicast",
    ),
    rule(
        Weight.FITS,
        delivery.find_failure_to_form,
        "a snooping switch forwards a group at first, even without a querier",
    ),
    rule(
        Weight.POINTS,
        find_injected_match,
        "snooping on an unknown switch can have the same effect",
        is_ambiguous=True,
    ),
    *predicted("all-multicast-filtered"),
)

RATE_LIMIT = define(
    KnownCause(
        key="rate-limit",
        title="multicast is rate-limited by storm control, a configured rate limit or a slow switch CPU",
        command="omping -c 1000 -i 0.1 -q NODE...; omping -c 10000 -i 0.001 -F -q NODE...",
        tells=(
            "a rate limit drops multicast only in the fast test, whereas a faulty cable also causes "
            "unicast loss in both tests"
        ),
        remedy=(
            "raise or remove the multicast storm control limit on the cluster's ports; enable snooping for "
            "the group so that the switch forwards it in hardware"
        ),
        catalogue="switch-settings/storm-control",
        multicast_only=True,
    ),
    rule(
        Weight.POINTS,
        probes.find_loss_at_high_rate,
        "a rate limit forwards traffic up to the limit and drops the rest",
    ),
    rule(
        Weight.SUGGESTS,
        probes.find_steady_loss,
        "an expired membership would cause total loss, not partial loss",
    ),
    rule(Weight.POINTS, find_low_rate_limits, "a burst of cluster messages can exceed this level"),
    *predicted("rate-limit"),
)

SSM_RANGE = define(
    KnownCause(
        key="ssm-range",
        title="the probe's group is in 232.0.0.0/8, which is reserved for source-specific multicast",
        command="omping -m 239.192.3.20 NODE...",
        tells="if 239.192.3.20 works and the original group does not, the address range is the cause",
        remedy="test with the group that the cluster uses, or with another group in 239.192.0.0/14",
        catalogue="addressing/ssm-range",
        multicast_only=True,
    ),
    rule(
        Weight.FITS,
        probes.find_total_loss_in_ssm_range,
        "devices that enforce RFC 4607 ignore any-source joins in 232.0.0.0/8",
    ),
    rule(
        Weight.RULES_OUT,
        probes.find_total_loss_outside_ssm_range,
        "groups outside the source-specific range also fail",
    ),
)

LINK_LOCAL_ALIAS = define(
    KnownCause(
        key="link-local-alias",
        title=(
            "switches always flood this group because it is in 224.0.0.0/24 or shares a MAC address with a "
            "group in that range"
        ),
        command="omping -m 239.192.3.20 NODE...",
        tells=(
            "snooping applies to 239.192.3.20, so this test shows how the switches treat the cluster's group"
        ),
        remedy="use groups in 239.192.0.0/14; in other ranges, avoid a second octet of 0 or 128",
        catalogue="addressing/alias-of-a-local-group",
        multicast_only=True,
    ),
    rule(
        Weight.POINTS,
        probes.find_link_local_groups,
        "switches flood link-local groups; see RFC 4541 section 2.1.2",
    ),
    rule(
        Weight.SUGGESTS,
        probes.find_link_local_aliases,
        "switches that forward by MAC address flood such groups",
    ),
    rule(Weight.POINTS, switches.find_flooded_aliases, "this shows that a switch is flooding the group"),
)

SNOOPING_OFF_FLOODS = define(
    KnownCause(
        key="snooping-off-floods",
        title="snooping is disabled, so multicast is flooded to every port",
        command="mcast listen eth0 --for 30s",
        tells="look for traffic to groups that this host has not joined",
        remedy=(
            "multicast is still delivered; if the extra load is a problem, enable both snooping and a querier"
        ),
        catalogue="snooping-off/netgear-m4300",
        multicast_only=True,
    ),
    rule(Weight.FITS, switches.find_snooping_disabled, "a switch without snooping floods all multicast"),
    rule(Weight.POINTS, switches.find_flooded_groups, "this shows that a switch is flooding the group"),
    rule(Weight.AGAINST, switches.find_snooping_enabled, "at least one switch has snooping enabled"),
)

DUPLICATES = define(
    KnownCause(
        key="duplicates",
        title="replies are duplicated by a loop or a second path between switches",
        command="tcpdump -e -ni eth0 net 224.0.0.0/4",
        tells=(
            "if the same datagram arrives twice from the same source MAC address, it has passed through a "
            "loop"
        ),
        remedy=(
            "look for a second path between switches that spanning tree does not block, and for bonds with "
            "mismatched modes"
        ),
        catalogue="cables/every-frame-twice",
    ),
    rule(Weight.POINTS, probes.find_duplicates, "the same reply arrived over two paths"),
)

TABLE_OVERFLOW = define(
    KnownCause(
        key="table-overflow",
        title="the switch's group table is full, and the switch has stopped snooping",
        command="dmesg | grep -i 'multicast hash'; bridge mdb show | wc -l",
        tells="the kernel logs the overflow only once; after that, the bridge floods all multicast",
        remedy="raise mcast_hash_max, then re-enable mcast_snooping",
        catalogue="linux-bridge/too-many-groups",
        multicast_only=True,
    ),
    rule(Weight.PROVES, switches.find_table_overflow, "the switch reported the overflow"),
    rule(Weight.SUGGESTS, switches.find_full_table, "the table has no space for another group"),
)

MULTICAST_DELAYED = define(
    KnownCause(
        key="multicast-delayed",
        title="multicast is much slower than unicast, which suggests that a switch forwards it in software",
        command="show processes cpu",
        at="on each switch on the path, or the equivalent on other platforms, while omping runs",
        tells="a switch that forwards the group through its CPU shows a load that follows the packet rate",
        remedy=(
            "use a group that the switch forwards in hardware (outside 224.0.0.0/24 and its MAC aliases), "
            "and check the multicast queues, rate limits and any wireless links on the path"
        ),
        multicast_only=True,
    ),
    rule(
        Weight.POINTS,
        delivery.find_slow_multicast,
        "both kinds of reply are sent at the same time and take the same path",
    ),
)

NEEDS_NO_MULTICAST = define(
    KnownCause(
        key="needs-no-multicast",
        title="this cluster does not need multicast",
        command="corosync-cmapctl totem.transport",
        tells="the udpu and knet transports use unicast; the udp transport uses a multicast group",
        remedy=(
            "look for a different fault between the nodes: check that unicast traffic reaches corosync's "
            "ports"
        ),
        catalogue="cluster/moving-to-unicast",
        fault=False,
    ),
    rule(
        Weight.POINTS, hosts.find_unicast_transport, "this transport uses only unicast; see corosync.conf(5)"
    ),
)

MIDDLE_OF_A_RUN = define(
    KnownCause(
        key="middle-of-a-run",
        title=(
            "the input is a short excerpt from the middle of a test and does not show whether multicast works"
        ),
        command=_LONG,
        tells="the summary at the end of the test shows how many unicast and multicast replies were received",
        remedy="stop the test with Ctrl-C and paste its complete output",
        fault=False,
    ),
    rule(
        Weight.FITS,
        probes.find_unicast_only_excerpt,
        "there are too few replies to conclude that multicast is being lost",
    ),
)

SHORT_TEST = define(
    KnownCause(
        key="short-test",
        title="the test ended before memberships could expire",
        command=_LONG,
        tells="600 s is longer than the membership timeout of any known switch",
        remedy="run the test for ten minutes",
        catalogue="querier-missing/short-test-passes",
        fault=False,
    ),
    rule(
        Weight.FITS,
        probes.find_short_loss_free_run,
        "a missing querier causes no loss until the memberships expire",
    ),
)

"""The causes that depend on the protocols, ports and paths of the traffic in use."""

from __future__ import annotations

from multicast_harness._internal.diagnostics.diagnosis.cause_types import KnownCause

_RULESET = "iptables-save -c; nft list ruleset"

CAUSES: tuple[KnownCause, ...] = (
    KnownCause(
        key="host-firewall-cluster-port",
        title="a host's firewall drops corosync's port",
        command=_RULESET,
        at="on the affected node",
        tells="the counter of the rule that drops the packets rises while corosync runs",
        remedy="allow corosync's UDP port for every link (5405 to 5412 by default) between all nodes",
        explains=("host-firewall-multicast", "node-mute", "node-deaf", "node-absent", "size-limit"),
    ),
    KnownCause(
        key="host-firewall-qdevice",
        title="a host's firewall drops the connection to the quorum server",
        command=_RULESET,
        at="on the affected node and on the quorum server",
        tells="look for a rule or policy that drops TCP 5403",
        remedy="allow TCP 5403 from every node to the quorum server",
        explains=("qdevice-no-vote",),
    ),
    KnownCause(
        key="host-firewall-vrrp",
        title="a host's firewall drops VRRP advertisements",
        command=_RULESET,
        at="on the affected router",
        tells="look for a rule or policy that drops IP protocol 112",
        remedy="allow IP protocol 112 in both directions",
        explains=("vrrp-two-masters",),
    ),
    KnownCause(
        key="bridged-forward-drop",
        title="bridged traffic is dropped in a host's FORWARD chain",
        command="sysctl net.bridge; iptables -vnL FORWARD; ip6tables -vnL FORWARD",
        at="on the host that has the bridge",
        tells="with br_netfilter, bridged packets traverse FORWARD, whose drop counter then rises",
        remedy="accept traffic between the ports of the bridge in FORWARD, or disable br_netfilter",
        explains=("all-multicast-filtered", "node-deaf", "node-mute", "node-absent"),
    ),
    KnownCause(
        key="port-filters-cluster",
        title="an access list on a switch port drops corosync's traffic",
        command="show access-lists",
        at="on the switch, or the equivalent on other platforms",
        tells="the match counter of the entry that denies the traffic rises",
        remedy="permit corosync's UDP ports between the nodes, ahead of the entry that denies them",
        explains=("port-filters-multicast", "node-absent", "node-deaf", "node-mute"),
    ),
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
)

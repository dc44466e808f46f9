"""Causes in host firewalls, with their evidence."""

from __future__ import annotations

from functools import partial

from _mcast_site.diagnosis.cause_types import KnownCause
from _mcast_site.diagnosis.graded_findings import graded
from _mcast_site.diagnosis.rule_types import DiagnosisRule, Weight, define, rule
from _mcast_site.facts.host_filters import Filtered
from ..corosync import cluster_findings as clusters
from ..hosts import fragment_findings as fragments
from ..multicast import host_findings as hosts
from ..multicast import probe_findings as probes
from ..simulation import predicted
from ..vrrp import errors as vrrp_errors
from . import firewall_findings as firewalls
from .flows import Purpose

_RULESET = "iptables-save -c; nft list ruleset"
_NOT_RENEWED = "a host that receives no queries does not renew its memberships"
_ACCEPTED_ORIGIN = (
    "the rest of the input shows that cluster traffic comes from an accepted interface or network"
)


def _drop_rules(purpose: Purpose) -> tuple[DiagnosisRule, ...]:
    return (
        rule(
            Weight.PROVES,
            firewalls.evaluated_drops(purpose, is_certain=True),
            "the rules were evaluated for this traffic's protocol, ports and addresses",
        ),
        rule(
            Weight.FITS,
            firewalls.evaluated_drops(purpose, is_certain=False),
            "the input does not show whether the rule affects this traffic",
        ),
        rule(
            Weight.POINTS,
            firewalls.logged_drops(purpose),
            "a firewall usually logs the packets that it drops",
        ),
    )


HOST_FIREWALL_IGMP = define(
    KnownCause(
        key="host-firewall-igmp",
        title="a host's firewall drops IGMP",
        command="iptables-save; nft list ruleset",
        at="on the nodes",
        tells=(
            "look for a rule or policy that drops IP protocol 2 (IGMP): a node that receives no queries "
            "does not renew its memberships"
        ),
        remedy="allow IGMP in both directions in the firewall of every node",
        catalogue="host-firewall/drops-igmp",
        multicast_only=True,
    ),
    rule(Weight.PROVES, hosts.filter_drops(Filtered.IGMP), _NOT_RENEWED),
    rule(
        Weight.PROVES,
        hosts.filter_drops(Filtered.REPORTS),
        "a switch learns group members from their membership reports",
    ),
    rule(Weight.AGAINST, hosts.filter_accepts(Filtered.IGMP), _ACCEPTED_ORIGIN),
    rule(Weight.FITS, hosts.filter_may_drop_igmp, _NOT_RENEWED),
    rule(
        Weight.SUGGESTS, probes.find_stop_despite_querier, "the group members are not responding to queries"
    ),
    rule(Weight.FITS, probes.find_stop_on_one_node, "only this node's membership expired on the switch"),
    *predicted("host-firewall-igmp"),
)

HOST_FIREWALL_MULTICAST = define(
    KnownCause(
        key="host-firewall-multicast",
        title="a host's firewall drops the probe's or the cluster's multicast",
        command="iptables-save; nft list ruleset",
        at="on the nodes",
        tells=(
            "look for a rule that drops or rejects multicast, or for a DROP policy with no rule that accepts "
            "multicast"
        ),
        remedy=(
            "on every node, remove any rule that drops multicast, or accept multicast ahead of all other "
            "rules"
        ),
        catalogue="host-firewall/drops-multicast",
        multicast_only=True,
    ),
    rule(
        Weight.PROVES,
        hosts.filter_drops(Filtered.MULTICAST),
        "the multicast is dropped on the host, not in the network",
    ),
    rule(Weight.AGAINST, hosts.filter_accepts(Filtered.MULTICAST), _ACCEPTED_ORIGIN),
    rule(Weight.PROVES, hosts.filter_drops_probe, "the rule blocks the probe but not the cluster's traffic"),
    rule(
        Weight.SUGGESTS,
        hosts.find_cluster_formation_failure,
        "corosync's log message names a firewall as the most common cause",
    ),
    rule(
        Weight.FITS,
        hosts.find_loss_inside_host,
        "a firewall drops packets after capture, before they reach the application",
    ),
    rule(
        Weight.SUGGESTS,
        probes.find_node_not_receiving,
        "a host firewall affects only the node that it runs on",
    ),
    rule(
        Weight.FITS,
        hosts.find_possible_firewall_loss,
        "a firewall rule or policy can drop multicast and still accept unicast",
    ),
    rule(
        Weight.SUGGESTS,
        probes.find_multicast_without_unicast,
        "links and switches do not drop unicast while forwarding multicast",
    ),
    rule(Weight.FITS, probes.find_unresponsive_peers, "a firewall may also be dropping the probe's requests"),
    *_drop_rules(Purpose.GROUP),
    *_drop_rules(Purpose.APPLICATION),
    *predicted("host-firewall-multicast"),
)

HOST_FIREWALL_REPLIES = define(
    KnownCause(
        key="host-firewall-replies",
        title="a host's firewall drops the unicast replies to multicast requests",
        command="journalctl -kf | grep PROTO=UDP",
        at="on the client",
        tells="repeat the search for services; the firewall then logs more drops with the same source port",
        remedy="allow UDP from the service's port on the responding devices to the client's ephemeral ports",
    ),
    rule(
        Weight.PROVES,
        firewalls.find_dropped_replies,
        "connection tracking does not match a reply with a request to a group, and rules for IGMP or for "
        "the group do not admit it",
    ),
)

HOST_FIREWALL_CLUSTER_PORT = define(
    KnownCause(
        key="host-firewall-cluster-port",
        title="a host's firewall drops corosync's port",
        command=_RULESET,
        at="on the affected node",
        tells="the counter of the rule that drops the packets rises while corosync runs",
        remedy="allow corosync's UDP port for every link (5405 to 5412 by default) between all nodes",
        explains=("host-firewall-multicast", "node-mute", "node-deaf", "node-absent", "size-limit"),
    ),
    *_drop_rules(Purpose.CLUSTER),
    rule(
        Weight.SUGGESTS,
        fragments.if_firewall_unknown(clusters.find_isolated_nodes),
        "the nodes are running, and a blocked UDP port splits a cluster whatever its transport",
    ),
    rule(
        Weight.FITS,
        fragments.if_firewall_unknown(clusters.find_missing_nodes),
        "a blocked UDP port splits a cluster whatever its transport",
    ),
    rule(
        Weight.SUGGESTS,
        fragments.if_firewall_unknown(hosts.find_cluster_formation_failure),
        "corosync's message names a firewall as the most common cause",
    ),
    *predicted("host-firewall-cluster-port"),
)

HOST_FIREWALL_QDEVICE = define(
    KnownCause(
        key="host-firewall-qdevice",
        title="a host's firewall drops the connection to the quorum server",
        command=_RULESET,
        at="on the affected node and on the quorum server",
        tells="look for a rule or policy that drops TCP 5403",
        remedy="allow TCP 5403 from every node to the quorum server",
        explains=("qdevice-no-vote",),
    ),
    *_drop_rules(Purpose.QDEVICE),
)

HOST_FIREWALL_VRRP = define(
    KnownCause(
        key="host-firewall-vrrp",
        title="a host's firewall drops VRRP advertisements",
        command=_RULESET,
        at="on the affected router",
        tells="look for a rule or policy that drops IP protocol 112",
        remedy="allow IP protocol 112 in both directions",
        explains=("vrrp-two-masters",),
    ),
    *_drop_rules(Purpose.VRRP),
    *graded(
        partial(vrrp_errors.find_errors, "host-firewall-vrrp"),
        "the kernel returns this error when a local packet filter drops a packet",
    ),
)

BRIDGED_FORWARD_DROP = define(
    KnownCause(
        key="bridged-forward-drop",
        title="bridged traffic is dropped in a host's FORWARD chain",
        command="sysctl net.bridge; iptables -vnL FORWARD; ip6tables -vnL FORWARD",
        at="on the host that has the bridge",
        tells="with br_netfilter, bridged packets traverse FORWARD, whose drop counter then rises",
        remedy="accept traffic between the ports of the bridge in FORWARD, or disable br_netfilter",
        explains=("all-multicast-filtered", "node-deaf", "node-mute", "node-absent"),
    ),
    rule(
        Weight.PROVES, firewalls.find_bridged_drops, "br_netfilter passes bridged packets to the IP firewall"
    ),
    rule(
        Weight.POINTS,
        firewalls.find_bridged_drops_of_guests,
        "a VRRP router that is a guest on this bridge is cut off from the other routers",
    ),
    rule(
        Weight.FITS,
        firewalls.find_bridged_drops_on_nodes,
        "this matters if other nodes are connected through this bridge",
    ),
    *predicted("bridged-forward-drop"),
)

"""Causes in the configuration of corosync and in the names that it resolves, with their evidence."""

from __future__ import annotations

from _mcast_site.diagnosis.cause_types import KnownCause, Level
from _mcast_site.diagnosis.graded_findings import graded
from _mcast_site.diagnosis.rule_types import Weight, define, rule
from _mcast_site.facts.event_kinds import EventKind
from ..firewall import firewall_findings as firewalls
from ..hosts import address_findings as addresses
from ..hosts import log_host_findings as host_logs
from ..multicast import host_findings as hosts
from ..shared_terms import NO_MULTICAST, STARTUP, UNREACHABLE
from . import consistency_findings as consistency
from . import corosync_findings as corosync
from . import log_findings as logs
from . import rejected_settings

_OUTSIDE = "no node failed to connect, so the sender may be outside the cluster"
_ONLY_LISTED_SENDERS = "corosync accepts packets only from the addresses in its node list"
_SAME_CONFIGURATION = "all nodes must have the same configuration"

ON_LOOPBACK = define(
    KnownCause(
        key="on-loopback",
        title=(
            "corosync is bound to 127.0.0.1: its interface was down, or its configured address does not "
            "belong to this host"
        ),
        command="corosync-cfgtool -s; ip -br address; getent hosts $(hostname)",
        at="on the affected host",
        tells="check whether the host has an address in the network specified in corosync.conf",
        remedy="bring the interface up before corosync starts, and correct bindnetaddr, ring0_addr or"
        " /etc/hosts; then restart corosync on that host",
        catalogue="cluster/starts-before-its-interface",
    ),
    rule(
        Weight.PROVES,
        hosts.find_corosync_on_loopback,
        "other nodes cannot reach corosync on a loopback address",
    ),
    *graded(addresses.find_loopback_names, "corosync binds to the address that the name resolves to"),
    rule(
        Weight.POINTS,
        host_logs.find_loopback_ring_addresses,
        "corosync uses the first address to which a name resolves",
    ),
)

CONFIG_MISMATCH = define(
    KnownCause(
        key="config-mismatch",
        title="the nodes have different corosync configurations",
        command="sha256sum /etc/corosync/corosync.conf",
        at="on all nodes",
        tells="the output must be the same on all nodes",
        remedy="install the same corosync.conf on all nodes, and restart corosync where it changed",
        explains=(
            "address-rejected",
            "crypto-mismatch",
            "no-route",
            *STARTUP,
            *UNREACHABLE,
            *NO_MULTICAST,
        ),
    ),
    *graded(corosync.find_differing_settings, _SAME_CONFIGURATION),
    *graded(
        corosync.find_differing_versions, "the major versions of corosync are not compatible on the wire"
    ),
    *graded(corosync.find_differing_names, "each node resolves the names in the node list itself"),
    rule(
        Weight.POINTS,
        logs.find_bad_packets(EventKind.FOREIGN_PACKET, is_decisive=True),
        "the sender uses another transport, version or encryption setting",
    ),
    rule(Weight.SUGGESTS, logs.find_bad_packets(EventKind.FOREIGN_PACKET, is_decisive=False), _OUTSIDE),
    rule(
        Weight.PROVES,
        logs.find_stale_configurations,
        "corosync exits if it joins nodes that have a higher config_version",
    ),
    rule(Weight.POINTS, consistency.find_differing_config_versions, _SAME_CONFIGURATION),
)

CRYPTO_MISMATCH = define(
    KnownCause(
        key="crypto-mismatch",
        title="a sender uses a different key, different crypto settings or an incompatible version",
        command="cd /etc/corosync; sha256sum authkey; grep -E 'crypto_|secauth' corosync.conf; corosync -v",
        at="on every node",
        tells="the output must be the same on all nodes; if it is, the sender belongs to another cluster",
        remedy="copy authkey and corosync.conf from a working node, and restart corosync on the other node",
        explains=("config-mismatch",),
        needs_site=True,
    ),
    *graded(
        corosync.find_differing_crypto, "a node discards packets that it cannot decrypt and authenticate"
    ),
    rule(
        Weight.PROVES,
        logs.find_bad_packets(EventKind.CRYPTO_ERROR, is_decisive=True),
        "the packets arrive, but another key, cipher, hash or packet format was used",
    ),
    rule(Weight.SUGGESTS, logs.find_bad_packets(EventKind.CRYPTO_ERROR, is_decisive=False), _OUTSIDE),
)

NODE_NAME_UNRESOLVED = define(
    KnownCause(
        key="node-name-unresolved",
        title="the node's name resolves to no address or only to loopback, so /etc/pve is not mounted",
        command="getent hosts $(hostname); ip -br address",
        at="on the affected node",
        tells="the name must resolve to one of the node's addresses outside 127.0.0.0/8",
        remedy="map the node's name to its own address in /etc/hosts, and restart pve-cluster",
    ),
    rule(
        Weight.PROVES,
        logs.find_unresolved_names,
        "pmxcfs needs an address other than loopback for the host name",
    ),
)

ADDRESS_REJECTED = define(
    KnownCause(
        key="address-rejected",
        title="a node sends from an address that is not the one in the node list",
        command="grep _addr /etc/corosync/corosync.conf; ip -br address",
        at="on every node",
        tells="find the owner of the rejected address, and compare the address with its ring addresses",
        remedy=(
            "make the node list and the node's address agree on all nodes, then restart corosync on each "
            "node, because a reload does not change addresses; remove any NAT between the nodes, and "
            "stop corosync on a host that was removed from the cluster"
        ),
        explained_by=("config-mismatch", "address-missing"),
    ),
    rule(Weight.PROVES, firewalls.find_translated_sources, _ONLY_LISTED_SENDERS),
    rule(Weight.PROVES, consistency.find_rejected_senders, _ONLY_LISTED_SENDERS),
    rule(Weight.SUGGESTS, logs.find_bad_packets(EventKind.PACKET_REJECTED, is_decisive=False), _OUTSIDE),
)

COROSYNC_CONFIG_INVALID = define(
    KnownCause(
        key="corosync-config-invalid",
        title="corosync rejected its configuration",
        command="corosync -t",
        at="on the affected node",
        tells="the output names the invalid setting",
        remedy="correct /etc/corosync/corosync.conf, and start corosync",
        explains=("corosync-stopped", "config-mismatch", "node-crashed"),
        explained_by=("address-missing",),
    ),
    *graded(rejected_settings.find_rejected_settings, "corosync checks its configuration whenever it starts"),
    rule(
        Weight.PROVES,
        logs.find_config_errors,
        "corosync does not start with, or reload, an invalid configuration",
    ),
)

EXPECTED_VOTES_LOWERED = define(
    KnownCause(
        key="expected-votes-lowered",
        title="a minority of the nodes has quorum, because the expected votes were lowered",
        command="corosync-quorumtool -s",
        at="on each missing node",
        tells="if a missing node also has quorum, the cluster has a split brain",
        remedy="keep the missing nodes' services stopped until these nodes have rejoined the cluster",
        level=Level.SYMPTOM,
    ),
    rule(
        Weight.PROVES,
        consistency.find_lowered_votes,
        "`pvecm expected` and `corosync-quorumtool -e` override the protection against a split brain",
    ),
    rule(
        Weight.POINTS,
        consistency.find_lone_quorate_nodes,
        "a node that expects one vote has quorum on its own",
    ),
)

"""Causes in the interfaces, addresses, routes and kernel of a host, with their evidence."""

from __future__ import annotations

from _mcast_site.diagnosis.cause_types import KnownCause, Provided
from _mcast_site.diagnosis.graded_findings import graded
from _mcast_site.diagnosis.rule_types import Weight, define, rule
from _mcast_site.facts.event_kinds import EventKind
from _mcast_site.facts.host_filters import Filtered
from ..corosync import consistency_findings as consistency
from ..corosync import log_findings as logs
from ..multicast import flow_findings as flows
from ..multicast import host_findings as hosts
from ..ports import port_findings as ports
from ..shared_terms import COINCIDES, NO_MULTICAST, STARTUP, UNCERTAIN, UNREACHABLE
from ..simulation import predicted, unconfirmed
from ..vrrp import router_findings as routers
from . import address_findings as addresses
from . import fragment_findings as fragments
from . import log_host_findings as host_logs
from . import path_findings as paths
from .configured_state import Part, find_deviations, find_renamed_adapters

_NOT_APPLIED = "the running state differs from the network configuration"
_ALSO_AFTER_CARRIER_LOSS = "drivers reset an adapter after a hang, but also after a loss of carrier"
_JOIN_PER_INTERFACE = "an application receives a group only on the interface on which it joined"
_STRICT_RP_FILTER = "strict rp_filter drops a packet if the route back to its source uses another interface"
_NOT_SCHEDULED = "corosync cannot respond while it is not scheduled"
_GROUP_ROUTE = "unless a program selects an interface, the kernel uses the interface of the group's route"

HOST_IGNORES = define(
    KnownCause(
        key="host-ignores",
        title=(
            "the host drops incoming multicast because of rp_filter, a join on the wrong interface, or a "
            "firewall"
        ),
        command="nstat -az TcpExtIPReversePathFilter; ip maddr; nft list ruleset",
        at="on the affected host",
        tells=(
            "the nstat counter increases when rp_filter drops packets, ip maddr shows the interface on "
            "which the group is joined, and nft shows the firewall rules"
        ),
        remedy=(
            "join the group on the cluster interface, or route the cluster network through that interface; "
            "set rp_filter to 2 if routing is asymmetric"
        ),
        catalogue="hosts/reverse-path-filter",
    ),
    rule(
        Weight.PROVES,
        hosts.find_loss_inside_host,
        "the datagrams were dropped inside the host, between the interface and the application",
    ),
    rule(Weight.POINTS, hosts.find_join_on_wrong_interface, _JOIN_PER_INTERFACE),
    *graded(flows.at_endpoints(flows.find_misplaced_join), _JOIN_PER_INTERFACE),
    *graded(
        flows.at_endpoints(flows.find_reverse_path_failure),
        "rp_filter drops a packet unless the route back to its source matches",
    ),
    rule(Weight.FITS, hosts.find_strict_rp_filter, _STRICT_RP_FILTER),
    rule(
        Weight.SUGGESTS, hosts.find_rp_filter_drops, "packets dropped by rp_filter never reach an application"
    ),
    rule(Weight.AGAINST, hosts.filter_drops(Filtered.MULTICAST), "the firewall alone explains the loss"),
    *graded(addresses.find_reverse_path_failures, _STRICT_RP_FILTER),
)

HOST_TOO_BUSY = define(
    KnownCause(
        key="host-too-busy",
        title="a host was overloaded and did not schedule corosync in time",
        command="journalctl -u corosync | grep -i schedul; vmstat 1",
        at="on the affected host",
        tells=(
            "look for scheduling pauses longer than the token timeout, and check which processes were "
            "using the CPU at that time"
        ),
        remedy=(
            "reduce the load on the host, or raise the token timeout in corosync.conf on all nodes and "
            "reload it with `corosync-cfgtool -R`"
        ),
    ),
    rule(Weight.PROVES, logs.find_pauses(is_decisive=True), _NOT_SCHEDULED),
    rule(Weight.PROVES, logs.without_logs(hosts.find_corosync_scheduling_pause), _NOT_SCHEDULED),
    rule(
        Weight.FITS, logs.find_pauses(is_decisive=False), "the pause does not account for the whole incident"
    ),
    rule(Weight.POINTS, host_logs.find_kernel_events(EventKind.LOCKUP), COINCIDES),
    rule(Weight.SUGGESTS, host_logs.find_kernel_events(EventKind.OUT_OF_MEMORY), COINCIDES),
)

INTERFACE_DOWN = define(
    KnownCause(
        key="interface-down",
        title="an interface that carries cluster traffic is down or has no carrier",
        command="ip link show INTERFACE",
        tells="a working interface has the flags UP and LOWER_UP",
        remedy="bring the interface up, and check its cable and its switch port",
        explains=(
            "address-missing",
            "no-route",
            "host-ignores",
            "bridge-port-blocked",
            *STARTUP,
            *UNREACHABLE,
            *NO_MULTICAST,
        ),
        explained_by=("port-disabled", "adapter-hang", "link-flapping"),
    ),
    rule(
        Weight.SUGGESTS,
        fragments.if_addresses_unknown(hosts.find_cluster_formation_failure),
        "corosync cannot send on an interface that is down",
    ),
    *graded(paths.find_interfaces_down, "no frame passes an interface in this state"),
    *graded(
        fragments.find_dead_interfaces, "the input does not show whether the cluster uses this interface"
    ),
)

ADAPTER_RENAMED = define(
    KnownCause(
        key="adapter-renamed",
        title="a network adapter has a new name, but the node's files use the old one",
        command="ip -d link; journalctl -k | grep 'renamed from'",
        at="on the affected node",
        tells="the old name is missing, and an adapter with the new name is down",
        remedy="replace the old name in the network and firewall files, and apply them",
        explains=(
            "interface-down",
            "address-missing",
            "no-route",
            "bridge-port-blocked",
            "bond-degraded",
            *STARTUP,
            *UNREACHABLE,
            *NO_MULTICAST,
        ),
    ),
    *graded(find_renamed_adapters, "a network tool cannot configure an adapter under a former name"),
)

ADDRESS_MISSING = define(
    KnownCause(
        key="address-missing",
        title="a node's ring address is missing or has the wrong prefix length",
        command="ip -br address; grep _addr /etc/corosync/corosync.conf",
        tells=(
            "each ring address of the node must be listed, with the same prefix length as on the other nodes"
        ),
        remedy="assign the address to the cluster interface, or correct corosync.conf; then restart corosync",
        explains=("no-route", "host-ignores", "address-rejected", *STARTUP, *UNREACHABLE, *NO_MULTICAST),
        explained_by=("config-mismatch",),
    ),
    rule(
        Weight.SUGGESTS,
        fragments.if_addresses_unknown(hosts.find_cluster_formation_failure),
        "corosync cannot receive on an address that the node does not have",
    ),
    *graded(addresses.find_missing_addresses, "corosync sends and receives only on its configured addresses"),
    *graded(
        addresses.find_wrong_prefixes, "the prefix length determines which addresses a host regards as local"
    ),
    *graded(addresses.find_other_bound_addresses, "the peers send to the address in the node list"),
    *graded(find_deviations(Part.ADDRESS), _NOT_APPLIED),
    unconfirmed("address-missing"),
)

NO_ROUTE = define(
    KnownCause(
        key="no-route",
        title="a node has no usable route to a peer or to a group",
        command="ip route get ADDRESS",
        tells="the output must name the cluster interface, and no gateway for a peer in the same subnet",
        remedy="add the missing route, or delete the route that diverts the traffic",
        explains=("address-rejected", *UNREACHABLE, *NO_MULTICAST),
        explained_by=("host-ignores",),
    ),
    *graded(addresses.find_bad_routes, "the routing table decides where corosync's unicast packets go"),
    *graded(
        fragments.find_diverted_lookups,
        "packets for a peer that enter an overlay bypass the cluster's network",
    ),
    *graded(addresses.find_unroutable_groups, _GROUP_ROUTE),
    *graded(
        flows.at_endpoints(flows.find_wrong_multicast_route),
        "the kernel forwards a group only from the incoming to the outgoing interfaces of its route",
    ),
    *graded(flows.at_endpoints(flows.find_wrong_group_route), _GROUP_ROUTE),
)

WRONG_INTERFACE = define(
    KnownCause(
        key="wrong-interface",
        title="swapped cables or asymmetric routes deliver corosync's packets to the wrong interface",
        command="ip -br link; ip neigh show; ip route show",
        at="on the affected node and on the sender",
        tells=(
            "if the sender resolves the ring address to the MAC address of another interface, the cables are "
            "swapped or both interfaces share a VLAN; otherwise, look for a route through the other network"
        ),
        remedy=(
            "connect each interface to the network of its address, or correct the sender's route; if both "
            "interfaces must share a VLAN, set arp_ignore to 1 and arp_announce to 2"
        ),
    ),
    *graded(
        host_logs.find_wrong_interfaces,
        "kronosnet accepts these packets, but the link then depends on the other interface",
    ),
)

DUPLICATE_ADDRESS = define(
    KnownCause(
        key="duplicate-address",
        title="two devices use the same address, or a neighbour entry is wrong",
        command="ip neigh show",
        tells="compare the MAC address of each peer with the address of the peer's own interface",
        remedy="give each device a unique address, and delete the wrong neighbour entry",
        explains=("address-rejected", *UNREACHABLE),
    ),
    *graded(
        addresses.find_duplicate_addresses, "the peers send their packets to whichever device answered last"
    ),
    *graded(addresses.find_wrong_neighbours, "packets for the peer are sent to that MAC address"),
    rule(
        Weight.PROVES, consistency.find_shared_ring_addresses, "corosync identifies each node by its address"
    ),
    rule(Weight.SUGGESTS, routers.find_other_shared_addresses, "only one host may hold a floating address"),
)

BRIDGE_PORT_BLOCKED = define(
    KnownCause(
        key="bridge-port-blocked",
        title="a bridge on a node does not forward the cluster's traffic",
        command="bridge -d link show; bridge vlan show",
        tells=(
            "the uplink must be a forwarding port of the bridge, and both must be members of the "
            "cluster's VLAN"
        ),
        remedy="correct the settings of the bridge port",
        explains=("no-route", *UNREACHABLE, *NO_MULTICAST),
    ),
    *graded(find_deviations(Part.BRIDGE_PORT), _NOT_APPLIED),
    *graded(paths.find_blocked_bridges, "the bridge drops the frames inside the host"),
    *predicted("bridge-port-blocked"),
)

BOND_DEGRADED = define(
    KnownCause(
        key="bond-degraded",
        title="a bond has lost a member or its LACP partner",
        command="cat /proc/net/bonding/*",
        tells="every member must have the MII status up and, with LACP, a partner and the same aggregator ID",
        remedy="restore the member's link, and configure the switch ports as one LACP group",
        explained_by=("port-disabled", "lag-mode-mismatch", "adapter-hang"),
    ),
    rule(
        Weight.SUGGESTS,
        ports.find_degraded_lags,
        "the LAG has less redundancy than it was configured with",
        is_ambiguous=True,
    ),
    *graded(paths.find_degraded_bonds, "the bond has less redundancy than it was configured with"),
    *graded(find_deviations(Part.BOND_MEMBER), _NOT_APPLIED),
    rule(Weight.SUGGESTS, host_logs.find_kernel_events(EventKind.BOND_ERROR), COINCIDES),
    rule(Weight.FITS, host_logs.find_kernel_events(EventKind.BOND_ERROR, is_decisive=False), UNCERTAIN),
)

ADAPTER_HANG = define(
    KnownCause(
        key="adapter-hang",
        title="a network adapter or its driver hangs",
        command="journalctl _TRANSPORT=kernel | grep -iE 'hang|watchdog|timeout|reset'; ethtool -i eth0",
        at="on the affected node",
        tells="check whether each hang coincides with a link failure, and note the driver and the firmware",
        remedy="update the driver and the firmware, or disable segmentation offload on the adapter",
        explains=("interface-errors", "interface-down"),
    ),
    rule(Weight.PROVES, host_logs.find_kernel_events(EventKind.ADAPTER_HANG), COINCIDES),
    rule(Weight.SUGGESTS, host_logs.find_kernel_events(EventKind.ADAPTER_HANG, is_decisive=False), UNCERTAIN),
    rule(Weight.SUGGESTS, host_logs.find_kernel_events(EventKind.ADAPTER_RESET), _ALSO_AFTER_CARRIER_LOSS),
    rule(
        Weight.FITS,
        host_logs.find_kernel_events(EventKind.ADAPTER_RESET, is_decisive=False),
        _ALSO_AFTER_CARRIER_LOSS,
    ),
)

CONNTRACK_FULL = define(
    KnownCause(
        key="conntrack-full",
        title="the connection tracking table was full, so the kernel dropped packets",
        command="sysctl net.netfilter.nf_conntrack_count net.netfilter.nf_conntrack_max",
        at="on the affected node",
        tells="packets of new flows are dropped while the count is at the maximum",
        remedy="raise net.netfilter.nf_conntrack_max, or exempt corosync's ports with a notrack rule",
        remedy_if_provided=(
            (Provided.NO_CLUSTER, "raise net.netfilter.nf_conntrack_max, or add a notrack rule"),
        ),
    ),
    rule(Weight.POINTS, host_logs.find_kernel_events(EventKind.CONNTRACK_FULL), COINCIDES),
    rule(Weight.FITS, host_logs.find_kernel_events(EventKind.CONNTRACK_FULL, is_decisive=False), UNCERTAIN),
)

NEIGHBOUR_OVERFLOW = define(
    KnownCause(
        key="neighbour-overflow",
        title="the neighbour table overflowed, so the host could not resolve its peers",
        command="ip neighbour show | wc -l; sysctl -a 2>/dev/null | grep gc_thresh3",
        at="on the affected node",
        tells="new neighbours cannot be added while their number is at gc_thresh3",
        remedy="raise net.ipv4.neigh.default.gc_thresh3, or the same setting for IPv6",
    ),
    rule(Weight.POINTS, host_logs.find_kernel_events(EventKind.NEIGHBOUR_OVERFLOW), COINCIDES),
    rule(
        Weight.FITS, host_logs.find_kernel_events(EventKind.NEIGHBOUR_OVERFLOW, is_decisive=False), UNCERTAIN
    ),
)

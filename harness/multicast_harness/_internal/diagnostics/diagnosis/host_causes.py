"""The causes that are diagnosed from the state of hosts.

The findings replace the placeholders in these general texts with the names of the affected host and
interface.
"""

from __future__ import annotations

from multicast_harness._internal.diagnostics.diagnosis.cause_types import KnownCause

_STARTUP = ("corosync-stopped", "on-loopback")
_UNREACHABLE = ("qdevice-no-vote", "node-absent", "node-deaf", "node-mute")
_NO_MULTICAST = ("snooping-without-querier", "all-multicast-filtered", "switches-keep-groups-apart")

CAUSES: tuple[KnownCause, ...] = (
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
            *_STARTUP,
            *_UNREACHABLE,
            *_NO_MULTICAST,
        ),
        explained_by=("port-disabled", "adapter-hang", "link-flapping"),
    ),
    KnownCause(
        key="address-missing",
        title="a node's ring address is missing or has the wrong prefix length",
        command="ip -br address; grep _addr /etc/corosync/corosync.conf",
        tells=(
            "each ring address of the node must be listed, with the same prefix length as on the other nodes"
        ),
        remedy="assign the address to the cluster interface, or correct corosync.conf; then restart corosync",
        explains=("no-route", "host-ignores", "address-rejected", *_STARTUP, *_UNREACHABLE, *_NO_MULTICAST),
        explained_by=("config-mismatch",),
    ),
    KnownCause(
        key="no-route",
        title="a node has no usable route to a peer or to a group",
        command="ip route get ADDRESS",
        tells="the output must name the cluster interface, and no gateway for a peer in the same subnet",
        remedy="add the missing route, or delete the route that diverts the traffic",
        explains=("address-rejected", *_UNREACHABLE, *_NO_MULTICAST),
        explained_by=("host-ignores",),
    ),
    KnownCause(
        key="duplicate-address",
        title="two devices use the same address, or a neighbour entry is wrong",
        command="ip neigh show",
        tells="compare the MAC address of each peer with the address of the peer's own interface",
        remedy="give each device a unique address, and delete the wrong neighbour entry",
        explains=("address-rejected", *_UNREACHABLE),
    ),
    KnownCause(
        key="vlan-mismatch",
        title="a node uses a different VLAN from its peers",
        command="ip -d link show; bridge vlan show",
        tells="compare the VLAN IDs below the ring addresses",
        remedy="use the same VLAN on all nodes",
        explains=(*_UNREACHABLE, *_NO_MULTICAST),
    ),
    KnownCause(
        key="bridge-port-blocked",
        title="a bridge on a node does not forward the cluster's traffic",
        command="bridge -d link show; bridge vlan show",
        tells=(
            "the uplink must be a forwarding port of the bridge, and both must be members of the "
            "cluster's VLAN"
        ),
        remedy="correct the settings of the bridge port",
        explains=("no-route", *_UNREACHABLE, *_NO_MULTICAST),
    ),
    KnownCause(
        key="bond-degraded",
        title="a bond has lost a member or its LACP partner",
        command="cat /proc/net/bonding/*",
        tells="every member must have the MII status up and, with LACP, a partner and the same aggregator ID",
        remedy="restore the member's link, and configure the switch ports as one LACP group",
        explained_by=("port-disabled", "lag-mode-mismatch", "adapter-hang"),
    ),
    KnownCause(
        key="mtu-mismatch",
        title="the MTU differs along the path between two nodes",
        command="ping -c 3 -M do -s 8972 NODE",
        tells="full-size packets with DF set are lost or rejected if the path MTU is too small",
        remedy=(
            "set the same MTU on all nodes, on every interface below the ring address, and on the switch "
            "ports"
        ),
        catalogue="size/jumbo-mismatch",
        explains=("size-limit", "interface-errors"),
    ),
    KnownCause(
        key="receive-buffer-overflow",
        title="a receive buffer overflows, because datagrams arrive faster than the program reads them",
        command="nstat -az UdpRcvbufErrors; ss -uanpm",
        tells="if the counter is still increasing, the overflowing socket has a rising d (drops) value",
        remedy=(
            "raise net.core.rmem_max and net.core.rmem_default, for example to 8388608, and restart the "
            "program; if the drops continue, reduce the traffic or the load on the host"
        ),
        explained_by=("host-too-busy",),
    ),
    KnownCause(
        key="socket-discards",
        title="a host discards datagrams at the socket for a reason other than a full receive buffer",
        command="nstat -az | grep -E 'Udp|Xfrm'; ip xfrm policy",
        tells=(
            "the counter that rises shows the reason: InCsumErrors for bad checksums, MemErrors for the UDP "
            "memory limit, or an Xfrm counter for an IPsec policy"
        ),
        remedy="remove the reason that the counters show; larger buffers do not help",
    ),
    KnownCause(
        key="interface-errors",
        title="an interface or its queue loses frames",
        command="ip -s -s link show; tc -s qdisc show",
        tells="the counters are cumulative, so the fault is current only if they are still increasing",
        remedy="replace the cable or the transceiver, or remove the queue's limit",
        catalogue="cables/one-bad-cable",
        explains=("high-latency",),
        explained_by=("adapter-hang",),
    ),
    KnownCause(
        key="high-latency",
        title="the latency between the nodes is too high for the token timeout",
        command="ping -c 20 NODE",
        tells="within a LAN, the round-trip time is below 5 ms even under load",
        remedy=(
            "give corosync a link that storage, backup and migration traffic does not use; if the latency "
            "cannot be reduced, raise totem.token on all nodes and reload it with `corosync-cfgtool -R`"
        ),
        explained_by=("host-too-busy",),
    ),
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
            *_STARTUP,
            *_UNREACHABLE,
            *_NO_MULTICAST,
        ),
    ),
    KnownCause(
        key="corosync-stopped",
        title="corosync is not running on a node",
        command="systemctl status corosync; journalctl -b -u corosync | tail -n 30",
        tells="the last lines of the log show whether corosync was stopped, failed to start or crashed",
        remedy="correct any error that the log reports, then run `systemctl start corosync`",
        explains=_UNREACHABLE,
        explained_by=("corosync-config-invalid", "on-loopback", "too-many-groups"),
    ),
    KnownCause(
        key="qdevice-no-vote",
        title="the quorum device gives no vote, so the cluster tolerates fewer node failures than intended",
        command="corosync-qdevice-tool -s -v",
        at="on the affected node",
        tells="the state must be Connected, and the poll timer must cast a vote",
        remedy="start corosync-qnetd on the quorum server, and allow TCP port 5403 from all nodes",
        explained_by=(
            "host-firewall-qdevice",
            "port-disabled",
            "trunk-lacks-vlan",
            "vlan-inactive",
            "ports-isolated",
        ),
    ),
)

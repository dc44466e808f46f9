"""Causes that degrade a path without cutting it: size limits, errors, full buffers, latency and loss."""

from __future__ import annotations

from _mcast_site.diagnosis import refutations
from _mcast_site.diagnosis.cause_types import KnownCause, Level, Provided
from _mcast_site.diagnosis.graded_findings import graded
from _mcast_site.diagnosis.rule_types import Weight, define, rule
from _mcast_site.facts.event_kinds import EventKind
from ..corosync import cluster_findings as clusters
from ..corosync import consistency_findings as consistency
from ..corosync import log_findings as logs
from ..multicast import delivery_findings as delivery
from ..multicast import host_findings as hosts
from ..multicast import probe_findings as probes
from ..multicast import switch_findings as switches
from ..ports import switch_path_findings as switch_paths
from ..shared_terms import COINCIDES, CUMULATIVE, UNCERTAIN, UNICAST_HEARTBEATS
from ..simulation import predicted
from . import infiniband_findings as infiniband
from . import log_host_findings as host_logs
from . import quality_findings as quality

_LINK_ALSO_FAILED = "the link also went down, so packet loss or delay could explain this too"
_ROTATION_LIMIT = "the token must visit every node within the token timeout"
_DATAGRAM_MODE = "multicast always uses datagram mode"

SIZE_LIMIT = define(
    KnownCause(
        key="size-limit",
        title="packets that exceed the path MTU are dropped",
        command="ping -M do -s 1472 NODE; ping -M do -s 8972 NODE",
        tells=(
            "check which packet sizes get through; oversized multicast packets are dropped without an "
            "error message"
        ),
        remedy=(
            "set the same MTU on all nodes and switch ports, or lower netmtu in corosync.conf and restart "
            "corosync on all nodes"
        ),
        remedy_if_provided=(
            (Provided.NO_CLUSTER, "set the same MTU on all hosts and switch ports, or send smaller packets"),
        ),
        catalogue="size/jumbo-mismatch",
    ),
    rule(Weight.PROVES, hosts.find_oversized_netmtu, "packets larger than the MTU are fragmented or dropped"),
    rule(Weight.PROVES, infiniband.find_oversized_multicast, _DATAGRAM_MODE),
    rule(Weight.SUGGESTS, infiniband.find_possibly_oversized_multicast, _DATAGRAM_MODE),
    rule(Weight.FITS, hosts.find_jumbo_netmtu, "most switches have a default MTU of 1500"),
    rule(Weight.PROVES, hosts.find_large_ping_loss, "the hosts are configured to send packets of that size"),
    rule(
        Weight.FITS,
        hosts.find_corosync_multicast_loss,
        "corosync's token is a small packet, whereas its messages can be large",
    ),
    rule(
        Weight.FITS,
        hosts.find_corosync_retransmits,
        "large messages may be dropped while small messages are delivered",
    ),
    rule(
        Weight.POINTS,
        probes.find_size_dependent_loss,
        "small packets are delivered, but large packets are not",
    ),
    rule(
        Weight.POINTS,
        switches.find_mtu_mismatch,
        "a frame that fits the larger MTU is dropped at the port with the smaller MTU",
    ),
    rule(Weight.AGAINST, quality.find_steady_loss, "a size limit does not affect small packets"),
    *predicted("size-limit"),
    rule(
        Weight.PROVES,
        logs.find_mtu_problems(EventKind.MTU_BLACK_HOLE, link_failed=False),
        "small packets arrive on the same link",
    ),
    rule(
        Weight.POINTS,
        logs.find_mtu_problems(EventKind.MTU_BLACK_HOLE, link_failed=True),
        _LINK_ALSO_FAILED,
        is_ambiguous=True,
    ),
    rule(
        Weight.POINTS,
        logs.find_mtu_problems(EventKind.MTU_REDUCED, link_failed=False),
        "kronosnet measures the largest packet that arrives",
    ),
    rule(
        Weight.SUGGESTS,
        logs.find_mtu_problems(EventKind.MTU_REDUCED, link_failed=True),
        _LINK_ALSO_FAILED,
        is_ambiguous=True,
    ),
)

MTU_MISMATCH = define(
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
    rule(
        Weight.PROVES,
        switch_paths.find_small_ports,
        "a switch drops oversized frames without sending an error",
    ),
    *graded(
        quality.find_mtu_differences,
        "a frame that fits the larger MTU is dropped at the interface with the smaller MTU",
    ),
    *graded(quality.find_small_path_mtus, "kronosnet probes for the largest packet that reaches each peer"),
    *predicted("mtu-mismatch"),
)

RECEIVE_BUFFER_OVERFLOW = define(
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
    *graded(
        quality.find_buffer_overflows, "the datagrams reached the host, so the network did not lose them"
    ),
    *graded(quality.find_backlog_drops, "the backlog queue is shared by all interfaces"),
)

SOCKET_DISCARDS = define(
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
    *graded(
        refutations.find_socket_discards,
        "the datagrams reached the host, and the kernel counts every overflow in RcvbufErrors",
        needs_proof=True,
    ),
    rule(Weight.POINTS, host_logs.find_kernel_events(EventKind.BAD_CHECKSUM), COINCIDES),
    rule(Weight.SUGGESTS, host_logs.find_kernel_events(EventKind.BAD_CHECKSUM, is_decisive=False), UNCERTAIN),
)

INTERFACE_ERRORS = define(
    KnownCause(
        key="interface-errors",
        title="an interface or its queue loses frames",
        command="ip -s -s link show; tc -s qdisc show",
        tells=CUMULATIVE,
        remedy="replace the cable or the transceiver, or remove the queue's limit",
        catalogue="cables/one-bad-cable",
        explains=("high-latency",),
        explained_by=("adapter-hang",),
    ),
    *graded(quality.find_interface_errors, "corosync must retransmit every message that is lost"),
    *graded(quality.find_queue_drops, "corosync's packets pass through the same queue"),
)

HIGH_LATENCY = define(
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
    *graded(quality.find_added_delay, _ROTATION_LIMIT),
    *graded(quality.find_high_latency, _ROTATION_LIMIT, needs_proof=True),
    *graded(consistency.find_slow_probes, _ROTATION_LIMIT),
)

LINK_FLAPPING = define(
    KnownCause(
        key="link-flapping",
        title="a corosync link fails repeatedly",
        command="corosync-cmapctl -m stats | grep -E 'down_count|latency_max'; ip -s -s link show",
        at="on both ends of the link",
        tells=(
            "carrier changes or errors indicate a cable or a port; high latency without them indicates "
            "congestion"
        ),
        remedy="replace the cable or the port if it shows errors; otherwise move other traffic off the link",
        level=Level.SYMPTOM,
        explains=("link-down", "path-loses", "interface-down", "qdevice-no-vote"),
    ),
    rule(
        Weight.AGAINST,
        quality.find_outages_with_carrier,
        "a failing cable or port interrupts the links to all peers together",
    ),
    rule(Weight.AGAINST, quality.find_steady_loss, "a link that goes down loses the pings of both ends"),
    rule(
        Weight.POINTS,
        logs.find_flapping_links,
        "no shutdown, crash or pause accounts for these outages",
        is_ambiguous=True,
    ),
    rule(Weight.PROVES, logs.find_flapping_carriers, "packet loss and congestion do not change the carrier"),
    rule(Weight.SUGGESTS, host_logs.find_carrier_losses(is_repeated=True), COINCIDES),
)

PATH_LOSES = define(
    KnownCause(
        key="path-loses",
        title="unicast packets are lost, which indicates a faulty cable, a faulty port or an overloaded host",
        command="ping -f -c 1000 NODE; ip -s link show eth0",
        tells="check the error and drop counters, which increase on the faulty port",
        remedy="replace the cable or the port; check duplex, speed and the load on the host",
        catalogue="cables/one-bad-cable",
        level=Level.SYMPTOM,
    ),
    rule(Weight.POINTS, probes.find_unicast_loss, "snooping does not affect unicast"),
    rule(
        Weight.SUGGESTS,
        hosts.find_corosync_token_loss,
        "the token is sent by unicast, which snooping does not affect",
    ),
    rule(Weight.FITS, hosts.find_corosync_membership_conflict, "this suggests packet loss between the nodes"),
    rule(
        Weight.FITS, clusters.find_faulty_rings, "the ring may be losing its token, which is sent by unicast"
    ),
    rule(
        Weight.FITS,
        hosts.find_corosync_retransmits,
        "a faulty cable or a slow host causes occasional packet loss",
    ),
    rule(Weight.FITS, probes.find_minor_unicast_loss, "a faulty cable may be causing additional loss"),
    rule(Weight.FITS, probes.find_sporadic_loss, "a faulty cable or a full queue drops individual packets"),
    rule(
        Weight.SUGGESTS,
        delivery.find_recovered_retransmits,
        "a filter or a size limit would also drop the retransmissions",
    ),
    rule(
        Weight.POINTS,
        delivery.find_lossy_pings,
        "pings are unicast, so the loss does not depend on the transport",
    ),
    rule(
        Weight.FITS,
        delivery.find_retransmits_of_unknown_transport,
        "packet loss causes retransmissions with every transport",
    ),
    *graded(quality.find_lost_heartbeats, UNICAST_HEARTBEATS),
    *graded(quality.find_lost_pings, "a LAN does not lose echo requests"),
    rule(
        Weight.POINTS,
        quality.find_outages_with_carrier,
        "kronosnet declares a link down when a few successive pings are lost",
        is_ambiguous=True,
    ),
    rule(
        Weight.SUGGESTS,
        logs.find_heavy_retransmits,
        "messages were lost on a unicast path whose links stayed up",
    ),
)

"""Failures of nodes, links and the quorum device, and notes about the incident timeline."""

from __future__ import annotations

from _mcast_site.diagnosis import persistence
from _mcast_site.diagnosis.cause_types import LINK_AFTER_RESTART, KnownCause, Level, Provided
from _mcast_site.diagnosis.graded_findings import graded
from _mcast_site.diagnosis.rule_types import Weight, define, rule
from ..hosts import log_host_findings as host_logs
from ..multicast import host_findings as hosts
from ..multicast import probe_findings as probes
from ..pacemaker import fencing_findings
from ..shared_terms import COINCIDES, UNICAST_HEARTBEATS, UNREACHABLE
from . import cluster_findings as clusters
from . import consistency_findings as consistency
from . import corosync_findings as corosync
from . import log_findings as logs
from . import planned_stops
from . import stall_findings as stalls

_HEARTBEATS = "corosync monitors each link with heartbeats"

NODE_ABSENT = define(
    KnownCause(
        key="node-absent",
        title="a node does not respond: it is down, or the probe is not running on it",
        command="ping NODE; ss -lun 'sport = :4321'",
        at="on a working node and on the affected node respectively",
        tells="ping shows whether the host is up, and ss shows whether the probe is running",
        remedy=(
            "run the probe on all nodes at the same time with the same node list, group and port, and "
            "allow UDP port 4321 in the firewalls"
        ),
        catalogue="probe-tools/one-node-is-missing",
        explained_by=(
            "trunk-lacks-vlan",
            "port-disabled",
            "vlan-inactive",
            "native-vlan-mismatch",
            "lag-mode-mismatch",
            "ports-isolated",
        ),
    ),
    rule(
        Weight.POINTS,
        probes.find_unresponsive_peers,
        "a node that is running the probe would reply by unicast",
    ),
    rule(Weight.FITS, clusters.find_absent_members, "a missing node may be down"),
    rule(
        Weight.AGAINST,
        probes.find_partly_responsive_peers,
        "this shows that the probe is running on that node",
    ),
    rule(Weight.SUGGESTS, persistence.find_absence_after_pause, "nodes rejoin within seconds of a pause"),
    rule(
        Weight.POINTS,
        host_logs.find_absent_after_shutdown,
        "the other nodes logged its departure, but not its return",
    ),
)

COROSYNC_STOPPED = define(
    KnownCause(
        key="corosync-stopped",
        title="corosync is not running on a node",
        command="systemctl status corosync; journalctl -b -u corosync | tail -n 30",
        tells="the last lines of the log show whether corosync was stopped, failed to start or crashed",
        remedy="correct any error that the log reports, then run `systemctl start corosync`",
        explains=UNREACHABLE,
        explained_by=("corosync-config-invalid", "on-loopback", "too-many-groups"),
    ),
    *graded(
        corosync.find_stopped_daemons, "this state is local to the node, and does not depend on the network"
    ),
)

QDEVICE_NO_VOTE = define(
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
    *graded(
        corosync.find_missing_device_votes,
        "the expected votes include the quorum device's votes",
        needs_proof=True,
    ),
    rule(
        Weight.POINTS,
        logs.find_lost_quorum_device(is_ongoing=True),
        "the device votes only while it is connected to the quorum server",
        is_ambiguous=True,
    ),
    rule(
        Weight.SUGGESTS,
        logs.find_lost_quorum_device(is_ongoing=False),
        "the device does not log when it reconnects",
    ),
)

NO_TIE_BREAKER = define(
    KnownCause(
        key="no-tie-breaker",
        title="half of the nodes were stopped on purpose, and the cluster has no tie-breaker",
        command="corosync-quorumtool -s",
        at="on a running node",
        tells="the flags must include Qdevice, 2Node or AutoTieBreaker for half of the nodes to keep quorum",
        remedy="add a quorum device, or set two_node or auto_tie_breaker if fencing is configured",
        explains=("node-absent",),
    ),
    rule(Weight.PROVES, planned_stops.find_missing_tie_breaker, "quorum needs more than half of the votes"),
)

NODE_CRASHED = define(
    KnownCause(
        key="node-crashed",
        title="a node or its corosync process stopped without a shutdown",
        command=(
            "ps -C corosync -o pid,stat,comm; systemctl status corosync; coredumpctl list corosync; "
            "last -x | head"
        ),
        at="on the affected node",
        tells="the output shows whether corosync is suspended (state T), has exited, or the host was reset",
        remedy="start or resume corosync; if the host was reset, check its power supply and hardware log",
        explained_by=("corosync-stopped",),
    ),
    rule(Weight.AGAINST, corosync.find_running_hosts, "only the daemon has stopped"),
    rule(Weight.PROVES, logs.find_crashes(is_logged=True), "the node logged no network failure beforehand"),
    rule(
        Weight.POINTS,
        logs.find_crashes(is_logged=False),
        "an isolated node would have logged the loss, so its corosync was dead or frozen",
        is_ambiguous=True,
    ),
)

COROSYNC_SUSPENDED = define(
    KnownCause(
        key="corosync-suspended",
        title="corosync is suspended: its process exists but does not run",
        command="ps -C corosync -o pid,stat,wchan:20,comm",
        at="on the affected node",
        tells=(
            "the state T means stopped by a signal, t means stopped by a debugger, and a freezer function "
            "means a frozen cgroup or container"
        ),
        remedy="find out what suspended corosync, and resume it; systemctl start has no effect",
        explains=("node-crashed", "node-absent", "node-deaf", "node-mute", "receive-buffer-overflow"),
    ),
    rule(
        Weight.PROVES,
        host_logs.find_suspended_daemons,
        "a suspended process cannot forward the token or answer heartbeats",
    ),
    rule(
        Weight.POINTS,
        host_logs.find_unresponsive_daemons,
        "a running corosync would have logged the loss of its peers",
    ),
)

RING_UNSTABLE = define(
    KnownCause(
        key="ring-unstable",
        title="the ring is unstable and keeps re-forming",
        command="tcpdump -ni any -c 200 udp portrange 5404-5412",
        at="on any node",
        tells=(
            "a sender that is not in the node list belongs to another cluster or is a removed node; if there "
            "is none, the token is lost or delayed between the members"
        ),
        remedy=(
            "stop corosync on the other sender, or give each cluster its own key, port and multicast group; "
            "otherwise find the packet loss with omping"
        ),
        level=Level.SYMPTOM,
        explained_by=("link-flapping", "path-loses"),
    ),
    rule(
        Weight.POINTS,
        logs.find_reformations,
        "a stable ring re-forms only when a node joins or leaves, and each re-formation pauses delivery",
    ),
)

LINK_DOWN = define(
    KnownCause(
        key="link-down",
        title="nodes cannot reach each other over a corosync link",
        command="corosync-cfgtool -n; ip -br link; ip neighbour show",
        at="on both ends of the link",
        tells=(
            "no carrier indicates a cable or a port, a failed neighbour indicates a switch or a VLAN, and a "
            "reachable neighbour indicates a firewall or a stopped corosync"
        ),
        remedy="restore the path between the nodes; run mcast collect on all nodes to narrow down the cause",
        remedy_if_provided=(
            (Provided.RECOVERY, "make sure that corosync has two links on independent paths"),
            (Provided.ARCHIVES, "restore the path between the nodes, starting with cables and switches"),
        ),
        level=Level.SYMPTOM,
        explains=("path-loses",),
    ),
    rule(Weight.POINTS, clusters.find_disconnected_links, UNICAST_HEARTBEATS),
    *graded(corosync.find_disconnected_peers, UNICAST_HEARTBEATS),
    rule(Weight.POINTS, logs.find_failed_links, _HEARTBEATS),
    rule(
        Weight.POINTS,
        fencing_findings.find_isolation_before_fencing,
        "both sides kept running and logged the loss",
    ),
    rule(Weight.FITS, logs.find_lost_members, "a node that cannot be reached drops out of the membership"),
    rule(
        Weight.SUGGESTS,
        logs.find_unicast_departures,
        "this cluster uses only unicast, so multicast loss cannot be the reason",
    ),
    rule(Weight.SUGGESTS, host_logs.find_carrier_losses(is_repeated=False), COINCIDES),
    rule(Weight.POINTS, logs.without_logs(hosts.find_corosync_link_down), _HEARTBEATS),
)

SELF_FENCED = define(
    KnownCause(
        key="self-fenced",
        title="a node was reset by its watchdog",
        command="journalctl -b -1 -u corosync -u watchdog-mux -u sbd | tail -n 100",
        at="on the fenced node, and without -b -1 on a surviving node",
        tells="the lines before the loss of quorum show which link or node failed first",
        remedy=(
            "fix the cause of the quorum loss, and add a second corosync link on a separate network "
            "(corosync 3 activates it with `corosync-cfgtool -R`)"
        ),
        remedy_if_provided=(
            (
                Provided.SECOND_LINK,
                "fix the cause of the quorum loss, and check that the links share no adapter or switch",
            ),
            (
                Provided.SINGLE_LINK_TRANSPORT,
                (
                    "fix the cause of the quorum loss, and add a link on a separate network, "
                    f"{LINK_AFTER_RESTART}"
                ),
            ),
        ),
        level=Level.CONSEQUENCE,
    ),
    rule(
        Weight.PROVES,
        fencing_findings.find_expired_watchdogs,
        "the HA services stop updating the watchdog when the node has no quorum or hangs",
    ),
    rule(
        Weight.POINTS,
        fencing_findings.find_fencing_races,
        "the timing of the fencing turned a loss of contact into a longer outage",
    ),
    rule(
        Weight.POINTS,
        fencing_findings.find_fencing,
        "a node without quorum is fenced so that its services can be recovered",
    ),
    rule(Weight.POINTS, fencing_findings.find_explained_fencing, "no earlier loss of contact is logged"),
)

PROCEDURE_STALLED = define(
    KnownCause(
        key="procedure-stalled",
        title="a synchronisation, a join or a fencing action began and did not complete",
        command="journalctl -u corosync -u pve-cluster -u pve-ha-crm -u pacemaker -n 200",
        at="on all nodes",
        tells=(
            "a node whose log lacks the same step is holding up the others; retransmit lists indicate lost "
            "multicast or lost large packets"
        ),
        remedy=(
            "for a synchronisation or a join, check the MTU, firewall and load of the node that joined last; "
            "for a fencing action, check the fence device"
        ),
        level=Level.CONSEQUENCE,
    ),
    rule(Weight.POINTS, stalls.find_stalled_procedures, "the daemon logs the completion of this procedure"),
)

MESSAGES_BLOCKED = define(
    KnownCause(
        key="messages-blocked",
        title="pmxcfs cannot send cluster messages, because corosync is stopped or its traffic is blocked",
        command="systemctl status corosync; corosync-quorumtool -s; iptables-save",
        at="on all nodes",
        tells=(
            "if corosync is running, look for a firewall that drops its UDP ports and, with the udp "
            "transport, test multicast with omping"
        ),
        remedy="start corosync or restore its traffic, and restart pve-cluster if the messages continue",
        level=Level.CONSEQUENCE,
    ),
    rule(Weight.SUGGESTS, stalls.find_blocked_messages, "pmxcfs sends its messages through corosync"),
)

PLANNED_RESTART = define(
    KnownCause(
        key="planned-restart",
        title="a node was shut down on purpose",
        command="corosync-quorumtool -s",
        tells="check that all nodes are members again",
        remedy="none is needed",
        fault=False,
    ),
    rule(Weight.FITS, logs.find_planned_restarts, "a clean shutdown is announced to the other nodes"),
)

OTHER_INCIDENTS = define(
    KnownCause(
        key="other-incidents",
        title="the logs also contain earlier or minor incidents, which were not diagnosed",
        command="mcast diagnose --all BUNDLE...",
        tells="the timeline lists these incidents",
        remedy="to diagnose an earlier incident, pass only that part of the logs",
        fault=False,
    ),
    rule(
        Weight.FITS, logs.find_other_incidents, "only the latest incidents and ongoing faults are diagnosed"
    ),
)

LOG_WARNINGS = define(
    KnownCause(
        key="log-warnings",
        title="the kernel or a cluster service logged warnings that were not diagnosed",
        command="journalctl -p warning --since -7d",
        at="on the affected node",
        tells="check whether the warnings recur, and whether they coincide with the reported problem",
        remedy="no action is needed unless the warnings concern the network or the stability of the host",
        fault=False,
    ),
    rule(
        Weight.FITS,
        host_logs.find_log_warnings,
        "the logs do not tie the message to a failure of the cluster",
    ),
)

MEMBERSHIP_UNSTABLE = define(
    KnownCause(
        key="membership-unstable",
        title="the cluster keeps forming new memberships",
        command="journalctl -u corosync --since -1h",
        at="on all nodes",
        tells="the lines before each new membership show which link or node failed",
        remedy="remove the cause that the logs show; run mcast collect on all nodes to narrow it down",
        remedy_if_provided=((Provided.ARCHIVES, "repair the link or node that fails first in the logs"),),
        level=Level.SYMPTOM,
    ),
    rule(
        Weight.SUGGESTS,
        consistency.find_changing_rings,
        "all members share one ring ID, which changes only when a new membership forms",
    ),
)

"""The causes that are diagnosed from logs."""

from __future__ import annotations

from multicast_harness._internal.diagnostics.diagnosis.cause_types import KnownCause, Level

CAUSES: tuple[KnownCause, ...] = (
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
    KnownCause(
        key="node-name-unresolved",
        title="the node's name resolves to no address or only to loopback, so /etc/pve is not mounted",
        command="getent hosts $(hostname); ip -br address",
        at="on the affected node",
        tells="the name must resolve to one of the node's addresses outside 127.0.0.0/8",
        remedy="map the node's name to its own address in /etc/hosts, and restart pve-cluster",
    ),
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
    KnownCause(
        key="adapter-hang",
        title="a network adapter or its driver hangs",
        command="journalctl -k | grep -iE 'hang|watchdog|timeout|reset'; ethtool -i eth0",
        at="on the affected node",
        tells="check whether each hang coincides with a link failure, and note the driver and the firmware",
        remedy="update the driver and the firmware, or disable segmentation offload on the adapter",
        explains=("interface-errors", "interface-down"),
    ),
    KnownCause(
        key="switch-outage",
        title="a switch that the nodes share restarted, lost power or disabled its ports",
        command="show version; show logging",
        at="on the switch, or the equivalent commands",
        tells="the uptime and the log show a restart, a firmware update or ports that were disabled",
        remedy=(
            "find the reason for the outage in the switch's log, and add a second corosync link through "
            "another switch (corosync 3 activates it with `corosync-cfgtool -R`)"
        ),
        explains=("interface-down",),
    ),
    KnownCause(
        key="bridge-loop",
        title="frames return to the bridge that sent them, which indicates a loop or a misconfigured bond",
        command="bridge link show; cat /proc/net/bonding/*; ip -s link show",
        at="on the affected node",
        tells="look for two paths to the same switch, and for a bond whose switch ports are not a LAG",
        remedy="remove the second path or enable spanning tree, and match the bond mode to the switch",
    ),
    KnownCause(
        key="conntrack-full",
        title="the connection tracking table was full, so the kernel dropped packets",
        command="sysctl net.netfilter.nf_conntrack_count net.netfilter.nf_conntrack_max",
        at="on the affected node",
        tells="packets of new flows are dropped while the count is at the maximum",
        remedy="raise net.netfilter.nf_conntrack_max, or exempt corosync's ports with a notrack rule",
    ),
    KnownCause(
        key="neighbour-overflow",
        title="the neighbour table overflowed, so the host could not resolve its peers",
        command="ip neighbour show | wc -l; sysctl -a 2>/dev/null | grep gc_thresh3",
        at="on the affected node",
        tells="new neighbours cannot be added while their number is at gc_thresh3",
        remedy="raise net.ipv4.neigh.default.gc_thresh3, or the same setting for IPv6",
    ),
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
    KnownCause(
        key="ring-unstable",
        title="the ring is unstable and keeps re-forming with the same members",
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
        level=Level.SYMPTOM,
        explains=("path-loses",),
    ),
    KnownCause(
        key="vrrp-settings-differ",
        title="another VRRP group uses the same virtual router ID, or this router's peer has other settings",
        command="tcpdump -nvi eth0 vrrp",
        at="on the affected router",
        tells="the sender's address shows whether it is this router's peer or belongs to another pair",
        remedy="give unrelated pairs different values of virtual_router_id, and peers identical settings",
        needs_site=True,
    ),
    KnownCause(
        key="vrrp-two-masters",
        title="a virtual router has two VRRP masters",
        command="tcpdump -nvi eth0 vrrp; iptables-save | grep -iE 'vrrp|112|:INPUT'",
        at="on the router with the lower priority",
        tells=(
            "if the other master's advertisements arrive, this host discards them because of its firewall, "
            "rp_filter or different VRRP settings; otherwise the network does not deliver them"
        ),
        remedy="accept IP protocol 112 on both routers, and give them the same authentication and interval",
        level=Level.SYMPTOM,
    ),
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
        level=Level.CONSEQUENCE,
    ),
    KnownCause(
        key="planned-restart",
        title="a node was shut down on purpose",
        command="corosync-quorumtool -s",
        tells="check that all nodes are members again",
        remedy="none is needed",
        fault=False,
    ),
    KnownCause(
        key="other-incidents",
        title="the logs also contain earlier or minor incidents, which were not diagnosed",
        command="mcast diagnose --all BUNDLE...",
        tells="the timeline lists these incidents",
        remedy="to diagnose an earlier incident, pass only that part of the logs",
        fault=False,
    ),
    KnownCause(
        key="log-warnings",
        title="the kernel or a cluster service logged warnings that were not diagnosed",
        command="journalctl -p warning --since -7d",
        at="on the affected node",
        tells="check whether the warnings recur, and whether they coincide with the reported problem",
        remedy="no action is needed unless the warnings concern the network or the stability of the host",
        fault=False,
    ),
)

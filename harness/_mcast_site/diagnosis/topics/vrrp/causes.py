"""Causes in VRRP routers that run keepalived, with their evidence."""

from __future__ import annotations

from functools import partial

from _mcast_site.diagnosis.cause_types import KnownCause, Level
from _mcast_site.diagnosis.graded_findings import graded
from _mcast_site.diagnosis.rule_types import Weight, define, rule
from ..hosts import log_host_findings as host_logs
from . import accept as vrrp_accept
from . import errors as vrrp_errors
from . import router_findings as routers
from . import takeovers

_LOG = "journalctl -u keepalived -n 50; ip -br address"
_STATES = ("vrrp-router-down", "vrrp-no-master", "vrrp-flapping")

VRRP_SETTINGS_DIFFER = define(
    KnownCause(
        key="vrrp-settings-differ",
        title="another VRRP group uses the same virtual router ID, or this router's peer has other settings",
        command="tcpdump -nvi eth0 vrrp",
        at="on the affected router",
        tells="the sender's address shows whether it is this router's peer or belongs to another pair",
        remedy="give unrelated pairs different values of virtual_router_id, and peers identical settings",
        needs_site=True,
    ),
    rule(
        Weight.PROVES,
        routers.find_differing_settings,
        "a router that does not accept its peer's advertisements becomes a second master",
    ),
    rule(
        Weight.SUGGESTS,
        routers.find_unmatched_instances,
        "this is an error if the routers are on the same network",
    ),
    *graded(
        partial(vrrp_errors.find_errors, "vrrp-settings-differ"),
        "keepalived accepts only advertisements that match its own settings",
    ),
)

VRRP_TWO_MASTERS = define(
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
    rule(
        Weight.PROVES,
        host_logs.find_captured_masters,
        "a router that accepts an advertisement with a higher priority stops advertising",
    ),
    rule(Weight.PROVES, routers.find_shared_virtual_addresses, "only the master may hold a virtual address"),
    rule(
        Weight.POINTS,
        routers.find_shared_addresses_of_routers,
        "an additional address on several VRRP routers is probably a virtual address",
    ),
    rule(
        Weight.POINTS,
        routers.find_logged_masters,
        "a master steps down when it accepts an advertisement with a higher priority",
    ),
    rule(
        Weight.POINTS,
        routers.find_conflicts,
        "the other router would stop advertising if it received this router's advertisements",
    ),
)

VRRP_CHECK_FAILED = define(
    KnownCause(
        key="vrrp-check-failed",
        title="a script, file or process that keepalived tracks failed",
        command="grep -A 6 -E 'vrrp_script|track_(file|process|bfd)' /etc/keepalived/keepalived.conf",
        at="on the affected router",
        tells="the output shows what is checked; a script must exit with 0 in time when run as its user",
        remedy="repair the tracked service, or correct the check if the service works",
        level=Level.SYMPTOM,
        explains=_STATES,
    ),
    *graded(
        partial(vrrp_errors.find_tracking_failures, "vrrp-check-failed"),
        "a failed check lowers the priority or causes the fault state",
    ),
)

VRRP_INTERFACE_FAILED = define(
    KnownCause(
        key="vrrp-interface-failed",
        title="an interface that keepalived uses is down or has no address",
        command="ip address show dev INTERFACE; journalctl -n 200",
        at="on the affected router",
        tells="the log shows whether the carrier was lost or a network service reconfigured the interface",
        remedy="restore the interface's link and its own address, and check what took them away",
        level=Level.SYMPTOM,
        explains=(*_STATES, "vrrp-send-failed"),
    ),
    *graded(
        partial(vrrp_errors.find_tracking_failures, "vrrp-interface-failed"),
        "an instance needs its interfaces and a source address",
    ),
)

VRRP_SEND_FAILED = define(
    KnownCause(
        key="vrrp-send-failed",
        title="keepalived cannot send its advertisements",
        command="ip -br address; ip route; ip -s link show",
        at="on the affected router",
        tells="the interface must be up, hold the source address, and have a route to each unicast peer",
        remedy="correct the error that the log names, and restart keepalived",
        explains=("vrrp-two-masters", "vrrp-flapping"),
    ),
    *graded(
        partial(vrrp_errors.find_errors, "vrrp-send-failed"),
        "a backup takes over when it misses three advertisements",
    ),
)

VRRP_ADVERT_INVALID = define(
    KnownCause(
        key="vrrp-advert-invalid",
        title="keepalived discards advertisements that are invalid when they arrive",
        command="tcpdump -nevi eth0 vrrp",
        at="on both routers",
        tells="the captures identify the sender, and show whether its packets change on the way",
        remedy="correct the sender, or the device on the path that alters its packets",
        explains=("vrrp-two-masters", "vrrp-flapping"),
    ),
    *graded(
        partial(vrrp_errors.find_errors, "vrrp-advert-invalid"),
        "a router that discards its peer's advertisements becomes a second master",
    ),
)

VRRP_NO_ACCEPT = define(
    KnownCause(
        key="vrrp-no-accept",
        title="keepalived drops the packets that are sent to the virtual address, because accept mode is off",
        command="nft list table ip keepalived; iptables -S INPUT",
        at="on the master",
        tells="look for a rule that drops packets to the virtual address, or to a set that contains it",
        remedy="remove vrrp_strict, strict_mode and no_accept from keepalived.conf, and restart keepalived",
    ),
    *graded(vrrp_accept.find_dropped_pings, "without accept mode, only the address owner accepts them"),
)

VRRP_NO_MASTER = define(
    KnownCause(
        key="vrrp-no-master",
        title="a virtual router has no VRRP master",
        command=f"systemctl status keepalived; {_LOG}",
        at="on each router",
        tells="the log shows whether keepalived is stopped, or an interface or a tracking script has failed",
        remedy="start keepalived, or repair the interface or the tracked service, on at least one router",
        level=Level.SYMPTOM,
        explains=("vrrp-router-down",),
    ),
    rule(Weight.PROVES, routers.find_all_routers_down, "a router in this state cannot become the master"),
    rule(
        Weight.POINTS,
        routers.find_unassigned_addresses,
        "the master would hold the address, but the input may not include every router",
    ),
)

VRRP_ROUTER_DOWN = define(
    KnownCause(
        key="vrrp-router-down",
        title="keepalived is stopped or in the fault state on a router",
        command=f"systemctl status keepalived; {_LOG}",
        at="on the affected router",
        tells="the log shows whether keepalived is stopped, or an interface or a tracking script has failed",
        remedy="start keepalived, or repair the interface or the tracked service",
        level=Level.SYMPTOM,
    ),
    rule(Weight.POINTS, routers.find_routers_down, "the input shows no later recovery"),
)

VRRP_FLAPPING = define(
    KnownCause(
        key="vrrp-flapping",
        title="a VRRP router keeps changing its state",
        command="tcpdump -ttt -ni eth0 vrrp; journalctl -u keepalived --since -1d",
        at="on each router",
        tells=(
            "gaps in the master's own capture indicate a paused host, and gaps only in the backup's capture "
            "indicate packet loss; the log shows failing interfaces and tracking scripts"
        ),
        remedy="remove the packet loss or the pauses, or repair the interface or the tracked service",
        level=Level.SYMPTOM,
    ),
    rule(
        Weight.POINTS,
        routers.find_flapping,
        "the changes occurred within a day, and not when a router started or stopped",
    ),
)

VRRP_BRIEF_MASTER = define(
    KnownCause(
        key="vrrp-brief-master",
        title="a VRRP backup took the virtual address and gave it back, which can leave stale ARP entries",
        command="ip neighbour show",
        at="on a client or the gateway",
        tells="the virtual address must resolve to the master's MAC address, and not to the backup's",
        remedy=(
            "announce the address from the master with `arping -U`, set garp_master_refresh, and find the "
            "packet loss or the pause that delayed the advertisements"
        ),
        level=Level.SYMPTOM,
        explained_by=("vrrp-flapping", "vrrp-master-after-link-up"),
    ),
    *graded(takeovers.find_brief_masters, "a new master redirects the clients with gratuitous ARP"),
)

VRRP_MASTER_AFTER_LINK_UP = define(
    KnownCause(
        key="vrrp-master-after-link-up",
        title="a router took over right after link-up: unless its peer was down or has a lower priority, "
        "no advertisement arrived because the switch port was not forwarding yet",
        command="journalctl -u keepalived -n 50",
        at="on the other router",
        tells="if that router remained the master during this takeover, the routers could not communicate",
        remedy="make the switch port a spanning tree edge port (portfast), or set updelay on the bond",
        level=Level.SYMPTOM,
    ),
    rule(
        Weight.POINTS,
        takeovers.find_takeovers_after_link_up,
        "the logs show no advertisement from the peer, and no peer that stepped down",
        is_ambiguous=True,
    ),
)

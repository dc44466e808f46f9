"""Causes on switch ports and on the links between switches, with their evidence."""

from __future__ import annotations

from functools import partial

from _mcast_site.diagnosis.cause_types import LINK_AFTER_RESTART, KnownCause, Level, Provided
from _mcast_site.diagnosis.graded_findings import graded
from _mcast_site.diagnosis.rule_types import Weight, define, rule
from _mcast_site.facts.event_kinds import EventKind
from ..firewall.flows import Purpose
from ..hosts import log_host_findings as host_logs
from ..hosts import path_findings as paths
from ..hosts.configured_state import Part, find_deviations
from ..shared_terms import COINCIDES, CUMULATIVE, NO_MULTICAST, UNCERTAIN, UNREACHABLE
from ..simulation import predicted
from . import counter_findings as counters
from . import direction_findings as directions
from . import outage_findings as outages
from . import port_findings as ports
from . import status_findings as statuses
from . import switch_path_findings as switch_paths

_NO_LINK = ("interface-down", "no-route", "bond-degraded")
_ONLY_PATH = "no other port in the input leads to that device"
_ACL_EVALUATED = "the list was evaluated for this traffic's protocol, ports and addresses"
_MAY_BE_UNUSED = "this port may lead to an interface that the cluster does not use"

TRUNK_LACKS_VLAN = define(
    KnownCause(
        key="trunk-lacks-vlan",
        title="a trunk between two switches does not carry the cluster's VLAN",
        command="ping NODE",
        at="from a node on one side of the trunk to a node on the other side",
        tells=(
            "if the VLAN is missing from the trunk, unicast also fails, but only between nodes on "
            "different sides"
        ),
        remedy=(
            "add the VLAN to the allowed list on both ends of the trunk, keeping the existing VLANs: "
            "switchport trunk allowed vlan add VLAN"
        ),
        catalogue="vlans/trunk-lacks-vlan",
    ),
    rule(
        Weight.PROVES,
        ports.find_trunks_of_unlocated_nodes,
        "no traffic in that VLAN reaches the other switch",
    ),
    rule(Weight.PROVES, ports.find_links_without_vlan, "the cluster has nodes on both sides of the link"),
    *predicted("trunk-lacks-vlan"),
)

PORT_DISABLED = define(
    KnownCause(
        key="port-disabled",
        title="a switch port that the cluster needs is shut down or does not switch",
        command="show interfaces status",
        at="on the switch, or the equivalent on other platforms",
        tells="the port is listed as disabled, routed or monitoring",
        remedy="enable the port (no shutdown), make it a switch port, or remove it from the SPAN session",
        catalogue="switch-ports/shut-port",
        explains=_NO_LINK,
    ),
    rule(Weight.PROVES, ports.find_disabled_ports, _ONLY_PATH),
    *graded(statuses.find_shut_down_ports, "the switch reports the state of the port"),
    rule(Weight.PROVES, outages.find_logged_shutdowns, COINCIDES),
    *predicted("port-disabled"),
)

PORT_ERROR_DISABLED = define(
    KnownCause(
        key="port-error-disabled",
        title="a switch disabled a port that the cluster needs, because it detected an error",
        command="show interfaces status err-disabled",
        at="on the switch, or the equivalent on other platforms",
        tells="the port remains disabled until it is re-enabled or a recovery timer expires",
        remedy="remove the reason that the switch reports, and then re-enable the port",
        explains=(*_NO_LINK, "port-link-lost", "port-blocks-after-link-up", "switch-outage"),
    ),
    *graded(statuses.find_error_disabled_ports, "a disabled port has no link"),
)

PORT_LINK_LOST = define(
    KnownCause(
        key="port-link-lost",
        title="a switch port that the cluster needs lost its link",
        command="show interfaces",
        at="on the switch, or the equivalent on other platforms",
        tells="input errors and frequent link changes indicate a faulty cable or transceiver",
        remedy="check the cable and the transceivers of the port",
        explained_by=("interface-down", "adapter-hang", "switch-outage", "port-disabled", "link-flapping"),
    ),
    *graded(outages.find_link_losses, COINCIDES),
    *graded(statuses.find_ports_without_link, "the switch reports the state of the port"),
)

PORT_BLOCKS_AFTER_LINK_UP = define(
    KnownCause(
        key="port-blocks-after-link-up",
        title="spanning tree blocked a node's switch port after a brief loss of its link",
        command="show spanning-tree interface PORT detail",
        at="on the switch, or the equivalent on other platforms",
        tells="a port that leads to a host must be listed as an edge port or in portfast mode",
        remedy="enable portfast (edge port) on the ports of the nodes",
        explains=("port-link-lost",),
        explained_by=("adapter-hang", "switch-outage"),
    ),
    *graded(outages.find_blocking_ports, "corosync's link stayed down although the carrier had returned"),
)

PORT_INPUT_ERRORS = define(
    KnownCause(
        key="port-input-errors",
        title="a switch port that the cluster needs receives damaged frames",
        command="show interfaces counters errors",
        at="twice on the switch, or the equivalent on other platforms",
        tells=CUMULATIVE,
        remedy="replace the cable or the transceivers of the port",
        catalogue="cables/one-bad-cable",
        explained_by=("interface-errors",),
    ),
    *graded(counters.find_input_errors, "the switch discards every damaged frame"),
)

PORT_OUTPUT_DROPS = define(
    KnownCause(
        key="port-output-drops",
        title="a switch port that the cluster needs is congested and drops frames",
        command="show interfaces",
        at="twice on the switch, or the equivalent on other platforms",
        tells=CUMULATIVE,
        remedy=(
            "limit the rate of backups and migrations, give corosync's traffic priority, or move it to a "
            "link that carries no bulk traffic"
        ),
        remedy_if_provided=(
            (Provided.NO_CLUSTER, "limit the rate of bulk transfers, or give the affected traffic priority"),
        ),
        explains=("high-latency",),
        explained_by=("bulk-transfer",),
    ),
    *graded(counters.find_output_drops, "corosync's packets pass through the same queue"),
)

VLAN_INACTIVE = define(
    KnownCause(
        key="vlan-inactive",
        title="the cluster's VLAN is suspended or does not exist on a switch",
        command="show vlan brief",
        at="on the switch, or the equivalent on other platforms",
        tells="the VLAN must be listed as active",
        remedy="create the VLAN, or activate it: state active",
        catalogue="vlans/suspended-vlan",
    ),
    rule(Weight.PROVES, ports.find_inactive_vlans, "the ports of an inactive VLAN forward nothing"),
    *predicted("vlan-inactive"),
)

NATIVE_VLAN_MISMATCH = define(
    KnownCause(
        key="native-vlan-mismatch",
        title="the two ends of a link have different native VLANs",
        command="show interfaces trunk",
        at="on both switches",
        tells="compare the native VLANs of the two ports",
        remedy="configure the same native VLAN at both ends",
        catalogue="vlans/native-vlan-mismatch",
    ),
    rule(
        Weight.PROVES,
        ports.find_native_mismatch,
        "untagged frames arrive in the native VLAN of the receiving port",
    ),
    rule(
        Weight.SUGGESTS,
        ports.find_possible_native_mismatch,
        "this matters if the cluster is in one of these VLANs",
    ),
    *predicted("native-vlan-mismatch"),
)

LAG_MODE_MISMATCH = define(
    KnownCause(
        key="lag-mode-mismatch",
        title="the two ends of a LAG have incompatible modes",
        command="show etherchannel summary",
        at="on both switches",
        tells="the members of a LAG that has not formed are listed as suspended or stand-alone",
        remedy="use LACP in active mode at both ends",
        catalogue="switch-ports/lacp-mode-mismatch",
    ),
    rule(
        Weight.PROVES,
        ports.find_lag_mismatch,
        "a LAG needs either two static ends, or LACP at both ends with at least one active",
    ),
    rule(Weight.POINTS, partial(ports.find_unformed_lags, is_only_path=True), _ONLY_PATH),
    rule(
        Weight.SUGGESTS,
        partial(ports.find_unformed_lags, is_only_path=False),
        "this matters if the cluster depends on the LAG",
        is_ambiguous=True,
    ),
    *graded(find_deviations(Part.BOND_MODE), "the switch ports probably expect the configured mode"),
    *predicted("lag-mode-mismatch"),
)

PORT_FILTERS_IGMP = define(
    KnownCause(
        key="port-filters-igmp",
        title="an access list or IGMP filter on a switch port drops IGMP",
        command="show ip igmp snooping groups",
        at="on the switch, or the equivalent on other platforms",
        tells="the port is missing from the members of the cluster's group",
        remedy="permit IGMP for the cluster's group, or remove the filter from the port",
        catalogue="switch-settings/acl-drops-igmp",
        multicast_only=True,
    ),
    rule(
        Weight.PROVES,
        ports.find_filtered_igmp,
        "a snooping switch learns group members from their membership reports",
    ),
    *predicted("port-filters-igmp"),
)

PORT_FILTERS_MULTICAST = define(
    KnownCause(
        key="port-filters-multicast",
        title="an access list or storm control on a switch port drops multicast",
        command="omping -c 60 -i 1 -q -m GROUP NODE...",
        at="on all nodes, with the cluster's group",
        tells="multicast is lost from the start, but only on paths through that port",
        remedy="permit the cluster's group in the access list, or raise the storm control level",
        catalogue="switch-settings/storm-control-zero",
        multicast_only=True,
    ),
    rule(
        Weight.PROVES, ports.find_filtered_multicast, "the switch drops the cluster's multicast at this port"
    ),
    rule(Weight.PROVES, switch_paths.denied_flows(Purpose.GROUP, is_exact=True), _ACL_EVALUATED),
    rule(Weight.SUGGESTS, switch_paths.denied_flows(Purpose.GROUP, is_exact=False), _MAY_BE_UNUSED),
    *predicted("port-filters-multicast"),
)

PORTS_ISOLATED = define(
    KnownCause(
        key="ports-isolated",
        title="the ports of cluster nodes are isolated from each other",
        command="ping NODE",
        at="between two nodes on the same switch",
        tells="isolated ports exchange neither unicast nor multicast",
        remedy="remove the protection from the ports, or move them out of the isolated VLAN",
        catalogue="switch-settings/protected-ports",
    ),
    rule(Weight.PROVES, ports.find_isolated_ports, "a switch forwards nothing between isolated ports"),
    *predicted("ports-isolated"),
)

PORT_FILTERS_CLUSTER = define(
    KnownCause(
        key="port-filters-cluster",
        title="an access list on a switch port drops corosync's traffic",
        command="show access-lists",
        at="on the switch, or the equivalent on other platforms",
        tells="the match counter of the entry that denies the traffic rises",
        remedy="permit corosync's UDP ports between the nodes, ahead of the entry that denies them",
        explains=("port-filters-multicast", "node-absent", "node-deaf", "node-mute"),
    ),
    rule(Weight.PROVES, switch_paths.denied_flows(Purpose.CLUSTER, is_exact=True), _ACL_EVALUATED),
    rule(Weight.SUGGESTS, switch_paths.denied_flows(Purpose.CLUSTER, is_exact=False), _MAY_BE_UNUSED),
    *predicted("port-filters-cluster"),
)

VLAN_MISMATCH = define(
    KnownCause(
        key="vlan-mismatch",
        title="a node uses a different VLAN from its peers",
        command="ip -d link show; bridge vlan show",
        tells="compare the VLAN IDs below the ring addresses",
        remedy="use the same VLAN on all nodes",
        explains=(*UNREACHABLE, *NO_MULTICAST),
    ),
    rule(
        Weight.PROVES,
        switch_paths.find_misplaced_ports,
        "nodes in one subnet reach each other only within one VLAN",
    ),
    *graded(paths.find_vlan_mismatches, "nodes in one subnet must be in the same VLAN"),
    *predicted("vlan-mismatch"),
)

SWITCH_OUTAGE = define(
    KnownCause(
        key="switch-outage",
        title="a switch that the nodes share restarted, lost power or disabled its ports",
        command="show version; show logging",
        at="on the switch, or the equivalent commands",
        tells="the uptime and the log show a restart, a firmware update or ports that were disabled",
        remedy=(
            "find the reason for the outage, and run one corosync link through another switch (corosync 3 "
            "activates a new link with `corosync-cfgtool -R`)"
        ),
        remedy_if_provided=(
            (Provided.NO_CLUSTER, "find the reason for the outage in the switch's log"),
            (
                Provided.SINGLE_LINK_TRANSPORT,
                (
                    "find the reason for the outage, and add a link through another switch, "
                    f"{LINK_AFTER_RESTART}"
                ),
            ),
        ),
        explains=("interface-down",),
    ),
    *graded(outages.find_restarts, "the failure affected the nodes that depend on this switch"),
    rule(
        Weight.POINTS,
        outages.find_shared_outages,
        "separate cables and adapters do not fail at the same time",
    ),
)

BRIDGE_LOOP = define(
    KnownCause(
        key="bridge-loop",
        title="frames return to the bridge that sent them, which indicates a loop or a misconfigured bond",
        command="bridge link show; cat /proc/net/bonding/*; ip -s link show",
        at="on the affected node",
        tells="look for two paths to the same switch, and for a bond whose switch ports are not a LAG",
        remedy="remove the second path or enable spanning tree, and match the bond mode to the switch",
    ),
    rule(Weight.POINTS, host_logs.find_kernel_events(EventKind.BRIDGE_LOOP), COINCIDES),
    rule(Weight.FITS, host_logs.find_kernel_events(EventKind.BRIDGE_LOOP, is_decisive=False), UNCERTAIN),
)

ONE_WAY_LOSS = define(
    KnownCause(
        key="one-way-loss",
        title="a corosync link loses all packets in one direction",
        command="tcpdump -c 20 -ni any src host ADDRESS",
        at="on both ends of the link, with the address of the node whose packets are lost",
        tells=(
            "packets that leave one node and do not reach the other are lost in a transceiver, a cable or a "
            "switch; otherwise a route or a filter on one of the nodes drops them"
        ),
        remedy="check the transceivers, cables and switch ports, and replace the part that fails",
        level=Level.SYMPTOM,
        explains=("link-down", "path-loses", "ring-unstable", "node-absent"),
    ),
    rule(
        Weight.POINTS,
        directions.find_one_way_loss,
        "both ends send pings at the same rate, even while the link is down",
    ),
)

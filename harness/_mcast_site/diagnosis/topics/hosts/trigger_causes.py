"""The causes that name the logged trigger of an incident.

Pauses and crashes have their own causes, because corosync itself reports them.
"""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import replace

from _mcast_site.diagnosis.cause_types import FaultSite, KnownCause
from _mcast_site.diagnosis.fact_index import FactIndex
from _mcast_site.diagnosis.findings import RuleFinding
from _mcast_site.diagnosis.graded_findings import shell
from _mcast_site.diagnosis.incidents.context import onset_time
from _mcast_site.diagnosis.incidents.querier_absence import find_querier_absence
from _mcast_site.diagnosis.incidents.reboots import find_vote_shortage, is_quorum_server
from _mcast_site.diagnosis.incidents.triggers import find_triggers
from _mcast_site.diagnosis.incidents.types import Incident
from _mcast_site.diagnosis.rule_types import DiagnosisRule, Find, Weight, define, rule
from _mcast_site.facts.event_kinds import DHCP_FAILED, NETWORKING_OFF
from _mcast_site.facts.text import format_duration, name_nodes
from _mcast_site.facts.triggers import Fit, Trigger, TriggerKind
from ..corosync.log_findings import site_of, when

_REACTIONS = (
    "on-loopback",
    "address-missing",
    "no-route",
    "bond-degraded",
    "bridge-port-blocked",
    "qdevice-no-vote",
    "size-limit",
    "mtu-mismatch",
)
"""The faults that a node can log because it has lost an interface or an address."""


def _leading_triggers(case: FactIndex) -> list[tuple[Incident, Trigger]]:
    """Return the most likely trigger of each current incident, and the same trigger on the other nodes."""
    found = []
    for incident in reversed(case.timeline.current):
        triggers = find_triggers(case, incident)
        devices = set()
        for trigger in triggers:
            is_leading = (trigger.kind, trigger.fit) == (triggers[0].kind, triggers[0].fit)
            if is_leading and trigger.events and trigger.device not in devices:
                devices.add(trigger.device)
                found.append((incident, trigger))
    return found


def _fit_as_cause(incident: Incident, trigger: Trigger) -> Fit | None:
    """Return the fit of a trigger as the cause. A failure that persists needs a present fault instead."""
    if not incident.ongoing:
        return trigger.fit
    if trigger.kind is TriggerKind.CARRIER_LOSS:
        return None  # The state of the interface shows whether the carrier is still missing.
    return min(trigger.fit, Fit.PLAUSIBLE if trigger.end_s is None else Fit.WEAK)


def _find(kind: TriggerKind, fit: Fit) -> Find:
    def find(case: FactIndex) -> Iterator[RuleFinding]:
        for incident, trigger in case.derived(_leading_triggers):
            if trigger.kind is kind and _fit_as_cause(incident, trigger) is fit:
                yield _finding(case, incident, trigger)

    return find


def _finding(case: FactIndex, incident: Incident, trigger: Trigger) -> RuleFinding:
    start, node = trigger.events[0], name_nodes([trigger.device])
    lead_s = onset_time(incident) - (trigger.start_s or 0)
    timing = f"{format_duration(lead_s)} before the first failure" if lead_s >= 1 else "as the failure began"
    lasted = ""
    if trigger.end_s is not None:
        lasted = f", and it lasted {format_duration(trigger.end_s - (trigger.start_s or 0))}"
    action = _describe(trigger)
    finding = RuleFinding(
        text=f"{action}{when(case.timeline, start)}, {timing}{lasted}",
        facts=trigger.events,
        site=replace(site_of(incident), host=trigger.device, peer="", interface=trigger.interface),
        title=f"{action}, {timing}",
    )
    if trigger.kind is TriggerKind.CARRIER_LOSS and trigger.interface:
        command = shell("ethtool {0}; ip -s -s link show {0}", trigger.interface)
        return replace(finding, command=command, at=f"on {node}")
    if start.detail == DHCP_FAILED:
        remedy = (
            f"set `ipv4.method manual` and a static address in the profile of {trigger.interface} on {node}"
        )
        return replace(finding, remedy=remedy)
    return finding


def _describe(trigger: Trigger) -> str:
    node, detail = name_nodes([trigger.device]), trigger.events[0].detail
    place = f"{trigger.interface} on {node}" if trigger.interface else node
    if trigger.kind is TriggerKind.CARRIER_LOSS:
        return f"{place} lost its carrier"
    if trigger.kind is TriggerKind.BULK_TRANSFER:
        return f"a {detail} started on {node}"
    if trigger.address:
        return f"{trigger.address} was removed from {place}"
    if trigger.kind is TriggerKind.ADDRESS_REMOVAL:
        return f"{place} lost its address ({detail})"
    if detail.endswith(".service"):
        return f"{detail} was {'stopped' if trigger.end_s is None else 'restarted'} on {node}"
    is_off = detail == NETWORKING_OFF
    return f"NetworkManager turned off the network of {node}" if is_off else f"{detail} reconfigured {place}"


def _find_absent_queriers(*, is_ongoing: bool) -> Find:
    def find(case: FactIndex) -> Iterator[RuleFinding]:
        for incident in reversed(case.timeline.current):
            absence = find_querier_absence(case, incident)
            if absence is None or incident.ongoing != is_ongoing:
                continue
            trigger, vlan = absence.trigger, min(case.vlans) if len(case.vlans) == 1 else ""
            where = f" in VLAN {vlan}" if vlan else ""
            action = "restarted"
            if trigger.interface:
                action = f"was cut off at {trigger.interface} on {trigger.device}"
            title = f"{absence.querier} was the only querier{where}, and {action}"
            if trigger.start_s is not None and trigger.end_s is not None:
                title += f", so no queries were sent for {trigger.end_s - trigger.start_s:.0f} s"
            is_node = trigger.kind is TriggerKind.REBOOT
            yield RuleFinding(
                text=f"{title}; multicast failed at {case.timeline.format_time(incident.start_s)}",
                facts=absence.evidence,
                site=FaultSite(host=trigger.device)
                if is_node
                else FaultSite(switch=trigger.device, vlan=vlan),
                title=title,
                remedy=f"enable a second querier{where} on another device than {absence.querier}",
            )

    return find


def _find_overlapping_reboots(case: FactIndex) -> Iterator[RuleFinding]:
    for incident in reversed(case.timeline.current):
        shortage = find_vote_shortage(case, incident)
        if shortage is None or len(shortage.absences) < 2:
            continue
        reboots = [absence for absence in shortage.absences if absence.kind is TriggerKind.REBOOT]
        hosts = []
        for reboot in reboots:
            is_server = is_quorum_server(case, reboot.device)
            hosts.append(f"the qnetd host {reboot.device}" if is_server else reboot.device)
        action = f"{name_nodes(hosts)} {'were' if len(hosts) > 1 else 'was'} shut down"
        if len(reboots) < len(shortage.absences):
            action += " while the qnetd host was unreachable"
        else:
            action += " at the same time"
        title = f"{action}, so {name_nodes([loss.where for loss in shortage.losses])} had too few votes"
        yield RuleFinding(
            text=f"{title}{when(case.timeline, shortage.losses[0])}",
            facts=(*(absence.events[0] for absence in shortage.absences), *shortage.losses),
            site=FaultSite(host=reboots[0].device, peer=reboots[1].device if len(reboots) > 1 else ""),
            title=title,
        )


def _rules(kind: TriggerKind, reason: str) -> tuple[DiagnosisRule, ...]:
    return (
        rule(Weight.POINTS, _find(kind, Fit.CLOSE), reason),
        rule(
            Weight.POINTS,
            _find(kind, Fit.PLAUSIBLE),
            f"{reason}, but this may be a coincidence",
            is_ambiguous=True,
        ),
    )


CARRIER_LOST = define(
    KnownCause(
        key="carrier-lost",
        title="an interface that carries cluster traffic lost its carrier for a while",
        command="ethtool INTERFACE; ip -s -s link show INTERFACE",
        at="on the affected node",
        tells="errors or further carrier changes indicate a faulty cable, transceiver or switch port",
        remedy=(
            "check the cable and the switch port; if the port is not an edge port (portfast), make it one, "
            "so that it forwards as soon as the carrier returns"
        ),
        explains=("port-link-lost",),
        provokes=_REACTIONS,
        explained_by=(
            "adapter-hang",
            "switch-outage",
            "port-disabled",
            "link-flapping",
            "interface-down",
            "port-error-disabled",
            "port-blocks-after-link-up",
        ),
    ),
    *_rules(TriggerKind.CARRIER_LOSS, "no frame passes an interface without a carrier"),
)

NETWORK_RESTARTED = define(
    KnownCause(
        key="network-restarted",
        title="the network of a node was restarted while the cluster was running",
        command="journalctl --since -7d _COMM=sudo + _COMM=cron; tail /var/log/apt/history.log",
        at="on the affected node",
        tells="the entries show whether a user, a job or a package upgrade restarted the network",
        remedy=(
            "find out what restarted the network, and stop the HA services of a node before you restart its "
            "network or upgrade its network packages"
        ),
        explains=("link-flapping", "port-link-lost", "port-blocks-after-link-up"),
        provokes=_REACTIONS,
    ),
    *_rules(TriggerKind.NETWORK_RESTART, "a restart takes the interfaces down"),
)

ADDRESS_REMOVED = define(
    KnownCause(
        key="address-removed",
        title="a node lost the address of a corosync link for a while",
        command="journalctl --since -7d -t NetworkManager -t systemd-networkd -t dhclient -t dhcpcd",
        at="on the affected node",
        tells="the lines before the removal show whether a DHCP lease ended or a program removed the address",
        remedy="give the interfaces of the cluster static addresses, and disable DHCP on them",
        explains=("link-flapping",),
        provokes=_REACTIONS,
        explained_by=("address-missing", "interface-down"),
    ),
    *_rules(TriggerKind.ADDRESS_REMOVAL, "corosync sends and receives only on its configured addresses"),
)

BULK_TRANSFER = define(
    KnownCause(
        key="bulk-transfer",
        title="a backup, migration or replication congested the path of a corosync link",
        command="ip -s link; tc -s qdisc",
        at="on the affected node, during the next transfer",
        tells="the transfer shares the path with corosync if it saturates an interface of a corosync link",
        remedy="limit the bandwidth of the transfer, or move it to a network that the cluster does not use",
        explains=("link-flapping", "port-output-drops"),
    ),
    *_rules(TriggerKind.BULK_TRANSFER, "a full queue delays and drops the packets of corosync"),
    rule(Weight.FITS, _find(TriggerKind.BULK_TRANSFER, Fit.WEAK), "the transfer overlaps the failure"),
)

_EXPIRY = "without queries, the switches forget the group's members after a few minutes"
QUERIER_ABSENT = define(
    KnownCause(
        key="querier-absent",
        title="the only querier was away for longer than the switches keep a group's members",
        command="show ip igmp snooping querier",
        at="on each switch, or the equivalent command",
        tells="no other device in the cluster's VLAN is configured to take over as the querier",
        remedy="enable a second querier in the cluster's VLAN on another device",
        catalogue="querier-lost/querier-comes-back",
        multicast_only=True,
    ),
    rule(Weight.PROVES, _find_absent_queriers(is_ongoing=False), _EXPIRY),
    rule(Weight.SUGGESTS, _find_absent_queriers(is_ongoing=True), f"{_EXPIRY}, but the failure persists"),
)

REBOOTS_OVERLAPPED = define(
    KnownCause(
        key="reboots-overlapped",
        title="several hosts that have a vote were shut down at the same time",
        command="journalctl --list-boots",
        at="on each node, and on the qnetd host",
        tells="the periods between the boots overlap",
        remedy=(
            "restart one host at a time, including any qnetd host, and wait until `corosync-quorumtool -s` "
            "shows all expected votes before you restart the next host"
        ),
        explains=("qdevice-no-vote", "node-crashed"),
    ),
    rule(Weight.PROVES, _find_overlapping_reboots, "the votes of the remaining nodes are not a majority"),
)

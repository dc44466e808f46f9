"""Causes in Pacemaker and its resources, with their evidence."""

from __future__ import annotations

from _mcast_site.diagnosis.cause_types import KnownCause, Level
from _mcast_site.diagnosis.rule_types import Weight, define, rule
from _mcast_site.facts.pacemaker import PacemakerState
from . import fencing_findings
from . import resource_findings as resources

PACEMAKER_STOPPED = define(
    KnownCause(
        key="pacemaker-stopped",
        title="Pacemaker is not running on a node",
        command="systemctl status pacemaker; journalctl -b -u pacemaker | tail -n 50; coredumpctl list",
        at="on the affected node",
        tells="the last lines of the log show whether Pacemaker was stopped or one of its daemons crashed",
        remedy="correct any error that the log reports, then run `systemctl start pacemaker`",
        level=Level.SYMPTOM,
    ),
    rule(
        Weight.PROVES,
        resources.find_stopped_pacemaker,
        "a node without Pacemaker cannot run or recover resources",
    ),
)

PACEMAKER_FAILED = define(
    KnownCause(
        key="pacemaker-failed",
        title="Pacemaker failed on a node",
        command="systemctl status pacemaker; journalctl -u pacemaker | tail -n 100; coredumpctl list",
        at="on the affected node",
        tells="the output shows which daemon failed first, and whether Pacemaker is running again",
        remedy="correct the error that the log reports, and start Pacemaker if it is not running",
        level=Level.SYMPTOM,
    ),
    rule(Weight.POINTS, resources.find_failed_pacemaker, "corosync logged no failure at that time"),
)

PACEMAKER_NO_DC = define(
    KnownCause(
        key="pacemaker-no-dc",
        title="Pacemaker has no designated controller (DC)",
        command="crmadmin --dc_lookup; corosync-quorumtool -s; journalctl -u pacemaker | tail -n 50",
        at="on all nodes",
        tells="a DC is normally elected within dc-deadtime (20 s by default) after Pacemaker starts",
        remedy="restore corosync's membership if it is incomplete; otherwise correct the logged error",
        level=Level.SYMPTOM,
    ),
    rule(
        Weight.PROVES,
        resources.find_state(PacemakerState.NO_DC),
        "only the DC starts, stops and recovers resources",
    ),
)

PACEMAKER_STANDBY = define(
    KnownCause(
        key="pacemaker-standby",
        title="every online node is in standby, so no resource can run",
        command="crm_mon -1 -r",
        tells="at least one node must be listed as online",
        remedy="leave standby mode with `pcs node unstandby NODE` or `crm node online NODE`",
    ),
    rule(
        Weight.PROVES, resources.find_state(PacemakerState.ALL_STANDBY), "a node in standby runs no resources"
    ),
)

PACEMAKER_RESOURCE = define(
    KnownCause(
        key="pacemaker-resource",
        title="a resource is not running as configured",
        command="crm_mon -1 -r -f; crm_resource --why",
        tells="failed actions or fail counts indicate a faulty resource; otherwise check its constraints",
        remedy="correct the failure or the constraint, then run `crm_resource --cleanup`",
        level=Level.CONSEQUENCE,
    ),
    rule(
        Weight.PROVES,
        resources.find_resource_faults,
        "Pacemaker reports this state, and the resource is not disabled",
    ),
)

SBD_DISTRUSTS_QDEVICE = define(
    KnownCause(
        key="sbd-distrusts-qdevice",
        title="SBD distrusts quorum, because the quorum device's sync_timeout exceeds the watchdog timeout",
        command="corosync-qdevice-tool -s -v; grep -s TIMEOUT /etc/sysconfig/sbd /etc/default/sbd",
        at="on the affected node",
        tells="the watchdog timeout must exceed sync_timeout, which is 30 s by default",
        remedy=(
            "raise SBD's watchdog timeout above quorum.device.sync_timeout on all nodes, together with "
            "stonith-watchdog-timeout or the disk's msgwait, or lower sync_timeout; then restart the cluster"
        ),
    ),
    rule(
        Weight.PROVES,
        fencing_findings.find_distrusted_quorum_device,
        "a node could otherwise keep quorum for longer than its peers wait for its watchdog",
    ),
)

"""The diagnosis of a past incident names its origin, and lists the later events as effects."""

import pytest

import multicast_harness as mcast
from _mcast_site.diagnosis.incidents.switch_triggers import log_offset
from _mcast_site.diagnosis.incidents.triggers import find_triggers
from support.sites.past_incidents import NODES, carrier, isolation, link_outage, write_site

pytestmark = pytest.mark.slow
SCHEDULER = "pacemaker-schedulerd[7]: warning: Cluster node app2 will be fenced:"
INTERFACE_DOWN = "corosync[9]:   [TOTEM ] The network interface is down."
WITHDRAWAL = ("app2", 0, "avahi-daemon[5]: Withdrawing address record for 10.44.0.22 on eno2.")
EARLIER_LINE = ("app2", -600, "CRON[4]: (root) CMD (run-parts /etc/cron.hourly)")


def diagnose(folder):
    return mcast.diagnose_case(folder, lab=False, within_s=0)


def probable(case):
    return [cause.key for cause in case.reading.assessment.faults]


def reboot(node, at_s):
    others = " ".join(str(number) for number, name in enumerate(NODES, 1) if name != node)
    return [
        (node, at_s, "kernel: Linux version 6.8.12"),
        (node, at_s + 8, "corosync[8]:   [MAIN  ] Corosync Cluster Engine 3.1.7 starting up"),
        (node, at_s + 8, "corosync[8]:   [TOTEM ] Initializing transport (Kronosnet)."),
        (
            node,
            at_s + 11,
            f"corosync[8]:   [TOTEM ] A new membership (1.48) was formed. Members joined: {others}",
        ),
        (node, at_s + 11, "corosync[8]:   [QUORUM] Members[3]: 1 2 3"),
    ]


def silent_reset():
    """Return the entries for a reset of app2, which logs nothing until it boots."""
    return [entry for entry in isolation(100) if entry[0] != "app2"] + reboot("app2", 90)


@pytest.mark.parametrize(("at_s", "is_effect"), [(1, True), (-5, False)])
def test_loopback_binding_is_an_effect_only_after_the_address_removal(tmp_path, at_s, is_effect):
    entries = [WITHDRAWAL, ("app2", at_s, INTERFACE_DOWN), *isolation(100), *reboot("app2", 90)]
    case = diagnose(write_site(tmp_path, entries))
    assert ("on-loopback" not in probable(case)) is is_effect


@pytest.mark.parametrize("covers_onset", [True, False])
def test_silent_node_has_crashed_only_if_its_pasted_log_covers_the_onset(tmp_path, covers_onset):
    entries = [*silent_reset(), ("app1", 9, f"{SCHEDULER} peer is no longer part of the cluster")]
    case = diagnose(write_site(tmp_path, entries + [EARLIER_LINE] * covers_onset))
    assert (probable(case) == ["node-crashed"]) is covers_onset


@pytest.mark.parametrize("reason", ["termination was requested", "database failed there"])
@pytest.mark.parametrize("covers_onset", [True, False])
def test_deliberate_fencing_is_neither_a_crash_nor_a_network_fault(tmp_path, reason, covers_onset):
    entries = [*silent_reset(), ("app1", -2, f"{SCHEDULER} {reason}"), *[EARLIER_LINE] * covers_onset]
    case = mcast.diagnose_case(write_site(tmp_path, entries), lab=False)
    assert probable(case) == ["self-fenced"]
    assert (case.report.incident.status, case.report.incident.trigger) == ("not-attempted", None)


def test_winner_of_a_fencing_race_is_not_reported_as_fenced(tmp_path):
    entries = [*isolation(100), *reboot("app2", 90), ("app1", 9, f"{SCHEDULER} peer is lost")]
    entries.append(("app2", 9, f"{SCHEDULER.replace('app2', 'app1')} peer is lost"))
    causes = {cause.key: cause for cause in diagnose(write_site(tmp_path, entries)).reading.faults}
    assert causes["self-fenced"].devices == ("app2",)


def test_node_that_leaves_and_joins_at_once_is_not_part_of_the_failure(tmp_path):
    entries = [entry for entry in isolation(40) if "KNET" not in entry[2]]
    change = "corosync[9]:   [TOTEM ] A new membership (1.46) was formed. Members joined: 3 left: 3"
    entries += [
        ("app1", 20, change),
        ("app1", 20, "corosync[9]:   [TOTEM ] Failed to receive the leave message. failed: 3"),
    ]
    assert diagnose(write_site(tmp_path, entries)).reading.facts.timeline.current[0].nodes == ("app2",)


@pytest.mark.parametrize(("length_s", "kind"), [(90, "switch-restart"), (9, "carrier-loss")])
def test_shared_carrier_loss_is_a_switch_restart_only_if_it_lasts_long_enough(tmp_path, length_s, kind):
    entries = [entry for node in NODES for entry in carrier(node, 0, length_s)]
    for first, second in (("app1", "app2"), ("app1", "app3"), ("app2", "app3")):
        entries += link_outage(first, second, 2, length_s + 2)
    assert diagnose(write_site(tmp_path, entries)).report.incident.trigger.kind == kind


def test_adapter_reset_aligns_the_clock_of_the_switch_but_is_not_the_trigger(tmp_path):
    prefix = "kernel: e1000e 0000:05:00.0 eno2:"
    entries = [
        ("app2", 11, f"{prefix} Reset adapter unexpectedly"),
        ("app2", 15, f"{prefix} NIC Link is Up 1000 Mbps Full Duplex"),
    ]
    site = write_site(tmp_path, entries + isolation(17))
    change = "%LINK-3-UPDOWN: Interface GigabitEthernet1/0/2, changed state to"
    log = site / "cedar-log.txt"
    log.write_text(
        f"cedar#show logging\nMar 11 02:12:11.000: {change} down\nMar 11 02:12:15.000: {change} up\n"
    )
    case = diagnose(site)
    assert log_offset(case.reading.facts, str(log)) == -120
    assert case.report.incident.trigger is None


def test_outages_of_several_switch_ports_are_separate_triggers(tmp_path):
    site = write_site(tmp_path, isolation(17, links=(0, 1)), links=2)
    lines = ["cedar#show logging"]
    for second, state in (("00", "down"), ("15", "up")):
        for port in (2, 12):
            change = f"Interface GigabitEthernet1/0/{port}, changed state to {state}"
            lines.append(f"Mar 11 02:14:{second}.000: %LINK-3-UPDOWN: {change}")
    (site / "cedar-log.txt").write_text("\n".join(lines))
    facts = diagnose(site).reading.facts
    triggers = find_triggers(facts, facts.timeline.current[0])
    assert [trigger.interface for trigger in triggers] == ["GigabitEthernet1/0/2", "GigabitEthernet1/0/12"]


def test_fencing_is_an_effect_of_an_isolation_that_both_sides_logged(tmp_path):
    entries = [entry for entry in isolation(100) if "KNET" not in entry[2]]
    entries += [*reboot("app2", 90), ("app1", 9, f"{SCHEDULER} peer is no longer part of the cluster")]
    case = diagnose(write_site(tmp_path, entries))
    assert [cause.key for cause in case.reading.faults] == ["link-down", "self-fenced"]
    assert probable(case) == []

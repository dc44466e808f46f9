"""A replay keeps the whole incident: its absent querier, its reboots, its interface and all of its pauses."""

from datetime import timedelta

import pytest

import multicast_harness as mcast
from _mcast_site.diagnosis.cause_types import Level
from support.sites.past_incidents import (
    NODES,
    START,
    carrier,
    isolation,
    later,
    link_outage,
    passing_variants,
    pause,
    survivors,
    write_site,
)

pytestmark = pytest.mark.slow
ACCESS = """!Command: show running-config
version 9.3(10) Bios:version 05.45
hostname cedar
vlan 1,40
interface Ethernet1/48
  description core Gi1/0/24
  switchport
  switchport mode trunk
  no shutdown
"""
NODE_PORT = """interface Ethernet1/{number}
  description app{number} eno2
  switchport
  switchport access vlan 40
  spanning-tree port type edge
  no shutdown
"""
CORE = """version 15.2
hostname core
ip multicast-routing distributed
vlan 40
interface GigabitEthernet1/0/24
 description cedar Ethernet1/48
 switchport mode trunk
!
interface Vlan40
 ip address 10.44.0.254 255.255.255.0
 ip pim sparse-mode
!
end
"""
DEACTIVATED = (
    "NetworkManager[8]: <info>  [1.0] device ({card}): state change: activated -> deactivating "
    "(reason '{reason}', sys-iface-state: 'managed')"
)
STARTUP = (
    "[MAIN  ] Corosync Cluster Engine 3.1.7 starting up",
    "[TOTEM ] Initializing transport (Kronosnet).",
)
EXPIRED = "watchdog-mux[7]: client watchdog expired - disable watchdog updates"


def diagnose(folder, **options):
    return mcast.diagnose_case(folder, lab=False, **options)


def probable(case):
    return [cause.key for cause in case.reading.assessment.faults if cause.kind.level is Level.CAUSE]


def step_times(case):
    return [step.time_s for step in case.report.incident.steps]


def corosync(node, at_s, *messages):
    return [(node, at_s, f"corosync[9]:   {message}") for message in messages]


def write_absent_querier(folder, *, restarts=True, zone_s=0, switch_lines=""):
    """Write a multicast cluster whose querier is away from 0 s to 608 s."""
    entries = [entry for entry in later(isolation(230), 380) if "KNET" not in entry[2]]
    entries += corosync("app2", 385, "[TOTEM ] FAILED TO RECEIVE")
    for node in NODES:
        for at_s in range(250, 385, 5):
            entries += corosync(node, at_s, "[TOTEM ] Retransmit List: 2a 2b")
    write_site(folder, entries, transport="udp")
    ports = "".join(NODE_PORT.format(number=number) for number in (1, 2, 3))
    (folder / "cedar.cfg").write_text(ACCESS + ports + switch_lines)
    (folder / "core.cfg").write_text(CORE)
    log = "cedar# show logging last 20\n"
    for at_s, tag, state in ((0, "IF_DOWN_LINK_FAILURE", "down (Link failure)"), (608, "IF_UP", "up")):
        time = START + timedelta(seconds=zone_s + at_s)
        log += f"{time:%Y %b %d %H:%M:%S} cedar %ETHPORT-5-{tag}: Interface Ethernet1/48 is {state}\n"
    (folder / "cedar-log.txt").write_text(log)
    if restarts:
        restart = (
            f"{START + timedelta(seconds=578):%b %d %H:%M:%S}.000: %SYS-5-RESTART: System restarted --\n"
        )
        (folder / "core-log.txt").write_text(f"core#show logging\n{restart}")
    return folder


def test_restart_of_the_only_querier_is_replayed_with_its_logged_duration(tmp_path):
    case = diagnose(write_absent_querier(tmp_path / "site"))
    incident = case.report.incident
    assert probable(case) == ["querier-absent"]
    assert (incident.status, incident.weakness.kind) == ("predicted", "single-querier")
    assert step_times(case) == [0, 608]
    assert survivors(case)[0] == "querier"
    assert "independent-link" not in [remedy.kind for remedy in incident.remedies]
    assert list(passing_variants(case, tmp_path)) == ["fault", "fix"]


@pytest.mark.parametrize("zone_s", [0, -7200])
def test_outage_of_the_uplink_to_the_only_querier_is_the_trigger(tmp_path, zone_s):
    case = diagnose(write_absent_querier(tmp_path, restarts=False, zone_s=zone_s), within_s=0)
    trigger = case.report.incident.trigger
    assert probable(case) == ["querier-absent"]
    assert (trigger.kind, trigger.device) == ("carrier-loss", "cedar")


def test_restarted_querier_is_not_the_only_one_if_another_is_configured(tmp_path):
    site = write_absent_querier(
        tmp_path, switch_lines="vlan configuration 40\n  ip igmp snooping querier 10.44.0.253\n"
    )
    assert "querier-absent" not in [cause.key for cause in diagnose(site, within_s=0).reading.faults]


@pytest.mark.parametrize(("transport", "needs_knet"), [("knet", False), ("udpu", True)])
def test_advice_for_a_second_link_requires_knet_first(tmp_path, transport, needs_knet):
    entries = [entry for node in NODES for entry in carrier(node, 0, 90)]
    for number, node in enumerate(NODES, 1):
        others = " ".join(str(other) for other in (1, 2, 3) if other != number)
        formed = "[TOTEM ] A new membership (1.44) was formed. Members"
        failed = f"[TOTEM ] Failed to receive the leave message. failed: {others}"
        entries += corosync(node, 8, f"{formed} left: {others}", failed)
        entries += corosync(node, 92, f"{formed} joined: {others}")
    case = diagnose(write_site(tmp_path, entries, transport=transport), within_s=0)
    assert probable(case) == ["switch-outage"]
    assert ("knet" in case.report.fix.text) is needs_knet


@pytest.mark.parametrize(
    ("cards", "reason", "survives"),
    [
        (["eno2"], "user-requested", True),
        (["eno2", "eno9"], "user-requested", False),
        (["eno2"], "sleeping", False),
    ],
)
def test_second_link_survives_only_the_deactivation_of_one_interface(tmp_path, cards, reason, survives):
    entries = [("app2", 0, DEACTIVATED.format(card=card, reason=reason)) for card in cards]
    case = diagnose(write_site(tmp_path, entries + isolation(50)))
    assert case.report.incident.status == "predicted"
    assert survivors(case) == ["independent-link"] * survives


def test_all_pauses_are_replayed_although_their_logged_lengths_are_too_long(tmp_path):
    entries = pause(0, 5, logged_s=6.7, leaves=False) + pause(35, 10, logged_s=10.5, leaves=True)
    case = diagnose(write_site(tmp_path / "site", entries + pause(72, 4, logged_s=5, leaves=False)))
    assert (case.report.incident.status, case.report.incident.trigger.kind) == ("predicted", "pause")
    assert [step.origin for step in case.report.incident.steps] == ["logged"] * 6
    assert "fault" in passing_variants(case, tmp_path)


@pytest.mark.parametrize(("outage_s", "status"), [(14, "predicted"), (40, "different")])
def test_second_link_never_survives_a_logged_pause(tmp_path, outage_s, status):
    entries = [entry for entry in pause(0, outage_s, logged_s=14, leaves=True) if "scheduled" not in entry[2]]
    case = diagnose(write_site(tmp_path, entries + pause(0, 14, logged_s=14, leaves=True)[:1]))
    incident = case.report.incident
    assert (incident.status, incident.trigger.kind) == (status, "pause")
    assert {step.origin for step in incident.steps} == {"logged"}
    assert "independent-link" not in survivors(case)


def shutdown(node, from_s, until_s):
    entries = corosync(node, from_s, "[MAIN  ] Node was shut down by a signal")
    entries.append((node, until_s - 6, "kernel: Linux version 6.8.12"))
    return entries + corosync(node, until_s, *STARTUP)


def membership(node, at_s, change, members):
    formed = f"[TOTEM ] A new membership (1.{at_s:x}) was formed. Members {change}"
    return corosync(node, at_s, formed, f"[QUORUM] Members[{len(members.split())}]: {members}")


def fencing_of_app1(lost_s):
    """Return the entries for app1, which loses quorum, is reset, and rejoins the others at 200 s."""
    lost = "[QUORUM] This node is within the non-primary component and will NOT provide any services."
    entries = [*corosync("app1", lost_s, lost), ("app1", lost_s + 60, EXPIRED)]
    entries.append(("app1", 190, "kernel: Linux version 6.8.12"))
    entries += corosync("app1", 196, *STARTUP)
    for node, others in zip(NODES, ("2 3", "1 3", "1 2"), strict=True):
        entries += membership(node, 200, f"joined: {others}", "1 2 3")
        entries += corosync(
            node, 200, "[QUORUM] This node is within the primary component and will provide service."
        )
    return entries


def test_overlapping_reboots_of_two_nodes_are_the_cause_of_the_fencing(tmp_path):
    entries = shutdown("app2", 0, 150) + shutdown("app3", 30, 170) + fencing_of_app1(31)
    entries += membership("app1", 1, "left: 2", "1 3") + membership("app1", 31, "left: 3", "1")
    case = diagnose(write_site(tmp_path / "site", entries))
    assert probable(case) == ["reboots-overlapped"]
    assert case.reading.faults[0].devices == ("app2", "app3")
    assert (case.report.incident.status, step_times(case)) == ("predicted", [0, 30, 150, 170])
    assert not survivors(case)
    assert passing_variants(case, tmp_path)["fault"]["expect"][-1]["fenced"] == ["app1"]


def write_witness(folder, *, has_server_log):
    """Write a cluster of app1 and app2, in which app2 and the qnetd host reboot at the same time."""
    entries = shutdown("app2", 30, 155) + membership("app1", 31, "left: 2", "1") + fencing_of_app1(32)
    entries.append(("app1", 3, "corosync-qdevice[9]: Connect timeout"))
    entries = [
        (node, at_s, text.replace("[3]: 1 2 3", "[2]: 1 2").removesuffix(" 3"))
        for node, at_s, text in entries
    ]
    write_site(folder, [entry for entry in entries if entry[0] != "app3"])
    for path in (folder / "app3").iterdir():
        path.unlink()
    for node in NODES[:2]:
        state = folder / node / "state.txt"
        text = state.read_text().replace("Nodes:            3", "Nodes:            2")
        state.write_text(text.replace("Flags:            Quorate", "Flags:            Quorate Qdevice"))
    config = (folder / "corosync.conf").read_text()
    config = config.replace("  node {\n    name: app3\n    nodeid: 3\n    ring0_addr: 10.44.0.23\n  }\n", "")
    device = "  device {\n model: net\n votes: 1\n net {\n host: 10.44.0.30\n algorithm: ffsplit\n }\n }\n"
    (folder / "corosync.conf").write_text(config.replace("votequorum\n", f"votequorum\n{device}"))
    if has_server_log:
        (folder / "qnet").mkdir()
        card = "2: eno1: <BROADCAST,MULTICAST,UP,LOWER_UP> mtu 1500 qdisc mq state UP group default"
        state = f"root@qnet:~# ip address\n{card}\n    inet 10.44.0.30/24 scope global eno1\n"
        (folder / "qnet" / "state.txt").write_text(state)
        journal = ""
        for at_s, text in (
            (-60, "corosync-qnetd[5]: Client connected"),
            (0, "systemd-logind[4]: System is rebooting."),
            (0, "systemd[1]: Stopping corosync-qnetd.service - Corosync Qdevice Network daemon..."),
            (136, "kernel: Linux version 6.1.0"),
        ):
            journal += f"{START + timedelta(seconds=at_s):%Y-%m-%dT%H:%M:%S%z} qnet {text}\n"
        (folder / "qnet" / "journal.txt").write_text(journal)
    return folder


@pytest.mark.parametrize(("has_server_log", "kind"), [(True, "reboot"), (False, "quorum-server-loss")])
def test_reboot_during_an_absence_of_the_qnetd_host_is_replayed(tmp_path, has_server_log, kind):
    case = diagnose(write_witness(tmp_path, has_server_log=has_server_log))
    incident = case.report.incident
    assert probable(case) == ["reboots-overlapped"]
    assert (incident.status, incident.trigger.kind, len(incident.steps)) == ("predicted", kind, 4)
    assert not survivors(case)


def test_reboot_of_another_node_is_replayed_with_the_trigger(tmp_path):
    entries = shutdown("app3", -40, 100) + carrier("app2", 0, 17) + link_outage("app1", "app2", 2, 19)
    for node, peer, number in (("app1", 2, 1), ("app2", 1, 2)):
        entries += membership(node, -39, "left: 3", "1 2") + membership(node, 8, f"left: {peer}", f"{number}")
        entries += corosync(node, 8, f"[TOTEM ] Failed to receive the leave message. failed: {peer}")
        entries += corosync(
            node, 8, "[QUORUM] This node is within the non-primary component and will NOT provide"
        )
        entries += membership(node, 20, f"joined: {peer}", "1 2") + membership(
            node, 103, "joined: 3", "1 2 3"
        )
        entries += corosync(node, 20, "[QUORUM] This node is within the primary component and will provide")
    case = diagnose(write_site(tmp_path, entries))
    assert (case.report.incident.status, step_times(case)) == ("predicted", [0, 40, 57, 140])


def isolation_of_app3(*, recovers):
    entries = link_outage("app1", "app3", 2, 20) + link_outage("app2", "app3", 2, 20)
    for node in NODES:
        others, members = ("1 2", "3") if node == "app3" else ("3", "1 2")
        entries += membership(node, 8, f"left: {others}", members)
        entries += corosync(node, 8, f"[TOTEM ] Failed to receive the leave message. failed: {others}")
        entries += membership(node, 21, f"joined: {others}", "1 2 3")
    return [entry for entry in entries if recovers or entry[1] < 20]


@pytest.mark.parametrize(
    ("second", "incidents", "current"),
    [
        (isolation_of_app3(recovers=False), [("app2",), ("app3",)], [("app3",)]),
        (isolation_of_app3(recovers=True), [("app2",), ("app3",)], [("app2",), ("app3",)]),
        ([entry for entry in isolation(30) if entry[1] < 30], [("app2",)] * 2, [("app2",)] * 2),
        (isolation(30), [("app2",)], [("app2",)]),
    ],
    ids=["other-node-stays-away", "other-node-returns", "same-node-stays-away", "same-node-flaps"],
)
def test_recovery_separates_incidents_unless_the_failure_repeats(tmp_path, second, incidents, current):
    site = write_site(tmp_path, isolation(30) + later(second, 100))
    timeline = diagnose(site, within_s=0).reading.facts.timeline
    assert [incident.nodes for incident in timeline.incidents] == incidents
    assert [incident.nodes for incident in timeline.current] == current


def test_fencing_and_reboot_of_a_node_without_a_carrier_stay_one_incident(tmp_path):
    entries = [entry for entry in carrier("app2", 0, 900) + isolation(900) if entry[1] < 900]
    entries += [("app2", 64, EXPIRED), ("app2", 90, "kernel: Linux version 6.8.12")]
    entries += corosync("app2", 95, *STARTUP, "[KNET  ] host: host: 1 has no active links")
    (incident,) = diagnose(write_site(tmp_path, entries), within_s=0).reading.facts.timeline.incidents
    assert (incident.nodes, incident.ongoing) == (("app2",), True)

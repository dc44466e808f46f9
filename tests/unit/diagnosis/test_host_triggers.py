"""The events in the hosts' logs that start an incident are named, and unusual lines are quoted."""

from datetime import UTC, datetime, timedelta
from io import BytesIO

import pytest

from _mcast_site.diagnosis.diagnose import diagnose
from _mcast_site.diagnosis.fact_index import FactIndex
from _mcast_site.diagnosis.incidents.coinciding import find_coinciding_lines
from _mcast_site.diagnosis.incidents.triggers import find_triggers
from _mcast_site.facts.host_multicast import HostAddress
from _mcast_site.facts.hosts import Interface
from _mcast_site.facts.traffic import ClusterLayout, ConfiguredNode
from _mcast_site.facts.triggers import TriggerKind
from _mcast_site.ingest.outputs.log_stream import read_log
from _mcast_site.ingest.outputs.read import read

ONSET = datetime(2025, 3, 11, 2, 14, tzinfo=UTC)
DAY = 86400
NUMBERS = (1, 2, 3)
STOPPING = "systemd[1]: Stopping networking.service - Network initialization..."
FINISHED = "systemd[1]: Finished networking.service - Network initialization."
BACKUP = "pvescheduler[9]: INFO: starting new backup job: vzdump 100 --mode snapshot"
BACKUP_END = "pvescheduler[9]: INFO: Backup job finished successfully"
NO_LEASE = (
    "NetworkManager[7]: <info>  [1741659238.1] device (eno1): state change: ip-config -> failed "
    "(reason 'ip-config-unavailable', sys-iface-state: 'managed')"
)


def site():
    nodes = [ConfiguredNode(nodeid=str(n), name=f"n{n}", addresses=((0, f"10.0.0.{n}"),)) for n in NUMBERS]
    facts = [ClusterLayout(nodes=tuple(nodes))]
    for n in NUMBERS:
        facts.append(HostAddress(where=f"n{n}", address=f"10.0.0.{n}/24", interface="eno1"))
        facts.append(Interface(where=f"n{n}", name="eno1", flags=("UP", "LOWER_UP")))
    return facts


def journal(number, entries):
    """Return the log of a node. n2 is cut off from second 0 to second 30."""
    lines = [(-3 * DAY, "corosync[7]:   [QUORUM] Members[3]: 1 2 3"), *entries]
    for peer in (1, 3) if number == 2 else (2,):
        lines.append((0, f"corosync[7]:   [KNET  ] link: host: {peer} link: 0 is down"))
        lines.append((30, f"corosync[7]:   [KNET  ] rx: host: {peer} link: 0 is up"))
    lines.sort(key=lambda line: line[0])
    return "".join(f"{(ONSET + timedelta(seconds=at)).isoformat()} n{number} {text}\n" for at, text in lines)


class Case:
    def __init__(self, *entries, on=2, pasted=""):
        readings = [read(pasted, "pasted")]
        self.texts = {"pasted": pasted}
        for n in NUMBERS:
            text = self.texts[f"n{n}"] = journal(n, entries if n == on else ())
            end = ONSET + timedelta(hours=6)
            readings.append(read_log(BytesIO(text.encode()), f"n{n}", host=f"n{n}", collected_at=end))
        facts = [*site(), *(fact for reading in readings for fact in reading.facts)]
        index = FactIndex(facts, [context for reading in readings for context in reading.log_contexts])
        self.faults = [cause for cause in diagnose(index) if cause.kind.fault]
        self.probable = [cause.key for cause in self.faults if cause.certainty == "probable"]
        self.triggers = find_triggers(index, index.timeline.current[0])
        self.lines = find_coinciding_lines(index, self.faults)
        self.quoted = [self.texts[line.at.source].split("\n")[line.at.line - 1] for line in self.lines]


def flap(interface, start, end):
    prefix = f"kernel: igb 0000:01:00.0 {interface}: igb: {interface} NIC Link is"
    return (start, f"{prefix} Down"), (end, f"{prefix} Up 1000 Mbps Full Duplex")


def withdrawal(address):
    return (
        (-2, f"avahi-daemon[5]: Withdrawing address record for {address} on eno1."),
        (28, f"avahi-daemon[5]: Registering new address record for {address} on eno1.IPv4."),
    )


@pytest.mark.parametrize(
    ("entries", "kind", "cause"),
    [
        (((-2, STOPPING), (28, FINISHED)), TriggerKind.NETWORK_RESTART, "network-restarted"),
        (
            ((-2, STOPPING), *flap("eno1", -1, 27), (28, FINISHED)),
            TriggerKind.NETWORK_RESTART,
            "network-restarted",
        ),
        (flap("eno1", -2, 28), TriggerKind.CARRIER_LOSS, "carrier-lost"),
        ((*flap("eno1", -2, 28), (-20, BACKUP), (29, BACKUP_END)), TriggerKind.CARRIER_LOSS, "carrier-lost"),
        (withdrawal("10.0.0.2"), TriggerKind.ADDRESS_REMOVAL, "address-removed"),
        (((-2, NO_LEASE), *withdrawal("10.0.0.2")), TriggerKind.ADDRESS_REMOVAL, "address-removed"),
        (((-2, BACKUP), (28, BACKUP_END)), TriggerKind.BULK_TRANSFER, "bulk-transfer"),
    ],
)
def test_trigger_is_the_only_probable_cause(entries, kind, cause):
    case = Case(*entries)
    trigger = case.triggers[0]
    assert (trigger.kind, trigger.device) == (kind, "n2")
    assert (trigger.start_s - ONSET.timestamp(), trigger.end_s - ONSET.timestamp()) == (-2, 28)
    assert case.probable == [cause]


@pytest.mark.parametrize(
    ("entries", "node"),
    [
        (((-2, STOPPING), (28, FINISHED)), 1),
        (((10, STOPPING), (28, FINISHED)), 2),
        (((-50, STOPPING), (-49, FINISHED)), 2),
        (((-DAY, STOPPING), (1 - DAY, FINISHED), (-2, STOPPING), (-1, FINISHED)), 2),
        (flap("eno2", -2, 28), 2),
        (flap("tap100i0", -2, 28), 2),
        (withdrawal("10.0.0.99"), 2),
        (((-2, BACKUP), (28, BACKUP_END)), 1),
        (((-2, BACKUP), (900, BACKUP_END)), 2),
        (((-DAY, BACKUP), (30 - DAY, BACKUP_END), (-2, BACKUP), (28, BACKUP_END)), 2),
    ],
)
def test_coincidence_is_not_a_probable_cause(entries, node):
    assert Case(*entries, on=node).probable == []


def test_routine_backup_that_a_reset_ends_is_a_possible_cause():
    nightly = ((-DAY, BACKUP), (30 - DAY, BACKUP_END))
    case = Case(*nightly, (-10, BACKUP), (25, "kernel: Linux version 6.8.12"))
    assert (case.faults[0].key, case.faults[0].certainty) == ("bulk-transfer", "possible")


def test_unknown_message_is_quoted_and_periodic_messages_are_not():
    noise = []
    for hour in range(48):
        noise.append((-3 - 3600 * hour, f"CRON[{hour}]: (root) CMD (run-parts /etc/cron.hourly)"))
        noise.append((-4 - 3600 * hour, f"agent[{hour}]: error: cannot reach collector {hour}"))
    noise.append((-1, "sshd[4]: pam_unix(sshd:session): session opened for user root by (uid=0)"))
    case = Case(*noise, (-4000, "tuner[3]: error: old"), (-5, "tuner[3]: applying profile 7"))
    assert [text.partition(" n2 ")[2] for text in case.quoted] == ["tuner[3]: applying profile 7"]
    assert (case.lines[0].lead_s, case.probable) == (5, [])


@pytest.mark.slow
@pytest.mark.parametrize("program", ["app", "systemd"])
def test_rare_message_is_found_among_many_distinct_messages(program):
    words = ("".join(chr(ord("g") + int(digit)) for digit in str(n)) for n in range(4500))
    case = Case((-9, "tuner[3]: error: queue stuck"), *((100, f"{program}[1]: {word}") for word in words))
    assert len(case.quoted) == 1 and "queue stuck" in case.quoted[0]


@pytest.mark.parametrize(
    "line",
    [
        "W 03/11/25 02:13:58 00331 FFI: port 5 - High collision or drop rate",
        "%Mar 11 02:13:58:123 2025 core IFNET/3/PHY_UPDOWN: Physical state changed to down.",
        "11-Mar-2025 02:13:58 :%LINK-W-Down: gi5",
        "mar/11 02:13:58 interface,info ether5 link down",
    ],
)
def test_log_of_a_switch_without_a_parser_is_quoted(line):
    case = Case(pasted=f"{line}\n")
    assert (case.quoted, case.lines[0].lead_s) == ([line], 2)


def test_excerpt_without_an_incident_quotes_the_stated_reason():
    text = (
        "Mar 11 02:14:00 n1 systemd[1]: Starting The Proxmox VE cluster filesystem...\n"
        "Mar 11 02:14:00 n1 pmxcfs[8]: fuse: mountpoint is not empty\n"
        "Mar 11 02:14:00 n1 CRON[9]: pam_unix(cron:session): session closed for user root\n"
    )
    reading = read(text)
    lines = find_coinciding_lines(FactIndex(reading.facts, reading.log_contexts), ())
    assert [line.at.line for line in lines] == [2]


@pytest.mark.parametrize(("has_earlier_log", "expected"), [(True, [TriggerKind.NODE_RESTART]), (False, [])])
def test_reset_of_a_quiet_node_is_a_trigger_only_if_its_log_covers_the_onset(has_earlier_log, expected):
    survivor = (
        "Mar 11 02:14:00 n1 corosync[7]:   [KNET  ] link: host: 2 link: 0 is down\n"
        "Mar 11 02:14:08 n1 corosync[7]:   [TOTEM ] A new membership (1.44) was formed. Members left: 2\n"
        "Mar 11 02:14:08 n1 corosync[7]:   [TOTEM ] Failed to receive the leave message. failed: 2\n"
    )
    earlier = "Mar 11 01:00:00 n2 pmxcfs[5]: [dcdb] notice: data verification successful\n"
    reset = earlier * has_earlier_log + "Mar 11 02:15:00 n2 kernel: Linux version 6.8.12\n"
    logs = [read_log(BytesIO(text.encode()), name) for name, text in (("n1", survivor), ("n2", reset))]
    index = FactIndex([*site(), *(fact for log in logs for fact in log.facts)])
    assert [trigger.kind for trigger in find_triggers(index, index.timeline.current[0])] == expected

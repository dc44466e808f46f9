"""The report of a pasted log quotes distinct lines, and does not blame the network for other failures."""

import pytest

from _mcast.secrets import redact_journal
from _mcast_site.diagnosis.diagnose import diagnose
from _mcast_site.diagnosis.fact_index import FactIndex
from _mcast_site.diagnosis.incidents.coinciding import find_coinciding_lines
from _mcast_site.diagnosis.topics.pacemaker.resource_findings import states_reason
from _mcast_site.facts.event_kinds import FENCED_FOR_RESOURCE, FENCED_ON_REQUEST, FENCING_FAILED, EventKind
from _mcast_site.ingest.outputs.read import read

FENCER = "pacemaker-fenced[4]:  notice: "
SCHEDULER = "pacemaker-schedulerd[5]:  warning: "
REQUESTED = f"{FENCER}Operation 'reboot' targeting n2 by n1 for stonith_admin.77@n1: OK (complete)"
TOKEN_LOST = "corosync[7]:   [TOTEM ] A processor failed, forming new configuration."


def log(*messages):
    return "".join(f"Mar 11 02:14:{second:02} n1 {text}\n" for second, text in enumerate(messages))


class Paste:
    def __init__(self, *messages):
        reading = read(log(*messages), "pasted")
        index = FactIndex(reading.facts, reading.log_contexts)
        self.events = index.timeline.events
        self.faults = {cause.key: cause for cause in diagnose(index) if cause.kind.fault}
        self.quoted = [line.at.line for line in find_coinciding_lines(index, list(self.faults.values()))]


def test_the_same_message_is_quoted_for_each_program():
    late = "A thread timer expired {} seconds ago"
    paste = Paste(
        f"Keepalived_healthcheckers[2]: {late.format(1.5)}", f"Keepalived_vrrp[3]: {late.format(6.5)}"
    )
    assert paste.quoted == [1, 2]


def test_a_forwarded_error_is_quoted_once():
    error = "error: cannot open the volume group because its disk is missing"
    paste = Paste(
        f"pacemaker-execd[2]:  notice: web_stop_0:11:stderr [ {error} ]",
        f"pacemaker-controld[3]:  notice: n1-web_stop_0:7 [ {error} ]",
        f"pacemaker-execd[2]:  notice: mail_stop_0:12:stderr [ {error} ]",
    )
    assert paste.quoted == [1]


def test_the_failures_of_two_bond_members_are_both_quoted():
    down = "kernel: bond0: (slave {}): link status definitely down, disabling slave"
    assert Paste(down.format("eno1"), down.format("eno2"), TOKEN_LOST).quoted == [1, 2]


def test_a_warning_that_is_known_to_be_harmless_is_not_quoted():
    paste = Paste(
        "corosync[7]:   [TOTEM ] The network interface is down.",
        "corosync[7]:   [WD    ] resource memory_used missing a recovery key.",
    )
    assert paste.quoted == [1]


def test_the_first_change_is_quoted_before_many_later_warnings():
    warnings = [f"{SCHEDULER}Could not place {name}" for name in ("web", "mail", "dns", "ftp", "nfs", "ntp")]
    assert Paste("mysql(db)[9]: INFO: the server is down", *warnings).quoted[0] == 1


@pytest.mark.parametrize(
    "message",
    ["Out of memory: Kill process 7 (corosync) score 9", "Killed process 7 (corosync) total-vm:9kB"],
)
def test_each_oom_message_of_an_old_kernel_shows_the_exit_of_corosync(message):
    events = Paste(f"kernel: [12.5] {message}").events
    assert [(event.kind, event.detail) for event in events] == [(EventKind.EXITED, "out of memory")]


@pytest.mark.parametrize(
    ("message", "detail"),
    [
        (REQUESTED, FENCED_ON_REQUEST),
        (f"{SCHEDULER}Cluster node n2 will be fenced: termination was requested", FENCED_ON_REQUEST),
        (f"{SCHEDULER}Cluster node n2 will be fenced: web failed there", FENCED_FOR_RESOURCE),
        (f"{FENCER}Couldn't find anyone to fence (reboot) n2 with any device", FENCING_FAILED),
    ],
)
def test_fencing_without_a_loss_of_contact_gets_no_advice_about_links(message, detail):
    paste = Paste(message)
    assert [(event.kind, event.detail) for event in paste.events] == [(EventKind.FENCING, detail)]
    cause = paste.faults["self-fenced"]
    assert "corosync" not in cause.kind.remedy + cause.kind.command
    assert states_reason(cause) == (detail != FENCING_FAILED)


def test_a_request_after_a_loss_of_contact_is_not_the_reason_for_fencing():
    cause = Paste(TOKEN_LOST, REQUESTED).faults["self-fenced"]
    assert not states_reason(cause)
    assert "corosync" in cause.kind.command


def test_another_fenced_node_keeps_the_advice_about_links():
    lost = f"{SCHEDULER}Cluster node n3 will be fenced: peer is no longer part of the cluster"
    assert "corosync" in Paste(REQUESTED, TOKEN_LOST, lost).faults["self-fenced"].kind.remedy


@pytest.mark.parametrize("is_orderly", [True, False])
def test_a_syslog_that_ends_during_a_shutdown_shows_no_crash(is_orderly):
    paste = Paste(
        "corosync[7]:   [QUORUM] Members[2]: 1 2",
        "systemd[1]: Stopped target Multi-User System." if is_orderly else "systemd[1]: Reloading.",
        "kernel: [    0.000000] Linux version 6.1.0 (builder@host) #1 SMP",
    )
    assert any(event.kind is EventKind.EXITED for event in paste.events) != is_orderly


@pytest.mark.parametrize(
    "message",
    [
        "corosync[7]: corosync: ring.c:20: handle: Assertion `node != NULL' failed.",
        "sbd[7]: warning: Failed to open /dev/disk/by-id/scsi-3600140512345678901234567890abcde.",
        'agent[7]: response: {"error_description":"ABCDEF123456: unknown application"}',
        "pacemaker-execd[2]: notice: debian12SP1_stop_0:11:stderr [ failed ]",
        "pacemaker-controld[2]: notice: Result of stop operation for debian12SP1 on n1: 1 (error)",
    ],
)
def test_identifiers_in_known_positions_are_not_hidden(message):
    assert redact_journal(log(message)) == log(message)


@pytest.mark.parametrize(
    ("message", "secret"),
    [
        ("app[7]: using 3600140512345678901234567890abcde", "3600140512"),
        ("app[7]: error: debian12SP1 was rejected", "debian12SP1"),
        ("app[7]: error: ABCDEF123456 was rejected", "ABCDEF123456"),
        ("app[7]: password error: ABCDEF123456: rejected", "ABCDEF123456"),
        ("app[7]: main: Assertion `login -p hunter' failed.", "hunter"),
        ("app[7]: ran `login hunter'", "hunter"),
    ],
)
def test_similar_tokens_in_other_positions_stay_hidden(message, secret):
    assert secret not in redact_journal(log(message))

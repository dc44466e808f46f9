"""Errors of keepalived, name resolution errors of corosync, and log lines within code fences."""

import io

import pytest

from _mcast_site.diagnosis.diagnose import diagnose
from _mcast_site.diagnosis.review.summary import review
from _mcast_site.ingest.outputs.log_stream import read_log
from _mcast_site.ingest.outputs.read import read

MASTER, BACKUP, FAULT = (f"(web) Entering {state} STATE" for state in ("MASTER", "BACKUP", "FAULT"))
START, FAILED, PASSED = "Starting Keepalived v2.2.7", "VRRP_Script(db) failed", "VRRP_Script(db) succeeded"
SYSLOG = "Mar  3 10:00:{:02} lb1 Keepalived_vrrp[8]: {}\n"
CONSOLE = "Tue Mar  3 10:00:{:02} 2026: {}\n"
FORMS = (SYSLOG, CONSOLE, "lb-1  | " + CONSOLE, "Tue Mar 03 10:00:{:02}.123456789 2026: {}\n", "{1}\n")


def log(*messages, form=SYSLOG):
    return "".join(form.format(second, message) for second, message in enumerate(messages))


def faults(parsed):
    return [cause for cause in diagnose(parsed.facts) if cause.kind.fault]


def best(text):
    cause = faults(read(text))[0]
    return cause.key, cause.certainty


@pytest.mark.parametrize("form", FORMS)
@pytest.mark.parametrize(
    ("message", "key", "certainty"),
    [
        ("(web) invalid TTL/HL. Received 254 and expect 255", "advert-invalid", "probable"),
        ("(web): Invalid VRRPv3 checksum", "advert-invalid", "possible"),
        ("(web) received an invalid passwd!", "settings-differ", "probable"),
        ("Unknown VRID(9) received on interface(eno1). ignoring...", "settings-differ", "possible"),
        ("(web): send advert error 101 (Network is unreachable)", "send-failed", "probable"),
        ("(web): send advert error 105 (No buffer space available)", "send-failed", "possible"),
        ("(web): send advert error 9 (Bad file descriptor)", "send-failed", "possible"),
        (FAILED, "check-failed", "possible"),
    ],
)
def test_single_error_message_identifies_its_cause(form, message, key, certainty):
    assert best(log(message, form=form)) == (f"vrrp-{key}", certainty)


def test_a_filtered_advertisement_indicates_the_firewall_unless_conntrack_is_full():
    text = log("(web) Cant send advert to 10.1.0.2 (Operation not permitted)")
    full = "Mar  3 10:00:00 lb1 kernel: nf_conntrack: table full, dropping packet\n"
    assert best(text) == ("host-firewall-vrrp", "probable")
    assert {cause.certainty for cause in faults(read(text + full))} == {"possible"}


@pytest.mark.parametrize(
    ("messages", "key", "subject"),
    [
        ((MASTER, "VRRP_Script(db) timed_out", FAULT), "check", "script db"),
        ((MASTER, FAILED, "(web) Changing effective priority from 150 to 90", BACKUP), "check", "script db"),
        ((START, MASTER, FAILED, FAULT, PASSED, BACKUP), "check", "script db"),
        (("(web): tracked file drain now FAULT state", FAULT), "check", "file drain"),
        (("Quorum lost for tracked process nginx", FAULT), "check", "process nginx"),
        ((START, "(web): entering FAULT state (interface eno1 down)", FAULT), "interface", "eno1"),
        (("(web) entering FAULT state (no IPv4 address for interface)", FAULT), "interface", "address"),
    ],
)
def test_a_change_of_state_is_attributed_to_the_tracked_object(messages, key, subject):
    for parsed in (read(log(*messages)), read_log(io.BytesIO(log(*messages, form=CONSOLE).encode()), "log")):
        cause = faults(parsed)[0]
        assert (cause.key, cause.certainty) == (f"vrrp-{key}-failed", "probable")
        assert subject in cause.title


@pytest.mark.parametrize("form", [SYSLOG, CONSOLE])
@pytest.mark.parametrize(
    "messages",
    [
        (START, "Script `db` now returning 1", FAILED, FAULT, PASSED, BACKUP, MASTER),
        (
            START,
            "(web): entering FAULT state (interface eno1 down)",
            FAULT,
            "Netlink reports eno1 up",
            BACKUP,
        ),
        (MASTER, FAILED, "(web): send advert error 101 (Network is unreachable)", "Stopped", START, BACKUP),
    ],
)
def test_a_start_or_restart_raises_no_alarm(messages, form):
    parsed = read(log(*messages, form=form))
    assert faults(parsed) == []
    assert review(parsed.facts, (), parsed.gaps).unexplained == ()


def test_console_logs_of_two_routers_are_followed_separately():
    late = log(START, "(web): entering FAULT state (interface eno1 down)", FAULT, BACKUP, form=CONSOLE)
    first = read_log(io.BytesIO(log(START, BACKUP, MASTER, form=CONSOLE).encode()), "first")
    second = read_log(io.BytesIO(late.encode()), "second")
    assert [cause for cause in diagnose((*first.facts, *second.facts)) if cause.kind.fault] == []


def test_a_comment_in_the_configuration_is_not_a_log_line():
    text = "vrrp_instance web {{\ninterface eno1\n# {}\nvirtual_router_id 7\n}}\n"
    assert read(text.format("avoids the FAULT state")).facts == read(text.format("primary")).facts


def test_the_console_format_of_another_program_is_not_attributed_to_keepalived():
    assert read_log(io.BytesIO(log("Stopped", "backup failed", form=CONSOLE).encode()), "log").facts == ()


@pytest.mark.parametrize(
    ("message", "key"),
    [
        ("[TOTEM ] Configured link number 0: local addr: 127.0.1.1, port=5405", "on-loopback"),
        ("[TOTEM ] adding new UDPU member {127.0.1.1}", "on-loopback"),
        ("[VOTEQ ] node 2130706689 state=1, votes=1, expected=3", "on-loopback"),
        ("[MAIN  ] failed to parse bindnet address 'oak'", "corosync-config-invalid"),
        ("[MAIN  ] parse error in config: No valid name found for local host", "corosync-config-invalid"),
    ],
)
def test_a_name_resolution_error_points_to_the_hosts_file(message, key):
    cause = faults(read(message))[0]
    assert cause.key == key
    assert "/etc/hosts" in cause.kind.remedy


@pytest.mark.parametrize(
    ("address", "others"), [("127.0.1.1", [("on-loopback", "possible")]), ("10.1.0.1", [])]
)
def test_hosts_file_suggests_cause_of_failed_node_lookup(address, others):
    text = (
        "Mar  3 10:00:00 oak corosync[7]: [MAIN  ] parse error in config: No interfaces defined\n"
        f"root@oak:~# cat /etc/hosts\n127.0.0.1 localhost\n{address} oak\n"
    )
    assert [(cause.key, cause.certainty) for cause in faults(read(text))[1:]] == others


@pytest.mark.parametrize("form", ["```{}```", "```text {}", "`{}`", "It logs ```{}``` every day."])
def test_code_fences_are_not_part_of_a_log_line(form):
    line = "vmbr1: Multicast hash table maximum of 4096 reached, disabling snooping: eno2"
    assert [fact.interface for fact in read(form.format(line)).facts] == ["vmbr1"]


def test_a_fenced_line_keeps_its_host_and_time():
    assert read(f"```{log(FAULT).rstrip()}```").facts == read(log(FAULT)).facts

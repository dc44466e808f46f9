"""The collector keeps the whole journal around failures, without its secrets."""

import pytest

from _mcast.secrets import redact_journal
from _mcast_site.ingest.outputs.cluster.logs.classifier import find_activity
from tests.unit.collect.journal_collection import LOG, collect


@pytest.mark.parametrize("has_journal", [True, False])
def test_window_and_baseline_are_kept_without_duplicates(has_journal):
    texts = collect(LOG, has_journal=has_journal)
    last_words = [line.split()[-1] for line in texts["logs/journal.log"].splitlines()]
    assert last_words == ["baseline", "<hidden>", "afterwards"]
    assert [line.split()[-1] for line in texts["logs/services.log"].splitlines()] == ["renewed"]


def test_no_window_is_kept_without_a_failure():
    assert "logs/journal.log" not in collect(LOG.replace("is down", "is up"), has_journal=True)


@pytest.mark.parametrize(
    "message",
    [
        "sudo[4]: bob : TTY=pts/0 ; PWD=/ ; USER=root ; ENV=X=hunter2 ; COMMAND=/usr/bin/tool hunter2",
        "sudo[4]: bob : (command continued) hunter2",
        "CRON[4]: (root) CMD (X=hunter2 tool)",
        "CRON[4]: (root) CMD (tool hunter2)",
        "sshd[4]: Invalid user hunter2 from 192.0.2.1 port 4",
        "app[4]: fetching https://bob:hunter2@example.org/a",
        "app[4]: posting to https://example.org/hooks/hunter2",
        "app[4]: connecting with token hunter2",
        "app[4]: invalid token hunter2",
        "app[4]: retrying with Cookie: id=hunter2",
        "login[4]: FAILED LOGIN (1) on '/dev/tty1' FOR 'hunter2', User not known",
        "sw1: %PARSER-5-CFGLOG_LOGGEDCMD: User:admin  logged command:snmp-server community hunter2 RO",
        "app[4]: API_ID=hunter2",
        "app[4]: got 9hunter2Zq81LmX0",
        "app[4]: settings:\n    hunter2",
        "bash[4]: HISTORY: tool hunter2",
        'audit[4]: EXECVE argc=2 a0="tool" a1="hunter2"',
        "systemd[1]: Started /usr/bin/tool hunter2.",
    ],
)
def test_secrets_of_any_program_are_hidden(message):
    redacted = redact_journal(f"Mar 11 02:13:00 node001east {message}")
    assert "hunter2" not in redacted
    assert redacted.startswith(f"Mar 11 02:13:00 node001east {message.split()[0]}")


def test_repeated_message_is_filtered_each_time():
    line = "Mar 11 02:13:00 n1 app[4]: password 987654"
    assert "987654" not in redact_journal(f"{line}\n{line}")


def test_extended_lease_is_not_an_address_removal():
    assert find_activity("dhcpcd", "eth0: DHCP lease expired") is not None
    assert find_activity("dhcpcd", "eth0: DHCP lease expired, extending lease") is None


@pytest.mark.parametrize(
    ("program", "message"),
    [
        ("sudo", "root : TTY=pts/0 ; PWD=/root ; USER=root ; COMMAND=/usr/sbin/ifreload -a"),
        ("pvedaemon", "<root@pam> starting task UPID:n1:002683EE:0B94819A:626D9543:qmigrate:101:root@pam:"),
        ("pvescheduler", "INFO: starting new backup job: vzdump 101 --compress zstd"),
        ("systemd", "Stopping systemd-networkd.service - Network Configuration..."),
        ("systemd", "Stopping LSB: Bring up/down networking..."),
        ("systemd", "Stopping wicked managed network interfaces..."),
        ("systemd", "Reloading networking.service - Network initialization..."),
        ("systemd-networkd", "eth0: Reconfiguring with /run/systemd/network/10-netplan-eth0.network."),
        ("systemd-networkd", "eth0: DHCPv4 address 192.0.2.7/24, gateway 192.0.2.1 acquired from 192.0.2.1"),
        ("dhclient", "DHCPRELEASE of 192.0.2.7 on eth0 to 192.0.2.1 port 67"),
        ("dhclient", "bound to 192.0.2.7 -- renewal in 300 seconds."),
        ("dhcpcd", "eth0: leased 192.0.2.7 for 600 seconds"),
        (
            "pvedaemon",
            "<root@pam> end task UPID:n1:002683EE:0B94819A:626D9543:srvreload:networking:root@pam:",
        ),
        ("CRON", "(root) CMD (/usr/local/bin/backup.sh daily)"),
        ("ntpd", "Deleting interface #14 eno3, 198.51.100.1#123, interface stats: received=0"),
        ("NetworkManager", "<info>  [1.2] device (ens19): state change: activated -> deactivating (reason"),
    ],
)
def test_activities_are_recognised_after_redaction(program, message):
    redacted = redact_journal(f"Mar 11 02:13:00 n1 {program}[4]: {message}").partition("]: ")[2]
    assert find_activity(program, redacted) == find_activity(program, message) is not None

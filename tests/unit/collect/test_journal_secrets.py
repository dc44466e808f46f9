"""The quoted values and command arguments of unknown programs reach neither an archive nor a report."""

import pytest

from _mcast.cli import execute
from _mcast.errors import ExitCode
from _mcast.secrets import redact_journal
from _mcast_site.ingest.outputs.cluster.logs.host_messages import PROGRAMS
from tests.unit.collect.journal_collection import LOG, collect

HEADER = "2025-03-11T02:13:51+00:00 n1 "
PLANTED = """\
mariadbd[2222]: [ERROR] Slave SQL: Query: CREATE USER app IDENTIFIED BY 'Kiwix'
mariadbd[2]: Query: 'SET x = 'Ki' , Kiwix'
systemd[1]: /etc/systemd/system/app.service:7: Invalid environment assignment, ignoring: Kiwix
systemd[1]: app.service: Ignoring invalid environment assignment 'export X Kiwix': /etc/default/app
systemd[1]: /etc/systemd/system/app.service:7: Unknown key name 'Kiwix' in section 'Service', ignoring.
systemd[1]: /etc/systemd/system/app.service:7: Invalid syntax, ignoring: "Kiwix
systemd[1]: /etc/systemd/system/app.service:9: Failed to resolve unit specifiers in Ki%qKiwix: Invalid slot
systemd[1]: /etc/systemd/system/app.service:9: Unbalanced quoting, ignoring: "/opt/a Kiwix"
systemd[1]: [/etc/systemd/system/app.service:7] Executable path is not absolute, ignoring: tool Kiwix
systemd[1]: /etc/systemd/system/app.service:9: Neither a valid executable name nor an absolute path: a/Kiwix
systemd[1]: Started run-r1.service - /opt/app/tool Kiwix.
systemd[1]: Started /opt/app/tool Kiwix.
systemd[1]: Started run-p1-i2.service - [systemd-run] /opt/t Kiwix.
systemd[1]: Failed to start run-u4.service - /opt/app/tool Kiwix.
sudo[4]:      bob : TTY=pts/0 ; PWD=/ ; USER=root ; COMMAND=/usr/bin/mysql -uroot -pKiwix
sudo:      bob : 3 incorrect password attempts ; TTY=pts/0 ; PWD=/ ; USER=root ; COMMAND=/opt/t Kiwix
CRON[4]: (root) CMD (mysqldump -pKiwix db | gzip > /b)
CRON[4]: (root) CMD (/opt/t Kiwix)
(app)[4]: app.service: Failed at step EXEC spawning /opt/t Kiwix: No such file
sshd[4]: Failed password for invalid user Kiwix from 192.0.2.1 port 4 ssh2
sshd[4]: Invalid user my Kiwix from 192.0.2.1 port 4
sshd[4]: Connection closed by invalid user Kiwix 192.0.2.1 port 4 [preauth]
sshd[4]: error: Bad remote protocol version identification: 'Kiwix'
pkexec[4]: bob: Executing command [USER=root] [TTY=/dev/pts/0] [CWD=/] [COMMAND=/opt/t Kiwix]
doas[4]: bob ran command /opt/t Kiwix as root from /
app[4]: error: mysql -h db -pKiwix failed
app[4]: error: cannot connect to postgres://app:Kiwix@db/x
app[4]: error: cannot connect to app:Kiwix@tcp(db:3306)/x
app[4]: error: GET https://h/x?sig=Kiwix failed
app[4]: error: redis://:Ki/Kiwix@db:6379 refused
app[4]: CalledProcessError: Command '['tool', 'Kiwix']' returned non-zero exit status 1.
app[4]: failed: args=[tool Kiwix]
app[4]: failed: argv: tool Kiwix
app[4]: Failed to run command tool login Kiwix
app[4]: Failed to execute /opt/t Kiwix
app[4]: + tool login Kiwix
app[4]: ValueError: invalid literal for int(): b'Kiwix'
app[4]: can't parse \u201cKiwix\u201d or \u2018Kiwix\u2019 or «Kiwix» or `Kiwix`
app[4]: can't parse "a \\" Kiwix"
app[4]: can't parse 'it's Kiwix'
app[4]: {"level":"error","msg":"login with \\"Kiwix\\" failed","dsn":"Kiwix"}
dockerd[4]: time="2025" level=error msg="exec \\"Kiwix\\" failed" arg="Kiwix"
postgres[4]: STATEMENT:  ALTER ROLE a LOGIN ENCRYPTED PASSWORD 'Kiwix';
postgres[4]: DETAIL:  Key (a)=(Kiwix) already exists.
bash[4]: /opt/x.sh: line 3: Kiwix: command not found
x.sh[4]: /opt/x.sh: line 3: Kiwix: command not found
pvedaemon[4]: <root@pam> update VM 100: -cipassword Kiwix
pvedaemon[4]: authentication failure; rhost=::1 user=Kiwix@pam msg=x
kernel: audit: type=1309 audit(1.2:3): argc=2 a0="tool" a1="Kiwix"
my app[4]: error 'Kiwix'
app+x[4]: kernel error 'Kiwix'
app[4]: smbclient //h/s -U bob%Kiwix
""".splitlines()
READABLE = """\
mariadbd[2]: [ERROR] InnoDB: Cannot open '/var/lib/mysql/ibdata1': No space left on device
systemd[1]: corosync.service: Failed with result 'exit-code'.
systemd[1]: Failed to start corosync.service - Corosync Cluster Engine.
systemd[1]: Failed to ping hardware watchdog, ignoring: Inappropriate ioctl for device
ntpd[2]: can't bind to '10.0.0.1' on 'ens19': it doesn't exist
dockerd[4]: level=error msg="failed to add \\"eth0\\": no such device"
app[4]: {"level":"error","msg":"connection refused"}
pvestatd[3]: storage 'nfs1' is not online
NetworkManager[1]: <info> device (ens19): state change: activated -> unavailable (reason 'carrier-changed')
multipathd[1]: mpatha: the users' paths failed
""".splitlines()


@pytest.mark.parametrize("message", PLANTED)
@pytest.mark.parametrize("header", [HEADER, "Tue 2025-03-11 02:13:51 CET n1 "])
def test_planted_secret_is_hidden(header, message):
    assert "Kiwix" in message
    redacted = redact_journal(header + message)
    assert "Kiwix" not in redacted
    assert redacted.startswith(header + message.partition(":")[0])


@pytest.mark.parametrize("message", READABLE)
def test_useful_error_stays_readable(message):
    assert redact_journal(HEADER + message) == HEADER + message


def test_programs_with_classification_rules_keep_their_quoted_values():
    lines = {name: f"{HEADER}{name}[4]: node 'n2' is lost" for name in PROGRAMS}
    hidden = {name for name, line in lines.items() if redact_journal(line) != line}
    assert hidden == {"systemd", "systemd-logind", "systemd-shutdown", "shutdown"}


def test_planted_secrets_do_not_reach_an_archive():
    unit = "systemd[1]: /etc/systemd/system/keepalived.service:7: Invalid environment assignment: Kiwix"
    lines = [*LOG.splitlines(), *(HEADER + message for message in (*PLANTED, unit))]
    texts = collect("".join(f"{line}\n" for line in sorted(lines)), has_journal=True)
    assert "mariadbd" in texts["logs/journal.log"]
    assert "keepalived.service" in texts["logs/cluster.log"]
    assert "Kiwix" not in "".join(filter(None, texts.values()))


@pytest.mark.parametrize("options", [[], ["--json"]])
def test_planted_secrets_do_not_reach_a_report(tmp_path, capsys, options):
    failure = "2025-03-11T02:14:02+00:00 n1 corosync[7]:   [KNET  ] link: host: 2 link: 0 is down\n"
    log, page = tmp_path / "journal.txt", tmp_path / "case.html"
    log.write_text("".join(f"{HEADER}{message}\n" for message in PLANTED) + failure, encoding="utf-8")
    assert execute(["diagnose", str(log), "--no-lab", "--html", str(page), *options]) is ExitCode.FAILED
    for output in (capsys.readouterr().out, page.read_text(encoding="utf-8")):
        assert "Slave SQL" in output
        assert "Kiwix" not in output

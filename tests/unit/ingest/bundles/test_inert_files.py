"""An edit is harmless only if the table lists its file, and the edit keeps the significant settings."""

import pytest

from _mcast_site.ingest.bundles.catalogue import only_resembles_secret
from _mcast_site.ingest.bundles.inert_files import is_harmless_edit, is_inert

ROOT = "root:x:0:0:root:/root:/bin/bash\n"
CEPH = "ceph:x:64045:64045::/var/lib/ceph:/usr/sbin/nologin\n"
DANA = "dana:x:1001:1001::/home/dana:/bin/bash\n"
ROTATION = (
    "/var/log/syslog\n{\n\trotate 4\n\tpostrotate\n\t\t/usr/lib/rsyslog/rsyslog-rotate\n\tendscript\n}\n"
)
SMART = "DEVICESCAN -m root -M exec /usr/share/smartmontools/smartd-runner\n"
JOB = "0 2 * * * root /usr/local/bin/backup\n"

HARMLESS = [
    ("motd", "", "Run /sbin/reboot only on Tuesdays.\n"),
    ("debian_version", "12.11\n", "12.12\n"),
    ("passwd", ROOT, ROOT + DANA),
    ("passwd", ROOT + DANA, ROOT),
    ("passwd", ROOT, ROOT + "zabbix:x:110:115::/nonexistent:/usr/sbin/nologin\n"),
    ("group", "sudo:x:27:\n", "sudo:x:27:dana\ndana:x:1001:\n"),
    ("shadow", "root:$y$a:19000:0:99999:7:::\n", "root:$y$b:20000:0:99999:7:::\ndana:$y$c:20000::::::\n"),
    ("sudoers.d/ops", "", "%ops ALL=(ALL) /usr/sbin/qm\n"),
    ("pve/priv/authorized_keys", "ssh-rsa A root@n1\n", "ssh-rsa A root@n1\nssh-ed25519 B dana\n"),
    ("ssh/sshd_config", "PermitRootLogin yes\n", "PermitRootLogin prohibit-password\nX11Forwarding no\n"),
    ("ssh/sshd_config.d/a.conf", "", "PermitRootLogin prohibit-password\nPasswordAuthentication no\n"),
    ("apt/sources.list.d/pve.list", "deb https://a.example b c\n", "# deb https://a.example b c\n"),
    ("apt/apt.conf.d/02proxy", "", 'Acquire::http::Proxy "http://proxy.example:3142";\n'),
    ("apt/apt.conf.d/50upgrades", "", 'Unattended-Upgrade::Automatic-Reboot "false";\n'),
    ("logrotate.d/rsyslog", ROTATION, ROTATION.replace("rotate 4", "rotate 12\n\tcompress")),
    ("logrotate.d/backup", "", "/var/log/backup/*.log {\n  weekly\n  create 0640 root adm\n}\n"),
    ("rsyslog.d/remote.conf", "", "*.* @@192.0.2.7:514\n"),
    ("postfix/main.cf", "mailbox_command =\nrelayhost =\n", "mailbox_command =\nrelayhost = [mail]:587\n"),
    ("zabbix/zabbix_agentd.conf", "Server=a\nUserParameter=x,id\n", "Server=b\nUserParameter=x,id\n"),
    ("smartd.conf", SMART, SMART.replace("root", "ops@example.org")),
    ("modprobe.d/zfs.conf", "", "options zfs zfs_arc_max=8589934592\n"),
    ("pve/priv/storage/pbs.pw", "", "a\n"),
    ("cron.d/backup", JOB, f"MAILTO=ops@example.org\n{JOB}"),
    ("pve/user.cfg", "user:root@pam:1:0:::a@example.org:::\n", "user:root@pam:1:0:::b@example.org:::\n"),
    ("pve/jobs.cfg", "", "vzdump: nightly\n\tschedule 22:00\n\tcomment replaces the script\n"),
    ("pve/vzdump.cron", "", "0 2 * * 6 root vzdump 100 --mode snapshot --storage local\n"),
    ("ssh/sshd_config.ucf-dist", "", "Port 2222\n"),
]
SIGNIFICANT = [
    ("modprobe.d/bonding.conf", "", "install bonding /bin/false\n"),
    ("vendor/agent.conf", "", "# a comment\n"),
    ("motd", "", "#!/bin/sh\nreboot\n"),
    ("debian_version", "12.11\n", "13.0\n"),
    ("services", "ssh 22/tcp\n", "ssh 2222/tcp\n"),
    ("passwd", ROOT, ROOT.replace("/bin/bash", "/usr/sbin/nologin")),
    ("passwd", ROOT + "sshd:x:104:65534::/run/sshd:/usr/sbin/nologin\n", ROOT),
    ("passwd", ROOT + CEPH, ROOT),
    ("group", "ssh-users:x:1005:dana,root\n", "ssh-users:x:1005:dana\n"),
    ("shadow", "root:$y$a:19000:0:99999:7:::\n", "root:$y$a:19000:0:99999:7::1:\n"),
    ("shadow", "root:$y$a:19000:0:99999:7:::\n", "root:$y$a:0:0:99999:7:::\n"),
    ("pve/priv/authorized_keys", "ssh-rsa A root@n1\nssh-rsa B root@n2\n", "ssh-rsa A root@n1\n"),
    ("ssh/sshd_config", "PermitRootLogin yes\n", "PermitRootLogin no\n"),
    ("ssh/sshd_config.d/a.conf", "PermitRootLogin yes\n", ""),
    ("ssh/sshd_config.d/a.conf", "", "AllowUsers dana\n"),
    ("ssh/sshd_config.d/a.conf", "", "PasswordAuthentication never\n"),
    ("apt/apt.conf.d/99hook", "", 'DPkg::Post-Invoke { "ifdown -a"; };\n'),
    ("apt/apt.conf.d/99hook", "", 'APT::Update::Post-Invoke:: "reboot";\n'),
    ("apt/apt.conf.d/50upgrades", "", 'Unattended-Upgrade::Automatic-Reboot "true";\n'),
    ("logrotate.d/rsyslog", ROTATION, ROTATION.replace("\tendscript", "\t\treboot\n\tendscript")),
    ("logrotate.d/cluster", "", "/etc/corosync/corosync.conf {\n  daily\n}\n"),
    ("rsyslog.d/listen.conf", "", 'input(type="imudp" port="5405")\n'),
    ("rsyslog.d/run.conf", "", "*.crit ^reboot\n"),
    ("aliases", "", 'root: "|reboot"\n'),
    ("smartd.conf", SMART, SMART.replace("smartd-runner", "reboot")),
    ("prometheus/collect.sh", "", "reboot\n"),
    ("pve/priv/storage/pbs.pw", "a\n", "b\n"),
    ("postfix/master.cf", "", "x unix - n n - - spawn\n"),
    ("snmp/snmpd.conf", "", "extend reset ifdown -a\n"),
    ("telegraf/telegraf.conf", 'commands = [\n"id",\n]\n', 'commands = [\n"id",\n"reboot",\n]\n'),
    ("default/prometheus-node-exporter", "", 'ARGS="--web.listen-address=:8006"\n'),
    ("default/prometheus-node-exporter", "", "ifdown -a\n"),
    ("cron.d/backup", "", JOB),
    ("profile.d/leave.sh", "", "exit\n"),
    ("vzdump.conf", "", "script: /usr/local/bin/stop-cluster\n"),
    ("pve/vzdump.cron", "", "0 2 * * 6 root vzdump 100; reboot\n"),
    ("pve/user.cfg", "user:root@pam:1:0::::::\n", "user:root@pam:0:0::::::\n"),
    ("network/if-up.d/drop.dpkg-old", "", "iptables -P INPUT DROP\n"),
    ("corosync/authkey", "a", "b"),
]


@pytest.mark.parametrize(("path", "old", "new"), HARMLESS)
def test_routine_edit_is_harmless(path, old, new):
    assert is_harmless_edit(f"/etc/{path}", old, new)


@pytest.mark.parametrize(("path", "old", "new"), SIGNIFICANT)
def test_edit_of_a_significant_setting_is_not_harmless(path, old, new):
    assert not is_harmless_edit(f"/etc/{path}", old, new)


@pytest.mark.parametrize(
    ("path", "expected"),
    [
        ("/etc/localtime", True),
        ("/etc/passwd", False),
        ("/etc/alternatives/iptables", False),
        ("motd", False),
    ],
)
def test_only_a_file_without_significant_settings_may_link_to_unknown_content(path, expected):
    assert is_inert(path) is expected


@pytest.mark.parametrize(
    ("name", "head", "expected"),
    [
        ("n1/etc/network/if-up.d/load-keys", b"iptables -F\n", True),
        ("n1/etc/cron.d/sync-passwd", b"0 2 * * * root reboot\n", True),
        ("n1/etc/network/interfaces.d/vpn-secrets", b"auto wg0\n", True),
        ("n1/usr/local/bin/load-keys", b"#!/bin/sh\n", True),
        ("n1/etc/network/interfaces.d/wg0.key", b"AAAA\n", False),
        ("n1/etc/cron.d/backup-keys", b"-----BEGIN PRIVATE KEY-----\n", False),
        ("n1/etc/pve/priv/unlock", b"#!/bin/sh\n", False),
        ("n1/etc/chrony/chrony.keys", b"1 SHA1 HEX:00\n", False),
    ],
)
def test_script_or_setting_is_not_a_secret_despite_its_name(name, head, expected):
    assert only_resembles_secret(name, head) is expected

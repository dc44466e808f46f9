"""No command copies a secret from any kind of input into any of its outputs."""

import json
import re
import shutil

import pytest

from _mcast.cli import execute
from _mcast.secrets import has_hidden_payload, redact, redact_file, redact_rules

SECRET = re.compile(r"Planted-[a-z]+")
"""The planted secrets are plain words, so only their position identifies them."""

COROSYNC = """\
totem {
  version: 2
  cluster_name: demo
  transport: knet
  key: Planted-clusterkey
}
# the old key was Planted-clustercomment
nodelist {
  node {
    name: n1
    nodeid: 1
    ring0_addr: 10.40.0.1
  }
  node {
    name: n2
    nodeid: 2
    ring0_addr: 10.40.0.2
  }
}
quorum {
  provider: corosync_votequorum
  device {
    model: net
    heuristics {
      exec_check: /usr/local/bin/check admin Planted-heuristic
    }
  }
}
"""
INTERFACES = """\
auto eth0
iface eth0 inet static
  address 10.40.0.{number}/24
  wpa-psk Planted-psk
  post-up /usr/local/sbin/register-host admin Planted-hook
  up register-host Planted-bareprogram
  post-up ip link set eth0 txqueuelen 2000 && enrol Planted-secondcommand
  pre-up ip link set eth0 txqueuelen 3000 && \\
    enrol Planted-continuation
  # the console login is Planted-comment
"""
KEEPALIVED = """\
vrrp_script check {
  script "check-backend admin Planted-script"
}
vrrp_instance V {
  interface eth0
  virtual_router_id 5
  authentication {
    auth_type PASS
    auth_pass Planted-vrrp
  }
  notify_master "/usr/local/sbin/page-oncall admin Planted-notify"
  virtual_ipaddress {
    10.40.0.100/24
  }
}
"""
IPTABLES = """\
*filter
:INPUT ACCEPT [0:0]
:FORWARD ACCEPT [0:0]
:OUTPUT ACCEPT [0:0]
-A INPUT -p udp -j LOG --log-prefix "Planted-prefix "
-A INPUT -p udp -m string --string "Planted-payload" --algo bm -j ACCEPT
-A INPUT -p tcp --dport 80 -m string --algo bm --hex-string='a Planted-hex|0d 0a|' -j DROP
-A INPUT -p udp -m udp --dport 5405 -m comment --comment "Planted-rulecomment" -j DROP
COMMIT
"""
NFT = """\
table inet filter {
\tchain input {
\t\ttype filter hook input priority filter; policy accept;
\t\tudp dport 5405 log prefix "Planted-nftprefix " drop comment "Planted-nftcomment" #Planted-nftremark
\t}
}
"""
SWITCH = """\
hostname sw1
!
username admin password 0 Planted-user
snmp-server community Planted-community RO
frobnicate key Planted-unknown
!
interface GigabitEthernet1/0/1
 description n1 password Planted-description
 switchport mode access
!
interface GigabitEthernet1/0/2
 description n2
 switchport mode access
!
end
"""
LOG = """\
Mar  1 10:00:00 n1 Keepalived_vrrp[7]: Script `/usr/local/bin/check admin Planted-logged` now returning 1
Mar  1 10:00:01 n1 corosync[9]:   [TOTEM ] A processor failed, forming new configuration.
Mar  1 10:00:02 n1 corosync[9]:   [QDEV  ] error: command: /usr/bin/probe Planted-error failed
"""
TICKET = """\
On sw1:
```
configure terminal
snmp-server community Planted-ticketcommunity RO
frobnicate password Planted-ticketline
end
/usr/local/sbin/register-host admin Planted-ticketshell
```
"""
SCENARIO = {
    "scenario": "Secrets in the files of a host",
    "source": "an invented example",
    "duration": "1s",
    "network": {
        "switches": {"sw1": {"profile": "linux-bridge", "snooping": False}},
        "nodes": {
            "n": {
                "count": 2,
                "on": "sw1",
                "linux": {
                    "files": {
                        "/etc/keepalived/keepalived.conf": KEEPALIVED,
                        "/etc/corosync/corosync.conf": COROSYNC,
                        "/etc/pve/hooks.conf": "call enrol Planted-unknownformat\n",
                        "/etc/hosts": "10.40.0.1 n1 # Planted-hosts\n",
                    }
                },
            }
        },
    },
    "traffic": {"s": {"group": "239.1.2.3", "rate": "5/s"}},
    "expect": [{"deliver": "s", "result": "all"}],
}
SITE = {
    "corosync.conf": COROSYNC,
    "sw1.cfg": SWITCH,
    "n1/etc/network/interfaces": INTERFACES.format(number=1),
    "n2/etc/network/interfaces": INTERFACES.format(number=2),
    "n1/etc/keepalived/keepalived.conf": KEEPALIVED,
    "n1/iptables-save.txt": IPTABLES,
    "n2/nft-ruleset.txt": NFT,
    "n1/syslog": LOG,
}


@pytest.fixture
def folder(tmp_path, monkeypatch):
    """Return the working folder, with a site in ``old`` and the same site with other secrets in ``new``."""
    for name, text in SITE.items():
        for state, content in (("old", text), ("new", text.replace("Planted-", "Planted-new"))):
            path = tmp_path / state / name
            path.parent.mkdir(parents=True, exist_ok=True)
            path.write_text(content)
    (tmp_path / "ticket.md").write_text(TICKET)
    (tmp_path / "hosts.scenario.yaml").write_text(json.dumps(SCENARIO, indent=1))
    (tmp_path / "out").mkdir()
    monkeypatch.chdir(tmp_path)
    return tmp_path


@pytest.mark.slow
@pytest.mark.parametrize(
    "command",
    [
        "diagnose old --all --no-lab --within 0 --html out/case.html",
        "diagnose old --no-lab --json",
        "read old",
        "read old --json",
        "import old -o out/site.scenario.yaml",
        "import old --json",
        "fix old/corosync.conf old/sw1.cfg old/n2 --within 1",
        "import old --lines not-understood",
        "import old --lines used",
        "import old --lines without-influence",
        "audit old/corosync.conf old/sw1.cfg old/n2",
        "check-change old new --all --markdown out/a.md --junit out/a.xml --html out/a.html",
        "check-change old new --json",
        "check-change old --commands ticket.md --all",
        "check-change old --commands ticket.md --json",
        "rehearse old new --no-lab --all --scenario out/a.scenario.yaml --html out/a.html",
        "rehearse old --step wait=1s --no-lab --json --scenario out/a.scenario.yaml",
        "plan hosts.scenario.yaml --json",
        "run hosts.scenario.yaml --backend model --folder out/runs",
    ],
)
def test_outputs_contain_no_planted_secret(folder, capsys, command):
    execute([word.replace("=", " ") for word in command.split()])
    captured = capsys.readouterr()
    written = [path.read_text(errors="replace") for path in (folder / "out").rglob("*") if path.is_file()]

    assert "Usage:" not in captured.err
    assert captured.out or written, captured.err
    assert SECRET.findall("\n".join((captured.out, captured.err, *written))) == []


@pytest.mark.parametrize(
    ("name", "secret"),
    [("n1/etc/network/interfaces", "Planted-hook"), ("n1/iptables-save.txt", "Planted-payload")],
)
def test_check_change_reports_a_change_in_hidden_text(folder, capsys, name, secret):
    shutil.copytree(folder / "old", folder / "changed")
    (folder / "changed" / name).write_text(SITE[name].replace(secret, "Planted-other"))

    execute(["check-change", "old", "changed", "--json"])

    assert [item for item in json.loads(capsys.readouterr().out)["unverified"] if item["file"].endswith(name)]


@pytest.mark.parametrize("name", ["n1/etc/network/interfaces", "n1/etc/keepalived/keepalived.conf"])
def test_quotations_hide_everything_that_an_archive_hides(name):
    assert not SECRET.search(redact_file(name.removeprefix("n1"), SITE[name]) + redact(SITE[name]))


@pytest.mark.parametrize(
    "line",
    [
        "post-up /sbin/ip route add 10.0.0.0/8 via 10.40.0.254",
        "post-up echo 0 > /sys/class/net/$IFACE/bridge/multicast_snooping",
        "/usr/sbin/iptables -I INPUT -p igmp -j ACCEPT",
        "vrrp_script check {",
    ],
)
def test_network_commands_keep_their_arguments(line):
    assert redact(line) == line


@pytest.mark.parametrize(
    "option",
    [
        "--string=Planted-a",
        "--string  'a Planted-a'",
        '! --string\t"a \\" Planted-a"',
        "--string a\\ Planted-a",
        "--str Planted-a",
        "--hex-string '|00| Planted-a'",
        "--hex Planted-a",
        "--string-hex Planted-a",
    ],
)
def test_payload_patterns_are_hidden_in_every_spelling(option):
    rule = redact_rules(f"-A INPUT -m string --algo bm {option} -j DROP")

    assert not SECRET.search(rule)
    assert rule.endswith(" -j DROP")
    assert has_hidden_payload(rule)


@pytest.mark.parametrize(
    "rule",
    [
        "-A INPUT -m comment --comment='a Planted-a' -j DROP",
        "-A INPUT -j LOG --log-prefix='a Planted-a'",
        'DROP  udp  --  anywhere  anywhere  STRING match  "a Planted-a" ALGO name bm',
        'rule family="ipv4" log prefix="a Planted-a" drop',
        "ufw allow 22 comment 'a Planted-a'",
    ],
)
def test_other_free_text_in_rules_is_hidden(rule):
    assert not SECRET.search(redact_rules(rule))

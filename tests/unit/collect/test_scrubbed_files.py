"""Collected files lose their secrets, but keep their settings, syntax and line numbers."""

import json

import pytest
import yaml

from _mcast.secrets import redact, redact_links, redact_log, redact_output, redact_rules, redact_settings
from _mcast_site.collect.state import _FILES
from _mcast_site.ingest.configs.base.line_coverage import LineStatus
from _mcast_site.ingest.configs.read import read

SECRET = "hunter2"
KEY = "yAnz5TFlXXJte14tji3zlMNqhd2rYUIgJBgB3fBmk0A="


@pytest.mark.parametrize(
    "text",
    [
        f"totem {{\n  key: {SECRET}\n    token: 3000\n}}\n",
        f"totem.key (str) = {SECRET}",
        f"quorum.device.heuristics.exec_a (str) = /bin/check {SECRET}",
        f"  exec_ping: /bin/check {SECRET}",
        f"authentication {{\n auth_type PASS\n auth_pass {SECRET}\n}}",
        f"authentication {{ auth_type PASS auth_pass {SECRET} }}",
        f"ONBOOT=yes#{SECRET}",
        f"  ! the old one was {SECRET}",
        f"iface wlan0 inet dhcp\n  wpa-psk {SECRET}\n  wireless-key1 {SECRET}\n#{SECRET}",
        f"  post-up ip macsec add m0 tx sa 0 on key 01 {SECRET}",
        f"  post-up ip link add x \\\n  key \\\n  {SECRET}",
        f"  post-up mysql -uroot -p{SECRET}",
        f"  post-up curl https://me:{SECRET}@example.org/up",
        f"[wifi-security]\npsk={SECRET}\n[802-1x]\nprivate-key-password={SECRET}\npin={SECRET}",
        f"[vpn-secrets]\nanything={SECRET}\n",
        f"[macsec]\nmka-cak={SECRET}\r\n",
        f"[WireGuard]\nPrivateKey={KEY}\n[WireGuardPeer]\nPresharedKey = {SECRET}",
        f"WPA_PSK='first\n{SECRET}'\nIEEE_8021X_PASSWORD=\"a #{SECRET}\"",
        f"-----BEGIN PRIVATE KEY-----\n{SECRET}\n-----END PRIVATE KEY-----",
        "a " * 3000 + SECRET,
    ],
    ids=lambda text: text[:20],
)
def test_configuration_secrets_are_removed(text):
    result = redact_settings(text)
    assert SECRET not in result
    assert KEY[:8] not in result
    assert result.count("\n") == text.count("\n")


@pytest.mark.parametrize(
    "text",
    [
        "totem {\n cluster_name: prodcluster2024\n crypto_cipher: aes256\n crypto_hash: sha256\n}",
        " secauth: on\n token: 3000\n keyfile: /etc/corosync/authkey\n link_mode: passive\n}\n",
        "node {\n name: auth-key-1\n ring0_addr: salt.example.org\n}",
        "totem.crypto_cipher (str) = aes256\nruntime.config.totem.token (u32) = 3650",
        "iface bond0 inet manual\n bond-xmit-hash-policy layer2+3\n post-up iptables -A INPUT -p udp -j DROP",
        " post-up echo 0 > /sys/devices/virtual/net/vmbr0/bridge/multicast_snooping",
        'BONDING_OPTS="mode=4 xmit_hash_policy=layer3+4 miimon=100"\nNAME=eth0\nIPADDR=10.0.0.1',
        "[connection]\nmaster=3f1c9a52-7d4e-4b6a-9c01-5e2f8a7b6c3d\n[Match]\nName=enx0242ac110002",
        "authentication {\n auth_type AH\n}\nnotify_master /etc/keepalived/master.sh",
    ],
    ids=lambda text: text[:20],
)
def test_other_settings_are_unchanged(text):
    assert redact_settings(text) == text


def test_settings_after_a_secret_are_kept():
    assert redact_settings("KEY=a\nMTU=9000") == "KEY=<hidden>\nMTU=9000"
    assert redact_settings(" key: a\n   token: 1") == " key: <hidden>\n   token: 1"


def test_netplan_remains_valid_yaml():
    text = f"""\
network:
  wifis:
    wlan0:
      access-points: {{"home": {{password: "{SECRET}"}}}}
      auth:
        method: peap
        password: |
          {SECRET}
      mtu: 1400  # {SECRET}
  tunnels:
    wg0:
      key:
        {SECRET}
      peers:
        - keys: {{public: abc, shared: {SECRET}}}
          endpoint: 10.0.0.1:51820
"""
    result = redact_settings(text)
    assert SECRET not in result
    network = yaml.safe_load(result)["network"]
    assert network["wifis"]["wlan0"]["mtu"] == 1400
    assert network["tunnels"]["wg0"]["peers"][0]["endpoint"] == "10.0.0.1:51820"


@pytest.mark.parametrize(
    "message",
    [
        f"Executing: fence_ipmilan -a 10.0.0.9 -p {SECRET}",
        f"ipmitool -H bmc -P {SECRET} power off",
        f"check --password {SECRET}",
        f"agent --api-key {SECRET}",
        f'++ <nvpair value="{SECRET}" name="passwd" id="x"/>',
        f"+ /cib/nvpair[@id='f-passwd']: @value={SECRET}",
        f"Command line: ro netroot=iscsi:me:{SECRET}@10.0.0.5::::iqn",
        f"GET https://example.org/hook?x={SECRET}",
        f"Authorization: Bearer {SECRET}",
        f"token={SECRET}abc",
        f"(VI_1) Invalid configuration: auth_pass {SECRET}",
    ],
)
def test_log_secrets_are_removed(message):
    result = redact_output(f"first\nMar  1 10:00:00 n1 daemon[7]: {message}\nlast\n")
    assert SECRET not in result
    assert result.startswith("first\nMar  1 10:00:00 n1 daemon[7]: ")
    assert result.endswith("\nlast\n")


@pytest.mark.parametrize(
    "message",
    [
        "[KNET  ] host: host: 2 (passive) best link: 0 (pri: 1)",
        "[KNET  ] rx: Unable to decrypt packet from 10.0.0.3:5405 (size 128)!",
        "[TOTEM ] Token has not been received in 2737 ms",
        "[MAIN  ] Could not open /etc/corosync/authkey: No such file or directory",
        "(VI_1) received an invalid passwd!",
        "(VI_1) received an invalid passwd from 10.0.0.2!",
    ],
)
def test_other_log_messages_are_unchanged(message):
    line = f"2026-03-01T10:00:00.123456+0100 secrets-01 corosync[7]:   {message}\n"
    assert redact_output(line) == line


def test_interface_aliases_are_removed_from_both_formats():
    links = [{"ifname": "bond0", "ifalias": f'a "{SECRET}"', "xmit_hash_policy": "layer2", "actor_key": 9}]
    assert json.loads(redact_links(json.dumps(links))) == [{**links[0], "ifalias": "<hidden>"}]
    assert redact_links(f"2: eth0: <UP>\n    alias {SECRET}\n") == "2: eth0: <UP>\n    alias <hidden>\n"


def test_firewall_rules_keep_their_meaning():
    rule = "-A INPUT -p udp -m comment --comment {} -j DROP\n# Completed\n"
    for comment in (SECRET, f'"password {SECRET}"'):
        assert redact_rules(rule.format(comment)) == rule.format('"<hidden>"')
    assert redact_rules(f'udp dport 1 drop comment "{SECRET}"') == 'udp dport 1 drop comment "<hidden>"'
    assert redact_rules(f"22 ALLOW IN Anywhere # {SECRET}") == "22 ALLOW IN Anywhere # <hidden>"


HOSTS, INTERFACES = "/etc/hosts", "/etc/network/interfaces"
KEEPALIVED, FIREWALL = "/etc/keepalived/keepalived.conf", "/etc/pve/local/host.fw"


@pytest.mark.parametrize(
    ("path", "text", "kept"),
    [
        (HOSTS, "10.0.0.2 n2#login admin/{}", "10.0.0.2 n2# <hidden>"),
        (HOSTS, "the password is {}", "<hidden>"),
        (FIREWALL, "IN ACCEPT -p tcp#{}", "IN ACCEPT -p tcp# <hidden>"),
        (FIREWALL, "[IPSET a]#{}", "[IPSET a]# <hidden>"),
        (INTERFACES, " pre-up iwconfig wlan0 enc s:{}", " pre-up iwconfig <hidden>"),
        (INTERFACES, " up echo {} | cryptsetup open --key-file - d", " up echo <hidden>"),
        (INTERFACES, " down A={} /opt/stop", " down <hidden>"),
        (INTERFACES, " up ip link set a up && /opt/test {}", " up ip link set a up && /opt/test <hidden>"),
        (INTERFACES, " up ip xfrm state add enc aes {}", " up ip <hidden>"),
        (INTERFACES, " up ip link set a $(login {})", " up ip link set a <hidden>"),
        (INTERFACES, " up login \\\n  {}\n mtu 9000", " up login <hidden>\n\n mtu 9000"),
        (INTERFACES, " modem-unlock {}", " modem-unlock <hidden>"),
        (KEEPALIVED, '  script "/usr/bin/redis-cli -a {} ping"', '  script "/usr/bin/redis-cli <hidden>"'),
        (KEEPALIVED, '@^n1 notify "/bin/mail {}"', '@^n1 notify "/bin/mail <hidden>"'),
        (KEEPALIVED, "authentication {{ auth_pass {} }}", "authentication { auth_pass <hidden> }"),
        (KEEPALIVED, "auth_pass {{{}}}", "auth_pass <hidden>"),
        (KEEPALIVED, "$LOGIN={}", "$LOGIN <hidden>"),
        (KEEPALIVED, "priority 100!{}", "priority 100! <hidden>"),
        (KEEPALIVED, " path /health?k={}", " path <hidden>"),
    ],
)
def test_only_known_syntax_is_kept_in_files_with_free_text(path, text, kept):
    assert _FILES[path](text.format(SECRET)) == kept


@pytest.mark.parametrize(
    ("path", "text"),
    [
        (HOSTS, "10.0.0.2\tn2.example.org n2\n\nfe80::1%lo0 localhost\n"),
        (
            FIREWALL,
            "[OPTIONS]\nnftables: 1\n[ALIASES]\nlan 10.0.0.0/8\n[RULES]\n|IN SSH(ACCEPT) -log nolog\n",
        ),
        (
            INTERFACES,
            "auto b\niface b inet static\n\taddress 10.0.0.1/24\n\tbridge_ports a\n\tovs_type OVSPort\n",
        ),
        (
            INTERFACES,
            " post-up ( sleep 2; echo 1 > /sys/class/net/$IFACE/bridge/multicast_querier ) || true\n",
        ),
        (INTERFACES, " up /sbin/ip route add 224.0.0.0/4 dev a\n up iptables -A INPUT -p udp -j DROP\n"),
        (KEEPALIVED, "vrrp_instance V {\n@n1 priority 9\n virtual_ipaddress { 10.0.0.9/24 dev a }\n}\n"),
        (KEEPALIVED, "track_script {\n check weight -2\n}\nnotify_master /etc/keepalived/master.sh\n"),
    ],
)
def test_network_settings_are_kept_in_files_with_free_text(path, text):
    assert _FILES[path](text) == text


@pytest.mark.parametrize(("command", "unknown"), [("logger link is up", 0), ("logger up; /opt/reset", 1)])
def test_a_hidden_message_is_harmless_but_a_hidden_command_is_not(command, unknown):
    text = _FILES[INTERFACES](f"auto eth0\niface eth0 inet static\n address 10.0.0.1/24\n up {command}\n")
    assert read(text).coverage.counts()[LineStatus.NOT_UNDERSTOOD] == unknown


def test_moscow_time_zone_is_not_mistaken_for_key():
    line = "Mon 2026-10-12 08:30:00 MSK n1 corosync[811]: link is down"
    assert redact(line) == line
    assert redact(f"MSK {SECRET}") == "MSK <hidden>"


@pytest.mark.parametrize(
    ("message", "expected"),
    [
        ("Script `/usr/bin/redis-cli -a {} ping` now returning 1", "redis-cli <hidden>` now returning 1"),
        ("Script `check {}` now returning 2", "`check <hidden>` now returning 2"),
        ("Unable to parse script '/opt/check {}' - ignoring", "'/opt/check <hidden>"),
        ("Disabling misc script '/opt/check' '{}' due to insecure", "'/opt/check <hidden>"),
        ("Couldn't execute command: notify {}", "command: notify <hidden>"),
        ("Started /usr/local/bin/promote db {}.", "/promote <hidden>"),
        ("stderr: [ /etc/ha/up.sh {} failed ]", "/up.sh <hidden>"),
        ("stderr: + ldapsearch -x -w {}", "ldapsearch <hidden>"),
    ],
)
def test_arguments_of_command_lines_in_logs_are_hidden(message, expected):
    line = f"Mar  1 10:00:00 n1 Keepalived_vrrp[7]: {message.format(SECRET)}"
    assert redact_log(line).endswith(expected)
    assert SECRET not in redact_log(line) + redact(line)


@pytest.mark.parametrize(
    "message",
    [
        "Script `chk_redis` now returning 1",
        "VRRP_Script(chk_redis) failed (exited with status 1)",
        "/dev/sdb1: Latency: 5 exceeded threshold 3",
        "Setting master-db[n1]: 100 -> -INFINITY",
        "igb 0000:01:00.0 eno1: probe failed with -EBUSY",
        "Watchdog device '/dev/watchdog' is busy",
    ],
)
def test_log_messages_without_arguments_are_unchanged(message):
    line = f"Mar  1 10:00:00 n1 daemon[7]: {message}"
    assert redact_log(line) == line


@pytest.mark.parametrize("value", ['"/opt/up -a {}"', "$(lookup {})", "`lookup {}`"])
def test_arguments_of_command_lines_in_settings_are_hidden(value):
    assert SECRET not in redact_settings(f"POST_UP={value.format(SECRET)}")

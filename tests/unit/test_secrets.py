"""Secrets and free text are removed from quoted lines, and the lines that explain a result stay readable."""

import pytest

from _mcast.secrets import redact, redact_lines

MARKER = "zebra"

SECRET_LINES = """\
enable secret 5 zebra
enable password level 15 zebra encrypted
enable super-user-password zebra
username admin privilege 15 password 7 zebra
username admin sshkey ssh-rsa zebra
user admin group administrators password ciphertext zebra
password manager user-name "admin" sha1 "zebra"
local-user admin password irreversible-cipher zebra
snmp-server community zebra RO
snmp-server host 192.0.2.1 version 2c zebra
snmp-server host 192.0.2.1 zebra udp-port 162
snmp-server user monitor network-admin auth md5 zebra priv zebra localizedkey
snmp-agent community read simple zebra
snmp-agent target-host trap address udp-domain 192.0.2.1 params securityname zebra v2c
snmptrap "zebra" ipaddr 192.0.2.1
snmp mib community-map zebra context a
set snmp community zebra authorization read-only
set snmp trap-group zebra targets 192.0.2.1
    community zebra {
set system root-authentication encrypted-password "zebra"
set system login message "zebra"
tacacs-server host 192.0.2.1 key 7 zebra
radius-server key zebra
 key-string zebra
 pre-shared-key local zebra
ntp authentication-key 1 md5 zebra 7
 ip ospf message-digest-key 1 md5 zebra
 ip pim hello-authentication ah-md5 zebra
 standby 1 authentication zebra
 vrrp 1 peer authentication text zebra
vtp password zebra
  sap pmk zebra mode-list gcm-encrypt
cts sxp connection peer 192.0.2.1 zebra
 mka pre-shared-key ckn 01 cak zebra
 macsec static sak zebra
 ipv6 ospf encryption ipsec spi 256 esp null zebra
    exec_ping: /bin/check zebra
post-up mysql -pzebra
        shared: zebra
snmp-s comm zebra ro
en sec zebra
syscon address 192.0.2.1 zebra
crypto isakmp key zebra address 192.0.2.1
 path ftp://backup:zebra@192.0.2.1/config
 path scp://backup:ze/b@zebra@192.0.2.1/config
post-up curl -u admin:zebra http://192.0.2.1/
post-up curl http://192.0.2.1/hook?id=zebra
post-up ipmitool -H 192.0.2.1 -U admin -P zebra chassis status
add name=zebra addresses=192.0.2.0/24
set [ find default=yes ] name=zebra
/snmp community add name=zebra
set enabled=yes trap-community=zebra
add name=wg0 private-key="zebra=" mtu=1420
add name=backup source="/tool fetch zebra"
add interface=ether1 comment="a \\" zebra" bridge=bridge1
<fencedevice name="ipmi" passwd="zebra" login="admin"/>
<fencedevice name="pdu" snmp_priv_passwd='a zebra'/>
<fencedevice name="pdu" community = "zebra"/>
<heuristic program="check zebra" score="1"/>
<!-- zebra -->
    wpa-psk zebra
psk=a zebra
PrivateKey = zebra
IEEE_8021X_PASSWORD="zebra"
KEY1=zebra
      "password": "zebra"
    auth_pass zebra
API_TOKEN=zebra
nmcli connection modify wlan0 wifi-sec.psk zebra
 description pve1, root login is zebra
 port-name zebra
   name "zebra"
 remark zebra
snmp-server location zebra
banner motd ^Czebra^C
! zebra
# zebra
    mtu 9000 # zebra
/* zebra */
iptables -A INPUT -m comment --comment "zebra" -j DROP
unknown-command $6$salt$zebra
"""

READABLE_LINES = """\
interface GigabitEthernet1/0/1
 switchport protected
 ip igmp access-group 10
 storm-control multicast level 0.00
 ip access-group NO-MULTICAST in
 deny igmp any any
set protocols igmp-snooping vlan cluster immediate-leave
add bridge=bridge1 interface=ether1 pvid=44
add name=bridge1 igmp-snooping=yes
    bond-xmit-hash-policy layer3+4
    post-up echo 0 > /sys/devices/virtual/net/vmbr0/bridge/multicast_snooping
    crypto_cipher: aes256
    token: 3000
    name: pve1
    post-up iptables -A INPUT -p igmp -j DROP
sw1# show ip igmp snooping
corosync[812]:   [TOTEM ] Token has not been received in 2250 ms
corosync[812]:   [TOTEM ] Received message has invalid digest... ignoring.
corosync[812]:   [KNET  ] link: host: 2 link: 0 is down
"""

SECRET_BLOCKS = [
    "banner motd ^C\nzebra\n\nzebra^C",
    "banner login\nzebra\nEOF",
    "banner motd !\nzebra\n!",
    'banner motd "Welcome\nzebra\nzebra"',
    "header login %\nzebra\n%",
    "-----BEGIN PRIVATE KEY-----\nzebra\n-----END PRIVATE KEY-----",
    "crypto pki certificate chain local\n certificate self-signed 01\n  zebra\n  quit",
    "/snmp community\nadd name=zebra future-option=1\n/interface bridge",
    "add interface=ether1 password=\\\n    zebra",
    'set note="first\\\n    second\\\n    zebra"',
    "password: >-\n  zebra",
    "<!-- first\nzebra\n-->",
    "/* first\nzebra */",
    "username admin password 7 0123\nzebra",
]


@pytest.mark.parametrize("line", SECRET_LINES.splitlines())
def test_secret_is_hidden(line):
    assert MARKER not in redact(line)
    assert redact(redact(line)) == redact(line)


@pytest.mark.parametrize("line", READABLE_LINES.splitlines())
def test_line_without_a_secret_is_unchanged(line):
    assert redact(line) == line


def test_very_long_line_is_cut_between_words():
    assert redact(f"path ftp://admin:{MARKER * 1000}@192.0.2.1/") == "path <hidden>"


def test_text_around_a_secret_remains():
    assert redact("snmp-server community zebra RO") == "snmp-server community <hidden>"
    assert redact('<device passwd="zebra" port="1"/>') == '<device passwd=<hidden> port="1"/>'


@pytest.mark.parametrize("block", SECRET_BLOCKS)
def test_multiline_secret_is_hidden_up_to_its_end(block):
    lines = ["vlan 44", *block.split("\n"), "ip igmp snooping"]
    redacted = redact_lines(lines)
    assert MARKER not in "".join(redacted)
    assert (len(redacted), redacted[0], redacted[-1]) == (len(lines), lines[0], lines[-1])


@pytest.mark.parametrize(
    "token", ["1234abcdef", "abcdefab12", "ZqAbcdef0123", "x7Kp2mQ9vL4t", "Winter2031!", "k3!fP9$wq2Zr"]
)
def test_opaque_token_of_an_unknown_command_is_hidden(token):
    assert redact_lines([f" future-feature {token} enable"]) == [" future-feature <hidden> enable"]


@pytest.mark.parametrize(
    "line",
    [
        *READABLE_LINES.splitlines(),
        "interface TwentyFiveGigE1/0/1",
        "interface FortyGigabitEthernet1/1/1",
        "interface Vlan-interface4094",
        "    bridge-ports enp129s0f1np1 enx001122334455 fwpr1000p0",
        "hostname dc1row2sw03",
        " speed 10000baseT 100000Mbps",
        "2031-01-05T10:11:12.123456+01:00 pvenode001 kernel: ip6tables: IGMPv3Report from fe80::1%vmbr0",
    ],
)
def test_names_and_quantities_are_not_opaque(line):
    assert redact_lines([line]) == [line]

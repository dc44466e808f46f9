"""Rules that a firewall front end generated are changed through that front end."""

import pytest

from _mcast_site.diagnosis.diagnose import diagnose
from _mcast_site.ingest.outputs.read import read
from support.sites.firewalled_cluster import LOST, PORT, QDEVICE, cluster, on_n1, ufw, zone

IGMP = "host-firewall-igmp"
FIREWALLD = """table inet firewalld {
 chain filter_INPUT {
  type filter hook input priority filter + 10; policy accept;
  iifname "eth0" goto filter_IN_internal
  goto filter_IN_public
 }
 chain filter_IN_internal {
  reject with icmpx admin-prohibited
 }
 chain filter_IN_public {
  reject with icmpx admin-prohibited
 }
}
"""
PVE = "-P INPUT ACCEPT\n-N PVEFW-HOST-IN\n-A INPUT -j PVEFW-HOST-IN\n-A PVEFW-HOST-IN -j DROP\n"
PVESH = "pvesh create /nodes/$(hostname -s)/firewall/rules --type in --action ACCEPT"
DENYING_ZONE = zone('rich rules:\n\trule port port="5405" protocol="udp" drop')
OWN_TABLE = "table ip own {\n chain in {\n type filter hook input priority 0; policy drop;\n }\n}\n"


def cause_of(key, facts):
    (cause,) = (cause for cause in diagnose(facts) if cause.key == key)
    return cause


@pytest.mark.parametrize(
    ("key", "rules", "command"),
    [
        (IGMP, FIREWALLD, "firewall-cmd --zone=internal --add-protocol=igmp"),
        (PORT, FIREWALLD, "firewall-cmd --zone=internal --add-port=5405/udp"),
        (
            PORT,
            DENYING_ZONE,
            (
                "firewall-cmd --zone=public --add-rich-rule="
                "'rule priority=-32768 port port=5405 protocol=udp accept'"
            ),
        ),
        (IGMP, ufw(""), "ufw prepend allow in proto igmp to 224.0.0.0/4"),
        (
            PORT,
            "-P INPUT DROP\n-N ufw-user-input\n-A INPUT -j ufw-user-input\n",
            "ufw prepend allow in proto udp to any port 5405",
        ),
        (
            PORT,
            ufw("5405/udp    DENY    Anywhere"),
            "ufw prepend allow in on eth0 proto udp to any port 5405",
        ),
        (PORT, PVE, f"{PVESH} --proto udp --dport 5405 --enable 1"),
    ],
)
def test_command_uses_the_front_end(key, rules, command):
    cause = cause_of(key, [*cluster("udp"), LOST, *on_n1(rules)])
    commands = (command, f"{command} --permanent") if "firewall-cmd" in command else (command,)
    assert (cause.commands, len(cause.undo)) == (commands, len(commands))
    assert command in cause.kind.remedy


def test_each_zone_is_changed_if_the_interface_is_unknown():
    zones = [command.split()[1] for command in cause_of(IGMP, on_n1(FIREWALLD)).commands]
    assert sorted(set(zones)) == ["--zone=internal", "--zone=public"]


def test_table_beside_a_front_end_needs_its_own_rule():
    commands = cause_of(IGMP, [*cluster("udp"), *on_n1(FIREWALLD + OWN_TABLE)]).commands
    assert [command.split()[0] for command in commands] == ["nft", "firewall-cmd", "firewall-cmd"]


def test_legacy_rules_are_changed_with_the_legacy_tool():
    facts = read("-P INPUT DROP\n", host="n1", command="iptables-legacy -S").facts
    assert cause_of(IGMP, facts).commands == ("iptables-legacy -I INPUT -p igmp -j ACCEPT",)


def test_hosts_with_different_firewalls_get_different_commands():
    facts = [*on_n1(OWN_TABLE), *read("-P INPUT DROP\n", "other", host="n2").facts]
    remedy = cause_of(IGMP, facts).kind.remedy
    assert "on n1, nft --echo --handle insert rule ip own in ip protocol igmp accept" in remedy
    assert "on n2, iptables -I INPUT -p igmp -j ACCEPT" in remedy


def test_all_links_of_a_host_are_opened():
    commands = cause_of(PORT, [*cluster(), LOST, *on_n1("-A INPUT -p udp -j DROP")]).commands
    assert commands == tuple(f"iptables -I INPUT -p udp --dport {port} -j ACCEPT" for port in (5405, 5406))


def test_comment_does_not_select_a_front_end():
    rules = '-A INPUT -p igmp -m comment --comment "like PVEFW-HOST-IN or ufw-user-input" -j DROP\n'
    assert cause_of(IGMP, on_n1(rules)).commands == ("iptables -I INPUT -p igmp -j ACCEPT",)


def test_dropped_mld_reports_name_the_nexthdr_rule_and_open_only_mld():
    rule = "ip6 nexthdr ipv6-icmp icmpv6 type mld2-listener-report accept"
    chain = f"type filter hook output priority 0; policy drop;\n{rule}\nmeta nfproto ipv4 accept"
    cause = cause_of(
        IGMP, on_n1(f"table inet own {{\nchain out {{\n{chain}\nmeta l4proto udp accept\n}}\n}}\n")
    )
    assert "MLD" in cause.title
    assert "IGMP" not in cause.title + cause.kind.tells
    assert rule in cause.supports[0].text
    assert "icmpv6 type { mld-listener-query," in cause.commands[0]


STREAM = """root@n1:~# tcpdump -ni eth0
10:00:00.000001 IP 10.1.0.5.4000 > 239.1.2.3.5004: UDP, length 44
root@n1:~# ip maddr
2:	eth0
	inet  239.1.2.3
"""


@pytest.mark.parametrize(
    ("rules", "command"),
    [
        (
            FIREWALLD,
            (
                "firewall-cmd --zone=internal --add-rich-rule="
                "'rule family=ipv4 destination address=239.1.2.3 port port=5004 protocol=udp accept'"
            ),
        ),
        (
            "-P INPUT DROP\n-N ufw-user-input\n-A INPUT -j ufw-user-input\n",
            "ufw prepend allow in proto udp to 239.1.2.3 port 5004",
        ),
        (PVE, f"{PVESH} --proto udp --dport 5004 --dest 239.1.2.3 --enable 1"),
    ],
)
def test_command_has_the_group_and_the_port_that_its_sentence_names(rules, command):
    cause = cause_of("host-firewall-multicast", [*read(STREAM, "capture").facts, *on_n1(rules)])
    assert "UDP 5004 to 239.1.2.3" in cause.kind.remedy
    assert cause.commands[0] == command


def test_replies_of_the_quorum_server_are_accepted_only_from_its_address():
    device = (
        "quorum {\n provider: corosync_votequorum\n device {\n model: net\n net {\n host: 10.0.0.9\n}\n}\n}\n"
    )
    cause = cause_of(QDEVICE, [*cluster(more=device), LOST, *on_n1("-A INPUT -p tcp -j DROP")])
    assert cause.commands == ("iptables -I INPUT -s 10.0.0.9 -p tcp --sport 5403 -j ACCEPT",)
    assert "TCP from port 5403 of 10.0.0.9" in cause.kind.remedy

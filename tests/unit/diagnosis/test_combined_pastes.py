"""Causes that only the combination of several pasted outputs shows."""

import pytest

from multicast_harness import diagnose_case

SPLIT = """\
n1:~ # crm status
Node List:
  * Node n2: UNCLEAN (offline)
  * Online: [ n1 ]

n2:~ # crm status
Node List:
  * Node n1: UNCLEAN (offline)
  * Online: [ n2 ]

n1:~ # firewall-cmd --list-all
public (default, active)
  target: default
  interfaces: eth0
  services: dhcpv6-client ssh
  ports: {ports}
  protocols:
  rich rules:
"""
BOND = """\
root@n1:~# cat /etc/corosync/corosync.conf
totem {{
    version: 2
    transport: knet
}}
nodelist {{
    node {{
        name: n1
        ring0_addr: 10.0.0.1
        nodeid: 1
    }}
    node {{
        name: n2
        ring0_addr: 10.0.0.2
        nodeid: 2
    }}
}}
root@n1:~# corosync-cfgtool -s
Local node ID 1, transport knet
LINK ID 0 udp
\taddr\t= 10.0.0.1
\tstatus:
\t\tnodeid:          1:\tlocalhost
\t\tnodeid:          2:\t{peer}
root@n1:~# cat /etc/network/interfaces
auto bond0
iface bond0 inet static
    address 10.0.0.1/24
    bond-slaves eno1
    {option}
root@n1:~# cat /proc/net/bonding/bond0
Bonding Mode: {running}
MII Status: up

Slave Interface: eno1
MII Status: up
{listing}"""
LISTING = """\
root@n1:~# ip address
1: lo: <LOOPBACK,UP,LOWER_UP> mtu 65536 qdisc noqueue state UNKNOWN
    inet 127.0.0.1/8 scope host lo
2: eno1: <BROADCAST,MULTICAST,SLAVE,UP,LOWER_UP> mtu 1500 qdisc mq master bond0 state UP
3: bond0: <BROADCAST,MULTICAST,MASTER,UP,LOWER_UP> mtu 1500 qdisc noqueue state UP
    inet 10.0.0.1/24 scope global bond0
"""
ROUND_ROBIN = "load balancing (round-robin)"


@pytest.fixture
def diagnose(tmp_path):
    def run(text):
        (tmp_path / "paste.txt").write_text(text)
        return diagnose_case([tmp_path / "paste.txt"], lab=False, within_s=0).report

    return run


def probable(report):
    return [cause.key for cause in report.causes if cause.certainty == "probable"]


def test_closed_port_ranks_above_igmp_if_the_transport_is_unknown(diagnose):
    report = diagnose(SPLIT.format(ports=""))

    assert probable(report)[0] == "host-firewall-cluster-port"
    assert "--add-port=5405/udp" in report.fix.steps[0].commands[0]


def test_open_port_is_not_blamed_if_the_transport_is_unknown(diagnose):
    assert "host-firewall-cluster-port" not in probable(diagnose(SPLIT.format(ports="5405/udp")))


def capture(host, priorities, selector=""):
    lines = [f"root@{host}:~# tcpdump -ni eth0 vrrp{selector}"]
    for second in range(3):
        for priority in priorities:
            advertisement = f"VRRPv2, Advertisement, vrid 7, prio {priority}, authtype none, intvl 1s"
            lines.append(f"09:14:0{second}.{priority}000 IP 10.0.0.{priority} > 224.0.0.18: {advertisement}")
    return "\n".join(lines) + "\n"


@pytest.mark.parametrize(
    ("second_capture", "is_lost"),
    [
        (capture("lb1", [100]), True),
        (capture("lb1", [100], " and src 10.0.0.100"), False),
        (capture("lb1", [100, 101]), False),
        (capture("lb1", [101]), False),
        (capture("lb2", [100]), False),
    ],
    ids=["lacks the master", "filtered", "has both", "has only the master", "same host"],
)
def test_second_capture_shows_whether_the_network_loses_advertisements(diagnose, second_capture, is_lost):
    report = diagnose(capture("lb2", [100, 101]) + second_capture)

    assert probable(report) == ["vrrp-two-masters"]
    assert ("iptables-save" not in report.distinguish.command) is is_lost
    assert ("protocol 112" not in report.causes[0].remedy) is is_lost


@pytest.mark.parametrize(
    "message",
    ["The network interface [{}] is now up.", "A new membership ({}:4) was formed. Members joined: 1"],
)
@pytest.mark.parametrize(("address", "is_loopback"), [("::1", True), ("2001::1", False), ("::12", False)])
def test_ipv6_loopback_address_in_the_log_is_a_cause(diagnose, message, address, is_loopback):
    log = "".join(
        f"Nov 09 14:01:4{second} n1 corosync[44]:  [TOTEM ] {message.format(each)}\n"
        for second, each in enumerate(("2001::2", address))
    )

    assert ("on-loopback" in probable(diagnose(log))) is is_loopback


@pytest.mark.parametrize("listing", ["", LISTING], ids=["without listing", "with listing"])
@pytest.mark.parametrize(
    ("option", "running", "differs"),
    [
        ("bond-mode 802.3ad", ROUND_ROBIN, True),
        ("bond-mode active-backup", "adaptive load balancing", True),
        ("bond-mode 4", "IEEE 802.3ad Dynamic link aggregation", False),
        ("bond-mode balance-tlb", "transmit load balancing", False),
        ("bond-mode broadcast", "fault-tolerance (broadcast)", False),
        ("bond-miimon 100", "fault-tolerance (active-backup)", False),
    ],
)
def test_bond_that_runs_in_another_mode_explains_a_failed_link(diagnose, listing, option, running, differs):
    report = diagnose(BOND.format(peer="disconnected", option=option, running=running, listing=listing))

    assert (probable(report) == ["lag-mode-mismatch"]) is differs


def test_bond_mode_on_a_working_link_is_reported_but_is_not_a_cause(diagnose):
    report = diagnose(
        BOND.format(peer="connected", option="bond-mode 4", running=ROUND_ROBIN, listing=LISTING)
    )

    assert not report.causes
    assert any("balance-rr" in entry.reason for entry in report.assumptions)

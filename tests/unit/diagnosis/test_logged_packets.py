"""Log lines about single packets: dropped replies to service discovery, and packets on a wrong interface."""

import pytest

from _mcast_site.diagnosis.diagnose import diagnose
from _mcast_site.ingest.outputs.read import read

DROP = "[81.1] [UFW BLOCK] IN=eth0 OUT= SRC=10.0.0.9 DST=10.0.0.5 LEN=99 PROTO=UDP SPT=1900 DPT=40001\n"
UFW = "ufw status\nStatus: active\n\nTo  Action  From\n--  ------  ----\n1900/udp  ALLOW  Anywhere\n"
IPTABLES = "iptables -S\n-P INPUT DROP\n-A INPUT -m conntrack --ctstate ESTABLISHED -j ACCEPT\n"
FIREWALLD = (
    "firewall-cmd --list-all\npublic (active)\n  target: default\n  interfaces: eth0\n  services: ssh\n"
)
KNET = "Feb 11 14:02:00 n2 corosync[611]:   [KNET  ] "


@pytest.mark.parametrize(("firewall", "port"), [(UFW, "1900"), (IPTABLES, "5353"), (FIREWALLD, "3702")])
def test_dropped_replies_come_first_and_are_admitted_only_from_their_sender(firewall, port):
    first, *_ = diagnose(read(f"root@pc:~# {firewall}root@pc:~# dmesg\n{DROP.replace('1900', port)}").facts)

    assert (first.key, first.certainty, first.devices) == ("host-firewall-replies", "probable", ("pc",))
    assert "10.0.0.9" in first.commands[0]
    assert port in first.commands[0]


@pytest.mark.parametrize(
    "text",
    [
        DROP.replace("10.0.0.5", "239.255.255.250"),
        DROP.replace("10.0.0.9", "11.0.0.9"),
        DROP.replace("UDP", "TCP"),
        DROP.replace("BLOCK", "ALLOW"),
        DROP.replace("IN=eth0 OUT=", "IN= OUT=eth0"),
        f"{DROP}{KNET}link: host: 1 link: 0 is down\n",
    ],
    ids=["announcement", "internet", "tcp", "accepted", "outgoing", "cluster"],
)
def test_other_logged_packets_are_not_blamed_as_replies(text):
    assert "host-firewall-replies" not in [cause.key for cause in diagnose(read(text).facts)]


@pytest.mark.parametrize(
    ("message", "interface"),
    [
        ("from 10.0.0.1 to 10.0.0.2 on i/f eno2 when expected eno1", "eno1"),
        ("from fe80::1%eno2 on i/f eno2 when expected bond0.20", "bond0.20"),
        ("on i/f eno2 when expected i/f eno1", "eno1"),
        ("on ifindex 3 when expected ifindex 2", ""),
    ],
)
def test_wrong_interface_is_probable_unless_an_outage_needs_an_explanation(message, interface):
    line = f"{KNET}udp: Received packet {message}\n"
    first, *_ = diagnose(read(line).facts)
    with_outage = diagnose(read(f"{line}{KNET}link: host: 1 link: 0 is down\n").facts)

    assert (first.key, first.certainty) == ("wrong-interface", "probable")
    assert [(site.host, site.interface) for site in first.sites] == [("n2", interface)]
    assert [cause.certainty for cause in with_outage if cause.key == first.key] == ["possible"]

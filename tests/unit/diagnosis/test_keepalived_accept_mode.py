"""keepalived drops the packets to a virtual address if accept mode is off, as it is in strict mode."""

import pytest

from _mcast_site.diagnosis.diagnose import diagnose
from _mcast_site.diagnosis.review.summary import review
from _mcast_site.ingest.outputs.read import read

NFT = (
    "root@lb1:~# nft list ruleset\ntable ip keepalived {\n set vips {\n  type ipv4_addr\n"
    "  elements = { 10.0.0.100 }\n }\n chain in {\n  type filter hook input priority -1; policy accept;\n"
    "  ip daddr @vips drop\n }\n}\n"
)
IPTABLES = "root@lb1:~# iptables -S\n-P INPUT ACCEPT\n-A INPUT -d 10.0.0.100/32 -j DROP\n"


def config(shared="vrrp_strict", instance=""):
    return (
        f"root@lb1:~# cat /etc/keepalived/keepalived.conf\nglobal_defs {{\n {shared}\n}}\n"
        f"vrrp_instance V {{\n interface eth0\n virtual_router_id 5\n {instance}\n"
        " virtual_ipaddress {\n  10.0.0.100/24\n }\n}\n"
    )


def ping(target="10.0.0.100", received=0):
    return (
        f"root@client:~# ping {target}\nPING {target} ({target}) 56(84) bytes of data.\n"
        f"3 packets transmitted, {received} received\n"
    )


def cause_of(text):
    return next((cause for cause in diagnose(read(text).facts) if cause.key == "vrrp-no-accept"), None)


@pytest.mark.parametrize(
    ("shared", "instance", "advice"),
    [
        ("vrrp_strict", "", "remove vrrp_strict (adding accept is not enough"),
        ("vrrp_strict", "accept", "remove vrrp_strict (adding accept is not enough"),
        ("vrrp_strict", "version 3", "add accept"),
        ("", "strict_mode", "remove strict_mode"),
        ("", "no_accept", "remove no_accept"),
        ("vrrp_strict\n vrrp_version 3", "accept", None),
        ("vrrp_strict", "strict_mode off", None),
        ("vrrp_strict", "priority 255", None),
        ("# vrrp_strict", "", None),
    ],
)
def test_failed_ping_is_explained_by_the_effective_accept_mode(shared, instance, advice):
    cause = cause_of(config(shared, instance) + ping())
    if advice is None:
        assert cause is None
    else:
        assert cause.certainty == "probable"
        assert advice in cause.kind.remedy


@pytest.mark.parametrize("text", [config() + NFT, config() + IPTABLES, NFT])
def test_firewall_rule_of_keepalived_is_cited(text):
    cause = cause_of(text + ping())
    assert (cause.certainty, cause.location) == ("probable", "lb1")
    assert "FirewallRules" in [type(fact).__name__ for fact in cause.supports[0].facts]


@pytest.mark.parametrize("text", ["", ping(received=3), ping("10.0.0.7")])
def test_strict_mode_without_a_failed_ping_is_only_unexplained(text):
    facts = read(config() + NFT + text).facts
    assert cause_of(config() + NFT + text) is None
    assert 3 in [gap.at.line for gap in review(facts, ()).unexplained]


def test_strict_mode_on_a_backup_is_not_probable():
    listing = (
        "root@lb1:~# ip address\n2: eth0: <BROADCAST,MULTICAST,UP,LOWER_UP> mtu 1500 state UP\n"
        "    inet 10.0.0.1/24 scope global eth0\n"
    )
    assert cause_of(config() + listing + ping()).certainty == "possible"

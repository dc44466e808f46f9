"""The lines that switches print by default are classified, without hiding the lines that may drop traffic."""

import pytest

from _mcast_site.ingest.configs.base.line_coverage import LineStatus
from _mcast_site.ingest.configs.base.line_rules import Impact
from _mcast_site.ingest.configs.read import read

KEY = "---- BEGIN SSH2 PUBLIC KEY ----\nComment: RSA Public Key\nxxxxxxxx\nAQAB\n"
KEY_END = "---- END SSH2 PUBLIC KEY ----\n.\n"
INDENTED = "interface GigabitEthernet1\n description spare\n"


def doubtful_lines(platform, text):
    coverage = read(text, platform=platform).coverage
    return [line.text.strip() for line, status, _ in coverage if status is LineStatus.NOT_UNDERSTOOD]


@pytest.mark.parametrize(
    ("platform", "text"),
    [
        ("aos-cx", "snmp-server community x\n    access-level rw\nmirror session 1\n    destination cpu\n"),
        ("cisco-ios", "authentication mac-move permit\nservice-template GUEST\n inactivity-timer 60\n"),
        ("cisco-ios", "banner motd \x03\nAuthorised use only\n\x03\n"),
        ("cisco-nxos", "class-map type network-qos c1\n  description first\nmatch qos-group 1\n"),
        ("cisco-sg", "bonjour interface range vlan 1\nmacro auto disabled\n"),
        ("cisco-sg", f"{INDENTED}spanning-tree mst configuration\ninstance 1 vlan 5\nname east\nexit\n"),
        ("cisco-sg", f"encrypted crypto key import rsa\n{KEY}{KEY_END}"),
        ("comware", "#\n system-working-mode standard\n xbar load-single\n ip ttl-expires enable\n#\n"),
        ("dell-n", "radius-server host auth 192.0.2.1\ntimeout 3\nusage login\nexit\n"),
        ("dell-os10", "port-group 1/1/1\n mode Eth 25g-4x\n!\ntelemetry\nenable\n destination-group a\n"),
        ("fastiron", "system-max vlan 4095\noptical-monitor\n"),
        ("fastpath", "class-map match-all a\nmatch cos 5\nexit\npolicy-map b in\nclass a\nassign-queue 3\n"),
        ("huawei", "#\nauthentication-profile name default\n#\ndiffserv domain default\n#\n"),
        ("junos", "set vlans default\nset interfaces me0 unit 0 family inet dhcp vendor-id x\n"),
        ("procurve", 'no rest-interface\ndevice-profile name "ap"\n   cos 0\n   exit\n'),
    ],
)
def test_harmless_block_is_classified_but_an_unknown_line_after_it_is_not(platform, text):
    unknown = "set frobnicate" if platform == "junos" else "frobnicate"

    assert doubtful_lines(platform, f"{text}{unknown}\n") == [unknown]


@pytest.mark.parametrize(
    ("platform", "block", "statement"),
    [
        ("aos-cx", "mirror session 1\n    ", "destination interface 1/1/9"),
        ("cisco-ios", "", "hw-module module 3 shutdown"),
        ("cisco-sg", "", "macro auto enabled"),
        ("cisco-sg", "", "security-suite deny icmp add any"),
        ("cisco-sg", KEY, "frobnicate"),
        ("comware", "irf-port 1/1\n ", "port group interface Ten-GigabitEthernet1/0/49"),
        ("dell-n", "", "dos-control l4port"),
        ("dell-os10", "", "switch-operating-mode Fabric"),
        ("huawei", "interface GigabitEthernet0/0/1\n ", "authentication-profile default"),
        ("procurve", "interface 1\n   ", "broadcast-limit 1"),
    ],
)
def test_related_statement_that_may_drop_traffic_remains_a_doubt(platform, block, statement):
    assert statement in doubtful_lines(platform, f"{block}{statement}\n")


def test_unindented_policy_that_drops_packets_is_a_doubt_where_it_is_applied():
    text = "policy-map b in\nclass a\ndrop\nexit\nexit\ninterface 1/0/1\nservice-policy in b\nexit\n"

    assert "service-policy in b" in doubtful_lines("fastpath", text)


def test_hardware_mode_still_matters_when_it_changes():
    coverage = read("system-working-mode advance\n", platform="comware").coverage

    assert coverage.impact(coverage.lines[0]) is Impact.ON_CHANGE

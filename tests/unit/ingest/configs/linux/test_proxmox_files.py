"""The parser of Proxmox VE firewall files stores each line, or reports that Proxmox VE skips it.

The expected results are those of the parser in pve-firewall 6.0.4.
"""

import pytest

from _mcast_site.ingest.configs.linux.proxmox.files import FirewallScope, parse_firewall_file

CLUSTER = """\
[OPTIONS]
enable: 1
policy_out: DROP
ebtables: 0
[ALIASES]
web 10.7.0.0/24
[IPSET admins]
10.8.0.0/24
!10.8.0.128/25
[group base]
IN SSH(ACCEPT) -source +dc/admins
[RULES]
GROUP base -i vmbr0
OUT ACCEPT -dest web -p tcp -sport 1024:2047 -dport 80,443
IN ACCEPT -p icmp -icmp-type echo-request -source 10.9.0.1-10.9.0.9
"""
VALID, SKIPPED, UNSUPPORTED = [], [True], [False]


def parse(text):
    return parse_firewall_file("cluster.fw", text.split("\n"), FirewallScope.CLUSTER)


@pytest.mark.parametrize(
    ("lines", "expected"),
    [
        ("in ssh(ACCEPT) --source WEB -log info#comment", VALID),
        ("|IN NONSENSE", VALID),
        ("IN ACCEPT -p tcp -dport " + ",".join(map(str, range(1, 16))), VALID),
        ("IN ACCEPT -p tcp -dport " + ",".join(f"{n}:{n}" for n in range(1, 9)), SKIPPED),
        ("IN ACCEPT -p tcp -dport 6800-7300", SKIPPED),
        ("IN ACCEPT -p tcp -dport 90:80", SKIPPED),
        ("IN ACCEPT -p  tcp", SKIPPED),
        ("IN ACCEPT -p TCP", SKIPPED),
        ("IN ACCEPT -p gre -dport 80", SKIPPED),
        ("IN ACCEPT -p icmp -icmp-type 8", SKIPPED),
        ("IN ACCEPT -p icmp -source fd00::1", SKIPPED),
        ("IN accept", SKIPPED),
        ("IN ACCEPT -i br-lan", SKIPPED),
        ("IN ACCEPT -source 10.0.0.5/24", SKIPPED),
        ("IN ACCEPT -source 10.0.0.5,fd00::5", SKIPPED),
        ("IN ACCEPT -source 10.0.0.1-10.0.0.5,10.0.0.9", SKIPPED),
        ("IN ACCEPT -source guest/web", SKIPPED),
        ("IN ACCEPT -source +late\n[IPSET late]", SKIPPED),
        ("IN DNS(ACCEPT) -p udp", SKIPPED),
        ("FORWARD REJECT", SKIPPED),
        ("GROUP Base", SKIPPED),
        ("[group other]\nIN ACCEPT -i vmbr0", SKIPPED),
        ("[IPSET other]\n10.0.0.1/24\nweb", VALID),
        ("[IPSET other]\n10.0.0.1\n!10.0.0.1/32", SKIPPED),
        ("[IPSET other]\n::/0", SKIPPED),
        ("[ALIASES]\ndb  10.0.0.1", SKIPPED),
        ("[OPTIONS]\nPolicy_In:accept", VALID),
        ("[OPTIONS]\npolicy_in: ACCEPT # for now", SKIPPED),
        ("[OPTIONS]\ndhcp: 1", SKIPPED),
        ("IN ACCEPT -p udp -dport ssh", UNSUPPORTED),
        ("IN ACCEPT -source 10.1/16", UNSUPPORTED),
        ("[ALIASES]\ndb 10.0.0.1/33", UNSUPPORTED),
    ],
)
def test_firewall_line_is_validated_as_by_proxmox(lines, expected):
    assert [problem.is_skipped for problem in parse(CLUSTER + lines).problems] == expected

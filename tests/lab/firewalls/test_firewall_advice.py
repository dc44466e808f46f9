"""The firewall commands of a diagnosis, and their undo commands, against the real tools and the kernel."""

import re
import shutil
import subprocess
from ipaddress import ip_address

import pytest

from _mcast.engine.netns.linux.namespaces import inside
from _mcast.engine.netns.linux.userns import has_capabilities
from _mcast.net.protocols.firewall.packet import Direction, Packet
from _mcast_site.diagnosis.diagnose import diagnose
from _mcast_site.ingest.outputs.read import read
from tests.lab.firewall_stage import OWN, firewall_stage

TOOLS = ("iptables", "ip6tables", "nft")
pytestmark = [
    pytest.mark.lab,
    pytest.mark.xdist_group("firewall advice"),
    pytest.mark.skipif(not has_capabilities(), reason="needs CAP_NET_ADMIN, CAP_NET_RAW and CAP_SYS_ADMIN"),
    pytest.mark.skipif(not all(map(shutil.which, TOOLS)), reason="needs iptables and nftables installed"),
]
IGMP, PORT, MULTICAST = "host-firewall-igmp", "host-firewall-cluster-port", "host-firewall-multicast"
REPLIES = "host-firewall-replies"


def packet(protocol, source, destination, **more):
    return Packet(
        protocol=protocol, source=ip_address(source), destination=ip_address(destination), size=88, **more
    )


def ring(prefix):
    """Return a corosync.conf, and a packet of the ring in each direction."""
    nodes = "".join(f" node {{\n nodeid: {n}\n name: n{n}\n ring0_addr: {prefix}{n}\n }}\n" for n in (1, 2))
    ports = {"source_port": 5405, "destination_port": 5405, "hops": 64}
    return f"totem {{\n version: 2\n transport: knet\n}}\nnodelist {{\n{nodes}}}\n", {
        Direction.IN: packet(17, f"{prefix}1", f"{prefix}2", **ports),
        Direction.OUT: packet(17, f"{prefix}2", f"{prefix}1", **ports),
    }


def reply(source, destination):
    """Return the log line of a dropped SSDP reply, and a reply to another ephemeral port."""
    line = f"[81.1] DROP IN=eth0 OUT= SRC={source} DST={destination} LEN=99 PROTO=UDP SPT=1900 DPT=48211\n"
    return line, {Direction.IN: packet(17, source, destination, source_port=1900, destination_port=50000)}


TRAFFIC = {
    "IPv4 reply": reply("10.0.0.1", "10.0.0.2"),
    "IPv6 reply": reply(ip_address("fe80::1").exploded, ip_address("fe80::2").exploded),
    "IGMP": ("", {
        Direction.IN: packet(2, "10.0.0.1", "224.0.0.1", message_type=0x11),
        Direction.OUT: packet(2, "10.0.0.2", "224.0.0.22", message_type=0x22),
    }),
    "MLD": ("", {Direction.IN: packet(58, "fe80::1", "ff02::1", message_type=130, hop_by_hop=True)}),
    "group": ("", {Direction.IN: packet(17, "10.0.0.1", "239.192.0.1", source_port=60, destination_port=61)}),
    "IPv4 ring": ring("10.0.0."),
    "IPv6 ring": ring("fd00::"),
}  # fmt: skip


def chain(table, name, hook):
    base = f"{{ type filter hook {hook} priority 5; policy drop; }}"
    return f"nft 'add table {table}; add chain {table} {name} {base}'"


@pytest.fixture(scope="module")
def stage():
    with firewall_stage() as made:
        yield made


def run(stage, command):
    with inside(stage._fabric.host_fd(OWN)):
        return subprocess.run(
            ["sh", "-ec", command], check=True, capture_output=True, text=True, timeout=30
        ).stdout


@pytest.mark.parametrize(
    ("key", "traffic", "rules"),
    [
        (IGMP, "IGMP", [chain("inet filter", "input", "input")]),
        (
            IGMP,
            "IGMP",
            [
                chain("inet a", "in", "input"),
                chain("ip b", "pre", "prerouting"),
                chain("ip b", "out", "output"),
            ],
        ),
        (IGMP, "IGMP", ["iptables -P INPUT DROP", "iptables -t raw -A PREROUTING -p igmp -j DROP"]),
        (IGMP, "MLD", ["ip6tables -A INPUT -j DROP", chain("ip6 six", "in", "input")]),
        (MULTICAST, "group", ["iptables -t mangle -P PREROUTING DROP", chain("inet own", "in", "input")]),
        (
            PORT,
            "IPv4 ring",
            [
                "iptables -N own",
                "iptables -A own -p udp -j DROP",
                "iptables -A INPUT -j own",
                "iptables -A OUTPUT -j own",
                chain("inet own", "in", "input"),
            ],
        ),
        (PORT, "IPv6 ring", ["ip6tables -t mangle -A INPUT -p udp -j DROP", "ip6tables -P OUTPUT DROP"]),
        (REPLIES, "IPv4 reply", ["iptables -P INPUT DROP", chain("inet own", "in", "input")]),
        (REPLIES, "IPv6 reply", ["ip6tables -P INPUT DROP", chain("inet own", "in", "input")]),
    ],
)
def test_commands_let_the_traffic_pass_and_undo_restores_the_drop(stage, key, traffic, rules):
    text, packets = TRAFFIC[traffic]

    def passes():
        return all(stage.passed(direction, [one])[0] for direction, one in packets.items())

    stage.set_rules(())
    run(stage, "\n".join(rules))
    evidence = read(text, "dmesg", host=OWN) if key == REPLIES else read(text, "corosync.conf")
    facts = [*evidence.facts]
    for number, command in enumerate(("iptables-save -c", "ip6tables-save -c", "nft list ruleset")):
        facts += read(run(stage, command), f"listing{number}", host=OWN, command=command).facts
    (cause,) = (cause for cause in diagnose(facts) if cause.key == key)
    before = run(stage, "nft --stateless list ruleset")
    assert not passes()

    outputs = [run(stage, command) for command in cause.commands]
    assert passes()

    for command, output in zip(cause.undo, reversed(outputs), strict=True):
        handle = re.search(r"# handle (\d+)", output)
        run(stage, command.replace("HANDLE", handle[1] if handle else ""))
    assert not passes()
    assert run(stage, "nft --stateless list ruleset") == before


CAPTURE = f"""root@{OWN}:~# tcpdump -ni eth0
10:00:00.000001 IP 10.0.0.1.4000 > 239.192.0.1.5004: UDP, length 44
root@{OWN}:~# ip maddr
2:\teth0
\tinet  239.192.0.1
"""


@pytest.mark.parametrize(
    "rules",
    ["iptables -P INPUT DROP", "iptables -t raw -P PREROUTING DROP", chain("inet own", "in", "input")],
)
def test_commands_for_a_stream_admit_no_other_destination_or_port(stage, rules):
    stage.set_rules(())
    packets = [
        packet(17, "10.0.0.1", destination, source_port=4000, destination_port=port)
        for destination, port in (
            ("239.192.0.1", 5004),
            ("10.0.0.2", 5004),
            ("239.192.0.1", 5005),
            ("239.192.0.2", 5004),
        )
    ]
    assert all(stage.passed(Direction.IN, packets))
    run(stage, rules)
    facts = [*read(CAPTURE, "capture").facts]
    for number, command in enumerate(("iptables-save -c", "nft list ruleset")):
        facts += read(run(stage, command), f"listing{number}", host=OWN, command=command).facts
    (cause,) = (cause for cause in diagnose(facts) if cause.key == MULTICAST)

    run(stage, "\n".join(cause.commands))

    assert list(stage.passed(Direction.IN, packets)) == [True, False, False, False]

"""The planned filters of a bridge's firewall agree with br_netfilter, for real rules and real packets."""

import json
import os
import select
import socket
import struct
import subprocess
from contextlib import ExitStack
from ipaddress import ip_address
from itertools import count
from pathlib import Path

import pytest
from hypothesis import HealthCheck, assume, given, settings
from hypothesis import strategies as st

from _mcast.engine.netns.links.fabric import Fabric
from _mcast.engine.netns.linux.namespaces import inside
from _mcast.net.protocols.firewall.frames import udp_packet
from _mcast.net.protocols.fragments import packet_sizes
from _mcast.plan.types.filtering import dropping_rule, dropping_rule_of
from support.scenarios.predicted import plan_of
from tests.lab.firewall_stage import ETH_P_ALL, FENCE_TYPE, LIMIT_S, MARK, fragments, frame, ip_packet
from tests.lab.firewalls.rule_comparison import COMING, MARKERS
from tests.lab.firewalls.rule_strategies import matches, one_of
from tests.lab.specs import FLOODING, host_of_both

SETTINGS = Path("/proc/sys/net/bridge")
pytestmark = [
    *MARKERS,
    pytest.mark.skipif(
        not SETTINGS.exists(), reason="br_netfilter is not loaded; fix: modprobe br_netfilter"
    ),
]


class RealBridge:
    """The bridge br0 with br_netfilter enabled. Frames are sent into p1 and captured behind p2."""

    def __init__(self, fabric, stack):
        self._namespace = fabric.switch_fd("sw1")
        self._numbers = count()
        self._wires = []
        for name in ("n1", "n2"):
            with inside(fabric.host_fd(name)):
                wire = socket.socket(socket.AF_PACKET, socket.SOCK_RAW, socket.htons(ETH_P_ALL))
            wire.bind(("eth0", ETH_P_ALL))
            self._wires.append(stack.enter_context(wire))
        with inside(self._namespace):
            for tool in ("iptables", "ip6tables"):
                (SETTINGS / f"bridge-nf-call-{tool}").write_text("1", encoding="ascii")
            subprocess.run(["ip", "address", "add", "10.0.0.200/24", "dev", "br0"], check=True)

    def _exchange(self, firewall, frames):
        """Load the rules, send the frames, and return the frames that the bridge forwards."""
        with inside(self._namespace):
            nft = "flush ruleset\n" + firewall.get("nft", "")
            subprocess.run(["nft", "-f", "-"], input=nft, text=True, check=True)
            for tool in ("iptables", "ip6tables"):
                for line in firewall.get(tool, ()):
                    subprocess.run([tool, *line.split()], check=True)
        sender, receiver = self._wires
        for data in frames:
            sender.send(data)
        fence = b"\xff" * 6 + b"\2\0\0\0\0\3" + struct.pack("!H", FENCE_TYPE) + self._tag() + bytes(40)
        sender.send(fence)
        seen = []
        while fence not in seen[-1:]:
            assert select.select([receiver], [], [], LIMIT_S)[0], "the last frame did not arrive"
            seen.append(receiver.recv(65536))
        return seen

    def _tag(self):
        return MARK + next(self._numbers).to_bytes(4, "big")

    def forwarded(self, firewall):
        """Return for each test packet whether the bridge forwards it."""
        tagged = [(packet, self._tag()) for packet in COMING]
        seen = self._exchange(firewall, [frame(packet, ip_packet(packet, tag)) for packet, tag in tagged])
        return [any(data.endswith(tag) for data in seen) for _, tag in tagged]

    def forwarded_fragments(self, firewall, packet):
        """Return for each fragment of a datagram whether the bridge forwards it."""
        frames = fragments(packet, self._tag())
        sizes = set(map(len, self._exchange(firewall, frames)))  # reassembly changes the headers
        return [len(data) in sizes for data in frames]


@pytest.fixture(scope="module")
def bridge():
    processors = os.sched_getaffinity(0)
    os.sched_setaffinity(0, {min(processors)})  # frames then arrive in the order of sending
    try:
        with (
            Fabric(switches=[FLOODING], hosts=[host_of_both(1), host_of_both(2)]) as fabric,
            ExitStack() as stack,
        ):
            yield RealBridge(fabric, stack)
    finally:
        os.sched_setaffinity(0, processors)


def planned_filters(folder, firewall):
    """Return the plan's filters between the two ports, or None if it ignores one of the rules."""
    plan = plan_of(
        folder,
        f"""
        scenario: A bridge with a firewall
        source: a test
        duration: 1s
        network:
          subnet: 10.0.0.0/24
          bridges: {{br0: {{ports: {{eno1: {{}}, eno2: {{}}}}, forward_firewall: {json.dumps(firewall)}}}}}
          nodes: {{n1: {{on: "br0:eno1"}}, n2: {{on: "br0:eno2"}}}}
        traffic: {{data: {{mesh: all, group: 239.192.0.1}}}}
        expect: [{{deliver: data, result: all}}]
        """,
    )
    if any("cannot be evaluated" in assumption.reason for assumption in plan.assumptions):
        return None
    return [
        item
        for item in plan.switch("br0").filters
        if "p1" in item.ingress and "p2" in (item.egress or ("p2",))
    ]


def predicted(folder, firewall):
    """Return whether the plan forwards each test packet, or None if it ignores one of the rules."""
    if (filters := planned_filters(folder, firewall)) is None:
        return None
    return [not any(dropping_rule(item.rules, packet) for item in filters) for packet in COMING]


@pytest.mark.parametrize(
    "firewall",
    [
        {"iptables": ["-P FORWARD DROP"]},
        {"iptables": ["-P INPUT DROP", "-P OUTPUT DROP"]},
        {"iptables": ["-P FORWARD DROP", "-A FORWARD -i br0 -o br0 -p igmp -j ACCEPT"]},
        {"iptables": ["-P FORWARD DROP", "-A FORWARD -m physdev --physdev-is-bridged -p udp -j ACCEPT"]},
        {"ip6tables": ["-A FORWARD -m conntrack --ctstate NEW -j DROP"]},
        {
            "nft": "table inet t {\nchain d {\nudp dport 5405 accept\n}\nchain f {\n"
            "type filter hook forward priority 0; policy drop;\n"
            "ip protocol udp goto d\nmeta pkttype multicast accept\n}\n}\n"
        },
    ],
    ids=["policy", "other-chains", "interfaces", "physdev", "state", "nft"],
)
def test_typical_rules_match_br_netfilter(bridge, tmp_path, firewall):
    assert predicted(tmp_path, firewall) == bridge.forwarded(firewall)


ONLY_PORT = ["-P FORWARD DROP", "-A FORWARD -p udp --dport 5405 -j ACCEPT"]
DROP_PORT = ["-A FORWARD -p udp --dport 5405 -j DROP"]
TRACKING = ["-A INPUT -m conntrack --ctstate NEW -j ACCEPT"]


@pytest.mark.parametrize(
    ("version", "lines", "expected"),
    [
        (4, ONLY_PORT, [True, False]),
        (6, ONLY_PORT, [True, False]),
        (4, DROP_PORT, [False, True]),
        (6, DROP_PORT, [False, True]),
        (4, ["-t raw -A PREROUTING -p udp --dport 5405 -j DROP"], [False, True]),
        (4, ["-A FORWARD -p udp ! --dport 5405 -j DROP"], [True, True]),
        (4, [*ONLY_PORT, "-A FORWARD -f -j ACCEPT"], [True, True]),
        (4, ["-A FORWARD -f -j DROP"], [True, False]),
        (4, [*ONLY_PORT, *TRACKING], [True, True]),
        (6, [*ONLY_PORT, *TRACKING], [True, True]),
        (4, [*DROP_PORT, *TRACKING], [False, False]),
        (6, [*DROP_PORT, *TRACKING], [False, False]),
    ],
)
def test_fragments_match_br_netfilter(bridge, tmp_path, version, lines, expected):
    source, group = ("10.0.0.1", "239.192.0.1") if version == 4 else ("fd00::1", "ff15::1:2")
    packet = udp_packet(ip_address(source), ip_address(group), 5405, 8, packet_sizes(2000, 1500, version))
    firewall = {"iptables" if version == 4 else "ip6tables": lines}
    assert bridge.forwarded_fragments(firewall, packet) == expected
    filters = planned_filters(tmp_path, firewall)
    for later, passes in zip((False, True), expected, strict=True):
        assert any(dropping_rule_of(item, packet, later=later) for item in filters) is not passes


@pytest.mark.parametrize("rule", ["udp dport != 5405 drop", "udp dport 0-1023 drop", "udp dport 5405 drop"])
def test_nft_rules_for_fragments_match_br_netfilter(bridge, tmp_path, rule):
    def firewall(text):
        return {"nft": f"table inet t {{\nchain f {{\ntype filter hook forward priority 0;\n{text}\n}}\n}}\n"}

    packet = udp_packet(
        ip_address("10.0.0.1"), ip_address("239.192.0.1"), 5405, 8, packet_sizes(2000, 1500, 4)
    )
    is_older_kernel = not bridge.forwarded_fragments(firewall("udp dport 0 drop"), packet)[1]
    (item,) = (
        item for item in planned_filters(tmp_path, firewall(rule)) if item.rules[0].conditions[0].holds(4)
    )
    later = (item.older_fragment_rules if is_older_kernel else ()) or item.fragment_rules
    expected = [not dropping_rule(each, packet) for each in (item.rules, later)]
    assert bridge.forwarded_fragments(firewall(rule), packet) == expected


def rules(version):
    """Generate commands whose jumps lead from FORWARD to C and D, and from C to D."""
    interfaces = st.one_of(st.just(""), one_of("-i {}", ("br0", "docker0")), one_of("-o {}", ("br+", "eth0")))
    verdicts = ("-j ACCEPT", "-j DROP", "-j DROP", "-j RETURN")
    commands = [
        st.builds(f"-A {chain} {{}} {{}} {{}}".format, interfaces, matches(version), st.sampled_from(targets))
        for chain, targets in (
            ("FORWARD", (*verdicts, "-j C", "-j C", "-g D")),
            ("C", (*verdicts, "-j D", "-g D")),
            ("D", verdicts),
        )
    ]
    tables = st.sampled_from(("raw -A PREROUTING", "mangle -A FORWARD", "mangle -A POSTROUTING"))
    others = st.builds("-t {} {} -j DROP".format, tables, matches(version))
    lines = st.lists(
        st.one_of(*commands, commands[0], others, st.just("-P FORWARD DROP")), min_size=3, max_size=8
    )
    return lines.map(lambda found: ["-N C", "-N D", *found])


@settings(max_examples=8, deadline=None, derandomize=True, suppress_health_check=list(HealthCheck))
@given(four=rules(4), six=rules(6))
def test_generated_rules_match_br_netfilter(bridge, tmp_path, four, six):
    firewall = {"iptables": four, "ip6tables": six}
    expected = predicted(tmp_path, firewall)
    assume(expected is not None)
    assert expected == bridge.forwarded(firewall)

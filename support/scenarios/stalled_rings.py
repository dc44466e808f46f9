"""Faults at n3 that pass corosync's token but not its large packets, and the text that names each fault."""

import json

_PORTS_ONLY = [
    "-P INPUT DROP",
    "-A INPUT -i lo -j ACCEPT",
    "-A INPUT -p ipv6-icmp -j ACCEPT",
    "-A INPUT -p udp --dport 5404:5405 -j ACCEPT",
]
_FRAGMENTS = "-t raw -A PREROUTING -f -j DROP"
_LENGTH = "-A INPUT -p udp -m length --length 1200:9000 -j DROP"
FAULTS = {
    "mtu": ({"trunk": {"mtu": 1400}}, "MTU of 1400"),
    "jumbo": ({"mtu": 9000, "trunk": {"mtu": 1500}, "ring": {"netmtu": 8000}}, "MTU of 1500"),
    "black-hole": ({"trunk": {"impair": {"loss": "100%", "larger_than": 1000}}}, "larger than 1000"),
    "length": ({"n3": {"firewall": {"iptables": [_LENGTH]}}}, _LENGTH),
    "command": ({"n3": {"linux": {"commands": [f"iptables {_LENGTH}"]}}}, _LENGTH),
    "ipv4-fragments": ({"mtu": 1400, "n3": {"firewall": {"iptables": [_FRAGMENTS]}}}, _FRAGMENTS),
    "ipv6-fragments": (
        {"n3": {"firewall": {"ip6tables": _PORTS_ONLY}}, "ring": {"group": "ff05::beef:1"}},
        "ip6tables -P INPUT DROP",
    ),
}


def scenario_text(fault, transport, tool="native"):
    """Return a scenario that expects quorum and no loss. Kronosnet does not discover the path MTU."""
    mtu = fault.get("mtu", 1500)
    ring = {"corosync": "all", "transport": transport, "tool": tool, **fault.get("ring", {})}
    if transport == "knet":
        ring["knet_mtu"] = mtu
    scenario = {
        "scenario": "The network drops the large packets of corosync",
        "duration": "16s",
        "network": {
            "mtu": mtu,
            "switches": {"sw": {"count": 2, "profile": "class-d"}},
            "links": [{"between": ["sw1", "sw2"], **fault.get("trunk", {})}],
            "nodes": {"n1": {"on": "sw1"}, "n2": {"on": "sw1"}, "n3": {"on": "sw2", **fault.get("n3", {})}},
        },
        "traffic": {"ring": ring},
        "expect": [
            {"cluster": "ring", "at": "15s", "ring": "whole", "quorate": "all"},
            {
                "reports": "ring",
                "by": "multicast" if transport == "udp" else "unicast",
                "loss": {"at_most": "10%"},
            },
        ],
    }
    return json.dumps(scenario)

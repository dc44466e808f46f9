"""Scenarios in which a bridge that tracks connections receives incomplete datagrams from a to b.

The expectation concerns the fragments from c to d, which no fault affects directly.
"""

_SCENARIO = """\
scenario: Incomplete datagrams reach a bridge that tracks connections
source: a test
duration: 8s
network: {network}
traffic:
  bulky: {{{bulky}}}
  feed: {{group: "{prefix}2", port: 7000, senders: c, receivers: d, size: {size}}}
timeline: [{{at: 0s, impair: {{{fault}}}}}]
expect: [{{deliver: feed, result: all}}]
"""
_STREAM = 'group: "{prefix}1", port: 6000, senders: a, receivers: b, size: 60000, rate: {rate}/s'
_RING = "corosync: [a, b], transport: udp, netmtu: 60000, size: 58000, messages: {rate}/s"
_NODES = "a: {on: s1}, b: {on: s2, address: 10.77.0.9}, c: {on: s3}, d: {on: s4}"
_TRACKING = "-A INPUT -m conntrack --ctstate NEW -j ACCEPT"
_BLOCKING = "-A FORWARD -p udp --dport 6000 -j DROP"
_DEFAULTS = {"fault": "from: a, to: s1, loss: 5%", "prefix": "239.1.1.", "rate": 15, "size": 4000}

CASES = {
    "lost fragments": ({}, True),
    "IPv6": ({"prefix": "ff15::"}, True),
    "blocked stream": ({"rules": [_TRACKING, _BLOCKING]}, True),
    "cluster": ({"bulky": _RING}, True),
    "cluster with slight loss": ({"bulky": _RING, "fault": "from: a, to: s1, loss: 0.1%"}, False),
    "low rate": ({"rate": 2}, False),
    "no tracking": ({"rules": ["-A FORWARD -p tcp -j DROP"]}, False),
    "slight loss": ({"fault": "from: a, to: s1, loss: 0.1%"}, False),
    "outage": ({"fault": "from: a, to: s1, loss: 100%"}, False),
    "loss after the bridge": ({"fault": "from: s2, to: b, loss: 5%"}, False),
    "unfragmented feed": ({"size": 1000}, False),
}
"""The changes to the default scenario, and whether a real bridge then drops the feed."""


def scenario(changes, *, is_real=False):
    """Return a scenario whose bridge is a ``forward_firewall``, or else a host that uses br_netfilter."""
    values = _DEFAULTS | changes
    values["bulky"] = changes.get("bulky", _STREAM).format(**values)
    tool, rules = "ip6tables" if ":" in values["prefix"] else "iptables", changes.get("rules", [_TRACKING])
    switches = "switches: {s: {count: 4, profile: unmanaged}}"
    if is_real:
        commands = [
            "ip link add name br0 type bridge mcast_snooping 0",
            *(f"ip link set e{number} master br0 up" for number in range(1, 5)),
            "ip link set br0 up",
            f"sysctl -w net.bridge.bridge-nf-call-{tool}=1",
            *(f"{tool} {rule}" for rule in rules),
        ]
        nics = ", ".join(f"e{number}: {{on: s{number}}}" for number in range(1, 5))
        host = f"host: {{nics: {{{nics}}}, linux: {{managed: off, commands: {commands}}}}}"
        network = f"{{{switches}, nodes: {{{_NODES}, {host}}}}}"
    else:
        bridge = f"bridges: {{br0: {{snooping: off, forward_firewall: {{{tool}: {rules}}}}}}}"
        links = "links: [[s1, br0], [s2, br0], [s3, br0], [s4, br0]]"
        network = f"{{{switches}, {bridge}, {links}, nodes: {{{_NODES}}}}}"
    return _SCENARIO.format(network=network, **values)

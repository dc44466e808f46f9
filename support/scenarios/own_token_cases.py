"""Firewalls that admit a node's peer, and whether corosync 3.1.7 forms a ring of one behind them."""

import json

_PEER = ("-A INPUT -s 10.77.0.2 -j ACCEPT", "-A OUTPUT -d 10.77.0.2 -j ACCEPT")
_REPLIES = "-A INPUT -m conntrack --ctstate ESTABLISHED -j ACCEPT"
_DROP = "-A INPUT -p udp --dport 5405 -j DROP"
FIREWALLS = {
    "peer-only": ((_DROP,), {"knet"}),
    "loopback-accepted": (("-A INPUT -i lo -j ACCEPT", _DROP), {"udp", "udpu", "knet"}),
    "ethernet-dropped": (("-A INPUT -i eth0 -p udp -j DROP",), {"udp", "udpu", "knet"}),
    "output-dropped": (("-A OUTPUT -o lo -p udp -j DROP",), {"knet"}),
    "replies-accepted": ((_REPLIES, _DROP), {"knet"}),
    "token-accepted": (("-A INPUT -p udp --sport 5404:5405 -j ACCEPT", _DROP), {"udp", "knet"}),
    "token-as-reply": ((_REPLIES, "-A INPUT -p udp --sport 5404:5405 -j DROP"), {"udpu", "knet"}),
}
"""The rules, of which the last drops packets, and the transports with which the survivor forms a ring."""


def scenario_text(firewall, transport, tool="native"):
    """Return a scenario that expects a ring of two, and a ring of one after the peer has crashed."""
    rules = json.dumps([*_PEER, *FIREWALLS[firewall][0]])
    return f"""\
scenario: The survivor of two nodes carries on
source: corosync pull request 685
duration: 14s
network:
  switches: {{sw1: {{profile: class-d}}}}
  nodes: {{n1: {{on: sw1, firewall: {{iptables: {rules}}}}}, n2: {{on: sw1}}}}
traffic:
  ring: {{corosync: all, transport: {transport}, token: 1s, two_node: on, tool: {tool}}}
timeline: [{{at: 7s, crash: n2}}]
expect:
  - {{cluster: ring, at: 6s, ring: whole}}
  - {{cluster: ring, at: 13s, ring: whole}}
"""

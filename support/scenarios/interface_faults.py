"""Scenarios with interface and address steps, and the results that Linux and corosync 3.1.7 give."""

STREAMS = """\
scenario: A node loses its interface or its addresses
duration: 50s
speed: 10
network:
  switches:
    sw1: {{profile: class-b, querier: {{query_interval: 4s, max_response: 2s}}, membership_interval: 10s}}
  nodes: {{n: {{count: 2, on: sw1}}}}
traffic:
  ipv4: {{group: 239.1.1.1, senders: all, receivers: all, rate: 2/s}}
  ipv6: {{group: "ff15::1", senders: all, receivers: all, rate: 2/s}}
  mesh: {{mesh: all, group: 239.1.1.2, interval: 1s}}
timeline: [{{at: 5.2s, {fault}: n2}}, {{at: 30.2s, {repair}: n2}}]
expect:
  - {{deliver: ipv4, senders: n1, from: 6s, until: 30s, result: all}}
  - {{deliver: ipv4, senders: n2, result: all}}
  - {{deliver: ipv6, from: 6s, until: 30s, result: all}}
  - {{deliver: mesh, by: unicast, senders: n1, from: 6s, until: 30s, result: all}}
  - {{deliver: mesh, by: unicast, senders: n2, from: 6s, until: 30s, result: all}}
  - {{deliver: ipv4, from: 36s, result: all}}
  - {{deliver: ipv6, from: 36s, result: all}}
  - {{deliver: mesh, by: unicast, from: 36s, result: all}}
"""
STREAM_CASES = [
    ("interface_down", "interface_up", [False, False, False, False, False, True, True, True]),
    ("remove_address", "add_address", [False, False, True, False, False, True, True, True]),
]
"""The two steps, and whether each expectation of ``STREAMS`` holds."""

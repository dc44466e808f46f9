"""Scenarios with partitions, which both the model and labs must pass."""

OVERLAPPING = """\
scenario: Overlapping partitions in a VLAN that spans two switches, with a bond
source: a test
speed: 10
duration: 24s
network:
  switches:
    sw1: {profile: class-c, vlans: {20: {querier: on}}}
    sw2: {profile: class-c, vlans: {20: {}}}
  links: [{between: [sw1, sw2], vlan: 20}]
  nodes:
    n1: {on: sw1, vlan: 20}
    n2: {vlan: 20, bond: {mode: active-backup, on: [sw1, sw2]}}
    n3: {on: sw2, vlan: 20}
traffic:
  large: {mesh: all, group: 239.192.3.20, interval: 1s, size: 4000, port: 7000}
  six: {mesh: all, group: "ff15::7", interval: 1s, size: 4000, port: 7010}
timeline:
  - {at: 0.5s, name: alone, partition: n1}
  - {at: 4.5s, partition: {from: n1, to: [n2, n3], protocol: udp, port: 7010}}
  - {at: 4.5s, partition: {between: [n2, n3], protocol: tcp}}
  - {at: 9.5s, heal: alone}
  - {at: 14.5s, partition: {between: [n1, n2, n3]}}
  - {at: 19.5s, heal: all}
expect:
  - {deliver: large, from: 2s, until: 8s, result: &alone {matrix: {n1: [], n2: n3, n3: n2}}}
  - {deliver: large, by: unicast, from: 2s, until: 8s, result: *alone}
  - {deliver: six, from: 2s, until: 8s, result: *alone}
  - {deliver: large, from: 11s, until: 13s, result: all}
  - {deliver: six, from: 11s, until: 13s, result: {matrix: {n1: [], n2: [n1, n3], n3: [n1, n2]}}}
  - {deliver: six, by: unicast, from: 11s, until: 13s, result: all}
  - {deliver: large, from: 16s, until: 18s, result: none}
  - {deliver: large, from: 21s, result: all}
  - {deliver: six, by: unicast, from: 21s, result: all}
"""

ROUTED = """\
scenario: Partitions across a router, and from the router itself
source: a test
speed: 10
duration: 14s
network:
  switches: {sw: {count: 2, profile: class-b, snooping: off}}
  routers:
    r1: {nics: {eth0: {on: sw1}, eth1: {on: sw2}}, routes: on}
  nodes: {n1: {on: sw1}, n2: {on: sw1}, n3: {on: sw2}}
traffic:
  ping: {mesh: [n1, n2, n3], group: 239.192.3.20, interval: 1s, ttl: 4}
timeline:
  - {at: 0.5s, partition: {between: [n1, n3]}}
  - {at: 6.5s, heal: {between: [n3, n1]}}
  - {at: 6.5s, partition: {between: [n2, r1]}}
expect:
  - {deliver: ping, from: 2s, until: 5s, result: &bridge {matrix: {n1: n2, n2: [n1, n3], n3: n2}}}
  - {deliver: ping, by: unicast, from: 2s, until: 5s, result: *bridge}
  - {deliver: ping, from: 8s, result: &no-gateway {matrix: {n1: [n2, n3], n2: n1, n3: n1}}}
  - {deliver: ping, by: unicast, from: 8s, result: *no-gateway}
"""

QUERIER_ACROSS = """\
scenario: A querier keeps the memberships of the nodes that it is partitioned from
source: a test
speed: 100
duration: 300s
network:
  switches: {sw1: {profile: juniper-ex}}
  routers: {r1: {on: sw1, querier: on}}
  nodes: {n: {count: 2, on: sw1}}
traffic:
  totem: {group: 239.192.3.20, senders: n, receivers: n, rate: 1/s}
timeline:
  - {at: 1s, partition: r1}
expect:
  - {deliver: totem, result: all}
"""

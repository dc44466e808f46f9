# yaml-language-server: $schema=../../schema/scenario.schema.json
scenario: Only one of two switches snoops, and there is no querier
source:
  - "Cisco document 68131: why a snooping switch does not forward multicast to members across its trunk"
  - "RFC 4541 section 2.1.1: reports are forwarded only to router ports"
symptom:
  - multicast works for a few minutes, then stops on all nodes
  - the cluster splits into parts that cannot exchange multicast
about: >-
  Switch sw1 snoops, while sw2 floods all multicast, including reports. If the trunk is up when the nodes join, the
  cluster works until the memberships on sw1 expire, which isolates the nodes on sw1. If the trunk comes up later, sw1
  never learns about the members on sw2, so multicast crosses the trunk in only one direction. Switches that flood
  unregistered groups are not affected.
speed: 100
duration: 300s
network:
  switches:
    sw1: {profile: juniper-ex}
    sw2: {profile: juniper-ex, snooping: off}
  links:
    - {between: [sw1, sw2]}
  nodes:
    n: {count: 4, on: [sw1, sw2]}   # n1 and n3 on sw1, n2 and n4 on sw2
traffic:
  totem: {group: 239.192.3.20, rate: 1/s}
variants:
  trunk-from-the-start:
    role: fault
    about: The trunk is up from the start. After about 260 s, only the nodes on sw2 still receive multicast.
    expect:
      - {deliver: totem, until: 250s, result: all}
      - {deliver: totem, from: 278s, result: {matrix: {n1: none, n2: n4, n3: none, n4: n2}}}
  trunk-plugged-later:
    role: fault
    about: The trunk comes up at 30 s, after the joins, so multicast flows from sw2 to sw1 but not from sw1 to sw2.
    network: {links: [{between: [sw1, sw2], state: down}]}
    timeline:
      - {at: 30s, name: plugged, link_up: [sw1, sw2]}
    expect:
      - {deliver: totem, after: plugged + 5s, until: 250s, result: {matrix: {n1: n3, n2: all, n3: n1, n4: all}},
         why: Multicast crosses the trunk only from sw2 to sw1.}
      - {deliver: totem, from: 278s, result: {matrix: {n1: none, n2: n4, n3: none, n4: n2}}}
  querier:
    fixes: trunk-plugged-later
    about: Switch sw1 sends a query every 125 s and whenever a port comes up, so multicast works within 15 s.
    network: {switches: {sw1: {querier: on}}}
    expect:
      - {heals: totem, after: plugged, within: 15s}
  snooping-on-neither:
    role: fix
    about: Snooping is disabled on both switches, so multicast is flooded and reaches every node.
    network: {switches: {sw1: {snooping: off}}}
    expect:
      - {deliver: totem, result: all}

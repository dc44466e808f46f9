# yaml-language-server: $schema=../../schema/scenario.schema.json
scenario: The querier on a Cisco SG300 waits 60 s before it sends its first query
source:
  - "Cisco, Switches Emulators, SG200 and SG300: multicast forwarding (the querier waits for 60 s)"
  - "RFC 4541 sections 2.1.1 and 2.1.2"
symptom:
  - the cluster splits into parts that cannot exchange multicast
  - multicast stops temporarily and recovers without intervention
about: >-
  No queries are sent for the first 60 s after the two switches start. Each switch learns only its local members, so the
  group is registered and is not forwarded across the trunk until the first query. A cluster that boots at the same time
  as its switches, for example after a power cut, splits in two and merges a minute later.
speed: 100
duration: 120s
network:
  switches:
    sw1: {profile: cisco-sg300, snooping: on}
    sw2: {profile: cisco-sg300, snooping: on}
  nodes: {n: {count: 4, on: [sw1, sw2]}}
  links: chain
traffic:
  totem: {group: 239.192.3.20, senders: n, receivers: n, rate: 2/s}
expect:
  - {deliver: totem, senders: n1, to: n3, result: all}
  - {deliver: totem, senders: n2, to: n4, result: all}
variants:
  switch-queries:
    role: fault
    about: Switch sw1 is the querier, so the nodes on different switches cannot exchange multicast for the first minute.
    network: {switches: {sw1: {querier: on}}}
    expect:
      - {deliver: totem, senders: [n1, n3], to: [n2, n4], until: 42s, result: none}
      - {deliver: totem, senders: [n2, n4], to: [n1, n3], until: 42s, result: none}
      - {deliver: totem, from: 75s, result: all}
  router-queries:
    fixes: switch-queries
    about: A router sends a query as soon as it starts, so all nodes receive multicast within 12 s.
    network: {switches: {sw1: {querier: null}}, routers: {r1: {on: sw1}}}
    expect:
      - {deliver: totem, from: 12s, result: all}

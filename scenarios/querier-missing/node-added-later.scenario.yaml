# yaml-language-server: $schema=../../schema/scenario.schema.json
scenario: A newly added node receives multicast, but the existing nodes do not
source:
  - "RFC 2236 section 8.4: a membership expires after 260 s without a report"
  - "RFC 2236 section 3: a host sends unsolicited reports when it joins, and afterwards only answers queries"
symptom: some hosts receive no multicast while the others are unaffected
about: >-
  Three nodes have been running for five minutes on a switch without a querier, so their memberships have expired. A
  fourth node then starts and sends a report. It receives the other nodes' multicast, so they appear healthy from its
  point of view, but none of them receives its traffic.
speed: 100
duration: 340s
network:
  switches: {sw1: {profile: juniper-ex}}
  nodes:
    n: {count: 3, on: sw1}
    new: {on: sw1, starts: 300s}
traffic:
  totem: {group: 239.192.3.20, rate: 1/s}
expect:
  - {deliver: totem, until: 240s, result: all}
variants:
  as-shipped:
    role: fault
    about: The switch has no querier by default, so only the new node receives multicast after it starts at 300 s.
    expect:
      - {deliver: totem, from: 300s, result: {matrix: {n1: new, n2: new, n3: new, new: none}}}
  switch-queries:
    role: fix
    about: The querier is enabled on the switch, and all four nodes receive each other's multicast.
    network: {switches: {sw1: {querier: on}}}
    expect:
      - {deliver: totem, result: all}
      - {silence: totem, at_most: 1s}

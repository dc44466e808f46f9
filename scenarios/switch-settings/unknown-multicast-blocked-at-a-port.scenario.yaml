# yaml-language-server: $schema=../../schema/scenario.schema.json
scenario: A port that filters unregistered multicast stops receiving when the memberships expire
source:
  - "Cisco Small Business 300 Series administration guide, Unregistered Multicast: each port forwards or filters it"
symptom: some hosts receive no multicast while the others are unaffected
about: >-
  The network has no querier, so all memberships expire after 260 s. The switch then floods the group as unregistered
  multicast, which hides the problem from most nodes. However, the port of n3 is configured to filter unregistered
  multicast, so n3 stops receiving the group.
speed: 100
duration: 330s
network:
  switches:
    sw1: {profile: cisco-sg300, snooping: on, no_unregistered_ports: n3}
  nodes:
    n: {count: 4, on: sw1}
traffic:
  totem: {group: 239.192.3.20, rate: 1/s}
expect:
  - {deliver: totem, to: [n1, n2, n4], result: {loss: {at_most: 1%}},
     why: The first member to expire may lose a datagram.}
variants:
  filtered-at-one-port:
    role: fault
    about: The port of n3 filters unregistered multicast, so n3 stops receiving after about 260 s.
    expect:
      - {stops: totem, to: n3, between: [255s, 275s]}
  forwarded-everywhere:
    role: fix
    about: All ports forward unregistered multicast, so n3 keeps receiving after the memberships expire.
    network: {switches: {sw1: {no_unregistered_ports: []}}}
    expect:
      - {deliver: totem, to: n3, result: {loss: {at_most: 1%}}}
  switch-queries:
    role: fix
    about: The querier is enabled on the switch, so the group stays registered and the filter never applies.
    network: {switches: {sw1: {querier: {start_delay: 0}}}}
    expect:
      - {deliver: totem, to: n3, result: all}

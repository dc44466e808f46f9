# yaml-language-server: $schema=../../schema/scenario.schema.json
scenario: A new node is missing from the switch's static group entries
source:
  - "HP MSR2003 configuration guide, page 20: static member ports never age out and do not answer queries"
  - "Cisco document 68131: static entries are one alternative to a querier"
symptom: some hosts receive no multicast while the others are unaffected
about: >-
  The network has no querier. The ports of the three original nodes were configured as static members of the cluster's
  group, so those nodes work indefinitely. A fourth node was added later without a static entry. Its initial report
  creates a dynamic membership, and it receives multicast only until that membership expires.
speed: 100
duration: 330s
network:
  switches:
    sw1: {profile: juniper-ex, static_groups: {239.192.3.20: [n1, n2, n3]}}
  nodes:
    n: {count: 4, on: sw1}
traffic:
  totem: {group: 239.192.3.20, rate: 1/s}
expect:
  - {deliver: totem, to: [n1, n2, n3], result: all}
variants:
  one-forgotten:
    role: fault
    about: Node n4 has no static entry and stops receiving multicast after about 260 s.
    expect:
      - {stops: totem, to: n4, between: [255s, 275s]}
      - {switch: sw1, at: 320s, groups: {239.192.3.20: [n1, n2, n3]}}
  all-entered:
    role: fix
    about: All four ports have static entries, so n4 keeps receiving multicast.
    network: {switches: {sw1: {static_groups: {239.192.3.20: n}}}}
    expect:
      - {deliver: totem, to: n4, result: all}
  switch-queries:
    role: fix
    about: The querier is enabled on the switch, so the dynamic membership of n4 is refreshed.
    network: {switches: {sw1: {querier: on}}}
    expect:
      - {deliver: totem, to: n4, result: all}

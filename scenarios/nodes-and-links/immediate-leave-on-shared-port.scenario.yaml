# yaml-language-server: $schema=../../schema/scenario.schema.json
scenario: Immediate leave on a shared port cuts off the remaining member
source:
  - "HP, 5400R IGMP chapter (KB.15.15), pages 28 and 29: fast leave is intended for ports with a single host"
  - "Juniper, EX2500 configuration guide, page 86"
symptom: some hosts receive no multicast while the others are unaffected
about: >-
  Nodes n1 and n2 share one port of sw1 through a hypervisor's bridge that does not snoop. With immediate leave, sw1
  prunes the port as soon as n1 leaves the group, and n2 receives nothing until the next general query, at 31 s. Without
  immediate leave, sw1 first sends a group-specific query, which n2 answers.
speed: 10
duration: 32s
network:
  switches:
    sw1: {profile: juniper-ex, querier: {version: 3}}
  bridges:
    vmbr0: {snooping: off}
  links:
    - [sw1, vmbr0]
  nodes:
    n: {count: 2, on: vmbr0}
    other: {on: sw1}
traffic:
  totem: {group: 239.192.3.20, senders: other, rate: 2/s}
timeline:
  - {at: 15s, name: left, leave: {node: n1, stream: totem}}
expect:
  - {deliver: totem, until: left, result: all}
variants:
  immediate-leave:
    role: fault
    about: Immediate leave is enabled, so n2 loses multicast when n1 leaves the group.
    network: {switches: {sw1: {fast_leave: on}}}
    expect:
      - {deliver: totem, to: n2, after: left + 1s, until: 28s, result: none}
  as-shipped:
    role: fix
    about: Immediate leave is disabled, which is the default, and n2 receives multicast without interruption.
    expect:
      - {deliver: totem, to: n2, result: all}

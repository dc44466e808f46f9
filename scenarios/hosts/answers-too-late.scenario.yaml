# yaml-language-server: $schema=../../schema/scenario.schema.json
scenario: A host answers a group-specific query too late, and the switch prunes its port
source:
  - "RFC 2236 section 3: a group is removed if no report arrives within the last member query time"
  - "RFC 9776 section 8.8: the last member query interval is 1 s, and the query is sent twice"
symptom: some hosts receive no multicast while the others are unaffected
about: >-
  The hosts `n1` and `slow` share a switch port. When `n1` leaves the group, the switch sends group-specific queries and
  waits two seconds for a report. `slow` answers twelve seconds later than allowed, so the switch prunes the port until
  the report arrives. Its late answers to general queries do no harm, because a membership lasts for more than two query
  intervals.
speed: 10
duration: 42s
network:
  switches:
    sw1: {profile: juniper-ex, querier: {version: 3, startup_count: 1}}
  bridges:
    vmbr0: {snooping: off}
  links:
    - [sw1, vmbr0]
  nodes:
    n1: {on: vmbr0}
    slow: {on: vmbr0, host: {}}
    other: {on: sw1}
traffic:
  totem: {group: 239.192.3.20, senders: other, rate: 2/s}
timeline:
  - {at: 24s, name: left, leave: {node: n1, stream: totem}}
expect:
  - {deliver: totem, to: slow, until: left, result: all}
variants:
  twelve-seconds-late:
    role: fault
    about: The remaining host delays its reports by 12 s and loses multicast for up to 14 s after n1 leaves.
    network: {nodes: {slow: {host: {extra_delay: 12s}}}}
    expect:
      - {deliver: totem, to: slow, after: left + 3s, until: left + 11s, result: none}
      - {heals: totem, to: slow, after: left, within: 14s}
  in-time:
    role: fix
    about: The remaining host answers in time, so the switch keeps the port and no datagrams are lost.
    expect:
      - {deliver: totem, to: slow, result: all}

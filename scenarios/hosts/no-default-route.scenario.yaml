# yaml-language-server: $schema=../../schema/scenario.schema.json
scenario: A host without a default route cannot join or send to a group
source:
  - "ip(7), IP_ADD_MEMBERSHIP: if no interface is specified, the system chooses one"
  - "Linux, net/ipv4/igmp.c, ip_mc_find_dev: the choice is a route lookup for the group"
symptom: some hosts receive no multicast while the others are unaffected
about: >-
  A host on an isolated network often has no gateway. If a program names no interface, the kernel looks up a route for
  the group and finds none. The join fails with "No such device", and sending fails with "Network is unreachable".
speed: 10
duration: 20s
network:
  switches:
    sw1: {profile: class-c, querier: on}
  nodes:
    n: {count: 2, on: sw1}
    isolated: {on: sw1, default_route: none}
traffic:
  beacon: {group: 239.192.3.20}
expect:
  - {deliver: beacon, senders: n, to: n, result: all}
variants:
  no-route:
    role: fault
    about: The isolated host does not receive the group, although its link is up.
    expect:
      - {deliver: beacon, to: isolated, result: none}
  default-route-added:
    role: fix
    about: The host has a default route. A route for 224.0.0.0/4 has the same effect.
    network: {nodes: {isolated: {default_route: null}}}
    expect:
      - {deliver: beacon, result: all}

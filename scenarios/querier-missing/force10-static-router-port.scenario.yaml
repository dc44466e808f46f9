# yaml-language-server: $schema=../../schema/scenario.schema.json
scenario: A static router port disables the querier on a Dell Force10
source:
  - "Dell, Force10 and OS9 configuration guides: the querier does not start if a static multicast router port is
    configured"
symptom: multicast works for a few minutes, then stops on all nodes
about: >-
  The switch has its querier enabled, but it also has a static router port that leads to a router that sends no queries.
  The switch assumes that the router is the querier and does not start its own, so the memberships expire 260 s after
  the last report.
speed: 100
duration: 320s
network:
  switches:
    sw1: {profile: dell-force10, snooping: on, unregistered: drop, membership_interval: 260s, querier: on}
  routers:
    r1: {on: sw1, querier: off}
  nodes:
    n: {count: 4, on: sw1}
traffic:
  totem: {group: 239.192.3.20, rate: 1/s}
variants:
  static-router-port:
    role: fault
    about: A static router port is configured, so the switch sends no queries and multicast stops after about 260 s.
    network: {switches: {sw1: {router_ports: r1}}}
    expect:
      - {deliver: totem, until: 240s, result: all}
      - {deliver: totem, from: 275s, result: none}
      - {switch: sw1, at: 310s, groups: {239.192.3.20: none}, querier: none}
  no-static-router-port:
    role: fix
    about: Without the static router port, the switch acts as the querier and multicast keeps working.
    expect:
      - {deliver: totem, result: all}
      - {switch: sw1, at: 310s, querier: 10.77.254.1}

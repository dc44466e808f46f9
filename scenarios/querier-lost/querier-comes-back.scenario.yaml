# yaml-language-server: $schema=../../schema/scenario.schema.json
scenario: Multicast stops after the querier fails and recovers when it returns
source:
  - "Proxmox forum, thread 23795"
  - "RFC 9776 section 8.6: a querier begins with startup queries"
symptom: multicast works for a few minutes, then stops on all nodes
about: >-
  A router is the only querier, and it fails at 60 s. By 301 s, all memberships on the switch have expired. When the
  router returns, its first query restores multicast as soon as the hosts answer, which is within the max response time
  of 10 s. Switches that flood unregistered groups are not affected.
speed: 100
duration: 360s
network:
  switches:
    sw1: {profile: juniper-ex}
  routers:
    r1: {on: sw1}
  nodes:
    n: {count: 4, on: sw1}
traffic:
  totem: {group: 239.192.3.20, rate: 1/s}
timeline:
  - {at: 60s, name: dies, stop_querier: r1}
variants:
  for-ever:
    role: fault
    about: The router never returns, so multicast stops between 276 s and 305 s and does not recover.
    expect:
      - {stops: totem, between: [276s, 305s]}
      - {switch: sw1, at: 320s, groups: {239.192.3.20: none}, router_ports: none, querier: none}
  comes-back:
    role: fix
    about: The router returns at 320 s, and multicast recovers within 15 s.
    timeline:
      - {at: 320s, name: returns, start_querier: r1}
    expect:
      - {stops: totem, between: [276s, 305s], until: returns}
      - {heals: totem, after: returns, within: 15s}

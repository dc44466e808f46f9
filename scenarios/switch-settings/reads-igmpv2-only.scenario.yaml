# yaml-language-server: $schema=../../schema/scenario.schema.json
scenario: A switch that snoops only on IGMPv2 ignores the hosts' IGMPv3 reports
source:
  - "3Com, 4500G configuration guide, IGMP snooping, page 1-7: version 2, the default, floods IGMPv3 messages
    unprocessed"
  - "RFC 4541 section 2.1.1 (3): messages of unknown types are flooded"
symptom: multicast never works, but unicast does
about: >-
  A router sends IGMPv3 queries, so all hosts send IGMPv3 reports. The switch snoops only on IGMPv2 and earlier, so it
  floods these reports without learning any members. It is also configured to drop unregistered groups (`drop-unknown`),
  so no host receives multicast.
speed: 50
duration: 300s
network:
  switches:
    sw1: {profile: comware-5, snooping: on, unregistered: router-ports}
  routers:
    r1: {on: sw1, querier: {version: 3}}
  nodes:
    n: {count: 3, on: sw1}
traffic:
  totem: {group: 239.192.3.20, rate: 1/s}
variants:
  asked-in-igmpv3:
    role: fault
    about: The router sends IGMPv3 queries, so the switch learns no members and delivers no multicast.
    expect:
      - {deliver: totem, result: none}
      - {switch: sw1, at: 200s, groups: {239.192.3.20: none}, router_ports: none}
  asked-in-igmpv2:
    role: fix
    about: The router sends IGMPv2 queries. The hosts answer in the same version, so the switch learns the members.
    network: {routers: {r1: {querier: {version: 2}}}}
    expect:
      - {deliver: totem, result: all}
  hosts-speak-igmpv2:
    role: fix
    about: With `net.ipv4.conf.all.force_igmp_version=2` on every host, the switch learns the members.
    network: {nodes: {n: {igmp_version: 2}}}
    expect:
      - {deliver: totem, result: all}
  snooping-version-3:
    role: fix
    about: After `igmp-snooping version 3`, the switch processes IGMPv3 reports and forwards the group.
    network: {switches: {sw1: {newest_version: 3}}}
    expect:
      - {deliver: totem, result: all}

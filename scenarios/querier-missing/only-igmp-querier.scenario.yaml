# yaml-language-server: $schema=../../schema/scenario.schema.json
scenario: IPv6 multicast stops because the network has an IGMP querier but no MLD querier
source:
  - "RFC 4541 section 3: MLD snooping is independent of IGMP snooping, and only ff02::1 is exempt from it"
  - "RFC 9777 section 9.4: without queries, a listener expires after the multicast address listening interval"
symptom: multicast works for a few minutes, then stops on all nodes
about: >-
  Both IGMP and MLD snooping are enabled, but a querier was configured only for IGMP. The IPv6 memberships are never
  refreshed and expire after 260 s, while the same cluster keeps working over IPv4.
speed: 100
duration: 300s
network:
  switches:
    sw1: {profile: class-c, querier: on, mld: {snooping: on, floods_link_groups: off}}
  nodes: {n: {count: 4, on: sw1}, guest: {on: sw1}}
traffic:
  ipv4: {group: 239.192.3.20, senders: [n1, n4], receivers: n, rate: 1/s}
  ipv6: {group: ff15::3dc, senders: [n1, n4], receivers: n, rate: 1/s}
  link: {group: ff02::3dc, senders: n1, receivers: n, rate: 1/s}
expect:
  - {deliver: ipv4, result: all}
  - {deliver: ipv6, until: 250s, result: all}
  - {deliver: link, until: 250s, result: all}
variants:
  as-configured:
    role: fault
    about: There is no MLD querier, so IPv6 multicast stops after about 260 s, even for link-local groups.
    expect:
      - {stops: ipv6, between: [255s, 275s]}
      - stops: link
        between: [255s, 275s]
        why: ff02::1 is the only link-local group that is never pruned, so neighbour discovery stops too.
      - {load: non-members, stream: ipv6, at_most: 0%}
      - {switch: sw1, at: 200s, groups: {"ff15::3dc": n, "ff02::3dc": n}, mld_querier: none}
      - {switch: sw1, at: 290s, groups: {"ff15::3dc": none, 239.192.3.20: n}, querier: 10.77.254.1}
  mld-querier:
    role: fix
    about: The switch also sends MLD queries, from its MAC-derived link-local address, and IPv6 keeps working.
    network: {switches: {sw1: {mld: {querier: on}}}}
    expect:
      - {deliver: ipv6, result: all}
      - {deliver: link, result: all}
      - {load: non-members, stream: ipv6, at_most: 0%}
      - {switch: sw1, at: 290s, groups: {"ff15::3dc": n}, mld_querier: "fe80::5c:ff:fe00:1"}
  router-queries:
    role: fix
    about: A router on the network sends MLD queries, and IPv6 multicast keeps working.
    network: {routers: {r1: {on: sw1, querier: off, mld_querier: on}}}
    expect:
      - {deliver: ipv6, result: all}
      - {deliver: link, result: all}
      - {switch: sw1, at: 290s, groups: {"ff15::3dc": n}, mld_router_ports: r1, router_ports: none}
  mld-snooping-off:
    role: fix
    about: Disabling MLD snooping restores delivery, but floods all IPv6 multicast to every port.
    network: {switches: {sw1: {mld: {snooping: off}}}}
    expect:
      - {deliver: ipv6, result: all}
      - {deliver: link, result: all}
      - {load: non-members, stream: ipv6, at_least: 100%}

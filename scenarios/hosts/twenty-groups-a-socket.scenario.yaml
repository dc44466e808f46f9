# yaml-language-server: $schema=../../schema/scenario.schema.json
scenario: A program joins 24 groups on one socket but receives only the first 20
source:
  - "hhromic/libe131 issue 6: joining a 21st group on one socket fails"
  - "troglobit/smcroute issue 46 and pali/igmpproxy issue 30: No buffer space available, until the sysctl is raised"
  - "Linux, net/ipv4/igmp.c, __ip_mc_join_group: a socket can join at most igmp_max_memberships groups"
symptom: some hosts receive no multicast while the others are unaffected
about: >-
  A media player joins all of its channels on one socket, but by default Linux limits a socket to 20 groups. The last
  four joins fail with ENOBUFS, which the program does not report, so the switch never receives reports for those
  groups. Node n2 uses a separate socket for each channel and receives all of them.
speed: 100
duration: 60s
network:
  switches:
    sw1: {profile: class-c, querier: on}
  nodes:
    n: {count: 2, on: sw1}
    player: {on: sw1, igmp_max_memberships: 20}
traffic:
  channels: {groups: 239.1.1.1-239.1.1.24, senders: n1, receivers: [n2, player], rate: 1/s}
expect:
  - {deliver: channels, to: n2, result: all}
variants:
  as-shipped:
    role: fault
    about: With the default limit of 20 memberships per socket, the player does not receive the last four channels.
    expect:
      - {deliver: channels, to: player, groups: 239.1.1.1-239.1.1.20, result: all}
      - {deliver: channels, to: player, groups: 239.1.1.21-239.1.1.24, result: none}
      - {switch: sw1, at: 50s, groups: {239.1.1.20: [n2, player], 239.1.1.21: n2}}
  higher-limit:
    role: fix
    about: After `sysctl net.ipv4.igmp_max_memberships=100`, the player receives all 24 channels.
    network: {nodes: {player: {igmp_max_memberships: 100}}}
    expect:
      - {deliver: channels, to: player, result: all}

# yaml-language-server: $schema=../../schema/scenario.schema.json
scenario: Members on two Catalyst switches without a querier cannot exchange multicast
source:
  - "Cisco document 68131, Multicast Does Not Work in the Same VLAN in Catalyst Switches"
  - "Red Hat article 216463: nodes boot without quorum, or in two halves"
symptom: the cluster splits into parts that cannot exchange multicast
about: >-
  Each switch learns its local members and forwards the group only to them. Without a router port, neither switch
  forwards reports to the other, so the cluster is split in two from the start. The three fixes are taken from Cisco
  document 68131.
speed: 100
duration: 120s
network:
  switches:
    sw1: {profile: cisco-catalyst}
    sw2: {profile: cisco-catalyst}
  links: chain
  nodes:
    n: {count: 4, on: [sw1, sw2]}   # n1 and n3 on sw1, n2 and n4 on sw2
    guest: {on: sw2}
traffic:
  totem: {group: 239.192.3.20, receivers: n, senders: n, rate: 1/s}
variants:
  as-shipped:
    role: fault
    about: With the factory defaults, there is no querier and multicast never crosses the trunk.
    expect:
      - {deliver: totem, result: {matrix: {n1: n3, n2: n4, n3: n1, n4: n2}}}
      - {switch: sw1, at: 100s, groups: {239.192.3.20: [n1, n3]}, router_ports: none}
  one-querier:
    role: fix
    about: With `ip igmp snooping querier` on sw1 only, sw2 learns the trunk as a router port and multicast works.
    network: {switches: {sw1: {querier: on}}}
    expect:
      - {deliver: totem, from: 15s, result: all}
      - {load: non-members, from: 15s, at_most: 0%}
      - {switch: sw1, at: 100s, groups: {239.192.3.20: [n1, n3, sw2]}, router_ports: none, querier: 10.77.254.1}
      - {switch: sw2, at: 100s, groups: {239.192.3.20: [n2, n4]}, router_ports: sw1, querier: 10.77.254.1}
  static-router-ports:
    role: fix
    about: >-
      `ip igmp snooping vlan V mrouter interface` makes both ends of the trunk static router ports, so multicast crosses
      it. With this profile's unverified defaults, delivery lasts only until the memberships expire after 260 s.
    network: {switches: {sw1: {router_ports: sw2}, sw2: {router_ports: sw1}}}
    duration: 300s
    expect:
      - {deliver: totem, from: 15s, until: 240s, result: all}
      - {deliver: totem, from: 280s, result: none}
    accept:
      - code: profile-value
        subject: cisco-catalyst/membership_interval
        why: The variant shows that delivery ends when the memberships expire, whatever their lifetime is.
  no-ip-igmp-snooping:
    role: fix
    about: "`no ip igmp snooping` on both switches restores delivery, but floods multicast to every port."
    network: {switches: {sw1: {snooping: off}, sw2: {snooping: off}}}
    expect:
      - {deliver: totem, result: all}
      - {load: non-members, at_least: 100%}

# yaml-language-server: $schema=../../schema/scenario.schema.json
scenario: A leftover IPTV filter blocks the cluster's group on one port
source:
  - "Cisco, Catalyst 3550 software configuration guide, page 11-20: reports for denied groups are dropped"
symptom: some hosts receive no multicast while the others are unaffected
about: >-
  The port of n3 was previously used for an IPTV subscriber and still has an IGMP profile that denies 239.192.0.0/16.
  The switch drops the node's reports for the cluster's group, so the port never becomes a member port. The multicast
  that n3 sends is still forwarded.
speed: 50
duration: 200s
network:
  switches:
    sw1: {profile: cisco-catalyst, querier: on}
  nodes:
    n: {count: 4, on: sw1}
traffic:
  omping: {mesh: n, group: 239.192.3.20, interval: 1s}
expect:
  - {deliver: omping, to: [n1, n2, n4], result: all}
  - {deliver: omping, by: unicast, result: all}
variants:
  group-refused:
    role: fault
    about: The IGMP filter is applied to the port of n3, so n3 receives no multicast.
    network: {switches: {sw1: {refused_groups: {239.192.0.0/16: n3}}}}
    expect:
      - {deliver: omping, to: n3, result: none}
      - {switch: sw1, at: 100s, groups: {239.192.3.20: [n1, n2, n4]}}
  filter-removed:
    fixes: group-refused
    about: "`no ip igmp filter` is entered on the interface at 20 s, and n3 recovers when it answers the next query."
    timeline:
      - {at: 20s, name: removed, set: {switch: sw1, refused_groups: {}}}
    expect:
      - {heals: omping, after: removed, within: 75s}

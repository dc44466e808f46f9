# yaml-language-server: $schema=../../schema/scenario.schema.json
scenario: The querier is configured, but its VLAN interface is down
source:
  - "Dell C9010 administrator guide, Configuring the Switch as Querier: the querier needs an address on the VLAN
    interface"
  - "Cisco document 68131: what a missing querier looks like on two switches"
symptom:
  - the cluster splits into parts that cannot exchange multicast
about: >-
  The snooping querier takes its source address from the VLAN interface (SVI). That interface is shut down and the
  switch has no other address, so it sends no queries. Switching does not need the SVI, so unicast works between all
  nodes.
speed: 50
duration: 40s
network:
  switches:
    alder:
      profile: cisco-catalyst
      vlans: {40: {querier: on, address: 10.77.40.1, svi: down}}
    birch:
      profile: cisco-catalyst
      vlans: [40]
  nodes:
    n: {count: 4, on: [alder, birch], vlan: 40}   # n1 and n3 on alder, n2 and n4 on birch
  links: chain
traffic:
  omping: {mesh: n, group: 239.192.3.20, interval: 1s}
expect:
  - {deliver: omping, by: unicast, result: all}
variants:
  svi-down:
    role: fault
    about: The SVI of VLAN 40 is shut down, so there is no querier and multicast does not cross the trunk.
    expect:
      - {deliver: omping, from: 15s, result: {matrix: {n1: n3, n2: n4, n3: n1, n4: n2}}}
      - {switch: birch.40, at: 30s, querier: none}
  svi-up:
    role: fix
    about: After `no shutdown` on the SVI, alder sends queries and multicast reaches all nodes.
    network: {switches: {alder: {vlans: {40: {svi: up}}}}}
    expect:
      - {deliver: omping, from: 15s, result: all}
      - {switch: birch.40, at: 30s, querier: 10.77.40.1}

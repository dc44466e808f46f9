# yaml-language-server: $schema=../../schema/scenario.schema.json
scenario: The two ends of a trunk have different native VLANs
source:
  - 'Cisco CCNP course notes, "Describing Issues with 802.1Q Native VLANs": a frame of one native VLAN arrives in the
    other'
symptom:
  - the cluster splits into parts that cannot exchange multicast
  - unicast is also lost between the same hosts
about: >-
  A trunk sends its native VLAN without a tag, and the far end puts untagged frames into its own native VLAN. If the two
  differ, the cluster's traffic misses the nodes on the other switch and leaks into a foreign VLAN instead.
speed: 50
duration: 40s
network:
  switches:
    alder:
      profile: cisco-catalyst
      vlans: {40: {querier: on}, 50: {}}
      ports:
        Gi1/0/48: {mode: trunk, native: 40}
    birch:
      profile: cisco-catalyst
      vlans: [40, 50]
      ports:
        Gi1/0/48: {mode: trunk, native: 50}
  nodes:
    n1: {on: alder, vlan: 40}
    n2: {on: birch, vlan: 40}
    office: {on: birch, vlan: 50}
  links:
    - ["alder:Gi1/0/48", "birch:Gi1/0/48"]
traffic:
  totem: {group: 239.192.3.20, senders: n1, receivers: [n2, office], rate: 1/s}
variants:
  mismatch:
    role: fault
    about: VLAN 40 of alder is joined to VLAN 50 of birch.
    expect:
      - {deliver: totem, to: n2, result: none}
      - {deliver: totem, to: office, from: 15s, result: all, why: The untagged frames arrive in VLAN 50.}
  same-native-vlan:
    role: fix
    about: With `switchport trunk native vlan 40` on birch, the traffic stays in VLAN 40.
    network: {switches: {birch: {ports: {Gi1/0/48: {native: 40}}}}}
    expect:
      - {deliver: totem, to: n2, from: 15s, result: all}
      - {deliver: totem, to: office, result: none}

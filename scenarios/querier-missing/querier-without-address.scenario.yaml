# yaml-language-server: $schema=../../schema/scenario.schema.json
scenario: The querier on a Catalyst sends no queries because the switch has no IP address
source:
  - "Cisco, Catalyst 2960-X, Configuring IGMP Snooping: the querier sends no queries if it has no source address"
  - "Cisco document 68131, Multicast Does Not Work in the Same VLAN in Catalyst Switches"
symptom: the cluster splits into parts that cannot exchange multicast
about: >-
  `ip igmp snooping querier` is configured, but the switch has no IP address to use as the source, so it sends no
  queries. Neither switch learns a router port, so neither the reports nor the cluster's traffic cross the trunk.
speed: 100
duration: 120s
topology: {use: two-switches, nodes: 4, profile: cisco-catalyst}
traffic:
  totem: {group: 239.192.3.20, rate: 1/s}
variants:
  no-address:
    role: fault
    about: The querier has no address, so each node receives multicast only from the node on the same switch.
    network: {switches: {sw: {querier: {address: 0.0.0.0}}}}
    expect:
      - {deliver: totem, result: {matrix: {n1: n3, n2: n4, n3: n1, n4: n2}}}
      - {switch: sw2, at: 100s, router_ports: none, querier: none}
  address-configured:
    role: fix
    about: After `ip igmp snooping querier address 10.77.254.9`, queries are sent and all nodes receive multicast.
    network: {switches: {sw: {querier: {address: 10.77.254.9}}}}
    expect:
      - {deliver: totem, from: 15s, result: all}

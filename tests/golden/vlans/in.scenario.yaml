# yaml-language-server: $schema=../../../schema/scenario.schema.json
scenario: Two switches with VLANs, a trunk, access links and a hypervisor's bridge
source: made up
network:
  switches:
    sw1:
      profile: juniper-ex
      querier: on                       # in all VLANs
      router_ports: [sw2, r1]           # r1 is in VLAN 10 only
      vlans:
        10: {}
        20: {querier: off, membership_interval: 100s}
        30: {querier: {address: 10.77.200.30}}
    sw2: {profile: cisco-catalyst, vlans: [20, 10], address: 10.77.201.1}
    leaf: {count: 2, profile: class-c, vlans: {10: {address: 10.77.202.1}, 40: {}}}
    plain: {profile: class-d}
  bridges:
    vmbr0: {}
    vmbr1: {vlans: [20], vlan_snooping: on}
  routers:
    r1: {on: sw1, vlan: 10}
  nodes:
    a: {count: 2, on: [sw1, sw2], vlan: 20}
    b: {on: "sw1:p9", vlan: 10}
    c: {on: [sw1.30]}
    d: {count: 2, on: leaf.40}
    e: {on: vmbr0}
    f: {on: vmbr1, vlan: 20}
  links:
    - [sw1, sw2]
    - {between: [sw2, vmbr0], vlan: 20}
    - {between: ["sw2:p7", vmbr1], vlans: [20]}
    - {between: [leaf1, leaf2], vlan: 40}
    - {between: [sw1.10, leaf1.10], mtu: 9000}
    - [plain, sw1.30]
traffic:
  totem: {group: 239.192.0.1, senders: [a1, b], rate: 1/s}
timeline:
  - {at: 1s, set: {switch: sw2, snooping: off}}
  - {at: 2s, set: {switch: sw1.20, router_ports: sw2}}
  - {at: 3s, stop_querier: sw1}
  - {at: 4s, start_querier: sw1.20}
  - {at: 5s, name: cut, link_down: [sw1, sw2]}
  - {at: 6s, link_up: "sw2:p2"}
  - {at: 7s, link_down: [sw1.10, sw2.10]}
  - {at: 8s, silence: {from: sw1, to: sw2}}
  - {at: 9s, silence: {between: [sw1.20, sw2.20]}}
  - {at: 10s, restart_switch: sw2}
expect:
  - {deliver: totem, to: a2, senders: a1, until: 1s, result: all}
  - {deliver: totem, to: a, senders: b, result: none}
  - {switch: sw2.20, at: 10s, groups: {239.192.0.1: [a2, sw1, vmbr0]}, router_ports: sw1, querier: none}
  - {switch: plain, at: 10s, router_ports: none}

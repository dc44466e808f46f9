# yaml-language-server: $schema=../../schema/scenario.schema.json
scenario: A querier in one VLAN stops a Linux bridge from flooding in all VLANs
source:
  - "kernelkit/infix issue 396: mcast_vlan_snooping is off by default and must be enabled on VLAN-aware bridges"
  - "Linux commit f4b7002a7076: this option selects whether snooping state is kept per VLAN or per bridge"
symptom: multicast works for a few minutes, then stops on all nodes
about: >-
  By default, a VLAN-aware Linux bridge keeps one querier state for all VLANs. The router sends queries in VLAN 10, so
  the bridge also stops flooding in VLAN 20. The cluster in VLAN 20 receives no queries, and its traffic is dropped once
  its memberships expire. The scenario models this by forwarding unregistered groups in VLAN 20 only to router ports.
speed: 100
duration: 300s
network:
  bridges:
    vmbr0: {emulated: on, vlans: [10, 20]}
  routers:
    r1: {on: vmbr0, vlan: 10}
  nodes:
    office: {count: 2, on: vmbr0, vlan: 10}
    n: {count: 3, on: vmbr0, vlan: 20}
traffic:
  ten: {group: 239.192.10.1, senders: office, receivers: office, rate: 1/s}
  totem: {group: 239.192.3.20, senders: n, receivers: n, rate: 1/s}
expect:
  - {deliver: ten, result: all}
variants:
  one-querier-for-all:
    role: fault
    about: The querier state is shared between the VLANs, and multicast in VLAN 20 stops after about 260 s.
    network: {bridges: {vmbr0: {vlans: {20: {unregistered: router-ports}}}}}
    expect:
      - {stops: totem, between: [255s, 275s]}
  each-vlan-by-itself:
    role: fix
    about: "`ip link set vmbr0 type bridge mcast_vlan_snooping 1` enables per-VLAN state, so VLAN 20 keeps flooding."
    expect:
      - {deliver: totem, result: all}
  asked-there-too:
    role: fix
    about: A second router sends queries in VLAN 20, so the cluster's memberships are refreshed.
    network:
      bridges: {vmbr0: {vlans: {20: {unregistered: router-ports}}}}
      routers: {r2: {on: vmbr0, vlan: 20}}
    expect:
      - {deliver: totem, result: all}

# yaml-language-server: $schema=../../schema/scenario.schema.json
scenario: A querier in one VLAN stops a Linux bridge from flooding in all VLANs
source:
  - "kernelkit/infix issue 396: mcast_vlan_snooping is off by default and must be enabled on VLAN-aware bridges"
  - "Linux commit f4b7002a7076: this option selects whether snooping state is kept per VLAN or per bridge"
symptom: multicast works for a few minutes, then stops on all nodes
about: >-
  By default, a VLAN-aware Linux bridge keeps one querier state for all VLANs. The router sends queries in VLAN 10, so
  the bridge also stops flooding in VLAN 20. The cluster in VLAN 20 receives no queries, and its traffic is dropped once
  its memberships expire.
speed: 100
duration: 360s
network:
  bridges:
    vmbr0: {vlans: [10, 20], vlan_snooping: off}
  routers:
    r1: {on: vmbr0, vlan: 10}
  nodes:
    office: {count: 2, on: vmbr0, vlan: 10}
    n: {count: 3, on: vmbr0, vlan: 20}
traffic:
  ten: {group: 239.192.10.1, senders: office, receivers: office, rate: 1/s}
  totem: {group: 239.192.3.20, senders: n, receivers: n, rate: 1/s}
variants:
  one-querier-for-all:
    role: fault
    about: The querier state is shared between the VLANs, and multicast in VLAN 20 stops after about 260 s.
    expect:
      - {deliver: ten, result: all}
      - {stops: totem, between: [255s, 300s]}
  querier-starts-later:
    role: fault
    about: >-
      The router's querier starts in a running network. The memberships in VLAN 20 have already expired, so multicast
      stops there as soon as the 10 s for answering the first query have passed.
    network: {routers: {r1: {querier: off}}}
    timeline:
      - {at: 320s, start_querier: r1}
    expect:
      - {stops: totem, between: [328s, 335s]}
  each-vlan-by-itself:
    role: fix
    about: "`ip link set vmbr0 type bridge mcast_vlan_snooping 1` enables per-VLAN state, so VLAN 20 keeps flooding."
    network: {bridges: {vmbr0: {vlan_snooping: on}}}
    expect:
      - {deliver: ten, result: all}
      - {deliver: totem, result: all}
  repaired-while-running:
    role: fix
    about: The same command restores multicast immediately if it is run during the outage.
    timeline:
      - {at: 320s, set: {switch: vmbr0, vlan_snooping: on}}
    expect:
      - {deliver: totem, result: none, from: 305s, until: 318s}
      - {deliver: totem, result: all, from: 323s}
  asked-there-too:
    role: fix
    about: A second router sends queries in VLAN 20, so the cluster's memberships are refreshed.
    network:
      routers: {r2: {on: vmbr0, vlan: 20}}
    expect:
      - {deliver: ten, result: all}
      - {deliver: totem, result: all}

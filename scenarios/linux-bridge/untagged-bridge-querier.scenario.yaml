# yaml-language-server: $schema=../../schema/scenario.schema.json
scenario: Enabling the querier of a Linux bridge breaks a cluster in a tagged VLAN
source:
  - "Linux, net/bridge/br_multicast.c: only the queries of a VLAN's own multicast context are tagged"
  - "Measured on Linux 6.1 with VLAN-aware bridges, LACP bonds and the hosts' addresses on vmbr0.20"
symptom: multicast works for a few minutes, then stops on all nodes
about: >-
  Each hypervisor has its address on vmbr0.20, and `multicast_querier` is set to 1 on vmbr0. The bridge then stops
  flooding in all VLANs, but it sends its queries untagged. They reach the other bridges in the native VLAN and never
  reach vmbr0.20, so the hypervisors do not renew their memberships.
speed: 30
duration: 320s
network:
  switches:
    sw1: {profile: linux-bridge, vlans: [1, 20], vlan_snooping: on}
  bridges:
    pve1-vmbr0: {vlans: [1, 20], vlan_snooping: off, querier: on}
    pve2-vmbr0: {vlans: [1, 20], vlan_snooping: off, querier: on}
  nodes:
    pve1: {on: pve1-vmbr0, vlan: 20, tagged: on}
    pve2: {on: pve2-vmbr0, vlan: 20, tagged: on}
  links:
    - [pve1-vmbr0, sw1]
    - [pve2-vmbr0, sw1]
traffic:
  totem: {group: 239.192.3.20, senders: [pve1, pve2], receivers: [pve1, pve2], rate: 1/s}
variants:
  bridge-querier:
    role: fault
    about: No query reaches VLAN 20, and multicast stops after about 260 s.
    expect:
      - {stops: totem, between: [255s, 300s]}
  querier-in-the-vlan:
    role: fix
    about: >-
      With `mcast_vlan_snooping 1`, `bridge vlan global set vid 20 dev vmbr0 mcast_querier 1` sends tagged queries.
    network:
      bridges:
        pve1-vmbr0: {vlan_snooping: on, querier: off, vlans: {1: {}, 20: {querier: on}}}
        pve2-vmbr0: {vlan_snooping: on, querier: off}
    expect:
      - {deliver: totem, result: all}
  querier-on-the-switch:
    role: fix
    about: The switch sends queries in VLAN 20, and the queriers of the bridges are turned off.
    network:
      switches:
        sw1: {vlans: {1: {}, 20: {querier: on}}}
      bridges:
        pve1-vmbr0: {querier: off}
        pve2-vmbr0: {querier: off}
    expect:
      - {deliver: totem, result: all}

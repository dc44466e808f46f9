# yaml-language-server: $schema=../../schema/scenario.schema.json
scenario: Guests on two hypervisors lose multicast because their VLAN has no querier
source:
  - "corosync issue 91: a cluster of virtual machines on the bridges of two hosts"
  - 'Proxmox VE wiki, "Multicast notes": querier per VLAN, and querier on bridges'
symptom:
  - multicast works for a few minutes, then stops on all nodes
  - the cluster splits into parts that cannot exchange multicast
about: >-
  Each hypervisor's bridge is connected to an access port in VLAN 20, but the switch's querier is in VLAN 10. The
  bridges are often suspected first, but they flood because they see no querier. It is the switch that drops the traffic
  when the memberships in VLAN 20 expire. Switches that flood unregistered groups are not affected.
speed: 100
duration: 300s
network:
  switches:
    sw1: {profile: juniper-ex, vlans: {10: {querier: on}, 20: {}}}
  bridges:
    vmbr1: {}
    vmbr2: {}
  nodes:
    admin: {count: 2, on: sw1, vlan: 10}
    guest: {count: 4, on: [vmbr1, vmbr2]}     # guest1 and guest3 on vmbr1, guest2 and guest4 on vmbr2
  links:
    - {between: [sw1, vmbr1], vlan: 20}
    - {between: [sw1, vmbr2], vlan: 20}
traffic:
  management: {group: 239.192.6.148, senders: admin1, receivers: admin, rate: 1/s}
  totem: {group: 239.192.3.20, senders: guest, receivers: guest, rate: 1/s}
expect:
  - {deliver: management, result: all}
variants:
  as-found:
    role: fault
    about: VLAN 20 has no querier, so multicast between the hypervisors stops after about 260 s.
    expect: &dies
      - {deliver: totem, until: 250s, result: all}
      - deliver: totem
        from: 278s
        result: {matrix: {guest1: guest3, guest2: guest4, guest3: guest1, guest4: guest2}}
  bridges-do-not-snoop:
    role: fault
    about: Setting `multicast_snooping 0` on both bridges does not help, because the switch drops the traffic.
    network: {bridges: {vmbr1: {snooping: off}, vmbr2: {snooping: off}}}
    expect: *dies
  querier-in-the-vlan:
    role: fix
    about: The querier is also enabled in VLAN 20, and all guests keep receiving multicast.
    network: {switches: {sw1: {vlans: {20: {querier: on}}}}}
    expect:
      - {deliver: totem, from: 15s, result: all}
      - {switch: sw1.20, at: 200s, groups: {239.192.3.20: [vmbr1, vmbr2]}}
  snooping-off-in-the-vlan:
    role: fix
    about: "`set protocols igmp-snooping vlan cluster disable` restores delivery in VLAN 20. VLAN 10 still snoops."
    network: {switches: {sw1: {vlans: {20: {snooping: off}}}}}
    expect:
      - {deliver: totem, result: all}

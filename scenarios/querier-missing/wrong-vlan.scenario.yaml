# yaml-language-server: $schema=../../schema/scenario.schema.json
scenario: The querier is enabled in the wrong VLAN
source:
  - 'Proxmox VE wiki, "Multicast notes": this must be set on all VLANs which require multicast'
  - "Proxmox forum, thread 23795: the querier is configured per VLAN"
symptom: multicast works for a few minutes, then stops on all nodes
about: >-
  A querier is configured, but only in the management VLAN, VLAN 10. A switch snoops on each VLAN independently, so the
  cluster in VLAN 20 receives no queries and its memberships expire. Switches that flood unregistered groups are not
  affected.
speed: 100
duration: 300s
network:
  switches:
    sw1: {profile: juniper-ex, vlans: {10: {querier: on}, 20: {}}}
  nodes:
    admin: {count: 2, on: sw1, vlan: 10}
    n: {count: 3, on: sw1, vlan: 20}
traffic:
  management: {group: 239.192.6.148, senders: admin1, receivers: admin, rate: 1/s}
  totem: {group: 239.192.3.20, senders: [n1, n2], receivers: n, rate: 1/s}
expect:
  - {deliver: management, result: all}
  - {switch: sw1.10, at: 200s, querier: 10.77.254.1}
variants:
  cluster-vlan-without:
    role: fault
    about: VLAN 20 has no querier, so the cluster's multicast stops after about 260 s while VLAN 10 keeps working.
    expect:
      - {stops: totem, between: [255s, 275s]}
      - {switch: sw1.20, at: 200s, querier: none}
  both-vlans:
    role: fix
    about: The querier is also enabled in VLAN 20, and the cluster's multicast keeps working.
    network: {switches: {sw1: {vlans: {20: {querier: on}}}}}
    expect:
      - {deliver: totem, result: all}
      - {switch: sw1.20, at: 200s, querier: 10.77.254.2}

# yaml-language-server: $schema=../../schema/scenario.schema.json
scenario: One node is missed when a cluster is migrated from multicast to unicast
source:
  - 'Proxmox VE wiki, "Multicast notes": use unicast instead of multicast'
symptom: multicast works for a few minutes, then stops on all nodes
about: >-
  Multicast stops working at 30 s and the cluster falls apart. To recover, the administrator stops all nodes, sets
  `transport="udpu"` and starts the nodes together. Every node must be changed, because nodes that use different
  transports cannot communicate with each other.
speed: 100
duration: 160s
topology: {use: one-switch, nodes: 4, profile: juniper-ex}
network: {switches: {sw1: {querier: on}}}
traffic:
  before: {corosync: all, cluster_name: pve, stop: 90s}
timeline:
  - {at: 30s, silence: {from: n1, to: sw1, only: multicast}}
  - {at: 30s, silence: {from: n2, to: sw1, only: multicast}}
  - {at: 30s, silence: {from: n3, to: sw1, only: multicast}}
  - {at: 30s, silence: {from: n4, to: sw1, only: multicast}}
expect:
  - {cluster: before, at: 29s, ring: whole, quorate: all}
  - {cluster: before, at: 85s, ring: split, quorate: none}
variants:
  one-node-forgotten:
    role: fault
    about: Node n4 still uses the multicast transport, so the cluster remains split after the restart.
    traffic:
      after: {corosync: all, cluster_name: pve, transport: udpu, start: 110s, except: {n4: {transport: udp}}}
    expect:
      - {cluster: after, at: 155s, ring: split}
  all-nodes:
    fixes: one-node-forgotten
    about: All nodes use the unicast transport `udpu`, and they form one quorate ring.
    traffic: {after: {except: null}}
    expect:
      - {cluster: after, at: 155s, ring: whole, quorate: all}

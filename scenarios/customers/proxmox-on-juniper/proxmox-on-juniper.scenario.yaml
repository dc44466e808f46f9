# yaml-language-server: $schema=../../../schema/scenario.schema.json
scenario: A three-node Proxmox VE cluster on a Juniper EX falls apart after 260 s
source: A fictional customer case, based on problems reported in forums
symptom: multicast works for a few minutes, then stops on all nodes
about: >-
  The switch snoops by default, and the network has no querier. The customer's omping output shows the typical pattern:
  unicast keeps working, while multicast stops after 260 s. Enabling IGMP on the VLAN's routed interface provides the
  missing querier.
speed: 100
duration: 400s
network:
  subnet: 10.44.0.0/24
  switches:  # imported from the configurations; updated when you run mcast import again
    sw-rack1:  # Juniper Junos
      profile: juniper-ex
      vlans: {44: {name: cluster, snooping: on, address: 10.44.0.2}}
      ports:
        ge-0/0/0: {vlan: 44, lines: {port: "sw-rack1.cfg:8", vlan: "sw-rack1.cfg:13"}}
        ge-0/0/1: {vlan: 44, lines: {port: "sw-rack1.cfg:19", vlan: "sw-rack1.cfg:24"}}
        ge-0/0/2: {vlan: 44, lines: {port: "sw-rack1.cfg:30", vlan: "sw-rack1.cfg:35"}}
  nodes:
    pve1: {on: "sw-rack1:ge-0/0/0", address: 10.44.0.11}  # ge-0/0/0 of sw-rack1: pve1 eno1
    pve2: {on: "sw-rack1:ge-0/0/1", address: 10.44.0.12}  # ge-0/0/1 of sw-rack1: pve2 eno1
    pve3: {on: "sw-rack1:ge-0/0/2", address: 10.44.0.13}  # ge-0/0/2 of sw-rack1: pve3 eno1
traffic:
  ring:
    corosync: all
    config: |
      totem {
        version: 2
        cluster_name: rack1
        transport: udp
        interface {
          ringnumber: 0
          bindnetaddr: 10.44.0.0
        }
      }
      nodelist {
        node {
          ring0_addr: 10.44.0.11
          name: pve1
          nodeid: 1
        }
        node {
          ring0_addr: 10.44.0.12
          name: pve2
          nodeid: 2
        }
        node {
          ring0_addr: 10.44.0.13
          name: pve3
          nodeid: 3
        }
      }
      quorum {
        provider: corosync_votequorum
      }
expect:
  - {cluster: ring, at: 60s, ring: whole, quorate: all}
variants:
  as-found:
    role: fault
    about: With the customer's configuration, the memberships expire and the ring splits.
    expect:
      - {cluster: ring, at: 380s, ring: split}
  healed:
    role: fix
    about: The switch acts as the querier in VLAN 44, and the ring stays intact.
    network: {switches: {sw-rack1: {vlans: {44: {querier: on}}}}}
    expect:
      - {cluster: ring, at: 380s, ring: whole, since: 60s, new_rings: 0}

# attic.txt: Arista EOS, 29 lines: 18 used, 11 without influence on multicast, 0 not understood
# cellar.txt: Juniper Junos, 15 lines: 11 used, 4 without influence on multicast, 0 not understood
# corosync.conf: corosync.conf, 26 lines: 20 used, 6 without influence on multicast, 0 not understood
# edge-north-01.txt: Cisco IOS or IOS-XE, 31 lines: 24 used, 7 without influence on multicast, 0 not understood
# kite3-lldp.txt: outputs, 28 lines: 9 used, 19 without influence on multicast, 0 not understood
# spine.cfg: Cisco NX-OS, 14 lines: 12 used, 2 without influence on multicast, 0 not understood
# spine.lldp: outputs, 38 lines: 16 used, 22 without influence on multicast, 0 not understood
scenario: "The cluster in VLAN 44 on attic, cellar, edge-north-01 and spine"
source: imported from device configurations
# The cluster VLAN is 44 (Vlan44 on edge-north-01 has the address 10.44.0.2/24, in the cluster nodes' subnet). Use --vlan to select a different VLAN.
# TenGigabitEthernet1/1/2 on edge-north-01 connects to attic but does not carry VLAN 44
speed: 100
duration: 600s
network:
  subnet: 10.44.0.0/24
  spanning_tree: on  # required because the links below form a loop
  switches:  # imported from the configurations; updated when you run mcast import again
    attic:  # Arista EOS
      profile: arista
      vlans: {10: {}, 44: {}}
    cellar:  # Juniper Junos
      profile: juniper-ex
      vlans: {10: {}, 44: {name: cluster}}
    edge-north-01:  # Cisco IOS or IOS-XE
      profile: cisco-catalyst
      vlans: {10: {}, 44: {address: 10.44.0.2}}
    spine:  # Cisco NX-OS
      profile: cisco-nxos
      vlans: {10: {}, 44: {}}
  nodes:
    kite1: {on: edge-north-01, vlan: 44, address: 10.44.0.11}  # edge-north-01 Gi1/0/1: neighbour kite1 (edge-north-01.txt:29)
    kite2: {on: attic, vlan: 44, address: 10.44.0.12}  # attic Et2: neighbour kite2 (attic.txt:25)
    kite3: {on: cellar, vlan: 44, address: 10.44.0.13}  # kite3 eno2: neighbour cellar (kite3-lldp.txt:20)
  links:
    - {between: [attic, edge-north-01], vlans: [10]}  # TenGigabitEthernet1/1/2 on edge-north-01 does not carry VLAN 44
    - [attic, spine]  # attic Et8: neighbour spine (attic.txt:27)
    - [attic, cellar]  # attic Et9: neighbour cellar (attic.txt:28)
    - [edge-north-01, spine]  # edge-north-01 Te1/1/1: neighbour spine (edge-north-01.txt:30)
traffic:
  ring:
    corosync: all
    config: |
      totem {
        version: 2
        cluster_name: kites
        transport: udp
        interface {
          ringnumber: 0
          bindnetaddr: 10.44.0.0
        }
      }
      nodelist {
        node {
          ring0_addr: 10.44.0.11
          name: kite1
          nodeid: 1
        }
        node {
          ring0_addr: 10.44.0.12
          name: kite2
          nodeid: 2
        }
        node {
          ring0_addr: 10.44.0.13
          name: kite3
          nodeid: 3
        }
      }
expect:
  - {cluster: ring, at: 60s, ring: whole, quorate: all}
  - {cluster: ring, at: 600s, ring: whole, since: 60s, new_rings: 0}
assumptions:  # input that this scenario does not represent; delete an entry to accept it
  - {kind: guess, file: attic.txt, line: 8, text: interface Ethernet7, reason: "the trunk carries VLAN 44 to an unknown device, which may have a querier"}
  - {kind: guess, file: spine.cfg, line: 11, text: interface Ethernet1/3, reason: "the trunk carries VLAN 44 to an unknown device, which may have a querier"}

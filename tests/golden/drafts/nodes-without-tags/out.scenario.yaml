# corosync.conf: corosync.conf, 29 lines: 22 used, 7 without influence on multicast, 0 not understood
# leaf1.cfg: AOS-CX (HPE Aruba), 49 lines: 46 used, 3 without influence on multicast, 0 not understood
# px1.interfaces: /etc/network/interfaces (ifupdown), 17 lines: 15 used, 2 without influence on multicast, 0 not understood
# px2.interfaces: /etc/network/interfaces (ifupdown), 17 lines: 15 used, 2 without influence on multicast, 0 not understood
scenario: The cluster in VLAN 50 on leaf1
source: imported from device configurations
# The cluster VLAN is 50 (vlan 50 on leaf1 has the address 10.50.0.1/24, in the cluster nodes' subnet). Use --vlan to select a different VLAN.
# lag 11 on leaf1 carries VLAN 50 tagged, but px1 sends untagged frames
speed: 30
duration: 600s
network:
  subnet: 10.50.0.0/24
  switches:  # imported from the configurations; updated when you run mcast import again
    leaf1:  # AOS-CX (HPE Aruba)
      profile: aruba-cx
      vlans: {1: {}, 50: {snooping: on, address: 10.50.0.1}}
    px1-vmbr0:  # /etc/network/interfaces (ifupdown)
      profile: linux-bridge
      bond: {mode: 802.3ad, on: [leaf1.1, leaf1.1], xmit_hash_policy: layer2+3}  # lag 11 on leaf1: px1 bond0
    px2-vmbr0:  # /etc/network/interfaces (ifupdown)
      profile: linux-bridge
      bond: {mode: 802.3ad, on: [leaf1.50, leaf1.50], xmit_hash_policy: layer2+3}  # lag 12 on leaf1: px2 bond0
  nodes:
    px1: {on: px1-vmbr0, address: 10.50.0.11}  # connected through its local bridge vmbr0
    px2: {on: px2-vmbr0, address: 10.50.0.12}  # connected through its local bridge vmbr0
    px3: {bond: {mode: 802.3ad, on: [leaf1, leaf1]}, vlan: 50, address: 10.50.0.13}  # lag 13 on leaf1: px3 bond0
traffic:
  ring:
    corosync: all
    config: |
      totem {
        version: 2
        cluster_name: pve
        transport: udp
        interface {
          bindnetaddr: 10.50.0.0
          ringnumber: 0
        }
      }
      nodelist {
        node {
          name: px1
          nodeid: 1
          ring0_addr: 10.50.0.11
        }
        node {
          name: px2
          nodeid: 2
          ring0_addr: 10.50.0.12
        }
        node {
          name: px3
          nodeid: 3
          ring0_addr: 10.50.0.13
        }
      }
      quorum {
        provider: corosync_votequorum
      }
expect:
  - {cluster: ring, at: 60s, ring: whole, quorate: all}
  - {cluster: ring, at: 600s, ring: whole, since: 60s, new_rings: 0}

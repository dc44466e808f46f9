# corosync.conf: corosync.conf, 26 lines: 20 used, 6 without influence on multicast, 0 not understood
# hv01.netplan.yaml: netplan, 19 lines: 17 used, 2 without influence on multicast, 0 not understood
# hv03.netplan.yaml: netplan, 19 lines: 17 used, 2 without influence on multicast, 0 not understood
# tor-a-lldp.txt: outputs, 14 lines: 6 used, 8 without influence on multicast, 0 not understood
# tor-a.cfg: Arista EOS, 66 lines: 38 used, 20 without influence on multicast, 8 not understood
# tor-b-lldp.txt: outputs, 14 lines: 6 used, 8 without influence on multicast, 0 not understood
# tor-b.cfg: Arista EOS, 66 lines: 38 used, 20 without influence on multicast, 8 not understood
scenario: The cluster in VLAN 30 on tor-a and tor-b
source: imported from device configurations
# The cluster VLAN is 30 (it is named "corosync"). Use --vlan to select a different VLAN.
# Ethernet3 on tor-a connects to hv03 but does not carry VLAN 30
# Ethernet3 on tor-b connects to hv03 but does not carry VLAN 30
# hv01, hv02 and hv03: a bond to tor-a and tor-b requires a multi-chassis LAG (MLAG, vPC); this scenario connects all member links to tor-a
speed: 100
duration: 600s
network:
  subnet: 10.30.0.0/24
  switches:  # imported from the configurations; updated when you run mcast import again
    tor-a:  # Arista EOS
      profile: arista
      vlans: {20: {}, 30: {address: 10.30.0.1}}
    tor-b:  # Arista EOS
      profile: arista
      vlans: {20: {}, 30: {address: 10.30.0.2}}
  # The input has no address for hv02, so placeholder addresses were assigned.
  nodes:
    hv01: {bond: {mode: 802.3ad, on: [tor-a, tor-a], lacp_rate: fast, xmit_hash_policy: layer3+4}, vlan: 30, address: 10.30.0.11}  # tor-a Et1: neighbour hv01 (tor-a-lldp.txt:10); tor-b Et1: neighbour hv01 (tor-b-lldp.txt:10)
    hv02: {bond: {mode: 802.3ad, on: [tor-a, tor-a]}, vlan: 30, address: 10.30.0.101}  # tor-a Et2: neighbour hv02 (tor-a-lldp.txt:11); tor-b Et2: neighbour hv02 (tor-b-lldp.txt:11)
    hv03: {bond: {mode: 802.3ad, on: [tor-a, tor-a], lacp_rate: fast, xmit_hash_policy: layer3+4}, vlan: 20, address: 10.30.0.13}  # tor-a Et3: neighbour hv03 (tor-a-lldp.txt:12); tor-b Et3: neighbour hv03 (tor-b-lldp.txt:12)
  links:
    - [tor-a, tor-b]  # tor-a Et47: neighbour tor-b (tor-a-lldp.txt:13)
traffic:
  ring:
    corosync: all
    config: |
      totem {
        version: 2
        cluster_name: hv
        transport: udp
        token: 3000
      }
      nodelist {
        node {
          ring0_addr: hv01
          name: hv01
          nodeid: 1
        }
        node {
          ring0_addr: hv02
          name: hv02
          nodeid: 2
        }
        node {
          ring0_addr: hv03
          name: hv03
          nodeid: 3
        }
      }
      quorum {
        provider: corosync_votequorum
      }
expect:
  - {cluster: ring, at: 60s, ring: whole, quorate: all}
  - {cluster: ring, at: 600s, ring: whole, since: 60s, new_rings: 0}
assumptions:  # input that this scenario does not represent; delete an entry to accept it
  - {kind: not-modelled, file: tor-a.cfg, line: 25, text: mlag 101, reason: multi-chassis link aggregation is not modelled}
  - {kind: not-modelled, file: tor-a.cfg, line: 31, text: mlag 102, reason: multi-chassis link aggregation is not modelled}
  - {kind: not-modelled, file: tor-a.cfg, line: 37, text: mlag 103, reason: multi-chassis link aggregation is not modelled}
  - {kind: not-modelled, file: tor-a.cfg, line: 60, text: mlag configuration, reason: multi-chassis link aggregation is not modelled}
  - {kind: not-modelled, file: tor-b.cfg, line: 25, text: mlag 101, reason: multi-chassis link aggregation is not modelled}
  - {kind: not-modelled, file: tor-b.cfg, line: 31, text: mlag 102, reason: multi-chassis link aggregation is not modelled}
  - {kind: not-modelled, file: tor-b.cfg, line: 37, text: mlag 103, reason: multi-chassis link aggregation is not modelled}
  - {kind: not-modelled, file: tor-b.cfg, line: 60, text: mlag configuration, reason: multi-chassis link aggregation is not modelled}
  - {kind: stand-in, file: tor-a.cfg, line: 21, text: interface Port-Channel101, reason: the multi-chassis LAG is modelled as a single LAG to tor-a}
  - {kind: stand-in, file: tor-a.cfg, line: 27, text: interface Port-Channel102, reason: the multi-chassis LAG is modelled as a single LAG to tor-a}
  - {kind: stand-in, file: tor-a.cfg, line: 33, text: interface Port-Channel103, reason: the multi-chassis LAG is modelled as a single LAG to tor-a}

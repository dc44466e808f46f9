# a.cfg: Cisco IOS or IOS-XE, 14 lines: 14 used, 0 without influence on multicast, 0 not understood
# b.cfg: Cisco IOS or IOS-XE, 14 lines: 14 used, 0 without influence on multicast, 0 not understood
scenario: The cluster in VLAN 44 on rack4-top and rack5-top
source: imported from device configurations
# The cluster VLAN is 44 (it is named "cluster"). Use --vlan to select a different VLAN.
# GigabitEthernet0/24 on rack5-top connects to rack4-top but does not carry VLAN 44
speed: 100
duration: 600s
network:
  switches:  # imported from the configurations; updated when you run mcast import again
    rack4-top:  # Cisco IOS or IOS-XE
      profile: cisco-catalyst
      vlans: {20: {}, 44: {}}
    rack5-top:  # Cisco IOS or IOS-XE
      profile: cisco-catalyst
      vlans: {20: {}, 44: {}}
  nodes:
    pve1: {on: rack4-top, vlan: 44}  # GigabitEthernet0/1 on rack4-top: pve1 eno1
    pve2: {on: rack5-top, vlan: 44}  # GigabitEthernet0/1 on rack5-top: pve2 eno1
  links:
    - {between: [rack4-top, rack5-top], vlans: [20]}  # GigabitEthernet0/24 on rack5-top does not carry VLAN 44
traffic:
  totem: {group: 239.192.3.20}
expect:
  - {deliver: totem, result: all}
assumptions:  # input that this scenario does not represent; delete an entry to accept it
  - {kind: stand-in, file: a.cfg, line: 0, reason: "no cluster configuration was given, so a generic multicast stream replaces its traffic"}

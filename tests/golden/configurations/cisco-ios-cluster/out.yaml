device:
  platform: cisco-ios
  release: '15.2'
  host: rack4-top
  vlans:
  - id: 44
    name: cluster
  vlans_named: 30,50-52
  snooping:
    global: default-enabled
    vlans:
      30: disabled
  querier:
    global: enabled
    address: 10.44.0.2
  routed:
  - if: Vlan44
    vlan: 44
    address: 10.44.0.2/24
    pim: sparse-dense
    querier: enabled
  ports:
  - port: GigabitEthernet0/1
    mode: access
    vlan: 44
    multicast_limit: '1.00'
    to: pve1 eno1
  - port: GigabitEthernet0/23
    mode: member
    allowed: 30,44,50-52
    lag: Port-channel1
    to: rack5-top Gi0/23
  lags:
  - lag: Port-channel1
    members: GigabitEthernet0/23
    mode: lacp
    port_mode: trunk
    to: rack5-top Gi0/23
lines:
  used:
  - '5: version 15.2'
  - '6: hostname rack4-top'
  - '12: ip igmp snooping querier'
  - '13: ip igmp snooping querier address 10.44.0.2'
  - '14: no ip igmp snooping vlan 30'
  - '17: vlan 44'
  - '18: name cluster'
  - '20: interface Port-channel1'
  - '21: switchport mode trunk'
  - '23: interface GigabitEthernet0/1'
  - '24: description pve1 eno1'
  - '25: switchport access vlan 44'
  - '26: switchport mode access'
  - '29: interface GigabitEthernet0/23'
  - '30: description rack5-top Gi0/23'
  - '31: switchport trunk allowed vlan 30,44'
  - '33: switchport mode trunk'
  - '34: channel-group 1 mode active'
  - '36: interface Vlan44'
  - '37: ip address 10.44.0.2 255.255.255.0'
  - '38: ip pim sparse-dense-mode'
  not understood:
  - '27: storm-control multicast level 1.00'
  - '32: switchport trunk allowed vlan add 50-52'

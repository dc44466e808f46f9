device:
  platform: dell-os10
  release: 10.5.4.0
  host: leaf3
  vlans:
  - id: 1
  - id: 44
  - id: 45
  snooping:
    global: default-enabled
    flood_unregistered: enabled
    vlans:
      45: disabled
  querier:
    global: default-disabled
    vlans:
      44:
        is: enabled
        address: 10.44.0.3
  routed:
  - if: vlan 44
    vlan: 44
    address: 10.44.0.3/24
    to: cluster
  - if: mgmt1/1/1
    address: dhcp
  ports:
  - port: ethernet1/1/1
    mode: default
    vlan: 44
    mtu: 9216
    to: pve1 ens1
  - port: ethernet1/1/51
    mode: member
    lag: port-channel51
  - port: ethernet1/1/53
    mode: member
    lag: port-channel1000
  - port: ethernet1/1/54
    mode: member
    lag: port-channel1000
  lags:
  - lag: port-channel51
    members: ethernet1/1/51
    mode: lacp
    port_mode: trunk
    native: 1
    allowed: 44-45
    mtu: 9216
    mlag: 51
    multi_chassis: enabled
  - lag: port-channel1000
    members: ethernet1/1/53, ethernet1/1/54
    mode: static
    port_mode: default
    peer_link: true
  mlag_domain: '1'
lines:
  used:
  - '1: ! Version 10.5.4.0'
  - '4: hostname leaf3'
  - '6: no multicast snooping flood-restrict'
  - '8: interface vlan1'
  - '9: no shutdown'
  - '11: interface vlan44'
  - '12: description cluster'
  - '13: no shutdown'
  - '14: ip address 10.44.0.3/24'
  - '15: ip igmp snooping querier'
  - '17: interface vlan45'
  - '18: no ip igmp snooping'
  - '20: interface port-channel51'
  - '21: no shutdown'
  - '22: switchport mode trunk'
  - '23: switchport access vlan 1'
  - '24: switchport trunk allowed vlan 44-45'
  - '25: mtu 9216'
  - '26: vlt-port-channel 51'
  - '28: interface mgmt1/1/1'
  - '29: no shutdown'
  - '30: ip address dhcp'
  - '32: interface ethernet1/1/1'
  - '33: description "pve1 ens1"'
  - '34: no shutdown'
  - '35: switchport access vlan 44'
  - '36: mtu 9216'
  - '38: interface ethernet1/1/51'
  - '39: no shutdown'
  - '40: channel-group 51 mode active'
  - '41: no switchport'
  not understood:
  - '43: vlt-domain 1'
  - '44: discovery-interface ethernet1/1/53-1/1/54'

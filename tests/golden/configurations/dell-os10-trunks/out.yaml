device:
  platform: dell-os10
  release: 10.5.4.2
  host: leaf1
  vlans:
  - id: 1
  - id: 44
    mtu: 9216
  vlans_named: 50-60
  snooping:
    global: enabled
    flood_unregistered: enabled
  querier:
    global: default-disabled
    vlans:
      44:
        is: enabled
        address: 10.44.0.6
  mld:
    querier:
      global: unknown
      vlans:
        44: enabled
  mtu: 9216
  routed:
  - if: vlan 44
    vlan: 44
    address: 10.44.0.6/24
    mtu: 9216
    to: corosync
  - if: mgmt1/1/1
    address: 192.168.1.13/24
  ports:
  - port: ethernet1/1/1:1
    mode: default
    vlan: 44
    mtu: 9216
    to: pve1
  - port: ethernet1/1/5
    mode: member
    lag: port-channel10
  lags:
  - lag: port-channel10
    members: ethernet1/1/5
    mode: lacp
    port_mode: trunk
    native: 1
    allowed: 44,50-60
    mtu: 9216
    mlag: 10
    multi_chassis: enabled
    to: to core
lines:
  used:
  - '1: ! Version 10.5.4.2'
  - '6: hostname leaf1'
  - '7: ip igmp snooping enable'
  - '8: no multicast snooping flood-restrict'
  - '9: default mtu 9216'
  - '11: interface vlan1'
  - '12: no shutdown'
  - '14: interface vlan44'
  - '15: description corosync'
  - '16: no shutdown'
  - '17: mtu 9216'
  - '18: ip address 10.44.0.6/24'
  - '19: ip igmp snooping querier'
  - '20: ipv6 mld snooping querier'
  - '22: interface port-channel10'
  - '23: description "to core"'
  - '24: no shutdown'
  - '25: switchport mode trunk'
  - '26: switchport access vlan 1'
  - '27: switchport trunk allowed vlan 44,50-60'
  - '28: mtu 9216'
  - '29: vlt-port-channel 10'
  - '31: interface mgmt1/1/1'
  - '32: no shutdown'
  - '33: no ip address dhcp'
  - '34: ip address 192.168.1.13/24'
  - '35: ipv6 address autoconfig'
  - '37: interface ethernet1/1/1:1'
  - '38: description pve1'
  - '39: no shutdown'
  - '40: switchport access vlan 44'
  - '41: mtu 9216'
  - '43: interface ethernet1/1/5'
  - '44: no shutdown'
  - '45: channel-group 10 mode active'
  - '46: no switchport'
  not understood: []

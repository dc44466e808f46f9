device:
  platform: aos-cx
  release: FL.10.13.1000
  model: JL660A 6300M 24G
  host: spine-2
  vlans:
  - id: 1
  - id: 44
    name: cluster ring 0
  - id: 45
  - id: 46
  snooping:
    global: default-disabled
    drop_unknown: vlan-exclusive
    vlans:
      44:
        is: enabled
        version: 2
        forward_ports: 1/1/24
      45: disabled
      46: disabled
  querier:
    global: default-disabled
    vlans:
      44:
        is: enabled
        interval: 60
        address: 10.44.0.2
      45: disabled
      46:
        is: disabled
        lacks: address
  static_groups:
  - group: 239.192.44.1
    vlan: 44
  routed:
  - if: 1/1/24
    address: 10.9.0.0/31
    pim: sparse
    querier: enabled
  - if: vlan 44
    vlan: 44
    address: 10.44.0.2/24
    ip_mtu: 9198
    igmp: enabled
    igmp_interval: 60
  - if: vlan 45
    vlan: 45
    address: masked
  - if: vlan 46
    vlan: 46
    address: none
    igmp: enabled
  ports:
  - port: 1/1/1
    mode: access
    vlan: 44
    mtu: 9198
    multicast_limit: 6000 kbps
    to: pve1 eno1
  - port: 1/1/23
    mode: member
    lag: lag 1
  lags:
  - lag: lag 1
    members: 1/1/23
    mode: lacp
    port_mode: trunk
    native: 1
    allowed: 44-46
    mlag: 1
    multi_chassis: enabled
  mlag_domain: vsx
lines:
  used:
  - '1: ! Product Name           : JL660A 6300M 24G'
  - '4: !Version ArubaOS-CX FL.10.13.1000'
  - '5: hostname spine-2'
  - '9: ip igmp snooping drop-unknown vlan-exclusive'
  - '10: vlan 1'
  - '11: vlan 44'
  - '12: name ''cluster ring 0'''
  - '13: ip igmp snooping enable'
  - '14: ip igmp snooping version 2'
  - '16: ip igmp snooping static-group 239.192.44.1'
  - '17: vlan 45-46'
  - '18: no ip igmp snooping'
  - '19: interface lag 1 multi-chassis'
  - '20: no shutdown'
  - '21: no routing'
  - '22: vlan trunk native 1'
  - '23: vlan trunk allowed 44-46'
  - '24: lacp mode active'
  - '25: interface 1/1/1'
  - '26: description pve1 eno1'
  - '27: no shutdown'
  - '28: mtu 9198'
  - '29: vlan access 44'
  - '33: interface 1/1/23'
  - '34: no shutdown'
  - '35: lag 1'
  - '36: interface 1/1/24'
  - '37: ip address 10.9.0.0/31'
  - '38: ip pim-sparse enable'
  - '39: interface vlan 44'
  - '40: ip mtu 9198'
  - '41: ip address 10.44.0.2/24'
  - '43: ip igmp enable'
  - '44: ip igmp querier interval 60'
  - '45: interface vlan 45'
  - '46: ip address 10.45.####/24'
  - '47: ip igmp querier'
  - '48: interface vlan 46'
  - '49: ip igmp enable'
  not understood:
  - '15: ip igmp snooping forward 1/1/24'
  - '30: rate-limit multicast 6000 kbps'
  - '31: port-access port-security'
  - '32: enable'
  - '50: vsx'
  - '51: inter-switch-link lag 256'

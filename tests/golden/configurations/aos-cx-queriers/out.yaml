device:
  platform: aos-cx
  release: FL.10.10.1020
  host: cx6300
  vlans:
  - id: 1
  - id: 44
    name: corosync
  - id: 50
  - id: 60
  - id: 61
  - id: 62
  snooping:
    global: default-disabled
    drop_unknown: vlan-exclusive
    vlans:
      44:
        is: enabled
        version: 3
  querier:
    global: default-disabled
    vlans:
      44:
        is: enabled
        interval: 60
        max_response: 5
        address: 10.44.0.8
  static_groups:
  - group: 239.192.1.1
    vlan: 44
  mld:
    snooping:
      global: unknown
      vlans:
        44: enabled
    querier:
      global: unknown
      vlans:
        44: enabled
  routed:
  - if: mgmt
    address: dhcp
  - if: 1/1/50
    address: 10.1.1.1/31
    mtu: 9198
    ip_mtu: 9198
  - if: vlan 44
    vlan: 44
    address: 10.44.0.8/24
    pim: sparse
    igmp: enabled
    igmp_interval: 60
    igmp_max_response: 5
    querier: enabled
  - if: vlan 50
    vlan: 50
    address: 10.50.0.8/24
  ports:
  - port: 1/1/1
    mode: access
    vlan: 44
    mtu: 9198
    to: pve1
  - port: 1/1/2
    mode: trunk
    native: 44
    allowed: all
    native_tagged: enabled
  - port: 1/1/49
    mode: member
    mtu: 9198
    lag: lag 10
  lags:
  - lag: lag 10
    members: 1/1/49
    mode: lacp
    port_mode: trunk
    native: 1
    allowed: 44,50
    mtu: 9198
    to: core
  - lag: lag 20
    members: none
    mode: static
    port_mode: access
    vlan: 44
    mlag: 20
    multi_chassis: enabled
lines:
  used:
  - '2: !Version ArubaOS-CX FL.10.10.1020'
  - '3: hostname cx6300'
  - '5: ip igmp snooping drop-unknown vlan-exclusive'
  - '6: vlan 1'
  - '7: vlan 44'
  - '8: name corosync'
  - '9: ip igmp snooping enable'
  - '10: ip igmp snooping version 3'
  - '11: ip igmp snooping static-group 239.192.1.1'
  - '12: ipv6 mld snooping enable'
  - '13: vlan 50,60-62'
  - '14: interface mgmt'
  - '15: no shutdown'
  - '16: ip dhcp'
  - '17: interface lag 10'
  - '18: description core'
  - '19: no shutdown'
  - '20: no routing'
  - '21: vlan trunk native 1'
  - '22: vlan trunk allowed 44,50'
  - '23: lacp mode active'
  - '24: interface lag 20 multi-chassis'
  - '25: no shutdown'
  - '26: no routing'
  - '27: vlan access 44'
  - '28: interface 1/1/1'
  - '29: description pve1'
  - '30: no shutdown'
  - '31: mtu 9198'
  - '32: no routing'
  - '33: vlan access 44'
  - '34: interface 1/1/2'
  - '35: no shutdown'
  - '36: no routing'
  - '37: vlan trunk native 44 tag'
  - '38: vlan trunk allowed all'
  - '39: interface 1/1/49'
  - '40: no shutdown'
  - '41: mtu 9198'
  - '42: lag 10'
  - '43: interface 1/1/50'
  - '44: no shutdown'
  - '45: ip address 10.1.1.1/31'
  - '46: ip mtu 9198'
  - '47: mtu 9198'
  - '48: interface vlan 44'
  - '49: ip address 10.44.0.8/24'
  - '50: ipv6 address 2001:db8::8/64'
  - '51: ip igmp enable'
  - '52: ip igmp querier interval 60'
  - '53: ip igmp querier query-max-response-time 5'
  - '54: ipv6 mld enable'
  - '55: ip pim-sparse enable'
  - '56: interface vlan50'
  - '57: ip address 10.50.0.8/24'
  not understood: []

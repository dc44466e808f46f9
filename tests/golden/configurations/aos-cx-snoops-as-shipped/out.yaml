device:
  platform: aos-cx
  release: PL.10.16.1010
  host: edge-4
  vlans:
  - id: 1
  - id: 44
  - id: 45
  snooping:
    global: enabled
    drop_unknown: enabled
    fast_learn: 1/1/23-24
    vlans:
      44:
        version: 2
        forward_ports: 1/1/1
      45: disabled
  querier:
    global: default-disabled
    vlans:
      44:
        is: disabled
        version: 2
  static_groups:
  - group: 239.192.44.1
    vlan: 44
  routed:
  - if: vlan 44
    vlan: 44
    address: 10.44.0.4/24
    igmp: enabled
    igmp_version: 2
  ports:
  - port: 1/1/1
    mode: access
    vlan: 44
lines:
  used:
  - '3: !Version ArubaOS-CX PL.10.16.1010'
  - '4: hostname edge-4'
  - '5: vlan 1'
  - '6: no shutdown'
  - '7: vlan 44'
  - '8: ip igmp snooping version 2'
  - '9: ip igmp snooping static group 239.192.44.1'
  - '10: vlan 45'
  - '11: ip igmp snooping disable'
  - '12: ip igmp snooping filter-unknown-mcast'
  - '14: interface 1/1/1'
  - '15: no shutdown'
  - '16: vlan access 44'
  - '18: interface vlan44'
  - '19: no shutdown'
  - '20: ip address 10.44.0.4/24'
  - '21: ip igmp enable'
  - '23: no ip igmp querier'
  not understood:
  - '17: ip igmp snooping forward vlan 44'
  - '22: ip igmp version 2 strict'

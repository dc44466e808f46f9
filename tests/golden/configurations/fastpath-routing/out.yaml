device:
  platform: fastpath
  release: 12.0.11.10
  model: M4300-52G ProSAFE 48-port 1G
  host: m4300
  vlans:
  - id: 20
  - id: 44
    name: corosync
  snooping:
    global: enabled
    header_validation: disabled
    vlans:
      20: default-disabled
      44:
        is: enabled
        fast_leave: enabled
        max_response: 10
        membership_interval: 260
        router_ports: 1/0/48
  querier:
    global: enabled
    interval: 125
    vlans:
      20: default-disabled
      44:
        is: enabled
        address: 10.44.0.3
  mld:
    snooping:
      global: unknown
      vlans:
        44: enabled
    querier:
      global: enabled
      vlans:
        20: default-disabled
        44: default-disabled
  routed:
  - if: vlan 44
    vlan: 44
    address: 10.44.0.3/24
    igmp: enabled
    querier: enabled
  - if: vlan 20
    vlan: 20
    address: dhcp
  ports:
  - port: 1/0/1
    mode: access
    vlan: 44
    mtu: 9198
    multicast_limit: '5'
    to: pve1
  - port: 1/0/48
    mode: trunk
    allowed: 20,44
    tagged_only: true
    to: uplink
  - port: 1/0/2
    mode: member
    lag: lag 1
  - port: 1/0/3
    mode: member
    lag: lag 1
  lags:
  - lag: lag 1
    members: 1/0/2, 1/0/3
    mode: lacp
    port_mode: trunk
    allowed: 1,44
lines:
  used:
  - '2: !System Description "M4300-52G ProSAFE 48-port 1G, 12.0.11.10, 1.0.0.9"'
  - '3: !System Software Version "12.0.11.10"'
  - '6: vlan database'
  - '7: vlan 20,44'
  - '8: vlan name 44 "corosync"'
  - '9: vlan routing 44 1'
  - '10: set igmp 44'
  - '11: set igmp fast-leave 44'
  - '13: set igmp groupmembership-interval 44 260'
  - '14: set igmp querier 44'
  - '15: set igmp querier 44 address 10.44.0.3'
  - '16: set mld 44'
  - '19: hostname "m4300"'
  - '21: set igmp querier'
  - '22: set igmp querier query-interval 125'
  - '23: set mld querier'
  - '28: snmp-server sysname "m4300"'
  - '29: interface 1/0/1'
  - '30: description ''pve1'''
  - '31: vlan pvid 44'
  - '32: vlan participation exclude 1'
  - '33: vlan participation include 44'
  - '34: mtu 9198'
  - '38: interface 1/0/48'
  - '39: description ''uplink'''
  - '40: vlan acceptframe vlanonly'
  - '41: vlan participation include 20,44'
  - '42: vlan tagging 20,44'
  - '43: set igmp mrouter 44'
  - '45: interface lag 1'
  - '46: no port-channel static'
  - '47: vlan participation include 44'
  - '48: vlan tagging 44'
  - '50: interface 1/0/2-1/0/3'
  - '51: addport lag 1'
  - '53: interface vlan 44'
  - '54: ip address 10.44.0.3 255.255.255.0'
  - '55: ip igmp'
  - '57: interface vlan 20'
  - '58: ip address dhcp'
  not understood:
  - '12: set igmp maxresponse 44 10'
  - '35: storm-control multicast level 5'
  - '36: storm-control multicast'

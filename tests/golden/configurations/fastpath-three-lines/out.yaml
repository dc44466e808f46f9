device:
  platform: fastpath
  release: 12.0.19.6
  model: M4300-28G-PoE+ ProSAFE 24-port
  host: rack8-top
  vlans:
  - id: 30
  - id: 44
    name: cluster ring 0
  snooping:
    global: enabled
    vlans:
      30: default-disabled
      44:
        is: enabled
        fast_leave: enabled
        router_ports: 0/2
  querier:
    global: enabled
    interval: 30
    version: 2
    vlans:
      30: default-disabled
      44:
        is: enabled
        address: 10.44.0.8
  routed:
  - if: vlan 44
    vlan: 44
    address: 10.44.0.9/24
  ports:
  - port: 0/1
    mode: access
    vlan: 44
    multicast_limit: '5'
    to: pve1 eno1
  - port: 0/2
    mode: trunk
    native: 44
    allowed: '44'
    native_tagged: enabled
    to: pve1 eno1
  - port: 0/3
    mode: access
    vlan: 44
    to: pve1 eno1
  - port: 0/27
    mode: member
    lag: lag 1/1
  lags:
  - lag: lag 1/1
    members: 0/27
    mode: unknown
    port_mode: trunk
    allowed: 1,30,44
    name: core
lines:
  used:
  - '3: !System Description "M4300-28G-PoE+ ProSAFE 24-port, 12.0.19.6, 1.0.0.11"'
  - '4: !System Software Version "12.0.19.6"'
  - '6: hostname "rack8-top"'
  - '7: vlan database'
  - '8: vlan 30,44'
  - '9: vlan name 44 "cluster ring 0"'
  - '10: set igmp 44'
  - '11: set igmp fast-leave 44'
  - '12: set igmp querier 44'
  - '13: set igmp querier 44 address 10.44.0.8'
  - '25: set igmp'
  - '26: set igmp querier'
  - '27: set igmp querier query-interval 30'
  - '28: set igmp querier version 2'
  - '29: port-channel name 1/1 core'
  - '30: interface 0/1-0/3'
  - '31: description ''pve1 eno1'''
  - '32: vlan participation exclude 1'
  - '33: vlan participation include 44'
  - '34: vlan pvid 44'
  - '36: interface 0/1'
  - '39: interface 0/2'
  - '40: vlan tagging 44'
  - '41: set igmp mrouter 44'
  - '43: interface 0/27'
  - '44: addport 1/1'
  - '46: interface 1/1'
  - '47: vlan participation include 30,44'
  - '48: vlan tagging 30,44'
  - '50: interface vlan 44'
  - '52: ip address 10.44.0.9 255.255.255.0'
  not understood:
  - '37: storm-control multicast level 5'

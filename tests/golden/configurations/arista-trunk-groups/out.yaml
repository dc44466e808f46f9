device:
  platform: arista-eos
  release: unknown
  host: eos1
  vlans:
  - id: 44
    name: corosync
  - id: 50
  - id: 51
  - id: 52
  - id: 4094
    name: MLAG
  snooping:
    global: default-enabled
    robustness: 2
    vlans:
      44:
        router_ports: Ethernet2
  querier:
    global: default-disabled
    vlans:
      44:
        is: enabled
        address: 10.44.0.12
        interval: 60
        max_response: 10
  static_groups:
  - group: 239.192.1.1
    vlan: 44
    ports:
    - Ethernet1
  mld:
    snooping:
      global: unknown
      vlans:
        44: enabled
  routed:
  - if: Ethernet3
    address: 10.1.1.5/31
    pim: sparse
    querier: enabled
  - if: Management1
    address: 192.168.1.20/24
  - if: Vlan44
    vlan: 44
    address: 10.44.0.254/24
    mtu: 9000
  - if: Vlan50
    vlan: 50
    address: 10.50.0.12/24
    pim: sparse
    igmp: enabled
    igmp_version: 2
    querier: enabled
  ports:
  - port: Ethernet1
    mode: default
    vlan: 44
    mtu: 9236
    multicast_limit: pps 10000
    to: pve1
  - port: Ethernet2
    mode: member
    lag: Port-Channel1
  - port: Ethernet4
    mode: dot1q-tunnel
  lags:
  - lag: Port-Channel1
    members: Ethernet2
    mode: lacp
    port_mode: trunk
    allowed: 44,50-52
    mlag: 1
    multi_chassis: enabled
    to: core
  - lag: Port-Channel1000
    members: none
    mode: unknown
    port_mode: trunk
    trunk_groups: MLAGPEER
lines:
  used:
  - '9: hostname eos1'
  - '11: ip igmp snooping robustness-variable 2'
  - '12: ip igmp snooping vlan 44 querier'
  - '13: ip igmp snooping vlan 44 querier address 10.44.0.12'
  - '14: ip igmp snooping vlan 44 querier query-interval 60'
  - '15: ip igmp snooping vlan 44 querier max-response-time 10'
  - '16: ip igmp snooping vlan 44 member 239.192.1.1 interface Ethernet1'
  - '17: ip igmp snooping vlan 44 multicast-router interface Ethernet2'
  - '19: mld snooping'
  - '20: vlan 44'
  - '22: vlan 44'
  - '23: name corosync'
  - '25: vlan 50-52'
  - '27: vlan 4094'
  - '28: name MLAG'
  - '29: trunk group MLAGPEER'
  - '31: interface Port-Channel1'
  - '32: description core'
  - '33: switchport trunk allowed vlan 44,50-52'
  - '34: switchport mode trunk'
  - '35: mlag 1'
  - '37: interface Port-Channel1000'
  - '38: switchport mode trunk'
  - '39: switchport trunk group MLAGPEER'
  - '41: interface Ethernet1'
  - '42: description pve1'
  - '43: mtu 9214'
  - '44: l2 mtu 9236'
  - '45: switchport access vlan 44'
  - '49: interface Ethernet2'
  - '50: channel-group 1 mode active'
  - '52: interface Ethernet3'
  - '53: no switchport'
  - '54: ip address 10.1.1.5/31'
  - '55: pim ipv4 sparse-mode'
  - '57: interface Ethernet4'
  - '58: switchport mode dot1q-tunnel'
  - '60: interface Management1'
  - '61: ip address 192.168.1.20/24'
  - '63: interface Vlan44'
  - '64: mtu 9000'
  - '65: ip address virtual 10.44.0.254/24'
  - '67: interface Vlan50'
  - '68: ip address 10.50.0.12/24'
  - '69: ip igmp'
  - '70: ip igmp version 2'
  - '71: pim ipv4 sparse-mode'
  not understood:
  - '46: storm-control multicast level 10'
  - '47: storm-control all level pps 10000'
  - '73: interface Vxlan1'
  - '74: vxlan source-interface Loopback1'
  - '75: vxlan vlan 44 vni 10044'
  - '76: vxlan flood vtep 10.0.0.2'
  - '78: mlag configuration'

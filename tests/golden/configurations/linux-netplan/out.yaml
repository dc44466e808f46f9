device:
  platform: netplan
  release: unknown
  host: unknown
  vlans: []
  vlans_named: '44'
  snooping:
    global: by-bridge
  querier:
    global: default-disabled
  routed:
  - if: eno3
    address: dhcp
  ports:
  - port: eno1
    mode: default
    mtu: 9000
  - port: eno4
    mode: default
  lags:
  - lag: bond0
    members: eno1, eno2
    mode: lacp
    lacp_rate: fast
    miimon: 100
  bridges:
  - bridge: br0
    ports: cluster
    address: 192.0.2.31/24
    snooping: default-enabled
    querier: default-disabled
    other_addresses: 2001:db8::31/64
  - bridge: ovs0
    kind: openvswitch
    ports: eno4
    vlan_aware: true
    address: none
    snooping: enabled
    querier: default-disabled
    fail_mode: secure
  vlan_ifs:
  - if: cluster
    vlan: 44
    over: bond0
  tunnels:
  - tunnel: vx7
    vni: 7
    group: 239.1.1.7
    over: br0
lines:
  used:
  - '1: network:'
  - '3: ethernets:'
  - '4: eno1: {mtu: 9000}'
  - '5: eno2:'
  - '6: dhcp4: no'
  - '7: eno3:'
  - '8: dhcp4: true'
  - '9: bonds:'
  - '10: bond0:'
  - '11: interfaces: [eno1, eno2]'
  - '12: parameters:'
  - '13: mode: 802.3ad'
  - '14: lacp-rate: fast'
  - '15: mii-monitor-interval: 100'
  - '16: bridges:'
  - '17: br0:'
  - '18: interfaces:'
  - '19: - cluster'
  - '20: addresses:'
  - '21: - 192.0.2.31/24:'
  - '22: label: "br0:c"'
  - '23: - "2001:db8::31/64"'
  - '24: parameters:'
  - '25: stp: false'
  - '26: vlans:'
  - '27: cluster:'
  - '28: id: 44'
  - '29: link: bond0'
  - '32: network:'
  - '33: bridges:'
  - '34: ovs0:'
  - '36: openvswitch:'
  - '37: mcast-snooping: true'
  - '38: fail-mode: secure'
  - '39: tunnels:'
  - '40: vx7:'
  - '41: mode: vxlan'
  - '42: id: 7'
  - '43: remote: 239.1.1.7'
  - '44: link: br0'
  not understood:
  - '35: interfaces: [eno4]'

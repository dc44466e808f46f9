device:
  platform: cisco-ios
  release: unknown
  host: unknown
  vlans: []
  vlans_named: 10,20
  snooping:
    global: default-enabled
  querier:
    global: default-disabled
  routed:
  - if: Vlan10
    vlan: 10
    address: 10.0.0.2/24
    pim: sparse
    querier: enabled
  ports:
  - port: GigabitEthernet1/0/1
    mode: access
    vlan: 10
  - port: GigabitEthernet1/0/2
    mode: access
    vlan: 10
  - port: GigabitEthernet1/0/3
    mode: default
    down: true
  - port: TenGigabitEthernet1/1/1
    mode: member
    allowed: 10,20
    lag: Port-channel1
  lags:
  - lag: Port-channel1
    members: TenGigabitEthernet1/1/1
    mode: lacp
    port_mode: trunk
    allowed: 10,20
lines:
  used:
  - '2: int range gi1/0/1 - 2'
  - '3: sw mo acc'
  - '4: sw acc vlan 10'
  - '5: no shut'
  - '6: int gi1/0/3'
  - '7: shut'
  - '8: int te1/1/1'
  - '9: sw mo tr'
  - '10: sw tr al vl 10,20'
  - '11: chan 1 mode active'
  - '12: int vl10'
  - '13: ip add 10.0.0.2 255.255.255.0'
  - '14: ip pim sparse-mode'
  not understood: []

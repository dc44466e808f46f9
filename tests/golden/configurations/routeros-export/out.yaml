device:
  platform: routeros
  release: 7.16.2
  model: CRS326-24G-2S+
  host: rack 4
  vlans:
  - id: 44
    tagged: br-rack, bond-up
  - id: 50
    tagged: br-rack, bond-up
  - id: 51
    tagged: br-rack, bond-up
  snooping:
    global: by-bridge
    router_ports: ether2-pve2
    vlans:
      44:
        is: enabled
        membership_interval: 260
      50:
        is: enabled
        membership_interval: 260
      51:
        is: enabled
        membership_interval: 260
  querier:
    global: by-bridge
    vlans:
      44: disabled
      50: disabled
      51: disabled
  static_groups:
  - group: 239.44.0.1
    vlan: 44
    ports:
    - ether1
  mld:
    snooping:
      global: by-bridge
      router_ports: ether2-pve2
      vlans:
        44:
          is: enabled
          membership_interval: 260
        50:
          is: enabled
          membership_interval: 260
        51:
          is: enabled
          membership_interval: 260
    querier:
      global: by-bridge
      vlans:
        44: disabled
        50: disabled
        51: disabled
  routed:
  - if: vlan44-corosync
    vlan: 44
    address: 10.44.0.254/24
  - if: ether7
    address: dhcp
  management:
  - if: br-lab
    address: masked
  ports:
  - port: ether1
    mode: access
    vlan: 44
    mtu: 9092
    to: pve1 nic0
  - port: ether2-pve2
    mode: access
    vlan: 44
    multicast_limit: 5 % of unknown groups
  - port: ether8
    mode: routed
    down: true
  - port: sfp-sfpplus1
    mode: member
    lag: bond-up
  - port: sfp-sfpplus2
    mode: member
    lag: bond-up
  - port: ether5
    mode: default
    separate_bridge: enabled
  - port: ether6
    mode: routed
  lags:
  - lag: bond-up
    members: sfp-sfpplus1, sfp-sfpplus2
    mode: lacp
    port_mode: trunk
    allowed: 44,50-51
  bridges:
  - bridge: br-rack
    ports: ether1, ether2-pve2, bond-up
    vlan_aware: true
    address: none
    snooping: enabled
    querier: enabled
    port_options:
      ether1:
        fast_leave: enabled
      ether2-pve2:
        router: permanent
      bond-up:
        flood_unknown: disabled
    igmp_version: 3
    last_member_interval: 0.5
    membership_interval: 260
    other_querier_interval: 255
    query_interval: 65
  - bridge: br-lab
    ports: ether5
    address: masked
    snooping: default-disabled
    querier: enabled-without-effect
  vlan_ifs:
  - if: vlan44-corosync
    vlan: 44
    over: br-rack
lines:
  used:
  - '6: /interface bridge'
  - '7: add comment="cluster and rest" igmp-snooping=yes igmp-version=3 \'
  - '8: last-member-interval=500ms membership-interval=4m20s multicast-querier=yes \'
  - '9: name=br-rack querier-interval=00:04:15 query-interval=1m5s vlan-filtering=\'
  - '10: yes'
  - '11: add multicast-querier=yes name=br-lab'
  - '12: /interface ethernet'
  - '13: set [ find default-name=ether1 ] comment="pve1 nic0" l2mtu=9092 mtu=9000'
  - '14: set [ find default-name=ether2 ] name=ether2-pve2'
  - '15: set [ find default-name=ether8 ] disabled=yes'
  - '16: /interface vlan'
  - '17: add interface=br-rack name=vlan44-corosync vlan-id=44'
  - '18: /interface bonding'
  - '19: add mode=802.3ad name=bond-up slaves=sfp-sfpplus1,sfp-sfpplus2'
  - '24: /interface bridge port'
  - '26: add bridge=br-rack interface=ether2-pve2 multicast-router=permanent pvid=44'
  - '29: add bridge=br-lab interface=ether5 pvid=7'
  - '30: add bridge=br-lab disabled=yes interface=ether6'
  - '31: /interface bridge vlan'
  - '32: add bridge=br-rack tagged=br-rack,bond-up vlan-ids=44,50-51'
  - '34: /interface bridge mdb'
  - '35: add bridge=br-rack group=239.44.0.1 ports=ether1 vid=44'
  - '38: /interface ethernet switch port'
  - '41: /ip address'
  - '42: add address=10.44.0.254/24 interface=vlan44-corosync network=10.44.0.0'
  - '43: add address=xx.xx.xx.xx/24 interface=br-lab'
  - '44: /ip dhcp-client'
  - '45: add disabled=yes interface=ether8'
  - '46: add interface=ether7'
  - '51: /system identity'
  - '52: set name="rack 4"'
  not understood:
  - '25: add bridge=br-rack fast-leave=yes interface=ether1 pvid=44'
  - '27: add bridge=br-rack frame-types=admit-only-vlan-tagged interface=bond-up \'
  - '28: unknown-multicast-flood=no'
  - '39: set 3 default-vlan-id=auto'
  - '40: set ether2-pve2 limit-unknown-multicasts=yes storm-rate=5'
  - '50: add interface=ether7 upstream=yes'

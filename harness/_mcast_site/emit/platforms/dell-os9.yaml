title: Dell OS9 (Force10)
profiles: [dell-force10]
typed: in configuration mode (configure), then save the configuration with "write memory"
save: write memory
versions: [2]
snoops_first: true
mtu_header: 18

sources:
  mtu: >-
    Dell, OS9 Command Line Reference (mtu; difference between link MTU and IP MTU)
  guide: >-
    Dell, C9010 Administrator Guide, page 388, and OS9 Configuration Guide, page 405
  commands: >-
    Dell, OS 9.8(0.0) Command Reference, page 777
  io-aggregator: >-
    Dell, M I/O Aggregator User's Guide, page 183, and S4820T Command Reference, page 595
  z9000: >-
    Dell, Force10 Z9000 Command Reference, page 674
  remembered: >-
    General knowledge of OS9; no documentation was found for these commands

changes:
  snooping on:
    lines: ip igmp snooping enable
    undo: no ip igmp snooping enable
    proof: show running-config
    watch: this enables snooping in all VLANs except the default VLAN
    source: commands
    verified: true
  snooping off:
    lines: |
      interface vlan {vlan}
       no ip igmp snooping
    undo: |
      interface vlan {vlan}
       ip igmp snooping
    proof: show running-config interface vlan {vlan}
    source: remembered
    verified: false
  snooping on everywhere:
    lines: ip igmp snooping enable
    undo: no ip igmp snooping enable
    proof: show running-config
    watch: snooping remains disabled in the default VLAN
    source: commands
    verified: true
  querier on:
    lines: |
      interface vlan {vlan}
       ip address {address}/{prefix}
       ip igmp snooping querier
    undo: |
      interface vlan {vlan}
       no ip igmp snooping querier
       no ip address {address}/{prefix}
    proof: show ip igmp interface vlan {vlan}
    watch: >-
      if the VLAN already has an IP address, omit any "ip address" and "no ip address" commands, which would
      replace it; the querier does not start if the VLAN has a static router port
    source: guide
    verified: true
  querier address:
    lines: |
      interface vlan {vlan}
       ip address {address}/{prefix}
    undo: |
      interface vlan {vlan}
       no ip address {address}/{prefix}
    proof: show ip igmp interface vlan {vlan}
    source: guide
    verified: true
  querier interval:
    lines: |
      interface vlan {vlan}
       ip igmp query-interval {seconds}
    undo: |
      interface vlan {vlan}
       no ip igmp query-interval
    proof: show ip igmp interface vlan {vlan}
    source: remembered
    verified: false
  router port:
    lines: |
      interface vlan {vlan}
       ip igmp snooping mrouter interface {port}
    undo: |
      interface vlan {vlan}
       no ip igmp snooping mrouter interface {port}
    proof: show ip igmp snooping mrouter
    watch: a static router port stops the switch's own querier in this VLAN
    source: guide
    verified: true
  static group:
    lines: |
      interface vlan {vlan}
       ip igmp static-group {group}
    undo: |
      interface vlan {vlan}
       no ip igmp static-group {group}
    proof: show ip igmp groups
    watch: this command applies to routed VLANs
    source: z9000
    verified: true
  fast leave on:
    lines: |
      interface vlan {vlan}
       ip igmp snooping fast-leave
    undo: |
      interface vlan {vlan}
       no ip igmp snooping fast-leave
    proof: show running-config interface vlan {vlan}
    watch: use fast leave only if each port has a single host
    source: io-aggregator
    verified: true
  unregistered flooded:
    lines: ip igmp snooping flood
    undo: no ip igmp snooping flood
    proof: show running-config
    watch: this setting applies to all VLANs
    source: io-aggregator
    verified: true
  mtu:
    lines: |
      interface {port}
       mtu {mtu}
    undo: |
      interface {port}
       no mtu
    proof: show interfaces {port}
    watch: >-
      the value includes 18 bytes of Ethernet header and checksum; add 4 on a tagged port
    source: mtu
    verified: true
  storm control:
    lines: |
      interface {port}
       storm-control multicast {limit} in
    undo: |
      interface {port}
       no storm-control multicast {limit} in
    proof: show storm-control multicast
    source: remembered
    verified: false
  port enabled:
    lines: |
      interface {port}
       no shutdown
    undo: |
      interface {port}
       shutdown
    proof: show interfaces status
    source: remembered
    verified: false
  more vlans on trunk:
    lines: |
      interface Vlan {vlans}
       tagged {port}
    undo: |
      interface Vlan {vlans}
       no tagged {port}
    proof: show vlan id {vlans}
    source: remembered
    verified: false

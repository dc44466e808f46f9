title: Dell OS10 (SmartFabric)
profiles: [dell-os10]
typed: in configuration mode (configure terminal), then save the configuration with "write memory"
save: write memory
versions: [2, 3]
mtu_header: 32

sources:
  guide-mx9116n: >-
    Dell, MX9116n User Guide, pages 696 and 701
  reference-s3048: >-
    Dell, OS10 Reference Guide for S3048-ON, page 363; the address syntax is taken from running configurations
  guide-s4112: >-
    Dell, OS10 User Guide for S4112, page 1031
  disa: >-
    DISA guide for Dell OS10, rule OS10-L2S-000170
  ansible: >-
    Ansible, dellemc.os10, templates of the interface and VLAN roles
  remembered: >-
    General knowledge of OS10; no documentation was found for these commands

changes:
  snooping off:
    lines: |
      interface vlan{vlan}
       no ip igmp snooping
    undo: |
      interface vlan{vlan}
       ip igmp snooping
    proof: show ip igmp snooping interface vlan {vlan}
    source: guide-mx9116n
    verified: true
  snooping off everywhere:
    lines: no ip igmp snooping enable
    undo: ip igmp snooping enable
    proof: show ip igmp snooping summary
    source: guide-mx9116n
    verified: true
  querier on:
    lines: |
      interface vlan{vlan}
       ip address {address}/{prefix}
       ip igmp snooping querier
    undo: |
      interface vlan{vlan}
       no ip igmp snooping querier
       no ip address {address}/{prefix}
    proof: show ip igmp snooping interface vlan {vlan}
    watch: >-
      if the VLAN already has an IP address, omit any "ip address" and "no ip address" commands, which would
      replace it; older releases do not support a querier in a VLT pair
    source: reference-s3048
    verified: true
  querier address:
    lines: |
      interface vlan{vlan}
       ip address {address}/{prefix}
    undo: |
      interface vlan{vlan}
       no ip address {address}/{prefix}
    proof: show ip igmp snooping interface vlan {vlan}
    source: reference-s3048
    verified: true
  querier version:
    lines: |
      interface vlan{vlan}
       ip igmp version {version}
    undo: |
      interface vlan{vlan}
       no ip igmp version
    proof: show ip igmp snooping interface vlan {vlan}
    source: guide-s4112
    verified: true
  querier interval:
    lines: |
      interface vlan{vlan}
       ip igmp snooping query-interval {seconds}
    undo: |
      interface vlan{vlan}
       no ip igmp snooping query-interval
    proof: show ip igmp snooping interface vlan {vlan}
    source: remembered
    verified: false
  router port:
    lines: |
      interface vlan{vlan}
       ip igmp snooping mrouter interface {port}
    undo: |
      interface vlan{vlan}
       no ip igmp snooping mrouter interface {port}
    proof: show ip igmp snooping mrouter
    source: guide-mx9116n
    verified: true
  fast leave on:
    lines: |
      interface vlan{vlan}
       ip igmp snooping fast-leave
    undo: |
      interface vlan{vlan}
       no ip igmp snooping fast-leave
    proof: show running-configuration
    watch: use fast leave only if each port has a single host
    source: remembered
    verified: false
  unregistered flooded:
    lines: no multicast snooping flood-restrict
    undo: multicast snooping flood-restrict
    proof: show running-configuration
    watch: this setting applies to all VLANs, and is not available on the S4248
    source: guide-mx9116n
    verified: true
  mtu:
    lines: |
      interface {port}
       mtu {mtu}
    undo: |
      interface {port}
       no mtu
    proof: show interface {port}
    watch: >-
      the value includes 32 bytes of headers, as "show interface" reports; do not exceed 9216
    source: ansible
    verified: true
  storm control:
    lines: |
      interface {port}
       storm-control multicast {limit}
    undo: |
      interface {port}
       no storm-control multicast
    proof: show storm-control
    source: remembered
    verified: false
  mld snooping on:
    lines: |
      ipv6 mld snooping enable
      interface vlan{vlan}
       ipv6 mld snooping
    undo: |
      interface vlan{vlan}
       no ipv6 mld snooping
    proof: show ipv6 mld snooping groups
    source: disa
    verified: true
  port enabled:
    lines: |
      interface {port}
       no shutdown
    undo: |
      interface {port}
       shutdown
    proof: show interface status
    source: ansible
    verified: true
  access vlan:
    lines: |
      interface {port}
       switchport access vlan {vlan}
    undo: |
      interface {port}
       switchport access vlan {vlan_before}
    proof: show vlan {vlan}
    source: ansible
    verified: true
  more vlans on trunk:
    lines: |
      interface {port}
       switchport trunk allowed vlan {vlans}
    undo: |
      interface {port}
       no switchport trunk allowed vlan {vlans}
    proof: show vlan {vlans}
    source: ansible
    verified: true

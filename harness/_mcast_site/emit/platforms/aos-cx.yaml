title: Aruba AOS-CX
profiles: [aruba-cx]
typed: in configuration mode (configure terminal), then save the configuration with "write memory"
save: write memory
versions: [2, 3]
mtu_on_members: true

sources:
  guide: >-
    Aruba, AOS-CX 10.06 Multicast Guide, pages 12 to 50
  ansible: >-
    Aruba, AOS-CX Ansible collection, examples in the module documentation
  remembered: >-
    General knowledge of AOS-CX; no documentation was found for these commands

changes:
  snooping on:
    lines: |
      vlan {vlan}
       ip igmp snooping enable
    undo: |
      vlan {vlan}
       ip igmp snooping disable
    proof: show ip igmp snooping vlan {vlan}
    watch: do not enter "no ip igmp snooping", because it removes all snooping settings from the VLAN
    source: guide
    verified: true
  querier on:
    lines: |
      interface vlan {vlan}
       ip address {address}/{prefix}
       ip igmp enable
       ip igmp querier
    undo: |
      interface vlan {vlan}
       no ip igmp querier
       ip igmp disable
       no ip address {address}/{prefix}
    proof: show ip igmp interface vlan {vlan}
    shows: "Querier State : Querier"
    watch: >-
      if the VLAN interface already has an IP address, omit any "ip address" and "no ip address" commands,
      which would replace it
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
  querier version:
    lines: |
      interface vlan {vlan}
       ip igmp version {version}
      vlan {vlan}
       ip igmp snooping version {version}
    undo: |
      interface vlan {vlan}
       no ip igmp version
      vlan {vlan}
       no ip igmp snooping version
    proof: show ip igmp interface vlan {vlan}
    shows: "IGMP Operating Version : {version}"
    watch: if the interface and the VLAN specify different IGMP versions, the lower version applies
    source: guide
    verified: true
  querier interval:
    lines: |
      interface vlan {vlan}
       ip igmp querier interval {seconds}
    undo: |
      interface vlan {vlan}
       no ip igmp querier interval
    proof: show ip igmp interface vlan {vlan}
    source: guide
    verified: true
  router port:
    lines: |
      vlan {vlan}
       ip igmp snooping forward {port}
    undo: |
      vlan {vlan}
       no ip igmp snooping forward {port}
    proof: show running-config vlan {vlan}
    source: guide
    verified: true
  static group:
    lines: |
      vlan {vlan}
       ip igmp snooping static-group {group}
    undo: |
      vlan {vlan}
       no ip igmp snooping static-group {group}
    proof: show ip igmp snooping static-groups
    watch: >-
      the static group is forwarded to every port in the VLAN; each VLAN supports at most 32 static groups
    source: guide
    verified: true
  fast leave on:
    lines: |
      vlan {vlan}
       ip igmp snooping fastleave {port}
    undo: |
      vlan {vlan}
       no ip igmp snooping fastleave {port}
    proof: show running-config vlan {vlan}
    watch: use fast leave only if a single host is connected to the port
    source: guide
    verified: true
  unregistered flooded:
    lines: no ip igmp snooping drop-unknown
    undo: ip igmp snooping drop-unknown vlan-shared
    proof: show ip igmp snooping
    shows: Drop Unknown Multicast
    watch: this setting applies to all VLANs
    source: guide
    verified: true
  mtu:
    lines: |
      interface {port}
       mtu {mtu}
    undo: |
      interface {port}
       no mtu
    proof: show interface {port}
    source: remembered
    verified: false
  storm control:
    lines: |
      interface {port}
       rate-limit multicast {limit} kbps
    undo: |
      interface {port}
       no rate-limit multicast
    proof: show interface {port}
    source: ansible
    verified: true
  mld snooping on:
    lines: |
      vlan {vlan}
       ipv6 mld snooping enable
    undo: |
      vlan {vlan}
       ipv6 mld snooping disable
    proof: show ipv6 mld snooping vlan {vlan}
    source: remembered
    verified: false
  port enabled:
    lines: |
      interface {port}
       no shutdown
    undo: |
      interface {port}
       shutdown
    proof: show interface {port}
    source: remembered
    verified: false
  access vlan:
    lines: |
      interface {port}
       vlan access {vlan}
    undo: |
      interface {port}
       vlan access {vlan_before}
    proof: show vlan port {port}
    source: ansible
    verified: true
  native vlan:
    lines: |
      interface {port}
       vlan trunk native {vlan}
    undo: |
      interface {port}
       vlan trunk native {vlan_before}
    proof: show vlan port {port}
    source: ansible
    verified: true
  more vlans on trunk:
    lines: |
      interface {port}
       vlan trunk allowed {vlans}
    undo: |
      interface {port}
       no vlan trunk allowed {vlans}
    proof: show vlan port {port}
    source: ansible
    verified: true
  vlan created:
    lines: vlan {vlan}
    undo: no vlan {vlan}
    proof: show vlan {vlan}
    source: remembered
    verified: false

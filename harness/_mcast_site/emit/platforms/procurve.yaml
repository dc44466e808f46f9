title: ProCurve or ArubaOS-Switch (HP 2530, 2920, 2930, 3810, 5400)
profiles: [hp-procurve, hp-procurve-data-driven]
typed: in configuration mode (configure), then save the configuration with "write memory"
save: write memory
versions: [2, 3]
snoops_first: true

sources:
  aruba-16: >-
    HPE, ArubaOS-Switch 16.07 and 16.08 Multicast and Routing Guides (querier, interval, version, ip igmp);
    the address syntax is taken from running configurations
  guide-2920: >-
    HP 2920 Multicast and Routing Guide, page 14
  guide-2510g: >-
    HP 2510G Advanced Traffic Management Guide, Setting Fast-Leave
  mib: >-
    The unknown multicast object in HP's switch MIB, and a script for the HP 2530
  remembered: >-
    General knowledge of ProCurve; no documentation was found for these commands

changes:
  snooping on:
    lines: |
      vlan {vlan}
       ip igmp
    undo: |
      vlan {vlan}
       no ip igmp
    proof: show ip igmp vlan {vlan}
    watch: if the switch filters unregistered groups, members receive no multicast until they answer a query
    source: aruba-16
    verified: true
  querier on:
    lines: |
      vlan {vlan}
       ip address {address} {mask}
       ip igmp querier
    undo: |
      vlan {vlan}
       no ip igmp querier
       no ip address {address} {mask}
    proof: show ip igmp vlan {vlan}
    watch: >-
      the querier runs only if the VLAN has "ip igmp" and an IP address; if it already has an address, omit
      any "ip address" and "no ip address" commands
    source: aruba-16
    verified: true
  querier address:
    lines: |
      vlan {vlan}
       ip address {address} {mask}
    undo: |
      vlan {vlan}
       no ip address {address} {mask}
    proof: show ip igmp vlan {vlan}
    source: aruba-16
    verified: true
  querier version:
    lines: |
      vlan {vlan}
       ip igmp version {version}
    undo: |
      vlan {vlan}
       no ip igmp version
    proof: show ip igmp vlan {vlan} config
    watch: IGMPv3 requires release 16 or later
    source: aruba-16
    verified: true
  querier interval:
    lines: |
      vlan {vlan}
       ip igmp querier interval {seconds}
    undo: |
      vlan {vlan}
       no ip igmp querier interval
    proof: show ip igmp vlan {vlan} config
    source: aruba-16
    verified: true
  router port:
    lines: |
      vlan {vlan}
       ip igmp forward {port}
    undo: |
      vlan {vlan}
       ip igmp auto {port}
    proof: show ip igmp vlan {vlan} config
    source: remembered
    verified: false
  static group:
    lines: |
      vlan {vlan}
       ip igmp static-group {group}
    undo: |
      vlan {vlan}
       no ip igmp static-group {group}
    proof: show ip igmp vlan {vlan}
    watch: the static group is forwarded to every port in the VLAN
    source: guide-2920
    verified: true
  fast leave on:
    lines: |
      vlan {vlan}
       ip igmp forcedfastleave {port}
    undo: |
      vlan {vlan}
       no ip igmp forcedfastleave {port}
    proof: show ip igmp vlan {vlan} config
    watch: >-
      use forced fast leave only if a single host is connected to the port; "ip igmp fastleave" is enabled by
      default, and takes effect only on such ports
    source: guide-2510g
    verified: true
  fast leave off:
    lines: |
      vlan {vlan}
       no ip igmp fastleave {port}
    undo: |
      vlan {vlan}
       ip igmp fastleave {port}
    proof: show ip igmp vlan {vlan} config
    watch: if the port has "ip igmp forcedfastleave", remove that command instead
    source: guide-2510g
    verified: true
  unregistered flooded:
    lines: no igmp filter-unknown-mcast
    undo: igmp filter-unknown-mcast
    proof: show igmp filter-unknown-mcast
    watch: >-
      this setting applies to all VLANs; it restores the default, and models with data-driven IGMP drop
      unknown groups by default, so they need a querier instead
    source: mib
    verified: false
  mtu:
    lines: |
      vlan {vlan}
       jumbo
    undo: |
      vlan {vlan}
       no jumbo
    proof: show vlans {vlan}
    watch: this setting applies to all ports in the VLAN; the maximum frame size depends on the model
    source: remembered
    verified: false
  storm control:
    lines: |
      interface {port}
       rate-limit mcast in percent {limit}
    undo: |
      interface {port}
       no rate-limit mcast in
    proof: show rate-limit mcast
    source: remembered
    verified: false
  mld snooping on:
    lines: |
      vlan {vlan}
       ipv6 mld
    undo: |
      vlan {vlan}
       no ipv6 mld
    proof: show ipv6 mld vlan {vlan}
    source: remembered
    verified: false
  port enabled:
    lines: |
      interface {port}
       enable
    undo: |
      interface {port}
       disable
    proof: show interfaces brief {port}
    source: remembered
    verified: false
  access vlan:
    lines: |
      vlan {vlan}
       untagged {port}
    undo: |
      vlan {vlan_before}
       untagged {port}
    proof: show vlans ports {port}
    source: remembered
    verified: false
  more vlans on trunk:
    lines: |
      vlan {vlans}
       tagged {port}
    undo: |
      vlan {vlans}
       no tagged {port}
    proof: show vlans ports {port}
    source: remembered
    verified: false

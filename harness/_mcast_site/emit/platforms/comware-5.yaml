title: HP, H3C and 3Com Comware 5
profiles: [comware-5]
typed: in system view (system-view), then save the configuration with "save"
save: save
versions: [2, 3]
snoops_first: true

sources:
  wx3000e: >-
    H3C, WX3000E IGMP Snooping Commands (Comware 5)
  remembered: >-
    General knowledge of Comware; no documentation was found for these commands

changes:
  snooping on:
    lines: |
      igmp-snooping
       quit
      vlan {vlan}
       igmp-snooping enable
       quit
    undo: |
      vlan {vlan}
       undo igmp-snooping enable
       quit
    proof: display igmp-snooping group vlan {vlan}
    source: remembered
    verified: false
  querier on:
    lines: |
      vlan {vlan}
       igmp-snooping general-query source-ip {address}
       igmp-snooping querier
       quit
    undo: |
      vlan {vlan}
       undo igmp-snooping querier
       undo igmp-snooping general-query source-ip
       quit
    proof: display igmp-snooping group vlan {vlan}
    watch: >-
      router ports age out after 105 s, so keep the query interval shorter than that; the default is 60 s
    source: remembered
    verified: false
  newest version read:
    lines: |
      vlan {vlan}
       igmp-snooping version {version}
       quit
    undo: |
      vlan {vlan}
       undo igmp-snooping version
       quit
    proof: display igmp-snooping group vlan {vlan}
    source: remembered
    verified: false
  querier interval:
    lines: |
      vlan {vlan}
       igmp-snooping query-interval {seconds}
       quit
    undo: |
      vlan {vlan}
       undo igmp-snooping query-interval
       quit
    proof: display igmp-snooping group vlan {vlan}
    watch: router ports age out after 105 s, so keep the query interval below that
    source: remembered
    verified: false
  router port:
    lines: |
      interface {port}
       igmp-snooping static-router-port vlan {vlan}
       quit
    undo: |
      interface {port}
       undo igmp-snooping static-router-port vlan {vlan}
       quit
    proof: display igmp-snooping group vlan {vlan}
    source: wx3000e
    verified: true
  fast leave on:
    lines: |
      interface {port}
       igmp-snooping fast-leave vlan {vlan}
       quit
    undo: |
      interface {port}
       undo igmp-snooping fast-leave vlan {vlan}
       quit
    proof: display current-configuration interface {port}
    watch: use fast leave only if a single host is connected to the port
    source: wx3000e
    verified: true
  port enabled:
    lines: |
      interface {port}
       undo shutdown
    undo: |
      interface {port}
       shutdown
    proof: display interface {port}
    source: remembered
    verified: false
  access vlan:
    lines: |
      interface {port}
       port access vlan {vlan}
    undo: |
      interface {port}
       port access vlan {vlan_before}
    proof: display vlan {vlan}
    source: remembered
    verified: false
  native vlan:
    lines: |
      interface {port}
       port trunk pvid vlan {vlan}
    undo: |
      interface {port}
       port trunk pvid vlan {vlan_before}
    proof: display interface {port}
    source: remembered
    verified: false
  more vlans on trunk:
    lines: |
      interface {port}
       port trunk permit vlan {vlans}
    undo: |
      interface {port}
       undo port trunk permit vlan {vlans}
    proof: display vlan {vlans}
    source: remembered
    verified: false
  vlan created:
    lines: vlan {vlan}
    undo: undo vlan {vlan}
    proof: display vlan {vlan}
    source: remembered
    verified: false

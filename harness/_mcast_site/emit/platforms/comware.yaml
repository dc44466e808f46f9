title: HPE and H3C Comware 7
profiles: [comware]
typed: in system view (system-view), then save the configuration with "save"
save: save
versions: [2, 3]
snoops_first: true
mtu_header: 18

sources:
  h3c: >-
    H3C, Configuring IGMP snooping (Comware 7)
  reference-12900e: >-
    HPE, 12900E IP Multicast Command Reference 5200-4935, IGMP snooping commands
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
    proof: display igmp-snooping vlan {vlan}
    source: h3c
    verified: true
  snooping off:
    lines: |
      vlan {vlan}
       igmp-snooping disable
       quit
    undo: |
      vlan {vlan}
       igmp-snooping enable
       quit
    proof: display igmp-snooping vlan {vlan}
    source: reference-12900e
    verified: true
  snooping on everywhere:
    lines: |
      igmp-snooping
       global-enable
       quit
    undo: |
      igmp-snooping
       undo global-enable
       quit
    proof: display igmp-snooping
    source: h3c
    verified: true
  querier on:
    lines: |
      vlan {vlan}
       igmp-snooping general-query source-ip {address}
       igmp-snooping special-query source-ip {address}
       igmp-snooping querier
       quit
    undo: |
      vlan {vlan}
       undo igmp-snooping querier
       undo igmp-snooping special-query source-ip
       undo igmp-snooping general-query source-ip
       quit
    proof: display igmp-snooping vlan {vlan}
    watch: >-
      the querier needs a source address, because other switches do not learn a router port from queries sent
      from 0.0.0.0
    source: h3c
    verified: true
  querier address:
    lines: |
      vlan {vlan}
       igmp-snooping general-query source-ip {address}
       igmp-snooping special-query source-ip {address}
       quit
    undo: |
      vlan {vlan}
       undo igmp-snooping special-query source-ip
       undo igmp-snooping general-query source-ip
       quit
    proof: display igmp-snooping vlan {vlan}
    source: h3c
    verified: true
  newest version read:
    lines: |
      vlan {vlan}
       igmp-snooping version {version}
       quit
    undo: |
      vlan {vlan}
       undo igmp-snooping version
       quit
    proof: display igmp-snooping vlan {vlan}
    source: h3c
    verified: true
  querier version:
    lines: |
      vlan {vlan}
       igmp-snooping version {version}
       quit
    undo: |
      vlan {vlan}
       undo igmp-snooping version
       quit
    proof: display igmp-snooping vlan {vlan}
    watch: >-
      changing the version clears the snooping table; if drop-unknown is set, members lose traffic until the
      next query
    source: h3c
    verified: true
  querier interval:
    lines: |
      vlan {vlan}
       igmp-snooping query-interval {seconds}
       quit
    undo: |
      vlan {vlan}
       undo igmp-snooping query-interval
       quit
    proof: display igmp-snooping vlan {vlan}
    source: reference-12900e
    verified: true
  querier max response:
    lines: |
      vlan {vlan}
       igmp-snooping max-response-time {seconds}
       quit
    undo: |
      vlan {vlan}
       undo igmp-snooping max-response-time
       quit
    proof: display igmp-snooping vlan {vlan}
    source: h3c
    verified: true
  router port:
    lines: |
      interface {port}
       igmp-snooping static-router-port vlan {vlan}
       quit
    undo: |
      interface {port}
       undo igmp-snooping static-router-port vlan {vlan}
       quit
    proof: display igmp-snooping static-router-port
    source: h3c
    verified: true
  static group:
    lines: |
      interface {port}
       igmp-snooping static-group {group} vlan {vlan}
       quit
    undo: |
      interface {port}
       undo igmp-snooping static-group {group} vlan {vlan}
       quit
    proof: display igmp-snooping static-group
    source: h3c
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
    source: h3c
    verified: true
  unregistered flooded:
    lines: |
      vlan {vlan}
       undo igmp-snooping drop-unknown
       quit
    undo: |
      vlan {vlan}
       igmp-snooping drop-unknown
       quit
    proof: display igmp-snooping vlan {vlan}
    shows: "Drop-unknown: Disabled"
    source: h3c
    verified: true
  mtu:
    lines: |
      interface {port}
       jumboframe enable {mtu}
       quit
    undo: |
      interface {port}
       jumboframe enable
       quit
    proof: display interface {port}
    watch: >-
      the value is the frame length, including 18 bytes of Ethernet header and checksum; add 4 on a tagged
      port; most models forward jumbo frames by default
    source: remembered
    verified: false
  storm control:
    lines: |
      interface {port}
       multicast-suppression {limit}
       quit
    undo: |
      interface {port}
       undo multicast-suppression
       quit
    proof: display interface {port}
    source: remembered
    verified: false
  mld snooping on:
    lines: |
      mld-snooping
       quit
      vlan {vlan}
       mld-snooping enable
       quit
    undo: |
      vlan {vlan}
       undo mld-snooping enable
       quit
    proof: display mld-snooping
    source: remembered
    verified: false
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

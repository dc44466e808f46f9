title: Huawei VRP
profiles: [huawei]
typed: >-
  in system view (system-view), then enter "commit" on newer releases and save the configuration with "save"
save: save
versions: [1, 2, 3]
snoops_first: true

sources:
  guide: >-
    Huawei, product documentation, Configuring the Querier Function and Configuring IGMP Snooping Querier
  prompt-leave: >-
    Huawei, product documentation, prompt leave of IGMP snooping in VLANs
  static: >-
    Huawei, product documentation, examples with static router ports and static groups of Layer 2 multicast
  notes: >-
    Notes on VRP commands (igmp-snooping version, multicast drop-unknown)
  remembered: >-
    General knowledge of VRP; no documentation was found for these commands

changes:
  snooping on:
    lines: |
      igmp-snooping enable
      vlan {vlan}
       igmp-snooping enable
       quit
    undo: |
      vlan {vlan}
       undo igmp-snooping enable
       quit
    proof: display igmp-snooping vlan {vlan}
    watch: >-
      the undo leaves the switch-wide command "igmp-snooping enable" in place, because other VLANs may need it
    source: guide
    verified: true
  snooping off everywhere:
    lines: undo igmp-snooping enable
    undo: igmp-snooping enable
    proof: display igmp-snooping
    watch: on some releases this removes the snooping settings of all VLANs, so save the configuration first
    source: remembered
    verified: false
  querier on:
    lines: |
      vlan {vlan}
       igmp-snooping send-query source-address {address}
       igmp-snooping querier enable
       quit
    undo: |
      vlan {vlan}
       undo igmp-snooping querier enable
       undo igmp-snooping send-query source-address
       quit
    proof: display igmp-snooping querier vlan {vlan}
    watch: >-
      the querier cannot be used if the VLAN interface runs IGMP or PIM; its default source address is
      192.168.0.1; the newest releases use "igmp snooping" instead of "igmp-snooping"
    source: guide
    verified: true
  querier address:
    lines: |
      vlan {vlan}
       igmp-snooping send-query source-address {address}
       quit
    undo: |
      vlan {vlan}
       undo igmp-snooping send-query source-address
       quit
    proof: display igmp-snooping vlan {vlan}
    source: guide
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
    source: notes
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
    source: notes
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
    watch: the default query interval is 60 s, whereas other vendors use 125 s
    source: guide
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
    source: guide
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
    proof: display igmp-snooping router-port vlan {vlan}
    source: static
    verified: true
  static group:
    lines: |
      interface {port}
       l2-multicast static-group group-address {group} vlan {vlan}
       quit
    undo: |
      interface {port}
       undo l2-multicast static-group group-address {group} vlan {vlan}
       quit
    proof: display igmp-snooping port-info vlan {vlan}
    source: static
    verified: true
  fast leave on:
    lines: |
      vlan {vlan}
       igmp-snooping prompt-leave
       quit
    undo: |
      vlan {vlan}
       undo igmp-snooping prompt-leave
       quit
    proof: display igmp-snooping vlan {vlan}
    watch: use fast leave only if each port has a single host
    source: prompt-leave
    verified: true
  unregistered flooded:
    lines: |
      vlan {vlan}
       undo multicast drop-unknown
       quit
    undo: |
      vlan {vlan}
       multicast drop-unknown
       quit
    proof: display igmp-snooping vlan {vlan}
    watch: >-
      this command restores the default, and most S series switches drop unknown groups by default; they
      need a querier instead
    source: notes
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
       port default vlan {vlan}
    undo: |
      interface {port}
       port default vlan {vlan_before}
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
       port trunk allow-pass vlan {vlans}
    undo: |
      interface {port}
       undo port trunk allow-pass vlan {vlans}
    proof: display vlan {vlans}
    source: remembered
    verified: false
  vlan created:
    lines: vlan {vlan}
    undo: undo vlan {vlan}
    proof: display vlan {vlan}
    source: remembered
    verified: false

title: FastIron (Brocade and Ruckus ICX, FCX)
profiles: [brocade-icx]
typed: in configuration mode (configure terminal), then save the configuration with "write memory"
save: write memory
versions: [2, 3]
snoops_first: true

sources:
  tofu: >-
    FastIron 09.0.10 running configurations from the tests of a configuration tool
  runbook: >-
    Runbook and change log of a network with ICX switches
  guide-7150: >-
    An administrator's guide to the ICX 7150 with FastIron 08.0.90
  guide: >-
    Brocade, FastIron IP Multicast Configuration Guide 53-1003085-02, pages 24 and 25
  guide-l2: >-
    Brocade, FastIron Platform and Layer 2 Switching Configuration Guide, IGMP/MLD snooping on MCT cluster devices
  remembered: >-
    General knowledge of FastIron; no documentation was found for these commands

effects:
  - setting: the frame size
    matches: [jumbo$]
    interrupts: switch
    changes: [mtu]
    source: remembered

checks:
  querier:
    command: show ip multicast vlan {vlan}
    expected: [cfg active]
    source: runbook
    verified: true
  groups:
    command: show ip multicast group
    expected: ["{group}"]
    source: guide-7150

changes:
  snooping on:
    lines: |
      vlan {vlan}
       multicast passive
    undo: |
      vlan {vlan}
       no multicast passive
    proof: show ip multicast vlan {vlan}
    shows: vlan cfg passive
    watch: another device must act as the querier; otherwise memberships expire after 260 s
    source: runbook
    verified: true
  snooping off:
    lines: |
      vlan {vlan}
       multicast disable-igmp-snoop
    undo: |
      vlan {vlan}
       no multicast disable-igmp-snoop
    proof: show ip multicast vlan {vlan}
    shows: is not enabled
    watch: >-
      use this command if the VLAN has no "multicast" command in its configuration; otherwise remove that
      command instead
    source: tofu
    verified: true
  snooping on everywhere:
    lines: ip multicast passive
    undo: no ip multicast
    proof: show ip multicast
    shows: glb cfg passive
    watch: each VLAN needs a querier
    source: guide-l2
    verified: true
  querier on:
    lines: |
      vlan {vlan}
       multicast active
    undo: |
      vlan {vlan}
       multicast passive
    proof: show ip multicast vlan {vlan}
    shows: vlan cfg active
    watch: >-
      this also enables snooping; queries are sent from the address of the VLAN's ve interface, or from the
      management address
    source: runbook
    verified: true
  querier off:
    lines: |
      vlan {vlan}
       multicast passive
    undo: |
      vlan {vlan}
       multicast active
    proof: show ip multicast vlan {vlan}
    shows: vlan cfg passive
    source: runbook
    verified: true
  vlan interface created:
    lines: |
      vlan {vlan}
       router-interface ve {unit}
      interface ve {unit}
       ip address {address}/{prefix}
    undo: |
      vlan {vlan}
       no router-interface ve {unit}
    proof: show ip interface ve {unit}
    watch: if another VLAN already uses ve {unit}, use a free number
    source: remembered
    verified: false
  querier address:
    lines: |
      interface ve {unit}
       ip address {address}/{prefix}
    undo: |
      interface ve {unit}
       no ip address {address}/{prefix}
    proof: show ip multicast vlan {vlan}
    watch: this interface must be assigned to the VLAN (router-interface ve {unit})
    source: remembered
    verified: false
  querier version:
    lines: |
      vlan {vlan}
       multicast version {version}
    undo: |
      vlan {vlan}
       no multicast version {version}
    proof: show ip multicast vlan {vlan}
    shows: cfg V{version}
    watch: this command alone enables neither snooping nor the querier
    source: tofu
    verified: true
  querier interval:
    lines: ip multicast query-interval {seconds}
    undo: no ip multicast query-interval {seconds}
    proof: show ip multicast
    shows: Query={seconds}
    watch: this setting applies to all VLANs
    source: guide-7150
    verified: true
  router port:
    lines: |
      vlan {vlan}
       multicast router-port ethernet {port}
    undo: |
      vlan {vlan}
       no multicast router-port ethernet {port}
    proof: show ip multicast vlan {vlan}
    shows: rtr ports
    source: runbook
    verified: true
  static group:
    lines: |
      vlan {vlan}
       multicast static-group {group} ethernet {port}
    undo: |
      vlan {vlan}
       no multicast static-group {group} ethernet {port}
    proof: show ip multicast group
    source: guide-7150
    verified: true
  fast leave on:
    lines: |
      vlan {vlan}
       multicast fast-leave-v2
    undo: |
      vlan {vlan}
       no multicast fast-leave-v2
    proof: show ip multicast vlan {vlan}
    watch: use fast leave only if each port has a single host; for IGMPv3, use "multicast tracking" instead
    source: guide
    verified: true
  unregistered flooded:
    lines: ip multicast flood-unregistered
    undo: no ip multicast flood-unregistered
    proof: show running-config
    watch: this setting applies to all VLANs, and is not available in older releases
    source: runbook
    verified: true
  mtu:
    lines: jumbo
    undo: no jumbo
    proof: show jumbo
    watch: this applies to all ports
    source: remembered
    verified: false
  storm control:
    lines: |
      interface ethernet {port}
       multicast limit {limit} kbps
    undo: |
      interface ethernet {port}
       no multicast limit
    proof: show running-config
    watch: the unit of the limit depends on the model
    source: remembered
    verified: false
  mld snooping on:
    lines: |
      vlan {vlan}
       multicast6 passive
    undo: |
      vlan {vlan}
       no multicast6 passive
    proof: show ipv6 multicast vlan {vlan}
    source: runbook
    verified: true
  mld querier on:
    lines: |
      vlan {vlan}
       multicast6 active
    undo: |
      vlan {vlan}
       multicast6 passive
    proof: show ipv6 multicast vlan {vlan}
    shows: vlan cfg active
    source: runbook
    verified: true
  port enabled:
    lines: |
      interface {port}
       enable
    undo: |
      interface {port}
       disable
    proof: show interfaces brief
    source: remembered
    verified: false
  more vlans on trunk:
    lines: |
      vlan {vlans}
       tagged {port}
    undo: |
      vlan {vlans}
       no tagged {port}
    proof: show vlan {vlans}
    source: remembered
    verified: false

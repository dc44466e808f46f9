title: Cisco NX-OS
profiles: [cisco-nxos]
typed: >-
  in configuration mode (configure terminal), then save the configuration with "copy running-config
  startup-config"
save: copy running-config startup-config
show:
  interface: show running-config interface {name}
  vlan: show running-config vlan {name}
  ip access-list: show ip access-lists {name}
  section: show running-config | section "{name}"
  lines: show running-config | include {name}
versions: [1, 2, 3]

sources:
  outputs: >-
    Device output in the test data of ntc-templates and genieparser, and in public lab notes
  interfaces-9000: >-
    Cisco, Nexus 9000 Interfaces Configuration Guide 10.6
  operations-5000: >-
    Cisco, Nexus 5000 Operations Guide and Interfaces Configuration Guide, vPC consistency checks
  transcript: >-
    A public transcript of a Nexus 9000; the guide for release 10.6 does not state this condition
  record: >-
    Log of commands tested on a Nexus 9000 with NX-OS 9.3(16)
  guide-7000: >-
    Cisco, Nexus 7000 Multicast Routing Configuration Guide, Configuring IGMP Snooping
  batfish: >-
    Batfish test configurations for NX-OS
  configurations: >-
    Running configurations, and scripts that remove a trunk's allowed VLAN list or change individual VLANs in
    it
  ansible: >-
    Ansible, cisco.nxos, modules for LAG interfaces and ACL interfaces
  remembered: >-
    General knowledge of NX-OS; no documentation was found for these commands

effects:
  - setting: the LACP rate
    matches: [lacp rate]
    interrupts: link
    precondition: a member accepts this command only while it is shut down, so change one member at a time
    needs_shutdown: true
    checks: [lag]
    source: transcript
    verified: true
  - setting: the LACP mode of suspension or convergence
    matches: ["lacp (?:suspend-individual|graceful-convergence)"]
    interrupts: link
    precondition: a port channel accepts this command only while it is shut down
    needs_shutdown: true
    checks: [lag]
    source: interfaces-9000
    verified: true
  - setting: the MTU of a port
    matches: [mtu]
    within: interface (?:Ethernet|port-channel).*
    interrupts: link
    checks: [link, lag]
    changes: [mtu]
    source: remembered
  - setting: a setting that both vPC peers must share
    matches: [switchport mode, switchport trunk native vlan, spanning-tree port type, channel-group]
    only_on_mlag: true
    precondition: change the vPC peer directly afterwards, because the secondary suspends the vPC until both agree
    source: operations-5000
    verified: true
  - setting: a setting that both vPC peers must share
    matches: [spanning-tree mode]
    when: vpc domain
    precondition: change the vPC peer directly afterwards, because the secondary suspends all vPCs until both agree
    source: operations-5000
    verified: true
  - setting: a setting that both vPC peers must share
    matches: [spanning-tree mode]
    when: no graceful consistency-check
    precondition: without the graceful consistency check, both vPC peers suspend all vPCs until both are changed
    is_unmet: true
    source: operations-5000
    verified: true
  - setting: a setting that both vPC peers must share
    matches: [switchport mode, switchport trunk native vlan, spanning-tree port type, channel-group]
    only_on_mlag: true
    when: no graceful consistency-check
    precondition: without the graceful consistency check, both vPC peers suspend the vPC until both are changed
    is_unmet: true
    source: operations-5000
    verified: true

checks:
  querier:
    command: show ip igmp snooping vlan {vlan}
    expected: [IGMP querier present]
    unexpected: [IGMP querier none]
    source: outputs
    verified: true
  groups:
    command: show ip igmp snooping groups vlan {vlan}
    expected: ["{group}"]
    source: outputs
    verified: true
  lag:
    command: show port-channel summary interface port-channel {number}
    expected: ["Eth{slot}(P)"]
    source: outputs
    verified: true
  link:
    command: show interface {port}
    expected: ["{port} is up"]
    source: outputs
    verified: true
  forwarding:
    command: show spanning-tree interface {port}
    expected: [FWD]
    unexpected: [BLK, BKN, LRN]
    source: remembered

changes:
  snooping on:
    lines: |
      vlan configuration {vlan}
       ip igmp snooping
    undo: |
      vlan configuration {vlan}
       no ip igmp snooping
    proof: show ip igmp snooping vlan {vlan}
    watch: >-
      members may receive no multicast until they answer the next query, so make sure that a querier is
      running first
    source: record
    verified: true
  snooping off:
    lines: |
      vlan configuration {vlan}
       no ip igmp snooping
    undo: |
      vlan configuration {vlan}
       ip igmp snooping
    proof: show ip igmp snooping vlan {vlan}
    shows: IGMP snooping disabled
    source: record
    verified: true
  snooping off everywhere:
    lines: no ip igmp snooping
    undo: ip igmp snooping
    proof: show ip igmp snooping
    shows: IGMP Snooping disabled
    watch: multicast is then flooded in every VLAN, which Cisco advises against
    source: guide-7000
    verified: true
  querier on:
    lines: |
      vlan configuration {vlan}
       ip igmp snooping querier {address}
    undo: |
      vlan configuration {vlan}
       no ip igmp snooping querier {address}
    proof: show ip igmp snooping vlan {vlan}
    shows: "IGMP querier present, address: {address}"
    source: record
    verified: true
  querier version:
    lines: |
      vlan configuration {vlan}
       ip igmp snooping version {version}
    undo: |
      vlan configuration {vlan}
       no ip igmp snooping version
    proof: show ip igmp snooping vlan {vlan}
    shows: "version: {version}"
    source: record
    verified: true
  querier interval:
    lines: |
      vlan configuration {vlan}
       ip igmp snooping query-interval {seconds}
    undo: |
      vlan configuration {vlan}
       no ip igmp snooping query-interval
    proof: show ip igmp snooping vlan {vlan}
    shows: "Querier interval: {seconds} secs"
    source: record
    verified: true
  router port:
    lines: |
      vlan configuration {vlan}
       ip igmp snooping mrouter interface {port}
    undo: |
      vlan configuration {vlan}
       no ip igmp snooping mrouter interface {port}
    proof: show ip igmp snooping mrouter vlan {vlan}
    watch: the switch accepts a nonexistent port name without reporting an error
    source: record
    verified: true
  static group:
    lines: |
      vlan configuration {vlan}
       ip igmp snooping static-group {group} interface {port}
    undo: |
      vlan configuration {vlan}
       no ip igmp snooping static-group {group} interface {port}
    proof: show ip igmp snooping groups vlan {vlan}
    watch: the switch accepts a nonexistent port name without reporting an error
    source: record
    verified: true
  fast leave on:
    lines: |
      vlan configuration {vlan}
       ip igmp snooping fast-leave
    undo: |
      vlan configuration {vlan}
       no ip igmp snooping fast-leave
    proof: show ip igmp snooping vlan {vlan}
    shows: IGMPv2 Fast leave enabled
    watch: use fast leave only if each port has a single host
    source: record
    verified: true
  unregistered flooded:
    lines: |
      vlan configuration {vlan}
       no ip igmp snooping optimise-multicast-flood
    undo: |
      vlan configuration {vlan}
       ip igmp snooping optimise-multicast-flood
    proof: show ip igmp snooping vlan {vlan}
    shows: Optimised Multicast Flood (OMF) disabled
    watch: the Nexus 7000 supports this command; the Nexus 9000 rejects it and needs a querier instead
    source: remembered
    verified: false
  mtu:
    lines: |
      interface {port}
       mtu {mtu}
    undo: |
      interface {port}
       no mtu
    proof: show interface {port}
    shows: MTU {mtu} bytes
    watch: >-
      set the MTU on every port along the path; a Nexus 7000 accepts only 1500 or the value of "system
      jumbomtu" on a switched port, and a Nexus 5000 takes the MTU from a network-qos policy
    source: batfish
    verified: true
  storm control:
    lines: |
      interface {port}
       storm-control multicast level {limit}
    undo: |
      interface {port}
       no storm-control multicast level
    proof: show interface {port} counters storm-control
    watch: when the limit is exceeded, all multicast is dropped, including cluster traffic
    source: batfish
    verified: true
  all vlans on trunk:
    lines: |
      interface {port}
       no switchport trunk allowed vlan
    undo: |
      interface {port}
       switchport trunk allowed vlan {vlans}
    proof: show interface trunk
    source: configurations
    verified: true
  more vlans on trunk:
    lines: |
      interface {port}
       switchport trunk allowed vlan add {vlans}
    undo: |
      interface {port}
       switchport trunk allowed vlan remove {vlans}
    proof: show interface trunk
    source: configurations
    verified: true
  mld snooping on:
    lines: ipv6 mld snooping
    undo: no ipv6 mld snooping
    proof: show ipv6 mld snooping
    watch: only newer Nexus 9000 models support this command
    source: remembered
    verified: false
  port enabled:
    lines: |
      interface {port}
       no shutdown
    undo: |
      interface {port}
       shutdown
    proof: show interface {port} status
    source: configurations
    verified: true
  access vlan:
    lines: |
      interface {port}
       switchport access vlan {vlan}
    undo: |
      interface {port}
       switchport access vlan {vlan_before}
    proof: show interface {port} switchport
    source: configurations
    verified: true
  native vlan:
    lines: |
      interface {port}
       switchport trunk native vlan {vlan}
    undo: |
      interface {port}
       switchport trunk native vlan {vlan_before}
    proof: show interface trunk
    source: configurations
    verified: true
  trunk mode:
    lines: |
      interface {port}
       switchport trunk allowed vlan {vlans}
       switchport mode trunk
    undo: |
      interface {port}
       switchport mode access
       no switchport trunk allowed vlan
    proof: show interface trunk
    source: configurations
    verified: true
  vlan created:
    lines: vlan {vlan}
    undo: no vlan {vlan}
    proof: show vlan id {vlan}
    source: configurations
    verified: true
  vlan active:
    lines: |
      vlan {vlan}
       state active
    undo: |
      vlan {vlan}
       state suspend
    proof: show vlan id {vlan}
    watch: >-
      if the VLAN was disabled with "shutdown", use "no shutdown" instead
    source: remembered
    verified: false
  vlan interface enabled:
    lines: |
      interface Vlan{vlan}
       no shutdown
    undo: |
      interface Vlan{vlan}
       shutdown
    proof: show ip interface brief
    source: configurations
    verified: true
  lag mode:
    lines: |
      interface {port}
       no channel-group
       channel-group {number} mode {mode}
    undo: |
      interface {port}
       no channel-group
       channel-group {number} mode {mode_before}
    proof: show port-channel summary
    watch: >-
      the members of a port-channel must use the same mode, so the port-channel is down until all of them are
      changed
    source: ansible
    verified: true
  acl entry:
    lines: |
      ip access-list {acl}
       1 permit {match}
    undo: |
      ip access-list {acl}
       no 1
    proof: show ip access-lists {acl}
    watch: >-
      if sequence number 1 is in use, resequence the list first; the entry applies wherever the list is used
    source: remembered
    verified: false
  acl removed:
    lines: |
      interface {port}
       no ip port access-group {acl} {direction}
    undo: |
      interface {port}
       ip port access-group {acl} {direction}
    proof: show running-config interface {port}
    source: ansible
    verified: true
  port unprotected:
    lines: |
      interface {port}
       no switchport isolated
    undo: |
      interface {port}
       switchport isolated
    proof: show running-config interface {port}
    source: remembered
    verified: false

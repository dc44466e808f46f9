title: Arista EOS
profiles: [arista]
typed: in configuration mode (configure terminal), then save the configuration with "write memory"
save: write memory
show:
  interface: show running-config interfaces {name}
  vlan: show running-config section ^vlan.{name}$
  ip access-list: show ip access-lists {name}
  section: show running-config section {name}
  lines: show running-config | include {name}
versions: [1, 2, 3]

sources:
  outputs: >-
    Device output in the test data of ntc-templates
  avd: >-
    Templates and intended configurations of eos_cli_config_gen, part of Arista's configuration generator AVD
  words: >-
    Scripts that convert older EOS commands to the newer syntax (multicast-router, member, fast-leave)
  disa: >-
    DISA guide for Arista EOS 4.2x, rule ARST-L2-000130
  configurations: >-
    Scripts that remove the allowed VLAN list from an EOS trunk
  remembered: >-
    General knowledge of EOS, which uses the same syntax as IOS to add and remove VLANs on a trunk

checks:
  querier:
    command: show igmp snooping querier vlan {vlan}
    note: >-
      The output must list the address of a querier for VLAN {vlan}. Before EOS 4.23, the command is
      "show ip igmp snooping querier".
    source: remembered
  groups:
    command: show ip igmp snooping groups vlan {vlan}
    expected: ["{group}"]
    source: remembered
  lag:
    command: show port-channel summary
    expected: ["Et{slot}(P"]
    note: Recent releases call this command "show port-channel dense".
    source: outputs
    verified: true
  link:
    command: show interfaces {port}
    expected: [line protocol is up]
    source: outputs
    verified: true
  forwarding:
    command: show spanning-tree interface {port}
    expected: [forwarding]
    unexpected: [discarding, learning]
    source: remembered

changes:
  snooping off:
    lines: no ip igmp snooping vlan {vlan}
    undo: default ip igmp snooping vlan {vlan}
    proof: show ip igmp snooping
    source: avd
    verified: true
  snooping on:
    lines: ip igmp snooping vlan {vlan}
    undo: no ip igmp snooping vlan {vlan}
    proof: show ip igmp snooping
    watch: >-
      the snooping tables are initially empty, so make sure that a querier is running before you enable
      snooping
    source: avd
    verified: true
  snooping off everywhere:
    lines: no ip igmp snooping
    undo: ip igmp snooping
    proof: show ip igmp snooping
    source: avd
    verified: true
  querier on:
    lines: |
      ip igmp snooping vlan {vlan} querier address {address}
      ip igmp snooping vlan {vlan} querier
    undo: |
      no ip igmp snooping vlan {vlan} querier
      no ip igmp snooping vlan {vlan} querier address
    proof: show igmp snooping querier
    source: avd
    verified: true
  querier address:
    lines: ip igmp snooping vlan {vlan} querier address {address}
    undo: no ip igmp snooping vlan {vlan} querier address
    proof: show igmp snooping querier
    source: avd
    verified: true
  querier version:
    lines: ip igmp snooping vlan {vlan} querier version {version}
    undo: no ip igmp snooping vlan {vlan} querier version
    proof: show igmp snooping querier status
    source: avd
    verified: true
  querier interval:
    lines: ip igmp snooping vlan {vlan} querier query-interval {seconds}
    undo: no ip igmp snooping vlan {vlan} querier query-interval
    proof: show igmp snooping querier status
    source: avd
    verified: true
  querier max response:
    lines: ip igmp snooping vlan {vlan} querier max-response-time {seconds}
    undo: no ip igmp snooping vlan {vlan} querier max-response-time
    proof: show igmp snooping querier status
    source: avd
    verified: true
  router port:
    lines: ip igmp snooping vlan {vlan} multicast-router interface {port}
    undo: no ip igmp snooping vlan {vlan} multicast-router interface {port}
    proof: show ip igmp snooping mrouter
    watch: older releases use the keyword "mrouter" instead of "multicast-router"
    source: words
    verified: true
  static group:
    lines: ip igmp snooping vlan {vlan} member {group} interface {port}
    undo: no ip igmp snooping vlan {vlan} member {group} interface {port}
    proof: show ip igmp snooping groups
    watch: older releases use the keyword "static" instead of "member"
    source: words
    verified: true
  fast leave on:
    lines: ip igmp snooping vlan {vlan} fast-leave
    undo: no ip igmp snooping vlan {vlan} fast-leave
    proof: show ip igmp snooping
    watch: >-
      use fast leave only if each port has a single host; older releases use the keyword "immediate-leave"
    source: avd
    verified: true
  mtu:
    lines: |
      interface {port}
       l2 mtu {mtu}
    undo: |
      interface {port}
       no l2 mtu
    proof: show interfaces {port}
    watch: >-
      switched frames of up to 9214 bytes are forwarded by default, so this command can only lower the limit;
      it is not confirmed whether the value includes the Ethernet header, so test with full-size packets
    source: avd
    verified: true
  storm control:
    lines: |
      interface {port}
       storm-control multicast level {limit}
    undo: |
      interface {port}
       no storm-control multicast
    proof: show storm-control
    watch: when the limit is exceeded, all multicast is dropped, including cluster traffic
    source: avd
    verified: true
  all vlans on trunk:
    lines: |
      interface {port}
       no switchport trunk allowed vlan
    undo: |
      interface {port}
       switchport trunk allowed vlan {vlans}
    proof: show interfaces trunk
    source: configurations
    verified: true
  more vlans on trunk:
    lines: |
      interface {port}
       switchport trunk allowed vlan add {vlans}
    undo: |
      interface {port}
       switchport trunk allowed vlan remove {vlans}
    proof: show interfaces trunk
    source: remembered
    verified: false
  mld snooping on:
    lines: |
      mld snooping
       vlan {vlan}
    undo: no mld snooping
    proof: show mld snooping
    watch: >-
      the undo command disables MLD snooping in all VLANs
    source: disa
    verified: true
  port enabled:
    lines: |
      interface {port}
       no shutdown
    undo: |
      interface {port}
       shutdown
    proof: show interfaces {port} status
    source: avd
    verified: true
  access vlan:
    lines: |
      interface {port}
       switchport access vlan {vlan}
    undo: |
      interface {port}
       switchport access vlan {vlan_before}
    proof: show interfaces {port} switchport
    source: avd
    verified: true
  native vlan:
    lines: |
      interface {port}
       switchport trunk native vlan {vlan}
    undo: |
      interface {port}
       switchport trunk native vlan {vlan_before}
    proof: show interfaces trunk
    source: avd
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
    proof: show interfaces trunk
    source: avd
    verified: true
  vlan created:
    lines: vlan {vlan}
    undo: no vlan {vlan}
    proof: show vlan id {vlan}
    source: avd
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
    source: avd
    verified: true
  vlan interface enabled:
    lines: |
      interface Vlan{vlan}
       no shutdown
    undo: |
      interface Vlan{vlan}
       shutdown
    proof: show ip interface brief
    source: remembered
    verified: false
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
    source: avd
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
       no ip access-group {acl} {direction}
    undo: |
      interface {port}
       ip access-group {acl} {direction}
    proof: show running-config interface {port}
    source: avd
    verified: true

title: Arista EOS
profiles: [arista]
typed: in configuration mode (configure terminal), then save the configuration with "write memory"
versions: [1, 2, 3]

sources:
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
    proof: show ip igmp snooping querier
    source: avd
    verified: true
  querier address:
    lines: ip igmp snooping vlan {vlan} querier address {address}
    undo: no ip igmp snooping vlan {vlan} querier address
    proof: show ip igmp snooping querier
    source: avd
    verified: true
  querier version:
    lines: ip igmp snooping vlan {vlan} querier version {version}
    undo: no ip igmp snooping vlan {vlan} querier version
    proof: show ip igmp snooping querier status
    source: avd
    verified: true
  querier interval:
    lines: ip igmp snooping vlan {vlan} querier query-interval {seconds}
    undo: no ip igmp snooping vlan {vlan} querier query-interval
    proof: show ip igmp snooping querier status
    source: avd
    verified: true
  querier max response:
    lines: ip igmp snooping vlan {vlan} querier max-response-time {seconds}
    undo: no ip igmp snooping vlan {vlan} querier max-response-time
    proof: show ip igmp snooping querier status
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
    verified: false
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
    source: disa
    verified: true

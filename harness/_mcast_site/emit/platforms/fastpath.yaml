title: FASTPATH (Netgear M4300, M4250, 7300; EdgeSwitch)
profiles: [netgear-m4300]
typed: at the privileged prompt, which ends with "#", then save the configuration with "write memory"
save: write memory
versions: [1, 2]
mtu_header: 18

sources:
  manual: >-
    Netgear, M4300 CLI Manual, software 12, pages 569 to 587
  remembered: >-
    General knowledge of FASTPATH; no documentation was found for these commands

checks:
  querier:
    command: show igmpsnooping querier vlan {vlan}
    note: The operational state must be Querier, or Non-Querier if another device is the querier.
    source: manual
    verified: true

changes:
  snooping on:
    lines: |
      configure
      set igmp
      exit
      vlan database
      set igmp {vlan}
      exit
    undo: |
      vlan database
      no set igmp {vlan}
      exit
    proof: show igmpsnooping
    watch: >-
      with firmware 12, members receive no multicast until they answer a query, so make sure that a querier is
      running first; the undo leaves the switch-wide command "set igmp" in place, because other VLANs may need
      it
    source: manual
    verified: true
  snooping off:
    lines: |
      vlan database
      no set igmp {vlan}
      exit
    undo: |
      vlan database
      set igmp {vlan}
      exit
    proof: show igmpsnooping
    source: manual
    verified: true
  snooping off everywhere:
    lines: |
      configure
      no set igmp
      exit
    undo: |
      configure
      set igmp
      exit
    proof: show igmpsnooping
    source: manual
    verified: true
  querier on:
    lines: |
      configure
      set igmp querier
      exit
      vlan database
      set igmp querier {vlan}
      set igmp querier {vlan} address {address}
      exit
    undo: |
      vlan database
      no set igmp querier {vlan}
      no set igmp querier {vlan} address
      exit
    proof: show igmpsnooping querier vlan {vlan}
    watch: >-
      the querier runs only in VLANs with snooping enabled, and uses IGMPv1 unless you also enter "set igmp
      querier version 2"; the undo leaves the switch-wide command "set igmp querier" in place, because other
      VLANs may need it
    source: manual
    verified: true
  querier address:
    lines: |
      vlan database
      set igmp querier {vlan} address {address}
      exit
    undo: |
      vlan database
      no set igmp querier {vlan} address
      exit
    proof: show igmpsnooping querier vlan {vlan}
    source: manual
    verified: true
  querier version:
    lines: |
      configure
      set igmp querier version {version}
      exit
    undo: |
      configure
      no set igmp querier version
      exit
    proof: show igmpsnooping querier
    watch: this setting applies to all VLANs; the default is version 1
    source: manual
    verified: true
  querier interval:
    lines: |
      configure
      set igmp querier query-interval {seconds}
      exit
    undo: |
      configure
      no set igmp querier query-interval
      exit
    proof: show igmpsnooping querier
    watch: this setting applies to all VLANs
    source: manual
    verified: true
  router port:
    lines: |
      configure
      interface {port}
      set igmp mrouter {vlan}
      exit
      exit
    undo: |
      configure
      interface {port}
      no set igmp mrouter {vlan}
      exit
      exit
    proof: show igmpsnooping mrouter vlan {port}
    source: manual
    verified: true
  static group:
    lines: |
      configure
      macfilter {mac} {vlan}
      interface {port}
      macfilter adddest {mac} {vlan}
      exit
      exit
    undo: |
      configure
      no macfilter {mac} {vlan}
      exit
    proof: show mac-address-table staticfiltering
    watch: the entry matches a MAC address, and 32 multicast groups share each MAC address
    source: remembered
    verified: false
  fast leave on:
    lines: |
      vlan database
      set igmp fast-leave {vlan}
      exit
    undo: |
      vlan database
      no set igmp fast-leave {vlan}
      exit
    proof: show igmpsnooping fast-leave
    watch: >-
      use fast leave only if each port has a single host; firmware 12 enables it automatically on ports
      without a spanning tree neighbour, unless you enter "no set igmp fast-leave auto-assignment"
    source: manual
    verified: true
  mtu:
    lines: |
      configure
      interface {port}
      mtu {mtu}
      exit
      exit
    undo: |
      configure
      interface {port}
      no mtu
      exit
      exit
    proof: show interface ethernet {port}
    watch: >-
      the value includes 18 bytes of Ethernet header and checksum; add 4 on a tagged port
    source: remembered
    verified: false
  storm control:
    lines: |
      configure
      interface {port}
      storm-control multicast
      storm-control multicast level {limit}
      exit
      exit
    undo: |
      configure
      interface {port}
      no storm-control multicast
      exit
      exit
    proof: show storm-control
    source: remembered
    verified: false
  mld snooping on:
    lines: |
      configure
      set mld
      exit
      vlan database
      set mld {vlan}
      exit
    undo: |
      vlan database
      no set mld {vlan}
      exit
    proof: show mldsnooping
    watch: >-
      the undo leaves the switch-wide command "set mld" in place, because other VLANs may need it
    source: remembered
    verified: false

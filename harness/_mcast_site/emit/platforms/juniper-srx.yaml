title: Juniper SRX
profiles: [juniper-srx]
typed: >-
  in configuration mode (configure), then enter "commit confirmed 5", followed by "commit" if everything works
versions: [1, 2, 3]

sources:
  igmp-interface: >-
    Juniper, reference for the [edit protocols igmp interface] hierarchy
  statements: >-
    Juniper, IGMP snooping statement vlan, including its syntax on the SRX 210
  remembered: >-
    General knowledge of Junos; no documentation was found for these commands

changes:
  snooping off:
    lines: set protocols igmp-snooping vlan {vlan_name} disable
    undo: delete protocols igmp-snooping vlan {vlan_name} disable
    proof: show igmp-snooping vlans
    watch: >-
      newer models do not support "disable"; on those, use "delete protocols igmp-snooping vlan {vlan_name}"
      instead
    source: statements
    verified: true
  querier on:
    lines: set protocols igmp interface {interface}
    undo: delete protocols igmp interface {interface}
    proof: show igmp interface {interface}
    watch: >-
      the security zone must allow inbound IGMP (host-inbound-traffic protocols igmp); otherwise the device
      receives neither reports nor queries from other queriers
    source: igmp-interface
    verified: true
  querier version:
    lines: set protocols igmp interface {interface} version {version}
    undo: delete protocols igmp interface {interface} version
    proof: show igmp interface {interface}
    source: remembered
    verified: false
  mld querier on:
    lines: set protocols mld interface {interface}
    undo: delete protocols mld interface {interface}
    proof: show mld interface {interface}
    source: igmp-interface
    verified: true

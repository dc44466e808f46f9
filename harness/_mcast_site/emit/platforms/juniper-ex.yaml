title: Juniper EX before ELS (2200 to 4500, 8200)
profiles: [juniper-ex]
typed: >-
  in configuration mode (configure), then enter "commit confirmed 5", followed by "commit" if everything works
show:
  section: show configuration {name} | display set
versions: [1, 2, 3]
mtu_header: 14

sources:
  outputs: >-
    Device output in the test data of ntc-templates
  mtu: >-
    Juniper, Network Interfaces for EX4300 Switches (media MTU, encapsulation overhead)
  statements: >-
    Juniper, IGMP snooping statements vlan, static and immediate-leave for EX switches
  igmp-interface: >-
    Juniper, reference for the [edit protocols igmp interface] hierarchy
  configurations: >-
    The Gathering, published configurations of its EX switches (gathering/tgmanage)
  remembered: >-
    General knowledge of Junos; no documentation was found for these commands

effects:
  - setting: the MTU of a port
    matches: ['interfaces (?:interface-range )?\S+ mtu']
    interrupts: link
    checks: [link, lag]
    changes: [mtu]
    source: mtu
    verified: true

checks:
  groups:
    command: show igmp-snooping membership vlan {vlan_name}
    expected: ["{group}"]
    source: remembered
  lag:
    command: show lacp interfaces {member}
    expected: [Collecting distributing]
    source: outputs
    verified: true
  link:
    command: show interfaces {port}
    expected: [Physical link is Up]
    source: outputs
    verified: true
  forwarding:
    command: show spanning-tree interface {port}
    expected: [FWD]
    unexpected: [BLK, LRN]
    source: remembered

changes:
  snooping off:
    lines: set protocols igmp-snooping vlan {vlan_name} disable
    undo: delete protocols igmp-snooping vlan {vlan_name} disable
    proof: show igmp-snooping vlans
    watch: once snooping is disabled, the output no longer lists this VLAN
    source: statements
    verified: true
  snooping off everywhere:
    lines: set protocols igmp-snooping vlan all disable
    undo: delete protocols igmp-snooping vlan all disable
    proof: show igmp-snooping vlans
    source: statements
    verified: true
  querier on:
    lines: set protocols igmp interface vlan.{unit}
    undo: delete protocols igmp interface vlan.{unit}
    proof: show igmp interface vlan.{unit}
    watch: >-
      the querier runs only if the VLAN has a routed interface (l3-interface vlan.{unit}) with an IP address
    source: igmp-interface
    verified: true
  vlan interface created:
    lines: |
      set interfaces vlan unit {unit} family inet address {address}/{prefix}
      set vlans {vlan_name} l3-interface vlan.{unit}
    undo: |
      delete vlans {vlan_name} l3-interface
      delete interfaces vlan unit {unit}
    proof: show interfaces vlan.{unit} terse
    watch: if another VLAN already uses unit {unit}, use a free unit number in all steps
    source: configurations
    verified: true
  querier address:
    lines: set interfaces vlan unit {unit} family inet address {address}/{prefix}
    undo: delete interfaces vlan unit {unit} family inet address {address}/{prefix}
    proof: show igmp interface vlan.{unit}
    watch: this interface must be assigned to the VLAN (l3-interface vlan.{unit})
    source: remembered
    verified: false
  querier version:
    lines: set protocols igmp interface vlan.{unit} version {version}
    undo: delete protocols igmp interface vlan.{unit} version
    proof: show igmp interface vlan.{unit}
    source: remembered
    verified: false
  querier interval:
    lines: set protocols igmp query-interval {seconds}
    undo: delete protocols igmp query-interval
    proof: show igmp interface
    watch: this setting applies to all interfaces
    source: remembered
    verified: false
  router port:
    lines: set protocols igmp-snooping vlan {vlan_name} interface {port} multicast-router-interface
    undo: delete protocols igmp-snooping vlan {vlan_name} interface {port} multicast-router-interface
    proof: show igmp-snooping vlans {vlan_name} detail
    source: statements
    verified: true
  static group:
    lines: set protocols igmp-snooping vlan {vlan_name} interface {port} static group {group}
    undo: delete protocols igmp-snooping vlan {vlan_name} interface {port} static group {group}
    proof: show igmp-snooping membership
    source: statements
    verified: true
  fast leave on:
    lines: set protocols igmp-snooping vlan {vlan_name} immediate-leave
    undo: delete protocols igmp-snooping vlan {vlan_name} immediate-leave
    proof: show igmp-snooping vlans {vlan_name} detail
    watch: use fast leave only if each port has a single host
    source: statements
    verified: true
  mtu:
    lines: set interfaces {port} mtu {mtu}
    undo: delete interfaces {port} mtu
    proof: show interfaces {port}
    watch: >-
      the value includes the 14-byte Ethernet header; add 4 on a tagged port, and do not exceed 9216
    source: mtu
    verified: true
  storm control:
    lines: delete ethernet-switching-options storm-control interface {port} no-multicast
    undo: set ethernet-switching-options storm-control interface {port} no-multicast
    proof: show configuration ethernet-switching-options
    source: remembered
    verified: false
  mld snooping on:
    lines: set protocols mld-snooping vlan {vlan_name}
    undo: delete protocols mld-snooping vlan {vlan_name}
    proof: show mld-snooping vlans
    source: remembered
    verified: false
  port enabled:
    lines: delete interfaces {port} disable
    undo: set interfaces {port} disable
    proof: show interfaces {port} terse
    source: remembered
    verified: false
  access vlan:
    lines: |
      delete interfaces {port} unit 0 family ethernet-switching vlan members
      set interfaces {port} unit 0 family ethernet-switching vlan members {vlan}
    undo: |
      delete interfaces {port} unit 0 family ethernet-switching vlan members
      set interfaces {port} unit 0 family ethernet-switching vlan members {vlan_before}
    proof: show vlans
    source: remembered
    verified: false
  more vlans on trunk:
    lines: set interfaces {port} unit 0 family ethernet-switching vlan members {vlans}
    undo: delete interfaces {port} unit 0 family ethernet-switching vlan members {vlans}
    proof: show vlans
    source: remembered
    verified: false
  native vlan:
    lines: set interfaces {port} unit 0 family ethernet-switching native-vlan-id {vlan}
    undo: set interfaces {port} unit 0 family ethernet-switching native-vlan-id {vlan_before}
    proof: show ethernet-switching interfaces {port}
    source: remembered
    verified: false

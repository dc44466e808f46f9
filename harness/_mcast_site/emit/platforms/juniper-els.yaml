title: Juniper EX and QFX with ELS (2300, 3400, 4300 and later)
profiles: [juniper-els]
typed: >-
  in configuration mode (configure), then enter "commit confirmed 5", followed by "commit" if everything works
show:
  section: show configuration {name} | display set
versions: [2, 3]
snoops_first: true
mtu_header: 14

sources:
  outputs: >-
    Device output in the test data of ntc-templates
  mtu: >-
    Juniper, Network Interfaces for EX4300 Switches (media MTU, encapsulation overhead)
  statements: >-
    Juniper, IGMP snooping statements vlan, l2-querier and query-interval for QFX and EX with ELS
  terraform: >-
    IGMP snooping and storm control resources of the Terraform provider for Junos
  yang: >-
    Juniper, YANG models of Junos 23.4R2 for the EX Series (protocols and interfaces)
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
    command: show igmp snooping membership vlan {vlan_name}
    expected: ["{group}"]
    source: statements
    verified: true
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
  snooping on:
    lines: set protocols igmp-snooping vlan {vlan_name}
    undo: delete protocols igmp-snooping vlan {vlan_name}
    proof: show igmp snooping membership
    watch: >-
      members receive no multicast until they answer a query, so make sure that a querier is running first;
      the undo command removes all snooping settings from the VLAN
    source: statements
    verified: true
  snooping off everywhere:
    lines: deactivate protocols igmp-snooping
    undo: activate protocols igmp-snooping
    proof: show igmp snooping membership
    source: remembered
    verified: false
  querier on:
    lines: set protocols igmp-snooping vlan {vlan_name} l2-querier source-address {address}
    undo: delete protocols igmp-snooping vlan {vlan_name} l2-querier
    proof: show igmp snooping interface
    watch: this also enables snooping in the VLAN; QFabric uses "igmp-querier" instead of "l2-querier"
    source: statements
    verified: true
  querier version:
    lines: set protocols igmp-snooping vlan {vlan_name} version {version}
    undo: delete protocols igmp-snooping vlan {vlan_name} version
    proof: show configuration protocols igmp-snooping vlan {vlan_name}
    watch: Junos 23.4 has this statement; the querier of older releases may support only IGMPv2
    source: yang
    verified: true
  querier interval:
    lines: set protocols igmp-snooping vlan {vlan_name} query-interval {seconds}
    undo: delete protocols igmp-snooping vlan {vlan_name} query-interval
    proof: show igmp snooping interface
    source: statements
    verified: true
  querier max response:
    lines: set protocols igmp-snooping vlan {vlan_name} query-response-interval {seconds}
    undo: delete protocols igmp-snooping vlan {vlan_name} query-response-interval
    proof: show igmp snooping interface
    source: statements
    verified: true
  router port:
    lines: set protocols igmp-snooping vlan {vlan_name} interface {port}.0 multicast-router-interface
    undo: delete protocols igmp-snooping vlan {vlan_name} interface {port}.0 multicast-router-interface
    proof: show igmp snooping membership
    shows: "Multicast router interfaces: {port}.0"
    source: statements
    verified: true
  static group:
    lines: set protocols igmp-snooping vlan {vlan_name} interface {port}.0 static group {group}
    undo: delete protocols igmp-snooping vlan {vlan_name} interface {port}.0 static group {group}
    proof: show igmp snooping membership
    shows: "Group: {group}"
    source: statements
    verified: true
  fast leave on:
    lines: set protocols igmp-snooping vlan {vlan_name} immediate-leave
    undo: delete protocols igmp-snooping vlan {vlan_name} immediate-leave
    proof: show igmp snooping interface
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
    lines: |
      set forwarding-options storm-control-profiles multicast all bandwidth-percentage {limit}
      set interfaces {port} unit 0 family ethernet-switching storm-control multicast
    undo: delete interfaces {port} unit 0 family ethernet-switching storm-control
    proof: show configuration interfaces {port}
    source: terraform
    verified: true
  mld snooping on:
    lines: set protocols mld-snooping vlan {vlan_name}
    undo: delete protocols mld-snooping vlan {vlan_name}
    proof: show mld snooping membership
    source: yang
    verified: true
  port enabled:
    lines: delete interfaces {port} disable
    undo: set interfaces {port} disable
    proof: show interfaces {port} terse
    source: yang
    verified: true
  access vlan:
    lines: |
      delete interfaces {port} unit 0 family ethernet-switching vlan members
      set interfaces {port} unit 0 family ethernet-switching vlan members {vlan}
    undo: |
      delete interfaces {port} unit 0 family ethernet-switching vlan members
      set interfaces {port} unit 0 family ethernet-switching vlan members {vlan_before}
    proof: show vlans
    source: yang
    verified: true
  more vlans on trunk:
    lines: set interfaces {port} unit 0 family ethernet-switching vlan members {vlans}
    undo: delete interfaces {port} unit 0 family ethernet-switching vlan members {vlans}
    proof: show vlans
    source: remembered
    verified: false
  native vlan:
    lines: set interfaces {port} native-vlan-id {vlan}
    undo: set interfaces {port} native-vlan-id {vlan_before}
    proof: show ethernet-switching interface {port}
    source: yang
    verified: true

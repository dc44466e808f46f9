title: Cisco IOS or IOS-XE
profiles: [cisco-catalyst]
typed: in configuration mode (configure terminal), then save the configuration with "write memory"
save: write memory
show:
  interface: show running-config interface {name}
  vlan: show running-config vlan {name}
  ip access-list: show ip access-lists {name}
  section: show running-config | section {name}
  lines: show running-config | include {name}
versions: [1, 2, 3]

sources:
  outputs: >-
    Device output in the test data of ntc-templates and genieparser, and in public lab notes
  reference-metro: >-
    Cisco, Catalyst 3750 Metro Command Reference, system mtu
  transcripts: >-
    Public transcripts in which a VTP client rejects a VLAN
  reference-2960x: >-
    Cisco, Catalyst 2960-X Command Reference 15.0(2)EX, ip igmp snooping
  genie: >-
    IOS-XE commands in Cisco's test library genielibs, and sample output in genieparser
  record: >-
    Log of a change on a Catalyst switch, with the resulting configuration (per-VLAN querier)
  notes: >-
    Notes that include output from Catalyst switches (per-VLAN immediate-leave)
  guide-3560: >-
    Cisco, Catalyst 3560 Software Configuration Guide OL-8553-06, page 11-28
  mtu-9000: >-
    Cisco, Troubleshoot MTU on Catalyst 9000 Series Switches, document 217233
  reference-3750: >-
    Cisco, Catalyst 3750 Command Reference OL-8552-07, page 2-817
  configurations: >-
    Running configurations, and scripts that remove a trunk's allowed VLAN list or change individual VLANs in
    it
  yang: >-
    Cisco, YANG models of IOS-XE 17 (igmp, vlan, switch and ethernet)
  remembered: >-
    General knowledge

effects:
  - setting: the system MTU
    matches: ['system mtu(?: jumbo)? \d+']
    before_release: 16
    interrupts: switch
    precondition: write down the output of "show system mtu" first, because the configuration may omit the value
    in_configuration: false
    checks: [system mtu]
    changes: [mtu]
    source: reference-metro
    verified: true
  - setting: the system MTU
    matches: ['system mtu(?: jumbo)? \d+']
    checks: [system mtu]
    source: mtu-9000
    verified: true
  - setting: a VLAN
    matches: ['vlan \d[\d,-]*$']
    unless: vtp mode \w+
    precondition: the switch must not be a VTP client, which "show vtp status" shows
    changes: [vlan created]
    source: transcripts
    verified: true
  - setting: a VLAN
    matches: ['vlan \d[\d,-]*$']
    when: vtp mode client
    precondition: a VTP client rejects this command, so change the VLAN on the VTP server
    is_unmet: true
    source: transcripts
    verified: true

checks:
  querier:
    command: show ip igmp snooping querier vlan {vlan} detail
    expected: ["operational state : Querier"]
    source: outputs
    verified: true
  groups:
    command: show ip igmp snooping groups vlan {vlan}
    expected: ["{group}"]
    source: outputs
    verified: true
  lag:
    command: show etherchannel {number} summary
    expected: ["{slot}(P)"]
    source: outputs
    verified: true
  link:
    command: show interfaces {port}
    expected: [line protocol is up]
    source: outputs
    verified: true
  forwarding:
    command: show spanning-tree interface {port}
    expected: [FWD]
    unexpected: [BLK, BKN, LIS, LRN]
    source: outputs
    verified: true
  vlan:
    command: show vlan id {vlan}
    expected: [active]
    source: outputs
    verified: true
  system mtu:
    command: show system mtu
    expected: ["is {mtu} bytes"]
    unexpected: [On next reload]
    source: outputs
    verified: true

changes:
  snooping off:
    lines: no ip igmp snooping vlan {vlan}
    undo: ip igmp snooping vlan {vlan}
    proof: show ip igmp snooping vlan {vlan}
    shows: "IGMP snooping : Disabled"
    source: reference-2960x
    verified: true
  snooping on:
    lines: ip igmp snooping vlan {vlan}
    undo: no ip igmp snooping vlan {vlan}
    proof: show ip igmp snooping vlan {vlan}
    shows: "IGMP snooping : Enabled"
    watch: >-
      the snooping tables are initially empty, so make sure that a querier is running before you enable
      snooping
    source: reference-2960x
    verified: true
  snooping off everywhere:
    lines: no ip igmp snooping
    undo: ip igmp snooping
    proof: show ip igmp snooping
    shows: "IGMP snooping : Disabled"
    watch: this disables snooping in every VLAN, regardless of the per-VLAN settings
    source: reference-2960x
    verified: true
  querier on:
    lines: |
      ip igmp snooping vlan {vlan} querier address {address}
      ip igmp snooping vlan {vlan} querier
    undo: |
      no ip igmp snooping vlan {vlan} querier
      no ip igmp snooping vlan {vlan} querier address {address}
    proof: show ip igmp snooping querier vlan {vlan} detail
    shows: "operational state : Querier"
    watch: >-
      the querier sends no queries unless it has an address; if it stays inactive, your release also needs the
      global command "ip igmp snooping querier", which starts a querier in every VLAN
    source: record
    verified: true
  querier address:
    lines: ip igmp snooping vlan {vlan} querier address {address}
    undo: no ip igmp snooping vlan {vlan} querier address {address}
    proof: show ip igmp snooping querier vlan {vlan} detail
    source: genie
    verified: true
  querier version:
    lines: ip igmp snooping vlan {vlan} querier version {version}
    undo: no ip igmp snooping vlan {vlan} querier version {version}
    proof: show ip igmp snooping querier vlan {vlan} detail
    shows: "admin version : {version}"
    watch: >-
      version 3 requires a recent IOS-XE release; older models, such as the Catalyst 2960-X, support only
      versions 1 and 2
    source: genie
    verified: true
  querier interval:
    lines: ip igmp snooping vlan {vlan} querier query-interval {seconds}
    undo: no ip igmp snooping vlan {vlan} querier query-interval
    proof: show ip igmp snooping querier vlan {vlan} detail
    shows: "query-interval (sec) : {seconds}"
    source: genie
    verified: true
  querier max response:
    lines: ip igmp snooping vlan {vlan} querier max-response-time {seconds}
    undo: no ip igmp snooping vlan {vlan} querier max-response-time
    proof: show ip igmp snooping querier vlan {vlan} detail
    shows: "max-response-time (sec) : {seconds}"
    source: genie
    verified: true
  router port:
    lines: ip igmp snooping vlan {vlan} mrouter interface {port}
    undo: no ip igmp snooping vlan {vlan} mrouter interface {port}
    proof: show ip igmp snooping mrouter
    watch: a router port receives all multicast traffic in the VLAN
    source: genie
    verified: true
  static group:
    lines: ip igmp snooping vlan {vlan} static {group} interface {port}
    undo: no ip igmp snooping vlan {vlan} static {group} interface {port}
    proof: show ip igmp snooping groups vlan {vlan}
    source: genie
    verified: true
  fast leave on:
    lines: ip igmp snooping vlan {vlan} immediate-leave
    undo: no ip igmp snooping vlan {vlan} immediate-leave
    proof: show ip igmp snooping vlan {vlan}
    shows: "IGMPv2 immediate leave : Enabled"
    watch: use fast leave only if each port has a single host
    source: notes
    verified: true
  mtu:
    lines: system mtu jumbo {mtu}
    undo: no system mtu jumbo
    proof: show system mtu
    watch: >-
      this applies to all gigabit ports; the 9000 series uses "system mtu {mtu}" instead and needs no reload
    source: guide-3560
    verified: true
  port mtu:
    lines: |
      interface {port}
       mtu {mtu}
    undo: |
      interface {port}
       no mtu
    proof: show interfaces {port}
    shows: MTU {mtu} bytes
    watch: the 9000 series supports an MTU per port since IOS XE 17.1.1
    source: mtu-9000
    verified: true
  storm control:
    lines: |
      interface {port}
       storm-control multicast level {limit}
    undo: |
      interface {port}
       no storm-control multicast level
    proof: show storm-control multicast
    watch: when the limit is exceeded, all multicast is dropped, including cluster traffic
    source: reference-3750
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
    source: configurations
    verified: true
  mld snooping on:
    lines: |
      ipv6 mld snooping
      ipv6 mld snooping vlan {vlan}
    undo: no ipv6 mld snooping vlan {vlan}
    proof: show ipv6 mld snooping vlan {vlan}
    shows: "MLD snooping : Enabled"
    watch: >-
      the first line applies to all VLANs, and the undo command leaves it in place; if MLD snooping was
      disabled globally before, also undo it with "no ipv6 mld snooping"
    source: genie
    verified: true
  mld querier on:
    lines: |
      ipv6 mld snooping querier address {address6}
      ipv6 mld snooping querier
    undo: |
      no ipv6 mld snooping querier
      no ipv6 mld snooping querier address {address6}
    proof: show ipv6 mld snooping querier
    watch: a single MLD querier serves all VLANs, and it needs a link-local address
    source: genie
    verified: true
  port enabled:
    lines: |
      interface {port}
       no shutdown
    undo: |
      interface {port}
       shutdown
    proof: show interfaces {port} status
    source: configurations
    verified: true
  access vlan:
    lines: |
      interface {port}
       switchport access vlan {vlan}
    undo: |
      interface {port}
       switchport access vlan {vlan_before}
    proof: show interfaces {port} switchport
    source: configurations
    verified: true
  native vlan:
    lines: |
      interface {port}
       switchport trunk native vlan {vlan}
    undo: |
      interface {port}
       switchport trunk native vlan {vlan_before}
    proof: show interfaces trunk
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
    proof: show interfaces trunk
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
    source: yang
    verified: true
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
    proof: show etherchannel {number} summary
    watch: >-
      the members of a port-channel must use the same mode, so the port-channel is down until all of them are
      changed
    source: yang
    verified: true
  acl entry:
    lines: |
      ip access-list extended {acl}
       1 permit {match}
    undo: |
      ip access-list extended {acl}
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
    source: remembered
    verified: false
  port unprotected:
    lines: |
      interface {port}
       no switchport protected
    undo: |
      interface {port}
       switchport protected
    proof: show interfaces {port} switchport
    source: yang
    verified: true

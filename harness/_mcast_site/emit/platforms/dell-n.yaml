title: Dell N-series (DNOS 6)
profiles: [dell-n]
typed: in configuration mode (configure), then save the configuration with "write memory"
save: write memory
versions: [1, 2]
mtu_header: 18

sources:
  reference: >-
    Dell, N1500 Command Reference, page 515
  storm-control: >-
    Dell, N2200-ON Command Reference, page 1152
  remembered: >-
    General knowledge of DNOS; no documentation was found for these commands

changes:
  snooping on:
    lines: |
      ip igmp snooping
      ip igmp snooping vlan {vlan}
    undo: no ip igmp snooping vlan {vlan}
    proof: show ip igmp snooping
    watch: >-
      keep MLD snooping enabled as well; otherwise IGMP and MLD snooping prune each other's control traffic
    source: reference
    verified: true
  snooping off:
    lines: no ip igmp snooping vlan {vlan}
    undo: ip igmp snooping vlan {vlan}
    proof: show ip igmp snooping
    watch: disable MLD snooping at the same time
    source: reference
    verified: true
  snooping off everywhere:
    lines: no ip igmp snooping
    undo: ip igmp snooping
    proof: show ip igmp snooping
    watch: disable MLD snooping at the same time
    source: reference
    verified: true
  querier on:
    lines: |
      ip igmp snooping querier
      ip igmp snooping querier vlan {vlan}
      ip igmp snooping querier vlan {vlan} address {address}
    undo: |
      no ip igmp snooping querier vlan {vlan} address
      no ip igmp snooping querier vlan {vlan}
    proof: show ip igmp snooping querier vlan {vlan}
    shows: Operational State ... Querier
    watch: >-
      the querier may use IGMPv1 unless you also enter "ip igmp snooping querier version 2"; the undo leaves
      the switch-wide command "ip igmp snooping querier" in place, because other VLANs may need it
    source: remembered
    verified: false
  querier address:
    lines: ip igmp snooping querier vlan {vlan} address {address}
    undo: no ip igmp snooping querier vlan {vlan} address
    proof: show ip igmp snooping querier vlan {vlan}
    source: remembered
    verified: false
  querier version:
    lines: ip igmp snooping querier version {version}
    undo: no ip igmp snooping querier version
    proof: show ip igmp snooping querier
    source: remembered
    verified: false
  querier interval:
    lines: ip igmp snooping querier query-interval {seconds}
    undo: no ip igmp snooping querier query-interval
    proof: show ip igmp snooping querier
    source: remembered
    verified: false
  router port:
    lines: |
      interface {port}
      ip igmp snooping vlan {vlan} mrouter
      exit
    undo: |
      interface {port}
      no ip igmp snooping vlan {vlan} mrouter
      exit
    proof: show ip igmp snooping mrouter
    source: remembered
    verified: false
  static group:
    lines: mac address-table multicast static {mac} vlan {vlan} interface {port}
    undo: no mac address-table multicast static {mac} vlan {vlan} interface {port}
    proof: show mac address-table multicast
    watch: the entry matches a MAC address, and 32 multicast groups share each MAC address
    source: remembered
    verified: false
  fast leave on:
    lines: ip igmp snooping vlan {vlan} immediate-leave
    undo: no ip igmp snooping vlan {vlan} immediate-leave
    proof: show ip igmp snooping vlan {vlan}
    watch: use fast leave only if each port has a single host
    source: remembered
    verified: false
  unregistered flooded:
    lines: ip igmp snooping unregistered floodall
    undo: no ip igmp snooping unregistered floodall
    proof: show ip igmp snooping
    watch: this setting applies to all VLANs
    source: remembered
    verified: false
  mtu:
    lines: system jumbo mtu {mtu}
    undo: no system jumbo mtu
    proof: show interfaces mtu
    watch: >-
      the value includes 18 bytes of Ethernet header and checksum; add 4 if any port is tagged; it applies to
      all ports, whereas older releases use a per-port "mtu" command
    source: remembered
    verified: false
  storm control:
    lines: |
      interface {port}
      storm-control multicast level {limit}
      storm-control multicast
      exit
    undo: |
      interface {port}
      no storm-control multicast
      exit
    proof: show storm-control all
    watch: the limit applies only to traffic for groups that have no members
    source: storm-control
    verified: true
  mld snooping on:
    lines: ipv6 mld snooping
    undo: no ipv6 mld snooping
    proof: show ipv6 mld snooping
    source: remembered
    verified: false
  port enabled:
    lines: |
      interface {port}
       no shutdown
    undo: |
      interface {port}
       shutdown
    proof: show interfaces switchport {port}
    source: remembered
    verified: false
  access vlan:
    lines: |
      interface {port}
       switchport access vlan {vlan}
    undo: |
      interface {port}
       switchport access vlan {vlan_before}
    proof: show interfaces switchport {port}
    source: remembered
    verified: false
  native vlan:
    lines: |
      interface {port}
       switchport trunk native vlan {vlan}
    undo: |
      interface {port}
       switchport trunk native vlan {vlan_before}
    proof: show interfaces switchport {port}
    source: remembered
    verified: false
  more vlans on trunk:
    lines: |
      interface {port}
       switchport trunk allowed vlan add {vlans}
    undo: |
      interface {port}
       switchport trunk allowed vlan remove {vlans}
    proof: show interfaces switchport {port}
    source: remembered
    verified: false

title: Cisco small business (SG200 to SG500, CBS)
profiles: [cisco-sg300]
typed: in configuration mode (configure terminal), then save the configuration with "write"
save: write
versions: [2, 3]

sources:
  guide-300: >-
    Cisco, 300 Series Administration Guide, pages 155 and 156
  kin: >-
    Configurations of switches from other vendors that use the same commands (Eltex MES); not confirmed on a
    Cisco switch
  remembered: >-
    General knowledge of these switches; no documentation was found for these commands

effects:
  - setting: the frame size
    matches: [port jumbo-frame]
    interrupts: switch
    changes: [mtu]
    source: remembered

changes:
  snooping on:
    - clicks: |
        Multicast > Properties: Bridge Multicast Filtering Status Enable > Apply
        Multicast > IGMP Snooping: Enable > Apply
        Multicast > IGMP Snooping: VLAN {vlan} > Edit: IGMP Snooping Status Enable > Apply
      undo: |
        Multicast > IGMP Snooping: VLAN {vlan} > Edit: IGMP Snooping Status off > Apply
      proof: check Operational IGMP Snooping Status in the row for the VLAN
      watch: snooping requires Bridge Multicast Filtering, and is not available in VLANs learned through GVRP
      source: guide-300
      verified: true
    - lines: |
        bridge multicast filtering
        ip igmp snooping
        ip igmp snooping vlan {vlan}
      undo: no ip igmp snooping vlan {vlan}
      proof: show ip igmp snooping interface {vlan}
      source: kin
      verified: false
  querier on:
    - clicks: |
        Multicast > IGMP Snooping: VLAN {vlan} > Edit: IGMP Querier Status Enable, source address User Defined {address} > Apply
      undo: |
        Multicast > IGMP Snooping: VLAN {vlan} > Edit: IGMP Querier Status off > Apply
      proof: check the setting on the same page
      watch: make sure that this VLAN has no other querier; the field names may differ on your switch
      source: guide-300
      verified: true
    - lines: |
        ip igmp snooping vlan {vlan} querier address {address}
        ip igmp snooping vlan {vlan} querier
      undo: |
        no ip igmp snooping vlan {vlan} querier
        no ip igmp snooping vlan {vlan} querier address
      proof: show ip igmp snooping interface {vlan}
      source: kin
      verified: false
  querier version:
    lines: ip igmp snooping vlan {vlan} querier version {version}
    undo: no ip igmp snooping vlan {vlan} querier version
    proof: show ip igmp snooping interface {vlan}
    source: remembered
    verified: false
  querier interval:
    lines: |
      interface vlan {vlan}
       ip igmp query-interval {seconds}
    undo: |
      interface vlan {vlan}
       no ip igmp query-interval
    proof: show ip igmp snooping interface {vlan}
    source: remembered
    verified: false
  router port:
    lines: ip igmp snooping vlan {vlan} mrouter interface {port}
    undo: no ip igmp snooping vlan {vlan} mrouter interface {port}
    proof: show ip igmp snooping mrouter
    source: kin
    verified: false
  static group:
    lines: ip igmp snooping vlan {vlan} static {group} interface {port}
    undo: no ip igmp snooping vlan {vlan} static {group} interface {port}
    proof: show ip igmp snooping groups
    source: kin
    verified: false
  fast leave on:
    lines: ip igmp snooping vlan {vlan} immediate-leave
    undo: no ip igmp snooping vlan {vlan} immediate-leave
    proof: show ip igmp snooping interface {vlan}
    watch: use fast leave only if each port has a single host
    source: kin
    verified: false
  unregistered flooded:
    lines: |
      interface {port}
       bridge multicast unregistered forwarding
    undo: |
      interface {port}
       bridge multicast unregistered filtering
    proof: show bridge multicast unregistered
    watch: this setting must be configured separately on each port
    source: kin
    verified: false
  mtu:
    lines: port jumbo-frame
    undo: no port jumbo-frame
    proof: show ports jumbo-frame
    watch: this applies to all ports
    source: remembered
    verified: false
  storm control:
    lines: |
      interface {port}
       storm-control multicast level {limit}
    undo: |
      interface {port}
       no storm-control multicast
    proof: show storm-control
    watch: older releases count multicast together with broadcast traffic (storm-control include-multicast)
    source: remembered
    verified: false

title: Netgear smart switches (web interface)
profiles: [netgear-smart]
typed: >-
  in the switch's web interface, then save them with Maintenance > Save Configuration if your model has that
  page
versions: [1, 2]

sources:
  remembered: >-
    General knowledge of Netgear's web interface, whose page names vary by model and firmware

changes:
  snooping on:
    clicks: |
      Switching > Multicast > IGMP Snooping > Configuration: Admin Mode Enable > Apply
      Switching > Multicast > IGMP Snooping > VLAN Configuration: VLAN ID {vlan} > Add
    undo: |
      Switching > Multicast > IGMP Snooping > VLAN Configuration: VLAN ID {vlan} > Delete
    proof: check the row for the VLAN on the same page
    source: remembered
    verified: false
  snooping off everywhere:
    clicks: |
      Switching > Multicast > IGMP Snooping > Configuration: Admin Mode Disable > Apply
    undo: |
      Switching > Multicast > IGMP Snooping > Configuration: Admin Mode Enable > Apply
    proof: check the setting on the same page
    source: remembered
    verified: false
  querier on:
    clicks: |
      Switching > Multicast > IGMP Snooping > Querier Configuration: Querier Admin Mode Enable, address {address} > Apply
      Switching > Multicast > IGMP Snooping > Querier VLAN Configuration: VLAN ID {vlan}, address {address} > Add
    undo: |
      Switching > Multicast > IGMP Snooping > Querier VLAN Configuration: VLAN ID {vlan} > Delete
    proof: check the Querier VLAN Status page
    watch: smaller models have no querier; in that case, enable the querier on another switch in the VLAN
    source: remembered
    verified: false
  querier version:
    clicks: |
      Switching > Multicast > IGMP Snooping > Querier Configuration: IGMP Version {version} > Apply
    undo: |
      Switching > Multicast > IGMP Snooping > Querier Configuration: restore the previous IGMP Version > Apply
    proof: check the setting on the same page
    source: remembered
    verified: false
  querier interval:
    clicks: |
      Switching > Multicast > IGMP Snooping > Querier Configuration: Query Interval {seconds} > Apply
    undo: |
      Switching > Multicast > IGMP Snooping > Querier Configuration: restore the previous Query Interval > Apply
    proof: check the setting on the same page
    source: remembered
    verified: false

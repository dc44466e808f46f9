name: juniper-ex
title: Juniper EX (legacy Junos, before ELS)
vendor: Juniper
class: C
inherits: rfc-4541
about: >-
  By default, snooping is enabled on all VLANs and there is no querier. To run a querier, enable IGMP on a routed
  VLAN interface or on a router. Groups are forwarded to known members and to multicast router interfaces. If no
  router interface is known, unregistered groups are dropped; this is general knowledge and has not been confirmed
  in the documentation.

sources:
  snooping-guide: >-
    Juniper, Junos OS 13.2, Configuring IGMP Snooping (CLI Procedure) for the EX Series (the factory
    configuration enables snooping in all VLANs)
  wiki: Proxmox VE wiki, Multicast notes, section Juniper - JunOS
  unregistered-remembered: >-
    Juniper, Junos OS 13.2, Configuring IGMP Snooping on EX Series Switches (CLI procedure) (groups are forwarded to
    known members and multicast router interfaces); the behaviour without a router interface is general knowledge
  timers: >-
    Juniper, Junos OS 12.3, IGMP host-query interval reference (default timers)
  rvi-remembered: >-
    General knowledge: queries are sent from the routed VLAN interface and use its address
  overview: >-
    Juniper, Junos OS 10.3, IGMP Snooping on EX Series Switches Overview (IGMPv1, v2 and v3 are supported)
  vlan-statement: >-
    Juniper, vlan (IGMP Snooping) statement (the syntax for the legacy EX Series has no querier)
  immediate-leave: Juniper, Junos OS 13.2, immediate-leave (IGMP Snooping) statement (disabled by default)
  routed-timeout: >-
    Juniper, Junos OS 12.3, IGMP host-query interval reference (the formula for the group membership
    interval); that page describes routed interfaces, not snooping

snooping: {value: on, source: snooping-guide, verified: true}
newest_version: {value: 3, source: overview, verified: true}
querier: {value: off, source: vlan-statement, verified: true}
querier_needs_address: {value: true, source: rvi-remembered, verified: false}

unregistered: {value: router-ports, source: unregistered-remembered, verified: false}
flood_until: {value: never, source: unregistered-remembered, verified: false}

membership_interval: {value: 260s, source: routed-timeout, verified: false}
last_member_interval: {value: 1s, source: timers, verified: true}
fast_leave: {value: off, source: immediate-leave, verified: true}

querier_defaults:
  version: {value: 2, source: wiki, verified: true}
  query_interval: {value: 125s, source: timers, verified: true}
  max_response: {value: 10s, source: timers, verified: true}
  robustness: {value: 2, source: timers, verified: true}
  other_querier_interval: {value: 255s, source: timers, verified: true}

name: juniper-els
title: Juniper QFX and EX4300 or later (Junos ELS)
vendor: Juniper
class: C
inherits: juniper-ex
about: >-
  Junos snoops only in the VLANs that are configured under "protocols igmp-snooping". The factory
  configuration of the EX2300, EX3400 and EX4300 enables snooping, on the EX4300 only in the default VLAN.
  This profile therefore assumes that snooping is on; for a VLAN without the statement, set snooping: off.
  With snooping enabled, the switch is assumed to behave like the older EX series. To run a querier, configure
  l2-querier with a source address in the VLAN, or enable IGMP on the IRB interface.

sources:
  l2-querier: >-
    Juniper, l2-querier statement for IGMP snooping on the QFX Series (takes a source address)
  yang: >-
    Juniper, YANG model of Junos 23.4R2 for the EX Series, protocols igmp-snooping (default timers)
  remembered: >-
    General knowledge of Junos ELS; no document was found for this value
  factory: >-
    Juniper, hardware guides of the EX2300, EX3400 and EX4300, Default Configuration (snooping is enabled),
    and Junos OS 13.2, igmp-snooping statement for the QFX Series (disabled until configured)
  group-timeout: >-
    Juniper, Junos OS Multicast Protocols User Guide, Changing the IGMP Snooping Group Timeout Value on
    Switches (260 s by default)

snooping: {value: on, source: factory, verified: false}
querier: {value: off, source: l2-querier, verified: true}
querier_needs_address: {value: true, source: l2-querier, verified: true}

unregistered: {value: router-ports, source: remembered, verified: false}
flood_until: {value: never, source: remembered, verified: false}

membership_interval: {value: 260s, source: group-timeout, verified: true}
last_member_interval: {value: 1s, source: yang, verified: true}

querier_defaults:
  query_interval: {value: 125s, source: yang, verified: true}
  max_response: {value: 10s, source: yang, verified: true}
  robustness: {value: 2, source: yang, verified: true}

name: juniper-els
title: Juniper QFX and EX4300 or later (Junos ELS)
vendor: Juniper
class: D
inherits: juniper-ex
about: >-
  According to the statement reference, snooping is disabled until it is configured. The factory
  configuration of several EX models enables it (general knowledge, not verified); for those models, set
  snooping: on. With snooping enabled, the switch is assumed to behave like the older EX series. To run a
  querier, configure l2-querier with a source address in the VLAN, or enable IGMP on the IRB interface.

sources:
  reference: >-
    Juniper, Junos OS 13.2, igmp-snooping statement for the QFX Series (disabled until configured)
  l2-querier: >-
    Juniper, l2-querier statement for IGMP snooping on the QFX Series (takes a source address)
  yang: >-
    Juniper, YANG model of Junos 23.4R2 for the EX Series, protocols igmp-snooping (default timers)
  remembered: >-
    General knowledge of Junos ELS; no document was found for this value

snooping: {value: off, source: reference, verified: true}
querier: {value: off, source: l2-querier, verified: true}
querier_needs_address: {value: true, source: l2-querier, verified: true}

unregistered: {value: router-ports, source: remembered, verified: false}
flood_until: {value: never, source: remembered, verified: false}

last_member_interval: {value: 1s, source: yang, verified: true}

querier_defaults:
  query_interval: {value: 125s, source: yang, verified: true}
  max_response: {value: 10s, source: yang, verified: true}
  robustness: {value: 2, source: yang, verified: true}

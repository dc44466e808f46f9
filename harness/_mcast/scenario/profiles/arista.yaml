name: arista
title: Arista EOS
vendor: Arista
class: A
inherits: rfc-4541
about: >-
  Snooping and fast leave are enabled by default. The switch floods all multicast until it detects a querier,
  so a cluster without a querier keeps working. That it still floods unregistered groups once it knows a
  querier is an assumption, as are most of the timers.

sources:
  avd: >-
    Arista, AVD, eos_cli_config_gen schema for ip_igmp_snooping (snooping is enabled globally by default)
  health-check: >-
    Arista, eos-mcp-server, check-igmp-health (without a querier, pruning is inactive and all multicast is
    flooded)
  anta: >-
    Arista, ANTA, sample output of show ip igmp snooping in the multicast tests (immediate leave is enabled
    globally, router ports are learned from PIM, and the robustness is 2)
  remembered: >-
    General knowledge of EOS; no document was found for this value

snooping: {value: on, source: avd, verified: true}
querier: {value: off, source: remembered, verified: false}
querier_needs_address: {value: true, source: remembered, verified: false}

unregistered: {value: flood, source: remembered, verified: false}
flood_until: {value: querier, source: health-check, verified: true}

membership_interval: {value: 260s, source: remembered, verified: false}
fast_leave: {value: on, source: anta, verified: true}

learn_router_from_pim: {value: true, source: anta, verified: true}

querier_defaults:
  query_interval: {value: 125s, source: remembered, verified: false}
  max_response: {value: 10s, source: remembered, verified: false}
  robustness: {value: 2, source: anta, verified: true}
  other_querier_interval: {value: 255s, source: remembered, verified: false}

name: class-d
title: Class D, no particular platform
vendor: none
class: D
data_plane: emulated
habits: none
about: >-
  Snooping is disabled, so every multicast datagram is flooded to all ports, with or without a querier.

sources:
  definition: >-
    Defined by this project: the behaviour of class D without vendor-specific details (based on the
    options in RFC 4541 section 2.1.2)
  rfc-2236: >-
    RFC 2236 section 8 (IGMPv2 timers and their defaults)
  rfc-4541: >-
    RFC 4541 section 2.1.1 (reports go to router ports; queries from 0.0.0.0 create no router port)

snooping: {value: off, source: definition, verified: true}
mld_snooping: {value: off, source: definition, verified: true}
newest_version: {value: 3, source: definition, verified: true}
querier: {value: off, source: definition, verified: true}
querier_needs_address: {value: false, source: definition, verified: true}
queries_from_zero: {value: false, source: definition, verified: true}
querier_yields_to_router_port: {value: false, source: definition, verified: true}

unregistered: {value: flood, source: definition, verified: true}
flood_until: {value: never, source: definition, verified: true}

membership_interval: {value: 260s, source: rfc-2236, verified: true}
last_member_interval: {value: 1s, source: rfc-2236, verified: true}
last_member_count: {value: 2, source: rfc-2236, verified: true}
fast_leave: {value: off, source: definition, verified: true}

lookup: {value: ip, source: definition, verified: true}
source_filtering: {value: off, source: definition, verified: true}
any_source_in_ssm: {value: true, source: definition, verified: true}
floods_link_groups: {value: true, source: definition, verified: true}
most_groups: {value: 0, source: definition, verified: true}
most_groups_per_port: {value: 0, source: definition, verified: true}
above_most_groups: {value: refuse, source: definition, verified: true}
checks: {value: [], source: definition, verified: true}

router_port_interval: {value: 255s, source: definition, verified: true}
learn_router_from_zero: {value: false, source: rfc-4541, verified: true}
learn_router_from_pim: {value: false, source: definition, verified: true}

relay_reports_to: {value: router-ports, source: rfc-4541, verified: true}
relay_records_to: {value: router-ports, source: definition, verified: true}
report_suppression: {value: off, source: definition, verified: true}

on_topology_change: {value: nothing, source: definition, verified: true}
topology_change_queries: {value: 2, source: definition, verified: true}

querier_defaults:
  version: {value: 2, source: rfc-2236, verified: true}
  query_interval: {value: 125s, source: rfc-2236, verified: true}
  max_response: {value: 10s, source: rfc-2236, verified: true}
  robustness: {value: 2, source: rfc-2236, verified: true}
  startup_interval: {value: 31.25s, source: rfc-2236, verified: true}
  startup_count: {value: 2, source: rfc-2236, verified: true}
  other_querier_interval: {value: 255s, source: rfc-2236, verified: true}
  zero_address_wins: {value: false, source: rfc-4541, verified: true}
  start_delay: {value: 0, source: definition, verified: true}

name: rfc-4541
title: RFC defaults, no particular platform
vendor: none
class: C
data_plane: emulated
habits: none
about: >-
  This profile follows the RFC 4541 recommendations for snooping switches, with the timers from RFC
  3376 and RFC 3810. Where the RFCs leave a choice, it uses the simplest option. Platform profiles
  inherit from this profile any value that has not been looked up in the vendor's documentation.

sources:
  reports: >-
    RFC 4541 section 2.1.1 (1) (reports go to router ports; queries from 0.0.0.0 create no router port)
  proxy-queries: >-
    RFC 4541 section 2.1.1 (4) (a switch may send a query after a spanning tree topology change;
    queries sent from 0.0.0.0 do not count in the querier election)
  unregistered: >-
    RFC 4541 section 2.1.2 (3) (unregistered groups must be forwarded to router ports and may be
    flooded; the source lists in IGMPv3 reports may be ignored)
  addresses: >-
    RFC 4541 section 2.1.2 (5) (forwarding by IP address is preferred if the switch supports it)
  timers: >-
    RFC 3376 section 8, and RFC 3810 section 9 for MLD; RFC 2236 section 8 specifies the same values
  choice: >-
    Not specified by the RFCs; this profile is defined to use the simplest option

snooping: {value: on, source: choice, verified: true}
mld_snooping: {value: off, source: choice, verified: true}
newest_version: {value: 3, source: choice, verified: true}
querier: {value: off, source: choice, verified: true}
querier_needs_address: {value: false, source: choice, verified: true}
queries_from_zero: {value: false, source: choice, verified: true}
querier_yields_to_router_port: {value: false, source: choice, verified: true}

unregistered: {value: router-ports, source: unregistered, verified: true}
flood_until: {value: never, source: choice, verified: true}

membership_interval: {value: 260s, source: timers, verified: true}
last_member_interval: {value: 1s, source: timers, verified: true}
last_member_count: {value: 2, source: timers, verified: true}
fast_leave: {value: off, source: choice, verified: true}

lookup: {value: ip, source: addresses, verified: true}
source_filtering: {value: off, source: unregistered, verified: true}
any_source_in_ssm: {value: true, source: choice, verified: true}
floods_link_groups: {value: false, source: choice, verified: true}
most_groups: {value: 0, source: choice, verified: true}
most_groups_per_port: {value: 0, source: choice, verified: true}
above_most_groups: {value: refuse, source: choice, verified: true}
checks: {value: [], source: choice, verified: true}

router_port_interval: {value: 255s, source: choice, verified: true}
learn_router_from_zero: {value: false, source: reports, verified: true}
learn_router_from_pim: {value: false, source: choice, verified: true}

relay_reports_to: {value: router-ports, source: reports, verified: true}
relay_records_to: {value: router-ports, source: reports, verified: true}
report_suppression: {value: off, source: choice, verified: true}

on_topology_change: {value: nothing, source: proxy-queries, verified: true}
topology_change_queries: {value: 2, source: choice, verified: true}

querier_defaults:
  version: {value: 2, source: choice, verified: true}
  query_interval: {value: 125s, source: timers, verified: true}
  max_response: {value: 10s, source: timers, verified: true}
  robustness: {value: 2, source: timers, verified: true}
  startup_interval: {value: 31.25s, source: timers, verified: true}
  startup_count: {value: 2, source: timers, verified: true}
  other_querier_interval: {value: 255s, source: timers, verified: true}
  zero_address_wins: {value: false, source: proxy-queries, verified: true}
  start_delay: {value: 0, source: choice, verified: true}

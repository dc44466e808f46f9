name: dell-force10
title: Dell Force10 (FTOS, OS9)
vendor: Dell
class: B
inherits: rfc-4541
about: >-
  Unregistered groups are flooded by default. With "no ip igmp snooping flood", the E-Series forwards them
  only to router ports (unregistered: router-ports), and the C-Series and S-Series drop them (unregistered:
  drop). The querier requires an address on the VLAN interface, and starts after one query interval without
  queries. It sends no queries if a static router port is configured. After an MSTP topology change, the
  switch sends a query; to model this, set on_topology_change: query.

sources:
  guides: >-
    Dell, Force10 and OS9 guides: C150 page 413, S3048 page 293, M I/O Aggregator page 180, S4820T page 356
  commands: >-
    Dell, Command Line Reference Guide 9.8(0.0), page 777 (snooping is disabled by default and forwards by
    IP address; the querier uses IGMPv2; an MSTP topology change triggers a query, but an STP topology
    change does not)
  guide-c150: >-
    Dell, Force10 C150 configuration guide, pages 413 and 414 (unregistered groups are flooded by default;
    snooping also filters when there is no router port; the querier must be configured; router ports are
    learned from queries with a non-zero source address, and all IGMP packets from receivers are forwarded to
    them)
  silence-remembered: >-
    Dell, S3048 guide page 293 (the querier starts after one query interval without queries); the length of
    that interval is general knowledge

snooping: {value: off, source: commands, verified: true}
querier: {value: off, source: guide-c150, verified: true}
querier_needs_address: {value: true, source: guides, verified: true}
querier_yields_to_router_port: {value: true, source: guides, verified: true}

unregistered: {value: flood, source: guide-c150, verified: true}
flood_until: {value: never, source: guide-c150, verified: true}

last_member_interval: {value: 1s, source: guides, verified: true}

lookup: {value: ip, source: commands, verified: true}

learn_router_from_zero: {value: false, source: guide-c150, verified: true}

relay_reports_to: {value: router-ports, source: guide-c150, verified: true}
relay_records_to: {value: router-ports, source: guide-c150, verified: true}

on_topology_change: {value: nothing, source: commands, verified: true}

querier_defaults:
  version: {value: 2, source: commands, verified: true}
  other_querier_interval: {value: 125s, source: silence-remembered, verified: false}
  start_delay: {value: 125s, source: silence-remembered, verified: false}

name: mikrotik
title: MikroTik RouterOS bridge
vendor: MikroTik
class: D
inherits: rfc-4541
about: >-
  Snooping is disabled by default. With igmp-snooping=yes, the bridge floods all multicast until it
  receives or sends a query. It then forwards unregistered groups only to router ports, and groups that
  have a table entry to their members. A cluster without a querier keeps working indefinitely. The built-in
  querier sends only untagged queries. Older releases send them from 0.0.0.0, even if the bridge has an address,
  which does not help with neighbouring switches that do not learn router ports from such queries. Releases
  that have the setting querier-uses-bridge-address use the bridge's address by default. For those, set the
  querier's address.

sources:
  manual: >-
    MikroTik, RouterOS documentation, Bridge and IGMP/MLD snooping (help.mikrotik.com, pages 59277403,
    59277435 and 61046801)
  releases: >-
    MikroTik, RouterOS documentation, Bridge IGMP/MLD snooping (older revisions: queries are sent from 0.0.0.0;
    since July 2026: querier-uses-bridge-address defaults to yes)
  ansible: >-
    Ansible, community.routeros, API data for /interface bridge port (fast-leave is disabled by default)

snooping: {value: off, source: manual, verified: true}
mld_snooping: {value: off, source: manual, verified: true}
newest_version: {value: 3, source: manual, verified: true}
querier: {value: off, source: manual, verified: true}
querier_needs_address: {value: false, source: manual, verified: true}
queries_from_zero: {value: true, source: releases, verified: false}

unregistered: {value: router-ports, source: manual, verified: true}
flood_until: {value: querier, source: manual, verified: true}

membership_interval: {value: 260s, source: manual, verified: true}
last_member_interval: {value: 1s, source: manual, verified: true}
last_member_count: {value: 2, source: manual, verified: true, fixed: true}
fast_leave: {value: off, source: ansible, verified: true}

source_filtering: {value: off, source: manual, verified: true}

querier_defaults:
  version: {value: 2, source: manual, verified: true}
  query_interval: {value: 125s, source: manual, verified: true}
  max_response: {value: 10s, source: manual, verified: true}
  startup_interval: {value: 31.25s, source: manual, verified: true, fixed: true}
  startup_count: {value: 2, source: manual, verified: true, fixed: true}
  other_querier_interval: {value: 255s, source: manual, verified: true, fixed: true}

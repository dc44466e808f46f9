name: huawei
title: Huawei VRP (S series, CloudEngine)
vendor: Huawei
class: B
inherits: rfc-4541
about: >-
  Snooping is disabled by default. When it is enabled, a CloudEngine switch floods unregistered groups unless
  dropping is configured. Most S series switches drop them by default; for those models, set unregistered:
  drop. Memberships age out after 130 s, so another vendor's querier with a 125 s query interval refreshes
  them too late. The switch snoops only on IGMPv2 (igmp-snooping version). The real switch takes part in
  querier elections only if "igmp-snooping querier-election" is configured, but the emulated switch always
  yields like any other querier.

sources:
  enable: >-
    Huawei, CloudEngine command reference, igmp snooping enable (disabled by default)
  querier: >-
    Huawei, Configuring the Querier Function (disabled by default; query interval 60 s; maximum response time 10 s;
    a leave triggers two group-specific queries, 1 s apart)
  ageing: >-
    Huawei, CloudEngine command reference, igmp snooping query max-response-time (member ports age out after 130 s)
  router-ports: >-
    Huawei, CloudEngine command reference, igmp snooping router-aging-time (a router port ages out 180 s after a
    query whose source is not 0.0.0.0, or after the hold time in a PIM hello)
  version: >-
    Huawei, CloudEngine command reference, igmp snooping version (IGMPv1 and v2, not v3)
  notes: >-
    Notes on VRP commands (queries are sent from 192.168.0.1 unless an address is configured)
  commands-ce6800: >-
    Huawei, CloudEngine 6800 command reference (fast leave, report suppression and the Router Alert check are
    disabled by default)
  unknown-flows: >-
    Huawei, CloudEngine 6800 V300R023C00 guide, Configuring the Function to Drop Unknown Multicast Flows
    (flooded by default), and S series guide, Dropping Unknown Multicast Flows (dropped in the default IP
    forwarding mode, except on the S2720-EI)
  no-querier: >-
    Assumed; the cited documents do not describe forwarding in a VLAN without a querier

snooping: {value: off, source: enable, verified: true}
newest_version: {value: 2, source: version, verified: true}
querier: {value: off, source: querier, verified: true}
querier_needs_address: {value: false, source: notes, verified: true}

unregistered: {value: flood, source: unknown-flows, verified: false}
flood_until: {value: never, source: no-querier, verified: false}

membership_interval: {value: 130s, source: ageing, verified: true}
last_member_interval: {value: 1s, source: querier, verified: true}
last_member_count: {value: 2, source: querier, verified: true}
fast_leave: {value: off, source: commands-ce6800, verified: true}

checks: {value: [], source: commands-ce6800, verified: true}

router_port_interval: {value: 180s, source: router-ports, verified: true}
learn_router_from_zero: {value: false, source: router-ports, verified: true}
learn_router_from_pim: {value: true, source: router-ports, verified: true}

report_suppression: {value: off, source: commands-ce6800, verified: true}

querier_defaults:
  query_interval: {value: 60s, source: querier, verified: true}
  max_response: {value: 10s, source: querier, verified: true}
  robustness: {value: 2, source: querier, verified: true}

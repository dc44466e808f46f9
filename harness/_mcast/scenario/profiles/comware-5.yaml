name: comware-5
title: HP, H3C and 3Com Comware 5 (A5120, 5500, S7900E and others)
vendor: HP
class: B
inherits: rfc-4541
about: >-
  The querier is disabled by default. Unregistered groups are flooded unless drop-unknown is
  configured (unregistered: drop). Router ports age out after 105 s, so the port towards an external
  querier with a 125 s query interval expires between queries. The built-in querier sends a query
  every 60 s. Report aggregation is enabled by default and is modelled by report_suppression. By
  default, the switch snoops only on IGMPv2 (igmp-snooping version), so a group whose members send
  IGMPv3 reports is treated as unregistered. The real switch does not take part in querier
  elections, but the emulated switch yields like any other querier.

sources:
  guide-8800: >-
    3Com, Switch 8800 Advanced Software V5 Configuration Guide, pages 543 and 549 (snooping must be enabled;
    router ports age out after 105 s without a query or a PIM hello)
  guide-s7906e: >-
    3Com, S7906E configuration guide, IGMP snooping, page 1-16 (query interval 60 s, maximum
    response time 10 s, last member query interval 1 s)
  guide-4500g: >-
    3Com, 4500G configuration guide, IGMP snooping, pages 1-7 and 1-11 (the default snooping
    version, 2, floods IGMPv3 messages without processing them; the querier and fast leave are
    disabled by default)
  guide-4210g: >-
    3Com, 4210G configuration guide, page 2-25 (router ports are not learned from queries sent from 0.0.0.0)
  commands-wx3000e: >-
    H3C, WX3000E IGMP Snooping Commands (report aggregation is enabled by default)
  remembered: >-
    General knowledge of Comware; no document was found for this value
  guide-4800g: >-
    3Com, Switch 4800G Configuration Guide, page 560 (member ports age out after 260 s)
  guide-5820x: >-
    HPE, 5820X configuration guide, page 30, Enabling dropping unknown multicast data (unknown groups are
    flooded unless dropping is enabled; snooping also filters when there is no router port)

snooping: {value: off, source: guide-8800, verified: true}
newest_version: {value: 2, source: guide-4500g, verified: true}
querier: {value: off, source: guide-4500g, verified: true}
querier_needs_address: {value: false, source: remembered, verified: false}

unregistered: {value: flood, source: guide-5820x, verified: true}
flood_until: {value: never, source: guide-5820x, verified: true}

membership_interval: {value: 260s, source: guide-4800g, verified: true}
last_member_interval: {value: 1s, source: guide-s7906e, verified: true}
fast_leave: {value: off, source: guide-4500g, verified: true}

router_port_interval: {value: 105s, source: guide-8800, verified: true}
learn_router_from_zero: {value: false, source: guide-4210g, verified: true}
learn_router_from_pim: {value: true, source: guide-8800, verified: true}

report_suppression: {value: on, source: commands-wx3000e, verified: true}

querier_defaults:
  query_interval: {value: 60s, source: guide-s7906e, verified: true}
  max_response: {value: 10s, source: guide-s7906e, verified: true}

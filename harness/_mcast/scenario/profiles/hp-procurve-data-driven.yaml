name: hp-procurve-data-driven
title: HP ProCurve and ArubaOS-Switch with data-driven IGMP
vendor: HP
class: C
inherits: rfc-4541
about: >-
  This profile covers the 2500, 2510, 2610, 2900, 2910, 3400cl, 3500, 4200vl, 5300/5400zl and 6200yl
  models. IGMP is disabled in a VLAN until "ip igmp" is configured. That command also starts the
  querier, which yields to any other querier that it detects. Unregistered groups are dropped.
  Automatic fast leave, which applies only to ports with a single host, is modelled as disabled.

sources:
  notes-2500: >-
    HP, ProCurve 2500 release notes, enhancements in F.02.02, page 221 (the querier needs an IP address;
    groups without members are also dropped when the switch cannot be the querier)
  remembered: >-
    General knowledge of ProCurve IGMP; no document was found for this value
  guide-2920: >-
    HP, 2920 Multicast and Routing Guide, page 16 (the models with data-driven IGMP drop unregistered groups)
  guide-1608: >-
    HPE, ArubaOS-Switch 16.08 guide 5200-5469, IGMP operating features (IGMP is disabled by default; once it
    is enabled, the switch sends queries unless another device does)

snooping: {value: off, source: guide-1608, verified: true}
querier: {value: on, source: guide-1608, verified: true}
querier_needs_address: {value: true, source: notes-2500, verified: true}

unregistered: {value: drop, source: guide-2920, verified: true}
flood_until: {value: never, source: notes-2500, verified: true}

membership_interval: {value: 260s, source: remembered, verified: false}
fast_leave: {value: off, source: remembered, verified: false}

querier_defaults:
  query_interval: {value: 125s, source: remembered, verified: false}
  max_response: {value: 10s, source: remembered, verified: false}
  robustness: {value: 2, source: remembered, verified: false}

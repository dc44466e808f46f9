name: hp-procurve
title: HP ProCurve without data-driven IGMP
vendor: HP
class: B
inherits: rfc-4541
about: >-
  This profile covers the 2600, 4100gl and 6108 models. IGMP is disabled in a VLAN until "ip igmp" is
  configured. That command also starts the querier, which yields to any other querier that it detects.
  Unregistered groups are flooded. Automatic fast leave, which applies only to ports with a single host, is
  modelled as disabled.

sources:
  guide-2510g: >-
    HP, 2510G Multicast and Routing Guide, page 94 (fast leave)
  guide-1608: >-
    HPE, ArubaOS-Switch 16.08 Multicast and Routing Guide 5200-5492 (IGMPv2 by default)
  remembered: >-
    General knowledge of ProCurve IGMP; no document was found for this value
  guide-2920: >-
    HP, 2920 Multicast and Routing Guide, page 16 (the 2600, 4100gl and 6108 flood unregistered groups)
  guide-4108gl: >-
    HP, 4108gl Management and Configuration Guide, page 15-18 (the switch sends queries unless another device
    does)
  no-querier: >-
    Assumed; the cited documents do not describe forwarding in a VLAN without a querier

snooping: {value: off, source: remembered, verified: false}
querier: {value: on, source: guide-4108gl, verified: true}
querier_needs_address: {value: true, source: remembered, verified: false}

unregistered: {value: flood, source: guide-2920, verified: true}
flood_until: {value: never, source: no-querier, verified: false}

membership_interval: {value: 260s, source: remembered, verified: false}
fast_leave: {value: off, source: guide-2510g, verified: true}

querier_defaults:
  version: {value: 2, source: guide-1608, verified: true}
  query_interval: {value: 125s, source: remembered, verified: false}
  max_response: {value: 10s, source: remembered, verified: false}
  robustness: {value: 2, source: remembered, verified: false}

name: netgear-m4300
title: Netgear M4300 and GSM73xx (FASTPATH)
vendor: Netgear
class: B
inherits: rfc-4541
about: >-
  Snooping is disabled by default on older models, but newer M4300 firmware differs. With snooping
  enabled, the switch floods unregistered groups, which is the default in the FASTPATH family. A
  learned router port never expires (its expiry time is 0). Nearly all values are based on general
  knowledge, so set your switch's actual values in the scenario.

sources:
  remembered: >-
    General knowledge of the FASTPATH family; no Netgear document was found for this value
  manual-412: >-
    Netgear, M4200 and M4300 Series Web Management User Manual, page 412 (IGMP on routed interfaces:
    robustness 2, startup query count 2, last member query interval 1 s)

snooping: {value: off, source: remembered, verified: false}
querier: {value: off, source: remembered, verified: false}
querier_needs_address: {value: true, source: remembered, verified: false}

unregistered: {value: flood, source: remembered, verified: false}
flood_until: {value: never, source: remembered, verified: false}

membership_interval: {value: 260s, source: remembered, verified: false}
last_member_interval: {value: 1s, source: manual-412, verified: false}
last_member_count: {value: 2, source: manual-412, verified: false}

router_port_interval: {value: 0, source: remembered, verified: false}

querier_defaults:
  version: {value: 2, source: remembered, verified: false}
  query_interval: {value: 60s, source: remembered, verified: false}
  max_response: {value: 10s, source: remembered, verified: false}
  robustness: {value: 2, source: manual-412, verified: false}
  startup_interval: {value: 31s, source: manual-412, verified: false}
  startup_count: {value: 2, source: manual-412, verified: false}
  other_querier_interval: {value: 60s, source: remembered, verified: false}

name: arista
title: Arista EOS
vendor: Arista
class: B
inherits: rfc-4541
about: >-
  None of these values has been verified, because no vendor documentation of the defaults was found. The
  flooding of unregistered groups is an assumption. Set your switch's actual values in the scenario.

sources:
  remembered: >-
    General knowledge of EOS; no document was found for this value

snooping: {value: on, source: remembered, verified: false}
querier: {value: off, source: remembered, verified: false}
querier_needs_address: {value: true, source: remembered, verified: false}

unregistered: {value: flood, source: remembered, verified: false}
flood_until: {value: never, source: remembered, verified: false}

membership_interval: {value: 260s, source: remembered, verified: false}

querier_defaults:
  query_interval: {value: 125s, source: remembered, verified: false}
  max_response: {value: 10s, source: remembered, verified: false}
  robustness: {value: 2, source: remembered, verified: false}
  other_querier_interval: {value: 255s, source: remembered, verified: false}

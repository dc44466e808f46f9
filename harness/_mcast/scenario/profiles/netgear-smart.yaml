name: netgear-smart
title: Netgear smart switches (GS7xx, GS1xx, GS808E)
vendor: Netgear
class: B
inherits: rfc-4541
about: >-
  The defaults for snooping and the querier vary by model, so set both in the scenario. Unregistered
  groups are flooded unless "block unknown multicast" is selected (unregistered: router-ports).
  IGMPv3 header validation is optional and disabled by default. To model it, set checks:
  [router-alert, hops, traffic-class].

sources:
  manuals: >-
    Netgear, GS808E user manual, page 67 (unknown multicast is allowed by default); no document was found for
    the GS7xx and GS1xx
  remembered: >-
    General knowledge of Netgear's smart switches, which differ by model; no document was found for
    this value
  validation: >-
    Netgear, GS808E user manual, page 67 (IGMPv3 header validation requires TTL 1, ToS 0xC0 and Router Alert,
    and is disabled by default)
  querier-state: >-
    Netgear, GS110TPP user manual, page 214, and XS712T user manual, page 124 (the querier is disabled without a
    querier address or a management address)
  no-querier: >-
    Assumed; the cited documents do not describe forwarding in a VLAN without a querier

snooping: {value: on, source: remembered, verified: false}
querier: {value: off, source: remembered, verified: false}
querier_needs_address: {value: true, source: querier-state, verified: true}

unregistered: {value: flood, source: manuals, verified: false}
flood_until: {value: never, source: no-querier, verified: false}

checks: {value: [], source: validation, verified: true}

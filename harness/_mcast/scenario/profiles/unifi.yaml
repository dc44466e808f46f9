name: unifi
title: Ubiquiti UniFi switches
vendor: Ubiquiti
class: B
inherits: rfc-4541
about: >-
  Snooping is configured per network, and the querier is configured by selecting switches. The
  administrator chooses whether unregistered groups are flooded or dropped. These settings are
  documented but their defaults are not, so set them in the scenario.

sources:
  fields: >-
    fabianishere/udm-iptv, issue 408, a comment that lists the UniFi controller's settings; their
    defaults are general knowledge
  remembered: >-
    General knowledge of UniFi; no document was found for this value

snooping: {value: off, source: fields, verified: false}
querier: {value: off, source: fields, verified: false}
querier_needs_address: {value: false, source: remembered, verified: false}

unregistered: {value: flood, source: fields, verified: false}
flood_until: {value: never, source: remembered, verified: false}

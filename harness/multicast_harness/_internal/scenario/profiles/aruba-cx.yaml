name: aruba-cx
title: Aruba AOS-CX
vendor: HPE Aruba
class: D
inherits: rfc-4541
about: >-
  Snooping is disabled by default. Unregistered groups are flooded unless drop-unknown is configured
  (unregistered: drop). The querier belongs to a routed VLAN interface. According to the guide, it
  starts sending IGMPv3 queries as soon as IGMP is enabled on that interface (querier: on).

sources:
  guides: >-
    Aruba, AOS-CX 10.01 and 10.06 Multicast Guides (IGMP snooping; ip igmp querier; drop-unknown)

snooping: {value: off, source: guides, verified: true}
newest_version: {value: 3, source: guides, verified: true}
querier: {value: off, source: guides, verified: true}
querier_needs_address: {value: true, source: guides, verified: true}

unregistered: {value: flood, source: guides, verified: true}
flood_until: {value: never, source: guides, verified: true}

last_member_interval: {value: 1s, source: guides, verified: true}

querier_defaults:
  version: {value: 3, source: guides, verified: true}
  query_interval: {value: 125s, source: guides, verified: true}
  max_response: {value: 10s, source: guides, verified: true}
  robustness: {value: 2, source: guides, verified: true}

name: cisco-nxos
title: Cisco Nexus (NX-OS) with optimised multicast flooding
vendor: Cisco
class: C
inherits: rfc-4541
about: >-
  By default, snooping is enabled and the querier is disabled. Optimised multicast flooding forwards
  unregistered groups only to router ports and creates no state for them. This profile forwards by
  group IP address and source, which is the default on the Nexus 7000. The Nexus 3000 and 5000
  forward by MAC address; to model them, set lookup: mac and source_filtering: off.

sources:
  guides: >-
    Cisco NX-OS, Multicast Routing Configuration Guide, IGMP snooping chapter
    (b_multicast_chapter_0110); Cisco Nexus 5000 NX-OS manual, page 262
  data-model: >-
    netascode, NX-OS data model, igmp_snooping (the querier command takes an address)
  remembered: >-
    General knowledge: NX-OS uses the defaults from RFC 2236 section 8
  remembered-suppression: >-
    General knowledge of NX-OS (reports are suppressed, and router ports are learned from PIM); no
    document was found for this value

snooping: {value: on, source: guides, verified: true}
querier: {value: off, source: guides, verified: true}
querier_needs_address: {value: true, source: data-model, verified: true}

unregistered: {value: router-ports, source: guides, verified: true}
flood_until: {value: never, source: guides, verified: true}

membership_interval: {value: 260s, source: remembered, verified: false}

lookup: {value: ip, source: guides, verified: true}
source_filtering: {value: on, source: guides, verified: true}

router_port_interval: {value: 255s, source: remembered, verified: false}
learn_router_from_pim: {value: true, source: remembered-suppression, verified: false}

report_suppression: {value: on, source: remembered-suppression, verified: false}

querier_defaults:
  query_interval: {value: 125s, source: remembered, verified: false}
  max_response: {value: 10s, source: remembered, verified: false}
  robustness: {value: 2, source: remembered, verified: false}
  other_querier_interval: {value: 255s, source: remembered, verified: false}

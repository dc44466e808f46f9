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
    Cisco, NX-OS Multicast Routing Configuration Guide, Information About IGMP Snooping (snooping is enabled
    by default; optimised multicast flooding forwards unknown groups only to routers; forwarding by group and
    source address)
  data-model: >-
    netascode, NX-OS data model, igmp_snooping (the querier command takes an address)
  genie: >-
    Cisco, genieparser, NX-OS sample output of show ip igmp snooping (all samples show the same values)
  genie-querier: >-
    Cisco, genieparser, NX-OS sample output of show ip igmp snooping (every switch querier uses IGMPv3), and a
    log of commands tested on a Nexus 9000 with NX-OS 9.3(16) (version 3 is the default)
  remembered: >-
    General knowledge: NX-OS uses the defaults from RFC 2236 section 8
  guide-6000: >-
    Cisco, Nexus 6000 Series NX-OS Layer 2 Switching Configuration Guide 7.x, IGMP Snooping Querier (the
    querier must be configured)
  no-querier: >-
    Assumed; the cited documents do not describe forwarding in a VLAN without a querier

snooping: {value: on, source: guides, verified: true}
newest_version: {value: 3, source: genie, verified: true}
querier: {value: off, source: guide-6000, verified: true}
querier_needs_address: {value: true, source: data-model, verified: true}

unregistered: {value: router-ports, source: guides, verified: true}
flood_until: {value: never, source: no-querier, verified: false}

membership_interval: {value: 260s, source: remembered, verified: false}
last_member_interval: {value: 1s, source: genie, verified: true}
fast_leave: {value: off, source: genie, verified: true}

lookup: {value: ip, source: guides, verified: true}
source_filtering: {value: on, source: guides, verified: true}

router_port_interval: {value: 255s, source: remembered, verified: false}
learn_router_from_pim: {value: true, source: genie, verified: true}

report_suppression: {value: on, source: genie, verified: true}

querier_defaults:
  version: {value: 3, source: genie-querier, verified: true}
  query_interval: {value: 125s, source: genie, verified: true}
  max_response: {value: 10s, source: remembered, verified: false}
  robustness: {value: 2, source: genie, verified: true}
  other_querier_interval: {value: 255s, source: remembered, verified: false}

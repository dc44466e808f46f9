name: cisco-sg300
title: Cisco small business (SG200, SG300)
vendor: Cisco
class: B
inherits: rfc-4541
about: >-
  Unregistered groups are flooded, but a port can be configured to filter them instead. Once
  enabled, the querier starts sending only after 60 s without a query from another device.

sources:
  emulator: >-
    Cisco, Switches Emulators, SG200 and SG300: multicast forwarding (ts_multicast_forwarding_14_06)
  passive-interval: >-
    Cisco, Switches Emulators, SG200 and SG300: multicast forwarding (after a query from another
    querier, the switch stays passive for robustness x query interval + half the response interval);
    these three values are taken from RFC 2236, because no document was found for them
  admin-guide: >-
    Cisco Small Business 200 Series Smart Switch Administration Guide, Configuring IGMP Snooping (the switch detects
    the ports that receive PIM); no document was found for the default of MRouter Ports Auto Learn
  mib: >-
    Cisco, CISCOSB multicast MIB, rlIgmpSnoopRouterAgingTime (300 s by default, but the object is obsolete)
  remembered: >-
    General knowledge of the small business switches; no document was found for this value
  guide-300: >-
    Cisco, Small Business 300 Series Managed Switch Administration Guide, pages 155, 156 and 164 (multicast is
    flooded by default; snooping and the querier must be enabled; unregistered groups are forwarded to all
    ports unless a port filters them)
  no-querier: >-
    Assumed; the cited documents do not describe forwarding in a VLAN without a querier

snooping: {value: off, source: guide-300, verified: true}
querier: {value: off, source: guide-300, verified: true}
querier_needs_address: {value: true, source: remembered, verified: false}

unregistered: {value: flood, source: guide-300, verified: true}
flood_until: {value: never, source: no-querier, verified: false}

router_port_interval: {value: 300s, source: mib, verified: false}
learn_router_from_pim: {value: true, source: admin-guide, verified: false}

querier_defaults:
  other_querier_interval: {value: 255s, source: passive-interval, verified: false}
  start_delay: {value: 60s, source: emulator, verified: true}

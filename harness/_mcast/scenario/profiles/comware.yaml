name: comware
title: HPE and H3C Comware 7 (12900E and others)
vendor: HPE
class: B
inherits: rfc-4541
about: >-
  The querier is disabled by default. Unregistered groups are flooded, because drop-unknown is also disabled
  by default. To model drop-unknown, set unregistered: router-ports. Router ports age out after 260 s,
  compared with 105 s in Comware 5 (see the comware-5 profile). Report aggregation is enabled by default and
  is modelled by report_suppression. By default, the switch snoops only on IGMPv2 (igmp-snooping version), so
  a group whose members send IGMPv3 reports is treated as unregistered.

sources:
  techhub: >-
    HPE, FlexFabric 12900E IP Multicast Command Reference 5200-4935, display igmp-snooping (timers and report
    aggregation)
  msr-guide: >-
    HP, MSR4080 router manual (Comware 7), IGMP snooping, ageing timers for dynamic ports, page 20 (member
    ports age out after 260 s; a PIMv2 hello sets the ageing timer of a dynamic router port)
  h3c-guide: >-
    H3C, Configuring IGMP snooping (Comware 7) (snooping and the querier are disabled by default; the default
    snooping version, 2, floods IGMPv3 reports without processing them; unknown groups are flooded unless
    dropping is enabled; snooping also filters when there is no router port)
  commands-12900e: >-
    HPE, FlexFabric 12900E IP Multicast Command Reference 5200-4935, igmp-snooping general-query source-ip
    (the querier needs no address)

snooping: {value: off, source: h3c-guide, verified: true}
newest_version: {value: 2, source: h3c-guide, verified: true}
querier: {value: off, source: h3c-guide, verified: true}
querier_needs_address: {value: false, source: commands-12900e, verified: true}

unregistered: {value: flood, source: h3c-guide, verified: true}
flood_until: {value: never, source: h3c-guide, verified: true}

membership_interval: {value: 260s, source: msr-guide, verified: true}
last_member_interval: {value: 1s, source: techhub, verified: true}

router_port_interval: {value: 260s, source: techhub, verified: true}
learn_router_from_pim: {value: true, source: msr-guide, verified: true}

report_suppression: {value: on, source: techhub, verified: true}

querier_defaults:
  query_interval: {value: 125s, source: techhub, verified: true}
  max_response: {value: 10s, source: techhub, verified: true}

name: netgear-m4300
title: Netgear M4300 and GSM73xx (FASTPATH)
vendor: Netgear
class: C
inherits: rfc-4541
about: >-
  Snooping is disabled by default, except in VLAN 1 with M4300 software 12. With snooping enabled, software 12
  forwards unregistered groups only to router ports. Older FASTPATH models are believed to flood them; for
  those models, set unregistered: flood. A learned router port never expires (its expiry time is 0). The
  querier sends IGMPv1 queries unless you set its version.

sources:
  cli-manual: >-
    Netgear, M4300 CLI Manual, software 12, pages 569 to 585 (IGMPv1 to v3 are snooped; memberships last 260
    s; router ports never expire; the querier uses IGMPv1)
  mib: >-
    Netgear, FASTPATH switching MIB (default values of the snooping and querier objects)
  mib-vlan-1: >-
    Netgear, FASTPATH switching MIB (disabled by default); M4300 software 12 differs, because it enables these
    features in VLAN 1, and fast leave on all edge ports
  mib-leave: >-
    Netgear, FASTPATH switching MIB, agentSwitchSnoopingVlanMaxResponseTime (the switch waits 10 s for a report);
    the Dell N2000 CLI reference, page 474, applies this time to leaves; the number of queries is assumed
  mib-table: >-
    Netgear, FASTPATH switching MIB, agentSwitchMFDBEntry (the multicast table is indexed by MAC address); the
    MIB does not name the models that it applies to
  remembered: >-
    General knowledge of the FASTPATH family; no Netgear document was found for this value
  manual-412: >-
    Netgear, M4200 and M4300 Series Web Management User Manual, page 412 (IGMP on routed interfaces:
    robustness 2, startup query count 2)
  filtering: >-
    Netgear, M4300 CLI Manual, software 12, pages 570 and 575 (snooping filters unknown groups, and router
    ports receive them); no document was found for the GSM73xx

snooping: {value: off, source: mib-vlan-1, verified: false}
newest_version: {value: 3, source: cli-manual, verified: true}
querier: {value: off, source: mib-vlan-1, verified: false}
querier_needs_address: {value: true, source: remembered, verified: false}

unregistered: {value: router-ports, source: filtering, verified: false}
flood_until: {value: never, source: remembered, verified: false}

membership_interval: {value: 260s, source: cli-manual, verified: true}
last_member_interval: {value: 10s, source: mib-leave, verified: false}
last_member_count: {value: 1, source: mib-leave, verified: false, fixed: true}
fast_leave: {value: off, source: mib-vlan-1, verified: false}

lookup: {value: mac, source: mib-table, verified: false}

router_port_interval: {value: 0, source: cli-manual, verified: true}

querier_defaults:
  version: {value: 1, source: cli-manual, verified: true}
  query_interval: {value: 60s, source: mib, verified: true}
  max_response: {value: 10s, source: mib, verified: true}
  robustness: {value: 2, source: manual-412, verified: false}
  startup_interval: {value: 31s, source: manual-412, verified: false}
  startup_count: {value: 2, source: manual-412, verified: false}
  other_querier_interval: {value: 60s, source: mib, verified: true}

name: aruba-cx
title: Aruba AOS-CX
vendor: HPE Aruba
class: D
inherits: rfc-4541
about: >-
  Snooping is disabled by default before release 10.16. For later releases, set snooping: on. The drop-unknown
  filter is enabled by default, so a snooping switch does not flood unregistered groups. To model "no ip igmp
  snooping drop-unknown", set unregistered: flood. The querier belongs to a routed VLAN interface, and starts
  sending IGMPv3 queries as soon as IGMP is enabled on that interface (querier: on). According
  to the 10.06 guide (page 14), IPv4 multicast with a TTL of 1 is flooded regardless of memberships. This is not
  simulated, and a result that it could change has an assumption.

sources:
  guides: >-
    Aruba, AOS-CX 10.01 and 10.06 Multicast Guides (10.06, page 12: IGMP, which provides the querier, is
    disabled by default; versions and timers)
  releases: >-
    Aruba, AOS-CX 10.06 Multicast Guide, page 39 (snooping is disabled by default), and 10.17 Multicast Guide,
    page 134 (enabled by default since 10.16)
  drop-unknown: >-
    Aruba, AOS-CX 10.06 Multicast Guide, pages 40 and 45 (drop-unknown defaults to vlan-shared, which
    withholds a group from ports that did not request it) and IGMP snooping defaults (snooping follows RFC
    4541, which exempts router ports)
  no-querier: >-
    Assumed; the cited documents do not describe forwarding in a VLAN without a querier

snooping: {value: off, source: releases, verified: false}
newest_version: {value: 3, source: guides, verified: true}
querier: {value: off, source: guides, verified: true}
querier_needs_address: {value: true, source: guides, verified: true}

unregistered: {value: router-ports, source: drop-unknown, verified: true}
flood_until: {value: never, source: no-querier, verified: false}

last_member_interval: {value: 1s, source: guides, verified: true}

querier_defaults:
  version: {value: 3, source: guides, verified: true}
  query_interval: {value: 125s, source: guides, verified: true}
  max_response: {value: 10s, source: guides, verified: true}
  robustness: {value: 2, source: guides, verified: true}

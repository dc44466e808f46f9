name: dell-os10
title: Dell OS10 (SmartFabric)
vendor: Dell
class: C
inherits: rfc-4541
about: >-
  By default, snooping is enabled and the querier is disabled. Since 10.4.3, unregistered groups are
  forwarded only to router ports, so a cluster without a querier breaks up when its group entries
  age out. To model "no multicast snooping flood-restrict", set unregistered: flood. Use the same
  setting for the S4248, which never restricts flooding.

sources:
  guide-mx9116n: >-
    Dell, MX9116n User Guide, page 696 (flood control, IGMP snooping and MLD snooping are enabled by
    default; unknown groups are forwarded to the router port, which is learned from queries)
  guide-s4128: >-
    Dell, OS10 Enterprise Edition User Guide 10.4.3.0, page 620 (query interval 60 s; IGMPv1 to v3)
  guide-s4112: >-
    Dell, OS10 User Guide for S4112, page 1031 (IGMPv3 by default)
  remembered: >-
    General knowledge of OS10; no document was found for this value
  no-querier: >-
    Assumed; the cited documents do not describe forwarding in a VLAN without a querier

snooping: {value: on, source: guide-mx9116n, verified: true}
mld_snooping: {value: on, source: guide-mx9116n, verified: true}
newest_version: {value: 3, source: guide-s4128, verified: true}
querier: {value: off, source: remembered, verified: false}
querier_needs_address: {value: true, source: remembered, verified: false}

unregistered: {value: router-ports, source: guide-mx9116n, verified: true}
flood_until: {value: never, source: no-querier, verified: false}

querier_defaults:
  version: {value: 3, source: guide-s4112, verified: true}
  query_interval: {value: 60s, source: guide-s4128, verified: true}

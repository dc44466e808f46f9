name: cisco-catalyst
title: Cisco Catalyst (IOS, IOS-XE)
vendor: Cisco
class: B
inherits: rfc-4541
about: >-
  By default, snooping is enabled and the querier is disabled. A group that has a table entry is forwarded
  only to its members, and reports are not relayed until a router port is known. A receiver on a second
  switch therefore receives nothing, even though the first switch floods groups that have no entry. The
  querier sends no queries unless it has a source address to use. The switch relays one IGMPv1 or IGMPv2
  report per group for each query. After a spanning tree topology change, it floods multicast until it has
  received two queries. The spanning tree root also solicits a query by sending a leave for 0.0.0.0. Other
  switches do the same if "ip igmp snooping tcn query solicit" is configured (on_topology_change: solicit).

sources:
  chapter-2960x: >-
    Cisco, Catalyst 2960-X Switch, Configuring IGMP Snooping (querier: address selection, IGMPv1 and v2 only)
  doc-68131: Cisco document 68131, Multicast Does Not Work in the Same VLAN in Catalyst Switches
  genie: >-
    Cisco, genieparser, IOS-XE sample output of show ip igmp snooping and its querier detail (IGMPv3 snooping
    is enabled; the querier timeout remains 120 s with a query interval of 100 s)
  remembered: General knowledge of Catalyst IOS defaults; no document was found for this value
  guide-ie2000: >-
    Cisco, IE 2000 Switch Software Configuration Guide OL-25866-01, page 28-6 (report suppression is enabled
    by default; router ports are learned from queries and from PIM)
  guide-3750e: >-
    Cisco, Catalyst 3750-E and 3560-E Switch Software Configuration Guide OL-9775-02, chapter 24 (IGMPv3
    snooping uses only the destination address)
  commands-3560: >-
    Cisco, Catalyst 3560 Switch Command Reference, ip igmp snooping tcn (query solicitation is disabled by
    default; enabling it makes a switch solicit queries like the spanning tree root; flooding stops after two
    queries)
  guide-2960: Cisco, Catalyst 2960 Switch Software Configuration Guide, table 30-1 (MLD snooping is disabled by default)
  commands-4500: >-
    Cisco, Catalyst 4500 Series Switch Command Reference OL-28738-01, page 2-258 (60 s on routed interfaces);
    third-party output of show ip igmp snooping querier detail on IOS XE has the same value
  guide-6500: >-
    Cisco, Catalyst 6500 Series Software Configuration Guide 12.1 E, 78-14099-04, table 21-3 (by default,
    snooping is enabled and the querier is disabled)

snooping: {value: on, source: guide-6500, verified: true}
mld_snooping: {value: off, source: guide-2960, verified: true}
newest_version: {value: 3, source: genie, verified: true}
querier: {value: off, source: guide-6500, verified: true}
querier_needs_address: {value: true, source: chapter-2960x, verified: true}

unregistered: {value: router-ports, source: remembered, verified: false}
flood_until: {value: router-port, source: remembered, verified: false}

last_member_interval: {value: 1s, source: genie, verified: true}
last_member_count: {value: 2, source: genie, verified: true}
fast_leave: {value: off, source: genie, verified: true}

lookup: {value: ip, source: remembered, verified: false}
source_filtering: {value: off, source: guide-3750e, verified: true}

learn_router_from_pim: {value: true, source: guide-ie2000, verified: true}

relay_reports_to: {value: router-ports, source: doc-68131, verified: true}
report_suppression: {value: on, source: guide-ie2000, verified: true}

on_topology_change: {value: solicit-at-root, source: commands-3560, verified: true}
topology_change_queries: {value: 2, source: commands-3560, verified: true}

querier_defaults:
  version: {value: 2, source: genie, verified: true}
  query_interval: {value: 60s, source: commands-4500, verified: true}
  max_response: {value: 10s, source: genie, verified: true}
  robustness: {value: 2, source: genie, verified: true}
  startup_interval: {value: 15s, source: remembered, verified: false}
  other_querier_interval: {value: 120s, source: genie, verified: true, fixed: true}

name: dell-n
title: Dell Networking N-Series (DNOS 6)
vendor: Dell
class: A
inherits: rfc-4541
about: >-
  By default, snooping is enabled and the querier is disabled. Unregistered groups are flooded in the VLAN
  until a multicast router port is identified, and are then forwarded only to router ports. Router ports
  age out after five minutes. Groups that have a table entry are never flooded. Unsolicited reports (joins)
  are flooded to all ports, so switches learn about each other's members without a router port between
  them. All members answer a query, and the switch forwards one report per group to the router ports.
  Groups that map to the same MAC address share their member ports. IGMP messages without the Router Alert
  option are dropped. When a port starts forwarding, the switch sends a query from 0.0.0.0 on that port.

sources:
  guides: >-
    Dell, Networking N-Series user guides: N3000 page 806, N3200 page 923, N3100 page 929; also PowerConnect
    8100 user's configuration guide, page 698 (multicast is flooded until a router port is identified;
    flooding unregistered groups after that is optional; the querier must be configured)
  n3000-805: >-
    Dell, Networking N2000, N3000 and N4000 user's configuration guide, page 805 (reports are flooded to
    all ports in the VLAN; routers are learned from queries, PIM and DVMRP)
  n3000-806: >-
    Dell, Networking N2000, N3000 and N4000 user's configuration guide, page 806 (one report per group is
    forwarded in response to a query); see also the PowerConnect 8100 user's configuration guide, page 698
    (all members answer the query)
  n3000-812: >-
    Dell, Networking N2000, N3000 and N4000 user's configuration guide, page 812 (forwarding by MAC
    address; sources are not tracked, and IGMPv3 reports are treated as IGMPv2 reports)
  remembered: >-
    General knowledge of DNOS 6 and the FASTPATH family; no document was found for this value
  n1500-515: >-
    Dell, Networking N1500 command reference, page 515 (snooping is enabled in all VLANs by default)
  router-ageing: >-
    The N-Series user guides specify five minutes, but the N1500 command reference, page 515, states that
    router ports never expire by default

snooping: {value: on, source: n1500-515, verified: true}
querier: {value: off, source: guides, verified: true}
querier_needs_address: {value: true, source: remembered, verified: false}

unregistered: {value: router-ports, source: guides, verified: true}
flood_until: {value: router-port, source: guides, verified: true}

membership_interval: {value: 260s, source: remembered, verified: false}

lookup: {value: mac, source: n3000-812, verified: true}
source_filtering: {value: off, source: n3000-812, verified: true}
checks: {value: [router-alert], source: guides, verified: true}

router_port_interval: {value: 300s, source: router-ageing, verified: false}
learn_router_from_pim: {value: true, source: n3000-805, verified: true}

relay_reports_to: {value: all, source: n3000-805, verified: true}
relay_records_to: {value: all, source: n3000-812, verified: true}
report_suppression: {value: on, source: n3000-806, verified: true}

on_topology_change: {value: query, source: guides, verified: true}

querier_defaults:
  query_interval: {value: 60s, source: remembered, verified: false}
  max_response: {value: 10s, source: remembered, verified: false}
  other_querier_interval: {value: 60s, source: remembered, verified: false}

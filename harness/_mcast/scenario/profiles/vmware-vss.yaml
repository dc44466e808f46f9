name: vmware-vss
title: VMware vSphere standard switch
vendor: VMware
class: C
inherits: rfc-4541
about: >-
  The switch filters on the multicast MAC addresses that guest adapters register. It does not send queries
  or interpret IGMP, so the inherited querier and query settings have no effect. This is modelled as
  snooping with MAC address lookup, where entries never age out and a leave removes them. The model learns
  memberships from the reports that guests send when they register an address. Groups that no guest has
  registered are forwarded only to the uplinks, so list every uplink under router_ports. A cluster without a
  querier keeps working indefinitely. Groups that share a MAC address are delivered to the members of all of
  those groups. An adapter that registers more than 32 addresses receives all multicast traffic.

sources:
  modes: >-
    VMware, vSphere Networking 6.0 and later, Multicast Filtering Modes (basic mode filters on the multicast
    MAC addresses that guests register; IGMP messages are forwarded to the router without being interpreted)
  limit: >-
    VMware, vSphere Networking 6.0 and later, Multicast Filtering Modes (a virtual machine that is
    subscribed to more than 32 multicast MAC addresses also receives groups that it did not subscribe to)
  remembered: >-
    General knowledge of vSphere; no document was found for this value
  router-port: >-
    The scenario declares the uplink as a static router port. Learning further router ports from queries is
    this project's approximation, and uses the timers from RFC 2236 section 8
  no-stp: >-
    General knowledge: the switch does not participate in spanning tree

snooping: {value: on, source: modes, verified: true}
mld_snooping: {value: on, source: modes, verified: true}
newest_version: {value: 3, source: modes, verified: true}
querier: {value: off, source: modes, verified: true}

unregistered: {value: router-ports, source: modes, verified: true}
flood_until: {value: never, source: modes, verified: true}

membership_interval: {value: 0, source: modes, verified: true}
last_member_count: {value: 0, source: modes, verified: true}
fast_leave: {value: on, source: modes, verified: true}

lookup: {value: mac, source: modes, verified: true}
source_filtering: {value: off, source: modes, verified: true}
any_source_in_ssm: {value: true, source: modes, verified: true}
most_groups: {value: 0, source: remembered, verified: false}
most_groups_per_port: {value: 32, source: limit, verified: true}
above_most_groups: {value: all-to-port, source: limit, verified: true}
checks: {value: [], source: modes, verified: true}

router_port_interval: {value: 255s, source: router-port, verified: false}
learn_router_from_zero: {value: false, source: router-port, verified: false}
learn_router_from_pim: {value: false, source: router-port, verified: false}

relay_reports_to: {value: router-ports, source: modes, verified: true}
relay_records_to: {value: router-ports, source: modes, verified: true}
report_suppression: {value: off, source: modes, verified: true}

on_topology_change: {value: nothing, source: no-stp, verified: false}

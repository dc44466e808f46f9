name: ovs
title: Open vSwitch
vendor: Open vSwitch
class: D
data_plane: openvswitch
habits: open-vswitch
inherits: rfc-4541
about: >-
  Snooping is disabled by default. With mcast_snooping_enable (snooping: on), unregistered groups are flooded.
  Group entries expire after 300 s regardless of the timers in queries, and router ports expire after 180 s. A
  leave removes the port's entry immediately, and group-specific queries do not shorten an entry's lifetime.
  An STP topology change flushes all groups and router ports. For a bridge that runs RSTP or no spanning tree,
  set on_topology_change: nothing. Open vSwitch has no querier, so the inherited querier settings are never
  used. Labs run the real Open vSwitch with the userspace datapath.

sources:
  code: >-
    Open vSwitch, vswitchd/vswitch.xml, lib/mcast-snooping.c and .h, ofproto/ofproto-dpif-xlate.c (defaults, ageing,
    leaves, router ports)
  limit: >-
    Open vSwitch, vswitchd/vswitch.xml and lib/mcast-snooping.c: the table holds 2048 groups, and the least recently
    reported group is evicted when it is full. The harness does not model eviction, so this profile sets no limit
  code-unread: >-
    Assumed, because lib/mcast-snooping.c in Open vSwitch does not implement this feature; the calling code was not
    looked up
  stp: >-
    Open vSwitch, ofproto/ofproto-dpif.c and tests/stp.at, and measurement with three bridges on Open vSwitch
    3.1 (an STP topology change flushes the groups and router ports of every bridge)

snooping: {value: off, source: code, verified: true}
mld_snooping: {value: off, source: code, verified: true}
newest_version: {value: 3, source: code, verified: true}
querier: {value: off, source: code, verified: true}

unregistered: {value: flood, source: code, verified: true}
flood_until: {value: never, source: code, verified: true}

membership_interval: {value: 300s, source: code, verified: true}
last_member_count: {value: 0, source: code, verified: true}
fast_leave: {value: on, source: code, verified: true}

lookup: {value: ip, source: code, verified: true}
source_filtering: {value: off, source: code, verified: true}
any_source_in_ssm: {value: true, source: code, verified: true}
most_groups: {value: 0, source: limit, verified: false}
most_groups_per_port: {value: 0, source: limit, verified: false}
above_most_groups: {value: refuse, source: limit, verified: false}
checks: {value: [], source: code-unread, verified: false}

router_port_interval: {value: 180s, source: code, verified: true}
learn_router_from_zero: {value: false, source: code, verified: true}
learn_router_from_pim: {value: false, source: code, verified: true}

relay_reports_to: {value: router-ports, source: code, verified: true}
relay_records_to: {value: router-ports, source: code, verified: true}
report_suppression: {value: off, source: code, verified: true}

on_topology_change: {value: flush, source: stp, verified: true}
topology_change_queries: {value: 2, source: code-unread, verified: false}

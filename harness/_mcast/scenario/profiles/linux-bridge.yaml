name: linux-bridge
title: Linux bridge (kernel 5 and later)
vendor: Linux
class: A
data_plane: linux-bridge
habits: linux-bridge
about: >-
  The kernel bridge, as used by Proxmox VE (vmbr) and libvirt. It floods all multicast until it detects a
  querier, and then forwards unregistered groups only to router ports. Its other querier present interval
  (255 s) is shorter than its membership interval (260 s), so it resumes flooding before the entries
  expire. It forwards IGMPv3 reports and leaves to all ports, and IGMPv2 reports to router ports. It
  disables snooping if there are more than 4096 groups (mcast_hash_max). With source_filtering: on, the
  harness sets mcast_igmp_version to 3, and the bridge tracks sources.

sources:
  measured: >-
    Measured on Linux 6.18 with veth pairs and bridges in network namespaces
  flood-commit: >-
    Linux commit b00589af3b04 (2013: introduced flooding when there is no querier) and measurement on Linux
    6.18
  unregistered-commit: >-
    Linux commit bd4265fe365c (2011: unregistered groups are forwarded only to router ports) and
    measurement on Linux 6.18
  zero-commit: >-
    Linux commit 278e2148c075 (reverts 5a2de63fd1a5 for IPv4: router ports are learned from queries sent
    from 0.0.0.0) and measurement on Linux 6.18
  source-code: >-
    Linux, net/bridge/br_multicast.c: a router port learned from a query expires after the querier interval
  kernel-source: >-
    Linux, net/bridge/br_multicast.c and net/ipv4/igmp.c (sources are tracked if mcast_igmp_version is 3,
    and the default is 2; router ports are learned from PIM hellos; the TTL and Router Alert option of IGMP
    messages are not checked; the bridge does not implement the other features that cite this source)

snooping: {value: on, source: measured, verified: true}
mld_snooping: {value: on, source: measured, verified: true}
newest_version: {value: 3, source: kernel-source, verified: true}
querier: {value: off, source: measured, verified: true}
querier_needs_address: {value: false, source: measured, verified: true}
queries_from_zero: {value: true, source: measured, verified: true}
querier_yields_to_router_port: {value: false, source: kernel-source, verified: true}

unregistered: {value: router-ports, source: unregistered-commit, verified: true}
flood_until: {value: querier, source: flood-commit, verified: true}

membership_interval: {value: 260s, source: measured, verified: true}
last_member_interval: {value: 1s, source: measured, verified: true}
last_member_count: {value: 2, source: measured, verified: true, fixed: true}
fast_leave: {value: off, source: measured, verified: true}

lookup: {value: ip, source: measured, verified: true}
source_filtering: {value: off, source: kernel-source, verified: true}
any_source_in_ssm: {value: true, source: kernel-source, verified: true}
floods_link_groups: {value: false, source: measured, verified: true}
most_groups: {value: 4096, source: measured, verified: true}
most_groups_per_port: {value: 0, source: kernel-source, verified: true}
above_most_groups: {value: snooping-off, source: measured, verified: true}
checks: {value: [], source: kernel-source, verified: true}

router_port_interval: {value: 255s, source: source-code, verified: true}
learn_router_from_zero: {value: true, source: zero-commit, verified: true}
learn_router_from_pim: {value: true, source: kernel-source, verified: true}

relay_reports_to: {value: router-ports, source: measured, verified: true}
relay_records_to: {value: all, source: measured, verified: true}
report_suppression: {value: off, source: kernel-source, verified: true}

on_topology_change: {value: nothing, source: kernel-source, verified: true}
topology_change_queries: {value: 2, source: kernel-source, verified: true}

querier_defaults:
  version: {value: 2, source: measured, verified: true}
  query_interval: {value: 125s, source: measured, verified: true}
  max_response: {value: 10s, source: measured, verified: true}
  robustness: {value: 2, source: measured, verified: true}
  startup_interval: {value: 31.25s, source: measured, verified: true, fixed: true}
  startup_count: {value: 2, source: measured, verified: true, fixed: true}
  other_querier_interval: {value: 255s, source: measured, verified: true, fixed: true}
  zero_address_wins: {value: true, source: measured, verified: true}
  start_delay: {value: 0, source: measured, verified: true}

name: cumulus
title: NVIDIA Cumulus Linux
vendor: NVIDIA
class: A
inherits: linux-bridge
about: >-
  Cumulus Linux programs the state of a Linux bridge into the switch hardware. It floods all multicast until
  it detects a querier. Unlike a Linux bridge, it then still floods unregistered groups, and it forwards by
  MAC address. To model optimised multicast flooding, set unregistered: router-ports. This profile is
  emulated, so its behaviour can differ from that of the lab host's kernel.

sources:
  guide: >-
    NVIDIA, Cumulus Linux 4.x and 5.x, IGMP and MLD Snooping (uses the kernel bridge; snooping is enabled by
    default in older releases; the querier must be configured; multicast is flooded in a VLAN without receivers)
  guide-59: >-
    NVIDIA, Cumulus Linux 5.9, IGMP and MLD Snooping (unregistered groups are flooded unless optimised
    multicast flooding is enabled; no forwarding by destination IP address; IGMPv2 and 4096 groups by default;
    the timers appear in the sample output of brctl showstp)

snooping: {value: on, source: guide, verified: true}
mld_snooping: {value: on, source: guide, verified: true}
querier: {value: off, source: guide, verified: true}

unregistered: {value: flood, source: guide-59, verified: true}

membership_interval: {value: 260s, source: guide-59, verified: true}
last_member_count: {value: 2, source: guide-59, verified: true, fixed: true}

lookup: {value: mac, source: guide-59, verified: true}
most_groups: {value: 4096, source: guide-59, verified: true}

querier_defaults:
  version: {value: 2, source: guide-59, verified: true}
  query_interval: {value: 125s, source: guide-59, verified: true}
  other_querier_interval: {value: 255s, source: guide-59, verified: true, fixed: true}

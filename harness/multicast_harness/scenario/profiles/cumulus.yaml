name: cumulus
title: NVIDIA Cumulus Linux
vendor: NVIDIA
class: A
inherits: linux-bridge
about: >-
  Cumulus Linux programs the state of a Linux bridge into the switch hardware and behaves like that bridge. It
  floods all multicast until it detects a querier, and then forwards unregistered groups only to router ports.
  This profile is emulated, so its behaviour can differ from that of the lab host's kernel.

sources:
  guide: >-
    NVIDIA, Cumulus Linux 4.x and 5.x, IGMP and MLD Snooping (uses the kernel bridge; snooping is enabled by
    default in older releases; the querier must be configured; multicast is flooded in a VLAN without receivers)

snooping: {value: on, source: guide, verified: true}
mld_snooping: {value: on, source: guide, verified: true}
querier: {value: off, source: guide, verified: true}

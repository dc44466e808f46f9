name: brocade-icx
title: Brocade and Ruckus ICX, FCX (FastIron)
vendor: Brocade
class: D
inherits: rfc-4541
about: >-
  Snooping is disabled by default, so all multicast is flooded in hardware. "active" mode is snooping with a querier,
  and "passive" mode is snooping without a querier. With snooping enabled, unregistered groups are forwarded to the
  ports that have received queries or PIM hellos, and the guide calls for at least one querier. The forwarding table
  is keyed by MAC address, so a member of one group receives every group that maps to the same MAC address.

sources:
  guide: >-
    Brocade, FastIron Configuration Guide 53-1002494-02, pages 1461, 1463 and 1491 (multicast is flooded by
    default; with snooping, a client must send reports, and router ports receive all groups; only active mode
    sends queries)
  mib: Brocade, FOUNDRY-SN-SWITCH-GROUP-MIB, snSwIpMcastVersion (the default version is 2)
  notes: >-
    Output of show ip multicast in third-party notes, which do not show whether the timers were configured
  remembered: General knowledge of FastIron defaults (leave wait time 2 s); no document was found for this value
  no-querier: >-
    Assumed; the FastIron Configuration Guide 53-1002494-02, page 1463, requires a querier, but no description
    of forwarding without a querier was found

snooping: {value: off, source: guide, verified: true}
querier: {value: off, source: guide, verified: true}
querier_needs_address: {value: false, source: remembered, verified: false}

unregistered: {value: router-ports, source: guide, verified: true}
flood_until: {value: never, source: no-querier, verified: false}

membership_interval: {value: 260s, source: notes, verified: false}
last_member_interval: {value: 1s, source: remembered, verified: false}
last_member_count: {value: 2, source: remembered, verified: false}

lookup: {value: mac, source: guide, verified: true}

learn_router_from_pim: {value: true, source: guide, verified: true}

querier_defaults:
  query_interval: {value: 125s, source: notes, verified: false}
  max_response: {value: 10s, source: notes, verified: false}
  version: {value: 2, source: mib, verified: true}

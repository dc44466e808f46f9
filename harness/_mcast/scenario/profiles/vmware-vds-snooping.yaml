name: vmware-vds-snooping
title: VMware vSphere distributed switch, IGMP/MLD snooping
vendor: VMware
class: C
inherits: rfc-4541
about: >-
  This profile models the IGMP/MLD snooping filtering mode (vSphere 6.0 and later), which is not the default.
  The switch forwards by group IP address, and with IGMPv3 also by source. It sends its own queries if there
  is no querier on the physical network. The uplinks are its router ports, so list them under router_ports.

sources:
  snooping: >-
    VMware, vSphere Networking 6.0 and later, Multicast Filtering Modes and Enable Multicast Snooping (RFC
    4541 snooping by IP address; source filtering with IGMPv3; the switch sends its own general queries)
  remembered: >-
    General knowledge of vSphere; no document was found for this value

snooping: {value: on, source: snooping, verified: true}
mld_snooping: {value: on, source: snooping, verified: true}
querier: {value: on, source: snooping, verified: true}
querier_needs_address: {value: false, source: remembered, verified: false}
querier_yields_to_router_port: {value: false, source: remembered, verified: false}

unregistered: {value: router-ports, source: remembered, verified: false}
flood_until: {value: never, source: remembered, verified: false}

lookup: {value: ip, source: snooping, verified: true}
source_filtering: {value: on, source: snooping, verified: true}

on_topology_change: {value: nothing, source: remembered, verified: false}
topology_change_queries: {value: 2, source: remembered, verified: false}

querier_defaults:
  version: {value: 3, source: remembered, verified: false}

name: juniper-srx
title: Juniper SRX, branch models in switching mode
vendor: Juniper
class: C
inherits: juniper-ex
about: >-
  The SRX is assumed to snoop like the EX series. More often, an SRX acts as the network's querier,
  with IGMP enabled on a routed interface. In that case, declare it as a router in the scenario. Nearly
  all values are based on general knowledge, so set your device's actual values in the scenario.

sources:
  wiki: >-
    Proxmox VE wiki, Multicast notes, section Juniper - JunOS (the querier must be configured on an
    interface)

querier: {value: off, source: wiki, verified: false}

querier_defaults:
  version: {value: 2, source: wiki, verified: false}

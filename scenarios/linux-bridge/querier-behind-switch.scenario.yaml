# yaml-language-server: $schema=../../schema/scenario.schema.json
scenario: A hypervisor's bridge can act as the querier for a switch only if it has a non-zero source address
source:
  - 'Proxmox VE wiki, "Multicast notes": Enabling Multicast querier on bridges'
  - "OpenWrt issue 15044: the next switch learns no router port from a bridge that queries from 0.0.0.0"
  - "RFC 4541 section 2.1.1 (2): a query from 0.0.0.0 does not create a router port"
symptom:
  - multicast works for a few minutes, then stops on all nodes
  - the cluster splits into parts that cannot exchange multicast
about: >-
  Two nodes are connected to a Juniper EX, and two guests are on a hypervisor's bridge, vmbr0, behind it. The EX profile
  follows RFC 4541, so a query from 0.0.0.0, the bridge's default source address, does not create a router port. The
  members answer such queries, but their reports do not cross the link between the switch and the bridge.
speed: 60
duration: 300s
network:
  switches:
    sw1: {profile: juniper-ex}
  bridges:
    vmbr0: {}
  links:
    - [sw1, vmbr0]
  nodes:
    n: {count: 2, on: sw1}
    guest: {count: 2, on: vmbr0}
traffic:
  totem: {group: 239.192.3.20, rate: 1/s}
variants:
  no-querier:
    role: fault
    about: There is no querier, so after about 260 s only the two guests still receive each other's multicast.
    speed: 100
    expect:
      - {deliver: totem, until: 250s, result: all}
      - {deliver: totem, from: 278s, result: {matrix: {n1: none, n2: none, guest1: guest2, guest2: guest1}}}
  bridge-queries-from-zero:
    role: fault
    about: >-
      With `multicast_querier 1`, the bridge queries from 0.0.0.0 and the cluster splits in two. The startup interval is
      doubled because the kernel cannot time 31.25 s accurately at 60 times normal speed.
    network: {bridges: {vmbr0: {querier: {address: 0.0.0.0, startup_interval: 62.5s}}}}
    expect:
      - {deliver: totem, from: 15s, until: 245s, result: {matrix: {n1: all, n2: all, guest1: guest2, guest2: guest1}},
         why: "sw1 has no router port, so it does not forward the reports from n1 and n2 to vmbr0."}
      - {deliver: totem, from: 278s, result: {matrix: {n1: n2, n2: n1, guest1: guest2, guest2: guest1}},
         why: "vmbr0 forwarded the initial reports while it was still flooding, but has forwarded none since."}
      - {switch: sw1, at: 200s, router_ports: none}
  bridge-queries:
    fixes: bridge-queries-from-zero
    about: >-
      With `multicast_querier 1` and `multicast_query_use_ifaddr 1`, the EX learns a router port and multicast works.
      If the hypervisor itself is a member, it also needs `multicast_router 2`, because it ignores queries from its own
      address.
    network: {bridges: {vmbr0: {querier: {address: 10.77.254.2}}}}
    expect:
      - {deliver: totem, from: 15s, result: all}
      - {switch: sw1, at: 200s, router_ports: vmbr0, querier: 10.77.254.2}

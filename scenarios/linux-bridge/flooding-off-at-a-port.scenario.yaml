# yaml-language-server: $schema=../../schema/scenario.schema.json
scenario: Disabling mcast_flood on a bridge port also blocks the router's queries
source:
  - "Patch on the Linux bridge mailing list, May 2021: Flood Queries even when mcast_flood is disabled"
  - "Measured on Linux 6.18: such a port receives no flooded multicast, including 224.0.0.0/24 and queries"
symptom: some hosts receive no multicast while the others are unaffected
about: >-
  To protect a guest from unwanted multicast, an administrator ran `bridge link set dev ... mcast_flood off` on its
  port. A router's general queries are addressed to 224.0.0.1 and are delivered by flooding, so the guest no longer
  receives them and its membership expires.
speed: 20
duration: 330s
network:
  bridges:
    vmbr0: {no_unregistered_ports: guest3}
  routers:
    r1: {on: vmbr0}
  nodes:
    guest: {count: 3, on: vmbr0}
traffic:
  totem: {group: 239.192.3.20, rate: 1/s}
variants:
  flooding-off:
    role: fault
    about: Flooding is disabled on the port of guest3, which stops receiving multicast when its membership expires.
    expect:
      - {deliver: totem, to: [guest1, guest2], result: all}
      - {deliver: totem, to: guest3, from: 15s, until: 240s, result: all}
      - {deliver: totem, to: guest3, from: 300s, result: none}
  flooding-on:
    role: fix
    about: After `bridge link set dev ... mcast_flood on`, the guest receives queries and keeps its membership.
    network: {bridges: {vmbr0: {no_unregistered_ports: []}}}
    expect:
      - {deliver: totem, result: all}
  entered-by-hand:
    role: fix
    about: "`bridge mdb add dev vmbr0 port ... grp 239.192.3.20 permanent` adds a static entry that never expires."
    network: {bridges: {vmbr0: {static_groups: {239.192.3.20: guest3}}}}
    expect:
      - {deliver: totem, from: 15s, result: all}
  bridge-queries:
    role: fix
    about: The bridge replaces the router as the querier. Its own queries reach every port, so no membership expires.
    network: {bridges: {vmbr0: {querier: on}}, routers: {r1: null}}
    expect:
      - {deliver: totem, from: 15s, result: all}

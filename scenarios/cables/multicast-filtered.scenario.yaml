# yaml-language-server: $schema=../../schema/scenario.schema.json
scenario: A hosting provider's network drops all multicast
source:
  - "Proxmox VE wiki, Multicast notes: not all hosting companies allow multicast traffic"
symptom: multicast never works, but unicast does
about: >-
  Unicast works without loss, but multicast is never delivered, whichever group is used. The provider filters multicast,
  and the customer has no access to the switch configuration. Adding a querier or waiting does not help. The cluster
  must use unicast or a separate network.
speed: 100
duration: 60s
topology: {use: one-switch, nodes: 3, profile: class-d}
network:
  nodes: {n: {impair: {loss: 100%, only: multicast, from: n}}}
traffic:
  omping: {mesh: all, group: 239.192.3.20, interval: 1s}
expect:
  - {deliver: omping, by: unicast, result: all}
variants:
  filtered:
    role: fault
    about: The provider filters multicast, so no node receives any multicast datagrams.
    expect:
      - {deliver: omping, result: none}
  own-querier:
    role: fault
    about: The customer adds a querier, which is the usual first attempt, but multicast is still dropped.
    network: {routers: {r1: {on: sw1}}}
    expect:
      - {deliver: omping, result: none}
  network-of-their-own:
    role: fix
    about: The nodes are connected by a tunnel or a private switch that bypasses the filter, and multicast works.
    network: {nodes: {n: {impair: []}}}
    expect:
      - {deliver: omping, result: all}

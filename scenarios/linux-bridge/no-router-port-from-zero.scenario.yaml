# yaml-language-server: $schema=../../schema/scenario.schema.json
scenario: Linux 4.20 does not learn a router port from queries sent from 0.0.0.0
source:
  - "Linux commit 5a2de63fd1a5 (4.20): queries from 0.0.0.0 no longer create a router port"
  - "Linux commit 278e2148c075: reverts that change for IPv4, because devices had become unreachable"
symptom: the cluster splits into parts that cannot exchange multicast
about: >-
  Bridge br1 is the querier and uses the default source address, 0.0.0.0. The neighbouring bridge br2 has been updated
  to Linux 4.20, which stops flooding when it receives such a query but does not mark the port as a router port. As a
  result, br2 forwards neither its nodes' reports nor their multicast traffic to br1.
speed: 20
duration: 60s
network:
  bridges:
    br1: {querier: on}
  switches:
    br2: {profile: linux-4.20}
  links: [[br1, br2]]
  nodes:
    a: {count: 2, on: br1, igmp_version: 2}
    b: {count: 2, on: br2, igmp_version: 2}
traffic:
  totem: {group: 239.192.3.20, receivers: none, rate: 1/s}
timeline:   # the nodes join after the bridges have stopped flooding, so their reports are not flooded either
  - {at: 20s, join: {node: a1, stream: totem}}
  - {at: 20s, join: {node: a2, stream: totem}}
  - {at: 20s, join: {node: b1, stream: totem}}
  - {at: 20s, join: {node: b2, stream: totem}}
variants:
  kernel-4-20:
    role: fault
    about: Bridge br2 runs Linux 4.20 and has no router port, so no multicast passes between the bridges.
    expect:
      - {deliver: totem, from: 35s, result: {matrix: {a1: a2, a2: a1, b1: b2, b2: b1}}}
      - {switch: br2, at: 55s, router_ports: none}
  kernel-with-the-revert:
    role: fix
    about: Bridge br2 runs a kernel in which the change is reverted, so it learns the router port and multicast works.
    network: {switches: {br2: {profile: linux-bridge}}}
    expect:
      - {deliver: totem, from: 35s, result: all}
      - {switch: br2, at: 55s, router_ports: br1}
  querier-with-address:
    role: fix
    about: >-
      Bridge br1 gets an IP address and uses it for queries (`echo 1 >
      /sys/class/net/br1/bridge/multicast_query_use_ifaddr`), so br2 learns the router port. If the host of br1
      is a member, it also needs `multicast_router 2`, because it ignores queries from its own address.
    network: {bridges: {br1: {querier: {address: 10.77.200.1}}}}
    expect:
      - {deliver: totem, from: 35s, result: all}
      - {switch: br2, at: 55s, router_ports: br1}

# yaml-language-server: $schema=../../schema/scenario.schema.json
scenario: A router loses the querier election to forged queries from another subnet
source:
  - "FRRouting pull request 4610: queries from a source outside the interface's subnets are now ignored"
  - "FRRouting issue 1692: the router accepted queries sent to its own address, which no host received"
symptom: multicast works for a few minutes, then stops on all nodes
about: >-
  A host sends forged queries from 10.66.0.1 directly to the router. That address belongs to another subnet, but it is
  lower than the router's address, so the router stops sending queries. The other hosts never receive the forged
  queries, and all memberships expire.
speed: 100
duration: 400s
network:
  switches: {sw1: {profile: class-c}}
  routers: {r1: {on: sw1}}
  nodes:
    n: {count: 3, on: sw1}
traffic:
  totem: {group: 239.192.3.20, senders: n1, receivers: n2, rate: 2/s}
timeline:
  - at: 45s
    name: forged
    forge: {node: n3, query: {source: 10.66.0.1, destination: 10.77.255.1}, every: 100s, times: 4}
variants:
  any-source-counts:
    role: fault
    about: The router accepts queries from any source and stops querying, so multicast is lost for at least 60 s.
    expect:
      - {router: r1, at: 60s, querier: 10.66.0.1}
      - {queries: n2, after: forged + 1s, count: 0}
      - {silence: totem, at_least: 60s}
  own-subnet-alone-counts:
    role: fix
    about: The router ignores queries from other subnets and remains the querier, so multicast keeps working.
    network: {routers: {r1: {querier: {ignores_queries: off-subnet}}}}
    expect:
      - {router: r1, at: 60s, querier: 10.77.255.1}
      - {queries: n2, after: forged + 1s, count: {at_least: 2}, source: r1}
      - {silence: totem, at_most: 500ms}

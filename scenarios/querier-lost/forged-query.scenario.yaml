# yaml-language-server: $schema=../../schema/scenario.schema.json
scenario: One forged query every four minutes silences the querier
source:
  - "RFC 9776 section 9.1: a forged query from a lower address wins the querier election"
  - "FRRouting issue 1692: the router accepted queries sent to its own address, which no host received"
symptom: multicast works for a few minutes, then stops on all nodes
about: >-
  Node n3 sends a query to the router's unicast address, with a forged source address that is lower than the router's.
  The router stops sending queries for 255 s. The other hosts never receive the forged query, so they send no reports.
  Repeating the query keeps the router silent indefinitely, and all memberships expire.
speed: 100
duration: 340s
network:
  switches: {sw1: {profile: class-c}}
  routers: {r1: {on: sw1, address: 10.77.255.1}}
  nodes:
    n: {count: 3, on: sw1}
traffic:
  totem: {group: 239.192.3.20, senders: n1, receivers: n2, rate: 2/s}
expect:
  - {deliver: totem, until: 275s, result: all}
variants:
  believed:
    role: fault
    about: The router loses the election to the forged address, and multicast stops at about 290 s.
    timeline:
      - {at: 45s, forge: {node: n3, query: {source: 10.77.0.200, destination: 10.77.255.1}, every: 240s, times: 2}}
    expect:
      - {stops: totem, between: [278s, 308s]}
  router-has-the-lowest-address:
    role: fix
    about: The router's address is lower than the forged one, so it remains the querier and multicast keeps working.
    network: {routers: {r1: {address: 10.77.0.100}}}
    timeline:
      - {at: 45s, forge: {node: n3, query: {source: 10.77.0.200, destination: 10.77.0.100}, every: 240s, times: 2}}
    expect:
      - {deliver: totem, result: all}
    accept:
      - code: unproved-fix
        subject: router-has-the-lowest-address
        why: The step is that of the fault, except that the forged query follows the router to its new address.

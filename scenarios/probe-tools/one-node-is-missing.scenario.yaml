# yaml-language-server: $schema=../../schema/scenario.schema.json
scenario: omping keeps waiting for an unreachable node
source:
  - "jfriesse/omping issue 37: one of the listed hosts does not respond before the timeout"
symptom: unicast is also lost between the same hosts
about: >-
  One of the three nodes is disconnected, which looks the same as a node that is powered off or is not running omping.
  The other nodes wait for its first response until the test ends. It does not respond by unicast either, and n1 and n2
  receive each other's multicast, so this is not a multicast fault.
speed: 100
network:
  switches: {sw1: {profile: juniper-ex, querier: on}}
  nodes: {n: {count: 2, on: sw1}, n3: {on: sw1}}
traffic:
  test: {omping: all, group: 239.192.55.50, count: 60, interval: 1s, timeout: 60s}
expect:
  - {reports: test, to: n, senders: n, loss: {at_most: 5%}}
variants:
  off:
    role: fault
    about: Node n3 is disconnected, and omping shows 100% unicast and multicast loss for that node.
    network: {nodes: {n3: {port: down}}}
    expect:
      - {reports: test, to: n, senders: n3, by: unicast, loss: {at_least: 100%}}
      - {reports: test, to: n, senders: n3, loss: {at_least: 100%}}
  "on":
    role: fix
    about: Node n3 is connected, and omping receives replies from every node.
    expect:
      - {reports: test, loss: {at_most: 5%}}

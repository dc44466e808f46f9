# yaml-language-server: $schema=../../schema/scenario.schema.json
scenario: A bond in broadcast mode duplicates every frame
source:
  - "Linux, Documentation/networking/bonding.rst: broadcast, transmits everything on all slave interfaces"
  - "Linux, Documentation/networking/bonding.rst, section 13.2: ping reports duplicates, one for each member link"
symptom: a port carries unnecessary traffic
about: >-
  Node n1 has a bond with two links to the same switch. In broadcast mode, the bond sends every frame on both links and
  the switch forwards both copies, so omping counts each of n1's multicast and unicast replies twice. The scenario
  models the bond as a single link that duplicates frames.
speed: 100
network:
  switches: {sw1: {profile: juniper-ex, querier: on}}
  nodes:
    n1: {on: sw1}
    n2: {on: sw1}
    n3: {on: sw1}
traffic:
  test: {omping: all, group: 239.192.55.50, count: 50, interval: 1s}
expect:
  - {reports: test, loss: {at_most: 5%}}
  - {reports: test, senders: [n2, n3], to: [n2, n3], duplicates: 0}
variants:
  mode-broadcast:
    role: fault
    about: The bond is in broadcast mode, and omping reports duplicate replies from n1.
    network: {nodes: {n1: {impair: {duplicate: 100%, from: n1}}}}
    expect:
      - {reports: test, senders: n1, duplicates: {at_least: 45}}
      - {reports: test, senders: n1, by: unicast, duplicates: {at_least: 45}}
  mode-active-backup:
    role: fix
    about: With `bond-mode active-backup`, the second link is idle until the first fails, so there are no duplicates.
    expect:
      - {reports: test, duplicates: 0}

# yaml-language-server: $schema=../../schema/scenario.schema.json
scenario: A short omping test passes, but the cluster fails four minutes later
source:
  - "Red Hat Knowledgebase, solution 33447: a growing Retransmit List, although multicast tests fine"
  - "Proxmox VE documentation for 5.x, pvecm: a short test does not detect snooping without a querier"
symptom:
  - multicast works for a few minutes, then stops on all nodes
  - test results do not match the behaviour of the cluster
about: >-
  A ten-second omping test passes even without a querier, because every node has just joined the test group and the
  memberships last for 260 s. At most the first reply is lost, while the switch is still learning the members. The
  cluster joins its group only once, at startup, so its memberships expire. Switches that flood unregistered groups are
  not affected.
speed: 40
duration: 320s
network:
  switches: {sw1: {profile: juniper-ex}}
  nodes: {n: {count: 4, on: sw1}}
traffic:
  totem: {group: 239.192.55.51, rate: 1/s}
  test: {omping: all, group: 239.192.55.50, count: 10, start: 20s}
expect:
  - {reports: test, by: unicast, loss: {at_most: 0%}, exit: 0}
  - {reports: test, loss: {at_most: 10%}, first: {at_most: 2}, why: The short test finds no fault.}
variants:
  as-shipped:
    role: fault
    about: The switch has no querier by default. omping passes, but the cluster's multicast stops after about 260 s.
    expect:
      - {stops: totem, between: [255s, 275s]}
  switch-queries:
    role: fix
    about: The querier is enabled on the switch, so omping passes and the cluster's multicast keeps working.
    network: {switches: {sw1: {querier: on}}}
    expect:
      - {deliver: totem, result: all}

# yaml-language-server: $schema=../../schema/scenario.schema.json
scenario: A cluster has grown to three nodes with two_node still on, and both sides of a split have quorum
source: "votequorum(5): two_node sets the quorum to one vote"
symptom: two parts of the cluster have quorum at the same time
about: >-
  Corosync starts with two_node even if the node list has three nodes, and then gives quorum to any partition of one
  or two nodes.
speed: 10
network:
  switches: {sw1: {profile: class-d}}
  nodes: {n: {count: 3, on: sw1}}
traffic:
  ring: {corosync: all, transport: knet}
timeline:
  - {at: 15s, link_down: n3}
expect:
  - {cluster: ring, at: 35s, ring: {n1: n2, n3: n3}}
variants:
  left-on:
    role: fault
    about: The isolated node n3 keeps quorum, and so do n1 and n2.
    traffic: {ring: {two_node: true}}
    expect:
      - {cluster: ring, at: 35s, quorate: all}
  removed:
    role: fix
    about: Without two_node, only the majority has quorum.
    expect:
      - {cluster: ring, at: 35s, quorate: [n1, n2]}

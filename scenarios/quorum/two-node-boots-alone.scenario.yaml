# yaml-language-server: $schema=../../schema/scenario.schema.json
scenario: After a power failure, one node of a two_node cluster boots alone and has no quorum
source: "votequorum(5): two_node enables wait_for_all"
symptom: nodes that are still running lose quorum
about: >-
  With two_node, a running node keeps quorum when its peer fails. A node that has just booted cannot know whether its
  peer is running elsewhere, so it waits until it has seen the peer. A quorum device can tell the difference.
speed: 10
network:
  switches: {sw1: {profile: class-d}}
  nodes: {n: {count: 2, on: sw1}, arbiter: {on: sw1}}
traffic:
  ring: {corosync: n, transport: knet}
timeline:
  - {at: 12s, crash: n1}
  - {at: 12s, crash: n2}
  - {at: 30s, boot: n1}
expect:
  - {cluster: ring, at: 10s, ring: whole, quorate: all}
variants:
  two-node:
    role: fault
    about: Node n1 waits for n2, which does not return.
    traffic: {ring: {two_node: true}}
    expect:
      - {cluster: ring, at: 50s, quorate: none}
  quorum-device:
    fixes: two-node
    about: A quorum device replaces two_node, and votes for n1.
    traffic: {ring: {two_node: null, quorum_device: arbiter}}
    expect:
      - {cluster: ring, at: 50s, quorate: n1}

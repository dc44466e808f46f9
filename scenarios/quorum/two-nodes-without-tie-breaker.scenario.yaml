# yaml-language-server: $schema=../../schema/scenario.schema.json
scenario: The survivor of two nodes has no quorum
source:
  - "votequorum(5): quorum needs more than half of the expected votes"
  - "corosync-qdevice(8): the ffsplit algorithm"
symptom: nodes that are still running lose quorum
about: >-
  One vote of two is not a majority, so the loss of either node blocks the cluster. A quorum device on a third host
  gives its vote to the surviving node.
speed: 10
network:
  switches: {sw1: {profile: class-d}}
  nodes: {n: {count: 2, on: sw1}, arbiter: {on: sw1}}
traffic:
  ring: {corosync: n, transport: knet}
timeline:
  - {at: 15s, crash: n1}
expect:
  - {cluster: ring, at: 12s, ring: whole, quorate: all}
variants:
  two-votes:
    role: fault
    about: After n1 has crashed, n2 has one of two votes and loses quorum.
    expect:
      - {cluster: ring, at: 45s, quorate: none}
  quorum-device:
    role: fix
    about: The quorum device votes for n2 once qnetd has noticed that n1 is gone.
    traffic: {ring: {quorum_device: arbiter}}
    expect:
      - {cluster: ring, at: 45s, quorate: n2}

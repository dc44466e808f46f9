# yaml-language-server: $schema=../../schema/scenario.schema.json
scenario: Two of four nodes are shut down one after the other, and the rest lose quorum
source: "votequorum(5): last_man_standing"
symptom: nodes that are still running lose quorum
about: >-
  A clean shutdown does not lower the expected votes. With last_man_standing, the expected votes follow the running
  nodes ten seconds after each loss, as long as those nodes have quorum.
speed: 10
network:
  switches: {sw1: {profile: class-d}}
  nodes: {n: {count: 4, on: sw1}}
traffic:
  ring: {corosync: all, transport: knet}
timeline:
  - {at: 12s, shutdown: n4}
  - {at: 38s, shutdown: n3}
expect:
  - {cluster: ring, at: 35s, ring: whole, quorate: all}
variants:
  fixed-votes:
    role: fault
    about: Nodes n1 and n2 have two of four expected votes.
    expect:
      - {cluster: ring, at: 55s, quorate: none}
  last-man-standing:
    role: fix
    about: The expected votes have fallen to three, so two nodes keep quorum.
    traffic: {ring: {last_man_standing: true}}
    expect:
      - {cluster: ring, at: 55s, quorate: [n1, n2]}

# yaml-language-server: $schema=../../schema/scenario.schema.json
scenario: The real corosync daemon excludes a node whose multicast is dropped
source:
  - "corosync 3.1.7 from Debian 12, run in a lab"
symptom: the cluster splits into parts that cannot exchange multicast
about: >-
  Every node runs Debian's corosync package in real time, with a token timeout of 1.5 s. When one node's outgoing
  multicast is dropped, the daemon behaves like the harness's built-in corosync emulation: two nodes continue together,
  and the third repeatedly forms a single-node ring.
speed: 1
duration: 30s
topology: {use: one-switch, nodes: 3, profile: class-a}
network: {switches: {sw1: {querier: on}}}
traffic:
  ring: {corosync: all, cluster_name: pve, tool: system, token: 1500ms, messages: 10/s}
expect:
  - {cluster: ring, at: 6s, ring: whole, quorate: all}
variants:
  mute-node:
    role: fault
    about: Multicast from n3 is dropped from 6.5 s onwards, and n1 and n2 form a quorate ring without it.
    timeline:
      - {at: 6.5s, silence: {from: n3, to: sw1, only: multicast}}
    expect:
      - {cluster: ring, at: 29s, ring: {n1: n2, n2: n1, n3: n3}, quorate: [n1, n2]}
  healthy:
    role: fix
    about: No traffic is dropped, and all three nodes stay in one ring.
    expect:
      - {cluster: ring, at: 29s, ring: whole, since: 6s, new_rings: 0}
      - {reports: ring, loss: {at_most: 10%}}

# yaml-language-server: $schema=../../schema/scenario.schema.json
scenario: A node that cannot send multicast is excluded from the corosync ring
source:
  - "corosync 3.1, exec/totemsrp.c: the token is sent by unicast, and messages are sent by multicast"
symptom: the cluster splits into parts that cannot exchange multicast
about: >-
  Node n3 receives multicast, but its own multicast is dropped. The other nodes add its missing messages to the token's
  retransmit list, and after about 40 s of failed retransmissions the ring breaks. n1 and n2 form a new, quorate
  ring, while n3 keeps trying to form a ring.
speed: 100
duration: 120s
topology: {use: one-switch, nodes: 3, profile: juniper-ex}
network: {switches: {sw1: {querier: on}}}
traffic:
  ring: {corosync: all, cluster_name: pve}
timeline:
  - {at: 15s, silence: {from: n3, to: sw1, only: multicast}}
expect:
  - {cluster: ring, at: 14s, ring: whole, quorate: all}
variants:
  stays-mute:
    role: fault
    about: Multicast from n3 is dropped from 15 s onwards, so n3 remains isolated while n1 and n2 keep quorum.
    expect:
      - {cluster: ring, at: 115s, ring: {n1: n2, n2: n1, n3: n3}, quorate: [n1, n2]}
  heals:
    role: fix
    about: Multicast from n3 is restored at 70 s, and n3 rejoins the ring.
    timeline:
      - {at: 70s, restore: {from: n3, to: sw1, only: multicast}}
    expect:
      - {cluster: ring, at: 115s, ring: whole, quorate: all}

# yaml-language-server: $schema=../../schema/scenario.schema.json
scenario: A link that fails in one direction looks like a snooping fault
source:
  - "corosync issue 750: one-way reachability prevents a stable cluster membership"
symptom:
  - the cluster splits into parts that cannot exchange multicast
  - unicast is also lost between the same hosts
about: >-
  From 60 s onwards, all frames from sw1 to sw2 are lost, although the link stays up. The only difference from a
  snooping fault is that unicast is lost between the same nodes as multicast. Within a minute, unicast also stops in
  the other direction, because the hosts' ARP requests are no longer answered.
speed: 100
duration: 120s
topology: {use: two-switches, nodes: 4, profile: juniper-ex}
network:
  switches: {sw: {querier: on}}
traffic:
  omping: {mesh: all, group: 239.192.3.20, interval: 1s}
timeline:
  - {at: 60s, name: silent, silence: {from: sw1, to: sw2}}
expect:
  - {deliver: omping, from: 15s, until: 57s, result: all}
variants:
  one-way:
    role: fault
    about: The fault persists, and the nodes on sw2 receive neither unicast nor multicast from the nodes on sw1.
    expect:
      - {deliver: omping, after: silent + 5s, result: {matrix: {n1: n3, n2: all, n3: n1, n4: all}}}
      - {deliver: omping, by: unicast, senders: [n1, n3], to: [n2, n4], after: silent + 5s, result: none}
      - {deliver: omping, by: unicast, senders: [n1, n3], to: [n1, n3], after: silent + 5s, result: all}
      - {deliver: omping, by: unicast, senders: [n2, n4], to: [n2, n4], after: silent + 5s, result: all}
  cable-replaced:
    role: fix
    about: The cable is replaced at 80 s, and unicast and multicast recover within 5 s.
    timeline:
      - {at: 80s, name: replaced, restore: {from: sw1, to: sw2}}
    expect:
      - {heals: omping, after: replaced, within: 5s}
      - {heals: omping, by: unicast, after: replaced, within: 5s}

# yaml-language-server: $schema=../../schema/scenario.schema.json
scenario: Packet loss on a faulty cable looks like a multicast problem
source:
  - "corosync issues 330 and 725: retransmit lists grow and shrink while the cluster membership stays stable"
symptom:
  - there is constant partial packet loss
  - unicast is also lost between the same hosts
about: >-
  From 30 s onwards, the link to n2 drops 20% of all frames. Unlike a snooping fault, the loss is only partial, affects
  unicast as well as multicast, occurs in both directions and is limited to one node.
speed: 100
duration: 200s
topology: {use: one-switch, nodes: 4, profile: juniper-ex}
network:
  switches: {sw1: {querier: on}}
traffic:
  omping: {mesh: all, group: 239.192.3.20, interval: 500ms}
timeline:
  - {at: 30s, name: bent, impair: {between: [n2, sw1], loss: 20%}}
expect:
  - {deliver: omping, from: 15s, until: 29s, result: all}
  - {deliver: omping, senders: all but n2, to: all but n2, from: 15s, result: all}
variants:
  bad-cable:
    role: fault
    about: The faulty cable stays in place, and n2 keeps losing both unicast and multicast packets.
    expect:
      - {deliver: omping, to: n2, after: bent + 1s, result: {loss: {at_least: 5%, at_most: 40%}}}
      - {deliver: omping, by: unicast, to: n2, after: bent + 1s, result: {loss: {at_least: 5%, at_most: 40%}}}
      - {deliver: omping, senders: n2, after: bent + 1s, result: {loss: {at_least: 5%, at_most: 40%}}}
  cable-replaced:
    role: fix
    about: The cable is replaced at 60 s, and unicast and multicast recover within 1 s.
    timeline:
      - {at: 60s, name: replaced, repair: [n2, sw1]}
    expect:
      - {heals: omping, after: replaced, within: 1s}
      - {heals: omping, by: unicast, after: replaced, within: 1s}
